//! A preprocessor for mdBook, which links the manual to the rest of the site. `.ci/site` uses it.

use anyhow::Result;
use serde_json::Value;
use std::io::{stdin, stdout};

fn main() -> Result<()> {
    // mdBook first asks whether its renderer is supported.
    if std::env::args().len() > 1 {
        return Ok(());
    }

    let (_context, mut book): (Value, Value) = serde_json::from_reader(stdin().lock())?;
    link_chapters(&mut book);
    Ok(serde_json::to_writer(stdout().lock(), &book)?)
}

fn link_chapters(value: &mut Value) {
    if let Some(Value::String(markdown)) = value.get_mut("content") {
        *markdown = netsplit_command::internal::book_chapter(markdown);
    }
    match value {
        Value::Array(items) => items.iter_mut().for_each(link_chapters),
        Value::Object(fields) => fields.values_mut().for_each(link_chapters),
        _ => {}
    }
}

//! Writes JSON that can be embedded in a page.

use crate::base::mask::masked;
use crate::base::number::push_digits;
use std::fmt::{Display, Write};

/// The name of a field, and what writes its value.
pub(crate) type Field<'f> = (&'f str, &'f dyn Fn(&mut Json));

/// A JSON document in the making.
#[derive(Default)]
pub(crate) struct Json(pub(crate) String);

impl Json {
    /// Writes an object with these fields.
    pub(crate) fn object(&mut self, fields: &[Field<'_>]) {
        self.sequence('{', '}', fields, |json, (name, write)| {
            json.string(name);
            json.0.push(':');
            write(json);
        });
    }

    /// Writes an object whose fields are strings.
    pub(crate) fn texts(&mut self, fields: impl IntoIterator<Item = (impl Display, impl AsRef<str>)>) {
        self.sequence('{', '}', fields, |json, (name, value)| {
            json.text(&name.to_string());
            json.0.push(':');
            json.text(value.as_ref());
        });
    }

    /// Writes a list.
    pub(crate) fn list<T>(&mut self, items: impl IntoIterator<Item = T>, write: impl FnMut(&mut Json, T)) {
        self.sequence('[', ']', items, write);
    }

    fn sequence<T>(
        &mut self,
        open: char,
        close: char,
        items: impl IntoIterator<Item = T>,
        mut write: impl FnMut(&mut Json, T),
    ) {
        self.0.push(open);
        for (place, item) in items.into_iter().enumerate() {
            if place > 0 {
                self.0.push(',');
            }
            write(self, item);
        }
        self.0.push(close);
    }

    /// Writes a number, `true`, `false` or `null`.
    pub(crate) fn plain(&mut self, value: impl Display) {
        let _ = write!(self.0, "{value}");
    }

    pub(crate) fn or_null(&mut self, value: Option<impl Display>) {
        match value {
            Some(value) => self.plain(value),
            None => self.plain("null"),
        }
    }

    /// Writes a number faster than [`plain`](Self::plain). A recording has millions.
    pub(crate) fn number(&mut self, number: u64) {
        push_digits(&mut self.0, number);
    }

    /// Writes a string, with its secrets masked.
    pub(crate) fn text(&mut self, text: &str) {
        self.string(&masked(text));
    }

    /// `<` is escaped, so that no text can end the element that the document stands in.
    fn string(&mut self, text: &str) {
        self.0.push('"');
        let mut begin = 0;
        for (place, byte) in text.bytes().enumerate() {
            if matches!(byte, b'"' | b'\\' | b'<' | ..b' ') {
                self.0.push_str(&text[begin..place]);
                match byte {
                    b'"' => self.0.push_str("\\\""),
                    b'\\' => self.0.push_str("\\\\"),
                    b'\n' => self.0.push_str("\\n"),
                    _ => self.plain(format_args!("\\u{byte:04x}")),
                }
                begin = place + 1;
            }
        }
        self.0.push_str(&text[begin..]);
        self.0.push('"');
    }
}

//! Errors of the TOML parser, in the words of scenarios.

use crate::did_you_mean::{closest, unknown};
use anyhow::anyhow;
use std::fmt;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The error for a table that must have exactly one of several keys, such as a distribution.
#[derive(Debug)]
pub(super) struct NotOneForm(String);

impl fmt::Display for NotOneForm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for NotOneForm {}

/// Returns the error for the value of `key`, which the parser has refused with `message`.
pub(super) fn of_value(place: &str, key: Option<&str>, message: &str) -> anyhow::Error {
    let key = key.map(|key| format!("{key}: ")).unwrap_or_default();
    let text = format!("{place}: {key}{}", in_plain_words(message));
    if message.starts_with("wanted exactly 1 element") || message.starts_with("invalid length 0") {
        return NotOneForm(text).into();
    }
    anyhow!(text)
}

/// Describes the error of a text that is not TOML.
pub(super) fn of_syntax(text: &str, error: &toml::de::Error) -> String {
    let found = error.span().and_then(|span| text.get(span)).unwrap_or_default();
    match error.message() {
        "duplicate key" => format!("the key {found} is set twice; remove one of them"),
        message if message.starts_with("carriage return") => {
            "a line ends with CR alone; save the file with LF or CRLF line endings".to_string()
        }
        message if message.starts_with("key with no value") => {
            "expected `KEY = VALUE`, a `[section]` or a `# comment`".to_string()
        }
        message if message.starts_with("cannot extend value") => {
            format!("the key {found} already has a value, so it cannot get further keys here")
        }
        message if message.contains("escape") || message.contains("unicode") => {
            format!("{message}; {BACKSLASH}")
        }
        message => in_plain_words(message),
    }
}

/// The advice for a path of Windows in a scenario.
pub(super) const BACKSLASH: &str =
    "between double quotes, a backslash begins an escape; put a path in single quotes, or write it with /";

/// Returns whether a message of the parser has the name of a key.
pub(super) fn names_key(message: &str) -> bool {
    message.starts_with("unknown field") || message.starts_with("missing field")
}

/// Returns the innermost key whose value has the byte at `offset`, as `--set` takes it. For the name of a key, that is its table.
pub(super) fn key_at(text: &str, offset: usize) -> Option<String> {
    let document = DeTable::parse(text).ok()?;
    let span = document.span();
    let path = path_to(&Spanned::new(span, DeValue::Table(document.into_inner())), offset)?;
    if path.is_empty() { None } else { Some(shown(&Vec::from_iter(path.iter().map(String::as_str)))) }
}

fn path_to(value: &Spanned<DeValue<'_>>, offset: usize) -> Option<Vec<String>> {
    let children = match value.get_ref() {
        DeValue::Table(table) => Vec::from_iter(table.iter().map(|(key, value)| (key.to_string(), value))),
        DeValue::Array(items) if items.iter().any(|item| item.get_ref().is_table()) => {
            Vec::from_iter(items.iter().enumerate().map(|(index, item)| (index.to_string(), item)))
        }
        _ => Vec::new(),
    };
    let inside =
        children.into_iter().find_map(|(key, child)| Some([vec![key], path_to(child, offset)?].concat()));

    let has_name = |table: &DeTable<'_>| table.keys().any(|key| key.span().contains(&offset));
    let is_here = value.span().contains(&offset) || value.get_ref().as_table().is_some_and(has_name);
    if inside.is_none() && is_here { Some(Vec::new()) } else { inside }
}

/// Rewrites an error of the TOML parser, which names Rust types, for the author of a scenario.
fn in_plain_words(message: &str) -> String {
    // Such as "unknown field `seeed`, expected one of `seed`, `duration`".
    let names: Vec<&str> = message.split('`').skip(1).step_by(2).collect();
    for (start, kind) in [("unknown field", "key"), ("unknown variant", "value")] {
        if let (true, [name, known @ ..]) = (message.starts_with(start), &names[..]) {
            return unknown(kind, name, known);
        }
    }
    if let Some(name) = message.strip_prefix("missing field ") {
        return format!("missing key {}", name.replace('`', "\""));
    }
    if let Some((names, known)) = message
        .strip_prefix("unexpected keys in table: ")
        .and_then(|rest| rest.split_once(", available keys: "))
    {
        let first = names.split(", ").next().unwrap_or_default();
        return unknown("key", first, &Vec::from_iter(known.split(", ")));
    }
    if let Some((found, _)) = message.split_once(", expected struct ") {
        return format!("{}, expected a table of keys and values", in_plain_words(found));
    }
    // A shell has removed the inner quotes of a flag. All shells keep those of this example.
    if message.starts_with("invalid type: string \"[") && message.ends_with("expected a sequence") {
        return "text in brackets needs quotes, as in \"KEY=['a', 'b']\"".to_string();
    }
    if message.starts_with("invalid type: unit variant") {
        return "this form needs a value: expected a table with its name as the key".to_string();
    }
    if message.starts_with("wanted exactly 1 element") {
        return "expected a table with exactly one key, which chooses the form of the value".to_string();
    }
    const WORDS: &[(&str, &str)] = &[
        ("map, expected a sequence", "table, expected a list; a list of tables has double brackets: [[...]]"),
        ("expected a string", "expected text in quotes, such as \"12s\" for a duration"),
        ("expected usize", "expected a whole number, 0 or more"),
        ("expected u64", "expected a whole number, 0 or more"),
        ("expected u32", "expected a whole number, 0 or more"),
        ("expected i64", "expected a whole number"),
        ("expected i32", "expected a whole number"),
        ("expected f64", "expected a number"),
        ("expected a boolean", "expected true or false"),
        ("expected a sequence", "expected a list, such as [\"a\", \"b\"]"),
        ("string values must be quoted, expected literal string", "expected a value; text needs quotes"),
        ("invalid type: sequence", "invalid type: list"),
        ("invalid type: map", "invalid type: table"),
        ("expected table, found", "expected the name alone, without a value of the type"),
        ("expected a map", "expected a table of keys and values"),
        ("an array of length", "a list of length"),
        ("wanted string or table", "expected a name in quotes, or a table with one key"),
    ];
    let plain = WORDS.iter().fold(message.to_string(), |text, (word, plain)| text.replace(word, plain));
    let meant =
        message.split('"').nth(1).filter(|_| plain.ends_with("expected a number")).and_then(meant_number);
    meant.map_or(plain.clone(), |number| format!("{plain}, such as {number}"))
}

/// Explains an unknown key that belongs to the `top_level`. A key that is appended to a file lands in its last section.
pub fn misplaced(message: &str, top_level: &[&str]) -> Option<String> {
    let names: Vec<&str> = message.strip_prefix("unknown field")?.split('`').skip(1).step_by(2).collect();
    let (name, known) = names.split_first()?;
    let is_misplaced = top_level.contains(name) && closest(name, known).is_none();
    is_misplaced.then(|| {
        format!("{}; the scenario's own \"{name}\" goes above the first section", unknown("key", name, known))
    })
}

/// Returns the number that `5%`, `.05` or `0,05` means.
fn meant_number(text: &str) -> Option<f64> {
    let (number, scale) = text.strip_suffix('%').map_or((text, 1e6), |percent| (percent, 1e4));
    let number = number.trim().replacen("0,", "0.", usize::from(text.starts_with("0,")));
    number.parse::<f64>().ok().map(|number| (number * scale).round() / 1e6)
}

/// Characters that word processors write in place of others.
#[rustfmt::skip]
const LOOKALIKES: [(&str, &str, &[char]); 3] = [
    ("a no-break space", "a plain space", &['\u{a0}', '\u{202f}', '\u{2007}']),
    ("an invisible character", "nothing", &['\u{200b}', '\u{200e}', '\u{feff}']),
    ("a typographic quote", "\"", &['“', '”', '„', '«', '»', '‘', '’']),
];

/// Names the first character of a text if it looks like another one that TOML allows there.
pub fn lookalike(text: &str) -> Option<String> {
    let first = text.chars().next()?;
    let (name, expected, _) = LOOKALIKES.iter().find(|(.., all)| all.contains(&first))?;
    Some(format!("{name} (U+{:04X}): expected {expected}", u32::from(first)))
}

/// Returns a path as `--set` takes it.
pub(super) fn shown(path: &[&str]) -> String {
    match path {
        ["parameters", inside @ ..] if !inside.is_empty() => inside.join("."),
        _ => path.join("."),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_top_level_key_in_a_section_is_sent_to_the_top() {
        let hint = |name| misplaced(&format!("unknown field `{name}`, expected `node`"), &["allow", "nodes"]);
        assert!(hint("allow").unwrap().ends_with(r#""allow" goes above the first section"#));
        assert_eq!([hint("nodes"), hint("other")], [None, None]);
    }

    #[test]
    fn errors_of_the_parser_suggest_names_too() {
        let message = "unknown field `seeed`, expected one of `seed`, `duration`";
        assert_eq!(in_plain_words(message), r#"unknown key "seeed"; did you mean "seed"?"#);
        for (text, number) in [("2.3 %", "0.023"), (".05", "0.05"), ("0,05", "0.05")] {
            let message = format!("invalid type: string \"{text}\", expected f64");
            assert!(
                in_plain_words(&message).ends_with(&format!("expected a number, such as {number}")),
                "{text}"
            );
        }
    }
}

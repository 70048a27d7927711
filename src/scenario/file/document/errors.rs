//! Errors in the values of a scenario, in the words of its author.

use super::{Document, Node};
use crate::did_you_mean::{closest, unknown};
use crate::file::Content;
use serde::de::{self, DeserializeOwned, Expected, Unexpected};
use std::fmt;

/// The error of deserializing a [`Node`].
#[derive(Debug)]
pub(crate) struct Error {
    pub(crate) problem: Problem,
    /// The position of the innermost node that has the problem.
    at: Option<usize>,
    /// The words before the problem, once it is [located](Self::locate): its line or flag, and its key.
    prefix: String,
}

#[derive(Debug)]
pub(crate) enum Problem {
    UnknownKey {
        name: String,
        known: &'static [&'static str],
    },
    UnknownValue {
        name: String,
        known: &'static [&'static str],
    },
    MissingKey(&'static str),
    /// A table must have exactly one of several keys, as that of a distribution.
    NotOneForm(String),
    Other(String),
}

impl Error {
    /// Places the error at `node`, unless a node inside has it.
    pub(crate) fn within(mut self, node: &Node) -> Error {
        self.at.get_or_insert(node.span.start);
        self
    }

    /// Names the place and the key of the error in a document.
    pub(crate) fn locate(self, document: &Document, file: &str) -> Error {
        let at = self.at.unwrap_or_default();
        self.with_prefix(document.place(file, at), document.key_at(at))
    }

    fn with_prefix(self, place: String, key: Option<String>) -> Error {
        let prefix = key.map_or(format!("{place}: "), |key| format!("{place}: {key}: "));
        Error { prefix, ..self }
    }
}

impl Document {
    /// Deserializes the whole document. Errors name `file`.
    pub(in crate::file) fn deserialize<T: DeserializeOwned>(&self, file: &str) -> Result<T, Error> {
        T::deserialize(self.root()).map_err(|error| self.explain(error, file))
    }

    fn explain(&self, mut error: Error, file: &str) -> Error {
        let at = error.at.unwrap_or_default();

        // The key is left out where the problem or the flag names it.
        let names_key = matches!(error.problem, Problem::UnknownKey { .. } | Problem::MissingKey(_));
        let is_named = |key: &str| names_key || self.flag_at(at).is_some_and(|flag| flag.key() == key);
        let key = self.key_at(at).filter(|key| !is_named(key));

        // A key that is appended to a file lands in its last section.
        if let Problem::UnknownKey { name, known } = &error.problem
            && Content::names().contains(&name.as_str())
            && closest(name, known).is_none()
        {
            let advice = format!("the scenario's own \"{name}\" goes above the first section");
            error.problem = Problem::Other(format!("{}; {advice}", error.problem));
        }
        error.with_prefix(self.place(file, at), key)
    }
}

impl From<Problem> for Error {
    fn from(problem: Problem) -> Error {
        Error { problem, at: None, prefix: String::new() }
    }
}

impl de::Error for Error {
    fn custom<T: fmt::Display>(message: T) -> Error {
        Problem::Other(message.to_string()).into()
    }

    fn invalid_type(found: Unexpected<'_>, expected: &dyn Expected) -> Error {
        let wants_list = expected.to_string() == SEQUENCE;
        match found {
            Unexpected::UnitVariant => {
                Error::custom("this form needs a value: expected a table with its name as the key")
            }
            // A shell has removed the inner quotes of a flag. All shells keep those of this example.
            Unexpected::Str(text) if wants_list && text.starts_with('[') => {
                Error::custom("text in brackets needs quotes, as in \"KEY=['a', 'b']\"")
            }
            Unexpected::Map if wants_list => Error::custom(
                "invalid type: table, expected a list; a list of tables has double brackets: [[...]]",
            ),
            _ => Error::custom(format!("invalid type: {}", mismatch(found, expected))),
        }
    }

    fn invalid_value(found: Unexpected<'_>, expected: &dyn Expected) -> Error {
        Error::custom(format!("invalid value: {}", mismatch(found, expected)))
    }

    fn invalid_length(length: usize, expected: &dyn Expected) -> Error {
        let message = format!("invalid length {length}, expected {}", in_plain_words(expected));
        if length == 0 { Problem::NotOneForm(message).into() } else { Problem::Other(message).into() }
    }

    fn unknown_variant(name: &str, known: &'static [&'static str]) -> Error {
        Problem::UnknownValue { name: name.to_string(), known }.into()
    }

    fn unknown_field(name: &str, known: &'static [&'static str]) -> Error {
        Problem::UnknownKey { name: name.to_string(), known }.into()
    }

    fn missing_field(name: &'static str) -> Error {
        Problem::MissingKey(name).into()
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Problem::UnknownKey { name, known } => f.write_str(&unknown("key", name, known)),
            Problem::UnknownValue { name, known } => f.write_str(&unknown("value", name, known)),
            Problem::MissingKey(name) => write!(f, "missing key \"{name}\""),
            Problem::NotOneForm(message) | Problem::Other(message) => f.write_str(message),
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.prefix, self.problem)
    }
}

impl std::error::Error for Error {}

/// Serde's description of a list.
const SEQUENCE: &str = "a sequence";

/// Describes the value that a scenario has, and the one that it should have.
fn mismatch(found: Unexpected<'_>, expected: &dyn Expected) -> String {
    let expected = in_plain_words(expected);
    match found {
        Unexpected::Seq => format!("list, expected {expected}"),
        Unexpected::Map => format!("table, expected {expected}"),
        Unexpected::Str(text)
            if expected == "a number"
                && let Some(number) = meant_number(text) =>
        {
            format!("{found}, expected {expected}, such as {number}")
        }
        _ => format!("{found}, expected {expected}"),
    }
}

/// Replaces the names of Rust types. Serde offers the expected type only as text.
fn in_plain_words(expected: &dyn Expected) -> String {
    let expected = expected.to_string();
    let plain = match expected.as_str() {
        "a string" => "text in quotes, such as \"12s\" for a duration",
        "usize" | "u64" | "u32" => "a whole number, 0 or more",
        "i64" | "i32" => "a whole number",
        "f64" => "a number",
        "a boolean" => "true or false",
        SEQUENCE => "a list, such as [\"a\", \"b\"]",
        table if table == "a map" || table.starts_with("struct ") => "a table of keys and values",
        other => return other.replace("an array of length", "a list of length"),
    };
    plain.to_string()
}

/// Returns the number that `5%`, `.05` or `0,05` means, rounded to six decimals.
fn meant_number(text: &str) -> Option<f64> {
    let (number, scale) = text.strip_suffix('%').map_or((text, 1e6), |percent| (percent, 1e4));
    let number = if text.starts_with("0,") { number.replacen(',', ".", 1) } else { number.to_string() };
    number.trim().parse::<f64>().ok().map(|number| (number * scale).round() / 1e6)
}

/// Returns a path as `--set` takes it.
pub(in crate::file) fn shown(path: &[&str]) -> String {
    match path {
        ["parameters", inside @ ..] if !inside.is_empty() => inside.join("."),
        _ => path.join("."),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    fn error_of<T: DeserializeOwned>(text: &str) -> Error {
        Document::parse("f", text).expect("TOML").deserialize::<T>("f").err().expect("an error")
    }

    #[test]
    fn a_top_level_key_in_a_section_is_sent_to_the_top() {
        let error = error_of::<Content>("duration = '1s'\n[storage]\nallow = []").to_string();
        assert!(error.starts_with("f:3: unknown key \"allow\""), "{error}");
        assert!(error.ends_with("\"allow\" goes above the first section"), "{error}");
    }

    #[test]
    fn errors_suggest_names_and_numbers() {
        assert_eq!(
            error_of::<Content>("seeed = 1").to_string(),
            r#"f:1: unknown key "seeed"; did you mean "seed"?"#
        );
        for (text, number) in [("2.3 %", "0.023"), (".05", "0.05"), ("0,05", "0.05")] {
            let error = error_of::<BTreeMap<String, f64>>(&format!("a = '{text}'")).to_string();
            assert!(error.ends_with(&format!("expected a number, such as {number}")), "{error}");
        }
    }

    #[test]
    fn the_users_words_are_not_mistaken_for_those_of_serde() {
        let error = error_of::<BTreeMap<String, bool>>("a = 'expected a map'").to_string();
        assert_eq!(error, r#"f:1: a: invalid type: string "expected a map", expected true or false"#);
        assert!(error_of::<Content>("'a`b' = 1").to_string().starts_with("f:1: unknown key \"a`b\""));
    }

    #[test]
    fn an_empty_choice_has_a_kind_of_its_own() {
        assert!(matches!(error_of::<Content>("network.delay = {}").problem, Problem::NotOneForm(_)));
    }

    #[test]
    fn keys_can_be_numbers() {
        let table = Document::parse("f", "7 = true").expect("TOML").deserialize::<BTreeMap<u32, bool>>("f");
        assert_eq!(table.expect("a table"), BTreeMap::from([(7, true)]));
    }
}

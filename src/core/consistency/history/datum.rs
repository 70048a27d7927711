//! Values in recorded histories.

use std::fmt;
use std::sync::Arc;

/// A value in EDN or JSON, which is cheap to clone. Fractions are kept as names, in the notation of the file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub enum Datum {
    /// `nil` or `null`.
    #[default]
    Nil,
    /// `true` or `false`.
    Bool(bool),
    /// An integer. It is wide enough for the sum of all 64-bit integers in a file.
    Int(i128),
    /// A string.
    Text(Arc<str>),
    /// A keyword (`:name`) or a symbol in EDN.
    Name(Arc<str>),
    /// A vector or a list, in the order of the file, or a set in ascending order.
    List(Arc<[Datum]>),
    /// Keys and values, in ascending order when parsed.
    Map(Arc<[(Datum, Datum)]>),
}

impl Datum {
    /// Returns the value of the key with this name, if this is a map that has it.
    pub fn get(&self, name: &str) -> Option<&Datum> {
        let Datum::Map(pairs) = self else { return None };
        pairs.iter().find(|(key, _)| key.name() == Some(name)).map(|(_, value)| value)
    }

    /// Returns a field of a record, whose name may begin with a capital letter, as Go writes it.
    pub(super) fn field(&self, name: &str) -> Option<&Datum> {
        let Datum::Map(pairs) = self else { return None };
        let is_field = |key: &Datum| key.name().is_some_and(|key| key.eq_ignore_ascii_case(name));
        pairs.iter().find(|(key, _)| is_field(key)).map(|(_, value)| value)
    }

    /// Returns the name or the string. JSON has strings in place of names.
    pub fn name(&self) -> Option<&str> {
        match self {
            Datum::Name(name) | Datum::Text(name) => Some(name),
            _ => None,
        }
    }

    /// Returns the integer, if this is one.
    pub fn int(&self) -> Option<i128> {
        match self {
            Datum::Int(number) => Some(*number),
            _ => None,
        }
    }

    /// Returns the elements, if this is a list.
    pub fn list(&self) -> Option<&[Datum]> {
        match self {
            Datum::List(elements) => Some(elements),
            _ => None,
        }
    }

    /// Formats the value as JSON.
    pub fn json(&self) -> String {
        let key = |key: &Datum| key.name().map_or_else(|| quoted(&key.to_string()), quoted);
        match self {
            Datum::Nil => "null".to_string(),
            Datum::Text(text) | Datum::Name(text) => quoted(text),
            Datum::List(list) => format!("[{}]", joined(list, ", ", Datum::json)),
            Datum::Map(pairs) => {
                format!("{{{}}}", joined(pairs, ", ", |(k, value)| format!("{}: {}", key(k), value.json())))
            }
            Datum::Bool(_) | Datum::Int(_) => self.to_string(),
        }
    }
}

impl From<u64> for Datum {
    fn from(number: u64) -> Self {
        Datum::Int(number.into())
    }
}

impl From<&str> for Datum {
    fn from(text: &str) -> Self {
        Datum::Text(text.into())
    }
}

/// Formats the value as EDN.
impl fmt::Display for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Datum::Nil => write!(f, "nil"),
            Datum::Bool(truth) => write!(f, "{truth}"),
            Datum::Int(number) => write!(f, "{number}"),
            Datum::Text(text) => write!(f, "{}", quoted(text)),
            Datum::Name(name) if is_number(name) || name.starts_with("##") => write!(f, "{name}"),
            Datum::Name(name) => write!(f, ":{name}"),
            Datum::List(list) => write!(f, "[{}]", joined(list, " ", Datum::to_string)),
            Datum::Map(pairs) => {
                write!(f, "{{{}}}", joined(pairs, ", ", |(key, value)| format!("{key} {value}")))
            }
        }
    }
}

/// The same as `Display`, because witnesses format values with `Debug`.
impl fmt::Debug for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

fn joined<T>(items: &[T], separator: &str, format: impl Fn(&T) -> String) -> String {
    items.iter().map(format).collect::<Vec<_>>().join(separator)
}

/// Returns a string literal with the escapes that EDN and JSON share.
fn quoted(text: &str) -> String {
    let mut quoted = "\"".to_string();
    for c in text.chars() {
        match c {
            '"' => quoted.push_str("\\\""),
            '\\' => quoted.push_str("\\\\"),
            '\n' => quoted.push_str("\\n"),
            '\r' => quoted.push_str("\\r"),
            '\t' => quoted.push_str("\\t"),
            c if (c as u32) < 0x20 => quoted.push_str(&format!("\\u{:04x}", c as u32)),
            c => quoted.push(c),
        }
    }
    quoted + "\""
}

/// Returns whether a name in a file starts like a number.
pub(super) fn is_number(word: &str) -> bool {
    word.trim_start_matches(['-', '+']).starts_with(|c: char| c.is_ascii_digit())
}

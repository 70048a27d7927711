//! The keys with which a scenario says how to read a table. Most of them settle a doubt for which it is refused.

use crate::base::time::Duration;
use std::collections::BTreeMap;

/// The keys of one table. Each kind of table has only some of them.
#[derive(Clone, Debug, Default)]
pub struct Keys {
    /// The key `where`, by the names of columns.
    pub conditions: BTreeMap<String, Condition>,
    /// The unit of bare numbers.
    pub unit: Option<Duration>,
    /// The cells that stand for a missing value. If it is set, all others are values.
    pub missing: Option<Vec<String>>,
    /// The columns, or the regions, that are left out.
    pub ignore: Vec<String>,
    /// Whether the second column of an interval has its length. Otherwise its name decides.
    pub has_durations: Option<bool>,
    /// Whether an interval without an end is left out. Otherwise it lasts to the end of the run.
    pub skips_open: Option<bool>,
    /// Whether the rows of a matrix are the destinations.
    pub is_transposed: Option<bool>,
    /// Whether the times are delays in one direction.
    pub is_one_way: Option<bool>,
}

/// The texts that a row may have in one column.
#[derive(Clone, Debug)]
pub enum Condition {
    /// This text. A table that also has another spelling of it is refused.
    Text(String),
    /// Any of these texts, of which there is at least one.
    AnyOf(Vec<String>),
}

impl Condition {
    /// Returns the texts that match.
    pub fn texts(&self) -> &[String] {
        match self {
            Condition::Text(text) => std::slice::from_ref(text),
            Condition::AnyOf(texts) => texts,
        }
    }

    pub(super) fn matches(&self, cell: &str) -> bool {
        self.texts().iter().any(|text| text == cell)
    }

    /// Returns whether a cell differs only in case, spaces or punctuation, or in the form of a number.
    pub(super) fn nearly_matches(&self, cell: &str) -> bool {
        let Condition::Text(text) = self else { return false };
        if let (Ok(wanted), Ok(found)) = (text.parse::<f64>(), cell.parse::<f64>()) {
            return wanted == found;
        }
        letters(text).next().is_some() && letters(text).eq(letters(cell))
    }
}

/// Returns the letters in lower case and the digits, with one mark between numbers: `1.10` is not `11.0`.
fn letters(text: &str) -> impl Iterator<Item = char> {
    let is_between_digits = |at: usize, c: char| {
        text[..at].ends_with(char::is_numeric) && text[at + c.len_utf8()..].starts_with(char::is_numeric)
    };
    let kept = text.char_indices().filter(move |&(at, c)| c.is_alphanumeric() || is_between_digits(at, c));
    kept.flat_map(|(_, c)| narrow(c).to_lowercase())
}

/// Returns the ASCII character for a full-width one, which East Asian keyboards type.
fn narrow(c: char) -> char {
    if ('！'..='～').contains(&c) { char::from((c as u32 - '！' as u32) as u8 + b'!') } else { c }
}

impl Keys {
    pub(super) fn is_missing(&self, cell: &str) -> bool {
        self.missing.iter().flatten().any(|missing| missing == cell)
    }

    pub(super) fn ignores(&self, name: &str) -> bool {
        self.ignore.iter().any(|ignored| ignored == name)
    }
}

/// Formats texts as a list in TOML, without repetitions.
pub(super) fn as_list<'t>(texts: impl IntoIterator<Item = &'t str>) -> String {
    format!("{:?}", Vec::from_iter(std::collections::BTreeSet::from_iter(texts)))
}

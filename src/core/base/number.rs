//! Numbers as text: percentages, integers, and rows of integers.

use serde::de::{Deserialize, Deserializer, Error, Unexpected, Visitor};
use std::fmt::{self, NumBuffer};

/// Returns 0.1 for `10%`.
pub(crate) fn percentage(text: &str) -> Option<f64> {
    // A division would round twice, so that 0.7% and 0.007 would differ.
    format!("{}e-2", text.strip_suffix('%')?.trim()).parse().ok()
}

/// Appends the decimal digits of a number, without the overhead of a formatter.
#[inline]
pub(crate) fn push_digits(text: &mut String, number: u64) {
    text.push_str(number.format_into(&mut NumBuffer::new()));
}

/// Returns the numbers of all rows, each with a space after it.
#[cfg(all(feature = "data", feature = "plot"))]
pub(crate) fn rows_text<const N: usize>(rows: impl ExactSizeIterator<Item = [u64; N]>) -> String {
    let mut text = String::with_capacity(6 * N * rows.len());
    for row in rows {
        for number in &row {
            push_digits(&mut text, *number);
            text.push(' ');
        }
    }
    text
}

/// Reverses [`rows_text`].
#[cfg(feature = "plot")]
pub(crate) fn parse_rows<const N: usize>(text: &str) -> Option<Vec<[u64; N]>> {
    let numbers: Vec<u64> = text.split_ascii_whitespace().map(|it| it.parse().ok()).collect::<Option<_>>()?;
    let (rows, []) = numbers.as_chunks() else { return None };
    Some(rows.to_vec())
}

/// Deserializes `0.1`, or in human-readable formats also `"10%"`.
pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<f64, D::Error> {
    match deserializer.is_human_readable() {
        true => deserializer.deserialize_any(NumberVisitor),
        false => f64::deserialize(deserializer),
    }
}

struct NumberVisitor;

impl Visitor<'_> for NumberVisitor {
    type Value = f64;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a number")
    }

    fn visit_f64<E: Error>(self, number: f64) -> Result<f64, E> {
        Ok(number)
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<f64, E> {
        Ok(number as f64)
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<f64, E> {
        Ok(number as f64)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<f64, E> {
        percentage(text).ok_or_else(|| E::invalid_type(Unexpected::Str(text), &self))
    }
}

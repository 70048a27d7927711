//! Masks the values of secrets in all that this process shows of its runs. No run, check or digest depends on it.
//!
//! A mask has the length of its value, and spares the keys and numbers of JSON, so a finished document stays valid.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{PoisonError, RwLock};

/// The number of bytes by which values are looked up. Shorter values are not masked.
const START: usize = 4;

/// The length from which the beginning of a value is masked at the end of a text, which may have been cut there.
const SHORTEST_CUT: usize = 12;

type Values = BTreeMap<[u8; START], BTreeSet<Vec<u8>>>;

static VALUES: RwLock<Values> = RwLock::new(Values::new());

/// Spares the lock, which a page would take for each of its texts.
static HAS_VALUES: AtomicBool = AtomicBool::new(false);

/// Masks a value from now on.
pub fn hide(value: &str) {
    let escape = |text: &str| text.replace('\\', r"\\").replace('"', r#"\""#);
    let mut values = VALUES.write().unwrap_or_else(PoisonError::into_inner);

    // The state of a node quotes what it has printed, and JSON quotes the state.
    for form in [value.to_string(), escape(value), escape(&escape(value))] {
        if let Some(start) = form.as_bytes().first_chunk() {
            values.entry(*start).or_default().insert(form.into_bytes());
        }
    }
    HAS_VALUES.store(true, Relaxed);
}

/// Returns a text with `*` in place of the hidden values.
pub fn masked(text: &str) -> Cow<'_, str> {
    match masked_bytes(text.as_bytes()) {
        Cow::Borrowed(_) => Cow::Borrowed(text),
        Cow::Owned(bytes) => Cow::Owned(String::from_utf8_lossy(&bytes).into_owned()),
    }
}

/// Like [`masked`], for any content.
pub fn masked_bytes(text: &[u8]) -> Cow<'_, [u8]> {
    let mut result = Cow::Borrowed(text);
    if !HAS_VALUES.load(Relaxed) {
        return result;
    }

    let values = VALUES.read().unwrap_or_else(PoisonError::into_inner);
    for (start, window) in text.array_windows().enumerate() {
        for value in values.get(window).into_iter().flatten() {
            let (before, rest) = text.split_at(start);
            let length = value.iter().zip(rest).take_while(|(own, other)| own == other).count();
            let (found, after) = rest.split_at(length);
            if (length == value.len() || is_cut(length, after)) && !is_structure(before, found, after) {
                result.to_mut()[start..start + length].fill(b'*');
            }
        }
    }
    result
}

/// Returns whether a view has shortened a value to its first `length` bytes.
fn is_cut(length: usize, after: &[u8]) -> bool {
    let is_end = matches!(after, [] | [b'"' | b'\\' | b'\n', ..]);
    let has_ellipsis = ["…", "..."].iter().any(|mark| after.starts_with(mark.as_bytes()));
    has_ellipsis || is_end && length >= SHORTEST_CUT
}

/// Returns whether the bytes are in a key of JSON, or in a number of JSON or CSV.
fn is_structure(before: &[u8], found: &[u8], after: &[u8]) -> bool {
    let rest_of_word = after.iter().take_while(|byte| byte.is_ascii_alphabetic() || **byte == b'_').count();
    if found.iter().all(u8::is_ascii_digit) {
        let is_continued = after.first().is_some_and(u8::is_ascii_digit);
        let is_field = matches!(before.trim_ascii_end(), [.., b'"', b':'] | [.., b'[' | b',']);
        return is_continued || is_field || matches!(before, [.., b'.' | b'0'..=b'9']);
    }
    let is_word = found.iter().all(|byte| byte.is_ascii_lowercase() || *byte == b'_');
    is_word && after[rest_of_word..].starts_with(b"\":")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_masked_when_quoted_or_cut_and_json_stays_valid() {
        ["dummy\"token-0123456789", "walrus", "907153862"].into_iter().for_each(hide);
        for (text, expected) in [
            ("a dummy\"token-0123456789.", "a **********************."),
            (r#""dummy\"token-0123456789""#, r#""***********************""#),
            ("dummy\"token-012", "***************"),
            ("dummy… dummy... dummy", "*****… *****... dummy"),
            (
                r#"{"walrus_age":907153862,"a":"walrus 907153862"}"#,
                r#"{"walrus_age":907153862,"a":"****** *********"}"#,
            ),
            ("1.907153862s", "1.907153862s"),
        ] {
            assert_eq!(masked(text), expected);
        }
    }
}

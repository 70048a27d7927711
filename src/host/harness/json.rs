//! Reads JSON as Python and JavaScript write it, which is more than `serde_json` accepts.

use serde_json::{Deserializer, Map, Value};

/// The words for floats that JSON has no number for.
const NOT_FINITE: [&str; 3] = ["NaN", "Infinity", "-Infinity"];
/// The length of `\u0000`.
const ESCAPE: usize = 6;

/// Returns the objects of a line, up to its first error.
pub(super) fn objects(line: &str) -> Vec<serde_json::Result<Map<String, Value>>> {
    let read = |text: &str| Deserializer::from_str(text).into_iter().collect::<Vec<_>>();
    let objects = read(line);
    if objects.iter().all(Result::is_ok) { objects } else { read(&repaired(line)) }
}

/// Replaces lone surrogates, which stand for bytes that are not UTF-8, with U+FFFD, and quotes floats that are not finite.
fn repaired(mut rest: &str) -> String {
    let (mut text, mut is_in_string) = (String::new(), false);
    while let Some(first) = rest.chars().next() {
        let word = NOT_FINITE.into_iter().find(|word| !is_in_string && rest.starts_with(word));
        let (length, replacement) = match (word, code_unit(rest), rest.get(ESCAPE..).and_then(code_unit)) {
            (Some(word), ..) => (word.len(), Some(format!("\"{word}\""))),
            (_, Some(0xd800..0xdc00), Some(0xdc00..0xe000)) => (2 * ESCAPE, None),
            (_, Some(0xd800..0xe000), _) => (ESCAPE, Some(char::REPLACEMENT_CHARACTER.to_string())),
            _ if first == '\\' => (rest.ceil_char_boundary(2), None),
            _ => (first.len_utf8(), None),
        };

        is_in_string ^= first == '"';
        text += replacement.as_deref().unwrap_or(&rest[..length]);
        rest = &rest[length..];
    }
    text
}

/// Returns the value of the escape `\uXXXX` with which a text begins.
fn code_unit(text: &str) -> Option<u16> {
    u16::from_str_radix(text.strip_prefix("\\u")?.get(..4)?, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lone_surrogates_and_bare_words_are_replaced() {
        assert_eq!(
            repaired(r#"["\udce9 \ud83d\ud83d\ude00", -Infinity]"#),
            r#"["� �\ud83d\ude00", "-Infinity"]"#
        );
        for valid in [r#""\\udce9""#, r#""\" NaN""#, r"\é\"] {
            assert_eq!(repaired(valid), valid);
        }
    }
}

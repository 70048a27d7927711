//! Errors of the TOML parser, in the words of scenarios.

use crate::did_you_mean::{closest, unknown};

/// Rewrites an error of the TOML parser, which names Rust types, for the author of a scenario.
pub fn in_plain_words(message: &str) -> String {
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
    const WORDS: [(&str, &str); 12] = [
        ("map, expected a sequence", "table, expected a list of tables, which has double brackets: [[...]]"),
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

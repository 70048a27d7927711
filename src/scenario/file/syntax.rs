//! Explains why a text is not TOML.

/// The advice for a path of Windows in a scenario.
pub(super) const BACKSLASH: &str =
    "between double quotes, a backslash begins an escape; put a path in single quotes, or write it with /";

/// Characters that word processors write in place of others.
#[rustfmt::skip]
const LOOKALIKES: [(&str, &str, &[char]); 3] = [
    ("a no-break space", "a plain space", &['\u{a0}', '\u{202f}', '\u{2007}']),
    ("an invisible character", "nothing", &['\u{200b}', '\u{200e}', '\u{feff}']),
    ("a typographic quote", "\"", &['“', '”', '„', '«', '»', '‘', '’']),
];

/// Describes an error of the parser.
///
/// Its errors have no kinds, so this reads their wording. If that changes, users get its own message.
pub(super) fn describe(text: &str, error: &toml::de::Error) -> String {
    let span = error.span().unwrap_or_default();
    if let Some(problem) = text.get(span.start..).and_then(lookalike) {
        return problem;
    }

    let found = text.get(span).unwrap_or_default();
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
        message if message.starts_with("string values must be quoted") => {
            "expected a value; text needs quotes".to_string()
        }
        message if message.contains("escape") || message.contains("unicode") => {
            format!("{message}; {BACKSLASH}")
        }
        message => message.to_string(),
    }
}

/// Names the first character of a text if it looks like another one that TOML allows there.
fn lookalike(text: &str) -> Option<String> {
    let first = text.chars().next()?;
    let (name, expected, _) = LOOKALIKES.iter().find(|(.., all)| all.contains(&first))?;
    Some(format!("{name} (U+{:04X}): expected {expected}", u32::from(first)))
}

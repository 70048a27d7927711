//! The words in the name of a column.

/// Words for the time that a message takes.
pub(crate) const LATENCY: &[&str] = &["rtt", "rtts", "latency", "latencies", "ping", "delay", "trip"];

/// Words for the typical one of several measurements.
pub(crate) const TYPICAL: &[&str] = &["avg", "average", "mean", "median", "p50"];

/// Splits a name such as `avgRtt (ms)` into words in lower case.
pub(crate) fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut lower_case_run = 0;
    for character in name.chars() {
        // A capital begins a word only after two small letters, which keeps `mS` whole.
        if character.is_uppercase() && lower_case_run >= 2 {
            spaced.push(' ');
        }

        let character = if character.is_alphanumeric() { character } else { ' ' };
        lower_case_run = if character.is_lowercase() { lower_case_run + 1 } else { 0 };
        spaced.push(character);
    }
    spaced.split_whitespace().map(str::to_lowercase).collect()
}

pub(crate) fn has_word(name: &str, among: &[&str]) -> bool {
    words(name).iter().any(|word| among.contains(&word.as_str()))
}

/// Returns the text before the first opening bracket, and the text after it.
pub(super) fn split_at_bracket(name: &str) -> (&str, &str) {
    name.split_once(['(', '[']).unwrap_or((name, ""))
}

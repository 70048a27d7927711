//! The words with which figures name the keys of a sweep and their values.

use crate::base::time::parse_span;
use crate::observe::metrics::Words;
use crate::plot::description::unquoted;

/// Returns the words for a key: `added delay` for `faults.0.slow.by`.
pub(super) fn of_key(key: &str, declared: &Words) -> String {
    if let Some(words) = declared.get(key) {
        return words.to_string();
    }

    let path = Vec::from_iter(key.split('.').filter(|part| part.parse::<usize>().is_err()));
    of_path(&path, declared)
}

fn of_path(path: &[&str], declared: &Words) -> String {
    if let Some(words) = declared.get(&path.join(".")) {
        return words.to_string();
    }

    let of_path = |path| of_path(path, declared);
    match path {
        ["network" | "parameters" | "storage" | "workload" | "variables", rest @ ..] if !rest.is_empty() => {
            of_path(rest)
        }
        [key @ .., "exponential"] if !key.is_empty() => format!("mean {}", of_path(key)),
        // The value says whether that is an open or a closed loop.
        [.., "client", "arrivals"] => "arrivals of each client".to_string(),
        [.., "arrivals"] | [.., "arrivals", "open"] => "time between arrivals".to_string(),
        [.., "arrivals", "closed"] => "think time".to_string(),
        ["service"] => "service time".to_string(),
        ["processing", role] => format!("processing time of a {}", plain(role)),
        ["links", rest @ ..] if !rest.is_empty() => format!("link {}", of_path(rest)),
        ["faults", "for"] => "fault duration".to_string(),
        ["faults", "partition"] => "nodes cut off".to_string(),
        ["faults", "at"] => "fault time".to_string(),
        ["faults", "slow", "by"] => "added delay".to_string(),
        ["faults", device, "slow"] => format!("added {device} delay"),
        ["failures", "mttf"] => "mean time to failure".to_string(),
        ["failures", "mttr"] => "mean time to repair".to_string(),
        ["failures", "down_probability"] => "probability of being down".to_string(),
        ["faults" | "failures", rest @ ..] if !rest.is_empty() => of_path(rest),
        _ => plain(&path.join(" ")),
    }
}

/// Returns the name that the user has given, if a value is one. Figures draw it as typed.
///
/// A name that looks like notation, such as `no_retries`, needs quotes or a place among the `known` names.
pub(super) fn given_name(key: &str, value: &str, known: &[String]) -> Option<String> {
    let quoted = value.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    let literal = value.strip_prefix('\'').and_then(|rest| rest.strip_suffix('\''));
    let mut spellings = [Some(value), quoted, literal].into_iter().flatten();
    if let Some(name) = spellings.find(|text| known.iter().any(|name| name == text)) {
        return Some(name.to_string());
    }
    if let Some(text) = quoted.map(unescaped).or(literal.map(str::to_string)) {
        return if parse_span(&text).is_ok() { None } else { Some(text) };
    }

    // Keys that vary in step can have one value: `read_quorum=1, write_quorum=3`.
    let is_notation = if value.starts_with(&format!("{key}=")) {
        !known.iter().any(|name| value.contains(&format!("={name}")))
    } else {
        value.starts_with(['{', '[', '@', '='])
            || value.chars().all(|c| c.is_alphanumeric() || "_-.%/".contains(c))
    };
    if is_notation { None } else { Some(value.to_string()) }
}

/// Undoes the escapes of `Debug`, with which a sweep in Rust prints its strings.
fn unescaped(mut rest: &str) -> String {
    let mut text = String::new();
    while let Some((before, escape)) = rest.split_once('\\') {
        let (character, after) = escaped_character(escape).unwrap_or(('\\', escape));
        text.push_str(before);
        text.push(character);
        rest = after;
    }
    text + rest
}

/// Splits the text after a backslash into the character that it stands for, and the rest.
fn escaped_character(text: &str) -> Option<(char, &str)> {
    match text.chars().next()? {
        literal @ ('"' | '\\') => Some((literal, &text[1..])),
        'n' | 'r' | 't' => Some((' ', &text[1..])),
        _ => {
            let (code, rest) = text.strip_prefix("u{")?.split_once('}')?;
            Some((char::from_u32(u32::from_str_radix(code, 16).ok()?)?, rest))
        }
    }
}

/// Returns the words for a value in TOML: `closed loop (exponential 40 ms)` for `{ closed = { exponential = "40ms" } }`.
pub(super) fn of_value(value: &str) -> String {
    let is_table = value.starts_with('{');
    let mut text = plain(value.trim_start_matches(['"', '\'', '@']));
    if is_table {
        let separator = if text.matches(',').count() == 1 && text.contains("uniform") { " to " } else { " " };
        text = text.replace(',', separator);
    }

    let words = Vec::from_iter(text.split_whitespace().map(with_space_before_unit));
    match words.split_first() {
        Some((kind, rest)) if is_table && (kind == "open" || kind == "closed") => {
            format!("{kind} loop ({})", rest.join(" "))
        }
        _ => words.join(" "),
    }
}

fn with_space_before_unit(word: &str) -> String {
    let number = word.trim_end_matches(char::is_alphabetic);
    let unit = &word[number.len()..];
    // For a program, `64m` is more often a size.
    match parse_span(word).is_ok() && number.parse::<f64>().is_ok() && unit != "m" {
        true => format!("{number} {unit}"),
        false => word.to_string(),
    }
}

/// Returns the words for a setting whose value has these `words`. A value that says little alone follows its key: `replicas 5`, `crash leader`.
pub(super) fn of_setting(key: &str, value: &str, words: String, declared: &Words) -> String {
    if key.starts_with("faults.") && key.ends_with(".partition") {
        return format!("partition {words}");
    }
    match needs_key(key, value) || key.starts_with("faults.") {
        true => format!("{} {words}", of_key(key, declared)),
        false => words,
    }
}

pub(super) fn needs_key(key: &str, value: &str) -> bool {
    key != "scenario" && (value.parse::<bool>().is_ok() || is_quantity(value) && !value.contains('{'))
}

/// Returns two more spellings of a setting and of its value, which `rename` accepts: one that follows the
/// typed text, and one without the model's own words.
pub(super) fn other_spellings(key: &str, value: &str) -> [[String; 2]; 2] {
    let none = &Words::default();
    let words = match Vec::from_iter(key.split('.'))[..] {
        ["faults", _, "for" | "at"] => of_key(key, none),
        ["failures", _, key] => plain(key),
        ["network" | "parameters" | "storage" | "workload", ref rest @ ..] if !rest.is_empty() => {
            plain(&rest.join(" "))
        }
        ref all => plain(&all.join(" ")),
    };
    let setting = if needs_key(key, value) { format!("{words} {}", plain(value)) } else { plain(value) };
    [[setting, plain(value)], [of_setting(key, value, of_value(value), none), of_value(value)]]
}

/// Returns whether a value is a number, a duration or a distribution. A name can begin with a digit, too: `3 retries`.
pub(super) fn is_quantity(value: &str) -> bool {
    let value = unquoted(value);
    let is_phrase = value.contains(' ') && parse_span(value).is_err() && !value.ends_with('%');
    value.starts_with('{') || value.starts_with(|c: char| c.is_ascii_digit() || c == '.') && !is_phrase
}

/// Removes the TOML notation from a value: `{ exponential = "40ms" }` becomes `exponential 40ms`.
pub(super) fn plain(value: &str) -> String {
    // Between double quotes, a single one is an apostrophe.
    let quote = if value.contains('"') { '"' } else { '\'' };
    let plain = value.replace([quote, '{', '}', '[', ']'], "").replace(['=', '_'], " ");
    plain.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_are_words_with_units() {
        for (key, value, expected) in [
            ("faults.0.slow.by", "50ms", "added delay 50 ms"),
            ("faults.1.loss.probability", "0.1", "loss probability 0.1"),
            ("faults.0.crash", "@leader", "crash leader"),
            ("arrivals.exponential", "1.5s", "mean time between arrivals 1.5 s"),
            ("client.arrivals", r#"{closed={exponential="100ms"}}"#, "closed loop (exponential 100 ms)"),
            ("network.delay", r#"{uniform=["1ms","9ms"]}"#, "uniform 1 ms to 9 ms"),
            ("policy", "3 retries", "3 retries"),
            ("model", "two-phase-commit", "two-phase-commit"),
        ] {
            for value in [value, &value.replace('"', "'")] {
                assert_eq!(of_setting(key, value, of_value(value), &Words::default()), expected);
            }
        }
    }

    #[test]
    fn an_apostrophe_is_no_quote() {
        assert_eq!(of_value(r#"["Ann's"]"#), "Ann's");
        assert_eq!(given_name("policy", "users'", &[]).as_deref(), Some("users'"));
    }
}

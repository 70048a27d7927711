//! Parses a key with its values, as `--vary` and a slider have it.

use netsplit::internal::figures::Key;
use netsplit::simulation::time::parse_span;

pub(crate) const EXPECTED_VALUES: &str = "expected KEY=A,B,C, such as replicas=3,5,7";

pub(crate) fn vary(text: &str) -> Result<Key, String> {
    let Some((key, list)) = text.split_once('=') else {
        return Ok(Key { name: text.trim().to_string(), values: Vec::new() });
    };
    let mut values = vec![String::new()];
    // Commas in lists, tables and strings do not separate values.
    let (mut depth, mut quoted) = (0, false);
    let mut literal_end = 0;
    for (at, character) in list.char_indices() {
        match character {
            _ if at < literal_end => {}
            '\'' if values.last().is_some_and(|value| value.trim().is_empty()) => {
                literal_end = at + literal_length(&list[at..]).unwrap_or(0);
            }
            // This quote is part of a name, as in `3.5" disk`.
            '"' if !quoted && list[..at].ends_with(char::is_alphanumeric) && !key.starts_with("nodes.") => {}
            '"' => quoted = !quoted,
            '[' | '{' if !quoted => depth += 1,
            ']' | '}' if !quoted => depth -= 1,
            ',' if !quoted && depth == 0 => {
                values.push(String::new());
                continue;
            }
            _ => {}
        }
        values.last_mut().expect("there is a first value").push(character);
    }
    let values: Vec<String> = values.iter().map(|value| value.trim().to_string()).collect();
    if key.trim().is_empty() || values.iter().any(String::is_empty) {
        return Err(format!("the key or a value is empty; {EXPECTED_VALUES}"));
    }

    let key = Key { name: key.trim().to_string(), values };
    if key.is_text_of_program() {
        return Ok(key);
    }
    let values: Vec<Vec<String>> = key.values.into_iter().map(expand).collect::<Result<_, _>>()?;
    Ok(Key { values: values.concat(), ..key })
}

/// Returns the length of the text in single quotes at the start of a list, if that is its whole first value.
fn literal_length(list: &str) -> Option<usize> {
    let (_, rest) = list.strip_prefix('\'')?.split_once('\'')?;
    let is_whole = rest.trim().is_empty() || rest.trim().starts_with(',');
    is_whole.then_some(list.len() - rest.len())
}

/// Returns the whole numbers of a range such as `3..7`, with both ends. Any other value stands for itself.
fn expand(value: String) -> Result<Vec<String>, String> {
    const LONGEST: u64 = 1_000;
    let Some((first, last)) = value.split_once("..") else { return Ok(vec![value]) };
    let last = last.strip_prefix('=').unwrap_or(last);
    let is_quantity = |end: &str| end.trim_end_matches('%').parse::<f64>().is_ok() || parse_span(end).is_ok();

    match (first.parse::<u64>(), last.parse::<u64>()) {
        (Ok(first), Ok(last)) if first <= last && last - first < LONGEST => {
            Ok((first..=last).map(|number| number.to_string()).collect())
        }
        (Ok(_), Ok(_)) => Err(format!("expected an ascending range of at most {LONGEST} values")),
        _ if is_quantity(first) && is_quantity(last) => {
            Err(format!("only whole numbers have ranges; list the values, such as {first},{last}"))
        }
        _ => Ok(vec![value]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_separated_by_commas_outside_of_brackets_and_quotes() {
        let values = |text: &str| vary(text).expect(text).values;
        assert_eq!(values("replicas=3, 5,7"), ["3", "5", "7"]);
        let kinds = values(r#"nemesis.kinds=["crashes"],["crashes","pauses"]"#);
        assert_eq!(kinds, [r#"["crashes"]"#, r#"["crashes","pauses"]"#]);
        assert_eq!(values(r#"disk=3.5","a,b",2.5""#), [r#"3.5""#, r#""a,b""#, r#"2.5""#]);
        assert_eq!(values("name='a, b', '[c',Ann's,users'"), ["'a, b'", "'[c'", "Ann's", "users'"]);
        assert_eq!(values(r#"disk=5" disk,3" disk"#), [r#"5" disk"#, r#"3" disk"#]);
        assert_eq!(values("name='80s,'90s"), ["'80s", "'90s"]);
        for text in ["=3", "replicas=", "replicas=3,,5"] {
            assert!(vary(text).is_err(), "{text}");
        }
    }
}

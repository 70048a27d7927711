//! Reads the variables of a `.env` file.

use std::collections::BTreeMap;

/// The max length of a value. Variables that repeat each other grow exponentially.
const LONGEST: usize = 1 << 20;

/// Returns the value of each variable, or `None` for one that only Compose can compute, as from the environment.
pub fn variables(text: &str) -> BTreeMap<&str, Option<String>> {
    let mut all = BTreeMap::<&str, Option<String>>::new();
    let mut rest = text.trim_start_matches('\u{feff}');
    for line in rest.split_inclusive('\n') {
        let is_comment = line.trim_start().starts_with('#');
        if !is_comment && let Some(at) = line.find(['=', ':']) {
            let name = line[..at].trim();
            // A value in quotes can have several lines.
            let value =
                value(rest[at + 1..].trim_start_matches([' ', '\t']), &|name| all.get(name).cloned()?);
            all.insert(name.strip_prefix("export ").unwrap_or(name).trim(), value);
        }
        rest = &rest[line.len()..];
    }
    all
}

/// Returns the value of a variable, if it is known.
type Lookup<'l> = &'l dyn Fn(&str) -> Option<String>;

/// Returns the value with which a text begins.
fn value(text: &str, lookup: Lookup<'_>) -> Option<String> {
    if let Some(literal) = text.strip_prefix('\'') {
        let (value, _) = literal.split_once('\'')?;
        return (!value.ends_with('\\')).then(|| value.to_string());
    }
    let Some(quoted) = text.strip_prefix('"') else {
        let line = text.lines().next().unwrap_or_default();
        return expand(line.split(" #").next()?.trim_end(), lookup);
    };

    let mut value = String::new();
    let mut characters = quoted.chars();
    loop {
        match characters.next()? {
            '"' => return expand(&value, lookup),
            '\\' => value.push_str(unescaped(characters.next()?)?),
            other => value.push(other),
        }
    }
}

fn unescaped(escape: char) -> Option<&'static str> {
    let known = [('n', "\n"), ('r', "\r"), ('t', "\t"), ('"', "\""), ('\\', "\\"), ('$', "$$")];
    known.into_iter().find(|(own, _)| *own == escape).map(|(_, meaning)| meaning)
}

/// Replaces `$NAME`, `${NAME}`, `${NAME:-default}` and `$$`. Returns `None` for unknown variables and other forms.
pub fn expand(text: &str, lookup: Lookup<'_>) -> Option<String> {
    let mut result = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once('$') {
        result += before;
        if let Some(after) = after.strip_prefix('$') {
            result.push('$');
            rest = after;
            continue;
        }

        let end = after.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(after.len());
        let reference;
        (reference, rest) =
            after.strip_prefix('{').map_or(Some(after.split_at(end)), |it| it.split_once('}'))?;
        result += &match reference.split_once(":-") {
            Some((_, default)) if default.contains('$') => return None,
            Some((name, default)) => lookup(name).filter(|it| !it.is_empty()).unwrap_or(default.into()),
            None => lookup(reference)?,
        };
        if result.len() > LONGEST {
            return None;
        }
    }
    Some(result + rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_exact_or_unknown() {
        let text = "A=old\r\nexport A = a#1 # why\r\n# B=no\nB='$b #'\nC=\"c=\" # why\nD=${A}$C$$${Z:-z}\n\
                    E=\"e\\n\\$\"\nF='f\n'\nG=$HOME\nH=\nI=${A:+i}";
        let values = variables(text);
        let values = Vec::from_iter(values.values().map(|value| value.as_deref().unwrap_or("?")));
        assert_eq!(values, ["a#1", "$b #", "c=", "a#1c=$z", "e\n$", "f\n", "?", "", "?"]);
    }
}

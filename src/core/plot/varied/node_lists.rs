//! The words for the lists of nodes that a varied fault hits.

use super::words::plain;

/// Returns the nodes of a value by role and number, such as `2 replicas and 1 client`, if that tells it from the other `values`.
pub(super) fn counted(key: &str, values: &[String], value: &str) -> Option<String> {
    if !key.starts_with("faults.") {
        return None;
    }

    let words = in_words(value)?;
    let alike = values.iter().filter(|other| in_words(other).as_ref() == Some(&words));
    if alike.count() > 1 { None } else { Some(words) }
}

/// Reads a list, or the sides of a partition, in TOML or in the words of `--fault`. The rest of the nodes goes without saying.
fn in_words(value: &str) -> Option<String> {
    let sides = value.split('|').flat_map(|side| side.split("],")).map(|side| plain(&side.replace(',', " ")));
    let sides = sides.filter(|side| !["rest", "the rest"].contains(&side.as_str()));
    let sides: Option<Vec<String>> = sides.map(|side| of_side(&side)).collect();
    Some(sides?.join(" | "))
}

/// Returns `None` unless each word is a node with its number.
fn of_side(side: &str) -> Option<String> {
    let mut roles: Vec<(&str, usize)> = Vec::new();
    for node in side.split(' ') {
        let (role, number) = node.rsplit_once('-')?;
        number.parse::<usize>().ok()?;
        match roles.iter_mut().find(|(known, _)| *known == role) {
            Some((_, count)) => *count += 1,
            None => roles.push((role, 1)),
        }
    }

    let words = |(role, count): &(&str, usize)| match count {
        1 => format!("1 {role}"),
        _ if role.ends_with('s') => format!("{count} {role}es"),
        _ => format!("{count} {role}s"),
    };
    Some(Vec::from_iter(roles.iter().map(words)).join(" and "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn all_counted(name: &str, values: &[&str]) -> Vec<String> {
        let values = Vec::from_iter(values.iter().map(|it| it.to_string()));
        values.iter().map(|value| counted(name, &values, value).unwrap_or_default()).collect()
    }

    #[test]
    fn nodes_are_counted_if_their_numbers_tell_the_values_apart() {
        let sides =
            ["replica-0 client-0 | the rest", r#"[["replica-0", "replica-1"], "rest"]"#, "a-0 | a-1 a-2"];
        assert_eq!(
            all_counted("faults.0.partition", &sides),
            ["1 replica and 1 client", "2 replicas", "1 a | 2 as"]
        );
        assert_eq!(
            all_counted("faults.0.crash", &["process-0", "process-0 process-1"]),
            ["1 process", "2 processes"]
        );

        assert_eq!(all_counted("faults.0.crash", &["replica-0", "replica-1", "@leader"]), ["", "", ""]);
        assert_eq!(all_counted("faults.0.for", &["1s", "2s"]), ["", ""]);
        assert_eq!(all_counted("version", &["raft-1"]), [""]);
    }
}

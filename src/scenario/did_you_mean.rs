//! Errors for misspelt names.

/// How many known names an error lists.
const LISTED: usize = 30;

/// Returns `unknown KIND "NAME"` with the closest of the `known` names, or with all of them if none is close.
pub fn unknown(kind: &str, name: &str, known: &[impl AsRef<str>]) -> String {
    unknown_for(kind, name, closest(name, known), known)
}

/// Like [`unknown`], where the caller has looked for the name that was `meant`.
pub fn unknown_for(kind: &str, name: &str, meant: Option<&str>, known: &[impl AsRef<str>]) -> String {
    let hint = match (meant, known) {
        (Some(closest), _) => format!("did you mean \"{closest}\"?"),
        (None, []) => format!("there are no {kind}s"),
        (None, [only]) => format!("expected \"{}\"", only.as_ref()),
        (None, _) => {
            let listed: Vec<String> =
                known.iter().take(LISTED).map(|name| format!("\"{}\"", name.as_ref())).collect();
            let more = if known.len() > LISTED { ", ..." } else { "" };
            format!("expected one of {}{more}", listed.join(", "))
        }
    };
    format!("unknown {kind} \"{name}\"; {hint}")
}

/// Returns the known name that a misspelt one stands for, if only one is close.
pub fn closest<'k>(name: &str, known: &'k [impl AsRef<str>]) -> Option<&'k str> {
    let mut all: Vec<(usize, &str)> =
        known.iter().map(|known| (distance(name, known.as_ref()), known.as_ref())).collect();
    all.retain(|(distance, _)| *distance > 0);
    all.sort_unstable();
    all.dedup();
    let (near, closest) = *all.first()?;
    // "replica-9" is equally close to all replicas.
    let is_tie = all.get(1).is_some_and(|(next, _)| *next == near);
    if near * 5 <= name.chars().count() * 2 && !is_tie {
        return Some(closest);
    }

    // "loss" is a word of "network.loss_probability".
    let words = |name: &str| format!("_{}_", name.replace(['.', '/'], "_"));
    all.retain(|(_, known)| words(known).contains(&words(name)));
    if let [(_, only)] = all[..] { Some(only) } else { None }
}

/// Returns the number of typing errors between two names: letters that are missing, added, wrong, or swapped with the next one.
fn distance(from: &str, to: &str) -> usize {
    let [from, to] = [from, to].map(|name| name.chars().collect::<Vec<char>>());
    let mut rows: Vec<Vec<usize>> = vec![(0..=to.len()).collect()];
    for i in 1..=from.len() {
        let mut row = vec![i];
        for j in 1..=to.len() {
            let wrong = rows[i - 1][j - 1] + usize::from(from[i - 1] != to[j - 1]);
            let is_swapped = i > 1 && j > 1 && from[i - 2..i] == [to[j - 1], to[j - 2]];
            let swapped = if is_swapped { rows[i - 2][j - 2] + 1 } else { usize::MAX };
            row.push(wrong.min(swapped).min(rows[i - 1][j] + 1).min(row[j - 1] + 1));
        }
        rows.push(row);
    }
    rows[from.len()][to.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_closest_name_is_suggested_unless_there_are_several() {
        let keys = ["acceptors", "proposers"];
        assert_eq!(unknown("key", "aceptors", &keys), r#"unknown key "aceptors"; did you mean "acceptors"?"#);
        let all = r#"expected one of "acceptors", "proposers""#;
        assert_eq!(unknown("key", "nodes", &keys), format!(r#"unknown key "nodes"; {all}"#));
        assert_eq!(closest("craeful", &["careful", "useful"]), Some("careful"));
        assert_eq!(closest("nodes", &["nodes"]), None);
        assert_eq!(closest("loss", &["delay", "loss_probability"]), Some("loss_probability"));
        let nodes = ["n-0", "n-1"];
        assert_eq!(unknown("node", "n-7", &nodes), r#"unknown node "n-7"; expected one of "n-0", "n-1""#);
        assert_eq!(unknown("target", "@king", &[""; 0]), r#"unknown target "@king"; there are no targets"#);
    }
}

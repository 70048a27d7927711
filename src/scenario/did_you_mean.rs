//! Errors for misspelt names.

use strsim::osa_distance;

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

/// Returns the known name that a misspelt one stands for, if there is exactly one.
pub fn closest<'k>(name: &str, known: &'k [impl AsRef<str>]) -> Option<&'k str> {
    let others = known.iter().map(AsRef::as_ref).filter(|known| *known != name);
    let mut near = Vec::from_iter(others.filter_map(|known| Some((typing_errors(name, known)?, known))));
    near.sort_unstable();
    near.dedup();
    match near[..] {
        [(least, _), (next, _), ..] if least == next => None,
        _ => near.first().map(|(_, known)| *known),
    }
}

/// Returns the number of errors in a typed name, unless they are so many that it can be another word.
fn typing_errors(typed: &str, known: &str) -> Option<usize> {
    let [typed, known] = [typed, known].map(|name| name.to_lowercase().replace('-', "_"));
    // `replica-3` is another node than `replica-2`, and `p95` another measure than `p99`.
    if !typed.chars().filter(char::is_ascii_digit).eq(known.chars().filter(char::is_ascii_digit)) {
        return None;
    }

    // The section or the directory may be missing: `sync_latency` for `storage.sync_latency`.
    let last = known.rsplit(['.', '/']).next().unwrap_or(&known);
    // An error is a letter that is missing, added, wrong, or swapped with the next one.
    let errors = osa_distance(&typed, &known).min(osa_distance(&typed, last));
    let allowed = match typed.chars().count() {
        0..3 => 0,
        // In a short word, one other letter gives another word: `mtbf` and `mttf`.
        3..5 if typed.len() == last.len() && !typed.chars().all(|letter| last.contains(letter)) => 0,
        // So does a prefix: `reordered` and `ordered`.
        7.. if typed.chars().next() == last.chars().next() || typed.contains(['.', '/']) => 2,
        _ => 1,
    };
    (errors <= allowed).then_some(errors + usize::from(last != known && !typed.contains(['.', '/'])))
}

/// Compares a name with one that was typed, which may be abbreviated, and differ in case or in hyphens against underscores.
pub fn is_same(name: &str, typed: &str) -> bool {
    let typed = match &*typed.to_ascii_lowercase() {
        "2pc" => "two-phase-commit",
        "3pc" => "three-phase-commit",
        _ => typed,
    };
    name.replace('-', "_").eq_ignore_ascii_case(&typed.replace('-', "_"))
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
        assert_eq!(closest("ordered", &["delay", "network.ordered"]), Some("network.ordered"));
        assert_eq!(closest("reordered", &["ordered"]).or(closest("mtbf", &["mttf"])), None);
        assert_eq!(closest("plots", &["parts", "figures"]), None);
        assert_eq!(closest("proposer-1", &["proposer", "proposer-0"]), None);
        let nodes = ["n-0", "n-1"];
        assert_eq!(unknown("node", "n-7", &nodes), r#"unknown node "n-7"; expected one of "n-0", "n-1""#);
        assert_eq!(unknown("target", "@king", &[""; 0]), r#"unknown target "@king"; there are no targets"#);
    }
}

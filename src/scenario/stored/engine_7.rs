//! Converts the scenario of a failure file from engine 7 or earlier, so that it has the same runs.

use crate::file::overrides::Setting;
use crate::file::{Document, Node};
use netsplit::simulation::time::parse_span;
use std::ops::Range;

/// Returns the text with the meaning that it had.
pub(super) fn convert(text: &str) -> String {
    let text = with_sides(text);
    let Ok(mut document) = Document::parse("", &text) else { return text };
    let value = |path: &[&str]| document.get(path).and_then(Node::as_str);
    let has_no_ttl = value(&["parameters", "message_ttl"]).is_some_and(is_zero);
    if value(&["model"]) != Some("rabbitmq") || !has_no_ttl {
        return text;
    }

    // An invalid scenario is reported when it is parsed.
    _ = document.set(&Setting::new("--set", "message_ttl=3650d"), &[]);
    document.to_string()
}

fn is_zero(duration: &str) -> bool {
    parse_span(duration).is_ok_and(|duration| duration.is_zero())
}

/// Returns the text with two sides in place of `isolate = NODES` and of the `node = NODES` of a fault of links. These nodes
/// kept their links to each other.
fn with_sides(text: &str) -> String {
    let Ok(original) = Document::parse("", text) else { return text.to_string() };
    let count =
        (0..).take_while(|index: &usize| original.find(&["faults", &index.to_string()]).is_some()).count();

    let mut changes: Vec<(Range<usize>, String)> = Vec::new();
    for index in (0..count).map(|index| index.to_string()) {
        let isolation = (vec!["faults", &index, "isolate"], "partition");
        let of_links = ["slow", "loss", "duplication", "throttle"]
            .map(|kind| (vec!["faults", &index, kind, "node"], "between"));
        for (path, new_key) in of_links.into_iter().chain([isolation]) {
            let old_key = path[path.len() - 1];
            let Some(value) = original.find(&path) else { continue };
            let Some(key) = text[..value.start].rfind(old_key) else { continue };
            changes.push((key..key + old_key.len(), new_key.to_string()));
            changes.push((value.clone(), format!("[{}, \"rest\"]", &text[value])));
        }
    }

    let mut text = text.to_string();
    changes.sort_by_key(|(range, _)| range.start);
    for (range, replacement) in changes.into_iter().rev() {
        text.replace_range(range, &replacement);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parameters_keep_their_meaning() {
        assert!(convert("model = 'rabbitmq'\nparameters.message_ttl = '0ms'\n").contains("\"3650d\""));

        let unchanged = "model = 'rabbitmq'\nparameters.message_ttl = '1s'\n";
        assert_eq!(convert(unchanged), unchanged);
    }

    #[test]
    fn nodes_become_a_side_in_any_style() {
        let old = "[[faults]]\nisolate = ['a', 'b']\n[[faults]]\nloss = 0.5\n[[faults]]\nslow = { by = '1s', node = 'a' }\n\
                   [[faults]]\n[faults.loss]\n'node' = 'node'\n[[faults]]\nclock.node = 'a'\n";
        let new = "[[faults]]\npartition = [['a', 'b'], \"rest\"]\n[[faults]]\nloss = 0.5\n[[faults]]\n\
                   slow = { by = '1s', between = ['a', \"rest\"] }\n\
                   [[faults]]\n[faults.loss]\n'between' = ['node', \"rest\"]\n[[faults]]\nclock.node = 'a'\n";
        assert_eq!(with_sides(old), new);
    }
}

//! Converts the scenario of a failure file from an engine in which the nodes of a fault were one side, and kept their links to each other.

use crate::file::overrides::Text;
use std::ops::Range;

/// The first engine in which each node has the fault.
pub(super) const EACH_NODE_FROM_ENGINE: u32 = 8;

/// Returns the text with two sides in place of `isolate = NODES` and of the `node = NODES` of a fault of links.
pub(super) fn with_sides(text: &str) -> String {
    let original = Text::new(text.to_string());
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
    fn nodes_become_a_side_in_any_style() {
        let old = "[[faults]]\nisolate = ['a', 'b']\n[[faults]]\nloss = 0.5\n[[faults]]\nslow = { by = '1s', node = 'a' }\n\
                   [[faults]]\n[faults.loss]\n'node' = 'node'\n[[faults]]\nclock.node = 'a'\n";
        let new = "[[faults]]\npartition = [['a', 'b'], \"rest\"]\n[[faults]]\nloss = 0.5\n[[faults]]\n\
                   slow = { by = '1s', between = ['a', \"rest\"] }\n\
                   [[faults]]\n[faults.loss]\n'between' = ['node', \"rest\"]\n[[faults]]\nclock.node = 'a'\n";
        assert_eq!(with_sides(old), new);
    }
}

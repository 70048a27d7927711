//! The state of a node as text, and how an event changed it.

use super::fields::{Fields, elements, entry, fields, members, tuple};
use crate::base::sorted::Map;

/// A value or a summary of more characters is long.
const LONG: usize = 80;
/// The room for the fields of a node in a line.
const LINE: usize = 100;
/// A longer list only counts the elements in its middle, so that a backlog or a snapshot does not fill the screen.
const MAX_ELEMENTS: usize = 12;

/// Lists and maps of at most so many characters are shown whole when they change.
const SHORT: usize = 24;

/// How much is shown before the first difference of long values.
const BEFORE: usize = 20;

const BLANK: [&str; 6] = ["", "0", "false", "None", "[]", "{}"];
pub(crate) const UNCHANGED: &str = "as at the start";

/// Describes the state of a node after an event: the fields that the event changed, with both values, and then those that
/// differ from `initial`. `others` has the initial and the current state of other nodes: a field that one of them has changed is
/// shown for comparison. Returns lines of a moderate length.
pub(crate) fn describe(initial: &str, before: &str, after: &str, others: &[[&str; 2]]) -> Vec<String> {
    let [initial, before, after] = [initial, before, after].map(fields);
    let others: Vec<[Fields; 2]> = others.iter().map(|other| other.map(fields)).collect();
    let is_compared = |field: &(String, String)| {
        after != initial && others.iter().any(|[first, now]| first.contains(field) && !now.contains(field))
    };
    let old: Map<&str, &str> = before.iter().map(|(name, value)| (&**name, &**value)).collect();
    let (mut new, mut rest, mut compared) = (Vec::new(), Vec::new(), Vec::new());
    for field in &after {
        let (name, value) = field;
        match old.get(&**name) {
            Some(old) if old != value => new.push(labelled(name, &changed(old, value))),
            _ if initial.contains(field) && !is_compared(field) => {}
            _ => {
                let others = others.iter().filter_map(|[_, other]| value_of(other, name));
                let shown = if initial.contains(field) { &mut compared } else { &mut rest };
                shown.push(labelled(name, &beside(value, &others.collect::<Vec<_>>())));
            }
        }
    }
    let mut lines = in_lines(&[new, rest, compared].concat(), LINE);
    if lines.is_empty() {
        lines.push(UNCHANGED.to_string());
    }
    lines
}

/// Describes a state by the fields that differ from `initial`. If these are long, it has only those that `matter`, and if it
/// `is_generous` also the short ones.
pub(crate) fn summary(
    initial: &str,
    state: &str,
    others: &[&str],
    matters: impl Fn(&str, &str) -> bool,
    is_generous: bool,
) -> Vec<String> {
    let (initial, mut state) = (fields(initial), fields(state));
    let others: Vec<Fields> = others.iter().copied().map(fields).collect();
    let shown = |(name, value): &(String, String)| {
        let others: Vec<&str> = others.iter().filter_map(|other| value_of(other, name)).collect();
        labelled(name, &beside(value, &others))
    };

    state.retain(|field| !initial.contains(field));
    let all = Vec::from_iter(state.iter().map(shown));
    if all.join(", ").chars().count() <= LONG {
        return all;
    }

    // The fields of a new variant are not in the initial state, but may never have changed.
    let is_blank = |name: &str, value: &str| value_of(&initial, name).is_none() && BLANK.contains(&value);
    state.retain(|(name, value)| !is_blank(name, value));
    state.retain(|(name, value)| matters(name, value) || is_generous && value.len() <= LONG);
    state.iter().map(shown).collect()
}

/// Returns a heading, and each name with its items. Returns `None` if there are none.
pub(crate) fn list(heading: &str, entries: &[(String, Vec<String>)]) -> Option<String> {
    const MAX_ENTRIES: usize = 12;
    let (shown, more) = entries.split_at(entries.len().min(MAX_ENTRIES));
    let width = shown.iter().map(|(name, _)| name.chars().count()).max()?;

    let mut lines = vec![format!("  {heading}:")];
    for (name, items) in shown {
        for (index, text) in in_lines(items, LINE).iter().enumerate() {
            let name = if index == 0 { name } else { "" };
            lines.push(format!("    {name:width$}  {text}"));
        }
    }
    if !more.is_empty() {
        lines.push(format!("    and {} more", more.len()));
    }
    Some(lines.join("\n"))
}

/// The direction in which a field has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Trend {
    /// A number has grown, or a list has got longer.
    Up,
    /// A number has fallen, or a list has got shorter.
    Down,
    Other,
}

/// Returns the fields that have changed, of those that both states have.
pub(crate) fn trends(before: &str, after: &str) -> Vec<(String, Trend)> {
    let size = |value: &str| {
        let value = inside_some(value).unwrap_or(value);
        value.parse::<i128>().ok().or_else(|| Some(elements(value)?.len() as i128))
    };

    let before = fields(before);
    let mut trends = Vec::new();
    for (name, new) in fields(after) {
        let Some(old) = value_of(&before, &name).filter(|old| *old != new) else { continue };
        let trend = match size(old).zip(size(&new)) {
            Some((old, new)) if old < new => Trend::Up,
            Some((old, new)) if old > new => Trend::Down,
            _ => Trend::Other,
        };
        trends.push((name, trend));
    }
    trends
}

/// How an event has changed a field.
pub(crate) struct Change {
    /// The name of the field with both values, or with what differs.
    pub(crate) text: String,
    /// The old and the new value, without the elements that both have.
    pub(crate) removed: String,
    pub(crate) added: String,
}

/// Returns the changes of the fields that both states have.
pub(crate) fn changes(before: &str, after: &str) -> Vec<Change> {
    let before = fields(before);
    let mut changes = Vec::new();
    for (name, new) in fields(after) {
        let Some(old) = value_of(&before, &name).filter(|old| *old != new) else { continue };
        let [removed, added] = removed_and_added(old, &new);
        changes.push(Change { text: labelled(&name, &changed(old, &new)), removed, added });
    }
    changes
}

fn removed_and_added(old: &str, new: &str) -> [String; 2] {
    let (old, new) = unwrapped(old, new);
    match elements(old).zip(elements(new)) {
        Some((old, new)) => [without(&old, &new), without(&new, &old)].map(|elements| elements.join(", ")),
        None => [old, new].map(String::from),
    }
}

/// Returns the fields in which two states differ, as they are in the first and in the second.
pub(crate) fn differences(one: &str, other: &str) -> [String; 2] {
    let [one, other] = [one, other].map(fields);
    let only_in = |fields: &Fields, others: &Fields| {
        let different = fields.iter().filter(|field| !others.contains(field)).map(|(name, value)| {
            let other = value_of(others, name);
            labelled(name, &cut_beside(value, other.as_slice()))
        });
        cut(&different.collect::<Vec<_>>().join(", "), 2 * LONG)
    };
    [only_in(&one, &other), only_in(&other, &one)]
}

/// Describes what a restarted process has lost. Of a collection that keeps some elements, only the others are named.
pub(crate) fn lost(before: &str, after: &str) -> Vec<String> {
    let after = fields(after);
    let lost = fields(before).into_iter().filter(|field| !after.contains(field)).filter_map(|(name, old)| {
        let new = value_of(&after, &name);
        let collections =
            new.map(|new| unwrapped(&old, new)).and_then(|(old, new)| elements(old).zip(elements(new)));
        match collections.filter(|(_, new)| !new.is_empty()).map(|(old, new)| listed(&without(&old, &new))) {
            None if new.is_some_and(|new| is_gain(&old, new)) => None,
            None => Some(labelled(&name, &beside(&old, &[]))),
            Some(gone) if gone.is_empty() => None,
            Some(gone) if name.is_empty() => Some(gone),
            Some(gone) => Some(format!("{gone} from {name}")),
        }
    });
    lost.collect()
}

/// Returns whether a value is no longer blank, or is a number that has grown.
pub(crate) fn is_gain(old: &str, new: &str) -> bool {
    let (old, new) = unwrapped(old, new);
    BLANK.contains(&old) || matches!([old, new].map(str::parse::<i128>), [Ok(old), Ok(new)] if old < new)
}

/// Removes wrappers such as `Some(..)` and `Log(..)` that both values have.
fn unwrapped<'t>(old: &'t str, new: &'t str) -> (&'t str, &'t str) {
    let inside = |text: &'t str| {
        let (name, rest) = text.split_at(text.find(|c: char| !c.is_alphanumeric() && c != '_')?);
        tuple(rest).filter(|parts| parts.len() == 1).map(|parts| (name, parts[0]))
    };
    match inside(old).zip(inside(new)) {
        Some(((one, old), (other, new))) if one == other => unwrapped(old, new),
        _ => (old, new),
    }
}

fn listed(elements: &[&str]) -> String {
    if elements.len() <= MAX_ELEMENTS {
        return elements.join(", ");
    }
    let first = &elements[..MAX_ELEMENTS / 2];
    let last = &elements[elements.len() - MAX_ELEMENTS / 2..];
    format!("{}, {} others, {}", first.join(", "), elements.len() - MAX_ELEMENTS, last.join(", "))
}

fn value_of<'f>(fields: &'f Fields, name: &str) -> Option<&'f str> {
    fields.iter().find(|(other, _)| other == name).map(|(_, value)| &**value)
}

/// Returns `name: value`. A process that is not a struct with named fields has only a value.
pub(crate) fn labelled(name: &str, value: &str) -> String {
    if name.is_empty() { value.to_string() } else { format!("{name}: {value}") }
}

/// Returns both values, or only the parts that differ if they are long.
fn changed(old: &str, new: &str) -> String {
    let both = || format!("{} -> {}", beside(old, &[]), beside(new, &[]));
    let (old, new) = unwrapped(old, new);
    if let Some(((one, before), (other, after))) = members(old).zip(members(new))
        && (one, before.len()) == (other, after.len())
    {
        return changed_entries(&before, &after);
    }
    if old.chars().count().max(new.chars().count()) <= SHORT {
        return both();
    }

    if let Some((before, after)) = elements(old).zip(elements(new)) {
        let is_map = new.starts_with('{') && before.iter().chain(&after).all(|it| entry(it).is_some());
        if is_map {
            return changed_entries(&before, &after);
        }
        let is_single = before.len() + after.len() == 1;
        return if is_single { both() } else { changed_elements(&before, &after, new.starts_with('[')) };
    }

    if old.len() > LONG / 2
        && let Some((before, after)) = tuple(old).zip(tuple(new))
        && before.len() == after.len()
    {
        let parts = before
            .iter()
            .zip(after)
            .map(|(old, new)| if *old == new { "_".to_string() } else { changed(old, new) });
        return format!("({})", Vec::from_iter(parts).join(", "));
    }

    both()
}

/// Describes the change of a map, or of the fields of a struct. The key of an entry that is removed says which it is.
fn changed_entries(old: &[&str], new: &[&str]) -> String {
    let mut removed = without(old, new);
    let mut added = Vec::new();
    let mut parts = Vec::new();
    for element in without(new, old) {
        let (key, value) = entry(element).unwrap_or_default();
        match removed.iter().position(|it| entry(it).is_some_and(|(other, _)| other == key)) {
            Some(place) => {
                let (_, before) = entry(removed.remove(place)).unwrap_or_default();
                parts.push(labelled(key, &changed(before, value)));
            }
            None => added.push(element),
        }
    }

    for element in removed.iter_mut().filter(|it| it.len() > LONG / 2) {
        (*element, _) = entry(element).unwrap_or_default();
    }
    if !removed.is_empty() {
        parts.push(format!("removed {}", listed(&removed)));
    }
    if !added.is_empty() {
        parts.push(format!("added {}", listed(&added)));
    }
    if parts.is_empty() { "reordered".to_string() } else { parts.join(", ") }
}

/// Describes the change of a list or a set.
fn changed_elements(old: &[&str], new: &[&str], is_list: bool) -> String {
    let removed = without(old, new);
    let added = without(new, old);
    let places = Vec::from_iter((0..old.len().min(new.len())).filter(|place| old[*place] != new[*place]));
    if is_list && old.len() == new.len() && places.len() == added.len() {
        let parts = places.iter().map(|place| format!("[{place}] {}", changed(old[*place], new[*place])));
        return Vec::from_iter(parts).join(", ");
    }

    let size = match new.len() {
        0 if old.len() > 2 => return format!("removed all {} entries", old.len()),
        0 => ", now empty".to_string(),
        count if !is_list || count == old.len() => String::new(),
        1 => ", now 1 entry".to_string(),
        count => format!(", now {count} entries"),
    };
    match (&*listed(&removed), &*listed(&added)) {
        ("", "") => "reordered".to_string(),
        ("", added) => format!("added {added}{size}"),
        (removed, "") => format!("removed {removed}{size}"),
        (removed, added) => format!("replaced {removed} with {added}{size}"),
    }
}

/// Returns `all` without `others`. Each of `others` removes one equal element.
fn without<'t>(all: &[&'t str], others: &[&str]) -> Vec<&'t str> {
    // Long logs mostly differ at their ends.
    let same = all.iter().zip(others).take_while(|(one, other)| one == other).count();
    let mut others = others[same..].to_vec();
    let mut left = all[same..].to_vec();
    left.retain(|element| match others.iter().position(|other| other == element) {
        Some(place) => {
            others.remove(place);
            false
        }
        None => true,
    });
    left
}

/// Joins items with commas, in lines of at most `room` characters. A longer item has a line of its own.
pub(crate) fn in_lines(items: &[String], room: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for item in items {
        let Some(line) = lines.last_mut() else {
            lines.push(item.clone());
            continue;
        };

        line.push(',');
        if line.chars().count() + item.chars().count() + 2 <= room {
            line.extend([" ", item]);
        } else {
            lines.push(item.clone());
        }
    }
    lines
}

pub(crate) fn cut(text: &str, longest: usize) -> String {
    match text.chars().count() > longest {
        true => text.chars().take(longest).chain("...".chars()).collect(),
        false => text.to_string(),
    }
}

fn inside_some(text: &str) -> Option<&str> {
    text.strip_prefix("Some(")?.strip_suffix(')')
}

/// Returns whether a value is `None` inside any number of `Some`, which then tell it from `None`.
fn wraps_none(text: &str) -> bool {
    inside_some(text).map_or(text == "None", wraps_none)
}

/// Returns a value without `Some` around it. Of a long collection, it only counts the first elements that the `others` have, too.
fn beside(text: &str, others: &[&str]) -> String {
    if !wraps_none(text)
        && let Some(text) = inside_some(text)
    {
        return beside(text, &others.iter().filter_map(|other| inside_some(other)).collect::<Vec<_>>());
    }
    if text.len() <= LONG {
        return text.to_string();
    }
    let Some(own) = elements(text) else { return text.to_string() };

    let common = |other: Vec<&str>| own.iter().zip(other).take_while(|(one, other)| *one == other).count();
    let same =
        others.iter().filter(|other| **other != text).filter_map(|other| elements(other)).map(common).min();
    let open = &text[..1];
    let close = &text[text.len() - 1..];
    match same.unwrap_or(0).min(own.len().saturating_sub(1)) {
        0 | 1 => format!("{open}{}{close}", listed(&own)),
        same => format!("{open}{same} as at the others, {}{close}", listed(&own[same..])),
    }
}

/// Cuts a long value to where it first differs from `others`, and removes `Some` around a value.
fn cut_beside(text: &str, others: &[&str]) -> String {
    if let Some(text) = inside_some(text).filter(|_| !wraps_none(text)) {
        return cut_beside(text, &others.iter().filter_map(|other| inside_some(other)).collect::<Vec<_>>());
    }
    if text.chars().count() <= LONG {
        return text.to_string();
    }
    if let Some(parts) = tuple(text) {
        let others: Vec<_> = others.iter().filter_map(|other| tuple(other)).collect();
        let parts = parts.iter().enumerate().map(|(place, part)| {
            let others = others.iter().filter_map(|other| other.get(place).copied());
            cut_beside(part, &others.collect::<Vec<_>>())
        });
        return cut(&format!("({})", parts.collect::<Vec<_>>().join(", ")), 2 * LONG);
    }
    let common =
        |other: &&str| text.chars().zip(other.chars()).take_while(|(one, other)| one == other).count();
    let same = others.iter().filter(|other| **other != text).map(common).min().unwrap_or(0);
    match same < LONG - BEFORE {
        true => cut(text, LONG),
        false => format!("...{}", cut(&text.chars().skip(same - BEFORE).collect::<String>(), LONG)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    #[derive(Debug, Clone, Default)]
    #[allow(dead_code, reason = "only printed")]
    struct Node {
        name: &'static str,
        inner: Inner,
        votes: BTreeMap<u8, Option<char>>,
    }

    #[derive(Debug, Clone, Default)]
    #[allow(dead_code, reason = "only printed")]
    struct Inner {
        term: u64,
        leads: bool,
    }

    fn described(before: &Node, after: &Node) -> Vec<String> {
        describe(&format!("{:?}", Node::default()), &format!("{before:?}"), &format!("{after:?}"), &[])
    }

    #[test]
    fn only_fields_that_have_changed_since_the_start_are_shown_and_those_that_just_changed_with_both_values()
    {
        let mut before = Node { inner: Inner { term: 2, leads: false }, ..Node::default() };
        before.votes.insert(1, Some(','));
        let mut after = before.clone();
        after.inner.leads = true;
        after.votes.insert(7, None);
        assert_eq!(
            described(&before, &after),
            ["inner.leads: false -> true, votes: {1: Some(',')} -> {1: Some(','), 7: None}, inner.term: 2"]
        );
        assert_eq!(described(&before, &before), ["inner.term: 2, votes: {1: Some(',')}"]);
        assert_eq!(described(&Node::default(), &Node::default()), ["as at the start"]);
    }

    #[test]
    fn a_variant_that_holds_a_struct_is_shown_with_its_fields() {
        let [follower, candidate, leader] = [
            "Node { role: Follower(None) }",
            "Node { role: Candidate(Votes { term: 2, from: [n0] }) }",
            "Node { role: Leader(Log { term: 2, next: 3 }) }",
        ];
        assert_eq!(
            describe(follower, follower, candidate, &[]),
            ["role: Follower(None) -> Candidate, role.term: 2, role.from: [n0]"]
        );
        assert_eq!(
            describe(follower, candidate, leader, &[]),
            ["role: Candidate -> Leader, role.term: 2, role.next: 3"]
        );
    }

    #[test]
    fn of_an_element_that_has_changed_only_the_fields_that_differ_are_shown() {
        let log = |high: u32| {
            format!("Broker {{ logs: [Log {{ end: 7, high: {high} }}, Log {{ end: 1, high: 1 }}] }}")
        };
        assert_eq!(describe(&log(0), &log(3), &log(4), &[]), ["logs: [0] high: 3 -> 4"]);
        let node = |log: &str| format!("Node {{ peers: {{n1: Peer {{ id: n1, log: {log} }}}} }}");
        assert_eq!(
            describe(&node("[]"), &node("[5, 6]"), &node("[5]"), &[]),
            ["peers: n1: log: [5, 6] -> [5]"]
        );
    }

    #[test]
    fn a_field_that_is_as_at_the_start_is_shown_if_another_node_has_changed_it() {
        let node =
            |term: u8, members: &str| format!("Node {{ term: {term}, members: {members}, quorum: 2 }}");
        let (initial, own, other) = (node(0, "[n0]"), node(6, "[n0]"), node(6, "[n1]"));
        assert_eq!(describe(&initial, &own, &own, &[[&initial, &other]]), ["term: 6, members: [n0]"]);
    }

    #[test]
    fn changes_have_a_trend_and_reach_into_lists_of_structs() {
        let node = |term: u8, log: &str| {
            format!("Node {{ term: {term}, logs: [Log {{ of: [] }}, Log {{ of: {log} }}] }}")
        };
        let before = node(1, "[5, 6]");
        let after = node(2, "[5]");
        let texts = Vec::from_iter(changes(&before, &after).into_iter().map(|change| change.text));
        assert_eq!(texts, ["term: 1 -> 2", "logs: [1] of: [5, 6] -> [5]"]);
        assert_eq!(trends(&before, &after), [("term".into(), Trend::Up), ("logs".into(), Trend::Other)]);
    }

    #[test]
    fn a_change_of_a_long_list_or_map_is_said_in_words() {
        let list = "[1000, 2000, 3000, 4000, 5000]";
        for (new, said) in [
            ("[1000, 2000, 3000, 4000, 5000, 6, 7]", "added 6, 7, now 7 entries"),
            ("[3000]", "removed 1000, 2000, 4000, 5000, now 1 entry"),
            ("[]", "removed all 5 entries"),
            ("[1000, 2000, 3000, 4001, 5000]", "[3] 4000 -> 4001"),
            ("[1000, 2000, 3000, 9]", "replaced 4000, 5000 with 9, now 4 entries"),
            ("[2000, 1000, 3000, 4000, 5000]", "reordered"),
        ] {
            assert_eq!(changed(list, new), said);
        }
        let map = |last: u8| format!("{{1: 1000, 2: 2000, 3: 3000, 4: {last}}}");
        assert_eq!(changed(&map(0), &map(1)), "4: 0 -> 1");
    }

    #[test]
    fn a_collection_in_a_wrapper_or_in_a_map_shows_its_change() {
        let list = |end: u32| format!("{:?}", (0..end).collect::<Vec<_>>());
        let wrapped = |end| format!("Some(Log({}))", list(end));
        assert_eq!(changed(&wrapped(50), &wrapped(51)), "added 50, now 51 entries");
        let map = |end| format!("{{n1: [], n2: {}}}", list(end));
        assert_eq!(changed(&map(50), &map(49)), "n2: removed 49, now 49 entries");
        let peers =
            |sent: u8| format!("{{n1: Peer {{ id: 1, sent: {sent} }}, n2: Peer {{ id: 2, sent: {sent} }}}}");
        assert_eq!(changed(&peers(0), &peers(1)), "n1: sent: 0 -> 1, n2: sent: 0 -> 1");
    }

    #[test]
    fn a_restart_names_the_elements_that_are_lost_and_not_those_that_stay() {
        let node = |term: u8, keys: &str| format!("Node {{ term: {term}, keys: {keys} }}");
        assert_eq!(lost(&node(2, "{1, 2, 3}"), &node(0, "{1, 2}")), ["term: 2", "3 from keys"]);
        assert_eq!(lost(&node(2, "{1, 2, 3}"), &node(2, "{}")), ["keys: {1, 2, 3}"]);
        assert!(lost(&node(2, "{1}"), &node(2, "{1, 2}")).is_empty());
    }

    #[test]
    fn nested_options_can_be_told_apart() {
        assert_eq!(changed("None", "Some(None)"), "None -> Some(None)");
        assert_eq!(changed("Some(None)", "Some(Some(None))"), "Some(None) -> Some(Some(None))");
        assert_eq!(changed("Some(None)", "Some(Some(3))"), "Some(None) -> 3");
    }

    #[test]
    fn commas_and_brackets_in_strings_separate_nothing() {
        let node = |name| Node { name, ..Node::default() };
        assert_eq!(described(&node("a, {b"), &node("a, {b")), [r#"name: "a, {b""#]);
        assert_eq!(described(&node("a"), &node(r#"" ] }"#)), [r#"name: "a" -> "\" ] }""#]);
    }

    #[test]
    fn a_change_is_never_cut_and_a_long_log_counts_what_all_nodes_have() {
        let [old, new] = ["x", "y"].map(|end| format!("\"{}{end}\"", "ab".repeat(100)));
        assert_eq!(changed(&old, &new), format!("{old} -> {new}"));
        assert_eq!(changed(&format!("(7, {old})"), &format!("(8, {old})")), "(7 -> 8, _)");
        assert_eq!(changed(&format!("{{1: {old}, 2: 0}}"), "{2: 0, 3: 0}"), "removed 1, added 3: 0");

        let log = |end: u32| format!("{:?}", Vec::from_iter((0..40).chain([end])));
        assert_eq!(beside(&log(98), &[&log(99)]), "[40 as at the others, 98]");
        assert_eq!(beside(&log(98), &[]), "[0, 1, 2, 3, 4, 5, 29 others, 35, 36, 37, 38, 39, 98]");
    }

    #[test]
    fn states_of_two_runs_are_cut_to_where_they_differ() {
        let node = |count: usize, end: &str| format!("({count}, \"{}{end}\")", "ab".repeat(100));
        let start = "abababababababababab";
        assert_eq!(differences(&node(7, "x"), &node(7, "y"))[1], format!("(7, ...{start}y\")"));
    }
}

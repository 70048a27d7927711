//! Tests of the description of states and of their changes.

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

fn describe(initial: &str, before: &str, after: &str, others: &[[&str; 2]]) -> Vec<String> {
    let others = Vec::from_iter(others.iter().map(|[initial, current]| Evolution::parse(initial, current)));
    Evolution::parse(initial, after).describe(&Fields::parse(before), &Vec::from_iter(&others))
}

fn changed(old: &str, new: &str) -> String {
    describe_change(&Tree::new(old), &Tree::new(new))
}

fn lost(before: &str, after: &str) -> Vec<String> {
    losses(&Fields::parse(before), &Fields::parse(after))
}

fn described(before: &Node, after: &Node) -> Vec<String> {
    describe(&format!("{:?}", Node::default()), &format!("{before:?}"), &format!("{after:?}"), &[])
}

#[test]
fn only_fields_that_have_changed_since_the_start_are_shown_and_those_that_just_changed_with_both_values() {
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
    let log =
        |high: u32| format!("Broker {{ logs: [Log {{ end: 7, high: {high} }}, Log {{ end: 1, high: 1 }}] }}");
    assert_eq!(describe(&log(0), &log(3), &log(4), &[]), ["logs: [0] high: 3 -> 4"]);
    let node = |log: &str| format!("Node {{ peers: {{n1: Peer {{ id: n1, log: {log} }}}} }}");
    assert_eq!(describe(&node("[]"), &node("[5, 6]"), &node("[5]"), &[]), ["peers: n1: log: [5, 6] -> [5]"]);
}

#[test]
fn a_field_that_is_as_at_the_start_is_shown_if_another_node_has_changed_it() {
    let node = |term: u8, members: &str| format!("Node {{ term: {term}, members: {members}, quorum: 2 }}");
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
    let [before, after] = [&before, &after].map(|state| Fields::parse(state));
    let found = Vec::from_iter(changes(&before, &after).map(|change| (change.describe(), change.trend())));
    assert_eq!(
        found,
        [("term: 1 -> 2".into(), Trend::Up), ("logs: [1] of: [5, 6] -> [5]".into(), Trend::Other)]
    );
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
    assert_eq!(abridged(&Tree::new(&log(98)), &[&Tree::new(&log(99))]), "[40 as at the others, 98]");
    assert_eq!(abridged(&Tree::new(&log(98)), &[]), "[0, 1, 2, 3, 4, 5, 29 others, 35, 36, 37, 38, 39, 98]");
}

#[test]
fn states_of_two_runs_are_cut_to_where_they_differ() {
    let node = |count: usize, end: &str| format!("({count}, \"{}{end}\")", "ab".repeat(100));
    let start = "abababababababababab";
    assert_eq!(
        differences(&Fields::parse(&node(7, "y")), &Fields::parse(&node(7, "x"))),
        format!("(7, ...{start}y\")")
    );
}

#[test]
fn a_value_gains_if_it_loses_nothing() {
    for (old, new, gains) in [
        ("Some(1)", "Some(2)", true),
        ("None", "Some(2)", true),
        ("[1]", "[1, 0]", true),
        ("[7, 1]", "[7, 2]", true),
        ("[7, 2]", "[7, 1]", false),
        ("[1, 2]", "[1]", false),
        ("{1: 0}", "{2: 5}", false),
    ] {
        assert_eq!(loses_nothing(&Tree::new(old), &Tree::new(new)), gains, "{old} -> {new}");
    }
}

//! Histories whose responses show the order of the operations: the checkers decide them without a search.

use super::history;
use netsplit::checker::files::{CheckedFile, Consistency, Fail};
use netsplit::checker::history::{Datum, History};
use netsplit::checker::specifications::{Queue, QueueOperation, QueueResponse, Store};
use netsplit::checker::{Budget, linearizable};
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::process::Outcome;
use netsplit::simulation::NodeId;

const ONE_STEP: Budget<'_> = Budget { steps: 1, bytes: 1 << 20, stop: None };

/// Checks a history in one step. Returns `None` if that is not enough because the history has to be searched.
fn decided(specification: &str, initial: Option<Datum>, text: &str) -> Option<bool> {
    let (file, consistency) = (history(text), Consistency::Linearizable);
    let checked = CheckedFile { file: &file, specification, consistency, initial, fail: Fail::IsAnswer };
    checked.check(&ONE_STEP).expect(text).holds()
}

#[track_caller]
fn are_decided(specification: &str, table: &[(&str, Option<bool>)]) {
    for (text, expected) in table {
        assert_eq!(decided(specification, None, text), *expected, "{specification}: {text}");
    }
}

#[test]
fn operations_that_do_not_overlap_need_no_search() {
    are_decided(
        "stack",
        &[("push 1 = 1; push 2 = 2; pop = 2", Some(true)), ("push 1 = 1; pop = 2", Some(false))],
    );
}

#[test]
fn independent_objects_are_decided_one_by_one() {
    are_decided(
        "register",
        &[("0 write [:x 1]; 1 write [:y 1]; 0 = [:x 1]; 1 = [:y 1]; read [:x nil] = [:x 1]", Some(true))],
    );
    are_decided("set", &[("0 add 1; 1 add 2; 0 = true; 1 = true; contains 1 = true", Some(true))]);
    let mut store = History::new();
    let value = |operation| RequestId { client: NodeId::new(1), operation };
    let writes: Vec<usize> = (0..4)
        .map(|number| {
            let write = KeyValueOperation::Write { key: number / 2, value: value(number) };
            store.invoke(number, write, None)
        })
        .collect();
    for index in writes {
        store.respond(index, Outcome::Ok, Some(KeyValueResponse::Written), None);
    }
    for key in [0, 1] {
        let read = store.invoke(key, KeyValueOperation::Read { key }, None);
        store.respond(read, Outcome::Ok, Some(KeyValueResponse::Read(Some(value(2 * key)))), None);
    }
    assert_eq!(linearizable(&Store, &store, &ONE_STEP).holds(), Some(true));
}

#[test]
fn reads_and_writes_of_different_values_need_no_search() {
    are_decided(
        "register",
        &[
            ("0 write 1; 1 write 2; 0 = 1; 1 = 2; read = 1; read = 1", Some(true)),
            ("0 write 1; 1 write 2; 0 = 1; 1 = 2; read = 1; read = 2", Some(false)),
            ("0 write 1; 1 write 1; 0 = 1; 1 = 1", None),
        ],
    );
    // Comparisons are searched, unless one finds a value that nobody had written.
    are_decided(
        "cas-register",
        &[
            ("0 write 1; 1 cas [1 2]; 0 = 1; 1 = [1 2]", None),
            ("0 write 1; 1 cas [3 2]; 0 = 1; 1 = [3 2]", Some(false)),
            ("0 write 1; 1 cas [1 2]; 0 = 1; 1 = [1 2]; read = 3", Some(false)),
            ("0 write 1; 1 cas [1 2]; 2 read; 2 = 3; 2 write 3; 0 = 1; 1 = [1 2]; 2 = 3", Some(false)),
        ],
    );
}

#[test]
fn texts_that_show_each_append_need_no_search() {
    are_decided(
        "kv",
        &[
            ("0 append \"a\"; 1 append \"b\"; 0 = nil; 1 = nil; get = \"ba\"", Some(true)),
            ("0 append \"a\"; 1 put \"b\"; 0 = nil; 1 = nil; get = \"ba\"; get = \"ba\"", Some(true)),
            // A put replaces what was appended before.
            ("0 append \"a\"; 1 put \"b\"; 0 = nil; 1 = nil; get = \"ab\"", Some(false)),
            // Two values cannot follow the same one.
            (
                "0 append \"a\"; 1 append \"b\"; 2 append \"c\"; 0 = nil; 1 = nil; 2 = nil; get = \"ab\"; get = \"cb\"",
                Some(false),
            ),
            ("0 append \"b\"; 1 get; 0 = nil; 1 = \"ab\"; append \"a\" = nil", Some(false)),
            // `ab` can be one text or two.
            ("0 append \"a\"; 1 append \"ab\"; 0 = nil; 1 = nil", None),
            ("0 append 1; 1 append 2; 0 = nil; 1 = nil", None),
        ],
    );
    let begun = decided("kv", Some(Datum::from("x")), "0 append \"a\"; 1 get; 0 = nil; 1 = \"xa\"");
    assert_eq!(begun, Some(true));
}

#[test]
fn a_set_that_is_added_to_and_read_needs_no_search() {
    are_decided(
        "set",
        &[
            ("0 add 1; 1 add 2; 0 = nil; 1 = nil; read = [1 2]", Some(true)),
            ("0 add 1; 1 read; 0 = nil; 1 = [1 2]; add 2 = nil", Some(false)),
            ("0 add 1; 1 add 2; 0 = nil; 1 = nil; add 3 = nil; read = [1 2]; read = [1 2 3]", Some(false)),
            ("0 add 1; 1 add 2; 0 = true; 1 = true; read = [1 2]", None),
        ],
    );
}

#[test]
fn a_log_of_different_entries_needs_no_search() {
    are_decided(
        "log",
        &[
            ("0 append 5; 1 append 6; 0 = 1; 1 = 0; read = [6 5]; read 1 = 5", Some(true)),
            ("0 append 5; 1 append 6; 0 = 0; 1 = 1; read 2 = nil", Some(true)),
            ("0 append 5; 1 append 6; 0 = 0; 1 = 1; read 0 = nil", Some(false)),
            ("0 read 0; 1 append 6; 0 = 5; 0 append 5; 0 = 0; 1 = 1", Some(false)),
            // The index of the second entry is not known.
            ("0 append 5; 1 append 6; 0 = 0; 1 = -1; read 1 = nil", None),
            ("0 append 5; 1 append 5; 0 = 0; 1 = 1", None),
        ],
    );
}

#[test]
fn a_queue_without_order_needs_no_search_unless_it_may_be_empty() {
    are_decided(
        "unordered-queue",
        &[
            ("0 put 1; 1 put 1; 0 = 1; 1 = 1; take = 1; take = 1", Some(true)),
            ("0 put 1; 1 put 1; 0 = 1; 1 = 1; take = 1; take = 1; take = 1", Some(false)),
            ("0 put 1; 1 take; 0 = 1; 1 = nil; take = 1", Some(true)),
            ("0 put 1; 1 put 2; 0 = 1; 1 = 2; take = 2; take = nil", Some(false)),
            // At each moment, one of the two is in the queue.
            ("put 1 = 1; 1 take; put 2 = 2; take = 1; 1 = nil; take = 2", Some(false)),
            ("put 1 = 1; 1 take; take = 1; put 2 = 2; 1 = nil; take = 2", Some(true)),
            ("0 put 1; 1 put 1; 0 = 1; 1 = 1; take = 1; take = nil", None),
        ],
    );
}

#[test]
fn a_queue_of_different_values_needs_no_search() {
    are_decided(
        "queue",
        &[
            ("0 put 1; 1 put 2; 0 = 1; 1 = 2; take = 2; take = 1; take = nil", Some(true)),
            ("0 put 1; 1 put 2; 0 = 1; 1 = 2; take = 2; take = nil", Some(false)),
            ("0 put 1; 0 = 1; 0 put 2; 1 take; 0 = 2; 1 = 2; take = 1", Some(false)),
            // A dequeue of unknown outcome has removed the first value.
            ("0 take; 0 ?; put 1 = 1; put 2 = 2; take = 2", Some(true)),
            ("0 take; 0 ?; put 1 = 1; put 2 = 2; put 3 = 3; take = 3", Some(false)),
            ("0 take; 0 ?; put 1 = 1; put 2 = 2; take = nil", None),
            ("0 put 1; 1 put 1; 0 = 1; 1 = 1", None),
        ],
    );
}

#[test]
fn a_value_that_is_taken_before_anybody_puts_it_is_found_without_a_search() {
    let early = "0 push 2; 1 pop; 1 = 1; 1 push 1; 0 = 2; 1 = 1";
    are_decided(
        "stack",
        &[(early, Some(false)), ("0 push 1; 1 pop; 1 = 1; 1 pop; 1 = 1; 0 = 1", Some(false))],
    );
}

#[test]
fn a_dequeue_removes_a_value_even_if_its_response_is_lost() {
    let mut queue = History::new();
    let first = queue.invoke(0, QueueOperation::Put(1), None);
    queue.respond(first, Outcome::Ok, Some(QueueResponse::Done), None);
    let [second, lost] =
        [QueueOperation::Put(2), QueueOperation::Take].map(|operation| queue.invoke(0, operation, None));
    queue.respond(second, Outcome::Ok, Some(QueueResponse::Done), None);
    queue.respond(lost, Outcome::Ok, None, None);
    let take = queue.invoke(0, QueueOperation::Take, None);
    queue.respond(take, Outcome::Ok, Some(QueueResponse::Value(1)), None);
    assert_eq!(linearizable(&Queue::default(), &queue, &Budget::default()).holds(), Some(false));
}

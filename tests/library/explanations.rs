//! The reasons that the checkers give for a violation: the sentence, the drawing as text, and the drawing as SVG.

use super::specifications::check;
use netsplit::checker::files::Consistency;
use netsplit::checker::history::{History, Moment};
use netsplit::checker::sessions::Guarantee;
use netsplit::checker::specifications::{Sequence, Store};
use netsplit::checker::transactions::Isolation;
use netsplit::checker::{Bar, Budget, Verdict, Witness, linearizable};
use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
use netsplit::process::Outcome;
use netsplit::simulation::NodeId;

#[track_caller]
fn witness(specification: &str, text: &str, consistency: Consistency) -> Witness {
    match check(specification, text, consistency) {
        Verdict::Violated(witness) => *witness,
        other => panic!("{specification}: {text}: {other:?}"),
    }
}

/// Compares the sentences about violated histories with those in a table.
#[track_caller]
fn are_explained(consistency: Consistency, table: &[(&str, &str, &str)]) {
    let found: Vec<String> =
        table.iter().map(|(object, text, _)| witness(object, text, consistency).sentence).collect();
    let expected: Vec<&str> = table.iter().map(|(.., sentence)| *sentence).collect();
    assert!(found == expected, "{found:#?}");
}

#[test]
#[expect(clippy::too_many_lines, reason = "a table of cases")]
fn a_sentence_says_what_contradicts_a_response() {
    are_explained(
        Consistency::Linearizable,
        &[
            ("register", "write 1 = 1; read = 2", "client 0 read 2 at event 4, but nobody had written it"),
            (
                "register",
                "write 1 = 1; write 2 = 2; read = 1",
                "client 0 read 1 at event 6, but 2 had been written and acknowledged by event 4",
            ),
            (
                "register",
                "write 1 = 1; 1 write 2; read = 2; read = 1",
                "client 0 read 1 at event 7, but client 0 had found something else by event 5 (read 2), and nobody has written 1 since",
            ),
            (
                "register",
                "write 1 = 1; read = nil",
                "client 0 read nil at event 4, but 1 had been written and acknowledged by event 2",
            ),
            (
                "register",
                "0 write 1; 1 write 2; 2 read; 2 = 2; 2 read; 2 = 1; 0 = 1; 1 = 2; 2 read; 2 = 2",
                "client 2: read 2 at event 10, which no linearization allows",
            ),
            (
                "cas-register",
                "write 1 = 1; 1 write 2; cas [1 3] ! [1 3]; read = 1",
                "client 0 read 1 at event 7, but client 0 had found something else by event 5 (cas 1 to 3: no), and nobody has written 1 since",
            ),
            (
                "cas-register",
                "write 1 = 1; 1 write 2; cas [2 3] = [2 3]; read = 1",
                "client 0 read 1 at event 7, but 3 had been written and acknowledged by event 5",
            ),
            (
                "cas-register",
                "write 1 = 1; cas [1 2] = [1 2]; read = 1",
                "client 0 read 1 at event 6, but 2 had been written and acknowledged by event 4",
            ),
            (
                "cas-register",
                "write 1 = 1; cas [2 3] = [2 3]",
                "client 0: cas 2 to 3 at event 4, which no linearization allows",
            ),
            ("kv", "get = \"a\"", "client 0 got \"a\" at event 2, but no put or append writes that"),
            (
                "kv",
                "append \"a\" = nil; append \"b\" = nil; get = \"ba\"",
                "client 0: get \"ba\" at event 6, which no linearization allows",
            ),
            (
                "kv",
                "append \"a\" = nil; append \"b\" = nil; get = \"a\"",
                "client 0 got \"a\" at event 6, but \"b\" had been appended and acknowledged by event 4",
            ),
            (
                "kv",
                "put \"a\" = nil; append \"b\" = nil; get = \"a\"",
                "client 0: get \"a\" at event 6, which no linearization allows",
            ),
            (
                "queue",
                "put 1 = 1; put 2 = 2; take = 2",
                "client 0 dequeued 2 at event 6, but 1 had been enqueued before it and was still there",
            ),
            ("queue", "take = 1", "client 0 dequeued 1 at event 2, but nobody had enqueued it"),
            (
                "queue",
                "put 1 = 1; take = 1; put 2 = 2; take = 1",
                "client 0 dequeued 1 at event 8, but it had been enqueued once and dequeued already",
            ),
            (
                "queue",
                "put 1 = 1; take = 1; put 2 = 2; take = nil",
                "client 0 found nothing at event 8, but 2 had been enqueued and was still there",
            ),
            (
                "stack",
                "push 1 = 1; push 2 = 2; pop = 1",
                "client 0 popped 1 at event 6, but 2 had been pushed after it and was still there",
            ),
            (
                "priority-queue",
                "insert 1 = 1; insert 2 = 2; take = 2",
                "client 0 took 2 at event 6, but 1 is smaller and was still there",
            ),
            (
                "mutex",
                "acquire = nil; release = nil; acquire = nil; 1 acquire; 1 = nil",
                "client 1 acquired the mutex at event 8, but client 0 had not released it",
            ),
            (
                "mutex",
                "acquire = nil; 1 acquire; release = nil; acquire = nil; 1 = nil",
                "client 1 acquired the mutex at event 8, but client 0 had not released it",
            ),
            (
                "set",
                "add 1 = 1; add 2 = 2; read = [1]",
                "client 0 read a set without 2 at event 6, but it had been added and acknowledged by event 4",
            ),
            (
                "set",
                "add 1 = 1; read = [1 2]",
                "client 0 read a set with 2 at event 4, but nobody had added it",
            ),
            (
                "log",
                "append 5 = 0; append 6 = 1; read 1 = nil",
                "client 0 read nothing at index 1 at event 6, but 6 had been appended there by event 4",
            ),
            (
                "bank",
                "transfer {:from 1 :to 2 :amount 0} = nil; read = {1 5}",
                "client 0 read balances with the sum 5 at event 4, but there were only transfers, which keep it at 0",
            ),
            ("counter", "add 1 = nil; read = 2", "client 0 read 2 at event 4, but the value was 1"),
            (
                "counter",
                "add 1 = nil; 1 add 5; read = 0",
                "client 0 read 0 at event 5, but the value was between 1 and 6",
            ),
        ],
    );
    are_explained(
        Consistency::Sequential,
        &[(
            "register",
            "write 1 = 1; write 2 = 2; 1 read; 1 = 2; 1 read; 1 = 1",
            "client 1: read 1 at event 8, which no sequentially consistent order allows",
        )],
    );
}

#[test]
fn a_sentence_names_the_session_and_its_guarantee() {
    for (guarantee, text, sentence) in [
        (
            Guarantee::ReadYourWrites,
            "write 1 = 1; 1 write 2; 1 = 2; read = 2; 1 read; 1 = 1",
            "read-your-writes: client 0 did write 1 and then read 2; client 1 did write 2 and then read 1, which no order of the writes allows",
        ),
        (
            Guarantee::ReadYourWrites,
            "write 1 = 1; read = nil",
            "read-your-writes: client 0 did write 1 and then read nil, which is older than every write",
        ),
        (
            Guarantee::MonotonicReads,
            "1 write 1; 1 = 1; 1 write 2; 1 = 2; read = 2; read = 1; read = 2",
            "monotonic-reads: client 0 did read 2 and then read 1; client 0 did read 1 and then read 2, which no order of the writes allows",
        ),
        (
            Guarantee::MonotonicWrites,
            "write 1 = 1; write 2 = 2; 1 read; 1 = 2; 1 read; 1 = 1",
            "monotonic-writes: client 0 did write 1 and then write 2; client 1 did read 2 and then read 1, which no order of the writes allows",
        ),
        (
            Guarantee::WritesFollowReads,
            "1 write 1; 1 = 1; read = 1; write 2 = 2; 2 read; 2 = 2; 2 read; 2 = 1",
            "writes-follow-reads: client 0 did read 1 and then write 2; client 2 did read 2 and then read 1, which no order of the writes allows",
        ),
        (Guarantee::MonotonicReads, "read = 5", "client 0 read 5, but nobody has written it"),
    ] {
        let found = witness("register", text, Consistency::Session(guarantee)).sentence;
        assert_eq!(found, sentence);
    }
}

#[test]
fn a_write_that_failed_can_be_repeated_in_a_session() {
    let session = Consistency::Session(Guarantee::ReadYourWrites);
    let verdict = check("register", "write 1 ! nil; write 1 = 1; read = 1", session);
    assert_eq!(verdict.holds(), Some(true));
}

/// The store of the client has no file format.
#[test]
fn a_stale_read_of_the_store_names_the_newer_value() {
    let value_of = |operation| RequestId { client: NodeId::new(4), operation };
    let stale = |value| {
        let mut history = History::new();
        for operation in [1, 2] {
            let write = KeyValueOperation::Write { key: 7, value: value_of(operation) };
            let index = history.invoke(1, write, None);
            history.respond(index, Outcome::Ok, Some(KeyValueResponse::Written), None);
        }
        let read = history.invoke(2, KeyValueOperation::Read { key: 7 }, None);
        history.respond(read, Outcome::Ok, Some(KeyValueResponse::Read(value)), None);
        match linearizable(&Store, &history, &Budget::default()) {
            Verdict::Violated(witness) => witness,
            other => panic!("{other:?}"),
        }
    };
    let sentences =
        [stale(Some(value_of(1))), stale(Some(value_of(3))), stale(None)].map(|witness| witness.sentence);
    let expected = [
        "client 2 read n4/1 at event 6, but n4/2 had been written and acknowledged by event 4",
        "client 2 read n4/3 at event 6, but nobody had written it",
        "client 2 read nothing at event 6, but n4/1 had been written and acknowledged by event 2",
    ];
    assert_eq!(sentences, expected);
    let labels = stale(None).bars.iter().map(|bar| bar.label.clone()).collect::<Vec<_>>();
    assert_eq!(labels, ["write 7: n4/1", "read 7: nothing"]);
}

/// Process 1 never learns whether its write took place.
const STORY: &str = "0 write 1; 1 write 2; 0 = 1; 2 read; 2 = 2; 1 ?; 3 read; 2 read; 2 = 1; 3 = 2";

#[test]
fn a_witness_is_drawn_with_a_line_for_each_client() {
    let text = witness("register", STORY, Consistency::Linearizable).to_string();
    let expected = [
        "client 2 read 1 at event 8, but client 2 had found something else by event 5 (read 2), and nobody has written 1 \
         since",
        "",
        "client 0  |-write 1-|",
        "client 1    |-----------write 2------------>",
        "client 2              |-read 2-| |!read 1!|",
        "",
        "   1. client 0: write 1 (event 1 to event 3)",
        "   2. client 1: write 2 (event 2 outcome unknown)",
        "   3. client 2: read 2 (event 4 to event 5)",
        "    ! client 2: read 1 (event 7 to event 8)",
        "the first 2 of 4 responses are consistent; the next one is not",
    ];
    assert_eq!(text.lines().collect::<Vec<_>>(), expected);
}

#[test]
fn a_witness_counts_the_operations_that_took_place() {
    let aborted = "0 txn [[:append :x 1]]; 0 ! nil; 1 txn [[:r :x nil]]; 1 = [[:r :x [1]]]; 2 txn []";
    let committed = Consistency::Isolation(Isolation::ReadCommitted);
    let text = witness("transactions", aborted, committed).to_string();
    let expected = [
        "not read-committed: aborted read (G1a): T1 read x = [1], but T2, which appended 1 to x, failed",
        "",
        "client 0  |-T2: append 1 to x-|",
        "client 1                        |!T1: read x = [1]!|",
        "",
        "    - client 0: T2: append 1 to x (event 1 to event 2)",
        "    ! client 1: T1: read x = [1] (event 3 to event 4)",
        "2 operations show the violation; 1 completed in total",
    ];
    assert_eq!(text.lines().collect::<Vec<_>>(), expected);
    let session = Consistency::Session(Guarantee::ReadYourWrites);
    let text = witness("register", "write 1 = 1; write 2 ! nil; read = nil; 1 write 3; 2 write 4", session)
        .to_string();
    assert!(text.ends_with("\n2 operations show the violation; 2 completed in total"), "{text}");
}

#[test]
fn a_witness_leaves_out_a_write_that_is_repeated_later() {
    let text = "write 1 = 1; write 2 = 2; write 1 = 1; write 3 = 3; read = 1";
    assert_eq!(witness("register", text, Consistency::Linearizable).operations, [2, 3, 4]);
}

/// Returns the labels of a witness.
fn labels(specification: &str, text: &str) -> Vec<String> {
    let witness = witness(specification, text, Consistency::Linearizable);
    witness.bars.into_iter().map(|bar| bar.label).collect()
}

#[test]
fn a_witness_shows_who_wrote_a_value() {
    let text = "write 1 = 1; 1 cas [1 2]; 1 = [1 2]; write 3 = 3; 2 read; 2 = 2";
    let witness = witness("cas-register", text, Consistency::Linearizable);
    let expected = "client 2 read 2 at event 8, but 3 had been written and acknowledged by event 6";
    assert_eq!(witness.sentence, expected);
    assert_eq!(labels("cas-register", text), ["write 1", "cas 1 to 2", "write 3", "read 2"]);
    let text = "put \"a\" = nil; append \"b\" = nil; put \"c\" = nil; get = \"ab\"";
    assert_eq!(labels("kv", text), ["append \"b\"", "put \"c\"", "get \"ab\""]);
}

#[test]
fn operations_that_cancel_each_other_are_left_out() {
    let rounds = "acquire = nil; release = nil; ".repeat(100);
    let text = format!("{rounds}acquire = nil; 1 acquire; 1 = nil");
    assert_eq!(labels("mutex", &text), ["acquire", "acquire"]);
    // The first release may take effect between the last two acquisitions.
    let text = "acquire = nil; 0 release; 1 acquire; 1 = nil; 2 acquire; 2 = nil; 0 = nil";
    assert_eq!(labels("mutex", text), ["acquire", "release", "acquire", "acquire"]);
    let rounds: String = (0..100).map(|value| format!("put {value} = nil; take = {value}; ")).collect();
    let text = format!("{rounds}put 100 = nil; put 101 = nil; take = 101");
    assert_eq!(labels("queue", &text), ["enqueue 100", "enqueue 101", "dequeue 101"]);
    let moved = "transfer {:from 1 :to 2 :amount 0} = nil; ".repeat(100);
    assert_eq!(labels("bank", &format!("{moved}read = {{1 5}}")), ["read {1: 5}"]);
}

#[test]
fn of_many_operations_the_last_ones_are_shown() {
    let text = format!("{}read = 0", "add 1 = nil; ".repeat(100));
    let witness = witness("counter", &text, Consistency::Linearizable);
    assert_eq!(witness.sentence, "client 0 read 0 at event 202, but the value was 100");
    // The addition that is kept is enough.
    assert_eq!(witness.operations.len(), 2);
    let text = format!("{}read = 99", "add 1 = nil; ".repeat(100));
    let witness = self::witness("counter", &text, Consistency::Linearizable);
    assert_eq!((witness.operations.len(), witness.bars.len()), (101, 16));
    let text = witness.to_string();
    assert!(text.contains("\n  15. client 0: add 1 (event 199 to event 200)\n"), "{text}");
    assert!(text.contains("\n      and 85 more operations\n"), "{text}");
}

#[test]
fn a_long_list_is_cut() {
    let elements: Vec<String> = (1..=30).map(|element| element.to_string()).collect();
    let text = format!("add 31 = nil; read = [{}]", elements.join(" "));
    assert_eq!(
        labels("set", &text),
        ["read {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, and 10 more}"]
    );
}

#[test]
fn svg_contains_only_characters_that_xml_allows() {
    let mut witness = with_labels(&[4]);
    witness.bars[0].label = "a<\u{1}\u{ffff}\u{fffe}\u{fffd}\u{10ffff}\t".to_string();
    let svg = witness.svg();
    assert!(svg.contains("a&lt;\u{fffd}\u{fffd}\u{fffd}\u{fffd}\u{10ffff}\t"), "{svg}");
    assert!(!svg.contains(['\u{1}', '\u{fffe}', '\u{ffff}']));
}

#[test]
fn a_witness_is_drawn_as_svg() {
    let svg = witness("register", STORY, Consistency::Linearizable).svg();
    assert!(svg == include_str!("explanations/witness.svg"), "{svg}");
}

/// Returns a witness with one operation after another, with labels of these lengths.
fn with_labels(lengths: &[usize]) -> Witness {
    let mut witness = witness("register", "read = 5", Consistency::Linearizable);
    let moment = |order| Moment { order: 100 + order, time: None };
    let bar = |(number, length): (u64, &usize)| Bar {
        label: "x".repeat(*length),
        invoked: moment(2 * number),
        responded: Some(moment(2 * number + 1)),
        ..witness.bars[0].clone()
    };
    witness.bars = (0..).zip(lengths).map(bar).collect();
    witness
}

#[test]
fn a_drawing_fits_into_a_terminal_or_is_left_out() {
    let widths = [20, 21, 22]
        .map(|last| with_labels(&[20, 20, 20, last]).draw().map(|text| text.trim_end().chars().count()));
    assert_eq!(widths, [Some(109), Some(110), None]);
    let labels = [28, 29].map(|length| with_labels(&[length]).draw().expect("a drawing"));
    assert!(labels[0].contains(&"x".repeat(28)) && labels[1].contains(&format!("!{}…!", "x".repeat(27))));
}

#[test]
fn the_last_time_fits_into_a_wide_drawing() {
    let svg = with_labels(&[40, 40, 40]).svg();
    assert!(svg == include_str!("explanations/wide.svg"), "{svg}");
}

#[test]
fn discs_keep_their_order_within_short_bars() {
    let svg = witness("cas-register", CHAIN, Consistency::Linearizable).svg();
    assert!(svg == include_str!("explanations/chain.svg"), "{svg}");
}

/// Each process changes what the next one has written, all at once. The last change is the first to end.
const CHAIN: &str = "0 cas [6 7]; 1 cas [5 6]; 2 cas [4 5]; 3 cas [3 4]; 4 cas [2 3]; 5 cas [1 2]; 6 write 1; 0 = nil; \
                     1 = nil; 2 = nil; 3 = nil; 4 = nil; 5 = nil; 6 = 1; 7 read; 7 = 6";

#[test]
fn lists_that_share_no_elements_are_equal_if_their_values_are() {
    let list = |values: &[u64]| {
        values.iter().fold(Sequence::default(), |list: Sequence<u64>, value| list.with(*value))
    };
    assert!(list(&[1, 2]) == list(&[1, 2]) && list(&[1, 2]) != list(&[1, 3]) && list(&[2]) != list(&[1, 2]));
    assert!(list(&[]).is_empty() && !list(&[1]).is_empty());
    // Dropping a long list does not overflow the stack.
    drop(list(&vec![7; 200_000]));
}

//! What the operations of files mean for queues, banks, registers, and objects that are eventually consistent.

use super::{edn, file, holds, refusal};
use crate::specifications::check;
use netsplit::checker::files::{CannotCheck, CheckedFile, Consistency, Fail, proposals};
use netsplit::checker::{Budget, Verdict};

#[test]
fn a_drain_takes_all_elements_of_a_queue() {
    let drained = |elements: &str| {
        let drain = format!("1 ok drain {elements}");
        edn(&[
            "0 invoke enqueue 1",
            "0 ok enqueue 1",
            "0 invoke enqueue 2",
            "0 ok enqueue 2",
            "1 invoke drain nil",
            &drain,
        ])
    };
    for (elements, in_order, in_any_order) in
        [("[1 2]", true, true), ("[2 1]", false, true), ("[1]", false, false), ("[1 2 2]", false, false)]
    {
        assert_eq!(holds(&drained(elements), "queue"), Some(in_order), "{elements}");
        assert_eq!(holds(&drained(elements), "unordered-queue"), Some(in_any_order), "{elements}");
    }
    let together = |elements: [&str; 2]| {
        let [one, other] = elements.map(|elements| format!(" ok drain {elements}"));
        drained("[1 2]").lines().take(4).collect::<String>()
            + &edn(&["1 invoke drain nil", "2 invoke drain nil", &format!("1{one}"), &format!("2{other}")])
    };
    assert_eq!(holds(&together(["[2]", "[1]"]), "unordered-queue"), Some(true));
    assert_eq!(holds(&together(["[2]", "[2]"]), "unordered-queue"), Some(false));
    assert!(refusal(&together(["[2]", "[1]"]), "queue").contains("expected unordered-queue"));
    let crashed = edn(&["0 invoke drain nil", "0 info drain nil"]);
    assert!(refusal(&crashed, "unordered-queue").starts_with("line 1: the outcome of :drain is unknown"));
}

#[test]
fn the_initial_balances_of_a_bank_are_found_or_asked_for() {
    let transfer = |kind| format!("0 {kind} transfer {{:from 0 :to 1 :amount 2}}");
    let [invoke, ok] = ["invoke", "ok"].map(transfer);
    let [before, after] = ["{0 6, 1 4}", "{0 4, 1 6}"].map(|balances| format!("1 ok read {balances}"));
    let read = "1 invoke read nil";
    for (events, expected) in [
        ([read, &before, &invoke, &ok, read, &after], true),
        ([read, &before, &invoke, &ok, read, &before], false),
        // The first read may see the transfer that overlaps it.
        ([&invoke, read, &before, &ok, read, &after], true),
        ([&invoke, read, &after, &ok, read, &after], true),
        ([&invoke, read, &after, &ok, read, &before], false),
        ([&invoke, &ok, read, &after, read, &after], true),
        ([&invoke, &ok, read, &after, read, &before], false),
    ] {
        assert_eq!(holds(&edn(&events), "bank"), Some(expected), "{events:?}");
    }
    assert!(refusal(&edn(&[&invoke, &ok]), "bank").contains("--initial '{0 100, 1 0}'"));
}

#[test]
fn only_a_read_of_nil_has_a_hint() {
    let hint = |last: &str| {
        let events = [
            "0 invoke write 3",
            "0 ok write 3",
            "0 invoke write 5",
            "0 ok write 5",
            "0 invoke read nil",
            last,
        ];
        let file = file(&edn(&events));
        let (specification, consistency) = ("register", Consistency::Linearizable);
        let checked =
            CheckedFile { file: &file, specification, consistency, initial: None, fail: Fail::default() };
        let Ok(Verdict::Violated(witness)) = checked.check(&Budget::default()) else { panic!("{last}") };
        checked.hint(&witness)
    };
    assert!(hint("0 ok read nil").is_some_and(|hint| hint.contains("Knossos ignores such reads")));
    assert_eq!(hint("0 ok read 4"), None);
    assert_eq!(hint("0 ok read 3"), None);
}

#[test]
fn only_the_final_reads_of_an_eventually_consistent_object_must_agree() {
    let eventual = |specification, events: &[&str]| {
        let text = edn(events).replace("FINAL}", ", :final? true}");
        let file = file(&text);
        let (initial, consistency) = (None, Consistency::Linearizable);
        let checked = CheckedFile { file: &file, specification, consistency, initial, fail: Fail::default() };
        checked.check_final_reads(&Budget::default()).map(|verdict| verdict.holds())
    };
    let adds = ["0 invoke broadcast 1", "0 ok broadcast 1", "1 invoke read nil", "1 ok read []"];
    let late = ["1 invoke add 2", "1 info add 2"];
    for (last, expected) in [
        (["[1]", "[1]"], true),
        (["[1 2]", "[1 2]"], true),
        (["[1]", "[]"], false),
        (["[1]", "[1 2]"], false),
        (["[1 2]", "[1]"], false),
    ] {
        let [one, other] = last.map(|elements| format!(" ok read {elements}"));
        let reads = ["0 invoke read nil", &format!("0{one}"), "2 invoke read nil", &format!("2{other}")];
        let found = eventual("set", &[&adds[..], &late, &reads].concat());
        assert_eq!(found, Ok(Some(expected)), "{last:?}");
    }
    // Reads that are marked count, even if others are later.
    let marked = [
        "0 invoke add 2",
        "0 ok add 2",
        "0 invoke read nilFINAL",
        "0 ok read 2FINAL",
        "1 invoke read nil",
        "1 ok read 0",
    ];
    assert_eq!(eventual("counter", &marked), Ok(Some(true)));
    let asked = |specification, events: &[&str]| match eventual(specification, events) {
        Err(CannotCheck::Asked(what)) => what,
        other => panic!("{other:?}"),
    };
    assert!(asked("set", &adds[..2]).starts_with("no read follows the last change"));
    assert!(asked("register", &adds).starts_with("eventual applies to set and counter"));
}

#[test]
fn the_operations_of_a_file_tell_its_specification_if_only_one_has_them() {
    for (events, expected) in [
        (&["0 invoke write 1", "0 ok write 1", "0 invoke read nil", "0 ok read 1"][..], &["register"][..]),
        (&["0 invoke write 1", "0 ok write 1", "0 invoke cas [1 2]"], &["cas-register"]),
        (&["0 invoke put 1", "0 ok put 1"], &["kv"]),
        (&["0 invoke add 1", "0 ok add 1", "0 invoke read nil", "0 ok read [1]"], &["set"]),
        (&["0 invoke add 1", "0 ok add 1", "0 invoke read nil", "0 ok read 1"], &["counter"]),
        (&["0 invoke add 1", "0 ok add 1"], &["counter", "set"]),
        (&["0 invoke enqueue 1", "0 ok enqueue 1", "0 invoke drain nil"], &["unordered-queue"]),
        (&["0 invoke enqueue 1", "0 ok enqueue 1"], &["queue", "unordered-queue"]),
        (&["0 invoke acquire nil"], &["mutex"]),
        (&["0 invoke transfer {:from 0 :to 1 :amount 2}"], &["bank"]),
        (&["0 invoke txn [[:r 1 nil]]"], &["transactions"]),
        (&["0 invoke generate nil"], &[]),
    ] {
        // An operation that is open does not end the other ones.
        let events: Vec<String> =
            (0..).zip(events).map(|(place, event)| format!("{}{}", place / 2, &event[1..])).collect();
        let events: Vec<&str> = events.iter().map(String::as_str).collect();
        assert_eq!(proposals(&file(&edn(&events))), expected, "{events:?}");
    }
}

#[test]
fn a_queue_without_order_returns_each_value_once() {
    let possible = [
        "put 1 = 1; put 2 = 2; put 2 = 2; take = 2; take = 1; take = 2; take ! nil",
        "0 put 1; 1 take; 1 = 1; 0 = 1; take = nil",
        // A dequeue of unknown outcome has removed 1 or 2.
        "1 take; 1 ?; put 1 = 1; put 2 = 2; take = 2; take = nil",
        "1 take; 1 ?; put 1 = 1; put 2 = 2; take = 1; take = nil; put 3 = 3; take = 3; take = nil",
    ];
    let impossible = [
        "take = 1",
        "put 1 = 1; take = 1; take = 1",
        "put 1 = 1; take = nil",
        "put 1 = 1; put 1 = 1; take = 1; take = nil",
        // At each moment of the other dequeue, one of the two is in the queue.
        "put 1 = 1; 1 take; put 2 = 2; take = 1; 1 = nil; take = 2; put 2 = 2",
        "1 take; 1 ?; put 1 = 1; put 2 = 2; take = nil",
    ];
    for (histories, expected) in [(&possible[..], true), (&impossible, false)] {
        for text in histories {
            let verdict = check("unordered-queue", text, Consistency::Linearizable);
            assert_eq!(verdict.holds(), Some(expected), "{text}");
        }
    }
}

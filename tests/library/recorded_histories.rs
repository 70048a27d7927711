//! Recorded histories that a checker can easily misjudge: unusual notation, large numbers, and many operations at once.

use netsplit::checker::files::{CheckedFile, Consistency, Fail};
use netsplit::checker::history::RecordedHistory;
use netsplit::checker::{Budget, Verdict};
use std::cell::Cell;
use std::fmt::Write;

fn check_within(text: &str, specification: &str, budget: &Budget<'_>) -> Verdict {
    let file = RecordedHistory::parse(text).expect("a history");
    let consistency = Consistency::Linearizable;
    let checked =
        CheckedFile { file: &file, specification, consistency, initial: None, fail: Fail::IsAnswer };
    checked.check(budget).expect("a history of the specification")
}

fn holds(text: &str, specification: &str) -> Option<bool> {
    check_within(text, specification, &Budget::default()).holds()
}

/// Returns a history of operations that do not overlap, each given by its invocation and its response.
fn one_by_one(operations: &[(&str, &str)]) -> String {
    let mut text = String::new();
    for (invocation, response) in operations {
        let _ =
            writeln!(text, "{{:process 0 :type :invoke {invocation}}}\n{{:process 0 :type :ok {response}}}");
    }
    text
}

#[test]
fn a_pair_under_an_explicit_key_is_a_value() {
    let history = |got| {
        one_by_one(&[
            (":f :put :key 0 :value [1 2]", ":f :put :key 0 :value [1 2]"),
            (":f :get :key 0 :value nil", &format!(":f :get :key 0 :value {got}")),
        ])
    };
    assert_eq!(holds(&history("[1 2]"), "kv"), Some(true));
    assert_eq!(holds(&history("2"), "kv"), Some(false));
}

#[test]
fn keys_can_be_part_of_the_values_under_every_specification() {
    // As one register, it would hold [2 7] at the end.
    let history = |read| {
        one_by_one(&[
            (":f :write :value [1 5]", ":f :write :value [1 5]"),
            (":f :write :value [2 7]", ":f :write :value [2 7]"),
            (":f :read :value [1 nil]", &format!(":f :read :value [1 {read}]")),
        ])
    };
    assert_eq!(holds(&history("5"), "register"), Some(true));
    assert_eq!(holds(&history("7"), "register"), Some(false));
    let compared = one_by_one(&[(":f :cas :value [1 [nil 5]]", ":f :cas :value [1 [nil 5]]")]);
    assert_eq!(holds(&(compared + &history("5")), "cas-register"), Some(true));
}

#[test]
fn a_pair_in_a_register_without_keys_is_a_value() {
    let history = one_by_one(&[
        (":f :write :value [1 5]", ":f :write :value [1 5]"),
        (":f :write :value [2 7]", ":f :write :value [2 7]"),
        (":f :read :value nil", ":f :read :value [1 5]"),
    ]);
    assert_eq!(holds(&history, "register"), Some(false));
}

#[test]
fn a_missing_key_holds_the_initial_value_even_if_nil_was_put() {
    let history = one_by_one(&[
        (":f :put :key 1 :value \"a\"", ":f :put :key 1"),
        (":f :put :key 1 :value nil", ":f :put :key 1"),
        (":f :get :key 1", ":f :get :key 1 :value nil"),
    ]);
    assert_eq!(holds(&history, "kv"), Some(true));
}

#[test]
fn a_missing_key_can_begin_a_list() {
    let history = one_by_one(&[
        (":f :append :key 1 :value 5", ":f :append :key 1"),
        (":f :append :key 1 :value 6", ":f :append :key 1"),
        (":f :get :key 1", ":f :get :key 1 :value [5 6]"),
    ]);
    assert_eq!(holds(&history, "kv"), Some(true));
}

#[test]
fn sums_of_large_integers_do_not_overflow() {
    let largest = i64::MAX;
    let counter = |read: i128| {
        one_by_one(&[
            (&format!(":f :add :value {largest}"), ":f :add"),
            (&format!(":f :add :value {largest}"), ":f :add"),
            (":f :read", &format!(":f :read :value {read}")),
        ])
    };
    assert_eq!(holds(&counter(2 * i128::from(largest)), "counter"), Some(true));
    assert_eq!(holds(&counter(-2), "counter"), Some(false), "the sum of 64 bits that wraps");
    let deposit = format!(":f :deposit :value {{:to 1 :amount {largest}}}");
    let balance = format!(":f :balance :value {}", 2 * i128::from(largest));
    let bank = one_by_one(&[
        (&deposit, ":f :deposit"),
        (&deposit, ":f :deposit"),
        (":f :balance :value 1", &balance),
    ]);
    assert_eq!(holds(&bank, "bank"), Some(true));
}

#[test]
fn tokens_and_offsets_can_need_all_64_bits() {
    let token = u64::MAX;
    let mutex = one_by_one(&[
        (":f :acquire", &format!(":f :acquire :value {token}")),
        (":f :release :value 5", ":f :release"),
    ]);
    assert_eq!(holds(&mutex, "mutex"), Some(false), "the token is another one");
    let log = one_by_one(&[(&format!(":f :read :value {token}"), ":f :read :value nil")]);
    assert_eq!(holds(&log, "log"), Some(true));
}

#[test]
fn a_history_of_the_nemesis_alone_is_consistent() {
    for text in [
        "{:process :nemesis :type :info :f :start :value nil}",
        "{\"process\": \"nemesis\", \"type\": \"info\", \"f\": \"start\"}",
        "INFO  jepsen.util - :nemesis\t:info\t:start\tnil",
        "[]",
    ] {
        assert_eq!(holds(text, "register"), Some(true), "{text}");
    }
    for text in ["", "; a remark", "INFO  jepsen.core - Everything looks good!"] {
        let error = RecordedHistory::parse(text).expect_err("this is no history");
        assert!(error.what.starts_with("there is no event"), "{error}");
    }
}

#[test]
fn a_reason_for_a_failure_is_no_answer_in_any_format() {
    let edn = "{:process 0 :type :invoke :f :cas :value [nil 1]}\n{:process 0 :type :fail :f :cas :value :timed-out}";
    assert_eq!(holds(edn, "cas-register"), Some(true));
    let json = r#"{"process": 0, "type": "invoke", "f": "cas", "value": [null, 1]}
        {"process": 0, "type": "fail", "f": "cas", "value": "timed-out"}"#;
    assert_eq!(holds(json, "cas-register"), Some(true));
}

#[test]
fn priorities_with_a_fraction_are_refused_because_they_have_no_order() {
    let file =
        RecordedHistory::parse("{:process 0 :type :invoke :f :insert :value 10.5}").expect("a history");
    let (specification, consistency) = ("priority-queue", Consistency::Linearizable);
    let checked =
        CheckedFile { file: &file, specification, consistency, initial: None, fail: Fail::default() };
    assert!(checked.check(&Budget::default()).is_err());
}

/// Returns a history in which a hundred clients change an object at once, before one more client reads it.
fn crowd(change: impl Fn(u64) -> String, read: &str, result: &str) -> String {
    let all = |kind: &str| {
        (0..100)
            .map(|client| format!("{{:process {client} :type :{kind} {}}}\n", change(client)))
            .collect::<String>()
    };
    let read =
        format!("{{:process 100 :type :invoke {read}}}\n{{:process 100 :type :ok {read} :value {result}}}\n");
    all("invoke") + &read + &all("ok")
}

#[test]
fn a_value_that_nobody_wrote_is_found_without_a_search() {
    let few = Budget { steps: 1_000, ..Budget::default() };
    let is_judged = |expected, specification, text: &str| {
        let verdict = check_within(text, specification, &few);
        assert_eq!(verdict.holds(), Some(expected), "{specification}: {verdict:?}");
    };
    let add = |client| format!(":f :add :value {client}");
    is_judged(true, "set", &crowd(add, ":f :read", "#{1 3 5 99}"));
    is_judged(false, "set", &crowd(add, ":f :read", "#{1 3 5 100000}"));
    let add_and_remove =
        |client| format!(":f {} :value {}", if client < 99 { ":add" } else { ":remove" }, client % 99);
    is_judged(false, "set", &crowd(add_and_remove, ":f :read", "#{1 3 5 100000}"));
    let append = |client| format!(":f :append :value {client}");
    is_judged(true, "log", &crowd(append, ":f :read", "[7 3 99]"));
    is_judged(false, "log", &crowd(append, ":f :read", "[7 3 100000]"));
    let append = |client| format!(":f :append :value \"{client} \"");
    is_judged(true, "kv", &crowd(append, ":f :get", "\"7 3 99 \""));
    is_judged(false, "kv", &crowd(append, ":f :get", "\"7 3 100000 \""));
    let compare = |client| format!(":f :cas :value [{client} {}]", client + 1);
    is_judged(false, "cas-register", &crowd(compare, ":f :read", "100000"));
    is_judged(false, "stack", &crowd(|client| format!(":f :push :value {client}"), ":f :pop", "100000"));
    let insert = |client| format!(":f :insert :value {client}");
    is_judged(false, "priority-queue", &crowd(insert, ":f :take", "100000"));
}

/// Returns a history in which clients add even numbers to a counter at once, until one more client reads an odd one. No
/// subset of the additions explains that, and the checker has to try all.
fn odd_counter(key: u64, clients: u64) -> String {
    let event = |client: u64, kind: &str, what: &str| {
        format!("{{:process {} :type :{kind} :key {key} {what}}}\n", 1_000 * key + client)
    };
    let amount = |client: u64| if client == 0 { -2 } else { 2_i64 << client };
    let all = |kind: &str| {
        let add = |client| event(client, kind, &format!(":f :add :value {}", amount(client)));
        (0..clients).map(add).collect::<String>()
    };
    let read = event(clients, "invoke", ":f :read") + &event(clients, "ok", ":f :read :value 1");
    all("invoke") + &read + &all("ok")
}

/// Checks a history with time limits that end the check at different moments. Returns the witnesses that were found.
fn witnesses(text: &str, moments: impl Iterator<Item = u32>) -> Vec<String> {
    let witness = |moment| {
        let questions = Cell::new(0);
        let stop = || questions.replace(questions.get() + 1) >= moment;
        match check_within(text, "counter", &Budget { stop: Some(&stop), ..Budget::default() }) {
            Verdict::Violated(witness) => Some(witness.to_string()),
            Verdict::Unknown(_) => None,
            Verdict::Holds => panic!("no sum is odd"),
        }
    };
    moments.filter_map(witness).collect()
}

#[test]
fn a_witness_does_not_depend_on_the_time_limit() {
    let found = witnesses(&odd_counter(7, 10), (0..40).step_by(4));
    assert!((2..10).contains(&found.len()), "{} of 10 checks found a violation", found.len());
    assert!(
        found[0].starts_with("client 7010: 7 read 1 at event 12, which no linearization allows"),
        "{}",
        found[0]
    );
    assert!(found.iter().all(|witness| *witness == found[0]), "{found:#?}");
}

#[test]
fn a_violation_is_found_although_another_key_takes_for_ever() {
    let hard = odd_counter(1, 40);
    let easy: Vec<(&str, &str)> = std::iter::repeat_n((":f :add :key 2", ":f :add"), 50).collect();
    let easy = one_by_one(&easy) + &one_by_one(&[(":f :read :key 2", ":f :read :value 49")]);
    let found = witnesses(&(hard + &easy), [10, 1_000, 100_000].into_iter());
    assert_eq!(found.len(), 2, "the first time limit is too short");
    assert!(found[0] == found[1] && found[0].contains("read 49"), "{found:#?}");
}

#[test]
fn a_key_that_takes_long_leaves_steps_for_the_others() {
    // The larger key comes second, because it also counts to a hundred.
    let counts: Vec<(&str, &str)> = std::iter::repeat_n((":f :add :key 2", ":f :add"), 50).collect();
    let text = odd_counter(1, 20) + &one_by_one(&counts) + &odd_counter(2, 5);
    let verdict = check_within(&text, "counter", &Budget { steps: 2_000, ..Budget::default() });
    assert_eq!(verdict.holds(), Some(false), "{verdict:?}");
}

#[test]
fn a_key_that_takes_long_is_tried_again_after_the_others() {
    let text = odd_counter(1, 15) + &one_by_one(&[(":f :add :key 2", ":f :add")]);
    assert_eq!(holds(&text, "counter"), Some(false));
}

#[test]
fn more_than_64_operations_can_be_open_at_once() {
    let add = |client| format!(":f :add :value {client}");
    let sum: u64 = (0..79).sum();
    for read in [sum, sum + 80, sum + 81 + 82] {
        let text = crowd(add, ":f :read", &read.to_string());
        let verdict = check_within(&text, "counter", &Budget { steps: 20_000, ..Budget::default() });
        assert_eq!(verdict.holds(), Some(true), "{read}: {verdict:?}");
    }
}

//! Objects that begin with a given value.

use super::history;
use netsplit::checker::Budget;
use netsplit::checker::files::{CheckedFile, Consistency, Fail};
use netsplit::checker::history::Datum;

#[track_caller]
fn is_linearizable(specification: &str, initial: impl Into<Datum>, text: &str) -> bool {
    let (file, initial, consistency) = (history(text), Some(initial.into()), Consistency::Linearizable);
    let checked = CheckedFile { file: &file, specification, consistency, initial, fail: Fail::IsAnswer };
    checked.check(&Budget::default()).expect(text).holds().expect(text)
}

#[test]
fn a_register_holds_nil_only_if_somebody_writes_it() {
    for (text, expected) in [
        // The response is unknown.
        ("read = nil; read = 0; cas [5 6] ! [5 6]", true),
        ("read = nil; write nil = nil", false),
        ("read = nil; cas [0 nil] = [0 nil]", false),
    ] {
        assert_eq!(is_linearizable("cas-register", 0, text), expected, "{text}");
    }
}

#[test]
fn operations_change_the_initial_value() {
    assert!(is_linearizable("counter", 5, "read = 5; inc = nil; read = 6"));
    assert!(is_linearizable("kv", "x", "get = \"x\"; append \"y\" = nil; get = \"xy\""));
    for appended in ["\"a\" = nil; get = \"a\"", "1 = nil; get = [1]"] {
        assert!(is_linearizable("kv", Datum::Nil, &format!("append {appended}")), "{appended}");
    }
}

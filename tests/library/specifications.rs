//! Tests of the specifications: they read recorded operations, name them, and accept or refuse histories.

#[path = "specifications/decided.rs"]
mod decided;
#[path = "specifications/initial.rs"]
mod initial;

use netsplit::checker::files::{Answer, CannotCheck, CheckedFile, Consistency, Fail, Recordable, Response};
use netsplit::checker::history::{Datum, RecordedHistory};
use netsplit::checker::sessions::Guarantee;
use netsplit::checker::specifications::*;
use netsplit::checker::transactions::Isolation;
use netsplit::checker::{Budget, Verdict};
use std::collections::BTreeMap;

/// Reads `f value = response`, where the response can also be `! value` for `:fail`, and names what was read.
fn named<S: Recordable>(object: &S, text: &str) -> String {
    let (asked, response, ok) = match text.split_once(" = ") {
        Some((asked, response)) => (asked, response, true),
        None => text.split_once(" ! ").map_or((text, "nil", true), |(asked, reason)| (asked, reason, false)),
    };
    let (f, value) = asked.split_once(' ').unwrap_or((asked, "nil"));
    let datum = |text: &str| Datum::parse(text).expect(text);
    let operation = match object.read(f, &datum(value)) {
        Ok(operation) => operation,
        Err(error) => return error,
    };
    match object.answer(&operation, Response { ok, value: &datum(response) }) {
        Ok(Answer::Took(response)) => object.describe(&operation, Some(&response)),
        Ok(Answer::TookUnseen) => format!("{} (unseen)", object.describe(&operation, None)),
        Ok(Answer::DidNot) => format!("no {}", object.describe(&operation, None)),
        Err(error) => error,
    }
}

/// Compares the names of operations with those in a table.
#[track_caller]
fn are_named<S: Recordable>(object: &S, table: &[(&str, &str)]) {
    let found: Vec<_> = table.iter().map(|(text, _)| (*text, named(object, text))).collect();
    let expected: Vec<_> = table.iter().map(|(text, name)| (*text, name.to_string())).collect();
    let lines: String =
        found.iter().map(|(text, name)| format!("            ({text:?}, {name:?}),\n")).collect();
    assert!(found == expected, "{lines}");
}

#[test]
#[expect(clippy::too_many_lines, reason = "a table of cases")]
fn operations_and_responses_have_the_names_of_their_specification() {
    are_named(
        &Register { initial: Datum::Nil },
        &[
            ("read = 5", "read 5"),
            ("read ! :timed-out", "no read"),
            ("write 5 = 5", "write 5"),
            ("write 5 ! nil", "no write 5"),
            ("cas [1 2] = [1 2]", "cas 1 to 2"),
            ("cas [1 2] ! [1 2]", "cas 1 to 2: no"),
            ("cas 5", ":cas has the value 5: expected [from to]"),
            ("reed", "unknown operation :reed: expected :read, :write or :cas"),
        ],
    );
    are_named(
        &Cell::default(),
        &[
            ("get = \"a\"", "get \"a\""),
            ("read = nil", "get \"\""),
            ("get ! nil", "no get"),
            ("put \"a\" = nil", "put \"a\""),
            ("write nil = nil", "put \"\""),
            ("append [1] = [1]", "append [1]"),
            ("delete", "unknown operation :delete: expected :get, :put or :append"),
        ],
    );
    are_named(
        &Counter::default(),
        &[
            ("read = 5", "read 5"),
            ("get = nil", "read (unseen)"),
            ("read = :many", "the response to :read is :many: expected an integer of 128 bits"),
            ("add 5 = 5", "add 5"),
            ("inc = nil", "add 1"),
            ("increment 2 ! nil", "no add 2"),
            ("dec = nil", "add -1"),
            ("decrement 3 = nil", "add -3"),
            ("dec -9223372036854775808", "the amount is -2^63: expected a larger one"),
            (
                "add 9223372036854775808",
                "the value of :add is 9223372036854775808: expected an integer of 64 bits",
            ),
            ("double", "unknown operation :double: expected :read, :add, :inc or :dec"),
        ],
    );
    are_named(
        &Set::default(),
        &[
            ("read = #{2 1}", "read {1, 2}"),
            ("read = nil", "read (unseen)"),
            ("read = 5", "the response to :read is 5: expected a set or a list"),
            ("read ! nil", "no read"),
            ("add 1 = 1", "add 1"),
            ("add 1 = true", "add 1: yes"),
            ("add 1 = [1 false]", "add 1: no"),
            ("add 1 = [1 2]", "add 1"),
            ("add 1 ! 1", "add 1: no"),
            ("remove 1 = true", "remove 1: yes"),
            ("contains 1 = [1 true]", "contains 1: yes"),
            ("contains 1 = false", "contains 1: no"),
            ("contains 1 = 1", "the response to :contains is 1: expected true or false"),
            ("contains 1 ! nil", "contains 1: no"),
            ("drop 1", "unknown operation :drop: expected :add, :remove, :contains or :read"),
        ],
    );
    are_named(
        &Queue::default(),
        &[
            ("enqueue 1 = 1", "enqueue 1"),
            ("put 1 ! nil", "no enqueue 1"),
            ("add 1 = nil", "enqueue 1"),
            ("dequeue = 1", "dequeue 1"),
            ("take = nil", "dequeue: empty"),
            ("poll ! nil", "dequeue: empty"),
            ("push 1", "unknown operation :push: expected :enqueue, :put, :add or :dequeue, :take, :poll"),
        ],
    );
    are_named(
        &Stack::default(),
        &[
            ("push 1 = 1", "push 1"),
            ("pop = 1", "pop 1"),
            ("pop ! nil", "pop: empty"),
            ("peek", "unknown operation :peek: expected :push or :pop"),
        ],
    );
    are_named(
        &PriorityQueue::default(),
        &[
            ("insert 1 = 1", "insert 1"),
            ("insert \"1.5\" = nil", "insert \"1.5\""),
            ("insert 1.5", "the value of :insert is 1.5: expected an integer or a string"),
            ("insert :name = nil", "insert :name"),
            ("delete-min = 1", "take 1"),
            ("take = nil", "take: empty"),
            (
                "peek",
                "unknown operation :peek: expected :insert, :enqueue, :put, :add, :push or :take, :dequeue, :delete-min, :remove-min, :pop, :poll",
            ),
        ],
    );
    are_named(
        &Mutex,
        &[
            ("acquire = 7", "acquire: token 7"),
            ("lock = nil", "acquire"),
            ("acquire ! nil", "acquire: refused"),
            ("release = nil", "release"),
            ("unlock 7 = 7", "release 7"),
            ("release 7 ! nil", "release 7: refused"),
            ("use 7 = 7", "use 7"),
            ("write 7 ! 7", "use 7: refused"),
            ("use :key", "the token is :key: expected an integer of 128 bits"),
            ("steal", "unknown operation :steal: expected :acquire, :release or :use"),
        ],
    );
    are_named(
        &Bank { initial: BTreeMap::new() },
        &[
            ("read = {\"1\" 5 \"a\" 6}", "read {1: 5, \"a\": 6}"),
            ("read = [5 6]", "read {0: 5, 1: 6}"),
            ("read = [5 :six]", "a balance is :six: expected an integer of 128 bits"),
            ("read = {1 :six}", "a balance is :six: expected an integer of 128 bits"),
            ("read = 5", "the balances are 5: expected a map or a list"),
            ("read = nil", "read (unseen)"),
            ("read ! nil", "no read"),
            ("balance 1 = 5", "balance of 1: 5"),
            ("balance 1 = :five", "the balance is :five: expected an integer of 128 bits"),
            ("balance 1 = nil", "balance of 1 (unseen)"),
            ("balance 1 ! nil", "no balance of 1"),
            ("deposit {:to 1 :amount 5} = nil", "deposit 5 to 1"),
            ("deposit {:to 1 :amount 0} ! nil", "deposit 0 to 1: refused"),
            ("deposit {:to 1 :amount -1}", "the amount is -1: expected zero or more"),
            ("deposit {:to 1}", ":deposit has the value {:to 1}: expected a map with :amount"),
            ("withdraw {:from \"1\" :amount 5} = nil", "withdraw 5 from 1"),
            ("withdraw {:from 1 :amount 5} ! nil", "withdraw 5 from 1: refused"),
            ("transfer {:from 1 :to 2 :amount 5} = nil", "transfer 5 from 1 to 2"),
            ("transfer 5", ":transfer has the value 5: expected a map with :from"),
            ("rob", "unknown operation :rob: expected :transfer, :deposit, :withdraw, :read or :balance"),
        ],
    );
    are_named(
        &Log::default(),
        &[
            ("append 5 = 5", "append 5"),
            ("append 5 = 0", "append 5 at 0"),
            ("append 5 = -1", "append 5"),
            ("append 5 ! nil", "no append 5"),
            ("read = [5 6]", "read [5, 6]"),
            ("read = nil", "read (unseen)"),
            ("read = 5", "the response to :read is 5: expected a list"),
            ("read 1 = 6", "read at 1: 6"),
            ("read 1 = nil", "read at 1: nothing"),
            ("read -1", "the index is -1: expected zero or more"),
            ("read :first", "the index is :first: expected an integer of 128 bits"),
            ("trim", "unknown operation :trim: expected :append or :read"),
        ],
    );
}

/// Parses whole operations of one process, such as `write 5 = 5`, and events of several ones: `1 write 5` (process 1
/// invokes), `1 = 5` (it responds), `1 ! 5` (it fails) and `1 ?` (its outcome is unknown).
pub(super) fn history(text: &str) -> RecordedHistory {
    let (mut edn, mut invoked) = (String::new(), BTreeMap::new());
    let mut add = |process: u64, event: &str| {
        let (kind, value) = event.split_once(' ').unwrap_or((event, "nil"));
        let kind = match kind {
            "=" => "ok",
            "!" => "fail",
            "?" => "info",
            f => {
                invoked.insert(process, f.to_string());
                "invoke"
            }
        };
        let f = &invoked[&process];
        edn += &format!("{{:process {process} :type :{kind} :f :{f} :value {value}}}\n");
    };
    for part in text.split("; ") {
        if let Some((Ok(process), event)) = part.split_once(' ').map(|(first, rest)| (first.parse(), rest)) {
            add(process, event);
        } else {
            let place = part.find(" = ").or(part.find(" ! ")).expect("a response");
            add(0, &part[..place]);
            add(0, &part[place + 1..]);
        }
    }
    RecordedHistory::parse(&edn).expect(text)
}

pub(super) fn check(specification: &str, text: &str, consistency: Consistency) -> Verdict {
    // Without a value, the balances of a bank are those that explain the history.
    let initial = (specification == "bank").then(|| Datum::Map([].into()));
    let file = history(text);
    let checked = CheckedFile { file: &file, specification, consistency, initial, fail: Fail::IsAnswer };
    checked.check(&Budget::default()).unwrap_or_else(|error| panic!("{text}: {error:?}"))
}

/// Checks which of several histories are linearizable.
#[track_caller]
fn are_linearizable(specification: &str, expected: bool, histories: &[&str]) {
    for text in histories {
        let verdict = check(specification, text, Consistency::Linearizable);
        assert_eq!(verdict.holds(), Some(expected), "{specification}: {text}");
    }
}

#[test]
#[expect(clippy::too_many_lines, reason = "a table of cases")]
fn each_object_answers_as_its_documentation_says() {
    are_linearizable(
        "cas-register",
        true,
        &[
            "read = nil; write 1 = 1; read = 1; cas [1 2] = [1 2]; read = 2; cas [1 3] ! [1 3]; read = 2",
            "write 1 = 1; cas [1 1] = [1 1]; read = 1",
            "write 1 ! nil; read = nil",
        ],
    );
    are_linearizable(
        "cas-register",
        false,
        &[
            "write 1 = 1; read = 2",
            "write 1 ! nil; read = 1",
            "write 1 = 1; cas [1 2] ! [1 2]",
            "write 1 = 1; cas [2 3] = [2 3]",
            "write 1 = 1; cas [1 2] = [1 2]; read = 1",
        ],
    );
    are_linearizable(
        "kv",
        true,
        &[
            "get = \"\"; append \"a\" = nil; append \"b\" = nil; get = \"ab\"; put \"c\" = nil; get = \"c\"",
            "append 1 = nil; append 2 = nil; get = [1 2]",
        ],
    );
    are_linearizable("kv", false, &["put \"a\" = nil; append 1 = nil", "append \"a\" = nil; get = \"\""]);
    are_linearizable("counter", true, &["read = 0; add 5 = 5; dec = nil; read = 4"]);
    are_linearizable("counter", false, &["add 5 = nil; read = 0"]);
    are_linearizable(
        "set",
        true,
        &[
            "contains 1 = false; add 1 = true; add 1 = false; contains 1 = true; read = [1]; remove 1 = true; \
             remove 1 = false; read = []",
        ],
    );
    are_linearizable(
        "set",
        false,
        &[
            "add 1 = false",
            "add 1 = true; add 1 = true",
            "remove 1 = true",
            "add 1 = true; contains 1 = false",
            "add 1 = nil; remove 1 = nil; read = [1]",
            "add 1 = nil; read = []",
        ],
    );
    are_linearizable("queue", true, &["dequeue = nil; put 1 = 1; put 2 = 2; take = 1; take = 2; take ! nil"]);
    are_linearizable(
        "queue",
        false,
        &["put 1 = 1; put 2 = 2; take = 2", "put 1 = 1; take = nil", "take = 1"],
    );
    are_linearizable("stack", true, &["pop = nil; push 1 = 1; push 2 = 2; pop = 2; pop = 1; pop ! nil"]);
    are_linearizable("stack", false, &["push 1 = 1; push 2 = 2; pop = 1", "push 1 = 1; pop = nil"]);
    are_linearizable(
        "priority-queue",
        true,
        &["take = nil; insert 2 = 2; insert 1 = 1; insert 3 = 3; take = 1; take = 2; take = 3; take = nil"],
    );
    are_linearizable("priority-queue", false, &["insert 2 = 2; insert 1 = 1; take = 2"]);
    are_linearizable(
        "mutex",
        true,
        &[
            "release ! nil; acquire = 5; acquire ! nil; use 5 = 5; release 5 = 5; acquire = 6; use 6 = 6; \
             use 5 ! 5; release 5 ! 5; release = nil; acquire = nil; release 9 = 9",
            "use 5 = nil; use 5 = nil; use 6 = nil",
        ],
    );
    are_linearizable(
        "mutex",
        false,
        &[
            "release = nil",
            "acquire = nil; acquire = nil",
            "acquire = 5; release 4 = 4",
            "acquire = 5; release 5 = 5; acquire = 5",
            "acquire = 5; release 5 = 5; acquire = nil; release = nil; acquire = 4",
            "use 6 = 6; use 5 = 5",
            "use 5 = 5; use 6 ! 6",
        ],
    );
    are_linearizable(
        "bank",
        true,
        &["balance 1 = 0; deposit {:to 1 :amount 5} = nil; withdraw {:from 1 :amount 6} ! nil; \
             transfer {:from 1 :to 2 :amount 3} = nil; read = {1 2, 2 3}; balance 2 = 3; \
             withdraw {:from 1 :amount 2} = nil; balance 1 = 0; read = [0 0 3]"],
    );
    are_linearizable(
        "bank",
        false,
        &[
            "withdraw {:from 1 :amount 1} = nil",
            "deposit {:to 1 :amount 5} = nil; withdraw {:from 1 :amount 5} ! nil",
            "deposit {:to 1 :amount 5} = nil; read = {1 4}",
            "deposit {:to 1 :amount 5} = nil; balance 1 = 4",
            "deposit {:to 1 :amount 5} ! nil",
        ],
    );
    are_linearizable(
        "log",
        true,
        &["read = []; append 5 = 0; append 6 = 1; read = [5 6]; read 0 = 5; read 1 = 6; read 2 = nil"],
    );
    are_linearizable(
        "log",
        false,
        &[
            "append 5 = 1",
            "append 5 = nil; read = []",
            "append 5 = nil; append 6 = nil; read = [6 5]",
            "append 5 = nil; append 6 = nil; read 0 = 6",
            "append 5 = nil; read 0 = nil",
            "append 5 = nil; read 1 = 5",
        ],
    );
}

#[test]
#[expect(clippy::too_many_lines, reason = "a table of cases")]
fn a_model_or_an_initial_value_that_does_not_apply_is_refused() {
    let error = |specification, text, consistency, initial| {
        let file = history(text);
        let checked = CheckedFile { file: &file, specification, consistency, initial, fail: Fail::default() };
        match checked.check(&Budget::default()).expect_err(text) {
            CannotCheck::File(error) => error.to_string(),
            CannotCheck::Asked(what) => what,
        }
    };
    let [linearizable, monotonic, snapshot] = [
        Consistency::Linearizable,
        Consistency::Session(Guarantee::MonotonicReads),
        Consistency::Isolation(Isolation::Snapshot),
    ];
    for (specification, text, consistency, initial, expected) in [
        (
            "queue",
            "take = 1",
            linearizable,
            Some(Datum::Nil),
            "the initial value of the specification queue cannot be changed",
        ),
        (
            "quue",
            "take = 1",
            linearizable,
            Some(Datum::Nil),
            "unknown specification `quue`: expected one of register, cas-register, kv, counter, set, queue, unordered-queue, priority-queue, stack, mutex, bank, log, transactions",
        ),
        (
            "queue",
            "take = 1",
            monotonic,
            None,
            "monotonic-reads applies to register, cas-register and kv, not to queue",
        ),
        ("queue", "take = 1", snapshot, None, "snapshot-isolation applies to transactions, not to queue"),
        (
            "transactions",
            "txn [] = []",
            linearizable,
            None,
            "linearizable does not apply to transactions: expected one of read-uncommitted, read-committed, snapshot-isolation, serializable, strict-serializable",
        ),
        (
            "transactions",
            "read 5 = 5",
            snapshot,
            None,
            "line 1: 5 is not a transaction: expected a list of [:append KEY VALUE], [:w KEY VALUE] and [:r KEY VALUE]",
        ),
        (
            "transactions",
            "txn 5 = 5",
            snapshot,
            None,
            "line 1: 5 is not a transaction: expected a list of [:append KEY VALUE], [:w KEY VALUE] and [:r KEY VALUE]",
        ),
        (
            "counter",
            "read = 0",
            linearizable,
            Some(Datum::Nil),
            "the initial value is nil: expected an integer of 64 bits",
        ),
        (
            "register",
            "read = 0; cas [1 2] = [1 2]",
            linearizable,
            None,
            "line 3: unknown operation :cas: expected :read or :write (or the specification cas-register)",
        ),
        (
            "cas-register",
            "cas [1 2] = [1 2]",
            monotonic,
            None,
            "monotonic-reads applies to reads and writes only: cas 1 to 2 is neither",
        ),
        (
            "kv",
            "append 1 = 1",
            monotonic,
            None,
            "monotonic-reads applies to reads and writes only: append 1 is neither",
        ),
        (
            "register",
            "write 1 = 1; write 1 = 1",
            monotonic,
            None,
            "monotonic-reads needs unique values: 1 is written twice or is the initial value",
        ),
        (
            "register",
            "write nil = nil",
            monotonic,
            None,
            "monotonic-reads needs unique values: nil is written twice or is the initial value",
        ),
    ] {
        assert_eq!(error(specification, text, consistency, initial), expected);
    }
    assert_eq!(Consistency::strongest("transactions").name(), "strict-serializable");
    assert_eq!(Consistency::strongest("queue").name(), "linearizable");
    let short =
        check("transactions", "txn [[:w :x 1]] = [[:w :x 1]]; txn [[:r :x]] = [[:read :x 1]]", snapshot);
    assert_eq!(short.holds(), Some(true));
}

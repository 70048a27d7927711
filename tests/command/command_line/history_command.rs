//! `netsplit history`: verdicts, exit status, witnesses, and errors on bad input.

use crate::support::{Capture, command, empty_directory};
use netsplit_tests::root;
use std::fs;
use std::path::{Path, PathBuf};

fn histories() -> PathBuf {
    root().join("tests/histories")
}

fn check(file: &Path, arguments: &[&str]) -> (i32, String, String) {
    let output = command(root(), &["history"]).arg(file).args(arguments).capture();
    (output.code(), output.stdout, output.stderr)
}

/// Writes a file into a directory of its own. No other test may use `name`.
fn written(name: &str, content: &str) -> PathBuf {
    let path = empty_directory(name).join(name);
    fs::write(&path, content).expect("a file for the test");
    path
}

#[test]
fn a_recorded_history_has_its_published_verdict_as_exit_status() {
    for (file, arguments, status, first) in [
        ("etcd_000.log", "--spec cas-register --fail-is-answer", 1, "violated: client "),
        ("etcd_002.log", "--spec cas-register --fail-is-answer", 0, "linearizable"),
        ("c01-ok.txt", "--spec kv", 0, "linearizable"),
        ("c01-bad.txt", "--spec kv", 1, "violated: "),
        ("rethink-fail-minimal.edn", "--spec cas-register", 1, "violated: client 1 read 3"),
        ("memstress3-20.edn", "--spec cas-register --initial 0", 0, "linearizable"),
    ] {
        let arguments: Vec<&str> = arguments.split(' ').collect();
        let (found, out, error) = check(&histories().join(file), &arguments);
        assert_eq!(found, status, "{file}: {out}");
        assert!(error.is_empty(), "{file}: {error}");
        assert!(out.starts_with(first), "{file}: {out}");
    }
}

/// Writes a history of operations that do not overlap. Each is its name, its value, and any further keys.
fn in_turn(name: &str, operations: &[&str]) -> PathBuf {
    let mut text = String::new();
    for operation in operations {
        let (f, value) = operation.split_once(' ').expect("a name and a value");
        for kind in ["invoke", "ok"] {
            text += &format!("{{:process 0, :type :{kind}, :f :{f}, :value {value}}}\n");
        }
    }
    written(name, &text)
}

#[test]
fn a_history_that_only_contradicts_the_default_initial_value_is_undecided() {
    let transactions = ["txn [[:r :x 9] [:w :x 1]]", "txn [[:r :x 1] [:r :y 9]]"];
    for (flags, operations, initial, default) in [
        ("--spec register", &["read 4", "write 5", "read 5"][..], "4", "nil"),
        ("--spec register --consistency sequential", &["read 4", "write 5"], "4", "nil"),
        ("--spec cas-register", &["cas [0 1]", "read 1", "write 0"], "0", "nil"),
        ("--spec kv", &["append \"b\"", "get \"ab\""], "\"a\"", "\"\""),
        ("--spec counter", &["add 2", "read 12", "add 1", "read 13"], "10", "0"),
        ("--spec transactions", &transactions, "9", "nil"),
        ("--spec transactions --consistency snapshot-isolation", &transactions, "9", "nil"),
    ] {
        let file = in_turn("assumed.edn", operations);
        let with =
            |more: &[&str]| check(&file, &Vec::from_iter(flags.split(' ').chain(more.iter().copied())));

        let (status, out, _) = with(&[]);
        assert!(
            status == 3 && out.contains(&format!(" if the initial value is {initial},")),
            "{flags}: {out}"
        );
        let json: serde_json::Value = serde_json::from_str(&with(&["--json"]).1).expect("JSON");
        assert_eq!([&json["verdict"], &json["initial"]], ["unknown", initial], "{flags}");

        assert_eq!(with(&["--initial", initial]).0, 0, "{flags}");
        assert_eq!(with(&["--initial", default]).0, 1, "{flags}");
    }

    let file = in_turn("assumed.edn", &["read 4, :key 1", "read nil, :key 2", "read 7, :key 3"]);
    let (status, out, _) = check(&file, &["--spec", "register"]);
    assert!(status == 3 && out.contains("if key 1 begins with 4 and key 3 begins with 7;"), "{out}");
    let (status, _, error) = check(&file, &["--spec", "register", "--initial", "{1 4, 3 7}"]);
    assert!(status == 2 && error.contains("expected one value for all keys"), "{error}");

    let transfer = ["txn [[:r :x 100] [:r :y 50] [:w :x 90] [:w :y 60]]", "txn [[:r :x 90] [:r :y 60]]"];
    for level in ["strict-serializable", "read-committed"] {
        let (status, out, _) = check(&in_turn("assumed.edn", &transfer), &["--consistency", level]);
        assert!(status == 3 && out.contains("key :x begins with 100 and key :y begins with 50;"), "{out}");
    }
}

#[test]
fn no_initial_value_excuses_an_anomaly() {
    for (specification, operations) in [
        ("register", &["read 4", "write 5", "read 4"][..]),
        ("register", &["read 4", "read 7"]),
        ("register", &["write 5", "read 4"]),
        ("register", &["read 4", "write 5", "read nil"]),
        ("register", &["read 4, :key 1", "write 5, :key 2", "read 6, :key 2"]),
        ("kv", &["get nil", "get \"a\""]),
        ("kv", &["append \"b\"", "get \"bb\""]),
        ("counter", &["add 2", "add 2", "read 2"]),
        ("counter", &["read 10", "add 1", "read 10"]),
        ("transactions", &["txn [[:r :x 9] [:w :x 1]]", "txn [[:r :x 9]]"]),
        ("transactions", &["txn [[:r :x 9] [:r :y 8]]", "txn [[:r :x 7]]"]),
        ("transactions", &["txn [[:r :x 9] [:r :y 8] [:w :y 1]]", "txn [[:r :y 8]]"]),
    ] {
        let (status, out, _) = check(&in_turn("anomaly.edn", operations), &["--spec", specification]);
        assert_eq!(status, 1, "{operations:?}: {out}");
    }
}

#[test]
fn transactions_are_strictly_serializable_unless_a_weaker_level_is_asked_for() {
    let event = |process: u64, kind: &str, value: &str| {
        format!("{{:process {process}, :type :{kind}, :f :txn, :value {value}}}\n")
    };
    let skew = [(0, "[[:append :x 1] [:r :y nil]]"), (1, "[[:append :y 1] [:r :x nil]]")];
    let events = |kind| skew.map(|(process, value)| event(process, kind, value)).concat();
    let file = written("skew.edn", &(events("invoke") + &events("ok")));
    let (status, out, _) = check(&file, &["--spec", "transactions"]);
    assert!(
        status == 1 && out.starts_with("violated: not serializable: G2-item: T1 comes before T2"),
        "{out}"
    );
    let found = check(&file, &["--spec", "transactions", "--consistency", "snapshot-isolation"]);
    assert_eq!((found.0, &*found.1), (0, "snapshot-isolation (2 operations)\n"));
}

#[test]
fn a_fractured_read_is_violated_or_undecided_but_never_serializable() {
    let transactions = ["[[:w :x 1] [:w :y 1]]", "[[:w :x 2] [:w :y 2]]", "[[:r :x 1] [:r :y 2]]"];
    let mut text = String::new();
    for kind in ["invoke", "ok"] {
        for (process, value) in transactions.iter().enumerate() {
            text += &format!("{{:process {process}, :type :{kind}, :f :txn, :value {value}}}\n");
        }
    }
    let file = written("fractured.edn", &text);

    let (status, out, _) = check(&file, &[]);
    assert!(status == 1 && out.contains("T3 read x = 1 and read y = 2"), "{out}");
    let (status, out, _) = check(&file, &["--budget", "0"]);
    assert!(status == 3 && out.contains("the order of some writes is still open"), "{out}");
}

#[test]
fn a_violation_is_drawn_and_told_as_json() {
    let svg = empty_directory("drawn").join("witness.svg");
    let arguments =
        ["--spec", "cas-register", "--fail-is-answer", "--json", "--out", svg.to_str().expect("a path")];
    let (status, out, _) = check(&histories().join("etcd_000.log"), &arguments);
    let json: serde_json::Value = serde_json::from_str(&out).expect("JSON");
    assert_eq!((status, json["verdict"].as_str()), (1, Some("violated")));
    let bars = json["witness"]["operations"].as_array().expect("operations");
    assert_eq!(bars.iter().filter(|bar| bar["impossible"] == true).count(), 1);
    let drawn = fs::read_to_string(&svg).expect("a drawing");
    assert!(drawn.starts_with("<svg ") && drawn.ends_with("</svg>\n"), "{drawn}");
    assert_eq!(drawn.matches("<rect ").count(), bars.len() + 1);
}

#[test]
fn a_budget_that_is_spent_is_neither_yes_nor_no() {
    // Thirty concurrent additions, and a sum that none of their subsets has. One addition is negative, so that the
    // checker cannot rule out subsets because their sum is too large.
    fn event(process: i64, kind: &str, f: &str, value: i64) -> String {
        format!("{{:process {process}, :type :{kind}, :f :{f}, :value {value}}}\n")
    }
    let amount = |process: i64| if process == 0 { -1 } else { 1 << process };
    let all =
        |kind: &str| (0..30).map(|process| event(process, kind, "add", amount(process))).collect::<String>();
    let read = event(30, "invoke", "read", 0) + &event(30, "ok", "read", 1 << 31);
    let text = all("invoke") + &read + &all("ok");
    let (status, out, _) = check(&written("hard.edn", &text), &["--spec", "counter", "--budget", "100ms"]);
    assert_eq!(status, 3, "{out}");
    assert!(out.starts_with("unknown: the first "), "{out}");
}

/// Dependencies are found in one piece, and many writers of a register that all overlap take quadratic time.
#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_check_that_asks_for_no_time_ends_with_its_budget_too() {
    let events = |kind: &str, round: u32| -> String {
        let event =
            |process| format!("{{:process {process}, :type :{kind}, :f :txn, :value [[:w :x {process}]]}}\n");
        (15_000 * round..15_000 * (round + 1)).map(event).collect()
    };
    let text: String = (0..2).flat_map(|round| [events("invoke", round), events("ok", round)]).collect();
    let flags = ["--spec", "transactions", "--budget", "1ms"];
    let (status, out, _) = check(&written("long.edn", &text), &flags);
    assert_eq!((status, &*out), (3, "unknown: the time limit is over; try more than --budget 1ms\n"));
}

#[test]
fn bad_input_is_an_error_with_file_line_and_what_was_expected() {
    let read = "{:process 1 :type :invoke :f :read :value nil}\n";
    for (name, content, line, expected) in [
        ("response.edn", "{:process 1 :type :ok :f :read :value 2}", 1, "responses but no invocations"),
        ("two.edn", &format!("{read}{read}"), 2, "expected one operation of a process at a time"),
        (
            "unknown.edn",
            &format!("{read}{{:process 2 :type :invoke :f :raed}}"),
            2,
            "expected :read, :write or :cas",
        ),
        ("truncated.edn", &format!("[{read}"), 2, "truncated"),
        ("truncated.jsonl", "{\"process\": 1, \"type\": \"invoke\", \"f\": \"re", 1, "truncated"),
        (
            "truncated.log",
            "INFO  jepsen.util - 4\t:invoke\t:read\tnil\nINFO  jepsen.util - 4\t:ok",
            2,
            "truncated",
        ),
        ("text.txt", "hello\n", 1, "this is not a history"),
        ("empty.edn", "", 1, "there is no event"),
    ] {
        let file = written(name, content);
        let (status, out, error) = check(&file, &["--spec", "cas-register"]);
        assert_eq!((status, out.as_str()), (2, ""), "{name}: {error}");
        assert!(error.contains(&format!("{name}:{line}: ")) && error.contains(expected), "{error}");
    }
    let good = histories().join("c01-ok.txt");
    for (arguments, expected) in [
        (&["--spec", "kvv"][..], "did you mean \"kv\"?"),
        (&["--spec", "kv", "--consistency", "linearisable"], "did you mean \"linearizable\"?"),
        (&["--spec", "kv", "--initial", "{1"], "--initial"),
        (&["--spec", "kv", "--budget", "soon"], "--budget"),
        (&["--spec", "queue"], "c01-ok.txt:1: unknown operation :append"),
        (&["--spec", "kv", "--consistency", "monotonic-reads"], "is neither"),
        (&["--spec", "kv", "--out", "v.png"], "expected a name that ends with .svg"),
    ] {
        let (status, out, error) = check(&good, arguments);
        assert_eq!((status, out.as_str()), (2, ""), "{arguments:?}: {error}");
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn a_history_without_operations_is_no_verdict() {
    for (name, content) in [("none.json", "[]"), ("nemesis.txt", ":nemesis\t:info\t:start\tnil\n")] {
        let (status, out, error) = check(&written(name, content), &["--spec", "register"]);
        assert_eq!((status, out.as_str()), (2, ""));
        assert!(error.contains("there is nothing to check"), "{error}");
    }
}

#[test]
fn the_operations_choose_the_data_type_or_the_candidates_are_listed() {
    let one = written("one.txt", "0\t:invoke\t:acquire\tnil\n0\t:ok\t:acquire\tnil\n");
    let (status, out, error) = check(&one, &[]);
    assert_eq!((status, out.as_str()), (0, "linearizable (1 operations)\n"));
    assert!(error.ends_with("one.txt: checking --spec mutex --consistency linearizable\n"), "{error}");
    let two = written("two.txt", "0\t:invoke\t:enqueue\t1\n0\t:ok\t:enqueue\t1\n");
    let (status, _, error) = check(&two, &[]);
    assert_eq!(status, 2);
    let commands: Vec<&str> =
        error.lines().filter_map(|line| Some(line.split_once("two.txt --spec ")?.1)).collect();
    assert_eq!(commands, ["queue", "unordered-queue"], "{error}");
    let bank = written("bank.txt", "0\t:invoke\t:read\tnil\n0\t:ok\t:read\t{0 10, 1 10}\n");
    let (status, out, error) = check(&bank, &[]);
    assert_eq!((status, out.as_str()), (0, "linearizable (1 operations)\n"), "{error}");
    let misspelt = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n0\t:invoke\t:raed\tnil\n";
    let (status, _, error) = check(&written("misspelt.txt", misspelt), &[]);
    let expected = "misspelt.txt:3: unknown operation :raed; did you mean :read?\n";
    assert!(status == 2 && error.ends_with(expected), "{error}");
    let (status, _, error) = check(&written("none.txt", "0\t:invoke\t:generate\tnil\n"), &[]);
    assert!(status == 2 && error.contains("no data type has the operations :generate"), "{error}");
}

#[test]
fn a_history_without_a_read_is_undecided() {
    let log = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n0\t:invoke\t:read\tnil\n";
    let (status, out, _) = check(&written("writes.txt", log), &[]);
    assert!(status == 3 && out.contains("nothing to compare"), "{out}");
}

#[test]
fn the_history_in_a_result_folder_is_found() {
    let log = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n0\t:invoke\t:read\tnil\n0\t:ok\t:read\t1\n";
    let store = empty_directory("store");
    let add = |time: &str| {
        let folder = store.join("lin-kv").join(time);
        fs::create_dir_all(&folder).expect("a result folder");
        fs::write(folder.join("history.txt"), log).expect("a history");
        fs::write(folder.join("results.edn"), "{:valid? true}").expect("results");
    };
    let (status, _, error) = check(&store, &[]);
    assert!(status == 2 && error.contains("no history in this directory"), "{error}");
    add("20240102");
    assert_eq!(check(&store, &[]).0, 0);
    add("20240103");
    let (status, _, error) = check(&store, &[]);
    assert!(status == 2 && error.contains("2 histories; choose one:"), "{error}");
    assert_eq!(error.matches("\n  netsplit history ").count(), 2, "{error}");
    assert_eq!(check(&store.join("lin-kv/20240103"), &[]).0, 0);
}

#[test]
fn the_final_reads_of_maelstrom_are_checked_for_agreement() {
    let event =
        |process: u64, kind: &str, rest: &str| format!("{{:process {process}, :type :{kind}, {rest}}}\n");
    let both = |process, asked: &str, got: &str| event(process, "invoke", asked) + &event(process, "ok", got);
    let text = |last: &str| {
        both(0, ":f :broadcast, :value 1", ":f :broadcast, :value 1")
            + &both(1, ":f :read", ":f :read, :value []")
            + &both(0, ":f :read, :final? true", &format!(":f :read, :value [{last}], :final? true"))
    };
    let (status, out, error) = check(&written("agree.edn", &text("1")), &[]);
    assert_eq!((status, out.as_str()), (0, "eventual (3 operations)\n"), "{error}");
    assert_eq!(check(&written("lost.edn", &text("")), &[]).0, 1);
    assert_eq!(check(&written("agree.edn", &text("1")), &["--consistency", "linearizable"]).0, 1);
}

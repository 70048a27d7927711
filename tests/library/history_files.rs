//! Histories as Jepsen, Elle, Maelstrom and people write them: each is read as meant, or refused with the reason.

mod objects;

use netsplit::checker::files::{CannotCheck, CheckedFile, Consistency, Fail, proposals};
use netsplit::checker::history::{Datum, RecordedHistory};
use netsplit::checker::{Budget, Verdict};

fn file(text: &str) -> RecordedHistory {
    RecordedHistory::parse(text).unwrap_or_else(|error| panic!("{text}: {error}"))
}

fn check(text: &str, specification: &str) -> Result<Verdict, CannotCheck> {
    let file = file(text);
    let consistency = Consistency::strongest_for(specification, &file);
    let checked =
        CheckedFile { file: &file, specification, consistency, initial: None, fail: Fail::default() };
    checked.check(&Budget::default())
}

fn holds(text: &str, specification: &str) -> Option<bool> {
    check(text, specification).unwrap_or_else(|error| panic!("{text}: {error:?}")).holds()
}

fn refusal(text: &str, specification: &str) -> String {
    match check(text, specification).map(|verdict| verdict.holds()) {
        Err(CannotCheck::File(error)) => error.to_string(),
        Err(CannotCheck::Asked(what)) => what,
        Ok(verdict) => panic!("{text}: {verdict:?}"),
    }
}

fn parse_error(text: &str) -> String {
    RecordedHistory::parse(text).expect_err(text).to_string()
}

/// Writes `PROCESS TYPE F VALUE` as EDN, one event per line.
fn edn(events: &[&str]) -> String {
    let event = |event: &&str| {
        let [process, kind, f, value] = event.splitn(4, ' ').collect::<Vec<_>>()[..] else {
            panic!("{event}")
        };
        format!("{{:process {process}, :type :{kind}, :f :{f}, :value {value}}}\n")
    };
    events.iter().map(event).collect()
}

#[test]
fn each_text_log_of_jepsen_is_read() {
    let events = |read| ["0 :invoke :write 3", "0 :ok :write 3", "1 :invoke :read nil", read];
    let layouts = [
        ("", ""),
        ("INFO  jepsen.util - ", ""),
        ("INFO [2024-05-06 07:08:09,010] jepsen worker 0 - jepsen.util ", ""),
        ("2024-05-06 07:08:09,010{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ", "\n"),
        ("2024-05-06 07:08:09,010{GMT}\tINFO\t[jepsen worker 0] jepsen.util: [ 1345 ] ", ""),
    ];
    for (prefix, between) in layouts {
        for (read, expected) in [("1 :ok :read 3", true), ("1 :ok :read 2", false)] {
            let lines = events(read).map(|event| format!("{prefix}{}\n", event.replace(' ', "\t")));
            assert_eq!(holds(&lines.join(between), "register"), Some(expected), "{lines:?}");
            assert_eq!(holds(&lines.concat().replace('\n', "\r"), "register"), Some(expected), "{lines:?}");
        }
    }
}

#[test]
fn a_log_can_have_messages_errors_and_stack_traces_between_events() {
    let log = "\
2024-05-06 07:08:09,010{GMT}\tINFO\t[main] jepsen.cli: Test options: {:nodes [\"n1\"]}
:nemesis\t:info\t:start-partition\t:majority
2024-05-06 07:08:09,011{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:write\t3
2024-05-06 07:08:09,012{GMT}\tWARN\t[jepsen worker 0] jepsen.core: Process 0 crashed
java.net.SocketTimeoutException: timeout
 {:type :ok,
  :f :read, :value nil}
\tat java.base/java.net.Socket.connect(Socket.java:1)
2024-05-06 07:08:09,013{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:info\t:write\t3\t:timeout
2024-05-06 07:08:09,014{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:invoke\t:read\tnil
2024-05-06 07:08:09,015{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:ok\t:read\t3
";
    assert_eq!(holds(log, "register"), Some(true));
    assert_eq!(file(log).events().len(), 4);
}

#[test]
fn two_events_in_one_line_are_refused() {
    for text in [
        "0 :invoke :write 1 0 :ok :write 1",
        "0\t:info\t:write\t1\tINFO jepsen.util - 1\t:invoke\t:read\tnil",
    ] {
        let error = parse_error(text);
        assert!(error.starts_with("line 1: unexpected `") && error.contains("after the value 1"), "{error}");
    }
}

#[test]
fn events_can_have_tags_and_any_edn_in_fields_that_do_not_matter() {
    for extra in [r"\(", "##Inf", r#"#"a\.b""#, "1/2", "#_ x y", "#object[A 0x1 \"b\"]", "^{:a 1} []"] {
        let event = |kind| {
            format!(
                "#jepsen.history.Op{{:process 0, :type :{kind}, :f :write, :value 3, :extra {extra} #_ :x}}\n"
            )
        };
        assert_eq!(holds(&(event("invoke") + &event("ok")), "register"), Some(true), "{extra}");
    }
}

#[test]
fn a_nemesis_can_have_any_name_and_a_client_cannot() {
    let write = edn(&["0 invoke write 3", "0 ok write 3"]);
    for name in [":partitioner", "\"killer-2\""] {
        let events = edn(&[&format!("{name} info kill [\"n1\"]")]) + &write;
        assert_eq!(file(&events).events().len(), 2, "{name}");
        let error = parse_error(&edn(&[&format!("{name} invoke write 3")]));
        assert!(error.contains("expected a 64-bit number or :nemesis"), "{error}");
    }
    assert_eq!(file(&edn(&["\"7\" invoke read nil"])).events()[0].process, 7);
}

#[test]
fn events_are_judged_in_the_order_of_their_times() {
    let event = |process, kind, f, value, time| {
        format!(
            "{{\"process\": {process}, \"type\": \"{kind}\", \"f\": \"{f}\", \"value\": {value}, \"time\": {time}}}\n"
        )
    };
    let write =
        |value, time| event(0, "invoke", "write", value, time) + &event(0, "ok", "write", value, time + 10);
    let read =
        |value, time| event(1, "invoke", "read", "null", time) + &event(1, "ok", "read", value, time + 10);
    // The files of two clients, one after the other.
    for (text, expected) in [
        (write("1", 100) + &write("2", 300) + &read("1", 200), true),
        (write("1", 100) + &write("2", 300) + &read("1", 400), false),
        (read("null", 200) + &write("1", 100), false),
        // Operations that touch at a moment overlap, unless the file is in order.
        (read("null", 110) + &write("1", 100), true),
    ] {
        assert_eq!(holds(&text, "register"), Some(expected), "{text}");
        assert_eq!(file(&text).warnings(), [], "{text}");
    }
    let touching = write("1", 100) + &read("null", 110);
    assert_eq!(holds(&touching, "register"), Some(false));
    assert!(file(&touching).warnings()[0].what.contains("the order of the lines says"));
    // Both clients respond and invoke again at 110: nobody knows in which order.
    let unclear = write("1", 100) + &write("2", 110) + &read("1", 100) + &read("1", 110);
    let warnings: Vec<String> = file(&unclear).warnings().iter().map(ToString::to_string).collect();
    assert!(warnings.len() == 1 && warnings[0].contains("their order is a guess"), "{warnings:?}");
}

#[test]
fn times_can_be_seconds_with_a_fraction() {
    let event = |process, kind, f, value, time| {
        format!(
            "{{\"process\": {process}, \"type\": \"{kind}\", \"f\": \"{f}\", \"value\": {value}, \"time\": {time}}}\n"
        )
    };
    let write = event(0, "invoke", "write", 1, "1703400001.0") + &event(0, "ok", "write", 1, "1703400001.5");
    let read = event(1, "invoke", "read", 1, "1703400002") + &event(1, "ok", "read", 1, "1703400002.25");
    let file = file(&(read + &write));
    assert_eq!(file.events()[0].f, "write");
    assert_eq!(file.events()[2].time.map(|time| time.as_nanoseconds()), Some(1_703_400_002_000_000_000));
    let text = event(0, "invoke", "write", 1, "\"2024-01-02T03:04:05Z\"");
    assert!(self::file(&text).warnings()[0].what.ends_with("expected nanoseconds"));
}

#[test]
fn a_unique_index_takes_precedence_over_the_times() {
    let event = |index, time, rest| format!("{{:index {index} :time {time} :process {rest}}}\n");
    let lines = [
        event(0, 9, "0 :type :invoke :f :write :value 1"),
        event(1, 5, "0 :type :ok :f :write :value 1"),
        event(2, 1, "1 :type :invoke :f :read :value nil"),
        event(3, 2, "1 :type :ok :f :read :value 1"),
    ];
    assert_eq!(holds(&lines.concat(), "register"), Some(true));
    let reversed: String = lines.into_iter().rev().collect();
    assert_eq!(holds(&reversed, "register"), Some(true));
}

#[test]
fn keys_are_found_beside_versions_and_beside_operations_without_a_key() {
    let versioned = |read| {
        edn(&[
            "0 invoke write [0 [nil 3]]",
            "0 ok write [0 [1 3]]",
            "0 invoke write [1 [nil 4]]",
            "0 ok write [1 [1 4]]",
            "0 invoke cas [0 [nil [3 5]]]",
            "0 ok cas [0 [2 [3 5]]]",
            "0 invoke read [0 [nil nil]]",
            &format!("0 ok read [0 [2 {read}]]"),
        ])
    };
    assert_eq!(holds(&versioned("5"), "cas-register"), Some(true));
    assert_eq!(holds(&versioned("4"), "cas-register"), Some(false));
    assert_eq!(file(&versioned("5")).warnings()[0].what, "the values have versions, which are not checked");

    let keyed = ["0 invoke write [0 1]", "0 ok write [0 1]", "0 invoke write [1 2]", "0 ok write [1 2]"];
    let read = |read| edn(&[&keyed[..], &["0 invoke read [0 nil]", read]].concat());
    assert_eq!(
        holds(&(read("0 ok read [0 1]") + &edn(&["1 invoke read nil", "1 fail read nil"])), "register"),
        Some(true)
    );
    let error = parse_error(&(read("0 ok read [0 1]") + &edn(&["1 invoke read nil", "1 ok read 1"])));
    assert_eq!(error, "line 7: :read has no key: expected [key value], as the others have");

    let compare = |from| {
        edn(&[&keyed[..], &[&format!("0 invoke cas [0 {from} 5]"), &format!("0 ok cas [0 {from} 5]")]]
            .concat())
    };
    assert_eq!(holds(&compare(1), "cas-register"), Some(true));
    assert_eq!(holds(&compare(2), "cas-register"), Some(false));
}

#[test]
fn a_pair_that_may_be_a_key_and_a_value_is_mentioned() {
    let pairs = edn(&["0 invoke write [1 5]", "0 ok write [1 5]", "0 invoke read nil", "0 ok read [1 5]"]);
    assert_eq!(holds(&pairs, "register"), Some(true));
    assert!(file(&pairs).warnings()[0].what.starts_with("[1 5] is taken as one value"));
    let compared = edn(&["0 invoke cas [1 5]", "0 fail cas [1 5]"]);
    assert_eq!(file(&compared).warnings(), []);
}

#[test]
fn one_and_one_point_zero_are_equal_in_json_and_differ_in_edn() {
    let json = |read| {
        let event = |kind, f, value| {
            format!("{{\"process\": 0, \"type\": \"{kind}\", \"f\": \"{f}\", \"value\": {value}}}\n")
        };
        event("invoke", "write", "1")
            + &event("ok", "write", "1")
            + &event("invoke", "read", "null")
            + &event("ok", "read", read)
    };
    for (read, expected) in [("1.0", true), ("1e0", true), ("1.5", false)] {
        assert_eq!(holds(&json(read), "register"), Some(expected), "{read}");
    }
    let edn = edn(&["0 invoke write 1", "0 ok write 1", "0 invoke read nil", "0 ok read 1.0"]);
    assert_eq!(holds(&edn, "register"), Some(false));
}

#[test]
fn the_names_of_fields_can_be_capitalized_and_a_misspelt_one_is_an_error() {
    let write = |key: &str, field: &str| {
        let event = |kind| {
            format!(
                "{{\"Process\": 0, \"Type\": \"{kind}\", \"F\": \"write\", \"{field}\": \"{key}\", \"value\": 1}}\n"
            )
        };
        event("invoke") + &event("ok")
    };
    assert_eq!(file(&write("x", "Key")).events()[0].key, Some(Datum::from("x")));
    for field in ["kye", "ey", "keey", "Kez"] {
        assert_eq!(
            parse_error(&write("x", field)),
            format!("line 1: unknown field :{field}; did you mean :key?")
        );
    }
    for field in ["keys", "node", "error", "clock-offset"] {
        assert_eq!(file(&write("x", field)).events()[0].key, None, "{field}");
    }
}

#[test]
fn transactions_need_neither_a_name_nor_invocations() {
    for f in ["", ":f :write"] {
        let event =
            |kind, read| format!("{{:process 0, :type :{kind}, {f} :value [[:append 1 1] [:r 1 {read}]]}}\n");
        assert_eq!(holds(&(event("invoke", "nil") + &event("ok", "[1]")), "transactions"), Some(true), "{f}");
        assert_eq!(holds(&(event("invoke", "nil") + &event("ok", "[]")), "transactions"), Some(false), "{f}");
    }
    let responses = "[{:process 0, :type :ok, :value [[:r 1 []] [:append 2 1]]}\n\
                      {:process 1, :type :ok, :value [[:r 2 SEEN] [:append 1 1]]}]";
    assert_eq!(holds(&responses.replace("SEEN", "[]"), "transactions"), Some(false));
    assert_eq!(holds(&responses.replace("SEEN", "[1]"), "transactions"), Some(true));
}

#[test]
fn a_history_without_processes_is_read_if_its_operations_do_not_overlap() {
    let event = |kind, value| format!("{{:type :{kind}, :value [[:append 1 {value}]]}}\n");
    let one = |value| event("invoke", value) + &event("ok", value);
    assert_eq!(file(&(one(1) + &one(2))).events().len(), 4);
    assert_eq!(file(&(event("ok", 1) + &event("ok", 2))).events()[1].process, 1);
    for overlapping in
        [event("invoke", 1) + &one(2), "{:process 1 :type :info :value []}\n".to_string() + &one(1)]
    {
        let error = parse_error(&overlapping);
        assert!(error.contains("there is no :process: expected a number"), "{error}");
    }
}

#[test]
fn responses_alone_say_nothing_about_real_time() {
    let judged = |events: &[&str], consistency| {
        let file = file(&edn(events));
        let (specification, initial) = ("register", None);
        let checked = CheckedFile { file: &file, specification, consistency, initial, fail: Fail::default() };
        checked.check(&Budget::default()).map(|verdict| verdict.holds())
    };
    let later = ["0 ok write 1", "1 ok read nil", "1 ok read 1"];
    assert_eq!(judged(&later, Consistency::Sequential), Ok(Some(true)));
    let earlier = ["0 ok write 1", "1 ok read 1", "1 ok read nil"];
    assert_eq!(judged(&earlier, Consistency::Sequential), Ok(Some(false)));
    let Err(CannotCheck::File(error)) = judged(&later, Consistency::Linearizable) else {
        panic!("{later:?}")
    };
    assert_eq!(
        error.to_string(),
        "line 1: the file has responses but no invocations: linearizable needs both; sequential does not"
    );
}

#[test]
fn an_event_without_a_time_does_not_keep_the_others_in_the_order_of_the_file() {
    let event = |process: u64, kind: &str, f: &str, value: &str, time: &str| {
        format!("{{:process {process} :type :{kind} :f :{f} :value {value} {time}}}\n")
    };
    let text = event(1, "invoke", "read", "nil", ":time 7")
        + &event(1, "ok", "read", "nil", ":time 8")
        + &event(0, "invoke", "write", "1", ":time 1")
        + &event(0, "ok", "write", "1", ":time 2")
        + &event(0, "invoke", "write", "2", ":time 5")
        + &event(0, "info", "write", "2", "");
    assert_eq!(holds(&text, "register"), Some(false));
}

#[test]
fn records_with_call_and_return_in_one_are_read() {
    let call = |client: u64, input: &str, output: &str, times: [i64; 2]| {
        let [call, end] = times;
        format!(
            "{{\"ClientId\":{client},\"Input\":{input},\"Call\":{call},\"Output\":{output},\"Return\":{end}}}\n"
        )
    };
    let put = |value, times| {
        call(0, &format!("{{\"Op\":\"put\",\"Key\":\"x\",\"Value\":\"{value}\"}}"), "{}", times)
    };
    let get = |value, times| {
        call(1, "{\"op\":\"get\",\"key\":\"x\"}", &format!("{{\"value\":\"{value}\"}}"), times)
    };
    for (text, expected) in [
        (put("a", [10, 20]) + &put("b", [30, 40]) + &get("a", [25, 35]), true),
        (put("a", [10, 20]) + &put("b", [30, 40]) + &get("a", [45, 50]), false),
        // The second put has not returned.
        (put("a", [10, 20]) + &put("b", [30, -1]) + &get("a", [45, 50]), true),
    ] {
        assert_eq!(holds(&text, "kv"), Some(expected), "{text}");
    }
    // Operations that touch at one moment overlap, whatever the order of the lines.
    let [one, other] = [put("a", [0, 10]), call(1, "{\"op\":\"get\",\"key\":\"x\"}", "{}", [10, 20])];
    assert_eq!([one.clone() + &other, other + &one].map(|text| holds(&text, "kv")), [Some(true); 2]);
    // A comparison that did not match has written nothing.
    let mismatch = call(0, "{\"op\":\"cas\",\"from\":1,\"to\":2}", "{\"ok\":false}", [0, 10]);
    let read = |value| call(1, "{\"op\":\"read\"}", &format!("{{\"value\":{value}}}"), [20, 30]);
    let judged = ["null", "2"].map(|value| holds(&(mismatch.clone() + &read(value)), "cas-register"));
    assert_eq!(judged, [Some(true), Some(false)]);
    let error = parse_error(&call(0, "{\"op\":1}", "null", [1, 2]));
    assert!(error.contains("expected the name of an operation"), "{error}");
    let record = put("a", [10, 20]);
    let event = "{:process 0, :type :invoke, :f :write, :value 1}\n".to_string();
    for mixed in [record.clone() + &event, event + &record] {
        let error = parse_error(&mixed);
        assert!(error.contains("expected one kind"), "{error}");
    }
}

#[test]
fn requests_to_etcd_are_reads_and_writes_of_single_keys() {
    let call = |client: u64, input: &str, output: &str, from: u64| {
        format!(
            "{{\"ClientId\":{client},\"Input\":{input},\"Call\":{from},\"Output\":{output},\"Return\":{}}}\n",
            from + 5
        )
    };
    let put = |key, value| {
        format!(
            "{{\"Type\":\"put-operation\",\"Put\":{{\"Key\":\"{key}\",\"Value\":{{\"Value\":\"{value}\",\"Hash\":0}}}}}}"
        )
    };
    let delete = |key| format!("{{\"Type\":\"delete-operation\",\"Delete\":{{\"Key\":\"{key}\"}}}}");
    let transaction = |operations: [String; 2], from| {
        let input = format!(
            "{{\"Type\":\"txn\",\"Range\":null,\"Txn\":{{\"OperationsOnSuccess\":[{}]}}}}",
            operations.join(",")
        );
        call(0, &input, "{\"Txn\":{\"Failure\":false,\"Results\":[{},{}]},\"Error\":\"\"}", from)
    };
    let range = |key, revision, found: &str, from| {
        let input = format!(
            "{{\"Type\":\"range\",\"Txn\":null,\"Range\":{{\"Start\":\"{key}\",\"End\":\"\",\"Revision\":{revision}}}}}"
        );
        call(1, &input, &format!("{{\"Range\":{{\"KVs\":[{found}]}},\"Error\":\"\"}}"), from)
    };
    let found = |key, value| {
        format!("{{\"Key\":\"{key}\",\"Value\":{{\"Value\":\"{value}\",\"Hash\":0}},\"ModRevision\":2}}")
    };
    let writes = transaction([put("x", 1), put("y", 2)], 10) + &transaction([put("x", 3), delete("y")], 22);
    for (read, expected) in [
        (range("x", 0, &found("x", 3), 30), true),
        (range("x", 0, &found("x", 1), 30), false),
        (range("x", 2, &found("x", 1), 30), true),
        (range("y", 0, "", 30), true),
        (range("y", 0, "", 16), false),
        (range("y", 0, &found("y", 2), 16), true),
    ] {
        let text = read + &writes;
        assert_eq!(holds(&text, "register"), Some(expected), "{text}");
        assert_eq!(proposals(&file(&text)), ["register"]);
        assert!(file(&text).warnings()[0].what.contains("each key is checked on its own"));
    }
}

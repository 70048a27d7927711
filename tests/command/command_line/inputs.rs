//! Files and values as people have them: each gives the right run, or an error that says what would do.

use crate::support::{Capture, Output, command, empty_directory, netsplit};
use std::collections::BTreeSet;
use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::Stdio;

pub(super) fn write(folder: &Path, name: &str, content: impl AsRef<[u8]>) {
    fs::write(folder.join(name), content).expect("a file");
}

const SITES: &str = "model = \"paxos\"\nduration = \"2s\"\nchecks = [\"at most one value is chosen\"]\n[topology]\n\
                     round_trip_times = \"plain.csv\"\nplace.acceptor = [\"Malmö\", \"East\"]\nplace.proposer = [\"East\"]\n";

#[test]
fn round_trip_times_are_the_same_however_they_are_saved() {
    let folder = empty_directory("times");
    write(&folder, "sites.toml", SITES);
    let plain = "site,Malmö,East\nMalmö,0.5,81\nEast,81,0.5\n";
    let german = plain.replace(',', ";").replace('.', ",").replace('\n', "\r\n");
    let utf16: Vec<u8> =
        format!("\u{feff}{}", plain.replace(',', "\t")).encode_utf16().flat_map(u16::to_le_bytes).collect();
    write(&folder, "plain.csv", plain);
    write(&folder, "german.csv", german);
    write(&folder, "unicode.txt", utf16);
    write(&folder, "decomposed.csv", plain.replacen('ö', "o\u{308}", 1));
    write(&folder, "mean.csv", plain.replace("81", "81.00000000000001"));
    write(&folder, "unknown.csv", "site,Malmö,East\nMalmö,,-\nEast,N/A,\n");
    write(&folder, "windows.csv", b"site,Malm\xf6,East\nMalm\xf6,0.5,81\nEast,81,0.5\n");
    let run = |file: &str| {
        let setting = format!("topology.round_trip_times={file}");
        netsplit(&folder, &["run", "sites.toml", "--set", &setting]).text()
    };
    for file in ["german.csv", "unicode.txt", "decomposed.csv", "mean.csv"] {
        assert_eq!(run(file).replace(file, "plain.csv"), run("plain.csv"), "{file}");
    }
    let unknown = run("unknown.csv");
    assert!(unknown.contains("no round-trip time between Malmö and East in unknown.csv"), "{unknown}");
    let windows = run("windows.csv");
    assert!(windows.contains("windows.csv:1: not valid UTF-8 (`ö` in Windows-1252); save"), "{windows}");
}

const REQUESTS: &str = "id;time\n2;2026-12-24T10:00:02.500Z\n1;2026-12-24T10:00:00Z\n3;2026-12-24T10:00:02.500Z\n\
                        4;2026-12-24T10:00:03Z\n5;2026-12-24T10:09:00Z\n";

#[test]
fn clients_send_requests_at_their_recorded_times() {
    let folder = empty_directory("requests");
    write(&folder, "requests.csv", REQUESTS);
    let run = |model: &str| {
        let scenario = format!(
            "model = \"{model}\"\nduration = \"4s\"\n[network]\ndelay = \"200ms\"\n\
             [requests]\ntimes = \"requests.csv\"\ncolumn = \"time\"\n"
        );
        write(&folder, "recorded.toml", scenario);
        netsplit(&folder, &["run", "recorded.toml", "--trace", "trace.jsonl"])
    };
    for model in ["abd", "kafka", "queue", "http"] {
        let output = run(model).text();
        assert!(
            output.contains("requests     5 recorded, 4 sent; 1 after the end of the run\n"),
            "{model}: {output}"
        );
        let trace = fs::read_to_string(folder.join("trace.jsonl")).expect("a trace");
        let events = trace.lines().map(|line| serde_json::from_str(line).expect("an event"));
        let invoked = events.filter(|event: &serde_json::Value| event["event"] == "invoked");
        let times: Vec<u64> =
            invoked.map(|event| event["nanoseconds"].as_u64().expect("a time") / 1_000_000).collect();
        assert_eq!(times, [0, 2500, 2500, 3000], "{model}");
    }
    for model in ["ring", "mqtt"] {
        let refused = run(model);
        refused.assert_code(2);
        let expected = format!("recorded.toml:5: the clients of {model} do not replay recorded requests");
        refused.assert_contains(&expected);
    }
}

/// All replicas crash, and their disks have lost everything.
#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_failure_contains_the_recorded_requests() {
    let folder = empty_directory("replayed");
    let requests: String = (0..200).map(|request| format!("{}\n", request * 20)).collect();
    write(&folder, "requests.csv", requests);
    let scenario = "model = \"abd\"\nduration = \"5s\"\n[requests]\ntimes = \"requests.csv\"\nunit = \"ms\"\n\
                    [storage]\nignore_syncs = true\n[[faults]]\nat = \"2s\"\nfor = \"1s\"\ncrash = \"replica\"\n";
    write(&folder, "forgets.toml", scenario);
    netsplit(&folder, &["run", "forgets.toml", "--no-shrink"]).assert_code(1);
    let sweep = ["sweep", "forgets.toml", "--seeds", "0..2", "--vary", "requests.unit=ms,us", "--no-shrink"];
    assert_eq!(netsplit(&folder, &sweep).status.code(), Some(1));
    fs::remove_file(folder.join("requests.csv")).expect("it can be removed");
    let failures = fs::read_dir(folder.join("netsplit-failures")).expect("a failure");
    for failure in failures.map(|entry| entry.expect("a file").path()) {
        let output = netsplit(&folder, &["replay", &failure.to_string_lossy()]);
        assert!(output.text().ends_with("\nreproduced\n"), "{}", output.text());
    }
}

#[test]
fn a_point_that_names_what_the_run_lacks_is_not_on_the_page() {
    let folder = empty_directory("point");
    let cases = [
        ("messages = [\"Markers\"]", "unknown message \"Markers\"; did you mean \"Marker\"?"),
        ("nodes = [\"account\", \"bank\"]", "unknown node \"bank\""),
        ("gauge = \"money\"", "unknown gauge \"money\""),
        ("to = \"3s\"", "expected `from` before `to`, within the 2s of the run"),
    ];
    for (key, expected) in cases {
        let scenario =
            format!("model = \"chandy-lamport\"\nduration = \"2s\"\n[point]\ntext = \"!\"\n{key}\n");
        write(&folder, "bank.toml", scenario);
        let output = netsplit(&folder, &["run", "bank.toml", "--out", "out"]).text();
        assert!(
            output.contains("leaves out the point: bank.toml:5") && output.contains(expected),
            "{output}"
        );
        let page = fs::read_to_string(folder.join("out/index.html")).expect("a page");
        assert!(page.contains("\"point\":null"));
    }
}

#[test]
fn a_moment_after_the_end_of_the_run_is_named_and_not_on_the_page() {
    let folder = empty_directory("moments");
    let moment =
        |at: &str| format!("[[moments]]\nat = \"{at}\"\nquestion = \"At {at}?\"\nanswer = \"Yes\"\n");
    let scenario = format!("model = \"paxos\"\nduration = \"1s\"\n{}{}", moment("1s"), moment("2s"));
    write(&folder, "late.toml", scenario);
    let output = netsplit(&folder, &["run", "late.toml", "--out", "out"]).text();
    let expected =
        "warning: late.toml:7: the moment is after the end of the run, at 1s: the page leaves it out\n";
    assert_eq!(output.matches("warning").count(), 1);
    assert!(output.contains(expected), "{output}");
    let page = fs::read_to_string(folder.join("out/index.html")).expect("a page");
    assert!(page.contains("At 1s?") && !page.contains("At 2s?"));
}

#[test]
fn equal_faults_end_when_the_scenario_says() {
    let folder = empty_directory("equal");
    let isolate =
        |at: &str, rest: &str| format!("[[faults]]\nat = \"{at}\"\nisolate = \"replica-0\"\n{rest}\n");
    let faults = |entries: &[String]| {
        write(&folder, "equal.toml", format!("model = \"dynamo\"\nduration = \"4s\"\n{}", entries.concat()));
        let output = netsplit(&folder, &["run", "equal.toml", "--no-shrink"]).text();
        let spans = output.lines().filter_map(|line| line.split_once("isolate replica-0, "));
        spans.map(|(_, span)| span.to_string()).collect::<Vec<_>>()
    };
    let (endless, short) = (isolate("1s", ""), isolate("2s", "for = \"1s\""));
    assert_eq!(faults(&[endless.clone(), short.clone()]), ["1s to the end", "2s to 3s"]);
    assert_eq!(faults(&[isolate("1s", "for = \"2500ms\""), short]), ["1s to 3.5s", "2s to 3s"]);
    let heal = "[[faults]]\nat = \"2s\"\nheal = true\n".to_string();
    assert_eq!(faults(&[endless, heal, isolate("3s", "")]), ["from 1s", "3s to the end"]);
}

const PLAIN: &str =
    "model = \"paxos\"\nduration = \"1s\"\n[[moments]]\nat = \"1ms\"\nquestion = \"?\"\nanswer = \"!\"\n";

#[test]
fn a_refusal_says_what_would_do() {
    let folder = empty_directory("refusals");
    write(&folder, "plain.toml", PLAIN);
    write(&folder, "space.toml", PLAIN.replace("= \"1s\"", "=\u{a0}\"1s\""));
    write(&folder, "quotes.toml", PLAIN.replace("\"1s\"", "“1s”"));
    write(&folder, "large.toml", PLAIN.to_string() + &" ".repeat(17_000_000));
    write(&folder, "failure.json", "{\n  \"format\": \"netsplit failure\"\n}\n");
    for (arguments, expected) in [
        (&["plain.toml", "--set", "network.loss_probability=0,05"][..], "expected a number, such as 0.05"),
        (&["plain.toml", "--set", "plots=availability"], "expected a list, such as [\"a\", \"b\"]"),
        (&["plain.toml", "--set", "no_faults=yes"], "expected true or false"),
        (&["plain.toml", "--set", "network.delay={exponential=5ms}"], "text in braces needs quotes"),
        (
            &["plain.toml", "--set", "moments=[]"],
            "moments has sections; set a key of one of them, such as moments.0.at",
        ),
        (&["plain.toml", "--trace", "t.pcap"], "t.pcap: cannot write this format; expected .jsonl"),
        (&["plain.toml", "--trace", "-"], "--trace -: expected a file"),
        (&["space.toml"], "space.toml:2: a no-break space (U+00A0): expected a plain space"),
        (&["quotes.toml"], "quotes.toml:2: a typographic quote (U+201C): expected \""),
        (&["failure.json"], "failure.json:1: missing key \"version\""),
        (&["large.toml"], "large.toml: cannot read the scenario: it is larger than 16 MB"),
        (&["."], ".: cannot read the scenario: this is a directory"),
        #[cfg(unix)]
        (&["/dev/zero"], "/dev/zero: cannot read the scenario: it is not a text"),
    ] {
        let output = netsplit(&folder, &[&["run"], arguments].concat());
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
        assert!(output.text().contains(expected), "{arguments:?}: {}", output.text());
    }
}

#[test]
fn values_are_taken_as_people_type_them() {
    let folder = empty_directory("values");
    write(&folder, "plain.toml", PLAIN);
    let settings = ["1s", "1_000ms", "1000ms", " 1 s ", "1000000μs", "1000000µs", "\"1s\""];
    let outputs = settings.map(|duration| {
        netsplit(&folder, &["run", "plain.toml", "--set", &format!("duration={duration}")]).text()
    });
    assert_eq!(BTreeSet::from(outputs).len(), 1);
    for title in ["007", "true", "=1+1", "it's \"so\"", "[draft]"] {
        let setting = format!("description={title}");
        let output = netsplit(&folder, &["run", "plain.toml", "--set", &setting]).text();
        assert!(output.contains(&format!("\n  {title}\n")), "{output}");
    }
    netsplit(&folder, &["run", "plain.toml", "--trace", "t.JSON"]).assert_code(0);
    let trace = fs::read(folder.join("t.JSON")).expect("a trace");
    assert!(serde_json::from_slice::<serde_json::Value>(&trace).is_ok(), "lines of JSON");
}

#[test]
#[cfg_attr(not(unix), ignore = "needs /dev/stdin")]
fn a_scenario_can_come_from_a_pipe() {
    let folder = empty_directory("pipe");
    for arguments in
        [&["run", "/dev/stdin"][..], &["sweep", "/dev/stdin", "--seeds", "0..2", "--vary", "duration=1s,2s"]]
    {
        let mut child = command(&folder, arguments).stdin(Stdio::piped()).spawn_piped();
        child.stdin.take().expect("a pipe").write_all(PLAIN.as_bytes()).expect("it reads");
        assert!(Output::wait(child).status.success(), "{arguments:?}");
    }
}

//! `--junit`, read back with Python's XML parser.

use crate::skip;
use crate::support::{Capture, empty_directory, shell};
use serde_json::{Value, json};
use std::fs;
use std::path::PathBuf;
use std::process::Command;

/// Prints `{suite: {case: [tag, text] or null}}`, and checks the counts.
const READER: &str = r#"
import json, sys, xml.etree.ElementTree as xml
root = xml.parse(sys.argv[1]).getroot()
for group in [root, *root]:
    for count, tag in [("tests", "testcase"), ("failures", "failure"), ("errors", "error"), ("skipped", "skipped")]:
        assert int(group.get(count)) == len(list(group.iter(tag))), count
outcome = lambda case: next(([it.tag, it.text] for it in case), None)
print(json.dumps({suite.get("name"): {case.get("name"): outcome(case) for case in suite.iter("testcase")} for suite in root}))
"#;

struct Place(PathBuf);

impl Place {
    fn new(name: &str, files: &[(&str, &str)]) -> Option<Place> {
        let path = empty_directory(name);
        for (name, text) in files {
            fs::create_dir_all(path.join(name).parent().expect("a directory")).expect("a directory");
            fs::write(path.join(name), text).expect("a file");
        }
        if Command::new("python3").arg("--version").output().is_err() {
            skip::announce_outside_ci("python3 is missing");
            return None;
        }
        (!skip::lacks_namespaces()).then_some(Place(path))
    }

    /// Runs a line of the shell, in which `$0` is netsplit. Returns the exit status, and stdout with stderr.
    fn shell(&self, line: &str) -> (i32, String) {
        shell(&self.0, line).capture().code_and_text()
    }

    fn report(&self, arguments: &str, expected_status: i32) -> Value {
        let (status, said) = self.shell(&format!("\"$0\" {arguments} --junit new/report.xml"));
        assert_eq!(status, expected_status, "{said}");
        let output =
            Command::new("python3").current_dir(&self.0).args(["-c", READER, "new/report.xml"]).capture();
        output.json()
    }

    /// Runs the first replay command of a failure.
    fn replay(&self, outcome: &Value) -> (i32, String) {
        assert_eq!(outcome[0], "failure", "{outcome}");
        let mut lines = outcome[1].as_str().expect("a text").lines();
        self.shell(lines.find_map(|line| line.strip_prefix("replay  ")).expect("a replay command"))
    }
}

const SCENARIO: &str =
    "duration = '1s'\n[nodes.node]\ncommand = ['sh', '-c', 'exit $STATUS']\nenvironment.STATUS = '0'\n";
const CHECK: &str = "always: no program fails";

#[test]
fn a_class_has_no_dot_at_which_jenkins_would_split_it() {
    let directory = empty_directory("junit-class");
    let line = "\"$0\" sweep paxos --seeds 1 --search-states 0 --vary loss=0.01 --junit report.xml";
    shell(&directory, line).capture().assert_code(0);

    let report = fs::read_to_string(directory.join("report.xml")).expect("a report");
    assert!(report.contains("classname=\"paxos loss=0\u{2024}01\""), "{report}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_sweep_has_a_suite_for_each_row_and_its_failures_replay() {
    let Some(place) = Place::new("sweep", &[("s.toml", SCENARIO)]) else { return };
    let report =
        place.report(r#"sweep s.toml --seeds 3..5 --vary 'nodes.node.environment.STATUS="0","7"'"#, 1);
    let row = |value: &str| &report[format!("s nodes.node.environment.STATUS=\"{value}\"")];
    assert_eq!(*row("0"), json!({CHECK: null, "all seeds are run": null}), "{report}");
    let (status, said) = place.replay(&row("7")[CHECK]);
    assert!(status == 0 && said.contains("seed 3") && said.contains("status 7"), "{said}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_missing_part_is_an_error() {
    let Some(place) = Place::new("merge", &[("s.toml", SCENARIO)]) else { return };
    let part = "\"$0\" sweep s.toml --seeds 0..4 --part 1/2 --out parts";
    assert!(place.shell(&format!("{part} --junit part.xml")).1.contains("give --junit to `netsplit merge`"));
    assert_eq!(place.shell(part).0, 0);
    let report = place.report("merge parts", 3);
    assert_eq!(
        report["s"]["all seeds are run"],
        json!(["error", "incomplete: finished 2 of 4 runs; missing parts: 2"])
    );
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_report_replaces_only_a_report() {
    let Some(place) = Place::new("other", &[("s.toml", SCENARIO), ("t.toml", SCENARIO)]) else { return };
    let (status, said) = place.shell("\"$0\" sweep --junit s.toml t.toml");
    assert!(status == 2 && said.contains("is not a JUnit report"), "{said}");
    assert_eq!(fs::read_to_string(place.0.join("s.toml")).expect("the scenario"), SCENARIO);
    assert_eq!(place.report("sweep s.toml --seeds 0..1", 0), place.report("sweep s.toml --seeds 0..1", 0));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn grades_are_valid_with_any_text_and_keep_hidden_tests_hidden() {
    let test = "description = \"<a> & \\\"b\\\" ]]> \\u001b\\u0000\\uffff\\nc\"\nmodel = 'maelstrom'\nduration = '2s'\n\
                [grade]\npoints = 2\n[parameters]\nworkload = 'echo'\ntime_limit = '1s'\nnodes = 1\n";
    let files = [
        ("hidden/echo.toml", test),
        ("class/ada/node.py", include_str!("../../../examples/maelstrom/echo.py")),
        (
            "class/<b&'ob>/node.py",
            "import os\nos.write(1, b'secret \\x01\\xff</failure>\\n')\ninput()\ninput()\n",
        ),
        ("class/<b&'ob>/tests/echo.toml", test),
        ("class/cy/node.py", ""),
    ];
    let Some(place) = Place::new("grade", &files) else { return };
    let title = "<a> & \"b\" ]]> \\u001b\\u0000\\uffff\nc";
    let class = place.report("grade class --tests hidden", 1);
    assert_eq!(class["ada"], json!({title: null}), "{class}");
    assert!(class["cy"].to_string().contains("0 of 2 points: cy/node.py: the file is empty"), "{class}");
    assert!(!class.to_string().contains("secret"), "{class}");
    let (status, said) = place.replay(&class["<b&'ob>"][title]);
    assert!(status == 1 && said.contains("secret"), "{said}");

    let own = place.report("grade class/*ob*", 1);
    assert!(own["<b&'ob>"][title][1].as_str().is_some_and(|text| text.contains("</failure>")), "{own}");
}

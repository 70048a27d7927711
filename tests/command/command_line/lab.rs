//! `netsplit lab`, asked like a browser asks it.

mod publishing;

use crate::support::command;
use netsplit_tests::root;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Stdio};

/// A running lab.
struct Lab {
    child: Child,
    port: u16,
    address: String,
}

impl Lab {
    fn of(scenario: &str) -> Lab {
        Lab::with(&[scenario])
    }

    fn with(arguments: &[&str]) -> Lab {
        let mut child = command(root(), &["lab"])
            .args(arguments)
            .stdout(Stdio::piped())
            .spawn()
            .expect("the command can be started");
        let mut address = String::new();
        BufReader::new(child.stdout.as_mut().expect("a pipe"))
            .read_line(&mut address)
            .expect("the lab prints its address");
        let port = address.split([':', '/']).nth(4).and_then(|port| port.parse().ok());
        Lab { child, port: port.unwrap_or_else(|| panic!("no port in {address:?}")), address }
    }

    /// Returns the status and the body of the answer.
    fn ask(&self, request: &str, host: &str, body: &str) -> (u16, String) {
        let mut stream = TcpStream::connect(("127.0.0.1", self.port)).expect("the lab listens");
        let length = body.len();
        write!(stream, "{request} HTTP/1.0\r\nHost: {host}\r\nContent-Length: {length}\r\n\r\n{body}")
            .expect("the lab reads");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("the lab answers with text");
        let status = answer.split(' ').nth(1).and_then(|status| status.parse().ok()).expect("a status");
        let body = answer.split_once("\r\n\r\n").map(|(_, body)| body.to_string()).unwrap_or_default();
        (status, body)
    }

    fn host(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    fn run(&self, change: &str) -> (u16, String) {
        self.ask("POST /lock_no_fencing/run", &self.host(), change)
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[test]
fn a_run_is_watched_and_changed_in_the_browser() {
    let lab = Lab::of("models/scenarios/zoo/lock_no_fencing.toml");
    let (status, page) = lab.ask("GET /lock_no_fencing/", &lab.host(), "");
    assert_eq!(status, 200, "{page}");
    assert!(page.starts_with("<!doctype html>") && page.contains("A lock without fencing tokens"));
    assert!(page.contains(r#""lab":{"parameters":[{"name":"workers","value":"2","#));

    let (status, whole) = lab.run(r#"{"seed": "7"}"#);
    assert_eq!(status, 200, "{whole}");
    assert!(whole.contains(r#""holds":false"#), "seed 7 writes under an old token");

    let (status, calm) = lab.run(r#"{"case": "seed 7\nlose nothing"}"#);
    assert_eq!(status, 200, "{calm}");
    assert!(!calm.contains(r#""holds":false"#), "without faults the lock is safe");

    let (_, safe) = lab.run(r#"{"seed": "7", "settings": ["mistake=none"]}"#);
    assert!(!safe.contains(r#""holds":false"#), "with fencing tokens the lock is safe");
}

#[test]
fn a_bad_change_is_explained() {
    let lab = Lab::of("models/scenarios/zoo/lock_no_fencing.toml");
    for (change, expected) in [
        (r#"{"case": "seed 7\ndrop"}"#, "line 2"),
        (r#"{"seed": "1", "settings": ["workres=3"]}"#, "did you mean \"workers\"?"),
        (r#"{"seed": "1", "settings": ["topology.round_trip_times=Cargo.toml"]}"#, "unknown setting"),
        (r#"{"seed": "1", "settings": ["workers=0"]}"#, "workers is 0"),
        (r#"{"case": "seed 1\ncrash n99 at 1s"}"#, "n99"),
        (r#"{}"#, "either a case or a seed"),
        ("crash everything", "expected a change of the run as JSON"),
    ] {
        let (status, answer) = lab.run(change);
        assert!(status == 400 && answer.contains(expected), "{change}: {status} {answer}");
    }
}

#[test]
fn a_web_site_cannot_reach_the_lab_under_its_own_name() {
    let lab = Lab::of("models/scenarios/zoo/lock_no_fencing.toml");
    let (status, answer) = lab.ask("GET /lock_no_fencing/", "attacker.example", "");
    assert!(status == 400 && answer.contains("answers only to"), "{status} {answer}");
}

#[test]
fn only_the_pages_of_the_lab_can_start_runs() {
    let lab = Lab::of("models/scenarios/zoo/lock_no_fencing.toml");
    let own = format!("http://{}", lab.host());
    for (origin, expected) in
        [(&*own, 200), ("https://example.org", 400), ("http://127.0.0.1:1", 400), ("null", 400)]
    {
        let headers = format!("{}\r\nOrigin: {origin}", lab.host());
        assert_eq!(
            lab.ask("POST /lock_no_fencing/run", &headers, r#"{"seed": "1"}"#).0,
            expected,
            "{origin}"
        );
    }
}

#[test]
fn a_known_bug_is_an_exercise_that_does_not_tell_its_name() {
    let lab = Lab::of("models/scenarios/zoo/lock_no_fencing.toml");
    let (status, page) = lab.ask("GET /bug-1/", &lab.host(), "");
    assert_eq!(status, 200, "{page}");
    assert!(page.contains("Bug 1: find the broken rule") && page.contains(r#""holds":false"#));
    assert!(!page.contains(r#"{"name":"mistake""#), "the parameter would tell");
    let (status, answer) = lab.ask("GET /bug-1000/", &lab.host(), "");
    assert!(status == 400 && answer.contains("no page /bug-1000/"), "{status} {answer}");
}

#[test]
fn a_lab_of_all_scenarios_has_the_lessons_with_their_figures_and_runs() {
    let lab = Lab::with(&[]);
    let get = |path: &str| lab.ask(&format!("GET {path}"), &lab.host(), "");
    let (_, front) = get("/");
    assert!(front.contains("href=\"cache.html\"") && front.contains("href=\"cache_stale/\""), "{front}");
    let (_, lesson) = get("/cache.html");
    assert!(lesson.contains("<iframe src=\"cache_stale/\"") && lesson.contains("href=\"bug-"), "{lesson}");
    let figure =
        lesson.split("<img src=\"").nth(1).and_then(|rest| rest.split('"').next()).expect("a figure");
    assert!(get(&format!("/{figure}")).1.contains("<svg"));
    for missing in ["/cache_stale/nothing.svg", "/../Cargo.toml"] {
        assert_eq!(get(missing).0, 400, "{missing}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_name_of_a_lesson_or_its_subject_opens_it() {
    for (name, file) in
        [("paxos", "paxos.html"), ("cap", "stores.html"), ("two-phase-commit", "two_phase_commit.html")]
    {
        let lab = Lab::with(&[name]);
        assert!(lab.address.trim_end().ends_with(&format!("/{file}")), "{}", lab.address);
        assert!(lab.ask(&format!("GET /{file}"), &lab.host(), "").1.contains("<iframe"));
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_lab_serves_the_manual_and_all_that_it_links() {
    let lab = Lab::with(&[]);
    let get = |path: &str| lab.ask(&format!("GET /{path}"), &lab.host(), "");
    assert!(get("raft.html").1.contains("href=\"guide-course.html\""));
    let docs = std::fs::read_dir(netsplit_tests::root().join("docs")).expect("the manual");
    for name in docs.flatten().map(|entry| entry.file_name().display().to_string()) {
        let Some(name) = name.strip_suffix(".md").filter(|name| *name != "SUMMARY") else { continue };
        let file = format!("guide-{name}.html");
        let (status, page) = get(&file);
        assert_eq!(status, 200, "{file}");

        let targets =
            page.split(" href=\"").chain(page.split(" src=\"")).filter_map(|rest| rest.split('"').next());
        for target in targets.filter(|target| !target.contains([':', '<'])) {
            let (path, anchor) = target.split_once('#').unwrap_or((target, ""));
            let (status, linked) = get(if path.is_empty() { &file } else { path });
            assert!(
                status == 200 && (anchor.is_empty() || linked.contains(&format!("id=\"{anchor}\""))),
                "{file}: {target}"
            );
        }
    }
}

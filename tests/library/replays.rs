//! The loop of debugging in a Rust test: the replay line, its trace, a debugger, and a change of the code.
//!
//! Each test starts this program again, for a subject that is ignored otherwise. `CHANGE` stands for an edit of its code.

use netsplit::{nemesis, prelude::*};
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

#[derive(Clone, Debug, Hash)]
enum Message {
    Add(u64),
    Added,
}

/// Adds a request again if it is repeated.
#[derive(Clone, Debug, Default, Hash)]
struct Counter {
    added: Vec<u64>,
}

fn is_changed(change: &str) -> bool {
    std::env::var("CHANGE").is_ok_and(|it| it == change)
}

const LINE_IN_COUNTER_ADDS: u32 = line!() + 4;

#[inline(never)]
fn counter_adds(request: u64) {
    println!("ADDS {request}");
}

impl Process for Counter {
    type Message = Message;
    type Timer = ();
    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Add(request) = message else { return };
        counter_adds(request);
        while is_changed("hang") && self.added.contains(&request) {
            std::thread::park();
        }
        if !(is_changed("fix") && self.added.contains(&request)) {
            self.added.push(request);
        }
        ctx.note("added");
        ctx.send(from, Message::Added);
    }
}

#[derive(Clone, Debug, Hash)]
struct Caller {
    counter: NodeId,
    request: u64,
    last: u64,
}

impl Process for Caller {
    type Message = Message;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        eprintln!("STARTS");
        self.on_timer((), ctx);
    }
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        if self.request <= self.last {
            ctx.send(self.counter, Message::Add(self.request));
            ctx.set_timer((), milliseconds(if is_changed("timeout") { 70 } else { 50 }));
        }
    }
    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Context<Self>) {
        self.request += 1;
    }
}

fn sweep(requests: u64) -> netsplit::check::Sweep<'static> {
    let cluster = move |seed| {
        let mut sim = Simulation::new(seed);
        let counter = sim.add("counter", Counter::default()).id();
        sim.add_client_running("caller", Caller { counter, request: 1, last: requests });
        sim
    };
    netsplit::check(cluster).search_states(0)
}

fn once(counter: &Counter) -> Result<(), String> {
    match counter.added.windows(2).find(|pair| pair[0] == pair[1]) {
        Some(pair) => Err(format!("request {} was added twice", pair[0])),
        None => Ok(()),
    }
}

macro_rules! subjects {
    ($($name:ident)*) => {$(
        #[test]
        #[ignore = "another test runs it"]
        fn $name() {
            sweep(3).faults(nemesis::all()).always_of_each("each request is added once", once).run();
        }
    )*};
}

// Each has its own record of the reported run.
subjects!(subject changed_subject hanging_subject);

#[test]
#[ignore = "another test runs it"]
fn spawning_subject() {
    std::thread::Builder::new().name("worker".into()).spawn(subject).unwrap().join().unwrap();
}

/// Fails late, whatever the faults are.
#[test]
#[ignore = "another test runs it"]
fn long_subject() {
    sweep(150)
        .seeds(0..1)
        .shrink_runs(0)
        .always_of_each("it is short", |it: &Counter| it.added.len() < 140)
        .run();
}

/// Violates one check before another.
#[test]
#[ignore = "another test runs it"]
fn subject_with_two_checks() {
    let third = |counter: &Counter| counter.added.len() < 3;
    sweep(3)
        .seeds(0..1)
        .always_of_each("first", |it: &Counter| it.added.len() < 2)
        .always_of_each("it's; second", third)
        .run();
}

/// Shrinks so slowly that it prints its progress.
#[test]
#[ignore = "another test runs it"]
fn slow_subject() {
    let slow = |counter: &Counter| {
        #[allow(clippy::disallowed_methods, reason = "it stands for a large system")]
        once(counter).inspect_err(|_| std::thread::sleep(std::time::Duration::from_millis(400)))
    };
    sweep(30).faults(nemesis::all()).threads(1).always_of_each("each request is added once", slow).run();
}

#[test]
#[ignore = "another test runs it"]
fn subject_with_a_short_timeout() {
    use netsplit::service::{Async, Request};

    #[derive(Clone, Debug, Hash)]
    struct Ping;
    impl Request for Ping {
        type Response = ();
    }

    netsplit::check(|seed| {
        let mut sim: Simulation = Simulation::new(seed);
        sim.set_delay(milliseconds(100));
        let server = sim.add("server", Async::new(|node| node.server(async |Ping| ()))).id();
        let caller =
            Async::new(async move |node| _ = node.call(server, Ping).timeout(milliseconds(150)).await);
        sim.add_client_running("caller", caller);
        sim
    })
    .seeds(0..2)
    .run();
}

#[test]
fn a_test_that_serves_nobody_names_its_timer_first() {
    let (passes, output) = run("", "subject_with_a_short_timeout");
    let first = output.lines().find(|line| line.contains("netsplit: ")).unwrap_or_default();
    assert!(!passes && first.contains("of caller after 150ms, the first answer after 200ms"), "{output}");
}

/// Returns whether a shell line passes, and all that it prints, in order. `$TEST` is this program.
fn shell(line: &str) -> (bool, String) {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("exec 2>&1; {line}")]).env("TEST", std::env::current_exe().unwrap());
    let output = shell.env("RUST_BACKTRACE", "0").env_remove("NEXTEST").output().unwrap();
    (output.status.success(), String::from_utf8(output.stdout).unwrap())
}

fn run(variables: &str, subject: &str) -> (bool, String) {
    shell(&format!("{variables} \"$TEST\" --exact replays::{subject} --ignored --nocapture"))
}

/// Returns the report of a subject, and the variables of its replay line.
fn report(subject: &str) -> (String, String) {
    let (_, output) = run("", subject);
    let line = output.lines().rev().find_map(|line| line.strip_prefix("  replay  ")).expect(&output);
    let (variables, command) = line.split_once(" cargo test").unwrap();
    assert!(command.ends_with(&format!("replays::{subject} --include-ignored --nocapture")), "{line}");
    (output[output.rfind("panicked").unwrap()..].to_string(), variables.to_string())
}

fn rows(report: &str) -> Vec<&str> {
    report.lines().filter(|line| line.trim_start().starts_with('#') && line.contains('|')).collect()
}

/// Returns the numbers of the events that a trace has.
fn printed(output: &str) -> Vec<u64> {
    let lines = output.lines().filter(|line| !line.contains('|'));
    lines.filter_map(|line| line.trim_start().strip_prefix('#')?.split(' ').next()?.parse().ok()).collect()
}

#[test]
fn the_replay_line_runs_the_reported_run_once_and_tells_the_same_story() {
    let (report, variables) = report("subject");
    assert!(
        report.contains(" was added twice, at ")
            && report.contains("\n  `each request is added once` is violated\n")
    );

    let (passed, replay) = run(&variables, "subject");
    assert!(!passed && replay.matches("STARTS").count() == 1, "{replay}");
    assert!(!rows(&report).is_empty() && rows(&replay) == rows(&report), "{report}\n{replay}");
    assert!(
        !replay.contains("shrunk") && !replay.contains("differs") && replay.contains("NETSPLIT_SHRINK=1"),
        "{replay}"
    );

    let lines = Vec::from_iter(replay.lines().map(str::trim));
    let first = lines.iter().position(|line| *line == "ADDS 1").expect(&replay);
    assert!(lines[first - 1].ends_with("counter gets Add(1) from caller"), "{replay}");
    assert_eq!(lines[first + 1..first + 3], ["=> added: [] -> [1]", "\"added\""]);
}

#[test]
fn a_seed_runs_once_whether_it_fails_or_passes_and_shrinks_only_on_request() {
    let (report, _) = report("subject");
    let failing = report.split_once("  seed    ").unwrap().1.split(',').next().unwrap();
    for (change, passes) in [("none", false), ("fix", true)] {
        let (passed, output) = run(&format!("CHANGE={change} NETSPLIT_SEED={failing}"), "subject");
        let (dry, replay) = output.split_once("netsplit: a replay of seed").expect(&output);
        assert!(passed == passes && replay.matches("STARTS").count() == 1, "{output}");
        assert!(
            dry.matches("STARTS").count() <= dry.matches("a dry run without faults begins").count(),
            "{output}"
        );
    }

    let (passed, output) = run(&format!("NETSPLIT_SHRINK=1 NETSPLIT_SEED={failing}"), "subject");
    assert!(!passed && output.contains("shrunk to") && rows(&output) == rows(&report), "{output}");
    assert!(!output.contains("the lowest that fails"), "{output}");
}

#[test]
fn a_trace_is_short_unless_it_is_asked_for() {
    let trace = |choice: &str| run(&format!("NETSPLIT_SEED=0 NETSPLIT_TRACE='{choice}'"), "long_subject").1;
    let all = printed(&trace("all"));
    assert!(all.len() > 400 && all == Vec::from_iter(1..=all.len() as u64));

    let short = trace("");
    assert!(printed(&short) == all[..200] && short.contains("NETSPLIT_TRACE=201.. prints them"), "{short}");
    assert_eq!(printed(&trace("301..305")), all[300..305]);
    assert_eq!(printed(&trace("1s..1.1s")).len(), 7);
    let of_counter = trace("counter, ..50");
    assert!(of_counter.contains("counter gets") && !of_counter.contains("s  caller timer"), "{of_counter}");

    for (wrong, problem) in
        [("countre", "no node is called `countre`"), ("5..2", "ends before"), ("1x..", "not a duration")]
    {
        assert!(trace(wrong).contains(problem), "{wrong}");
    }

    let (_, variables) = report("long_subject");
    assert_eq!(printed(&run(&variables, "long_subject").1).last(), all.last(), "{variables}");
}

#[test]
fn a_replay_says_where_changed_code_first_differs() {
    let (_, variables) = report("changed_subject");
    let (_, output) = run(&format!("CHANGE=timeout {variables}"), "changed_subject");
    let (_, difference) = output.split_once(" is the first that is not as reported:\n").expect(&output);
    let lines = Vec::from_iter(difference.lines().map(str::trim).take(2));
    assert_eq!(lines, ["was  0.05s  caller timer fires", "now  0.07s  caller timer fires"], "{output}");

    // The fix changes only a state.
    let (passed, output) = run(&format!("CHANGE=fix {variables}"), "changed_subject");
    assert!(
        passed && !output.contains("not as reported") && output.contains("violates no check"),
        "{output}"
    );
}

#[test]
fn a_replay_goes_on_to_the_check_that_it_names() {
    for (check, violated) in [("", "`first`"), ("check it'\\''s, second; ", "`it's; second`")] {
        let (_, output) = run(&format!("NETSPLIT_CASE='{check}seed 0'"), "subject_with_two_checks");
        assert!(output.contains(&format!("{violated} is violated")), "{output}");
    }
}

/// Runs a subject with captured output, and kills it at its first replay line. Returns the variables of that line.
fn interrupted(change: &str, subject: &str) -> String {
    let mut test = Command::new(std::env::current_exe().unwrap());
    test.args(["--exact", &format!("replays::{subject}"), "--ignored"])
        .stdout(Stdio::null())
        .stderr(Stdio::piped());
    let mut child = test.env("CHANGE", change).env_remove("NEXTEST").spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    let line = lines.find(|line| line.starts_with("  replay  ")).expect("a line that is not captured");
    child.kill().unwrap();
    child.wait().unwrap();
    line["  replay  ".len()..].split_once(" cargo test").unwrap().0.to_string()
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_handler_that_hangs_gets_a_line_that_leads_to_it() {
    let (passed, output) = run(&interrupted("hang", "hanging_subject"), "hanging_subject");
    assert!(!passed && output.contains("was added twice"), "{output}");
}

#[test]
fn edits_without_effect_are_not_reported_and_a_long_case_is_in_the_log() {
    let pauses = String::from_iter((0..1_000).map(|it| format!("; pause n0 at {it}.001s until {it}.002s")));
    let case = format!("seed 0; drop n1>n0#2 (Other); delay n1>n0#3 (Add) 1ms{pauses}");
    let (_, report) = run(&format!("NETSPLIT_SHRINK=1 NETSPLIT_CASE='{case}'"), "long_subject");
    let logged = report.lines().find(|line| line.starts_with("seed 0; ")).expect(&report);
    assert!(report.contains(".case ") && logged.contains("#3 (Add)") && !logged.contains("#2"), "{report}");

    let (_, replay) = run(&format!("NETSPLIT_CASE='{logged}'"), "long_subject");
    assert!(!rows(&report).is_empty() && rows(&replay) == rows(&report), "{report}\n{replay}");
}

#[test]
fn the_line_names_its_target_and_no_thread_that_the_test_has_spawned() {
    let line = |arguments: &str| {
        let (_, output) = shell(&format!("\"$TEST\" --ignored {arguments}"));
        assert!(output.contains("/netsplit-tests-test-library-"), "{output}");
        output.lines().rfind(|line| line.starts_with("  replay  ")).expect(&output).to_string()
    };
    let plain = line("replays::long_subject");
    assert!(
        plain.contains(" -p netsplit-tests --test library ")
            && plain.contains("--exact replays::long_subject")
    );

    assert!(
        line("replays::spawning_subject")
            .contains(" -- --include-ignored --nocapture # add --exact and the name")
    );
    assert!(line("--exact replays::spawning_subject").contains(" -- --exact replays::spawning_subject "));
}

#[test]
fn the_page_of_a_failure_outlasts_an_archive_of_nextest() {
    let archive = format!("{}/nextest-archive-{}", env!("CARGO_TARGET_TMPDIR"), std::process::id());
    let tests = format!("{archive}/target/release/deps");
    std::fs::create_dir_all(&tests).unwrap();
    let test = format!("NEXTEST=1 '{tests}'/library-* --exact replays::subject --ignored");
    let (_, output) = shell(&format!("ln \"$TEST\" '{tests}' && {test}"));
    std::fs::remove_dir_all(&archive).unwrap();

    let page = output.split_whitespace().find(|word| word.ends_with(".html")).expect(&output);
    assert!(std::path::Path::new(page.trim_start_matches("file://")).is_file(), "{output}");
}

#[test]
fn an_empty_variable_is_unset() {
    let (passed, output) = run("CHANGE=fix NETSPLIT_SEED= NETSPLIT_CASE=' ' NETSPLIT_PART=", "subject");
    assert!(passed && output.contains("passed under 100 seeds"), "{output}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn shrinking_prints_its_best_case_before_it_is_interrupted() {
    let (passed, output) = run(&interrupted("none", "slow_subject"), "slow_subject");
    assert!(!passed && output.contains("was added twice"), "{output}");
}

/// The commands are those of `docs/replay.md`.
#[test]
#[cfg(target_os = "linux")]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn gdb_stops_just_before_the_handler_of_an_event() {
    if Command::new("gdb").arg("--version").output().is_err() {
        return netsplit_tests::skip::announce_outside_ci("gdb is missing");
    }
    let (report, variables) = report("subject");
    let adds = Vec::from_iter(rows(&report).into_iter().filter(|row| row.contains("counter gets Add(")));

    // With only line tables, gdb does not know the name. Without debug information, it knows no lines.
    let breakpoints = format!("-ex 'rbreak counter_adds' -ex 'break replays.rs:{LINE_IN_COUNTER_ADDS}'");
    let commands = format!("-ex run -ex 'echo STOPPED\\n' {breakpoints} -ex continue -ex 'bt 1'");

    // A smaller number steps back.
    for (handled, row) in adds.iter().enumerate().rev() {
        let number = row.trim_start().split(' ').next().unwrap().trim_start_matches('#');
        let test = "\"$TEST\" --exact replays::subject --ignored --nocapture";
        let (_, output) =
            shell(&format!("{variables} NETSPLIT_BREAK={number} gdb -nx -batch {commands} --args {test}"));

        let (before, after) = output.split_once("STOPPED").expect(&output);
        assert_eq!(printed(before).last(), number.parse().ok().as_ref(), "{output}");
        assert_eq!(
            (before.matches("ADDS").count(), after.matches("\nADDS").count()),
            (handled, 0),
            "{output}"
        );
        assert!(
            printed(after) == [0]
                && after.lines().any(|it| it.starts_with("#0") && it.contains("counter_adds")),
            "{output}"
        );
    }
}

#[test]
fn a_variable_without_effect_gets_a_warning() {
    for (variables, warning) in [
        ("NETSPLIT_CASE='sweep 2; seed 0'", "this sweep does not run"),
        ("NETSPLIT_CASE='seed 0' NETSPLIT_SEED=1", "NETSPLIT_SEED has no effect"),
        ("NETSPLIT_BREAK=3", "NETSPLIT_BREAK has no effect without"),
        ("NETSPLIT_CASE='seed 0' NETSPLIT_BREAK=9999", "NETSPLIT_BREAK=9999 has no effect"),
        ("NETSPLIT_CASE='seed 0' NETSPLIT_SHRINK=0", "the rest of the sweep has not run"),
    ] {
        let (_, output) = run(variables, "subject");
        assert!(output.contains(warning), "{variables}\n{output}");
    }
}

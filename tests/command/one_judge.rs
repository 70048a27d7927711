//! A model whose two eventual properties never hold at the same moment. Every way to judge a run must call it a violation.
//!
//! This test is a program of its own: called with the arguments of `netsplit`, it is the command line for the model.

mod support;

use netsplit::check::{Property, Way};
use netsplit::internal::experiment::Trial;
use netsplit::prelude::*;
use netsplit_command::Models;
use netsplit_command::model::{Model, Setup};
use netsplit_scenario::internal::failure::Counterexample;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::runner::{Observe, Runner};
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use support::{Capture, Output, empty_directory};

/// With a scenario of this name, the model is not deterministic.
const FICKLE: &str = "fickle.toml";
/// With a scenario of this name, a node violates a check before it gets stuck.
const DOOMED: &str = "doomed.toml";

/// The working directory of all commands. The tests run in turn, and the later ones use `blink.toml` of the earlier.
static DIRECTORY: LazyLock<PathBuf> = LazyLock::new(|| empty_directory("blink"));

/// Changes between on and off.
#[derive(Clone, Debug, Hash, Default)]
struct Blinker {
    on: bool,
    is_stuck: bool,
}

impl Process for Blinker {
    type Message = ();
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), milliseconds(10));
    }

    fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}

    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        if self.is_stuck {
            eprintln!("a handler is stuck");
            loop {
                std::thread::park();
            }
        }
        self.on = !self.on;
        self.on_start(ctx);
    }
}

netsplit_command::parameters! {
    /// The parameters of [`Blink`].
    pub struct Parameters {
        /// how many nodes blink
        nodes: usize = 1,
        /// the seed under which a handler never returns
        stuck_seed: u64 = 1_000_000,
    }
}

#[derive(Clone, Copy)]
struct Blink;

impl Model for Blink {
    type Message = ();
    type Parameters = Parameters;
    const NAME: &'static str = "blink";
    const ABOUT: &'static str = "nodes that are on and off in turn";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<()>, String> {
        let mut sim = setup.simulation(seed);
        sim.add_group("node", parameters.nodes, |_, _| Blinker {
            on: false,
            is_stuck: seed == parameters.stuck_seed,
        });
        Ok(sim)
    }

    fn properties(&self) -> Vec<Property<'static>> {
        if std::env::args().any(|word| word.ends_with(FICKLE)) {
            static WAS_ASKED: AtomicBool = AtomicBool::new(false);
            return vec![Property::always("it was asked before", |_| WAS_ASKED.swap(true, Relaxed))];
        }
        if std::env::args().any(|word| word.ends_with(DOOMED)) {
            return vec![Property::always_of_each("it will go on", |node: &Blinker| !node.is_stuck)];
        }
        vec![
            Property::eventually_after_heal("it is on", |world| world.each::<Blinker>().all(|node| node.on)),
            Property::eventually_after_heal("it is off", |world| {
                world.each::<Blinker>().all(|node| !node.on)
            }),
        ]
    }
}

fn main() -> ExitCode {
    let is_command = |word: &String| ["run", "sweep", "shrink", "replay", "explain"].contains(&word.as_str());
    if std::env::args().nth(1).as_ref().is_some_and(is_command) {
        return netsplit_command::main(Models::default().with(Blink));
    }

    // Nextest asks for the tests of a program, and then for those that are ignored.
    let has = |flag| std::env::args().any(|argument| argument == flag);
    if has("--ignored") {
        return ExitCode::SUCCESS;
    }
    if has("--list") {
        println!("one_judge: test");
        return ExitCode::SUCCESS;
    }

    the_library_calls_it_a_violation();
    the_commands_call_it_a_violation();
    a_violation_that_does_not_repeat_loses_no_results();
    a_handler_that_never_returns_loses_no_results();
    a_time_limit_keeps_the_violation_of_a_stuck_seed_and_names_its_row();
    a_time_limit_includes_the_run_that_fits_the_nemesis();
    a_signal_in_a_stuck_run_leaves_the_best_result();
    a_finding_of_the_search_replays_without_having_run_again();
    println!("test result: ok. 8 passed; 0 failed");
    ExitCode::SUCCESS
}

fn the_library_calls_it_a_violation() {
    let blink =
        |seed| Blink.simulation(&Parameters::default(), &Setup::default(), seed).expect("it is in range");
    let check = netsplit::check(blink).seeds(0..3).duration(seconds(1)).within(seconds(5));
    let violation =
        check.properties(Blink.properties()).report().violation.expect("they never hold together");
    assert_eq!(violation.seed, 0);
    assert!(violation.how.contains("together"), "{}", violation.how);
}

fn the_commands_call_it_a_violation() {
    let folder = &*DIRECTORY;
    let scenario = folder.join("blink.toml");
    std::fs::write(&scenario, "model = \"blink\"\nduration = \"1s\"\n").expect("a file");
    let (scenario, out) = (scenario.display().to_string(), folder.display().to_string());
    expect_violation(&netsplit(&["run", &scenario, "--out", &out]));
    expect_violation(&netsplit(&["sweep", &scenario, "--seeds", "0..3", "--out", &out]));
    let saved = failure_file(folder).display().to_string();
    for (command, status) in [("replay", 0), ("shrink", 0)] {
        netsplit(&[command, &saved]).assert_code(status);
    }
}

fn a_violation_that_does_not_repeat_loses_no_results() {
    std::fs::copy(DIRECTORY.join("blink.toml"), DIRECTORY.join(FICKLE)).expect("a file");
    let output = netsplit(&["sweep", FICKLE, "--seeds", "0..3", "--search-states", "0", "--out", "fickle"]);
    expect_violation(&output);
    let summary = std::fs::read_to_string(DIRECTORY.join("fickle/summary.json")).expect("a summary");
    assert!(summary.contains("not deterministic") && summary.contains("\"failure_file\": null"), "{summary}");
}

fn a_handler_that_never_returns_loses_no_results() {
    let sweep = ["sweep", "blink.toml", "--seeds", "0..9", "--set", "stuck_seed=2"];
    let output = netsplit(&[&sweep[..], &["--time", "2s", "--set", "checks=[]"]].concat());
    output.assert_code(3);
    assert!(output.stdout.contains("seed 2 did not end"), "{output:?}");

    if cfg!(unix) {
        let output = interrupt_after("first failure", &sweep);
        let said = &output.assert_code(130).stdout;
        assert!(said.contains("in 2 of 2 seeds") && said.contains("--seed 0"), "{said}");
    }
}

fn a_time_limit_keeps_the_violation_of_a_stuck_seed_and_names_its_row() {
    std::fs::copy(DIRECTORY.join("blink.toml"), DIRECTORY.join(DOOMED)).expect("a file");

    let output = netsplit(&words("sweep doomed.toml --vary stuck_seed=1000000,0 --time 1ms --jobs 1"));
    expect(
        &output,
        1,
        &[
            "violated  always: it will go on (found under seed 0)",
            "incomplete: seed 0 with stuck_seed=0 did not end",
        ],
    );
}

fn a_time_limit_includes_the_run_that_fits_the_nemesis() {
    let sweep = "sweep blink.toml --set stuck_seed=0 --set nemesis.kinds=['all'] --time 1ms";
    expect(&netsplit(&words(sweep)), 3, &["--time ran out before the first seed"]);
}

fn a_signal_in_a_stuck_run_leaves_the_best_result() {
    let violated = ["`it will go on` is violated", "run doomed.toml --seed 0"];
    let found = ["it will go on (found under seed 0)", "run doomed.toml --seed 0"];
    let cases = [
        ("run blink.toml --seed 0", ["interrupted: seed 0 has not ended", "blink.toml --seed 0"]),
        ("run doomed.toml --seed 0", violated),
        ("explain doomed.toml --seed 0", violated),
        ("sweep doomed.toml --fail-fast --set nemesis.kinds=['pauses']", found),
        ("sweep blink.toml --time 1h", ["seeds from 0,", "interrupted: finished 0 seeds"]),
    ];
    for (line, parts) in cases.into_iter().filter(|_| cfg!(unix)) {
        let line = format!("{line} --set stuck_seed=0 --jobs 1");
        expect(&interrupt_after("a handler is stuck", &words(&line)), 130, &parts);
    }
}

fn a_finding_of_the_search_replays_without_having_run_again() {
    let scenario = Scenario::read(&DIRECTORY.join("blink.toml"), &[]).expect("a scenario");
    let runner = Runner::new(&Models::default().with(Blink), scenario).expect("it fits");
    let run = runner.run(&Trial::of(0), &Observe::METRICS).expect("a run");
    let found =
        |way| Counterexample::new(&runner, way, run.case(0), run.violated().expect("it fails").clone());

    let mut walk = found(Way::Walk);
    assert_eq!([walk.rescue(&runner), walk.rescue(&runner)], [true, false]);
    assert!(!found(Way::Seed).rescue(&runner));

    let file = serde_json::to_string(&walk.file(&runner).expect("no secrets")).expect("JSON");
    std::fs::write(DIRECTORY.join("rescued.json"), file).expect("a file");
    expect(&netsplit(&["replay", "rescued.json"]), 0, &["reproduced, with another digest"]);
}

/// Sends SIGTERM after a line of stderr that contains `part`. The output has the rest of stderr.
fn interrupt_after(part: &str, arguments: &[&str]) -> Output {
    let mut child = command(arguments).spawn_piped();
    let mut lines = BufReader::new(child.stderr.take().expect("a pipe")).lines().map_while(Result::ok);
    assert!(lines.any(|line| line.contains(part)), "{arguments:?}");

    Command::new("sh").args(["-c", &format!("kill {}", child.id())]).status().expect("a shell");
    let output = Output::wait(child);
    Output { stderr: Vec::from_iter(lines).join("\n"), ..output }
}

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

#[track_caller]
fn expect(output: &Output, status: i32, parts: &[&str]) {
    let said = output.assert_code(status).text();
    assert!(parts.iter().all(|part| said.contains(part)), "expected {parts:?} in\n{said}");
}

/// Returns the command that starts this program, which has the model, in place of the binary.
fn command(arguments: &[&str]) -> Command {
    let mut command = Command::new(std::env::current_exe().expect("the path of this program"));
    command.args(arguments).current_dir(&*DIRECTORY);
    command
}

fn netsplit(arguments: &[&str]) -> Output {
    command(arguments).capture()
}

fn expect_violation(output: &Output) {
    let said = &output.assert_code(1).stdout;
    assert!(said.contains("violated"), "{said}");
}

fn failure_file(folder: &Path) -> PathBuf {
    let mut files = std::fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").path());
    files.find(|path| path.to_string_lossy().contains("seed")).expect("a failure file")
}

//! The command that replays a failure, and the environment variables that it sets.

use crate::check::experiment::Trial;
use crate::check::harness::{self, is_test};
use crate::check::shrink::Case;
use std::cell::RefCell;
use std::ops::Range;
use std::{env, fs};

// Environment: `NETSPLIT_SEED=N` makes `check()` run only this seed, and print its whole trace.
const SEED: &str = "NETSPLIT_SEED";
// Environment: `NETSPLIT_PLAN` passes the faults that proptest has found to that run. The replay line of a failure sets it.
const PLAN: &str = "NETSPLIT_PLAN";
// Environment: `NETSPLIT_CASE` makes `check()` run only a case that its search has found, or the one in a file. The replay line of such a failure sets it.
pub(super) const CASE: &str = "NETSPLIT_CASE";

/// A longer case goes into a file.
const MAX_INLINE: usize = 1_000;

/// The run that the environment asks for, in place of a sweep.
pub(super) enum Replay {
    Seed(u64),
    Case(Case),
    /// A case of another sweep of this test.
    OtherSweep,
}

impl Replay {
    /// `sweep` is the place of the sweep in its test.
    #[track_caller]
    pub(super) fn of_environment(sweep: u64) -> Option<Replay> {
        let Ok(mut text) = env::var(CASE) else { return seed().map(Replay::Seed) };
        if text.ends_with(".case") {
            text = fs::read_to_string(&text).unwrap_or_else(|error| panic!("{CASE}={text}: {error}"));
        }

        let numbered = text.strip_prefix("sweep ").and_then(|rest| rest.split_once(';'));
        let (number, case) = numbered.unwrap_or(("1", &text));
        let number: u64 =
            number.trim().parse().unwrap_or_else(|_| panic!("{CASE}: expected a number after `sweep`"));
        let case = case
            .replace(';', "\n")
            .parse::<Case>()
            .unwrap_or_else(|error| panic!("{CASE}: {}", error.problem));
        Some(if number == sweep || is_generated() { Replay::Case(case) } else { Replay::OtherSweep })
    }
}

/// Returns whether the environment asks for a replay.
pub(super) fn is_requested() -> bool {
    [SEED, CASE].iter().any(|name| env::var_os(name).is_some())
}

/// Returns the value of the variable that replays a case.
fn case_value(case: &Case, sweep: u64) -> String {
    // The kinds of messages are only comments, and may contain any character.
    let mut case = case.clone();
    case.edits.iter_mut().for_each(|edit| edit.kind = None);
    let sweep = if sweep > 1 && !is_generated() { format!("sweep {sweep}; ") } else { String::new() };
    let text = sweep + &case.to_string().trim_end().replace('\n', "; ");
    if text.len() <= MAX_INLINE {
        return text;
    }

    let path =
        harness::directory().join(format!("{:032x}.case", crate::base::fingerprint::fingerprint(&text)));
    let written = fs::create_dir_all(harness::directory()).and_then(|()| fs::write(&path, &text));
    written.map_or(text, |()| path.display().to_string().replace('\'', r"'\''"))
}

/// The values that the proptest strategies have generated on this thread. The seed does not determine them.
#[derive(Default)]
struct Generated {
    /// The faults of the latest plan, on one line.
    plan: Option<String>,
    has_workload: bool,
}

thread_local! {
    static GENERATED: RefCell<Generated> = RefCell::default();
}

/// Returns the seed to replay, if there is one.
#[track_caller]
fn seed() -> Option<u64> {
    let text = env::var(SEED).ok()?;
    let seed = text.parse().ok().filter(|seed| *seed < u64::MAX);
    assert!(seed.is_some(), "{SEED}={text}: expected a number below 2^64 - 1");
    seed
}

/// Replaces a single seed, which proptest may have generated, by the seed to replay.
pub(crate) fn seeds(seeds: Range<u64>) -> Range<u64> {
    let is_single = seeds.end.checked_sub(seeds.start) == Some(1);
    seed().filter(|_| is_single).map_or(seeds, |seed| seed..seed + 1)
}

/// Notes a plan that proptest has generated, after replacing it by the plan to replay.
#[cfg(feature = "proptest")]
pub(crate) fn generated_plan(mut plan: crate::fault::FaultPlan) -> crate::fault::FaultPlan {
    use crate::check::shrink::Spell;
    if let Ok(text) = env::var(PLAN) {
        let case = format!("seed 0\n{}", text.replace(';', "\n")).parse::<Case>();
        plan = case.unwrap_or_else(|error| panic!("{PLAN}: {}", error.problem)).plan();
    }
    let faults: Vec<String> = Spell::of(&plan).iter().map(Spell::to_string).collect();
    GENERATED.with_borrow_mut(|generated| generated.plan = Some(faults.join("; ")));
    plan
}

/// Notes that proptest has generated a workload.
#[cfg(feature = "proptest")]
pub(crate) fn generated<T>(workload: T) -> T {
    GENERATED.with_borrow_mut(|generated| generated.has_workload = true);
    workload
}

/// Returns whether proptest has generated a plan or a workload for the current test.
pub(crate) fn is_generated() -> bool {
    GENERATED.with_borrow(|generated| generated.plan.is_some() || generated.has_workload)
}

/// Returns how to replay a run of the current test. `sweep` is the place of the sweep in it.
pub(crate) fn line(trial: &Trial<'_>, sweep: u64) -> String {
    let (plan, has_workload) =
        GENERATED.with_borrow(|generated| (generated.plan.clone(), generated.has_workload));
    if has_workload && is_test() {
        return format!("{} # if proptest has saved the workload in its regression file", command());
    }

    let variables = match (trial.as_case(), plan) {
        (Some(case), _) => format!("{CASE}='{}'", case_value(case, sweep)),
        (None, Some(plan)) => format!("{SEED}={} {PLAN}='{plan}'", trial.seed),
        (None, None) => format!("{SEED}={}", trial.seed),
    };
    if is_test() {
        format!("{variables} {}", command())
    } else {
        format!("run this program with {variables}")
    }
}

/// Returns the command that runs the current test, from any directory of its workspace.
pub(crate) fn command() -> String {
    let test = harness::test().unwrap_or_else(|| "NAME_OF_THIS_TEST".to_string());
    let package = env::var("CARGO_PKG_NAME").map(|name| format!(" -p {name}")).unwrap_or_default();
    let has = |flag: &str| env::args_os().any(|argument| argument == flag);
    let ignored = if has("--ignored") || has("--include-ignored") { " --include-ignored" } else { "" };
    let runner = if env::var_os("NEXTEST").is_some() { "nextest run" } else { "test" };
    format!("cargo {runner}{package} -- --exact {test}{ignored}")
}

//! The command that replays a failure, and the environment variables that it sets.

use super::page::is_test;
use super::regressions;
use std::cell::RefCell;
use std::env;
use std::ops::Range;

// Environment: `NETSPLIT_SEED=N` makes `check()` run only this seed, and print its whole trace.
const SEED: &str = "NETSPLIT_SEED";
// Environment: `NETSPLIT_PLAN` passes the faults that proptest has found to that run. The replay line of a failure sets it.
const PLAN: &str = "NETSPLIT_PLAN";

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
pub(super) fn seed() -> Option<u64> {
    let text = env::var(SEED).ok()?;
    let seed = text.parse().ok().filter(|seed| *seed < u64::MAX);
    assert!(seed.is_some(), "{SEED}={text}: expected a number below 2^64 - 1");
    seed
}

/// Replaces a single seed, which proptest may have generated, by the seed to replay.
pub(super) fn seeds(seeds: Range<u64>) -> Range<u64> {
    let is_single = seeds.end.checked_sub(seeds.start) == Some(1);
    seed().filter(|_| is_single).map_or(seeds, |seed| seed..seed + 1)
}

/// Notes a plan that proptest has generated, after replacing it by the plan to replay.
#[cfg(feature = "proptest")]
pub(super) fn generated_plan(mut plan: crate::fault::FaultPlan) -> crate::fault::FaultPlan {
    use super::shrink::{Case, Spell};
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
pub(super) fn generated<T>(workload: T) -> T {
    GENERATED.with_borrow_mut(|generated| generated.has_workload = true);
    workload
}

/// Returns whether proptest has generated a plan or a workload for the current test.
pub(super) fn is_generated() -> bool {
    GENERATED.with_borrow(|generated| generated.plan.is_some() || generated.has_workload)
}

/// Returns how to replay a failure of the current test. `seed` is `None` if a search found it.
pub(super) fn line(seed: Option<u64>) -> String {
    let (plan, has_workload) =
        GENERATED.with_borrow(|generated| (generated.plan.clone(), generated.has_workload));
    if has_workload && is_test() {
        return format!("{} # if proptest has saved the workload in its regression file", command());
    }
    let (seed, plan) =
        (seed.map(|seed| format!("{SEED}={seed}")), plan.map(|plan| format!("{PLAN}='{plan}'")));
    let variables = seed.into_iter().chain(plan).collect::<Vec<_>>().join(" ");
    match (is_test(), variables.is_empty()) {
        (true, true) => command(),
        (true, false) => format!("{variables} {}", command()),
        (false, true) => "run this program again".to_string(),
        (false, false) => format!("run this program with {variables}"),
    }
}

/// Returns the command that runs the current test, from any directory of its workspace.
fn command() -> String {
    let test = regressions::test().unwrap_or_else(|| "NAME_OF_THIS_TEST".to_string());
    let package = env::var("CARGO_PKG_NAME").map(|name| format!(" -p {name}")).unwrap_or_default();
    let has = |flag: &str| env::args_os().any(|argument| argument == flag);
    let ignored = if has("--ignored") || has("--include-ignored") { " --include-ignored" } else { "" };
    let runner = if env::var_os("NEXTEST").is_some() { "nextest run" } else { "test" };
    format!("cargo {runner}{package} -- --exact {test}{ignored}")
}

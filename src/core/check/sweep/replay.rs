//! The command that replays a failure: how it is printed, and read from the environment.

use crate::base::fingerprint::fingerprint;
use crate::base::time::{Duration, format_span, parse_span};
use crate::check::harness::{self, is_test};
use crate::check::shrink::Case;
use crate::check::variables::{CASE, PLAN, SEED, is_single_run};
use std::cell::RefCell;
use std::ops::Range;
use std::{env, fmt, fs};

/// A longer case goes into a file.
const MAX_INLINE: usize = 1_000;

/// A single run of a sweep.
#[derive(Clone)]
pub(in crate::check) enum Replay {
    Seed(u64),
    Case(Box<Reported>),
}

/// The case of a report, with what its run needs of the sweep.
#[derive(Clone)]
pub(in crate::check) struct Reported {
    pub(super) case: Case,
    /// The place of the sweep in its test.
    pub(super) sweep: u64,
    /// The length of the first phase, which depends on a dry run for the nemesis, and on the plan.
    pub(super) duration: Option<Duration>,
    /// The violated check, if it is one of liveness or another one is violated before it.
    pub(super) check: Option<String>,
}

impl Replay {
    /// Returns the run that the environment asks for, in place of a sweep.
    #[track_caller]
    pub(super) fn of_environment() -> Option<Replay> {
        let Ok(mut text) = env::var(CASE) else { return seed().map(Replay::Seed) };
        if text.ends_with(".case") {
            text = fs::read_to_string(&text).unwrap_or_else(|error| panic!("{CASE}={text}: {error}"));
        }
        match Reported::parse(&text) {
            Ok(reported) => Some(Replay::Case(Box::new(reported))),
            Err(problem) => panic!("{CASE}: {problem}"),
        }
    }

    /// Returns how to replay it. `trace` is a further variable.
    pub(in crate::check) fn line(&self, trace: Option<String>) -> String {
        let (plan, has_workload) =
            GENERATED.with_borrow(|generated| (generated.plan.clone(), generated.has_workload));
        if has_workload && is_test() {
            return format!("{} # if proptest has saved the workload in its regression file", command());
        }

        let mut variables = vec![match (self, &plan) {
            (Replay::Case(reported), _) => format!("{CASE}='{}'", reported.value().replace('\'', r"'\''")),
            (Replay::Seed(seed), Some(plan)) => format!("{SEED}={seed} {PLAN}='{plan}'"),
            (Replay::Seed(seed), None) => format!("{SEED}={seed}"),
        }];
        variables.extend(trace);
        variables.extend(plan.map(|_| "PROPTEST_CASES=1 PROPTEST_MAX_SHRINK_ITERS=0".to_string()));

        // Without capture, events and the user's own lines appear in order, also if the run passes or hangs.
        match is_test() {
            true => format!("{} {} --nocapture", variables.join(" "), command()),
            false => format!("run this program with {}", variables.join(" ")),
        }
    }
}

impl Reported {
    fn parse(text: &str) -> Result<Reported, String> {
        let mut reported = Reported { case: Case::default(), sweep: 1, duration: None, check: None };
        let mut lines = Vec::new();
        for item in text.split([';', '\n']).map(str::trim) {
            match item.split_once(' ') {
                Some(("sweep", number)) => {
                    reported.sweep = number.parse().map_err(|_| "expected a number after `sweep`")?;
                }
                Some(("duration", span)) => {
                    reported.duration = Some(parse_span(span).map_err(|error| error.to_string())?);
                }
                Some(("check", name)) => reported.check = Some(name.to_string()),
                _ => lines.push(item),
            }
        }
        reported.case = lines.join("\n").parse::<Case>().map_err(|error| error.problem)?;
        Ok(reported)
    }

    /// Returns whether it belongs to the sweep at this place of the test.
    pub(super) fn is_of(&self, sweep: u64) -> bool {
        self.sweep == sweep || is_generated()
    }

    /// Returns the text, or the path of a file that has it.
    fn value(&self) -> String {
        let text = self.to_string();
        if text.len() <= MAX_INLINE {
            return text;
        }
        let path = harness::directory().join(format!("{:032x}.case", fingerprint(&text)));
        let written = fs::create_dir_all(harness::directory()).and_then(|()| fs::write(&path, &text));
        written.map_or(text, |()| path.display().to_string())
    }
}

impl fmt::Display for Reported {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.sweep > 1 && !is_generated() {
            write!(f, "sweep {}; ", self.sweep)?;
        }
        self.duration.iter().try_for_each(|duration| write!(f, "duration {}; ", format_span(*duration)))?;
        self.check.iter().try_for_each(|check| write!(f, "check {}; ", as_item(check)))?;

        // The kinds of messages are only comments, and may contain any character.
        let mut case = self.case.clone();
        case.edits.iter_mut().for_each(|edit| edit.kind = None);
        f.write_str(&case.to_string().trim_end().replace('\n', "; "))
    }
}

/// Returns the name of a check as a replay line has it.
pub(super) fn as_item(check: &str) -> String {
    check.replace([';', '\n'], ",").trim().to_string()
}

/// Returns `false` if the only run is that of a case, which says all that its nemesis would.
pub(in crate::check) fn needs_nemesis() -> bool {
    let is_complete = |replay| matches!(replay, Replay::Case(reported) if reported.duration.is_some());
    !is_single_run() || !Replay::of_environment().is_some_and(is_complete)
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

/// Returns the command that runs the current test, from any directory of its workspace.
pub(crate) fn command() -> String {
    let test = harness::test().unwrap_or_else(|| "NAME_OF_THIS_TEST".to_string());
    let package = env::var("CARGO_PKG_NAME").map(|name| format!(" -p {name}")).unwrap_or_default();
    let has = |flag: &str| env::args_os().any(|argument| argument == flag);
    let ignored = if has("--ignored") || has("--include-ignored") { " --include-ignored" } else { "" };
    let runner = if env::var_os("NEXTEST").is_some() { "nextest run" } else { "test" };
    format!("cargo {runner}{package} -- --exact {test}{ignored}")
}

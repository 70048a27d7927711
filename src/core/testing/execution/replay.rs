//! The command that replays a failure: how it is printed, and read from the environment.

use crate::base::fingerprint::fingerprint;
use crate::base::time::{Duration, parse_span};
use crate::replay::regressions::field;
use crate::replay::report::Document;
use crate::run::case::Case;
use crate::run::variables::{CASE, PLAN, SEED, is_single_run, value};
use crate::testing::harness::{self, Generated, Test, Variable, is_test};
use std::io::{IsTerminal, stderr};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::PoisonError;
use std::{env, fmt, fs};

/// A longer case goes into a file: Windows limits a variable to 32,767 characters.
const MAX_INLINE: usize = 30_000;
/// The same for lines of progress on a terminal, which come every second.
const MAX_IN_PROGRESS: usize = 1_000;

/// The run that the environment asks for, in place of a sweep.
pub(super) enum Requested {
    Replay(Replay),
    /// A kept failure. It has the names of nodes, so only its sweep can read it.
    Kept {
        origin: String,
        text: String,
    },
}

/// A single run of a sweep.
#[derive(Clone)]
pub(in crate::testing) enum Replay {
    Seed(u64),
    Case(Box<Reported>),
}

/// The case of a report, with what its run needs of the sweep.
#[derive(Clone)]
pub(in crate::testing) struct Reported {
    pub(super) case: Case,
    /// The place of the sweep in its test.
    pub(super) sweep: u64,
    /// The length of the first phase, which depends on a dry run for the nemesis, and on the plan.
    pub(super) duration: Option<Duration>,
    /// The violated check, if it is one of liveness or another one is violated before it.
    pub(super) check: Option<String>,
}

impl Requested {
    #[track_caller]
    pub(super) fn of_environment() -> Option<Requested> {
        let Some(mut text) = value(CASE) else { return Some(Requested::Replay(Replay::Seed(seed()?))) };

        let mut origin = CASE.to_string();
        if text.ends_with(".case") {
            origin = text;
            text = match fs::read_to_string(find_file(&origin)) {
                Ok(text) => text,
                Err(error) => panic!("{CASE}={origin}: {error}"),
            };
        }

        if field(&text, "property").is_some() {
            return Some(Requested::Kept { origin, text });
        }
        match Reported::parse(&text) {
            Ok(reported) => Some(Requested::Replay(Replay::Case(Box::new(reported)))),
            Err(problem) => panic!("{origin}: {problem}"),
        }
    }
}

/// Tests run in the directory of their package, while the user may have typed the path in that of the workspace.
fn find_file(path: &str) -> PathBuf {
    let current = env::current_dir().unwrap_or_default();
    current.ancestors().map(|base| base.join(path)).find(|it| it.exists()).unwrap_or(path.into())
}

impl Replay {
    /// Returns the end of a report, which says how to replay it. `trace` is a further variable.
    pub(in crate::testing) fn document(&self, trace: Option<Variable>) -> Document {
        let mut document = Document::default();
        let file = self.save_if_longer(MAX_INLINE);
        if let (Some(_), Replay::Case(reported)) = (&file, self) {
            document.prose(
                "  case    on another machine, save the next line as the file that the replay line names",
            );
            document.verbatim(reported.to_string());
        }
        document.command("  replay  ", self.line(file, trace));
        document
    }

    /// Like [`document`](Self::document), for a line of progress.
    pub(super) fn in_progress(&self) -> String {
        if !stderr().is_terminal() {
            return self.document(None).render(None);
        }
        format!("  replay  {}", self.line(self.save_if_longer(MAX_IN_PROGRESS), None))
    }

    /// Returns the path of a file with the case, if that is too long for a line.
    fn save_if_longer(&self, max: usize) -> Option<String> {
        let Replay::Case(reported) = self else { return None };
        let text = reported.to_string();
        if text.len() <= max {
            return None;
        }

        let path = harness::directory().join(format!("{:032x}.case", fingerprint(&text)));
        fs::create_dir_all(harness::directory()).and_then(|()| fs::write(&path, &text)).ok()?;
        Some(path.display().to_string())
    }

    fn line(&self, file: Option<String>, trace: Option<Variable>) -> String {
        let Generated { plan, has_workload } = with_generated(|generated| generated.clone());
        if has_workload && is_test() {
            let command = harness::command(&[]);
            return format!("{command} # if proptest has saved the workload in its regression file");
        }

        let mut variables = match (self, &plan) {
            (Replay::Case(reported), _) => vec![(CASE, file.unwrap_or_else(|| reported.to_string()))],
            // With the semicolon, an empty plan does not count as unset.
            (Replay::Seed(seed), Some(plan)) => vec![(SEED, seed.to_string()), (PLAN, format!("{plan};"))],
            (Replay::Seed(seed), None) => vec![(SEED, seed.to_string())],
        };
        variables.extend(trace);
        if plan.is_some() {
            variables.extend([("PROPTEST_CASES", "1".into()), ("PROPTEST_MAX_SHRINK_ITERS", "0".into())]);
        }
        harness::command(&variables)
    }
}

impl Reported {
    pub(super) fn parse(text: &str) -> Result<Reported, String> {
        let mut reported = Reported { case: Case::default(), sweep: 1, duration: None, check: None };
        let mut lines = Vec::new();
        let text = text.trim_start_matches('\u{feff}').replace(';', "\n").replace("\\\n", ";");
        for item in text.lines().map(str::trim) {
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
}

impl fmt::Display for Reported {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.sweep > 1 && !is_generated() {
            write!(f, "sweep {}; ", self.sweep)?;
        }
        f.write_str(&self.case.in_one_line(self.check.as_deref(), self.duration))
    }
}

/// Returns `false` if the only run is that of a case, which says all that its nemesis would.
pub(in crate::testing) fn needs_nemesis() -> bool {
    let is_complete =
        |it| matches!(it, Requested::Replay(Replay::Case(reported)) if reported.duration.is_some());
    !is_single_run() || !Requested::of_environment().is_some_and(is_complete)
}

fn with_generated<T>(access: impl FnOnce(&mut Generated) -> T) -> T {
    access(&mut Test::current().generated.lock().unwrap_or_else(PoisonError::into_inner))
}

/// Returns the seed to replay, if there is one.
#[track_caller]
fn seed() -> Option<u64> {
    let text = value(SEED)?;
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
pub(crate) fn generated_plan(mut plan: crate::faults::fault::FaultPlan) -> crate::faults::fault::FaultPlan {
    use crate::run::case::FaultInterval;
    if let Some(text) = value(PLAN) {
        let case = format!("seed 0\n{}", text.replace(';', "\n")).parse::<Case>();
        plan = case.unwrap_or_else(|error| panic!("{PLAN}: {}", error.problem)).plan();
    }
    let faults: Vec<String> = FaultInterval::of(&plan).iter().map(FaultInterval::to_string).collect();
    with_generated(|generated| generated.plan = Some(faults.join("; ")));
    plan
}

/// Notes that proptest has generated a workload.
#[cfg(feature = "proptest")]
pub(crate) fn generated<T>(workload: T) -> T {
    with_generated(|generated| generated.has_workload = true);
    workload
}

/// Returns whether proptest has generated a plan or a workload for the current test.
pub(crate) fn is_generated() -> bool {
    with_generated(|generated| generated.plan.is_some() || generated.has_workload)
}

// The test needs all of a sweep, which takes long to optimize. So only debug builds have it, as in `.ci/run assertions`.
#[cfg(all(test, debug_assertions))]
mod tests;

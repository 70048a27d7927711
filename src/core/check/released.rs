//! The result of a sweep.

use super::experiment::{Stop, Trial};
use super::page::is_test;
use super::shrink::{Case, Failure};
use super::{Scene, Small, Sweep, regressions, replay};
use crate::base::time::Time;
use crate::faults::fault::{FaultPlan, PlannedFault};
use std::fmt;
use std::path::PathBuf;

/// The result of a sweep.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The number of seeds in the range, or of those that ran within the [time limit](Sweep::time).
    pub seeds: u64,
    /// The violation of the lowest failing seed, or one that another search strategy has found before it.
    pub violation: Option<Violation>,
    /// Reachable properties that no seed reached, and other checks that no seed
    /// [judged](crate::judge::Checked::is_judged) or that had nothing to check: no node of their types, or no operation. Empty
    /// if there is a violation.
    pub unreached: Vec<String>,
    /// The [kinds of faults](crate::nemesis::Nemesis::kinds) that made no difference under any seed. Empty if
    /// there is a violation.
    pub inert: Vec<String>,
}

/// How a violation was found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// Under a seed.
    Seed,
    /// By exhaustive search of the first events.
    Search,
    /// By a random walk: a short run with many faults, which follow events.
    Walk,
    /// By a run in which single messages or links are slow, by up to three times the timeouts of the nodes.
    Spread,
}

impl fmt::Display for Way {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Way::Seed => "under a seed",
            Way::Search => "by exhaustive search",
            Way::Walk => "by a random walk",
            Way::Spread => "by delay perturbation",
        })
    }
}

/// The failure of one seed. Its `Display` output explains the failure and how to reproduce it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The property that was violated, or "nothing panics".
    pub property: String,
    /// How it was violated.
    pub how: String,
    /// The seed.
    pub seed: u64,
    /// How [`Sweep::run`](super::Sweep::run) found it.
    pub way: Way,
    /// The failing run, if it was not found under a seed alone.
    pub case: Option<Case>,
    /// When it was violated.
    pub time: Time,
    /// The faults of this seed, including those after the violation. Aimed faults appear as what they hit.
    pub plan: FaultPlan,
    /// The digest of the run up to the violation.
    pub digest: String,
    /// The state of the nodes involved, and what led to the violation.
    pub scene: Scene,
    /// The shrunk failure. [`Sweep::run`](super::Sweep::run) sets it, [`Sweep::report`](super::Sweep::report)
    /// does not.
    pub small: Option<Small>,
    /// The path of the page of this failure. [`Sweep::run`](super::Sweep::run) writes it.
    pub page: Option<PathBuf>,
}

impl Sweep<'_> {
    /// Runs a failing seed or case again and describes its violation. This takes four runs: two are compared, one has the
    /// digest, and one draws the scene.
    ///
    /// # Panics
    /// Panics if it is not the same run.
    #[track_caller]
    pub(super) fn violation(&self, trial: &Trial<'_>) -> Violation {
        let seed = trial.seed;
        if let Ok(Some(difference)) = self.experiment.run_twice(trial) {
            panic!(
                "check: the scenario is not a function of its seed: two runs of seed {seed} differ\n{difference}"
            );
        }
        let mut digest = None;
        let run = self.experiment.run(&Trial { stop: Stop::AtFirst, ..*trial }, &mut |sim| {
            sim.detach_all();
            digest = Some(sim.observe_digest());
        });
        let (failure, plan, digest, scene) = match &run {
            Err(check) => (Failure::of(check), FaultPlan::default(), "none".to_string(), Scene::default()),
            Ok(run) => {
                let Some(violated) = run.violated() else {
                    panic!(
                        "check: seed {seed} failed once and holds when it is run again: the scenario is not a \
                         function of its seed"
                    );
                };
                let digest = digest.map(|digest| run.sim.observer(digest).to_string()).unwrap_or_default();
                let scene = self.experiment.scene(trial, violated);
                (Failure::of(violated), run.plan.clone(), digest, scene)
            }
        };
        let Failure { property, how, time } = failure;
        let case = trial.as_case().cloned();
        let way = Way::Seed;
        Violation { property, how, seed, way, case, time, plan, digest, scene, small: None, page: None }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Violation { property, how, seed, way, case, time, plan, digest, scene, small, page } = self;
        let (how, scene) = match small {
            None => (how, scene),
            // The times of the smaller run belong to its scene.
            Some(small) => (&small.shrunk.failure.how, &small.scene),
        };
        writeln!(f, "netsplit: `{property}` is violated: {how}\n{scene}\n")?;
        if let Some(small) = small {
            writeln!(f, "{small}")?;
        }
        match case {
            None => writeln!(f, "  seed    {seed}, the lowest that fails (engine {})", crate::ENGINE)?,
            Some(_) => writeln!(f, "  found   {way} (engine {})", crate::ENGINE)?,
        }
        writeln!(f, "  time    {time}")?;
        // The shrunk case has the faults that matter.
        writeln!(f, "  plan    {}", in_lines(&planned(plan, *time), small.is_some()))?;
        writeln!(f, "  digest  {digest}")?;
        if let Some(page) = page {
            writeln!(f, "  viewer  {}", page.display())?;
        }
        if small.is_some() && is_test() {
            writeln!(
                f,
                "  keep    {}=1 saves it in `regressions/` beside the test, to be run first",
                regressions::KEEP
            )?;
        }
        // The line ends here, because proptest appends its own text.
        writeln!(f, "  replay  {}", replay::line(case.is_none().then_some(*seed)))
    }
}

/// Breaks a plan into lines. If `is_brief`, only counts the faults after the first line.
fn in_lines(plan: &str, is_brief: bool) -> String {
    const LINE: usize = 90;
    let mut lines: Vec<Vec<&str>> = Vec::new();
    for fault in plan.split("; ") {
        match lines.last_mut() {
            Some(line) if line.join("; ").len() + fault.len() < LINE => line.push(fault),
            _ => lines.push(vec![fault]),
        }
    }
    match &lines[..] {
        [first, rest @ ..] if is_brief && rest.len() > 1 => {
            format!("{}; and {} more", first.join("; "), rest.concat().len())
        }
        _ => lines.iter().map(|line| line.join("; ")).collect::<Vec<_>>().join(";\n          "),
    }
}

/// Describes the part of a plan that has happened by `end`.
pub(super) fn planned(plan: &FaultPlan, end: Time) -> String {
    let mut happened = FaultPlan::default();
    for PlannedFault { at, fault } in plan.iter().filter(|planned| planned.at <= end) {
        happened.add(*at, fault.clone());
    }
    if happened.is_empty() { "no faults".to_string() } else { happened.to_string() }
}

/// The released path of these items.
pub mod opening {
    pub use crate::check::search::rounds::{Found, Rounds};
}

/// The released path of this item.
pub mod spread {
    pub use crate::check::search::perturbation::Spread;
}

//! The results of a sweep, built from its tally and its finding.

use super::Sweep;
use super::execution::replay::Replay;
use super::execution::{Swept, describe_stuck};
use super::harness::{self, is_test};
use crate::base::time::Time;
use crate::faults::fault::{FaultPlan, PlannedFault};
use crate::faults::nemesis::table::SEEDS_FOR_ALL_KINDS;
use crate::replay::finding::Finding;
use crate::replay::scene::Scene;
use crate::replay::shrink::{Shrinking, Shrunk};
use crate::run::case::{Case, Failure};
use crate::run::variables::KEEP;
use crate::simulation::Engine;
use crate::sweep::Way;
use crate::sweep::tally::{Extent, Gap};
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
    /// decided or that had nothing to check: no node of their types, or no operation. Also
    /// describes requests without any answer, and unreadable records. Empty if there is a violation.
    pub unreached: Vec<String>,
    /// The [kinds of faults](crate::nemesis::Nemesis::kinds) that made no difference under any seed. Empty if
    /// there is a violation.
    pub inert: Vec<String>,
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
    /// The shrunk failure, if the caller adds it from [`Sweep::shrink`].
    pub small: Option<Small>,
    /// The path of the page of this failure, if the caller adds one.
    pub page: Option<PathBuf>,
}

/// A shrunk failure, with a drawing of what led to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Small {
    /// The smallest case found.
    pub shrunk: Shrunk,
    /// The digest of the run of this case, up to the violation.
    pub digest: String,
    /// The state of the nodes involved, and what led to the violation.
    pub scene: Scene,
    /// The call of [`Sweep::case`] that makes a copy of the check run only this failure.
    pub test: String,
}

impl Sweep<'_> {
    /// Runs the sweep with all its search strategies, and returns a report instead of panicking. Does not shrink the failure.
    ///
    /// # Panics
    /// Panics if the range of seeds is empty, the nemesis aims at an unknown target, or the scenario is not a
    /// function of its seed.
    #[track_caller]
    pub fn report(&self) -> Report {
        assert!(self.case.is_none() && self.expected.is_none(), "`case` and `expect_violation` need `run`");
        let Swept { tally, finding, stuck, .. } = self.sweep(&self.driver());
        let seeds = if self.time_limit.is_some() { tally.seeds } else { self.seeds.end - self.seeds.start };
        if let Some(finding) = finding {
            let violation = Some(self.violation(finding));
            return Report { seeds, violation, unreached: Vec::new(), inert: Vec::new() };
        }

        let unreached = self.verdicts(&tally, Extent::Whole).gaps.into_iter().filter_map(|gap| match gap {
            Gap::Inconclusive { check, .. } | Gap::Unreached { check } => Some(check.to_string()),
            Gap::InertFaults { .. } | Gap::UnmatchedTarget { .. } => None,
            other => Some(other.to_string()),
        });
        let inert = tally.inert_kinds().filter(|_| seeds >= SEEDS_FOR_ALL_KINDS).map(str::to_string);
        let unreached = unreached.chain(stuck.map(describe_stuck)).collect();
        Report { seeds, violation: None, unreached, inert: inert.collect() }
    }

    /// Shrinks the failure of `seed`. Returns `None` if the seed does not fail or shrinking is disabled. See
    /// [`shrink`](mod@crate::check::shrink).
    pub fn shrink(&self, seed: u64) -> Option<Small> {
        let experiment = &self.experiment;
        let run = self.run_seed(seed, &mut Engine::detach_all).ok()?;
        let case = Case::new(seed, &run.plan, &[]);
        let mut finding = Finding::new(experiment, Some(Way::Seed), case, run.violated()?.clone());
        finding.shrink(experiment, &Shrinking::new(self.shrinking()));

        let shrunk = finding.shrunk.clone()?;
        finding.repeat(experiment, 1, &|| false);
        let scene = Scene::of(&finding.cause(experiment)?);
        let test = self.as_test(&shrunk.case, &shrunk.failure);
        Some(Small { shrunk, digest: finding.digest?, scene, test })
    }

    #[track_caller]
    fn violation(&self, mut finding: Finding) -> Violation {
        finding.repeat(&self.experiment, 2, &|| false);
        Self::assert_repeats(&finding);

        let run = self.experiment.run(&finding.up_to_violation(), &mut Engine::detach_all);
        let Failure { property, how, time, .. } = finding.failure();
        Violation {
            property,
            how,
            seed: finding.case.seed,
            way: finding.way.unwrap_or(Way::Seed),
            case: finding.original().as_case().cloned(),
            time,
            plan: run.map(|run| run.plan).unwrap_or_default(),
            scene: finding.cause(&self.experiment).as_ref().map(Scene::of).unwrap_or_default(),
            digest: finding.digest.unwrap_or_else(|| "none".to_string()),
            small: None,
            page: None,
        }
    }
}

impl fmt::Display for Small {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Shrunk { case, before, after, runs, is_minimal, .. } = &self.shrunk;
        let (items, operations) = (after.items(), after.operations);
        writeln!(
            f,
            "  shrunk  from {} faults and messages, {} operations to {items} and {operations}, in {runs} runs{}",
            before.items(),
            before.operations,
            if *is_minimal { "" } else { "; raise `shrink_runs` to continue" }
        )?;
        for line in case.to_string().lines() {
            writeln!(f, "    {line}")?;
        }
        write!(f, "\n  for a test of only this run, add before the last call:\n\n{}", self.test)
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
            writeln!(f, "  keep    {KEEP}=1 saves it in `regressions/`, to be run first")?;
        }
        // `report` replays no case, but its search finds the same one.
        let line = match case {
            None => Replay::Seed(*seed).document(None).render(None),
            Some(_) if is_test() => format!("  replay  {}", harness::command(&[])),
            Some(_) => "  replay  run this program again".to_string(),
        };
        // The line ends here, because proptest appends its own text.
        writeln!(f, "{line}")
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
fn planned(plan: &FaultPlan, end: Time) -> String {
    let mut happened = FaultPlan::default();
    for PlannedFault { at, fault } in plan.iter().filter(|planned| planned.at <= end) {
        happened.add(*at, fault.clone());
    }
    if happened.is_empty() { "no faults".to_string() } else { happened.to_string() }
}

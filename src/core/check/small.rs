//! The shrunk failure of a check.

#![allow(clippy::disallowed_types, reason = "progress is reported every few seconds")]

use super::experiment::{Stop, Trial};
use super::scene::Scene;
use super::shrink::{Case, Progress, Shrunk};
use super::{Sweep, Violation};
use crate::simulation::Engine;
use std::fmt;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// The time between two reports of progress.
const PAUSE: Duration = Duration::from_secs(10);

/// A shrunk failure, with a drawing of what led to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Small {
    /// The smallest case found.
    pub shrunk: Shrunk,
    /// The digest of the run of this case, up to the violation.
    pub digest: String,
    /// The state of the nodes involved, and what led to the violation.
    pub scene: Scene,
    /// A Rust test that reproduces the failure, to be pasted next to the check. It has a `todo!` for each
    /// closure of the check.
    pub test: String,
}

impl Sweep<'_> {
    /// Shrinks the failure of `seed`. Returns `None` if the seed does not fail or shrinking is disabled. See
    /// [`shrink`](mod@super::shrink).
    pub fn shrink(&self, seed: u64) -> Option<Small> {
        if self.shrinking.runs == 0 {
            return None;
        }
        self.shrink_seed(seed, &|_| {})
    }

    /// Shrinks a failure, and reports the progress on stderr.
    pub(super) fn shrink_aloud(&self, violation: &Violation) -> Option<Small> {
        if self.shrinking.runs == 0 {
            return None;
        }
        let Violation { property, seed, way, case, .. } = violation;
        let found = match case {
            Some(_) => way.to_string(),
            None => format!("under seed {seed}"),
        };
        let runs = self.shrinking.runs;
        super::terminal::say(
            &format!(
                "netsplit: found a violation of `{property}` {found}; shrinking it in at most {runs} runs"
            )
            .into(),
        );
        let reported = Mutex::new(Instant::now());
        let report = |Progress { runs, items }| {
            let mut reported = reported.lock().expect("nothing panics here");
            if reported.elapsed() > PAUSE {
                *reported = Instant::now();
                eprintln!("netsplit: {runs} runs, {items} faults and messages left");
            }
        };
        match case {
            Some(case) => self.shrink_case(case, &report),
            None => self.shrink_seed(*seed, &report),
        }
    }

    fn shrink_seed(&self, seed: u64, progress: &(dyn Fn(Progress) + Sync)) -> Option<Small> {
        let run = self.run_seed(seed, &mut Engine::detach_all).ok()?;
        self.shrink_case(&Case::new(seed, &run.plan, &[]), progress)
    }

    fn shrink_case(&self, case: &Case, progress: &(dyn Fn(Progress) + Sync)) -> Option<Small> {
        let trial = Trial { stop: Stop::AtFirst, ..Trial::case(case) };
        let run = self.experiment.run(&trial, &mut Engine::detach_all).ok()?;
        let violated = run.violated().filter(|_| self.shrinking.runs > 0)?;
        let shrunk = self.experiment.shrink(case, violated, self.shrinking, progress, &|| false)?;
        let mut observed = None;
        let trial = Trial { stop: Stop::At(&violated.name), ..Trial::case(&shrunk.case) };
        let run = self.experiment.run(&trial, &mut |sim| {
            sim.detach_all();
            observed = Some(sim.observe_digest());
        });
        let run = run.ok()?;
        let digest = run.sim.observer(observed?).to_string();
        let violated = run.checks.iter().find(|check| check.name == violated.name && !check.holds())?;
        let scene = self.experiment.scene(&trial, violated);
        let test = self.as_test(&shrunk.case, &shrunk.failure);
        Some(Small { shrunk, digest, scene, test })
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
        write!(f, "\n  as a test, to be pasted beside it:\n\n{}", self.test)
    }
}

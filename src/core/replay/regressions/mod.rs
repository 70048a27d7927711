//! Kept failures: cases that find their bug again after the model has changed.
//!
//! A shrunk [`Case`] is exact and therefore fragile. A [`Kept`] failure also anchors each fault and edit to
//! an event, such as the second write of `keys` by `billing` (`anchors.rs`), and runs together with similar
//! cases (`neighbours.rs`). Its text names nodes by name (`text.rs`).

mod anchors;
mod earlier;
mod neighbours;
mod text;

pub(crate) use text::{field, lines, one_line};

pub(super) use earlier::EARLIER;
pub(super) use neighbours::Bounds;

use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::properties::judge::{Checked, first_violated, is_name_of_panic, violation_of};
use crate::properties::property::When;
use crate::run::case::{Case, Failure, FaultInterval};
use crate::run::experiment::{Experiment, NO_PANIC, NO_SPIN, Run, SCRIPT_PASSES, Stop, Trial};
use crate::simulation::Engine;
use crate::sweep::tally::Tally;
use anchors::{Anchor, Timeline};
use neighbours::Neighbour;

/// See [`Sweep::regression_events`](crate::testing::Sweep::regression_events).
pub const EVENTS: u64 = 500_000;
/// Setting up a run costs about as much as this many events.
const EVENTS_OF_SETUP: u64 = 100;
/// The maximum number of runs of a neighbour. Each moves its faults to where the run before had their events.
const ROUNDS: usize = 5;
/// The number of seeds that show which faults and events a scenario has.
const SAMPLES: u64 = 20;

/// A case with the events that its faults and edits are anchored to.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Kept {
    /// The property that was violated.
    pub property: String,
    /// When it was violated, if that is known.
    time: Option<Time>,
    /// The case as it was recorded.
    pub case: Case,
    /// Whether its absent nodes start at the repairs. The failure may depend on that.
    starts_late: bool,
    /// The anchor of each fault of the case.
    faults: Vec<Option<Anchor>>,
    /// The anchor of each edit of the case.
    edits: Vec<Option<Anchor>>,
}

/// A run of a kept failure that fails.
pub struct Again {
    /// The recorded case, or one of its neighbours.
    pub case: Case,
    /// The violation.
    pub check: Checked,
}

/// Why a kept failure cannot be run.
#[derive(Debug)]
pub struct Misfit {
    /// The name that no longer exists, as it is in the text.
    pub name: Option<String>,
    /// The error message.
    pub problem: String,
}

impl Kept {
    fn anchors(&self) -> impl Iterator<Item = &Anchor> {
        self.faults.iter().chain(&self.edits).flatten()
    }

    /// Returns the case that gives the recorded run.
    pub(crate) fn recorded(&self) -> Case {
        let mut case = self.case.clone();
        if self.starts_late {
            let crash = |node| FaultInterval { at: Time::ZERO, until: None, fault: Fault::Crash(node) };
            case.faults.splice(..0, std::mem::take(&mut case.absent).into_iter().map(crash));
        }
        case
    }

    /// Runs a case that violates `property`, or once did, and anchors its faults and edits to the events of
    /// that run.
    ///
    /// # Errors
    /// If the case does not fit the scenario.
    pub fn new(experiment: &Experiment<'_>, case: &Case, property: &str) -> Result<Kept, Misfit> {
        let case = &with_triggers(experiment, case, property);
        let trial = Trial { stop: Stop::At(property), ..Trial::case(case) };
        let (run, timeline, _) = run_timed(experiment, &trial)?;
        let violated = run.checks.into_iter().find(|check| check.name == property);
        Ok(Kept {
            property: one_line(property),
            time: violated.and_then(|check| check.breach).map(|breach| breach.at),
            case: case.clone(),
            starts_late: false,
            faults: case.faults.iter().map(|interval| timeline.anchor_fault(interval)).collect(),
            edits: case.edits.iter().map(|edit| timeline.anchor_edit(edit)).collect(),
        })
    }

    /// Runs it as it was recorded, and then its neighbours until `events` have happened. Returns the first run that
    /// fails.
    ///
    /// # Errors
    /// If no run fails and a name no longer exists, or if the case does not fit the scenario.
    pub fn rerun(&self, experiment: &Experiment<'_>, events: u64) -> Result<Option<Again>, Misfit> {
        self.rerun_with_tally(experiment, events).map(|(again, _)| again)
    }

    /// Like [`rerun`](Self::rerun), and also returns the tally of the recorded case.
    pub(crate) fn rerun_with_tally(
        &self,
        experiment: &Experiment<'_>,
        events: u64,
    ) -> Result<(Option<Again>, Tally), Misfit> {
        let recorded = self.recorded();
        let trial = Trial { stop: Stop::AtFirst, ..Trial::case(&recorded) };
        let (run, timeline, tally) = run_timed(experiment, &trial)?;
        Ok((self.search(experiment, &run, &timeline, events)?, tally))
    }

    /// Returns the recorded run if it fails, and otherwise the first neighbour that does.
    fn search(
        &self,
        experiment: &Experiment<'_>,
        run: &Run,
        timeline: &Timeline,
        events: u64,
    ) -> Result<Option<Again>, Misfit> {
        let is_kept = |name: &str| one_line(name) == self.property;
        // Other eventual properties may never hold without the nodes and operations that the case leaves out.
        let counts = |check: &&Checked| is_kept(&check.name) || !check.must_hold(When::EventuallyAfterHeal);
        if let Some(check) = first_violated(run.checks.iter().filter(counts)) {
            return Ok(Some(Again { case: self.recorded(), check: check.clone() }));
        }
        let is_panic =
            [NO_PANIC, SCRIPT_PASSES].contains(&&*self.property) || is_name_of_panic(&self.property);
        let is_always = match run.checks.iter().find(|check| is_kept(&check.name)) {
            Some(check) => check.must_hold(When::Always),
            None if is_panic => true,
            None if self.property == NO_SPIN => false,
            None => {
                let problem = format!("no property is named `{}`", self.property);
                return Err(Misfit { name: Some(format!("property {}", self.property)), problem });
            }
        };
        if events == 0 {
            return Ok(None);
        }

        let mut unseen: Vec<&Anchor> = self.anchors().filter(|anchor| !timeline.has_name(anchor)).collect();
        let bounds = Bounds::of(experiment, &self.case, run.sim.world());
        let mut spent = 0;
        let mut number = 0;
        while spent < events {
            let neighbour = Neighbour::new(self, &bounds, number);
            let mut case = if number == 0 { neighbour.anchored(timeline) } else { neighbour.unanchored() };
            for _ in 0..ROUNDS {
                let limit = if is_always { neighbour.limit(&case).unwrap_or(Time::MAX) } else { Time::MAX };
                let trial = Trial { stop: Stop::AtFirst, limit, ..Trial::case(&case) };
                let (run, timeline, _) = run_timed(experiment, &trial)?;
                let counts = |check: &&Checked| is_kept(&check.name) || check.must_hold(When::Always);
                if let Some(check) = first_violated(run.checks.iter().filter(counts)) {
                    return Ok(Some(Again { case, check: check.clone() }));
                }

                spent += timeline.events + EVENTS_OF_SETUP;
                unseen.retain(|anchor| !timeline.has_name(anchor));
                let anchored = neighbour.anchored(&timeline);
                if anchored == case || spent >= events {
                    break;
                }
                case = anchored;
            }
            number += 1;
        }
        check_names(experiment, unseen).map(|()| None)
    }
}

/// Checks that the messages, timers and records of these anchors occur under some seed.
fn check_names(experiment: &Experiment<'_>, mut anchors: Vec<&Anchor>) -> Result<(), Misfit> {
    for seed in 0..SAMPLES {
        if anchors.is_empty() {
            break;
        }
        let (_, timeline, _) = run_timed(experiment, &Trial::of(seed))?;
        anchors.retain(|anchor| !timeline.has_name(anchor));
    }
    let Some(Anchor { event, .. }) = anchors.first() else { return Ok(()) };
    let name = format!("{} `{}`", event.action.verb(), event.name);
    Err(Misfit { problem: format!("no node {name} any more"), name: Some(name) })
}

fn run_timed(experiment: &Experiment<'_>, trial: &Trial<'_>) -> Result<(Run, Timeline, Tally), Misfit> {
    let run = Tally::of_trial(experiment, trial, &mut |sim| sim.observe_only(Timeline::default()));
    let (run, tally) = run.map_err(|check| Misfit { name: None, problem: Failure::from(&check).how })?;
    let timeline = run.sim.find_observer::<Timeline>().expect("the run has begun").clone();
    Ok((run, timeline, tally))
}

/// Returns a case with active triggers in place of their faults, for a regression test. After a fix, the conditions may hold at
/// other times, and a fault at the old time could fail a correct system.
pub(crate) fn with_triggers(experiment: &Experiment<'_>, listed: &Case, check: &str) -> Case {
    if !listed.cancels_triggers {
        return listed.clone();
    }

    let case = Case { cancels_triggers: false, ..listed.clone() };
    let fails = |case: &Case| {
        let trial = Trial { stop: Stop::At(check), ..Trial::case(case) };
        let run = experiment.run_with_ids(&trial, &mut Engine::detach_all);
        run.is_ok_and(|(_, checks)| violation_of(&checks, check).is_some())
    };
    // The triggered faults are listed last.
    let prefix = |count: usize| Case { faults: case.faults[..count].to_vec(), ..case.clone() };
    (0..=case.faults.len()).map(prefix).find(fails).unwrap_or_else(|| listed.clone())
}

//! Repeats a failing run, to tell what led to its violation.

use crate::base::caught::caught;
use crate::base::names::Names;
use crate::observe::account::Entry;
use crate::observe::cause::CausalHistory;
use crate::observe::diagram::Diagram;
use crate::observe::story::Story;
use crate::properties::judge::violation_of;
use crate::replay::programs::account::account;
use crate::run::case::Base;
use crate::run::experiment::{Experiment, Stop, Trial};
use crate::run::script::Listing;
use crate::simulation::Engine;
use crate::sweep::search::Watchdog;
use crate::viewer::Recording;

/// The max bytes of states that are compared to trace a run that is not shrunk. With a backlog, they grow quadratically.
pub(crate) const MAX_STATE_BYTES: usize = 50_000_000;

/// The events that led to a violation.
#[derive(Clone)]
pub enum LeadUp {
    /// Messages and states.
    CausalHistory(Box<CausalHistory>),
    /// The actions and the output of programs.
    Account(Vec<Entry>),
}

impl LeadUp {
    /// Repeats a trial up to its violation of `check`. Returns `None` if it has none.
    pub fn of(
        experiment: &Experiment<'_>,
        trial: &Trial<'_>,
        check: &str,
        is_shrunk: bool,
    ) -> Option<LeadUp> {
        let trial = &Trial { stop: Stop::At(check), ..*trial };
        let account = account(experiment, trial, check).unwrap_or_default();
        if !account.is_empty() {
            return Some(LeadUp::Account(account));
        }

        let is_whole = !is_shrunk && trial.as_case().is_none_or(|case| case.base == Base::Drawn);
        let end = is_whole.then(|| end_of_long_run(experiment, trial, check)).flatten();
        Some(LeadUp::CausalHistory(Box::new(end.or_else(|| cause(experiment, trial, check))?)))
    }

    /// Makes the page and the figure of a recorded run show it.
    pub fn add_to(&self, recording: &mut Recording) {
        match self {
            LeadUp::CausalHistory(cause) => recording.cause = Some((**cause).clone()),
            LeadUp::Account(entries) => recording.annotations.account.clone_from(entries),
        }
    }
}

/// Returns the messages and states that led to the violation.
pub(super) fn cause(experiment: &Experiment<'_>, trial: &Trial<'_>, check: &str) -> Option<CausalHistory> {
    let run = experiment.run(trial, &mut Engine::detach_all).ok()?;
    let violated = violation_of(&run.checks, check)?;
    Some(CausalHistory::of_trial(experiment, trial, violated))
}

/// Returns the last events of a whole run, if following its states would take too long.
fn end_of_long_run(experiment: &Experiment<'_>, trial: &Trial<'_>, check: &str) -> Option<CausalHistory> {
    let sim = caught(|| (experiment.scenario)(trial.seed)).ok()?;
    if sim.programs().are_costly {
        return None;
    }
    let watchdog = Watchdog::new(&|| true);
    let run = watchdog.run(experiment, trial, &mut |sim| sim.observe_only(Story::default()))?;

    let world = run.sim.world();
    let largest = world.ids().filter_map(|node| Some(world.state(node)?.len())).max()?;
    if largest.saturating_mul(watchdog.events() as usize) <= MAX_STATE_BYTES {
        return None;
    }

    let story: &Story = run.sim.find_observer()?;
    let footnote = Some("the last events; a shrunk run also shows the states and the causes".to_string());
    let diagram = Diagram { footnote, ..Names::of(world).scope(|| story.diagram()) };
    let breach = violation_of(&run.checks, check)?.breach.as_ref()?;
    let headline = breach.how.lines().next().unwrap_or_default().to_string();
    let steps = Listing::of(&run.sim).text;
    Some(CausalHistory { headline, check: check.to_string(), steps, diagram, ..CausalHistory::default() })
}

//! Repeats a failing run, to tell what led to its violation.

use crate::base::caught::caught;
use crate::base::names::Names;
use crate::observe::account::Entry;
use crate::observe::cause::CausalHistory;
use crate::observe::diagram::Diagram;
use crate::observe::record::{Observer, Record};
use crate::observe::story::Story;
use crate::observe::trace::Gap;
use crate::properties::judge::violation_of;
use crate::replay::programs::account::account;
use crate::run::case::Base;
use crate::run::experiment::{Experiment, Stop, Trial};
use crate::run::script::Listing;
use crate::simulation::Engine;
use crate::sweep::search::Watchdog;
use crate::viewer::Recording;

/// The max bytes of states that are compared to trace a run. With a backlog, they grow quadratically.
pub(crate) const MAX_STATE_BYTES: usize = 50_000_000;
/// This many events before a violation have their states, however large these are.
const MIN_EVENTS_WITH_STATES: u64 = 100;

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
    let run = experiment.run(trial, &mut |sim| sim.observe_only(EventCount::default())).ok()?;
    let violated = violation_of(&run.checks, check)?;

    // A run is deterministic, so the first one tells which events of the second can have their states.
    let events = run.sim.find_observer().map_or(0, |EventCount(events)| *events);
    let end = events.saturating_sub(affordable_events(&run.sim).max(MIN_EVENTS_WITH_STATES));

    // A system that is stuck has the cause near its start, where states are still small.
    let gap = Gap { after_bytes: MAX_STATE_BYTES / 2, end };
    Some(CausalHistory::of_trial(experiment, trial, violated, gap))
}

#[derive(Default)]
struct EventCount(u64);

impl Observer for EventCount {
    fn observe(&mut self, record: Record<'_>) {
        self.0 += u64::from(record.what.is_event());
    }
}

/// Returns for how many events states can be compared that are as large as those at the end of a run.
fn affordable_events(sim: &Engine) -> u64 {
    let world = sim.world();
    // A state can be the cause of a panic.
    let largest = caught(|| world.ids().filter_map(|node| Some(world.state(node)?.len())).max());
    (MAX_STATE_BYTES / largest.ok().flatten().unwrap_or(0).max(1)) as u64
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
    if watchdog.events() <= affordable_events(&run.sim) {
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

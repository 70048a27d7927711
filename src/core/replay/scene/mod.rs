//! The scene of a violation: the state of the nodes involved, and what led to it.
//!
//! The failing run is repeated up to the violation, with a trace that has its states, or those of both its ends.
//! So the drawing has the changes of each event, and folds what only repeats them, such as most heartbeats.

mod choice;

pub(crate) use choice::{Ending, observe_parts};

use crate::base::caught::caught;
use crate::base::names::Names;
use crate::base::time::Time;
use crate::observe::cause::CausalHistory;
use crate::observe::trace::{Detail, Gap, Trace};
use crate::properties::judge::Checked;
use crate::run::case::Case;
use crate::run::experiment::{Experiment, Trial};
use crate::run::{Started, run_to_violation};
use crate::simulation::Engine;
use std::fmt;

/// The state of the nodes involved in a violation, and what led to it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scene {
    /// A line or more for each node, with the fields that differ from its initial state. Those that the last event
    /// changed have the old and the new value.
    pub state: String,
    /// A drawing of the events that led to the violation.
    pub story: String,
}

impl fmt::Display for Scene {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Scene { state, story } = self;
        let story = (!story.is_empty()).then(|| format!("  what led to it:\n{story}"));
        let state = (!state.is_empty())
            .then(|| format!("  state of the nodes involved, with what the last event changed:\n{state}"));
        f.write_str(&story.into_iter().chain(state).collect::<Vec<_>>().join("\n"))
    }
}

impl Scene {
    pub(crate) fn of(cause: &CausalHistory) -> Scene {
        Scene { state: cause.state.clone(), story: cause.events().render(None) }
    }
}

impl CausalHistory {
    /// Repeats a run that violates `violated`, and returns what led to the violation.
    pub(crate) fn of_trial(
        experiment: &Experiment<'_>,
        trial: &Trial<'_>,
        violated: &Checked,
        gap: Gap,
    ) -> CausalHistory {
        let started = Started::unobserved(experiment, trial);
        let of_run = |it: Started| {
            CausalHistory::of_run(experiment, it.sim, it.healed, violated, trial.as_case(), gap)
        };
        started.map(of_run).unwrap_or_default()
    }

    /// Runs a simulation that violates `violated`, and describes the moment. Everything is repaired at `healed`.
    pub(crate) fn of_run(
        experiment: &Experiment<'_>,
        mut sim: Engine,
        healed: Time,
        violated: &Checked,
        case: Option<&Case>,
        gap: Gap,
    ) -> CausalHistory {
        let names = Names::of(sim.world());
        let trace = Trace::new(Detail::Whole { names: names.clone(), max_bytes: usize::MAX });
        let trace = sim.observe(trace.with_gap(gap));
        sim.record_states();
        let promises = &observe_parts(experiment, &mut sim);

        let memory =
            &names.in_notes(|| run_to_violation(experiment, &mut sim, healed, violated, &mut |_| false));
        _ = caught(|| sim.record_states());
        let trace = sim.observer(trace);
        Ending { experiment, sim: &sim, trace, promises, healed, violated, memory, case }.cause()
    }
}

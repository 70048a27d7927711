//! The items that netsplit's other crates need. They can change in any version.

pub use crate::base::caught::catch_abort;
pub use crate::base::distribution::chain::time_of_chain;
pub use crate::base::fingerprint::Fingerprinter;
#[cfg(feature = "formulas")]
pub use crate::base::variables;
pub use crate::base::{mask, units};
pub use crate::faults::fault::failures::flaw_of_failures;
pub use crate::properties::judge;
pub use crate::properties::programs::{assertions, ending};
pub use crate::replay::explain::explanation::{Partial, explain_in_steps};
pub use crate::replay::{finding, regressions, report};
pub use crate::run::script::Steps;
pub use crate::run::{experiment, faults, twice};
pub use crate::stored::faults::{convert_case, convert_plan};
#[cfg(feature = "explorer")]
pub use crate::sweep::timed;
pub use crate::sweep::{driver, search, seeds, tally};
pub use crate::testing::budgets::Budgets;
pub use crate::testing::execution::expected::MustRun;

/// Faults that an event triggers.
pub mod event_triggers {
    pub use crate::simulation::event_triggers::{EventTrigger, Reaction};
}

/// Sets up and inspects an [`Engine`](crate::simulation::Engine) for scenarios, the lab and netsplit's own tests.
pub mod engine {
    pub use crate::simulation::drain::drain_unless;
    pub use crate::simulation::engine::try_use_nearest_servers;
    pub use crate::simulation::event_triggers::{
        declare_event_trigger, describe_event_triggers, event_triggers,
    };
    pub use crate::simulation::explicit::add_periodic_message;
    pub use crate::simulation::failures::declare_failures;
    pub use crate::simulation::manual::{can_act, manual_requests, running_timers};
    pub use crate::simulation::observers::{label_messages, number_writes_in_order};
    pub use crate::simulation::programs::checks_with_defaults;
    pub use crate::simulation::start_up::{extend_start_up, spare_start_up};
    pub use crate::simulation::transmission::lose_messages_if;
}

/// The data and the figures of a sweep.
#[cfg(feature = "plot")]
pub mod figures {
    pub use crate::measure::counts::{Bound, estimate_cells, share_text};
    pub use crate::measure::examples::Examples;
    pub use crate::measure::fold::{Folded, Folding, Wanted};
    pub use crate::measure::of_sweep::RunsOfSweep;
    pub use crate::measure::settling::{Rule, Settling, Step};
    pub use crate::measure::theory::Theory;
    pub use crate::measure::windows::default_window;
    pub use crate::plot::basis::Basis;
    pub use crate::plot::description::{before_note, font_file, read_files_with_clock, unknown_variable};
    pub use crate::plot::drawing::{needs, readings, spots};
    pub use crate::plot::presets::varied_key;
    pub use crate::plot::run::draw_with;
    pub use crate::plot::spacetime::{SpaceTime, Undrawable};
    pub use crate::plot::spot::{Datum, Spot};
    pub use crate::plot::table::{Cell, Column, Table};
    pub use crate::plot::varied::{Example, Key, SweepData, against_key, check, divided_by, is_over_time};
    pub use crate::plot::varied::{names, sets_load, shows_counts, suitable};
    pub use crate::tables::csv::csv_cell;
}

/// Tells [`Metrics`](crate::observe::metrics::Metrics) about a scenario.
pub mod metrics {
    pub use crate::observe::metrics::deadline::default_deadline;
    pub use crate::observe::metrics::gauge::gauge_label;
    pub use crate::observe::metrics::measures::{ignore_timeouts, set_planned};
    pub use crate::observe::metrics::scheduled::{set_random_failures, set_scheduled, set_timeline};
}

/// The hooks through which real programs become nodes.
pub mod programs {
    pub use crate::nodes::process::{Style, Unfinished, ip_faults, thread_faults, wipes};
    #[cfg(feature = "checker")]
    pub use crate::properties::histories::promise_of_printed;
    pub use crate::simulation::programs::*;
}

/// Records a run as a case, and follows its shrinking.
pub mod shrink {
    pub use crate::replay::shrink::{Progress, Shrinking};
    pub use crate::run::case::call_of_case;
    pub use crate::run::heard::{Heard, Listener};
}

/// CSV files.
pub mod tables {
    pub use crate::tables::*;
}

/// Runs scenarios as a [`Sweep`](crate::check::Sweep).
pub mod testing {
    pub use crate::run::script::read_faults_with;
    pub use crate::testing::execution::kept::oldest_kept_engine;
    pub use crate::testing::execution::script::play;
    pub use crate::testing::execution::{run_without_seeds, tally};
    pub use crate::testing::of_experiment;
}

/// Lessons, tasks and sliders of the trace viewer.
pub mod viewer {
    pub use crate::observe::account::{Entry, EntryKind};
    pub use crate::observe::state::cut;
    #[cfg(feature = "plot")]
    pub use crate::plot::spacetime::screen::{add_sketch, is_short};
    pub use crate::run::case::describe_case;
    pub use crate::viewer::{Annotations, annotations, events, explain, has_station};
    pub use crate::viewer::{Anomaly, Caption, Moment, Point, Task, TaskControls};
    pub use crate::viewer::{Excerpts, Explanation, Label, Reading, Stop, Symptom};
    pub use crate::viewer::{LabPage, Parameter, Simulator};
    #[cfg(feature = "plot")]
    pub use crate::viewer::{base64, packed_run, sweep_page};
}

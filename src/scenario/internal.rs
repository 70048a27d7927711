//! The items that netsplit's other crates need. They can change in any version.

pub mod did_you_mean {
    pub use crate::did_you_mean::{closest, is_same, unknown, unknown_for};
}

pub mod executables {
    pub use crate::executables::{Ending, Executables};
}

#[cfg(feature = "plot")]
pub mod failure {
    pub use crate::failure::{Counterexample, Saved, check, file};
}

pub mod file {
    pub use crate::file::{
        Content, Document, LARGEST_SCENARIO, Matrix, SECTIONS, Scenario, ScenarioFile, TEMPLATE, UnknownRole,
        changes, credentials, dotenv, format_long, grade, inputs, nodes, overrides, private, read_text,
        read_text_up_to, readiness, secrets, settable, shipped, slider, tasks, time_scale, volumes,
        why_missing, withheld,
    };
    #[cfg(feature = "plot")]
    pub use crate::file::{Plots, is_same_file};
}

pub mod following {
    pub use crate::default_client::{default_parameters, following_parameters, with_default_client};
    pub use crate::following::with_following_times;
}

pub mod memory {
    pub use crate::memory::{format, limit, shortage, used};
}

pub mod models {
    pub use crate::models::{AnyModel, BugScenario, MakeSimulation, ParameterValues, Registry, describe};
    pub use crate::parameters::reading::values_of;
}

#[cfg(feature = "plot")]
pub mod page {
    pub use crate::page::{
        add_verdicts, captions, changed_tasks, page, run, rust_test, tasks, warn_if_cut, whole,
    };
}

pub mod runner {
    pub use crate::runner::{Finished, Observe, Runner, names, optional_promises, or_aborted, reason};
}

#[cfg(feature = "plot")]
pub mod settling {
    pub use crate::settling::{rule, settings};
}

pub mod short_forms {
    pub use crate::short_forms::{of_model, with_short_keys, with_short_keys_as_written};
}

#[cfg(feature = "plot")]
pub mod stored {
    pub use crate::stored::{StoredScenario, Values, with_earlier_client, with_times_in_steps};
}

pub mod trust {
    pub use crate::trust::{Boundary, Refusal, Resource};
}

//! Scenarios as failure files and saved sweeps contain them. Those of earlier releases are converted when they are read.

#[cfg(feature = "plot")]
mod defaults;
mod engine_10;
#[cfg(feature = "plot")]
mod engine_7;
#[cfg(feature = "plot")]
mod source;
#[cfg(feature = "plot")]
mod values;

#[cfg(feature = "plot")]
pub use engine_10::with_earlier_client;
pub use engine_10::with_times_in_steps;
#[cfg(feature = "plot")]
pub use source::StoredScenario;
#[cfg(feature = "plot")]
pub use values::Values;

/// The version of the failure files of the first release. They have no [`Values`].
#[cfg(feature = "plot")]
pub(crate) const FIRST_FAILURE_VERSION: u64 = 2;

/// Returns the text of a scenario with the meaning that it had in `engine`.
#[cfg(feature = "plot")]
pub(crate) fn convert_text(text: &str, engine: u32) -> String {
    if engine <= 7 {
        return engine_7::convert(text);
    }
    text.to_string()
}

/// Returns whether the scenarios of `engine` are read [with times in steps](with_times_in_steps).
pub(crate) fn has_times_in_steps(engine: u32) -> bool {
    engine <= 10
}

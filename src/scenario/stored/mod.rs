//! Scenarios as failure files and saved sweeps contain them. Those of earlier releases are converted when they are read.

mod defaults;
mod engine_7;
mod source;
mod values;

pub use source::StoredScenario;
pub use values::Values;

/// The version of the failure files of the first release. They have no [`Values`].
pub(crate) const FIRST_FAILURE_VERSION: u64 = 2;

/// Returns the text of a scenario with the meaning that it had in `engine`.
pub(crate) fn convert_text(text: &str, engine: u32) -> String {
    if engine <= 7 {
        return engine_7::convert(text);
    }
    text.to_string()
}

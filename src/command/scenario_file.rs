//! Reads a scenario file. Only one that needs Compose passes through that crate.

use anyhow::Result;
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, ScenarioFile};

/// Returns the scenario of a file after `settings`.
#[cfg_attr(target_family = "wasm", allow(unused_variables, clippy::ptr_arg, reason = "only Compose warns"))]
pub(crate) fn scenario_of(
    source: &ScenarioFile,
    settings: &[Setting],
    warnings: &mut Vec<String>,
) -> Result<Scenario> {
    #[cfg(not(target_family = "wasm"))]
    if source.needs_compose() {
        return netsplit_compose::read(source, settings, warnings);
    }
    // The services of a compose file are programs.
    #[cfg(target_family = "wasm")]
    if source.is_compose_file {
        netsplit_course::executable::check_platform()?;
    }
    source.scenario(settings)
}

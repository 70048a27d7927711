//! The defaults that releases have changed.
//!
//! Failure files of version 2 and sweeps of format 0 have no [`Values`], so this table supplies them. A
//! release that changes a default adds a row to [`CHANGES`], and needs no other migration.

use super::Values;
use crate::file::Scenario;
use crate::file::overrides::Setting;
use crate::models::AnyModel;
use anyhow::Result;

/// A default that has changed.
struct Change {
    /// The first engine with the new default.
    engine: u32,
    models: &'static [&'static str],
    /// The old default, as `--set` takes it. Each key of a table has its own row: `client.timeout=100ms`.
    before: &'static str,
}

/// If a key has changed more than once, its latest change comes first.
const CHANGES: &[Change] =
    &[Change { engine: 8, models: &["kafka-transactions"], before: "transaction_timeout=60s" }];

impl Values {
    /// Returns the values that a scenario had in `engine`. `read` returns it after further settings.
    pub fn in_engine(
        engine: u32,
        model: &dyn AnyModel,
        read: &dyn Fn(&[Setting]) -> Result<Scenario>,
    ) -> Result<Values> {
        let changes = CHANGES.iter().filter(|it| engine < it.engine && it.models.contains(&model.name()));

        // As defaults, they yield to the scenario and its flags, and timers still follow the delays.
        let defaults = Vec::from_iter(changes.map(|change| Setting::of_default(change.before)));
        Ok(Values::of(model, &read(&defaults)?))
    }
}

//! Measures the CPU time that sweeps need to find the known bugs: `cargo bench --bench zoo -- TABLE [BUG...]`.
//!
//! | table | measures |
//! |---|---|
//! | `strategies` | each search strategy alone, in the bug's own scenario |
//! | `usual` | whole sweeps, with the nemesis "all" on the usual network |

#![expect(clippy::disallowed_types, reason = "a benchmark measures time")]

mod strategies;
mod timing;
mod usual;

use anyhow::{Context, Result, bail};
use netsplit_scenario::internal::models::Registry;
use netsplit_scenario::{KnownBug, Models};
use std::env;

/// The maximum number of states of an exhaustive search.
const STATES: usize = 10_000;

fn main() -> Result<()> {
    // Cargo passes `--bench`.
    let mut arguments = env::args().skip(1).filter(|word| word != "--bench");
    let table = arguments.next();

    let models = netsplit_models::all();
    let mut bugs = arguments.map(|name| known_bug(&models, &name)).collect::<Result<Vec<_>>>()?;
    if bugs.is_empty() {
        bugs = models.zoo().to_vec();
    }

    match table.as_deref() {
        Some("strategies") => strategies::print(&models, &bugs),
        Some("usual") => usual::print(&models, &bugs),
        _ => bail!("expected `strategies` or `usual`, and then the names of bugs"),
    }
}

fn known_bug(models: &Models, name: &str) -> Result<KnownBug> {
    let bug = models.zoo().iter().find(|bug| bug.name == name);
    bug.copied().with_context(|| format!("unknown bug {name:?}"))
}

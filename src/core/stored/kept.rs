//! Reads the kept failures of all releases.

use super::faults::convert_case;
use crate::replay::regressions::{Kept, field};

/// Returns whether a file has only its case, without anchors and without its sweep, as version 0.1.0 wrote it.
pub(crate) fn is_bare(text: &str) -> bool {
    field(text, "seed").is_some() && ["sweep", "time", "when"].iter().all(|word| field(text, word).is_none())
}

/// Gives the case that was read from `text` the meaning that it had in its engine.
pub(crate) fn convert(kept: &mut Kept, text: &str) {
    if let Some(engine) = field(text, "engine").and_then(|engine| engine.parse().ok()) {
        kept.case = convert_case(&kept.case, engine);
    }
}

//! Reads the kept failures of all releases.

use super::faults::convert_case;
use crate::replay::regressions::{Kept, field};

/// Returns whether a file has only its case, without anchors and without its sweep, as version 0.1.0 wrote it.
pub(crate) fn is_bare(text: &str) -> bool {
    field(text, "seed").is_some() && ["sweep", "time", "when"].iter().all(|word| field(text, word).is_none())
}

/// Returns whether the function that runs a sweep at `line` of `source` runs another one below it, which a bare file may mean.
///
/// A test has no hook at its end. So only its source tells whether a sweep is the last one that such a file could fit.
pub(crate) fn has_later_sweep(source: &str, line: u32) -> bool {
    let ends_function = |line: &str| line.starts_with('}') || line.trim_start().starts_with("#[test]");
    let rest = source.lines().skip(line as usize).take_while(|line| !ends_function(line));
    rest.filter(|line| !line.trim_start().starts_with("//")).any(|line| line.contains(".run()"))
}

/// Gives the case that was read from `text` the meaning that it had in its engine.
pub(crate) fn convert(kept: &mut Kept, text: &str) {
    if let Some(engine) = field(text, "engine").and_then(|engine| engine.parse().ok()) {
        kept.case = convert_case(&kept.case, engine);
    }
}

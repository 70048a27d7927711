//! The list of the assertions that programs have reported.

use crate::system::terminal::{say, say_fitted};
use netsplit::internal::assertions::{Assertions, Seeds};
use serde_json::{Value as Json, json};

/// Prints each assertion with its verdict over `runs` seeds. `setting` names the row of a sweep.
pub(crate) fn print(assertions: &Assertions, runs: u64, setting: &str) {
    if assertions.is_empty() {
        return;
    }
    say(format!("\n  assertions {setting}").trim_end());
    for (kind, message, seeds) in assertions.iter() {
        let count = match (seeds.failed, seeds.passed) {
            _ if runs == 1 => String::new(),
            (0, 0) => " (passes in no seed)".to_string(),
            (0, passed) => format!(" (passes in {passed} of {runs} seeds)"),
            (failed, _) => format!(" (fails in {failed} of {runs} seeds)"),
        };
        let count = if seeds.verdict() == "holds" && seeds.passed == 0 { " (never reached)" } else { &count };
        let message = message.replace(char::is_control, " ");
        say_fitted(&format!("  {:<9} {kind}: {message}{count}", seeds.verdict()));
    }
    say_fitted("  An assertion that no run reaches is listed only if the SDK has a catalog of them.");
    if assertions.iter().filter(|(.., seeds)| seeds.failed > 0).count() > 1 {
        say_fitted("  To shrink a particular one, add --set 'checks=[\"assertion MESSAGE\"]'.");
    }
}

pub(crate) fn json(assertions: &Assertions) -> Json {
    let one = |(kind, message, seeds): (&str, &str, Seeds)| {
        json!({
            "kind": kind,
            "message": message,
            "verdict": seeds.verdict(),
            "passed_seeds": seeds.passed,
            "failed_seeds": seeds.failed,
        })
    };
    assertions.iter().map(one).collect()
}

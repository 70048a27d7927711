//! Prints a shrunk failure as a Rust test, to be pasted next to the check that found it.
//!
//! The test runs the same check with the faults and edits of the case. Functions are printed by name. Closures
//! have none, so the test leaves a `todo!` for them.

use crate::check::experiment::PANICS;
use crate::check::shrink::{Case, Failure, commands, span, test};
use crate::check::{Sweep, harness};
use crate::judging::property::{Property, When};
use crate::judging::source::function;

impl Sweep<'_> {
    /// Returns the test as source code.
    pub(crate) fn as_test(&self, case: &Case, failure: &Failure) -> String {
        let Failure { property, how, .. } = failure;
        let calls = commands(case);
        let mut lines = Vec::new();
        let scenario = function(self.scenario_name).unwrap_or_else(|| {
            lines.push("// `scenario` is the closure that the check is given.".to_string());
            "scenario"
        });
        match &calls[..] {
            [] => lines.push(format!("netsplit::check({scenario})")),
            calls => {
                lines.push("netsplit::check(|seed| {".to_string());
                lines.push(format!("    let mut sim = {scenario}(seed);"));
                lines.extend(calls.iter().map(|call| format!("    {call}")));
                lines.extend(["    sim".to_string(), "})".to_string()]);
            }
        }
        lines.push(format!(".seeds({}..{})", case.seed, case.seed.saturating_add(1)));
        lines.push(format!(".duration({})", span(self.duration)));
        lines.push(format!(".within({})", span(self.within)));
        lines.push(".shrink_runs(0)".to_string());
        lines.extend(self.judged_by(property));
        lines.push(".run();".to_string());
        let name = harness::test().unwrap_or_default();
        let name = format!("{} seed {}", name.rsplit("::").next().unwrap_or_default(), case.seed);
        test(&name, how, &lines)
    }

    /// Returns the call that adds the violated property or promise, or `None` if the check does not need one.
    fn judged_by(&self, name: &str) -> Option<String> {
        let is_it = |property: &&Property<'_>| {
            name.strip_prefix(&property.name).is_some_and(|rest| ["", PANICS].contains(&rest))
        };
        if let Some(property) = self.experiment.properties.iter().find(is_it) {
            let condition = function(property.condition);
            let (name, todo) = (&property.name, "todo!(\"as in the check\")");
            return Some(match (property.when, condition) {
                (When::Always, _) if property.remembers() => {
                    format!(".always_remembering({name:?}, {todo}, {})", condition.unwrap_or(todo))
                }
                (When::Always, Some(condition)) if property.is_cache => {
                    format!(".always_of_each({name:?}, {condition})")
                }
                (When::Always, Some(condition)) => format!(".always({name:?}, {condition})"),
                (When::Always, None) => format!(".always({name:?}, |_| -> bool {{ {todo} }})"),
                (_, Some(condition)) => format!(".eventually_after_heal({name:?}, {condition})"),
                (_, None) => format!(".eventually_after_heal({name:?}, |_| -> bool {{ {todo} }})"),
            });
        }
        let promise = self.experiment.promises.iter().find(|promise| promise.name() == name)?;
        Some(format!(".{}", promise.call))
    }
}

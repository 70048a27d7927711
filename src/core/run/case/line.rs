//! A case in one line, for replay lines and printed tests.

use super::Case;
use crate::base::time::{Duration, format_span};

impl Case {
    /// Returns its text after the length of the first phase and the violated check, with semicolons between the items.
    pub(crate) fn in_one_line(&self, check: Option<&str>, duration: Option<Duration>) -> String {
        let mut items =
            Vec::from_iter(duration.map(|duration| format!("duration {}", format_span(duration))));
        items.extend(check.map(|check| format!("check {}", as_item(check))));

        // The text of a timer may have a semicolon of its own.
        items.extend(self.to_string().lines().map(|line| line.replace(';', r"\;")));
        items.join("; ")
    }
}

/// Returns the name of a check as a replay line has it.
pub(crate) fn as_item(check: &str) -> String {
    check.replace([';', '\n', '\\'], ",").trim().to_string()
}

/// Returns the lines of a call of [`Sweep::case`](crate::check::Sweep::case).
pub fn call_of_case(case: &Case, check: &str, duration: Option<Duration>) -> Vec<String> {
    let literal = format!("{:?}", case.in_one_line(Some(check), duration)).replace("; ", "; \\\n     ");
    format!(".case(\n    {literal},\n)").lines().map(String::from).collect()
}

//! Renders a finding for the terminal and for JUnit.

use super::{Finding, LeadUp, Nondeterminism};
use crate::observe::account::Entry;
use crate::properties::origin::ViolationKind;
use crate::replay::report::Document;
use crate::replay::shrink::{Shrunk, Size};
use crate::run::case::{Base, Failure};
use crate::run::twice;
use crate::sweep::Way;

/// The max number of lines of a case whose shrinking is unfinished. It can have one for each message of the run.
const MAX_UNFINISHED: usize = 30;

impl Finding {
    /// Tells the failure once, from its smallest run: what happened, the check, what led to it, and the faults.
    pub fn document(&self, is_verbose: bool) -> Document {
        let mut document = headline(&self.failure());
        document.append(self.details(is_verbose));
        document
    }

    /// Returns all of that but the headline.
    pub fn details(&self, is_verbose: bool) -> Document {
        let mut document = Document::default();
        match &self.trace {
            Some(LeadUp::CausalHistory(cause)) => document.append(cause.document(is_verbose)),
            Some(LeadUp::Account(entries)) => document.prose(table(entries)),
            None => {}
        }

        if let Some(nondeterminism) = &self.nondeterminism {
            document.prose(format!("\n{}", self.describe_nondeterminism(nondeterminism)));
        } else if let Some(shrunk) = &self.shrunk {
            document.prose(format!("\n{}", describe_shrinking(shrunk, is_verbose)));
            document.prose(self.describe_case());
        } else if let Some(why) = self.not_shrunk {
            document.prose(format!("\n  not shrunk: {why}"));
        }
        for assumption in self.broken_assumptions() {
            document.prose(format!("  {assumption}"));
        }
        document
    }

    /// Returns the reason of the violation in the smallest run, in one line.
    pub fn summary(&self) -> String {
        let is_flaky = self.nondeterminism.is_some();
        let prefix = if is_flaky { "the scenario is not deterministic; in one run: " } else { "" };
        format!("{prefix}{}", self.failure().how.lines().next().unwrap_or_default())
    }

    /// Returns the smallest case, in indented lines.
    pub fn describe_case(&self) -> String {
        let case = self.smallest_case();
        let mut lines = case.describe(&self.names);
        if self.is_abridged() {
            let more = lines.drain(MAX_UNFINISHED..).count();
            lines.push(format!("... and {more} more"));
        }
        lines.extend_from_slice(&self.event_triggers);
        lines.extend(self.total_loss.filter(|_| case.base == Base::Drawn).map(String::from));
        format!("    {}", lines.join("\n    "))
    }

    /// Returns whether shrinking has stopped at a case that is too long to print.
    pub fn is_abridged(&self) -> bool {
        let unfinished = self.shrunk.as_ref().filter(|shrunk| !shrunk.is_minimal);
        unfinished.is_some_and(|shrunk| shrunk.case.describe(&self.names).len() > MAX_UNFINISHED)
    }

    /// Returns where it was found, such as "under seed 7" or "by a random walk".
    pub fn origin(&self) -> String {
        match self.way {
            Some(Way::Seed) => format!("under seed {}", self.case.seed),
            Some(way) => way.to_string(),
            None => "in the given case".to_string(),
        }
    }

    fn describe_nondeterminism(&self, nondeterminism: &Nondeterminism) -> String {
        let Nondeterminism { repeats, violating, difference } = nondeterminism;
        let (seed, origin) = (self.case.seed, self.origin());
        let detail = twice::describe(difference.as_ref(), self.programs);
        format!(
            "nondeterminism: the scenario is not a function of its seed: two runs of seed {seed} differ\n  \
             the violation was found {origin}, and occurs in {violating} of {repeats} repetitions\n{detail}"
        )
    }
}

/// Says what happened, and then which check this violates. A property that returns only `false` has nothing to say but its name.
pub fn headline(failure: &Failure) -> Document {
    headline_with(failure, "")
}

/// Like [`headline`], with a `remark` before the name of the check.
pub(crate) fn headline_with(Failure { property, how, origin, .. }: &Failure, remark: &str) -> Document {
    if origin.kind == ViolationKind::False {
        return Document::from(format!("{remark}`{property}` is violated: {how}"));
    }
    let mut lines = how.lines();
    let mut document = Document::from(lines.next().unwrap_or_default());
    document.prose(format!("  {remark}`{property}` is violated"));
    // Further lines are a drawing of the history, or the values of an assertion.
    lines.for_each(|line| document.verbatim(line));
    document
}

fn describe_shrinking(Shrunk { before, after, runs, is_minimal, .. }: &Shrunk, is_verbose: bool) -> String {
    let shrunk = if *is_minimal { "shrunk" } else { "partly shrunk" };
    let from =
        if is_verbose { format!(" in {runs} runs from {}", describe_size(before)) } else { String::new() };
    format!("  {shrunk}{from} to {}:", describe_size(after))
}

/// Returns `3 faults, 1 altered message, 40 operations, 2 clients, 5 nodes`, without the counts of zero.
pub fn describe_size(size: &Size) -> String {
    let counts = [
        (size.faults, "fault"),
        (size.edits, "altered message"),
        (size.operations, "operation"),
        (size.clients, "client"),
        (size.nodes, "node"),
    ];
    let counted = counts.into_iter().filter(|(count, _)| *count > 0);
    let counted = counted.map(|(count, noun)| format!("{count} {noun}{}", if count == 1 { "" } else { "s" }));
    let no_faults = (size.items() == 0).then(|| "no faults".to_string());
    Vec::from_iter(no_faults.into_iter().chain(counted)).join(", ")
}

fn table(entries: &[Entry]) -> String {
    let width = entries.iter().map(|entry| entry.node.chars().count()).max().unwrap_or(0);
    let lines = entries.iter().flat_map(|entry| {
        let row = format!("{:>9.3}s  {:<width$}  {}", entry.at.as_seconds(), entry.node, entry.text);
        let details = entry.details.iter().map(move |detail| format!("{:12}{:width$}    {detail}", "", ""));
        [row].into_iter().chain(details)
    });
    lines.collect::<Vec<_>>().join("\n")
}

//! The causes of a failure: the faults, messages and random choices without which it goes away.

use super::branches::Branch;
use super::{Alteration, Explainer, readable};
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::faults::fault::{Change, Edit};
use crate::network::Fate;
use crate::properties::judge::Checked;
use crate::properties::property::When;
use crate::replay::reproduce::Reproduction;
use crate::run::case::{Case, Drawn, Failure, FaultInterval, Redraw};
use crate::run::heard::{Heard, Message};
use std::fmt;
use std::time::Duration;

/// Something in a run that could have been different.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Suspect {
    /// Whether a fault happens.
    Fault(FaultInterval),
    /// When and where a fault happens that a nemesis has drawn.
    Place(FaultInterval),
    /// The delay or the loss of a message.
    Message(Message),
    /// A random number that a process drew, counted from one, and when.
    Number(NodeId, u64, Time),
    /// What a client asked for in an operation, and when.
    Operation(NodeId, u64, Time),
}

/// A suspect without which the failure goes away, at least sometimes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    /// What is different, while everything else stays as it was.
    pub what: Suspect,
    /// The number of runs in which it was left out or drawn again.
    pub runs: usize,
    /// The number of these runs without the failure.
    pub passed: usize,
    /// One of the runs without the failure.
    pub passing: Case,
}

/// What caused a failure, the strongest cause first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Causes {
    /// The failure.
    pub failure: Failure,
    /// The number of faults, messages and random choices that were drawn again.
    pub suspects: usize,
    /// The number of runs that this took.
    pub runs: usize,
    /// The suspects that make a difference.
    pub causes: Vec<Cause>,
}

/// How often a suspect is drawn again to find out whether it can matter at all.
const FIRST: usize = 5;
/// How often a suspect that can matter is drawn again.
const REDRAWS: usize = 20;

impl Explainer<'_> {
    /// Draws each fault, message and random choice of a failing case again, one at a time, and returns those without which
    /// `violated` holds. Returns `None` if the case does not violate it.
    pub(crate) fn causes(&self, case: &Case, violated: &Checked) -> Option<Causes> {
        let reproduction = Reproduction::new(self.experiment, violated);
        let (failure, heard) = reproduction.repeat(case, true);
        let failure = reproduction.named_failure(&reproduction.trial(case)).or(failure)?;
        let end = if violated.must_hold(When::Always) { failure.time } else { Time::MAX };
        let suspects = self.suspects(case, &heard, end);
        let trial = reproduction.trial(case);
        let passes = |checks: &[Checked]| {
            checks.iter().all(|check| check.name != violated.name || check.holds() && check.is_judged())
        };
        let run = |branches: &[Branch]| -> Vec<bool> {
            // After an early end, those that are missing count as failing.
            let outcomes = self.branches(case, &trial, branches, &passes);
            outcomes.into_iter().map(|passes| passes == Some(true)).collect()
        };
        let first: Vec<Branch> =
            suspects.iter().flat_map(|(_, all)| all.iter().take(FIRST)).cloned().collect();
        let mut runs = first.len();
        let mut first = run(&first).into_iter();
        let mut matter = Vec::new();
        for (what, all) in suspects.iter() {
            let passed: Vec<bool> = first.by_ref().take(all.len().min(FIRST)).collect();
            if passed.contains(&true) {
                matter.push((what, all, passed));
            }
        }
        let rest: Vec<Branch> =
            matter.iter().flat_map(|(_, all, _)| all.iter().skip(FIRST)).cloned().collect();
        runs += rest.len();
        let mut rest = run(&rest).into_iter();
        let mut causes = Vec::new();
        for (what, all, mut passed) in matter {
            passed.extend(rest.by_ref().take(all.len().saturating_sub(FIRST)));
            let place = passed.iter().position(|passed| *passed).unwrap_or(0);
            causes.push(Cause {
                what: what.clone(),
                runs: passed.len(),
                passed: passed.iter().filter(|passed| **passed).count(),
                passing: all[place].1.apply(case),
            });
        }
        // Of equal causes, the one closest to the failure comes first.
        causes.cold_sort_by(|one, other| {
            let (more, fewer) = (other.passed * one.runs, one.passed * other.runs);
            more.cmp(&fewer).then(other.what.time().cmp(&one.what.time()))
        });
        Some(Causes { failure, suspects: suspects.len(), runs, causes })
    }

    /// Returns everything up to `end` that can be drawn again, with the cases in which it is.
    fn suspects(&self, case: &Case, heard: &Heard, end: Time) -> Vec<(Suspect, Vec<Branch>)> {
        let seeds: Vec<u64> = (1..=REDRAWS as u64).map(|more| case.seed.wrapping_add(more)).collect();
        let mut suspects = Vec::new();
        for (place, interval) in case.faults.iter().enumerate().filter(|(_, interval)| interval.at <= end) {
            let replaced = |by| (Time::ZERO, Alteration::Replace(place, by));
            suspects.push((Suspect::Fault(interval.clone()), vec![replaced(None)]));
            let others: Vec<Branch> =
                self.other_faults(case, place, &seeds).map(|other| replaced(Some(other))).collect();
            if !others.is_empty() {
                suspects.push((Suspect::Place(interval.clone()), others));
            }
        }
        let messages = heard.messages.iter().filter(|message| message.sent <= end);
        let mut fates: Map<usize, Vec<Change>> = Map::new();
        for &seed in &seeds {
            let sim = (self.experiment.scenario)(seed);
            for (place, Message { address, .. }) in messages.clone().enumerate() {
                fates.entry(place).or_default().push(match sim.drawn_fate(*address) {
                    Fate::Lost => Change::Drop,
                    Fate::Arrives { after, .. } => Change::Delay(Duration::from_nanos(after)),
                });
            }
        }
        for (message, fates) in messages.zip(fates.into_values()) {
            let Message { address, kind, .. } = message;
            let edit = |change| Edit { address: *address, kind: Some(kind.clone()), change };
            let now = case.edits.iter().chain(&heard.unusual).chain(&heard.delays);
            let now = now.clone().find(|edit| edit.address == *address).map(|edit| &edit.change);
            // A constant delay cannot be drawn again.
            if fates.iter().any(|fate| Some(fate) != now) {
                let edits = fates.into_iter().map(|fate| (message.sent, Alteration::Edit(edit(fate))));
                suspects.push((Suspect::Message(message.clone()), edits.collect()));
            }
        }
        let redrawn =
            |at, what| seeds.iter().map(|&seed| (at, Alteration::Redraw(Redraw { what, seed }))).collect();
        for (&node, times) in &heard.numbers {
            for (number, at) in (1..).zip(times).filter(|(_, at)| **at <= end) {
                suspects
                    .push((Suspect::Number(node, number, *at), redrawn(*at, Drawn::Number(node, number))));
            }
        }
        for (&client, operations) in &heard.operations {
            for &(operation, at) in operations.iter().filter(|(_, at)| *at <= end) {
                let what = Suspect::Operation(client, operation, at);
                // The time of an operation is drawn before it begins.
                suspects.push((what, redrawn(Time::ZERO, Drawn::Operation(client, operation))));
            }
        }
        suspects
    }

    /// Returns the faults that the nemesis draws from other seeds instead of the one at `place`.
    fn other_faults<'c>(
        &'c self,
        case: &'c Case,
        place: usize,
        seeds: &'c [u64],
    ) -> impl Iterator<Item = FaultInterval> + 'c {
        let FaultInterval { fault, .. } = &case.faults[place];
        let of_kind = |interval: &&FaultInterval| interval.fault.kind() == fault.kind();
        let number = case.faults[..place].iter().filter(of_kind).count();
        let sim = (self.experiment.scenario)(case.seed);
        seeds.iter().filter_map(move |seed| {
            let drawn =
                self.experiment.faults.draw_intervals(sim.world(), *seed, fault.nodes().first().copied());
            drawn.iter().filter(|interval| interval.fault.kind() == fault.kind()).cycle().nth(number).cloned()
        })
    }
}

impl Suspect {
    /// Returns when it happened.
    pub fn time(&self) -> Time {
        match self {
            Suspect::Fault(interval) | Suspect::Place(interval) => interval.at,
            Suspect::Message(message) => message.sent,
            Suspect::Number(.., at) | Suspect::Operation(.., at) => *at,
        }
    }
}

impl fmt::Display for Suspect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Suspect::Fault(interval) => write!(f, "{interval} (left out)"),
            Suspect::Place(interval) => write!(f, "{interval} (at another time and place)"),
            Suspect::Message(Message { address, kind, sent, arrived }) => {
                write!(f, "{} ({kind}), sent at {}, ", address.in_words(), readable(*sent))?;
                match arrived {
                    Some(arrived) => write!(f, "handled at {}", readable(*arrived)),
                    None => f.write_str("never handled"),
                }
            }
            Suspect::Number(node, number, at) => {
                write!(f, "random number {number} of {node}, at {}", readable(*at))
            }
            Suspect::Operation(client, operation, at) => {
                write!(f, "operation {operation} of {client}, at {}", readable(*at))
            }
        }
    }
}

/// The number of causes that are printed.
const SHOWN: usize = 8;

impl fmt::Display for Causes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Causes { suspects, runs, causes, .. } = self;
        if causes.is_empty() {
            return write!(
                f,
                "no single cause: the failure remains if any one of {suspects} faults, messages and random choices \
                 changes ({runs} runs)"
            );
        }
        write!(
            f,
            "{} of {suspects} faults, messages and random choices matter ({runs} runs). Changing only this removes \
             the failure:",
            causes.len()
        )?;
        for Cause { what, runs, passed, .. } in causes.iter().take(SHOWN) {
            write!(f, "\n  {passed:>3} of {runs:>2}  {what}")?;
        }
        match causes.len().checked_sub(SHOWN) {
            None | Some(0) => Ok(()),
            Some(more) => write!(f, "\n  and {more} more"),
        }
    }
}

//! From a tally to the verdicts of a sweep, for Rust and for every command.

use super::{CheckTally, Lack, Policy, Tally, Unjudged};
use crate::faults::nemesis::table::SEEDS_FOR_ALL_KINDS;
use crate::properties::programs::assertions;
use std::fmt;

/// A kind of [`Gap`] that the user accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Allowed {
    Inconclusive,
    Unanswered,
    Unreadable,
    InertFaults,
}

/// How much of a sweep a tally covers. Only all seeds can show that something never happens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    Whole,
    /// The one run that was asked for. It needs the faults that the user has written, but no other evidence.
    Run,
    /// The seeds that were asked for, such as a replay or a part. Others may fill their gaps.
    Sample,
    /// Runs are missing.
    Incomplete,
    Interrupted,
}

/// The result of a sweep. That of several is the max.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Status {
    Passed,
    Undecided,
    /// The scenario has a mistake that only its runs could show.
    Invalid,
    Failed,
    Interrupted,
}

/// The verdict on one check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict<'t> {
    Holds,
    Violated,
    /// No seed has reached a reachable property.
    Unreached,
    Inconclusive(&'t Unjudged),
    /// Exhaustive search has violated it, and no timed run confirms that, for this reason.
    Unconfirmed(&'t str),
    /// No seed has finished.
    NotRun,
}

/// Something that a sweep was meant to test, and has not tested.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gap<'t> {
    Inconclusive {
        check: &'t str,
        unjudged: &'t Unjudged,
    },
    Unreached {
        check: &'t str,
    },
    Unconfirmed {
        check: &'t str,
        why: &'t str,
    },
    /// The kind is empty for programs.
    Unanswered {
        role: &'t str,
        kind: &'t str,
        why: Option<&'t str>,
    },
    Unreadable {
        record: String,
    },
    MissedAssertion {
        message: &'t str,
    },
    UnmatchedTarget {
        target: &'t str,
    },
    InertFaults {
        kind: &'t str,
    },
    /// A fault that the user has written has had no effect.
    InertFault {
        fault: &'t str,
        why: &'t str,
    },
    /// A fault that the user has written waits for an event that no run has had.
    MissedEvent {
        fault: &'t str,
        why: &'t str,
    },
}

/// The result of [`Tally::verdicts`].
#[non_exhaustive]
pub struct Verdicts<'t> {
    pub checks: Vec<(&'t CheckTally, Verdict<'t>)>,
    /// The gaps that are not allowed.
    pub gaps: Vec<Gap<'t>>,
    pub status: Status,
}

impl Tally {
    pub fn verdicts(&self, policy: &Policy, extent: Extent) -> Verdicts<'_> {
        let checks: Vec<_> = self.checks.iter().map(|check| (check, check.verdict())).collect();

        let mut gaps = self.gaps(policy);
        gaps.retain(|gap| gap.counts_in(extent));
        gaps.retain(|gap| gap.allowed_by().is_none_or(|allowed| !policy.allowed.contains(&allowed)));

        let of_extent = match extent {
            Extent::Interrupted => Status::Interrupted,
            Extent::Whole | Extent::Run | Extent::Sample if self.seeds > 0 => Status::Passed,
            _ => Status::Undecided,
        };
        let is_violated = checks.iter().any(|(_, verdict)| *verdict == Verdict::Violated);
        let others = gaps.iter().map(Gap::status).chain(is_violated.then_some(Status::Failed));
        Verdicts { status: others.fold(of_extent, Status::max), checks, gaps }
    }

    fn gaps(&self, policy: &Policy) -> Vec<Gap<'_>> {
        // A harness may test by its commands alone.
        let has_substitute = |check: &str| check == assertions::CHECK && !self.assertions.is_empty();
        let is_required =
            |check: &String, unjudged| policy.requires(check, unjudged) && !has_substitute(check);

        let mut gaps = Vec::new();
        for tally @ CheckTally { name: check, .. } in &self.checks {
            match tally.verdict() {
                // A scenario may overload its model on purpose.
                Verdict::Inconclusive(unjudged @ Unjudged { lack: Lack::Time, .. })
                    if !is_required(check, unjudged) => {}
                Verdict::Inconclusive(unjudged)
                    if unjudged.lack.may_hide_violation() || is_required(check, unjudged) =>
                {
                    gaps.push(Gap::Inconclusive { check, unjudged });
                }
                Verdict::Unreached => gaps.push(Gap::Unreached { check }),
                Verdict::Unconfirmed(why) => gaps.push(Gap::Unconfirmed { check, why }),
                _ => {}
            }
        }

        let unanswered = self.requests.unanswered(self.seeds);
        gaps.extend(unanswered.map(|(role, kind, why)| Gap::Unanswered { role, kind, why }));
        gaps.extend(self.caveats.unreadable().map(|record| Gap::Unreadable { record }));
        gaps.extend(self.assertions.missed().map(|message| Gap::MissedAssertion { message }));

        gaps.extend(self.unmatched_targets().map(|target| Gap::UnmatchedTarget { target }));
        let has_effect = self.faults.keys().any(|kind| self.has_had_effect(kind));
        let inert = self.inert_kinds().filter(|kind| !(has_effect && self.optional.contains(*kind)));
        let inert =
            inert.filter(|kind| policy.faults.iter().all(|(_, written)| written.as_deref() != Some(kind)));
        gaps.extend(inert.map(|kind| Gap::InertFaults { kind }));

        for (fault, why) in self.keys.iter().filter(|(key, _)| policy.faults.iter().any(|it| it.0 == **key)) {
            let Some(why) = why else { continue };
            gaps.push(match self.events.get(fault) {
                Some(false) => Gap::MissedEvent { fault, why },
                _ => Gap::InertFault { fault, why },
            });
        }
        gaps
    }

    /// Returns the kinds of fault that have had their chance, but no effect.
    pub(crate) fn inert_kinds(&self) -> impl Iterator<Item = &str> {
        let has_had_chance = |occurred: u64| occurred > 0 || self.seeds >= SEEDS_FOR_ALL_KINDS;
        let tried = self.faults.iter().filter(move |(_, (occurred, _))| has_had_chance(*occurred));
        tried.map(|(kind, _)| kind.as_str()).filter(|kind| !self.has_had_effect(kind))
    }

    /// Returns whether a kind of fault has had an effect under a seed or in a walk.
    pub(crate) fn has_had_effect(&self, kind: &str) -> bool {
        self.faults.get(kind).is_some_and(|(_, effects)| *effects > 0) || self.walked.effective.contains(kind)
    }

    pub(crate) fn unmatched_targets(&self) -> impl Iterator<Item = &str> {
        let unmatched = self.targets.iter().filter(|(_, has_matched)| !**has_matched);
        unmatched.map(|(target, _)| target.as_str()).filter(|target| !self.walked.effective.contains(*target))
    }
}

impl CheckTally {
    pub fn verdict(&self) -> Verdict<'_> {
        let is_exercised = self.exercised > 0 || self.is_reached_in_search;
        match &self.unjudged {
            _ if self.violated > 0 || self.has_uncounted_violation => Verdict::Violated,
            _ if let Some(why) = &self.unconfirmed => Verdict::Unconfirmed(why),
            Some(unjudged) if !is_exercised || unjudged.lack.may_hide_violation() => {
                Verdict::Inconclusive(unjudged)
            }
            None if self.exercised == 0 => Verdict::NotRun,
            _ if self.is_reachable() && self.reached == 0 && !self.is_reached_in_search => Verdict::Unreached,
            _ => Verdict::Holds,
        }
    }
}

impl Verdict<'_> {
    /// Returns the word for it in reports.
    pub fn word(self) -> &'static str {
        match self {
            Verdict::Holds => "holds",
            Verdict::Violated => "violated",
            Verdict::Unreached => "not reached",
            Verdict::Inconclusive(_) => "inconclusive",
            Verdict::Unconfirmed(_) => "undecided",
            Verdict::NotRun => "not run",
        }
    }
}

impl Allowed {
    /// Returns its name in the key `allow`, and after `allow_` in Rust.
    pub fn name(self) -> &'static str {
        match self {
            Allowed::Inconclusive => "inconclusive",
            Allowed::Unanswered => "unanswered",
            Allowed::Unreadable => "unreadable",
            Allowed::InertFaults => "inert_faults",
        }
    }
}

impl Gap<'_> {
    pub fn status(&self) -> Status {
        match self {
            Gap::Unreached { .. } => Status::Failed,
            Gap::UnmatchedTarget { .. } | Gap::MissedEvent { .. } => Status::Invalid,
            _ => Status::Undecided,
        }
    }

    /// Returns the way to accept it, if there is one.
    pub fn allowed_by(&self) -> Option<Allowed> {
        match self {
            Gap::Inconclusive { .. } | Gap::Unconfirmed { .. } | Gap::MissedAssertion { .. } => {
                Some(Allowed::Inconclusive)
            }
            Gap::Unanswered { .. } => Some(Allowed::Unanswered),
            Gap::Unreadable { .. } => Some(Allowed::Unreadable),
            Gap::UnmatchedTarget { .. }
            | Gap::InertFaults { .. }
            | Gap::InertFault { .. }
            | Gap::MissedEvent { .. } => Some(Allowed::InertFaults),
            Gap::Unreached { .. } => None,
        }
    }

    /// Returns whether it counts although the runs are only this much of a sweep.
    fn counts_in(&self, extent: Extent) -> bool {
        match self {
            Gap::InertFault { .. } | Gap::MissedEvent { .. } => matches!(extent, Extent::Whole | Extent::Run),
            Gap::Unconfirmed { .. } => true,
            _ => extent == Extent::Whole || self.may_hide_violation(),
        }
    }

    /// Returns whether a finished run may have failed unseen, so that no other seed can fill the gap.
    fn may_hide_violation(&self) -> bool {
        match self {
            Gap::Inconclusive { unjudged, .. } => unjudged.lack.may_hide_violation(),
            gap => matches!(gap, Gap::Unreadable { .. }),
        }
    }
}

impl fmt::Display for Gap<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Gap::Inconclusive { check, unjudged: Unjudged { lack, lowest, why, .. } }
                if lack.may_hide_violation() =>
            {
                write!(f, "`{check}` has no verdict under seed {lowest}: {why}")
            }
            Gap::Inconclusive { check, unjudged } => write!(f, "no seed checks `{check}`: {}", unjudged.why),
            Gap::Unreached { check } => write!(f, "no seed reaches `{check}`"),
            Gap::Unanswered { role, why: Some(why), .. } => {
                write!(f, "no request of `{role}` succeeds under any seed: {why}")
            }
            Gap::Unanswered { role, kind: "", .. } => {
                write!(f, "no request of `{role}` succeeds under any seed")
            }
            Gap::Unanswered { role, kind, .. } => {
                write!(f, "`{role}` gets no answer to `{kind}` under any seed")
            }
            Gap::Unreadable { record } => write!(f, "a record is unreadable: {record}"),
            Gap::MissedAssertion { message } => write!(f, "the assertion `{message}` passes under no seed"),
            Gap::UnmatchedTarget { target } => write!(f, "{target} never matches under any seed"),
            Gap::InertFaults { kind } => write!(f, "{kind} had no effect under any seed"),
            Gap::InertFault { fault, why } => write!(f, "{fault} has no effect: {why}"),
            Gap::MissedEvent { fault, why } => write!(f, "{fault} never happens: {why}"),
            Gap::Unconfirmed { check, why } => {
                write!(f, "exhaustive search violates `{check}`, but no timed run confirms that: {why}")
            }
        }
    }
}

//! Shrinks the faults of threads.
//!
//! A run has hundreds of stalls, and each moves all later ones, so they have a search of their own.

use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::faults::fault::{Fault, Stall, ThreadFault};
use crate::replay::shrink::{Mode, Options, Shrinking, Shrunk, Size, Subject};
use crate::run::case::{Case, Failure, FaultInterval};

/// The max number of failed attempts to remove earlier stalls. If the last stall depends on them, all fail.
const MAX_IN_VAIN: u32 = 24;
/// The changes of an address that are tried: fewer syscalls, and more arrivals at its breakpoint. The numbers
/// are a heuristic, not derived from the kernel: a short sample of small offsets, since each costs a run.
const NEARBY: [(u64, u32); 10] =
    [(0, 0), (1, 0), (2, 0), (3, 0), (4, 0), (7, 0), (12, 0), (1, 1), (6, 1), (11, 1)];

type ShrinkRest<'s> = &'s dyn Fn(Subject<'_>, &Case, &Shrinking<'_>) -> Option<Shrunk>;

struct Search<'s> {
    subject: Subject<'s>,
    shrinking: &'s Shrinking<'s>,
    /// The smallest case so far is `rest` with the faults in `threads`.
    rest: Case,
    threads: Vec<FaultInterval>,
    failure: Failure,
    runs: u64,
}

/// Shrinks the faults of threads. `shrink_rest` shrinks the other faults, while those of threads stay fixed.
pub(in crate::replay) fn shrink(
    subject: Subject<'_>,
    case: &Case,
    shrinking: &Shrinking<'_>,
    shrink_rest: ShrinkRest<'_>,
) -> Option<Shrunk> {
    let mut rest = case.clone();
    let threads: Vec<FaultInterval> =
        rest.faults.extract_if(.., |interval| of_threads(interval).is_some()).collect();
    let ran = (subject.run)(case, Mode::Listening);
    let mut search = Search { subject, shrinking, rest, threads, failure: ran.failure?, runs: 0 };

    let explicit = with_listed_stalls(&search.threads, &ran.heard.threads);
    let thread_faults_before = explicit.len();
    search.find_deciding_stall(explicit);
    let mut is_minimal = search.remove_superfluous();

    let run = |case: &Case, mode| (subject.run)(&joined(case, &search.threads), mode);
    let options = Options { runs: shrinking.options.runs - search.runs, ..shrinking.options };
    let left = Shrinking { options, ..*shrinking };
    let shrunk = shrink_rest(Subject { run: &run, ..subject }, &search.rest, &left)?;

    // The size of a case also counts the absent nodes that its failure needs.
    let needed_absent = shrunk.after.faults - shrunk.case.faults.len();
    let has_fewer = shrunk.case.items() < search.rest.items() || !shrunk.case.absent.is_empty();
    search.rest = shrunk.case;
    search.failure = shrunk.failure;
    search.runs += shrunk.runs;

    // Stalls that the larger case needed may be superfluous now.
    let has_removed_restart = search.remove_restart();
    if has_removed_restart || has_fewer {
        is_minimal = search.remove_superfluous();
    }

    let case = joined(&search.rest, &search.threads);
    Some(Shrunk {
        before: Size { faults: shrunk.before.faults + thread_faults_before, ..shrunk.before },
        after: Size { faults: case.faults.len() + needed_absent, ..shrunk.after },
        case,
        failure: search.failure,
        runs: search.runs,
        is_minimal: is_minimal && shrunk.is_minimal,
    })
}

fn of_threads(interval: &FaultInterval) -> Option<(NodeId, ThreadFault)> {
    if let Fault::Threads { node, fault } = interval.fault { Some((node, fault)) } else { None }
}

fn from_start((node, fault): (NodeId, ThreadFault)) -> FaultInterval {
    FaultInterval { at: Time::ZERO, until: None, fault: Fault::Threads { node, fault } }
}

fn joined(rest: &Case, threads: &[FaultInterval]) -> Case {
    Case { faults: [threads, &rest.faults].concat(), ..rest.clone() }
}

/// Returns the faults that set the CPUs or the schedule of a node.
fn settings(threads: &[FaultInterval]) -> Vec<FaultInterval> {
    let is_setting = |interval: &&FaultInterval| {
        matches!(of_threads(interval), Some((_, ThreadFault::Cpus(_) | ThreadFault::Schedule(_))))
    };
    threads.iter().filter(is_setting).cloned().collect()
}

/// Returns the faults with the stalls that have happened, in their order, in place of random ones.
fn with_listed_stalls(threads: &[FaultInterval], happened: &[(NodeId, ThreadFault)]) -> Vec<FaultInterval> {
    let stalls = happened.iter().copied().filter(|(_, fault)| matches!(fault, ThreadFault::Stall(_)));
    settings(threads).into_iter().chain(stalls.map(from_start)).collect()
}

impl Search<'_> {
    fn is_stopped(&self) -> bool {
        self.runs >= self.shrinking.options.runs || (self.shrinking.is_stopped)()
    }

    /// Keeps a case if it fails in the same way.
    fn try_case(&mut self, rest: Case, threads: Vec<FaultInterval>) -> bool {
        if self.is_stopped() {
            return false;
        }
        self.runs += 1;
        let failure = self.subject.spend(&joined(&rest, &threads), Mode::Full).failure;

        let Some(failure) = failure.filter(|it| it.is_like(&self.failure)) else { return false };
        self.rest = rest;
        self.threads = threads;
        self.failure = failure;
        true
    }

    fn try_threads(&mut self, threads: Vec<FaultInterval>) -> bool {
        self.try_case(self.rest.clone(), threads)
    }

    /// Removes all faults of threads if the failure needs none. Otherwise, goes on from their `explicit` form.
    fn find_deciding_stall(&mut self, explicit: Vec<FaultInterval>) {
        if self.threads.is_empty() {
            return;
        }
        let fails_without = self.try_threads(Vec::new());
        if fails_without {
            return;
        }

        let fails_as_listed = self.try_threads(explicit);
        if fails_as_listed {
            self.remove_later();
            self.try_last_alone();
        }
    }

    /// Bisects for the stall that decides the failure. Removing later ones leaves the run up to it as it is.
    fn remove_later(&mut self) {
        let mut passing = 0;
        while passing + 1 < self.threads.len() {
            let middle = passing.midpoint(self.threads.len());
            if !self.try_threads(self.threads[..middle].to_vec()) {
                passing = middle;
            }
        }
    }

    /// Tries the last stall without the others, at a few nearby addresses. Those others have added syscalls on
    /// contended locks, after which arrivals count anew.
    fn try_last_alone(&mut self) {
        let settings = settings(&self.threads);
        let Some((node, ThreadFault::Stall(last))) = self.threads.last().and_then(of_threads) else { return };

        for (fewer_syscalls, more_arrivals) in NEARBY {
            let is_alone = self.threads.len() <= settings.len() + 1;
            if is_alone || (more_arrivals > 0 && last.breakpoint.is_none()) {
                continue;
            }
            let Some(syscall) = last.syscall.checked_sub(fewer_syscalls) else { continue };

            let breakpoint =
                last.breakpoint.map(|(place, arrivals)| (place, arrivals.saturating_add(more_arrivals)));
            let alone = from_start((node, ThreadFault::Stall(Stall { syscall, breakpoint, ..last })));
            self.try_threads([&settings[..], &[alone]].concat());
        }
    }

    /// Removes pieces from before the last fault, large ones first. Returns whether it has tried each single fault.
    fn remove_earlier(&mut self) -> bool {
        let mut length = self.threads.len().saturating_sub(1);
        let mut in_vain = 0;
        while length > 0 {
            let before = self.threads.len();
            let mut end = before - 1;
            while end > 0 {
                if in_vain == MAX_IN_VAIN || self.is_stopped() {
                    return false;
                }
                let start = end.saturating_sub(length);
                if !self.try_threads([&self.threads[..start], &self.threads[end..]].concat()) {
                    in_vain += 1;
                }
                end = start;
            }
            length = if length > 1 || self.threads.len() < before { length.div_ceil(2) } else { 0 };
        }
        true
    }

    /// Removes the faults that the failure does not need. Returns whether it has shown that it needs all others.
    fn remove_superfluous(&mut self) -> bool {
        // Without the last fault, earlier ones may be superfluous, too.
        while self.remove_earlier() {
            let Some((_, earlier)) = self.threads.split_last() else { return true };
            if self.is_stopped() {
                return false;
            }
            if !self.try_threads(earlier.to_vec()) {
                return true;
            }
        }
        false
    }

    /// Tries the schedule of the culprit's last start in its first start, without other faults. A restart may
    /// matter only because it gives a program another schedule.
    fn remove_restart(&mut self) -> bool {
        if !self.rest.faults.iter().any(ends_with_restart) || self.is_stopped() {
            return false;
        }

        // This run is free: the search has paid for the same case, and the memo has its turns.
        let ran = (self.subject.run)(&joined(&self.rest, &self.threads), Mode::Listening);
        let Some(node) = ran.failure.and_then(|failure| failure.origin.culprit) else { return false };
        let own = Vec::from_iter(ran.heard.threads.iter().filter(|(other, _)| *other == node));
        let Some(last_start) = own.iter().rposition(|(_, fault)| matches!(fault, ThreadFault::Schedule(_)))
        else {
            return false;
        };

        let mut threads = settings(&self.threads);
        for &&(_, mut fault) in &own[last_start..] {
            if let ThreadFault::Stall(stall) = &mut fault {
                stall.restarts = 0;
            }
            threads.push(from_start((node, fault)));
        }
        self.try_case(Case { faults: Vec::new(), ..self.rest.clone() }, threads)
    }
}

fn ends_with_restart(interval: &FaultInterval) -> bool {
    interval.until.is_some() && matches!(interval.fault.repair(), Some(Fault::Restart(_)))
}

//! Records the named durations that processes report.

use super::{Answer, Details, Measures, Metrics, Probe, Windows};
use crate::base::index::Index;
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::nodes::process::Outcome;
use crate::nodes::timing::{Edge, Timing};

/// The duration of a queue's messages from [`Mark::Queued`](crate::process::Mark::Queued) until they are processed.
pub(crate) const PROCESSING: &str = "processing";
/// The same until their client gets a response.
pub(crate) const CONFIRMATION: &str = "confirmation";

/// Returns the stage of a queue that latency measures, and the other one.
pub(crate) fn stages(ends_at_processing: bool) -> [&'static str; 2] {
    if ends_at_processing { [PROCESSING, CONFIRMATION] } else { [CONFIRMATION, PROCESSING] }
}

/// One duration.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lapse {
    pub node: NodeId,
    pub start: Time,
    pub end: Option<Time>,
}

/// Returns the first durations, as far as they have ended before `now`.
#[cfg(feature = "plot")]
pub(crate) fn settled_lapses(lapses: &[Lapse], now: Time) -> &[Lapse] {
    let count = lapses.iter().take_while(|lapse| lapse.end.is_some_and(|end| end < now)).count();
    &lapses[..count]
}

/// The durations of one name.
#[derive(Clone, Debug, Default)]
struct Series {
    /// In the order of their start.
    lapses: Vec<Lapse>,
    /// The indices of those that run, by their node unless nodes hold them off, and by their subject.
    running: Index<(Option<NodeId>, u64), usize>,
    /// The nodes that hold off each subject.
    holders: Map<u64, Set<NodeId>>,
}

impl Series {
    #[inline]
    fn start(&mut self, key: (Option<NodeId>, u64), node: NodeId, start: Time) {
        self.running.entry(key).or_insert_with(|| {
            self.lapses.push(Lapse { node, start, end: None });
            self.lapses.len() - 1
        });
    }

    #[inline]
    fn end(&mut self, key: (Option<NodeId>, u64), time: Time) {
        if let Some(index) = self.running.remove(&key) {
            self.lapses[index].end = Some(time);
        }
    }

    /// Starts or ends the duration of a subject after `node` has changed who holds it off.
    fn follow_holders(&mut self, subject: u64, paused: &Set<NodeId>, node: NodeId, time: Time) {
        match self.holders[&subject].iter().all(|holder| paused.contains(holder)) {
            true => self.start((None, subject), node, time),
            false => self.end((None, subject), time),
        }
    }

    fn crash(&mut self, node: NodeId, time: Time) {
        for (_, index) in self.running.extract_if(|(owner, _), _| *owner == Some(node)) {
            self.lapses[index].end = Some(time);
        }
        self.holders.values_mut().for_each(|holders| _ = holders.remove(&node));
    }
}

/// All named durations of a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Durations {
    series: Map<&'static str, Series>,
    paused: Set<NodeId>,
}

impl Durations {
    #[inline]
    pub(super) fn report(&mut self, time: Time, node: NodeId, Timing { name, subject, edge }: Timing) {
        let series = self.series.of_constant(name);
        match edge {
            Edge::Start => series.start((Some(node), subject), node, time),
            Edge::End => series.end((Some(node), subject), time),
            Edge::HoldOff(holds) => {
                let holders = series.holders.entry(subject).or_default();
                _ = if holds { holders.insert(node) } else { holders.remove(&node) };
                series.follow_holders(subject, &self.paused, node, time);
            }
        }
    }

    /// Forgets the durations that are [settled](settled_lapses).
    #[cfg(feature = "plot")]
    pub(super) fn forget(&mut self, now: Time) {
        for Series { lapses, running, .. } in self.series.values_mut() {
            let count = settled_lapses(lapses, now).len();
            lapses.drain(..count);
            running.values_mut().for_each(|index| *index -= count);
        }
    }

    #[cold]
    pub(super) fn fault(&mut self, time: Time, fault: &Fault) {
        let Some(node) = fault.node() else { return };
        match fault {
            Fault::Crash(_) | Fault::Kill(_) | Fault::Wipe(_) => {
                self.paused.remove(&node);
                self.series.values_mut().for_each(|series| series.crash(node, time));
            }
            Fault::Pause(_) => _ = self.paused.insert(node),
            Fault::Resume(_) => _ = self.paused.remove(&node),
            _ => return,
        }

        for series in self.series.values_mut() {
            for subject in Vec::from_iter(series.holders.keys().copied()) {
                series.follow_holders(subject, &self.paused, node, time);
            }
        }
    }
}

impl Metrics {
    /// See [`stages`].
    pub(crate) fn stages(&self) -> [&'static str; 2] {
        stages(self.ends_at_processing)
    }

    /// Returns the measures of each [named duration](crate::process::Context::start_duration), and for a queue those of `processing`.
    /// Their `latencies` are the durations that started after the warm-up.
    pub fn durations(&self) -> Vec<(&'static str, Measures)> {
        let [_, other] = self.stages();
        let mut all = Vec::from_iter(self.measures_of_other_stage().map(|measures| (other, measures)));
        if self.ends_at_processing {
            all.insert(0, (PROCESSING, self.measures()));
        }
        for (name, lapses) in self.lapses() {
            let mut window = Windows::single(self.start()..self.end(), self.end());
            self.probes_of(lapses, self.end()).for_each(|probe| window.add(&probe));
            all.push((name, window.counted.remove(0).into_measures()));
        }
        all
    }

    /// Returns the durations of each name that has any.
    pub(crate) fn lapses(&self) -> impl Iterator<Item = (&'static str, &Vec<Lapse>)> {
        let reported = self.durations.series.iter().map(|(name, series)| (*name, &series.lapses));
        reported.chain([self.visibility.lapses()]).filter(|(_, lapses)| !lapses.is_empty())
    }

    /// Returns the durations that have started by `end`, as operations that succeed, in time or late.
    pub(crate) fn probes_of(&self, lapses: &[Lapse], end: Time) -> impl Iterator<Item = Probe> {
        lapses.iter().filter(move |lapse| lapse.start <= end).map(|lapse| self.probe_of(lapse))
    }

    /// Returns a copy that has the durations of one name as its operations. Those that still run are open.
    #[cfg(feature = "plot")]
    pub(crate) fn of_duration(&self, name: &str) -> Option<Metrics> {
        let [main, other] = self.stages();
        let is_queue = self.details.iter().any(|details| details.is_queued);
        let probes = if is_queue && name == main {
            Vec::from_iter(self.probes())
        } else if is_queue && name == other {
            self.probes().filter_map(|probe| self.of_other_stage(&probe)).collect()
        } else {
            let (_, lapses) = self.lapses().find(|(own, _)| *own == name)?;
            self.probes_of(lapses, self.end()).collect()
        };
        let operation = |Probe { client, invoked, ended, outcome, details, .. }: Probe| {
            let responded = outcome.filter(|_| !details.is_unfinished).map(|outcome| (ended, outcome));
            (super::Operation { client, invoked, responded }, details)
        };
        let (operations, details) = probes.into_iter().map(operation).unzip();
        let drain = self.drain.clone();
        Some(Metrics { operations, details, last: self.last, drain, ..Metrics::default() })
    }

    /// A duration that still runs counts with its time so far, even if it started in the warm-up.
    #[inline]
    fn probe_of(&self, &Lapse { node, start, end }: &Lapse) -> Probe {
        let start = if end.is_none() { start.max(self.start()) } else { start };
        let ended = end.unwrap_or(self.observed_until()).max(start);
        let answer = if ended - start > self.deadline_of_durations() {
            Answer::Late
        } else if end.is_none() {
            Answer::Pending
        } else {
            Answer::Ok
        };
        let details = Details { is_unfinished: end.is_none(), ..Details::default() };
        Probe {
            client: node,
            invoked: start,
            ended,
            outcome: Some(Outcome::Ok),
            details,
            answer,
            timeout: None,
        }
    }
}

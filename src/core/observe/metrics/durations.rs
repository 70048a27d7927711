//! Records the named durations that processes report.

use super::operations::{Answer, Probe};
use super::{Details, Measures, Metrics, Timeline};
use crate::base::index::Index;
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::base::time::Time;
use crate::faults::fault::Fault;
use crate::protocol::process::Outcome;
use crate::protocol::timing::{Edge, Timing};

/// The duration of a queue's messages from [`Mark::Queued`](crate::process::Mark::Queued) until they are processed.
pub(crate) const PROCESSING: &str = "processing";

/// One duration.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lapse {
    pub node: NodeId,
    pub start: Time,
    pub end: Option<Time>,
}

/// The durations of one name.
#[derive(Clone, Debug, Default)]
struct Series {
    /// In the order of their start.
    lapses: Vec<Lapse>,
    /// The indices of those that run, by their node unless they are shared, and by their subject.
    running: Index<(Option<NodeId>, u64), usize>,
    /// The nodes that hold off each subject.
    holders: Map<u64, Set<NodeId>>,
}

impl Series {
    fn start(&mut self, key: (Option<NodeId>, u64), node: NodeId, start: Time) {
        self.running.entry(key).or_insert_with(|| {
            self.lapses.push(Lapse { node, start, end: None });
            self.lapses.len() - 1
        });
    }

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
    pub fn report(&mut self, time: Time, node: NodeId, Timing { name, subject, edge }: Timing) {
        let series = self.series.entry(name).or_default();
        match edge {
            Edge::Start => series.start((Some(node), subject), node, time),
            Edge::End => series.end((Some(node), subject), time),
            Edge::SharedStart => series.start((None, subject), node, time),
            Edge::SharedEnd => series.end((None, subject), time),
            Edge::HoldOff(holds) => {
                let holders = series.holders.entry(subject).or_default();
                _ = if holds { holders.insert(node) } else { holders.remove(&node) };
                series.follow_holders(subject, &self.paused, node, time);
            }
        }
    }

    #[cold]
    pub fn fault(&mut self, time: Time, fault: &Fault) {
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
    /// Returns the measures of each [named duration](crate::process::Context::start_duration), and for a queue those of `processing`.
    /// Their `latencies` are the durations that started after the warm-up.
    pub fn durations(&self) -> Vec<(&'static str, Measures)> {
        let timelines = self.timelines_of_durations(self.end()).into_iter();
        timelines.map(|(name, timeline)| (name, timeline.measures(self.start()..self.end()))).collect()
    }

    /// Returns each named duration as operations that succeed at its end.
    pub(crate) fn timelines_of_durations(&self, end: Time) -> Vec<(&'static str, Timeline)> {
        let reported = self.durations.series.iter().map(|(name, series)| (*name, &series.lapses));
        let reported = reported.chain([self.visibility.lapses()]).filter(|(_, lapses)| !lapses.is_empty());

        let mut timelines = Vec::from_iter(self.processing(end).map(|timeline| (PROCESSING, timeline)));
        for (name, lapses) in reported {
            let before_drain = &lapses[..lapses.partition_point(|lapse| lapse.start <= end)];
            let probes = before_drain.iter().map(|lapse| self.probe_of(lapse)).collect();
            timelines.push((name, Timeline { probes, end, has_repeats: true, closed_loops: 0 }));
        }
        timelines
    }

    /// Returns a copy that has the durations of one name as its operations. Those that still run are open.
    #[cfg(feature = "plot")]
    pub(crate) fn of_duration(&self, name: &str) -> Option<Metrics> {
        let (_, timeline) =
            self.timelines_of_durations(self.end()).into_iter().find(|(own, _)| *own == name)?;
        let operation = |Probe { client, invoked, ended, outcome, details, .. }: Probe| {
            let responded = outcome.filter(|_| !details.is_unfinished).map(|outcome| (ended, outcome));
            (super::Operation { client, invoked, responded }, details)
        };
        let (operations, details) = timeline.probes.into_iter().map(operation).unzip();
        Some(Metrics {
            operations,
            details,
            last: self.last,
            drain: self.drain.clone(),
            ..Metrics::default()
        })
    }

    /// A duration that still runs counts with its time so far, even if it started in the warm-up.
    #[inline]
    fn probe_of(&self, &Lapse { node, start, end }: &Lapse) -> Probe {
        let start = if end.is_none() { start.max(self.start()) } else { start };
        let ended = end.unwrap_or(self.observed_until()).max(start);
        Probe {
            client: node,
            invoked: start,
            ended,
            outcome: Some(Outcome::Ok),
            details: Details { is_unfinished: end.is_none(), ..Details::default() },
            answer: Answer::Ok,
            until: start,
        }
    }
}

//! The facts about a run that its fold must know before the first operation.

use super::backlog;
use super::candidates::Candidates;
use super::group::Group;
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::{Duration, Time};
use crate::measure::examples::Examples;
use crate::measure::levels::{Integral, Levels, Total, time_windows};
use crate::measure::runs::{Runs, gauge_window};
use crate::observe::metrics::{Metrics, Side};
use std::ops::Range;

/// The results that a sweep needs of each run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Wanted {
    pub(super) duration: Duration,
    pub(super) window: Option<Duration>,
    /// Whether operations are divided by region and by type.
    pub(super) has_groups: bool,
    /// The period of examples in nanoseconds, and the first seed of the sweep.
    pub(super) examples: Option<(u64, u64)>,
}

impl Wanted {
    /// Asks for runs that can be merged into these.
    pub fn by(runs: &Runs) -> Wanted {
        let Runs { duration, window, .. } = *runs;
        Wanted { duration, window, has_groups: window.is_some(), examples: None }
    }

    /// Also asks for all that the page of a sweep needs.
    #[must_use]
    pub fn with_examples(self, examples: &Examples, first_seed: u64) -> Wanted {
        Wanted { has_groups: true, examples: Some((examples.period, first_seed)), ..self }
    }
}

#[derive(PartialEq)]
pub(super) struct Frame {
    pub wanted: Wanted,
    pub seed: u64,
    pub measured: Range<Time>,
    /// The end of the trace. A panic ends it early, and programs go on for their checks.
    pub last: Time,
    /// The first partition that separates clients, and its two sides. Both are empty without one.
    pub partition: Range<Time>,
    pub sides: Vec<Side>,
    pub regions: Map<NodeId, String>,
}

impl Frame {
    pub(super) fn new(wanted: Wanted, seed: u64, metrics: &Metrics, start_up: Duration) -> Frame {
        let end = Time::ZERO + wanted.duration + start_up;
        let (band, sides) = metrics.each_sides().next().unzip();
        let band = band.map(|band| &metrics.bands()[band]);
        Frame {
            wanted,
            seed,
            measured: metrics.interval(end).start..end,
            last: metrics.end(),
            partition: band.map(|band| band.from..band.to.unwrap_or(Time::MAX)).unwrap_or_default(),
            sides: sides.map(Vec::from).unwrap_or_default(),
            regions: metrics.regions.clone(),
        }
    }

    pub(super) fn region_of(&self, client: NodeId) -> &str {
        self.regions.get(&client).map_or("no region", String::as_str)
    }

    #[inline]
    pub(super) fn side_of(&self, client: NodeId) -> Option<usize> {
        self.sides.iter().position(|side| side.clients.binary_search(&client).is_ok())
    }

    pub(super) fn group(&self) -> Group {
        Group::new(self.measured.clone(), self.wanted.window, self.measured.end)
    }

    pub(super) fn side(&self) -> Group {
        let Range { start, end } = self.measured;
        Group::new(start.max(self.partition.start)..end.min(self.partition.end), self.wanted.window, end)
    }

    pub(super) fn candidates(&self) -> Option<Candidates> {
        let (period, first_seed) = self.wanted.examples?;
        Some(Candidates::new(period, self.seed.saturating_sub(first_seed)))
    }

    pub(super) fn levels(&self, metrics: &Metrics) -> Levels {
        let Wanted { duration, window, examples, .. } = self.wanted;
        let period = Duration::from_nanos(examples.map_or(0, |(period, _)| period));
        let total = Total {
            whole: Integral::over(Some(metrics.start()..Time::ZERO + duration)),
            windows: Integral::over(time_windows(gauge_window(window, duration), Time::ZERO + duration)),
            periods: Integral::over(time_windows(period, self.last)),
            rise: None,
        };
        Levels::new(total, Integral::over(backlog::parts(self.measured.end)))
    }
}

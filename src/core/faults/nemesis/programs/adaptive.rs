//! Adaptive faults: those of [`for_programs`](crate::faults::nemesis::for_programs) that an event can
//! trigger.
//!
//! An adaptive fault is drawn like any other fault, with its kind, nodes, time and duration. It strikes
//! before that time if it meets a moment that it aims at, so it keeps all limits of the nemesis. If its kind
//! cannot affect its nodes, a substitute strikes in its place. All random numbers are drawn before the run,
//! and nothing is learnt from other seeds.

use crate::base::node::NodeId;
use crate::base::random::Stream;
use crate::base::sorted::Map;
use crate::base::time::{Duration, Time, nanoseconds_of};
use crate::faults::fault::{Fault, FaultKind, FaultPlan};
use crate::faults::nemesis::kind::{Kind, magnitude, one_of};
use crate::faults::nemesis::{Action, Drawn};

/// The moments of a request and its response: each is sent and received.
const EXCHANGE: u64 = 4;
/// The max number of moments that an adaptive fault counts.
const MAX_ORDINAL: u64 = 15;
/// The range of the time from a moment to a fault that does not follow at once, in nanoseconds.
const DELAYS: (u64, u64) = (30_000, 15_000_000);
/// The moments that a fault can aim at. One in so many faults does.
const MARKS_OF_LINKS: [(Mark, u64); 2] = [(Mark::Reconnect(None), 4), (Mark::Data, 3)];
const MARKS_OF_DISKS: [(Mark, u64); 2] = [(Mark::Rename, 2), (Mark::Sync, 4)];

/// The [fact](crate::process::Context::report_fact) that a program has done something at which a fault can be aimed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[non_exhaustive]
pub enum Moment {
    /// This peer has accepted its TCP connection.
    Connect(NodeId),
    /// It has sent data to this peer, or received some.
    Data(NodeId),
    /// It has renamed a file or directory.
    Rename,
    /// It has begun a sync.
    Sync,
}

/// A [`Moment`] in a run.
#[derive(Clone, Copy)]
pub(crate) struct Sighting {
    pub(crate) node: NodeId,
    pub(crate) moment: Moment,
    /// Whether it is the first connection to its peer since a fault began or ended.
    pub(crate) is_reconnect: bool,
}

impl Sighting {
    /// Returns the node and its peer in ascending order, or the node twice.
    pub(crate) fn ends(self) -> [NodeId; 2] {
        match self.moment {
            Moment::Connect(peer) | Moment::Data(peer) => [self.node.min(peer), self.node.max(peer)],
            Moment::Rename | Moment::Sync => [self.node; 2],
        }
    }
}

/// The last time of each moment of each node.
pub(crate) type Seen = Map<(NodeId, Moment), Time>;

/// Faults that begin and end together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Strike {
    pub(in crate::faults::nemesis) action: Action,
    pub(in crate::faults::nemesis) faults: Vec<Fault>,
    pub(in crate::faults::nemesis) lasting: Duration,
}

impl Strike {
    /// Returns the faults and their repairs if they begin at this time.
    pub(crate) fn at(&self, at: Time) -> Drawn {
        let mut drawn = Drawn::default();
        for fault in &self.faults {
            drawn.add(at, at + self.lasting, fault, &self.action);
        }
        drawn
    }

    fn hits(&self, sighting: Sighting) -> bool {
        let [a, b] = sighting.ends();
        self.faults.iter().any(|fault| match fault.links() {
            Some(links) => links.contains(a, b) || links.contains(b, a),
            None => fault.node().is_some_and(|node| node == a || node == b),
        })
    }

    fn can_have_effect(&self, seen: &Seen) -> bool {
        let Some(is_needed) = self.action.kind.need() else { return true };
        seen.keys().any(|&(node, moment)| {
            is_needed(moment) && self.hits(Sighting { node, moment, is_reconnect: false })
        })
    }
}

impl Kind {
    /// Returns a test for the moments without which this kind cannot affect a node.
    pub(super) fn need(self) -> Option<fn(Moment) -> bool> {
        match self {
            Kind::Resets => Some(|moment| matches!(moment, Moment::Connect(_))),
            Kind::SlowDisks => Some(|moment| moment == Moment::Sync),
            _ => None,
        }
    }
}

/// The moments that an [`Aim`] counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mark {
    /// A reconnect, and then the data between its nodes.
    Reconnect(Option<[NodeId; 2]>),
    Data,
    Rename,
    Sync,
}

/// One of the moments that an adaptive fault waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Aim {
    mark: Mark,
    /// Earlier moments do not count.
    from: Time,
    /// The first moment after a random time tends to begin an exchange, so an aim also takes later ones.
    ordinal: u64,
    count: u64,
    delay: Duration,
}

impl Aim {
    /// Draws an aim that begins at most `reach` nanoseconds before `latest`.
    fn draw(mark: Mark, latest: Time, reach: u64, stream: &mut Stream<'_>) -> Aim {
        // Rare moments are awaited for longer. Otherwise, frequent ones would always come first.
        let (lead, ordinal) = match mark {
            Mark::Reconnect(_) => (reach, magnitude(stream, 1, MAX_ORDINAL)),
            Mark::Rename => (stream.between(reach / 4, reach), magnitude(stream, 1, 3)),
            Mark::Data | Mark::Sync => {
                let max = one_of(&[EXCHANGE, MAX_ORDINAL], stream);
                (magnitude(stream, reach.div_ceil(16), reach), stream.between(1, max))
            }
        };
        // Not at the same instant: replayed from a plan, a fault would come before its moment.
        let delay = if stream.below(2) == 0 { 1 } else { magnitude(stream, DELAYS.0, DELAYS.1) };
        let from = Time::from_nanoseconds(latest.as_nanoseconds().saturating_sub(lead));
        Aim { mark, from, ordinal, count: 0, delay: Duration::from_nanos(delay) }
    }

    /// Counts a moment. Returns whether it is the awaited one.
    fn count(&mut self, sighting: Sighting) -> bool {
        match (self.mark, sighting.moment) {
            (Mark::Reconnect(None), _) if sighting.is_reconnect => {
                self.mark = Mark::Reconnect(Some(sighting.ends()));
            }
            (Mark::Reconnect(Some(ends)), Moment::Data(_)) if ends == sighting.ends() => {}
            (Mark::Data, Moment::Data(_)) | (Mark::Rename, Moment::Rename) | (Mark::Sync, Moment::Sync) => {}
            _ => return false,
        }
        self.count += 1;
        self.count == self.ordinal
    }
}

/// A fault that waits for a moment. Its times count from the start of the nemesis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AdaptiveFault {
    strike: Strike,
    substitute: Option<Strike>,
    aims: Vec<Aim>,
    pub(crate) latest: Time,
    /// Whether it strikes at `latest` if no moment has come.
    pub(crate) is_timed: bool,
}

impl AdaptiveFault {
    /// Draws the aims of a fault that is due `at`. Returns `None` if the fault does not depend on the run.
    pub(in crate::faults::nemesis) fn draw(
        strike: Strike,
        substitute: Option<Strike>,
        at: Time,
        whole: u64,
        stream: &mut Stream<'_>,
    ) -> Option<AdaptiveFault> {
        let reach = strike.action.every.map_or(whole, nanoseconds_of).min(whole);
        let ends_process = matches!(strike.action.kind.fault(), FaultKind::Kill | FaultKind::Crash);
        let of_disks: &[_] = if ends_process { &MARKS_OF_DISKS } else { &[] };

        let mut aims = Vec::new();
        for &(mark, one_in) in MARKS_OF_LINKS.iter().chain(of_disks) {
            if stream.below(one_in) == 0 {
                aims.push(Aim::draw(mark, at, reach, stream));
            }
        }
        if aims.is_empty() && substitute.is_none() {
            return None;
        }
        Some(AdaptiveFault { strike, substitute, aims, latest: at, is_timed: true })
    }

    /// Draws a fault without a duration that happens at a reconnect or not at all.
    pub(super) fn at_reconnect(strike: Strike, whole: u64, stream: &mut Stream<'_>) -> AdaptiveFault {
        let latest = Time::from_nanoseconds(whole - 1);
        let aims = vec![Aim::draw(Mark::Reconnect(None), latest, whole, stream)];
        AdaptiveFault { strike, substitute: None, aims, latest, is_timed: false }
    }

    /// Returns the faults that suit the run so far.
    pub(crate) fn strike(&self, seen: &Seen) -> &Strike {
        match &self.substitute {
            Some(substitute) if !self.strike.can_have_effect(seen) => substitute,
            _ => &self.strike,
        }
    }

    /// Counts a moment. Returns the time until the faults begin, if it is an awaited one.
    pub(crate) fn count(&mut self, now: Time, sighting: Sighting, seen: &Seen) -> Option<Duration> {
        if self.aims.iter().all(|aim| now < aim.from) || !self.strike(seen).hits(sighting) {
            return None;
        }
        for aim in self.aims.iter_mut().filter(|aim| aim.from <= now) {
            if aim.count(sighting) {
                return Some(aim.delay.min(self.latest - now));
            }
        }
        None
    }

    /// Leaves the current reconnect to another fault, and waits for the next.
    pub(crate) fn forget_reconnect(&mut self) {
        for aim in self.aims.iter_mut().filter(|aim| matches!(aim.mark, Mark::Reconnect(_))) {
            aim.mark = Mark::Reconnect(None);
            aim.count = 0;
        }
    }
}

impl Drawn {
    /// Adds the faults of a [`Strike`].
    pub(crate) fn extend(&mut self, other: Drawn) {
        self.plan.extend(&other.plan);
        self.aimed.extend(other.aimed);
        self.origins.extend(other.origins);
    }

    /// Removes the adaptive faults and their timed entries in the plan, and returns the former.
    pub(crate) fn take_adaptive_faults(&mut self) -> Vec<AdaptiveFault> {
        let mut planned = Vec::from_iter(self.plan.iter().cloned());
        for adaptive in self.adaptive_faults.iter().filter(|adaptive| adaptive.is_timed) {
            let timed = adaptive.strike.at(adaptive.latest);
            timed.plan.iter().for_each(|fault| remove_one(&mut planned, fault));
            timed.origins.iter().for_each(|origin| remove_one(&mut self.origins, origin));
        }

        self.plan = FaultPlan::default();
        planned.into_iter().for_each(|planned| self.plan.add(planned.at, planned.fault));
        std::mem::take(&mut self.adaptive_faults)
    }
}

/// Two faults can have equal repairs, and each needs its own.
fn remove_one<T: PartialEq>(items: &mut Vec<T>, item: &T) {
    let index = items.iter().position(|other| other == item);
    items.remove(index.expect("a timed adaptive fault is in the plan"));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::random::Random;
    use crate::base::time::{milliseconds, seconds};
    use crate::faults::nemesis::{AllowedFaults, for_programs};

    fn nodes() -> [NodeId; 2] {
        [0, 1].map(NodeId::new)
    }

    /// Shows a moment of the first node to an adaptive fault every 20 ms. Returns the time at which it
    /// strikes.
    fn provoke(adaptive: &mut AdaptiveFault, moment: Moment) -> Option<Time> {
        let sighting =
            Sighting { node: nodes()[0], moment, is_reconnect: matches!(moment, Moment::Connect(_)) };
        let latest = adaptive.latest;
        let mut times =
            (0..).map(|step| Time::ZERO + milliseconds(20 * step)).take_while(|now| *now < latest);
        times.find_map(|now| Some(now + adaptive.count(now, sighting, &Seen::new())?))
    }

    #[test]
    fn each_moment_draws_faults_within_the_limits_of_the_nemesis() {
        let lasting = seconds(1)..=seconds(2);
        let end = seconds(3);
        let nemesis = for_programs(&nodes()[..1], &nodes()[1..]).lasting(lasting.clone()).until(end);
        let allowed = AllowedFaults::new(Some(&nemesis), nodes()[..1].to_vec());

        for moment in [Moment::Connect(nodes()[1]), Moment::Data(nodes()[1]), Moment::Rename, Moment::Sync] {
            let mut strikes = 0;
            for mut adaptive in
                (0..100).flat_map(|seed| nemesis.draw(&Random::new(seed), &nodes()).take_adaptive_faults())
            {
                let Some(at) = provoke(&mut adaptive, moment) else { continue };
                let strike = adaptive.strike(&Seen::new());
                assert!(strike.faults.iter().all(|fault| allowed.permits(fault)), "{strike:?}");
                assert!(lasting.contains(&strike.lasting) || !adaptive.is_timed, "{strike:?}");
                assert!(at + strike.lasting <= Time::ZERO + end, "{strike:?} at {at}");
                strikes += 1;
            }
            assert!(strikes >= 10, "{strikes} faults at {moment:?}");
        }
    }

    #[test]
    fn no_seed_of_a_single_node_is_spent_on_links() {
        let nemesis = for_programs(&nodes()[..1], &[]);
        assert!((0..100).all(|seed| nemesis.draw(&Random::new(seed), &nodes()[..1]).origins.len() >= 2));
    }
}

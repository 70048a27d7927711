//! Nemeses, which draw random fault plans from the seed before a run.
//!
//! Each kind of fault has its own random numbers, so that adding a kind does not change the faults of other kinds.
//! Faults are repaired by the end of the plan, unless they test [progress](crate::guide::liveness#faults-that-last).
//! Most kinds of partitions are those of Jepsen.
//!
//! **Short and long faults** are mixed: every order of magnitude is equally likely, from a millisecond to a seventh of
//! the plan. Short crashes expose writes that were not synced in time; long ones expose bugs in catching up.
//!
//! **Each seed uses a random subset of the kinds**, because some faults hide the bugs that others would reveal (Groce et
//! al., "Swarm Testing", ISSTA 2012). Seeds 2n and 2n + 1 use complementary subsets, or both use all kinds.

mod action;
mod allowed;
pub(crate) mod drawn;
mod kind;
mod lasting;
mod long;
mod message_faults;
pub(crate) mod programs;
mod reactive;
mod style;
pub(crate) mod table;
mod tolerance;

pub(crate) use allowed::AllowedFaults;
pub(crate) use drawn::{AimedFault, Drawn, SampledFault};
pub use kind::Kind;
pub(crate) use kind::{SLOWEST, magnitude};
pub(crate) use message_faults::MessageFaults;
pub(crate) use programs::adaptive::{AdaptiveFault, Moment, Seen, Sighting};
pub use programs::few::{for_programs, programs};
pub use programs::lookups::{missing_names, slow_lookups, unanswered_lookups};
pub use programs::stalls::stalls;
pub(crate) use reactive::{Reactive, Step};
pub(crate) use style::Style;
pub use tolerance::{Assumption, Tolerance};

use crate::base::node::NodeId;
use crate::base::random::Random;
use crate::base::time::{nanoseconds_of, seconds};
use crate::faults::fault::FaultKind;
use action::{Action, Group, SHORTEST, Victims};
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;
use table::Use;

/// A generator of random fault plans. Clients are spared, except by [`all`], [`losses`], [`duplicates`], [`programs`] and [`Nemesis::among`].
///
/// If servers send each other no messages, partitions and slow links hit the links of clients, too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Nemesis {
    actions: Vec<Action>,
    until: Duration,
    /// Whether [`until`](Self::until) was called.
    has_end: bool,
    /// The end of its [long] runs, if that is later than `until`.
    horizon: Duration,
    /// Whether servers send each other messages, so that faults of their links can have an effect.
    has_server_traffic: bool,
    /// Whether a random walk may extend a crash of [`all`] to all servers.
    pub(crate) may_cut_power: bool,
    /// Whether [`without`](Self::without) has removed [`slow_links`].
    excludes_slow_links: bool,
}

/// Generates all faults of networks, processes and clocks, and slow disks. Start with this nemesis.
///
/// It has [`partitions`], [`bridges`], [`majorities_ring`], [`flapping`], [`slow_links`], [`losses`], [`duplicates`], [`crashes`],
/// [`kills`], [`pauses`], [`clock_jumps`], [`clock_drifts`] and [`slow_disks`]. A sweep accepts that some of them have no effect.
/// Delays, losses and duplicates also hit the links of clients, and so do partitions in every seventh seed.
/// Errors of disks are left out, since a correct program may exit on them. [`Nemesis::without`] removes the faults that a protocol
/// does not claim to tolerate.
///
/// Its random walks also deliver duplicates late, and have [`power_failures`] if every server syncs its disk in a run without faults.
///
/// If a role has ten times as many servers as another, every third seed crashes, kills and pauses only the small roles.
///
/// A sweep first observes the timers of up to 30 seconds that the nodes set without faults. Faults and delays then last up to three
/// times the longest, and the nemesis at least eight times, unless [`Nemesis::lasting`] or [`Nemesis::until`] say otherwise.
///
/// Leases and failure detectors often set no timer for their timeout. So in one of 47 seeds and in a few walks, faults last for up to three
/// quarters of the nemesis, and that lasts a hundred times the longest periodic timer of the servers, unless `until` or the sweep's duration is set.
pub fn all() -> Nemesis {
    Nemesis::of_group(table::ALL.map(|kind| (kind, Group::All)))
}

/// The longest timer that [`all`] takes for a timeout.
pub(crate) const LONGEST_TIMEOUT: Duration = Duration::from_secs(30);

/// Repeatedly partitions the nodes into two groups, or isolates a node, and heals them. Some partitions cut only
/// one direction.
pub fn partitions() -> Nemesis {
    Nemesis::of(Kind::Partitions)
}

/// Repeatedly crashes a random node and restarts it.
///
/// Two such nemeses may choose the same node at the same time. It is then down until the later restart.
pub fn crashes() -> Nemesis {
    Nemesis::of(Kind::Crashes)
}

/// Repeatedly crashes all servers at once, and restarts them together.
pub fn power_failures() -> Nemesis {
    Nemesis::of(Kind::PowerFailures)
}

/// Repeatedly kills the process of a random node and restarts it. See [`Fault::Kill`](crate::fault::Fault::Kill).
pub fn kills() -> Nemesis {
    Nemesis::of(Kind::Kills)
}

/// Repeatedly pauses a random node and resumes it.
pub fn pauses() -> Nemesis {
    Nemesis::of(Kind::Pauses)
}

/// Repeatedly partitions the nodes into two halves. If the number of nodes is odd, one half has one node more.
pub fn halves() -> Nemesis {
    Nemesis::of(Kind::Halves)
}

/// Repeatedly isolates a random node from all others.
pub fn isolations() -> Nemesis {
    Nemesis::of(Kind::Isolations)
}

/// Repeatedly cuts the links from one half of the nodes to the other, but not those back.
pub fn one_way_partitions() -> Nemesis {
    Nemesis::of(Kind::OneWayPartitions)
}

/// Jepsen's majorities ring: each node receives messages from a different majority of the nodes.
///
/// Has no effect on fewer than three nodes.
pub fn majorities_ring() -> Nemesis {
    Nemesis::of(Kind::MajoritiesRing)
}

/// Jepsen's bridge: partitions the nodes into two halves, except for one node that stays connected to both.
///
/// Has no effect on fewer than three nodes.
pub fn bridges() -> Nemesis {
    Nemesis::of(Kind::Bridges)
}

/// Repeatedly partitions the nodes into two halves that are cut and healed many times in short succession.
pub fn flapping() -> Nemesis {
    Nemesis::of(Kind::Flapping)
}

/// Repeatedly makes the wall clock of a random node jump ahead or back by 1 ms to 4 min, and then corrects it.
///
/// With real programs, the jumps stay, unless they have a [duration](Nemesis::lasting) or a [target](Nemesis::at).
pub fn clock_jumps() -> Nemesis {
    Nemesis::of(Kind::ClockJumps)
}

/// Repeatedly makes the clocks of a random node run fast or slow by 100 ppm to 40%, and then corrects them.
/// [`Nemesis::max_drift`] sets another bound.
pub fn clock_drifts() -> Nemesis {
    Nemesis::of(Kind::ClockDrifts)
}

/// Repeatedly delays all messages to and from a random node by 1 ms to 500 ms.
pub fn slow_links() -> Nemesis {
    Nemesis::of(Kind::SlowLinks)
}

/// Repeatedly loses 10 to 90 % of the messages to and from a random node, which may be a client.
pub fn losses() -> Nemesis {
    Nemesis::of(Kind::Losses)
}

/// Repeatedly duplicates 10 to 90 % of the messages to and from a random node, which may be a client.
pub fn duplicates() -> Nemesis {
    Nemesis::of(Kind::Duplicates)
}

/// Repeatedly restarts a random node with an empty disk. Few protocols tolerate this, so no other nemesis includes it.
pub fn wipes() -> Nemesis {
    Nemesis::of(Kind::Wipes)
}

/// Repeatedly makes each sync of a random node take 1 ms to 4 s longer.
pub fn slow_disks() -> Nemesis {
    Nemesis::of(Kind::SlowDisks)
}

/// Repeatedly makes the writes of a random node fail with `EIO`. Affects only real programs: see
/// [`DiskFault`](crate::fault::DiskFault).
pub fn write_errors() -> Nemesis {
    Nemesis::of(Kind::WriteErrors)
}

/// Repeatedly makes the syncs of a random node fail with `EIO`. Affects only real programs.
pub fn sync_errors() -> Nemesis {
    Nemesis::of(Kind::SyncErrors)
}

/// Repeatedly fills the disk of a random node, so that writes fail with `ENOSPC`. Affects only real programs.
pub fn full_disks() -> Nemesis {
    Nemesis::of(Kind::FullDisks)
}

/// Repeatedly asks the process of a random node to exit, and restarts it, as a rolling deployment does. See [`Fault::Terminate`](crate::fault::Fault::Terminate).
pub fn terminations() -> Nemesis {
    Nemesis::of(Kind::Terminations)
}

/// Repeatedly resets the connections of a random node. Affects only real programs.
pub fn resets() -> Nemesis {
    Nemesis::of(Kind::Resets)
}

/// Repeatedly makes the connections of a random node go silent for good. See [`Fault::Silence`](crate::fault::Fault::Silence). Affects only real programs.
pub fn silences() -> Nemesis {
    Nemesis::of(Kind::Silences)
}

/// Repeatedly restarts a random node with a new IP address. See [`Fault::Readdress`](crate::fault::Fault::Readdress). Affects only real programs.
pub fn new_addresses() -> Nemesis {
    Nemesis::of(Kind::NewAddresses)
}

/// Repeatedly limits the links of a random node to between 1 kB/s and 1 MB/s. Affects only real programs.
pub fn throttles() -> Nemesis {
    Nemesis::of(Kind::Throttles)
}

/// Returns the name of a target in reports and tallies.
pub(crate) fn describe_target(name: &str) -> String {
    format!("the target `{name}`")
}

impl Nemesis {
    /// Returns a nemesis that draws one kind of fault for ten seconds.
    pub fn of(kind: Kind) -> Self {
        Nemesis::of_group([(kind, Group::Named)])
    }

    fn of_group(kinds: impl IntoIterator<Item = (Kind, Group)>) -> Self {
        Nemesis {
            actions: kinds.into_iter().map(|(kind, group)| Action::new(kind, group)).collect(),
            until: seconds(10),
            has_end: false,
            horizon: Duration::ZERO,
            has_server_traffic: true,
            may_cut_power: true,
            excludes_slow_links: false,
        }
    }

    /// Combines two nemeses, which then act at the same time. The end is the later of those that [`until`](Self::until) has set.
    #[must_use]
    pub fn and(mut self, other: Nemesis) -> Self {
        self.actions.extend(other.actions);
        self.may_cut_power &= other.may_cut_power;
        self.excludes_slow_links |= other.excludes_slow_links;
        if (other.has_end, other.until) > (self.has_end, self.until) {
            self.has_end = other.has_end;
            self.until = other.until;
        }
        self
    }

    /// Removes the kinds of faults that `other` has. [`partitions`] stands for all kinds of partitions, and for the losses of
    /// [`all`].
    ///
    /// `nemesis::all().without(nemesis::pauses().and(nemesis::clock_jumps()))`
    ///
    /// # Panics
    /// Panics if the nemesis has no such faults, or no others.
    #[must_use]
    #[track_caller]
    pub fn without(self, other: Nemesis) -> Self {
        match self.try_without(&other) {
            Ok(rest) => rest,
            Err(problem) => panic!("without: {problem}"),
        }
    }

    /// Like [`without`](Self::without), but returns the problem.
    pub fn try_without(mut self, other: &Nemesis) -> Result<Self, String> {
        if let Some(absent) = other.actions.iter().find(|unwanted| !self.has(unwanted)) {
            return Err(format!("the nemesis has no {absent}"));
        }

        self.may_cut_power &= other.actions.iter().all(|unwanted| unwanted.kind != Kind::PowerFailures);
        self.excludes_slow_links |= other.actions.iter().any(Action::slows_links);
        self.actions.retain(|own| !other.actions.iter().any(|unwanted| unwanted.covers(own)));
        if self.actions.is_empty() {
            return Err("no kind of fault is left".to_string());
        }
        Ok(self)
    }

    /// Returns whether [`without`](Self::without) can remove `unwanted`.
    fn has(&self, unwanted: &Action) -> bool {
        // The losses of `all` may have gone with its partitions, and its power failures are among its crashes.
        let is_implied = matches!(unwanted.kind, Kind::Losses | Kind::PowerFailures) && self.has_all();
        is_implied || self.actions.iter().any(|own| unwanted.covers(own))
    }

    /// Sets the time at which the nemesis ends. The default is ten seconds, or a longer duration of the sweep.
    #[must_use]
    pub fn until(mut self, span: Duration) -> Self {
        self.until = span;
        self.has_end = true;
        self
    }

    /// Sets how long each fault lasts. Every order of magnitude is equally likely.
    ///
    /// `nemesis::crashes().lasting(milliseconds(1)..=milliseconds(50))`
    ///
    /// # Panics
    /// Panics if the range is empty or begins with zero.
    #[must_use]
    #[track_caller]
    pub fn lasting(mut self, spans: RangeInclusive<Duration>) -> Self {
        let (shortest, longest) = spans.into_inner();
        assert!(
            !shortest.is_zero() && shortest <= longest,
            "lasting({shortest:?}..={longest:?}): expected durations above zero, the shorter one first"
        );
        self.actions.iter_mut().for_each(|action| action.lasting = Some((shortest, longest)));
        self
    }

    /// Sets the average time from the end of a fault to the next one of its kind.
    ///
    /// # Panics
    /// Panics if it is zero.
    #[must_use]
    #[track_caller]
    pub fn every(mut self, span: Duration) -> Self {
        assert!(!span.is_zero(), "every({span:?}): expected a duration above zero");
        self.actions.iter_mut().for_each(|action| action.every = Some(span));
        self
    }

    /// Bounds the drift of clocks, for protocols that rely on such a bound, as leases do. Drifts are drawn from a quarter of it to
    /// all of it.
    ///
    /// `nemesis::clock_drifts().max_drift(500)`
    ///
    /// # Panics
    /// Panics unless it is from 1 to 999,999 parts per million.
    #[must_use]
    #[track_caller]
    pub fn max_drift(mut self, parts_per_million: u32) -> Self {
        assert!(
            (1..1_000_000).contains(&parts_per_million),
            "max_drift({parts_per_million}): expected 1 to 999,999 parts per million"
        );
        let max = u64::from(parts_per_million);
        self.actions.iter_mut().for_each(|action| action.drifts = (max.div_ceil(4), max));
        self
    }

    /// Aims all faults at a target such as the current leader, instead of random nodes.
    ///
    /// The node is determined when a fault happens. If there is none then, the fault has no effect. Targets are
    /// defined with `Sweep::target` or `Model::targets`.
    ///
    /// # Panics
    /// Panics if one of the kinds of faults affects more than one node at a time.
    #[must_use]
    #[track_caller]
    pub fn at(mut self, target: &str) -> Self {
        for Action { kind, target: current, .. } in &mut self.actions {
            assert!(kind.hits_one_node(), "{kind} cannot be aimed at a target: they affect several nodes");
            *current = Some(target.to_string());
        }
        self
    }

    /// Limits all faults to `nodes`, which may be clients, and calls them `name`. `all` are all nodes of the simulation.
    ///
    /// A fault of one node's links concerns its links to all others. Other partitions split `nodes`, or cut it off if it is only one.
    #[must_use]
    pub fn among(mut self, name: &str, nodes: &[NodeId], all: &[NodeId]) -> Self {
        let victims = Victims { name: name.to_string(), nodes: nodes.to_vec(), all: all.to_vec() };
        self.actions.iter_mut().for_each(|action| action.victims = Some(victims.clone()));
        self
    }

    /// Gives the [`terminations`] of these nodes their own grace periods.
    #[must_use]
    pub fn with_graces(mut self, graces: &BTreeMap<NodeId, Duration>) -> Self {
        self.actions.iter_mut().for_each(|action| action.graces = graces.clone());
        self
    }

    /// Returns the names of the kinds of faults, as in a scenario: `crashes`, `crashes@leader`.
    pub fn kinds(&self) -> BTreeSet<String> {
        self.actions.iter().map(Action::to_string).collect()
    }

    /// Returns those [`kinds`](Self::kinds) that it has only as a part of [`all`] or [`for_programs`]. They need not have an effect.
    pub(crate) fn optional_kinds(&self) -> BTreeSet<String> {
        let named = self.actions.iter().filter(|action| action.group == Group::Named);
        &self.kinds() - &named.map(Action::to_string).collect()
    }

    /// Returns the names of the targets.
    pub(crate) fn targets(&self) -> impl Iterator<Item = &str> {
        self.actions.iter().filter_map(|action| action.target.as_deref())
    }

    /// Returns whether the user has set the duration of some fault.
    pub(crate) fn limits_durations(&self) -> bool {
        self.actions.iter().any(|action| action.lasting.is_some())
    }

    /// Returns whether it says that some links are never slow, by leaving [`slow_links`] out or by limiting them to some nodes.
    #[cfg(feature = "explorer")]
    pub(crate) fn limits_slow_links(&self) -> bool {
        let is_limited = |action: &Action| action.victims.is_some() || action.target.is_some();
        self.excludes_slow_links
            || self.actions.iter().any(|action| action.slows_links() && is_limited(action))
    }

    pub(crate) fn end(&self) -> Duration {
        self.until
    }

    pub(crate) fn has_end(&self) -> bool {
        self.has_end
    }

    /// Returns whether it includes [`all`].
    pub(crate) fn has_all(&self) -> bool {
        self.actions.iter().any(|action| action.group == Group::All)
    }

    /// Returns whether it has a kind that hits the links of clients only if servers send each other no messages.
    pub(crate) fn needs_server_traffic(&self) -> bool {
        let needs = |action: &Action| action.hits_clients(false, false) && !action.hits_clients(true, false);
        self.actions.iter().filter(|action| action.victims.is_none() && action.weight().is_none()).any(needs)
    }

    pub(crate) fn expect_no_server_traffic(&mut self) {
        self.has_server_traffic = false;
    }

    /// Extends the kinds that hit the links of clients to `all` nodes. `splits_clients` asks that of the partitions of [`all`], too.
    pub(crate) fn with_clients(
        &self,
        all: impl Iterator<Item = NodeId>,
        servers: &[NodeId],
        splits_clients: bool,
    ) -> Self {
        let all = LazyCell::new(|| Vec::from_iter(all));
        let mut nemesis = self.clone();
        if nemesis.actions.iter().any(|action| action.weight().is_some()) {
            programs::few::aim(&mut nemesis.actions, servers, &all);
        }

        let has_server_traffic = self.has_server_traffic && servers.len() > 1;
        // Clients that need not tolerate losses need not tolerate partitions either.
        let splits_clients = splits_clients && self.actions.iter().any(|action| action.kind == Kind::Losses);
        for action in &mut nemesis.actions {
            if action.victims.is_none() && action.hits_clients(has_server_traffic, splits_clients) {
                action.victims = Some(Victims::unnamed(&all));
            }
        }
        nemesis
    }

    /// Limits the crashes, kills and pauses of [`all`] to these nodes, if there are any.
    pub(crate) fn focus(&mut self, nodes: &[NodeId]) {
        if nodes.is_empty() {
            return;
        }
        for action in self.actions.iter_mut().filter(|action| action.group == Group::All) {
            if matches!(action.kind.fault(), FaultKind::Crash | FaultKind::Kill | FaultKind::Pause) {
                action.victims.get_or_insert_with(|| Victims::unnamed(nodes));
            }
        }
    }

    /// Leaves out the repairs of clock jumps that have no duration of their own.
    pub(crate) fn keep_clock_jumps(&mut self) {
        for action in &mut self.actions {
            action.stays = action.kind == Kind::ClockJumps && action.lasting.is_none();
        }
    }

    /// Fits the faults of [`all`] to the longest timeout of the nodes.
    pub(crate) fn fit(&mut self, longest: Duration) {
        let of_all = self.actions.iter_mut().filter(|action| action.group == Group::All);
        of_all.for_each(|action| action.timeout = longest);
        if !self.has_end {
            self.until = self.until.max(8 * longest);
        }
    }

    /// Draws a plan for `nodes`, which depends only on the seed of `random`.
    pub(crate) fn draw(&self, random: &Random, nodes: &[NodeId]) -> Drawn {
        let mut drawn = Drawn::default();
        let whole = nanoseconds_of(self.until);
        let actions = programs::lookups::with_companions(&self.actions, random);
        programs::few::draw(&actions, random, whole, &mut drawn);

        let mut repeated = Vec::new();
        for (index, action) in actions.iter().enumerate() {
            if action.kind == Kind::Stalls {
                programs::stalls::draw(action, random, nodes, self.until, &mut drawn);
            } else if action.weight().is_none() {
                let earlier = actions[..index].iter().filter(|other| other.kind == action.kind).count();
                repeated.push((action, table::place(action.kind, earlier)));
            }
        }

        // A seed whose subset is empty has all kinds.
        let is_chosen = |(_, place): &(&Action, u64)| table::is_in_subset(random.seed(), *place);
        if repeated.iter().any(is_chosen) {
            repeated.retain(is_chosen);
        }
        for (action, place) in repeated {
            action.repeat(&mut Use::Faults(place).stream(random), nodes, whole, &mut drawn);
        }
        drawn
    }
}

#[cfg(test)]
mod tests;

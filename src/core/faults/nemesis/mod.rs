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
pub(crate) use drawn::{Drawn, SampledFault};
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
use crate::base::random::{Random, Stream};
use crate::base::time::{Time, milliseconds, nanoseconds_of, seconds};
use crate::faults::fault::{Fault, FaultKind};
use kind::{DRIFTS, one_of};
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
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

/// A kind of fault.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Action {
    kind: Kind,
    /// The name of its target, if it has one.
    target: Option<String>,
    /// The shortest and the longest span of a fault. `None` depends on the length of the plan.
    lasting: Option<(Duration, Duration)>,
    /// The average time between two faults. `None` depends on the length of the plan.
    every: Option<Duration>,
    /// The smallest and the largest drift of a clock, in parts per million.
    drifts: (u64, u64),
    group: Group,
    /// The longest timeout of the nodes, if its faults are fitted to that, or else zero.
    timeout: Duration,
    /// Whether it is in a [long] run.
    is_long: bool,
    /// The nodes that it hits, if they are not those other than clients.
    victims: Option<Victims>,
    /// The grace periods of the nodes that do not have [`Fault::GRACE`].
    graces: BTreeMap<NodeId, Duration>,
    /// Its faults get no repair.
    stays: bool,
    /// The fault of DNS that comes with its kills or crashes in the current seed.
    companion: Option<programs::lookups::Companion>,
}

/// How a kind of fault has come into a nemesis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Group {
    /// The user has named it.
    Named,
    /// It is a part of [`all`].
    All,
    /// It is a part of [`programs`], which chooses among its kinds by their weights.
    Programs { weight: u64 },
}

/// The nodes to which a kind of fault is limited.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Victims {
    /// Empty for those of [`for_programs`].
    name: String,
    nodes: Vec<NodeId>,
    /// The nodes from which a victim can be cut off, and the victims.
    all: Vec<NodeId>,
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

/// Repeatedly kills the process of a random node and restarts it. See [`Fault::Kill`].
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

/// Repeatedly asks the process of a random node to exit, and restarts it, as a rolling deployment does. See [`Fault::Terminate`].
pub fn terminations() -> Nemesis {
    Nemesis::of(Kind::Terminations)
}

/// Repeatedly resets the connections of a random node. Affects only real programs.
pub fn resets() -> Nemesis {
    Nemesis::of(Kind::Resets)
}

/// Repeatedly makes the connections of a random node go silent for good. See [`Fault::Silence`]. Affects only real programs.
pub fn silences() -> Nemesis {
    Nemesis::of(Kind::Silences)
}

/// Repeatedly restarts a random node with a new IP address. See [`Fault::Readdress`]. Affects only real programs.
pub fn new_addresses() -> Nemesis {
    Nemesis::of(Kind::NewAddresses)
}

/// Repeatedly limits the links of a random node to between 1 kB/s and 1 MB/s. Affects only real programs.
pub fn throttles() -> Nemesis {
    Nemesis::of(Kind::Throttles)
}

/// A fault whose node is determined when it happens, with the time of its repair.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AimedFault {
    pub(crate) at: Time,
    pub(crate) until: Time,
    /// The name of the target, such as `leader`.
    pub(crate) target: String,
    /// The fault as drawn, for `node`, which the target replaces.
    fault: Fault,
    node: NodeId,
}

/// Returns the name of a target in reports and tallies.
pub(crate) fn describe_target(name: &str) -> String {
    format!("the target `{name}`")
}

impl AimedFault {
    /// Returns the fault if the target is `node`.
    pub(crate) fn hitting(&self, node: NodeId) -> Fault {
        self.fault.swapped(self.node, node)
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Action { kind, target, victims, .. } = self;
        match target
            .as_ref()
            .or(victims.as_ref().map(|victims| &victims.name).filter(|name| !name.is_empty()))
        {
            Some(target) => write!(f, "{kind}@{target}"),
            None => write!(f, "{kind}"),
        }
    }
}

impl Nemesis {
    /// Returns a nemesis that draws one kind of fault for ten seconds.
    pub fn of(kind: Kind) -> Self {
        let action = Action {
            kind,
            target: None,
            lasting: None,
            every: None,
            drifts: DRIFTS,
            group: Group::Named,
            timeout: Duration::ZERO,
            is_long: false,
            victims: None,
            graces: BTreeMap::new(),
            stays: false,
            companion: None,
        };
        Nemesis {
            actions: vec![action],
            until: seconds(10),
            has_end: false,
            horizon: Duration::ZERO,
            has_server_traffic: true,
            may_cut_power: true,
            excludes_slow_links: false,
        }
    }

    fn of_group(kinds: impl IntoIterator<Item = (Kind, Group)>) -> Self {
        let of_kind = |(kind, group)| {
            let mut nemesis = Nemesis::of(kind);
            nemesis.actions[0].group = group;
            nemesis
        };
        kinds.into_iter().map(of_kind).reduce(Nemesis::and).expect("a group has kinds")
    }

    /// Combines two nemeses, which then act at the same time. The end is the later of those that [`until`](Self::until) has set.
    #[must_use]
    pub fn and(mut self, other: Nemesis) -> Self {
        self.actions.extend(other.actions);
        self.may_cut_power &= other.may_cut_power;
        self.excludes_slow_links |= other.excludes_slow_links;
        (self.has_end, self.until) = (self.has_end, self.until).max((other.has_end, other.until));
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
        let covers = |unwanted: &Action, action: &Action| match unwanted.kind {
            Kind::Partitions => {
                action.kind.fault() == FaultKind::Partition
                    || action.kind == Kind::Losses && action.group == Group::All
            }
            kind => action.kind == kind && (unwanted.target.is_none() || action.target == unwanted.target),
        };
        // The losses may have gone with the partitions, and the power failures of `all` are a part of its crashes.
        let has = |it: &Action| {
            matches!(it.kind, Kind::Losses | Kind::PowerFailures) && self.has_all()
                || self.actions.iter().any(|own| covers(it, own))
        };
        if let Some(absent) = other.actions.iter().find(|it| !has(it)) {
            return Err(format!("the nemesis has no {absent}"));
        }
        self.may_cut_power &= other.actions.iter().all(|it| it.kind != Kind::PowerFailures);
        self.excludes_slow_links |= other.actions.iter().any(Action::slows_links);
        self.actions.retain(|own| !other.actions.iter().any(|it| covers(it, own)));
        if self.actions.is_empty() { Err("no kind of fault is left".to_string()) } else { Ok(self) }
    }

    /// Sets the time at which the nemesis ends. The default is ten seconds, or a longer duration of the sweep.
    #[must_use]
    pub fn until(mut self, span: Duration) -> Self {
        (self.until, self.has_end) = (span, true);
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
        let most = u64::from(parts_per_million);
        self.actions.iter_mut().for_each(|action| action.drifts = (most.div_ceil(4), most));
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
                action.victims = Some(Victims { name: String::new(), nodes: all.clone(), all: all.clone() });
            }
        }
        nemesis
    }

    /// Limits the crashes, kills and pauses of [`all`] to these nodes, if there are any.
    pub(crate) fn focus(&mut self, nodes: &[NodeId]) {
        for action in self.actions.iter_mut().filter(|it| it.group == Group::All && !nodes.is_empty()) {
            if matches!(action.kind.fault(), FaultKind::Crash | FaultKind::Kill | FaultKind::Pause) {
                let victims = || Victims { name: String::new(), nodes: nodes.to_vec(), all: nodes.to_vec() };
                action.victims.get_or_insert_with(victims);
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
        let place = |index: usize| {
            let Action { kind, .. } = self.actions[index];
            let earlier = self.actions[..index].iter().filter(|other| other.kind == kind).count();
            table::place(kind, earlier)
        };
        let is_chosen = |index: &usize| table::is_in_subset(random.seed(), place(*index));
        let actions = programs::lookups::with_companions(&self.actions, random);
        programs::few::draw(&actions, random, whole, &mut drawn);
        for action in actions.iter().filter(|action| action.kind == Kind::Stalls) {
            programs::stalls::draw(action, random, nodes, self.until, &mut drawn);
        }

        let is_repeated = |action: &Action| action.weight().is_none() && action.kind != Kind::Stalls;
        let all = (0..self.actions.len()).filter(|index| is_repeated(&self.actions[*index]));
        let chosen: Vec<usize> = all.clone().filter(is_chosen).collect();
        for index in if chosen.is_empty() { all.collect() } else { chosen } {
            let action @ Action { kind, .. } = &actions[index];
            let mut stream = Use::Faults(place(index)).stream(random);
            let mut time = 0;
            while whole >= SHORTEST && !action.nodes(nodes).is_empty() {
                time += action.pause(&mut stream, whole);
                let (shortest, longest) = action.spans(whole);
                let end = (time + magnitude(&mut stream, shortest, longest)).min(whole);
                if time >= end {
                    break;
                }
                let faults = action.faults(&mut stream, nodes);
                if faults.is_empty() {
                    break;
                }
                for (from, to) in kind.phases(&mut stream, time, end) {
                    let (from, to) = (Time::from_nanoseconds(from), Time::from_nanoseconds(to));
                    faults.iter().for_each(|fault| drawn.add(from, to, fault, action));
                }
                time = end;
            }
        }
        drawn
    }
}

/// Plans that are shorter than this many nanoseconds have no faults.
const SHORTEST: u64 = 1_000;
/// The largest number of faults of one kind in a plan, on average.
const MOST_FAULTS: u64 = 100_000;

impl Action {
    fn slows_links(&self) -> bool {
        self.kind == Kind::SlowLinks
    }

    fn hits_clients(&self, has_server_traffic: bool, splits_clients: bool) -> bool {
        let is_of_all = self.group == Group::All;
        match self.kind.fault() {
            FaultKind::Loss | FaultKind::Duplication => true,
            FaultKind::SlowLinks => !has_server_traffic || is_of_all,
            FaultKind::Partition => !has_server_traffic || is_of_all && splits_clients,
            FaultKind::Throttle => !has_server_traffic,
            _ => false,
        }
    }

    /// Returns its weight, if it is a part of [`programs`].
    fn weight(&self) -> Option<u64> {
        if let Group::Programs { weight } = self.group { Some(weight) } else { None }
    }

    /// Draws the time to the next fault.
    fn pause(&self, stream: &mut Stream<'_>, whole: u64) -> u64 {
        match self.every {
            Some(every) => stream.between(1, 2 * nanoseconds_of(every).clamp(whole / MOST_FAULTS + 1, whole)),
            // Long faults of all kinds at once would leave nothing of the system.
            None if self.is_long => stream.between(1, whole / 4 * 3),
            None => magnitude(stream, whole / 200, whole / 7),
        }
    }

    /// Returns the shortest pause of a random walk. Without one, faults in succession would outlast the user's limit.
    fn min_pause(&self, whole: u64) -> u64 {
        if self.lasting.is_none() {
            return 0;
        }
        self.every.map_or(whole, nanoseconds_of).min(whole / 200)
    }

    /// Returns how long a fault lasts at least and at most.
    fn spans(&self, whole: u64) -> (u64, u64) {
        match self.lasting {
            Some((shortest, longest)) => (nanoseconds_of(shortest), nanoseconds_of(longest)),
            None if self.is_long => self.long_spans(whole),
            None => {
                // A shorter termination would be a kill.
                let shortest = match self.kind {
                    Kind::Terminations => nanoseconds_of(seconds(1)).min(whole / 7),
                    _ => nanoseconds_of(milliseconds(1)).min(whole / 50),
                };
                (shortest, self.beyond_timeout().clamp(whole / 7, whole / 2))
            }
        }
    }

    /// Returns a duration in which every timeout expires, or zero if it is not known.
    fn beyond_timeout(&self) -> u64 {
        3 * nanoseconds_of(self.timeout)
    }

    /// Draws faults that happen at the same time.
    fn faults(&self, stream: &mut Stream<'_>, nodes: &[NodeId]) -> Vec<Fault> {
        let mut faults = match &self.victims {
            None => self.kind.draw(stream, nodes, self.drifts),
            Some(Victims { nodes, .. }) if self.splits_victims() || self.kind == Kind::PowerFailures => {
                self.kind.draw(stream, nodes, self.drifts)
            }
            Some(Victims { nodes, all, .. }) => {
                let kind = if self.kind.hits_one_node() { self.kind } else { Kind::Isolations };
                let (victim, faults) = (one_of(nodes, stream), kind.draw(stream, all, self.drifts));
                faults.iter().map(|fault| fault.swapped(fault.nodes()[0], victim)).collect()
            }
        };
        if let [Fault::Terminate { node, grace }] = &mut faults[..] {
            *grace = self.graces.get(node).copied().unwrap_or(*grace);
        }
        if let [Fault::SlowLinks { by, .. }] = &mut faults[..]
            && self.beyond_timeout() > SLOWEST
        {
            *by = Duration::from_nanos(magnitude(
                stream,
                nanoseconds_of(milliseconds(1)),
                self.beyond_timeout(),
            ));
        }

        debug_assert!(faults.iter().all(|fault| self.permits(fault, nodes)), "{self} drew {faults:?}");
        faults
    }
}

#[cfg(test)]
mod tests;

//! The sections `faults` and `nemesis` of a scenario file.

use super::keys::section;
use netsplit::fault::{Change, DiskFault, Fault, FaultKind, LinkFault};
use netsplit::internal::viewer::Moment;
use netsplit::nemesis::{self, Kind, Nemesis};
use netsplit::network::Probability;
use netsplit::simulation::NodeId;
use netsplit::simulation::clock::Offset;
use netsplit::simulation::time::{Time, span};
use serde::de::{self, Deserialize, Deserializer, IntoDeserializer};
use std::time::Duration;
use toml::Spanned;

section! {
    /// An entry of `[[faults]]`. Exactly one kind of fault or repair must be given.
    pub struct FaultEntry {
        /// The time of the fault. An entry needs `at` or `when`, and exactly one kind of fault or repair.
        pub at: Option<Spanned<String>>,
        /// The event that the fault follows, such as `"coordinator receives Vote #3"`.
        pub when: Option<Spanned<String>>,
        /// The duration until it is repaired. Default: it lasts until another entry repairs it.
        pub r#for: Option<Spanned<String>>,
        /// Nodes that lose power and their unsynced writes: a name, a role, a `@target`, or a list of them.
        crash: Option<Names>,
        /// Nodes whose process ends. Their writes survive.
        kill: Option<Names>,
        /// `true` also erases the disks of the nodes of `crash` or `kill`.
        #[serde(default, deserialize_with = "wipe_flag")]
        pub wipe: bool,
        /// Programs that get their `stop_signal`. They are killed after `grace`, or at their restart.
        terminate: Option<Names>,
        /// The grace period of `terminate`. Default: the node's `stop_grace_period`.
        pub grace: Option<Spanned<String>>,
        /// Programs whose TCP connections are reset.
        reset: Option<Names>,
        /// Programs whose TCP connections go silent for good. New ones work.
        silence: Option<Names>,
        /// Programs that get a new IP address. One that is up is killed and restarts at once.
        readdress: Option<Names>,
        /// Programs whose names resolve slowly or not at all.
        dns: Option<DnsEntry>,
        /// Programs whose threads stall.
        threads: Option<ThreadsEntry>,
        /// Links of programs with limited bandwidth.
        throttle: Option<ThrottleEntry>,
        /// Nodes that start again.
        restart: Option<Names>,
        /// Nodes that freeze. Messages to them wait.
        pause: Option<Names>,
        /// Paused nodes that go on.
        resume: Option<Names>,
        /// Nodes that are each cut off from all others.
        isolate: Option<Names>,
        /// Two sides that cannot reach each other: `[["replica-0"], "rest"]`.
        #[serde(default, deserialize_with = "two_sides")]
        pub partition: Option<[Names; 2]>,
        /// A jump or drift of clocks.
        clock: Option<ClockEntry>,
        /// Nodes whose clocks become correct again.
        set_clock: Option<Names>,
        /// Slow links.
        slow: Option<SlowEntry>,
        /// Links that lose messages. A number is the probability for all links.
        #[serde(default, deserialize_with = "number_or_table")]
        loss: Option<UnreliableEntry>,
        /// Links that duplicate messages, with the keys of `loss`.
        #[serde(default, deserialize_with = "number_or_table")]
        duplication: Option<UnreliableEntry>,
        /// `true` drops the message of `when`.
        #[serde(default, deserialize_with = "drop_flag")]
        drop: bool,
        /// The time that the message of `when` takes, in place of its own delay.
        delay: Option<Spanned<String>>,
        /// The time that a copy of the message of `when` takes.
        duplicate: Option<Spanned<String>>,
        /// Slow, failing or full disks.
        pub disk: Option<DiskEntry>,
        /// `true` affects only the links from the first side to the second.
        #[serde(default)]
        pub one_way: bool,
        /// `true` allows a partition with nodes on neither side. They still reach both.
        #[serde(default)]
        pub partial: bool,
        /// `true` repairs all links.
        #[serde(default)]
        heal: bool,
        /// `true` ends the fault of links, disks or DNS that the other keys describe, and leaves other faults in force.
        #[serde(default)]
        pub repair: bool,
        /// `"allowed"` accepts that the fault has no effect, which otherwise leaves the result undecided.
        pub inert: Option<Inert>,
    }
}

/// The action of an entry of `[[faults]]`.
#[derive(Clone, Copy)]
pub(crate) enum Action<'e> {
    /// A fault or a repair of each node.
    Nodes(&'e Names, fn(NodeId) -> Fault),
    Terminate(&'e Names),
    Throttle(&'e ThrottleEntry),
    Isolate(&'e Names),
    Partition(&'e [Names; 2]),
    Clock(&'e ClockEntry),
    Slow(&'e SlowEntry),
    Disk(&'e DiskEntry),
    Dns(&'e DnsEntry),
    Threads(&'e ThreadsEntry),
    Unreliable(&'e UnreliableEntry, LinkFault),
    /// A change of one message: its key, and the duration that it may need.
    Edit(&'static str, Option<&'e Spanned<String>>, fn(Duration) -> Change),
    Heal,
}

#[derive(Clone, Copy, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Inert {
    Allowed,
}

section! {
    pub(crate) struct ClockEntry {
        /// The nodes. Required.
        pub(crate) node: Names,
        /// The offset that is added to their clocks, such as `"-2s"`.
        pub(crate) jump: Option<Offset>,
        /// Their drift in parts per million.
        pub(crate) drift: Option<Spanned<i32>>,
    }
}

section! {
    /// Slow links between a node and all others, or between two sides.
    pub(crate) struct SlowEntry {
        /// The nodes whose links to all others are slow, also those to each other.
        pub(crate) node: Option<Names>,
        /// Or two sides, as in a partition.
        #[serde(default, deserialize_with = "two_sides")]
        pub(crate) between: Option<[Names; 2]>,
        /// The delay that is added. Required.
        pub(crate) by: Spanned<String>,
    }
}

section! {
    /// Loss or duplication between a node and all others, between two sides, or on all links.
    pub(crate) struct UnreliableEntry {
        /// The nodes whose links to all others have the fault, also those to each other. Default: all links have it.
        pub(crate) node: Option<Names>,
        /// Or two sides, which may be the same: `["replica", "replica"]`.
        #[serde(default, deserialize_with = "two_sides")]
        pub(crate) between: Option<[Names; 2]>,
        /// The probability for each message. Required.
        probability: Probability,
    }
}

fn drop_flag<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    let expected = "drop: expected true, with the message in `when`; for a probability, use `loss`";
    bool::deserialize(deserializer).map_err(|_| de::Error::custom(expected))
}

fn wipe_flag<'de, D: Deserializer<'de>>(deserializer: D) -> Result<bool, D::Error> {
    bool::deserialize(deserializer)
        .map_err(|_| de::Error::custom("wipe: expected true, with the nodes in `crash`"))
}

/// Deserializes a probability or a table. An untagged enum would lose the spans and the errors of the table.
fn number_or_table<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<UnreliableEntry>, D::Error> {
    struct Either;
    impl<'de> de::Visitor<'de> for Either {
        type Value = UnreliableEntry;

        fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str("a probability such as 0.3, or a table with `probability`")
        }

        fn visit_f64<E: de::Error>(self, number: f64) -> Result<UnreliableEntry, E> {
            Ok(UnreliableEntry {
                node: None,
                between: None,
                probability: number.try_into().map_err(E::custom)?,
            })
        }

        fn visit_i64<E: de::Error>(self, number: i64) -> Result<UnreliableEntry, E> {
            self.visit_f64(number as f64)
        }

        fn visit_str<E: de::Error>(self, text: &str) -> Result<UnreliableEntry, E> {
            let probability: Result<_, E> = Probability::deserialize(text.into_deserializer());
            self.visit_f64(probability?.into())
        }

        fn visit_map<A: de::MapAccess<'de>>(self, map: A) -> Result<UnreliableEntry, A::Error> {
            UnreliableEntry::deserialize(de::value::MapAccessDeserializer::new(map))
        }
    }
    deserializer.deserialize_any(Either).map(Some)
}

section! {
    /// Limited bandwidth between a node and all others, or between two sides.
    pub(crate) struct ThrottleEntry {
        /// The nodes whose links to all others are limited, also those to each other.
        pub(crate) node: Option<Names>,
        /// Or two sides, as in a partition.
        #[serde(default, deserialize_with = "two_sides")]
        pub(crate) between: Option<[Names; 2]>,
        /// The bandwidth of each link in each direction, such as `10_000`. Required.
        pub(crate) bytes_per_second: u32,
    }
}

section! {
    /// Faults of the disks of some nodes.
    pub struct DiskEntry {
        /// The nodes. Required.
        pub node: Names,
        /// The time that is added to each sync.
        pub slow: Option<Spanned<String>>,
        /// `true` makes the writes of programs fail with `EIO`.
        #[serde(default)]
        write_errors: bool,
        /// `true` makes the syncs of programs fail with `EIO`.
        #[serde(default)]
        sync_errors: bool,
        /// `true` makes the writes of programs fail with `ENOSPC`.
        #[serde(default)]
        full: bool,
    }
}

impl DiskEntry {
    /// Returns the faults other than `slow`.
    pub(crate) fn errors(&self) -> impl Iterator<Item = DiskFault> {
        let all = [
            (self.write_errors, DiskFault::WriteErrors),
            (self.sync_errors, DiskFault::SyncErrors),
            (self.full, DiskFault::Full),
        ];
        all.into_iter().filter_map(|(is_set, fault)| is_set.then_some(fault))
    }
}

section! {
    /// Faults of the lookups of some nodes' names.
    pub(crate) struct DnsEntry {
        /// The nodes that are looked up. Required.
        pub(crate) node: Names,
        /// `true` removes their records, so that lookups fail with NXDOMAIN.
        #[serde(default)]
        pub(crate) missing: bool,
        /// The time that is added to each answer.
        pub(crate) slow: Option<Spanned<String>>,
        /// `true` drops the queries, so that lookups time out.
        #[serde(default)]
        pub(crate) unanswered: bool,
    }
}

section! {
    /// A fault of the threads of some nodes.
    pub(crate) struct ThreadsEntry {
        /// The nodes. Required.
        pub(crate) node: Names,
        /// As in a report: `"stall randomly over 5s with seed 7"`, `"stall 2#17+40 by 3ms"` or `"see 4 CPUs"`. Required.
        pub(crate) fault: Spanned<String>,
    }
}

/// Names of nodes, roles or `@targets`.
pub(super) type Names = Spanned<NameList>;

#[derive(serde::Deserialize)]
#[serde(untagged, expecting = "expected the name of a node or a role, or a list of names")]
pub enum NameList {
    One(String),
    Many(Vec<String>),
}

impl NameList {
    pub(crate) fn as_slice(&self) -> &[String] {
        match self {
            NameList::One(name) => std::slice::from_ref(name),
            NameList::Many(names) => names,
        }
    }
}

/// Deserializes two sides. Serde's arrays would silently ignore a third one.
pub(super) fn two_sides<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<[Names; 2]>, D::Error> {
    let sides = Vec::<Names>::deserialize(deserializer)?;
    let two = <[Names; 2]>::try_from(sides);
    two.map(Some).map_err(|sides| {
        de::Error::custom(format!(
            "expected two sides, not {}; write further partitions as separate faults",
            sides.len()
        ))
    })
}

impl FaultEntry {
    pub(crate) fn may_be_inert(&self) -> bool {
        // Other faults of size zero fail a single run, and stored failures depend on that.
        let has_probability_zero =
            self.loss.iter().chain(&self.duplication).any(|it| it.probability == Probability::ZERO);
        self.inert == Some(Inert::Allowed) || has_probability_zero
    }

    /// Returns whether its size is zero, as in the baseline of a sweep.
    pub(crate) fn is_zero(&self) -> bool {
        let is_zero_span = |text: &Spanned<String>| {
            netsplit::simulation::time::parse_span(text.get_ref()) == Ok(Duration::ZERO)
        };
        match self.actions()[..] {
            _ if self.r#for.as_ref().is_some_and(is_zero_span) => true,
            [Action::Unreliable(entry, _)] => entry.probability == Probability::ZERO,
            [Action::Slow(slow)] => is_zero_span(&slow.by),
            [Action::Disk(disk)] => {
                disk.slow.as_ref().is_some_and(is_zero_span) && disk.errors().next().is_none()
            }
            [Action::Clock(ClockEntry { jump, drift, .. })] => {
                jump.is_none_or(|jump| jump == Offset::default())
                    && drift.as_ref().is_none_or(|drift| *drift.get_ref() == 0)
            }
            _ => false,
        }
    }

    /// Returns `when`, unless there is a time. So `--set faults.0.at=1s` can move any fault.
    pub(crate) fn event(&self) -> Option<&Spanned<String>> {
        self.when.as_ref().filter(|_| self.at.is_none())
    }

    pub(crate) fn is_repair(&self) -> bool {
        self.kind().is_none()
    }

    /// Returns all that the entry does. A valid entry has one action.
    pub(crate) fn actions(&self) -> Vec<Action<'_>> {
        fn nodes(names: &Option<Names>, make: fn(NodeId) -> Fault) -> Option<Action<'_>> {
            names.as_ref().map(|names| Action::Nodes(names, make))
        }
        let all = [
            nodes(&self.crash, Fault::Crash),
            nodes(&self.kill, Fault::Kill),
            nodes(&self.pause, Fault::Pause),
            nodes(&self.restart, Fault::Restart),
            nodes(&self.resume, Fault::Resume),
            nodes(&self.set_clock, Fault::SetClock),
            nodes(&self.reset, Fault::Reset),
            nodes(&self.silence, Fault::Silence),
            nodes(&self.readdress, Fault::Readdress),
            self.dns.as_ref().map(Action::Dns),
            self.threads.as_ref().map(Action::Threads),
            self.terminate.as_ref().map(Action::Terminate),
            self.throttle.as_ref().map(Action::Throttle),
            self.isolate.as_ref().map(Action::Isolate),
            self.partition.as_ref().map(Action::Partition),
            self.clock.as_ref().map(Action::Clock),
            self.slow.as_ref().map(Action::Slow),
            self.disk.as_ref().map(Action::Disk),
            self.loss.as_ref().map(|it| Action::Unreliable(it, LinkFault::loss(it.probability.into()))),
            self.duplication
                .as_ref()
                .map(|it| Action::Unreliable(it, LinkFault::duplication(it.probability.into()))),
            self.drop.then_some(Action::Edit("drop", None, |_| Change::Drop)),
            self.delay.as_ref().map(|it| Action::Edit("delay", Some(it), Change::Delay)),
            self.duplicate.as_ref().map(|it| Action::Edit("duplicate", Some(it), Change::Duplicate)),
            self.heal.then_some(Action::Heal),
        ];
        all.into_iter().flatten().collect()
    }

    /// Returns the kind of the fault, or `None` for a repair.
    pub fn kind(&self) -> Option<FaultKind> {
        match self.actions().first().filter(|_| !self.repair)? {
            Action::Nodes(_, make) => make(NodeId::new(0)).kind(),
            Action::Isolate(_) | Action::Partition(_) => Some(FaultKind::Partition),
            Action::Clock(_) => Some(FaultKind::Clock),
            Action::Slow(_) => Some(FaultKind::SlowLinks),
            Action::Disk(_) => Some(FaultKind::Disk),
            Action::Dns(_) => Some(FaultKind::Dns),
            Action::Threads(_) => Some(FaultKind::Threads),
            Action::Terminate(_) => Some(FaultKind::Terminate),
            Action::Throttle(_) => Some(FaultKind::Throttle),
            Action::Unreliable(_, LinkFault::Loss(_)) => Some(FaultKind::Loss),
            Action::Unreliable(..) => Some(FaultKind::Duplication),
            Action::Edit(_, _, change) => Some(match change(Duration::ZERO) {
                Change::Drop => FaultKind::Loss,
                Change::Delay(_) => FaultKind::SlowLinks,
                _ => FaultKind::Duplication,
            }),
            Action::Heal => None,
        }
    }

    /// Returns the nodes that the entry names, unless it names two sides.
    fn names(&self) -> Option<&Names> {
        match *self.actions().first()? {
            Action::Nodes(names, _) | Action::Isolate(names) | Action::Terminate(names) => Some(names),
            Action::Clock(ClockEntry { node, .. })
            | Action::Disk(DiskEntry { node, .. })
            | Action::Threads(ThreadsEntry { node, .. })
            | Action::Dns(DnsEntry { node, .. }) => Some(node),
            Action::Slow(SlowEntry { node, .. })
            | Action::Throttle(ThrottleEntry { node, .. })
            | Action::Unreliable(UnreliableEntry { node, .. }, _) => node.as_ref(),
            _ => None,
        }
    }

    /// Returns the one target, role or node that the fault hits or cuts off: `leader` for `@leader`.
    pub fn victim(&self) -> Option<&str> {
        let names = self.names().or(self.partition.as_ref().map(|[side, _]| side));
        let [name] = names.filter(|_| self.kind().is_some())?.get_ref().as_slice() else { return None };
        (name != "rest").then(|| name.trim_start_matches('@'))
    }

    /// Returns a description such as `crash coordinator at 8s`.
    pub(crate) fn label(&self) -> String {
        let kind = match (self.actions().first(), self.kind()) {
            (Some(Action::Edit(key, ..)), _) => key.to_string(),
            (_, Some(kind)) => kind.to_string(),
            _ if self.repair => "repair".to_string(),
            _ if self.restart.is_some() => "restart".to_string(),
            _ if self.resume.is_some() => "resume".to_string(),
            _ if self.set_clock.is_some() => "set_clock".to_string(),
            _ => "heal".to_string(),
        };
        let names = self.names().into_iter().flat_map(|names| names.get_ref().as_slice());
        let names: String = names.map(|name| format!(" {name}")).collect();
        let at = self.at.as_ref().map(|at| format!(" at {at}")).unwrap_or_default();
        let when = self.event().map(|when| format!(" when {when}")).unwrap_or_default();
        format!("{kind}{names}{at}{when}")
    }

    /// Returns the name under which a sweep counts its effects, or `None` for a repair. Each event must occur, so it has its own.
    pub fn counted_as(&self) -> Option<String> {
        self.kind().map(|kind| if self.event().is_some() { self.label() } else { kind.to_string() })
    }
}

section! {
    /// The section `nemesis`: faults that are drawn for each seed.
    pub struct NemesisEntry {
        /// The kinds of fault, such as `["partitions", "crashes@leader"]`. `netsplit template` lists all. Required for models;
        /// programs have `["default"]`.
        pub kinds: Option<Vec<Spanned<DrawnKind>>>,
        /// The kinds to leave out of `"all"` or `"default"`, such as `["pauses"]`. `"partitions"` stands for all their kinds, and for `"losses"`.
        #[serde(default)]
        pub without: Vec<Spanned<DrawnKind>>,
        /// The time by which faults are repaired. Only a check of progress with a quorum lets some last beyond it and `lasting`. Default: half of `duration`.
        pub until: Option<Spanned<String>>,
        /// The min and max duration of a fault. Default: from 1 ms to a seventh of `until`.
        #[serde(default, deserialize_with = "two_spans")]
        pub lasting: Option<[Spanned<String>; 2]>,
        /// The mean time between two faults of a kind.
        pub every: Option<Spanned<String>>,
        /// The bound of `clock_drifts`, in parts per million. Default: 40 %.
        pub max_drift: Option<Spanned<u32>>,
        /// Whether one of eight seeds strikes programs before all are ready. Default: `true`, unless a node has an `image`.
        pub start_up: Option<bool>,
    }
}

/// Deserializes the ends of a range.
fn two_spans<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<[Spanned<String>; 2]>, D::Error> {
    let spans = Vec::<Spanned<String>>::deserialize(deserializer)?;
    let expected = "expected the min and max duration, such as [\"1ms\", \"50ms\"]";
    spans.try_into().map(Some).map_err(|_| de::Error::custom(expected))
}

section! {
    /// The section `point`.
    pub struct PointEntry {
        /// The headline. Required.
        pub text: String,
        /// The start of the first view. Default: the start of the run.
        pub from: Option<Spanned<String>>,
        /// The end of the first view. Default: the end of the run.
        pub to: Option<Spanned<String>>,
        /// The names or roles of the nodes to show. Default: all that fit.
        #[serde(default)]
        pub nodes: Vec<Spanned<String>>,
        /// The kinds of message to emphasize.
        #[serde(default)]
        pub messages: Vec<Spanned<String>>,
        /// Operations that take longer are marked.
        pub slow: Option<Spanned<String>>,
        /// The gauge to show first.
        pub gauge: Option<Spanned<String>>,
    }
}

section! {
    /// An entry of `[[moments]]`.
    pub struct MomentEntry {
        /// The time at which the viewer stops. Required.
        #[serde(with = "span")]
        pub at: Duration,
        /// The question. Required.
        question: String,
        /// The answer, shown after a click. Required.
        answer: String,
    }
}

impl MomentEntry {
    pub(crate) fn moment(&self) -> Moment {
        Moment { at: Time::ZERO + self.at, question: self.question.clone(), answer: self.answer.clone() }
    }
}

/// A kind with an optional target: `crashes`, `crashes@leader` or `crashes@server`.
#[derive(Clone, PartialEq, Eq)]
pub struct DrawnKind {
    /// `None` for `default`, which depends on the nodes.
    pub untargeted: Option<Nemesis>,
    pub hits_one_node: bool,
    pub target: Option<String>,
}

impl<'de> Deserialize<'de> for DrawnKind {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let (kind, target) = match text.split_once('@') {
            Some((kind, target)) => (kind, Some(target.to_string())),
            None => (text.as_str(), None),
        };
        if kind == "all" || kind == "default" {
            return Ok(DrawnKind {
                untargeted: (kind == "all").then(nemesis::all),
                hits_one_node: false,
                target,
            });
        }

        let Some(found) = Kind::iter().find(|it| it.to_string() == kind) else {
            let mut known = Vec::from_iter(Kind::iter().map(|it| it.to_string()));
            known.extend(["default", "all"].map(String::from));
            return Err(de::Error::custom(crate::did_you_mean::unknown("value", kind, &known)));
        };
        Ok(DrawnKind { untargeted: Some(Nemesis::of(found)), hits_one_node: found.hits_one_node(), target })
    }
}

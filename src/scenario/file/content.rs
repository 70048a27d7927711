//! The top level of a scenario file, its small sections, and the list of all sections.

use super::entries::{
    ClockEntry, DiskEntry, DnsEntry, FaultEntry, MomentEntry, NemesisEntry, PointEntry, SlowEntry,
    ThreadsEntry, ThrottleEntry, UnreliableEntry,
};
use super::failures::FailuresEntry;
use super::figures::FiguresEntry;
use super::grade::GradeEntry;
use super::keys::{Key, Scalar, section, some_span, span_or_none};
use super::nodes::{FileEntry, NodeEntry, PROGRAMS};
use super::readiness::ReadyEntry;
use super::requests::RequestsEntry;
use super::slider::SliderEntry;
use super::steps::StepEntry;
use super::tables::{Conditions, RowsAre, Unit, common_keys};
use super::tasks::TaskEntry;
use netsplit::distribution::Distribution;
use netsplit::internal::tables::Keys;
use netsplit::internal::tally::Allowed;
use netsplit::network::Probability;
use netsplit::simulation::time::span;
use std::collections::BTreeMap;
use std::time::Duration;
use toml::Spanned;

/// The header of each section, and its keys.
pub const SECTIONS: [(&str, &[Key]); 27] = [
    ("", Content::KEYS),
    ("[network]", NetworkEntry::KEYS),
    ("[[links]]", LinksEntry::KEYS),
    ("[topology]", TopologyEntry::KEYS),
    ("[requests]", RequestsEntry::KEYS),
    ("[storage]", StorageEntry::KEYS),
    ("[[faults]]", FaultEntry::KEYS),
    ("[faults.slow]", SlowEntry::KEYS),
    ("[faults.loss]", UnreliableEntry::KEYS),
    ("[faults.throttle]", ThrottleEntry::KEYS),
    ("[faults.clock]", ClockEntry::KEYS),
    ("[faults.disk]", DiskEntry::KEYS),
    ("[faults.dns]", DnsEntry::KEYS),
    ("[faults.threads]", ThreadsEntry::KEYS),
    ("[[failures]]", FailuresEntry::KEYS),
    ("[nemesis]", NemesisEntry::KEYS),
    ("[nodes.NAME]", NodeEntry::KEYS),
    ("[nodes.NAME.ready]", ReadyEntry::KEYS),
    ("[[files]]", FileEntry::KEYS),
    #[cfg(feature = "plot")]
    ("[[plots]]", netsplit::plot::Plot::KEYS),
    #[cfg(not(feature = "plot"))]
    ("[[plots]]", &[]),
    ("[figures]", FiguresEntry::KEYS),
    ("[point]", PointEntry::KEYS),
    ("[[steps]]", StepEntry::KEYS),
    ("[[moments]]", MomentEntry::KEYS),
    ("[[tasks]]", TaskEntry::KEYS),
    ("[slider]", SliderEntry::KEYS),
    ("[grade]", GradeEntry::KEYS),
];

section! {
    /// The top level of a scenario file.
    pub struct Content {
        /// The name of a model from `netsplit list`. Required unless the scenario has `nodes`.
        #[serde(default = "no_model")]
        pub model: Spanned<String>,
        /// The length of the run in simulated time, such as `"60s"`. Default: `"10s"`, which `netsplit plot` lengthens until the measures settle. Required with `nodes`, `requests` or recorded failures.
        #[serde(with = "span")]
        pub duration: Duration,
        /// The title of figures and pages.
        #[serde(default)]
        pub description: String,
        /// The seed of `netsplit run`. Default: 1.
        #[serde(default = "one")]
        pub seed: u64,
        /// The names of the checks to evaluate. Default: all checks of the model.
        pub checks: Option<Vec<Spanned<String>>>,
        /// How long a liveness check may take after the end of the run. Default: a limit that adapts to the system.
        #[serde(default, deserialize_with = "some_span")]
        pub within: Option<Duration>,
        /// The missing evidence that a sweep accepts: any of `"inconclusive"`, `"unanswered"`, `"unreadable"` and `"inert_faults"`. Default: none.
        #[serde(default)]
        pub allow: Vec<Allowed>,
        /// The figures that `--out` writes: presets, or tables with the keys of `[[plots]]`. Default: none for a run; for a sweep, those against the varied key and all suitable presets.
        #[serde(default)]
        pub plots: Vec<Spanned<toml::Value>>,
        /// The width of a window in figures over time. Default: `"1s"`, or a round width that gives 2 to 1,000 windows.
        #[serde(default, deserialize_with = "some_span")]
        pub availability_window: Option<Duration>,
        /// Slower operations count as unavailable, unless it is `"none"`. Default: `"1s"`, or the client's timeout for one attempt if that is longer.
        #[serde(default, deserialize_with = "span_or_none")]
        pub deadline: Option<Duration>,
        /// The first part of `duration`, which measures leave out. Default: the start of the model, such as its first election, unless the file has `times_follow`.
        #[serde(default, with = "span")]
        pub warm_up: Duration,
        /// `netsplit plot` adds seeds until each band is within this fraction of its value, or a tenth of it for fractions. Half of it takes four times as long. Default: `"10%"`.
        pub precision: Option<Probability>,
        /// The keys of this file that follow slower settings, as the model's default timers do: `["duration", "client.timeout"]`. Or a parameter and its default, `{ service_time = "10ms" }`: if a flag changes its mean, `duration`, `warm_up` and `availability_window` change in proportion. With `{}`, no time follows.
        pub(super) times_follow: Option<toml::Value>,
        /// `true` also measures the calls of nodes that are not clients.
        #[serde(default)]
        pub server_calls: bool,
        /// `true` ignores `faults`, `failures` and `nemesis`, and keeps a sweep from searching under the faults that the model tolerates.
        #[serde(default)]
        pub no_faults: bool,
        /// `true` says that the runs are meant to show an overload: there is no warning, and liveness is checked only if `checks` names it.
        #[serde(default)]
        pub overload: bool,
        /// Named numbers and durations for formulas such as `"= 4 * delay"`, and choices among named sets of settings.
        #[serde(default)]
        pub(super) variables: BTreeMap<String, String>,
        /// The parameters of the model, as `netsplit list MODEL` shows them.
        #[serde(default)]
        pub parameters: toml::Table,
        /// For each role, the distribution of the time for which a message occupies a node. Default: no time.
        #[serde(default)]
        pub(super) processing: BTreeMap<Spanned<String>, Distribution>,
        /// All links without an entry in `links` or a region.
        #[serde(default)]
        pub(super) network: NetworkEntry,
        /// The links from the nodes of one role to those of another.
        #[serde(default)]
        pub(super) links: Vec<LinksEntry>,
        /// Regions, and the delays between them.
        pub(super) topology: Option<TopologyEntry>,
        /// Recorded times at which clients send requests.
        pub requests: Option<RequestsEntry>,
        /// The disks of all nodes.
        #[serde(default)]
        pub(super) storage: StorageEntry,
        /// Faults at fixed times or at events.
        #[serde(default)]
        pub faults: Vec<Spanned<FaultEntry>>,
        /// Independent failures and repairs of nodes and links, for measuring.
        #[serde(default)]
        pub failures: Vec<Spanned<FailuresEntry>>,
        /// Random faults, generated for each seed.
        pub nemesis: Option<Spanned<NemesisEntry>>,
        /// A compose file whose services become `nodes`, or a list of files that Compose merges.
        pub compose: Option<Spanned<toml::Value>>,
        /// The services of `compose` that are left out: `["proxy", "agent"]`, or `"proxy,agent"`.
        pub(super) without: Option<Spanned<toml::Value>>,
        /// Unchanged programs, in the place of a model.
        #[serde(default)]
        pub nodes: BTreeMap<Spanned<String>, NodeEntry>,
        /// Inlined files for the programs.
        #[serde(default)]
        pub files: Vec<FileEntry>,
        /// The operations that figures show, and the limits in those of a single run.
        #[serde(default)]
        pub(super) figures: FiguresEntry,
        /// The headline and the first view of the trace viewer.
        pub point: Option<PointEntry>,
        /// Captions for the first events of the run, which the trace viewer steps through.
        #[serde(default)]
        pub steps: Vec<StepEntry>,
        /// Questions to a class, at which the trace viewer stops.
        #[serde(default)]
        pub moments: Vec<Spanned<MomentEntry>>,
        /// Tasks for readers who can change the run.
        #[serde(default)]
        pub tasks: Vec<TaskEntry>,
        /// A slider for one key, with a curve and the run of each value, which `netsplit lab` shows.
        pub slider: Option<SliderEntry>,
        /// The points that `netsplit grade` gives for the scenario.
        pub grade: Option<GradeEntry>,
    }
}

impl Content {
    /// Returns the top-level keys. `--set` takes any other key for a parameter of the model.
    pub fn names() -> Vec<&'static str> {
        Content::KEYS.iter().map(|(name, _)| *name).collect()
    }
}

/// The empty span tells that the file names no model.
fn no_model() -> Spanned<String> {
    Spanned::new(0..0, PROGRAMS.to_string())
}

fn one() -> u64 {
    1
}

section! {
    pub(super) struct TopologyEntry {
        /// A CSV file of round-trip times, relative to the scenario. Required.
        pub(super) round_trip_times: Spanned<String>,
        /// For a list of pairs, the names of three columns: `["from", "to", "p99"]`. Default: they are recognized by their names.
        pub(super) columns: Option<[String; 3]>,
        /// The unit of its numbers, as in `[requests]`. Default: the unit in the file, or else `"ms"`.
        pub(super) unit: Option<Unit>,
        /// Reads only the rows that have these texts in these columns: `{ tier = "premium" }`.
        #[serde(default)]
        pub(super) r#where: Conditions,
        /// The cells that stand for no value, as in `[requests]`.
        pub(super) missing: Option<Vec<Scalar>>,
        /// The rows and columns that are no regions: `["Total"]`.
        #[serde(default)]
        pub(super) ignore: Vec<String>,
        /// The meaning of the rows of a matrix: `"sources"` or `"destinations"`. Default: `"sources"`.
        pub(super) rows: Option<RowsAre>,
        /// Whether the times are delays in one direction. Default: they are round trips.
        pub(super) one_way: Option<bool>,
        /// A distribution of delays that is added to messages that leave a region.
        pub(super) jitter: Option<Distribution>,
        /// The same for single regions: `{ Oregon = "1ms" }`.
        #[serde(default)]
        pub(super) jitter_by_region: BTreeMap<Spanned<String>, Distribution>,
        /// The regions that the nodes of each role get in turn: `{ replica = ["Oregon", "Ireland"] }`.
        #[serde(default)]
        pub(super) place: BTreeMap<Spanned<String>, Vec<Spanned<String>>>,
        /// Whether each client asks its nearest server first. Default: clients take the servers in turn.
        #[serde(default)]
        pub(super) nearest: bool,
    }
}

impl TopologyEntry {
    pub(super) fn keys(&self) -> Keys {
        Keys {
            is_transposed: self.rows.map(|rows| rows == RowsAre::Destinations),
            is_one_way: self.one_way,
            ..common_keys(&self.r#where, self.unit, self.missing.as_deref(), &self.ignore)
        }
    }
}

section! {
    #[derive(Default)]
    #[serde(default)]
    pub(super) struct NetworkEntry {
        /// The distribution of a message's delay. Default: uniform from 1 to 10 ms.
        pub(super) delay: Option<Distribution>,
        /// The delays of some kinds of message, in place of those of their links and regions: `delay_of.Put = "10ms"`.
        pub(super) delay_of: BTreeMap<String, Distribution>,
        /// The probability that a message is lost. Default: 0.
        pub(super) loss_probability: Probability,
        /// The probability that a message arrives twice. Default: 0.
        pub(super) duplication_probability: Probability,
        /// `true` makes every link deliver its messages in the order of sending, also those of `links` and regions.
        pub(super) ordered: bool,
    }
}

section! {
    pub(super) struct LinksEntry {
        /// The role of the senders. Required.
        pub(super) from: Spanned<String>,
        /// The role of the receivers. Required.
        pub(super) to: Spanned<String>,
        /// The distribution of a message's delay. Required, unless the entry has only `ordered`.
        pub(super) delay: Option<Distribution>,
        /// The probability that a message is lost. Default: as in `network`.
        pub(super) loss_probability: Option<Probability>,
        /// The probability that a message arrives twice. Default: as in `network`.
        pub(super) duplication_probability: Option<Probability>,
        /// `true` makes these links deliver their messages in the order of sending.
        pub(super) ordered: Option<Spanned<bool>>,
    }
}

section! {
    #[derive(Default)]
    #[serde(default)]
    pub(super) struct StorageEntry {
        /// The distribution of the duration of a sync. Default: `"1ms"`.
        pub(super) sync_latency: Option<Distribution>,
        /// `true` lets syncs return at once and make nothing durable.
        pub(super) ignore_syncs: bool,
    }
}

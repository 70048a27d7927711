//! One sentence for each row and each fault. The trace viewer gets the same templates.

use super::{Kind, Trace};
use crate::base::node::NodeId;
use crate::base::time::{Duration, Time, format_brief, format_span};
use crate::faults::fault::{DiskFault, DnsFault, Fault, LinkFault};
use crate::network::links::Links;
use crate::observe::record::DropReason;
use crate::observe::state::cut;

/// The name of each [`Kind`], in their order, with its templates. Those of a dropped message are in the order of [`DropReason`],
/// and those of a response in the order of [`Outcome`](crate::process::Outcome).
pub(crate) const TEMPLATES: [(&str, &[&str]); Kind::Tasks as usize + 1] = [
    ("started", &["{node} starts"]),
    ("sent", &["{node} sends {text} to {other}"]),
    ("duplicated", &["the network makes {text}"]),
    ("dropped", &[LOSS, BLOCKED, "{node} is down and misses {text} from {other}", LOSS]),
    ("delivered", &["{node} gets {text} from {other}"]),
    ("set", &["{node} sets timer {text} to {other}"]),
    ("fired", &["{node} timer {text} fires"]),
    ("syncing", &["{node} writes, and waits for the sync"]),
    ("synced", &["{node} writes are durable"]),
    ("fault", &["{other}"]),
    ("noted", &["{node} \"{text}\""]),
    ("invoked", &["{node} invokes {text}"]),
    ("responded", &["{node} gets the answer {text}", "{node} fails with {text}", "{node} gives up: {text}"]),
    ("waits", &["{node} is paused, and an event waits"]),
    ("gauge", &["{node} sets gauge {text} to {other}"]),
    ("field", &["{node} sets a field to {text}"]),
    ("status", &["{node} {other}"]),
    ("tasks", &["{node} waits in {text}"]),
];
const LOSS: &str = "the network drops {text} from {other} to {node}";
const BLOCKED: &str = "the partition drops {text} from {other} to {node}";

/// Precedes the text of a copy.
pub(crate) const COPY: &str = "a duplicate of ";

impl DropReason {
    pub(crate) const WORDS: [&str; 4] = ["loss", "partition", "crash", "edit"];

    pub(crate) fn word(self) -> &'static str {
        DropReason::WORDS[self as usize]
    }
}

impl Trace {
    /// Says what happens in a row. Its message, timer or value is cut after `longest` characters. With 0, a timer has no name.
    pub(crate) fn sentence(&self, index: usize, longest: usize) -> String {
        let row = &self.rows[index];
        let names = self.naming();
        let other = match (row.kind, self.message(index)) {
            (Kind::Sent, Some(message)) => names.show(message.address.to),
            (_, Some(message)) => names.show(message.address.from),
            // A shrunk case leaves nodes out in this way.
            (Kind::Fault, _)
                if self.faults[&index] == Fault::Crash(row.node) && self.is_before_start(index) =>
            {
                names.show(format_args!("{} is down from the start", row.node))
            }
            (Kind::Fault, _) => self.describe_fault(&self.faults[&index]),
            (Kind::Set, _) => format_span(Duration::from_nanos(row.number)),
            (Kind::Status, _) => self.text(index).to_string(),
            _ => row.number.to_string(),
        };
        self.sentence_about(index, &names.show(row.node), &other, longest)
    }

    fn is_before_start(&self, index: usize) -> bool {
        let own = &self.rows[index];
        own.time == Time::ZERO
            && !self.rows[..index].iter().any(|row| row.kind == Kind::Sent && row.node == own.node)
    }

    /// Returns the sentence of a row with other words for its two parties, such as all receivers of a broadcast.
    pub(crate) fn sentence_about(&self, index: usize, node: &str, other: &str, longest: usize) -> String {
        let row = &self.rows[index];
        let variant = match row.kind {
            Kind::Responded => row.number as usize,
            _ => row.lost.map_or(0, |reason| reason as usize),
        };
        let mut template = TEMPLATES[row.kind as usize].1[variant].to_string();
        // The only timer of a protocol has no name.
        if self.text(index) == "()" || longest == 0 {
            template = template.replace("timer {text}", "timer");
        }

        let copy = if self.message(index).is_some_and(|message| message.is_copy) { COPY } else { "" };
        let text = copy.to_string() + &cut(self.text(index), longest);
        let parts = template.split(['{', '}']).map(|part| match part {
            "node" => node,
            "text" => &text,
            "other" => other,
            words => words,
        });
        parts.collect()
    }

    /// Says what a fault or a repair does.
    pub(crate) fn describe_fault(&self, fault: &Fault) -> String {
        let links = fault.links().map(|links| self.describe_links(links)).unwrap_or_default();
        self.describe_fault_on(fault, &links)
    }

    /// Says the same with other words for its links.
    pub(super) fn describe_fault_on(&self, fault: &Fault, links: &str) -> String {
        let span = |by: &Duration| format_brief(*by);
        self.naming().scope(|| match fault {
            Fault::Partition(_) => format!("a partition blocks messages {links}"),
            Fault::HealPartition(_) => format!("the partition heals for messages {links}"),
            Fault::Heal => "all links work again".to_string(),
            Fault::SlowLinks { by, .. } => format!("messages {links} take {} longer", span(by)),
            Fault::Throttle { bytes_per_second, .. } => format!("links {links} carry {bytes_per_second} B/s"),
            Fault::HealSlowLinks { .. } | Fault::HealThrottle { .. } => format!("the delay {links} ends"),
            Fault::Link { fault, .. } => {
                let fate = if matches!(fault, LinkFault::Loss(_)) { "are lost" } else { "arrive twice" };
                format!("{} % of the messages {links} {fate}", fault.percent())
            }
            Fault::HealLink { fault, .. } => format!("the {} of messages {links} ends", fault.kind()),
            Fault::Crash(node) => format!("{node} crashes"),
            Fault::Kill(node) => format!("{node} is killed"),
            Fault::Terminate { node, .. } => format!("{node} gets SIGTERM"),
            Fault::Restart(node) => format!("{node} restarts"),
            Fault::Pause(node) => format!("{node} pauses"),
            Fault::Resume(node) => format!("{node} resumes"),
            Fault::Request { node, request } => format!("{node} is asked to {request}"),
            Fault::FireEarly { node, .. } => format!("a timer of {node} runs out early"),
            Fault::JumpClock { node, by } => format!("the wall clock of {node} jumps by {by}"),
            Fault::DriftClock { node, parts_per_million } => {
                format!("the clocks of {node} drift by {:+} %", f64::from(*parts_per_million) / 1e4)
            }
            Fault::SetClock(node) => format!("the clocks of {node} are correct again"),
            Fault::Wipe(node) => format!("the disk of {node} is erased"),
            Fault::Disk { node, fault } => match fault {
                DiskFault::Slow(by) => format!("the disk of {node} takes {} longer to sync", span(by)),
                DiskFault::WriteErrors => format!("the disk of {node} fails writes"),
                DiskFault::SyncErrors => format!("the disk of {node} fails syncs"),
                DiskFault::Full => format!("the disk of {node} is full"),
            },
            Fault::RepairDisk { node, .. } => format!("the disk of {node} is repaired"),
            Fault::Dns { node, fault } => match fault {
                DnsFault::Missing => format!("the name of {node} does not resolve"),
                DnsFault::Slow(by) => format!("lookups of {node} take {} longer", span(by)),
                DnsFault::Unanswered => format!("lookups of {node} get no answer"),
            },
            Fault::RepairDns { node, .. } => format!("lookups of {node} work again"),
            Fault::Reset(node) => format!("the connections of {node} are reset"),
            Fault::Silence(node) => format!("the connections of {node} go silent"),
            Fault::Readdress(node) => format!("{node} gets a new address"),
            Fault::Threads { node, fault } => format!("threads of {node} {fault}"),
        })
    }

    /// Returns `between [a, b] and c`. A side with all other nodes is "the rest", if it has more than two.
    fn describe_links(&self, Links { from, to, one_way }: &Links) -> String {
        let name = |node: &NodeId| self.naming().show(node);
        let side = |own: &[NodeId], other: &[NodeId]| match own.len() {
            count if count == self.nodes.len() => "all nodes".to_string(),
            count if count + other.len() == self.nodes.len() && count > other.len().max(2) => {
                "the rest".to_string()
            }
            1 => name(&own[0]),
            _ => format!("[{}]", Vec::from_iter(own.iter().map(name)).join(", ")),
        };
        let [one, other] = [side(from, to), side(to, from)];
        match one_way {
            _ if from == to => format!("among {one}"),
            true => format!("from {one} to {other}"),
            false if from.len() <= to.len() => format!("between {one} and {other}"),
            false => format!("between {other} and {one}"),
        }
    }
}

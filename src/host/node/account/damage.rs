//! The faults of an account, each with its damage.

use super::events::{LONGEST, Line, Message, closes};
use super::{Account, clock, cut};
use crate::packet::Purpose;
use crate::wire::Topic;
use netsplit::fault::{DnsFault, Fault};
use netsplit::internal::viewer::{Entry, EntryKind};
use netsplit::network::links::Links;
use netsplit::observe::record::DropReason;
use netsplit::process::sorted::{Map, Set};
use netsplit::simulation::time::Time;
use netsplit::simulation::{Names, NodeId};

/// The most faults that get a row.
const MAX_FAULTS: usize = 5;
/// The lines of damage that all faults share.
const DETAILS: usize = 6;

/// The row of a fault.
struct Row {
    entry: Entry,
    /// The number of files whose changes it discards. They are its first details.
    files: usize,
}

impl Account<'_> {
    /// Returns a row for each fault. Of many, those that discarded data come first, then those with other damage, then the earliest.
    pub(super) fn faults(&self) -> Vec<Entry> {
        let faults = self.events.faults.iter().enumerate();
        let faults = faults.filter(|(_, (at, fault))| *at <= self.end && fault.kind().is_some());
        let rows = faults.map(|(index, (at, fault))| (fault, self.fault(index, *at, fault)));
        // Each kill can come with a missing name, which matters only if it is looked up.
        let rows =
            rows.filter(|(fault, row)| !matches!(fault, Fault::Dns { .. }) || !row.entry.details.is_empty());
        let mut rows: Vec<Row> = rows.map(|(_, row)| row).collect();
        rows.sort_by_key(|Row { entry, files }| (*files == 0, entry.details.is_empty(), entry.at));
        let others = rows.split_off(rows.len().min(MAX_FAULTS));

        let room = (DETAILS / rows.len().max(1)).max(1);
        let mut entries = Vec::new();
        for Row { mut entry, files } in rows {
            entry.details.truncate(room);
            if let Some(last) = entry.details.last_mut().filter(|_| files > room) {
                *last += &format!(" (and changes of {} more files)", files - room);
            }
            entries.push(entry);
        }

        if let Some(first) = others.iter().map(|row| row.entry.at).min() {
            let text = format!("further faults from here on, which are left out: {}", others.len());
            entries.push(Entry::new(first, EntryKind::Fault, "", text));
        }
        entries
    }

    /// Returns when the fault with this index is repaired.
    pub(super) fn repaired(&self, index: usize) -> Option<Time> {
        let (_, fault) = &self.events.faults[index];
        let is_repair = |other: &Fault| {
            fault.repair().as_ref() == Some(other)
                || *other == Fault::Heal && matches!(fault, Fault::Partition(_))
        };
        self.events.faults[index..].iter().find(|(_, other)| is_repair(other)).map(|(at, _)| *at)
    }

    fn fault(&self, index: usize, at: Time, fault: &Fault) -> Row {
        let repaired = self.repaired(index);
        let until = repaired.unwrap_or(self.end);
        let lasting = |word: &str| match repaired {
            Some(end) => format!("{word} at {}, after {}", clock(end), clock(Time::ZERO + end.since(at))),
            None => "lasts until the violation".to_string(),
        };
        let dropped = |reason: DropReason, is_hit: &dyn Fn(&Message) -> bool| {
            let all = self.events.dropped.iter().filter(|(why, message)| *why == reason && is_hit(message));
            self.summary("drops", all.map(|(_, message)| message).filter(|it| (at..=until).contains(&it.at)))
        };
        let mut files = 0;
        let (text, details) = match fault {
            Fault::Crash(node) => {
                let mut details = self.discarded(*node, repaired);
                files = details.len();
                details.extend(dropped(DropReason::Crash, &|message| message.to == *node));
                (format!("CRASH (power failure); {}", lasting("restarts")), details)
            }
            Fault::Kill(node) => {
                let text = format!("KILL (loses its memory, keeps its files); {}", lasting("restarts"));
                (text, self.disconnected(*node, at, until))
            }
            Fault::Terminate { node, .. } => {
                let host = self.world.get::<crate::Host>(*node);
                let signal = host.map_or("STOP SIGNAL".to_string(), |host| host.stop_signal.to_string());
                (format!("{signal}; {}", lasting("restarts")), self.disconnected(*node, at, until))
            }
            Fault::Wipe(_) => ("WIPE: all that it has written is erased".to_string(), Vec::new()),
            Fault::Reset(_) => ("RESET of all its connections".to_string(), Vec::new()),
            Fault::Silence(_) => {
                let text = "SILENCE: its connections drop all packets from now on; new ones work";
                (text.to_string(), self.suffered(fault, at, until))
            }
            Fault::Readdress(_) => ("NEW IP ADDRESS".to_string(), self.suffered(fault, at, until)),
            Fault::Dns { fault: how, .. } => {
                (format!("DNS: {}; {}", describe_dns(*how), lasting("ends")), self.suffered(fault, at, until))
            }
            Fault::JumpClock { by, .. } if repaired.is_none() => (format!("CLOCK STEP by {by}"), Vec::new()),
            Fault::Pause(node) => {
                let held =
                    self.events.delivered.iter().filter(|it| it.to == *node && Some(it.at) == repaired);
                let details = Vec::from_iter(self.summary("holds up", held));
                (format!("PAUSE (frozen); {}", lasting("resumes")), details)
            }
            Fault::Partition(links) => {
                let between = self.between(links);
                let word = if links.one_way { "ONE-WAY PARTITION" } else { "PARTITION" };
                let cuts = |from, to| links.from.contains(&from) && links.to.contains(&to);
                let is_cut = |it: &Message| cuts(it.from, it.to) || !links.one_way && cuts(it.to, it.from);
                let details = Vec::from_iter(dropped(DropReason::Partition, &is_cut));
                (format!("{word}: nothing gets through {between}; {}", lasting("heals")), details)
            }
            Fault::SlowLinks { links, by } => {
                let (by, between) = (by.as_secs_f64() * 1e3, self.between(links));
                let text =
                    format!("SLOW LINKS: messages {between} take {by:.1}ms longer; {}", lasting("ends"));
                (text, Vec::new())
            }
            _ => (format!("FAULT: {}; {}", Names::of(self.world).show(fault), lasting("ends")), Vec::new()),
        };
        let nodes = match fault {
            Fault::Partition(links) if links.to.len() < links.from.len() => links.to.clone(),
            Fault::Partition(links) => links.from.clone(),
            _ => fault.nodes(),
        };
        let node = if let [node] = nodes[..] { self.world.name(node) } else { "" };
        let mut entry = Entry::new(at, EntryKind::Fault, node, text);
        entry.details = details;
        Row { entry, files }
    }

    /// A host learns the damage of a crash when it restarts, and notes it.
    fn discarded(&self, node: NodeId, restart: Option<Time>) -> Vec<String> {
        let losses =
            self.events.discarded.iter().filter(|line| line.node == node && Some(line.at) == restart);
        losses.map(|loss| format!("discards {}", loss.text)).collect()
    }

    /// Returns the first lookup or packet that a fault has hit at each node, beginning with the subject.
    fn suffered(&self, fault: &Fault, at: Time, until: Time) -> Vec<String> {
        let mut nodes = Map::new();
        let hits = self.events.suffered.iter().filter(|(it, _)| it == fault);
        for (_, line) in hits.filter(|(_, line)| (at..=until).contains(&line.at)) {
            nodes.entry((self.subject != Some(line.node), line.node)).or_insert((line, 0)).1 += 1;
        }

        let describe = |(first, count): (&Line, usize)| {
            let (name, text) = (self.world.name(first.node), cut(&first.text, 2 * LONGEST));
            format!("at {}, {name} {text}{}", clock(first.at), and_more(count - 1))
        };
        nodes.into_values().map(describe).collect()
    }

    fn disconnected(&self, node: NodeId, at: Time, until: Time) -> Vec<String> {
        let own = || self.events.sent.iter().filter(|it| it.from == node && (at..until).contains(&it.at));
        let closed: Vec<_> = own().filter(|it| it.at == at && closes(it.purpose)).collect();
        let refused: Vec<_> = own().filter(|it| it.is_refusal).collect();
        let unanswered: Vec<_> = closed
            .iter()
            .filter_map(|it| match &it.topic {
                Topic::Unanswered(request) => Some((it.to, cut(request, LONGEST))),
                Topic::Message | Topic::Body => None,
            })
            .collect();
        let parts = [("closes", closed), ("refuses", refused)].map(|(verb, all)| {
            let (count, peers) = (all.len(), self.list(all.iter().map(|message| message.to)));
            (count > 0)
                .then(|| format!("{verb} {count} connection{} of {peers}", if count == 1 { "" } else { "s" }))
        });
        let connections =
            parts.into_iter().flatten().reduce(|closes, refuses| format!("{closes}; {refuses}"));
        let unanswered = unanswered.first().map(|(peer, request)| {
            format!("never answers {}: {request}{}", self.world.name(*peer), and_more(unanswered.len() - 1))
        });
        connections.into_iter().chain(unanswered).collect()
    }

    /// Returns `drops 3 messages, first client > server: GET x`.
    fn summary<'m>(&self, verb: &str, messages: impl Iterator<Item = &'m Message>) -> Option<String> {
        let (data, others): (Vec<_>, Vec<_>) = messages.partition(|message| message.has_data);
        let attempts: Vec<_> =
            others.into_iter().filter(|message| message.purpose == Some(Purpose::Connect)).collect();
        let (all, noun) = if data.is_empty() { (attempts, "connection attempt") } else { (data, "message") };
        let Message { from, to, text, .. } = all.first()?;
        let (from, to, count) = (self.world.name(*from), self.world.name(*to), all.len());
        let ending = if count == 1 { "," } else { "s, first" };
        Some(format!("{verb} {count} {noun}{ending} {from} > {to}: {text}"))
    }

    fn between(&self, links: &Links) -> String {
        let (from, to) = (self.list(links.from.iter().copied()), self.list(links.to.iter().copied()));
        if links.one_way { format!("from {from} to {to}") } else { format!("between {from} and {to}") }
    }

    fn list(&self, nodes: impl Iterator<Item = NodeId>) -> String {
        Set::from_iter(nodes).into_iter().map(|node| self.world.name(node)).collect::<Vec<_>>().join(", ")
    }
}

fn and_more(others: usize) -> String {
    if others > 0 { format!(" (and {others} more)") } else { String::new() }
}

fn describe_dns(fault: DnsFault) -> String {
    match fault {
        DnsFault::Missing => "its name does not resolve".to_string(),
        DnsFault::Slow(by) => format!("lookups of its name take {}", clock(Time::ZERO + by)),
        other => format!("lookups of its name are {other}"),
    }
}

//! Finds the keys of a scenario that have no effect on a run.

use super::Scenario;
use super::content::LinksEntry;
use super::file_fault::FileFault;
use netsplit::fault::Fault;
use netsplit::internal::tally::Tally;
use netsplit::observe::record::{Observer, Record, What, kind_of};
use netsplit::simulation::time::Time;
use netsplit::simulation::{NodeId, World};
use std::collections::BTreeSet;

/// The event through which a key has its effect.
#[derive(Clone)]
enum Need {
    /// `from` is `None` for any sender.
    Message {
        from: Option<BTreeSet<NodeId>>,
        to: BTreeSet<NodeId>,
    },
    Kind(String),
    /// A message on other links than from and to these nodes, and of none of these kinds.
    Other {
        links: Vec<[BTreeSet<NodeId>; 2]>,
        kinds: Vec<String>,
    },
    Sync,
    /// No event can give it an effect.
    Nothing,
}

/// An observer that crosses off the keys that have had an effect.
#[derive(Clone)]
pub(crate) struct UnusedKeys {
    /// Each key with the reason why it may have no effect, and its need until that is met.
    keys: Vec<(String, &'static str, Option<Need>)>,
    /// The repairs that had something to repair.
    repairs: Vec<(Time, Fault)>,
    /// The repairs of the faults of links that are in force.
    link_repairs: Vec<Fault>,
}

fn key_of(links: &LinksEntry) -> String {
    format!("[[links]] from {} to {}", links.from, links.to)
}

/// Returns the keys of `network` that a flag has set, and that do not apply to all messages.
fn overridden_network_keys(scenario: &Scenario, world: &World) -> Vec<(&'static str, Need)> {
    let content = &scenario.content;
    let links = |has_own: fn(&LinksEntry) -> bool| {
        let own = content.links.iter().filter(|links| has_own(links));
        Vec::from_iter(
            own.map(|links| [&links.from, &links.to].map(|role| world.role(role.get_ref()).collect())),
        )
    };

    let mut delayed = links(|links| links.delay.is_some());
    let placed = BTreeSet::from_iter(scenario.setup.placement.keys().flat_map(|role| world.role(role)));
    if !placed.is_empty() {
        delayed.push([placed.clone(), placed]);
    }

    let mut keys = Vec::new();
    for (key, links, kinds) in [
        ("delay", delayed, Vec::from_iter(content.network.delay_of.keys().cloned())),
        ("loss_probability", links(|links| links.loss_probability.is_some()), Vec::new()),
        ("duplication_probability", links(|links| links.duplication_probability.is_some()), Vec::new()),
    ] {
        if (!links.is_empty() || !kinds.is_empty()) && scenario.text.is_key_set(&["network", key]) {
            keys.push((key, Need::Other { links, kinds }));
        }
    }
    keys
}

impl Scenario {
    /// Returns the keys under which a tally can say that the value at `path` has no effect.
    pub fn watched_keys(&self, path: &[&str]) -> Vec<String> {
        let index = path.get(1).and_then(|index| index.parse::<usize>().ok());
        let links = index.and_then(|index| self.content.links.get(index));
        let fault =
            index.and_then(|index| self.content.faults.get(index)).map(|entry| entry.get_ref().label());
        match (path, links, fault) {
            (["links", ..], Some(links), _) => vec![key_of(links)],
            (["faults", _, key, ..], _, Some(fault)) => vec![format!("`{key}` of {fault}"), fault],
            _ => (1..=path.len()).map(|depth| path[..depth].join(".")).collect(),
        }
    }
}

impl UnusedKeys {
    /// Returns `None` if the scenario has no key to watch.
    pub(crate) fn of(
        scenario: &Scenario,
        world: &World,
        runs_programs: bool,
        has_liveness: bool,
    ) -> Option<UnusedKeys> {
        let content = &scenario.content;
        let nodes = |role: &str| world.role(role).collect();
        let mut keys = Vec::new();
        let mut add = |key: &str, why, need| keys.push((key.to_string(), why, Some(need)));

        for links in &content.links {
            let (from, to) = (links.from.get_ref(), links.to.get_ref());
            let need = Need::Message { from: Some(nodes(from)), to: nodes(to) };
            add(&key_of(links), "no message takes these links", need);
        }
        for (key, need) in overridden_network_keys(scenario, world) {
            add(
                &format!("network.{key}"),
                "each message takes that of [[links]], of its regions or of its kind",
                need,
            );
        }
        for kind in content.network.delay_of.keys() {
            let why = "no message is of this kind; `netsplit run --verbose` lists the kinds";
            add(&format!("network.delay_of.{kind}"), why, Need::Kind(kind.clone()));
        }
        for role in content.processing.keys() {
            let need = Need::Message { from: None, to: nodes(role.get_ref()) };
            add(&format!("processing.{role}"), "no message is sent to these nodes", need);
        }
        if !runs_programs && content.storage.sync_latency.is_some() {
            add("storage.sync_latency", "no node waits for a sync", Need::Sync);
        }
        if !runs_programs && !content.files.is_empty() {
            add("[[files]]", "only programs have files", Need::Nothing);
        }
        if !runs_programs && content.nemesis.as_ref().is_some_and(|it| it.get_ref().start_up.is_some()) {
            add("nemesis.start_up", "only programs have a start-up", Need::Nothing);
        }
        if content.within.is_some() && !has_liveness {
            add("within", "no check is of the kinds converges, leads to or progress", Need::Nothing);
        }

        let faults = || content.faults.iter().map(|entry| entry.get_ref());
        for entry in faults().filter(|entry| entry.partial && entry.partition.is_none()) {
            add(&format!("`partial` of {}", entry.label()), "it is no partition", Need::Nothing);
        }
        for entry in faults().filter(|entry| entry.when.is_some() && entry.at.is_some()) {
            add(&format!("`when` of {}", entry.label()), "`at` takes precedence", Need::Nothing);
        }

        let is_needed = !keys.is_empty() || faults().any(|entry| entry.is_repair());
        is_needed.then_some(UnusedKeys { keys, repairs: Vec::new(), link_repairs: Vec::new() })
    }

    /// Adds the keys to the tally of the run, which has had these entries of `[[faults]]`.
    pub(crate) fn add_to(&self, tally: &mut Tally, entries: &[FileFault]) {
        for (key, why, need) in &self.keys {
            tally.add_key(key, need.as_ref().map(|_| why.to_string()));
        }

        for entry in entries.iter().filter(|entry| entry.kind.is_none()) {
            let why =
                entry.missed.as_deref().unwrap_or("there is nothing to repair, or another fault outlasts it");
            let has_effect = self.repairs.iter().any(|(at, repair)| entry.includes(*at, repair));
            tally.add_key(&entry.label, (!has_effect).then(|| why.to_string()));
        }
    }

    fn follow(&mut self, fault: &Fault, now: Time) {
        // The engine ignores the repair of a node without a fault, but records each repair of links.
        let normalized = fault.normalized();
        let is_idle = match fault {
            Fault::Heal => self.link_repairs.is_empty(),
            _ => fault.links().is_some() && !self.link_repairs.contains(&normalized),
        };
        if fault.kind().is_none() && !is_idle {
            self.repairs.push((now, fault.clone()));
        }

        let fault = normalized;
        if fault == Fault::Heal {
            self.link_repairs.clear();
        } else if let Some(index) = self.link_repairs.iter().position(|repair| *repair == fault) {
            self.link_repairs.remove(index);
        } else if fault.links().is_some() {
            self.link_repairs.extend(fault.repair());
        }
    }

    fn meet(&mut self, is_met: impl Fn(&mut Need) -> bool) {
        self.keys.iter_mut().for_each(|(.., need)| _ = need.take_if(&is_met));
    }
}

impl Observer for UnusedKeys {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Sent { address, message } => self.meet(|need| match need {
                Need::Message { from, to } => {
                    to.contains(&address.to) && from.as_ref().is_none_or(|from| from.contains(&address.from))
                }
                Need::Kind(kind) => *kind == kind_of(message),
                Need::Other { links, kinds } => {
                    !links.iter().any(|[from, to]| from.contains(&address.from) && to.contains(&address.to))
                        && kinds.iter().all(|kind| *kind != kind_of(message))
                }
                Need::Sync | Need::Nothing => false,
            }),
            What::Syncing { .. } => self.meet(|need| matches!(need, Need::Sync)),
            What::Fault { fault, .. } => self.follow(fault, record.time),
            _ => {}
        }
    }
}

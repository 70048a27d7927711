//! The coverage of a sweep without a violation, and the checks and faults that have tested nothing.

use super::experiment::Experiment;
use super::{Report, Sweep, replay, terminal};
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::faults::nemesis::Nemesis;
use crate::observe::record::{Observer, Record, What, kind_of};
use crate::simulation::Engine;
use crate::world::World;
use std::sync::{Mutex, MutexGuard};

/// The matched targets and the remarks of a sweep so far.
#[derive(Default)]
pub(super) struct Coverage {
    /// The targets of aimed faults, each with whether it has matched in some run.
    targets: Mutex<Map<String, bool>>,
    /// The first line of each remark of a search strategy.
    remarks: Mutex<Set<String>>,
}

impl Coverage {
    /// Adds the targets of a finished run.
    pub(super) fn add(&self, sim: &Engine) {
        for (target, matched) in sim.targets() {
            *lock(&self.targets).entry(target.to_string()).or_default() |= matched;
        }
    }

    /// Prints a remark of a search strategy, such as why it is left out, and keeps it for the summary.
    pub(super) fn say(&self, remark: &str) {
        terminal::say(&format!("netsplit: {remark}").into());
        self.note(remark);
    }

    /// Keeps a remark for the summary.
    pub(super) fn note(&self, remark: &str) {
        lock(&self.remarks).extend(remark.lines().next().map(str::to_string));
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("nothing panics while it is locked")
}

/// Observes the kinds of operations that each node invokes.
#[derive(Default)]
struct Invoked(Set<(NodeId, String)>);

impl Invoked {
    fn describe(&self, world: &World) -> String {
        let has_clients = world.ids().any(|node| world.is_client(node));
        let [of_clients, of_servers] = [false, true].map(|is_server| {
            let invoked =
                self.0.iter().filter(|(node, _)| is_server == (has_clients && !world.is_client(*node)));
            invoked.map(|(_, kind)| kind.as_str()).collect::<Set<_>>()
        });

        let mut text = match of_clients.is_empty() {
            true => "no client calls `ctx.invoke`".to_string(),
            false => format!("clients invoke {}", quoted(of_clients.iter().copied())),
        };
        if !of_servers.is_empty() {
            let kinds = quoted(of_servers.iter().copied());
            text += &format!("; servers invoke {kinds}, which only a `Promise` with_server_calls() checks");
        }
        text
    }
}

impl Observer for Invoked {
    fn observe(&mut self, record: Record<'_>) {
        if let What::Invoked { client, value, .. } = record.what {
            self.0.insert((client, kind_of(value)));
        }
    }
}

impl Experiment<'_> {
    /// Returns the names of the checks that have had nothing to check in any run.
    pub fn vacuous(&self) -> impl Iterator<Item = String> {
        let properties = self.properties.iter().filter(|property| property.is_vacuous());
        // Under proptest, a sweep is one of many cases, and the others may have operations.
        let promises = self.promises.iter().filter(|it| it.is_vacuous() && !replay::is_generated());
        properties.map(|it| it.name.clone()).chain(promises.map(|it| it.name().to_string()))
    }
}

impl Sweep<'_> {
    /// Returns why a sweep without a violation fails all the same.
    pub(super) fn gap(&self, report: &Report) -> Option<String> {
        let seeds = &self.seeds;
        if let Some(name) = report.unreached.first() {
            return Some(format!("no seed of {seeds:?} {}", self.missing(name)));
        }
        // Each seed uses a part of the kinds of faults, and three seeds in succession use all of them.
        if self.allow_inert || report.seeds < 3 {
            return None;
        }
        if let Some((target, _)) = lock(&self.coverage.targets).iter().find(|(_, matched)| !**matched) {
            return Some(format!(
                "{target} never matches under any seed of {seeds:?}, so its faults never happen; correct it, or \
                 call allow_inert_faults()"
            ));
        }
        let nemesis = self.experiment.faults.nemesis.as_ref()?;
        let optional = nemesis.optional_kinds();
        let is_all_inert = report.inert.len() == nemesis.kinds().len();
        report.inert.iter().find(|kind| is_all_inert || !optional.contains(*kind)).map(|kind| {
            format!(
                "{kind} have no effect under any seed of {seeds:?}, so they test nothing; choose other faults, or \
                 call allow_inert_faults()"
            )
        })
    }

    /// Returns what no seed does: reach a property, judge it, or give it something to check.
    fn missing(&self, name: &str) -> String {
        let mut invoked = None;
        let first = self.run_seed(self.seeds.start, &mut |sim| {
            sim.detach_all();
            invoked = Some(sim.observe(Invoked::default()));
        });
        let (Ok(run), Some(invoked)) = (first, invoked) else { return format!("reaches `{name}`") };
        if let Some(property) =
            self.experiment.properties.iter().find(|it| it.name == name && it.is_vacuous())
        {
            return format!(
                "checks `{name}`: it is about {}, which no node runs. The nodes run {}. If this is intended, call \
                 allow_absent_types() on the `Property`",
                quoted(property.absent_types()),
                quoted(run.sim.world().types()),
            );
        }
        if let Some(promise) = self.experiment.promises.iter().find(|it| it.name() == name && it.is_vacuous())
        {
            let seen = run.sim.observer(invoked).describe(run.sim.world());
            return format!(
                "checks `{name}`: the history has no {}. Under seed {}, {seen}. If this is intended, call \
                 allow_empty_history() on the `Promise`",
                promise.needs, self.seeds.start,
            );
        }
        match run.unjudged().filter(|_| run.is_unjudged(name)) {
            None => format!("reaches `{name}`"),
            Some(why) => {
                format!(
                    "checks `{name}`, which is always inconclusive: {why}; repair all faults before the end"
                )
            }
        }
    }

    /// Returns a line that says what a passing sweep has covered.
    pub(super) fn summary(&self, report: &Report) -> String {
        let count = |count: u64, noun: &str| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
        let checks = self.experiment.properties.len() + self.experiment.promises.len();
        let mut parts =
            vec![format!("{} passed under {}", count(checks as u64, "check"), count(report.seeds, "seed"))];
        let kinds = self.experiment.faults.nemesis.iter().flat_map(Nemesis::kinds);
        let (inert, effective): (Vec<String>, Vec<String>) =
            kinds.partition(|kind| report.inert.contains(kind));
        if inert.is_empty() && effective.is_empty() {
            parts.push("no random faults".to_string());
        } else if report.seeds < 3 {
            parts.push("too few seeds to use every kind of fault".to_string());
        } else {
            for (kinds, effect) in [(effective, "an effect"), (inert, "no effect")] {
                parts.extend((!kinds.is_empty()).then(|| format!("{} had {effect}", kinds.join(", "))));
            }
        }
        let absent: Set<&str> = self.experiment.properties.iter().flat_map(|it| it.absent_types()).collect();
        parts.extend((!absent.is_empty()).then(|| format!("no node runs {}", quoted(absent))));
        if self.search_states == 0 {
            parts.push("no other search strategy, because of search_states(0)".to_string());
        } else if !cfg!(feature = "explorer") {
            parts.push("no exhaustive search, because the feature `explorer` is off".to_string());
        }
        parts.extend(lock(&self.coverage.remarks).iter().cloned());
        parts.join("; ")
    }
}

/// Lists distinct names in backticks.
fn quoted<'n>(names: impl IntoIterator<Item = &'n str>) -> String {
    let names: Set<&str> = names.into_iter().collect();
    names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

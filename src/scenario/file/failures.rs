//! The section `failures` of a scenario: nodes and links that fail independently, at random or as recorded.

use super::Scenario;
use super::entries::{Inert, Names, two_sides};
use super::faults::is_rest;
use super::keys::{Scalar, section};
use super::tables::{Conditions, LastColumn, MissingEnd, Unit};
use anyhow::Result;
use netsplit::fault::{Failures, Fault, FaultPlan};
use netsplit::internal::flaw_of_failures;
use netsplit::network::Probability;
use netsplit::simulation::time::Duration;
use netsplit::simulation::{NodeId, World};
use std::collections::BTreeSet;
use toml::Spanned;

/// The max product of the sizes of two sides. Each message is checked against each link that is down.
const MAX_PAIRS: usize = 10_000;

section! {
    /// An entry of `[[failures]]`.
    pub struct FailuresEntry {
        /// Nodes that each crash on their own: a name, a role, or a list of them.
        crash: Option<Names>,
        /// Or nodes whose processes are killed.
        kill: Option<Names>,
        /// Or nodes that freeze.
        pause: Option<Names>,
        /// Or two sets of nodes: `["replica", "replica"]`. Each link between them is cut on its own, in both directions.
        #[serde(default, deserialize_with = "two_sides")]
        links: Option<[Names; 2]>,
        /// The mean time to failure of each node or link, from its repair.
        mttf: Option<Spanned<String>>,
        /// Or the probability that it is down at any time, which is `mttr / (mttf + mttr)`.
        down_probability: Option<Spanned<Probability>>,
        /// The mean time to repair. Required, unless the failures are recorded.
        mttr: Option<Spanned<String>>,
        /// In place of the mean times, recorded failures: a CSV file relative to the scenario, or the lines of such a file.
        pub(super) times: Option<Spanned<String>>,
        /// The names of its columns. Default: `["node", "start", "end"]`. With only a start and an end, all nodes fail together.
        pub(super) columns: Option<Spanned<Vec<String>>>,
        /// The unit of its times that are numbers, as in `[requests]`.
        pub(super) unit: Option<Unit>,
        /// Reads only the rows that have these texts in these columns: `{ service = "API" }`.
        #[serde(default)]
        pub(super) r#where: Conditions,
        /// The cells that stand for no value, as in `[requests]`.
        pub(super) missing: Option<Vec<Scalar>>,
        /// The columns that do not matter, as in `[requests]`.
        #[serde(default)]
        pub(super) ignore: Vec<String>,
        /// The meaning of the last of `columns`: `"end"` or `"duration"`. Default: its name decides.
        pub(super) last_column: Option<LastColumn>,
        /// For an outage without an end: `"skip"` leaves it out, and with `"never"` it lasts. Default: only a node's last one may last.
        pub(super) missing_end: Option<MissingEnd>,
        /// The machines in it that the nodes stand for, in order. Default: it has the names of the nodes.
        pub(super) recorded_nodes: Option<Spanned<Vec<String>>>,
        /// `"allowed"` accepts that the failures have no effect under any seed, which otherwise leaves a sweep undecided.
        inert: Option<Inert>,
    }
}

/// Returns the name of an entry in results, which is also its key in `--set`.
fn name(index: usize) -> String {
    format!("failures.{index}")
}

impl Scenario {
    /// Returns the random entries of `[[failures]]` with their names, and adds the recorded ones to `plan`.
    pub(crate) fn failures(&self, world: &World, plan: &mut FaultPlan) -> Result<Vec<(String, Failures)>> {
        let (mut all, mut taken) = (Vec::new(), BTreeSet::new());
        for (index, entry) in self.content.failures.iter().enumerate() {
            if self.content.nodes.values().any(|node| node.test_commands.is_some()) {
                let problem = "failures go on to the end, but test_commands need a last phase without faults; use [nemesis]";
                return Err(self.error(entry.span(), problem));
            }
            if entry.get_ref().times.is_some() {
                plan.extend(&self.recorded_plan(index, &self.recorded_faults(entry, world)?, world)?);
                continue;
            }

            let failures = self.failures_of(entry, world)?;
            if let Some(flaw) = flaw_of_failures(&failures, self.content.duration) {
                return Err(self.error(entry.span(), flaw));
            }
            // The repairs of one entry would cut the failures of the other short.
            if let Some(nodes) =
                failures.faults().map(Fault::nodes).find(|nodes| !taken.insert(nodes.clone()))
            {
                let names: Vec<&str> = nodes.iter().map(|node| world.name(*node)).collect();
                let problem = format!(
                    "{} fails in an earlier entry; a node or link can be in only one",
                    names.join(" to ")
                );
                return Err(self.error(entry.span(), problem));
            }
            all.push((name(index), failures));
        }
        Ok(all)
    }

    /// Returns the names of the entries that must have an effect under some seed of a sweep.
    pub(crate) fn required_failures(&self) -> impl Iterator<Item = String> {
        self.content.failures.iter().map(Spanned::get_ref).enumerate().filter_map(|(index, entry)| {
            let is_off = entry.down_probability.as_ref().is_some_and(|it| *it.get_ref() == Probability::ZERO);
            (!is_off && entry.inert.is_none() && entry.times.is_none()).then(|| name(index))
        })
    }

    /// Returns the longest mean time to repair, or zero if no entry has one.
    #[cfg(feature = "plot")]
    pub(crate) fn longest_repair(&self) -> Duration {
        let repairs = self.content.failures.iter().filter_map(|entry| entry.get_ref().mttr.as_ref());
        repairs.filter_map(|mttr| self.span(mttr).ok()).max().unwrap_or_default()
    }

    fn failures_of(&self, entry: &Spanned<FailuresEntry>, world: &World) -> Result<Failures> {
        let FailuresEntry { crash, kill, pause, links, mttf, down_probability, mttr, .. } = entry.get_ref();
        if let Some(key) = entry.get_ref().key_of_table() {
            return Err(self.error(entry.span(), format!("`{key}` needs `times`")));
        }
        let mttr =
            mttr.as_ref().ok_or_else(|| self.error(entry.span(), "missing key \"mttr\" or \"times\""))?;
        let mttr = self.mean_time("mttr", mttr)?;
        let failures = match (mttf, down_probability) {
            (Some(mttf), None) => Failures::new(self.mean_time("mttf", mttf)?, mttr),
            (None, Some(down)) => Failures::with_down_probability(f64::from(*down.get_ref()), mttr),
            (Some(_), Some(down)) => {
                return Err(self.error(down.span(), "expected `mttf` or `down_probability`, not both"));
            }
            (None, None) => return Err(self.error(entry.span(), "expected `mttf` or `down_probability`")),
        };

        let nodes = |names| self.failing_nodes(names, world);
        match (crash, kill, pause, links) {
            (Some(names), None, None, None) => Ok(failures.crash(nodes(names)?)),
            (None, Some(names), None, None) => Ok(failures.kill(nodes(names)?)),
            (None, None, Some(names), None) => Ok(failures.pause(nodes(names)?)),
            (None, None, None, Some([one, other])) => {
                let (one, other) = if is_rest(one) { (other, one) } else { (one, other) };
                let a = nodes(one)?;
                let b = if is_rest(other) {
                    world.ids().filter(|id| !a.contains(id)).collect()
                } else {
                    nodes(other)?
                };
                if a.len().saturating_mul(b.len()) > MAX_PAIRS {
                    let problem = format!(
                        "links: {} by {} nodes; expected at most {MAX_PAIRS} pairs",
                        a.len(),
                        b.len()
                    );
                    return Err(self.error(one.span(), problem));
                }
                Ok(failures.links(a, b))
            }
            _ => Err(self.error(entry.span(), "expected exactly one of crash, kill, pause and links")),
        }
    }

    /// Returns the nodes of an entry with `times`, each with its fault.
    fn recorded_faults(&self, entry: &Spanned<FailuresEntry>, world: &World) -> Result<Vec<(NodeId, Fault)>> {
        let FailuresEntry { crash, kill, pause, links, mttf, down_probability, mttr, .. } = entry.get_ref();
        if mttf.is_some() || down_probability.is_some() || mttr.is_some() {
            return Err(self.error(entry.span(), "expected `times` or the mean times, not both"));
        }

        let (names, fault): (_, fn(NodeId) -> Fault) = match (crash, kill, pause, links) {
            (Some(names), None, None, None) => (names, Fault::Crash),
            (None, Some(names), None, None) => (names, Fault::Kill),
            (None, None, Some(names), None) => (names, Fault::Pause),
            _ => return Err(self.error(entry.span(), "`times` needs exactly one of crash, kill and pause")),
        };
        Ok(self.failing_nodes(names, world)?.into_iter().map(|node| (node, fault(node))).collect())
    }

    fn mean_time(&self, key: &str, text: &Spanned<String>) -> Result<Duration> {
        match self.span(text)? {
            Duration::ZERO => Err(self.error(text.span(), format!("{key}: expected a duration above 0s"))),
            mean => Ok(mean),
        }
    }

    fn failing_nodes(&self, names: &Names, world: &World) -> Result<Vec<NodeId>> {
        if let Some(target) = names.get_ref().as_slice().iter().find(|name| name.starts_with('@')) {
            let problem = format!(
                "independent failures cannot follow a target such as {target}; expected nodes or roles"
            );
            return Err(self.error(names.span(), problem));
        }
        Ok(self.find_nodes(names, world, &[])?(world).unwrap_or_default())
    }
}

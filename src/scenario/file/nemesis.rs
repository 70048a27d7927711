//! Turns the section `nemesis` of a scenario into a nemesis for its nodes.

use super::entries::{DrawnKind, NemesisEntry};
use super::node_names::Targets;
use super::{Scenario, roles_of};
use crate::did_you_mean::unknown;
use anyhow::Result;
use netsplit::nemesis::{self, Nemesis, Tolerance};
use netsplit::simulation::time::{Duration, format_span};
use netsplit::simulation::{NodeId, World};
use std::collections::BTreeSet;
use toml::Spanned;

impl Scenario {
    /// Returns the time by which the nemesis has repaired all faults, if there is one.
    pub fn nemesis_end(&self) -> Result<Option<Duration>> {
        let (Some(entry), duration) = (&self.content.nemesis, self.content.duration) else { return Ok(None) };
        let Some(until) = &entry.get_ref().until else { return Ok(Some(self.default_nemesis_end())) };
        let end = self.span(until)?;
        if end.is_zero() || end > duration {
            let problem =
                format!("the nemesis must end after 0s and by the end of the run, {}", format_span(duration));
            return Err(self.error(until.span(), problem));
        }
        Ok(Some(end))
    }

    fn default_nemesis_end(&self) -> Duration {
        self.content.duration / 2
    }

    /// Returns the tolerated faults for the search, unless the scenario has faults of its own, or wants none.
    pub(crate) fn nemesis_of_search(&self, tolerance: &Tolerance) -> Option<Nemesis> {
        if self.has_faults() || self.content.no_faults {
            return None;
        }
        Some(tolerance.nemesis().clone().until(self.default_nemesis_end()))
    }

    /// Returns the nemesis of the section `nemesis`.
    pub(crate) fn nemesis(&self, world: &World, targets: &Targets) -> Result<Option<Nemesis>> {
        let Some((entry, end)) = self.content.nemesis.as_ref().zip(self.nemesis_end()?) else {
            return Ok(None);
        };
        let NemesisEntry { kinds, without, lasting, every, max_drift, .. } = entry.get_ref();
        let default = DrawnKind { untargeted: None, hits_one_node: false, target: None };
        let kinds = kinds.clone().unwrap_or_else(|| vec![Spanned::new(entry.span(), default)]);
        let mut parts = Vec::new();
        for (index, kind) in kinds.iter().enumerate() {
            if kinds[..index].iter().any(|earlier| earlier.get_ref() == kind.get_ref()) {
                return Err(self.error(kind.span(), "this kind is listed twice"));
            }
            parts.push(self.part_of_nemesis(kind, world, targets)?.until(end));
        }
        let Some(mut nemesis) = parts.into_iter().reduce(Nemesis::and) else {
            return Err(self.error(entry.span(), "kinds: expected at least one, such as \"partitions\""));
        };
        for kind in without {
            let rest = nemesis.try_without(&self.part_of_nemesis(kind, world, targets)?);
            nemesis = rest.map_err(|problem| self.error(kind.span(), format!("without: {problem}")))?;
        }
        if let Some([shortest, longest]) = lasting {
            let spans = self.span(shortest)?..=self.span(longest)?;
            if spans.start().is_zero() || spans.is_empty() {
                let problem = "lasting: expected durations above 0s, the shorter one first";
                return Err(self.error(shortest.span(), problem));
            }
            nemesis = nemesis.lasting(spans);
        }
        if let Some(every) = every {
            let span = self.span(every)?;
            if span.is_zero() {
                return Err(self.error(every.span(), "every: expected a duration above 0s"));
            }
            nemesis = nemesis.every(span);
        }
        if let Some(drift) = max_drift {
            if !(1..1_000_000).contains(drift.get_ref()) {
                return Err(self.error(drift.span(), "max_drift: expected 1 to 999999 parts per million"));
            }
            nemesis = nemesis.max_drift(*drift.get_ref());
        }
        Ok(Some(nemesis.with_graces(&self.graces(world))))
    }

    /// Returns the nemesis of one entry of `kinds`. After `@`, a target of the model comes before a role or a node.
    fn part_of_nemesis(
        &self,
        kind: &Spanned<DrawnKind>,
        world: &World,
        targets: &Targets,
    ) -> Result<Nemesis> {
        let DrawnKind { untargeted, hits_one_node, target } = kind.get_ref();
        let nemesis = match untargeted {
            Some(nemesis) => nemesis.clone(),
            None if self.content.nodes.is_empty() => {
                let problem = "only programs have a default nemesis; expected `kinds`, such as [\"all\"]";
                return Err(self.error(kind.span(), problem));
            }
            None => self.default_nemesis(world),
        };
        let Some(name) = target else { return Ok(nemesis) };
        if targets.iter().any(|(known, _)| known == name) {
            let kinds = nemesis.kinds();
            let what =
                kinds.first().filter(|_| kinds.len() == 1).map_or("some of these faults", String::as_str);
            let problem = format!("{what} do not hit one node, so they have no target such as @{name}");
            return if *hits_one_node { Ok(nemesis.at(name)) } else { Err(self.error(kind.span(), problem)) };
        }
        let named = |node: &NodeId| world.name(*node) == name || world.role(name).any(|other| other == *node);
        let (all, victims): (Vec<NodeId>, Vec<NodeId>) =
            (world.ids().collect(), world.ids().filter(named).collect());
        if victims.is_empty() {
            let nodes: BTreeSet<&str> =
                roles_of(world).into_iter().chain(all.iter().map(|id| world.name(*id))).collect();
            let known = targets.iter().map(|(name, _)| name.as_str()).chain(nodes);
            let known: Vec<String> = known.map(|name| format!("@{name}")).collect();
            return Err(self.error(kind.span(), unknown("target", &format!("@{name}"), &known)));
        }
        Ok(nemesis.among(name, &victims, &all))
    }

    /// A node that prints a history counts as a client: a kill would leave a gap in it, which looks like a violation.
    fn default_nemesis(&self, world: &World) -> Nemesis {
        let (mut servers, mut clients) = (Vec::new(), Vec::new());
        for (role, entry) in self.nodes().into_iter().filter(|(role, _)| !self.is_job(role)) {
            for node in world.role(role) {
                if world.is_client(node) || entry.history.is_some() {
                    clients.push(node)
                } else {
                    servers.push(node)
                }
            }
        }
        nemesis::for_programs(&servers, &clients)
    }
}

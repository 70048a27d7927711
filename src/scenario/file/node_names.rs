//! Finds the nodes that a scenario names: `replica-0`, `replica`, `replica:2`, `replica:40%` or `@leader`.

use super::entries::Names;
use super::{Scenario, roles_of};
use crate::did_you_mean::unknown;
use anyhow::{Error, Result};
use netsplit::simulation::{Finder, NodeId, World};
use std::collections::BTreeSet;

/// The targets of a model, by name.
pub(crate) type Targets = [(String, Finder)];

/// Finds the named nodes, or returns `None` if a target does not exist at the moment.
pub(super) type FindNodes = Box<dyn Fn(&World) -> Option<Vec<NodeId>> + Send + Sync>;

impl Scenario {
    /// Resolves names of nodes, roles and `@targets`.
    pub(super) fn find_nodes(&self, names: &Names, world: &World, targets: &Targets) -> Result<FindNodes> {
        if names.get_ref().as_slice().is_empty() {
            return Err(self.error(names.span(), "expected at least one node"));
        }

        let mut fixed = Vec::new();
        let mut aimed = Vec::new();
        for name in names.get_ref().as_slice() {
            if let Some(target) = name.strip_prefix('@') {
                let Some((_, find)) = targets.iter().find(|(known, _)| known == target) else {
                    return Err(self.error(names.span(), unknown("target", name, &names_of(targets))));
                };
                aimed.push(find.clone());
            } else if let Some((role, part)) = name.split_once(':') {
                let count = self.part(names, role, part, world)?;
                fixed.extend(world.role(role).take(count));
            } else if world.role(name).next().is_some() {
                fixed.extend(world.role(name));
            } else {
                fixed.push(world.find(name).ok_or_else(|| self.unknown_node(names, name, world, targets))?);
            }
        }

        Ok(Box::new(move |world| {
            let targets: Option<Vec<NodeId>> = aimed.iter().map(|find| find(world)).collect();
            Some([&fixed[..], &targets?].concat())
        }))
    }

    fn unknown_node(&self, names: &Names, name: &str, world: &World, targets: &Targets) -> Error {
        let mut known = BTreeSet::from_iter(roles_of(world));
        known.extend(world.ids().map(|id| world.name(id)));
        let known = Vec::from_iter(known.into_iter().map(str::to_string).chain(names_of(targets)));

        // In a flag, any word that is out of place is taken for a node.
        let mut problem = unknown("node", name, &known);
        if self.text.is_set(names.span().start) {
            problem += "\nnote: `netsplit guide faults` has the forms of --fault";
        }
        self.error(names.span(), problem)
    }

    /// Returns how many nodes of a role `2` or `40%` are.
    fn part(&self, names: &Names, role: &str, part: &str, world: &World) -> Result<usize> {
        let count = world.role(role).count();
        if count == 0 {
            return Err(self.error(names.span(), unknown("role", role, &roles_of(world))));
        }

        let percent = part.strip_suffix('%').and_then(|percent| percent.parse::<usize>().ok());
        let problem = match (percent, part.parse()) {
            // Half a node or more is one, so that `--vary` can include small groups.
            (Some(percent @ 1..=100), _) if count * percent >= 50 => {
                return Ok((count * percent / 100).max(1));
            }
            (_, Ok(number)) if (1..=count).contains(&number) => return Ok(number),
            (Some(1..=100), _) => {
                format!("{part} of {count} rounds down to no node; add nodes, or write {role}:1")
            }
            _ => format!("expected a number from 1 to {count} or a fraction such as 50% after the colon"),
        };
        let key = self.text.key_at(names.span().start).unwrap_or_default();
        Err(self.error(names.span(), format!("{key}: \"{role}:{part}\": {problem}")))
    }
}

fn names_of(targets: &Targets) -> Vec<String> {
    targets.iter().map(|(name, _)| format!("@{name}")).collect()
}

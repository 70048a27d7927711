//! The roles of nodes: which ones exist, and which are clients or jobs and get fewer faults.

use super::nodes::NodeEntry;
use super::readiness::Awaited;
use super::{Content, Scenario};
use crate::did_you_mean::unknown;
use anyhow::Result;
use netsplit::simulation::World;
use std::fmt;

/// The error for a role that no node has.
#[derive(Debug)]
pub struct UnknownRole(String);

impl fmt::Display for UnknownRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for UnknownRole {}

/// Returns the roles of all nodes: `replica` for `replica-0`.
pub(crate) fn roles_of(world: &World) -> Vec<&str> {
    let mut roles = Vec::from_iter(world.ids().map(|id| role_of(world, world.name(id))));
    roles.dedup();
    roles
}

fn role_of<'n>(world: &World, name: &'n str) -> &'n str {
    match name.rsplit_once('-') {
        Some((role, _)) if world.role(role).next().is_some() => role,
        _ => name,
    }
}

impl Scenario {
    /// Checks that the roles of the sections `topology`, `processing` and `links` have nodes.
    pub(crate) fn check_roles(&self, world: &World) -> Result<()> {
        let Content { topology, processing, links, requests, .. } = &self.content;
        let placed = topology.iter().flat_map(|topology| topology.place.keys());
        let linked = links.iter().flat_map(|links| [&links.from, &links.to]);
        let replaying = requests.iter().filter_map(|requests| requests.clients.as_ref());

        for role in placed.chain(processing.keys()).chain(linked).chain(replaying) {
            if world.role(role.get_ref()).next().is_none() {
                let error = self.error(role.span(), unknown("role", role.get_ref(), &roles_of(world)));
                return Err(UnknownRole(error.to_string()).into());
            }
        }
        Ok(())
    }

    /// Returns whether another node waits for a role to exit, so that it has finished when the start-up ends.
    pub(crate) fn is_job(&self, role: &str) -> bool {
        self.content.nodes.values().any(|node| node.after.get(role) == Some(&Awaited::Exited))
    }

    /// Returns whether a role without the key `client` is one: it has test commands, and no sign of a server.
    pub fn is_implied_client(&self, role: &str, node: &NodeEntry) -> bool {
        let is_probed = node.ready.as_ref().is_some_and(|ready| ready.prints.is_none());
        let is_awaited = || self.content.nodes.values().any(|other| other.after.contains_key(role));
        let has_key = || self.text.find(&["nodes", role, "client"]).is_some();
        node.test_commands.is_some() && !(is_probed || is_awaited() || has_key())
    }

    /// Returns whether a role is neither a client nor a job, and no check would notice that it has stopped working.
    pub fn is_unchecked_service(&self, role: &str, node: &NodeEntry) -> bool {
        let is_client = node.client || self.is_implied_client(role, node);
        let is_job = self.is_job(role) || node.ends == Some(true) || node.exit_status.is_some();
        !(is_client || is_job || node.ready.is_some() || node.recovers.is_some())
    }

    /// Returns whether it has faults, but nothing that puts its nodes to work, and no check of the user's own.
    pub fn is_idle_under_faults(&self) -> bool {
        let works = |node: &NodeEntry| {
            (node.client && !node.is_idle()) || node.load.is_some() || node.test_commands.is_some()
        };
        let has_check = |node: &NodeEntry| {
            node.prints.is_some()
                || node.never_prints.is_some()
                || node.exit_status.is_some()
                || node.history.is_some()
        };
        let is_tested = self.content.nodes.values().any(|node| works(node) || has_check(node));
        self.has_faults() && !is_tested
    }
}

impl NodeEntry {
    /// Returns the name of the check that it gets if it may be a test.
    pub fn implied_check(&self, role: &str) -> Option<String> {
        self.may_be_test().then(|| format!("{role} ends, or goes on as a load"))
    }

    /// Returns whether it is a container that may be a test or an endless load: a client that ends once it
    /// succeeds, and whose status counts.
    fn may_be_test(&self) -> bool {
        let policy = self.restart.as_ref().and_then(|policy| policy.get_ref().split(':').next());
        let is_once = matches!(policy, Some("no" | "on-failure"));
        let has_own_check =
            self.ends.is_some() || self.prints.is_some() || self.recovers.is_some() || self.history.is_some();
        let runs_commands = self.is_idle() || self.test_commands.is_some();
        self.image.is_some() && self.client && is_once && !(self.may_fail || has_own_check || runs_commands)
    }
}

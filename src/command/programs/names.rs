//! The keys of a node that give it an address and names.

use anyhow::Result;
use netsplit_host::{AddressBook, Identity};
use netsplit_scenario::internal::file::Scenario;
use std::net::Ipv4Addr;

/// Returns the addresses and names of all nodes. The name of a group resolves to all its nodes.
pub(super) fn address_book(scenario: &Scenario) -> Result<AddressBook> {
    let (mut roles, mut identities) = (Vec::new(), Vec::new());
    for (role, node) in scenario.nodes() {
        for index in 0..node.count.unwrap_or(1) {
            let filled = |name: &String| name.replace("{number}", &(index + 1).to_string());
            let is_host_name = role.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
            let group = node.count.filter(|_| is_host_name && !role.is_empty()).map(|_| role.to_string());
            let mut identity = Identity::default();
            identity.address =
                node.address.map(|first| Ipv4Addr::from(u32::from(first).saturating_add(index as u32)));
            identity.hostname = node.hostname.as_ref().map(filled);
            identity.aliases = node.aliases.iter().map(filled).chain(group).collect();
            identity.extra_hosts = node.extra_hosts.clone().into_iter().collect();
            roles.push(role);
            identities.push(identity);
        }
    }
    AddressBook::new(identities)
        .map_err(|(index, problem)| scenario.setting_error(&["nodes", roles[index]], &problem))
}

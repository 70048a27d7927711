//! The addresses and the names of the nodes of a run.

use netsplit::fault::Fault;
use netsplit::process::sorted::{LargeSet, Map};
use netsplit::simulation::NodeId;
use netsplit_linux::Hosts;
use std::net::{IpAddr, Ipv4Addr};

/// The address of the first node.
const FIRST: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 1);
/// New addresses begin with 10.0.128.1, which leaves room for nodes that are added during a run.
const FIRST_NEW: usize = 128 << 8;

/// Returns the address of a node, unless an [`AddressBook`] changes it: `n0` is 10.0.0.1. Programs can also use its name.
pub fn address(node: impl Into<NodeId>) -> Ipv4Addr {
    nth_address(node.into().index())
}

fn nth_address(index: usize) -> Ipv4Addr {
    Ipv4Addr::from(u32::from(FIRST) + index as u32)
}

/// How a node appears in the network. The default is its [`address`] and its name.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Identity {
    /// A fixed address.
    pub address: Option<Ipv4Addr>,
    /// The result of `gethostname`. Other nodes can resolve it, too.
    pub hostname: Option<String>,
    /// More names. A name of several nodes resolves to all their addresses.
    pub aliases: Vec<String>,
    /// Entries that only this node has in `/etc/hosts`.
    pub extra_hosts: Vec<(String, IpAddr)>,
}

/// The identities of the nodes of a run. All its hosts need [the same one](crate::Host::address_book).
#[derive(Clone, Debug, Default)]
pub struct AddressBook {
    identities: Vec<Identity>,
    /// The index of the node at each address. Empty if all nodes have their usual one.
    owners: Map<Ipv4Addr, usize>,
    /// The indices of the nodes with a fixed address.
    fixed: Vec<usize>,
}

impl AddressBook {
    /// Takes an identity for each node, in the order of the nodes. A node whose usual address is taken gets a free one.
    ///
    /// # Errors
    /// Returns the index of a node whose address or name is invalid, and the reason.
    pub fn new(mut identities: Vec<Identity>) -> Result<AddressBook, (usize, String)> {
        let mut owners = Map::new();
        for (index, identity) in identities.iter().enumerate() {
            identity.check().map_err(|problem| (index, problem))?;
            if let Some(address) = identity.address.filter(|it| owners.insert(*it, index).is_some()) {
                return Err((index, format!("two nodes have the address {address}")));
            }
        }
        let (count, fixed) = (identities.len(), owners.values().copied().collect());
        for (index, identity) in identities.iter_mut().enumerate().filter(|(_, it)| it.address.is_none()) {
            identity.address =
                [index].into_iter().chain(count..).map(nth_address).find(|it| !owners.contains_key(it));
            owners.extend(identity.address.map(|address| (address, index)));
        }
        Ok(AddressBook { identities, owners, fixed })
    }

    /// Returns the index of the node that starts with an address. There may be no node with this index.
    pub(crate) fn owner(&self, address: Ipv4Addr) -> Option<usize> {
        match self.owners.is_empty() {
            true => u32::from(address).checked_sub(u32::from(FIRST)).map(|index| index as usize),
            false => self.owners.get(&address).copied(),
        }
    }

    /// Returns the address with which a node starts.
    pub(crate) fn first_address(&self, node: NodeId) -> Ipv4Addr {
        self.identities.get(node.index()).and_then(|identity| identity.address).unwrap_or(address(node))
    }

    /// Returns the addresses that faults have given to nodes, oldest first. None is used twice.
    pub(crate) fn new_addresses(&self, faults: &[Fault]) -> Vec<(NodeId, Ipv4Addr)> {
        let moved = faults.iter().filter_map(|fault| match *fault {
            Fault::Readdress(node) if !self.fixed.contains(&node.index()) => Some(node),
            _ => None,
        });
        moved.zip((FIRST_NEW..).map(nth_address).filter(|it| !self.owners.contains_key(it))).collect()
    }

    /// Returns the network as the node `own` sees it, given the name of each node.
    pub(crate) fn hosts(&self, nodes: &[(NodeId, String)], own: NodeId) -> Hosts {
        let usual = Identity::default();
        let identity = |node: NodeId| self.identities.get(node.index()).unwrap_or(&usual);
        let names = |(node, name): &(NodeId, String)| {
            let Identity { hostname, aliases, .. } = identity(*node);
            let mut names: Vec<String> = Vec::new();
            for name in hostname.iter().chain([name]).chain(aliases) {
                names.extend(Some(name.clone()).filter(|name| !names.contains(name)));
            }
            (self.first_address(*node), names)
        };
        let mut all: Vec<_> = nodes.iter().map(names).collect();
        // Nodes are often called `n1` to `n5`, and those names must not lead to other nodes.
        let taken: LargeSet<String> = all.iter().flat_map(|it| it.1.clone()).collect();
        for ((node, _), (_, names)) in nodes.iter().zip(&mut all) {
            names.extend(Some(node.to_string()).filter(|id| !taken.contains(id)));
        }
        Hosts { all, own: own.index(), extra: identity(own).extra_hosts.clone() }
    }
}

impl Identity {
    fn check(&self) -> Result<(), String> {
        let is_special =
            |address: &Ipv4Addr| matches!(address.octets(), [0 | 127 | 224..=255, ..] | [.., 255, 254 | 255]);
        if let Some(address) = self.address.filter(is_special) {
            return Err(format!("a node cannot have the address {address}"));
        }
        if let Some(name) = self.hostname.as_ref().filter(|name| name.len() > 64) {
            return Err(format!("the hostname {name:?} is longer than 64 bytes"));
        }
        let is_valid = |name: &str| {
            !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
        };
        let extra = self.extra_hosts.iter().map(|(name, _)| name);
        match self.hostname.iter().chain(&self.aliases).chain(extra).find(|name| !is_valid(name)) {
            Some(name) => Err(format!("{name:?} is not a host name: expected letters, digits, -, _ and .")),
            None => Ok(()),
        }
    }
}

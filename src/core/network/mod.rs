//! The simulated network. It decides whether a message is lost or duplicated, and when it arrives.
//!
//! Each message has an [`Address`] such as `n3>n1#4`. Its random numbers are a function of the seed and the
//! address, and its fate is a function of these numbers and of the link's settings when the message is sent.

mod counters;
mod fate;
pub mod links;
pub mod topology;

pub(crate) use counters::Counters;
pub(crate) use fate::{Block, Fate, drawn};

use crate::base::InvalidValue;
use crate::base::distribution::{Distribution, uniform};
use crate::base::node::NodeId;
use crate::base::sorted::Map;
use crate::base::time::milliseconds;
use crate::network::topology::Topology;
use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

/// The address of a message: `n3>n1#4` is the fourth message from n3 to n1.
///
/// In a simulation with more than 64 nodes, messages are numbered per sender and not per link: `n3>n1#4` is the
/// fourth message that n3 sends, and its receiver is n1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The number of the message, counted from one.
    pub number: u64,
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{}>{}#{}", self.from, self.to, self.number))
    }
}

impl Address {
    /// Returns `message 4 from n3 to n1`.
    pub(crate) fn in_words(self) -> String {
        format!("message {} from {} to {}", self.number, self.from, self.to)
    }
}

impl FromStr for Address {
    type Err = InvalidValue;
    fn from_str(text: &str) -> Result<Self, InvalidValue> {
        let expected = "sender, receiver and number, such as n3>n1#4";
        let error = || InvalidValue(format!("`{text}` is not a message address: expected {expected}"));
        let node = |name: &str| name.parse().map_err(|_: InvalidValue| error());
        let (link, number) = text.split_once('#').ok_or_else(error)?;
        let (from, to) = link.split_once('>').ok_or_else(error)?;
        let number = number.parse().map_err(|_| error())?;
        Ok(Address { from: node(from)?, to: node(to)?, number })
    }
}

/// A probability from 0 to 1.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize), serde(into = "f64"))]
pub struct Probability {
    value: f64,
    /// `value` * 2^64: the event occurs for all random numbers below this. `u64::MAX` if the value is one.
    threshold: u64,
}

impl Probability {
    /// Zero.
    pub const ZERO: Probability = Probability { value: 0.0, threshold: 0 };

    /// Returns true if [`holds_for`](Self::holds_for) is true for any number.
    #[inline]
    pub(crate) fn may_hold(self) -> bool {
        self.threshold > 0
    }

    pub(crate) fn is_certain(self) -> bool {
        self.threshold == u64::MAX
    }

    /// Returns true if an event with this probability occurs, given a uniform random number.
    #[inline]
    pub(crate) fn holds_for(self, number: u64) -> bool {
        // The threshold is `u64::MAX` only for a probability of one: the next smaller `f64` gives 2^11 less.
        number < self.threshold || self.threshold == u64::MAX
    }
}

impl TryFrom<f64> for Probability {
    type Error = InvalidValue;
    fn try_from(number: f64) -> Result<Self, InvalidValue> {
        if !(0.0..=1.0).contains(&number) {
            let is_percentage = (1.0..=100.0).contains(&number);
            let hint = if is_percentage { format!("; did you mean \"{number}%\"?") } else { String::new() };
            let problem = format!("{number} is not a probability: expected a number from 0 to 1{hint}");
            return Err(InvalidValue(problem));
        }
        // Scaling by 2^64 is exact, and the cast saturates for a probability of one.
        let threshold = (number * 18_446_744_073_709_551_616.0) as u64;
        Ok(Probability { value: number, threshold })
    }
}

#[cfg(feature = "data")]
impl<'de> serde::Deserialize<'de> for Probability {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        crate::base::number::deserialize(deserializer)?.try_into().map_err(serde::de::Error::custom)
    }
}

impl From<Probability> for f64 {
    fn from(probability: Probability) -> f64 {
        probability.value
    }
}

/// The settings of a link in one direction.
///
/// By default, delays are uniform from 1 ms to 10 ms, so that messages are reordered. No messages are lost or
/// duplicated.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(default, deny_unknown_fields))]
pub struct Link {
    /// The time from sending to arrival.
    pub delay: Distribution,
    /// The probability that a message is lost.
    pub loss_probability: Probability,
    /// The probability that a message that is not lost arrives twice. The copy has its own delay.
    pub duplication_probability: Probability,
}

impl Default for Link {
    fn default() -> Self {
        Link {
            delay: uniform(milliseconds(1)..=milliseconds(10)),
            loss_probability: Probability::ZERO,
            duplication_probability: Probability::ZERO,
        }
    }
}

/// The links of a simulation: their settings by node, role and region.
#[derive(Clone, Debug, Default)]
pub struct Network {
    default_link: Link,
    /// Whether the user has set the delay of the default link, which may equal the default.
    pub(crate) has_own_delay: bool,
    links: BTreeMap<(NodeId, NodeId), Link>,
    /// By sender and receiver role, as indices into `linked_roles`. The last entry for a pair of roles applies.
    links_by_role: Vec<((usize, usize), Link)>,
    linked_roles: Vec<String>,
    /// The roles of nodes, as indices into `linked_roles`.
    roles: Map<NodeId, usize>,
    topology: Option<Topology>,
    /// The regions of nodes, as indices into the topology.
    regions: Map<NodeId, usize>,
    /// The regions over which the nodes of a role are distributed in turn. The last entry of a role applies.
    regions_by_role: Vec<(String, Vec<usize>)>,
}

impl Network {
    /// Returns the settings of all links that have none of their own.
    pub fn default_link_mut(&mut self) -> &mut Link {
        &mut self.default_link
    }

    /// Returns whether any link loses messages.
    pub(crate) fn loses_messages(&self) -> bool {
        self.losses().any(Probability::may_hold)
    }

    /// Returns whether any link loses or duplicates messages.
    pub(crate) fn is_unreliable(&self) -> bool {
        self.links().any(|link| link.loss_probability.may_hold() || link.duplication_probability.may_hold())
    }

    /// Returns the loss probability of each setting for links.
    pub(crate) fn losses(&self) -> impl Iterator<Item = Probability> {
        self.links().map(|link| link.loss_probability)
    }

    fn links(&self) -> impl Iterator<Item = &Link> {
        let by_role = self.links_by_role.iter().map(|(_, link)| link);
        self.links.values().chain(by_role).chain([&self.default_link])
    }

    /// Sets the loss and duplication probabilities of all links to zero.
    pub(crate) fn lose_nothing(&mut self) {
        for link in self.links_mut() {
            (link.loss_probability, link.duplication_probability) = (Probability::ZERO, Probability::ZERO);
        }
    }

    /// Like [`lose_nothing`](Self::lose_nothing), but a link that loses every message stays broken.
    pub(crate) fn end_random_faults(&mut self) {
        for link in self.links_mut().filter(|link| !link.loss_probability.is_certain()) {
            (link.loss_probability, link.duplication_probability) = (Probability::ZERO, Probability::ZERO);
        }
    }

    fn links_mut(&mut self) -> impl Iterator<Item = &mut Link> {
        let by_role = self.links_by_role.iter_mut().map(|(_, link)| link);
        self.links.values_mut().chain(by_role).chain([&mut self.default_link])
    }

    /// Sets the link from `from` to `to`, in that direction only. It takes precedence over roles and regions.
    pub fn set_link(&mut self, from: impl Into<NodeId>, to: impl Into<NodeId>, link: Link) {
        self.links.insert((from.into(), to.into()), link);
    }

    /// Sets the links from nodes with role `from` to nodes with role `to`, in that direction only. They take
    /// precedence over regions.
    ///
    /// Applies only to nodes that are added afterwards.
    pub fn link_roles(&mut self, from: &str, to: &str, link: Link) {
        let mut index = |role: &str| {
            let known = self.linked_roles.iter().position(|known| known == role);
            known.unwrap_or_else(|| {
                self.linked_roles.push(role.to_string());
                self.linked_roles.len() - 1
            })
        };
        let roles = (index(from), index(to));
        self.links_by_role.push((roles, link));
    }

    /// Sets the regions in which [`Network::place_role`] puts nodes.
    ///
    /// The topology determines the delay between nodes in regions. Loss and duplication are those of the default
    /// link.
    pub fn set_topology(&mut self, topology: Topology) {
        self.regions.clear();
        self.regions_by_role.clear();
        self.topology = Some(topology);
    }

    /// Distributes the nodes of `role` that are added afterwards over `regions` in turn.
    ///
    /// # Panics
    /// Panics if no topology is set, if it lacks one of the regions, or if `regions` is empty.
    #[track_caller]
    pub fn place_role(&mut self, role: &str, regions: &[impl AsRef<str>]) {
        assert!(!regions.is_empty(), "no regions given for role `{role}`");
        let regions = regions.iter().map(|region| self.region_index(region.as_ref())).collect();
        self.regions_by_role.push((role.to_string(), regions));
    }

    /// Adds a node, with the region and the links of its role.
    pub(crate) fn add(&mut self, node: NodeId, role: &str, index: usize) {
        if let Some((_, regions)) = self.regions_by_role.iter().rfind(|(known, _)| known == role) {
            self.regions.insert(node, regions[index % regions.len()]);
        }
        if let Some(role) = self.linked_roles.iter().position(|known| known == role) {
            self.roles.insert(node, role);
        }
    }

    #[track_caller]
    fn region_index(&self, region: &str) -> usize {
        let topology = self.topology.as_ref().expect("set a topology before placing nodes");
        let known = || topology.regions().join(", ");
        topology
            .find(region)
            .unwrap_or_else(|| panic!("there is no region `{region}`: expected one of {}", known()))
    }

    /// Returns the region of `node`, if it has one.
    pub fn region(&self, node: impl Into<NodeId>) -> Option<&str> {
        let index = *self.regions.get(&node.into())?;
        Some(&self.topology.as_ref()?.regions()[index])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_probability_is_exact_at_both_ends() {
        let probability = |p: f64| Probability::try_from(p).expect("in range");
        assert!(!probability(0.0).holds_for(0));
        assert!(probability(1.0).holds_for(u64::MAX));
        assert!(probability(0.5).holds_for(u64::MAX / 2));
        assert!(!probability(0.5).holds_for(u64::MAX / 2 + 1));
        for outside in [-0.1, 1.1, f64::NAN] {
            assert!(Probability::try_from(outside).is_err());
        }
    }

    #[test]
    fn addresses_are_parsed_and_displayed() {
        let (from, to) = (NodeId::new(0), NodeId::new(1));
        let address = Address { from, to, number: 4 };
        assert_eq!(address.to_string(), "n0>n1#4");
        assert_eq!("n0>n1#4".parse(), Ok(address));
        for text in ["n0>n1", "n0#4", "0>1#4", "n0>n1#x"] {
            assert!(text.parse::<Address>().is_err(), "{text}");
        }
    }
}

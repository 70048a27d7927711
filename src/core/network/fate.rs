//! Whether a message is lost or duplicated, and when it arrives.

use super::{Link, Network};
use crate::base::node::NodeId;
use crate::base::random::{Domain, Random};
use crate::base::time::nanoseconds_of;
use std::time::Duration;

/// The fate of a message that no partition cuts off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    Lost,
    /// The message, and its copy if there is one, arrive after this many nanoseconds.
    Arrives {
        after: u64,
        copy_after: Option<u64>,
    },
}

/// A pair of random numbers of a message.
///
/// Each number has a fixed purpose, so that turning duplication on does not change which messages are lost.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Block {
    /// Loss and delay.
    First,
    /// Duplication and the delay of the copy.
    Second,
    /// Loss and duplication by [faults](crate::fault::LinkFault).
    Faults,
}

/// Returns the random numbers of message `number` on the link with this place.
#[inline(always)]
pub(crate) fn drawn(random: &Random, link: u64, number: u64, block: Block) -> [u64; 2] {
    random.at(Domain::Message, link, number << 2 | block as u64)
}

impl Network {
    /// A fast path for [`fate`](Self::fate): returns the delay of a message if all links have the default
    /// settings, these do not duplicate messages, and the message is not lost.
    #[inline(always)]
    pub(crate) fn plain_delay(&self, [loss, delay]: [u64; 2]) -> Option<u64> {
        let Link { delay: distribution, loss_probability, duplication_probability } = &self.default_link;
        let is_plain = self.links.is_empty()
            && self.links_by_role.is_empty()
            && self.topology.is_none()
            && !duplication_probability.may_hold()
            && !loss_probability.holds_for(loss);
        if is_plain { Some(distribution.nanoseconds(delay)) } else { None }
    }

    /// Returns the fate of a message with these random numbers. `second` draws its second block.
    pub(crate) fn fate(
        &self,
        from: NodeId,
        to: NodeId,
        [loss, delay]: [u64; 2],
        second: impl Fn() -> [u64; 2],
    ) -> Fate {
        let own = self.own_link(from, to);
        let Link { loss_probability, duplication_probability, .. } = own.unwrap_or(&self.default_link);
        if loss_probability.holds_for(loss) {
            return Fate::Lost;
        }
        let after = self.delay(from, to, own, delay);
        let mut copy_after = None;
        if duplication_probability.may_hold() {
            let [duplication, copy_delay] = second();
            let is_duplicated = duplication_probability.holds_for(duplication);
            copy_after = is_duplicated.then(|| self.delay(from, to, own, copy_delay));
        }
        Fate::Arrives { after, copy_after }
    }

    /// Returns the delay of the copy of a message, given its second block.
    pub(crate) fn delay_of_copy(&self, from: NodeId, to: NodeId, [_, delay]: [u64; 2]) -> u64 {
        self.delay(from, to, self.own_link(from, to), delay)
    }

    /// Returns the delay of the link in `own`, of the regions, or of the default link, in this order of
    /// precedence.
    fn delay(&self, from: NodeId, to: NodeId, own: Option<&Link>, number: u64) -> u64 {
        if let (None, Some(topology)) = (own, &self.topology)
            && let (Some(&from), Some(&to)) = (self.regions.get(&from), self.regions.get(&to))
        {
            return nanoseconds_of(topology.delay(from, to, number));
        }
        own.unwrap_or(&self.default_link).delay.nanoseconds(number)
    }

    /// Returns the mean delay without jitter, or `None` if the default link applies.
    pub(crate) fn distance(&self, from: NodeId, to: NodeId) -> Option<Duration> {
        match self.own_link(from, to) {
            Some(link) => Some(link.delay.mean()),
            None => Some(self.topology.as_ref()?.round_trip(self.region(from)?, self.region(to)?)? / 2),
        }
    }

    /// Returns whether nobody has chosen the delay of this link.
    #[cfg(feature = "explorer")]
    pub(crate) fn has_default_delay(&self, from: NodeId, to: NodeId) -> bool {
        let is_default = !self.has_own_delay && self.default_link.delay == Link::default().delay;
        is_default && self.distance(from, to).is_none()
    }

    pub(crate) fn loses_all(&self, from: NodeId, to: NodeId) -> bool {
        self.own_link(from, to).unwrap_or(&self.default_link).loss_probability.is_certain()
    }

    /// Returns the link that is set for these nodes or for their roles.
    fn own_link(&self, from: NodeId, to: NodeId) -> Option<&Link> {
        let own = if self.links.is_empty() { None } else { self.links.get(&(from, to)) };
        if own.is_some() || self.links_by_role.is_empty() {
            return own;
        }
        let role = |node| self.roles.get(&node).copied();
        let roles = (role(from)?, role(to)?);
        self.links_by_role.iter().rfind(|(known, _)| *known == roles).map(|(_, link)| link)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::Probability;

    /// Returns the fate if the numbers of the second block are zero.
    fn fate(network: &Network, from: NodeId, to: NodeId, first: [u64; 2]) -> Fate {
        network.fate(from, to, first, || [0, 0])
    }

    fn ends() -> (NodeId, NodeId) {
        (NodeId::new(0), NodeId::new(1))
    }

    #[test]
    fn turning_duplication_on_changes_neither_loss_nor_delay() {
        let (from, to) = ends();
        let mut network = Network::default();
        let numbers = [1 << 63, 1 << 63];
        let Fate::Arrives { after, copy_after: None } = fate(&network, from, to, numbers) else { panic!() };
        network.default_link_mut().duplication_probability = Probability::try_from(0.1).expect("in range");
        let copied = Fate::Arrives { after, copy_after: Some(1_000_000) };
        assert_eq!(fate(&network, from, to, numbers), copied);
    }

    #[test]
    fn the_fast_path_agrees_with_fate() {
        let (from, to) = ends();
        let mut network = Network::default();
        network.default_link_mut().loss_probability = Probability::try_from(0.5).expect("in range");
        let random = Random::new(1);
        let mut lost = 0;
        for number in 0..1_000 {
            let first = drawn(&random, 1, number, Block::First);
            let plain = network.plain_delay(first).map(|after| Fate::Arrives { after, copy_after: None });
            assert_eq!(plain.unwrap_or(Fate::Lost), fate(&network, from, to, first));
            lost += usize::from(plain.is_none());
        }
        assert!((400..600).contains(&lost));
        network.set_link(from, to, Link::default());
        assert_eq!(network.plain_delay([u64::MAX; 2]), None, "not all links are alike");
    }

    #[test]
    fn links_between_roles_override_the_default_link_but_not_links_between_nodes() {
        let (from, to) = ends();
        let lossy =
            || Link { loss_probability: Probability::try_from(1.0).expect("in range"), ..Link::default() };
        let mut network = Network::default();
        network.link_roles("server", "client", lossy());
        network.add(from, "server", 0);
        network.add(to, "client", 0);
        let is_lost = |network: &Network, from, to| fate(network, from, to, [0, 0]) == Fate::Lost;
        assert!(is_lost(&network, from, to), "links have a direction");
        assert!(!is_lost(&network, to, from) && !is_lost(&network, from, from));
        network.set_link(from, to, Link::default());
        network.set_link(to, from, lossy());
        assert!(!is_lost(&network, from, to) && is_lost(&network, to, from));
    }
}

//! Counters that number messages. The number is part of a message's address.

use super::{Block, drawn};
use crate::base::node::NodeId;
use crate::base::random::Random;

/// The largest number of nodes for which each link has its own counter.
const MAX_NODES_WITH_LINK_COUNTERS: usize = 64;

/// Numbers the messages of a simulation, so that no two messages on a link have the same number.
///
/// Up to [`MAX_NODES_WITH_LINK_COUNTERS`] nodes, messages are numbered per link. With more nodes they are numbered
/// per sender, because a counter for each link would take too much memory.
#[derive(Clone, Debug, Default)]
pub(crate) struct Counters {
    nodes: usize,
    /// The counter of each link, at [`MAX_NODES_WITH_LINK_COUNTERS`] * sender + receiver.
    links: Vec<LinkCounter>,
}

/// The number of messages sent on a link, and the first random numbers of the next message.
///
/// These are computed one message ahead, so that sending does not wait for them. That saves a fifth of the time of
/// a message between two nodes.
#[derive(Clone, Copy, Debug, Default)]
struct LinkCounter {
    sent: u64,
    next: [u64; 2],
}

impl Counters {
    pub(crate) fn add(&mut self) {
        self.nodes += 1;
    }

    /// Counts a message and returns its number and its first random numbers. `sent` is the sender's counter, and
    /// `place` is the link's place in the addresses of `random`.
    #[inline(always)]
    pub(crate) fn next(
        &mut self,
        from: NodeId,
        to: NodeId,
        sent: &mut u64,
        random: &Random,
        place: u64,
    ) -> (u64, [u64; 2]) {
        let draw = |number| drawn(random, place, number, Block::First);
        *sent += 1;
        if self.nodes > MAX_NODES_WITH_LINK_COUNTERS {
            return (*sent, draw(*sent));
        }
        let link = from.index() * MAX_NODES_WITH_LINK_COUNTERS + to.index();
        if self.links.get(link).is_none_or(|counter| counter.sent == 0) {
            self.initialize(link, random, place);
        }
        let counter = &mut self.links[link];
        let numbers = counter.next;
        counter.sent += 1;
        counter.next = draw(counter.sent + 1);
        (counter.sent, numbers)
    }

    /// Returns the number that the next message of a link follows. `sent` is the sender's counter.
    pub(crate) fn last(&self, from: NodeId, to: NodeId, sent: u64) -> u64 {
        if self.nodes > MAX_NODES_WITH_LINK_COUNTERS {
            return sent;
        }
        let link = from.index() * MAX_NODES_WITH_LINK_COUNTERS + to.index();
        self.links.get(link).map_or(0, |counter| counter.sent)
    }

    /// Redraws the next random numbers of all links after `random` has changed. `place` returns the place of a link.
    pub(crate) fn redraw(&mut self, random: &Random, place: impl Fn(NodeId, NodeId) -> u64) {
        for (link, counter) in self.links.iter_mut().enumerate().filter(|(_, counter)| counter.sent > 0) {
            let end = |index| NodeId::new(index);
            let (from, to) =
                (end(link / MAX_NODES_WITH_LINK_COUNTERS), end(link % MAX_NODES_WITH_LINK_COUNTERS));
            counter.next = drawn(random, place(from, to), counter.sent + 1, Block::First);
        }
    }

    /// Called before the first message on a link.
    #[cold]
    fn initialize(&mut self, link: usize, random: &Random, place: u64) {
        let links = self.links.len().max(self.nodes * MAX_NODES_WITH_LINK_COUNTERS);
        self.links.resize(links, LinkCounter::default());
        self.links[link].next = drawn(random, place, 1, Block::First);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_stay_unique_when_numbering_changes_from_links_to_senders() {
        let (mut counters, random) = (Counters::default(), Random::new(1));
        let mut seen = std::collections::BTreeSet::new();
        let mut sent = [0; 3];
        for nodes in 1..200 {
            counters.add();
            for (from, sent) in sent.iter_mut().enumerate().take(nodes) {
                for to in 0..nodes {
                    let ends = (NodeId::new(from), NodeId::new(to));
                    assert!(seen.insert((ends, counters.next(ends.0, ends.1, sent, &random, 1).0)));
                }
            }
        }
        let (first, second) = (NodeId::new(0), NodeId::new(1));
        assert!(seen.contains(&((first, second), 63)), "numbered per link up to 64 nodes");
        assert!(!seen.contains(&((first, second), 64)));
    }
}

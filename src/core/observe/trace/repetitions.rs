//! The events of a run that only repeat earlier ones, such as heartbeats.

use super::{Kind, Trace};
use crate::base::node::NodeId;
use crate::base::sorted::{LargeMap, LargeSet};

/// Within a step, so many messages of a link, or statuses of a node, are new although they differ only in their numbers.
const ROUNDS: usize = 2;

impl Trace {
    /// Returns the rows of the timers, messages, syncs, statuses and calls that lead to nothing new, and to none of the `important` rows.
    /// The `steps` of a script begin at these rows.
    pub(crate) fn repetitions(
        &self,
        important: &LargeSet<usize>,
        steps: &LargeSet<usize>,
    ) -> LargeSet<usize> {
        let mut seen = LargeSet::new();
        let mut rounds = Rounds::default();
        let mut news = LargeSet::new();
        for (index, row) in self.rows.iter().enumerate() {
            if steps.contains(&index) {
                rounds = Rounds::default();
            }

            let is_new = match row.kind {
                Kind::Fault => true,
                Kind::Status => rounds.is_early([row.node; 2], self.text(index)),
                Kind::Invoked => !self.is_call(index),
                Kind::Responded => !row.of.is_some_and(|invoked| self.is_call(invoked)),
                Kind::Field => self.nodes[row.node.index()].tasks.is_some(),
                Kind::Sent | Kind::Delivered | Kind::Dropped => self.message(index).is_some_and(|it| {
                    let is_first = seen.insert((it.address.from, it.address.to, it.text, it.lost.is_some()));
                    is_first && rounds.is_early([it.address.from, it.address.to], it.text) || it.is_copy
                }),
                _ => false,
            };
            if is_new || important.contains(&index) {
                self.add_with_messages_before(index, &mut news);
            }
        }

        let is_repeated_call =
            |invoked: usize| self.request_of_call(invoked).is_some_and(|sent| !news.contains(&sent));
        let repeats = |index: &usize| match self.rows[*index].kind {
            Kind::Fired | Kind::Sent => !news.contains(index),
            Kind::Synced | Kind::Status => !news.contains(&self.origin(*index)),
            Kind::Invoked => is_repeated_call(*index),
            Kind::Responded => self.rows[*index].of.is_some_and(is_repeated_call),
            _ => false,
        };
        (0..self.rows.len()).filter(repeats).collect()
    }

    pub(crate) fn is_call(&self, invoked: usize) -> bool {
        self.request_of_call(invoked).is_some()
    }

    /// Returns the row that sends the operation of a row as it is.
    fn request_of_call(&self, invoked: usize) -> Option<usize> {
        let own = &self.rows[invoked];
        let mut effects = (invoked + 1..self.rows.len()).take_while(|row| self.rows[*row].event == own.event);
        effects.find(|row| self.rows[*row].kind == Kind::Sent && self.rows[*row].text == own.text)
    }

    /// Adds a row, and the chain of messages that has led to it, back to a timer or a fault.
    fn add_with_messages_before(&self, mut row: usize, news: &mut LargeSet<usize>) {
        while news.insert(row) {
            row = match (self.rows[row].kind, self.rows[row].of) {
                (Kind::Delivered | Kind::Dropped | Kind::Synced, Some(begun)) => begun,
                _ => self.origin(row),
            };
        }
    }
}

/// Counts the texts that differ only in their numbers, such as those of a proposer that tries one ballot after another.
#[derive(Default)]
struct Rounds(LargeMap<([NodeId; 2], String), usize>);

impl Rounds {
    fn is_early(&mut self, nodes: [NodeId; 2], text: &str) -> bool {
        let count = self.0.entry((nodes, text.replace(|it: char| it.is_ascii_digit(), ""))).or_default();
        *count += 1;
        *count <= ROUNDS
    }
}

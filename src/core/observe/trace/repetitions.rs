//! The events of a run that only repeat earlier ones, such as heartbeats.

use super::{Kind, Trace};
use crate::base::sorted::LargeSet;
use crate::observe::record::DropReason;

impl Trace {
    /// Returns the rows of the timers, messages and syncs that repeat earlier ones, and lead to no new status, answer or message.
    pub(crate) fn repetitions(&self) -> LargeSet<usize> {
        let mut seen = LargeSet::new();
        let mut news = LargeSet::new();
        for (index, row) in self.rows.iter().enumerate() {
            let is_new = match row.kind {
                Kind::Status | Kind::Invoked | Kind::Responded | Kind::Fault => true,
                Kind::Fired => seen.insert((row.node, None, self.text(index), false)),
                Kind::Sent | Kind::Delivered | Kind::Dropped => self.message(index).is_some_and(|it| {
                    let is_first =
                        seen.insert((it.address.from, Some(it.address.to), it.text, it.lost.is_some()));
                    is_first || it.is_copy || it.lost == Some(DropReason::Edit)
                }),
                _ => false,
            };
            if is_new {
                self.add_with_messages_before(index, &mut news);
            }
        }

        let repeats = |index: &usize| match self.rows[*index].kind {
            Kind::Fired | Kind::Sent => !news.contains(index),
            Kind::Synced => !news.contains(&self.origin(*index)),
            _ => false,
        };
        (0..self.rows.len()).filter(repeats).collect()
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

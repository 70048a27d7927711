//! Handing out messages and answering publications, both after a sync if they depend on the log.

use super::{Broker, BrokerTimer, Delivery, LogEntry, Node, Status, Subscription};
use crate::queue::{Confirm, Durability, Guarantee, Message, Tag};
use netsplit::prelude::*;
use std::time::Duration;

impl Broker {
    /// With group commit, everything that arrives during a sync shares the next one: the timer comes after all events that
    /// already wait.
    pub(super) fn sync_soon(&mut self, ctx: &mut Context<impl Node>) {
        if self.options.durability == Durability::Volatile || !self.options.group_commit {
            self.sync(ctx);
        } else if !std::mem::replace(&mut self.syncs_soon, true) {
            ctx.set_timer(BrokerTimer::Sync, Duration::ZERO);
        }
    }

    /// Syncs the log, if something waits for it. Then hands out messages and answers publications.
    pub(super) fn sync(&mut self, ctx: &mut Context<impl Node>) {
        self.syncs_soon = false;
        let assigned = self.assign(ctx);
        if !assigned.is_empty() || !self.unanswered.is_empty() {
            ctx.sync();
        }
        for (id, status) in std::mem::take(&mut self.unanswered) {
            if status == Status::Done || self.options.confirm == Confirm::Accepted {
                ctx.send(id.client, Message::Confirmed(id));
            }
        }
        self.deliver(assigned, ctx);
    }

    /// With at least once, nothing is logged, and there is nothing to wait for.
    pub(crate) fn hand_out(&mut self, ctx: &mut Context<impl Node>) {
        if self.options.guarantee == Guarantee::AtLeastOnce || self.line.is_empty() {
            let assigned = self.assign(ctx);
            self.deliver(assigned, ctx);
        } else {
            self.sync_soon(ctx);
        }
    }

    /// Enabled while there is a message in line and a consumer with credit. Assigns the first message to the consumer
    /// with the fewest unacknowledged messages; ties are broken in turn. The log entry is stable after the next sync.
    fn assign<N: Node>(&mut self, ctx: &mut Context<N>) -> Vec<Tag> {
        let mut assigned = Vec::new();
        while !self.line.is_empty()
            && let Some(consumer) = self.next_consumer()
            && let Some(item) = self.line.pop_front()
        {
            self.tags += 1;
            self.last_served = Some(consumer);
            let tag = Tag { incarnation: self.incarnation, number: self.tags };
            let subscription = self.consumers.get_mut(&consumer).expect("only a known consumer has credit");
            subscription.unacknowledged.insert(tag);
            self.handed_out.insert(tag, Delivery { item, consumer });
            match self.options.guarantee {
                Guarantee::AtMostOnce => self.log(LogEntry::Forgotten(item), ctx),
                Guarantee::AtLeastOnce => {}
                Guarantee::ExactlyOnce => self.log(LogEntry::HandedOut(item, tag, consumer), ctx),
            }
            assigned.push(tag);
        }
        N::on_assigned(self, ctx);
        assigned
    }

    /// A silent consumer gets nothing, unless all are silent.
    fn next_consumer(&self) -> Option<NodeId> {
        let all_are_silent = self.consumers.values().all(|s| s.is_silent);
        let eligible = self.consumers.iter().filter(|(_, s)| !s.is_silent || all_are_silent);
        let with_credit = eligible.filter(|(_, s)| s.unacknowledged.len() < self.options.prefetch);
        let next = with_credit.min_by_key(|&(&id, s)| (s.unacknowledged.len(), Some(id) <= self.last_served));
        next.map(|(&id, _)| id)
    }

    /// Sends messages that are handed out. A consumer that has not subscribed since the broker's restart gets them when
    /// it does.
    pub(super) fn deliver(&self, tags: Vec<Tag>, ctx: &mut Context<impl Node>) {
        for tag in tags {
            let Delivery { item, consumer } = self.handed_out[&tag];
            let Some(Subscription { session, unacknowledged, .. }) = self.consumers.get(&consumer) else {
                continue;
            };
            let first_open = *unacknowledged.first().expect("this one is not acknowledged");
            ctx.send(consumer, Message::Deliver { id: item.id, tag, first_open, session: *session });
            ctx.set_timer(BrokerTimer::VisibilityOver(tag), self.options.visibility_timeout);
        }
    }
}

//! A producer: publishes messages, and publishes each again until it is confirmed.

use crate::queue::{Guarantee, Message, MessageId, ProducerOptions};
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::process::sorted::{LargeMap, LargeSet};

/// A process that can run these rules.
pub(crate) trait Node: Process<Message = Message, Timer = ProducerTimer> {}

impl<P: Process<Message = Message, Timer = ProducerTimer>> Node for P {}

/// The timers of a producer.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum ProducerTimer {
    /// Publishes the next message.
    Next,
    /// Ends the wait for the confirmation of this message.
    TimeOut(u64),
}

/// A message that is neither confirmed nor given up.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Open {
    number: u64,
    publications: u32,
}

/// A producer.
#[derive(Clone, Hash)]
pub(crate) struct Producer {
    pub broker: NodeId,
    pub options: ProducerOptions,
    /// The number of the last publication. A message can have several.
    pub number: u64,
    /// The last known incarnation of the broker.
    pub incarnation: u64,
    /// The open messages, by their sequence numbers.
    pub open: LargeMap<u64, Open>,
    /// The numbers of their latest publications.
    pub open_numbers: LargeSet<u64>,
}

impl Producer {
    pub(crate) fn new(broker: NodeId, options: ProducerOptions) -> Self {
        Producer {
            broker,
            options,
            number: 0,
            incarnation: 0,
            open: LargeMap::new(),
            open_numbers: LargeSet::new(),
        }
    }

    /// Publishes a message for the first time. `sequence` identifies it among those of this producer.
    pub(crate) fn publish_new(&mut self, sequence: u64, ctx: &mut Context<impl Node>) {
        self.open.insert(sequence, Open { number: 0, publications: 0 });
        self.publish(sequence, ctx);
    }

    /// Enabled while the message is open. Only with exactly once, a repetition keeps its number.
    fn publish(&mut self, sequence: u64, ctx: &mut Context<impl Node>) {
        let open = self.open.get_mut(&sequence).expect("only an open message is published");
        open.publications += 1;
        if open.publications == 1 || self.options.guarantee != Guarantee::ExactlyOnce {
            self.open_numbers.remove(&open.number);
            self.number += 1;
            open.number = self.number;
            self.open_numbers.insert(open.number);
        }

        let number = open.number;
        let first_open = *self.open_numbers.first().expect("this one is open");
        let id = MessageId { client: ctx.id(), operation: sequence };
        let incarnation = self.incarnation;
        ctx.send(self.broker, Message::Publish { id, number, first_open, incarnation });
        ctx.set_timer(ProducerTimer::TimeOut(sequence), self.options.timeout);
    }

    /// Returns the message that this answer closes, and its outcome.
    pub(crate) fn on_message(
        &mut self,
        message: Message,
        ctx: &mut Context<impl Node>,
    ) -> Option<(u64, Outcome)> {
        match message {
            Message::Confirmed(id) => self.close(id.operation, Outcome::Ok, ctx),
            Message::Rejected(id) => self.close(id.operation, self.refusal(id.operation), ctx),
            Message::Restarted(incarnation) => {
                self.incarnation = self.incarnation.max(incarnation);
                None
            }
            _ => None,
        }
    }

    /// On [`ProducerTimer::TimeOut`], publishes the message again, or gives it up and returns it.
    pub(crate) fn on_timeout(
        &mut self,
        sequence: u64,
        ctx: &mut Context<impl Node>,
    ) -> Option<(u64, Outcome)> {
        let publications = self.open.get(&sequence).map_or(0, |open| open.publications);
        if self.options.guarantee != Guarantee::AtMostOnce && publications <= self.options.retries {
            self.publish(sequence, ctx);
            return None;
        }

        // The broker may have it: perhaps only the confirmations were lost.
        self.close(sequence, Outcome::Unknown, ctx)
    }

    /// Enabled while the message is open.
    fn close(
        &mut self,
        sequence: u64,
        outcome: Outcome,
        ctx: &mut Context<impl Node>,
    ) -> Option<(u64, Outcome)> {
        let open = self.open.remove(&sequence)?;
        self.open_numbers.remove(&open.number);
        ctx.cancel_timer(&ProducerTimer::TimeOut(sequence));
        Some((sequence, outcome))
    }

    /// Returns the outcome of a rejected message. It is unknown if an earlier publication may have been accepted.
    fn refusal(&self, sequence: u64) -> Outcome {
        let once = self.open.get(&sequence).is_some_and(|open| open.publications == 1);
        match once || self.options.guarantee == Guarantee::ExactlyOnce {
            true => Outcome::Failed,
            false => Outcome::Unknown,
        }
    }
}

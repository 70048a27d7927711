//! A producer: publishes messages, and publishes each again until it is confirmed.
//!
//! Producers are an open loop: the next message does not wait for the last one. Each message is an operation, from its
//! first publication to its confirmation.

use crate::manual::Manual;
use crate::queue::{Guarantee, Message, MessageId};
use netsplit::client::{Arrivals, Burst};
use netsplit::prelude::*;
use netsplit::process::{Mark, Outcome};
use netsplit::sorted::{LargeMap, LargeSet};
use std::time::Duration;

/// The options of a producer.
#[derive(Clone, Debug, Hash)]
pub struct ProducerOptions {
    /// When it publishes new messages.
    pub arrivals: Arrivals,
    /// The number of messages; zero for no limit.
    pub messages: u64,
    /// How long it waits for a confirmation.
    pub timeout: Duration,
    /// How often it publishes a message again.
    pub retries: u32,
    /// With at most once, it publishes nothing again; with exactly once, under the same number.
    pub guarantee: Guarantee,
    /// Remembers the confirmed messages, for checks.
    pub audit: bool,
}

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
struct Open {
    number: u64,
    publications: u32,
}

/// A producer.
#[derive(Clone, Debug, Hash)]
pub struct Producer {
    broker: NodeId,
    options: ProducerOptions,
    burst: Burst,
    /// The number of the last message.
    sequence: u64,
    manual: Manual,
    /// The number of the last publication.
    number: u64,
    /// A recorded run has no further message; see [`Written`].
    is_over: bool,
    /// The last known incarnation of the broker.
    incarnation: u64,
    open: LargeMap<u64, Open>,
    open_numbers: LargeSet<u64>,
    confirmed: LargeSet<u64>,
}

impl Producer {
    /// Creates a producer for `broker`.
    pub fn new(broker: NodeId, options: ProducerOptions) -> Self {
        Producer {
            broker,
            options,
            burst: Burst::default(),
            sequence: 0,
            manual: Manual::default(),
            number: 0,
            is_over: false,
            incarnation: 0,
            open: LargeMap::new(),
            open_numbers: LargeSet::new(),
            confirmed: LargeSet::new(),
        }
    }

    /// Returns its options.
    pub fn options(&self) -> &ProducerOptions {
        &self.options
    }

    /// Returns how many messages it has published.
    pub fn published(&self) -> u64 {
        self.sequence
    }

    /// Returns the numbers of the messages that were confirmed in time, if `audit` is on.
    pub fn confirmed(&self) -> impl DoubleEndedIterator<Item = &u64> {
        self.confirmed.iter()
    }

    /// Returns the numbers of the messages that wait for their confirmation.
    pub(in crate::queue) fn open(&self) -> impl ExactSizeIterator<Item = &u64> {
        self.open.keys()
    }

    /// Returns true if it has published all its messages and waits for no confirmation.
    pub fn is_done(&self) -> bool {
        (self.is_over || self.scheduled() == self.options.messages) && self.open.is_empty()
    }

    /// Returns how many messages it has published by itself.
    fn scheduled(&self) -> u64 {
        self.sequence - self.manual.count()
    }

    fn wait_for_next(&mut self, ctx: &mut Context<Self>) {
        match self.options.arrivals.next(self.scheduled(), &mut self.burst, ctx) {
            None => self.is_over = true,
            Some((next, after)) => {
                self.sequence = self.manual.count() + next - 1;
                ctx.set_timer(ProducerTimer::Next, after);
            }
        }
    }

    fn publish_new(&mut self, ctx: &mut Context<Self>) {
        self.sequence += 1;
        self.open.insert(self.sequence, Open { number: 0, publications: 0 });
        ctx.invoke(self.sequence, ());
        ctx.report_timeout(self.sequence, self.options.timeout);

        let id = MessageId { client: ctx.id(), operation: self.sequence };
        ctx.mark(id, Mark::OpenLoop);
        ctx.mark(id, Mark::Queued);
        self.publish(self.sequence, ctx);
    }

    /// Enabled while the message is open. Only with exactly once, a repetition keeps its number.
    fn publish(&mut self, sequence: u64, ctx: &mut Context<Self>) {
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

    /// Enabled while the message is open.
    fn close(&mut self, sequence: u64, outcome: Outcome, ctx: &mut Context<Self>) {
        let Some(open) = self.open.remove(&sequence) else { return };
        self.open_numbers.remove(&open.number);
        ctx.cancel_timer(&ProducerTimer::TimeOut(sequence));
        if outcome == Outcome::Ok && self.options.audit {
            self.confirmed.insert(sequence);
        }
        ctx.respond(sequence, outcome, ());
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

impl Process for Producer {
    type Message = Message;
    type Timer = ProducerTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.wait_for_next(ctx);
    }

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Confirmed(id) => self.close(id.operation, Outcome::Ok, ctx),
            Message::Rejected(id) => self.close(id.operation, self.refusal(id.operation), ctx),
            Message::Restarted(incarnation) => self.incarnation = self.incarnation.max(incarnation),
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: ProducerTimer, ctx: &mut Context<Self>) {
        match timer {
            ProducerTimer::Next => {
                self.publish_new(ctx);
                if self.scheduled() != self.options.messages {
                    self.wait_for_next(ctx);
                }
            }
            ProducerTimer::TimeOut(sequence) => {
                let publications = self.open.get(&sequence).map_or(0, |open| open.publications);
                let repeats = self.options.guarantee != Guarantee::AtMostOnce;
                match repeats && publications <= self.options.retries {
                    true => self.publish(sequence, ctx),
                    false => self.close(sequence, Outcome::Unknown, ctx),
                }
            }
        }
    }

    /// Publishes no more: it has lost its numbers, and must not use them for other messages.
    fn on_restart(&mut self, _: &mut Context<Self>) {
        self.manual.refuse();
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        self.manual.requests()
    }

    fn on_manual_request(&mut self, _: &str, ctx: &mut Context<Self>) {
        self.manual.add(self.sequence + 1);
        self.publish_new(ctx);
    }

    fn status(&self) -> Option<Status> {
        Some(crate::queue::status::of_producer(self))
    }
}

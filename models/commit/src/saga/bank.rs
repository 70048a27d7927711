//! A bank: takes its steps of each transfer, and publishes them.

use super::{Entry, Event, Message, Mistake, Outbox, Parameters, Payment, Step};
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Set};
use std::sync::Arc;

/// The gauge with the money that a bank has debited, and of which it does not know whether it was credited.
pub const UNDER_WAY: &str = "money under way";

/// A bank.
#[derive(Clone, Debug, Hash)]
pub struct Bank {
    options: Arc<Parameters>,
    bus: NodeId,
    balance: i64,
    /// The last step of each transfer that this bank has stored.
    transfers: LargeMap<RequestId, Event>,
    /// The transfers that this bank has debited, and of which it knows no more.
    under_way: Set<RequestId>,
    /// The sum of these transfers.
    money_under_way: i64,
    outbox: Outbox,
}

impl Bank {
    /// Creates a bank that publishes to `bus`.
    pub fn new(bus: NodeId, options: Arc<Parameters>) -> Self {
        Bank {
            bus,
            balance: options.balance,
            options,
            transfers: LargeMap::new(),
            under_way: Set::new(),
            money_under_way: 0,
            outbox: Outbox::default(),
        }
    }

    /// Returns the sum of its accounts.
    pub fn balance(&self) -> i64 {
        self.balance
    }

    /// Returns the sum that it began with.
    pub fn first_balance(&self) -> i64 {
        self.options.balance
    }

    /// Returns the last step of a transfer that it has stored.
    pub fn step(&self, id: RequestId) -> Option<Step> {
        self.transfers.get(&id).map(|event| event.step)
    }

    /// Returns the transfers that it has debited, and of which it knows no more.
    pub fn under_way(&self) -> impl Iterator<Item = &Event> {
        self.under_way.iter().map(|id| &self.transfers[id])
    }

    fn report_under_way(&self, ctx: &mut Context<Self>) {
        ctx.durable_gauge(UNDER_WAY, self.money_under_way as u64);
    }

    /// Changes the balance, as the event or its compensation asks of this bank.
    fn apply(&mut self, event: Event, own: NodeId) {
        let amount = event.payment.amount;
        self.balance += match event.step {
            Step::Debited => -amount,
            Step::Credited if event.from != own => amount,
            Step::Refused if event.from == own => amount,
            Step::Credited | Step::Refused => 0,
        };
        self.money_under_way += match event.step {
            Step::Debited if self.under_way.insert(event.id) => amount,
            Step::Credited | Step::Refused if self.under_way.remove(&event.id) => -amount,
            _ => 0,
        };
        self.transfers.insert(event.id, event);
    }

    /// A local transaction. The change and the event that tells of it are one log entry, stable before the event is sent.
    fn take(&mut self, event: Event, ctx: &mut Context<Self>) {
        let (publishes, too_early) =
            (event.publisher() == ctx.id(), self.options.mistake == Mistake::PublishesFirst);
        if publishes && too_early {
            self.outbox.send(&[self.bus], event, ctx);
        }
        self.apply(event, ctx.id());
        ctx.append(&Entry::Event(event));
        ctx.sync();
        self.report_under_way(ctx);
        if publishes && !too_early {
            self.outbox.send(&[self.bus], event, ctx);
        }
    }

    /// Begins a transfer. A client that asks again gets the last step, once there is one.
    fn on_transfer(&mut self, id: RequestId, payment: Payment, ctx: &mut Context<Self>) {
        match self.step(id) {
            None => self.take(Event { id, from: ctx.id(), payment, step: Step::Debited }, ctx),
            Some(Step::Debited) => {}
            Some(last) => ctx.send(id.client, Message::Reply(id, last)),
        }
    }

    /// The callback for events of the bus. Each takes the bank's next step, if there is one for it.
    fn on_event(&mut self, event: Event, ctx: &mut Context<Self>) {
        let (own, known) = (ctx.id(), self.step(event.id));
        let is_new = known.is_none() || self.options.mistake == Mistake::CreditsTwice;
        match event.step {
            Step::Debited if event.payment.to == own && is_new => {
                let refuses = ctx.chance(self.options.refusal_percent, 100);
                let step = if refuses { Step::Refused } else { Step::Credited };
                self.take(Event { step, ..event }, ctx);
            }
            Step::Credited | Step::Refused if event.from == own && known == Some(Step::Debited) => {
                self.take(event, ctx);
                ctx.send(event.id.client, Message::Reply(event.id, event.step));
            }
            _ => {}
        }
    }
}

impl Process for Bank {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), self.options.resend_interval);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Transfer(id, payment) => self.on_transfer(id, payment, ctx),
            Message::Event(event) => {
                self.on_event(event, ctx);
                ctx.send(from, Message::Acknowledge(event));
            }
            Message::Acknowledge(event) => self.outbox.on_acknowledge(from, event, ctx),
            Message::Reply(..) => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.outbox.send_again(ctx);
        ctx.set_timer((), self.options.resend_interval);
    }

    /// The log has the balance and the outbox.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        // Nobody has heard of a torn entry.
        for entry in ctx.log().flatten() {
            match entry {
                Entry::Event(event) => {
                    self.apply(event, ctx.id());
                    self.outbox.0.extend((event.publisher() == ctx.id()).then_some((self.bus, event)));
                }
                Entry::Acknowledged(by, event) => drop(self.outbox.0.remove(&(by, event))),
            }
        }
        self.report_under_way(ctx);
        self.on_start(ctx);
    }
}

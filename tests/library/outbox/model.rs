//! A transactional outbox: a shop stores orders, relays publish them, and billing charges each of them once.

use netsplit::client::{Arrivals, Client, ClientOptions, Protocol, Reply, RequestId};
use netsplit::distribution::{constant, uniform};
use netsplit::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, Debug, Hash, PartialEq)]
pub enum Bug {
    None,
    /// Billing syncs the charge, and then the key that prevents a second one.
    TwoWrites,
    /// A relay takes the answer to an earlier call for that to its current one.
    StaleAnswer,
    /// A relay sets no timer while it waits for billing.
    NoTimeout,
}

#[derive(Clone, Debug, Hash)]
pub enum Message {
    Place(RequestId),
    Placed(RequestId),
    Fetch { call: u64 },
    Fetched { call: u64, order: Option<u64> },
    Publish { call: u64, order: u64 },
    Published { call: u64 },
    Mark { order: u64 },
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Shop {
    pub orders: BTreeSet<u64>,
    outbox: BTreeSet<u64>,
}

impl Process for Shop {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Place(id) => {
                if self.orders.insert(id.operation) {
                    self.outbox.insert(id.operation);
                    ctx.write("tables", &(&self.orders, &self.outbox));
                    ctx.sync();
                }
                ctx.send(from, Message::Placed(id));
            }
            Message::Fetch { call } => {
                ctx.send(from, Message::Fetched { call, order: self.outbox.first().copied() });
            }
            Message::Mark { order } => {
                self.outbox.remove(&order);
                ctx.write("tables", &(&self.orders, &self.outbox));
            }
            _ => {}
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        (self.orders, self.outbox) = ctx.read("tables").ok().flatten().unwrap_or_default();
    }
}

#[derive(Clone, Debug, Hash)]
pub struct Relay {
    shop: NodeId,
    billing: NodeId,
    bug: Bug,
    call: u64,
    publishing: Option<u64>,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct Poll;

impl Process for Relay {
    type Message = Message;
    type Timer = Poll;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(Poll, milliseconds(50));
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.call = ctx.now().as_nanoseconds() / 1_000_000;
        self.on_start(ctx);
    }

    fn on_timer(&mut self, _: Poll, ctx: &mut Context<Self>) {
        (self.call, self.publishing) = (self.call + 1, None);
        ctx.send(self.shop, Message::Fetch { call: self.call });
        self.on_start(ctx);
    }

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Fetched { call, order: Some(order) } if call == self.call => {
                self.publishing = Some(order);
                ctx.send(self.billing, Message::Publish { call, order });
                match self.bug {
                    Bug::NoTimeout => ctx.cancel_timer(&Poll),
                    _ => self.on_start(ctx),
                }
            }
            Message::Published { call } if call == self.call || self.bug == Bug::StaleAnswer => {
                if let Some(order) = self.publishing.take() {
                    ctx.send(self.shop, Message::Mark { order });
                    self.on_start(ctx);
                }
            }
            _ => {}
        }
    }
}

#[derive(Clone, Debug, Hash)]
pub struct Billing {
    bug: Bug,
    charges: BTreeMap<u64, u32>,
    keys: BTreeSet<u64>,
}

impl Process for Billing {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Publish { call, order } = message else { return };
        if !self.keys.contains(&order) {
            *self.charges.entry(order).or_default() += 1;
            if self.bug == Bug::TwoWrites {
                ctx.write("tables", &(&self.charges, &self.keys));
                ctx.sync();
            }
            self.keys.insert(order);
            ctx.write("tables", &(&self.charges, &self.keys));
            ctx.sync();
        }
        ctx.send(from, Message::Published { call });
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        (self.charges, self.keys) = ctx.read("tables").ok().flatten().unwrap_or_default();
    }
}

#[derive(Clone, Debug, Default, Hash)]
pub struct Order;

impl Protocol for Order {
    type Message = Message;
    type Operation = Order;
    type Response = ();

    fn request(&self, id: RequestId, _: &Order) -> Message {
        Message::Place(id)
    }

    fn reply(message: &Message) -> Option<(RequestId, Reply<()>)> {
        let Message::Placed(id) = message else { return None };
        Some((*id, Reply::Done(())))
    }
}

pub fn outbox(bug: Bug, relays: usize) -> impl Fn(u64) -> Simulation<Message> + Sync {
    move |seed| {
        let mut sim = Simulation::new(seed);
        sim.set_delay(uniform(milliseconds(1)..=milliseconds(10)));
        sim.set_sync_latency(uniform(milliseconds(1)..=milliseconds(3)));
        let shop = sim.add("shop", Shop::default()).id();
        let billing =
            sim.add("billing", Billing { bug, charges: BTreeMap::new(), keys: BTreeSet::new() }).id();
        sim.add_group("relay", relays, |_, _| Relay { shop, billing, bug, call: 0, publishing: None });
        let arrivals = Arrivals::Closed(constant(milliseconds(60)));
        let options = ClientOptions { operations: 60, arrivals, ..ClientOptions::default() };
        sim.add_client_running("customer", Client::new(Order, shop, options));
        sim
    }
}

pub fn charged_at_most_once(billing: &Billing) -> Result<(), String> {
    let twice = billing.charges.iter().find(|(_, count)| **count > 1);
    twice.map_or(Ok(()), |(order, _)| Err(format!("order {order} is charged twice")))
}

pub fn all_are_charged(world: &World) -> Result<(), String> {
    let is_charged = |order: &&u64| world.each::<Billing>().all(|billing| billing.keys.contains(order));
    let lost = world.each::<Shop>().flat_map(|shop| &shop.orders).find(|order| !is_charged(order));
    lost.map_or(Ok(()), |order| Err(format!("order {order} is not charged")))
}

//! The event bus: stores each event, and delivers it to all subscribers.

use super::{Entry, Event, Message, Outbox};
use netsplit::prelude::*;
use netsplit::process::sorted::Set;
use std::time::Duration;

/// The event bus.
#[derive(Clone, Debug, Hash)]
pub struct Bus {
    subscribers: Vec<NodeId>,
    resend_interval: Duration,
    published: Set<Event>,
    outbox: Outbox,
}

impl Bus {
    /// Creates a bus with these subscribers.
    pub fn new(subscribers: Vec<NodeId>, resend_interval: Duration) -> Self {
        Bus { subscribers, resend_interval, published: Set::new(), outbox: Outbox::default() }
    }
}

impl Process for Bus {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), self.resend_interval);
    }

    /// An event is stable before it is acknowledged, so its publisher may forget it.
    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Event(event) => {
                if self.published.insert(event) {
                    ctx.append(&Entry::Event(event));
                    ctx.sync();
                    self.outbox.send(&self.subscribers, event, ctx);
                }
                ctx.send(from, Message::Acknowledge(event));
            }
            Message::Acknowledge(event) => self.outbox.on_acknowledge(from, event, ctx),
            _ => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.outbox.send_again(ctx);
        ctx.set_timer((), self.resend_interval);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        // A torn entry was never acknowledged.
        for entry in ctx.log().flatten() {
            match entry {
                Entry::Event(event) => {
                    self.published.insert(event);
                    self.outbox.0.extend(self.subscribers.iter().map(|&to| (to, event)));
                }
                Entry::Acknowledged(by, event) => drop(self.outbox.0.remove(&(by, event))),
            }
        }
        self.on_start(ctx);
    }
}

//! Money transfers between banks: a saga over an event bus, with compensation and a transactional outbox.
//!
//! Each bank is a service with its own storage, and no transaction spans two of them. So a transfer is a *saga*: a sequence
//! of local transactions, with a *compensation* for each that may have to be undone (Garcia-Molina and Salem, "Sagas",
//! SIGMOD 1987). The payer's bank debits the money. The payee's bank credits it, or refuses it. Then the payer's bank refunds
//! it.
//!
//! Banks do not call each other. Each publishes *events* to a bus, which delivers them to all subscribers. This is a
//! choreographed saga (Richardson, "Microservices Patterns", 2018, chapter 4).
//!
//! ```text
//! client        bank-0             bus              bank-1
//!   | Transfer    |                 |                 |
//!   |------------>| log Debited     |                 |
//!   |             | Debited         |                 |
//!   |             |---------------->| log Debited     |
//!   |             |                 |---------------->| log Credited
//!   |             |                 |        Credited |
//!   |             |    log Credited |<----------------|
//!   |       Reply |<----------------|                 |
//!   |<------------| log Credited    |                 |
//! ```
//!
//! **Transactional outbox** (Richardson, chapter 3). A bank that changes a balance and then publishes may crash in between, and
//! the money is gone. One that publishes first may forget the change, and the money is there twice. So the change and the event
//! are *one* entry of its log. The event stays in the [`Outbox`] and is sent again until it is acknowledged.
//!
//! **Idempotent consumer.** So an event may arrive several times. A bank recognises it by the last step that it has taken in
//! this transfer.
//!
//! **No isolation.** Between the steps, the money is at no bank. Anyone who adds up the balances finds too little. What does
//! not change is the sum of the balances and the money under way. Two-phase commit hides these states, and blocks instead.
//!
//! Accounts may be overdrawn, and logs are never truncated.

mod bank;
mod bus;
pub mod parameters;

pub use bank::{Bank, UNDER_WAY};
pub use bus::Bus;
pub use parameters::{Mistake, Parameters, Payment, Saga};

use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::Set;
use serde::{Deserialize, Serialize};

/// The messages between clients, banks and the bus.
#[derive(Clone, Debug, Hash, PartialEq)]
pub enum Message {
    /// A client asks its bank for a transfer.
    Transfer(RequestId, Payment),
    /// The last step of the transfer.
    Reply(RequestId, Step),
    /// A bank publishes an event, or the bus delivers it.
    Event(Event),
    /// The receiver has stored the event, or does not need it.
    Acknowledge(Event),
}

/// A step of a transfer.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Step {
    /// The payer's bank has taken the money.
    Debited,
    /// The payee's bank has added it.
    Credited,
    /// The payee's bank does not accept it. The payer's bank compensates its step.
    Refused,
}

/// What a bank has done. An event has the whole transfer, so that its receivers need to know nothing else.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Event {
    /// The transfer.
    pub id: RequestId,
    /// The payer's bank.
    pub from: NodeId,
    /// The payee's bank, and the money.
    pub payment: Payment,
    /// The step.
    pub step: Step,
}

impl Event {
    /// Returns the bank that took the step.
    pub fn publisher(&self) -> NodeId {
        if self.step == Step::Debited { self.from } else { self.payment.to }
    }
}

/// An entry in the log of a bank or of the bus.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
enum Entry {
    /// A bank: a step and the change of its balance. The bus: an event to deliver.
    Event(Event),
    /// This node needs the event no more.
    Acknowledged(NodeId, Event),
}

/// The events that a node has stored and must still deliver, with their receivers.
#[derive(Clone, Debug, Default, Hash)]
pub struct Outbox(Set<(NodeId, Event)>);

impl Outbox {
    /// Sends an event until it is acknowledged.
    fn send<P: Process<Message = Message>>(&mut self, to: &[NodeId], event: Event, ctx: &mut Context<P>) {
        self.0.extend(to.iter().map(|&to| (to, event)));
        ctx.broadcast(to, Message::Event(event));
    }

    /// Sends all events again.
    fn send_again<P: Process<Message = Message>>(&self, ctx: &mut Context<P>) {
        for &(to, event) in &self.0 {
            ctx.send(to, Message::Event(event));
        }
    }

    /// The entry is not synced: if a crash loses it, the event is sent once more.
    fn on_acknowledge<P: Process<Message = Message>>(
        &mut self,
        by: NodeId,
        event: Event,
        ctx: &mut Context<P>,
    ) {
        if self.0.remove(&(by, event)) {
            ctx.append(&Entry::Acknowledged(by, event));
        }
    }
}

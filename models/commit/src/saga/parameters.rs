//! The saga model: its parameters, its nodes, its clients, its properties and its injected bugs.

use super::{Bank, Bus, Entry, Event, Message, Step};
use netsplit::check::Property;
use netsplit::client::{Client, ClientOptions, Draws, Protocol, Reply, RequestId, Workload};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeSet, Map};
use netsplit::simulation::Checkpoint;
use netsplit_scenario::model::{DefaultClient, Model, Setup, Timer, Tolerance};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// A bank publishes an event before its log is stable.
    PublishesFirst,
    /// A bank does not recognise an event that it has seen before.
    CreditsTwice,
}

netsplit_scenario::parameters! {
    /// The parameters of [`Saga`].
    #[derive(Hash)]
    pub struct Parameters {
        /// number of banks
        banks: usize = 3,
        /// initial balance of each bank
        balance: i64 = 1000,
        /// percentage of transfers that the payee's bank refuses, 0 to 100
        refusal_percent: u32 = 10,
        /// interval at which an event is sent again until it is acknowledged
        resend_interval: Duration = milliseconds(200),
        /// number of clients; each has its account at the next bank
        clients: usize = 3,
        /// options of each client
        client: ClientOptions = ClientOptions::default(),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

impl Parameters {
    fn validate(&self) -> Result<(), String> {
        match self.banks {
            2..=100 => {}
            other => return Err(format!("banks is {other}: expected 2 to 100")),
        }
        if self.refusal_percent > 100 {
            return Err(format!("refusal_percent is {}: expected 0 to 100", self.refusal_percent));
        }
        crate::validate_span("resend_interval", self.resend_interval)?;
        crate::validate_count("clients", self.clients, crate::MOST_NODES)?;
        self.client.validate().map_err(|error| format!("client.{error}"))
    }
}

/// A client's operation: it pays someone at another bank.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Payment {
    /// The payee's bank.
    pub to: NodeId,
    /// The money.
    pub amount: i64,
}

/// Payments of 1 to 10, in turn, to random banks.
#[derive(Clone, Debug, Hash)]
struct Payments {
    /// All banks but the client's own.
    banks: Vec<NodeId>,
}

impl Workload for Payments {
    type Operation = Payment;

    fn next(&mut self, id: RequestId, draws: &mut Draws<'_>) -> Payment {
        let to = self.banks[draws.below(self.banks.len() as u64) as usize];
        Payment { to, amount: 1 + (id.operation % 10) as i64 }
    }
}

/// The protocol between clients and their banks.
#[derive(Clone, Debug, Hash)]
struct Orders;

impl Protocol for Orders {
    type Message = Message;
    type Operation = Payment;
    type Response = Step;

    fn request(&self, id: RequestId, payment: &Payment) -> Message {
        Message::Transfer(id, *payment)
    }

    fn reply(message: &Message) -> Option<(RequestId, Reply<Step>)> {
        match *message {
            Message::Reply(id, Step::Refused) => Some((id, Reply::Rejected(Step::Refused))),
            Message::Reply(id, step) => Some((id, Reply::Done(step))),
            _ => None,
        }
    }

    /// Only the payee's bank rejects a transfer.
    fn is_refusal(_: &Step) -> bool {
        true
    }
}

/// The transfers that the payer's bank has debited, and the payee's bank has not credited.
#[derive(Clone, Debug, Default, Hash)]
struct UnderWay {
    transfers: LargeSet<RequestId>,
    money: i64,
    /// How much of the log of each bank was read.
    read: Map<NodeId, usize>,
    seen: Checkpoint,
}

impl UnderWay {
    /// Follows the steps that banks have taken since the last call. All banks must be up.
    fn update(&mut self, world: &World) {
        let step = |bank: NodeId, id| world.get::<Bank>(bank).and_then(|bank| bank.step(id));
        for bank in world.changed::<Bank>(&mut self.seen) {
            let log = world.storage(bank);
            let read = std::mem::replace(self.read.entry(bank.id()).or_default(), log.log_len());
            for entry in log.log::<Entry>().rev().take(log.log_len().saturating_sub(read)).flatten() {
                let Entry::Event(Event { id, from, payment, .. }) = entry else { continue };
                let is_credited = step(payment.to, id) == Some(Step::Credited);
                if step(from, id) == Some(Step::Debited) && !is_credited {
                    self.money += if self.transfers.insert(id) { payment.amount } else { 0 };
                } else if self.transfers.remove(&id) {
                    self.money -= payment.amount;
                }
            }
        }
    }
}

/// Compares the sum of all balances and of the money under way with that of the first balances. Banks that are down cannot be
/// asked, so nothing is compared then.
fn money_is_conserved(known: &mut UnderWay, world: &World) -> Result<(), String> {
    if world.each::<Bank>().count() < world.nodes_of::<Bank>().count() {
        // The crash may have made the log shorter.
        *known = UnderWay::default();
        return Ok(());
    }
    known.update(world);
    let under_way = known.money;
    let balances: i64 = world.each::<Bank>().map(Bank::balance).sum();
    let first: i64 = world.each::<Bank>().map(Bank::first_balance).sum();
    match balances + under_way == first {
        true => Ok(()),
        false => Err(format!("the banks have {balances}, and {under_way} is under way: expected {first}")),
    }
}

/// Transfers between banks; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Saga;

impl Model for Saga {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "saga";
    const TITLE: &'static str = "sagas";
    const ABOUT: &'static str = "money transfers between services: an event bus, compensation and an outbox";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let mut sim = setup.simulation(seed);
        let options = Arc::new(parameters.clone());
        let bus = NodeId::new(parameters.banks);
        let banks = sim.add_group("bank", parameters.banks, |_, _| Bank::new(bus, options.clone()));
        let banks: Vec<NodeId> = banks.into_iter().map(NodeId::from).collect();
        sim.add("bus", Bus::new(banks.clone(), parameters.resend_interval));
        let mut others = banks;
        sim.add_clients("client", parameters.clients, |_, _| {
            let own = others[0];
            let workload = Payments { banks: others[1..].to_vec() };
            others.rotate_left(1);
            Client::with_workload(Orders, workload, own, parameters.client.clone())
        });
        Ok(sim)
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of(&parameters.client))
    }

    fn timers(&self, _: &Parameters) -> Vec<Timer> {
        vec![Timer::new("client.timeout").messages(6).syncs(7), Timer::new("resend_interval")]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![("refusal_percent", "refused transfers (%)")]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "money is neither created nor lost",
                UnderWay::default(),
                money_is_conserved,
            ),
            Property::converges("no transfer is under way", |world| {
                world.each::<Bank>().all(|bank| bank.under_way().next().is_none())
            }),
            Property::progress("clients are served"),
        ])
    }
}

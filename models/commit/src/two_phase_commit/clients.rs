//! Clients of commit protocols. Two-phase, three-phase and Paxos Commit share them.

use super::{Decision, TransactionId};
use netsplit::client::{Activity, Arrivals, Client, ClientOptions, Protocol, Reply, RequestId};
use netsplit::prelude::*;
use netsplit::process::Value;
use std::marker::PhantomData;

/// The messages of a commit protocol that clients send and receive.
pub trait ClientMessage: Value {
    /// Asks for a transaction.
    fn begin(transaction: TransactionId) -> Self;

    /// Returns the outcome, if this answers a client.
    fn answer(&self) -> Option<(TransactionId, Decision)>;
}

/// The protocol between clients and nodes.
#[derive(Clone, Debug, Hash)]
pub struct Transactions<M>(PhantomData<M>);

/// A client's operation: a transaction, whose content does not matter.
#[derive(Clone, Copy, Debug, Default, Hash)]
pub struct Transact;

impl<M: ClientMessage> Protocol for Transactions<M> {
    type Message = M;
    type Operation = Transact;
    type Response = Decision;

    fn request(&self, id: RequestId, _: &Transact) -> M {
        M::begin(id)
    }

    fn reply(message: &M) -> Option<(RequestId, Reply<Decision>)> {
        let (transaction, decision) = message.answer()?;
        let reply = match decision {
            Decision::Commit => Reply::Done(decision),
            Decision::Abort => Reply::Rejected(decision),
        };
        Some((transaction, reply))
    }

    fn describe_client(activity: Activity<'_, Self>) -> Option<String> {
        Some(super::status::of_client(&activity))
    }
}

/// Returns the default options: those of the parameters of two-phase commit, so that protocols can be compared.
pub fn default_options() -> ClientOptions {
    ClientOptions {
        arrivals: Arrivals::Closed(milliseconds(50).into()),
        timeout: milliseconds(500),
        attempts: 2,
        ..ClientOptions::default()
    }
}

/// Adds clients. Each asks a different one of `servers`, and the next one if it does not answer.
pub fn add_clients<M: ClientMessage>(
    sim: &mut Simulation<M>,
    mut servers: Vec<NodeId>,
    clients: usize,
    options: &ClientOptions,
) {
    sim.number_operations("client", "T");
    sim.add_clients("client", clients, |_, _| {
        let client = Client::new(Transactions(PhantomData), servers.clone(), options.clone());
        servers.rotate_left(1);
        client
    });
}

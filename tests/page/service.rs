//! The command with an async service as its only model, for `agreement.js`.

use netsplit::check::Property;
use netsplit::process::AnyMessage;
use netsplit::{prelude::*, service::*};
use netsplit_scenario::model::{Model, Setup};

#[derive(Clone, Debug, Hash)]
struct Charge(u32);

impl Request for Charge {
    type Response = bool;
}

#[derive(Clone, Debug, Default, Hash)]
struct Ledger {
    begun: u32,
    charges: Vec<u32>,
}

/// Changes its state before and after a sync, and appends equal values to a list.
async fn ledger(node: Node<Ledger>, backup: Option<NodeId>) {
    node.server(async move |Charge(amount)| {
        node.state(|ledger| ledger.begun += 1);
        node.append(&amount);
        node.sync().await;
        node.state(|ledger| ledger.charges.push(amount));
        match backup {
            Some(backup) => node.call(backup, Charge(amount)).timeout(milliseconds(100)).await.is_ok(),
            None => true,
        }
    })
    .await
}

async fn customer(node: Node, primary: NodeId) {
    loop {
        _ = node.call(primary, Charge(7)).timeout(milliseconds(200)).attempts(2).await;
        node.sleep(milliseconds(50)).await;
    }
}

netsplit_scenario::parameters! {
    /// The parameters of [`Service`].
    pub struct Parameters {
        /// the number of clients
        clients: usize = 2,
    }
}

#[derive(Clone, Copy)]
struct Service;

impl Model for Service {
    type Message = AnyMessage;
    type Parameters = Parameters;
    const NAME: &'static str = "service";
    const ABOUT: &'static str = "a ledger with a backup";

    fn simulation(&self, parameters: &Parameters, setup: &Setup, seed: u64) -> Result<Simulation, String> {
        let mut sim = setup.simulation(seed);
        let server = |backup| Async::with_state(Ledger::default(), move |node| ledger(node, backup));
        let status = |it: &Ledger| Some(Status::routine(format_args!("has {} charges", it.charges.len())));
        let backup = sim.add("backup", server(None).with_status(status)).id();
        let primary = sim.add("primary", server(Some(backup))).id();
        for index in 0..parameters.clients {
            let customer = Async::new(move |node| customer(node, primary)).endless();
            sim.add_client_running(&format!("client-{index}"), customer);
        }
        Ok(sim)
    }

    fn properties(&self) -> Vec<Property<'static>> {
        Vec::new()
    }
}

fn main() -> std::process::ExitCode {
    netsplit_command::main(netsplit_scenario::Models::default().with(Service))
}

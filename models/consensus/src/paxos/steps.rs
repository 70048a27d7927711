//! Proposals in scripts.

use super::text::letter;
use super::{Proposer, Value};
use netsplit::check::Script;
use netsplit::client::RequestId;

/// The requests of Paxos.
pub trait PaxosSteps {
    /// Lets a proposer begin a ballot, without waiting. Returns the proposer's own value.
    #[track_caller]
    fn propose(&mut self, proposer: &str) -> Value;

    /// Waits until a proposer learns the chosen value. Returns `None` after the timeout of the script.
    #[track_caller]
    fn learned(&mut self, proposer: &str) -> Option<Value>;
}

impl PaxosSteps for Script<'_> {
    fn propose(&mut self, proposer: &str) -> Value {
        // An assertion prints a value as the name of its proposer, and the rows of a report as a letter.
        let id = self.node(proposer);
        let index = self.world().role("proposer").take_while(|other| *other != id).count() as u64;
        self.name_step(&format!("propose({proposer:?}), whose value is {}", letter(index)));
        self.request(proposer, "propose in a new ballot").client
    }

    fn learned(&mut self, proposer: &str) -> Option<Value> {
        self.name_step(&format!("learned({proposer:?})"));
        let client = self.node(proposer);

        // After a restart, it proposes again of its own accord.
        if self.get::<Proposer>(proposer).has_restarted {
            self.wait_until(|world| {
                !world.is_syncing(client)
                    && world.get::<Proposer>(client).is_some_and(|it| it.operation.is_some())
            });
        }
        let Some(operation) = self.get::<Proposer>(proposer).operation else {
            panic!("{proposer} learns nothing before it proposes,");
        };
        self.answer(RequestId { client, operation })
    }
}

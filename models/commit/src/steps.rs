//! Votes and states in the scripts of two-phase commit, three-phase commit and Paxos Commit.

use crate::paxos_commit::ResourceManager;
use crate::three_phase_commit::Site;
use crate::two_phase_commit::{Decision, Ledger, Participant, TransactionId, Voter};
use netsplit::check::Script;

/// The step that makes a transaction abort.
pub trait VoteSteps {
    /// Lets a participant vote no on the next transaction that it is asked about, unless it crashes before. It must not be in doubt.
    #[track_caller]
    fn vote_no(&mut self, participant: &str);
}

impl VoteSteps for Script<'_> {
    fn vote_no(&mut self, participant: &str) {
        self.name_step(&format!("vote_no({participant:?})"));
        let node = self.node(participant);
        if self.world().get::<Site>(node).is_some() {
            refuse_next::<Site>(self, participant);
        } else if self.world().get::<ResourceManager>(node).is_some() {
            refuse_next::<ResourceManager>(self, participant);
        } else {
            assert!(
                self.world().get::<Participant>(node).is_some(),
                "{participant} is down, or no participant,"
            );
            refuse_next::<Participant>(self, participant);
        }
    }
}

#[track_caller]
fn refuse_next<V: Voter>(run: &mut Script<'_>, participant: &str) {
    let mut has_voted = false;
    run.change(participant, |voter: &mut V| {
        let (locks, ledger) = voter.locks();
        locks.refuses_next = true;
        has_voted = ledger.in_doubt().len() > 0;
    });
    assert!(!has_voted, "{participant} has voted yes already; call `vote_no` before it is asked,");
}

/// The state of a transaction at a [site](Site) of three-phase commit or a [resource manager](ResourceManager) of Paxos Commit. A
/// [`Participant`] has the same methods.
pub trait TransactionStates: AsRef<Ledger> {
    /// Returns whether it has voted to commit a transaction, and does not know the decision.
    fn is_in_doubt(&self, transaction: TransactionId) -> bool {
        self.as_ref().is_in_doubt(transaction)
    }

    /// Returns whether it has committed a transaction.
    fn has_committed(&self, transaction: TransactionId) -> bool {
        self.as_ref().decision(transaction) == Some(Decision::Commit)
    }

    /// Returns whether it has aborted a transaction.
    fn has_aborted(&self, transaction: TransactionId) -> bool {
        self.as_ref().decision(transaction) == Some(Decision::Abort)
    }
}

impl TransactionStates for Site {}
impl TransactionStates for ResourceManager {}

impl AsRef<Ledger> for Site {
    fn as_ref(&self) -> &Ledger {
        self.ledger()
    }
}

impl AsRef<Ledger> for ResourceManager {
    fn as_ref(&self) -> &Ledger {
        self.ledger()
    }
}

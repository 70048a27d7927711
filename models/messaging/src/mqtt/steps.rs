//! Follows readings for scripts. A subscriber knows a reading by its number, and not by its publisher's operation.

use super::Message;
use netsplit::check::Script;
use netsplit::client::RequestId;
use netsplit::process::sorted::Set;
use netsplit::simulation::NodeId;

/// The fact that an operation publishes a message.
#[derive(Clone, Debug, Hash)]
pub(super) struct Published(pub(super) RequestId, pub(super) Message);

/// The fact that the application of a subscriber has got a message.
#[derive(Clone, Debug, Hash)]
pub(super) struct Received {
    pub(super) subscriber: NodeId,
    pub(super) message: Message,
    /// The repetitions in its inbox so far. If a crash undoes a reception, the next one has the same number, and both count as one.
    pub(super) repeated: u64,
}

pub(crate) fn times_processed(run: &Script<'_>, id: RequestId) -> usize {
    let Some(Published(_, message)) = run.facts().find(|it: &&Published| it.0 == id) else { return 0 };

    // After a crash, a publisher reuses the numbers of readings that it has never sent.
    let last = run.facts::<Published>().filter(|it| it.1 == *message).last();
    if last.is_some_and(|it| it.0 != id) {
        return 0;
    }

    let receptions = run.facts::<Received>().filter(|it| it.message == *message);
    Set::from_iter(receptions.map(|it| (it.subscriber, it.repeated))).len()
}

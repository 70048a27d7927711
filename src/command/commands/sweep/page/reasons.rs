//! Finds out why an operation went wrong or took long: the status of the node that it waited for, in the words of the model.

use netsplit::network::Address;
use netsplit::node::NodeId;
use netsplit::plot::sweep::Example;
use netsplit::record::{Observer, Record, What};
use netsplit::time::Time;
use std::ops::Range;

/// An observer that follows some operations until half of their time is over. By then a server has the request, and has not given up.
pub(super) struct Reasons(Vec<Option<Followed>>);

struct Followed {
    client: NodeId,
    during: Range<Time>,
    stage: Stage,
}

/// The fate of the client's first message. An invoker that is a server has its request from the start.
enum Stage {
    Unsent,
    Sent(Address),
    Lost { server: NodeId },
    Received { server: NodeId, status: Option<String> },
}

impl Reasons {
    /// Follows those of the examples that are operations.
    pub(super) fn new<'e>(examples: impl Iterator<Item = &'e Example>) -> Reasons {
        let followed = |example: &Example| {
            Some(Followed { client: example.client?, during: example.during.clone(), stage: Stage::Unsent })
        };
        Reasons(examples.map(followed).collect())
    }

    /// Returns a statement for each example, if there is one. It begins with a node.
    pub(super) fn all(&self) -> impl Iterator<Item = Option<String>> {
        self.0.iter().map(|followed| match &followed.as_ref()?.stage {
            Stage::Unsent | Stage::Sent(_) => None,
            Stage::Lost { server } => Some(format!("{server} never got the request")),
            Stage::Received { server, status } => Some(format!("{server} {}", status.as_ref()?)),
        })
    }
}

impl Followed {
    fn observe(&mut self, what: What<'_>) {
        self.stage = match (&self.stage, what) {
            (Stage::Unsent, What::Sent { address, .. }) if address.from == self.client => {
                Stage::Sent(address)
            }
            (Stage::Sent(request), What::Dropped { address, .. }) if address == *request => {
                Stage::Lost { server: address.to }
            }
            (Stage::Sent(request), What::Delivered { address, .. }) if address == *request => {
                Stage::Received { server: address.to, status: None }
            }
            (Stage::Received { server, .. }, What::State { node, status, .. }) if node == *server => {
                Stage::Received { server: node, status: status.map(|status| status.text.clone()) }
            }
            _ => return,
        };
    }

    fn is_following(&self, time: Time) -> bool {
        let Range { start, end } = self.during;
        let halfway = start + (end - start) / 2;
        // The request of a quick operation can take more than half of its time.
        let is_unexplained = matches!(self.stage, Stage::Sent(_) | Stage::Received { status: None, .. });
        (start..=if is_unexplained { end } else { halfway }).contains(&time)
    }
}

impl Observer for Reasons {
    fn observe(&mut self, Record { time, what }: Record<'_>) {
        for followed in self.0.iter_mut().flatten() {
            match what {
                What::Added { node, client: false, .. } if node == followed.client => {
                    followed.stage = Stage::Received { server: node, status: None }
                }
                _ if followed.is_following(time) => followed.observe(what),
                _ => {}
            }
        }
    }

    fn wants_states(&self) -> bool {
        true
    }
}

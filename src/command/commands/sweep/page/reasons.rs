//! Finds out why an operation went wrong or took long: the status of the node that it waited for, in the words of the model.

use netsplit::fault::Fault;
use netsplit::network::Address;
use netsplit::node::NodeId;
use netsplit::plot::sweep::Example;
use netsplit::record::{Observer, Record, What};
use netsplit::time::Time;
use std::cmp::Reverse;
use std::ops::Range;

/// An observer that follows some operations until half of their time is over. By then a server has the request, and has not given up.
pub(super) struct Reasons {
    /// One entry for each example.
    followed: Vec<Option<Followed>>,
    /// The start and the index of the operations that have not begun. The next one is last.
    waiting: Vec<(Time, usize)>,
    /// The indices of those that see each record. They are few, while a run can have hundreds of examples.
    open: Vec<usize>,
}

struct Followed {
    client: NodeId,
    during: Range<Time>,
    halfway: Time,
    stage: Stage,
}

/// The fate of the client's first message. An invoker that is a server has its request from the start.
enum Stage {
    Unsent,
    Sent(Address),
    Lost {
        server: NodeId,
    },
    Received {
        server: NodeId,
        status: Option<String>,
    },
    Crashed {
        server: NodeId,
    },
    /// The server had the request and no status. A later one, such as a new role, is no reason.
    Unexplained,
}

impl Reasons {
    /// Follows those of the examples that are operations.
    pub(super) fn new<'e>(examples: impl Iterator<Item = &'e Example>) -> Reasons {
        let follow = |example: &Example| {
            let Range { start, end } = example.during;
            let halfway = start + (end - start) / 2;
            Some(Followed { client: example.client?, during: start..end, halfway, stage: Stage::Unsent })
        };
        let followed = Vec::from_iter(examples.map(follow));

        let starts =
            followed.iter().zip(0..).filter_map(|(it, index)| Some((it.as_ref()?.during.start, index)));
        let mut waiting = Vec::from_iter(starts);
        waiting.sort_by_key(|(start, _)| Reverse(*start));
        Reasons { followed, waiting, open: Vec::new() }
    }

    /// Returns a statement for each example, if there is one. It begins with a node.
    pub(super) fn all(&self) -> impl Iterator<Item = Option<String>> {
        self.followed.iter().map(|followed| match &followed.as_ref()?.stage {
            Stage::Unsent | Stage::Sent(_) | Stage::Unexplained => None,
            Stage::Lost { server } => Some(format!("{server} never got the request")),
            Stage::Crashed { server } => Some(format!("{server} crashed after it got the request")),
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
                match status {
                    Some(status) => Stage::Received { server: node, status: Some(status.text.clone()) },
                    None => Stage::Unexplained,
                }
            }
            (
                Stage::Received { server, .. },
                What::Fault { fault: Fault::Crash(node) | Fault::Kill(node), .. },
            ) if node == server => Stage::Crashed { server: *node },
            _ => return,
        };
    }

    /// Returns the last time at which a record can change the reason.
    fn until(&self) -> Time {
        // The request of a quick operation can take more than half of its time.
        let is_pending = matches!(self.stage, Stage::Sent(_) | Stage::Received { status: None, .. });
        if is_pending { self.during.end } else { self.halfway }
    }
}

impl Observer for Reasons {
    fn observe(&mut self, Record { time, what }: Record<'_>) {
        if let What::Added { node, client: false, .. } = what {
            for followed in self.followed.iter_mut().flatten().filter(|it| it.client == node) {
                followed.stage = Stage::Received { server: node, status: None };
            }
        }

        while let Some((_, index)) = self.waiting.pop_if(|(start, _)| *start <= time) {
            self.open.push(index);
        }
        self.open.retain(|index| match &mut self.followed[*index] {
            Some(followed) if time <= followed.until() => {
                followed.observe(what);
                true
            }
            _ => false,
        });
    }

    fn wants_states(&self) -> bool {
        true
    }
}

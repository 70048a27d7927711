//! The observer that keeps the events from which an account is chosen.

use netsplit::fault::Fault;
use netsplit::node::NodeId;
use netsplit::process::Outcome;
use netsplit::record::{DropReason, Observer, Record, What, is_minor, kind_of, text_up_to};
use netsplit::time::Time;

/// Messages and operations are kept up to this length.
const LONGEST: usize = 70;

/// The kinds of the messages that end a connection.
pub(super) const CLOSING: [&str; 3] = ["Close", "Disconnect", "Reset"];

#[derive(Default)]
pub(super) struct Events {
    pub(super) clients: Vec<NodeId>,
    pub(super) faults: Vec<(Time, Fault)>,
    /// The lines that programs have printed, and the notes of their hosts.
    pub(super) lines: Vec<Line>,
    /// The beginnings and ends of the operations that clients have printed.
    pub(super) operations: Vec<Line>,
    /// The reasons for which operations that are derived from traffic have failed.
    pub(super) failures: Vec<Line>,
    pub(super) sent: Vec<Message>,
    pub(super) delivered: Vec<Message>,
    pub(super) dropped: Vec<(DropReason, Message)>,
}

pub(super) struct Line {
    pub(super) at: Time,
    pub(super) node: NodeId,
    pub(super) text: String,
}

pub(super) struct Message {
    pub(super) at: Time,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    /// The first word, such as `GET` or `Close`.
    pub(super) kind: String,
    pub(super) text: String,
    /// Whether it is a new request or response, and not a handshake, a reset or a retransmission.
    pub(super) has_data: bool,
}

impl Observer for Events {
    fn observe(&mut self, Record { time: at, what }: Record<'_>) {
        match what {
            What::Added { node, client: true, .. } => self.clients.push(node),
            What::Fault { fault, .. } => self.faults.push((at, fault.clone())),
            What::Noted { node, text } => self.lines.push(Line { at, node, text: text.to_string() }),
            What::Invoked { client, value, .. } if !is_minor(value) => {
                let text = format!("begins {}", text_up_to(value, LONGEST));
                self.operations.push(Line { at, node: client, text });
            }
            What::Responded { client, outcome, value, .. } if !is_minor(value) => {
                let outcome = format!("{outcome:?}").to_lowercase();
                let text = format!("ends {}: {outcome}", text_up_to(value, LONGEST));
                self.operations.push(Line { at, node: client, text });
            }
            What::Responded { client, outcome: Outcome::Failed, value, .. } => {
                // The first request of a connection stands before its reason.
                let text = format!("{value:?}");
                let reason = text.split_once(": ").map_or(&*text, |(_, reason)| reason);
                self.failures.push(Line { at, node: client, text: super::shortened(reason, LONGEST) });
            }
            What::Sent { address, message }
            | What::Delivered { address, message, .. }
            | What::Dropped { address, message, .. } => {
                let (kind, text) = (kind_of(message), format!("{message:?}"));
                if kind == "Received" {
                    return;
                }
                let has_data =
                    !is_minor(message) && !CLOSING.contains(&&*kind) && !text.ends_with("(retransmitted)");
                let text = super::shortened(&text, LONGEST);
                let message = Message { at, from: address.from, to: address.to, kind, text, has_data };
                match what {
                    What::Dropped { reason, .. } => self.dropped.push((reason, message)),
                    What::Delivered { .. } => self.delivered.push(message),
                    _ => self.sent.push(message),
                }
            }
            _ => {}
        }
    }
}

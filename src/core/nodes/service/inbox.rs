//! The messages that have reached an async node, and the futures that wait for them.

use crate::base::node::NodeId;
use crate::nodes::value::AnyMessage;
use std::any::TypeId;
use std::collections::VecDeque;
use std::panic::Location;
use std::task::Waker;

#[derive(Default)]
pub(super) struct Inbox {
    /// The messages that no task has received, oldest first, each with its sender and its type.
    pub(super) messages: VecDeque<(NodeId, AnyMessage, TypeId)>,
    pub(super) receivers: Vec<Receiver>,
    /// The number of the latest receiver.
    last: u64,
}

/// A waiting task, and the source line at which it waits.
pub(super) struct Waiter {
    pub(super) at: &'static Location<'static>,
    pub(super) task: usize,
    /// The waker, unless it is that of the task.
    pub(super) waker: Option<Waker>,
}

/// A future that waits for a message. It is removed when it is woken.
pub(super) struct Receiver {
    number: u64,
    pub(super) wanted: &'static Wanted,
    pub(super) waiter: Waiter,
}

/// A type of message.
pub(super) struct Wanted {
    pub(super) id: TypeId,
    pub(super) name: fn() -> &'static str,
}

impl Wanted {
    #[inline(always)]
    fn matches(&self, id: TypeId) -> bool {
        self.id == id || self.id == TypeId::of::<AnyMessage>()
    }
}

impl Inbox {
    /// Removes the first message of a type that `accepts` returns true for.
    #[inline(always)]
    pub(super) fn take(&mut self, wanted: &Wanted, accepts: Accepts<'_>) -> Option<(NodeId, AnyMessage)> {
        let (from, message, _) = match self.messages.front()? {
            (.., id) if accepts.is_none() && wanted.id == *id => self.messages.pop_front(),
            _ => self.search(wanted, accepts),
        }?;
        Some((from, message))
    }

    #[inline(never)]
    fn search(&mut self, wanted: &Wanted, accepts: Accepts<'_>) -> Option<(NodeId, AnyMessage, TypeId)> {
        let is_it = |(from, message, id): &_| {
            wanted.matches(*id) && accepts.is_none_or(|accepts| accepts(*from, message))
        };
        self.messages.remove(self.messages.iter().position(is_it)?)
    }

    /// Adds a receiver, and returns its number, which is not zero.
    #[inline(always)]
    pub(super) fn add_receiver(&mut self, wanted: &'static Wanted, waiter: Waiter) -> u64 {
        self.last += 1;
        self.receivers.push(Receiver { number: self.last, wanted, waiter });
        self.last
    }

    #[inline(always)]
    pub(super) fn remove_receiver(&mut self, number: u64) {
        if number > 0
            && let Some(at) = self.receivers.iter().position(|receiver| receiver.number == number)
        {
            self.receivers.remove(at);
        }
    }

    /// Removes a receiver that waits for this type.
    #[inline(always)]
    pub(super) fn take_receiver(&mut self, id: TypeId) -> Option<Waiter> {
        let at = self.receivers.iter().rposition(|receiver| receiver.wanted.matches(id))?;
        Some(self.receivers.swap_remove(at).waiter)
    }
}

/// A filter of messages, if there is one.
pub(super) type Accepts<'a> = Option<&'a dyn Fn(NodeId, &AnyMessage) -> bool>;

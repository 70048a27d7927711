//! Remote calls between the nodes of `openraft`: a task sends a call, and waits for the answer.

use super::runtime::Tasks;
use netsplit::prelude::*;
use netsplit::process::foreign::{Foreign, Replayed};
use std::collections::BTreeMap;
use std::fmt::{self, Debug, Display};
use std::hash::{Hash, Hasher};
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::sync::oneshot;

/// A call or an answer, with the number that the caller gave it.
#[derive(Clone)]
pub struct Numbered<C>(pub u64, pub C);

impl<C: Debug> Hash for Numbered<C> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        format!("{} {:?}", self.0, self.1).hash(state);
    }
}

impl<C: Display> Debug for Numbered<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Display::fmt(&self.1, f)
    }
}

/// The timers of a node.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Wake {
    Tasks,
    Write,
}

/// The calls of a node: those to send, each with its number, and those that wait for an answer.
struct Calls<C> {
    to_send: Vec<(u64, u64, C)>,
    open: BTreeMap<u64, oneshot::Sender<C>>,
    made: u64,
}

/// The network as the tasks of a node see it.
pub struct Network<C>(Arc<Mutex<Calls<C>>>);

impl<C> Default for Network<C> {
    fn default() -> Self {
        Network(Arc::new(Mutex::new(Calls { to_send: Vec::new(), open: BTreeMap::new(), made: 0 })))
    }
}

impl<C> Clone for Network<C> {
    fn clone(&self) -> Self {
        Network(self.0.clone())
    }
}

impl<C> Network<C> {
    fn lock(&self) -> MutexGuard<'_, Calls<C>> {
        self.0.lock().expect("no task panics")
    }

    /// Sends a call, and returns the receiver of its answer.
    pub fn call(&self, to: u64, call: C) -> oneshot::Receiver<C> {
        let mut calls = self.lock();
        calls.made += 1;
        let number = calls.made;
        let (sender, answer) = oneshot::channel();
        calls.open.insert(number, sender);
        calls.to_send.push((to, number, call));
        answer
    }

    /// Sends the answer to a call.
    pub fn answer(&self, to: u64, number: u64, answer: C) {
        self.lock().to_send.push((to, number, answer));
    }

    /// Passes an answer on to its caller, which may have stopped waiting.
    pub fn receive(&self, number: u64, answer: C) {
        let caller = self.lock().open.remove(&number);
        caller.map(|caller| caller.send(answer));
    }

    /// Runs the tasks of a node, sends their calls, and sets a timer for the next task that wakes by itself.
    pub fn run<N>(&self, tasks: &mut Tasks, ctx: &mut Context<Replayed<N>>)
    where
        C: Clone + Debug + Display + Send + Sync + 'static,
        N: Foreign<Message = Numbered<C>, Timer = Wake>,
    {
        let next = tasks.run(ctx.now());
        for (to, number, call) in self.lock().to_send.drain(..) {
            ctx.send(NodeId::new(to as usize), Numbered(number, call));
        }
        match next {
            Some(next) => ctx.set_timer(Wake::Tasks, next - ctx.now()),
            None => ctx.cancel_timer(&Wake::Tasks),
        }
    }
}

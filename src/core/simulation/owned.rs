//! The engine inside a [`Simulation`](super::Simulation), with a destructor that is compiled once.
//!
//! An optimized crate compiles its own destructor for each type that it can drop, down to the nodes of every B-tree in it. For the
//! engine, that takes about a second in each crate with a model.

use super::Engine;
use crate::protocol::mail::AnyMail;
use std::mem::ManuallyDrop;

/// `None` only on its way to being dropped.
pub(super) struct OwnedEngine(ManuallyDrop<Option<Engine>>);

impl OwnedEngine {
    pub(super) fn new(seed: u64, mail: Box<dyn AnyMail>) -> Self {
        OwnedEngine(ManuallyDrop::new(Some(Engine::new(seed, mail))))
    }

    #[inline]
    pub(super) fn get(&self) -> &Engine {
        self.0.as_ref().expect("it is not dropped")
    }

    #[inline]
    pub(super) fn get_mut(&mut self) -> &mut Engine {
        self.0.as_mut().expect("it is not dropped")
    }

    pub(super) fn into_inner(mut self) -> Engine {
        self.0.take().expect("it is not dropped")
    }
}

impl Drop for OwnedEngine {
    #[inline(never)]
    fn drop(&mut self) {
        *self.0 = None;
    }
}

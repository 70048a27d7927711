//! Runs a [`Process`] outside the simulator, as a node of a real system: an [`Event`] goes in, and [`Effect`]s come out.
//!
//! A [`Driver`] does no I/O. Its caller has the sockets, the clock and the file:
//!
//! ```no_run
//! # use netsplit::{process::driver::{Driver, Effect, Event}, prelude::*, process::storage::Storage, simulation::time::Time};
//! # use std::time::Duration;
//! # #[derive(Clone, Debug, Hash)]
//! # struct Replica;
//! # impl Process for Replica {
//! #     type Message = u8;
//! #     type Timer = ();
//! #     fn on_message(&mut self, _: NodeId, _: u8, _: &mut Context<Self>) {}
//! # }
//! # fn receive(_: Option<Duration>) -> Option<(NodeId, u8)> { None }
//! # fn send(_: NodeId, _: u8) {}
//! # fn now() -> Time { Time::ZERO }
//! # let file: Vec<u8> = Vec::new();
//! let (storage, _) = Storage::from_journal(&file);
//! let mut driver = Driver::new(NodeId::new(0), 3, Replica, storage, 7);
//! let mut event = Event::Start;
//! loop {
//!     for effect in driver.handle(event, now()) {
//!         match effect {
//!             Effect::Send { to, message } => send(to, message),
//!             Effect::Store(bytes) => { /* append them to the file */ }
//!             Effect::Sync => { /* fsync */ }
//!             _ => {}
//!         }
//!     }
//!     event = match receive(driver.deadline().map(|deadline| deadline - now())) {
//!         Some((from, message)) => Event::Message { from, message },
//!         None => Event::Timeout,
//!     };
//! }
//! ```
//!
//! `examples/replicated_log_over_tcp.rs` is a complete program.

use super::calls::Calls;
use super::effect::{self, Core, Environment, Nameless, Other, Outcome};
use super::forecast::Forecast;
use super::mail::Mail;
use super::process::{AnyValue, Context, Process};
use super::storage::{Storage, Write};
use super::timers::{Alarm, Timers};
use crate::base::distribution::Distribution;
use crate::base::node::NodeId;
use crate::base::random::{Random, scale};
use crate::base::time::Time;
use std::cell::Cell;
use std::sync::Arc;
use std::time::Duration;

/// An event that a node handles.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event<M> {
    /// The node starts for the first time.
    Start,
    /// The node starts again, with the storage that survived.
    Restart,
    /// A message has arrived.
    Message {
        /// The sender.
        from: NodeId,
        /// The message.
        message: M,
    },
    /// The [deadline](Driver::deadline) has passed.
    Timeout,
}

/// An effect that a node requests. The caller must carry out effects in order, each before the next.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Effect<M> {
    /// Send a message. It may be lost.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: M,
    },
    /// Append these bytes to the node's journal. See [`Storage::from_journal`].
    Store(Vec<u8>),
    /// Wait until the journal is on the disk.
    Sync,
    /// A client invokes an operation.
    Invoke {
        /// The number of the operation.
        operation: u64,
        /// What the process passed to [`Context::invoke`].
        value: Arc<dyn AnyValue>,
    },
    /// An operation of a client has ended.
    Respond {
        /// The number of the operation.
        operation: u64,
        /// Whether it took place.
        outcome: Outcome,
        /// What the process passed to [`Context::respond`].
        value: Arc<dyn AnyValue>,
    },
}

/// A node outside the simulator: a process with its timers and its view of the storage.
#[derive(Debug)]
pub struct Driver<P: Process> {
    id: NodeId,
    nodes: usize,
    process: P,
    timers: Timers<P::Timer>,
    mail: Mail<P::Message>,
    storage: Arc<Storage>,
    /// Whether something was stored since the last sync.
    is_dirty: bool,
    random: Random,
    draws: u64,
}

impl<P: Process> Driver<P> {
    /// Creates node `id` of a system with this number of nodes. Random numbers depend on `seed`, which should come from the
    /// operating system.
    pub fn new(id: NodeId, nodes: usize, process: P, storage: Storage, seed: u64) -> Self {
        let timers = Timers::default();
        let storage = Arc::new(storage);
        let random = Random::new(seed);
        Driver { id, nodes, process, timers, mail: Mail::new(), storage, is_dirty: false, random, draws: 0 }
    }

    /// Returns the process.
    pub fn process(&self) -> &P {
        &self.process
    }

    /// Returns when the next timer expires. The caller then passes [`Event::Timeout`], unless another event comes first.
    pub fn deadline(&mut self) -> Option<Time> {
        self.next_timer().map(|(due, _)| due)
    }

    /// Returns the time and the slot of the timer that expires first.
    fn next_timer(&mut self) -> Option<(Time, usize)> {
        (0..self.timers.count()).filter_map(|slot| Some((self.timers.alarm(slot).as_ref()?.due, slot))).min()
    }

    /// Handles an event. `now` is the time on the node's clock, which must not go back.
    pub fn handle(&mut self, event: Event<P::Message>, now: Time) -> Vec<Effect<P::Message>> {
        let timer = match event {
            Event::Timeout => match self.next_timer().filter(|(due, _)| *due <= now) {
                Some((_, slot)) => {
                    *self.timers.alarm(slot) = None;
                    self.timers.take(slot)
                }
                None => return Vec::new(),
            },
            _ => None,
        };
        let mut effects = Vec::new();
        let environment = &mut Surroundings { now, random: &self.random, draws: &mut self.draws };
        let (storage, stores) = (&mut self.storage, &Cell::new(false));
        let core = &mut Core {
            id: self.id,
            environment,
            storage,
            effects: &mut effects,
            count: self.nodes,
            names: &Nameless,
            stores,
        };
        let mut calls = Calls::default();
        let ctx = &mut Context { core, timers: &mut self.timers, mail: &mut self.mail, calls: &mut calls };
        match (event, timer) {
            (Event::Start, _) => self.process.on_start(ctx),
            (Event::Restart, _) => self.process.on_restart(ctx),
            (Event::Message { from, message }, _) => self.process.on_message(from, message, ctx),
            (Event::Timeout, Some(timer)) => self.process.on_timer(timer, ctx),
            (Event::Timeout, None) => unreachable!("a timer that is due is set"),
        }
        assert!(!calls.is_active(), "a `Driver` cannot make calls: they need the simulator");
        effects.into_iter().filter_map(|effect| self.translate(effect, now)).collect()
    }

    /// Sets and cancels timers, and passes on the other effects.
    fn translate(&mut self, effect: effect::Effect, now: Time) -> Option<Effect<P::Message>> {
        match effect {
            effect::Effect::Send { to, letter } => Some(Effect::Send { to, message: self.mail.take(letter) }),
            effect::Effect::SetTimer { slot, after, .. } => {
                *self.timers.alarm(slot) = Some(Alarm { handle: None, due: now + after, order: 0 });
                None
            }
            effect::Effect::CancelTimer { slot } => {
                *self.timers.alarm(slot) = None;
                None
            }
            effect::Effect::Sync { .. } => std::mem::take(&mut self.is_dirty).then_some(Effect::Sync),
            effect::Effect::Other(other) => match other {
                Other::Write(write) => {
                    self.is_dirty = true;
                    Some(Effect::Store(write.to_journal()))
                }
                Other::Invoke { operation, value } => {
                    Some(Effect::Invoke { operation, value: value.shared() })
                }
                Other::Respond { operation, outcome, value } => {
                    Some(Effect::Respond { operation, outcome, value: value.shared() })
                }
                Other::Note(_)
                | Other::Fact(_)
                | Other::Gauge { .. }
                | Other::Disk(_)
                | Other::Caveat(..)
                | Other::Resume
                | Other::Timing(_)
                | Other::Timeout(_)
                | Other::Mark(..) => None,
            },
        }
    }
}

/// The clock and the random numbers of a real node.
struct Surroundings<'a> {
    now: Time,
    random: &'a Random,
    draws: &'a mut u64,
}

impl Surroundings<'_> {
    fn draw(&mut self) -> u64 {
        *self.draws += 1;
        self.random.of_process(0, *self.draws)
    }
}

impl Environment for Surroundings<'_> {
    fn now(&self) -> Option<Time> {
        Some(self.now)
    }
    fn choose(&mut self, bound: u32) -> u32 {
        scale(self.draw(), u64::from(bound)) as u32
    }
    fn sample(&mut self, distribution: &Distribution) -> Duration {
        distribution.sample(self.draw())
    }
    fn client_number(&mut self, address: u64) -> Option<u64> {
        Some(self.random.of_client(0, address))
    }
    fn observed(&self) -> bool {
        false
    }
    fn forecast(&self, _: &mut Forecast) {
        panic!("a `Driver` cannot run an async node: it needs the simulator")
    }
}

/// The size in bytes of the length and the checksum that precede each write in a journal.
const HEAD: usize = 12;

fn checksum(bytes: &[u8]) -> u64 {
    crate::base::fingerprint::fingerprint(bytes) as u64
}

impl Write {
    fn to_journal(&self) -> Vec<u8> {
        let (name, bytes) = match self {
            Write::Record(name, bytes) => (Some(*name), bytes),
            Write::Append(bytes) => (None, bytes),
        };
        let write = super::storage::encode(&(name, &**bytes));
        let length = u32::try_from(write.len()).expect("a write is below 4 GiB").to_le_bytes();
        [&length[..], &checksum(&write).to_le_bytes(), &write].concat()
    }
}

impl Storage {
    /// Reads the journal of a node: the bytes of all its [`Effect::Store`], in order.
    ///
    /// Also returns the length of the journal without a write that was torn by a crash. The caller must truncate the
    /// journal to this length.
    pub fn from_journal(journal: &[u8]) -> (Storage, usize) {
        let (mut storage, mut read) = (Storage::default(), 0);
        while let Some((head, rest)) = journal[read..].split_at_checked(HEAD) {
            let (length, sum) = head.split_at(4);
            let length = u32::from_le_bytes(length.try_into().expect("four bytes")) as usize;
            let Some(write) = rest.get(..length).filter(|write| checksum(write).to_le_bytes() == *sum) else {
                break;
            };
            let Ok((name, bytes)) = postcard::from_bytes::<(Option<String>, Vec<u8>)>(write) else { break };
            // The names of records are literals in the process, so they are few.
            storage.show(match name {
                Some(name) => Write::Record(name.leak(), bytes.into()),
                None => Write::Append(bytes.into()),
            });
            read += HEAD + length;
        }
        (storage, read)
    }
}

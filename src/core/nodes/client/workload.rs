//! Workloads: generators of the operations that clients invoke.

use super::{Arrivals, Burst, RequestId};
use crate::base::caught::expect_time;
use crate::base::distribution::{Decimal, Distribution, Zipf};
use crate::base::random::scale;
use crate::base::time::Time;
use crate::nodes::effect::Environment;
use crate::nodes::process::{Context, Process, Value};
use crate::nodes::schedule::Scheduled;
use std::fmt;
use std::time::Duration;

/// Generates the operations of a client.
pub trait Workload: Value {
    /// The type of the operations.
    type Operation: Value;

    /// Returns operation `id`. All randomness must come from `draws`, so that an operation does not depend on
    /// the outcome of earlier ones.
    fn next(&mut self, id: RequestId, draws: &mut Draws<'_>) -> Self::Operation;

    /// Returns operation `id`, which retries `earlier` at servers that cannot
    /// [recognize](super::Protocol::RECOGNIZES_RETRIES) a retry. By default it is a copy.
    #[allow(unused_variables)]
    fn renewed(&self, earlier: &Self::Operation, id: RequestId) -> Self::Operation {
        earlier.clone()
    }

    /// Returns the number of operations, or `None` if there is no end. The client's options may end it earlier.
    fn length(&self) -> Option<u64> {
        None
    }

    /// Names the [manual requests](Process::manual_requests) of its client. None by default.
    fn manual_requests(&self) -> &'static [&'static str] {
        &[]
    }

    /// Returns operation `id` for one of these requests. It uses up a number, which [`next`](Self::next) does not see.
    #[allow(unused_variables)]
    fn manual_operation(&mut self, request: &str, id: RequestId) -> Option<Self::Operation> {
        None
    }
}

/// The random numbers of one attempt of an operation.
///
/// In simulation, each number is a function of the seed, the client, the operation, the attempt, and how many
/// numbers were drawn before. Exhaustive search tries every choice and uses the mean of spans.
pub struct Draws<'a> {
    environment: &'a mut dyn Environment,
    address: u64,
}

impl fmt::Debug for Draws<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Draws").finish_non_exhaustive()
    }
}

/// The first slots for drawing an operation, and for drawing when it is invoked.
pub(super) const OPERATION_SLOT: u64 = 128;
pub(super) const ARRIVAL_SLOT: u64 = 0;

/// The operation that a client must invoke next, if [`only_operations`](crate::simulation::Engine::only_operations) or
/// [`replay_requests`](crate::simulation::Engine::replay_requests) restricts it.
///
/// [`Client`](super::Client) obeys this. A process that invokes operations by itself can support it by asking
/// before each one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NextOperation {
    /// There is no restriction.
    Unrestricted,
    /// No operation is left: the client must not invoke any more.
    Stop,
    /// The client must invoke this operation next, after this span.
    Invoke(u64, Duration),
}

impl NextOperation {
    /// Returns what the process of `ctx` must invoke next, from number `operation` on.
    #[inline]
    pub fn from<P: Process>(operation: u64, ctx: &mut Context<P>) -> NextOperation {
        match ctx.core.environment.next_operation(operation) {
            Scheduled::Unrestricted => NextOperation::Unrestricted,
            Scheduled::Finished => NextOperation::Stop,
            Scheduled::Operation { number, at } => NextOperation::Invoke(number, at.since(ctx.now())),
        }
    }

    /// Returns whether the process of `ctx` [replays requests](crate::simulation::Engine::replay_requests), and so must
    /// not wait for the outcome of an operation before it invokes the next one.
    pub fn is_replayed<P: Process>(ctx: &mut Context<P>) -> bool {
        ctx.core.environment.replays_requests()
    }
}

impl Arrivals {
    /// Returns the next operation of a process that invokes operations by itself, after number `last`, and the time until then.
    /// Returns `None` if no operation is left.
    pub fn next<P: Process>(
        &self,
        last: u64,
        burst: &mut Burst,
        ctx: &mut Context<P>,
    ) -> Option<(u64, Duration)> {
        match NextOperation::from(last + 1, ctx) {
            NextOperation::Unrestricted => Some((last + 1, self.wait(burst, |spans| ctx.sample(spans)))),
            NextOperation::Stop => None,
            NextOperation::Invoke(next, after) => Some((next, after)),
        }
    }

    /// Returns whether the next operation waits for the outcome of the last one.
    #[inline]
    pub fn is_closed<P: Process>(&self, ctx: &mut Context<P>) -> bool {
        matches!(self, Arrivals::Closed(_)) && !NextOperation::is_replayed(ctx)
    }
}

impl<'a> Draws<'a> {
    /// The address has 40 bits for the operation, 16 for the attempt and 8 for the slot.
    pub(super) fn new(environment: &'a mut dyn Environment, operation: u64, attempt: u32, slot: u64) -> Self {
        Draws { environment, address: operation << 24 | u64::from(attempt) << 8 | slot }
    }

    /// Returns the place of the operation in its workload, from one.
    fn operation(&self) -> u64 {
        self.address >> 24
    }

    #[inline]
    fn number(&mut self) -> Option<u64> {
        self.address += 1;
        self.environment.client_number(self.address - 1)
    }

    /// Returns the time on the client's wall clock, for operations that carry the time at which they were invoked.
    ///
    /// # Panics
    /// Panics under exhaustive search, which has no time.
    #[track_caller]
    pub fn now(&self) -> Time {
        expect_time(self.environment.now(), "draws.now()")
    }

    /// Returns a number below `bound`, uniformly distributed.
    ///
    /// # Panics
    /// Panics if `bound` is zero.
    #[track_caller]
    pub fn below(&mut self, bound: u64) -> u64 {
        assert!(bound > 0, "below(0): the range is empty");
        match self.number() {
            Some(number) => scale(number, bound),
            None => u64::from(self.environment.choose(u32::try_from(bound).unwrap_or(u32::MAX))),
        }
    }

    /// Returns `true` with this probability. A probability of one or more is certain.
    pub fn chance(&mut self, probability: Decimal) -> bool {
        let whole = Decimal::ONE.millionths();
        match (probability.millionths(), self.number()) {
            (0, _) => false,
            (millionths, _) if millionths >= whole => true,
            (millionths, Some(number)) => scale(number, whole) < millionths,
            (_, None) => self.environment.choose(2) == 1,
        }
    }

    /// Returns a key drawn by Zipf's law.
    pub(crate) fn key(&mut self, zipf: &Zipf) -> u64 {
        match self.number() {
            Some(number) => zipf.sample(number),
            None => u64::from(self.environment.choose(zipf.count() as u32)),
        }
    }

    /// Returns a span drawn from `distribution`.
    #[inline]
    pub fn sample(&mut self, distribution: &Distribution) -> Duration {
        match self.number() {
            Some(number) => distribution.sample(number),
            None => distribution.mean(),
        }
    }
}

/// A workload that repeats one operation, for models whose operation carries no data.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq)]
pub struct Same<T>(pub T);

impl<T: Value> Workload for Same<T> {
    type Operation = T;

    fn next(&mut self, _: RequestId, _: &mut Draws<'_>) -> T {
        self.0.clone()
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        &["send a request"]
    }

    fn manual_operation(&mut self, _: &str, _: RequestId) -> Option<T> {
        Some(self.0.clone())
    }
}

/// A workload that invokes these operations once, in order.
#[derive(Clone, Debug, Default, Hash, PartialEq, Eq)]
pub struct Script<T>(pub Vec<T>);

impl<T: Value> Workload for Script<T> {
    type Operation = T;

    fn next(&mut self, _: RequestId, draws: &mut Draws<'_>) -> T {
        // Unlike the id, this number leaves out retries.
        self.0[draws.operation() as usize - 1].clone()
    }

    fn length(&self) -> Option<u64> {
        Some(self.0.len() as u64)
    }
}

/// An operation on a key-value store.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub enum KeyValueOperation {
    /// Reads the value of a key.
    Read {
        /// The key, counted from zero.
        key: u64,
    },
    /// Writes the value of a key.
    Write {
        /// The key, counted from zero.
        key: u64,
        /// The value: the id of this write, so that no two writes store the same value.
        value: RequestId,
    },
}

impl KeyValueOperation {
    /// Returns the name of a key in reports: `x`, `x1`, `x2` and so on.
    pub fn variable(key: u64) -> String {
        if key == 0 { "x".to_string() } else { format!("x{key}") }
    }
}

/// The response of a key-value store.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub enum KeyValueResponse {
    /// The value of the key, or `None` if it was never written.
    Read(Option<RequestId>),
    /// The value is stored.
    Written,
}

/// The distribution of keys. As data: `{ uniform = 100 }` or `{ zipf = { count = 100, exponent = 0.99 } }`.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(rename_all = "snake_case"))]
pub enum Keys {
    /// Uniform over this many keys.
    Uniform(u64),
    /// Zipf's law: key k, counted from zero, has a probability proportional to 1 / (k+1)^exponent.
    Zipf {
        /// The number of keys, at most 1,000,000.
        count: u64,
        /// The exponent. 0 is uniform; web traffic is near 1.
        exponent: Decimal,
    },
}

/// The options of a [`KeyValueWorkload`].
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(default, deny_unknown_fields))]
pub struct KeyValueOptions {
    /// The share of reads, from 0 to 1. One half by default.
    pub read_share: Decimal,
    /// The distribution of keys. Uniform over ten keys by default.
    pub keys: Keys,
}

impl Default for KeyValueOptions {
    fn default() -> Self {
        KeyValueOptions { read_share: Decimal::from_millionths(500_000), keys: Keys::Uniform(10) }
    }
}

impl KeyValueOptions {
    /// Checks that all options are in range.
    ///
    /// # Errors
    /// Returns a message that names the option and the expected range.
    pub fn validate(&self) -> Result<(), String> {
        let (Keys::Uniform(count) | Keys::Zipf { count, .. }) = self.keys;
        if !(1..=1_000_000).contains(&count) {
            return Err(format!("keys: {count} of them: expected 1 to 1000000"));
        }
        if self.read_share > Decimal::ONE {
            return Err(format!("read_share is {}: expected 0 to 1", self.read_share));
        }
        Ok(())
    }
}

/// A random mix of reads and writes of a key-value store.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct KeyValueWorkload {
    read_share: Decimal,
    count: u64,
    zipf: Option<Zipf>,
    reads_back: bool,
    /// The key that it is going to read back.
    written: Option<u64>,
}

impl KeyValueWorkload {
    /// Creates a workload with these options. It is cheap to clone for each client.
    ///
    /// # Panics
    /// Panics if an option is out of range.
    #[track_caller]
    pub fn new(options: &KeyValueOptions) -> Self {
        if let Err(error) = options.validate() {
            panic!("{error}");
        }
        let (count, zipf) = match options.keys {
            Keys::Uniform(count) => (count, None),
            Keys::Zipf { count, exponent } => (count, Some(Zipf::new(count, exponent))),
        };
        KeyValueWorkload { read_share: options.read_share, count, zipf, reads_back: false, written: None }
    }

    /// Lets each write be followed by a read of its key, to measure how soon writes become visible.
    #[must_use]
    pub fn reading_back(self) -> Self {
        KeyValueWorkload { reads_back: true, ..self }
    }
}

// Manual requests all use one key, so that a read shows the fate of a write.
const READ: &str = "read x";
const WRITE: &str = "write x";

/// Returns today's name of a manual request in a stored case.
pub(crate) fn renamed_request(name: &str) -> &str {
    match name {
        "read key 0" => READ,
        "write key 0" => WRITE,
        _ => name,
    }
}

impl Workload for KeyValueWorkload {
    type Operation = KeyValueOperation;

    fn next(&mut self, id: RequestId, draws: &mut Draws<'_>) -> KeyValueOperation {
        if let Some(key) = self.written.take() {
            return KeyValueOperation::Read { key };
        }

        let reads = draws.chance(self.read_share);
        let key = match &self.zipf {
            Some(zipf) => draws.key(zipf),
            None => draws.below(self.count),
        };
        self.written = (self.reads_back && !reads).then_some(key);
        match reads {
            true => KeyValueOperation::Read { key },
            false => KeyValueOperation::Write { key, value: id },
        }
    }

    fn renewed(&self, earlier: &KeyValueOperation, id: RequestId) -> KeyValueOperation {
        match *earlier {
            KeyValueOperation::Read { .. } => *earlier,
            KeyValueOperation::Write { key, .. } => KeyValueOperation::Write { key, value: id },
        }
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        &[READ, WRITE]
    }

    fn manual_operation(&mut self, request: &str, id: RequestId) -> Option<KeyValueOperation> {
        match renamed_request(request) {
            READ => Some(KeyValueOperation::Read { key: 0 }),
            WRITE => Some(KeyValueOperation::Write { key: 0, value: id }),
            _ => None,
        }
    }
}

//! Loses or delays single messages while they are sent, depending on their kind.
//!
//! A partition or a slow link hits all messages for a while. Hard bugs need one message of an election to be lost and the next one
//! to arrive, which takes several faults at exact times, but only one mishap.

use super::{AllowedFaults, magnitude};
use crate::base::fingerprint::fingerprint;
use crate::base::random::{Domain, Random, Stream};
use crate::base::time::Time;
use crate::faults::fault::{Change, Edit};
use crate::network::{Address, Fate};
use std::time::Duration;

/// Kinds are counted in so many buckets, by their hash.
const BUCKETS: usize = 64;
/// The bounds on `n`, where one of `n` kinds or messages is hit.
const ONE_IN: (u64, u64) = (2, 7);

/// The messages that are hit.
#[derive(Clone, Copy)]
enum Aim {
    /// Most messages of some kinds, which this number selects.
    Kinds(u64),
    /// Some messages of each kind. The more frequent a kind is, the smaller the fraction.
    Rare,
}

/// The mishaps of one run.
pub(crate) struct Mishaps {
    random: Random,
    aim: Aim,
    one_in: u64,
    allowed: AllowedFaults,
    /// So many of two mishaps are delays, if the message may be lost as well. `None` if no message may be late.
    late: Option<u64>,
    /// The timeout of the protocol, in nanoseconds.
    timeout: u64,
    /// The number of messages so far, by kind.
    counts: [u64; BUCKETS],
    /// The mishaps that the walk has not taken yet.
    pub(crate) edits: Vec<Edit>,
}

impl Mishaps {
    /// Draws which messages a run loses or delays, and how many.
    pub(crate) fn new(
        allowed: AllowedFaults,
        may_be_late: bool,
        timeout: u64,
        stream: &mut Stream<'_>,
    ) -> Self {
        Mishaps {
            random: Random::new(stream.next()),
            aim: if stream.below(2) == 0 { Aim::Kinds(stream.next()) } else { Aim::Rare },
            one_in: magnitude(stream, ONE_IN.0, ONE_IN.1),
            allowed,
            late: may_be_late.then(|| stream.below(3)),
            timeout,
            counts: [0; BUCKETS],
            edits: Vec::new(),
        }
    }

    /// Returns the edit of a message that is sent `now`, if it has a mishap. `fate` returns what the network would do with it.
    pub(crate) fn draw(
        &mut self,
        now: Time,
        address: Address,
        kind: String,
        fate: impl FnOnce() -> Fate,
    ) -> Option<Edit> {
        let stream = &mut Stream::new(&self.random, Domain::Nemesis, fingerprint(&address) as u64);
        let is_hit = match self.aim {
            Aim::Kinds(salt) => {
                (fingerprint(&(salt, &kind)) as u64).is_multiple_of(self.one_in) && stream.below(4) > 0
            }
            Aim::Rare => {
                let count = &mut self.counts[(fingerprint(&kind) % BUCKETS as u128) as usize];
                *count += 1;
                let timeouts = now.as_nanoseconds() / self.timeout + 1;
                stream.below(self.one_in * (*count / (2 * timeouts)).max(1)) == 0
            }
        };
        let Fate::Arrives { after, .. } = is_hit.then(fate)? else { return None };

        let permits = |change| self.allowed.permits_edit(address.from, address.to, change);
        let may_be_lost = permits(Change::Drop);
        let change = match self.late.filter(|_| permits(Change::Delay(Duration::MAX))) {
            Some(late) if !may_be_lost || stream.below(2) < late => {
                let by = magnitude(stream, self.timeout / 8 + 1, 3 * self.timeout);
                Change::Delay(Duration::from_nanos(after.saturating_add(by)))
            }
            _ if may_be_lost => Change::Drop,
            _ => return None,
        };
        self.edits.push(Edit { address, kind: Some(kind), change });
        self.edits.last().cloned()
    }
}

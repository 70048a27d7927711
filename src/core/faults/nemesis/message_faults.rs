//! Loses, delays or duplicates single messages of a random walk, depending on their kind.
//!
//! A partition or a slow link hits all messages for a while. Hard bugs need one message of an election to be lost and the next one
//! to arrive, which takes several faults at exact times, but only one edit.

use super::{AllowedFaults, Style};
use crate::base::fingerprint::fingerprint;
use crate::base::random::{Domain, Random, Stream};
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::faults::fault::{Change, Edit};
use crate::network::{Address, Fate};
use std::time::Duration;

/// The message faults of one walk.
pub(crate) struct MessageFaults {
    pub(crate) random: Random,
    pub(crate) style: Style,
    pub(crate) allowed: AllowedFaults,
    pub(crate) reads_clock: bool,
    pub(crate) has_server_traffic: bool,
    /// The class of the message that is being sent. Messages of one class are treated alike.
    pub(crate) class: String,
    /// The number of messages so far, by the hash of their class.
    pub(crate) counts: Map<u64, u64>,
    pub(crate) edits: Vec<Edit>,
}

impl MessageFaults {
    /// Returns the edit of a message that is being sent, if it gets one. `fate` returns what the network would do with it.
    pub(crate) fn draw(
        &mut self,
        now: Time,
        address: Address,
        kind: impl FnOnce() -> String,
        fate: impl FnOnce() -> Fate,
    ) -> Option<Edit> {
        let Style { lost, late, copied, horizon, jitter, salt, density, .. } = self.style;
        let Address { from, to, .. } = address;
        let stream = &mut Stream::new(&self.random, Domain::Nemesis, fingerprint(&address) as u64);
        let hash = fingerprint(&self.class) as u64;

        let count = self.counts.entry(hash).or_default();
        *count += 1;

        // Rare kinds get as many edits as frequent ones.
        let is_hit = stream.chance(density)
            && stream.below(*count) < 4 * (self.style.timeouts_until(now.as_nanoseconds()) + 1);
        let [is_lost, is_late, is_copied] = [(0, lost), (1, late), (2, copied)]
            .map(|(edit, chance)| is_hit && (fingerprint(&(salt, hash, edit)) as u64) % 100 < chance);
        let is_inner = !self.has_server_traffic || self.allowed.is_server(from) && self.allowed.is_server(to);
        let has_jitter = jitter > 0 && stream.chance(density * 4 / 3) && is_inner && from != to;
        let held_for = self.held_for(now, address, hash);
        if !(is_lost || is_late || is_copied || has_jitter || held_for > 0) {
            return None;
        }

        let Fate::Arrives { after, .. } = fate() else { return None };
        let max_delay = self.allowed.max_delay(from, to, self.reads_clock);
        let mut delay =
            |max: u64| Duration::from_nanos(after.saturating_add(stream.below(max.min(max_delay))));
        // Where no message may be late, a loss has a similar effect, and a copy comes at once.
        let change = match max_delay {
            _ if is_lost => Change::Drop,
            0 if is_late || held_for > 0 => Change::Drop,
            _ if held_for > 0 => {
                Change::Delay(Duration::from_nanos(after.saturating_add(held_for.min(max_delay))))
            }
            _ if is_late => Change::Delay(delay(horizon)),
            _ if is_copied => Change::Duplicate(delay(horizon)),
            0 => return None,
            _ => Change::Delay(delay(jitter)),
        };
        if !self.allowed.permits_edit(from, to, change.clone()) {
            return None;
        }
        self.edits.push(Edit { address, kind: Some(kind()), change });
        self.edits.last().cloned()
    }

    /// Returns for how long a message is held, or zero. A link holds all messages of a class up to the end of a period, so that no
    /// retry overtakes the first attempt, while the other messages go on.
    fn held_for(&self, now: Time, Address { from, to, .. }: Address, class: u64) -> u64 {
        let Style { held, period, salt, .. } = self.style;
        if held == 0 {
            return 0;
        }

        // The periods of links begin at different times.
        let offset = fingerprint(&(salt, class, from, to)) as u64 % period;
        let time = now.as_nanoseconds().saturating_add(offset);
        let is_held = (fingerprint(&(salt, class, from, to, time / period)) as u64) % 100 < held;
        if is_held { period - time % period } else { 0 }
    }
}

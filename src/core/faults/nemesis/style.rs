//! The choices that a random walk makes once. Each walk has only a few ingredients, because a protocol under all of them makes no
//! progress. `benches/mutants` measures a change of these tables.

use super::kind::one_of;
use crate::base::random::Stream;

/// Durations are in nanoseconds, and chances in percent.
#[derive(Clone, Copy, Default)]
pub(crate) struct Style {
    /// The timeout of the protocol.
    pub(crate) timeout: u64,
    /// The end of the script, or zero. See [`beginning_at`](Self::beginning_at).
    pub(super) start: u64,
    /// The walk ends with the first round after its `length`, and by `end` in any case.
    pub(crate) length: u64,
    pub(crate) end: u64,
    /// The max number of deliveries in a round, for each server. Zero for a walk without rounds.
    pub(super) round: u64,
    /// Whether each round silences a server with a [long](super::long) fault, however many messages the others exchange.
    pub(crate) is_long: bool,
    /// The chance of a fault after a rare step.
    pub(super) strikes: u64,
    /// Whether each round begins with a fault at a server that stays in the majority.
    pub(super) strikes_overlap: bool,
    /// Whether it has other faults than partitions in rounds, and restarts after steps.
    pub(super) is_mixed: bool,
    /// Whether a round loses all new messages, so that late ones still cross its cut.
    pub(super) is_leaky: bool,
    /// Whether some server has a slow disk at all times.
    pub(super) has_slow_disks: bool,
    /// The effort for runs through all liveness phases, in percent of that for the faults.
    pub(crate) liveness: u64,
    /// Whether clients are cut off at first. Elections then take few events, and any server can win them.
    pub(crate) is_quiet: bool,
    /// The chances that messages of a kind are lost, are late, or have a late copy.
    pub(super) lost: u64,
    pub(super) late: u64,
    pub(super) copied: u64,
    /// The chance that a link holds the messages of a kind during a `period`.
    pub(super) held: u64,
    pub(super) period: u64,
    /// Selects the kinds that get edits.
    pub(super) salt: u64,
    /// The chance that a message of a rare kind gets its edit.
    pub(super) density: u64,
    /// The max delay of late messages and copies.
    pub(super) horizon: u64,
    /// The max delay of all other messages.
    pub(super) jitter: u64,
}

impl Style {
    /// `timeouts` are the candidates for the timeout, in ascending order. The nemesis ends at `end`.
    pub(crate) fn draw(timeouts: &[u64], end: u64, stream: &mut Stream<'_>) -> Style {
        let timeout = if stream.chance(85) { timeouts[timeouts.len() - 1] } else { one_of(timeouts, stream) };
        let theme = stream.below(15);
        let salt = stream.next();
        let mut pick = |choices: &[u64]| one_of(choices, stream);

        let length = timeout.saturating_mul(pick(&[8, 15, 40])).min(end / 8 * 7);
        let horizon = timeout.saturating_mul(pick(&[3, 6]));
        let plain =
            Style { timeout, length, end, horizon, liveness: 25, density: 75, salt, ..Style::default() };
        match theme {
            // Leaders fall before they have finished their takeover.
            0 => Style { round: pick(&[2, 4]), ..plain },
            // A deposed leader returns at once, to a server that has restarted since its vote for the successor.
            1 => Style { round: pick(&[1, 1, 2]), strikes_overlap: true, ..plain },
            // Candidates get the replies to their earlier attempts.
            2 => Style { round: 2, is_leaky: true, copied: 100, is_quiet: pick(&[0, 1]) > 0, ..plain },
            // A deposed leader still gets old messages, while its successor serves clients.
            3..6 => Style { round: pick(&[16, 50, 100]), is_leaky: true, copied: 100, ..plain },
            // Servers restart in the middle of close elections.
            6..10 => Style {
                length: length / 2,
                strikes: 25,
                jitter: timeout / 100 * pick(&[15, 40]),
                is_quiet: pick(&[0, 1, 1, 1]) > 0,
                ..plain
            },
            // Servers restart before their syncs end. A lost write often shows only when the system has settled.
            10 => Style { strikes: 25, has_slow_disks: true, liveness: 300, ..plain },
            // Messages outlive the timeouts, and overtake each other.
            11 => Style {
                late: pick(&[30, 100]),
                lost: pick(&[0, 0, 30]),
                horizon: horizon / 2,
                density: pick(&[25, 50]),
                ..plain
            },
            _ => Style {
                round: pick(&[0, 5, 20]),
                strikes: pick(&[0, 10, 40]),
                is_mixed: pick(&[0, 1, 1]) > 0,
                lost: pick(&[0, 30]),
                late: pick(&[0, 30]),
                horizon: horizon / 2,
                jitter: timeout / 100 * pick(&[0, 0, 0, 100]),
                ..plain
            },
        }
    }

    /// Returns a style in which links hold some kinds of message. Either others give up on a request that is still under way, or servers
    /// restart while a peer lags behind.
    pub(crate) fn holding(timeouts: &[u64], end: u64, stream: &mut Stream<'_>) -> Style {
        let Style { timeout, length, salt, .. } = Style::draw(timeouts, end, stream);
        let plain = Style { timeout, length, end, period: timeout, liveness: 25, salt, ..Style::default() };
        if stream.chance(60) {
            Style { held: 10, ..plain }
        } else {
            Style { held: 25, strikes: 100, ..plain }
        }
    }

    /// Returns the style of a walk with long faults, whose nemesis ends at `end`.
    pub(crate) fn long(timeout: u64, end: u64) -> Style {
        let plain = Style { timeout, length: end / 3, end, liveness: 25, ..Style::default() };
        Style { round: 1, is_long: true, is_mixed: true, ..plain }
    }

    /// Moves it to the end of a script.
    pub(crate) fn beginning_at(self, start: u64) -> Style {
        let length = start.saturating_add(self.length);
        let end = start.saturating_add(self.end);
        Style { start, length, end, ..self }
    }

    /// Returns the number of timeouts since it has begun.
    pub(super) fn timeouts_until(&self, time: u64) -> u64 {
        time.saturating_sub(self.start) / self.timeout
    }

    pub(crate) fn has_edits(&self) -> bool {
        [self.lost, self.late, self.copied, self.held, self.jitter] != [0; 5]
    }

    /// Returns a similar style whose walks have fewer faults and edits.
    pub(crate) fn thinned(mut self, stream: &mut Stream<'_>) -> Style {
        self.length = stream.between(self.length / 3, self.length).max(self.length.min(3 * self.timeout));
        self.density = stream.between(self.density.div_ceil(4), self.density);
        for chance in [&mut self.lost, &mut self.late, &mut self.copied] {
            if *chance == 100 && stream.chance(75) {
                self.salt = stream.next();
                *chance = 30;
            } else if stream.chance(25) {
                *chance /= 2;
            }
        }
        self
    }
}

//! The policy of random faults: their kinds, their streams of random numbers, and the rules that choose by seed.
//!
//! A change in this file changes the runs of seeds, and so needs a new [`ENGINE`](crate::ENGINE).

use super::kind::Kind::{self, *};
use crate::base::random::{Domain, Random, Stream};
use crate::faults::fault::FaultKind as Of;

// ---- Kinds ----

/// One kind of fault.
pub(super) struct Row {
    pub(super) kind: Kind,
    /// Its name in a scenario, which is also that of its function.
    pub(super) name: &'static str,
    /// Its part of the addresses of its streams.
    pub(super) number: u64,
    pub(super) fault: Of,
    /// Whether each fault affects a single node, which is then the first node that it names.
    pub(super) hits_one_node: bool,
}

const ONE: bool = true;
const SEVERAL: bool = false;

const fn row(number: u64, kind: Kind, name: &'static str, fault: Of, hits_one_node: bool) -> Row {
    Row { kind, name, number, fault, hits_one_node }
}

static KINDS: [Row; 30] = [
    row(0, Partitions, "partitions", Of::Partition, SEVERAL),
    row(1, Crashes, "crashes", Of::Crash, ONE),
    row(2, Pauses, "pauses", Of::Pause, ONE),
    row(3, Halves, "halves", Of::Partition, SEVERAL),
    row(4, Isolations, "isolations", Of::Partition, ONE),
    row(5, OneWayPartitions, "one_way_partitions", Of::Partition, SEVERAL),
    row(6, MajoritiesRing, "majorities_ring", Of::Partition, SEVERAL),
    row(7, Bridges, "bridges", Of::Partition, SEVERAL),
    row(8, Flapping, "flapping", Of::Partition, SEVERAL),
    row(9, ClockJumps, "clock_jumps", Of::Clock, ONE),
    row(10, ClockDrifts, "clock_drifts", Of::Clock, ONE),
    row(11, SlowLinks, "slow_links", Of::SlowLinks, ONE),
    row(12, Kills, "kills", Of::Kill, ONE),
    row(13, SlowDisks, "slow_disks", Of::Disk, ONE),
    row(14, WriteErrors, "write_errors", Of::Disk, ONE),
    row(15, SyncErrors, "sync_errors", Of::Disk, ONE),
    row(16, FullDisks, "full_disks", Of::Disk, ONE),
    row(17, Terminations, "terminations", Of::Terminate, ONE),
    row(18, Resets, "resets", Of::Reset, ONE),
    row(19, Throttles, "throttles", Of::Throttle, ONE),
    row(20, Losses, "losses", Of::Loss, ONE),
    row(21, Duplicates, "duplicates", Of::Duplication, ONE),
    row(22, Wipes, "wipes", Of::Wipe, ONE),
    row(34, Silences, "silences", Of::Silence, ONE),
    row(23, Stalls, "stalls", Of::Threads, ONE),
    row(30, MissingNames, "missing_names", Of::Dns, ONE),
    row(31, SlowLookups, "slow_lookups", Of::Dns, ONE),
    row(32, UnansweredLookups, "unanswered_lookups", Of::Dns, ONE),
    row(33, NewAddresses, "new_addresses", Of::Readdress, ONE),
    row(35, PowerFailures, "power_failures", Of::Crash, SEVERAL),
];

/// The kinds of [`all`](super::all).
pub(super) const ALL: [Kind; 13] = [
    Crashes,
    Partitions,
    Bridges,
    MajoritiesRing,
    Flapping,
    SlowLinks,
    Losses,
    Duplicates,
    Kills,
    Pauses,
    ClockJumps,
    ClockDrifts,
    SlowDisks,
];

/// The kinds of [`programs`](super::programs), each with its weight, and whether it hits clients.
pub(super) const PROGRAMS: [(Kind, u64, bool); 12] = [
    (Kills, 3, false),
    (Crashes, 3, false),
    (Pauses, 3, true),
    (Isolations, 2, true),
    (Partitions, 1, true),
    (Terminations, 1, false),
    (Resets, 1, true),
    (SlowLinks, 1, true),
    (Throttles, 1, true),
    (SlowDisks, 1, false),
    // Some seeds have stalls throughout, and missing names only accompany kills and crashes.
    (Stalls, 0, true),
    (MissingNames, 0, false),
];

impl Kind {
    /// Returns every kind.
    pub fn iter() -> impl Iterator<Item = Kind> {
        KINDS.iter().map(|row| row.kind)
    }

    pub(super) fn row(self) -> &'static Row {
        KINDS.iter().find(|row| row.kind == self).expect("each kind has a row")
    }

    /// Returns whether the kind takes numbers from [`Use::LastingFaults`]. Some of these kinds never last.
    pub(super) fn samples_lasting_faults(self) -> bool {
        self.fault() == Of::Partition
            || matches!(self, Crashes | Kills | Pauses | ClockJumps | ClockDrifts | SlowLinks)
    }
}

// ---- Streams ----

/// The uses of random numbers. Each has a stream of its own, so that no choice depends on another.
#[derive(Clone, Copy)]
pub(crate) enum Use {
    /// The faults of a kind, by its [`place`].
    Faults(u64),
    /// Whether a seed has the kind with this place.
    Subset(u64),
    StartUp,
    FewFaults,
    LastingFaults,
    Aims,
    Companions,
    Perturbation,
    Walk,
    Style,
    Thinning,
}

/// Returns the place of a kind that a nemesis has so many times before.
pub(super) fn place(kind: Kind, earlier: usize) -> u64 {
    kind.row().number << 32 | earlier as u64
}

impl Use {
    pub(crate) fn stream(self, random: &Random) -> Stream<'_> {
        Stream::new(random, Domain::Nemesis, self.address())
    }

    fn address(self) -> u64 {
        const HALF: u64 = 1 << 63;
        match self {
            Use::Faults(place) => place,
            Use::Subset(place) => HALF | place,
            Use::StartUp => HALF - 1,
            Use::FewFaults => HALF - 2,
            Use::LastingFaults => HALF - 3,
            Use::Aims => HALF - 16,
            Use::Companions => HALF - 30,
            Use::Thinning => u64::MAX - 3,
            Use::Style => u64::MAX - 2,
            Use::Perturbation => u64::MAX - 1,
            Use::Walk => u64::MAX,
        }
    }
}

// ---- Rules that choose by seed ----
//
// The rules for the faults of a seed have different periods, so that a sweep has their combinations.

/// So many seeds in succession use all kinds of a nemesis.
pub(crate) const SEEDS_FOR_ALL_KINDS: u64 = 3;

/// One of so many seeds is [long](is_long).
const LONG_PERIOD: u64 = 47;

/// The seeds whose runs without faults show which clients are meant to return.
pub(crate) const REFERENCE_SEEDS: std::ops::Range<u64> = 0..2;

/// Returns whether a seed has the kind with this place. Seeds 2n and 2n + 1 have complementary subsets.
pub(super) fn is_in_subset(seed: u64, place: u64) -> bool {
    Random::new(seed / 2).at(Domain::Nemesis, Use::Subset(place).address(), 0)[0] % 2 == seed % 2
}

/// Returns whether crashes and pauses hit only the small roles. A uniform choice would hardly ever hit the one coordinator of a fleet.
pub(crate) fn focuses_on_small_roles(seed: u64) -> bool {
    is_last_of(3, seed)
}

/// Returns whether faults may last. If they are repaired later, they cost no evidence on other checks. Then seed 0 has them, too, so
/// that the smallest sweep does.
pub(crate) fn has_lasting_faults(seed: u64, are_repaired_later: bool) -> bool {
    is_last_of(5, seed) || (seed == 0 && are_repaired_later)
}

/// Returns whether the partitions of [`all`](super::all) split clients and servers alike. Otherwise, their shapes are about quorums.
pub(crate) fn partitions_clients(seed: u64) -> bool {
    is_last_of(7, seed)
}

/// Returns whether faults do not wait for the end of the start-up.
pub(crate) fn strikes_start_up(seed: u64) -> bool {
    is_last_of(8, seed)
}

/// Returns whether the faults of [`all`](super::all) are [long](super::long). In all seeds, they would hide the bugs that need many faults.
pub(crate) fn is_long(seed: u64) -> bool {
    is_last_of(LONG_PERIOD, seed)
}

/// Returns the first long seed from this one on.
pub(crate) fn next_long(seed: u64) -> u64 {
    seed.saturating_add(LONG_PERIOD - 1 - seed % LONG_PERIOD)
}

/// Returns whether a run waits longer for a client that stays active. A low seed would often have to be shrunk.
pub(crate) fn waits_long_for_clients(seed: u64) -> bool {
    is_last_of(100, seed)
}

/// Returns whether a seed of [`programs`](super::programs) has stalls of threads, in place of a distant node.
pub(super) fn has_stalls(seed: u64) -> bool {
    seed.is_multiple_of(3)
}

/// Returns the choice that a seed of [`programs`](super::programs) favours.
pub(super) fn favourite<T: Copy>(seed: u64, choices: &[T]) -> T {
    choices[(seed % choices.len() as u64) as usize]
}

/// Returns whether a perturbed run slows links instead of messages. It takes up to three times as long.
pub(crate) fn perturbs_links(seed: u64) -> bool {
    is_last_of(12, seed)
}

/// Returns whether a perturbed run loses requests instead of delaying them, if its servers only answer clients.
pub(crate) fn perturbs_by_losses(seed: u64) -> bool {
    !is_last_of(4, seed)
}

/// Returns whether a perturbed run has the faults of the nemesis, too.
pub(crate) fn perturbs_under_faults(seed: u64) -> bool {
    seed.is_multiple_of(5)
}

fn is_last_of(period: u64, seed: u64) -> bool {
    seed % period == period - 1
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn no_two_uses_share_a_stream() {
        let places = KINDS.iter().flat_map(|row| [place(row.kind, 0), place(row.kind, 1)]);
        let mut uses = Vec::from_iter(places.flat_map(|place| [Use::Faults(place), Use::Subset(place)]));
        uses.extend([Use::StartUp, Use::FewFaults, Use::LastingFaults, Use::Aims]);
        uses.extend([Use::Companions, Use::Perturbation, Use::Walk, Use::Style, Use::Thinning]);

        assert_eq!(BTreeSet::from_iter(uses.iter().map(|it| it.address())).len(), uses.len());
    }
}

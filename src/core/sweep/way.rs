//! The search strategy that has found a violation.

use std::fmt;

/// How a violation was found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Way {
    /// Under a seed.
    Seed,
    /// By exhaustive search of the first events.
    Search,
    /// By a random walk: a short run with many faults, which follow events.
    Walk,
    /// By a run in which single messages or links are slow, by up to three times the timeouts of the nodes.
    Spread,
    /// By a run in which threads of programs are stalled.
    Stalls,
    /// Under a seed with the faults that the model tolerates, in a sweep whose own seeds have none.
    Tolerated,
}

impl fmt::Display for Way {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Way::Seed => "under a seed",
            Way::Search => "by exhaustive search",
            Way::Walk => "by a random walk",
            Way::Spread => "by delay perturbation",
            Way::Stalls => "by stalling threads",
            Way::Tolerated => "under random faults",
        })
    }
}

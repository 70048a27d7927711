//! The quorums of the two phases (Howard, Malkhi and Spiegelman, "Flexible Paxos: Quorum Intersection Revisited", OPODIS 2016).
//!
//! A proposer must hear in phase 1 of every value that phase 2 may have chosen. So each quorum of phase 1 must intersect each quorum of
//! phase 2, and no others need to. Sizes that do not guarantee this are allowed, so that a sweep can show what goes wrong.

use crate::majority;

/// The number of acceptors that each phase needs.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) struct Quorums {
    pub phase_1: usize,
    pub phase_2: usize,
}

impl Quorums {
    /// Returns the quorums among so many acceptors. A size of 0 is derived from the other one.
    pub(crate) fn new(
        acceptors: usize,
        phase_1_quorum: usize,
        phase_2_quorum: usize,
    ) -> Result<Quorums, String> {
        for (name, size) in [("phase_1_quorum", phase_1_quorum), ("phase_2_quorum", phase_2_quorum)] {
            if size > acceptors {
                return Err(format!("{name} is {size}: expected at most {acceptors}, the size of the group"));
            }
        }

        Ok(match (phase_1_quorum, phase_2_quorum) {
            (0, 0) => Quorums::majorities(acceptors),
            (0, phase_2) => Quorums { phase_1: acceptors - phase_2 + 1, phase_2 },
            (phase_1, 0) => Quorums { phase_1, phase_2: acceptors - phase_1 + 1 },
            (phase_1, phase_2) => Quorums { phase_1, phase_2 },
        })
    }

    pub(crate) fn majorities(acceptors: usize) -> Quorums {
        Quorums { phase_1: majority(acceptors), phase_2: majority(acceptors) }
    }

    /// Returns the number of acceptors with which a new ballot can succeed.
    pub(crate) fn larger(self) -> usize {
        self.phase_1.max(self.phase_2)
    }
}

/// Returns the word for a quorum of this size.
pub(super) fn word(size: usize, acceptors: usize) -> &'static str {
    if size == majority(acceptors) { "majority" } else { "quorum" }
}

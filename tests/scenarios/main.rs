//! Classic stories of the four subjects. `mutants.txt` breaks the rule of each, and `.ci/long stories` shows that it then fails.

mod cap;
mod paxos;
mod queue;
mod raft;
mod two_phase_commit;

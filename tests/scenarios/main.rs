//! Classic stories of the four subjects. `mutants.txt` breaks the rule of each, and `.ci/long stories` shows that it then fails.

mod cap;
mod gallery;
mod paxos;
mod queue;
mod raft;
mod two_phase_commit;

/// Returns the path of a story's diagram, in the directory `SLIDES` if that variable is set.
fn slide(name: &str) -> String {
    let directory = std::env::var("SLIDES").unwrap_or(format!("{}/stories", env!("CARGO_TARGET_TMPDIR")));
    format!("{directory}/{name}.svg")
}

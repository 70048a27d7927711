//! The exercises. Each has a directory in `starter`, with its tasks and its public tests.

/// Tasks that one program solves, in rising order.
#[derive(Clone, Copy, Debug)]
pub struct Exercise {
    pub name: &'static str,
    pub about: &'static str,
    /// The part of the README that follows the introduction.
    pub(crate) tasks: &'static str,
    /// The file names and the texts of the public tests.
    pub(crate) tests: &'static [(&'static str, &'static str)],
}

macro_rules! exercise {
    ($name:literal, $about:literal, [$($test:literal),+]) => {
        Exercise {
            name: $name,
            about: $about,
            tasks: include_str!(concat!("starter/", $name, "/tasks.md")),
            tests: &[$((concat!($test, ".toml"), include_str!(concat!("starter/", $name, "/", $test, ".toml")))),+],
        }
    };
}

impl Exercise {
    /// The first one is the default.
    pub const ALL: [Exercise; 5] = [
        exercise!(
            "basics",
            "Echo, unique ids, broadcast during partitions, counters that merge, and a simple store",
            ["1-echo", "2-unique-ids", "3-broadcast", "4-partitions", "5-counters", "6-store"]
        ),
        exercise!(
            "two-phase-commit",
            "Transactions over several nodes",
            ["1-isolation", "2-partitions", "3-crashes"]
        ),
        exercise!("fenced-lock", "A lock with leases and fencing tokens", ["1-leases", "2-crashes"]),
        exercise!(
            "raft-kv",
            "A store on Raft, in four parts: election, log, persistence, snapshots",
            ["1-election", "2-log", "3-persistence", "3-votes", "4-snapshots"]
        ),
        exercise!("sharded-kv", "A store whose keys move between Raft groups", ["1-moves", "2-faults"]),
    ];
}

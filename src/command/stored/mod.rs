//! The format of saved sweeps, and the conversion of what earlier releases have saved.
//!
//! The first line of a file is a [`Header`](header::Header). Each other line has the runs of one [row](rows).

pub(crate) mod fingerprints;
pub(crate) mod header;
mod identity;
pub(crate) mod rows;
pub(crate) mod shared_times;

use std::fs;
use std::path::Path;

/// The name that version 0.1.0 gave to the files of all parts.
pub(crate) const ANY_PART: &str = "part.jsonl";

/// For each command of version 0.1.0, the name of a file that it wrote, and a part of its text.
const RESULTS: [(&str, &str); 4] = [
    ("index.html", "<h2>Runs to watch and to change</h2>"),
    ("index.html", "<title>netsplit</title>"),
    ("table.md", "| bug | seeds | before | after |"),
    ("decided.svg", "viewBox=\"0 0 1000 640\""),
];

/// Returns whether a directory has results of netsplit, for which version 0.1.0 wrote no list.
pub(crate) fn has_results(directory: &Path) -> bool {
    RESULTS
        .iter()
        .any(|(name, sign)| fs::read_to_string(directory.join(name)).is_ok_and(|it| it.contains(sign)))
}

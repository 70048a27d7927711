//! The format of saved sweeps, and the conversion of those that earlier releases have saved.
//!
//! The first line of a file is a [`Header`](header::Header). Each other line has the runs of one row.

pub(crate) mod fingerprints;
pub(crate) mod header;
pub(crate) mod rows;

/// The name that version 0.1.0 gave to the files of all parts.
pub(crate) const ANY_PART: &str = "part.jsonl";

//! A digest of a run, to tell whether two runs are the same.

use crate::base::fingerprint::Fingerprinter;
use crate::observe::record::{Observer, Record};
use std::fmt;

/// An observer that hashes all records, except those that only explain others.
///
/// Two runs with the same records have the same digest, on every platform. It is displayed as 32 hexadecimal digits.
#[derive(Clone, Debug, Default)]
pub struct Digest(Fingerprinter);

impl Digest {
    /// Returns the digest of the records so far.
    pub fn value(&self) -> u128 {
        self.0.finish128()
    }
}

impl Observer for Digest {
    fn observe(&mut self, record: Record<'_>) {
        if !record.what.only_explains() {
            record.feed(&mut self.0);
        }
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.value())
    }
}

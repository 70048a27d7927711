//! Basic types that all other layers use: time, clocks, random numbers, distributions, hashes, collections and node ids.

pub(crate) mod caught;
pub mod clock;
#[cfg(feature = "checker")]
pub(crate) mod components;
pub mod distribution;
pub(crate) mod fingerprint;
#[cfg(feature = "formulas")]
pub(crate) mod formula;
pub(crate) mod index;
pub mod mask;
pub(crate) mod names;
pub(crate) mod node;
pub(crate) mod number;
pub(crate) mod outlined;
pub(crate) mod random;
pub(crate) mod site;
pub(crate) mod sort;
pub mod sorted;
#[cfg(all(test, debug_assertions))]
#[expect(unreachable_pub, reason = "`netsplit-tests` exports the same file")]
pub(crate) mod test_sizes;
pub mod time;
pub mod units;
#[cfg(feature = "formulas")]
pub mod variables;
pub(crate) mod warning;

use std::fmt;

/// The version of the engine. Runs with equal versions, seeds and scenarios have equal digests.
///
/// Raise it whenever a pinned digest changes. Replay commands and reports include it.
pub const ENGINE: u32 = 11;

/// An error about a text or a number that is not a valid value, such as `5 parsecs` for a duration. The message says
/// what was expected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvalidValue(pub(crate) String);

impl fmt::Display for InvalidValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for InvalidValue {}

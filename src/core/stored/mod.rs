//! Converts what earlier releases have stored, when it is read.

#[cfg(all(feature = "plot", feature = "data"))]
pub(crate) mod bands;
pub(crate) mod faults;
pub(crate) mod kept;
#[cfg(all(feature = "plot", feature = "data"))]
pub(crate) mod latency;

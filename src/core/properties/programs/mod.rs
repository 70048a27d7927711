//! The properties that only real programs have.

#[doc(hidden)]
pub mod assertions;
#[doc(hidden)]
pub mod ending;

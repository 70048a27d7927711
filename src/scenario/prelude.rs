//! The imports that the preludes of all families of models share.

#[cfg(feature = "plot")]
#[doc(no_inline)]
pub use netsplit::plot::Measure;
#[doc(no_inline)]
pub use {
    crate::{Protocol, protocol, test::Scenario},
    netsplit::check::{Property, Script},
    netsplit::client::{KeyValueResponse, NoReply},
    netsplit::fault::Fault,
    netsplit::prelude::*,
    netsplit::process::Outcome,
    netsplit::{self},
};

/// Defines `scenario` for the models that a function returns.
#[doc(hidden)]
#[macro_export]
macro_rules! define_scenario {
    ($models:path) => {
        /// Begins a test of a model or a `protocol`, or of the model, the built-in scenario or the file with this name.
        #[track_caller]
        pub fn scenario(subject: impl $crate::test::Subject) -> $crate::test::Scenario {
            subject.into_test($models)
        }
    };
}

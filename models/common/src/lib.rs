//! Parts of netsplit's models that several families use.

#![warn(missing_debug_implementations, unreachable_pub)]

pub mod hashing;
pub mod key_value;
pub mod lease;
pub mod part;
pub mod transport;
pub mod words;

use netsplit::check::Property;
use std::time::Duration;

#[cfg(feature = "models")]
#[doc(no_inline)]
pub use netsplit_scenario::parameters;

/// Stands in for `netsplit_scenario::parameters!`, so that a part needs no TOML: declares only the struct and its defaults.
#[cfg(not(feature = "models"))]
#[macro_export]
macro_rules! parameters {
    (
        $(#[$attribute:meta])*
        pub struct $name:ident {
            $(
                $(#[doc = $help:literal])+
                $(#[zero = $zero:ident($words:literal)])?
                $field:ident: $type:ty = $default:expr,
            )+
        }
    ) => {
        $(#[$attribute])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct $name {
            $($(#[doc = $help])+ $(#[doc = concat!("(0: ", $words, ")")])? pub $field: $type,)+
        }

        impl Default for $name {
            fn default() -> Self {
                Self { $($field: $default,)+ }
            }
        }
    };
}

/// The largest number of nodes of a role.
pub const MOST_NODES: usize = 1_000_000;

/// The largest number of nodes that all know each other. Their lists take four bytes for each pair.
pub const MOST_MEMBERS: usize = 10_000;

/// Checks the number of nodes of a role.
///
/// # Errors
/// If the number is zero, or greater than `most`.
pub fn validate_count(role: &str, count: usize, most: usize) -> Result<(), String> {
    match (1..=most).contains(&count) {
        true => Ok(()),
        false => Err(format!("{role} is {count}: expected 1 to {most}")),
    }
}

/// Checks a time after which something happens.
///
/// # Errors
/// If it is zero.
pub fn validate_span(name: &str, span: Duration) -> Result<(), String> {
    match span.is_zero() {
        true => Err(format!("{name} is zero: expected a positive duration")),
        false => Ok(()),
    }
}

/// Returns how many of `count` nodes are a majority.
pub fn majority(count: usize) -> usize {
    count / 2 + 1
}

/// Returns what stands between a value and its term, epoch or version: `@`, or these words in a failure report.
pub fn at(words: &str) -> &str {
    if netsplit::simulation::prints_names() { words } else { "@" }
}

/// Returns the properties of a model. As in the command, its liveness needs no verdict, since parameters may turn it off.
pub fn with_optional_liveness(
    properties: impl IntoIterator<Item = Property<'static>>,
) -> Vec<Property<'static>> {
    make_optional(Vec::from_iter(properties))
}

/// Is not generic, so that it is compiled once.
fn make_optional(properties: Vec<Property<'static>>) -> Vec<Property<'static>> {
    let optional = |it: Property<'static>| if it.phase().is_some() { it.allow_inconclusive() } else { it };
    properties.into_iter().map(optional).collect()
}

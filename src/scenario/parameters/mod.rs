//! The parameters of models, with their defaults and help.

pub(crate) mod reading;

use crate::file::Node;
use crate::file::document::errors::{Error, Problem};
use netsplit::client::{Arrivals, ClientOptions, KeyValueOptions};
use netsplit::distribution::{Decimal, Distribution};
use netsplit::internal::viewer::Parameter;
use netsplit::simulation::time::{format_span, span};
use serde::{Serialize, de::DeserializeOwned};
use std::fmt;
use std::marker::PhantomData;
use std::time::Duration;

/// The parameters of a model, declared with [`parameters!`](crate::parameters!).
pub trait Parameters: Clone + Default + Send + Sync + 'static {
    /// Returns all parameters in the order of declaration.
    fn fields(&mut self) -> Vec<Field<'_>>;
}

/// The meaning of zero, for a parameter where it is no ordinary number. The words end its help.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Zero {
    /// Zero stands for infinity: `no limit`, `never`. Figures draw it last, with these words as its label.
    Unlimited(&'static str),
    /// Zero selects another behaviour: `a majority`. Figures draw it as a number.
    Special(&'static str),
}

/// One parameter.
pub struct Field<'p> {
    pub(crate) name: &'static str,
    /// An earlier name, which scenarios can still use.
    pub(crate) alias: Option<&'static str>,
    help: &'static str,
    zero: Option<Zero>,
    /// Zero in the syntax of its type.
    zero_text: &'static str,
    /// The meanings of zero for the keys inside a table.
    inner_zeros: &'static [(&'static str, Zero)],
    pub(crate) value: Box<dyn Value + 'p>,
}

impl fmt::Debug for Field<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Field").field("name", &self.name).finish_non_exhaustive()
    }
}

/// The value of a parameter, with its type erased.
pub(crate) trait Value {
    fn read(&mut self, value: &Node) -> Result<(), Error>;
    /// Returns `None` if TOML has no such value, as for an absent option.
    fn get(&self) -> Option<toml::Value>;
}

struct Plain<'p, T>(&'p mut T);

impl<T: Serialize + DeserializeOwned> Value for Plain<'_, T> {
    fn read(&mut self, value: &Node) -> Result<(), Error> {
        *self.0 = T::deserialize(value)?;
        Ok(())
    }
    fn get(&self) -> Option<toml::Value> {
        toml::Value::try_from(&*self.0).ok()
    }
}

struct Span<'p>(&'p mut Duration);

impl Value for Span<'_> {
    fn read(&mut self, value: &Node) -> Result<(), Error> {
        *self.0 = span::deserialize(value)?;
        Ok(())
    }
    fn get(&self) -> Option<toml::Value> {
        Some(format_span(*self.0).into())
    }
}

impl<'p> Field<'p> {
    /// Creates a parameter that scenarios read into `value`.
    pub fn new<T: Serialize + DeserializeOwned>(
        name: &'static str,
        help: &'static str,
        value: &'p mut T,
    ) -> Self {
        Field::erased(name, help, Box::new(Plain(value)))
    }

    /// Creates a parameter whose value is written with a unit of time, as in `"500ms"`.
    pub fn span(name: &'static str, help: &'static str, value: &'p mut Duration) -> Self {
        Field { zero_text: "0s", ..Field::erased(name, help, Box::new(Span(value))) }
    }

    fn erased(name: &'static str, help: &'static str, value: Box<dyn Value + 'p>) -> Self {
        Field { name, alias: None, help: help.trim(), zero: None, zero_text: "0", inner_zeros: &[], value }
    }

    /// Adds an earlier name, which scenarios can still use.
    #[must_use]
    pub fn alias(self, alias: &'static str) -> Self {
        Field { alias: Some(alias), ..self }
    }

    /// Declares what zero means.
    #[must_use]
    pub fn zero(self, zero: Zero) -> Self {
        Field { zero: Some(zero), ..self }
    }

    /// Returns what zero means for `key`, if that is this parameter or a key inside it.
    pub(crate) fn zero_of(&self, key: &str) -> Option<Zero> {
        if key == self.name {
            return self.zero;
        }

        let inner = key.strip_prefix(self.name)?.strip_prefix('.')?;
        let (_, zero) = self.inner_zeros.iter().find(|(name, _)| *name == inner)?;
        Some(*zero)
    }

    /// Describes the parameter with its current value.
    pub(crate) fn describe(self) -> Parameter {
        let name = self.name.to_string();
        let value = self.value.get().map(|value| value.to_string()).unwrap_or_default();
        let help = match self.zero {
            Some(Zero::Unlimited(words) | Zero::Special(words)) => {
                format!("{}; {}: {words}", self.help, self.zero_text)
            }
            None => self.help.to_string(),
        };
        Parameter { name, value, help, choices: self.choices() }
    }

    /// Returns the values that it can have, in the syntax of a scenario, if they have names. Changes its value.
    fn choices(mut self) -> Vec<String> {
        if self.try_value(true).is_ok() {
            return vec!["true".to_string(), "false".to_string()];
        }

        // The error for an unknown variant has the known ones. Some of them need more than a name.
        let Err(Problem::UnknownValue { known, .. }) = self.try_value("?") else { return Vec::new() };
        known.iter().filter(|name| self.try_value(**name).is_ok()).map(|name| format!("\"{name}\"")).collect()
    }

    fn try_value(&mut self, scalar: impl Into<toml::Value>) -> Result<(), Problem> {
        self.value.read(&Node::scalar(scalar.into())).map_err(|error| error.problem)
    }
}

/// `Of::<T>::field` is [`Field::new`], but compiled here for the usual types. Reading them would otherwise be
/// compiled, with optimization, in each crate of models.
#[derive(Debug)]
#[doc(hidden)]
pub struct Of<T>(PhantomData<T>);

/// The fallback of [`Of`] for other types: name resolution prefers inherent functions to those of traits.
#[doc(hidden)]
pub trait OtherType<T: Serialize + DeserializeOwned> {
    fn field<'p>(name: &'static str, help: &'static str, value: &'p mut T) -> Field<'p> {
        Field::new(name, help, value)
    }
}

impl<T: Serialize + DeserializeOwned> OtherType<T> for Of<T> {}

macro_rules! usual_types {
    ($($type:ty $({ $key:ident: $setting:expr })?),+) => {$(
        impl Of<$type> {
            #[inline(never)]
            pub fn field<'p>(name: &'static str, help: &'static str, value: &'p mut $type) -> Field<'p> {
                Field { $($key: $setting,)? ..Field::new(name, help, value) }
            }
        }
    )+};
}

const CLIENT_ZEROS: &[(&str, Zero)] = &[("operations", Zero::Unlimited("no limit"))];

usual_types! {
    bool, u32, u64, usize, Decimal, Arrivals, KeyValueOptions,
    Distribution { zero_text: "0s" },
    ClientOptions { inner_zeros: CLIENT_ZEROS },
    Option<ClientOptions> { inner_zeros: CLIENT_ZEROS }
}

/// Declares the parameters of a [`Model`](crate::model::Model) as a struct with defaults. The doc comments of
/// the fields are shown by `netsplit list MODEL`.
///
/// ```
/// use netsplit::prelude::*;
/// use std::time::Duration;
///
/// netsplit_scenario::parameters! {
///     /// The parameters of a lock.
///     pub struct Parameters {
///         /// number of workers that request the lock
///         workers: usize = 2,
///         /// duration of a lease
///         #[zero = Unlimited("no limit")]
///         lease: Duration = milliseconds(500),
///     }
/// }
/// assert_eq!(Parameters::default().workers, 2);
/// ```
///
/// In scenarios, a `Duration` has a unit (`"500ms"`). Other types must implement `Serialize` and `Deserialize`.
/// The optional attribute `zero` has a variant of [`Zero`].
#[macro_export]
macro_rules! parameters {
    (
        $(#[$attribute:meta])*
        $visibility:vis struct $name:ident {
            $(
                $(#[doc = $help:literal])+
                $(#[zero = $zero:ident($words:literal)])?
                $field:ident: $type:ident = $default:expr,
            )+
        }
    ) => {
        $(#[$attribute])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        $visibility struct $name {
            $($(#[doc = $help])+ $(#[doc = concat!("(0: ", $words, ")")])? pub $field: $type,)+
        }

        impl Default for $name {
            fn default() -> Self {
                $name { $($field: $default,)+ }
            }
        }

        impl $crate::parameters::Parameters for $name {
            // Compiled where the model is registered, which need not be an optimized crate.
            #[inline]
            fn fields(&mut self) -> Vec<$crate::parameters::Field<'_>> {
                vec![$(
                    $crate::parameters!(@$type stringify!($field), concat!($($help),+), &mut self.$field)
                        $(.zero($crate::parameters::Zero::$zero($words)))?,
                )+]
            }
        }
    };
    (@Duration $name:expr, $help:expr, $value:expr) => { $crate::parameters::Field::span($name, $help, $value) };
    (@$type:ident $name:expr, $help:expr, $value:expr) => {{
        use $crate::parameters::OtherType as _;
        $crate::parameters::Of::<$type>::field($name, $help, $value)
    }};
}

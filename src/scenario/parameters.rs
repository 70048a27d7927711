//! The parameters of models, with their defaults and help.

use crate::file::Node;
use crate::file::errors::{Error, Problem};
use netsplit::client::{Arrivals, ClientOptions, KeyValueOptions};
use netsplit::distribution::{Decimal, Distribution};
use netsplit::simulation::page::Parameter;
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

/// One parameter.
pub struct Field<'p> {
    pub(crate) name: &'static str,
    /// An earlier name, which scenarios can still use.
    pub(crate) alias: Option<&'static str>,
    help: &'static str,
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
    /// Returns the value in the syntax of a scenario.
    fn show(&self) -> String;
}

struct Plain<'p, T>(&'p mut T);

impl<T: Serialize + DeserializeOwned> Value for Plain<'_, T> {
    fn read(&mut self, value: &Node) -> Result<(), Error> {
        *self.0 = T::deserialize(value)?;
        Ok(())
    }
    fn show(&self) -> String {
        toml::Value::try_from(&*self.0).map(|value| value.to_string()).unwrap_or_default()
    }
}

struct Span<'p>(&'p mut Duration);

impl Value for Span<'_> {
    fn read(&mut self, value: &Node) -> Result<(), Error> {
        *self.0 = span::deserialize(value)?;
        Ok(())
    }
    fn show(&self) -> String {
        format!("\"{}\"", format_span(*self.0))
    }
}

impl<'p> Field<'p> {
    #[doc(hidden)]
    pub fn new<T: Serialize + DeserializeOwned>(
        name: &'static str,
        help: &'static str,
        value: &'p mut T,
    ) -> Self {
        Field { name, alias: None, help: help.trim(), value: Box::new(Plain(value)) }
    }

    #[doc(hidden)]
    pub fn span(name: &'static str, help: &'static str, value: &'p mut Duration) -> Self {
        Field { name, alias: None, help: help.trim(), value: Box::new(Span(value)) }
    }

    #[doc(hidden)]
    #[must_use]
    pub fn alias(self, alias: &'static str) -> Self {
        Field { alias: Some(alias), ..self }
    }

    /// Removes the fields that scenarios cannot set.
    #[doc(hidden)]
    pub fn with_keys(mut fields: Vec<Self>) -> Vec<Self> {
        fields.retain(|field| !field.name.is_empty());
        fields
    }

    /// Describes the parameter with its current value.
    #[doc(hidden)]
    pub fn describe(self) -> Parameter {
        let (name, value, help) = (self.name.to_string(), self.value.show(), self.help.to_string());
        Parameter { name, value, help, choices: self.choices() }
    }

    /// Returns the values that it can have, in the syntax of a scenario, if they have names. Changes its value.
    fn choices(mut self) -> Vec<String> {
        if self.read("true").is_ok() {
            return vec!["true".to_string(), "false".to_string()];
        }
        // The error for an unknown variant lists the known ones. Some of them need more than a name.
        let Err(Problem::UnknownValue { known, .. }) = self.read("\"?\"") else { return Vec::new() };
        known.iter().map(|name| format!("\"{name}\"")).filter(|name| self.read(name).is_ok()).collect()
    }

    fn read(&mut self, text: &str) -> Result<(), Problem> {
        let value = Node::parse_value(text).map_err(|error| Problem::Other(error.to_string()))?;
        self.value.read(&value).map_err(|error| error.problem)
    }
}

/// `Of::<T>::field` is [`Field::new`], but compiled here for the usual types. Reading them would otherwise be compiled, with
/// optimization, in each crate of models.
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
    ($($type:ty),+) => {$(
        impl Of<$type> {
            #[inline(never)]
            pub fn field<'p>(name: &'static str, help: &'static str, value: &'p mut $type) -> Field<'p> {
                Field::new(name, help, value)
            }
        }
    )+};
}

usual_types!(bool, u32, u64, usize, Decimal, Distribution, Arrivals, ClientOptions, KeyValueOptions);

/// Declares the parameters of a [`Model`](crate::model::Model) as a struct with defaults. The doc comments of the fields
/// are shown by `netsplit list MODEL`.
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
///         lease: Duration = milliseconds(500),
///     }
/// }
/// assert_eq!(Parameters::default().workers, 2);
/// ```
///
/// In scenarios, a `Duration` has a unit (`"500ms"`). Other types must implement `Serialize` and `Deserialize`.
#[macro_export]
macro_rules! parameters {
    (
        $(#[$attribute:meta])*
        $visibility:vis struct $name:ident {
            $($(#[doc = $help:literal])+ $field:ident $(as $key:literal)?: $type:ident = $default:expr,)+
        }
    ) => {
        $(#[$attribute])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        $visibility struct $name {
            $($(#[doc = $help])+ pub $field: $type,)+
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
                // `as` gives a field another key in scenarios, or none, so that it can replace a released one.
                $crate::parameters::Field::with_keys(vec![$($crate::parameters!(
                    @$type [$($key,)? stringify!($field)][0], concat!($($help),+), &mut self.$field
                ),)+])
            }
        }
    };
    (@Duration $name:expr, $help:expr, $value:expr) => { $crate::parameters::Field::span($name, $help, $value) };
    (@$type:ident $name:expr, $help:expr, $value:expr) => {{
        use $crate::parameters::OtherType as _;
        $crate::parameters::Of::<$type>::field($name, $help, $value)
    }};
}

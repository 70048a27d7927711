//! The keys of scenario files with their descriptions, for `netsplit list` and the reference in the manual.

use netsplit::simulation::time::span;
use serde::{Deserialize, Deserializer};
use std::collections::BTreeMap;
use std::time::Duration;

/// The name of a key, and its description.
pub(super) type Key = (&'static str, &'static str);

/// Declares a table of a scenario file. Each field is a key, and needs a doc comment for users.
macro_rules! section {
    (
        $(#[$attribute:meta])*
        $visibility:vis struct $name:ident {
            $($(#[doc = $help:literal])+ $(#[serde $serde:tt])? $access:vis $key:ident: $type:ty,)+
        }
    ) => {
        #[derive(serde::Deserialize)]
        #[serde(deny_unknown_fields, expecting = "a table of keys and values")]
        $(#[$attribute])*
        $visibility struct $name {
            $($(#[doc = $help])+ $(#[serde $serde])? $access $key: $type,)+
        }

        impl $name {
            $visibility const KEYS: &[super::keys::Key] =
                &[$((super::keys::name(stringify!($key)), concat!($($help),+).trim_ascii()),)+];
        }
    };
}
pub(super) use section;

/// Returns the key of a field: `for` is `r#for` in Rust.
pub(super) const fn name(field: &'static str) -> &'static str {
    if let [b'r', b'#', ..] = field.as_bytes() { field.split_at(2).1 } else { field }
}

/// Deserializes the duration of an optional key.
pub(super) fn some_span<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
    span::deserialize(deserializer).map(Some)
}

/// Deserializes a duration, or `"none"` as `Duration::MAX`.
pub(super) fn span_or_none<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
    let value = toml::Value::deserialize(deserializer)?;
    if value.as_str() == Some("none") {
        return Ok(Some(Duration::MAX));
    }
    some_span(value).map_err(|error| serde::de::Error::custom(format!("{}, or \"none\"", error.message())))
}

/// Deserializes a text, or a list of texts.
pub(super) fn one_or_more<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected text in quotes, or a list of such texts")]
    enum Texts {
        One(String),
        More(Vec<String>),
    }
    Ok(match Texts::deserialize(deserializer)? {
        Texts::One(text) => vec![text],
        Texts::More(texts) => texts,
    })
}

/// A text, which needs no quotes if it is a whole number, `true` or `false`. Fractions need them, since `1.10` would become `1.1`.
#[derive(Deserialize)]
#[serde(untagged, expecting = "expected text in quotes, a whole number, true or false")]
pub(super) enum Scalar {
    Text(String),
    Number(i64),
    Truth(bool),
}

impl Scalar {
    pub(super) fn text(&self) -> String {
        match self {
            Scalar::Text(text) => text.clone(),
            Scalar::Number(number) => number.to_string(),
            Scalar::Truth(truth) => truth.to_string(),
        }
    }
}

/// Deserializes texts by their names, such as environment variables.
pub(super) fn variables<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<BTreeMap<String, String>, D::Error> {
    let variables = BTreeMap::<String, Scalar>::deserialize(deserializer)?;
    Ok(variables.into_iter().map(|(name, value)| (name, value.text())).collect())
}

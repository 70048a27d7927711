//! Deserializes from the tree. Unlike that of the crate `toml`, this deserializer has typed errors.

use super::errors::{Error, Problem};
use super::node::{Entry, Layout, Node, Value};
use serde::de::value::StrDeserializer;
use serde::de::{self, DeserializeSeed, Deserializer, Error as _, IntoDeserializer, Visitor};
use serde_spanned::de::{SpannedDeserializer, is_spanned};
use std::{slice, vec};

/// Implements methods of `Deserializer` for integers, which a map can also have as keys.
macro_rules! integers {
    ($($method:ident)+) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            match self.as_str().map(str::parse) {
                Some(Ok(number)) if self.layout == Layout::Key => visitor.visit_i64(number),
                _ => self.deserialize_any(visitor),
            }
        }
    )+};
}

impl<'de> Deserializer<'de> for &Node {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let result = match &self.value {
            Value::Scalar(toml::Value::String(text)) => visitor.visit_str(text),
            Value::Scalar(toml::Value::Integer(number)) => visitor.visit_i64(*number),
            Value::Scalar(toml::Value::Float(number)) => visitor.visit_f64(*number),
            Value::Scalar(toml::Value::Boolean(truth)) => visitor.visit_bool(*truth),
            Value::Scalar(date) => visitor.visit_string(date.to_string()),
            Value::List(items) => visitor.visit_seq(Items(items.iter())),
            Value::Table(entries) => visitor.visit_map(Entries::new(entries)),
        };
        result.map_err(|error| error.within(self))
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_some(self)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        _: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        if is_spanned(name) {
            return visitor.visit_map(SpannedDeserializer::new(self, self.span.clone()));
        }
        self.deserialize_any(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        if let Some(name) = self.as_str() {
            return visitor.visit_enum(StrDeserializer::new(name));
        }
        match self.as_table() {
            Some([variant]) => visitor.visit_enum(variant),
            Some(_) => {
                let expected = "expected a table with exactly one key, which chooses the form of the value";
                Err(Problem::NotOneForm(expected.to_string()).into())
            }
            None => Err(Error::custom("expected a name in quotes, or a table with one key")),
        }
    }

    integers!(deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64);
    integers!(deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64);

    serde::forward_to_deserialize_any! {
        bool i128 u128 f32 f64 char str string bytes byte_buf unit unit_struct seq tuple tuple_struct map
        identifier ignored_any
    }
}

impl IntoDeserializer<'_, Error> for &Node {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

/// Deserializes a node, and gives its position to an error that has none.
fn located<'de, S: DeserializeSeed<'de>>(seed: S, node: &Node) -> Result<S::Value, Error> {
    seed.deserialize(node).map_err(|error| error.within(node))
}

struct Items<'n>(slice::Iter<'n, Node>);

impl<'de> de::SeqAccess<'de> for Items<'_> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        self.0.next().map(|item| located(seed, item)).transpose()
    }
}

struct Entries<'n> {
    rest: vec::IntoIter<&'n Entry>,
    value: Option<&'n Node>,
}

impl Entries<'_> {
    /// Sorts the entries by name, so that the result does not depend on the order of a file or of flags.
    fn new(entries: &[Entry]) -> Entries<'_> {
        let mut sorted = Vec::from_iter(entries);
        sorted.sort_by_key(|entry| entry.name());
        Entries { rest: sorted.into_iter(), value: None }
    }
}

impl<'de> de::MapAccess<'de> for Entries<'_> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        let Some(entry) = self.rest.next() else { return Ok(None) };
        self.value = Some(&entry.value);
        located(seed, &entry.key).map(Some)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        located(seed, self.value.take().expect("a value follows its key"))
    }
}

impl<'de, 'n> de::EnumAccess<'de> for &'n Entry {
    type Error = Error;
    type Variant = &'n Node;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, &'n Node), Error> {
        Ok((located(seed, &self.key)?, &self.value))
    }
}

impl<'de> de::VariantAccess<'de> for &Node {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        if self.as_scalar().is_none() && self.children().is_empty() {
            return Ok(());
        }
        let found = self.to_value().type_str();
        Err(Error::custom(format!("expected the name alone, without a value of the type {found}"))
            .within(self))
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        located(seed, self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        if self.as_list().is_none_or(|items| items.len() != length) {
            return Err(Error::custom(format!("expected a list of length {length}")).within(self));
        }
        self.deserialize_any(visitor)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let entries = self.as_table().unwrap_or_default();
        if let Some(entry) = entries.iter().find(|entry| !fields.contains(&entry.name())) {
            return Err(Error::unknown_field(entry.name(), fields).within(&entry.key));
        }
        self.deserialize_any(visitor)
    }
}

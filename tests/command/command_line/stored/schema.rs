//! Lists the keys and types that a `Deserialize` implementation asks for, including those that few files
//! have.

use serde::de::value::{Error, StrDeserializer};
use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, MapAccess, SeqAccess, VariantAccess, Visitor,
};
use std::collections::BTreeSet;

/// Each pass takes the next variant of every enum. So many passes reach all variants, also of nested enums.
const PASSES: usize = 60;

/// Adds a line for each field and each variant inside `T`, such as `Tally.seeds: u64`. Returns the type of
/// `T`.
pub fn trace<T: DeserializeOwned>(lines: &mut BTreeSet<String>) -> String {
    let mut tracer = Tracer { lines, pass: 0, key: "", written: String::new() };
    for pass in 0..PASSES {
        tracer.pass = pass;
        tracer.written.clear();
        if let Err(error) = T::deserialize(&mut tracer) {
            panic!("the key {} refuses the value of the tracer: {error}", tracer.key);
        }
    }
    tracer.written
}

/// Gives each type a value with one of everything.
struct Tracer<'l> {
    lines: &'l mut BTreeSet<String>,
    pass: usize,
    /// The latest field.
    key: &'static str,
    /// The type of the current field so far.
    written: String,
}

impl Tracer<'_> {
    fn enclosed<T>(&mut self, open: &str, close: &str, visit: impl FnOnce(&mut Self) -> T) -> T {
        self.written += open;
        let value = visit(self);
        self.written += close;
        value
    }

    /// Adds the line of a field or a variant.
    fn line<T>(&mut self, start: String, visit: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.written, start);
        let value = visit(self);
        self.lines.insert(std::mem::replace(&mut self.written, outer));
        value
    }
}

macro_rules! scalars {
    ($($method:ident: $name:literal => $visit:ident($value:expr),)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            self.written += $name;
            visitor.$visit($value)
        }
    )*};
}

impl<'de> Deserializer<'de> for &mut Tracer<'_> {
    type Error = Error;

    scalars! {
        deserialize_bool: "bool" => visit_bool(false),
        deserialize_u32: "u32" => visit_u32(0),
        deserialize_u64: "u64" => visit_u64(0),
    }

    // No key has these types. They would be traced as texts, which they refuse.
    serde::forward_to_deserialize_any! {
        i8 i16 i32 i64 u8 u16 f32 f64 char bytes byte_buf unit unit_struct tuple_struct identifier ignored_any
    }
    serde::forward_to_deserialize_any!(str string);

    /// Some texts are names, and some are lists of numbers. The released files pin their syntax.
    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.written += "String";
        visitor.visit_str(match self.key {
            "when" => "history",
            "kind" => "crash",
            "steps" | "counts" => "",
            _ => "0 0 0 0 0 0",
        })
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.enclosed("Option<", ">", |tracer| visitor.visit_some(tracer))
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.enclosed("[", "]", |tracer| visitor.visit_seq(Items { tracer, left: 1 }))
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, left: usize, visitor: V) -> Result<V::Value, Error> {
        self.enclosed("(", ")", |tracer| visitor.visit_seq(Items { tracer, left }))
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.enclosed("{", "}", |tracer| visitor.visit_map(Items { tracer, left: 2 }))
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        keys: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.written += name;
        visitor.visit_seq(Fields { tracer: self, name, keys })
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.written += name;
        let variant = variants[self.pass % variants.len()];
        self.line(format!("{name}::{variant}"), |tracer| visitor.visit_enum(Variant { tracer, variant }))
    }
}

/// The items of a list or a tuple, or the key and the value of a map.
struct Items<'t, 'l> {
    tracer: &'t mut Tracer<'l>,
    left: usize,
}

impl<'de> SeqAccess<'de> for Items<'_, '_> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        if self.left == 0 {
            return Ok(None);
        }
        self.left -= 1;
        let separator = if self.left > 0 { ", " } else { "" };
        self.tracer.enclosed("", separator, |tracer| seed.deserialize(tracer).map(Some))
    }
}

impl<'de> MapAccess<'de> for Items<'_, '_> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        self.next_element_seed(seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        Ok(self.next_element_seed(seed)?.expect("a key has a value"))
    }
}

struct Fields<'t, 'l> {
    tracer: &'t mut Tracer<'l>,
    name: &'static str,
    keys: &'static [&'static str],
}

impl<'de> SeqAccess<'de> for Fields<'_, '_> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        let Some(key) = self.keys.split_off_first() else { return Ok(None) };
        self.tracer.key = key;
        self.tracer.line(format!("{}.{key}: ", self.name), |tracer| seed.deserialize(tracer).map(Some))
    }
}

struct Variant<'t, 'l> {
    tracer: &'t mut Tracer<'l>,
    variant: &'static str,
}

impl<'de> EnumAccess<'de> for Variant<'_, '_> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), Error> {
        Ok((seed.deserialize(StrDeserializer::new(self.variant))?, self))
    }
}

impl<'de> VariantAccess<'de> for Variant<'_, '_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Ok(())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        self.tracer.enclosed("(", ")", |tracer| seed.deserialize(tracer))
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        self.tracer.deserialize_tuple(length, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        keys: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_seq(Fields { tracer: self.tracer, name: self.variant, keys })
    }
}

//! Reads `acks` by its names, and by Kafka's numbers.

use super::Acks;
use serde::de::{Deserialize, Deserializer, Error, IntoDeserializer, Unexpected, Visitor};
use std::fmt;

#[derive(serde::Deserialize)]
#[serde(remote = "Acks", rename_all = "snake_case")]
enum Named {
    None,
    Leader,
    All,
}

impl<'de> Deserialize<'de> for Acks {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Acks, D::Error> {
        match deserializer.is_human_readable() {
            true => deserializer.deserialize_any(NameOrNumber),
            false => Named::deserialize(deserializer),
        }
    }
}

struct NameOrNumber;

impl Visitor<'_> for NameOrNumber {
    type Value = Acks;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("\"none\" or 0, \"leader\" or 1, \"all\" or -1")
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<Acks, E> {
        match number {
            0 => Ok(Acks::None),
            1 => Ok(Acks::Leader),
            -1 => Ok(Acks::All),
            _ => Err(E::invalid_value(Unexpected::Signed(number), &self)),
        }
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Acks, E> {
        self.visit_i64(number.try_into().unwrap_or(i64::MAX))
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Acks, E> {
        text.parse()
            .map_or_else(|_| Named::deserialize(text.into_deserializer()), |number| self.visit_i64(number))
    }
}

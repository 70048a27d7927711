//! Serialization of distributions.

use super::{Decimal, Distribution, Measured, Mixture};
use crate::base::time::{format_span, parse_span, span};
use serde::de::{self, Deserialize, Deserializer, MapAccess, Visitor};
use serde::ser::{Serialize, SerializeMap, Serializer};
use std::fmt;
use std::time::Duration;

const KINDS: [&str; 6] = ["uniform", "exponential", "log_normal", "pareto", "mixture", "measured"];

#[derive(serde::Serialize, serde::Deserialize)]
struct Span(#[serde(with = "span")] Duration);

#[derive(serde::Serialize, serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct LogNormal {
    #[serde(with = "span")]
    median: Duration,
    sigma: Decimal,
}

#[derive(serde::Serialize, serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct Pareto {
    #[serde(with = "span")]
    minimum: Duration,
    alpha: Decimal,
}

#[derive(serde::Serialize, serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct Component {
    weight: Decimal,
    of: Distribution,
}

impl Serialize for Distribution {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let Distribution::Constant(span) = self {
            return serializer.serialize_str(&format_span(*span));
        }
        let mut map = serializer.serialize_map(Some(1))?;
        match self {
            Distribution::Constant(_) => {}
            Distribution::Uniform(low, high) => map.serialize_entry("uniform", &[Span(*low), Span(*high)])?,
            Distribution::Exponential(mean) => map.serialize_entry("exponential", &Span(*mean))?,
            &Distribution::LogNormal { median, sigma } => {
                map.serialize_entry("log_normal", &LogNormal { median, sigma })?;
            }
            &Distribution::Pareto { minimum, alpha } => {
                map.serialize_entry("pareto", &Pareto { minimum, alpha })?;
            }
            Distribution::Mixture(mixture) => {
                let component =
                    |(weight, of): &(Decimal, Distribution)| Component { weight: *weight, of: of.clone() };
                map.serialize_entry("mixture", &mixture.parts().iter().map(component).collect::<Vec<_>>())?;
            }
            Distribution::Measured(measured) => {
                let spans: Vec<Span> = measured.spans().iter().copied().map(Span).collect();
                map.serialize_entry("measured", &spans)?;
            }
        }
        map.end()
    }
}

impl<'de> Deserialize<'de> for Distribution {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(DistributionVisitor)
    }
}

fn uniform<E: de::Error>(low: Duration, high: Duration) -> Result<Distribution, E> {
    match low <= high {
        true => Ok(Distribution::Uniform(low, high)),
        false => Err(E::custom("uniform: expected the lower bound first")),
    }
}

struct DistributionVisitor;

impl<'de> Visitor<'de> for DistributionVisitor {
    type Value = Distribution;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            "a duration such as \"5ms\", { uniform = [\"1ms\", \"10ms\"] }, { exponential = \"5ms\" }, ",
        )?;
        f.write_str("or log_normal, pareto, mixture or measured")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Distribution, E> {
        let parse = |text| parse_span(text).map_err(E::custom);
        let Some((low, high)) = text.split_once("..") else { return parse(text).map(Distribution::Constant) };
        uniform(parse(low)?, parse(high)?)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Distribution, A::Error> {
        let Some(kind) = map.next_key::<String>()? else {
            return Err(de::Error::invalid_length(0, &self));
        };
        let distribution = match kind.as_str() {
            "uniform" => {
                let bounds = map.next_value::<Vec<Span>>()?;
                let [Span(low), Span(high)] = bounds[..] else {
                    let expected = "expected the lowest and the highest duration";
                    return Err(de::Error::custom(format!("uniform: {} bounds: {expected}", bounds.len())));
                };
                uniform(low, high)?
            }
            "exponential" => Distribution::Exponential(map.next_value::<Span>()?.0),
            "log_normal" => {
                let LogNormal { median, sigma } = map.next_value()?;
                Distribution::LogNormal { median, sigma }
            }
            "pareto" => {
                let Pareto { minimum, alpha } = map.next_value()?;
                if alpha == Decimal::default() {
                    return Err(de::Error::custom("pareto: alpha is 0: expected a positive number"));
                }
                Distribution::Pareto { minimum, alpha }
            }
            "mixture" => {
                let parts =
                    map.next_value::<Vec<Component>>()?.into_iter().map(|part| (part.weight, part.of));
                Distribution::Mixture(Mixture::new(parts.collect()).map_err(de::Error::custom)?)
            }
            "measured" => {
                let spans = map.next_value::<Vec<Span>>()?.into_iter().map(|Span(span)| span).collect();
                Distribution::Measured(Measured::new(spans).map_err(de::Error::custom)?)
            }
            other => return Err(de::Error::unknown_field(other, &KINDS)),
        };
        if let Some(second) = map.next_key::<String>()? {
            return Err(de::Error::custom(format!("`{kind}` and `{second}`: expected only one of them")));
        }
        Ok(distribution)
    }
}

//! The parameters that can set the load in place of the utilization. Zero is a value of each, so they are `"none"` unless they are set.

use netsplit::distribution::Decimal;
use netsplit::time::{format_span, parse_span};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const NONE: &str = "none";

/// The mean time between the jobs of one client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct ThinkTime(pub Option<Duration>);

impl TryFrom<String> for ThinkTime {
    type Error = String;

    fn try_from(text: String) -> Result<ThinkTime, String> {
        (text != NONE)
            .then(|| parse_span(&text))
            .transpose()
            .map(ThinkTime)
            .map_err(|error| error.to_string())
    }
}

impl From<ThinkTime> for String {
    fn from(ThinkTime(time): ThinkTime) -> String {
        time.map_or(NONE.to_string(), format_span)
    }
}

/// The jobs per second of all clients.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Written", into = "Written")]
pub struct Rate(pub Option<Decimal>);

#[derive(Serialize, Deserialize)]
#[serde(untagged, expecting = "expected jobs per second, such as 50")]
enum Written {
    Number(f64),
    Text(String),
}

impl TryFrom<Written> for Rate {
    type Error = String;

    fn try_from(written: Written) -> Result<Rate, String> {
        let number = match written {
            Written::Number(number) => number,
            Written::Text(text) if text == NONE => return Ok(Rate(None)),
            Written::Text(text) => {
                let number = text.trim_end_matches("/s").trim().parse();
                number.map_err(|_| format!("`{text}` is no rate: expected jobs per second, such as 50"))?
            }
        };
        Decimal::try_from(number).map(|rate| Rate(Some(rate))).map_err(|error| error.to_string())
    }
}

impl From<Rate> for Written {
    fn from(Rate(rate): Rate) -> Written {
        rate.map_or(Written::Text(NONE.to_string()), |rate| Written::Number(rate.into()))
    }
}

//! The parameters that can set the load in place of the utilization. Zero is a value of each, so they are `"none"` unless they are set.

use netsplit::simulation::time::{format_span, parse_span};
use serde::{Deserialize, Serialize};
use std::str::FromStr;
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

/// The jobs of all clients in any unit of time. It is parsed from a text such as `12/h`, `3/10min`, or `50` for a second.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Written", into = "Written")]
pub struct ArrivalRate(Option<String>);

impl ArrivalRate {
    pub(super) fn per_second(&self) -> Option<f64> {
        let text = self.0.as_ref()?.replace(" per ", "/");
        let (jobs, period) = text.split_once('/').unwrap_or((&text, "s"));
        let jobs: f64 = jobs.trim().parse().ok()?;

        let period = period.trim();
        let count = if period.starts_with(char::is_alphabetic) { "1" } else { "" };
        let period = parse_span(&format!("{count}{period}")).ok()?;
        Some(jobs / period.as_secs_f64())
    }
}

impl FromStr for ArrivalRate {
    type Err = String;

    fn from_str(text: &str) -> Result<ArrivalRate, String> {
        if text == NONE {
            return Ok(ArrivalRate(None));
        }
        let rate = ArrivalRate(Some(text.to_string()));
        match rate.per_second() {
            Some(_) => Ok(rate),
            None => Err(format!("`{text}` is no rate: expected jobs per unit of time, such as 50/s or 12/h")),
        }
    }
}

impl TryFrom<Written> for ArrivalRate {
    type Error = String;

    fn try_from(written: Written) -> Result<ArrivalRate, String> {
        match written {
            Written::Number(number) => number.to_string().parse(),
            Written::Text(text) => text.parse(),
        }
    }
}

impl From<ArrivalRate> for Written {
    fn from(ArrivalRate(text): ArrivalRate) -> Written {
        let text = text.unwrap_or(NONE.to_string());
        text.parse().map_or(Written::Text(text), Written::Number)
    }
}

#[derive(Serialize, Deserialize)]
#[serde(untagged, expecting = "expected jobs per unit of time, such as 50/s or 12/h")]
enum Written {
    Number(f64),
    Text(String),
}

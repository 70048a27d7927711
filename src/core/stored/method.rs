//! Converts how saved runs were measured.

use crate::measure::pooled::Method;
use serde::{Deserialize, Deserializer};

pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Method, D::Error> {
    let mut method = Method::deserialize(deserializer)?;
    // Up to engine 10, only this label said so.
    method.latency_includes_processing |= method.latency == "publish to confirmation of processing";
    Ok(method)
}

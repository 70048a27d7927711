//! The faults of DNS.

use crate::base::time::{format_span, parse_span};
use std::fmt;
use std::time::Duration;

/// A fault of the lookups of a node's names, by any real program. It outlasts crashes and restarts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "data", serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum DnsFault {
    /// The node has no records, like a stopped container. A name that it shares resolves to the other nodes.
    Missing,
    /// Each answer takes this much longer.
    Slow(#[cfg_attr(feature = "data", serde(with = "crate::base::time::span"))] Duration),
    /// Queries get no answer, so the resolver times out.
    Unanswered,
}

impl DnsFault {
    /// Parses the output of `Display`.
    pub(crate) fn parse(text: &str) -> Option<DnsFault> {
        match text.strip_prefix("slow +") {
            Some(by) => parse_span(by).ok().map(DnsFault::Slow),
            None => [DnsFault::Missing, DnsFault::Unanswered].into_iter().find(|it| it.to_string() == text),
        }
    }
}

impl fmt::Display for DnsFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DnsFault::Missing => f.write_str("missing"),
            DnsFault::Slow(by) => write!(f, "slow +{}", format_span(*by)),
            DnsFault::Unanswered => f.write_str("unanswered"),
        }
    }
}

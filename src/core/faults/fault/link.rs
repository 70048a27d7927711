//! The faults of links that hit a fraction of their messages.

use super::FaultKind;
use crate::network::Probability;
use std::fmt;

const MILLION: u32 = 1_000_000;

/// A fault that hits each message of a link with some probability, in parts per million.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum LinkFault {
    /// The message is lost.
    Loss(u32),
    /// The message arrives twice. The copy has its own delay.
    Duplication(u32),
}

impl LinkFault {
    pub(crate) const TOTAL_LOSS: LinkFault = LinkFault::Loss(MILLION);

    /// Returns a loss with a probability from 0 to 1.
    pub fn loss(probability: f64) -> LinkFault {
        LinkFault::Loss(parts_per_million(probability))
    }

    /// Returns a duplication with a probability from 0 to 1.
    pub fn duplication(probability: f64) -> LinkFault {
        LinkFault::Duplication(parts_per_million(probability))
    }

    pub(crate) fn kind(self) -> FaultKind {
        match self {
            LinkFault::Loss(_) => FaultKind::Loss,
            LinkFault::Duplication(_) => FaultKind::Duplication,
        }
    }

    pub(crate) fn probability(self) -> f64 {
        f64::from(self.parts()) / f64::from(MILLION)
    }

    pub(crate) fn percent(self) -> f64 {
        f64::from(self.parts()) / f64::from(MILLION / 100)
    }

    pub(super) fn is_valid(self) -> bool {
        self.parts() <= MILLION
    }

    /// Returns the probability that at least one of these faults hits a message.
    pub(crate) fn any_of(faults: impl Iterator<Item = LinkFault>) -> Probability {
        let spared: f64 = faults.map(|fault| 1.0 - fault.probability()).product();
        Probability::try_from(1.0 - spared).expect("faults in force are valid")
    }

    /// Reads a kind and a percentage, as in `loss 30%`.
    pub(crate) fn parse(text: &str) -> Option<LinkFault> {
        let (kind, percent) = text.strip_suffix('%')?.split_once(' ')?;
        let probability = percent.parse::<f64>().ok()? / 100.0;
        match kind {
            "loss" => Some(LinkFault::loss(probability)),
            "duplication" => Some(LinkFault::duplication(probability)),
            _ => None,
        }
    }

    fn parts(self) -> u32 {
        let (LinkFault::Loss(parts) | LinkFault::Duplication(parts)) = self;
        parts
    }
}

/// A number that is no probability gives an invalid fault.
fn parts_per_million(probability: f64) -> u32 {
    if probability >= 0.0 { (probability * f64::from(MILLION)).round() as u32 } else { u32::MAX }
}

impl fmt::Display for LinkFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}%", self.kind(), self.percent())
    }
}

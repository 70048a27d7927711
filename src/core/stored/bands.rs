//! Converts the bands of faults in saved runs, which had only labels up to engine 10.

use crate::base::time::Time;
use crate::observe::metrics::{Band, BandKind, BandTarget};
use serde::de::{Error, IntoDeserializer};
use serde::{Deserialize, Deserializer};

#[derive(Deserialize)]
#[serde(untagged)]
enum StoredBand {
    Current(Band),
    /// Up to engine 10.
    Labelled {
        from: Time,
        to: Option<Time>,
        label: String,
    },
}

pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Vec<Band>>, D::Error> {
    let stored = Option::<Vec<StoredBand>>::deserialize(deserializer)?;
    stored.map(|bands| bands.into_iter().map(convert_band).collect()).transpose()
}

fn convert_band<E: Error>(stored: StoredBand) -> Result<Band, E> {
    let (from, to, label) = match stored {
        StoredBand::Current(band) => return Ok(band),
        StoredBand::Labelled { from, to, label } => (from, to, label),
    };

    // The first word of such a label is the serialized name of its kind.
    let (word, details) = label.split_once(' ').unwrap_or((&label, ""));
    let kind = BandKind::deserialize(IntoDeserializer::<E>::into_deserializer(word))?;
    let target = match details {
        "" => BandTarget::Unspecified,
        _ if word == "partition" && details.contains(" | ") => BandTarget::Sides,
        _ if ["partition", "slow", "throttle", "loss", "duplication"].contains(&word) => BandTarget::Links,
        _ => BandTarget::Node,
    };
    Ok(Band { from, to, label, kind, target })
}

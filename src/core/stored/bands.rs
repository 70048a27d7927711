//! Converts the bands of faults in saved runs, which had only labels up to engine 10.

use crate::base::time::Time;
use crate::observe::metrics::{Band, BandKind, BandTarget};
use serde::de::{Error, IntoDeserializer};
use serde::{Deserialize, Deserializer};

#[derive(Deserialize)]
struct StoredBand {
    from: Time,
    to: Option<Time>,
    label: String,
    kind: Option<BandKind>,
    target: Option<BandTarget>,
}

pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Vec<Band>>, D::Error> {
    let stored = Option::<Vec<StoredBand>>::deserialize(deserializer)?;
    stored.map(|bands| bands.into_iter().map(convert_band).collect()).transpose()
}

fn convert_band<E: Error>(StoredBand { from, to, label, kind, target }: StoredBand) -> Result<Band, E> {
    if let Some((kind, target)) = kind.zip(target) {
        return Ok(Band { from, to, label, kind, target });
    }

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

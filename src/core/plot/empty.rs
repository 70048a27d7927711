//! Explains why a figure has no data.

/// The reason for which a figure has no data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Missing {
    Gauges,
    Counts,
    Reads,
    Partition,
    Recovery,
    Costs,
    Durations,
    Successes,
    Outcomes,
    /// The runs were saved without this measure.
    SavedMeasure,
}

impl Missing {
    /// Returns the text that the figure shows instead of data.
    pub(super) fn text(self) -> &'static str {
        match self {
            Missing::Gauges => "no node has a gauge",
            Missing::Counts => "no counts: the model has none",
            Missing::Reads => "no reads of keys and values",
            Missing::Partition => "no partition separates clients",
            Missing::Recovery => "no recovery from a fault",
            Missing::Costs => "no costs for single types of operation",
            Missing::Durations => "no such duration started in the measured time",
            Missing::Successes => "no operation succeeded",
            Missing::Outcomes => "no operations finished",
            Missing::SavedMeasure => "missing from runs that an earlier version saved",
        }
    }

    /// Returns what the figure needs.
    pub(super) fn needs(self) -> &'static str {
        match self {
            Missing::Gauges => "a model with gauges, such as the length of a queue",
            Missing::Counts => "a model that counts something at the end of a run",
            Missing::Reads => "clients that read keys and values",
            Missing::Partition => "the same partition in every run, with clients on both sides",
            Missing::Recovery => "a fault after the warm-up, and operations that succeed after it",
            Missing::Costs => "a scenario without figures.operations",
            Missing::Successes | Missing::Outcomes => "clients whose operations succeed within `duration`",
            Missing::Durations => "a duration that starts after the warm-up",
            Missing::SavedMeasure => "a new sweep",
        }
    }
}

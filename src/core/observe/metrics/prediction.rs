//! The values that theory gives for measures.

/// The value of a measure according to theory. Figures draw it beside the simulated one.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Prediction {
    /// The name of the [measure](crate::guide::measures), such as `mean`, `p99` or `gauge:queue length`.
    pub measure: String,
    /// The named duration or the type of operation that it is about. `None` for all operations.
    pub of: Option<String>,
    /// In seconds, per second, or as a fraction.
    pub value: f64,
}

impl Prediction {
    /// Creates a prediction about all operations.
    pub fn new(measure: impl Into<String>, value: f64) -> Prediction {
        Prediction { measure: measure.into(), of: None, value }
    }

    /// Lets it be about a named duration or a type of operation.
    #[must_use]
    pub fn of(self, name: impl Into<String>) -> Prediction {
        Prediction { of: Some(name.into()), ..self }
    }
}

//! The section `slider` of a scenario file: a figure in which the reader moves one key.

use super::keys::{one_or_more, section};
use toml::Spanned;

section! {
    /// The section `slider`.
    pub struct SliderEntry {
        /// The key and its 2 to 30 values, as for `--vary`: `"acceptors=1..7"`. Required.
        pub vary: Spanned<String>,
        /// The measure of the curve, or a list of measures with one unit. Default: `"mean"`, the mean latency.
        #[serde(default, deserialize_with = "one_or_more")]
        pub y: Vec<String>,
        /// A named duration to measure in place of the latency, such as `"time in doubt"`. Default for queues: `"processing"`.
        pub of: Option<String>,
        /// The label of the slider. Default: the key.
        pub x_label: Option<String>,
        /// The label of the vertical axis, without its unit. Default: the measure.
        pub y_label: Option<String>,
    }
}

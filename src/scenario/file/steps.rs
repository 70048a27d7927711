//! The sections `steps` of a scenario file: captions for the first events of its run.

use super::keys::section;
use std::collections::BTreeMap;
use toml::Spanned;

section! {
    /// An entry of `[[steps]]`.
    pub struct StepEntry {
        /// The event that ends the step, after any others to check, or their first words: `["broker receives Publish"]`.
        #[serde(default)]
        pub events: Vec<Spanned<String>>,
        /// The caption, shown after these events. Required.
        pub caption: String,
        /// The new states of nodes or roles, in words: `{ broker = "holds the message" }`.
        #[serde(default)]
        pub states: BTreeMap<Spanned<String>, String>,
        /// Asks the reader to predict the next step.
        #[serde(default)]
        pub question: String,
        /// The predictions to choose from.
        #[serde(default)]
        pub choices: Vec<String>,
    }
}

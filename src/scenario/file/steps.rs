//! The sections `steps` of a scenario file: captions for the first events of its run.

use super::Scenario;
use super::keys::section;
use anyhow::Result;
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
        /// The right one of the `choices`. With it, the page marks a prediction as right or wrong.
        pub answer: Option<Spanned<String>>,
    }
}

impl Scenario {
    pub(super) fn check_answers(&self) -> Result<()> {
        for StepEntry { answer, choices, .. } in &self.content.steps {
            if let Some(answer) = answer
                && !choices.contains(answer.get_ref())
            {
                let text = answer.get_ref();
                let problem = format!("the answer {text:?} is not one of the step's `choices`, {choices:?}");
                return Err(self.error(answer.span(), problem));
            }
        }
        Ok(())
    }
}

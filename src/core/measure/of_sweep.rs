//! The facts about their sweep that the command gives to [`Runs`]. They are not merged or stored.

use super::runs::Runs;
use super::theory::Theory;
use crate::base::variables::Variables;

/// The methods of [`Runs`] that only netsplit's crates need.
pub trait RunsOfSweep {
    /// Sets the variables that reference curves can use.
    #[must_use]
    fn with_variables(self, variables: Variables) -> Self;

    /// Sets what theory predicts.
    #[must_use]
    fn with_theory(self, theory: Theory) -> Self;

    /// Says that zero stands for infinity in a varied key, such as `no limit`.
    fn set_unlimited(&mut self, key: &str, words: &str);

    /// Says that these values of a varied key are names, which figures draw as typed.
    fn add_given_names(&mut self, names: &[String]);

    /// Returns whether all runs have kept their values over time.
    fn has_windows(&self) -> bool;

    /// Returns whether any operations were stored with another definition of availability.
    fn has_other_availability(&self) -> bool;
}

impl RunsOfSweep for Runs {
    fn with_variables(mut self, variables: Variables) -> Runs {
        self.shown.variables = variables;
        self
    }

    fn with_theory(mut self, theory: Theory) -> Runs {
        self.shown.theory = match &self.pooled.method.types {
            Some(types) => theory.of_types(types),
            None => theory,
        };
        self
    }

    fn set_unlimited(&mut self, key: &str, words: &str) {
        self.shown.unlimited.insert(key.to_string(), words.to_string());
    }

    fn add_given_names(&mut self, names: &[String]) {
        self.shown.given_names.extend_from_slice(names);
    }

    fn has_windows(&self) -> bool {
        self.window.is_some()
    }

    fn has_other_availability(&self) -> bool {
        self.operations > 0 && self.pooled.runs_by_deadline < self.pooled.runs
    }
}

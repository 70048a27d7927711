//! Named formulas, which can use each other. Scenarios define them, and reference curves use them.

pub use super::formula::{Amount, FormulaError};
use super::formula::{Real, evaluate};
use crate::base::sorted::Map;
use crate::base::time::parse_span;

/// The formula of each name.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Variables(pub(crate) Map<String, String>);

/// The values of [`Variables`].
#[derive(Clone, Debug, Default)]
pub struct Values {
    known: Map<String, Amount>,
    errors: Map<String, FormulaError>,
}

impl Variables {
    /// Defines a variable, or replaces its formula.
    pub fn define(&mut self, name: &str, formula: &str) {
        self.0.insert(name.to_string(), formula.to_string());
    }

    /// Evaluates all formulas.
    pub fn values(&self) -> Values {
        self.values_with(&[])
    }

    /// Like [`values`](Self::values), where some names have these values in place of their formulas.
    pub(crate) fn values_with(&self, given: &[(&str, Amount)]) -> Values {
        let known = given.iter().map(|(name, amount)| (name.to_string(), *amount)).collect();
        let mut values = Values { known, errors: Map::new() };

        // Each round evaluates the formulas whose names have got their values. A cycle makes no progress.
        loop {
            let before = values.known.len();
            values.errors.clear();
            for (name, formula) in &self.0 {
                if values.known.contains_key(name) {
                    continue;
                }
                let nanoseconds = parse_span(formula).map(|it| Real::whole(it.as_nanos() as i128));
                match nanoseconds.map(Amount::of_nanoseconds).or_else(|_| values.evaluate(formula)) {
                    Ok(amount) => _ = values.known.insert(name.clone(), amount),
                    Err(error) => _ = values.errors.insert(name.clone(), error),
                }
            }
            if values.known.len() == before {
                return values;
            }
        }
    }
}

impl Values {
    /// Returns the value of a formula of these variables.
    ///
    /// # Errors
    /// If the formula is invalid, or uses a name without a value.
    pub fn evaluate(&self, formula: &str) -> Result<Amount, FormulaError> {
        evaluate(formula, &|name| self.known.get(name).copied())
    }

    /// Returns a variable whose own formula is wrong, with the reason. Others may lack a value because of it.
    pub fn first_error(&self) -> Option<(&str, FormulaError)> {
        let mut chain = vec![self.errors.keys().next()?.as_str()];
        loop {
            let name = chain[chain.len() - 1];
            let next = match &self.errors[name] {
                FormulaError::Unknown(next) if self.errors.contains_key(next) => next.as_str(),
                error => return Some((name, error.clone())),
            };
            if let Some(start) = chain.iter().position(|earlier| *earlier == next) {
                let cycle = chain[start..].join(" → ");
                let error = FormulaError::Invalid(format!("the variables form a cycle: {cycle} → {next}"));
                return Some((next, error));
            }
            chain.push(next);
        }
    }
}

/// Returns the names in a formula, and perhaps other words.
pub fn names_in(formula: &str) -> impl Iterator<Item = &str> {
    formula.split(|c: char| !c.is_alphanumeric() && !"_.".contains(c)).filter(|word| !word.is_empty())
}

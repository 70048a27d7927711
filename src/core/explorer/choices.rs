//! The environment of handlers during a search: no time, and every random choice in turn.

use crate::base::caught::Limit;
use crate::base::distribution::Distribution;
use crate::base::fingerprint::fingerprint;
use crate::base::time::Time;
use crate::nodes::effect::Environment;
use crate::nodes::forecast::{Forecast, Numbers};
use std::time::Duration;

/// So many random outcomes of an event are tried even if the bound on states is lower.
pub(super) const FEW_OUTCOMES: usize = 10_000;

/// Part of the message if there are too many outcomes. This is no violation, but reaches the bound on states.
pub(super) const TOO_MANY: &str = "random outcomes under exhaustive search, which tries all of them";

/// Answers `choose` from a script, with zero after its end, and records the bounds.
pub(super) struct Choices {
    pub(super) script: Vec<u32>,
    bounds: Vec<u32>,
    /// The product of the bounds.
    outcomes: usize,
    /// The largest number of outcomes.
    most: usize,
}

impl Environment for Choices {
    fn now(&self) -> Option<Time> {
        None
    }
    fn choose(&mut self, bound: u32) -> u32 {
        self.bounds.push(bound);
        if self.script.len() < self.bounds.len() {
            self.script.push(0);
        }

        self.outcomes = self.outcomes.saturating_mul(bound as usize);
        if self.outcomes > self.most {
            Limit::Outcomes.reach(format_args!("an event has more than {} {TOO_MANY}", self.most));
            // The answers vary, so that a handler that samples until it succeeds comes to an end.
            return (fingerprint(&self.bounds.len()) % u128::from(bound)) as u32;
        }
        self.script[self.bounds.len() - 1]
    }
    fn chance(&mut self, _: u32, _: u32) -> bool {
        self.choose(2) == 1
    }
    fn sample(&mut self, distribution: &Distribution) -> Duration {
        distribution.mean()
    }
    fn client_number(&mut self, _: u64) -> Option<u64> {
        None
    }
    fn observed(&self) -> bool {
        false
    }
    fn forecast(&self, forecast: &mut Forecast) {
        let numbers = Numbers::Script(self.script[self.bounds.len()..].to_vec(), 0);
        *forecast = Forecast { numbers, is_search: true, ..Forecast::default() };
    }
}

impl Choices {
    pub(super) fn new(script: Vec<u32>, most: usize) -> Self {
        Choices { script, bounds: Vec::new(), outcomes: 1, most }
    }

    /// Returns the next script, counting up like an odometer, or none after the last.
    pub(super) fn next(mut self) -> Option<Vec<u32>> {
        while let Some(last) = self.script.pop() {
            if last + 1 < self.bounds[self.script.len()] {
                self.script.push(last + 1);
                return Some(self.script);
            }
        }
        None
    }
}

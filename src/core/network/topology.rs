//! Regions and the delays between them, from a matrix of round-trip times.

use crate::base::distribution::{Distribution, constant};
use std::fmt;
use std::time::Duration;

/// A set of regions with the round-trip times between them, and a jitter for each region.
#[derive(Clone, Debug, PartialEq)]
pub struct Topology {
    regions: Vec<String>,
    /// Half of the round-trip time, by sending and receiving region. `None` if it is not known.
    one_way: Vec<Vec<Option<Duration>>>,
    jitter: Vec<Distribution>,
}

/// An error in a topology.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopologyError {
    /// The line of the input, counted from one.
    pub line: usize,
    /// What was found and what was expected.
    pub problem: String,
}

impl fmt::Display for TopologyError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.problem)
    }
}

impl std::error::Error for TopologyError {}

impl Topology {
    /// `one_way` has the delays by sending and receiving region.
    pub(crate) fn without_jitter(regions: Vec<String>, one_way: Vec<Vec<Option<Duration>>>) -> Topology {
        let jitter = vec![constant(Duration::ZERO); regions.len()];
        Topology { regions, one_way, jitter }
    }

    /// Adds a sample of `jitter` to the delay of every message from `region`.
    ///
    /// # Panics
    /// Panics if there is no such region.
    #[track_caller]
    pub fn set_jitter(&mut self, region: &str, jitter: impl Into<Distribution>) {
        let index = self.find(region).unwrap_or_else(|| panic!("there is no region `{region}`"));
        self.jitter[index] = jitter.into();
    }

    /// Returns the names of the regions, in the order of the matrix.
    pub fn regions(&self) -> &[String] {
        &self.regions
    }

    /// Returns the round-trip time between two regions without jitter, or `None` if it is not known or if either region
    /// does not exist.
    pub fn round_trip(&self, a: &str, b: &str) -> Option<Duration> {
        let (a, b) = (self.find(a)?, self.find(b)?);
        Some(self.one_way[a][b]? + self.one_way[b][a]?)
    }

    /// Returns the pairs of regions whose round-trip time is not known. A run panics if it sends a message between them.
    pub fn unknown_pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        let name = |region: usize| self.regions[region].as_str();
        let pairs = (0..self.regions.len()).flat_map(|from| (0..from).map(move |to| (from, to)));
        pairs
            .filter(|&(from, to)| self.one_way[from][to].is_none())
            .map(move |(from, to)| (name(to), name(from)))
    }

    /// Returns the index of a region, by its name.
    pub fn find(&self, region: &str) -> Option<usize> {
        self.regions.iter().position(|known| known == region)
    }

    /// # Panics
    /// Panics if the time between the regions is not known.
    pub(crate) fn delay(&self, from: usize, to: usize, number: u64) -> Duration {
        let Some(one_way) = self.one_way[from][to] else {
            panic!("there is no round-trip time between {} and {}", self.regions[from], self.regions[to]);
        };
        one_way + self.jitter[from].sample(number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::milliseconds;

    #[test]
    fn a_delay_is_half_of_the_round_trip_time_plus_jitter() {
        let one_way = Some(Duration::from_micros(40_500));
        let regions = vec!["A".to_string(), "B".to_string()];
        let mut topology = Topology::without_jitter(regions, vec![vec![None, one_way], vec![one_way, None]]);
        assert_eq!(topology.round_trip("A", "B"), Some(milliseconds(81)));
        assert_eq!(topology.delay(0, 1, 0), Duration::from_micros(40_500));
        topology.set_jitter("A", milliseconds(2));
        assert_eq!(topology.delay(0, 1, 0), Duration::from_micros(42_500));
        assert_eq!(topology.delay(1, 0, 0), Duration::from_micros(40_500));
    }
}

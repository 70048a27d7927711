//! Regions and the delays between them, from a matrix of round-trip times or from a graph.

use crate::base::distribution::{Distribution, constant};
#[cfg(feature = "graph")]
use crate::base::time::nanoseconds_of;
#[cfg(feature = "graph")]
use petgraph::{Undirected, algo::dijkstra, graph::Graph};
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
    /// The line of the input, counted from one. Always 1 for a graph.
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

    /// Creates a topology from a graph of regions, where each edge has a round-trip time. Messages take the
    /// shortest path. (Feature `graph`.)
    ///
    /// # Errors
    /// Returns an error if the graph is not connected.
    #[cfg(feature = "graph")]
    pub fn from_graph(graph: &Graph<String, Duration, Undirected>) -> Result<Topology, TopologyError> {
        let mut one_way = Vec::new();
        for from in graph.node_indices() {
            let lengths = dijkstra(graph, from, None, |edge| nanoseconds_of(*edge.weight()));
            let to_each = graph.node_indices().map(|to| {
                let problem = || format!("there is no path from {} to {}", graph[from], graph[to]);
                let length = lengths.get(&to).ok_or_else(|| TopologyError { line: 1, problem: problem() })?;
                Ok(Some(Duration::from_nanos(length / 2)))
            });
            one_way.push(to_each.collect::<Result<_, TopologyError>>()?);
        }
        Ok(Topology::without_jitter(graph.node_weights().cloned().collect(), one_way))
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

    #[cfg(feature = "graph")]
    #[test]
    fn a_graph_gives_the_shortest_paths() {
        let mut graph = Graph::new_undirected();
        let nodes = ["A", "B", "C"].map(|name| graph.add_node(name.to_string()));
        graph.add_edge(nodes[0], nodes[1], milliseconds(10));
        graph.add_edge(nodes[1], nodes[2], milliseconds(20));
        let topology = Topology::from_graph(&graph).expect("a connected graph");
        assert_eq!(topology.round_trip("A", "C"), Some(milliseconds(30)));

        graph.add_node("D".to_string());
        let error = Topology::from_graph(&graph).expect_err("D is alone");
        assert!(error.problem.contains("from A to D"));
    }
}

//! The known dependencies of a history, and the writes whose order is open (Papadimitriou's *polygraph*).

use super::Isolation;
use super::edges::{Dependency, Edges};
use super::numbered::Numbered;
use super::versions::Versions;
use crate::nodes::process::Outcome;

/// Versions of a key that follow each other directly, because each writer has read the version before its own.
pub(super) struct Chain {
    pub key: u32,
    /// The writer of the first version.
    pub head: u32,
    /// The writer of the last version, and its readers.
    pub tail: u32,
    pub readers: Vec<u32>,
}

/// Returns the chains of the keys that have several, ordered by their heads. The history has no lost update and no cycle.
fn open_chains(numbered: &Numbered<'_>, versions: &Versions, level: Isolation) -> Vec<Chain> {
    let mut readers = vec![Vec::new(); versions.all.len()];
    let mut next = vec![None; versions.all.len()];
    let mut is_head = vec![true; versions.all.len()];
    let is_list = |key: u32| numbered.is_list[key as usize];
    for touch in &versions.touches {
        if versions.writer(numbered, touch.last) != Some(touch.transaction) {
            readers[touch.last as usize].push(touch.transaction);
        } else if touch.first != touch.last && touch.first != versions.initial[touch.key as usize] {
            next[touch.first as usize] = Some((touch.last, touch.transaction));
            is_head[touch.last as usize] = false;
        }
    }

    // A transaction of unknown outcome may as well have failed, unless one of its writes was read.
    let operations = numbered.history.operations();
    let mut has_committed: Vec<bool> = operations.iter().map(|it| it.outcome == Outcome::Ok).collect();
    for (write, version) in numbered.writes.iter().zip(&versions.of_writes) {
        let is_read =
            |version: usize| is_list(write.key) || next[version].is_some() || !readers[version].is_empty();
        has_committed[write.transaction as usize] |= version.is_some_and(|version| is_read(version as usize));
    }

    let mut chains = Vec::new();
    let mut per_key = vec![0_u32; numbered.is_list.len()];
    for (write, version) in numbered.writes.iter().zip(&versions.of_writes) {
        let (key, head) = (write.key, write.transaction);
        let mut chain = Chain { key, head, tail: head, readers: Vec::new() };
        match *version {
            _ if !write.is_final || !has_committed[head as usize] => continue,
            // Appends that nobody has read can have any serial order, but their snapshots must not overlap.
            None if level == Isolation::Snapshot => {}
            Some(mut version) if !is_list(key) && is_head[version as usize] => {
                while let Some(update) = next[version as usize] {
                    (version, chain.tail) = update;
                }
                chain.readers = std::mem::take(&mut readers[version as usize]);
            }
            _ => continue,
        }
        per_key[key as usize] += 1;
        chains.push(chain);
    }
    chains.retain(|chain| per_key[chain.key as usize] > 1);
    chains
}

/// A history keeps a level exactly if these nodes have a topological order in which the chains of a key do not overlap.
///
/// The nodes are those of [`Edges`], where a transaction stands for its commit. Under snapshot isolation, each transaction has a
/// second node, at which it takes its snapshot.
pub(super) struct Polygraph {
    pub level: Isolation,
    pub chains: Vec<Chain>,
    /// For each node, the first chain whose head is not an earlier node.
    first_chains: Vec<u32>,
    transactions: u32,
    /// The node of the first snapshot, or 0 if transactions read when they commit.
    snapshots: u32,
    pub nodes: u32,
}

impl Polygraph {
    pub(super) fn new(numbered: &Numbered<'_>, versions: &Versions, edges: &Edges, level: Isolation) -> Self {
        let chains = open_chains(numbered, versions, level);
        let snapshots = if level == Isolation::Snapshot { edges.nodes } else { 0 };
        let nodes = edges.nodes.max(snapshots + edges.transactions);

        let mut first_chains = Vec::new();
        for (number, chain) in (0..).zip(&chains) {
            first_chains.resize(chain.head as usize + 1, number);
        }
        first_chains.resize(nodes as usize + 1, chains.len() as u32);
        Polygraph { level, chains, first_chains, transactions: edges.transactions, snapshots, nodes }
    }

    fn snapshot(&self, node: u32) -> u32 {
        if node < self.transactions { self.snapshots + node } else { node }
    }

    /// Returns the chains that begin at a node.
    pub(super) fn chains_at(&self, node: u32) -> std::ops::Range<u32> {
        self.first_chains[node as usize]..self.first_chains[node as usize + 1]
    }

    /// Returns the arcs that hold under every order of the chains.
    pub(super) fn known_arcs(&self, edges: &Edges) -> impl Iterator<Item = (u32, u32)> {
        let dependencies = edges.all.iter().map(|edge| match edge.dependency {
            Dependency::Anti => (self.snapshot(edge.from), edge.to),
            _ => (edge.from, self.snapshot(edge.to)),
        });
        let commits = (0..self.transactions).map(|transaction| (self.snapshot(transaction), transaction));
        dependencies.chain(commits.filter(|(from, to)| from != to))
    }

    /// Returns the arcs that put one chain before another.
    pub(super) fn arcs_between(&self, earlier: u32, later: u32) -> impl Iterator<Item = (u32, u32)> {
        let (earlier, writer) = (&self.chains[earlier as usize], self.chains[later as usize].head);
        let anti = earlier.readers.iter().map(move |reader| (self.snapshot(*reader), writer));
        anti.chain([(earlier.tail, self.snapshot(writer))])
    }
}

//! Generates histories of transactions from a store of each isolation level. The benchmark and
//! `tests/library/transactions.rs` share this file.

use netsplit::checker::history::Datum;
use netsplit::checker::transactions::{Action, Isolation, Step, TransactionHistory};
use netsplit::process::Outcome;

/// A store and its workload.
#[derive(Clone, Copy, Debug)]
pub struct Store {
    pub level: Isolation,
    pub transactions: usize,
    pub clients: u64,
    pub keys: u64,
    /// So many of the keys are lists. The others are registers.
    pub lists: u64,
    /// The maximum number of steps in a transaction. Half of the steps are reads.
    pub steps: u64,
    /// Below strict serializability, a snapshot misses up to so many commits.
    pub lag: u64,
    /// The number of transactions in a hundred whose outcome is unknown.
    pub timeouts: u64,
}

/// A write with the number of its commit.
type Version = (u64, Datum);

struct Running {
    index: usize,
    steps: Vec<Step>,
    /// The number of steps that are done.
    done: usize,
    snapshot: u64,
    outcome: Option<Outcome>,
}

impl Store {
    /// Lets random clients take one step at a time, until all transactions have ended. `below` returns a random number.
    pub fn history(&self, below: &mut dyn FnMut(u64) -> u64) -> TransactionHistory {
        let mut history = TransactionHistory::new();
        let mut versions: Vec<Vec<Version>> = vec![Vec::new(); self.keys as usize];
        let mut clients: Vec<Option<Running>> = (0..self.clients).map(|_| None).collect();
        let mut commits = 0_u64;
        while history.len() < self.transactions || clients.iter().any(Option::is_some) {
            let client = below(self.clients);
            let Some(mut running) = clients[client as usize].take() else {
                if history.len() < self.transactions {
                    let steps = self.request(history.len() as u64, below);
                    let index = history.invoke(client, steps.clone(), None);
                    let lag =
                        if self.level == Isolation::StrictSerializable { 0 } else { below(self.lag + 1) };
                    let snapshot = commits.saturating_sub(lag);
                    clients[client as usize] =
                        Some(Running { index, steps, done: 0, snapshot, outcome: None });
                }
                continue;
            };

            if let Some(outcome) = running.outcome {
                let outcome = if below(100) < self.timeouts { Outcome::Unknown } else { outcome };
                history.respond(running.index, outcome, Some(running.steps), None);
                continue;
            }
            if running.done < running.steps.len() {
                self.execute(&mut running, &versions, &clients);
            } else if self.is_in_conflict(&running, &versions) && below(8) == 0 {
                running.outcome = Some(Outcome::Failed);
            } else {
                // Most conflicts are repaired by running the transaction again, alone.
                if self.is_in_conflict(&running, &versions) {
                    (running.done, running.snapshot) = (0, commits);
                    (0..running.steps.len()).for_each(|_| self.execute(&mut running, &versions, &[]));
                }
                commits += 1;
                for step in running.steps.iter().filter(|step| step.action != Action::Read) {
                    versions[key(step)].push((commits, step.value.clone()));
                }
                running.outcome = Some(Outcome::Ok);
            }
            clients[client as usize] = Some(running);
        }
        history
    }

    fn request(&self, number: u64, below: &mut dyn FnMut(u64) -> u64) -> Vec<Step> {
        let values = number * self.steps..=number * self.steps + below(self.steps);
        let step = |value: u64| match (below(self.keys), below(2)) {
            (key, 0) => Step::read(key, Datum::Nil),
            (key, _) if key < self.lists => Step::append(key, value),
            (key, _) => Step::write(key, value),
        };
        values.map(step).collect()
    }

    /// Executes the next step. Writes wait for the commit.
    fn execute(&self, running: &mut Running, versions: &[Vec<Version>], others: &[Option<Running>]) {
        if running.steps[running.done].action == Action::Read {
            running.steps[running.done].value = self.read(running, versions, others);
        }
        running.done += 1;
    }

    fn read(&self, running: &Running, versions: &[Vec<Version>], others: &[Option<Running>]) -> Datum {
        let step = &running.steps[running.done];
        let snapshot = if self.level < Isolation::Snapshot { u64::MAX } else { running.snapshot };
        let committed = versions[key(step)].iter().filter(|it| it.0 <= snapshot).map(|it| &it.1);

        // A dirty read by a writer, or of a list, could show writes in another order than that of their commits.
        let is_list = key(step) < self.lists as usize;
        let only_reads = running.steps.iter().all(|step| step.action == Action::Read);
        let reads_dirty = self.level == Isolation::ReadUncommitted && only_reads && !is_list;
        let is_dirty = |other: &&Running| reads_dirty && other.outcome.is_none();
        let visible = others.iter().flatten().filter(is_dirty).chain([running]);
        let pending = visible.flat_map(|it| &it.steps[..it.done]);
        let pending = pending.filter(|it| it.action != Action::Read && it.key == step.key);

        let mut values = committed.chain(pending.map(|it| &it.value)).cloned();
        match values.next_back() {
            Some(last) if is_list => Datum::List(values.chain([last]).collect()),
            last => last.unwrap_or_default(),
        }
    }

    fn is_in_conflict(&self, running: &Running, versions: &[Vec<Version>]) -> bool {
        let is_write = |step: &Step| step.action != Action::Read;
        let has_changed = |step: &&Step| versions[key(step)].last().is_some_and(|it| it.0 > running.snapshot);
        let mut changed = running.steps.iter().filter(has_changed);
        match self.level {
            Isolation::ReadUncommitted | Isolation::ReadCommitted => {
                changed.any(|step| step.action == Action::Append)
            }
            Isolation::Snapshot => changed.any(is_write),
            _ => running.steps.iter().any(is_write) && !changed.all(is_write),
        }
    }
}

fn key(step: &Step) -> usize {
    step.key.int().expect("keys are numbers") as usize
}

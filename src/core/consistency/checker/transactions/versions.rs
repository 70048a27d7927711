//! The versions of each key, which transactions read them, and the anomalies that show without a cycle.

use super::anomaly::Anomaly;
use super::numbered::Numbered;
use super::{Action, Isolation, Step};
use crate::consistency::history::Datum;
use crate::nodes::process::Outcome;

/// A version, which is a state of a key.
pub(super) struct Version {
    pub key: u32,
    /// The write that made it. `None` for the initial version, and for an element that nobody has appended.
    write: Option<u32>,
}

/// A version and a transaction that reads or overwrites it.
pub(super) type Use = (u32, u32);

/// The first and the last version of a register that a transaction has read or written.
#[derive(Clone, Copy)]
pub(super) struct Touch {
    pub key: u32,
    pub transaction: u32,
    pub first: u32,
    pub last: u32,
}

#[derive(Default)]
pub(super) struct Versions {
    pub all: Vec<Version>,
    /// For each key, its initial version. Those of a list follow, in their order.
    pub initial: Vec<u32>,
    /// For each key, the number of known elements of a list.
    pub lengths: Vec<u32>,
    /// For each key, the first element of a list that was not committed.
    flawed: Vec<Option<u32>>,
    /// For each write, its version, if it is known.
    pub of_writes: Vec<Option<u32>>,
    pub reads: Vec<Use>,
    /// Transactions that have read a version of a key before they wrote the key.
    pub updates: Vec<Use>,
    /// Each version of a register that a transaction has read before its last write to that register.
    pub overwritten: Vec<Use>,
    pub touches: Vec<Touch>,
    /// For each level, the first anomaly that it excludes, and weaker ones do not.
    pub found: [Option<Anomaly>; Isolation::ALL.len()],
}

/// What a transaction has done so far with a key.
#[derive(Clone, Default)]
struct Seen<'h> {
    transaction: Option<u32>,
    /// The value that it has read last.
    read: Option<&'h Datum>,
    /// What it has written since then.
    written: Vec<&'h Datum>,
    /// The version that it has read before its first write.
    external: Option<u32>,
    /// The versions of a register that it has read since its latest write.
    not_overwritten: Vec<u32>,
    latest: Option<u32>,
    has_written: bool,
}

impl Versions {
    pub(super) fn new(numbered: &Numbered<'_>) -> Versions {
        let mut versions = Versions {
            flawed: vec![None; numbered.is_list.len()],
            of_writes: vec![None; numbered.writes.len()],
            ..Versions::default()
        };
        let lists = longest_lists(numbered);
        for (key, list) in lists.iter().enumerate() {
            versions.add_key(numbered, key as u32, list);
        }
        for (index, write) in numbered.writes.iter().enumerate() {
            if !numbered.is_list[write.key as usize] {
                versions.of_writes[index] = Some(versions.all.len() as u32);
                versions.all.push(Version { key: write.key, write: Some(index as u32) });
            }
        }
        versions.judge_appends(numbered);
        versions.follow(numbered, &lists);
        versions.updates.sort_unstable();
        let same = versions.updates.windows(2).find(|pair| pair[0].0 == pair[1].0);
        if let Some(&[(version, one), (_, other)]) = same {
            let key = versions.all[version as usize].key;
            let [first, second] = [one, other].map(|each| numbered.describe_write(each, key, true));
            versions.report(Isolation::Snapshot, "lost update", vec![one, other], || {
                format!("T1 {first} and T2 {second}, and both had read the same value before")
            });
        }
        versions
    }

    fn report(
        &mut self,
        level: Isolation,
        name: &'static str,
        transactions: Vec<u32>,
        reason: impl FnOnce() -> String,
    ) {
        let found = &mut self.found[level as usize];
        found.get_or_insert_with(|| Anomaly { name: name.to_string(), reason: reason(), transactions });
    }

    /// Returns the transaction that wrote a version, unless it failed.
    pub(super) fn writer(&self, numbered: &Numbered<'_>, version: u32) -> Option<u32> {
        let write = self.all[version as usize].write?;
        let transaction = numbered.writes[write as usize].transaction;
        (numbered.outcome(transaction) != Outcome::Failed).then_some(transaction)
    }

    /// Adds the initial version of a key, and that of each element of a list.
    fn add_key<'h>(&mut self, numbered: &Numbered<'h>, key: u32, list: &'h [Datum]) {
        let initial = self.all.len() as u32;
        self.initial.push(initial);
        self.lengths.push(list.len() as u32);
        self.all.push(Version { key, write: None });
        let mut aborted = None;
        for element in list {
            let write = numbered.write_of(key, element);
            let version = self.all.len() as u32;
            self.all.push(Version { key, write });
            let Some(write) = write else {
                self.flawed[key as usize].get_or_insert(version);
                continue;
            };
            let writer = numbered.writes[write as usize].transaction;
            if self.of_writes[write as usize].replace(version).is_some() {
                self.report(Isolation::ReadUncommitted, "duplicate element", vec![writer], || {
                    format!("T1 {}, and it was read there twice", numbered.describe_write(writer, key, true))
                });
            }
            match (numbered.outcome(writer), aborted) {
                (Outcome::Failed, _) => {
                    self.flawed[key as usize].get_or_insert(version);
                    aborted = Some(writer);
                }
                (Outcome::Ok, Some(aborted)) => {
                    self.report(Isolation::ReadCommitted, "dirty update", vec![aborted, writer], || {
                        let [first, second] =
                            [aborted, writer].map(|each| numbered.describe_write(each, key, false));
                        format!("T2 {second}, after T1, which failed, had {first}")
                    });
                }
                _ => {}
            }
        }
    }

    /// Reports a list that does not have the elements of a transaction in its order.
    fn judge_appends(&mut self, numbered: &Numbered<'_>) {
        let mut latest: Vec<Option<(u32, Option<u32>)>> = vec![None; numbered.is_list.len()];
        for (index, write) in numbered.writes.iter().enumerate() {
            let (key, version) = (write.key as usize, self.of_writes[index]);
            let before = latest[key].replace((write.transaction, version));
            if numbered.is_list[key]
                && let (Some((transaction, before)), Some(version)) = (before, version)
                && transaction == write.transaction
                && before.is_none_or(|before| before > version)
                && numbered.outcome(transaction) != Outcome::Failed
            {
                self.report(Isolation::ReadUncommitted, "misplaced append", vec![transaction], || {
                    let first = numbered.describe_write(transaction, write.key, false);
                    let last = numbered.describe_write(transaction, write.key, true);
                    format!("T1 first {first} and later {last}, but the list has another order or a gap")
                });
            }
        }
    }

    /// Follows the steps of all transactions that took place.
    fn follow(&mut self, numbered: &Numbered<'_>, lists: &[&[Datum]]) {
        let mut seen: Vec<Seen<'_>> = vec![Seen::default(); lists.len()];
        let mut number = 0;
        for transaction in 0..numbered.history.len() as u32 {
            let (steps, first) = (numbered.steps(transaction), number);
            number += steps.len();
            if numbered.outcome(transaction) != Outcome::Ok {
                self.touch_unknown(numbered, transaction, first..number);
                continue;
            }
            for (step, at) in steps.iter().zip(first..) {
                let key = numbered.keys_of_steps[at];
                let seen = &mut seen[key as usize];
                if seen.transaction != Some(transaction) {
                    seen.begin(transaction);
                }
                if step.action == Action::Read {
                    self.read(numbered, lists[key as usize], seen, step, at as u32);
                    continue;
                }
                if let (Some(version), false) = (seen.external, seen.has_written) {
                    self.updates.push((version, transaction));
                }
                seen.has_written = true;
                seen.written.push(&step.value);
                if !numbered.is_list[key as usize] {
                    self.overwritten
                        .extend(seen.not_overwritten.drain(..).map(|version| (version, transaction)));
                    seen.latest =
                        numbered.write_of(key, &step.value).and_then(|write| self.of_writes[write as usize]);
                }
            }
            for at in first..number {
                let key = numbered.keys_of_steps[at];
                // Each key once.
                let Some(last) = seen[key as usize].latest.take() else { continue };
                if !numbered.is_list[key as usize] {
                    let first = seen[key as usize].external.unwrap_or(last);
                    self.touches.push(Touch { key, transaction, first, last });
                }
            }
        }
    }

    /// Adds the registers that a transaction of unknown outcome writes.
    fn touch_unknown(&mut self, numbered: &Numbered<'_>, transaction: u32, steps: std::ops::Range<usize>) {
        if numbered.outcome(transaction) == Outcome::Failed {
            return;
        }
        for (step, at) in numbered.steps(transaction).iter().zip(steps) {
            let key = numbered.keys_of_steps[at];
            if step.action == Action::Write
                && let Some(write) = numbered.write_of(key, &step.value)
                && numbered.writes[write as usize].is_final
                && let Some(version) = self.of_writes[write as usize]
            {
                self.touches.push(Touch { key, transaction, first: version, last: version });
            }
        }
    }

    fn read<'h>(
        &mut self,
        numbered: &Numbered<'h>,
        order: &'h [Datum],
        seen: &mut Seen<'h>,
        step: &'h Step,
        at: u32,
    ) {
        let (key, transaction) = (numbered.keys_of_steps[at as usize], seen.transaction.unwrap_or_default());
        let is_list = numbered.is_list[key as usize];
        if !seen.expects(&step.value, is_list) {
            self.report(Isolation::Snapshot, "internal inconsistency", vec![transaction], || {
                format!("T1 {}, which contradicts its own steps before", step.describe_past())
            });
        }
        seen.read = Some(&step.value);
        seen.written.clear();
        let initial = self.initial[key as usize];
        let version = if is_list {
            let Some(list) = elements(&step.value) else { return self.report_garbage(transaction, step) };
            if !order.starts_with(list) {
                self.report(Isolation::ReadCommitted, "incompatible order", vec![transaction], || {
                    let longest = Datum::List(order.into());
                    format!("T1 {}, but another transaction read {longest}", step.describe_past())
                });
                return;
            }
            Some(initial + list.len() as u32)
        } else if step.value == Datum::Nil {
            Some(initial)
        } else {
            numbered.write_of(key, &step.value).and_then(|write| self.of_writes[write as usize])
        };
        self.judge_read(numbered, version, transaction, step, at);
        let Some(version) = version else { return };
        if self.writer(numbered, version) != Some(transaction) {
            self.reads.push((version, transaction));
        }
        if !seen.has_written {
            seen.external.get_or_insert(version);
        }
        if !is_list {
            seen.not_overwritten.push(version);
        }
        seen.latest = Some(version);
    }

    /// Reports a read of something that was never committed. `version` is `None` if nobody wrote the value.
    fn judge_read(
        &mut self,
        numbered: &Numbered<'_>,
        version: Option<u32>,
        reader: u32,
        step: &Step,
        at: u32,
    ) {
        let key = numbered.keys_of_steps[at as usize] as usize;
        // A read of an element also reads those before it.
        let flawed = self.flawed[key].filter(|flawed| version.is_some_and(|version| *flawed <= version));
        let Some(version) = version.map(|version| flawed.unwrap_or(version)) else {
            return self.report_garbage(reader, step);
        };
        let write = self.all[version as usize].write.map(|write| numbered.writes[write as usize]);
        let (name, other, how) = match write {
            None if version == self.initial[key] => return,
            None => return self.report_garbage(reader, step),
            Some(write) if numbered.outcome(write.transaction) == Outcome::Failed => {
                ("aborted read (G1a)", write.transaction, "failed")
            }
            Some(write) if write.transaction == reader => {
                if write.step > at {
                    self.report(Isolation::ReadCommitted, "future read", vec![reader], || {
                        format!("T1 {} before it wrote that", step.describe_past())
                    });
                }
                return;
            }
            Some(write) if !write.is_final => {
                ("intermediate read (G1b)", write.transaction, "wrote the key again later")
            }
            Some(_) => return,
        };
        self.report(Isolation::ReadCommitted, name, vec![reader, other], || {
            let written = numbered.describe_write(other, key as u32, false);
            format!("T1 {}, but T2, which {written}, {how}", step.describe_past())
        });
    }

    fn report_garbage(&mut self, reader: u32, step: &Step) {
        self.report(Isolation::ReadCommitted, "garbage read", vec![reader], || {
            format!("T1 {}, which nobody wrote", step.describe_past())
        });
    }
}

impl Seen<'_> {
    /// Forgets the previous transaction, but keeps the allocations.
    fn begin(&mut self, transaction: u32) {
        self.transaction = Some(transaction);
        (self.read, self.external, self.latest) = (None, None, None);
        self.has_written = false;
        self.written.clear();
        self.not_overwritten.clear();
    }

    /// Returns whether a transaction can read `value` now, after its own steps.
    fn expects(&self, value: &Datum, is_list: bool) -> bool {
        if !is_list {
            return self.written.last().copied().or(self.read).is_none_or(|expected| expected == value);
        }
        let list = elements(value).unwrap_or_default();
        let Some(others) = list.len().checked_sub(self.written.len()) else { return false };
        let before = self.read.map(|read| elements(read).unwrap_or_default());
        list[others..].iter().eq(self.written.iter().copied())
            && before.is_none_or(|before| *before == list[..others])
    }
}

/// Returns the elements of a list. Nil is an empty one.
fn elements(value: &Datum) -> Option<&[Datum]> {
    if *value == Datum::Nil { Some(&[]) } else { value.list() }
}

/// Returns the longest list that was read of each key.
fn longest_lists<'h>(numbered: &Numbered<'h>) -> Vec<&'h [Datum]> {
    let mut longest: Vec<&[Datum]> = vec![&[]; numbered.is_list.len()];
    let mut keys = numbered.keys_of_steps.iter();
    for (transaction, operation) in (0..).zip(numbered.history.operations()) {
        for (step, key) in numbered.steps(transaction).iter().zip(&mut keys) {
            let longest = &mut longest[*key as usize];
            let is_read = step.action == Action::Read && operation.outcome == Outcome::Ok;
            if is_read
                && numbered.is_list[*key as usize]
                && let Some(list) = step.value.list().filter(|list| list.len() > longest.len())
            {
                *longest = list;
            }
        }
    }
    longest
}

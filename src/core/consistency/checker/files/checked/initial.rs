//! Finds the initial value from which a history is consistent, if the user has stated none.

use super::transactions::{read_transactions, read_with_nil_for};
use super::{CheckedFile, Consistency, read};
use crate::consistency::checker::specifications::{Counter, CounterOperation, CounterResponse};
use crate::consistency::checker::transactions::{self, Action, Isolation, Step};
use crate::consistency::checker::{Budget, Witness};
use crate::consistency::history::Datum;
use crate::consistency::history::recorded::{Kind, Recorded};
use crate::nodes::process::Outcome;
use std::collections::{BTreeMap, BTreeSet};

/// The max number of values that are tried. Each costs a check of the history.
const MAX_CANDIDATES: usize = 16;

/// The state before the first operation of a history. (Feature `files`.)
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Initial {
    /// The value of the only object, or of all keys.
    Common(Datum),
    /// The keys that do not begin with the default, each with its value.
    ByKey(BTreeMap<Datum, Datum>),
}

impl CheckedFile<'_> {
    /// Returns another initial state from which a violated history is consistent, unless [`initial`](Self::initial) is set.
    pub fn consistent_from(&self, witness: &Witness, budget: &Budget<'_>) -> Option<Initial> {
        if self.initial.is_some() {
            return None;
        }

        // The key of the witness is quick to check. The others can take much longer, and mostly need no check.
        let mut invocations = self.file.events().iter().filter(|event| event.kind == Kind::Invoke);
        let key = &invocations.nth(witness.impossible)?.key;
        if key.is_some() && self.consistency == Consistency::Linearizable {
            let events = self.file.events().iter().filter(|event| event.key == *key);
            let file = self.file.with_events(events.cloned().collect());
            CheckedFile { file: &file, ..self.clone() }.common_initial(budget)?;
        }

        if let Some(value) = self.common_initial(budget) {
            return Some(Initial::Common(value));
        }
        let by_key = match self.consistency {
            Consistency::Linearizable => self.initial_of_objects(budget),
            Consistency::Isolation(isolation) => self.initial_of_transactions(isolation, budget),
            _ => None,
        };
        by_key.map(Initial::ByKey)
    }

    fn holds(&self, budget: &Budget<'_>) -> bool {
        self.check(budget).is_ok_and(|verdict| verdict.holds() == Some(true))
    }

    fn common_initial(&self, budget: &Budget<'_>) -> Option<Datum> {
        let candidates = match self.specification {
            "register" | "cas-register" | "kv" => self.values_of_registers(),
            "counter" => self.values_of_counter()?,
            "transactions" => self.values_of_transactions()?,
            _ => return None,
        };

        let mut tried = BTreeSet::new();
        let mut distinct =
            candidates.into_iter().filter(|value| tried.insert(value.clone())).take(MAX_CANDIDATES);
        distinct.find(|value| CheckedFile { initial: Some(value.clone()), ..self.clone() }.holds(budget))
    }

    /// Only linearizability holds for a history whenever it holds for each key.
    fn initial_of_objects(&self, budget: &Budget<'_>) -> Option<BTreeMap<Datum, Datum>> {
        let mut by_key: BTreeMap<&Datum, Vec<Recorded>> = BTreeMap::new();
        for event in self.file.events() {
            by_key.entry(event.key.as_ref()?).or_default().push(event.clone());
        }

        let mut initial = BTreeMap::new();
        for (key, events) in by_key {
            let file = self.file.with_events(events);
            let of_key = CheckedFile { file: &file, ..self.clone() };
            if !of_key.holds(budget) {
                initial.insert(key.clone(), of_key.common_initial(budget)?);
            }
        }
        if initial.is_empty() { None } else { Some(initial) }
    }

    /// Tries the value of each register that is read but never written.
    fn initial_of_transactions(
        &self,
        isolation: Isolation,
        budget: &Budget<'_>,
    ) -> Option<BTreeMap<Datum, Datum>> {
        let history = read_transactions(self.file).ok()?;
        let invoked = history.operations().iter().flat_map(|it| &it.operation);
        if invoked.clone().any(|step| step.action == Action::Append) {
            return None;
        }
        let writes = invoked.filter(|step| step.action == Action::Write);
        let written = BTreeSet::from_iter(writes.map(|step| (&step.key, &step.value)));

        let answered = history.operations().iter().filter_map(|it| it.response.as_ref()).flatten();
        let mut initial = BTreeMap::new();
        let mut empty_keys = BTreeSet::new();
        for read in answered.filter(|step| step.action == Action::Read) {
            if read.value == Datum::Nil {
                empty_keys.insert(&read.key);
            } else if !written.contains(&(&read.key, &read.value)) {
                initial.insert(read.key.clone(), read.value.clone());
            }
        }
        // A read of nil shows the default.
        if initial.is_empty() || initial.keys().any(|key| empty_keys.contains(key)) {
            return None;
        }

        let is_initial = |step: &Step| initial.get(&step.key) == Some(&step.value);
        let history = read_with_nil_for(&is_initial, self.file).ok()?;
        let verdict = transactions::check_within(&history, isolation, budget).ok()?;
        if verdict.holds() == Some(true) { Some(initial) } else { None }
    }

    /// Returns the values that reads and comparisons have seen, if they may have come before all writes.
    fn values_of_registers(&self) -> Vec<Datum> {
        // A read of nil shows the default. A check with another initial value would ignore it, and miss a lost write.
        let events = self.file.events();
        if events.iter().any(|event| is_read(event) && event.value == Datum::Nil) && !self.writes(&Datum::Nil)
        {
            return Vec::new();
        }

        let mut values = Vec::new();
        let mut known_keys = BTreeSet::new();
        let mut early_processes = BTreeSet::new();
        for event in events {
            if event.kind == Kind::Invoke {
                if !known_keys.contains(&event.key) {
                    early_processes.insert(event.process);
                    values.extend(compared_value(event));
                }
                continue;
            }

            if early_processes.remove(&event.process) && is_read(event) {
                values.push(self.without_appended(event));
            }
            // In real time, later operations see the value that this one has read or written, or a newer one.
            if self.consistency == Consistency::Linearizable && event.kind == Kind::Ok && event.f != "append"
            {
                known_keys.insert(&event.key);
            }
        }
        values
    }

    /// Removes all appended texts from the end of a read. So an append that took effect twice stays a violation.
    fn without_appended(&self, read: &Recorded) -> Datum {
        let Datum::Text(text) = &read.value else { return read.value.clone() };
        let appends = self.file.events().iter().filter(|event| event.f == "append" && event.key == read.key);
        let appended = appends.filter_map(|event| event.value.name()).filter(|text| !text.is_empty());

        let mut rest = &**text;
        while let Some(shorter) = appended.clone().find_map(|suffix| rest.strip_suffix(suffix)) {
            rest = shorter;
        }
        Datum::from(rest)
    }

    /// Returns the first read, less the additions that may have come before it.
    fn values_of_counter(&self) -> Option<Vec<Datum>> {
        let (_, history) = read(Counter::default(), self.file, self.fail).ok()?;
        let (first, value) = history.operations().iter().find_map(|operation| match operation.response {
            Some(CounterResponse::Value(value)) => Some((operation, value)),
            _ => None,
        })?;

        let mut values = BTreeSet::from([value]);
        for other in history.operations().iter().filter(|other| Some(other.invoked) < first.responded) {
            let CounterOperation::Add(amount) = other.operation.operation else { continue };
            if other.outcome == Outcome::Failed || other.operation.key != first.operation.key {
                continue;
            }
            let before =
                Vec::from_iter(values.iter().take(MAX_CANDIDATES).map(|value| value - i128::from(amount)));
            if other.outcome == Outcome::Ok && other.responded < Some(first.invoked) {
                values.clear();
            }
            values.extend(before);
        }

        // Unless the read itself is negative, a negative start would only hide lost additions.
        values.retain(|initial| *initial >= value.min(0));
        Some(values.into_iter().map(Datum::Int).collect())
    }

    /// Returns the first value that was read from each register.
    fn values_of_transactions(&self) -> Option<Vec<Datum>> {
        let history = read_transactions(self.file).ok()?;
        let steps = history.operations().iter().filter_map(|it| it.response.as_ref()).flatten();
        let reads = steps.filter(|step| step.action == Action::Read);

        // Weaker levels take a read of nil for one of the initial value.
        let is_strict = self.consistency == Consistency::Isolation(Isolation::StrictSerializable);
        if !is_strict && reads.clone().any(|read| read.value == Datum::Nil) {
            return None;
        }
        let mut keys = BTreeSet::new();
        Some(reads.filter(|read| keys.insert(&read.key)).map(|read| read.value.clone()).collect())
    }
}

fn is_read(event: &Recorded) -> bool {
    event.kind == Kind::Ok && ["read", "get"].contains(&&*event.f)
}

/// Returns the value that a compare-and-set expects.
fn compared_value(event: &Recorded) -> Option<Datum> {
    if event.f != "cas" {
        return None;
    }
    event.value.list()?.first().cloned()
}

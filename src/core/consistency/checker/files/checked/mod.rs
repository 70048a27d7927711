//! Checks a recorded history for a specification and a consistency model given by name.

mod balances;
mod drain;
mod final_reads;
mod initial;
mod proposals;
mod registers;
mod transactions;

pub use initial::Initial;
pub use proposals::proposals;

use super::{Fail, KeyedHistory, Recordable, calls, meaning, read};
use crate::consistency::checker::sessions::{self, Access, Guarantee};
use crate::consistency::checker::specification::has_observation;
use crate::consistency::checker::specifications::*;
use crate::consistency::checker::transactions::{Isolation, has_read};
use crate::consistency::checker::{Budget, Verdict, linearizable, sequentially_consistent};
use crate::consistency::history::Datum;
use crate::consistency::history::recorded::{HistoryError, Kind, RecordedHistory};
use drain::without_drains;
use transactions::read_transactions;

/// The names of all specifications. (Feature `files`.)
pub const SPECIFICATIONS: &[&str] = &[
    "register",
    "cas-register",
    "kv",
    "counter",
    "set",
    "queue",
    "unordered-queue",
    "priority-queue",
    "stack",
    "mutex",
    "bank",
    "log",
    "transactions",
];

/// A consistency model. (Feature `files`.)
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Consistency {
    /// See [`linearizable`].
    #[default]
    Linearizable,
    /// See [`sequentially_consistent`].
    Sequential,
    /// See [`sessions`].
    Session(Guarantee),
    /// See [`transactions`](crate::checker::transactions).
    Isolation(Isolation),
}

impl Consistency {
    /// All consistency models.
    pub const ALL: [Consistency; 11] = [
        Consistency::Linearizable,
        Consistency::Sequential,
        Consistency::Session(Guarantee::ReadYourWrites),
        Consistency::Session(Guarantee::MonotonicReads),
        Consistency::Session(Guarantee::MonotonicWrites),
        Consistency::Session(Guarantee::WritesFollowReads),
        Consistency::Isolation(Isolation::ReadUncommitted),
        Consistency::Isolation(Isolation::ReadCommitted),
        Consistency::Isolation(Isolation::Snapshot),
        Consistency::Isolation(Isolation::Serializable),
        Consistency::Isolation(Isolation::StrictSerializable),
    ];

    /// Returns the strongest model that applies to a specification: linearizability, or strict serializability for
    /// transactions.
    pub fn strongest(specification: &str) -> Consistency {
        match specification {
            "transactions" => Consistency::Isolation(Isolation::StrictSerializable),
            _ => Consistency::Linearizable,
        }
    }

    /// Returns the [strongest](Self::strongest) model, or serializability for transactions in a file that
    /// [has responses only](RecordedHistory::has_responses_only), as in Elle.
    pub fn strongest_for(specification: &str, file: &RecordedHistory) -> Consistency {
        match Consistency::strongest(specification) {
            Consistency::Isolation(_) if file.has_responses_only() => {
                Consistency::Isolation(Isolation::Serializable)
            }
            strongest => strongest,
        }
    }

    /// Returns the name: `linearizable`.
    pub fn name(self) -> &'static str {
        match self {
            Consistency::Linearizable => "linearizable",
            Consistency::Sequential => "sequential",
            Consistency::Session(guarantee) => guarantee.name(),
            Consistency::Isolation(isolation) => isolation.name(),
        }
    }
}

/// A recorded history with everything that is needed to check it. (Feature `files`.)
#[derive(Clone, Debug)]
pub struct CheckedFile<'a> {
    /// The recorded history.
    pub file: &'a RecordedHistory,
    /// The specification, one of [`SPECIFICATIONS`].
    pub specification: &'a str,
    /// The consistency model.
    pub consistency: Consistency,
    /// The initial value. The default depends on the specification: nil, `""`, 0, or the balances that explain the first
    /// read.
    pub initial: Option<Datum>,
    /// The meaning of `:fail`.
    pub fail: Fail,
}

/// The reason why a file cannot be checked. (Feature `files`.)
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CannotCheck {
    /// The file contains something that the specification does not have.
    File(HistoryError),
    /// The other fields of [`CheckedFile`] do not fit together. Contains what was expected.
    Asked(String),
}

impl From<HistoryError> for CannotCheck {
    fn from(error: HistoryError) -> Self {
        CannotCheck::File(error)
    }
}

impl CheckedFile<'_> {
    /// Checks the history.
    ///
    /// # Errors
    /// Returns an error if there is no such specification, if it does not support the initial value or the consistency
    /// model, or if the file has an operation that is not part of it.
    pub fn check(&self, budget: &Budget<'_>) -> Result<Verdict, CannotCheck> {
        self.require_invocations()?;
        if let Some(initial @ Datum::Map(_)) = &self.initial
            && self.specification != "bank"
            && !self.file.events().iter().any(|event| has_map(&event.value))
        {
            return Err(CannotCheck::Asked(format!(
                "the initial value {initial} is a map, but the values in the history are not: expected one value for all keys. \
                 To give each key its own, record writes of them first"
            )));
        }
        match self.specification {
            "register" | "cas-register" => self.check_register(budget),
            "kv" => self.check_kv(budget),
            "counter" => {
                let initial = self.initial.as_ref().unwrap_or(&Datum::Int(0));
                let initial = meaning::integer(initial, "the initial value").map_err(CannotCheck::Asked)?;
                self.check_object(Counter { initial }, budget)
            }
            "bank" => self.check_bank(budget),
            "transactions" => self.check_transactions(budget),
            name if self.initial.is_some() && SPECIFICATIONS.contains(&name) => Err(CannotCheck::Asked(
                format!("the initial value of the specification {name} cannot be changed"),
            )),
            "set" => self.check_object(Set::default(), budget),
            "queue" | "unordered-queue" => {
                let is_ordered = self.specification == "queue";
                let file = without_drains(self.file, is_ordered)?;
                let checked = CheckedFile { file: file.as_ref().unwrap_or(self.file), ..self.clone() };
                if is_ordered {
                    checked.check_object(Queue::default(), budget)
                } else {
                    checked.check_object(UnorderedQueue::default(), budget)
                }
            }
            "priority-queue" => self.check_object(PriorityQueue::default(), budget),
            "stack" => self.check_object(Stack::default(), budget),
            "mutex" => self.check_object(Mutex, budget),
            "log" => self.check_object(Log::default(), budget),
            other => {
                let names = SPECIFICATIONS.join(", ");
                Err(CannotCheck::Asked(format!("unknown specification `{other}`: expected one of {names}")))
            }
        }
    }

    /// Returns whether the history has a response that [observes](crate::checker::Specification::observes) the
    /// state. Without one, a [check](Self::check) holds although it has compared nothing.
    pub fn has_observation(&self) -> bool {
        let observes = match self.specification {
            "register" | "cas-register" => self.observes(Register::<Datum>::default()),
            "kv" => self.observes(Cell { initial: Datum::Nil }),
            "counter" => self.observes(Counter::default()),
            "set" => self.observes(Set::default()),
            "queue" | "unordered-queue" => self.observes(Queue::default()),
            "priority-queue" => self.observes(PriorityQueue::default()),
            "stack" => self.observes(Stack::default()),
            "mutex" => self.observes(Mutex),
            "log" => self.observes(Log::default()),
            "transactions" => read_transactions(self.file).ok().map(|history| has_read(&history)),
            _ => None,
        };
        // Each response of a bank depends on its state, and so does a `drain`, which no specification reads by itself.
        observes.unwrap_or_else(|| self.file.events().iter().any(|event| event.kind == Kind::Ok))
    }

    fn observes<S: Recordable>(&self, object: S) -> Option<bool> {
        let (specification, history) = read(object, self.file, self.fail).ok()?;
        Some(has_observation(&specification, &history))
    }

    /// Fails if the model orders operations in real time, and the file does not say when they begin.
    fn require_invocations(&self) -> Result<(), HistoryError> {
        let weaker = match self.consistency {
            Consistency::Linearizable => "sequential",
            Consistency::Isolation(Isolation::StrictSerializable) => "serializable",
            _ => return Ok(()),
        };
        if self.file.has_responses_only()
            && let Some(event) = self.file.events().first()
        {
            let model = self.consistency.name();
            let what =
                format!("the file has responses but no invocations: {model} needs both; {weaker} does not");
            return Err(HistoryError { line: event.line, what });
        }
        Ok(())
    }

    fn check_kv(&self, budget: &Budget<'_>) -> Result<Verdict, CannotCheck> {
        let initial = self.initial.clone().unwrap_or_else(|| Datum::from(""));
        let access = |operation: &CellOperation| match operation {
            CellOperation::Put(value) => Access::Write(value.clone()),
            CellOperation::Get => Access::Read,
            CellOperation::Append(_) => Access::Other,
        };
        let value = |response: &CellResponse| match response {
            CellResponse::Value(value) => Some(value.clone()),
            CellResponse::Done => None,
        };
        self.check_versions(budget, Cell { initial: initial.clone() }, &initial, access, value)
    }

    /// Checks an object with reads and writes, which also has session guarantees.
    fn check_versions<S: Recordable>(
        &self,
        budget: &Budget<'_>,
        object: S,
        initial: &Datum,
        access: impl Fn(&S::Operation) -> Access<Datum>,
        value: impl Fn(&S::Response) -> Option<Datum>,
    ) -> Result<Verdict, CannotCheck> {
        let Consistency::Session(guarantee) = self.consistency else {
            return self.check_object(object, budget);
        };
        let (specification, history) = read(object, self.file, self.fail)?;
        let access = |on: &OnKey<S::Operation>| (on.key.clone(), access(&on.operation));
        sessions::check(&specification, &history, guarantee, initial, access, value)
            .map_err(CannotCheck::Asked)
    }

    fn check_object<S: Recordable>(&self, object: S, budget: &Budget<'_>) -> Result<Verdict, CannotCheck> {
        let (specification, history) = read(object, self.file, self.fail)?;
        let supported = match self.consistency {
            Consistency::Linearizable => return Ok(linearizable(&specification, &history, budget)),
            Consistency::Sequential => return Ok(sequentially_consistent(&specification, &history, budget)),
            Consistency::Session(_) => "register, cas-register and kv",
            Consistency::Isolation(_) => "transactions",
        };
        let model = self.consistency.name();
        Err(CannotCheck::Asked(format!("{model} applies to {supported}, not to {}", self.specification)))
    }
}

fn has_map(value: &Datum) -> bool {
    matches!(value, Datum::Map(_)) || value.list().is_some_and(|items| items.iter().any(has_map))
}

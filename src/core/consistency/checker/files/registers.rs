//! Registers, and what reads of nil mean.

use super::calls;
use super::names::{CannotCheck, CheckedFile};
use super::transactions::read_transactions;
use crate::consistency::checker::sessions::Access;
use crate::consistency::checker::specifications::{Register, RegisterOperation, RegisterResponse};
use crate::consistency::checker::transactions::{Action, Step};
use crate::consistency::checker::{Budget, Verdict, Witness};
use crate::consistency::history::Datum;
use crate::consistency::history::recorded::{HistoryError, Kind, Recorded, RecordedHistory};

impl CheckedFile<'_> {
    pub(super) fn check_register(&self, budget: &Budget<'_>) -> Result<Verdict, CannotCheck> {
        let cas = self.file.events().iter().find(|event| event.f == "cas");
        if let ("register", Some(event)) = (self.specification, cas) {
            let what = "unknown operation :cas: expected :read or :write (or the specification cas-register)";
            return Err(HistoryError { line: event.line, what: what.to_string() }.into());
        }
        let file = self.without_impossible_nils();
        let checked = CheckedFile { file: file.as_ref().unwrap_or(self.file), ..self.clone() };
        let initial = self.initial.clone().unwrap_or_default();
        let access = |operation: &RegisterOperation<Datum>| match operation {
            RegisterOperation::Write(value) => Access::Write(value.clone()),
            RegisterOperation::Read => Access::Read,
            RegisterOperation::CompareAndSet(..) => Access::Other,
        };
        checked.check_versions(budget, Register { initial: initial.clone() }, &initial, access, |response| {
            match response {
                RegisterResponse::Value(value) => Some(value.clone()),
                _ => None,
            }
        })
    }

    /// Returns what to try if the violation may only be due to the initial value of a register.
    pub fn hint(&self, witness: &Witness) -> Option<String> {
        let is_response = |(event, (_, operation)): &(&Recorded, _)| {
            event.kind == Kind::Ok && *operation == witness.impossible
        };
        let (read, _) = self.file.events().iter().zip(calls(self.file)).find(is_response)?;
        if self.specification == "transactions" && self.initial.is_none() {
            return self.hint_for_transactions(witness.impossible);
        }
        let is_register = ["register", "cas-register"].contains(&self.specification);
        if !is_register || read.f != "read" || self.initial.is_some() || self.writes(&read.value) {
            return None;
        }
        Some(match &read.value {
            Datum::Nil => "a read of nil counts as the initial value, so a write was lost. Knossos ignores such reads; to \
                           do so, too, give another initial value that is never read, such as --initial :none"
                .to_string(),
            value => format!("if the register held {value} from the beginning, add --initial '{value}'"),
        })
    }

    /// Names the initial value of the registers, if a transaction has read one that none had begun to write.
    fn hint_for_transactions(&self, index: usize) -> Option<String> {
        let history = read_transactions(self.file).ok()?;
        let reader = history.operations().get(index)?;
        let earlier = history.operations().iter().filter(|other| Some(other.invoked) < reader.responded);
        let steps = Vec::from_iter(earlier.flat_map(|other| &other.operation));

        let is_unwritten = |read: &&Step| {
            let is_plain =
                read.action == Action::Read && read.value != Datum::Nil && read.value.list().is_none();
            is_plain && !steps.contains(&&Step { action: Action::Write, ..(*read).clone() })
        };
        let Step { value, .. } = reader.response.as_ref()?.iter().find(is_unwritten)?;
        Some(format!("if all registers held {value} from the beginning, add --initial '{value}'"))
    }

    /// Returns whether some operation writes this value.
    fn writes(&self, written: &Datum) -> bool {
        self.file.events().iter().any(|event| match (&*event.f, &event.value) {
            ("write", value) => value == written,
            ("cas", value) => value.list().is_some_and(|pair| pair.last() == Some(written)),
            _ => false,
        })
    }

    /// If the register cannot hold nil, returns the history with reads of nil turned into reads that failed: both say
    /// nothing about the register.
    fn without_impossible_nils(&self) -> Option<RecordedHistory> {
        let nil_is_possible =
            self.initial.as_ref().is_none_or(|initial| *initial == Datum::Nil) || self.writes(&Datum::Nil);
        if nil_is_possible {
            return None;
        }
        let events = self.file.events().iter().cloned().map(|mut event| {
            if event.kind == Kind::Ok && event.f == "read" && event.value == Datum::Nil {
                event.kind = Kind::Fail;
                event.value = Datum::Name("unseen".into());
            }
            event
        });
        Some(self.file.with_events(events.collect()))
    }
}

//! Registers, and what reads of nil mean.

use super::{CannotCheck, CheckedFile, calls};
use crate::consistency::checker::sessions::Access;
use crate::consistency::checker::specifications::{Register, RegisterOperation, RegisterResponse};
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
        let value = |response: &RegisterResponse<Datum>| match response {
            RegisterResponse::Value(value) => Some(value.clone()),
            _ => None,
        };
        checked.check_versions(budget, Register { initial: initial.clone() }, &initial, access, value)
    }

    /// Says how to ignore reads of nil, if such a read of a register is the violation.
    pub fn hint(&self, witness: &Witness) -> Option<String> {
        let is_response = |(event, (_, operation)): &(&Recorded, _)| {
            event.kind == Kind::Ok && *operation == witness.impossible
        };
        let (read, _) = self.file.events().iter().zip(calls(self.file)).find(is_response)?;
        let is_register = ["register", "cas-register"].contains(&self.specification);
        let reads_nil = read.f == "read" && read.value == Datum::Nil;
        if !is_register || !reads_nil || self.initial.is_some() || self.writes(&Datum::Nil) {
            return None;
        }
        let hint = "a read of nil counts as the initial value, so a write was lost. Knossos ignores such reads; to \
                    do so, too, give another initial value that is never read, such as --initial :none";
        Some(hint.to_string())
    }

    /// Returns whether some operation writes this value.
    pub(super) fn writes(&self, written: &Datum) -> bool {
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

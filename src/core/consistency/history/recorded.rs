//! Recorded histories in Jepsen's formats: EDN, JSON and text logs.
//!
//! ```text
//! {:process 0, :type :invoke, :f :write, :value 3}              EDN, all events optionally in [ ] or ( )
//! {"process": 0, "type": "ok", "f": "write", "value": 3}        JSON, one event per line or all in an array
//! 0    :ok    :write    3                                       a text log: history.txt or jepsen.log
//! ```
//!
//! `:type` is `:invoke`, `:ok`, `:fail` or `:info`. After `:info` the outcome is unknown, and the process continues as a new
//! client. Events of the nemesis are skipped. `checker::files` knows what the operations mean.
//!
//! **Order.** Events are in the order in which they happened. If that is not the order of `:time`, in nanoseconds, they are
//! sorted by it, so that the files of several clients can be joined. `:index`, if it is unique, takes precedence.
//!
//! **Keys.** `:key` names an independent object. Without it, the values of a file can be pairs `[key value]`, as
//! `jepsen.independent` writes them. Such a file has `[key nil]` where an operation has no argument.
//!
//! **Responses alone.** Elle also accepts histories without invocations. An operation then began after the previous response of
//! its process, at an unknown time. So the order of operations of different processes is unknown, too.

pub use super::event::{HistoryError, Kind, Recorded};

use super::notation::Reader;
use super::{ClientId, keys, maps, order, text_log};
use crate::base::sort::ranks;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// The events of a file. Each response follows its invocation, and each process has at most one operation open.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecordedHistory {
    events: Vec<Recorded>,
    /// For each event, whether `:final?` marks it. Empty if no event is marked.
    is_final: Vec<bool>,
    has_responses_only: bool,
    warnings: Vec<HistoryError>,
    /// The client behind each process, if the history comes from a simulation.
    clients: BTreeMap<u64, ClientId>,
}

impl RecordedHistory {
    /// Parses a file in any of the formats.
    ///
    /// # Errors
    /// Returns an error if the file is malformed or has no event, and those of [`new`](Self::new).
    pub fn parse(text: &str) -> Result<RecordedHistory, HistoryError> {
        // Old Macs end lines with a carriage return alone.
        let is_old = text.contains('\r') && !text.contains('\n');
        let text = if is_old { Cow::Owned(text.replace('\r', "\n")) } else { Cow::Borrowed(text) };
        let mut reader = Reader::new(&text);
        let mut warnings = Vec::new();
        let parsed = match reader.peek()? {
            None => None,
            Some('[' | '(' | '{' | '#') => Some(maps::parse(&mut reader, &mut warnings)?),
            Some(_) => text_log::parse(&text)?,
        };
        let Some(mut parsed) = parsed else {
            let what = "there is no event: expected a history as EDN, as JSON or as a Jepsen log";
            return Err(HistoryError { line: reader.line, what: what.to_string() });
        };
        warnings.extend(order::sort(&mut parsed));
        let has_responses_only =
            !parsed.is_empty() && parsed.iter().all(|parsed| parsed.event.kind != Kind::Invoke);
        if has_responses_only {
            parsed = order::with_invocations(parsed);
        }
        let is_final: Vec<bool> = parsed.iter().map(|parsed| parsed.is_final).collect();
        let mut history = Self::new(parsed.into_iter().map(|parsed| parsed.event).collect())?;
        if is_final.contains(&true) {
            history.is_final = is_final;
        }
        history.has_responses_only = has_responses_only;
        history.warnings.extend(warnings);
        Ok(history)
    }

    /// Creates a history from its events. If their values are pairs of a key and a value, takes them apart.
    ///
    /// # Errors
    /// Returns an error if a response has no invocation, or if a process has two operations open.
    pub fn new(mut events: Vec<Recorded>) -> Result<RecordedHistory, HistoryError> {
        let (processes, count) =
            ranks(events.len(), &|one, other| events[one].process.cmp(&events[other].process));
        let mut open: Vec<Option<&Recorded>> = vec![None; count];
        for (event, number) in events.iter().zip(processes) {
            let Recorded { line, process, f, kind, .. } = event;
            let what = match (kind, open[number].take()) {
                (Kind::Invoke, None) => {
                    open[number] = Some(event);
                    continue;
                }
                (Kind::Invoke, Some(other)) => format!(
                    "process {process} invokes :{f} while its :{} of line {} is open: expected one operation of a \
                     process at a time",
                    other.f, other.line
                ),
                (_, None) => format!(
                    "a response without an invocation: :{} :{f} of process {process}, which has no operation open",
                    kind.name()
                ),
                (_, Some(invoked)) if invoked.f != *f => format!(
                    "process {process} responds to :{f}, but it invoked :{} on line {}",
                    invoked.f, invoked.line
                ),
                _ => continue,
            };
            return Err(HistoryError { line: *line, what });
        }
        let warnings = keys::take_keys(&mut events)?;
        Ok(RecordedHistory { events, warnings, ..RecordedHistory::default() })
    }

    /// Returns whether `:final?` marks an event, given by its index.
    pub(in crate::consistency) fn is_final(&self, index: usize) -> bool {
        self.is_final.get(index).copied().unwrap_or(false)
    }

    /// Returns whether `:final?` marks some reads, as in Maelstrom.
    pub fn has_final_reads(&self) -> bool {
        !self.is_final.is_empty()
    }

    /// Returns a history with other events, whose meaning has already been found.
    #[cfg(feature = "files")]
    pub(in crate::consistency) fn with_events(&self, events: Vec<Recorded>) -> RecordedHistory {
        let has_responses_only = self.has_responses_only;
        let clients = self.clients.clone();
        RecordedHistory { events, has_responses_only, clients, ..RecordedHistory::default() }
    }

    /// Sets the clients that witnesses name for these processes.
    #[must_use]
    pub fn with_clients(self, clients: BTreeMap<u64, ClientId>) -> RecordedHistory {
        RecordedHistory { clients, ..self }
    }

    /// Makes new processes further clients on the nodes of their owners. Each pair has a process and its owner.
    #[cfg(feature = "files")]
    pub(in crate::consistency) fn with_owners(mut self, owners: &[(u64, u64)]) -> RecordedHistory {
        let free = self.clients.values().map(|client| client.number + 1).max().unwrap_or(0);
        for (number, (process, owner)) in (free..).zip(owners) {
            if let Some(&owner) = self.clients.get(owner) {
                self.clients.entry(*process).or_insert(ClientId { number, ..owner });
            }
        }
        self
    }

    /// Returns the client of a process after this many unknown outcomes.
    pub(in crate::consistency) fn client(&self, process: u64, unknown: u32) -> ClientId {
        let first = self.clients.get(&process).copied().unwrap_or(process.into());
        ClientId { number: first.number + unknown, ..first }
    }

    /// Returns what is uncertain about the meaning of the file.
    pub fn warnings(&self) -> &[HistoryError] {
        &self.warnings
    }

    /// Returns whether the file has responses only, so that the order of operations in real time is unknown.
    pub fn has_responses_only(&self) -> bool {
        self.has_responses_only
    }

    /// Returns the events in their order.
    pub fn events(&self) -> &[Recorded] {
        &self.events
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consistency::history::Datum;

    const EDN: &str = "({:process 0, :type :invoke, :f :cas, :value [1 2], :time 5}\n ; a remark\n\
        {:process :nemesis :type :info :f :start :value nil}\n\
        {:process 0 :type :ok :f :cas :value [1 2] :key \"a \\\"b\\\"\"})\n";

    fn error(text: &str) -> String {
        RecordedHistory::parse(text).expect_err("an error").to_string()
    }

    #[test]
    fn edn_and_json_give_the_same_events() {
        let history = RecordedHistory::parse(EDN).expect("a history");
        assert_eq!(history.events().len(), 2);
        assert_eq!(history.events()[1].line, 4);
        let without_lines = |history: &RecordedHistory| {
            let events = history.events().iter().cloned();
            events.map(|event| Recorded { line: 0, ..event }).collect::<Vec<_>>()
        };
        let invoke = r#"{"process": 0, "type": "invoke", "f": "cas", "value": [1, 2], "time": 5}"#;
        let ok = r#"{"process": 0, "type": "ok", "f": "cas", "value": [1, 2], "key": "a \"b\""}"#;
        for text in [format!("{invoke}\n{ok}"), format!("[{invoke},\n{ok}]")] {
            let json = RecordedHistory::parse(&text).expect("a history");
            assert_eq!(without_lines(&json), without_lines(&history), "{text}");
        }
    }

    #[test]
    fn sets_and_maps_have_no_order() {
        for (one, other) in [
            ("#{1 2}", "#{2 1}"),
            ("{:a 1 :b 2}", "{:b 2 :a 1}"),
            ("{\"a\": 1, \"b\": 2}", "{\"b\": 2, \"a\": 1}"),
        ] {
            assert_eq!(Datum::parse(one), Datum::parse(other));
        }
        assert_ne!(Datum::parse("[1 2]"), Datum::parse("[2 1]"));
    }

    #[test]
    fn a_log_is_read_as_the_same_events() {
        let log =
            "INFO  jepsen.util - 3\t:invoke\t:read\tnil\nINFO  jepsen.util - 3\t:fail\t:read\t:timed-out\n";
        let history = RecordedHistory::parse(log).expect("a history");
        let kinds: Vec<Kind> = history.events().iter().map(|event| event.kind).collect();
        assert_eq!(kinds, [Kind::Invoke, Kind::Fail]);
        assert_eq!(history.events()[1].value, Datum::Name("timed-out".into()));
    }

    #[test]
    fn a_line_of_a_log_that_is_no_event_is_an_error_unless_it_is_empty() {
        let log =
            |line: &str| RecordedHistory::parse(&format!("INFO jepsen.util - 1 :invoke :read nil\n{line}"));
        assert_eq!(log("\nWARN jepsen.core - it is late").map(|history| history.events().len()), Ok(1));
        for (line, expected) in [
            ("Killed", "line 2: this is neither an event nor a line of a log: "),
            (
                "1 :ok :read 5 1 :invoke :read nil",
                "line 2: unexpected `1 :invoke :read nil` after the value 5: ",
            ),
            ("INFO jepsen.util -", "line 2: the line is truncated: "),
            ("INFO jepsen.util - one :ok :read 5", "line 2: the process is not a number: "),
            ("INFO jepsen.util - 1 :ok :read [5", "line 2: the file is truncated: expected `]`"),
        ] {
            let error = log(line).expect_err(line).to_string();
            assert!(error.starts_with(expected), "{error}");
        }
    }

    #[test]
    fn a_pair_is_a_key_with_a_value_only_if_a_file_has_pairs_without_a_value() {
        let keys = |values: &[&str]| {
            let event = |(process, value): (usize, &&str)| {
                format!("{{:process {process} :type :invoke :f :write :value {value}}}\n")
            };
            let text: String = values.iter().enumerate().map(event).collect();
            let history = RecordedHistory::parse(&text).expect("a history");
            history.events().iter().map(|event| event.key.clone()).collect::<Vec<_>>()
        };
        let [one, two] = [1, 2].map(Datum::from).map(Some);
        assert_eq!(keys(&["[1 5]", "[2 nil]"]), [one.clone(), two]);
        assert_eq!(keys(&["[1 5]", "[2 6]"]), [None, None]);
        assert_eq!(keys(&["[1 nil] :key 7"]), [Some(Datum::from(7))]);
    }

    #[test]
    fn a_history_may_have_no_events_of_clients() {
        let history =
            RecordedHistory::parse("[{:process :nemesis :type :info :f :stop}]").expect("a history");
        assert_eq!(history, RecordedHistory::default());
        assert_eq!(RecordedHistory::parse("[]"), Ok(history));
    }

    #[test]
    fn an_error_names_the_line_and_what_was_expected() {
        assert_eq!(
            error("{:process 2 :type :invoke :f :read}\n{:process 1 :type :ok :f :read :value 2}"),
            "line 2: a response without an invocation: :ok :read of process 1, which has no operation open"
        );
        assert_eq!(
            error("{:process 1 :type :invoke :f :read}\n\n{:process 1 :type :invoke :f :write :value 2}"),
            "line 3: process 1 invokes :write while its :read of line 1 is open: expected one operation of a \
             process at a time"
        );
        assert_eq!(
            error("[{:process 1 :type :invoke :f :read}\n"),
            "line 2: the file is truncated: expected `]`"
        );
        assert_eq!(error("{:process 1 :type :inv"), "line 1: the file is truncated: expected `}`");
        assert!(error("{:process 1 :type :inv :f :read}").ends_with("expected :invoke, :ok, :fail or :info"));
        assert!(error("").contains("there is no event"));
        assert!(error("INFO  jepsen.util - 3\t:invo").starts_with("line 1: "));
        assert!(error("[[[").contains("truncated"));
        assert!(error(&"[".repeat(100_000)).contains("nested"));
    }
}

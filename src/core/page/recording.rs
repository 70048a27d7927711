//! An observer that keeps a whole run, with the state of each node after each event.

use super::account::Entry;
use super::faults::RecordedFault;
use super::json::Json;
use super::lesson::{Caption, TaskControls};
use super::slider::Stop;
use crate::base::fingerprint::fingerprint;
use crate::base::index::Index;
use crate::base::names::{Listed, Prefixes};
use crate::base::node::{Names, NodeId};
use crate::base::sorted::abridged::Abridged;
use crate::base::sorted::{Map, Set};
use crate::base::time::{Time, nanoseconds_of};
use crate::faults::fault::{InForce, describe};
use crate::network::Address;
use crate::observe::cause::Cause;
use crate::observe::fields::{visit_changed, visit_fields};
use crate::observe::metrics::{Band, GAUGE_LABELS, Metrics};
use crate::observe::print::print;
use crate::observe::record::{DropReason, Observer, Record, What, is_minor};
use crate::protocol::client::RequestId;
use crate::protocol::effect::QueueCapacity;
use crate::protocol::process::{AnyValue, Mark, Outcome, Status};
use std::borrow::Cow;
use std::fmt::{self, Debug, Write};
use std::sync::{Arc, OnceLock};

/// A recorded run.
///
/// The [module](super) describes its JSON.
#[derive(Clone, Default)]
pub struct Recording {
    pub(super) nodes: Vec<Watched>,
    /// See [`naming`](Self::naming).
    naming: OnceLock<Names>,
    prefixes: Prefixes,
    /// These two are large, and a finished recording is cloned for its page.
    pub(super) rows: Arc<Vec<Row>>,
    pub(super) texts: Arc<Texts>,
    /// The texts of messages and timers, with ids for names. The steps of scenarios are written so.
    pub(super) with_ids: Map<u32, String>,
    label: Option<Label>,
    /// The labels of messages, by their texts.
    pub(super) labels: Map<u32, String>,
    pub(super) captions: Vec<Caption>,
    /// The JSON of the space-time diagram, which `plot/spacetime/screen.rs` writes.
    pub(crate) sketch: Option<String>,
    pub(super) stop: Option<Stop>,
    pub(super) task_controls: Vec<Option<TaskControls>>,
    pub(super) account: Vec<Entry>,
    pub(crate) cause: Option<Cause>,
    pub(super) outcome: Vec<String>,
    /// The end of the duration, which can be long after the last record.
    pub(super) outcome_at: Time,
    pub(super) inconclusive: Vec<Option<String>>,
    pub(super) hides_ids: bool,
    /// The texts of [minor](is_minor) messages and timers.
    pub(super) minor: Set<u32>,
    /// The rows of messages that were sent.
    pub(super) sent: Index<Address, usize>,
    /// The rows of operations that were invoked.
    invoked: Index<(NodeId, u64), usize>,
    pub(super) end: Time,
    /// When it reached its bounds. Nothing later is recorded.
    full: Option<Time>,
    /// The faults and repairs, by their rows.
    pub(super) faults: Map<usize, RecordedFault>,
    /// The faults in force, with their rows.
    in_force: InForce<usize>,
    /// A buffer for formatting.
    formatted: String,
    has_no_states: bool,
    metrics: Metrics,
}

/// Returns the text for the arrow of a message, if that is not its `Debug` output.
pub type Label = fn(&dyn AnyValue) -> Option<String>;

impl fmt::Debug for Recording {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Recording")
            .field("events", &self.rows.len())
            .field("end", &self.end)
            .finish_non_exhaustive()
    }
}

/// What is known of a node.
#[derive(Clone, Default)]
pub(super) struct Watched {
    pub(super) name: String,
    pub(super) is_client: bool,
    queue_capacity: Option<u64>,
    /// Its state as text.
    state: String,
    /// The fields of its state: the text of their names, and of their values.
    fields: Map<u32, u32>,
    /// The lengths of the top-level fields in `state`, unless that is cut off.
    lengths: Vec<usize>,
    status: Option<Status>,
    /// The rows of timers that are set, by the text of the timer.
    timers: Map<u32, usize>,
    syncing: Option<usize>,
}

/// One record. The meaning of the last three numbers depends on the kind.
#[derive(Clone, Copy)]
pub(super) struct Row {
    pub(super) time: Time,
    pub(super) kind: Kind,
    pub(super) node: NodeId,
    pub(super) of: Option<usize>,
    pub(super) text: u32,
    pub(super) number: u64,
}

/// Texts with their numbers. Number 0 is the empty text.
#[derive(Clone)]
pub(super) struct Texts {
    /// The numbers by the fingerprints of the texts.
    numbers: Index<u128, u32>,
    pub(super) all: Vec<Box<str>>,
    /// The length of all texts.
    bytes: usize,
}

macro_rules! kinds {
    ($($kind:ident $name:literal)*) => {
        #[derive(Clone, Copy, PartialEq)]
        pub(super) enum Kind { $($kind),* }
        const KINDS: &[&str] = &[$($name),*];
    };
}

kinds! {
    Started "started"
    Sent "sent"
    Duplicated "duplicated"
    Dropped "dropped"
    Delivered "delivered"
    Set "set"
    Fired "fired"
    Syncing "syncing"
    Synced "synced"
    Fault "fault"
    Noted "noted"
    Invoked "invoked"
    Responded "responded"
    Waits "waits"
    Gauge "gauge"
    Field "field"
    Status "status"
}

/// A recording ends after about this many rows, or bytes of text. A browser can still open its page then.
const MOST_ROWS: usize = 1_000_000;
const MOST_TEXT: usize = 50_000_000;

/// The steps of a scenario describe its first events, which are among so many rows.
const ROWS_WITH_STEPS: usize = 20_000;

/// The note that ends such a recording.
const FULL: &str = "the recording is full: the run continues, but the trace viewer does not show the rest";

/// States are described up to this length. It bounds the time that an event takes to record.
const LONGEST_STATE: usize = 4_096;

/// Longer messages and values are shortened.
const LONGEST: usize = 240;
/// The same for the fields of a state. The viewer draws the end of a log only if its text is whole.
const LONGEST_FIELD: usize = 360;

impl Default for Texts {
    fn default() -> Self {
        let mut texts = Texts { numbers: Default::default(), all: Vec::new(), bytes: 0 };
        texts.number("");
        texts
    }
}

impl Texts {
    fn number(&mut self, text: &str) -> u32 {
        *self.numbers.entry(fingerprint(&text)).or_insert_with(|| {
            self.bytes += text.len();
            self.all.push(text.into());
            self.all.len() as u32 - 1
        })
    }

    /// Returns the number of a text that is probably text `guess`, which saves a search.
    fn number_near(&mut self, guess: Option<u32>, text: &str) -> u32 {
        let is_right = |guess: &u32| *self.all[*guess as usize] == *text;
        guess.filter(is_right).unwrap_or_else(|| self.number(text))
    }
}

impl Recording {
    /// Creates a recording without the states of nodes. It takes less time and space.
    pub fn without_states() -> Self {
        Recording { has_no_states: true, ..Recording::default() }
    }

    /// Returns the names that texts have in place of ids.
    pub(super) fn naming(&self) -> Names {
        self.naming.get_or_init(|| Names::new(Arc::new(Listed::new(&self.names(), &self.prefixes)))).clone()
    }

    /// Makes the run a stop of the slider of its page.
    #[doc(hidden)]
    pub fn set_stop(&mut self, stop: Stop) {
        self.stop = Some(stop);
    }

    /// Lets space-time diagrams have these labels.
    #[doc(hidden)]
    #[must_use]
    pub fn with_label(self, label: Label) -> Self {
        Recording { label: Some(label), ..self }
    }

    /// Like [`text`](Self::text), for a message or a timer.
    pub(super) fn text_of_event(&mut self, value: &(impl Debug + ?Sized)) -> u32 {
        let text = self.text(value);
        self.minor.extend(is_minor(value).then_some(text));
        if self.rows.len() < ROWS_WITH_STEPS {
            self.with_ids.entry(text).or_insert_with(|| shortened(&format!("{value:?}"), LONGEST).into());
        }
        text
    }

    /// Like [`text_of_event`](Self::text_of_event), and keeps the label of the message.
    fn text_of_message(&mut self, message: &dyn AnyValue) -> u32 {
        let text = self.text_of_event(message);
        let label = self.label.filter(|_| !self.has_no_states && !self.labels.contains_key(&text));
        let label = label.and_then(|label| self.naming().scope(|| label(message)));
        self.labels.extend(label.map(|label| (text, label)));
        text
    }

    /// Returns the number of the text that `value` prints.
    fn text(&mut self, value: &(impl Debug + ?Sized)) -> u32 {
        self.formatted.clear();
        let _ = self.naming().scope(|| write!(self.formatted, "{value:?}"));
        Arc::make_mut(&mut self.texts).number(&shortened(&self.formatted, LONGEST))
    }

    fn number(&mut self, text: &str) -> u32 {
        Arc::make_mut(&mut self.texts).number(text)
    }

    /// Sets the account with which the page of a failure begins.
    #[doc(hidden)]
    pub fn set_account(&mut self, account: Vec<Entry>) {
        self.account = account;
    }

    /// Sets the outcome of the run in the words of its subject, most important line first.
    #[doc(hidden)]
    pub fn set_outcome(&mut self, at: Time, outcome: Vec<String>) {
        self.outcome_at = at;
        self.outcome = outcome;
    }

    /// Sets the controls of each task of the run. `None` allows all.
    #[doc(hidden)]
    pub fn set_task_controls(&mut self, controls: Vec<Option<TaskControls>>) {
        self.task_controls = controls;
    }

    /// Sets for each check why the run has not exercised it.
    #[doc(hidden)]
    pub fn set_inconclusive(&mut self, reasons: Vec<Option<String>>) {
        self.inconclusive = reasons;
    }

    /// Makes the page state the measures of these metrics, which can have a deadline, a warm-up and a drain.
    pub fn set_metrics(&mut self, metrics: Metrics) {
        self.metrics = metrics;
    }

    /// Makes the page call nodes only by their names, and never `n0`.
    pub fn hide_ids(&mut self) {
        self.hides_ids = true;
    }

    /// Returns the names of the nodes, in the order of their numbers.
    pub fn names(&self) -> Vec<&str> {
        self.nodes.iter().map(|node| node.name.as_str()).collect()
    }

    /// Returns when the recording was full, if the run went on after that. What happened later is missing.
    pub fn full_since(&self) -> Option<Time> {
        self.full.filter(|full| *full < self.end)
    }

    /// Returns the faults that last to the end, as [`World::lasting_faults`](crate::world::World::lasting_faults) does.
    pub(super) fn lasting_faults(&self) -> Option<String> {
        describe(self.in_force.lasting(), &|node| self.nodes[node.index()].name.clone())
    }

    /// Updates the facts about the whole run, which go on when the recording is full. Returns the rows of the faults that end.
    fn summarize(&mut self, record: Record<'_>) -> Vec<usize> {
        self.end = record.time;
        // Counting messages by kind takes time, and the page does not need it.
        if !matches!(record.what, What::Sent { .. } | What::Delivered { .. }) {
            self.metrics.observe(record);
        }
        match record.what {
            What::Fault { fault, .. } => self.in_force.happen(fault, self.rows.len()),
            _ => Vec::new(),
        }
    }

    fn node(&mut self, node: NodeId) -> &mut Watched {
        if node.index() >= self.nodes.len() {
            self.nodes.resize_with(node.index() + 1, Watched::default);
        }
        &mut self.nodes[node.index()]
    }

    fn add(&mut self, kind: Kind, node: NodeId, of: Option<usize>, text: u32, number: u64) -> usize {
        Arc::make_mut(&mut self.rows).push(Row { time: self.end, kind, node, of, text, number });
        self.rows.len() - 1
    }

    /// Adds a row for each field of the state that has changed, and one if the status has.
    fn state(&mut self, node: NodeId, state: &dyn Debug, status: Option<&Status>) {
        if !self.has_no_states {
            self.fields_of(node, state);
        }
        let status = status.filter(|status| !self.has_no_states || status.key != Status::ROUTINE);
        if self.node(node).status.as_ref() != status {
            self.node(node).status = status.cloned();
            let (text, key) = status.map_or((0, 0), |status| (self.number(&status.text), status.key));
            self.add(Kind::Status, node, None, text, key);
        }
    }

    fn fields_of(&mut self, node: NodeId, state: &dyn Debug) {
        let mut text = std::mem::take(&mut self.formatted);
        let is_whole = self.naming().scope(|| print(&Abridged(state), &mut text, LONGEST_STATE));
        if !is_whole {
            // The last field is cut off, and those behind it are missing.
            text.push_str("… }");
        }
        if text != self.node(node).state {
            self.fields(node, &text, is_whole);
            std::mem::swap(&mut self.node(node).state, &mut text);
        }
        self.formatted = text;
    }

    fn fields(&mut self, node: NodeId, state: &str, is_whole: bool) {
        let Watched { fields, lengths, state: previous, .. } = &mut self.nodes[node.index()];
        let texts = Arc::make_mut(&mut self.texts);
        let (mut changed, mut shown) = (Vec::new(), Set::new());
        let mut visit = |name: &str, value: &str| {
            // The name of the last field can be cut off, too.
            if !is_whole && name.is_empty() && !shown.is_empty() {
                return;
            }
            let name = texts.number(name);
            let before = fields.get(&name).copied();
            let value = texts.number_near(before, &shortened(value, LONGEST_FIELD));
            changed.extend((before != Some(value)).then_some((name, value)));
            shown.extend((!is_whole).then_some(name));
        };

        if is_whole {
            visit_changed(state, previous, lengths, &mut visit);
        } else {
            visit_fields(state, &mut visit);
            lengths.clear();
            let unknown = texts.number("…");
            let hidden = fields.iter().filter(|(name, value)| **value != unknown && !shown.contains(name));
            changed.extend(hidden.map(|(name, _)| (*name, unknown)));
        }
        fields.extend(changed.iter().copied());
        for (name, value) in changed {
            self.add(Kind::Field, node, Some(name as usize), value, 0);
        }
    }

    /// Returns when which node led: as long as its [status](crate::process::Status) began with "leads".
    pub fn leaders(&self) -> Vec<Band> {
        let is_end = |row: usize| self.faults[&row].is_fatal();
        let mut leaders: Vec<Band> = Vec::new();
        let mut leading: Map<NodeId, usize> = Map::new();
        for (row, Row { time, kind, node, text, .. }) in self.rows.iter().enumerate() {
            let text = &self.texts.all[*text as usize];
            if *kind == Kind::Status && text.starts_with("leads") {
                leading.entry(*node).or_insert_with(|| {
                    let label = format!("leader {}", self.nodes[node.index()].name);
                    leaders.push(Band { label, from: *time, to: None });
                    leaders.len() - 1
                });
            } else if (*kind == Kind::Status || *kind == Kind::Fault && is_end(row))
                && let Some(place) = leading.remove(node)
            {
                leaders[place].to = Some(*time);
            }
        }
        leaders
    }

    /// Writes the recording as fields of a JSON object.
    pub(super) fn write(&self, json: &mut Json) {
        let column = |json: &mut Json, value: &dyn Fn(&Row) -> u64| {
            json.list(&*self.rows, |json, row| json.number(value(row)));
        };
        json.object(&[
            ("end", &|json| json.plain(self.end.as_nanoseconds())),
            ("full", &|json| match self.full_since() {
                Some(full) => json.plain(full.as_nanoseconds()),
                None => json.plain("null"),
            }),
            ("nodes", &|json| {
                json.list(&self.nodes, |json, node| {
                    json.object(&[
                        ("name", &|json| json.text(&node.name)),
                        ("client", &|json| json.plain(node.is_client)),
                        ("capacity", &|json| match node.queue_capacity {
                            Some(capacity) => json.plain(capacity),
                            None => json.plain("null"),
                        }),
                    ]);
                });
            }),
            ("kinds", &|json| json.list(KINDS, |json, kind| json.text(kind))),
            ("texts", &|json| json.list(&self.texts.all, |json, text| json.text(text))),
            ("minor", &|json| json.list(&self.minor, |json, text| json.plain(text))),
            ("faults", &|json| json.list(&self.faults, RecordedFault::write)),
            ("gaugeLabels", &|json| json.list(GAUGE_LABELS, |json, pair| json.list(pair, Json::text))),
            ("measures", &|json| super::measures::write(json, &self.metrics)),
            ("time", &|json| {
                let mut before = 0;
                json.list(&*self.rows, |json, row| {
                    // The timers of a clock that drifts are rounded, and can fire a nanosecond before the last event.
                    let time = row.time.as_nanoseconds().max(before);
                    json.number(time - before);
                    before = time;
                });
            }),
            ("kind", &|json| column(json, &|row| row.kind as u64)),
            ("node", &|json| column(json, &|row| row.node.index() as u64)),
            ("of", &|json| {
                json.list(&*self.rows, |json, row| match row.of {
                    Some(of) => json.number(of as u64),
                    None => json.plain(-1),
                });
            }),
            ("text", &|json| column(json, &|row| row.text.into())),
            ("number", &|json| column(json, &|row| row.number)),
        ]);
    }
}

impl Observer for Recording {
    fn wants_logs(&self) -> bool {
        true
    }

    fn observe(&mut self, record: Record<'_>) {
        let ended = self.summarize(record);
        if self.full.is_some() {
            return;
        }
        if self.rows.len() >= MOST_ROWS || self.texts.bytes >= MOST_TEXT {
            self.full = Some(record.time);
            let text = self.number(FULL);
            self.add(Kind::Noted, NodeId::new(0), None, text, 0);
            return;
        }
        match record.what {
            What::Added { node, name, client } => {
                self.naming.take();
                *self.node(node) =
                    Watched { name: name.to_string(), is_client: client, ..Watched::default() };
            }
            What::Started { node } => {
                self.add(Kind::Started, node, None, 0, 0);
            }
            What::Sent { address, message } => {
                let text = self.text_of_message(message);
                let to = Some(address.to.index());
                let row = self.add(Kind::Sent, address.from, to, text, address.number);
                self.sent.insert(address, row);
            }
            What::Duplicated { address } => {
                let of = self.sent.get(&address).copied();
                self.add(Kind::Duplicated, address.from, of, 0, 0);
            }
            What::Dropped { address, copy, reason, .. } => {
                let of = self.sent.get(&address).copied();
                let reason = match reason {
                    DropReason::Loss => "loss",
                    DropReason::Partition => "partition",
                    DropReason::Crash => "crash",
                    DropReason::Edit => "edit",
                };
                let reason = self.number(reason);
                self.add(Kind::Dropped, address.to, of, reason, copy.into());
            }
            What::Delivered { address, copy, .. } => {
                let of = self.sent.get(&address).copied();
                self.add(Kind::Delivered, address.to, of, 0, copy.into());
            }
            What::Set { node, timer, after } => {
                let text = self.text(timer);
                let row = self.add(Kind::Set, node, None, text, nanoseconds_of(after));
                self.node(node).timers.insert(text, row);
            }
            What::Fired { node, timer } => {
                let text = self.text_of_event(timer);
                let set = self.node(node).timers.remove(&text);
                self.add(Kind::Fired, node, set, text, 0);
            }
            What::Syncing { node, writes } => {
                let row = self.add(Kind::Syncing, node, None, 0, writes as u64);
                self.node(node).syncing = Some(row);
            }
            What::Synced { node } => {
                let of = self.node(node).syncing.take();
                self.add(Kind::Synced, node, of, 0, 0);
            }
            What::Fault { fault, lost_writes, .. } => {
                let text = self.number(&fault.to_string());
                let node = fault.nodes().first().copied().unwrap_or(NodeId::new(0));
                let row = self.add(Kind::Fault, node, None, text, lost_writes as u64);
                self.faults.insert(row, RecordedFault { fault: fault.clone(), end: None });
                for begun in ended {
                    self.faults.entry(begun).and_modify(|fault| fault.end = Some(row));
                }
            }
            What::Noted { node, text } => {
                let text = self.number(&shortened(text, LONGEST));
                self.add(Kind::Noted, node, None, text, 0);
            }
            What::Invoked { client, operation, value } => {
                let text = self.text(value);
                let row = self.add(Kind::Invoked, client, None, text, operation);
                self.invoked.insert((client, operation), row);
            }
            What::Responded { client, operation, outcome, value } => {
                let text = self.text(value);
                let of = self.invoked.get(&(client, operation)).copied();
                let outcome = match outcome {
                    Outcome::Ok => 0,
                    Outcome::Failed => 1,
                    Outcome::Unknown => 2,
                };
                self.add(Kind::Responded, client, of, text, outcome);
            }
            What::Waits { node } => {
                self.add(Kind::Waits, node, None, 0, 0);
            }
            What::Gauge { node, name, value } => {
                let text = self.number(name);
                self.add(Kind::Gauge, node, None, text, value);
            }
            What::State { node, state, status } => self.state(node, state, status),
            What::Misled { .. } | What::Slowed { .. } | What::Drew { .. } => {}
        }
    }

    fn observe_mark(&mut self, time: Time, operation: RequestId, mark: Mark) {
        self.metrics.observe_mark(time, operation, mark);
    }

    fn observe_fact(&mut self, _: Time, node: NodeId, fact: &dyn AnyValue) {
        if let Some(timeout) = fact.downcast_ref() {
            self.metrics.add_timeout(node, timeout);
        }
        if let Some(prefixes) = fact.downcast_ref() {
            self.naming.take();
            self.prefixes.clone_from(prefixes);
        }
        if let Some(&QueueCapacity(capacity)) = fact.downcast_ref()
            && let Some(node) = self.nodes.get_mut(node.index())
        {
            node.queue_capacity = Some(capacity);
        }
    }

    fn wants_states(&self) -> bool {
        true
    }
}

/// Returns `text` with at most about `length` bytes: its beginning, and more of its end, where lists grow.
pub(super) fn shortened(text: &str, length: usize) -> Cow<'_, str> {
    if text.len() <= length {
        return Cow::Borrowed(text);
    }
    let head = text.floor_char_boundary(length / 4);
    let tail = text.ceil_char_boundary(text.len() - length * 3 / 4);
    Cow::Owned(format!("{} … {}", &text[..head], &text[tail..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_run_is_recorded_up_to_a_bound() {
        let mut recording = Recording::default();
        for second in 0..MOST_ROWS as u64 + 10 {
            let (time, node) = (Time::from_nanoseconds(second), NodeId::new(0));
            recording.observe(Record { time, what: What::Waits { node } });
        }
        assert_eq!(recording.rows.len(), MOST_ROWS + 1);
        let last = recording.rows[MOST_ROWS];
        assert!(last.kind == Kind::Noted && *recording.texts.all[last.text as usize] == *FULL);
        assert!(recording.end > last.time);
        assert_eq!(recording.full_since(), Some(last.time));
    }

    #[test]
    fn a_long_value_keeps_its_beginning_and_its_end() {
        let text = format!("[{}é, last]", "0, ".repeat(100));
        let short = shortened(&text, 40);
        assert!(short.starts_with("[0, ") && short.ends_with("é, last]") && short.len() < 50, "{short}");
    }
}

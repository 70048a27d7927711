//! The protocol of PostgreSQL, in version 3. A request is all that a client sends for one `ReadyForQuery`.

use super::dialogue::{Dialogue, End, Role, Side};
use super::label::Label;
use super::text::{Head, LONGEST, shown};
use super::transaction::Open;
use netsplit::internal::viewer::cut;
use std::collections::BTreeMap;

/// The max number of prepared statements whose text is kept.
const STATEMENTS: usize = 256;
/// Stands for the type of the first messages of a client, which have none.
const UNTYPED: u8 = 0;
/// The first words of the results of statements that write nothing.
const READS: [&str; 7] = ["BEGIN", "START", "SELECT", "SHOW", "SET", "DECLARE", "FETCH"];

/// Returns whether these bytes begin a `StartupMessage`, or a request for encryption or for a cancellation.
pub(super) fn begins(bytes: &[u8]) -> bool {
    matches!(bytes, [0, 0, _, _, 0, 3, 0, _, ..] | [0, 0, _, _, 4, 210, 22, 46..=48, ..])
}

#[derive(Clone, Debug, Default)]
pub(super) struct Postgres {
    frontend: Frame,
    backend: Frame,
    has_started: bool,
    /// The server's next byte says whether it encrypts.
    is_negotiating: bool,
    statements: BTreeMap<Vec<u8>, String>,
    /// The statement that was last parsed or bound.
    statement: String,
    /// There was an `Execute` since the last `Sync`.
    has_executed: bool,
    /// The last request was an `Execute`. If it begins a `COPY`, the server ignores its `Sync`.
    is_extended: bool,
    /// The first row of the current result.
    row: Option<String>,
    /// The last result or the error since the last `ReadyForQuery`, and whether it is a success.
    outcome: Option<(String, bool)>,
    is_in_transaction: bool,
    /// A statement of the current transaction has done more than read.
    has_written: bool,
}

#[derive(Clone, Debug, Default)]
struct Frame {
    head: Head,
    /// The type of the message whose body is being read, and the bytes that are left.
    body: Option<(u8, u64)>,
}

impl Frame {
    /// Returns the type and the beginning of a message, once it is complete.
    fn read(&mut self, bytes: &mut &[u8], is_typed: bool) -> Result<Option<(u8, Vec<u8>)>, End> {
        if self.body.is_none() {
            let Some(header) = self.head.exactly(bytes, 4 + usize::from(is_typed)) else { return Ok(None) };
            let (kind, length) = match header[..] {
                [kind, a, b, c, d] if kind.is_ascii_alphanumeric() => (kind, [a, b, c, d]),
                [a, b, c, d] => (UNTYPED, [a, b, c, d]),
                _ => return Err(End::Invalid),
            };
            self.body = Some((kind, u32::from_be_bytes(length).checked_sub(4).ok_or(End::Invalid)?.into()));
        }
        let Some((kind, left)) = &mut self.body else { return Ok(None) };
        let message = self.head.counted(bytes, left).map(|body| (*kind, body));
        self.body = self.body.filter(|_| message.is_none());
        Ok(message)
    }
}

impl Postgres {
    /// Reads at most one message.
    pub(super) fn step(&mut self, from: Side, bytes: &mut &[u8], dialogue: &mut Dialogue) -> Result<(), End> {
        if from == Side::Client {
            let message = self.frontend.read(bytes, self.has_started)?;
            message.into_iter().for_each(|(kind, body)| self.request(kind, &body, dialogue));
        } else if std::mem::take(&mut self.is_negotiating) && bytes.first() != Some(&b'E') {
            let is_refused = bytes.split_off_first() == Some(&b'N');
            let text = if is_refused { "Encryption refused" } else { "Encryption accepted" };
            dialogue.show(Label::minor(text));
            dialogue.respond("", true);
            return if is_refused { Ok(()) } else { Err(End::Encrypted) };
        } else if let Some((kind, body)) = self.backend.read(bytes, true)? {
            self.response(kind, &body, dialogue);
        }
        Ok(())
    }

    fn request(&mut self, kind: u8, body: &[u8], dialogue: &mut Dialogue) {
        let mut strings = body.split(|byte| *byte == 0);
        let (first, second) = (strings.next().unwrap_or_default(), strings.next().unwrap_or_default());
        let (label, role) = match (kind, body) {
            (UNTYPED, [4, 210, 22, 46, ..]) => (Label::new("Cancel"), None),
            (UNTYPED, [4, 210, ..]) => {
                self.is_negotiating = true;
                (Label::minor("Encryption requested"), Some(Role::Setup))
            }
            (UNTYPED, _) => {
                self.has_started = true;
                (Label::minor("Startup"), Some(Role::Setup))
            }
            (b'Q' | b'F', _) => {
                (self.statement, self.is_extended) = (shown(first), false);
                (Label::new(format!("Query {}", self.statement)), Some(self.role(dialogue)))
            }
            (b'P', _) => {
                self.statement = shown(second);
                if self.statements.len() >= STATEMENTS {
                    self.statements.pop_last();
                }
                self.statements.insert(first.to_vec(), self.statement.clone());
                return;
            }
            (b'B', _) => {
                self.statement = self.statements.get(second).cloned().unwrap_or_else(|| shown(second));
                return;
            }
            (b'E', _) => {
                self.is_extended = true;
                let is_first = !std::mem::replace(&mut self.has_executed, true);
                (Label::new(format!("Execute {}", self.statement)), is_first.then(|| self.role(dialogue)))
            }
            (b'S', _) if std::mem::take(&mut self.has_executed) => return,
            (b'S', _) => (Label::minor(format!("Prepare {}", self.statement)), Some(Role::Setup)),
            (b'p', _) => (Label::minor("Password"), None),
            (b'X', _) => (Label::minor("Terminate"), None),
            _ => return,
        };
        dialogue.show(label);
        role.into_iter().for_each(|role| dialogue.request(&self.statement, role));
    }

    /// Returns the role of the current statement. Drivers and pools send some on their own.
    fn role(&self, dialogue: &Dialogue) -> Role {
        let statement = self.statement.to_ascii_uppercase();
        let statement = statement.trim_end_matches([';', ' ']);
        let first = statement.split(' ').next().filter(|_| !statement.contains(';'));

        match (statement, first) {
            ("" | "-- PING" | "SELECT 1", _) => Role::Keepalive,
            ("COMMIT" | "ROLLBACK", _) if !self.is_in_transaction && !dialogue.is_waiting() => {
                Role::Keepalive
            }
            (_, Some("SET" | "RESET" | "DISCARD" | "DEALLOCATE")) => Role::Setup,
            _ => Role::Operation,
        }
    }

    /// Handles a `ReadyForQuery`, whose body is the status of the transaction.
    fn ready(&mut self, status: &[u8], dialogue: &mut Dialogue) {
        let open = match status {
            b"T" if self.has_written => Some(Open::Writing),
            b"T" => Some(Open::Reading),
            b"E" => Some(Open::Failed),
            _ => None,
        };
        self.is_in_transaction = open.is_some();
        self.has_written &= self.is_in_transaction;

        let (text, is_ok) = self.outcome.take().unwrap_or(("ready".to_string(), true));
        dialogue.show(Label::minor("Ready"));
        dialogue.respond_leaving(open, &text, is_ok);
    }

    fn response(&mut self, kind: u8, body: &[u8], dialogue: &mut Dialogue) {
        let mut strings = body.split(|byte| *byte == 0);
        let field =
            |code: u8| strings.clone().find_map(|it| it.strip_prefix(&[code])).map(shown).unwrap_or_default();
        match kind {
            b'R' => dialogue.show(Label::minor("Authentication")),
            b'D' if self.row.is_none() => self.row = Some(row(body)),
            b'C' => {
                let row = self.row.take().map(|row| format!(": {row}")).unwrap_or_default();
                let text = format!("{}{row}", shown(strings.next().unwrap_or_default()));
                dialogue.show(Label::new(format!("Result {text}")));
                self.has_written |= !READS.iter().any(|word| text.starts_with(word));
                self.outcome = Some((text, true));
            }
            b'E' => {
                let text = format!("{} {}", field(b'C'), field(b'M'));
                dialogue.show(Label::new(format!("Error {text}")));
                match &*field(b'V') {
                    // No `ReadyForQuery` follows.
                    "FATAL" | "PANIC" => dialogue.respond(&text, false),
                    _ => (self.outcome, self.row) = (Some((text, false)), None),
                }
            }
            b'A' => {
                let strings = body.get(4..).unwrap_or_default().split(|byte| *byte == 0).take(2);
                dialogue
                    .show(Label::new(format!("Notify {}", strings.map(shown).collect::<Vec<_>>().join(" "))));
            }
            b'G' => self.has_executed |= self.is_extended,
            // The log that a primary streams to a replica, as opposed to its keepalives.
            b'd' if body.first() == Some(&b'w') => dialogue.show(Label::new("WAL")),
            b'Z' | b'W' => self.ready(body, dialogue),
            _ => {}
        }
    }
}

/// Returns the first columns of a `DataRow`.
fn row(body: &[u8]) -> String {
    let (mut rest, mut columns) = (body.get(2..).unwrap_or_default(), Vec::new());
    while let Some((length, after)) = rest.split_first_chunk() {
        let length = usize::try_from(i32::from_be_bytes(*length)).ok();
        let value;
        (value, rest) = after.split_at(length.unwrap_or(0).min(after.len()));
        columns.push(length.map_or("NULL".to_string(), |_| shown(value)));
    }
    cut(&columns.join(", "), LONGEST)
}

//! The protocol of Redis, in versions 2 and 3, with inline commands, pub/sub and replication.

use super::dialogue::{Dialogue, Role, Side};
use super::label::Label;
use super::text::{Head, KEPT, LONGEST, number, plain, shown, size};
use super::transaction::Open;
use netsplit::internal::viewer::cut;
use std::collections::VecDeque;

/// The ports of Redis and of its sentinel.
const PORTS: [u16; 2] = [6379, 26379];
/// The max number of words that are kept of a value.
const WORDS: usize = 24;
/// The length of the mark that ends a snapshot of unknown size.
const MARK: usize = 40;

/// Returns whether a connection that begins with this line speaks RESP. If an inline command gets no valid reply, decoding ends there.
pub(super) fn begins(bytes: &[u8], port: u16) -> bool {
    let name = bytes.split(u8::is_ascii_whitespace).next().unwrap_or_default();
    let is_command = name.len() > 1 && name.iter().all(u8::is_ascii_uppercase);
    let line = bytes.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let is_inline =
        PORTS.contains(&port) || is_command && line.ends_with(b"\r") && !line.starts_with(b"PRI * ");
    matches!(bytes, [b'*', b'0'..=b'9', ..]) || is_inline
}

#[derive(Clone, Debug, Default)]
pub(super) struct Resp {
    command: Parser,
    reply: Parser,
    /// The commands without a reply.
    waiting: VecDeque<Command>,
    /// The client has sent `MULTI`, and not yet its end.
    is_queueing: bool,
    /// The client has subscribed in version 2, where pushes are arrays.
    is_subscribed: bool,
    /// The client is a replica: the server sends a snapshot and then commands.
    is_replica: bool,
    /// The number of coming commands that get no reply, after `CLIENT REPLY`.
    unanswered: u64,
}

/// Commands differ in what their reply means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Command {
    /// It subscribes or unsubscribes.
    Subscription,
    /// `MULTI`, or a command after it.
    Queued,
    /// Its reply has those of the queued commands.
    Exec,
    Other,
}

/// A value without its nesting.
#[derive(Clone, Debug, Default)]
struct Value {
    /// The byte that gives its type.
    kind: u8,
    words: Vec<String>,
    /// One of its elements is an error.
    has_error: bool,
}

#[derive(Clone, Debug, Default)]
struct Parser {
    head: Head,
    value: Value,
    /// The number of elements that the value lacks.
    missing: u64,
    /// The number of elements that belong to attributes, which are skipped.
    skipped: u64,
    part: Part,
}

#[derive(Clone, Debug, Default)]
enum Part {
    #[default]
    Line,
    /// The length of a string, and the bytes that are left of it and of its CRLF.
    String(u64, u64),
    /// A snapshot that ends with a mark, and the last bytes so far.
    Snapshot(Vec<u8>, Vec<u8>),
}

impl Resp {
    /// Reads a line or a string. Returns `None` if it is not RESP.
    pub(super) fn step(&mut self, from: Side, bytes: &mut &[u8], dialogue: &mut Dialogue) -> Option<()> {
        let parser = if from == Side::Client { &mut self.command } else { &mut self.reply };
        if parser.step(bytes, from, self.is_replica && from == Side::Server)? {
            let value = std::mem::take(&mut parser.value);
            match from {
                Side::Client => self.command(value, dialogue),
                Side::Server => self.reply(value, dialogue),
            }
        }
        Some(())
    }

    pub(super) fn is_between_requests(&self) -> bool {
        self.command.missing == 0 && self.command.head.bytes().is_empty()
    }

    fn command(&mut self, value: Value, dialogue: &mut Dialogue) {
        if value.words.is_empty() {
            return;
        }
        let words: Vec<String> = value.words.iter().map(|word| word.to_ascii_uppercase()).collect();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let text = value.command();
        dialogue.show(if self.is_replica { Label::minor(&text) } else { Label::new(&text) });
        match words[..] {
            ["CLIENT", "REPLY", "OFF"] => self.unanswered = u64::MAX,
            ["CLIENT", "REPLY", "SKIP"] => self.unanswered = self.unanswered.max(2),
            ["CLIENT", "REPLY", "ON"] => self.unanswered = 0,
            _ => {}
        }
        if self.is_replica || self.unanswered > 0 {
            self.unanswered = self.unanswered.saturating_sub(1);
            return;
        }
        self.is_replica = matches!(words[0], "PSYNC" | "SYNC");

        let command = match words[0] {
            "EXEC" | "DISCARD" | "RESET" => Command::Exec,
            name if name == "MULTI" || self.is_queueing => Command::Queued,
            name if name.ends_with("SUBSCRIBE") => Command::Subscription,
            _ => Command::Other,
        };
        let was_queueing = std::mem::replace(&mut self.is_queueing, command == Command::Queued);
        self.waiting.push_back(command);
        dialogue.request(&text, if was_queueing && self.is_queueing { Role::Setup } else { role(&words) });
    }

    fn reply(&mut self, value: Value, dialogue: &mut Dialogue) {
        let first = value.words.first().map_or("", String::as_str);
        let (is_array, is_push) = (value.kind == b'*', value.kind == b'>');
        if self.is_replica && is_array {
            let is_heartbeat = first.eq_ignore_ascii_case("ping");
            let label = if is_heartbeat { Label::minor("PING") } else { Label::new(value.command()) };
            return dialogue.show(label);
        }
        let command = self.waiting.front().copied();
        let is_awaited = command == Some(Command::Subscription);
        let may_push = is_push || is_array && (self.is_subscribed || is_awaited);
        let confirms = may_push && first.ends_with("subscribe");
        if confirms && is_array {
            self.is_subscribed = value.words.last().is_some_and(|count| count != "0");
        }
        let text = cut(&value.words.join(" "), LONGEST);
        let is_unasked = is_push || confirms || may_push && first.ends_with("message");
        if is_unasked && !(confirms && is_awaited) || self.waiting.pop_front().is_none() {
            let kind = if self.is_replica && value.kind == b'$' { "Snapshot" } else { "Push" };
            return dialogue.show(Label::new(format!("{kind} {text}")));
        }
        let is_error = matches!(value.kind, b'-' | b'!') || value.has_error && command == Some(Command::Exec);
        // A client that gets one of these tries again in another way, as after a redirect of HTTP.
        let is_redirect = ["MOVED ", "ASK ", "NOSCRIPT "].iter().any(|code| first.starts_with(code));
        self.is_replica &= !is_error;
        dialogue.show(Label::new(format!("{} {text}", if is_error { "Error" } else { "Reply" })));
        let open = (command == Some(Command::Queued)).then_some(Open::Writing);
        dialogue.respond_leaving(open, &text, !is_error || is_redirect);
    }
}

fn role(words: &[&str]) -> Role {
    match words[0] {
        "HELLO" | "AUTH" | "SELECT" | "CLIENT" | "COMMAND" | "READONLY" | "ASKING" | "RESET" | "QUIT" => {
            Role::Setup
        }
        "REPLCONF" | "PSYNC" | "SYNC" | "MONITOR" | "WATCH" | "UNWATCH" => Role::Setup,
        "PING" => Role::Keepalive,
        name if name.ends_with("SUBSCRIBE") => Role::Setup,
        "BLPOP" | "BRPOP" | "BRPOPLPUSH" | "BLMOVE" | "BLMPOP" | "BZPOPMIN" | "BZPOPMAX" | "BZMPOP" => {
            Role::Blocking
        }
        "XREAD" | "XREADGROUP" if words.contains(&"BLOCK") => Role::Blocking,
        _ => Role::Operation,
    }
}

impl Value {
    /// Returns the text of a command, with its name in capitals.
    fn command(mut self) -> String {
        self.words.iter_mut().take(1).for_each(|name| name.make_ascii_uppercase());
        cut(&self.words.join(" "), LONGEST)
    }
}

impl Parser {
    /// Reads a line or a string. Returns whether the value is complete, or `None` if it is invalid.
    fn step(&mut self, bytes: &mut &[u8], from: Side, is_to_replica: bool) -> Option<bool> {
        let word = match &mut self.part {
            Part::Line => {
                let is_first = self.missing == 0 && self.head.bytes().is_empty();
                if from == Side::Server && is_first && !b"+-:$*_#,(!=%|~>\r\n".contains(bytes.first()?) {
                    return None;
                }
                let Some(line) = self.head.line(bytes) else { return Some(false) };
                return self.line(&line, from, is_to_replica);
            }
            Part::String(length, left) => {
                let Some(mut head) = self.head.counted(bytes, left) else { return Some(false) };
                head.truncate((*length).min(KEPT as u64) as usize);
                let text = plain(&head).map(|text| if text.is_empty() { "\"\"".to_string() } else { text });
                text.unwrap_or_else(|| format!("({})", size(*length)))
            }
            Part::Snapshot(mark, last) => {
                let known = last.len();
                last.extend(*bytes);
                let end = last.windows(MARK).position(|window| window == mark).map(|at| at + MARK - known);
                *bytes = &bytes[end.unwrap_or(bytes.len())..];
                last.drain(..last.len().saturating_sub(MARK - 1));
                if end.is_none() {
                    return Some(false);
                }
                "for a replica".to_string()
            }
        };
        self.part = Part::Line;
        Some(self.element(Some(word)))
    }

    fn line(&mut self, line: &[u8], from: Side, is_to_replica: bool) -> Option<bool> {
        // A master sends empty lines while it prepares a snapshot.
        let Some((&kind, rest)) = line.split_first() else { return Some(false) };
        let is_outermost = self.missing == 0;
        if is_outermost && from == Side::Client && kind != b'*' {
            self.value.words = plain(line)?.split_whitespace().take(WORDS).map(String::from).collect();
            return Some(true);
        }
        self.missing = self.missing.max(1);
        if self.value.kind == 0 && self.skipped == 0 && kind != b'|' {
            self.value.kind = kind;
        }
        self.value.has_error |= matches!(kind, b'-' | b'!');
        let is_snapshot = is_to_replica && is_outermost;
        let word = match (kind, rest) {
            (b'+' | b'-' | b':' | b',' | b'(' | b'#', _) => Some(shown(rest)),
            (b'_', _) | (b'$' | b'*', b"-1") => Some("(nil)".to_string()),
            (b'*' | b'~' | b'%', b"0") => Some("(empty)".to_string()),
            (b'$', [b'E', b'O', b'F', b':', mark @ ..]) if is_snapshot && mark.len() == MARK => {
                self.part = Part::Snapshot(mark.to_vec(), Vec::new());
                return Some(false);
            }
            (b'$' | b'=' | b'!', _) => {
                let length: u64 = number(rest)?;
                self.part = Part::String(length, length.checked_add(if is_snapshot { 0 } else { 2 })?);
                return Some(false);
            }
            (b'*' | b'~' | b'>' | b'%' | b'|', _) => {
                let count =
                    number::<u64>(rest)?.checked_mul(if matches!(kind, b'%' | b'|') { 2 } else { 1 })?;
                // An attribute comes before a value, and is not one itself.
                let more = count.checked_add(u64::from(kind == b'|'))?;
                self.missing = self.missing.checked_add(more)?;
                if kind == b'|' || self.skipped > 0 {
                    self.skipped = self.skipped.checked_add(more)?;
                }
                None
            }
            _ => return None,
        };
        Some(self.element(word))
    }

    /// Counts an element, and returns whether it is the last.
    fn element(&mut self, word: Option<String>) -> bool {
        let words = &mut self.value.words;
        let has_room = words.len() < WORDS && words.iter().map(String::len).sum::<usize>() < 2 * LONGEST;
        words.extend(word.filter(|_| self.skipped == 0 && has_room));
        self.skipped = self.skipped.saturating_sub(1);
        self.missing -= 1;
        self.missing == 0
    }
}

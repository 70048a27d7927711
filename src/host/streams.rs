//! The standard streams of a program that speaks with other nodes over them.

use crate::message::read;
use crate::packet::{Content, Packet};
use netsplit::simulation::time::Time;
use serde_json::Value;
use std::collections::VecDeque;
use std::sync::Arc;

/// The sender of the opening.
pub(crate) const SETUP: &str = "c0";
/// The most characters of a message that describe a flood.
const SHOWN: usize = 200;

/// What a program is told first, and what has to wait for its answers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Streams {
    /// The lines that it gets before anybody else speaks to it: `init` and perhaps `topology`, with the ids 1 and 2.
    opening: Arc<[String]>,
    told: usize,
    answered: usize,
    waiting: VecDeque<Packet>,
    /// It has sent a message to another node since it started, so it may need an answer to finish the opening.
    has_asked: bool,
    /// It has answered the whole opening once. After a restart, it is told again.
    pub(crate) has_opened: bool,
    /// What is wrong with the first line that breaks the protocol.
    pub(crate) flaw: Option<String>,
    /// The most messages that it may send to nodes and services in one second.
    max_rate: u64,
    /// The last second in which it has sent such messages, and their number.
    sent: (u64, u64),
    /// The message that was one too many.
    pub(crate) flood: Option<String>,
}

impl Streams {
    pub(crate) fn new(opening: Vec<String>, max_rate: u64) -> Streams {
        Streams { opening: opening.into(), max_rate, ..Streams::default() }
    }

    /// Forgets what an earlier process of the node was told.
    pub(crate) fn restart(&mut self) {
        (self.told, self.answered, self.has_asked) = (0, 0, false);
        self.waiting.clear();
    }

    pub(crate) fn receive(&mut self, packet: Packet) {
        self.waiting.push_back(packet);
    }

    /// Returns what the program can be told now.
    pub(crate) fn next(&mut self) -> Option<Packet> {
        if self.is_open() {
            return self.waiting.pop_front();
        }
        if self.told == self.answered {
            self.told += 1;
            return Some(Packet::line(self.opening[self.answered].clone()));
        }
        // Many programs ask a service while they handle `init`. Only clients have to wait then.
        let place = self.waiting.iter().position(|packet| self.has_asked && !is_from_client(packet))?;
        self.waiting.remove(place)
    }

    /// Takes an answer to the opening. Returns whether the message is one.
    pub(crate) fn answer(&mut self, to: &str, line: &str) -> bool {
        if to != SETUP {
            self.has_asked = true;
            return false;
        }
        let Some((_, body)) = read(line) else { return true };
        let id = body.get("in_reply_to").and_then(Value::as_u64);
        let is_repeated = id.is_some_and(|id| (1..=self.answered as u64).contains(&id));
        let request = self.opening.get(self.answered).filter(|_| !is_repeated);
        let Some((_, request)) = request.and_then(|request| read(request)) else { return true };

        let (kind, expected) = (request["type"].as_str().unwrap_or_default(), &request["msg_id"]);
        let answer = body.get("type").and_then(Value::as_str).unwrap_or_default();
        if answer == "error" {
            self.object(format!("answers `{kind}` with an error: {line}"));
        } else if answer != format!("{kind}_ok") || id != expected.as_u64() {
            self.object(format!(
                "answers `{kind}` with {line}: expected the type \"{kind}_ok\", and {expected} in \"in_reply_to\""
            ));
        }
        self.answered = self.told;
        self.has_opened |= self.is_open();
        true
    }

    /// Counts a message, and returns whether it is sent. After a flood only clients get messages, so that the run ends.
    pub(crate) fn lets_pass(&mut self, to: &str, line: &str, now: Time) -> bool {
        if is_client(to) {
            return true;
        }
        let second = now.since(Time::ZERO).as_secs();
        self.sent = (second, if self.sent.0 == second { self.sent.1 + 1 } else { 1 });
        if self.sent.1 > self.max_rate && self.flood.is_none() {
            let (most, line) = (self.max_rate, line.chars().take(SHOWN).collect::<String>());
            self.flood = Some(format!(
                "has sent more than {most} messages in one second; do nodes forward them in a loop? The last is {line}"
            ));
        }
        self.flood.is_none()
    }

    fn is_open(&self) -> bool {
        self.answered == self.opening.len()
    }

    /// Records that a line breaks the protocol.
    pub(crate) fn object(&mut self, flaw: String) {
        self.flaw.get_or_insert(flaw);
    }
}

/// The names of clients are `c1`, `c2` and so on.
fn is_client(name: &str) -> bool {
    name.starts_with('c')
}

fn is_from_client(packet: &Packet) -> bool {
    let Content::Line(line) = &packet.content else { return false };
    read(line).is_some_and(|(from, _)| is_client(&from))
}

//! A node. It answers `init`; README.md says which other requests it must handle.

use std::collections::BTreeMap;
use std::fmt;
use std::io;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant};

#[derive(Default)]
struct Node {
    /// The name of this node, and the names of all nodes.
    own: String,
    all: Vec<Json>,
}

impl Node {
    /// Called for each message.
    fn handle(&mut self, sender: &str, body: &Json) {
        match body["type"].text() {
            "init" => {
                self.own = body["node_id"].text().to_string();
                self.all = body["node_ids"].list().to_vec();
                self.answer(sender, body, object([("type", "init_ok".into())]));
            }
            _ => {}
        }
    }

    /// Called ten times a second.
    fn tick(&mut self) {}

    fn send(&self, to: &str, body: Json) {
        println!("{}", object([("src", self.own.as_str().into()), ("dest", to.into()), ("body", body)]));
    }

    fn answer(&self, sender: &str, request: &Json, mut body: Json) {
        if let Json::Object(fields) = &mut body {
            fields.insert("in_reply_to".to_string(), request["msg_id"].clone());
        }
        self.send(sender, body);
    }
}

fn main() {
    let (sender, messages) = channel();
    thread::spawn(move || {
        for line in io::stdin().lines() {
            sender.send(Json::read(&line.expect("a line"))).expect("the node listens");
        }
    });
    let (mut node, pause) = (Node::default(), Duration::from_millis(100));
    let mut next = Instant::now() + pause;
    loop {
        match messages.recv_timeout(next.saturating_duration_since(Instant::now())) {
            Ok(message) => node.handle(message["src"].text(), &message["body"]),
            Err(RecvTimeoutError::Disconnected) => return,
            Err(RecvTimeoutError::Timeout) => {
                node.tick();
                next += pause;
            }
        }
    }
}

/// A JSON value. All numbers in the tests are integers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(dead_code)]
enum Json {
    Null,
    Bool(bool),
    Number(i64),
    Text(String),
    List(Vec<Json>),
    Object(BTreeMap<String, Json>),
}

fn object<const N: usize>(fields: [(&str, Json); N]) -> Json {
    Json::Object(fields.into_iter().map(|(name, value)| (name.to_string(), value)).collect())
}

impl From<&str> for Json {
    fn from(text: &str) -> Json {
        Json::Text(text.to_string())
    }
}

/// Returns a field of an object, or `Null` if there is none: `body["key"]`.
impl std::ops::Index<&str> for Json {
    type Output = Json;

    fn index(&self, name: &str) -> &Json {
        match self {
            Json::Object(fields) => fields.get(name).unwrap_or(&Json::Null),
            _ => &Json::Null,
        }
    }
}

#[allow(dead_code)]
impl Json {
    fn text(&self) -> &str {
        if let Json::Text(text) = self { text } else { "" }
    }

    fn number(&self) -> i64 {
        if let Json::Number(number) = self { *number } else { 0 }
    }

    fn list(&self) -> &[Json] {
        if let Json::List(list) = self { list } else { &[] }
    }

    fn read(line: &str) -> Json {
        let characters: Vec<char> = line.chars().collect();
        Reader { characters, at: 0 }.value()
    }
}

impl fmt::Display for Json {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = |index| if index == 0 { "" } else { "," };
        match self {
            Json::Null => write!(f, "null"),
            Json::Bool(value) => write!(f, "{value}"),
            Json::Number(number) => write!(f, "{number}"),
            Json::Text(text) => {
                write!(f, "\"")?;
                for c in text.chars() {
                    match c {
                        '"' | '\\' => write!(f, "\\{c}")?,
                        c if c < ' ' => write!(f, "\\u{:04x}", c as u32)?,
                        c => write!(f, "{c}")?,
                    }
                }
                write!(f, "\"")
            }
            Json::List(list) => {
                write!(f, "[")?;
                for (index, value) in list.iter().enumerate() {
                    write!(f, "{}{value}", separator(index))?;
                }
                write!(f, "]")
            }
            Json::Object(fields) => {
                write!(f, "{{")?;
                for (index, (name, value)) in fields.iter().enumerate() {
                    write!(f, "{}{}:{value}", separator(index), Json::from(name.as_str()))?;
                }
                write!(f, "}}")
            }
        }
    }
}

struct Reader {
    characters: Vec<char>,
    at: usize,
}

impl Reader {
    /// Returns the next non-whitespace character without consuming it.
    fn peek(&mut self) -> char {
        while self.characters[self.at].is_whitespace() {
            self.at += 1;
        }
        self.characters[self.at]
    }

    /// Reads comma-separated values up to `end`.
    fn until(&mut self, end: char, mut read: impl FnMut(&mut Reader)) {
        self.at += 1;
        while self.peek() != end {
            read(self);
            if self.peek() == ',' {
                self.at += 1;
            }
        }
        self.at += 1;
    }

    fn value(&mut self) -> Json {
        match self.peek() {
            '"' => Json::Text(self.text()),
            '[' => {
                let mut list = Vec::new();
                self.until(']', |reader| list.push(reader.value()));
                Json::List(list)
            }
            '{' => {
                let mut fields = BTreeMap::new();
                self.until('}', |reader| {
                    let name = reader.text();
                    assert_eq!(reader.peek(), ':', "after the name of a field");
                    reader.at += 1;
                    fields.insert(name, reader.value());
                });
                Json::Object(fields)
            }
            _ => {
                let rest = self.characters[self.at..].iter();
                let word: String = rest.take_while(|c| c.is_alphanumeric() || "+-.".contains(**c)).collect();
                self.at += word.len();
                match word.as_str() {
                    "null" => Json::Null,
                    "true" | "false" => Json::Bool(word == "true"),
                    number => Json::Number(number.parse().expect("an integer")),
                }
            }
        }
    }

    fn text(&mut self) -> String {
        // Collected as UTF-16, because `\u` escapes are UTF-16 code units.
        let mut units = Vec::new();
        assert_eq!(self.peek(), '"', "at the start of a string");
        loop {
            self.at += 1;
            let c = match self.characters[self.at] {
                '"' => break,
                '\\' => {
                    self.at += 1;
                    match self.characters[self.at] {
                        'b' => '\u{8}',
                        'f' => '\u{c}',
                        'n' => '\n',
                        'r' => '\r',
                        't' => '\t',
                        'u' => {
                            let digits: String = self.characters[self.at + 1..self.at + 5].iter().collect();
                            units.push(u16::from_str_radix(&digits, 16).expect("four digits"));
                            self.at += 4;
                            continue;
                        }
                        c => c,
                    }
                }
                c => c,
            };
            units.extend_from_slice(c.encode_utf16(&mut [0; 2]));
        }
        self.at += 1;
        String::from_utf16_lossy(&units)
    }
}

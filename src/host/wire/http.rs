//! HTTP/1.0 and HTTP/1.1 (RFC 9112).

use super::dialogue::{Dialogue, End, Role, Side};
use super::label::Label;
use super::text::{Head, KEPT, advance, first_line, number, plain, size};
use netsplit::process::Mark;
use std::collections::VecDeque;

const METHODS: [&str; 9] = ["GET", "HEAD", "POST", "PUT", "DELETE", "CONNECT", "OPTIONS", "TRACE", "PATCH"];

/// Returns whether a connection that begins with these bytes speaks HTTP/1, or may do so once the line is complete.
pub(super) fn begins(bytes: &[u8]) -> bool {
    match bytes.iter().take(KEPT).position(|byte| *byte == b'\n') {
        Some(end) => {
            [b" HTTP/1.0", b" HTTP/1.1"].iter().any(|it| bytes[..end].trim_ascii_end().ends_with(*it))
        }
        None => METHODS.iter().any(|method| bytes.starts_with(format!("{method} /").as_bytes())),
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Http {
    request: Message,
    response: Message,
    /// The methods of the requests without a response.
    methods: VecDeque<Method>,
}

/// Methods differ in whether their response has a body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Method {
    Head,
    Connect,
    Other,
}

#[derive(Clone, Debug, Default)]
struct Message {
    part: Part,
    line: Head,
    /// The status code and its phrase.
    status: (u16, String),
    length: Option<u64>,
    is_chunked: bool,
    is_body_shown: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Part {
    #[default]
    Start,
    Headers,
    /// The number of bytes that are left of the body, or of a chunk.
    Body(u64),
    UntilClose,
    ChunkSize,
    Trailers,
}

impl Http {
    /// Reads a line, or a part of a body.
    pub(super) fn step(&mut self, from: Side, bytes: &mut &[u8], dialogue: &mut Dialogue) -> Result<(), End> {
        let message = if from == Side::Client { &mut self.request } else { &mut self.response };
        let next = if let Part::Body(_) | Part::UntilClose = message.part {
            message.body(bytes, dialogue)
        } else {
            let Some(line) = message.line.line(bytes) else { return Ok(()) };
            match (message.part, line.is_empty()) {
                (Part::Start, false) => self.start(from, &line, dialogue).ok_or(End::Invalid)?,
                (Part::Headers, false) => message.header(&line.to_ascii_lowercase()),
                (Part::Headers, true) if from == Side::Client => message.framing().unwrap_or(Part::Start),
                (Part::Headers, true) => return self.end_of_head(dialogue),
                (Part::ChunkSize, false) => chunk(&line).ok_or(End::Invalid)?,
                (Part::Trailers, true) => Part::Start,
                _ => return Ok(()),
            }
        };
        self.go_to(next, from, dialogue);
        Ok(())
    }

    fn start(&mut self, from: Side, line: &[u8], dialogue: &mut Dialogue) -> Option<Part> {
        // A reason phrase may have any bytes above 127 (RFC 9112, 4).
        let line = plain(String::from_utf8_lossy(line).as_bytes())?;
        let (first, rest) = line.split_once(' ')?;
        if from == Side::Server {
            let code = number(rest.as_bytes().get(..3)?).filter(|_| first.starts_with("HTTP/1."))?;
            self.response.status = (code, rest.to_string());
            let text = format!("{} {rest}", if is_served(code) { "Reply" } else { "Error" });
            let label = if code == 100 { Label::minor(format!("Interim {rest}")) } else { Label::new(text) };
            dialogue.show(label);
            return Some(Part::Headers);
        }
        first.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'-').then_some(())?;
        self.methods.push_back(match first {
            "HEAD" => Method::Head,
            "CONNECT" => Method::Connect,
            _ => Method::Other,
        });
        let text = format!("{first} {}", rest.split(' ').next()?);
        dialogue.request(&text, Role::Operation);
        dialogue.show(Label::new(text));
        Some(Part::Headers)
    }

    /// Decides how the body of a response ends (RFC 9112, 6.3).
    fn end_of_head(&mut self, dialogue: &mut Dialogue) -> Result<(), End> {
        let next = match (self.response.status.0, self.methods.front()) {
            (101, _) | (200..300, Some(Method::Connect)) => {
                self.go_to(Part::Start, Side::Server, dialogue);
                return Err(End::Upgraded);
            }
            (100..200, _) => {
                self.response = Message::default();
                return Ok(());
            }
            (204 | 304, _) | (_, Some(Method::Head)) => Part::Start,
            _ => self.response.framing().unwrap_or(Part::UntilClose),
        };
        self.go_to(next, Side::Server, dialogue);
        Ok(())
    }

    fn go_to(&mut self, part: Part, from: Side, dialogue: &mut Dialogue) {
        match (part, from) {
            (Part::Start, Side::Client) => self.request = Message::default(),
            (Part::Start, Side::Server) => {
                let (code, text) = std::mem::take(&mut self.response).status;
                self.methods.pop_front();
                // The server works, but a client without credentials makes no progress.
                let is_refused = matches!(code, 401 | 403 | 407);
                if is_refused {
                    dialogue.mark(Mark::Refused);
                } else if is_served(code) && code >= 400 {
                    dialogue.reject();
                }
                dialogue.respond(&text, is_served(code) && !is_refused);
            }
            (_, Side::Client) => self.request.part = part,
            (_, Side::Server) => self.response.part = part,
        }
    }

    /// Ends a body that lasts until the server closes, or of which the client has seen enough.
    pub(super) fn close(&mut self, by: Side, dialogue: &mut Dialogue) {
        if self.response.part == Part::UntilClose || by == Side::Client && self.response.part != Part::Start {
            self.go_to(Part::Start, Side::Server, dialogue);
        }
    }
}

impl Message {
    fn header(&mut self, line: &[u8]) -> Part {
        if let Some(value) = line.strip_prefix(b"content-length:") {
            self.length = number(value);
        } else if let Some(value) = line.strip_prefix(b"transfer-encoding:") {
            self.is_chunked = value.trim_ascii().ends_with(b"chunked");
        }
        Part::Headers
    }

    /// Returns the part after the headers, if they say how the body ends.
    fn framing(&self) -> Option<Part> {
        match (self.is_chunked, self.length) {
            (true, _) => Some(Part::ChunkSize),
            (false, Some(0)) => Some(Part::Start),
            (false, length) => length.map(Part::Body),
        }
    }

    fn body(&mut self, bytes: &mut &[u8], dialogue: &mut Dialogue) -> Part {
        let mut left = if let Part::Body(left) = self.part { left } else { u64::MAX };
        let length = if self.part == Part::UntilClose { bytes.len() as u64 } else { left };
        let taken = advance(bytes, &mut left);
        // Each chunk may be an event of a stream.
        if !std::mem::replace(&mut self.is_body_shown, left > 0) {
            dialogue.show_body(&first_line(taken).unwrap_or_else(|| format!("({})", size(length))));
        }
        match (self.part, left) {
            (Part::UntilClose, _) => Part::UntilClose,
            (_, 0) if self.is_chunked => Part::ChunkSize,
            (_, 0) => Part::Start,
            _ => Part::Body(left),
        }
    }
}

/// Codes of 4xx are answers of a server that works, except for a timeout and overload.
fn is_served(code: u16) -> bool {
    code < 500 && code != 408 && code != 429
}

fn chunk(line: &[u8]) -> Option<Part> {
    let digits = str::from_utf8(line).ok()?.split(';').next()?.trim();
    Some(match u64::from_str_radix(digits, 16).ok()? {
        0 => Part::Trailers,
        length => Part::Body(length),
    })
}

//! Recognises the protocol of a connection by the client's first bytes, and handles protocols that are not decoded.

use super::dialogue::{Dialogue, End, Role, Side};
use super::http::{self, Http};
use super::label::Label;
use super::postgres::{self, Postgres};
use super::resp::{self, Resp};
use super::text::{KEPT, first_line, size};
use netsplit::process::Mark;

/// A connection with more unanswered requests is no longer decoded.
const MAX_WAITING: usize = 1 << 20;
/// The content type of a handshake record (RFC 8446, 5.1).
const TLS_HANDSHAKE: u8 = 22;

#[derive(Clone, Debug)]
pub(super) enum Decoder {
    /// The server's port, and the client's first bytes, which are too few to tell.
    Unknown(u16, Vec<u8>),
    Http(Http),
    Resp(Resp),
    Postgres(Postgres),
    /// An operation lasts from bytes of the client until the first bytes back.
    Other,
    /// Like `Other`, after the handshake.
    Tls,
    /// A WebSocket or a tunnel, which has no operations.
    Upgraded,
}

impl Decoder {
    /// Reads the next bytes that one side has sent.
    pub(super) fn read(&mut self, from: Side, mut bytes: &[u8], dialogue: &mut Dialogue) {
        while !bytes.is_empty() {
            let before = bytes;
            // Each step reads at most one message.
            let step = match self {
                _ if dialogue.waiting() > MAX_WAITING && !matches!(self, Decoder::Other) => Err(End::Invalid),
                Decoder::Unknown(..) => return self.recognise(from, bytes, dialogue),
                Decoder::Http(http) => http.step(from, &mut bytes, dialogue),
                Decoder::Resp(resp) => resp.step(from, &mut bytes, dialogue).ok_or(End::Invalid),
                Decoder::Postgres(postgres) => postgres.step(from, &mut bytes, dialogue),
                Decoder::Other | Decoder::Tls | Decoder::Upgraded => return self.pass(from, bytes, dialogue),
            };
            match step {
                Ok(()) => {}
                Err(End::Invalid) => {
                    *self = Decoder::Other;
                    bytes = before;
                }
                Err(End::Encrypted) => *self = Decoder::Tls,
                Err(End::Upgraded) => *self = Decoder::Upgraded,
            }
        }
    }

    fn recognise(&mut self, from: Side, bytes: &[u8], dialogue: &mut Dialogue) {
        let Decoder::Unknown(port, first) = self else { return };
        let mut first = std::mem::take(first);
        if from == Side::Server {
            *self = Decoder::Other;
            self.read(Side::Client, &first, dialogue);
            dialogue.take_label();
            return self.read(from, bytes, dialogue);
        }
        first.extend(bytes);
        let has_line = first.contains(&b'\n') || first.len() >= KEPT;
        *self = match first[..] {
            [TLS_HANDSHAKE, 3, ..] => Decoder::Tls,
            _ if postgres::begins(&first) => Decoder::Postgres(Postgres::default()),
            _ if has_line && http::begins(&first) => Decoder::Http(Http::default()),
            _ if has_line && resp::begins(&first, *port) => Decoder::Resp(Resp::default()),
            _ if !has_line && (first.len() < 8 || http::begins(&first) || resp::begins(&first, *port)) => {
                dialogue.show(Label::new(undecoded(bytes)));
                Decoder::Unknown(*port, std::mem::take(&mut first))
            }
            _ => Decoder::Other,
        };
        self.read(from, &first, dialogue);
    }

    /// Reads bytes that are not decoded.
    fn pass(&self, from: Side, bytes: &[u8], dialogue: &mut Dialogue) {
        let is_tls = matches!(self, Decoder::Tls);
        let is_handshake = is_tls && bytes.starts_with(&[TLS_HANDSHAKE, 3]);
        let text = match (is_tls, is_handshake) {
            (true, true) => format!("Handshake of TLS, {}", size(bytes.len() as u64)),
            (true, false) => format!("TLS {}", size(bytes.len() as u64)),
            (false, _) => undecoded(bytes),
        };
        match from {
            Side::Client if dialogue.is_waiting() || matches!(self, Decoder::Upgraded) => {}
            Side::Client => {
                dialogue.request(&text, if is_handshake { Role::Setup } else { Role::Operation });
                // The protocol may have no responses.
                dialogue.mark(Mark::Estimated);
            }
            Side::Server => {
                while dialogue.is_waiting() {
                    dialogue.mark(Mark::Estimated);
                    dialogue.respond(&text, true);
                }
            }
        }
        dialogue.show(if is_handshake { Label::minor(text) } else { Label::new(text) });
    }

    /// Handles the end of the connection: the server's FIN, or a client that closes upon what it has just read.
    pub(super) fn close(&mut self, by: Side, dialogue: &mut Dialogue) {
        if let Decoder::Http(http) = self {
            http.close(by, dialogue);
        }
    }

    /// Returns whether the protocol is unknown, and may thus have no responses.
    pub(super) fn is_undecoded(&self) -> bool {
        matches!(self, Decoder::Unknown(..) | Decoder::Other)
    }

    /// Returns `false` while the first request is incomplete.
    pub(super) fn is_between_requests(&self) -> bool {
        match self {
            Decoder::Unknown(_, first) => first.is_empty(),
            Decoder::Resp(resp) => resp.is_between_requests(),
            _ => true,
        }
    }
}

fn undecoded(bytes: &[u8]) -> String {
    match first_line(bytes) {
        Some(line) => format!("Text {line}"),
        None => format!("Data {}", super::text::describe(bytes)),
    }
}

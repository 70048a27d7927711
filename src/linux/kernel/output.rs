//! Splits stdout and stderr into lines.

use super::Kernel;
use crate::{Line, Turn, limits};
use netsplit::process::sorted::Map;

/// Checks see this many of the last bytes of a line that has no newline yet.
const UNFINISHED: usize = 4_096;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Channel {
    Stdout,
    Stderr,
    /// The file [`RECORDS`](crate::RECORDS).
    Records,
}

/// An output of the first process, or of a further one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Stream {
    pub(crate) process: Option<u64>,
    pub(crate) channel: Channel,
}

impl Stream {
    /// The stdout of the first process.
    pub(crate) const STDOUT: Stream = Stream { process: None, channel: Channel::Stdout };
}

#[derive(Default)]
pub(super) struct Output {
    /// The bytes after the last newline, for each stream that has any.
    unfinished: Map<Stream, Vec<u8>>,
    has_changed: bool,
    has_new_records: bool,
    lines: Vec<Line>,
    records: Vec<(Option<u64>, String)>,
    total_bytes: usize,
    total_lines: usize,
}

impl Output {
    fn finish_line(&mut self, stream @ Stream { process, channel }: Stream) {
        let bytes = self.unfinished.remove(&stream).unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes).trim_end().to_string();
        match channel {
            Channel::Records => self.records.push((process, text)),
            _ => self.lines.push(Line { process, is_error: channel == Channel::Stderr, text }),
        }
        self.total_lines += 1;
    }

    fn finish_if(&mut self, is_meant: impl Fn(&Stream) -> bool) {
        for stream in self.unfinished.keys().copied().filter(is_meant).collect::<Vec<_>>() {
            self.finish_line(stream);
            self.has_changed = true;
        }
    }

    /// Moves the new output to `turn`. At the end, a line needs no newline.
    pub(super) fn drain_into(&mut self, turn: &mut Turn, is_end: bool) {
        if is_end {
            self.finish_if(|_| true);
        }
        turn.lines = std::mem::take(&mut self.lines);
        turn.records = std::mem::take(&mut self.records);
        if std::mem::take(&mut self.has_new_records) {
            for (stream, bytes) in &self.unfinished {
                if stream.channel == Channel::Records && bytes.trim_ascii_end().ends_with(b"}") {
                    turn.unfinished_records.push((stream.process, String::from_utf8_lossy(bytes).into()));
                }
            }
        }

        let tail = |channel| {
            let bytes =
                self.unfinished.get(&Stream { process: None, channel }).map_or(&[][..], Vec::as_slice);
            String::from_utf8_lossy(&bytes[bytes.len().saturating_sub(UNFINISHED)..]).into()
        };
        turn.unfinished =
            std::mem::take(&mut self.has_changed).then(|| [Channel::Stdout, Channel::Stderr].map(tail));
    }
}

impl Kernel {
    pub(super) fn print(&mut self, stream: Stream, bytes: &[u8]) {
        let output = &mut self.output;
        (output.total_bytes, output.has_changed) = (output.total_bytes + bytes.len(), true);
        output.has_new_records |= stream.channel == Channel::Records;
        for (index, part) in bytes.split(|byte| *byte == b'\n').enumerate() {
            if index > 0 {
                output.finish_line(stream);
            }
            if !part.is_empty() {
                output.unfinished.entry(stream).or_default().extend(part);
            }
        }
        // Printing takes time, or a program that does nothing else would never end its turn.
        self.spend(1_000 + 10 * bytes.len() as u64);
    }

    /// Reports the end of a further process, after all that it has printed.
    pub(super) fn report_exit(&mut self, id: u64, status: i32) {
        self.output.finish_if(|stream| stream.process == Some(id));
        self.turn.exits.push((id, status));
    }

    /// Reports a further process that could not start.
    pub(crate) fn fail_to_spawn(&mut self, id: u64, reason: &str, status: i32) {
        self.print(Stream { process: Some(id), channel: Channel::Stderr }, reason.as_bytes());
        self.report_exit(id, status);
    }

    /// Describes the limit on output if the node has exceeded it.
    pub(crate) fn exceeded_output(&self) -> Option<String> {
        match (self.output.total_bytes > limits::OUTPUT_BYTES, self.output.total_lines > limits::OUTPUT_LINES)
        {
            (true, _) => Some(format!("{} MiB of output", limits::OUTPUT_BYTES >> 20)),
            (_, true) => Some(format!("{} lines of output", limits::OUTPUT_LINES)),
            _ => None,
        }
    }

    /// Adds a line of the simulator to stderr, after all that programs have printed.
    pub(crate) fn print_last(&mut self, text: String) {
        self.output.finish_if(|_| true);
        self.output.lines.push(Line { process: None, is_error: true, text });
    }
}

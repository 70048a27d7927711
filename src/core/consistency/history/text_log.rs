//! Parses the text logs of Jepsen and Maelstrom. Each event is a line `PROCESS :type :f value`, separated by tabs or spaces.
//! `history.txt` has nothing else. In a log, the name of the logger precedes it, in one of these layouts:
//!
//! ```text
//! INFO  jepsen.util - 0 :invoke :read nil
//! INFO [2020-01-02 03:04:05,006] jepsen worker 0 - jepsen.util 0 :invoke :read nil
//! 2024-01-02 03:04:05,006{GMT} INFO [jepsen worker 0] jepsen.util: 0 :invoke :read nil
//! ```

use super::event::{HistoryError, Kind, Parsed, Process, Recorded};
use super::notation::Reader;

const EXPECTED: &str = "expected `PROCESS :type :f value`, optionally after `INFO  jepsen.util -`";
const LEVELS: [&str; 5] = ["INFO", "WARN", "ERROR", "DEBUG", "TRACE"];

enum Line {
    Event(Parsed),
    /// An event of the nemesis.
    Skipped,
    /// A message of another logger.
    Message,
    Other,
}

/// Returns `None` if no line is an event of a client or of the nemesis.
pub(super) fn parse(text: &str) -> Result<Option<Vec<Parsed>>, HistoryError> {
    let (mut events, mut has_events) = (Vec::new(), false);
    // Messages and errors can go on over several lines, such as a stack trace. Other events cannot.
    let mut goes_on = false;
    for (line, text) in (1..).zip(text.lines()).filter(|(_, text)| !text.trim().is_empty()) {
        match read_line(text, line)? {
            Line::Event(event) => {
                goes_on = matches!(event.event.kind, Kind::Fail | Kind::Info);
                events.push(event);
                has_events = true;
            }
            Line::Skipped => (goes_on, has_events) = (true, true),
            Line::Message => goes_on = true,
            Line::Other if goes_on => {}
            Line::Other if !has_events => {
                let what = "this is not a history: expected events as EDN, such as {:process 0, :type :invoke, :f :read, \
                            :value nil}, the same as JSON, or lines such as `0 :invoke :read nil`";
                return Err(HistoryError { line, what: what.to_string() });
            }
            Line::Other => {
                let what = format!("this is neither an event nor a line of a log: {EXPECTED}");
                return Err(HistoryError { line, what });
            }
        }
    }
    Ok(has_events.then_some(events))
}

fn read_line(text: &str, line: usize) -> Result<Line, HistoryError> {
    let error = |what: &str| Err(HistoryError { line, what: format!("{what}: {EXPECTED}") });
    let words: Vec<&str> = text.split_whitespace().collect();
    let is_logger = |word: &&str| word.trim_end_matches(':') == "jepsen.util";
    let kind_of = |word: &str| word.strip_prefix(':').and_then(Kind::from_name);
    // Another event can follow in the same line, which is an error.
    let logger = words.iter().take_while(|word| kind_of(word).is_none()).position(is_logger);
    // The process precedes the type. Without a valid type, it is the first word after the logger and a hyphen.
    let start = match (logger, words.iter().position(|word| kind_of(word).is_some())) {
        (None, _) => 0,
        (Some(logger), Some(kind)) if kind > logger + 1 => kind - 1,
        (Some(logger), _) => logger + 1 + usize::from(words.get(logger + 1) == Some(&"-")),
    };
    // Messages can also contain keywords, over several lines.
    let is_event = |kind: &str| kind.starts_with(':') && (logger.is_some() || kind_of(kind).is_some());
    let (process, kind, f) = match words[start..] {
        [process, kind, f, _, ..] if is_event(kind) => (process, kind, f),
        [] => return error("the line is truncated"),
        [_, kind] | [_, kind, _] if is_event(kind) => return error("the line is truncated"),
        _ if logger.is_some() || words.iter().take(4).any(|word| LEVELS.contains(word)) => {
            return Ok(Line::Message);
        }
        _ => return Ok(Line::Other),
    };
    let Some(kind) = kind_of(kind) else { return error("the type is not :invoke, :ok, :fail or :info") };
    let process = match Process::parse(process.trim_start_matches(':'), kind) {
        Process::Client(process) => process,
        Process::Nemesis => return Ok(Line::Skipped),
        Process::Unknown => return error("the process is not a number"),
    };
    let Some(f) = f.strip_prefix(':') else { return error("the operation does not start with a colon") };
    // The rest of the line after these words, with its white space.
    let value = words[..start + 3]
        .iter()
        .fold(text, |rest, word| rest.trim_start().strip_prefix(word).unwrap_or(rest));
    let mut reader = Reader::new(value);
    let value = reader.value().map_err(|error| HistoryError { line, ..error })?;
    // An error can follow the value, after a tab.
    let rest = reader.rest;
    let is_error = rest.starts_with('\t') || matches!(kind, Kind::Fail | Kind::Info);
    if !rest.trim().is_empty() && !is_error
        || rest.split_whitespace().any(|word| is_logger(&word) || kind_of(word).is_some())
    {
        let rest: String = rest.trim().chars().take(20).collect();
        return error(&format!("unexpected `{rest}` after the value {value}"));
    }
    let event = Recorded { line, process, kind, f: f.to_string(), value, key: None, time: None };
    Ok(Line::Event(event.into()))
}

//! The grammar of the events that faults are tied to, in scenarios, in Rust and in kept failures.
//!
//! ```text
//! NODE sends    [KIND]   [#N] [to NODE]   [, DURATION later]
//! NODE receives [KIND]   [#N] [from NODE] [, DURATION later]
//! NODE fires    [TIMER]  [#N]             [, DURATION later]
//! NODE writes   [RECORD] [#N]             [, DURATION later]
//! ```
//!
//! A name can be in backticks. Kept failures also have `earlier`, and scripts `NODE syncs [RECORD]`: a write becomes durable.

use crate::base::time::{nanoseconds_of, parse_span};

const EXPECTED: &str = "expected an event such as \"coordinator receives Vote #3\", \"a sends Accept #2 to b\" or \
                        \"a writes log, 5ms later\"; the verbs are sends, receives, fires and writes, and in a script syncs";
const NO_FIELDS: &str =
    "expected the kind of a message without its fields; a script can add one variant, as in `Decided(Abort)`";
pub(crate) const ONLY_IN_SCRIPTS: &str = "only the step of a script can wait for `syncs`";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verb {
    Sends,
    Receives,
    Fires,
    Writes,
    Syncs,
}

/// An event as it is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct EventText<'t> {
    pub(crate) node: &'t str,
    pub(crate) verb: Verb,
    /// The kind of the message or timer, or the name of the record.
    pub(crate) name: Option<&'t str>,
    /// Which occurrence, counted from one.
    pub(crate) ordinal: usize,
    /// The node at the other end of a message.
    pub(crate) peer: Option<&'t str>,
    /// Nanoseconds after the event.
    pub(crate) offset: i64,
}

impl<'t> EventText<'t> {
    pub(crate) fn parse(text: &'t str) -> Result<EventText<'t>, String> {
        let words = words(text)?;
        let (event, offset) =
            words.split_at(words.iter().position(|word| *word == ",").unwrap_or(words.len()));
        if event.iter().any(|word| !word.starts_with('`') && word.contains('(') && !word.ends_with(')')) {
            return Err(NO_FIELDS.to_string());
        }
        let [node, verb, rest @ ..] = event else { return Err(EXPECTED.to_string()) };

        let (verb, rest, peer) = match (*verb, rest) {
            ("sends", [rest @ .., "to", peer]) => (Verb::Sends, rest, Some(*peer)),
            ("sends", _) => (Verb::Sends, rest, None),
            ("receives", [rest @ .., "from", peer]) => (Verb::Receives, rest, Some(*peer)),
            ("receives", _) => (Verb::Receives, rest, None),
            ("fires", _) => (Verb::Fires, rest, None),
            ("writes", _) => (Verb::Writes, rest, None),
            ("syncs", _) => (Verb::Syncs, rest, None),
            _ => return Err(EXPECTED.to_string()),
        };
        let (name, ordinal) = match rest {
            [name @ .., ordinal] if ordinal.starts_with('#') => (name, &ordinal[1..]),
            name => (name, "1"),
        };
        if name.len() > 1 {
            return Err(EXPECTED.to_string());
        }

        let unquoted = |word: &'t str| word.trim_matches('`');
        Ok(EventText {
            node: unquoted(node),
            verb,
            name: name.first().copied().map(unquoted),
            ordinal: ordinal.parse().ok().filter(|it| *it > 0).ok_or("expected an ordinal from #1 on")?,
            peer: peer.map(unquoted),
            offset: parse_offset(offset)?,
        })
    }
}

fn parse_offset(words: &[&str]) -> Result<i64, String> {
    let (duration, sign) = match words {
        [] => return Ok(0),
        [",", duration @ .., "later"] => (duration, 1),
        [",", duration @ .., "earlier"] => (duration, -1),
        _ => return Err(EXPECTED.to_string()),
    };
    let duration = parse_span(&duration.join(" ")).map_err(|error| error.to_string())?;
    Ok(sign * i64::try_from(nanoseconds_of(duration)).unwrap_or(i64::MAX))
}

/// Splits a text into words, commas, and names with their backticks.
fn words(text: &str) -> Result<Vec<&str>, String> {
    let (mut words, mut rest) = (Vec::new(), text.trim());
    while let Some(first) = rest.chars().next() {
        let length = match first {
            '`' => rest[1..].find('`').ok_or("a name lacks its closing backtick")? + 2,
            ',' => 1,
            _ => {
                let is_end = |(_, c): &(usize, char)| c.is_whitespace() || matches!(c, ',' | '`' | '#');
                rest.char_indices().skip(1).find(is_end).map_or(rest.len(), |(end, _)| end)
            }
        };
        words.push(&rest[..length]);
        rest = rest[length..].trim_start();
    }
    Ok(words)
}

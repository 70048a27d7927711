//! The texts of rows. Each is stored once.

use super::{Detail, Kind, Trace};
use crate::base::fingerprint::fingerprint;
use crate::base::index::Index;
use crate::base::mask::masked;
use crate::base::node::NodeId;
use crate::nodes::client::RequestId;
use crate::nodes::process::AnyValue;
use crate::nodes::service::Wakeup;
use crate::observe::record::{is_minor, kind_of};
use std::borrow::Cow;
use std::fmt::{Debug, Write};

/// Returns the text of a message, if that is not its `Debug` output.
pub type Label = fn(&dyn AnyValue) -> Option<String>;

/// Pages shorten longer messages and values.
pub(crate) const LONGEST: usize = 240;

/// Texts with their numbers. Number 0 is the empty text.
#[derive(Clone, Debug)]
pub(crate) struct Texts {
    /// The numbers by the fingerprints of the texts.
    numbers: Index<u128, u32>,
    pub(crate) all: Vec<Box<str>>,
    /// The length of all texts.
    pub(super) bytes: usize,
}

impl Default for Texts {
    fn default() -> Self {
        let mut texts = Texts { numbers: Default::default(), all: Vec::new(), bytes: 0 };
        texts.number("");
        texts
    }
}

impl Texts {
    pub(super) fn number(&mut self, text: &str) -> u32 {
        *self.numbers.entry(fingerprint(&text)).or_insert_with(|| {
            self.bytes += text.len();
            self.all.push(masked(text).into());
            self.all.len() as u32 - 1
        })
    }

    /// Returns the number of a text that is probably text `guess`, which saves a search.
    pub(super) fn number_near(&mut self, guess: Option<u32>, text: &str) -> u32 {
        let is_right = |guess: &u32| *self.all[*guess as usize] == *text;
        guess.filter(is_right).unwrap_or_else(|| self.number(text))
    }
}

impl Trace {
    /// Returns the text of a row. That of a row about a message is the message.
    pub(crate) fn text(&self, row: usize) -> &str {
        &self.texts.all[self.text_number(row) as usize]
    }

    /// Returns the [kind](kind_of) of a row's message or timer.
    pub(crate) fn kind_of(&self, row: usize) -> String {
        let known = self.kinds.get(&self.text_number(row));
        known.cloned().unwrap_or_else(|| kind_of(&format_args!("{}", self.text(row))))
    }

    /// Returns whether views fold a row away: it is about a [minor](is_minor) timer, or such a message that is not lost.
    pub(crate) fn is_minor(&self, row: usize) -> bool {
        let can_be = self.message(row).map_or(self.rows[row].kind == Kind::Fired, |it| it.lost.is_none());
        can_be && self.minor.contains(&self.text_number(row))
    }

    fn text_number(&self, row: usize) -> u32 {
        match (self.rows[row].kind, self.rows[row].of) {
            (Kind::Duplicated | Kind::Delivered | Kind::Dropped, Some(sent)) => self.rows[sent].text,
            _ => self.rows[row].text,
        }
    }

    /// Returns the number of the text that `value` prints.
    pub(super) fn intern(&mut self, value: &dyn Debug) -> u32 {
        self.formatted.clear();
        _ = self.naming().scope(|| write!(self.formatted, "{value:?}"));
        self.intern_formatted()
    }

    fn intern_formatted(&mut self) -> u32 {
        match self.detail {
            Detail::Whole { .. } => self.texts.number(&self.formatted),
            _ => self.texts.number(&shortened(&masked(&self.formatted), LONGEST)),
        }
    }

    pub(super) fn intern_timer(&mut self, timer: &dyn AnyValue) -> u32 {
        let text = self.intern(timer);
        if is_minor(timer) {
            self.minor.insert(text);
        }
        if timer.downcast_ref::<Wakeup>().is_some() {
            self.located.insert(text);
        }
        text
    }

    /// Gives the row that has sent a message its text, and links it with the operation that it names.
    pub(super) fn describe_message(&mut self, sent: usize, ends: [NodeId; 2], message: &dyn AnyValue) {
        let names = self.naming();
        let label = self.label.and_then(|label| names.scope(|| label(message)));

        self.formatted.clear();
        if label.is_none() || ends.iter().any(|node| self.is_client(*node)) {
            let named = names.operations(|| _ = write!(self.formatted, "{message:?}"));
            let id = |(client, operation)| RequestId { client: NodeId::new(client), operation };
            // The id of an earlier operation often serves as a value.
            let latest = named.into_iter().map(id).filter(|id| ends.contains(&id.client)).max();
            self.operations.extend(latest.map(|id| (sent, id)));
        }

        let known = self.texts.all.len();
        if let Some(label) = &label {
            self.formatted.clone_from(label);
        }
        let text = self.intern_formatted();
        self.rows[sent].text = text;
        if is_minor(message) {
            self.minor.insert(text);
        }
        if label.is_some() && text as usize == known && self.kind_of(sent) != kind_of(message) {
            self.kinds.insert(text, kind_of(message));
        }
    }
}

/// Returns `text` with at most about `length` bytes: its beginning, and more of its end, where lists grow.
pub(crate) fn shortened(text: &str, length: usize) -> Cow<'_, str> {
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
    fn a_long_value_keeps_its_beginning_and_its_end() {
        let text = format!("[{}é, last]", "0, ".repeat(100));
        let short = shortened(&text, 40);
        assert!(short.starts_with("[0, ") && short.ends_with("é, last]") && short.len() < 50, "{short}");
    }
}

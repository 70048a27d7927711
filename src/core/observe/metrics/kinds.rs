//! Numbers the kinds of messages and operations. The kind of a value is the first word of its `Debug` output.

use crate::base::sorted::LargeMap;
use crate::observe::record::kind_of;
use std::fmt::{self, Debug, Write};

/// The first so many kinds are recognized without a copy of their text.
const FEW: usize = 16;

/// The kinds that have occurred, numbered in the order of their first occurrence.
#[derive(Clone, Debug, Default)]
pub(super) struct Kinds {
    /// Indexed by number.
    pub(super) names: Vec<String>,
    pub(super) numbers: LargeMap<String, u32>,
}

impl Kinds {
    /// Returns the number of a value's kind.
    #[inline]
    pub(super) fn number(&mut self, value: &dyn Debug) -> u32 {
        let mut recognizer = Recognizer { names: &self.names[..self.names.len().min(FEW)], found: None };
        // The error only stops the formatter.
        let _ = write!(recognizer, "{value:?}");
        recognizer.found.map_or_else(|| self.look_up(kind_of(value)), |number| number as u32)
    }

    #[cold]
    fn look_up(&mut self, name: String) -> u32 {
        *self.numbers.entry(name.clone()).or_insert_with(|| {
            self.names.push(name);
            self.names.len() as u32 - 1
        })
    }
}

/// Finds the first word of a text among some names, if that word is written in one piece.
struct Recognizer<'n> {
    names: &'n [String],
    found: Option<usize>,
}

impl Write for Recognizer<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        if self.found.is_some() {
            self.found = self.found.filter(|_| text.bytes().next().is_some_and(ends_word));
            return Err(fmt::Error);
        }

        // Derived implementations write the name as a piece of its own. It may go on in the next one.
        self.found = self.names.iter().position(|name| name == text);
        if self.found.is_some() {
            return Ok(());
        }

        let word = &text[..text.bytes().position(ends_word).unwrap_or(text.len())];
        self.found = self.names.iter().position(|name| name == word);
        Err(fmt::Error)
    }
}

fn ends_word(byte: u8) -> bool {
    byte.is_ascii() && !byte.is_ascii_alphanumeric() && byte != b'_'
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    struct Pieces(Vec<String>);

    impl Debug for Pieces {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            self.0.iter().try_for_each(|piece| f.write_str(piece))
        }
    }

    proptest! {
        #[test]
        fn the_kind_is_the_first_word_in_whatever_pieces_it_is_written(
            values in prop::collection::vec(prop::collection::vec("[Aa_é…( ]{0,2}", 0..4), 0..100),
        ) {
            let mut kinds = Kinds::default();
            for value in values.into_iter().map(Pieces) {
                let number = kinds.number(&value);
                prop_assert_eq!(&kinds.names[number as usize], &kind_of(&value));
            }
            prop_assert_eq!(kinds.names.len(), kinds.numbers.len());
        }
    }
}

//! The model of a text that several people edit: its parameters, its nodes and its properties.

use super::{Letter, Place, Text, Writer};
use netsplit::check::Property;
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit_scenario::model::{Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None: places are in a tree.
    #[default]
    None,
    /// Places are fractions between those of the neighbours.
    UsesFractions,
}

/// A text that several people edit; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Editing;

netsplit_scenario::parameters! {
    /// The parameters of [`Editing`].
    pub struct Parameters {
        /// number of people who write
        writers: usize = 3,
        /// number of words that each of them writes
        words: u32 = 5,
        /// number of letters of a word
        letters: u32 = 3,
        /// time between two letters
        write_interval: Duration = milliseconds(100),
        /// interval at which a writer sends the text to the others
        send_interval: Duration = milliseconds(50),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

/// Checks that the letters of each word are next to each other and in order.
fn words_are_whole(writer: &Writer) -> Result<(), String> {
    let word = |letter: &Letter| (letter.0, letter.1);
    let letters = writer.text().letters();
    for (index, letter) in letters.iter().enumerate().filter(|(_, letter)| letter.2 > 0) {
        let before = letters[index.saturating_sub(1)];
        if index == 0 || word(&before) != word(letter) || before.2 + 1 != letter.2 {
            return Err(format!(
                "letter {} of word {} by {} follows letter {} of word {} by {}",
                letter.2 + 1,
                letter.1 + 1,
                letter.0,
                before.2 + 1,
                before.1 + 1,
                before.0
            ));
        }
    }
    Ok(())
}

impl Model for Editing {
    type Message = Vec<(Letter, Place)>;
    type Parameters = Parameters;
    const NAME: &'static str = "editing";
    const TITLE: &'static str = "collaborative editing";
    const ABOUT: &'static str = "collaborative text editing without a server";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Vec<(Letter, Place)>>, String> {
        let &Parameters { writers, words, letters, write_interval, send_interval, mistake } = parameters;
        crate::validate_count("writers", writers, crate::MOST_MEMBERS)?;
        crate::validate_count("words", words as usize, crate::MOST_MEMBERS)?;
        crate::validate_count("letters", letters as usize, crate::MOST_MEMBERS)?;
        crate::validate_span("write_interval", write_interval)?;
        crate::validate_span("send_interval", send_interval)?;
        let mut sim = setup.simulation(seed);
        sim.add_group("writer", writers, |_, all| Writer {
            words,
            letters,
            write_interval,
            send_interval,
            mistake,
            everybody: all.to_vec(),
            text: Text::default(),
            next: (0, 0),
        });
        Ok(sim)
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all().without(
            nemesis::crashes().and(nemesis::kills()),
            "a writer has no disk, and would reuse the identifiers of its letters",
        ))
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_of_each("words stay whole", words_are_whole),
            Property::converges("everybody has the same text", |world| {
                let mut texts = world.each::<Writer>().map(Writer::text);
                let first = texts.next();
                texts.all(|text| Some(text) == first)
            }),
        ])
    }
}

//! Corrects a command line that was refused.
//!
//! The corrected line starts with the command and its required arguments. Each further argument has a list of guesses, and the first
//! one with which the line passes its [`rehearsal`] is added. Notes say what was assumed or left out. The result is only printed.

mod commands;
mod events;
mod faults;
mod flags;
mod grouping;
mod inputs;
mod keys;
mod line;
mod rehearsal;
mod required;
mod units;
mod values;

use crate::system::terminal::mute_remarks;
use line::{Argument, Guess, Line};
use netsplit_scenario::Models;
use netsplit_scenario::did_you_mean::closest;

/// Returns the advice to print after an error, unless the line of this process is not its cause or there is no guess.
pub(crate) fn advice(models: &Models, mut parser: clap::Command) -> Option<String> {
    let words = std::env::args_os().skip(1).map(|word| word.into_string().ok());
    let words: Vec<String> = words.collect::<Option<_>>()?;
    parser = parser.no_binary_name(true);
    parser.build();
    mute_remarks();

    let (line, typed) = commands::read(models, &parser, &words)?;
    if let Some(line) = inputs::replace(&line, &typed).and_then(|(line, typed)| correct(line, typed)) {
        return Some(line.advice());
    }
    if let Some(line) = commands::detour(&line, &typed) {
        return Some(line.advice());
    }
    if rehearsal::check(models, &parser, &words).is_ok() {
        return None;
    }

    let mut best = correct(line.clone(), typed.clone());
    for sibling in commands::siblings(&line, &typed) {
        let omitted = best.as_ref().map_or(usize::MAX, |line| line.omitted);
        if omitted > 0 {
            best = correct(sibling, typed.clone()).filter(|other| other.omitted < omitted).or(best);
        }
    }

    let Some(best) = best else { return Some(commands::lookup(&line, &typed)?.advice()) };

    // The error about a bad value says what is expected, and a line that only lacks the value adds nothing.
    let is_corrected = best.command != line.command || best.arguments.iter().any(|it| !typed.contains(it));
    let has_bad_value = parser.clone().try_get_matches_from(&words).map_or_else(is_about_value, |_| true);
    (is_corrected || best.omitted == 0 || !has_bad_value).then(|| best.advice())
}

fn is_about_value(error: clap::Error) -> bool {
    error.kind() == clap::error::ErrorKind::ValueValidation
}

/// Adds as many of the typed arguments as possible to a line that has only its command.
fn correct(mut line: Line<'_>, mut typed: Vec<Argument>) -> Option<Line<'_>> {
    required::add(&mut line, &mut typed)?;
    line.notes.extend(values::merge_jitter(&mut typed));

    // Faults depend on the nodes and the duration, and figures on the varied keys and the directory.
    typed.sort_by_key(|argument| faults::is_fault(argument.name()) || flags::is_figure(argument.name()));
    let mut refused = Vec::new();
    for argument in typed {
        let parts = if line.accepts(&argument) { vec![argument] } else { values::split(argument) };
        refused.extend(parts.into_iter().filter(|part| !add(&mut line, part)));
    }

    // A later argument can make an earlier one valid, as more replicas do for a larger quorum.
    for argument in refused {
        if !add(&mut line, &argument) {
            line.notes.push(format!("`{argument}` is left out: {}", flags::why_refused(&line, &argument)));
            line.omitted += 1;
        }
    }
    (!rehearsal::has_nothing_to_shrink(&line)).then_some(line)
}

/// Adds the first guess for an argument that works. Returns whether there is one.
fn add(line: &mut Line<'_>, typed: &Argument) -> bool {
    let meanings = std::iter::once(Guess::of(typed.clone())).chain(flags::meanings(line, typed));
    let guesses = meanings.flat_map(|meaning| values::spellings(line, meaning));
    let longer = guesses.map(|guess| line.with(guess)).find(|longer| longer.check().is_ok());
    longer.map(|longer| *line = longer).is_some()
}

/// Returns the names in a table of synonyms that a word may stand for.
fn synonyms(table: &[(&'static str, &str)], word: &str) -> Vec<&'static str> {
    table.iter().filter(|(_, others)| is_among(others, word)).map(|(name, _)| *name).collect()
}

/// Returns whether a list with spaces as separators has this word.
fn is_among(list: &str, word: &str) -> bool {
    list.split(' ').any(|other| other == word)
}

/// Returns the known word that a typed one equals, abbreviates or misspells.
fn similar<'k>(typed: &str, known: &'k [impl AsRef<str>]) -> Option<&'k str> {
    let typed = typed.to_lowercase();
    let longer = Vec::from_iter(known.iter().map(AsRef::as_ref).filter(|it| it.starts_with(&typed)));
    match longer[..] {
        [only] if typed.len() > 1 => Some(only),
        _ => longer.into_iter().find(|it| *it == typed).or_else(|| closest(&typed, known)),
    }
}

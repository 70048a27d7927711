//! A command line as data, which need not be valid.

use super::{faults, is_among, rehearsal};
use crate::system::terminal::{program, quoted};
use anyhow::Result;
use netsplit_scenario::Models;
use std::fmt;

#[derive(Clone, PartialEq)]
pub(super) enum Argument {
    Word(String),
    /// A flag with its dashes, and its value.
    Flag(String, Option<String>),
    /// `--` and the words after it.
    Passed(Vec<String>),
    /// The file into which the shell writes stdout.
    Redirect(String),
}

impl Argument {
    pub(super) fn flag(name: &str, value: impl Into<String>) -> Argument {
        Argument::Flag(format!("--{name}"), Some(value.into()))
    }

    pub(super) fn switch(name: &str) -> Argument {
        Argument::Flag(format!("--{name}"), None)
    }

    /// Returns the name of a flag without its dashes, or else an empty string.
    pub(super) fn name(&self) -> &str {
        if let Argument::Flag(flag, _) = self { flag.trim_start_matches('-') } else { "" }
    }

    pub(super) fn value(&self) -> Option<&str> {
        if let Argument::Flag(_, value) = self { value.as_deref() } else { self.word() }
    }

    pub(super) fn word(&self) -> Option<&str> {
        if let Argument::Word(word) = self { Some(word) } else { None }
    }

    /// Returns the words that the program gets.
    fn words(&self) -> Vec<String> {
        match self {
            Argument::Word(word) | Argument::Flag(word, None) => vec![word.clone()],
            Argument::Flag(flag, Some(value)) if value.starts_with('-') => vec![format!("{flag}={value}")],
            Argument::Flag(flag, Some(value)) => vec![flag.clone(), value.clone()],
            Argument::Passed(words) => words.clone(),
            Argument::Redirect(_) => Vec::new(),
        }
    }
}

impl fmt::Display for Argument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Argument::Redirect(file) => write!(f, "> {}", quoted(file)),
            _ => f.write_str(&Vec::from_iter(self.words().iter().map(|word| quoted(word))).join(" ")),
        }
    }
}

/// A replacement for an argument.
#[derive(Clone)]
pub(super) struct Guess {
    pub(super) argument: Argument,
    /// Other arguments that it needs.
    pub(super) companions: Vec<Argument>,
    pub(super) notes: Vec<String>,
}

impl Guess {
    pub(super) fn of(argument: Argument) -> Guess {
        Guess { argument, companions: Vec::new(), notes: Vec::new() }
    }

    pub(super) fn flag(name: &str, value: impl Into<String>) -> Guess {
        Guess::of(Argument::flag(name, value))
    }

    pub(super) fn and(mut self, companion: Argument) -> Guess {
        self.companions.push(companion);
        self
    }

    pub(super) fn noting(mut self, note: impl Into<String>) -> Guess {
        self.notes.push(note.into());
        self
    }
}

/// A command line without the name of the program.
#[derive(Clone)]
pub(super) struct Line<'a> {
    pub(super) models: &'a Models,
    pub(super) parser: &'a clap::Command,
    /// Such as `run` or `course new`.
    pub(super) command: String,
    pub(super) arguments: Vec<Argument>,
    pub(super) notes: Vec<String>,
    /// The number of typed arguments that have no equivalent.
    pub(super) omitted: usize,
}

impl<'a> Line<'a> {
    pub(super) fn new(models: &'a Models, parser: &'a clap::Command, command: &str) -> Line<'a> {
        let command = command.to_string();
        Line { models, parser, command, arguments: Vec::new(), notes: Vec::new(), omitted: 0 }
    }

    pub(super) fn definition(&self) -> &'a clap::Command {
        self.command.split(' ').fold(self.parser, |outer, name| outer.find_subcommand(name).unwrap_or(outer))
    }

    /// Finds a flag of the command by any of its names.
    pub(super) fn flag(&self, name: &str) -> Option<&'a clap::Arg> {
        self.definition().get_arguments().find(|flag| {
            flag.get_long() == Some(name)
                || flag.get_short().is_some_and(|short| short.to_string() == name)
                || flag.get_all_aliases().is_some_and(|aliases| aliases.contains(&name))
        })
    }

    pub(super) fn value_of(&self, flag: &str) -> Option<&str> {
        self.arguments.iter().find(|argument| argument.name() == flag)?.value()
    }

    /// Groups the words after the command.
    pub(super) fn group(&self, words: &[String]) -> Vec<Argument> {
        let (words, passed) = words.split_at(words.iter().position(|it| it == "--").unwrap_or(words.len()));
        let mut arguments: Vec<Argument> = Vec::new();
        for word in words {
            let is_flag =
                word.starts_with('-') && word.trim_start_matches('-').starts_with(char::is_alphabetic);
            let name = arguments.last().map_or("", Argument::name);
            let (is_fault, is_setting) = (faults::is_fault(name), is_among("set vary", name));
            let is_value = !is_flag && self.continues(&arguments, word);

            match arguments.last_mut() {
                Some(Argument::Flag(_, Some(fault))) if is_fault && is_among("--at --for --until", word) => {
                    *fault += &word.replace("--", " ");
                }
                Some(Argument::Flag(_, value @ None)) if is_value => *value = Some(word.clone()),
                // The quotes are missing.
                Some(Argument::Flag(_, Some(fault))) if is_value && is_fault => *fault += &format!(" {word}"),
                Some(Argument::Flag(_, Some(key))) if is_value && is_setting && !key.contains('=') => {
                    *key += &format!("={word}");
                }
                _ if !is_flag => arguments.push(Argument::Word(word.clone())),
                _ => arguments.push(match word.split_once('=') {
                    Some((flag, value)) => Argument::Flag(flag.to_string(), Some(value.to_string())),
                    None => Argument::Flag(word.clone(), None),
                }),
            }
        }

        arguments.extend((!passed.is_empty()).then(|| Argument::Passed(passed.to_vec())));
        arguments
    }

    /// Returns whether a word can belong to the flag before it, rather than name the input of the command.
    fn continues(&self, earlier: &[Argument], word: &str) -> bool {
        let Some(last) = earlier.last() else { return false };
        let takes_value = self.flag(last.name()).map(|flag| flag.get_action().takes_values());
        let has_input = earlier.iter().any(|argument| argument.word().is_some());

        match (takes_value, last.value()) {
            (Some(true), None) => true,
            (Some(false), _) => has_input && !rehearsal::is_scenario(self.models, word),
            (None, None) if has_input || super::required::names_input(last) => true,
            _ => !rehearsal::is_scenario(self.models, word),
        }
    }

    pub(super) fn with(&self, Guess { argument, companions, notes }: Guess) -> Line<'a> {
        let mut line = self.clone();
        for argument in std::iter::once(argument).chain(companions) {
            if !line.arguments.contains(&argument) {
                line.arguments.push(argument);
            }
        }
        line.arguments.sort_by_key(|it| matches!(it, Argument::Passed(_) | Argument::Redirect(_)));
        line.notes.extend(notes.into_iter().filter(|note| !self.notes.contains(note)));
        line
    }

    pub(super) fn words(&self) -> Vec<String> {
        let command = self.command.split(' ').map(str::to_string);
        command.chain(self.arguments.iter().flat_map(Argument::words)).collect()
    }

    pub(super) fn check(&self) -> Result<()> {
        rehearsal::check(self.models, self.parser, &self.words())
    }

    pub(super) fn accepts(&self, argument: &Argument) -> bool {
        self.with(Guess::of(argument.clone())).check().is_ok()
    }

    pub(super) fn advice(&self) -> String {
        let notes: String = self.notes.iter().map(|note| format!("note: {note}\n")).collect();
        let arguments: String = self.arguments.iter().map(|argument| format!(" {argument}")).collect();
        format!("{notes}\nTry:\n  {} {}{arguments}", program(), self.command)
    }
}

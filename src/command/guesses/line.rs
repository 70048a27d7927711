//! A command line as data, which need not be valid.

use crate::system::terminal::{program, quoted};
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

    pub(super) fn advice(&self) -> String {
        let notes: String = self.notes.iter().map(|note| format!("note: {note}\n")).collect();
        let arguments: String = self.arguments.iter().map(|argument| format!(" {argument}")).collect();
        format!("{notes}\nTry:\n  {} {}{arguments}", program(), self.command)
    }
}

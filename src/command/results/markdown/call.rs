//! Reads a command in a lesson with the parser of the command line.

use crate::Arguments;
use crate::settings::Settings;
use anyhow::{Result, bail, ensure};
use clap::error::ContextKind;
use clap::{Command, CommandFactory, FromArgMatches};
use std::cell::RefCell;
use std::path::PathBuf;

thread_local! {
    /// Built once: the built-in lessons have hundreds of commands.
    static PARSER: RefCell<Command> = RefCell::new(Arguments::command());
}

/// The run of a command such as `netsplit run power_failure --loss 10%`.
pub(crate) struct Call {
    pub(crate) scenario: String,
    /// The scenarios that a sweep compares with it.
    pub(crate) others: Vec<String>,
    pub(crate) settings: Vec<String>,
    pub(crate) seed: Option<u64>,
}

impl Call {
    /// Returns `None` for code that names no run.
    pub(crate) fn parse(code: &str) -> Result<Option<Call>> {
        let ["netsplit", "lab" | "plot" | "run" | "sweep", _, ..] =
            Vec::from_iter(code.split_whitespace())[..]
        else {
            return Ok(None);
        };
        Call::of_command(code)
    }

    /// Like [`Call::parse`], for any subcommand that takes a scenario.
    pub(crate) fn of_command(code: &str) -> Result<Option<Call>> {
        let words = words(code)?;
        let matches = match PARSER.with_borrow_mut(|parser| parser.try_get_matches_from_mut(words)) {
            Ok(matches) => matches,
            Err(help) if !help.use_stderr() => return Ok(None),
            Err(error) => bail!(problem(code, &error)),
        };

        let Some((_, flags)) = matches.subcommand() else { return Ok(None) };
        let Some(scenario) = flags.try_get_one::<PathBuf>("scenario")? else { return Ok(None) };
        let others = flags.try_get_many::<PathBuf>("others").unwrap_or_default();
        Ok(Some(Call {
            scenario: scenario.display().to_string(),
            others: others.into_iter().flatten().map(|other| other.display().to_string()).collect(),
            settings: Settings::from_arg_matches(flags)?.0,
            seed: flags.try_get_one("seed").ok().flatten().copied(),
        }))
    }
}

/// Returns the problem of a command in one line.
fn problem(code: &str, error: &clap::Error) -> String {
    let argument = error.get(ContextKind::InvalidArg).map(ToString::to_string);
    let advice = match code.chars().find(|c| "“”„‘’–—".contains(*c)) {
        Some(c) => format!("; replace {c} with plain quotes or hyphens"),
        None if argument.as_deref() == Some("--seed") => "; write --set seed=N".to_string(),
        None => String::new(),
    };
    error.to_string().lines().next().unwrap_or_default().trim_start_matches("error: ").to_string() + &advice
}

/// Splits a command at the spaces outside of quotes. A backslash escapes nothing, because paths of Windows have it.
pub(super) fn words(command: &str) -> Result<Vec<String>> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    for c in command.chars() {
        match quote {
            None if c.is_whitespace() => words.extend(word.take()),
            None if c == '"' || c == '\'' => quote = Some(c),
            Some(open) if c == open => quote = None,
            _ => word.get_or_insert_default().push(c),
        }
    }
    ensure!(quote.is_none(), "a quote is not closed");
    words.extend(word);
    Ok(words)
}

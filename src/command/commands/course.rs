//! `netsplit course`: writes starter code for students.

use crate::Exit;
use crate::system::terminal::{note, program, quoted_path, say};
use anyhow::Result;
use clap::builder::{PossibleValue, PossibleValuesParser};
use netsplit_course::exercise::Exercise;
use netsplit_course::language::Language;
use netsplit_course::starter;
use std::path::PathBuf;

#[derive(clap::Subcommand)]
pub(crate) enum Command {
    /// Write the tasks, a starter node, and public tests into a directory
    #[command(after_help = "Example: netsplit course new raft-kv --language go")]
    New {
        /// The directory, which is created if it does not exist. No file in it is replaced
        directory: PathBuf,
        /// The language of the node
        #[arg(long, value_name = "NAME", value_parser = Language::ALL.map(Language::name))]
        language: String,
        /// The exercise [default: the one that the directory is named after, or else basics]
        #[arg(long, value_name = "NAME", value_parser = exercises())]
        exercise: Option<String>,
    },
}

fn exercises() -> PossibleValuesParser {
    Exercise::ALL.map(|exercise| PossibleValue::new(exercise.name).help(exercise.about)).into()
}

pub(crate) fn course(command: &Command) -> Result<Exit> {
    let Command::New { directory, language, exercise } = command;
    let name = exercise.as_deref().or_else(|| directory.file_name()?.to_str()).unwrap_or_default();
    let named = Exercise::ALL.into_iter().find(|exercise| exercise.name.eq_ignore_ascii_case(name));
    let [basics, others @ ..] = Exercise::ALL;
    let exercise = named.unwrap_or(basics);
    let language =
        Language::ALL.into_iter().find(|known| known.name() == language).expect("clap has checked it");
    for kept in starter::write(directory, exercise, language)? {
        note(&format!("{} exists, and is not replaced", kept.display()));
    }
    let (shown, tasks) = (directory.display(), directory.join("README.md"));
    let (name, file) = (exercise.name, language.file());
    say(&format!("{shown} has the exercise {name}: the tasks in README.md, a node in {file}, and tests"));
    if named.is_none() {
        say(&format!("--exercise chooses another one: {}", others.map(|other| other.name).join(", ")));
    }
    say(&format!("\nread   {}", tasks.display()));
    say(&format!("test   {} grade {}", program(), quoted_path(shown.to_string())));
    Ok(Exit::Success)
}

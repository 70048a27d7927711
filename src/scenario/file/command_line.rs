//! The value of the keys `load` and `final_check`.

use serde::Deserialize;

/// A command that starts in a running node.
#[derive(Clone, Debug, Deserialize)]
#[serde(untagged, expecting = "expected a command: a line for the shell in quotes, or a list of words")]
#[non_exhaustive]
pub enum CommandLine {
    Shell(String),
    Words(Vec<String>),
}

impl CommandLine {
    /// Returns the program and its arguments.
    pub fn words(&self) -> Vec<String> {
        match self {
            CommandLine::Shell(line) => vec!["sh".into(), "-c".into(), line.clone()],
            CommandLine::Words(words) => words.clone(),
        }
    }

    /// Returns the words that the user wrote. It only approximates the grammar of the shell.
    pub(super) fn tokens(&self) -> Vec<&str> {
        let is_separator = |c: char| c.is_whitespace() || "\"'`();&|<".contains(c);
        match self {
            CommandLine::Shell(line) => line.split(is_separator).collect(),
            CommandLine::Words(words) => words.iter().map(String::as_str).collect(),
        }
    }
}

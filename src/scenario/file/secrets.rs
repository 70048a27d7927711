//! The key `secrets` of a node: files that a scenario refers to, so that failure files do not contain them.

use super::dotenv;
use crate::trust::Resource;
use anyhow::{Context, Result};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// A value with fewer bytes occurs in other texts by chance.
pub(crate) const SHORTEST: usize = 4;

/// The beginning of the text that a failure file has in place of a value.
pub(crate) const PLACEHOLDER: &str = "<netsplit secret ";

/// The source of a file of a node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Secret {
    /// A file, relative to the scenario.
    File(String),
    /// A variable of netsplit's own environment.
    Variable(String),
    /// A variable in a `.env` file, which is relative to the scenario.
    Dotenv { file: String, variable: String },
    /// A line of another secret, from 1. Failure files refer to these.
    Line { of: Box<Secret>, number: usize },
    /// The same for a word of a line.
    Word { of: Box<Secret>, number: usize },
    /// The same for a field of a word, such as the password of a URL.
    Field { of: Box<Secret>, number: usize },
    /// The content itself, for files that are not private.
    Text(String),
}

impl Secret {
    /// Returns the content. `directory` is that of the scenario.
    pub fn read(&self, directory: &Path) -> Result<Vec<u8>> {
        match self {
            Secret::File(file) => {
                read_file(directory.join(file)).with_context(|| format!("cannot read {file}"))
            }
            // Environment: Any variable that a scenario names under `secrets` is read as that secret.
            Secret::Variable(name) => {
                let value =
                    std::env::var_os(name).with_context(|| format!("the variable {name} is not set"))?;
                Ok(value.into_encoded_bytes())
            }
            Secret::Dotenv { file, variable } => {
                let text = Secret::File(file.clone()).value(directory)?;
                let value = dotenv::variables(&text).remove(&**variable);
                let value = value.with_context(|| format!("{file} does not set {variable}"))?;
                value.map(Vec::from).with_context(|| {
                    format!(
                        "{file}: {variable} needs Compose to compute it; set it in the environment instead"
                    )
                })
            }
            Secret::Line { of, number } => {
                let text = of.value(directory)?;
                let line = number.checked_sub(1).and_then(|index| text.lines().nth(index));
                line.map(Vec::from).with_context(|| format!("{} has no line {number}", of.name()))
            }
            Secret::Word { of, number } | Secret::Field { of, number } => {
                let text = of.value(directory)?;
                let parts = if matches!(self, Secret::Word { .. }) { words(&text) } else { fields(&text) };
                let part = number.checked_sub(1).and_then(|index| parts.get(index).copied());
                part.map(Vec::from)
                    .with_context(|| format!("{} has changed", of.file().unwrap_or("the text")))
            }
            Secret::Text(text) => Ok(text.clone().into_bytes()),
        }
    }

    /// Returns the content as it may occur in other texts.
    pub fn value(&self, directory: &Path) -> Result<String> {
        Ok(String::from_utf8_lossy(&self.read(directory)?).trim().to_string())
    }

    /// Returns what [`Secret::read`] reads.
    pub fn source(&self, directory: &Path) -> Option<Resource> {
        if let Secret::Variable(name) = self.whole() {
            return Some(Resource::Variable(name.clone()));
        }

        let file = self.file()?;
        let path = directory.join(file);
        // A pipe such as `/dev/stdin` has no canonical path, and is in no directory.
        let pipe = || path.exists().then(|| format!("<{file}>").into());
        path.canonicalize().ok().or_else(pipe).map(Resource::File)
    }

    /// Returns whether it is a pipe that no node has needed yet.
    fn may_block(&self, directory: &Path) -> bool {
        let Some(file) = self.file() else { return false };
        let path = directory.join(file);
        !path.is_file() && !pipes().contains_key(&path)
    }

    /// Returns the file that it is, or is a part of.
    pub(crate) fn file(&self) -> Option<&str> {
        match self.whole() {
            Secret::File(file) | Secret::Dotenv { file, .. } => Some(file),
            _ => None,
        }
    }

    /// Names its source in an error.
    fn name(&self) -> String {
        match self.whole() {
            Secret::Variable(name) => format!("${name}"),
            _ => self.file().unwrap_or("the text").to_string(),
        }
    }

    /// Returns the secret that it is a line, a word or a field of, or else itself.
    fn whole(&self) -> &Secret {
        match self {
            Secret::Line { of, .. } | Secret::Word { of, .. } | Secret::Field { of, .. } => of.whole(),
            _ => self,
        }
    }
}

/// Returns the words of a line. Names and their values are separate words.
pub(super) fn words(line: &str) -> Vec<&str> {
    let mut words = Vec::new();
    let is_gap = |c: char| c.is_whitespace() || "\"'`,;$\\()[]{}<>".contains(c);
    // A string of JSON can have the lines of a key.
    for word in line.split("\\n").flat_map(|part| part.split(is_gap)) {
        match word.split_once('=') {
            // Base64 ends with this sign.
            Some((name, value)) if !value.trim_matches('=').is_empty() => words.extend([name, value]),
            _ => words.push(word.trim_end_matches(':')),
        }
    }
    words.retain(|word| !["", "="].contains(word));
    words
}

/// Returns the parts of a word such as a URL or a line of `.pgpass`.
pub(super) fn fields(word: &str) -> Vec<&str> {
    word.split("://").flat_map(|part| part.split([':', '@', '?', '&'])).collect()
}

/// Returns the content of the pipes that have been read. Each can be read only once.
fn pipes() -> MutexGuard<'static, BTreeMap<PathBuf, Vec<u8>>> {
    static PIPES: Mutex<BTreeMap<PathBuf, Vec<u8>>> = Mutex::new(BTreeMap::new());
    PIPES.lock().unwrap_or_else(PoisonError::into_inner)
}

fn read_file(path: PathBuf) -> io::Result<Vec<u8>> {
    if let Some(content) = pipes().get(&path) {
        return Ok(content.clone());
    }

    super::inputs::record(&path);
    let content = std::fs::read(&path)?;
    if !path.is_file() {
        pipes().insert(path, content.clone());
    }
    Ok(content)
}

/// The texts that stay out of failure files, by their sources. None is empty.
pub type Values = BTreeMap<Secret, String>;

/// Reads the values of secrets. One that is missing is reported when a node needs it.
pub(super) fn values<'s>(sources: impl Iterator<Item = &'s Secret>, directory: &Path) -> Values {
    let mut values = Values::new();
    for source in sources {
        if source.may_block(directory) || matches!(source, Secret::Text(_)) {
            continue;
        }
        let Ok(value) = source.value(directory) else { continue };

        // The file can also be an `env_file`, whose variables reach the scenario one by one.
        if let Secret::File(file) = source {
            let is_variable = |name: &str| name.chars().all(|c| matches!(c, 'A'..='Z' | '0'..='9' | '_'));
            for (name, part) in dotenv::variables(&value).into_iter().filter(|(name, _)| is_variable(name)) {
                let source = Secret::Dotenv { file: file.clone(), variable: name.into() };
                values.insert(source, part.unwrap_or_default().trim().into());
            }
        }

        let lines = (1..).zip(value.lines().map(str::trim));
        for (number, line) in lines.filter(|(_, line)| (SHORTEST..value.len()).contains(&line.len())) {
            values.insert(Secret::Line { of: Box::new(source.clone()), number }, line.into());
        }
        values.insert(source.clone(), value);
    }
    values.retain(|_, value| !value.is_empty());
    values
}

impl super::Scenario {
    /// Reads the values that stay out of failure files: the secrets of the nodes, and `more`.
    pub fn read_secrets(&mut self, more: &[Secret]) {
        let of_nodes = self.content.nodes.values().flat_map(|node| node.secrets.values());
        self.secrets = values(of_nodes.chain(more), &self.directory);
    }

    /// Returns the values of the secrets, with those that nodes have got from pipes.
    pub(crate) fn secrets_so_far(&self) -> Values {
        let of_nodes = self.content.nodes.values().flat_map(|node| node.secrets.values());
        let mut all = values(of_nodes, &self.directory);
        all.extend(self.secrets.clone());
        all
    }
}

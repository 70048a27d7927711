//! Takes the values of secrets out of a failure file, and puts them back for a replay.
//!
//! It searches for the values, so it does not matter how one got there: as a mounted file, a copy, a variable or a name.

use crate::file::nodes::toml_string;
use crate::file::secrets::{SHORTEST, Secret, Values};
use anyhow::{Context, Result};
use std::cmp::Reverse;
use std::ops::Range;
use std::path::Path;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The keys with free text. The other strings are [names](Redaction::name).
const KEYS: [&str; 8] =
    ["command", "entrypoint", "environment", "text", "prints", "never_prints", "recovers", "description"];

/// The max length of a value that can be an ordinary word.
const LONGEST_WORD: usize = 13;

fn placeholder(index: usize) -> String {
    format!("<netsplit secret {index}>")
}

/// Replaces values by placeholders.
pub(super) struct Redaction<'a> {
    /// The longest first, since it may contain others.
    values: Vec<(&'a Secret, &'a str)>,
    /// The source of each placeholder so far.
    pub(super) used: Vec<Secret>,
}

impl<'a> Redaction<'a> {
    pub(super) fn new(values: &'a Values) -> Redaction<'a> {
        let mut values: Vec<_> = values.iter().map(|(source, value)| (source, value.as_str())).collect();
        values.sort_by_key(|(_, value)| Reverse(value.len()));
        Redaction { values, used: Vec::new() }
    }

    /// Returns the text of a scenario with placeholders.
    pub(super) fn scenario(&mut self, text: &str) -> Result<String> {
        let text = rewrite(text, |string, keys| match keys.iter().any(|key| KEYS.contains(key)) {
            // Compose has put variables of any length into the content of `configs`.
            true if keys.contains(&"secrets") => self.replace(string, |_| true),
            true => self.line(string),
            false => self.name(string),
        })?;
        let text = rename_keys(text, &mut |key| self.name(key))?;

        let values = self.values.iter().filter(|(_, value)| value.len() >= SHORTEST);
        Ok(values.fold(text, |text, (_, value)| mask_in_comments(text, value)))
    }

    /// Returns a line that a replay needs, with placeholders.
    pub(super) fn line(&mut self, line: &str) -> String {
        self.replace(line, |value| value.len() >= SHORTEST || value == line.trim())
    }

    /// Returns a name or a path with placeholders. Words stay: in the name of an image, a placeholder would give away the
    /// password `postgres`.
    pub(super) fn name(&mut self, name: &str) -> String {
        let is_word =
            |value: &str| value.len() <= LONGEST_WORD && value.bytes().all(|c| c.is_ascii_lowercase());
        self.replace(name, |value| value.len() >= SHORTEST && !is_word(value))
    }

    fn replace(&mut self, text: &str, applies: impl Fn(&str) -> bool) -> String {
        let mut values = self.values.clone();
        values.retain(|(_, value)| text.contains(value) && applies(value));

        let (mut result, mut rest) = (String::new(), text);
        while let Some(next) = rest.chars().next() {
            let Some((source, value)) = values.iter().find(|(_, value)| rest.starts_with(value)) else {
                result.push(next);
                rest = &rest[next.len_utf8()..];
                continue;
            };
            let index = self.used.iter().position(|used| used == *source).unwrap_or(self.used.len());
            if index == self.used.len() {
                self.used.push((*source).clone());
            }
            result += &placeholder(index);
            rest = &rest[value.len()..];
        }
        result
    }
}

/// Masks a value wherever that leaves the meaning of the scenario as it is.
fn mask_in_comments(mut text: String, value: &str) -> String {
    let starts: Vec<usize> = text.match_indices(value).map(|(start, _)| start).collect();
    for start in starts {
        let mut masked = text.clone();
        masked.replace_range(start..start + value.len(), &"*".repeat(value.len()));
        if masked.parse::<toml::Table>() == text.parse() {
            text = masked;
        }
    }
    text
}

/// Replaces placeholders by values.
pub(super) struct Restoration(Vec<String>);

impl Restoration {
    /// Reads the sources of the placeholders.
    pub(super) fn read(sources: &[Secret], directory: &Path) -> Result<Restoration> {
        let values = sources.iter().map(|source| source.value(directory));
        values.collect::<Result<_>>().map(Restoration).context("secrets")
    }

    pub(super) fn scenario(&self, text: &str) -> Result<String> {
        let text = rewrite(text, |string, _| self.line(string))?;
        rename_keys(text, &mut |key| self.line(key))
    }

    pub(super) fn line(&self, line: &str) -> String {
        let values = self.0.iter().enumerate();
        values.fold(line.to_string(), |line, (index, value)| line.replace(&placeholder(index), value))
    }
}

/// Changes the strings and numeric variables of a scenario. `change` gets each one with the keys that lead to it.
fn rewrite(text: &str, mut change: impl FnMut(&str, &[&str]) -> String) -> Result<String> {
    let document = DeTable::parse(text)?;
    let root = Spanned::new(document.span(), DeValue::Table(document.into_inner()));

    let mut edits: Vec<(Range<usize>, String)> = Vec::new();
    let mut pending = vec![(Vec::<&str>::new(), &root)];
    while let Some((keys, value)) = pending.pop() {
        match value.get_ref() {
            DeValue::Table(table) => {
                pending
                    .extend(table.iter().map(|(key, value)| ([&keys[..], &[key.get_ref()]].concat(), value)));
            }
            DeValue::Array(values) => pending.extend(values.iter().map(|value| (keys.clone(), value))),
            DeValue::String(old) => {
                let new = change(old, &keys);
                edits.extend((new != *old).then(|| (value.span(), new)));
            }
            DeValue::Integer(_) if keys.contains(&"environment") => {
                let old = &text[value.span()];
                let new = change(old, &keys);
                edits.extend((new != old).then(|| (value.span(), new)));
            }
            _ => {}
        }
    }

    let mut text = text.to_string();
    edits.sort_by_key(|(span, _)| Reverse(span.start));
    for (span, new) in edits {
        text.replace_range(span, &toml_string(&new));
    }
    Ok(text)
}

/// Changes the keys of a scenario.
fn rename_keys(mut text: String, change: &mut dyn FnMut(&str) -> String) -> Result<String> {
    let pairs = keys(&text)?.into_iter().map(|(key, _)| (change(&key), key));
    for (new, old) in pairs.filter(|(new, old)| new != old) {
        // The parser locates only one of the headers that a key is in.
        while let Some((_, span)) = keys(&text)?.into_iter().find(|(key, _)| *key == old) {
            text.replace_range(span, &serde_json::to_string(&new)?);
        }
    }
    Ok(text)
}

fn keys(text: &str) -> Result<Vec<(String, Range<usize>)>> {
    let root = DeValue::Table(DeTable::parse(text)?.into_inner());
    let (mut keys, mut pending) = (Vec::new(), vec![&root]);
    while let Some(value) = pending.pop() {
        match value {
            DeValue::Table(table) => {
                keys.extend(table.keys().map(|key| (key.get_ref().to_string(), key.span())));
                pending.extend(table.values().map(Spanned::get_ref));
            }
            DeValue::Array(values) => pending.extend(values.iter().map(Spanned::get_ref)),
            _ => {}
        }
    }
    Ok(keys)
}

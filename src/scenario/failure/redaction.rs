//! Takes the values of secrets out of a failure file, and puts them back for a replay.
//!
//! It searches for the values, so it does not matter how one got there: as a mounted file, a copy, a variable or a name.

use crate::file::credentials::{Credentials, LONGEST_WORD, is_common, is_ordinary, is_telling};
use crate::file::nodes::toml_string;
use crate::file::secrets::{PLACEHOLDER, SHORTEST, Secret, Values};
use crate::file::withheld::Withheld;
use anyhow::{Context, Result};
use std::cmp::Reverse;
use std::ops::Range;
use std::path::Path;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The keys with free text. The other strings are [names](Redaction::name).
const KEYS: [&str; 8] =
    ["command", "entrypoint", "environment", "text", "prints", "never_prints", "recovers", "description"];

fn placeholder(index: usize) -> String {
    format!("{PLACEHOLDER}{index}>")
}

/// Replaces values by placeholders.
pub(super) struct Redaction<'a> {
    /// The longest first, since it may contain others.
    values: Vec<(&'a Secret, &'a str)>,
    wholes: &'a Values,
    /// The source of each placeholder so far.
    pub(super) used: Vec<Secret>,
}

impl<'a> Redaction<'a> {
    pub(super) fn new(Withheld { values, wholes, .. }: &'a Withheld) -> Redaction<'a> {
        let mut values: Vec<_> = values.iter().map(|(source, value)| (source, value.as_str())).collect();
        values.sort_by_key(|(_, value)| Reverse(value.len()));
        Redaction { values, wholes, used: Vec::new() }
    }

    /// Returns the text of a scenario with placeholders.
    pub(super) fn scenario(&mut self, text: &str) -> Result<String> {
        let text = rewrite(text, |string, keys| self.string(string, keys))?;
        let text = rename_keys(text, &mut |key| self.name(key))?;

        let values = self.values.iter().filter(|(_, value)| value.len() >= SHORTEST);
        Ok(values.fold(text, |text, (_, value)| mask_in_comments(text, value)))
    }

    /// Returns the string at `keys` of a scenario, with placeholders.
    fn string(&mut self, string: &str, keys: &[&str]) -> String {
        if let Some(source) = self.source_of_whole(string.trim(), keys) {
            return string.replacen(string.trim(), &self.placeholder_of(source), 1);
        }
        match keys.iter().any(|key| KEYS.contains(key)) {
            // Compose has put variables of any length into the content of `configs`.
            true if keys.contains(&"secrets") => self.replace(string, |_| true),
            true => self.line(string),
            false => self.name(string),
        }
    }

    /// Returns the secret that an embedded file or a variable at `keys` is a copy of.
    fn source_of_whole(&self, value: &str, keys: &[&str]) -> Option<&'a Secret> {
        let mut equal = self.wholes.iter().filter(|(_, own)| *own == value).map(|(source, _)| source);
        let name = match keys {
            ["files", "text"] => return equal.find(|source| matches!(source, Secret::File(_))),
            [.., "environment", name] => *name,
            _ => return None,
        };

        let mut variables = equal.filter_map(|source| match source {
            Secret::Dotenv { variable, .. } => Some((variable, source)),
            _ => None,
        });
        let of_same_name = variables.clone().find(|(variable, _)| *variable == name);
        let is_copy = |variable: &str| !is_common(value) || is_telling(variable) && is_telling(name);
        of_same_name.or_else(|| variables.find(|(variable, _)| is_copy(variable))).map(|(_, source)| source)
    }

    fn placeholder_of(&mut self, source: &Secret) -> String {
        let index = self.used.iter().position(|used| used == source).unwrap_or(self.used.len());
        if index == self.used.len() {
            self.used.push(source.clone());
        }
        placeholder(index)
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

        let mut result = String::new();
        let mut rest = text;
        while let Some(next) = rest.chars().next() {
            let Some((source, value)) = values.iter().find(|(_, value)| rest.starts_with(value)) else {
                result.push(next);
                rest = &rest[next.len_utf8()..];
                continue;
            };
            result += &self.placeholder_of(source);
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

/// Returns the text of a scenario without the credentials in its comments.
pub(super) fn without_commented_credentials(text: &str) -> String {
    let credentials = Credentials::in_file("", text.trim()).named.into_values();
    let values = credentials.filter(|value| value.len() >= SHORTEST);
    values.fold(text.to_string(), |text, value| mask_in_comments(text, &value))
}

/// Replaces placeholders by values.
#[derive(Default)]
pub(super) struct Restoration(Vec<(Secret, String)>);

impl Restoration {
    /// Reads the sources of the placeholders.
    pub(super) fn read(sources: &[Secret], directory: &Path) -> Result<Restoration> {
        let values = sources.iter().map(|source| Ok((source.clone(), source.value(directory)?)));
        let values = values.collect::<Result<_>>().with_context(|| {
            let place = std::path::absolute(Path::new(".").join(directory)).unwrap_or_default();
            format!("in {}, a replay needs the original's secrets", place.display())
        });
        values.map(Restoration)
    }

    /// Returns all values.
    pub(super) fn values(&self) -> Values {
        self.0.iter().filter(|(_, value)| !value.is_empty()).cloned().collect()
    }

    /// Returns the values that `text` lacks wherever they occur, and not only as a whole variable or file.
    pub(super) fn values_anywhere(&self, text: &str) -> Values {
        let mut values = self.values();
        for (index, (source, value)) in self.0.iter().enumerate() {
            let is_whole =
                ["\"", "\\n\""].iter().any(|end| text.contains(&format!("\"{}{end}", placeholder(index))));
            if is_whole && (is_ordinary(value) || text.contains(value)) {
                values.remove(source);
            }
        }
        values
    }

    pub(super) fn scenario(&self, text: &str) -> Result<String> {
        let text = rewrite(text, |string, _| self.line(string))?;
        rename_keys(text, &mut |key| self.line(key))
    }

    pub(super) fn line(&self, line: &str) -> String {
        let values = self.0.iter().enumerate();
        values.fold(line.to_string(), |line, (index, (_, value))| line.replace(&placeholder(index), value))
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

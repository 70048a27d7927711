//! `--set KEY=VALUE` and `--vary KEY=A,B,C`: changes to the text of a scenario before it is parsed.
//!
//! So flags are parsed and checked like the rest of the file. Errors name the line of the file, or the flag.

pub(super) mod effective;

pub use effective::{Defaults, KnownModels};

use super::FaultLine;
use anyhow::{Context, Result, anyhow, bail};
use netsplit::internal::report::shell;
use std::ops::Range;
use std::sync::Arc;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The old and the new names of keys. Both are accepted.
const RENAMED: [[&str; 2]; 3] =
    [["time_out", "timeout"], ["sees", "read_only_mounts"], ["most_changes", "max_changes"]];

/// The start of a setting that adds a fault: `faults+=crash replica-0 at 1s`.
pub const ADD_FAULT: &str = "faults+=";

/// The keys for which `--set` and `--vary` also take the name of their flag, unless the model has such a parameter.
pub const SHORT_KEYS: [(&str, &str); 2] = [("loss", "network.loss_probability"), ("delay", "network.delay")];

/// `KEY=VALUE` and its source.
#[derive(Clone, Debug)]
pub struct Setting {
    source: Source,
    text: String,
    /// Tell the types and defaults of parameters. Without them, a key inside a parameter is written as in a file.
    pub(super) models: Option<Arc<dyn KnownModels>>,
}

impl PartialEq for Setting {
    fn eq(&self, other: &Setting) -> bool {
        self.source == other.source && self.text == other.text
    }
}

#[derive(Clone, Debug, PartialEq)]
enum Source {
    Flag(&'static str),
    /// The place of a key in a set of settings, which a variable has chosen.
    File(String),
}

impl Setting {
    pub fn new(flag: &'static str, text: &str) -> Setting {
        Setting { source: Source::Flag(flag), text: text.to_string(), models: None }
    }

    pub(crate) fn of_file(place: String, text: String) -> Setting {
        Setting { source: Source::File(place), text, models: None }
    }

    /// Returns the setting for a scenario of one of `models`. It changes the effective value, which can be the model's default.
    pub fn among(&self, models: &Arc<dyn KnownModels>) -> Setting {
        Setting { models: Some(models.clone()), ..self.clone() }
    }

    pub(super) fn is_flag(&self) -> bool {
        matches!(self.source, Source::Flag(_))
    }

    pub(super) fn is_varied(&self) -> bool {
        self.source == Source::Flag("--vary")
    }

    /// Returns the flag or the line that errors name.
    pub(super) fn place(&self) -> String {
        match &self.source {
            Source::Flag(flag) => format!("{flag} {}", self.text),
            Source::File(place) => place.clone(),
        }
    }

    /// Returns the value after the `=`.
    pub(crate) fn value(&self) -> &str {
        self.text.split_once('=').map_or("", |(_, value)| value)
    }

    /// Returns the key before the `=`.
    pub fn key(&self) -> &str {
        self.text.split('=').next().unwrap_or_default().trim()
    }

    /// Returns the setting of the same value under another key.
    pub fn with_key(&self, key: &str) -> Setting {
        let value = self.text.find('=').map_or("", |at| &self.text[at..]);
        Setting { text: format!("{key}{value}"), ..self.clone() }
    }

    /// Returns the settings of `--set`.
    pub fn all(settings: &[String]) -> Vec<Setting> {
        settings.iter().map(|text| Setting::new("--set", text)).collect()
    }
}

impl std::fmt::Display for Setting {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.text)
    }
}

/// The text of a scenario after settings, with the origin of each line.
pub struct Text {
    pub text: String,
    origins: Vec<Origin>,
    pub(super) is_changed: bool,
    /// Each variable that chooses among sets of settings, with their names. The text has only the chosen settings.
    pub(super) choices: Vec<(String, Vec<String>)>,
    /// The variables that no formula of a key uses.
    pub(super) unused_variables: Vec<String>,
    /// The path of each key that a flag has set, with that flag.
    flags: Vec<(Vec<String>, String)>,
    /// The flags that have [changed](super::changes) a value of the file.
    pub(super) changes: Vec<Setting>,
    /// The flags whose values were replaced by another form, each with the flag that did so.
    pub superseded: Vec<(String, String)>,
    /// The parameters of the file that another model does not have, each with the file's own model.
    pub left_out: Vec<(String, &'static str)>,
    /// The paths of the defaults that were copied into the text, and that no setting has changed since.
    defaults: Vec<Vec<String>>,
    /// The meaning of `times_follow`, which the text no longer has.
    pub time_scale: TimeScale,
}

/// The meaning of `times_follow`, and its result.
#[derive(Clone, Debug, Default)]
pub struct TimeScale {
    /// Whether no time follows.
    pub(crate) is_off: bool,
    /// The keys whose values in the file count as defaults, and are still unchanged.
    pub(crate) listed: Vec<String>,
    /// The factor of the default timers, unless it is 1.
    pub factor: Option<u32>,
    /// The settings that give the times which have followed the timers.
    pub settings: Vec<Setting>,
    /// Whether nobody has chosen the duration.
    pub has_default_duration: bool,
    /// Whether nobody has chosen the warm-up.
    pub has_default_warm_up: bool,
    /// Whether a default warm-up could hide all operations.
    pub has_limited_load: bool,
}

#[derive(Clone, Debug)]
struct Origin {
    line: Line,
    /// Facts that an error in the line mentions, such as the values of its formulas.
    remarks: Vec<String>,
}

#[derive(Clone, Debug)]
enum Line {
    /// Its number in the file.
    Own(usize),
    /// The place of the setting that has written it.
    Set(String),
}

impl Text {
    /// Returns whether settings have changed the file.
    pub fn is_changed(&self) -> bool {
        self.is_changed
    }

    pub fn new(text: String) -> Text {
        // One more than there are lines, for errors at the end of the file.
        let origins =
            (1..=text.lines().count() + 1).map(|line| Origin { line: Line::Own(line), remarks: Vec::new() });
        Text {
            origins: origins.collect(),
            text,
            is_changed: false,
            choices: Vec::new(),
            unused_variables: Vec::new(),
            flags: Vec::new(),
            changes: Vec::new(),
            superseded: Vec::new(),
            left_out: Vec::new(),
            defaults: Vec::new(),
            time_scale: TimeScale::default(),
        }
    }

    fn origin(&self, offset: usize) -> Option<&Origin> {
        self.origins.get(count_lines(&self.text[..offset.min(self.text.len())])).or(self.origins.last())
    }

    /// Returns whether a flag has set the text at `offset`.
    pub fn is_set(&self, offset: usize) -> bool {
        self.origin(offset).is_some_and(|origin| matches!(origin.line, Line::Set(_)))
    }

    /// Returns whether a flag has set the key at `path`.
    pub(crate) fn is_key_set(&self, path: &[&str]) -> bool {
        // Finding a key parses the text.
        let has_flags = self.origins.iter().any(|origin| matches!(origin.line, Line::Set(_)));
        has_flags && self.find(path).is_some_and(|value| self.is_set(value.start))
    }

    /// Returns `file:line` of the byte at `offset`, or the flag that has set it. The remarks on that line follow.
    pub fn place(&self, file: &str, offset: usize) -> String {
        let Some(Origin { line, remarks }) = self.origin(offset) else { return file.to_string() };
        let place = match line {
            Line::Set(flag) => flag.clone(),
            Line::Own(line) => format!("{file}:{line}"),
        };
        if remarks.is_empty() { place } else { format!("{place}, where {}", remarks.join(" and ")) }
    }

    /// Adds a remark to the line of the byte at `offset`.
    pub(super) fn annotate(&mut self, offset: usize, remark: String) {
        self.origins[count_lines(&self.text[..offset])].remarks.insert(0, remark);
    }

    /// Replaces the text of a formula by its value.
    pub(super) fn compute(&mut self, range: Range<usize>, formula: &str, value: &str) {
        let first = count_lines(&self.text[..range.start]);
        self.origins.drain(first + 1..=first + count_lines(&self.text[range.clone()]));
        self.annotate(range.start, format!("the formula `{formula}` is {value}"));
        self.text.replace_range(range, value);
    }

    /// Returns the range of the value of the key at `path`.
    pub fn find(&self, path: &[&str]) -> Option<Range<usize>> {
        // Parsing is slow, and many keys are absent. Only an escape can spell a key in another way.
        if !self.text.contains(path.first()?) && !self.text.contains('\\') {
            return None;
        }
        find(DeTable::parse(&self.text).ok()?.get_ref(), path).map(|value| value.span())
    }

    /// Returns the value of the key at `path`.
    pub(super) fn value(&self, path: &[&str]) -> Option<toml::Value> {
        let document = DeTable::parse(&self.text).ok()?;
        let value = find(document.get_ref(), path)?.clone();
        serde::Deserialize::deserialize(toml::de::ValueDeserializer::from(value)).ok()
    }

    /// Returns whether the file or a setting has chosen the key at `path`. The text can also have a copy of its default.
    pub fn states(&self, path: &[&str]) -> bool {
        let is_default = self.defaults.iter().any(|default| owned(path).starts_with(default));
        self.find(path).is_some() && !is_default
    }

    /// Returns whether the value at `path` is a copied default, or a time that has followed the timers.
    pub(super) fn is_derived(&self, path: &[&str]) -> bool {
        let keys = super::Content::names();
        self.defaults.iter().any(|default| owned(path).starts_with(default))
            || self.time_scale.settings.iter().any(|setting| path_of(setting.key(), &keys) == path)
    }

    /// Applies a setting. `keys` are the top-level keys of a scenario.
    pub fn set(&mut self, setting: &Setting, keys: &[&str]) -> Result<()> {
        self.set_for(None, setting, keys)
    }

    /// Like [`Text::set`], for a scenario of `model`.
    pub(super) fn set_for(
        &mut self,
        model: Option<&dyn Defaults>,
        setting: &Setting,
        keys: &[&str],
    ) -> Result<()> {
        if let Some(line) = setting.text.strip_prefix(ADD_FAULT) {
            let flag = format!("--fault {}", shell::quoted(line));
            return self.add_fault(line, &flag).context(flag);
        }

        let flag = setting.place();
        let Some((key, value)) = setting.text.split_once('=') else {
            bail!("{flag}: expected KEY=VALUE, such as replicas=5 or network.loss_probability=0.01");
        };
        let mut path = path_of(key, keys);
        // The file may have the other name of a renamed key.
        let last = path.len() - 1;
        for other in RENAMED.iter().filter(|names| names.contains(&path[last])).flatten().collect::<Vec<_>>()
        {
            if self.find(&[&path[..last], &[other]].concat()).is_some() {
                path[last] = other;
            }
        }
        // Each of these keys determines the other one, so it takes its place.
        if let ["failures", index, key @ ("mttf" | "down_probability")] = path[..] {
            let other = if key == "mttf" { "down_probability" } else { "mttf" };
            if self.find(&path).is_none() {
                self.rename(&["failures", index, other], key);
            }
        }
        let typed = value.trim();
        let is_text = path == ["description"] && !typed.starts_with(['"', '\'']);
        let value = if is_text { quoted(typed) } else { literal(typed) };
        if typed.starts_with('{') && typed.ends_with('}') && value != typed && !is_text {
            bail!("{flag}: text in braces needs quotes, as in \"KEY={{ exponential = '5ms' }}\"");
        }
        const SECTIONS: [&str; 8] =
            ["parameters", "network", "topology", "requests", "storage", "processing", "nemesis", "grade"];
        match path[..] {
            // Unlike a flag, a set of settings can replace a whole list.
            [list @ ("faults" | "links")] if !setting.is_flag() => self.remove(list),
            ["faults" | "failures" | "links", ..] if path.len() < 3 || self.find(&path[..2]).is_none() => {
                let example = if path[0] == "failures" { "failures.0.mttr" } else { "faults.0.for" };
                bail!(
                    "{flag}: only keys of {} that are in the file can be set, such as {example}; no_faults=true \
                     disables all faults, and --fault adds one",
                    path[0]
                )
            }
            [list] | [list, _] if self.has_sections(list) => {
                bail!("{flag}: {list} has sections; set a key of one of them, such as {list}.0.at")
            }
            [section] if SECTIONS.contains(&section) && !value.starts_with('{') => {
                bail!(
                    "{flag}: {section} is a section; set one of its keys, as in {section}.KEY=VALUE, or \
                     parameters.{section}, if the model has a parameter of this name"
                )
            }
            _ => {}
        }
        if !path.iter().all(|key| is_bare(key)) {
            bail!("{flag}: expected a key such as replicas or network.delay before the =");
        }

        if setting.models.is_some() && value != "false" {
            effective::remove_rivals(self, &path, &flag);
        }
        effective::prepare(self, &path, &flag, model)?;
        match (&path[..], value.parse()) {
            (["faults", _, "partition"], Ok(toml::Value::String(words))) => {
                self.write_partition(&path[..2], &words, &flag)?;
            }
            _ => self.write(&path, &value, &flag),
        }

        let path = owned(&path);
        self.defaults.retain(|default| !default.starts_with(&path) && !path.starts_with(default));
        if setting.is_flag() {
            self.flags.push((path, flag));
        }
        Ok(())
    }

    /// Gives the key at `path` a value in TOML. No scalar may be on the path.
    pub(super) fn write(&mut self, path: &[&str], value: &str, flag: &str) {
        let document = DeTable::parse(&self.text).ok();
        match document.as_ref().and_then(|document| find(document.get_ref(), path)) {
            Some(old) if !is_spread(old, &self.text) && !is_sections(old, &self.text) => {
                self.splice(old.span(), value, flag);
            }
            _ => {
                self.remove_at(path, flag);
                self.insert(path, value, flag);
            }
        }
    }

    /// Copies a default into the text.
    pub(super) fn write_default(&mut self, path: &[&str], value: &toml::Value, flag: &str) {
        self.write(path, &value.to_string(), flag);
        self.defaults.push(owned(path));
    }

    /// Gives the fault at `entry` the sides that `--fault 'partition WORDS'` describes.
    fn write_partition(&mut self, entry: &[&str], words: &str, flag: &str) -> Result<()> {
        let expected = || anyhow!("{flag}: expected two sides, such as 'replica-0 replica-1 | the rest'");
        let keys = FaultLine::parse(&format!("partition {words} at 0s")).map_err(|_| expected())?.entry();
        if keys.contains_key("when") || keys.contains_key("for") {
            return Err(expected());
        }

        for (key, value) in keys.iter().filter(|(key, _)| *key != "at") {
            self.write(&[entry, &[key]].concat(), &value.to_string(), flag);
        }
        Ok(())
    }

    /// Records that `flag` undoes the flags that have set the value at `path`, or a part of it.
    pub(super) fn supersede(&mut self, path: &[&str], flag: &str) {
        let path = owned(path);
        let undone = self.flags.extract_if(.., |(earlier, _)| earlier.starts_with(&path));
        self.superseded.extend(undone.map(|(_, earlier)| (earlier, flag.to_string())));
    }

    /// Adds an entry after those of `faults`, in the style of the file.
    fn add_fault(&mut self, line: &str, flag: &str) -> Result<()> {
        let entry = FaultLine::parse(line)?.entry();
        let Some(list) = self.find(&["faults"]).filter(|list| !self.text[list.start..].starts_with("[["))
        else {
            self.append("[[faults]]", flag);
            entry.iter().for_each(|(key, value)| self.append(&format!("{key} = {value}"), flag));
            return Ok(());
        };

        let entry = toml::Value::from(entry);
        match (0..).map_while(|index: usize| self.find(&["faults", &index.to_string()])).last() {
            Some(last) => self.splice(last.end..last.end, &format!(", {entry}"), flag),
            None if self.text[list.clone()].starts_with('[') => {
                self.splice(list.start + 1..list.start + 1, &entry.to_string(), flag);
            }
            None => bail!("expected `faults` of the scenario to be a list"),
        }
        Ok(())
    }

    /// Renames the key at `path`, if the file has it and no flag has set it.
    fn rename(&mut self, path: &[&str], name: &str) {
        let old = path[path.len() - 1];
        if let Some(value) = self.find(path).filter(|value| !self.is_set(value.start))
            && let Some(at) = self.text[..value.start].rfind(old)
        {
            self.text.replace_range(at..at + old.len(), name);
        }
    }

    /// Removes a top-level key with all that it contains.
    pub fn remove(&mut self, key: &str) {
        self.end_line();
        self.remove_at(&[key], "");
    }

    /// Removes the key at `path` with all that it contains. If it is in braces, their line then originates from `flag`.
    pub(super) fn remove_at(&mut self, path: &[&str], flag: &str) {
        let Ok(document) = DeTable::parse(&self.text) else { return };
        let Some(old) = find(document.get_ref(), path) else { return };

        let Some((depth, braces)) = self.innermost_braces(path) else {
            let mut ranges = Vec::new();
            add_entries(old, &self.text, &mut ranges);
            return self.remove_lines(ranges);
        };

        let Some(mut table) = self.value(&path[..depth]) else { return };
        let last = path.len() - 1;
        let parent = path[depth..last].iter().try_fold(&mut table, |table, key| table.get_mut(key));
        if let Some(toml::Value::Table(parent)) = parent {
            parent.remove(path[last]);
        }
        self.splice(braces, &table.to_string(), flag);
    }

    /// Returns the depth and the range of the innermost table in braces around the key at `path`.
    fn innermost_braces(&self, path: &[&str]) -> Option<(usize, Range<usize>)> {
        self.tables_around(path).into_iter().rfind(|(_, range)| self.text[range.start..].starts_with('{'))
    }

    /// Returns the depth and the range of each table around the key at `path` that exists, from the outermost one.
    fn tables_around(&self, path: &[&str]) -> Vec<(usize, Range<usize>)> {
        (1..path.len()).map_while(|depth| Some((depth, self.find(&path[..depth])?))).collect()
    }

    /// Adds a line at the start. Errors in it name `place`.
    pub fn prepend(&mut self, line: &str, place: &str) {
        self.splice(0..0, &format!("{line}\n"), place);
    }

    /// Adds a line at the end. Errors in it name `place`.
    pub fn append(&mut self, line: &str, place: &str) {
        self.end_line();
        self.splice(self.text.len()..self.text.len(), &format!("{line}\n"), place);
    }

    fn end_line(&mut self) {
        if !self.text.is_empty() && !self.text.ends_with('\n') {
            self.text.push('\n');
        }
    }

    /// Returns whether a top-level key has headers such as `[[moments]]`.
    fn has_sections(&self, key: &str) -> bool {
        let Ok(document) = DeTable::parse(&self.text) else { return false };
        document.get_ref().get(key).is_some_and(|list| is_sections(list, &self.text))
    }

    /// Replaces a range of the text, or inserts whole lines. All affected lines then originate from `flag`.
    fn splice(&mut self, range: Range<usize>, text: &str, flag: &str) {
        let first = count_lines(&self.text[..range.start]);
        let partial = usize::from(!text.ends_with('\n'));
        let (removed, added) =
            (count_lines(&self.text[range.clone()]) + partial, count_lines(text) + partial);
        self.text.replace_range(range, text);
        let origin = Origin { line: Line::Set(flag.to_string()), remarks: Vec::new() };
        self.origins.splice(first..first + removed, vec![origin; added]);
        self.is_changed = true;
    }

    /// Removes the lines of these ranges, none of which overlap.
    fn remove_lines(&mut self, mut ranges: Vec<Range<usize>>) {
        ranges.sort_by_key(|range| std::cmp::Reverse(range.start));
        for range in ranges {
            let lines = self.line_start(range.start)..self.line_end(range.end);
            let first = count_lines(&self.text[..lines.start]);
            self.origins.drain(first..first + count_lines(&self.text[lines.clone()]));
            self.text.replace_range(lines, "");
            self.is_changed = true;
        }
    }

    /// Adds a missing key to the innermost table around it that exists, in the style of that table.
    fn insert(&mut self, path: &[&str], value: &str, flag: &str) {
        if !self.text.ends_with('\n') {
            self.text.push('\n');
        }
        let innermost = self.innermost_braces(path).or_else(|| self.tables_around(path).pop());
        let (depth, range) = innermost.unwrap_or_default();
        let table = dotted(&path[..depth]);
        let key = dotted(&path[depth..]);
        let (begin, line_start) = (&self.text[range.start..], self.line_start(range.start));
        let (at, text) = if depth == 0 {
            (0, format!("{key} = {value}\n"))
        } else if let Some(inside) = begin.strip_prefix('{') {
            let end = if inside.trim_start().starts_with('}') { " " } else { "," };
            (range.start + 1, format!(" {key} = {value}{end}"))
        } else if begin.starts_with('[') {
            (self.line_end(range.end), format!("{key} = {value}\n"))
        } else if self.text[line_start..].trim_start().starts_with('[') {
            // The file has only sections inside this table.
            (self.text.len(), format!("[{table}]\n{key} = {value}\n"))
        } else {
            (line_start, format!("{}.{key} = {value}\n", &self.text[line_start..range.end]))
        };
        self.splice(at..at, &text, flag);
    }

    fn line_start(&self, offset: usize) -> usize {
        self.text[..offset].rfind('\n').map_or(0, |end| end + 1)
    }

    /// Returns the beginning of the next line.
    fn line_end(&self, offset: usize) -> usize {
        self.text[offset..].find('\n').map_or(self.text.len(), |end| offset + end + 1)
    }
}

fn count_lines(text: &str) -> usize {
    text.matches('\n').count()
}

/// Returns whether a value is a table that is written as sections or with dotted keys, and not in braces.
pub(super) fn is_spread(value: &Spanned<DeValue<'_>>, text: &str) -> bool {
    matches!(value.get_ref(), DeValue::Table(_)) && !text[value.span().start..].starts_with('{')
}

/// Returns whether a value is a list of tables with headers such as `[[faults]]`.
fn is_sections(value: &Spanned<DeValue<'_>>, text: &str) -> bool {
    matches!(value.get_ref(), DeValue::Array(items) if items.iter().any(|item| is_spread(item, text)))
}

/// Adds the ranges of all headers and entries of a value that is not in braces.
fn add_entries(value: &Spanned<DeValue<'_>>, text: &str, ranges: &mut Vec<Range<usize>>) {
    match value.get_ref() {
        DeValue::Table(entries) if is_spread(value, text) => {
            if text[value.span().start..].starts_with('[') {
                ranges.push(value.span());
            }
            entries.values().for_each(|entry| add_entries(entry, text, ranges));
        }
        DeValue::Array(items) if is_sections(value, text) => {
            items.iter().for_each(|item| add_entries(item, text, ranges));
        }
        _ => ranges.push(value.span()),
    }
}

fn is_bare(key: &str) -> bool {
    !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || c == '_' || c == '-')
}

/// Returns a path as a key of TOML.
fn dotted(path: &[&str]) -> String {
    Vec::from_iter(path.iter().map(|key| if is_bare(key) { key.to_string() } else { quoted(key) })).join(".")
}

fn owned(path: &[&str]) -> Vec<String> {
    path.iter().map(|key| key.to_string()).collect()
}

/// Returns the path of a key. A key that does not start with one of `keys` is a parameter of the model.
pub fn path_of<'a>(key: &'a str, keys: &[&str]) -> Vec<&'a str> {
    let mut path: Vec<&str> = key.trim().split('.').collect();
    // Alone, these are parameters of models: `nodes=5`.
    let is_parameter = path.len() == 1 && ["nodes", "files", "variables"].contains(&path[0])
        // A model can have a parameter `failures`. Entries of the section have a number.
        || path[0] == "failures" && path.get(1).is_none_or(|index| index.parse::<usize>().is_err());
    if is_parameter || !keys.contains(&path[0]) {
        path.insert(0, "parameters");
    }
    path
}

/// Returns `value` if it is a value of TOML, or else as a string.
fn literal(value: &str) -> String {
    let document = format!("x = {value}");
    let table = DeTable::parse(&document);
    let parsed = table.as_ref().ok().and_then(|table| find(table.get_ref(), &["x"]));
    // It is not a value if a comment or another key follows. `1_000ms` begins like a number.
    let is_whole = parsed.is_some_and(|parsed| parsed.span() == (4..document.len()));
    match is_whole && toml::from_str::<toml::Table>(&document).is_ok() {
        true => value.to_string(),
        false => quoted(value),
    }
}

fn quoted(text: &str) -> String {
    toml::Value::from(text).to_string()
}

fn find<'t, 'i>(table: &'t DeTable<'i>, path: &[&str]) -> Option<&'t Spanned<DeValue<'i>>> {
    let (first, rest) = path.split_first()?;
    let value = table.iter().find(|(key, _)| key.get_ref() == first)?.1;
    match (value.get_ref(), rest) {
        (_, []) => Some(value),
        (DeValue::Table(inner), _) => find(inner, rest),
        // `faults.0.for` is a key of the first fault.
        (DeValue::Array(entries), [index, rest @ ..]) => {
            let entry = entries.get(index.parse::<usize>().ok()?)?;
            match entry.get_ref() {
                _ if rest.is_empty() => Some(entry),
                DeValue::Table(inner) => find(inner, rest),
                _ => None,
            }
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "model = \"m\"\nduration = \"60s\"\n[parameters]\nreplicas = 3\n[network]\ndelay = { uniform = [\n  \"1ms\",\n  \"2ms\" ] }\nloss_probability = 0.1\n";

    fn after(settings: &[&str]) -> Text {
        let mut text = Text::new(FILE.to_string());
        for setting in settings {
            let keys = ["duration", "model", "network", "storage"];
            text.set(&Setting::new("--set", setting), &keys).expect(setting);
        }
        text
    }

    fn place_of(text: &Text, needle: &str) -> String {
        text.place("f.toml", text.text.find(needle).expect(needle))
    }

    #[test]
    fn a_value_is_replaced_where_it_stands_and_other_lines_keep_their_numbers() {
        assert!(!after(&[]).is_changed());
        let text = after(&["replicas=5", "duration=5s", "network.delay=7ms"]);
        assert!(text.is_changed());
        assert!(text.text.contains("replicas = 5\n"));
        assert!(text.text.contains("duration = \"5s\"\n"));
        assert!(text.text.contains("delay = \"7ms\"\n"));
        assert_eq!(place_of(&text, "replicas"), "--set replicas=5");
        assert_eq!(place_of(&text, "loss_probability"), "f.toml:9");
        assert_eq!(place_of(&text, "model"), "f.toml:1");
    }

    #[test]
    fn a_missing_key_is_added_in_the_style_of_its_table() {
        let text = after(&["clients=2", "client.timeout=1s", "storage.sync_latency=0ms", "model=other"]);
        assert!(text.text.contains("[parameters]\nclient.timeout = \"1s\"\nclients = 2\n"), "{}", text.text);
        assert!(text.text.starts_with("storage.sync_latency = \"0ms\"\nmodel = \"other\"\n"));
        assert_eq!(place_of(&text, "clients"), "--set clients=2");
        assert_eq!(place_of(&text, "loss_probability"), "f.toml:9");
        assert_eq!(place_of(&text, "sync_latency"), "--set storage.sync_latency=0ms");
        let text = after(&["client={}", "client.a=1", "client.b.c=2", "client.b.d=3", "storage.a=4"]);
        assert!(text.text.contains("client = { b.d = 3, b.c = 2, a = 1 }\n"), "{}", text.text);
    }

    #[test]
    fn a_fault_in_the_file_can_get_another_key() {
        let mut text = Text::new("[[faults]]\nat = \"1s\"\n\n[[faults]]\nat = \"2s\"\n".to_string());
        let mut set = |setting| text.set(&Setting::new("--vary", setting), &["faults"]);
        set("faults.1.for=3s").expect("the second fault");
        assert!(set("faults.2.for=3s").is_err());
        let expected = "[[faults]]\nat = \"1s\"\n\n[[faults]]\nfor = \"3s\"\nat = \"2s\"\n";
        assert_eq!(text.text, expected);
    }

    #[test]
    fn a_table_replaces_a_section_and_all_sections_inside() {
        let file = "model = \"m\"\n[parameters.load]\nkeys = 3 # many\n[parameters.load.reads]\nshare = [\n1]\n\
                    [parameters]\nclients = 1\nother.share = 2";
        let mut text = Text::new(file.to_string());
        let mut set = |setting| {
            text.set(&Setting::new("--set", setting), &["model"]).expect("a setting");
            (text.text.clone(), place_of(&text, "clients"))
        };
        let (with_load, place) = set("load={ keys = 5 }");
        let expected = "model = \"m\"\n[parameters]\nload = { keys = 5 }\nclients = 1\nother.share = 2\n";
        assert_eq!((&*with_load, &*place), (expected, "f.toml:8"));
        let (with_both, _) = set("other={}");
        let expected = "model = \"m\"\n[parameters]\nother = {}\nload = { keys = 5 }\nclients = 1\n";
        assert_eq!(with_both, expected);
    }

    #[test]
    fn values_of_several_lines_can_be_set_and_replaced() {
        let strings = ["a\n\n\n\nb", "\"\"\"\n\n\n\nx\"\"\"", "'''\n'", "é\r\n", ""];
        let values = [&strings[..], &["[1,\n 2,\n]", "{ a = 1 }", "5 # five", "5\nx = 1"]].concat();
        for key in ["duration", "replicas", "client", "network.delay", "storage.a.b"] {
            for (first, second) in values.iter().flat_map(|one| values.iter().map(move |two| (one, two))) {
                let text = after(&[&format!("{key}={first}"), &format!("{key}={second}"), "model=n"]);
                let parsed: toml::Table = text.text.parse().expect(&text.text);
                assert_eq!(parsed["model"].as_str(), Some("n"));
                assert_eq!(place_of(&text, "loss_probability"), "f.toml:9", "{}", text.text);
            }
        }
    }

    #[test]
    fn text_needs_no_quotes() {
        for (value, expected) in
            [("1_000ms", "\"1_000ms\""), ("1_000", "1_000"), ("5%", "\"5%\""), ("-1", "-1")]
        {
            assert_eq!(literal(value), expected);
        }
    }

    #[test]
    fn a_setting_that_is_no_setting_is_refused() {
        let mut text = Text::new(FILE.to_string());
        for setting in ["replicas", "=5", "a..b=1", "a b=1", "a={b=5ms}"] {
            assert!(text.set(&Setting::new("--set", setting), &[]).is_err(), "{setting}");
        }
        assert!(text.set(&Setting::new("--set", "a=\"{b}\""), &[]).is_ok());
    }
}

//! A scenario as a tree: it is parsed once, changed by settings, and then deserialized or printed.
//!
//! `toml_edit` cannot take the place of this tree. It drops all positions before the first edit, its errors have
//! no kinds, and saved sweeps depend on the printed text.

mod deserialize;
mod edit;
pub(crate) mod errors;
mod memo;
mod node;
mod places;
mod print;
mod time_scale;

pub(crate) use memo::Memo;
pub(crate) use node::{Entry, Node};
pub(crate) use time_scale::{Factor, TimeScale};

use super::setting::Setting;
use super::syntax;
use anyhow::{Result, anyhow};
use places::Places;
use std::ops::Range;
use std::sync::Arc;

/// The values of a scenario after settings, with the origin of each. It prints as TOML.
#[derive(Clone)]
pub struct Document {
    file: Arc<File>,
    /// The tables that it names, which all its copies share.
    pub(super) memo: Arc<Memo>,
    root: Node,
    places: Places,
    /// Whether it differs from its file in more than resolved variables.
    pub is_changed: bool,
    /// Each variable that chooses among sets of settings, with their names. Only the chosen set is applied.
    pub(super) choices: Vec<(String, Vec<String>)>,
    /// The variables that no formula of a key uses.
    pub(crate) unused_variables: Vec<String>,
    /// The path of each key that a flag has set, with that flag.
    pub(super) flags: Vec<(Vec<String>, Setting)>,
    /// The flags that have [changed](super::changes) a value of the file.
    pub(super) changes: Vec<Setting>,
    /// The flags whose values were replaced by another form, each with the flag that did so.
    pub superseded: Vec<(String, String)>,
    /// The parameters of the file that another model does not have, each with the file's own model.
    pub left_out: Vec<(String, &'static str)>,
    /// The paths of the defaults that were copied into the tree, and that no setting has changed since.
    pub(super) defaults: Vec<Vec<String>>,
    /// The meaning of `times_follow`, which the tree no longer has.
    pub time_scale: TimeScale,
}

/// The scenario before all settings.
struct File {
    text: String,
    root: Node,
}

impl Document {
    /// Parses TOML. Errors name `file`.
    pub(crate) fn parse(file: &str, text: &str) -> Result<Document> {
        let places = Places::of_file(text);
        let root = Node::parse(text, 0).map_err(|error| {
            let place = places.place(file, error.span().unwrap_or_default().start);
            anyhow!("{place}: {}", syntax::describe(text, &error))
        })?;

        Ok(Document {
            file: Arc::new(File { text: text.to_string(), root: root.clone() }),
            memo: Arc::default(),
            root,
            places,
            is_changed: false,
            choices: Vec::new(),
            unused_variables: Vec::new(),
            flags: Vec::new(),
            changes: Vec::new(),
            superseded: Vec::new(),
            left_out: Vec::new(),
            defaults: Vec::new(),
            time_scale: TimeScale::default(),
        })
    }

    /// Returns the text of its file, before all settings.
    pub(crate) fn source(&self) -> &str {
        &self.file.text
    }

    pub(super) fn root(&self) -> &Node {
        &self.root
    }

    /// Returns the tree before all settings.
    pub(super) fn original(&self) -> &Node {
        &self.file.root
    }

    pub(crate) fn get(&self, path: &[&str]) -> Option<&Node> {
        self.root.get(path)
    }

    /// Returns the position of the value at `path`.
    pub fn find(&self, path: &[&str]) -> Option<Range<usize>> {
        Some(self.get(path)?.span.clone())
    }

    /// Returns the value at `path` as it is written.
    pub fn written(&self, path: &[&str]) -> Option<String> {
        self.get(path).map(Node::to_string)
    }

    /// Returns all values, without positions and spelling.
    pub fn to_table(&self) -> toml::Table {
        let toml::Value::Table(table) = self.root.to_value() else { unreachable!("the root is a table") };
        table
    }

    /// Returns the innermost key whose value has the position `at`, as `--set` takes it.
    pub(super) fn key_at(&self, at: usize) -> Option<String> {
        let path = self.root.path_to(at).filter(|path| !path.is_empty())?;
        Some(errors::shown(&Vec::from_iter(path.iter().map(String::as_str))))
    }

    /// Returns `file:line` of a position or the setting that has written it, with the remarks on that line.
    pub fn place(&self, file: &str, at: usize) -> String {
        self.places.place(file, at)
    }

    /// Adds a remark to the line of a position.
    pub(super) fn annotate(&mut self, at: usize, remark: String) {
        self.places.annotate(at, remark);
    }

    /// Returns whether a setting has written the line of a position.
    pub fn is_set(&self, at: usize) -> bool {
        self.places.setting(at).is_some()
    }

    /// Returns whether a setting has written the key at `path`.
    pub fn is_key_set(&self, path: &[&str]) -> bool {
        self.get(path).is_some_and(|value| self.is_set(value.span.start))
    }

    /// Returns the flag that has written the line of a position.
    pub(super) fn flag_at(&self, at: usize) -> Option<&Setting> {
        let place = self.places.setting(at)?;
        self.flags.iter().map(|(_, flag)| flag).find(|flag| flag.place() == place)
    }
}

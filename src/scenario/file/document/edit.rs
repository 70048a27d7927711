//! Changes the tree of a document. Each change has a place, which errors in its values name.

use super::Document;
use super::node::{Entry, Layout, Node, Value};
use anyhow::{Result, anyhow, bail};
use std::ops::Range;

impl Document {
    /// Gives the key at `path` a value in TOML, and adds the tables on the way.
    pub fn write(&mut self, path: &[&str], value: &str, place: &str) -> Result<()> {
        let (_, parent) = path.split_last().expect("a path has a key");
        if let Some(old) = self.get(path) {
            if old.is_inline() || self.get(parent).is_some_and(|parent| parent.as_list().is_some()) {
                return self.replace(path, value, place);
            }
            self.remove_at(path, place);
        }

        // The part of the path below the innermost table that exists becomes a dotted key.
        let depth =
            (0..path.len()).rfind(|depth| self.get(&path[..*depth]).and_then(Node::as_table).is_some());
        let (table, key) = path.split_at(depth.expect("the root is a table"));
        let entry = self.parse_entry(key, value, place)?;
        self.attribute_braces(path, place);
        self.node_mut(table).insert(entry);
        Ok(())
    }

    /// Adds sections such as `[[faults]]` at the end. Those that exist get the further keys.
    pub fn append(&mut self, sections: &str, place: &str) -> Result<()> {
        let start = self.places.add(sections, Some(place));
        let added = Node::parse(sections, start).map_err(|error| anyhow!("{}", error.message()))?;
        self.root.merge(added, "")
    }

    /// Removes a top-level key with all that it contains.
    pub fn remove(&mut self, key: &str) {
        self.root.remove(&[key]);
    }

    /// Removes the key at `path` with all that it contains.
    pub(in crate::file) fn remove_at(&mut self, path: &[&str], place: &str) {
        if self.get(path).is_some() {
            self.attribute_braces(path, place);
            self.root.remove(path);
        }
    }

    /// Replaces the scalar at `span` by one that is `written` so. It keeps its origin.
    pub(in crate::file) fn substitute(&mut self, span: &Range<usize>, value: toml::Value, written: &str) {
        self.root.substitute(span, &value, written);
    }

    /// Replaces an inline value or an item of a list.
    fn replace(&mut self, path: &[&str], value: &str, place: &str) -> Result<()> {
        let (key, parent) = path.split_last().expect("a path has a key");
        let entry = self.parse_entry(&[key], value, place)?;
        let span = self.node_mut(path).span.clone();
        self.places.attribute(&span, place);

        // A list has either only sections, or none.
        let parent = self.node_mut(parent);
        if parent.list_header().is_some() {
            parent.make_inline();
        }
        *self.node_mut(path) = entry.value;
        Ok(())
    }

    fn parse_entry(&mut self, key: &[&str], value: &str, place: &str) -> Result<Entry> {
        let key = Vec::from_iter(key.iter().map(|name| Document::key(name))).join(".");
        let line = format!("{key} = {value}");
        let start = self.places.add(&line, Some(place));
        let root = Node::parse(&line, start).map_err(|error| anyhow!("{place}: {}", error.message()))?;
        Ok(root.as_table().expect("the root is a table")[0].clone())
    }

    /// Makes `place` the origin of the innermost braces around `path`, since it changes their value.
    fn attribute_braces(&mut self, path: &[&str], place: &str) {
        let mut around = (1..path.len()).rev().filter_map(|depth| self.root.get(&path[..depth]));
        if let Some(braces) = around.find(|node| node.is_inline()) {
            self.places.attribute(&(braces.span.start..braces.span.start), place);
        }
    }

    fn node_mut(&mut self, path: &[&str]) -> &mut Node {
        self.root.get_mut(path).expect("the caller has found the path")
    }
}

impl Node {
    /// Adds an entry to a table, at the position where it is printed. The order of nodes decides their ids.
    fn insert(&mut self, entry: Entry) {
        let Value::Table(entries) = &mut self.value else { unreachable!("the caller has found a table") };
        entries.retain(|old| old.name() != entry.name());

        // Errors about a table without a header name its latest change.
        if matches!(self.layout, Layout::Dotted | Layout::Implied) {
            self.span = entry.key.span.clone();
        }
        let index = match self.layout {
            Layout::Implied => entries.iter().take_while(|old| old.value.has_headers()).count(),
            _ => 0,
        };
        entries.insert(index, entry);
    }

    /// Adds the items or entries of another node. `name` is the key of both.
    fn merge(&mut self, mut added: Node, name: &str) -> Result<()> {
        self.written = None;
        if self.is_inline() {
            added.make_inline();
        }

        match (&mut self.value, added.value) {
            (Value::List(items), Value::List(more)) => items.extend(more),
            (_, Value::List(_)) => bail!("expected `{name}` of the scenario to be a list"),
            (Value::Table(entries), Value::Table(more)) => {
                for entry in more {
                    match entries.iter_mut().find(|old| old.name() == entry.name()) {
                        Some(Entry { key, value }) => value.merge(entry.value, &key.to_string())?,
                        None => entries.push(entry),
                    }
                }
            }
            _ => bail!("the key {name} is set twice; remove one of them"),
        }
        Ok(())
    }

    fn remove(&mut self, path: &[&str]) {
        let Some((key, rest)) = path.split_first() else { return };
        let Some(child) = self.get_mut(&[key]) else { return };
        child.remove(rest);

        // TOML cannot express an empty table without a header or braces.
        let has_vanished =
            child.children().is_empty() && matches!(child.layout, Layout::Dotted | Layout::Implied);
        if let Value::Table(entries) = &mut self.value
            && (rest.is_empty() || has_vanished)
        {
            entries.retain(|entry| entry.name() != *key);
        }
    }

    /// Returns whether the scalar at `span` is inside.
    fn substitute(&mut self, span: &Range<usize>, value: &toml::Value, written: &str) -> bool {
        if self.as_scalar().is_some() && self.span == *span {
            self.value = Value::Scalar(value.clone());
            self.written = Some(written.to_string());
            return true;
        }

        let is_inside = self.children_mut().into_iter().any(|child| child.substitute(span, value, written));
        if is_inside {
            self.written = None;
        }
        is_inside
    }

    fn make_inline(&mut self) {
        if self.has_headers() {
            self.layout = Layout::Inline;
            self.is_added = true;
        }
        self.children_mut().into_iter().for_each(Node::make_inline);
    }
}

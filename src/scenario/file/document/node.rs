//! A tree of TOML values that keeps their positions and their spelling.
//!
//! The tree of the crate `toml` borrows its text, so it can neither be stored nor take values from flags.

use serde::Deserialize;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue, Error, ValueDeserializer};

/// A value or a key.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    pub(super) value: Value,
    pub(super) layout: Layout,
    /// Its position among all texts of the document. A table outside of braces has that of its header or key.
    pub(crate) span: Range<usize>,
    /// The text of a key or an inline value, until something inside it changes.
    pub(super) written: Option<String>,
    /// Whether it comes from a setting, and not from the file.
    pub(super) is_added: bool,
}

#[derive(Clone, Debug)]
pub(super) enum Value {
    Scalar(toml::Value),
    List(Vec<Node>),
    /// The entries in the order in which they are printed.
    Table(Vec<Entry>),
}

#[derive(Clone, Debug)]
pub(crate) struct Entry {
    pub(crate) key: Node,
    pub(crate) value: Node,
}

/// How a node is written.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Layout {
    /// The table of a whole text.
    Root,
    /// Before a `=`, or in a header.
    Key,
    /// After a `=`. No section can be inside.
    Inline,
    /// The table `a` of `a.b = 1`.
    Dotted,
    /// A table under this header.
    Section(String),
    /// The table `a` of `[a.b]`, or the list of `[[a]]`.
    Implied,
}

impl Entry {
    pub(crate) fn name(&self) -> &str {
        self.key.as_str().expect("a key is a string")
    }
}

impl Node {
    /// Parses a TOML text whose first byte has the position `start`. Only the file starts at 0.
    pub(super) fn parse(text: &str, start: usize) -> Result<Node, Error> {
        let converter = Converter { text, start };
        let entries = converter.entries(DeTable::parse(text)?.get_ref())?;
        Ok(converter.node(Value::Table(entries), Layout::Root, 0..0))
    }

    /// Returns a scalar that is part of no text.
    pub(crate) fn scalar(value: toml::Value) -> Node {
        Node {
            value: Value::Scalar(value),
            layout: Layout::Inline,
            span: 0..0,
            written: None,
            is_added: true,
        }
    }

    pub(crate) fn as_str(&self) -> Option<&str> {
        self.as_scalar()?.as_str()
    }

    pub(crate) fn as_scalar(&self) -> Option<&toml::Value> {
        let Value::Scalar(scalar) = &self.value else { return None };
        Some(scalar)
    }

    pub(crate) fn as_list(&self) -> Option<&[Node]> {
        let Value::List(items) = &self.value else { return None };
        Some(items)
    }

    pub(crate) fn as_table(&self) -> Option<&[Entry]> {
        let Value::Table(entries) = &self.value else { return None };
        Some(entries)
    }

    pub(crate) fn is_inline(&self) -> bool {
        self.layout == Layout::Inline
    }

    pub(super) fn has_headers(&self) -> bool {
        matches!(self.layout, Layout::Section(_) | Layout::Implied)
    }

    /// Returns the header of the first entry of a list such as `[[faults]]`.
    pub(crate) fn list_header(&self) -> Option<&str> {
        let Layout::Section(header) = &self.as_list()?.first()?.layout else { return None };
        Some(header.trim_start())
    }

    /// Returns the node at `path`. A number selects an item of a list, as in `faults.0.for`.
    pub(crate) fn get(&self, path: &[&str]) -> Option<&Node> {
        let Some((key, rest)) = path.split_first() else { return Some(self) };
        let child = match &self.value {
            Value::Scalar(_) => return None,
            Value::List(items) => items.get(key.parse::<usize>().ok()?)?,
            Value::Table(entries) => &entries.iter().find(|entry| entry.name() == *key)?.value,
        };
        child.get(rest)
    }

    /// Returns the node at `path` for a change, which outdates the text of each node on the way.
    pub(super) fn get_mut(&mut self, path: &[&str]) -> Option<&mut Node> {
        self.written = None;
        let Some((key, rest)) = path.split_first() else { return Some(self) };
        let child = match &mut self.value {
            Value::Scalar(_) => return None,
            Value::List(items) => items.get_mut(key.parse::<usize>().ok()?)?,
            Value::Table(entries) => &mut entries.iter_mut().find(|entry| entry.name() == *key)?.value,
        };
        child.get_mut(rest)
    }

    /// Returns the values of a table, or the items of a list.
    pub(super) fn children(&self) -> Vec<&Node> {
        match &self.value {
            Value::Scalar(_) => Vec::new(),
            Value::List(items) => items.iter().collect(),
            Value::Table(entries) => entries.iter().map(|entry| &entry.value).collect(),
        }
    }

    pub(super) fn children_mut(&mut self) -> Vec<&mut Node> {
        match &mut self.value {
            Value::Scalar(_) => Vec::new(),
            Value::List(items) => items.iter_mut().collect(),
            Value::Table(entries) => entries.iter_mut().map(|entry| &mut entry.value).collect(),
        }
    }

    /// Returns all scalars inside, or the node itself if it is one.
    pub(crate) fn scalars(&self) -> Vec<&Node> {
        match self.value {
            Value::Scalar(_) => vec![self],
            _ => self.children().into_iter().flat_map(Node::scalars).collect(),
        }
    }

    /// Returns the path of the innermost value that has the position `at`. A key belongs to its table.
    pub(super) fn path_to(&self, at: usize) -> Option<Vec<String>> {
        let entries = self.as_table().unwrap_or_default();
        let items = self.as_list().unwrap_or_default();
        let mut children = Vec::from_iter(entries.iter().map(|it| (it.name().to_string(), &it.value)));
        if items.iter().any(|item| item.as_table().is_some()) {
            children.extend(items.iter().enumerate().map(|(index, item)| (index.to_string(), item)));
        }

        for (key, child) in children {
            if let Some(mut path) = child.path_to(at) {
                path.insert(0, key);
                return Some(path);
            }
        }
        if self.span.contains(&at) || entries.iter().any(|entry| entry.key.span.contains(&at)) {
            return Some(Vec::new());
        }
        None
    }

    /// Returns the value without positions and spelling.
    pub(crate) fn to_value(&self) -> toml::Value {
        match &self.value {
            Value::Scalar(scalar) => scalar.clone(),
            Value::List(items) => toml::Value::Array(items.iter().map(Node::to_value).collect()),
            Value::Table(entries) => {
                let entries = entries.iter().map(|entry| (entry.name().to_string(), entry.value.to_value()));
                toml::Value::Table(entries.collect())
            }
        }
    }
}

/// Converts the parser's tree of a text.
struct Converter<'t> {
    text: &'t str,
    start: usize,
}

impl Converter<'_> {
    fn entries(&self, table: &DeTable<'_>) -> Result<Vec<Entry>, Error> {
        let mut entries = Vec::new();
        for (key, value) in table {
            let name = Value::Scalar(key.get_ref().as_ref().into());
            entries.push(Entry { key: self.node(name, Layout::Key, key.span()), value: self.value(value)? });
        }
        entries.sort_by_key(|entry| entry.key.span.start);
        Ok(entries)
    }

    fn value(&self, parsed: &Spanned<DeValue<'_>>) -> Result<Node, Error> {
        let value = match parsed.get_ref() {
            DeValue::Table(table) => Value::Table(self.entries(table)?),
            DeValue::Array(items) => {
                Value::List(items.iter().map(|item| self.value(item)).collect::<Result<_, _>>()?)
            }
            _ => Value::Scalar(toml::Value::deserialize(ValueDeserializer::from(parsed.clone()))?),
        };
        let layout = self.layout(&value, parsed.span());
        Ok(self.node(value, layout, parsed.span()))
    }

    fn layout(&self, value: &Value, span: Range<usize>) -> Layout {
        let before = &self.text[..span.start];
        let written = &self.text[span];
        match value {
            Value::List(items) if items.iter().any(Node::has_headers) => Layout::Implied,
            Value::Scalar(_) | Value::List(_) => Layout::Inline,
            Value::Table(_) if written.starts_with('{') => Layout::Inline,
            Value::Table(_) if written.starts_with('[') => {
                let blank_line = if before == "\n" || before.ends_with("\n\n") { "\n" } else { "" };
                Layout::Section(format!("{blank_line}{written}"))
            }
            Value::Table(entries) if entries.iter().all(|entry| entry.value.has_headers()) => Layout::Implied,
            Value::Table(_) => Layout::Dotted,
        }
    }

    fn node(&self, value: Value, layout: Layout, span: Range<usize>) -> Node {
        let written = match layout {
            Layout::Key | Layout::Inline => Some(self.text[span.clone()].to_string()),
            _ => None,
        };
        let span = self.start + span.start..self.start + span.end;
        Node { value, layout, span, written, is_added: self.start > 0 }
    }
}

//! Prints a document as TOML: the text of its file, with the differences between the two trees.
//!
//! So failure files and pages keep their comments. The fingerprints of the oldest saved sweeps are hashes of
//! this text, and depend on where a new key goes.

use super::Document;
use super::node::{Entry, Layout, Node, Value};
use crate::file::nodes::toml_string;
use std::fmt;
use std::ops::Range;

impl Document {
    /// Returns a name as a key of TOML.
    pub fn key(name: &str) -> String {
        let is_bare = name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_' || c == '-');
        if is_bare && !name.is_empty() { name.to_string() } else { toml_string(name) }
    }
}

impl fmt::Display for Document {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut patch = Patch { text: &self.file.text, edits: Vec::new(), sections: Vec::new() };
        patch.compare(&self.file.root, &self.root, false);
        f.write_str(&patch.apply())
    }
}

/// Prints a key, or a value as it can follow a `=`.
impl fmt::Display for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(written) = &self.written {
            return f.write_str(written);
        }
        match &self.value {
            Value::Scalar(scalar) => scalar.fmt(f),
            Value::List(items) => {
                write!(f, "[{}]", Vec::from_iter(items.iter().map(Node::to_string)).join(", "))
            }
            Value::Table(entries) if entries.is_empty() => f.write_str("{}"),
            Value::Table(entries) => {
                let pairs = entries.iter().flat_map(pairs).map(|(key, value)| format!("{key} = {value}"));
                write!(f, "{{ {} }}", Vec::from_iter(pairs).join(", "))
            }
        }
    }
}

/// The changes of the text of a file.
struct Patch<'t> {
    text: &'t str,
    /// Disjoint ranges of the text, and their replacements.
    edits: Vec<(Range<usize>, String)>,
    /// The sections that follow the text, each with the position of its setting.
    sections: Vec<(usize, String)>,
}

impl Patch<'_> {
    /// Adds the differences between a node of the file and the node that it has become.
    fn compare(&mut self, old: &Node, new: &Node, is_in_list: bool) {
        if old.is_inline() {
            return self.compare_inline(old, new);
        }
        if let (Some(old), Some(new)) = (old.as_list(), new.as_list()) {
            old.iter().zip(new).for_each(|(old, new)| self.compare(old, new, true));
            new[old.len()..].iter().for_each(|item| self.add_sections(item));
            return;
        }

        let mut kept = Vec::new();
        let mut added = Vec::from_iter(new.as_table().unwrap_or_default());
        for entry in old.as_table().unwrap_or_default() {
            match added.iter().position(|new| takes_place_of(new, entry)) {
                Some(index) => kept.push((&entry.value, &added.remove(index).value)),
                None => self.remove(&entry.value),
            }
        }

        self.insert(old, &added, is_in_list);
        added.iter().for_each(|entry| self.add_sections(&entry.value));
        kept.into_iter().for_each(|(old, new)| self.compare(old, new, is_in_list));
    }

    fn compare_inline(&mut self, old: &Node, new: &Node) {
        if old.written == new.written {
            return;
        }

        let (old_keys, old_values) = parts(old);
        let (new_keys, new_values) = parts(new);
        if new.is_added || new.written.is_some() || old_keys != new_keys {
            return self.edits.push((old.span.clone(), new.to_string()));
        }
        old_values.into_iter().zip(new_values).for_each(|(old, new)| self.compare_inline(old, new));
    }

    /// Removes all lines of a node.
    fn remove(&mut self, node: &Node) {
        if matches!(node.layout, Layout::Inline | Layout::Section(_)) {
            self.edits.push((self.line_start(node)..self.line_end(node), String::new()));
        }
        if !node.is_inline() {
            node.children().into_iter().for_each(|child| self.remove(child));
        }
    }

    /// Adds entries to a table of the file, in its style.
    fn insert(&mut self, table: &Node, entries: &[&Entry], is_in_list: bool) {
        let Some(earliest) = entries.iter().rfind(|entry| !pairs(entry).is_empty()) else { return };
        let start = self.line_start(table);
        let name = &self.text[start..table.span.end];

        let (at, text) = match &table.layout {
            Layout::Root => (0, lines("", entries)),
            Layout::Section(_) => (self.line_end(table), lines("", entries)),
            Layout::Dotted => (start, lines(&format!("{name}."), entries)),
            _ => {
                let section =
                    format!("[{}]\n{}", name.trim_start_matches(['[', ' ', '\t']), lines("", entries));
                // At the end, the section would belong to the last item of the list.
                if !is_in_list {
                    return self.sections.push((earliest.key.span.start, section));
                }
                (start, section)
            }
        };
        self.edits.push((at..at, text));
    }

    /// Appends the sections of a node that the file lacks.
    fn add_sections(&mut self, node: &Node) {
        if let (Layout::Section(header), Some(entries)) = (&node.layout, node.as_table()) {
            let section = format!("{header}\n{}", lines("", &Vec::from_iter(entries)));
            self.sections.push((node.span.start, section));
        }
        node.children().into_iter().for_each(|child| self.add_sections(child));
    }

    fn apply(mut self) -> String {
        self.edits.sort_by_key(|(range, _)| (range.start, range.end));
        self.sections.sort();

        let mut output = String::new();
        let mut copied = 0;
        for (range, replacement) in &self.edits {
            output.push_str(&self.text[copied..range.start]);
            if range.start == self.text.len() {
                end_line(&mut output);
            }
            output.push_str(replacement);
            copied = range.end;
        }
        output.push_str(&self.text[copied..]);

        let has_new_lines = self.edits.iter().any(|(range, _)| range.is_empty()) || !self.sections.is_empty();
        if has_new_lines {
            end_line(&mut output);
        }
        output.extend(self.sections.into_iter().map(|(_, section)| section));
        output
    }

    fn line_start(&self, node: &Node) -> usize {
        self.text[..node.span.start].rfind('\n').map_or(0, |end| end + 1)
    }

    /// Returns the start of the line after a node.
    fn line_end(&self, node: &Node) -> usize {
        self.text[node.span.end..].find('\n').map_or(self.text.len(), |end| node.span.end + end + 1)
    }
}

fn end_line(text: &mut String) {
    if !text.is_empty() && !text.ends_with('\n') {
        text.push('\n');
    }
}

/// Returns whether an entry is printed where one of the file is.
fn takes_place_of(new: &Entry, old: &Entry) -> bool {
    let are_inline = new.value.is_inline() && old.value.is_inline();
    new.name() == old.name() && (are_inline || !new.value.is_added)
}

/// Returns the dotted keys and the inline values of an entry. Its sections are left out.
fn pairs(entry: &Entry) -> Vec<(String, &Node)> {
    match (&entry.value.layout, entry.value.as_table()) {
        (Layout::Inline, _) => vec![(entry.key.to_string(), &entry.value)],
        (Layout::Dotted, Some(inner)) => {
            inner.iter().flat_map(pairs).map(|(key, value)| (format!("{}.{key}", entry.key), value)).collect()
        }
        _ => Vec::new(),
    }
}

/// Returns the keys or indices of an inline table or list, and their values.
fn parts(node: &Node) -> (Vec<String>, Vec<&Node>) {
    match node.as_table() {
        Some(entries) => entries.iter().flat_map(pairs).unzip(),
        None => {
            node.children().into_iter().enumerate().map(|(index, item)| (index.to_string(), item)).unzip()
        }
    }
}

fn lines(prefix: &str, entries: &[&Entry]) -> String {
    let pairs = entries.iter().flat_map(|entry| pairs(entry));
    pairs.map(|(key, value)| format!("{prefix}{key} = {value}\n")).collect()
}

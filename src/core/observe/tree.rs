//! Parses the output of a derived `Debug` implementation into a tree.
//!
//! Most values of a state are only compared or printed whole. So the children of a value are parsed when they
//! are first needed, and then kept. Text that has no known shape, or is cut off, is a leaf.

use std::cell::OnceCell;
use std::fmt;

/// A value, as its `Debug` implementation prints it.
#[derive(Clone, Debug)]
pub(crate) struct Tree<'t> {
    /// The name of its field in a struct, or its key in a map.
    pub(crate) key: Option<&'t str>,
    /// Its text, without the key.
    pub(crate) text: &'t str,
    children: OnceCell<Vec<Tree<'t>>>,
}

/// The outermost syntax of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shape<'t> {
    /// `Name { a: 1 }`, with the name.
    Struct(&'t str),
    /// `Name(1, 2)` or `(1, 2)`, with the name or an empty string.
    Tuple(&'t str),
    /// `Some(1)`
    Some,
    /// `[1, 2]`
    List,
    /// `{1, 2}` or `{1: 2}`
    SetOrMap,
    Leaf,
}

impl<'t> Tree<'t> {
    pub(crate) fn new(text: &'t str) -> Tree<'t> {
        Tree { key: None, text, children: OnceCell::new() }
    }

    /// Parses `key: value`, or else a value without a key.
    pub(super) fn with_key(text: &'t str) -> Tree<'t> {
        let mut start = 0;
        while let Some(offset) = find_outermost(&text[start..], &COLON) {
            let colon = start + offset;

            // The colons of paths and socket addresses have no space after them.
            if let Some(value) = text[colon..].strip_prefix(": ") {
                return Tree { key: Some(&text[..colon]), ..Tree::new(value) };
            }
            start = colon + 1;
        }
        Tree::new(text)
    }

    pub(crate) fn shape(&self) -> Shape<'t> {
        self.open().0
    }

    /// Returns the shape, and the text between the outermost brackets. It does not scan that text.
    pub(super) fn open(&self) -> (Shape<'t>, &'t str) {
        let is_in_name = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_' || !byte.is_ascii();
        let (name, rest) = self.text.split_at(self.text.bytes().take_while(|byte| is_in_name(*byte)).count());

        match (name, rest.as_bytes()) {
            ("", [b'[', .., b']']) => (Shape::List, &rest[1..rest.len() - 1]),
            ("", [b'{', .., b'}']) => (Shape::SetOrMap, &rest[1..rest.len() - 1]),
            ("Some", [b'(', .., b')']) => (Shape::Some, &rest[1..rest.len() - 1]),
            (_, [b'(', .., b')']) => (Shape::Tuple(name), &rest[1..rest.len() - 1]),
            (_, [b' ', b'{', b' ', .., b' ', b'}']) if !name.is_empty() => {
                (Shape::Struct(name), &rest[3..rest.len() - 2])
            }
            _ => (Shape::Leaf, ""),
        }
    }

    /// Returns its fields, entries or elements.
    pub(crate) fn children(&self) -> &[Tree<'t>] {
        self.children.get_or_init(|| match self.open() {
            (Shape::Struct(_) | Shape::SetOrMap, inside) => split(inside).map(Tree::with_key).collect(),
            (Shape::Tuple(_) | Shape::List, inside) => split(inside).map(Tree::new).collect(),
            (Shape::Some, inside) => vec![Tree::new(inside)],
            (Shape::Leaf, _) => Vec::new(),
        })
    }

    /// Returns the elements of a list or a set, or the entries of a map.
    pub(crate) fn elements(&self) -> Option<&[Tree<'t>]> {
        match self.shape() {
            Shape::List | Shape::SetOrMap => Some(self.children()),
            _ => None,
        }
    }

    /// Counts the [`elements`](Self::elements) without keeping them, which takes half the time.
    pub(crate) fn count_elements(&self) -> Option<usize> {
        match self.open() {
            (Shape::List | Shape::SetOrMap, inside) => Some(split(inside).count()),
            _ => None,
        }
    }

    /// Returns the elements of a tuple without a name.
    pub(crate) fn tuple(&self) -> Option<&[Tree<'t>]> {
        match self.shape() {
            Shape::Tuple("") => Some(self.children()),
            _ => None,
        }
    }

    /// Returns the value in `Some`.
    pub(crate) fn some(&self) -> Option<&Tree<'t>> {
        match self.shape() {
            Shape::Some => self.children().first(),
            _ => None,
        }
    }

    /// Returns the only value in a wrapper such as `Some(..)` or `Log(..)`.
    pub(crate) fn wrapped(&self) -> Option<&Tree<'t>> {
        match self.shape() {
            Shape::Some | Shape::Tuple(_) if let [only] = self.children() => Some(only),
            _ => None,
        }
    }

    pub(crate) fn integer(&self) -> Option<i128> {
        self.text.parse().ok()
    }
}

impl PartialEq for Tree<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.key == other.key && self.text == other.text
    }
}

impl fmt::Display for Tree<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(key) = self.key {
            write!(f, "{key}: ")?;
        }
        f.write_str(self.text)
    }
}

/// Splits a text at its commas outside of brackets and strings.
pub(super) fn split(text: &str) -> impl Iterator<Item = &str> {
    let mut rest = Some(text);
    let parts = std::iter::from_fn(move || {
        let text = rest?;
        let end = find_comma(text);
        rest = end.map(|end| &text[end + 1..]);
        Some(text[..end.unwrap_or(text.len())].trim())
    });
    parts.filter(|part| !part.is_empty())
}

/// Finds the first comma outside of brackets and strings.
pub(super) fn find_comma(text: &str) -> Option<usize> {
    find_outermost(text, &COMMA)
}

/// Finds the first separator outside of brackets and strings.
fn find_outermost(text: &str, syntax: &Syntax) -> Option<usize> {
    // Bytes suffice: in UTF-8, an ASCII byte is never part of another character.
    let mut bytes = text.bytes().enumerate();
    let mut depth = 0i32;
    while let Some((at, byte)) = bytes.find(|(_, byte)| syntax[usize::from(*byte)]) {
        match byte {
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' => depth -= 1,
            quote @ (b'"' | b'\'') => {
                // A backslash escapes the next byte.
                while bytes.find(|(_, byte)| [quote, b'\\'].contains(byte))?.1 != quote {
                    bytes.next();
                }
            }
            _ if depth == 0 => return Some(at),
            _ => {}
        }
    }
    None
}

/// Whether a byte is a bracket, a quote or the separator. A recording scans each state, and a table skips
/// the other bytes fastest.
type Syntax = [bool; 256];

static COMMA: Syntax = syntax(b"()[]{}\"',");
static COLON: Syntax = syntax(b"()[]{}\"':");

const fn syntax(mut bytes: &[u8]) -> Syntax {
    let mut table = [false; 256];
    while let [byte, others @ ..] = bytes {
        table[*byte as usize] = true;
        bytes = others;
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_ends_at_the_first_colon_and_space_outside_of_brackets_and_strings() {
        let map = Tree::new(r#"{Id { a: 1 }: [1, 2], "a: b": ',', 10.0.0.1:80: A::B, ..}"#);
        let entries = Vec::from_iter(map.children().iter().map(|entry| (entry.key, entry.text)));
        assert_eq!(
            entries,
            [
                (Some("Id { a: 1 }"), "[1, 2]"),
                (Some(r#""a: b""#), "','"),
                (Some("10.0.0.1:80"), "A::B"),
                (None, "..")
            ]
        );
    }

    #[test]
    fn text_that_is_cut_off_is_a_leaf() {
        for text in ["", "[", "[1, 2", "Some(", "Node { }", "Node { a: 1", "é"] {
            assert_eq!(Tree::new(text).shape(), Shape::Leaf, "{text}");
        }
    }
}

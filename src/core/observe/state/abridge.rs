//! Shortens long values, so that a backlog or a snapshot does not fill the screen.

use super::layout::cut;
use crate::observe::tree::{Shape, Tree};
use std::fmt::Display;

/// A value or a summary of more characters is long.
pub(super) const LONG: usize = 80;
/// A longer list only counts the elements in its middle.
const MAX_ELEMENTS: usize = 12;
/// The number of characters that an excerpt has before the first difference.
const CONTEXT: usize = 20;

/// Joins elements with commas. Of many, it shows only the first and the last ones.
pub(super) fn listed(elements: &[impl Display]) -> String {
    if elements.len() <= MAX_ELEMENTS {
        return joined(elements);
    }
    let first = &elements[..MAX_ELEMENTS / 2];
    let last = &elements[elements.len() - MAX_ELEMENTS / 2..];
    format!("{}, {} others, {}", joined(first), elements.len() - MAX_ELEMENTS, joined(last))
}

fn joined(elements: &[impl Display]) -> String {
    Vec::from_iter(elements.iter().map(ToString::to_string)).join(", ")
}

/// Returns a value without `Some` around it. Of a long collection, it only counts the first elements that
/// the `others` have, too.
pub(super) fn abridged<'t>(value: &Tree<'t>, others: &[&Tree<'t>]) -> String {
    if let Some(inner) = inside_needless_some(value) {
        let others = Vec::from_iter(others.iter().filter_map(|other| other.some()));
        return abridged(inner, &others);
    }
    if value.text.len() <= LONG {
        return value.text.to_string();
    }
    let Some(elements) = value.elements() else {
        return value.text.to_string();
    };

    let different = others.iter().filter(|other| other.text != value.text);
    let prefixes = different.filter_map(|other| Some(common_prefix(elements, other.elements()?)));

    // The last element is always shown.
    let same = prefixes.min().unwrap_or(0).min(elements.len().saturating_sub(1));
    let inside = match same {
        0 | 1 => listed(elements),
        _ => format!("{same} as at the others, {}", listed(&elements[same..])),
    };
    if value.shape() == Shape::List { format!("[{inside}]") } else { format!("{{{inside}}}") }
}

/// Returns a value without `Some` around it. A long one is cut to where it first differs from `other`.
pub(super) fn excerpt<'t>(value: &Tree<'t>, other: Option<&Tree<'t>>) -> String {
    if let Some(inner) = inside_needless_some(value) {
        return excerpt(inner, other.and_then(Tree::some));
    }
    if value.text.chars().count() <= LONG {
        return value.text.to_string();
    }

    if let Some(parts) = value.tuple() {
        let others = other.and_then(Tree::tuple).unwrap_or_default();
        let parts = parts.iter().enumerate().map(|(index, part)| excerpt(part, others.get(index)));
        return cut(&format!("({})", Vec::from_iter(parts).join(", ")), 2 * LONG);
    }

    let same = match other {
        Some(other) if other.text != value.text => common_prefix(value.text.chars(), other.text.chars()),
        _ => 0,
    };
    if same < LONG - CONTEXT {
        return cut(value.text, LONG);
    }
    let rest = String::from_iter(value.text.chars().skip(same - CONTEXT));
    format!("...{}", cut(&rest, LONG))
}

/// Returns the value in `Some`, unless only that wrapper tells it from `None`.
fn inside_needless_some<'v, 't>(value: &'v Tree<'t>) -> Option<&'v Tree<'t>> {
    let mut innermost = value;
    while let Some(inner) = innermost.some() {
        innermost = inner;
    }
    if innermost.text == "None" { None } else { value.some() }
}

fn common_prefix<I: IntoIterator<Item: PartialEq>>(one: I, other: I) -> usize {
    one.into_iter().zip(other).take_while(|(one, other)| one == other).count()
}

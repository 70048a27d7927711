//! Compares the old and the new value of a field.

use super::abridge::{LONG, abridged, listed};
use super::layout::labelled;
use crate::observe::tree::{Shape, Tree};

/// Collections of at most so many characters are shown whole when they change.
const SHORT: usize = 24;

/// The direction in which a field has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Trend {
    /// A number has grown, or a list has got longer.
    Up,
    /// A number has fallen, or a list has got shorter.
    Down,
    Other,
}

impl Trend {
    pub(super) fn of(old: &Tree<'_>, new: &Tree<'_>) -> Trend {
        match (size(old), size(new)) {
            (Some(old), Some(new)) if old < new => Trend::Up,
            (Some(old), Some(new)) if old > new => Trend::Down,
            _ => Trend::Other,
        }
    }
}

/// Returns the value of a number, or the length of a collection.
fn size(value: &Tree<'_>) -> Option<i128> {
    let value = value.some().unwrap_or(value);
    match value.count_elements() {
        Some(count) => Some(count as i128),
        None => value.integer(),
    }
}

/// Returns whether a value is the default of its type.
pub(super) fn is_blank(value: &Tree<'_>) -> bool {
    value.key.is_none() && ["", "0", "false", "None", "[]", "{}"].contains(&value.text)
}

/// Returns whether a value is no longer blank, or is a number that has grown.
pub(super) fn has_grown<'t>(old: &Tree<'t>, new: &Tree<'t>) -> bool {
    let (old, new) = unwrapped(old, new);
    is_blank(old) || matches!((old.integer(), new.integer()), (Some(old), Some(new)) if old < new)
}

/// Like [`has_grown`], but a collection also gains if it keeps its elements, or replaces one with a greater one.
/// A new value of a key does not count, since it may stand for a loss.
pub(super) fn loses_nothing<'t>(old: &Tree<'t>, new: &Tree<'t>) -> bool {
    let (old, new) = unwrapped(old, new);
    let (Some(old), Some(new)) = (old.elements(), new.elements()) else {
        return has_grown(old, new);
    };

    match (&without(old, new)[..], &without(new, old)[..]) {
        ([], _) => true,
        ([removed], [added]) if removed.key.is_none() => has_grown(removed, added),
        ([removed], _) => is_blank(removed),
        _ => false,
    }
}

/// Removes wrappers such as `Some(..)` and `Log(..)` that both values have.
pub(super) fn unwrapped<'v, 't>(old: &'v Tree<'t>, new: &'v Tree<'t>) -> (&'v Tree<'t>, &'v Tree<'t>) {
    if old.shape() == new.shape()
        && let Some(old) = old.wrapped()
        && let Some(new) = new.wrapped()
    {
        return unwrapped(old, new);
    }
    (old, new)
}

/// Returns `all` without `others`. Each of `others` removes one equal element.
pub(super) fn without<'v, 't>(all: &'v [Tree<'t>], others: &[Tree<'t>]) -> Vec<&'v Tree<'t>> {
    // Long logs mostly differ at their ends.
    let same = all.iter().zip(others).take_while(|(one, other)| one == other).count();
    let mut others = Vec::from_iter(&others[same..]);

    let mut left = Vec::new();
    for element in &all[same..] {
        match others.iter().position(|other| *other == element) {
            Some(index) => _ = others.remove(index),
            None => left.push(element),
        }
    }
    left
}

/// Returns both values, or only the parts that differ if they are long.
pub(super) fn describe_change<'t>(old: &Tree<'t>, new: &Tree<'t>) -> String {
    describe_parts(old, new).unwrap_or_else(|| format!("{} -> {}", abridged(old, &[]), abridged(new, &[])))
}

/// Describes the parts that differ. Returns `None` if both whole values are easier to read.
fn describe_parts<'t>(old: &Tree<'t>, new: &Tree<'t>) -> Option<String> {
    let (old, new) = unwrapped(old, new);
    if matches!(old.shape(), Shape::Struct(_))
        && old.shape() == new.shape()
        && old.children().len() == new.children().len()
    {
        return Some(describe_entries(old.children(), new.children()));
    }

    if old.text.chars().count() <= SHORT && new.text.chars().count() <= SHORT {
        return None;
    }

    if let (Some(before), Some(after)) = (old.elements(), new.elements()) {
        let is_list = new.shape() == Shape::List;
        if !is_list && before.iter().chain(after).all(|element| element.key.is_some()) {
            return Some(describe_entries(before, after));
        }
        if before.len() + after.len() == 1 {
            return None;
        }
        return Some(describe_elements(before, after, is_list));
    }

    let before = old.tuple()?;
    let after = new.tuple()?;
    if old.text.len() <= LONG / 2 || before.len() != after.len() {
        return None;
    }
    Some(describe_tuple(before, after))
}

fn describe_tuple<'t>(old: &[Tree<'t>], new: &[Tree<'t>]) -> String {
    let mut parts = Vec::new();
    for (old, new) in old.iter().zip(new) {
        parts.push(if old == new { "_".to_string() } else { describe_change(old, new) });
    }
    format!("({})", parts.join(", "))
}

/// Describes the change of a map, or of the fields of a struct.
fn describe_entries<'t>(old: &[Tree<'t>], new: &[Tree<'t>]) -> String {
    let mut removed = without(old, new);
    let mut added = Vec::new();
    let mut parts = Vec::new();
    for entry in without(new, old) {
        if let Some(key) = entry.key
            && let Some(index) = removed.iter().position(|other| other.key == entry.key)
        {
            parts.push(labelled(key, &describe_change(removed.remove(index), entry)));
        } else {
            added.push(entry);
        }
    }

    if !removed.is_empty() {
        let removed = Vec::from_iter(removed.into_iter().map(identify));
        parts.push(format!("removed {}", listed(&removed)));
    }
    if !added.is_empty() {
        parts.push(format!("added {}", listed(&added)));
    }
    if parts.is_empty() { "reordered".to_string() } else { parts.join(", ") }
}

/// Returns a short entry, or the key of a long one.
fn identify(entry: &Tree<'_>) -> String {
    let whole = entry.to_string();
    match entry.key {
        Some(key) if whole.len() > LONG / 2 => key.to_string(),
        _ => whole,
    }
}

/// Describes the change of a list or a set.
fn describe_elements<'t>(old: &[Tree<'t>], new: &[Tree<'t>], is_list: bool) -> String {
    let added = without(new, old);
    if is_list && old.len() == new.len() {
        // Unless elements have moved, each one was changed in its place.
        let indices = Vec::from_iter((0..old.len()).filter(|&index| old[index] != new[index]));
        if indices.len() == added.len() {
            let parts = indices.iter().map(|&at| format!("[{at}] {}", describe_change(&old[at], &new[at])));
            return Vec::from_iter(parts).join(", ");
        }
    }

    let size = match new.len() {
        0 if old.len() > 2 => return format!("removed all {} entries", old.len()),
        0 => ", now empty".to_string(),
        count if !is_list || count == old.len() => String::new(),
        1 => ", now 1 entry".to_string(),
        count => format!(", now {count} entries"),
    };
    match (&without(old, new)[..], &added[..]) {
        ([], []) => "reordered".to_string(),
        ([], added) => format!("added {}{size}", listed(added)),
        (removed, []) => format!("removed {}{size}", listed(removed)),
        (removed, added) => format!("replaced {} with {}{size}", listed(removed), listed(added)),
    }
}

//! Describes the state of a node, and how an event has changed it.
//!
//! This file selects fields. `diff` says how one value has changed, `abridge` shortens a long one, and
//! `layout` arranges the results in lines.

mod abridge;
mod diff;
mod layout;
#[cfg(test)]
mod tests;

pub(crate) use diff::Trend;
pub use layout::cut;
pub(crate) use layout::{in_lines, labelled, list};

use super::fields::{Field, Fields};
use super::tree::Tree;
use abridge::{LONG, abridged, excerpt, listed};
use diff::{describe_change, has_grown, is_blank, loses_nothing, unwrapped, without};
use layout::LINE;

pub(crate) const UNCHANGED: &str = "as at the start";

/// The initial and the current state of a node.
pub(crate) struct Evolution<'t> {
    pub(crate) initial: Fields<'t>,
    pub(crate) current: Fields<'t>,
}

impl<'t> Evolution<'t> {
    pub(crate) fn parse(initial: &'t str, current: &'t str) -> Evolution<'t> {
        Evolution { initial: Fields::parse(initial), current: Fields::parse(current) }
    }

    /// Returns whether the node began with this field and value, and no longer has them.
    fn has_changed(&self, field: &Field<'t>) -> bool {
        self.initial.contains(field) && !self.current.contains(field)
    }

    /// Describes the state after an event, in lines of a moderate length.
    ///
    /// The fields that differ from `before` come first, with both values. Then come those that differ from
    /// the initial state, and for comparison those that one of the `others` has changed.
    pub(crate) fn describe(&self, before: &Fields<'t>, others: &[&Evolution<'t>]) -> Vec<String> {
        let is_untouched = self.current == self.initial;
        let mut just_changed = Vec::new();
        let mut changed_earlier = Vec::new();
        let mut compared = Vec::new();
        for field in self.current.iter() {
            if let Some(change) = Change::of(field, before) {
                just_changed.push(change.describe());
            } else if !self.initial.contains(field) {
                changed_earlier.push(describe_field(field, others));
            } else if !is_untouched && others.iter().any(|other| other.has_changed(field)) {
                compared.push(describe_field(field, others));
            }
        }

        let items = [just_changed, changed_earlier, compared].concat();
        if items.is_empty() {
            return vec![UNCHANGED.to_string()];
        }
        in_lines(&items, LINE)
    }

    /// Describes the fields that differ from the initial state. If they are long together, it keeps only
    /// those that are `important`.
    pub(crate) fn summarize(
        &self,
        others: &[&Evolution<'t>],
        important: impl Fn(&Field<'t>) -> bool,
    ) -> Vec<String> {
        let mut fields = Vec::from_iter(self.current.not_in(&self.initial));
        let all = Vec::from_iter(fields.iter().map(|field| describe_field(field, others)));
        if all.join(", ").chars().count() <= LONG {
            return all;
        }

        // The fields of a new variant are not in the initial state, but may never have changed.
        fields.retain(|field| self.initial.get(&field.name).is_some() || !is_blank(&field.value));
        fields.retain(|field| important(field));
        fields.iter().map(|field| describe_field(field, others)).collect()
    }
}

pub(crate) fn is_short(field: &Field<'_>) -> bool {
    field.value.text.len() <= LONG
}

fn describe_field<'t>(field: &Field<'t>, others: &[&Evolution<'t>]) -> String {
    let others = Vec::from_iter(others.iter().filter_map(|other| other.current.get(&field.name)));
    labelled(&field.name, &abridged(&field.value, &others))
}

/// A field that two states have with different values.
pub(crate) struct Change<'f, 't> {
    pub(crate) name: &'f str,
    old: &'f Tree<'t>,
    new: &'f Tree<'t>,
}

impl<'f, 't> Change<'f, 't> {
    fn of(field: &'f Field<'t>, before: &'f Fields<'t>) -> Option<Change<'f, 't>> {
        let old = before.get(&field.name)?;
        if *old == field.value {
            return None;
        }
        Some(Change { name: &field.name, old, new: &field.value })
    }

    /// Returns the name of the field with both values, or with their difference.
    pub(crate) fn describe(&self) -> String {
        labelled(self.name, &describe_change(self.old, self.new))
    }

    pub(crate) fn trend(&self) -> Trend {
        Trend::of(self.old, self.new)
    }

    /// Returns whether the field has lost nothing.
    pub(crate) fn is_gain(&self) -> bool {
        loses_nothing(self.old, self.new)
    }
}

/// Returns the changes of the fields that both states have.
pub(crate) fn changes<'f, 't>(
    before: &'f Fields<'t>,
    after: &'f Fields<'t>,
) -> impl Iterator<Item = Change<'f, 't>> {
    after.iter().filter_map(|field| Change::of(field, before))
}

/// Describes the fields that are different in another state, each from where its values begin to differ.
pub(crate) fn differences<'t>(state: &Fields<'t>, other: &Fields<'t>) -> String {
    let mut fields = Vec::new();
    for Field { name, value } in state.not_in(other) {
        fields.push(labelled(name, &excerpt(value, other.get(name))));
    }
    cut(&fields.join(", "), 2 * LONG)
}

/// Describes what a restarted process has lost.
pub(crate) fn losses<'t>(before: &Fields<'t>, after: &Fields<'t>) -> Vec<String> {
    before.not_in(after).filter_map(|field| describe_loss(field, after)).collect()
}

fn describe_loss<'t>(Field { name, value }: &Field<'t>, after: &Fields<'t>) -> Option<String> {
    if let Some(new) = after.get(name) {
        let (old, new) = unwrapped(value, new);

        // Of a collection that keeps some elements, only the others are named.
        if let (Some(old), Some(new @ [_, ..])) = (old.elements(), new.elements()) {
            return match &without(old, new)[..] {
                [] => None,
                gone if name.is_empty() => Some(listed(gone)),
                gone => Some(format!("{} from {name}", listed(gone))),
            };
        }
        if has_grown(old, new) {
            return None;
        }
    }
    Some(labelled(name, &abridged(value, &[])))
}

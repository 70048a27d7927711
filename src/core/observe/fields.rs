//! The fields of a state, with those of nested structs in one flat list.
//!
//! The fields of a nested struct are named `outer.inner`, and the value of `outer` is then the name of the
//! struct or variant. A state that is no struct has one field, whose name is empty.

use super::tree::{Shape, Tree, find_comma, split};

/// The parsed `Debug` text of a state.
#[derive(PartialEq)]
pub(crate) struct Fields<'t>(Vec<Field<'t>>);

#[derive(PartialEq)]
pub(crate) struct Field<'t> {
    pub(crate) name: String,
    pub(crate) value: Tree<'t>,
}

impl<'t> Fields<'t> {
    pub(crate) fn parse(text: &'t str) -> Fields<'t> {
        let mut fields = Vec::new();
        visit_fields(text, &mut |name, value| fields.push(Field { name: name.to_string(), value }));
        Fields(fields)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Field<'t>> {
        self.0.iter()
    }

    pub(crate) fn get(&self, name: &str) -> Option<&Tree<'t>> {
        self.iter().find(|field| field.name == name).map(|field| &field.value)
    }

    /// Returns whether it has this field with this value.
    pub(crate) fn contains(&self, field: &Field<'t>) -> bool {
        self.0.contains(field)
    }

    /// Returns the fields that `other` lacks, or has with another value.
    pub(crate) fn not_in(&self, other: &Fields<'t>) -> impl Iterator<Item = &Field<'t>> {
        self.iter().filter(|field| !other.contains(field))
    }
}

/// Receives the name and the value of a field.
type Visit<'v, 't> = &'v mut dyn FnMut(&str, Tree<'t>);

/// Calls `visit` for each field, without collecting them.
pub(crate) fn visit_fields<'t>(text: &'t str, visit: Visit<'_, 't>) {
    visit_value(Tree::new(text), &mut String::new(), visit);
}

/// Like [`visit_fields`], but skips the top-level fields that are as in the `previous` text. `lengths` has
/// those of its fields, or none, and gets those of `text`.
pub(crate) fn visit_changed<'t>(
    text: &'t str,
    previous: &str,
    lengths: &mut Vec<usize>,
    visit: Visit<'_, 't>,
) {
    let (Shape::Struct(_), mut rest) = Tree::new(text).open() else {
        lengths.clear();
        return visit_fields(text, visit);
    };

    // The new lengths follow the old ones until the end, which saves an allocation for each state.
    let known = lengths.len();
    let (_, mut before) = Tree::new(previous).open();
    let mut path = String::new();
    while !rest.is_empty() {
        // Each field includes the comma after it.
        let index = lengths.len() - known;
        let earlier;
        (earlier, before) = before.split_at(lengths[..known].get(index).copied().unwrap_or(0));

        let is_same = rest == earlier || (earlier.ends_with(',') && rest.starts_with(earlier));
        let length = if is_same { earlier.len() } else { find_comma(rest).map_or(rest.len(), |at| at + 1) };
        lengths.push(length);

        let field;
        (field, rest) = rest.split_at(length);
        if !is_same {
            visit_field(field.trim_end_matches(',').trim(), &mut path, visit);
        }
    }
    lengths.drain(..known);
}

/// Visits `name: value`, where `path` has the names of the structs around it.
fn visit_field<'t>(field: &'t str, path: &mut String, visit: Visit<'_, 't>) {
    let mut value = Tree::with_key(field);
    let length = path.len();
    path.push_str(value.key.take().unwrap_or_default());
    visit_value(value, path, visit);
    path.truncate(length);
}

/// Visits the value of the field `path`.
fn visit_value<'t>(value: Tree<'t>, path: &mut String, visit: Visit<'_, 't>) {
    let Some((name, fields)) = open_struct(&value) else {
        return visit(path, value);
    };

    let length = path.len();
    if length > 0 {
        visit(path, Tree::new(name));
        path.push('.');
    }
    for field in split(fields) {
        visit_field(field, path, visit);
    }
    path.truncate(length);
}

/// Returns the name and the text of the fields of a struct, or of a variant that holds only a struct, such as
/// `Leader(Leadership { .. })`.
fn open_struct<'t>(value: &Tree<'t>) -> Option<(&'t str, &'t str)> {
    match value.open() {
        (Shape::Struct(name), fields) => Some((name, fields)),
        (Shape::Tuple(name), inside) if !name.is_empty() => match Tree::new(inside).open() {
            (Shape::Struct(_), fields) if find_comma(inside).is_none() => Some((name, fields)),
            _ => None,
        },
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_fields_that_differ_from_the_previous_text_are_visited() {
        let (mut previous, mut lengths) = ("", Vec::new());
        for (text, expected) in [
            ("S { a: 1, b: T { c: \",\" }, d: 2 }", "a=1 b=T b.c=\",\" d=2"),
            ("S { a: 12, b: T { c: \",\" }, d: 2 }", "a=12"),
            ("S { a: 12, b: [1, 2], d: 23 }", "b=[1, 2] d=23"),
            ("U { a: 12 }", "a=12"),
            ("Idle", "=Idle"),
            ("U { a: 12, e: 0 }", "a=12 e=0"),
        ] {
            let mut visited = Vec::new();
            visit_changed(text, previous, &mut lengths, &mut |name, value| {
                visited.push(format!("{name}={value}"))
            });
            assert_eq!(visited.join(" "), expected, "{text}");
            previous = text;
        }
    }
}

//! The fields of a value, taken from the output of its derived `Debug` implementation.

/// Names and values.
pub(crate) type Fields = Vec<(String, String)>;

/// Returns the fields of a struct with their values; see [`visit_fields`].
pub(crate) fn fields(text: &str) -> Fields {
    let mut fields = Vec::new();
    visit_fields(text, &mut |name, value| fields.push((name.to_string(), value.to_string())));
    fields
}

/// Calls `visit` with the name and the value of each field of a struct. The fields of a nested struct are named `outer.inner`,
/// and the value of `outer` is then the name of the struct or variant.
pub(crate) fn visit_fields(text: &str, visit: &mut dyn FnMut(&str, &str)) {
    visit_inside(text, &mut String::new(), visit);
}

/// `path` is the name of the field that has this text.
fn visit_inside(text: &str, path: &mut String, visit: &mut dyn FnMut(&str, &str)) {
    let is_name = |name: &str| !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || c == '_');
    // `Leader(Leadership { .. })` is a variant that holds a struct.
    let variant = text.strip_suffix(" })").and_then(|text| text.split_once('('));
    let variant = variant.filter(|(name, inside)| {
        let is_struct = inside.split_once(" { ").is_some_and(|(name, _)| is_name(name));
        is_name(name) && *name != "Some" && is_struct && split(inside).nth(1).is_none()
    });
    let inside = variant.map_or(text, |(name, _)| &text[name.len() + 1..text.len() - 1]);
    let named = inside.strip_suffix(" }").and_then(|text| text.split_once(" { "));
    let Some((name, inner)) = named.filter(|(name, _)| is_name(name)) else {
        return visit(path, text);
    };
    let outer = path.len();
    if outer > 0 {
        visit(path, variant.map_or(name, |(name, _)| name));
        path.push('.');
    }
    for field in split(inner) {
        let (name, value) = field.split_once(": ").unwrap_or(("", field));
        let length = path.len();
        path.push_str(name);
        visit_inside(value, path, visit);
        path.truncate(length);
    }
    path.truncate(outer);
}

/// Returns the elements of a list, a set or a map.
pub(crate) fn elements(text: &str) -> Option<Vec<&str>> {
    let inside = text.strip_prefix('[').and_then(|text| text.strip_suffix(']'));
    let inside = inside.or_else(|| text.strip_prefix('{').and_then(|text| text.strip_suffix('}')))?;
    Some(split(inside).collect())
}

/// Returns the elements of a tuple.
pub(crate) fn tuple(text: &str) -> Option<Vec<&str>> {
    Some(split(text.strip_prefix('(')?.strip_suffix(')')?).collect())
}

/// Splits a text at its commas outside of brackets and strings.
fn split(text: &str) -> impl Iterator<Item = &str> {
    let mut rest = Some(text);
    let parts = std::iter::from_fn(move || {
        let text = rest?;
        let end = comma(text);
        rest = end.map(|end| &text[end + 1..]);
        Some(text[..end.unwrap_or(text.len())].trim())
    });
    parts.filter(|part| !part.is_empty())
}

/// Finds the first comma outside of brackets and strings.
fn comma(text: &str) -> Option<usize> {
    let mut depth = 0i32;
    let mut quote = None;
    let mut is_escaped = false;
    // Bytes suffice: in UTF-8, an ASCII byte is never part of another character.
    text.bytes().position(|byte| {
        match (quote, byte) {
            _ if is_escaped => is_escaped = false,
            (Some(_), b'\\') => is_escaped = true,
            (Some(open), _) if byte == open => quote = None,
            (Some(_), _) => {}
            (None, b'"' | b'\'') => quote = Some(byte),
            (None, b'(' | b'[' | b'{') => depth += 1,
            (None, b')' | b']' | b'}') => depth -= 1,
            (None, b',') => return depth == 0,
            _ => {}
        }
        false
    })
}

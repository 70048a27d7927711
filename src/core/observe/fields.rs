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

/// Like [`visit_fields`], but skips the top-level fields that are as in the `previous` text. `lengths` has those of its fields, or
/// none, and gets those of `text`.
pub(crate) fn visit_changed(
    text: &str,
    previous: &str,
    lengths: &mut Vec<usize>,
    visit: &mut dyn FnMut(&str, &str),
) {
    let count = lengths.len();
    let Some((_, mut rest)) = as_struct(text) else {
        lengths.clear();
        return visit_fields(text, visit);
    };

    let mut before = as_struct(previous).map_or("", |(_, fields)| fields);
    let mut path = String::new();
    while !rest.is_empty() {
        // Each field includes the comma after it.
        let earlier;
        (earlier, before) =
            before.split_at(lengths[..count].get(lengths.len() - count).copied().unwrap_or(0));
        let is_same = rest == earlier || earlier.ends_with(',') && rest.starts_with(earlier);
        let length = if is_same { earlier.len() } else { comma(rest).map_or(rest.len(), |comma| comma + 1) };

        let field;
        (field, rest) = rest.split_at(length);
        lengths.push(length);
        if !is_same {
            visit_field(field.trim_end_matches(',').trim(), &mut path, visit);
        }
    }
    lengths.drain(..count);
}

/// `path` is the name of the field that has this text.
fn visit_inside(text: &str, path: &mut String, visit: &mut dyn FnMut(&str, &str)) {
    // `Leader(Leadership { .. })` is a variant that holds a struct.
    let variant = after_name(text, "(").and_then(|(name, rest)| Some((name, rest.strip_suffix(')')?)));
    let variant = variant.filter(|(name, inside)| {
        *name != "Some" && as_struct(inside).is_some() && split(inside).nth(1).is_none()
    });
    let Some((name, inner)) = as_struct(variant.map_or(text, |(_, inside)| inside)) else {
        return visit(path, text);
    };
    let outer = path.len();
    if outer > 0 {
        visit(path, variant.map_or(name, |(name, _)| name));
        path.push('.');
    }
    split(inner).for_each(|field| visit_field(field, path, visit));
    path.truncate(outer);
}

/// Visits `name: value`, where `path` has the names of the structs around it.
fn visit_field(field: &str, path: &mut String, visit: &mut dyn FnMut(&str, &str)) {
    let (name, value) = after_name(field, ": ").or_else(|| field.split_once(": ")).unwrap_or(("", field));
    let length = path.len();
    path.push_str(name);
    visit_inside(value, path, visit);
    path.truncate(length);
}

/// Returns the name and the fields of a struct.
fn as_struct(text: &str) -> Option<(&str, &str)> {
    after_name(text.strip_suffix(" }")?, " { ")
}

/// Returns the name at the start of a text and the rest, if `separator` is between them.
fn after_name<'t>(text: &'t str, separator: &str) -> Option<(&'t str, &'t str)> {
    let end =
        text.bytes().position(|byte| byte.is_ascii() && !byte.is_ascii_alphanumeric() && byte != b'_')?;
    let (name, rest) = text.split_at(end);
    (!name.is_empty()).then_some((name, rest.strip_prefix(separator)?))
}

/// Returns the elements of a list, a set or a map.
pub(crate) fn elements(text: &str) -> Option<Vec<&str>> {
    let inside = text.strip_prefix('[').and_then(|text| text.strip_suffix(']'));
    let inside = inside.or_else(|| text.strip_prefix('{').and_then(|text| text.strip_suffix('}')))?;
    Some(split(inside).collect())
}

/// Returns the name of a struct or a variant, and its fields as `name: value`.
pub(crate) fn members(text: &str) -> Option<(&str, Vec<&str>)> {
    let (name, inside) = as_struct(text)?;
    Some((name, split(inside).collect()))
}

/// Splits the entry of a map into its key and its value.
pub(crate) fn entry(text: &str) -> Option<(&str, &str)> {
    // A comma after a whole key is outside of all brackets and strings.
    let is_whole = |key: &str| comma(&format!("{key},")) == Some(key.len());
    let (end, _) = text.match_indices(": ").find(|(end, _)| is_whole(&text[..*end]))?;
    Some((&text[..end], &text[end + 2..]))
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
    // Bytes suffice: in UTF-8, an ASCII byte is never part of another character.
    let mut bytes = text.bytes().enumerate();
    let mut depth = 0i32;
    while let Some((at, byte)) = bytes.find(|(_, byte)| IS_SYNTAX[usize::from(*byte)]) {
        match byte {
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' => depth -= 1,
            b',' if depth == 0 => return Some(at),
            b',' => {}
            quote => {
                while bytes.find(|(_, byte)| [quote, b'\\'].contains(byte))?.1 != quote {
                    bytes.next();
                }
            }
        }
    }
    None
}

/// Whether a byte is a bracket, a quote or a comma. A recording scans each state, and a table skips the other bytes fastest.
static IS_SYNTAX: [bool; 256] = {
    let mut table = [false; 256];
    let mut rest: &[u8] = b"()[]{},\"'";
    while let [byte, others @ ..] = rest {
        table[*byte as usize] = true;
        rest = others;
    }
    table
};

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

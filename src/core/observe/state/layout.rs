//! Arranges the descriptions of fields in lines.

/// The room for the fields of a node in a line.
pub(super) const LINE: usize = 100;
/// A longer list of nodes only counts the further ones.
const MAX_ENTRIES: usize = 12;

/// Returns `name: value`. A process that is not a struct with named fields has only a value.
pub(crate) fn labelled(name: &str, value: &str) -> String {
    if name.is_empty() { value.to_string() } else { format!("{name}: {value}") }
}

/// Returns a heading, and each name with its items. Returns `None` if there are none.
pub(crate) fn list(heading: &str, entries: &[(String, Vec<String>)]) -> Option<String> {
    let (shown, more) = entries.split_at(entries.len().min(MAX_ENTRIES));
    let width = shown.iter().map(|(name, _)| name.chars().count()).max()?;

    let mut lines = vec![format!("  {heading}:")];
    for (name, items) in shown {
        for (index, text) in in_lines(items, LINE).iter().enumerate() {
            let name = if index == 0 { name } else { "" };
            lines.push(format!("    {name:width$}  {text}"));
        }
    }
    if !more.is_empty() {
        lines.push(format!("    and {} more", more.len()));
    }
    Some(lines.join("\n"))
}

/// Joins items with commas, in lines of at most `room` characters. A longer item has a line of its own.
pub(crate) fn in_lines(items: &[String], room: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for item in items {
        let Some(line) = lines.last_mut() else {
            lines.push(item.clone());
            continue;
        };

        line.push(',');
        if line.chars().count() + item.chars().count() + 2 <= room {
            line.extend([" ", item]);
        } else {
            lines.push(item.clone());
        }
    }
    lines
}

/// Returns at most `max` characters of a text, with dots if there are more.
pub fn cut(text: &str, max: usize) -> String {
    match text.char_indices().nth(max) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text.to_string(),
    }
}

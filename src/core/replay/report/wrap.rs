//! Wraps lines at spaces. A word that is too long, such as a path, stays whole, so that it can be pasted.

/// Returns `prefix` and `text` in lines of at most `width` characters. Later lines are indented by `indent`.
pub(super) fn wrap(prefix: &str, text: &str, indent: usize, width: usize) -> Vec<String> {
    let continuation = " ".repeat(indent.min(width / 2));

    let mut lines = Vec::new();
    let mut prefix = prefix;
    let mut rest = text;
    while let Some(end) = line_end(rest, width.saturating_sub(prefix.chars().count())) {
        let (line, next) = rest.split_at(end);
        lines.push(format!("{prefix}{}", line.trim_end()));
        prefix = &continuation;
        rest = next.trim_start();
    }
    lines.push(format!("{prefix}{rest}"));
    lines
}

/// Returns the last space that leaves at most `columns` characters before it, or else the first one.
///
/// Returns `None` if the text fits or has no space.
fn line_end(text: &str, columns: usize) -> Option<usize> {
    if text.chars().count() <= columns {
        return None;
    }

    let mut spaces = text.match_indices(' ').map(|(at, _)| at);
    let first = spaces.next()?;
    let last = spaces.take_while(|at| text[..*at].chars().count() <= columns).last();
    Some(last.unwrap_or(first))
}

//! Printed lines as a terminal shows them.

use std::borrow::Cow;

const ESCAPE: char = '\x1b';

/// Removes the sequences that set colors, and those that `grep` and `tput` add to them.
pub fn without_colors(text: &str) -> Cow<'_, str> {
    let Some((first, rest)) = text.split_once(ESCAPE) else { return text.into() };
    let mut plain = first.to_string();
    for piece in rest.split(ESCAPE) {
        let is_parameter = |c: char| c.is_ascii_digit() || c == ';' || c == ':';
        let command = piece.strip_prefix('[').map(|it| it.trim_start_matches(is_parameter));
        let after = command.and_then(|it| it.strip_prefix(['m', 'K'])).or(piece.strip_prefix("(B"));
        if after.is_none() {
            plain.push(ESCAPE);
        }
        plain += after.unwrap_or(piece);
    }
    plain.into()
}

/// Returns whether a line contains `text`, with or without its colors.
pub fn shows(line: &str, text: &str) -> bool {
    line.contains(text) || line.contains(ESCAPE) && without_colors(line).contains(text)
}

//! Wraps lines at spaces, so that code can still be pasted. A word that is too long, such as a path, stays whole.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Syntax {
    Prose,
    Rust,
}

/// Returns `prefix` and `text` in lines of at most `width` characters. Later lines are indented by `indent`.
pub(super) fn wrap(prefix: &str, text: &str, syntax: Syntax, indent: usize, width: usize) -> Vec<String> {
    let slashes = text.split(' ').next().filter(|word| syntax == Syntax::Rust && word.starts_with("//"));
    let (continuation, syntax) = match slashes {
        Some(slashes) => (format!("{prefix}{slashes} "), Syntax::Prose),
        None => (" ".repeat(indent.min(width / 2)), syntax),
    };
    // A backslash may end the line.
    let room = if syntax == Syntax::Prose { width } else { width - 2 };

    let (mut lines, mut prefix, mut rest, mut is_in_string) = (Vec::new(), prefix, text, false);
    while prefix.chars().count() + rest.chars().count() > width {
        let mut spaces = rest.match_indices(' ').map(|(at, _)| at);
        let Some(first) = spaces.next() else { break };
        let fits = |at: &usize| prefix.chars().count() + rest[..*at].chars().count() <= room;
        let (line, next) = rest.split_at(spaces.take_while(fits).last().unwrap_or(first));

        is_in_string ^= syntax == Syntax::Rust && line.replace("\\\"", "").matches('"').count() % 2 == 1;
        let end = if is_in_string { " \\" } else { "" };
        lines.push(format!("{prefix}{}{end}", line.trim_end()));
        (prefix, rest) = (&continuation, next.trim_start());
    }
    lines.push(format!("{prefix}{rest}"));
    lines
}

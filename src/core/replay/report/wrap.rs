//! Wraps lines at spaces, so that code and commands can still be pasted. A word that is too long, such as a path, stays whole.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Syntax {
    Prose,
    Rust,
    Shell,
}

/// Returns `prefix` and `text` in lines of at most `width` characters. Later lines are indented by `indent`.
pub(super) fn wrap(prefix: &str, text: &str, syntax: Syntax, indent: usize, width: usize) -> Vec<String> {
    // PowerShell does not join lines at a backslash.
    if syntax == Syntax::Shell && cfg!(windows) {
        return vec![format!("{prefix}{text}")];
    }

    let slashes = text.split(' ').next().filter(|word| syntax == Syntax::Rust && word.starts_with("//"));
    let (continuation, syntax) = match slashes {
        Some(slashes) => (format!("{prefix}{slashes} "), Syntax::Prose),
        None => (" ".repeat(indent.min(width / 2)), syntax),
    };
    // A backslash may end the line.
    let room = if syntax == Syntax::Prose { width } else { width - 2 };

    let (mut lines, mut prefix, mut rest, mut is_in_string) = (Vec::new(), prefix, text, false);
    while prefix.chars().count() + rest.chars().count() > width {
        let spaces = rest.match_indices(' ').map(|(at, _)| at);
        let mut spaces = spaces.filter(|at| syntax != Syntax::Shell || is_between_words(&rest[..*at]));
        let Some(first) = spaces.next() else { break };
        let fits = |at: &usize| prefix.chars().count() + rest[..*at].chars().count() <= room;
        let (line, next) = rest.split_at(spaces.take_while(fits).last().unwrap_or(first));

        is_in_string ^= syntax == Syntax::Rust && line.replace("\\\"", "").matches('"').count() % 2 == 1;
        let end = if is_in_string || syntax == Syntax::Shell { " \\" } else { "" };
        lines.push(format!("{prefix}{}{end}", line.trim_end()));
        (prefix, rest) = (&continuation, next.trim_start());
    }
    lines.push(format!("{prefix}{rest}"));
    lines
}

/// Returns whether a shell is outside of quotes and comments at the end of `command`, so that it would join the next line to it.
fn is_between_words(command: &str) -> bool {
    let (mut is_quoted, mut previous) = (false, ' ');
    for letter in command.chars() {
        match letter {
            '\'' if is_quoted || previous != '\\' => is_quoted = !is_quoted,
            '#' if !is_quoted && previous == ' ' => return false,
            _ => {}
        }
        previous = letter;
    }
    !is_quoted
}

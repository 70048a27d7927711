//! Commands that users can paste into a shell.

/// Quotes a word for a shell, if it needs quotes.
pub fn quoted(word: &str) -> String {
    quoted_on(cfg!(windows), word)
}

fn quoted_on(is_windows: bool, word: &str) -> String {
    let plain = |c: char| c.is_alphanumeric() || "_-./=:,+@%".contains(c) || is_windows && c == '\\';
    match () {
        () if !word.is_empty() && word.chars().all(plain) => word.to_string(),
        () if !is_windows => format!("'{}'", word.replace('\'', r"'\''")),
        // Both cmd and PowerShell understand double quotes. The rest is for PowerShell.
        () if !word.contains(['"', '$', '`']) && !word.ends_with('\\') => format!("\"{word}\""),
        () => format!("'{}'", word.replace('\'', "''")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_has_other_quotes() {
        let words = [r"target\netsplit.exe", "my file", "a=\"it's\""];
        assert_eq!(words.map(|word| quoted_on(true, word)), [words[0], "\"my file\"", "'a=\"it''s\"'"]);
        assert_eq!(
            words.map(|word| quoted_on(false, word)),
            [r"'target\netsplit.exe'", "'my file'", r#"'a="it'\''s"'"#]
        );
    }
}

//! Writes a command with environment variables for the shell of the platform.

/// The name and the value of an environment variable.
pub(in crate::testing) type Variable = (&'static str, String);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shell {
    Posix,
    Windows,
}

impl Shell {
    pub(super) const NATIVE: Shell = if cfg!(windows) { Shell::Windows } else { Shell::Posix };

    /// Returns a line that sets the variables only for `command`.
    pub(super) fn line(self, variables: &[Variable], command: &str) -> String {
        if variables.is_empty() {
            return command.to_string();
        }
        if self == Shell::Posix {
            return format!("{} {command}", assignments(variables));
        }

        // In PowerShell, a variable would stay set for the next `cargo test`. `finally` also runs after Ctrl-C.
        let set = String::from_iter(
            variables.iter().map(|(name, value)| format!("$env:{name}={}; ", self.quoted(value))),
        );
        let unset = Vec::from_iter(variables.iter().map(|(name, _)| format!("$env:{name}=$null")));
        format!("try {{ {set}{command} }} finally {{ {} }}", unset.join("; "))
    }

    /// Returns a text as one word, in quotes if it needs them.
    pub(super) fn word(self, text: &str) -> String {
        let is_plain = !text.is_empty() && text.chars().all(|it| it.is_alphanumeric() || "_:.".contains(it));
        if is_plain { text.to_string() } else { self.quoted(text) }
    }

    fn quoted(self, text: &str) -> String {
        let mut quoted = String::from('\'');
        for letter in text.chars() {
            match (self, letter) {
                (Shell::Posix, '\'') => quoted.push_str(r"'\''"),
                // PowerShell takes typographic quotes for plain ones.
                (Shell::Windows, '\'' | '\u{2018}'..='\u{201b}') => quoted.extend([letter; 2]),
                _ => quoted.push(letter),
            }
        }
        quoted + "'"
    }
}

/// Returns `A=1 B='two words'`.
pub(super) fn assignments(variables: &[Variable]) -> String {
    Vec::from_iter(variables.iter().map(|(name, value)| format!("{name}={}", Shell::Posix.word(value))))
        .join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_shell_gets_its_quotes_and_keeps_no_variable() {
        let variables = [("A", "it's $x’s; n0>n1#1".to_string()), ("B", "1..2".to_string())];
        assert_eq!(Shell::Posix.line(&variables, "env"), r"A='it'\''s $x’s; n0>n1#1' B=1..2 env");
        assert_eq!(
            Shell::Windows.line(&variables, "env"),
            "try { $env:A='it''s $x’’s; n0>n1#1'; $env:B='1..2'; env } finally { $env:A=$null; $env:B=$null }"
        );
    }
}

//! Writes commands that users can paste into their shell.

use std::env;
use std::path::{MAIN_SEPARATOR, Path};

/// The name and the value of an environment variable.
pub(crate) type Variable = (&'static str, String);

/// Returns a text as one word of the user's shell, in quotes if it needs them.
pub fn quoted(word: &str) -> String {
    Shell::of_user().word(word)
}

/// The same for a path. All shells of Windows accept `/`, but bash drops a bare backslash.
pub fn quoted_path(path: impl AsRef<Path>) -> String {
    let path = path.as_ref().to_string_lossy().replace(MAIN_SEPARATOR, "/");

    // A program would take it for a flag.
    let start = if path.starts_with('-') { "./" } else { "" };
    quoted(&format!("{start}{path}"))
}

/// Returns the start of a command that runs this program.
pub fn start(program: &Path) -> String {
    Shell::of_user().start(quoted_path(program))
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shell {
    Posix,
    PowerShell,
}

impl Shell {
    pub(crate) fn of_user() -> Shell {
        // Git Bash and MSYS2 set this variable.
        if cfg!(windows) && env::var_os("MSYSTEM").is_none() { Shell::PowerShell } else { Shell::Posix }
    }

    /// Returns a line that sets the variables only for `command`.
    pub(crate) fn line(self, variables: &[Variable], command: &str) -> String {
        if variables.is_empty() {
            return command.to_string();
        }
        if self == Shell::Posix {
            return format!("{} {command}", assignments(variables));
        }

        // In PowerShell, a variable would stay set for the next `cargo test`. `finally` also runs after Ctrl-C.
        let set = String::from_iter(
            variables.iter().map(|(name, value)| format!("$env:{name}={}; ", self.single_quoted(value))),
        );
        let unset = Vec::from_iter(variables.iter().map(|(name, _)| format!("$env:{name}=$null")));
        format!("try {{ {set}{command} }} finally {{ {} }}", unset.join("; "))
    }

    fn start(self, program: String) -> String {
        // To PowerShell, a line that begins with a quote is an expression.
        if self == Shell::PowerShell && program.starts_with(['"', '\'']) {
            return format!("& {program}");
        }
        program
    }

    fn word(self, text: &str) -> String {
        // To PowerShell, a comma makes a list, whose numbers it may rewrite: `1s,4s` arrives as `1s,4`.
        let signs = if self == Shell::Posix { "_-./=:+@%," } else { "_-./=:+@%" };
        let is_plain = |letter: char| letter.is_alphanumeric() || signs.contains(letter);
        // At the start of a word, zsh expands `=`, and PowerShell `@`.
        if !text.is_empty() && !text.starts_with(['=', '@']) && text.chars().all(is_plain) {
            return text.to_string();
        }

        // Double quotes also work in cmd. PowerShell takes typographic quotes for plain ones.
        let is_special = |letter| matches!(letter, '"' | '$' | '`' | '\u{201c}'..='\u{201e}');
        if self == Shell::PowerShell && !text.contains(is_special) && !text.ends_with('\\') {
            return format!("\"{text}\"");
        }
        self.single_quoted(text)
    }

    fn single_quoted(self, text: &str) -> String {
        let mut quoted = String::from('\'');
        for letter in text.chars() {
            match (self, letter) {
                (Shell::Posix, '\'') => quoted.push_str(r"'\''"),
                (Shell::PowerShell, '\'' | '\u{2018}'..='\u{201b}') => quoted.extend([letter; 2]),
                _ => quoted.push(letter),
            }
        }
        quoted + "'"
    }
}

/// Returns `A=1 B='two words'`.
pub(crate) fn assignments(variables: &[Variable]) -> String {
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
            Shell::PowerShell.line(&variables, "env"),
            "try { $env:A='it''s $x’’s; n0>n1#1'; $env:B='1..2'; env } finally { $env:A=$null; $env:B=$null }"
        );
    }

    #[test]
    fn a_word_has_the_quotes_that_its_shell_needs() {
        for (word, posix, powershell) in [
            ("loss=10%", "loss=10%", "loss=10%"),
            ("for=1s,4s", "for=1s,4s", r#""for=1s,4s""#),
            ("my file", "'my file'", r#""my file""#),
            ("@leader", "'@leader'", r#""@leader""#),
            (r"out\", r"'out\'", r"'out\'"),
            ("“a”", "'“a”'", "'“a”'"),
            (r#"a="it's""#, r#"'a="it'\''s"'"#, r#"'a="it''s"'"#),
        ] {
            assert_eq!(Shell::Posix.word(word), posix);
            assert_eq!(Shell::PowerShell.word(word), powershell);
        }
    }

    #[test]
    fn a_path_does_not_look_like_a_flag() {
        assert_eq!(quoted_path("-x.toml"), "./-x.toml");
        assert_eq!(quoted_path("a/-x.toml"), "a/-x.toml");
    }

    #[test]
    fn powershell_calls_a_quoted_program_with_an_operator() {
        let start = |shell: Shell, program| shell.start(shell.word(program));
        assert_eq!(start(Shell::PowerShell, "C:/Jo Smith/netsplit.exe"), r#"& "C:/Jo Smith/netsplit.exe""#);
        assert_eq!(start(Shell::PowerShell, "C:/Jo/netsplit.exe"), "C:/Jo/netsplit.exe");
        assert_eq!(start(Shell::Posix, "/Jo Smith/netsplit"), "'/Jo Smith/netsplit'");
    }
}

//! Finds the credentials in a secret file.
//!
//! An ignored file also has settings, code and data. Hiding `true` or `import os` wherever it occurs would wreck logs and scripts.

use super::dotenv;
use super::secrets::{SHORTEST, Secret, Values, words};

/// The endings of the names of credentials.
const NAMES: [&str; 12] = [
    "pass",
    "passwd",
    "passphrase",
    "pw",
    "pwd",
    "pin",
    "token",
    "key",
    "auth",
    "salt",
    "credential",
    "credentials",
];

/// The length from which a word or a number is unlikely to occur by chance.
const SHORTEST_WORD: usize = 6;

/// The length from which a value without a telling name may be a credential.
const SHORTEST_UNNAMED: usize = 8;

/// The max length of a value that can be an ordinary word.
pub(crate) const LONGEST_WORD: usize = 13;

/// A file with more lines than this that look like credentials is a list of data. A private key has about 50.
const MAX_LINES: usize = 200;

/// Returns whether a value occurs in other texts by chance: `1`, `true`, `8080`, `127.0.0.1`, `100000`.
pub fn is_common(value: &str) -> bool {
    if value.bytes().all(|byte| byte.is_ascii_digit()) {
        return value.len() < SHORTEST_WORD || value.ends_with("000");
    }
    let is_short_word = value.len() < SHORTEST_WORD && value.chars().all(char::is_alphabetic);
    value.len() < SHORTEST || is_short_word || !value.contains(char::is_alphabetic)
}

/// Returns whether only a name can tell that a value is a credential: `production`, `db:5432`, `/var/lib/data`.
pub(crate) fn is_ordinary(value: &str) -> bool {
    let is_word = value.len() <= LONGEST_WORD && value.chars().all(char::is_alphabetic);
    value.len() < SHORTEST_UNNAMED || is_word || !value.contains(char::is_alphabetic) || is_path(value)
}

fn is_path(value: &str) -> bool {
    // Base64 can begin with a slash, too.
    value.starts_with("./") || value.starts_with('/') && !value.contains(char::is_uppercase)
}

/// Returns whether a name is that of a credential, such as `DB_PASSWORD` or `apiKey`.
pub(crate) fn is_telling(name: &str) -> bool {
    // These are the words of stores and of scenarios.
    if ["key", "secrets"].contains(&name) {
        return false;
    }
    let name = name.to_lowercase();
    name.contains("password") || name.contains("secret") || NAMES.iter().any(|end| name.ends_with(end))
}

/// Returns whether the name of a variable tells that its value is a credential.
pub fn is_named(name: &str, value: &str) -> bool {
    is_telling(name) && !is_common(value) && !is_path(value)
}

/// Returns the credentials in the trimmed text of a file.
pub(crate) fn in_file(file: &str, text: &str) -> Values {
    let whole = Secret::File(file.into());
    let mut values = Values::new();
    let is_one_variable =
        file.contains("env") && dotenv::variables(text).len() == 1 && words(text).len() == 2;
    if !is_common(text) && !is_one_variable {
        values.insert(whole.clone(), text.into());
    }

    let is_assignment = |line: &str| line.is_empty() || line.starts_with('#') || line.contains('=');
    let is_env_file = file.contains("env") || text.lines().all(is_assignment);
    for (name, value) in dotenv::variables(text) {
        let value = value.as_deref().unwrap_or_default().trim();
        let last_word = words(name).pop().unwrap_or_default();
        let is_variable = is_env_file && !name.contains(char::is_lowercase);
        if is_named(last_word, value) || is_variable && !is_ordinary(value) {
            values.insert(Secret::Dotenv { file: file.into(), variable: name.into() }, value.into());
        }
    }

    let mut lines = Values::new();
    for (number, line) in (1..).zip(text.lines().map(str::trim)) {
        let source = || Secret::Line { of: Box::new(whole.clone()), number };
        let words = words(line);
        if words == [line] && !line.starts_with('#') && !is_ordinary(line) {
            lines.insert(source(), line.into());
        }

        let mut previous = "";
        for (number, word) in (1..).zip(words) {
            // In prose, any word can follow `token`.
            let is_value = line.contains(['=', ':', '>']) || !is_ordinary(word);
            let has_login = word.contains("://") && word.contains('@');
            if is_value && is_named(previous, word) || has_login {
                values.insert(Secret::Word { of: Box::new(source()), number }, word.into());
            }
            previous = word;
        }
    }
    if lines.len() <= MAX_LINES {
        values.extend(lines);
    }
    values
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// Returns the credentials, except the whole text.
    fn parts(file: &str, text: &str) -> Vec<String> {
        let values = BTreeSet::from_iter(in_file(file, text).into_values());
        values.into_iter().filter(|value| value != text).collect()
    }

    #[test]
    fn credentials_are_found_in_the_usual_formats() {
        for (file, text, expected) in [
            (".env", "DEBUG=true\nPORT=8080\nMODE=production\nDATA=/var/lib/data\nDB_PASS=walrus", "walrus"),
            (".env", "USE_TOKEN=false\nTOKEN_TTL=100000\nSTRIPE=dummy-value", "dummy-value"),
            ("a.json", "{\"user\": \"alice\", \"key\": \"user-12345\", \"apiKey\": \"walrus\"}", "walrus"),
            ("a.yaml", "environment:\n  - DB_PASSWORD=walrus\n  - MODE=fast-and-loose", "walrus"),
            ("a.conf", "port 6379\nrequirepass dummy-value\n# the token expires", "dummy-value"),
            ("a.conf", "retries 3\nurl db://a:dummy@b", "db://a:dummy@b"),
            ("a.key", "-----BEGIN KEY-----\n/ZHVtbXkga2V5==\n-----END KEY-----", "/ZHVtbXkga2V5=="),
        ] {
            assert_eq!(parts(file, text), [expected], "{text}");
        }
    }

    #[test]
    fn scripts_and_data_have_none() {
        let ids = String::from_iter((0..1000).map(|id| format!("order-{id:04}\n")));
        for text in [
            "#!/bin/sh\nSTATE=connection-lost\necho \"$STATE\"\nmain()",
            "put key-1 value-1\n12,a\napple",
            ids.trim(),
        ] {
            assert_eq!(parts("a", text), [""; 0], "{text}");
        }
    }
}

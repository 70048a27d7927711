//! Finds the credentials in a secret file.
//!
//! An ignored file also has settings, code and data. Hiding `true` or `import os` wherever it occurs would wreck logs and scripts.

use super::dotenv;
use super::secrets::{SHORTEST, Secret, Values, fields, words};

/// The endings of the names of credentials.
const NAMES: [&str; 13] = [
    "pass",
    "passwd",
    "passphrase",
    "pw",
    "pwd",
    "pin",
    "token",
    "key",
    "auth",
    "bearer",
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

/// A file with more random words than this is a list of data. A private key has about 50.
const MAX_RANDOM: usize = 200;

/// Returns whether a value occurs in other texts by chance: `1`, `true`, `8080`, `127.0.0.1`, `100000`.
pub(crate) fn is_common(value: &str) -> bool {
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

/// Returns whether a word has a long part that mixes digits and both cases, or often changes between them.
fn is_random(word: &str) -> bool {
    let mut parts = word.split(|c: char| c.is_whitespace() || "-_./:@=".contains(c));
    parts.any(|part| {
        let kinds = [char::is_ascii_digit, char::is_ascii_lowercase, char::is_ascii_uppercase];
        let kind = |c: char| kinds.iter().position(|is| is(&c));
        let has_all = kinds.iter().all(|is| part.chars().any(|c| is(&c)));
        // A capital begins a word, as in `RuntimeError`.
        let is_change =
            |&(a, b): &(char, char)| kind(a) != kind(b) && !(a.is_uppercase() && b.is_lowercase());
        let changes = || part.chars().zip(part.chars().skip(1)).filter(is_change).count();
        part.len() >= SHORTEST_UNNAMED && (has_all || changes() >= part.len().div_ceil(4).max(3))
    })
}

/// Returns whether a text computes a value, as in `password = get_password()`.
fn is_computed(text: &str, value: &str) -> bool {
    let name = value.split(['(', '[']).next().unwrap_or_default();
    let is_name = !name.is_empty() && name.chars().all(|c| c.is_ascii_alphabetic() || "_.".contains(c));
    is_name && ['(', '['].iter().any(|bracket| text.contains(&format!(" = {name}{bracket}")))
}

/// The credentials in a file.
#[derive(Default)]
pub(crate) struct Credentials {
    /// Those that a name or their place in a URL gives away.
    pub(crate) named: Values,
    /// Those that only look like it. They can be settings or ids.
    pub(crate) unnamed: Values,
}

impl Credentials {
    /// Searches the trimmed text of a file.
    pub(crate) fn in_file(file: &str, text: &str) -> Credentials {
        let whole = Secret::File(file.into());
        let mut found = Credentials::default();
        found.add_words(&whole, text);
        if found.unnamed.len() > MAX_RANDOM {
            found.unnamed.clear();
        }

        let variables = dotenv::variables(text);
        let is_one_variable = file.contains("env") && variables.len() == 1 && words(text).len() == 2;
        if !is_common(text) && !is_one_variable {
            let is_key = !text.contains(char::is_whitespace) && is_random(text);
            found.add(whole, text, is_telling(file) || is_key);
        }

        let is_assignment = |line: &str| line.is_empty() || line.starts_with('#') || line.contains('=');
        let is_env_file = file.contains("env") || text.lines().all(is_assignment);
        for (name, value) in variables {
            let value = value.as_deref().unwrap_or_default().trim();
            let last_word = words(name).pop().unwrap_or_default();
            let is_named = is_named(last_word, value) && !is_computed(text, value);
            let is_variable = is_env_file && !name.contains(char::is_lowercase);
            if is_named || is_variable && !is_ordinary(value) {
                let source = Secret::Dotenv { file: file.into(), variable: name.into() };
                found.add(source, value, is_named || login(value).is_some());
            }
        }
        found
    }

    fn add(&mut self, source: Secret, value: &str, is_named: bool) {
        let values = if is_named { &mut self.named } else { &mut self.unnamed };
        values.insert(source, value.into());
    }

    fn add_words(&mut self, whole: &Secret, text: &str) {
        let mut previous = "";
        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            let of = || Box::new(Secret::Line { of: Box::new(whole.clone()), number });
            let words = words(line);
            let has_sign = line.contains(['=', ':', '>']);
            if words == [line] && whole.file().is_some_and(is_telling) && !is_ordinary(line) {
                self.add(*of(), line, true);
            }

            let last = if line.starts_with('#') { None } else { words.last().copied() };
            for (number, word) in (1..).zip(words) {
                // The name is that of a pair, as in `name: DB_PASSWORD, value: walrus`.
                if word.trim_end_matches('=').eq_ignore_ascii_case("value") {
                    continue;
                }
                // In prose, any word can follow `token`. In a setting, the value ends the line.
                let is_value = number > 1 && (has_sign || !is_ordinary(word) || last == Some(word));
                let is_code = || is_computed(line, word) || line.contains(&format!("${previous} "));
                let is_named = is_value && is_named(previous, word) && !is_code();
                let source = || Secret::Word { of: of(), number };
                if is_named || login(word).is_some() {
                    self.add(source(), word, true);
                }
                self.add_fields(&source, word);
                previous = word.trim_end_matches('=');
            }
        }
    }

    /// Adds the credentials in the login and the query of a URL, and the fields that look random.
    fn add_fields(&mut self, source: &dyn Fn() -> Secret, word: &str) {
        let password =
            login(word).and_then(|login| login.split_once(':')).map_or("", |(_, password)| password);
        for (number, field) in (1..).zip(fields(word)) {
            // In `postgres://postgres:postgres@db`, it is a name, too.
            let is_password =
                password.contains(field) && !is_common(field) && word.matches(field).count() == 1;
            let source = || Secret::Field { of: Box::new(source()), number };
            if is_password || is_random(field) {
                self.add(source(), field, is_password);
            }

            if field.contains('=')
                && let [name, value] = words(field)[..]
                && is_named(name, value)
            {
                self.add(Secret::Word { of: Box::new(source()), number: 2 }, value, true);
            }
        }
    }
}

/// Returns the user and the password in a URL.
fn login(url: &str) -> Option<&str> {
    Some(url.split_once("://")?.1.rsplit_once('@')?.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    /// Returns the credentials, except the whole text.
    fn parts(file: &str, text: &str) -> Vec<String> {
        let Credentials { named, unnamed } = Credentials::in_file(file, text);
        let values = BTreeSet::from_iter(named.into_values().chain(unnamed.into_values()));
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
            ("a.pem", "-----BEGIN KEY-----\n/ZHVtbXkga2V5==\n-----END KEY-----", "/ZHVtbXkga2V5=="),
            ("a.json", r#"{"pem": "-----BEGIN X-----\nZHVtbXkga2V5\n-----END X-----\n"}"#, "ZHVtbXkga2V5"),
            ("a.json", r#"{"tokens": ["9f86d081884c7d65"]}"#, "9f86d081884c7d65"),
            ("a.yaml", "- name: DB_PASSWORD\n  value: walrus", "walrus"),
            ("a.xml", r#"<add key="ApiKey" value="walrus"/>"#, "walrus"),
            ("a.toml", r#"environment={DB_PASS="walrus"}"#, "walrus"),
            ("a.csv", "user,password\nshop,Dummy123", "Dummy123"),
            (".pgpass", "db:5432:shop:shop:Dummy123", "Dummy123"),
            ("a", "postgres://shop:walrus@db/x", "walrus"),
            ("a.conf", "url=db://db/x?user=shop&password=walrus&ssl=true", "walrus"),
            ("a.php", "<?php\ndefine('DB_PASSWORD', 'walrus');", "walrus"),
            ("netrc", "machine db login shop password walrus", "walrus"),
            ("a.json", r#"{"Authorization": "Bearer walrus"}"#, "walrus"),
            ("passwords", "dummy-value\nother", "dummy-value"),
        ] {
            assert_eq!(parts(file, text), [expected], "{text}");
        }
    }

    #[test]
    fn scripts_and_data_have_none() {
        let ids = String::from_iter((0..1000).map(|id| format!("Order{id:04}\n")));
        for text in [
            "#!/bin/sh\nSTATE=connection-lost\necho \"$STATE\"\nmain()",
            "put key-1 value-1\n12,a\napple",
            "password = get_password()\ntoken = sys.argv[1]\nraise RuntimeError(getElementById)",
            "order-00017\nreplica1\n2027-01-08T10:00:00Z",
            "postgres://postgres:postgres@db",
            ids.trim(),
        ] {
            assert_eq!(parts("a", text), [""; 0], "{text}");
        }
    }
}

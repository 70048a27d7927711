//! Splits TeX into tokens, and expands the macros of a lesson.
//!
//! The typesetter has macros, too, but forgets them after each formula, and lets their expansion overflow the stack.

use std::collections::{BTreeMap, VecDeque};

/// Ends recursive macros, and bounds the typesetter's recursion, which can go one level deeper with each command.
pub(super) const MAX_COMMANDS: usize = 500;
const MAX_TOKENS: usize = 10_000;

/// The commands whose argument is text.
const OF_TEXT: [&str; 7] =
    [r"\text", r"\textrm", r"\textbf", r"\textit", r"\textsf", r"\texttt", r"\operatorname"];

type Tokens = VecDeque<String>;

/// Splits a text into commands and single characters.
pub(super) fn tokens(text: &str) -> Tokens {
    let mut tokens = Tokens::new();
    let mut rest = text.chars().map(|c| if c.is_ascii_whitespace() { ' ' } else { c }).peekable();
    while let Some(first) = rest.next() {
        let mut token = first.to_string();
        if first == '\\' {
            token.extend(rest.next());
        }
        if is_word(&token) {
            token.extend(std::iter::from_fn(|| rest.next_if(char::is_ascii_alphabetic)));
        }
        if is_word(&token) || token == " " {
            while rest.next_if_eq(&' ').is_some() {}
        }
        tokens.push_back(token);
    }
    tokens
}

/// Returns whether a token is a command of letters.
pub(super) fn is_word(token: &str) -> bool {
    token.starts_with('\\') && token.ends_with(|c: char| c.is_ascii_alphabetic())
}

/// Removes the next token after any space, if it is `wanted`.
fn takes(rest: &mut Tokens, wanted: &str) -> bool {
    match rest.iter().position(|token| token != " ") {
        Some(place) if rest[place] == wanted => {
            rest.drain(..=place);
            true
        }
        _ => false,
    }
}

/// Takes the tokens before the first `end` outside of braces, and drops that.
fn until(rest: &mut Tokens, end: &str) -> Option<Tokens> {
    let end = tokens(end);
    let mut taken = Tokens::new();
    let mut depth = 0;
    loop {
        if depth == 0 && rest.iter().take(end.len()).eq(&end) {
            rest.drain(..end.len());
            return Some(taken);
        }
        let token = rest.pop_front()?;
        depth += i32::from(token == "{") - i32::from(token == "}");
        taken.push_back(token);
    }
}

/// Takes the inside of a pair of braces, or else one token.
fn argument(rest: &mut Tokens) -> Option<Tokens> {
    let first = std::iter::from_fn(|| rest.pop_front()).find(|token| token != " ")?;
    match &*first {
        "{" => until(rest, "}"),
        "}" => None,
        _ => Some([first].into()),
    }
}

/// Takes the text of a `\def` up to its next parameter or its body.
fn delimiter(rest: &mut Tokens) -> String {
    let length = rest.iter().take_while(|token| *token != "#" && *token != "{").count();
    joined(&Vec::from_iter(rest.drain(..length)))
}

#[derive(Clone, Default)]
struct Macro {
    /// The text before the first argument: `(` in `\def\f(#1,#2)`.
    opening: String,
    /// The text after each argument. Most have none.
    delimiters: Vec<String>,
    /// Makes the first argument optional.
    default: Option<Tokens>,
    body: Tokens,
}

impl Macro {
    /// Takes the part of a definition after the name: `[2]{…}` or `#1#2{…}`.
    fn read(command: &str, rest: &mut Tokens) -> Option<Macro> {
        let mut it = Macro::default();
        if command == r"\def" {
            it.opening = delimiter(rest);
        }
        while takes(rest, "#") {
            rest.pop_front()?;
            it.delimiters.push(delimiter(rest));
        }
        if takes(rest, "[") {
            let count: u8 = String::from_iter(until(rest, "]")?).parse().ok()?;
            it.delimiters = vec![String::new(); count.into()];
        }
        if takes(rest, "[") {
            it.default = until(rest, "]");
        }
        if !takes(rest, "{") {
            return None;
        }
        it.body = until(rest, "}")?;
        Some(it)
    }

    /// Takes the arguments, and returns the body with them. Stops early if that is too long for a formula.
    fn apply(&self, rest: &mut Tokens) -> Option<Tokens> {
        if !until(rest, &self.opening)?.is_empty() {
            return None;
        }

        let mut arguments = Vec::new();
        if let Some(default) = &self.default {
            arguments.push(if takes(rest, "[") { until(rest, "]")? } else { default.clone() });
        }
        for end in self.delimiters.iter().skip(arguments.len()) {
            arguments.push(if end.is_empty() { argument(rest)? } else { until(rest, end)? });
        }

        let mut expansion = Tokens::new();
        let mut body = self.body.iter();
        while let Some(token) = body.next()
            && expansion.len() <= MAX_TOKENS
        {
            if token == "#" {
                let number: usize = body.next()?.parse().ok()?;
                expansion.extend(arguments.get(number.checked_sub(1)?)?.clone());
            } else {
                expansion.push_back(token.clone());
            }
        }
        Some(expansion)
    }
}

/// The macros that the formulas of a lesson have defined so far.
#[derive(Default)]
pub(super) struct Macros(BTreeMap<String, Macro>);

impl Macros {
    /// Returns a formula without macros, and keeps its definitions.
    pub(super) fn expand(&mut self, formula: &str) -> Result<String, String> {
        let mut rest = tokens(formula);
        let mut done = Vec::new();
        let mut commands = 0;
        while let Some(token) = rest.pop_front() {
            commands += usize::from(token.starts_with('\\'));
            if commands > MAX_COMMANDS || done.len() + rest.len() >= MAX_TOKENS {
                return Err(format!(
                    "at {token}, it has more than {MAX_COMMANDS} commands or {MAX_TOKENS} symbols"
                ));
            }

            let lacks_argument = || format!("{token} lacks an argument");
            if let Some(known) = self.0.get(&token) {
                let expansion = known.apply(&mut rest).ok_or_else(lacks_argument)?;
                rest = expansion.into_iter().chain(rest).collect();
                continue;
            }
            match &*token {
                "%" => return Err("% begins a comment in TeX; write \\%".to_string()),
                r"\futurelet" => return Err(format!("{token} is not supported; use \\newcommand")),
                r"\newcommand" | r"\renewcommand" | r"\providecommand" | r"\def" | r"\let" => {
                    self.define(&token, &mut rest).ok_or_else(|| {
                        format!("{token}: expected a definition such as \\newcommand{{\\E}}[1]{{E(#1)}}")
                    })?;
                }
                command if OF_TEXT.contains(&command) => {
                    // The typesetter knows no star, and without braces takes the whole formula for the text.
                    let end =
                        if command == r"\operatorname" && takes(&mut rest, "*") { r"}\limits" } else { "}" };
                    let text = argument(&mut rest).ok_or_else(lacks_argument)?;
                    rest = text.into_iter().chain(tokens(end)).chain(rest).collect();
                    done.push(token + "{");
                }
                _ => done.push(token),
            }
        }
        Ok(joined(&done))
    }

    fn define(&mut self, command: &str, rest: &mut Tokens) -> Option<()> {
        takes(rest, "*");
        let name = argument(rest)?.pop_front().filter(|name| name.starts_with('\\'))?;
        let definition = if command == r"\let" { self.alias(rest)? } else { Macro::read(command, rest)? };
        if command != r"\providecommand" || !self.0.contains_key(&name) {
            self.0.insert(name, definition);
        }
        Some(())
    }

    /// Takes the end of `\let\a=\b`, and returns the present meaning of `\b`.
    fn alias(&self, rest: &mut Tokens) -> Option<Macro> {
        takes(rest, "=");
        let body = argument(rest)?;
        let known = self.0.get(body.front()?).cloned();
        Some(known.unwrap_or(Macro { body, ..Macro::default() }))
    }
}

fn joined(tokens: &[String]) -> String {
    let mut text = String::new();
    let mut follows_word = false;
    for token in tokens {
        if follows_word && token.starts_with(char::is_alphabetic) {
            text.push(' ');
        }
        text += token;
        follows_word = is_word(token);
    }
    text
}

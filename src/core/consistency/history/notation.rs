//! Parses EDN and JSON.
//!
//! One parser reads both: commas are white space and lists may have brackets or parentheses, as in EDN; a colon after a
//! key is skipped and `null` is `nil`, as in JSON. They differ in numbers: 1.0 is 1 in JSON, but not in EDN. Errors need the
//! line of each value, which EDN crates do not keep.

use super::Datum;
use super::datum::is_number;
use super::event::HistoryError;
use crate::base::sort::ColdSort;

/// The maximum nesting depth of values.
const DEPTH: usize = 100;

impl Datum {
    /// Parses one value, as EDN or as JSON.
    ///
    /// # Errors
    /// Returns what is wrong.
    pub fn parse(text: &str) -> Result<Datum, String> {
        Datum::parse_like(text, text)
    }

    /// Parses one value as `file` writes it: in JSON, 1.0 is 1.
    ///
    /// # Errors
    /// Returns what is wrong.
    pub fn parse_like(text: &str, file: &str) -> Result<Datum, String> {
        let mut reader = Reader { is_json: is_json(file), ..Reader::new(text) };
        let parse = |reader: &mut Reader<'_>| Ok((reader.value()?, reader.peek()?));
        match parse(&mut reader).map_err(|error: HistoryError| error.what)? {
            (datum, None) => Ok(datum),
            (_, Some(c)) => Err(format!("unexpected `{c}` after the value")),
        }
    }

    /// Returns a name, or a string if the name would be read as something else without its colon: the keys of JSON are followed
    /// by a colon, too.
    pub(super) fn named(name: &str) -> Datum {
        let is_name = !name.is_empty()
            && !name.starts_with([':', '#', '\u{feff}'])
            && !name.contains(ends_word)
            && constant(name, false).is_none_or(|constant| constant == Datum::Name(name.into()));
        if is_name { Datum::Name(name.into()) } else { Datum::Text(name.into()) }
    }
}

/// Returns whether a history is in JSON: its first map is an event, whose keys are strings.
fn is_json(text: &str) -> bool {
    text.split_once('{').is_some_and(|(_, keys)| keys.trim_start().starts_with('"'))
}

pub(super) struct Reader<'a> {
    /// The text after the last value.
    pub rest: &'a str,
    /// The current line, from one.
    pub line: usize,
    depth: usize,
    is_json: bool,
}

impl<'a> Reader<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        Reader { rest: text, line: 1, depth: 0, is_json: is_json(text) }
    }

    fn error<T>(&self, what: impl Into<String>) -> Result<T, HistoryError> {
        Err(HistoryError { line: self.line, what: what.into() })
    }

    fn truncated<T>(&self, expected: &str) -> Result<T, HistoryError> {
        self.error(format!("the file is truncated: expected {expected}"))
    }

    pub(super) fn next(&mut self) -> Option<char> {
        let c = self.rest.chars().next()?;
        self.rest = &self.rest[c.len_utf8()..];
        self.line += usize::from(c == '\n');
        Some(c)
    }

    /// Skips white space, comments and values after `#_`. Returns the next character without taking it.
    pub(super) fn peek(&mut self) -> Result<Option<char>, HistoryError> {
        loop {
            let Some(c) = self.rest.chars().next() else { return Ok(None) };
            if c == ';' {
                self.rest = self.rest.trim_start_matches(|c| c != '\n');
            } else if let Some(rest) = self.rest.strip_prefix("#_") {
                self.rest = rest;
                self.value()?;
            } else if c.is_whitespace() || c == ',' || c == '\u{feff}' {
                self.next();
            } else {
                return Ok(Some(c));
            }
        }
    }

    /// Parses one value.
    pub(super) fn value(&mut self) -> Result<Datum, HistoryError> {
        self.depth += 1;
        if self.depth > DEPTH {
            return self.error(format!("values are nested deeper than {DEPTH}"));
        }
        let value = match self.peek()? {
            None => self.truncated("a value"),
            Some('[') => self.list(']'),
            Some('(') => self.list(')'),
            Some('{') => self.map(),
            Some('"') => self.text(),
            Some('#') => self.tagged(),
            Some('^') => {
                self.next();
                self.value()?;
                self.value()
            }
            Some('\\') => self.character(),
            Some(_) => self.word(),
        };
        self.depth -= 1;
        value
    }

    /// Parses a list, or a set if it ends with a brace.
    fn list(&mut self, end: char) -> Result<Datum, HistoryError> {
        self.next();
        let mut list = Vec::new();
        while let Some(c) = self.peek()? {
            if c == end {
                self.next();
                if end == '}' {
                    list.cold_sort();
                }
                return Ok(Datum::List(list.into()));
            }
            list.push(self.value()?);
        }
        self.truncated(&format!("`{end}`"))
    }

    fn map(&mut self) -> Result<Datum, HistoryError> {
        self.next();
        let mut pairs = Vec::new();
        while let Some(c) = self.peek()? {
            if c == '}' {
                self.next();
                pairs.cold_sort();
                return Ok(Datum::Map(pairs.into()));
            }
            let key = self.value()?;
            // JSON has a colon after each key, which is always in quotes.
            self.peek()?;
            if self.rest.starts_with(':') && matches!(key, Datum::Text(_)) {
                self.next();
            }
            match self.peek()? {
                None => return self.truncated("a value"),
                Some('}') => return self.error(format!("{key} has no value")),
                Some(_) => pairs.push((key, self.value()?)),
            }
        }
        self.truncated("`}`")
    }

    fn text(&mut self) -> Result<Datum, HistoryError> {
        self.next();
        let mut text = String::new();
        loop {
            match self.next() {
                None => return self.truncated("`\"`"),
                Some('"') => return Ok(Datum::Text(text.into())),
                Some('\\') => match self.next() {
                    Some('n') => text.push('\n'),
                    Some('t') => text.push('\t'),
                    Some('r') => text.push('\r'),
                    Some('b') => text.push('\u{8}'),
                    Some('f') => text.push('\u{c}'),
                    Some('u') => text.push(self.unicode()?),
                    Some(c @ ('"' | '\\' | '/')) => text.push(c),
                    Some(c) => return self.error(format!("unknown escape `\\{c}`")),
                    None => return self.truncated("`\"`"),
                },
                Some(c) => text.push(c),
            }
        }
    }

    fn unicode(&mut self) -> Result<char, HistoryError> {
        let first = self.four_digits()?;
        let code = match first {
            0xd800..=0xdbff if self.rest.starts_with("\\u") => {
                self.rest = &self.rest[2..];
                0x10000 + ((first - 0xd800) << 10) + (self.four_digits()?.wrapping_sub(0xdc00) & 0x3ff)
            }
            _ => first,
        };
        Ok(char::from_u32(code).unwrap_or('\u{fffd}'))
    }

    fn four_digits(&mut self) -> Result<u32, HistoryError> {
        let digits = self.rest.get(..4).and_then(|digits| u32::from_str_radix(digits, 16).ok());
        let Some(code) = digits else { return self.error("expected four hexadecimal digits after `\\u`") };
        self.rest = &self.rest[4..];
        Ok(code)
    }

    /// Parses `#{...}` as a sorted list, `#"pattern"` as a string, `##Inf` as a name, and `#tag value` as the value.
    fn tagged(&mut self) -> Result<Datum, HistoryError> {
        let start = self.rest;
        self.next();
        match self.rest.chars().next() {
            Some('{') => self.list('}'),
            Some('"') => self.pattern(),
            Some('#') => {
                self.word()?;
                Ok(Datum::Name(start[..start.len() - self.rest.len()].into()))
            }
            _ => {
                self.word()?;
                self.value()
            }
        }
    }

    /// Parses a regular expression, whose escapes are its own.
    fn pattern(&mut self) -> Result<Datum, HistoryError> {
        self.next();
        let start = self.rest;
        loop {
            match self.next() {
                None => return self.truncated("`\"`"),
                Some('"') => return Ok(Datum::Text(start[..start.len() - self.rest.len() - 1].into())),
                Some('\\') => drop(self.next()),
                Some(_) => {}
            }
        }
    }

    /// Parses a character, such as `\a`, `\(` or `\newline`, as a string.
    fn character(&mut self) -> Result<Datum, HistoryError> {
        self.next();
        let start = self.rest;
        if self.next().is_none() {
            return self.truncated("a character");
        }
        let end = self.rest.find(ends_word).unwrap_or(self.rest.len());
        self.rest = &self.rest[end..];
        let name = &start[..start.len() - self.rest.len()];
        let code = name.strip_prefix('u').and_then(|digits| u32::from_str_radix(digits, 16).ok());
        Ok(match name {
            "newline" => "\n".into(),
            "return" => "\r".into(),
            "space" => " ".into(),
            "tab" => "\t".into(),
            _ => code.and_then(char::from_u32).map_or_else(|| name.into(), |c| c.to_string().as_str().into()),
        })
    }

    /// Parses a name, a number, or `nil` and its like.
    fn word(&mut self) -> Result<Datum, HistoryError> {
        let end = self.rest.find(ends_word).unwrap_or(self.rest.len());
        let word = &self.rest[..end];
        if word.is_empty() {
            return match self.rest.chars().next() {
                Some(c) => self.error(format!("unexpected `{c}`: expected a value")),
                None => self.truncated("a value"),
            };
        }
        if word.starts_with('\'') {
            return self.error("unexpected `'`: expected a value, with text in double quotes");
        }
        self.rest = &self.rest[end..];
        match word.strip_prefix(':') {
            Some("") => self.error("unexpected `:`: expected a value"),
            Some(name) => Ok(Datum::named(name)),
            None => Ok(constant(word, self.is_json).unwrap_or_else(|| Datum::Name(word.into()))),
        }
    }
}

/// Returns whether a character ends a name or a number in EDN.
fn ends_word(c: char) -> bool {
    c.is_whitespace() || ",[](){}\";".contains(c)
}

/// Parses a number, or `nil` and its like. Fractions are names in one notation: 1.50 is 1.5.
fn constant(word: &str, is_json: bool) -> Option<Datum> {
    match word {
        "nil" | "null" => return Some(Datum::Nil),
        "true" => return Some(Datum::Bool(true)),
        "false" => return Some(Datum::Bool(false)),
        _ if !is_number(word) => return None,
        _ => {}
    }
    if let Ok(number) = word.strip_suffix('N').unwrap_or(word).parse() {
        return Some(Datum::Int(number));
    }
    let number = word.parse::<f64>().ok().filter(|number| number.is_finite())?;
    if is_json && number.fract() == 0.0 && number.abs() < 2_f64.powi(53) {
        return Some(Datum::Int(number as i128));
    }
    Some(Datum::Name(format!("{number:?}").into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_read_as_edn_and_as_json() {
        for (text, expected) in [
            ("(1 [2N] #{4 3}) ; a remark", "[1 [2] [3 4]]"),
            ("#inst \"2026\"", "\"2026\""),
            ("#_ skipped [#_ 1 2 #_ 3]", "[2]"),
            ("#_ #_ 1 2 [3]", "[3]"),
            ("{:a 1 #_ :b}", "{:a 1}"),
            (r"[\( \a \newline \u0041]", r#"["(" "a" "\n" "A"]"#),
            ("[##Inf ##-Inf ##NaN]", "[##Inf ##-Inf ##NaN]"),
            (r#"#"a\.\"b""#, r#""a\\.\\\"b""#),
            ("#jepsen.history.Op{:f :read}", "{:f :read}"),
            ("^{:line 1} [a/b 1/2]", "[:a/b 1/2]"),
            ("[1.0 1.50 1e3 1.5M 2N]", "[1.0 1.5 1000.0 1.5M 2]"),
            ("[{\"a\": [1.0, 1.50, 1e3, -0.0]}]", "[{\"a\" [1 1.5 1000 0]}]"),
            ("[nil true false]", "[nil true false]"),
            ("{\"a\": null, \"b\": true}", "{\"a\" nil, \"b\" true}"),
            (
                r#""\u00e9 \ud83d\ude00 \udbff\udfff \ud83d x \" \\ \/ \n\t\r\b\f""#,
                "\"é 😀 \u{10ffff} \u{fffd} x \\\" \\\\ / \\n\\t\\r\\u0008\\u000c\"",
            ),
            ("\"\u{1f} \u{7f}\"", "\"\\u001f \u{7f}\""),
            ("[:5 :nil ::a :#a :a]", "[\"5\" \"nil\" \":a\" \"#a\" :a]"),
        ] {
            assert_eq!(Datum::parse(text).map(|datum| datum.to_string()).as_deref(), Ok(expected));
        }
        for (text, expected) in [
            (":", "unexpected `:`: expected a value"),
            ("]", "unexpected `]`: expected a value"),
            ("{'a': 1}", "unexpected `'`: expected a value, with text in double quotes"),
            ("1 2", "unexpected `2` after the value"),
            ("{1}", "1 has no value"),
            (r#""\x""#, "unknown escape `\\x`"),
            (r#""\u12""#, "expected four hexadecimal digits after `\\u`"),
        ] {
            assert_eq!(Datum::parse(text), Err(expected.to_string()));
        }
    }

    #[test]
    fn values_can_be_nested_a_hundred_deep() {
        let nested = |depth| ["[".repeat(depth), "]".repeat(depth)].concat();
        assert!(Datum::parse(&nested(DEPTH)).is_ok() && Datum::parse(&nested(DEPTH + 1)).is_err());
    }
}

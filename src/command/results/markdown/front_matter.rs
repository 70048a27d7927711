//! The block of YAML or TOML with which texts for Pandoc, Jekyll and Hugo begin.

/// The keys that a page uses. The others are for other tools.
#[derive(Default)]
pub(super) struct FrontMatter {
    pub(super) title: Option<String>,
    pub(super) language: Option<String>,
}

impl FrontMatter {
    /// Returns the front matter, and the text with empty lines in its place, so that line numbers stay.
    ///
    /// The Markdown parser can find such blocks, too, but would also drop text between two rules further down.
    pub(super) fn split(text: &str) -> (FrontMatter, String) {
        let mut lines: Vec<&str> = text.split('\n').collect();
        let fence = lines[0].trim_end();
        let end = (1..lines.len()).find(|line| [fence, "..."].contains(&lines[*line].trim_end()));
        let Some(end) = end.filter(|end| ["---", "+++"].contains(&fence) && has_keys(&lines[1..*end])) else {
            return (FrontMatter::default(), text.to_string());
        };

        let value = |key: &str| lines[..end].iter().find_map(|line| value_of(key, line));
        let front = FrontMatter { title: value("title"), language: value("lang") };
        lines[..=end].fill("");
        (front, lines.join("\n"))
    }
}

/// Tells front matter from prose between two rules.
fn has_keys(lines: &[&str]) -> bool {
    let first = lines.iter().find(|line| !line.starts_with(['#', '[']));
    lines.is_empty()
        || first
            .and_then(|line| line.split_once([':', '=']))
            .is_some_and(|(key, _)| !key.trim().contains(' '))
}

/// Returns the value of a line that sets `key`, unless it continues on other lines.
fn value_of(key: &str, line: &str) -> Option<String> {
    let value = line.strip_prefix(key)?.trim_start().strip_prefix([':', '='])?.trim();
    let unquoted = ['"', '\''].into_iter().find_map(|quote| value.strip_prefix(quote)?.strip_suffix(quote));
    (!value.is_empty() && !value.starts_with(['|', '>'])).then(|| unquoted.unwrap_or(value).to_string())
}

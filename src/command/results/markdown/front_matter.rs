//! The block of YAML or TOML with which texts for Pandoc, Jekyll and Hugo begin.

/// The keys that a page uses. The others are for other tools.
#[derive(Default)]
pub(super) struct FrontMatter {
    pub(super) title: Option<String>,
    pub(super) language: Option<String>,
    /// A line and its problem, if the author may have meant something else.
    pub(super) warning: Option<(usize, String)>,
}

impl FrontMatter {
    /// Returns the front matter, and the text with empty lines in its place, so that line numbers stay.
    ///
    /// The Markdown parser can find such blocks, too, but would also drop text between two rules further down.
    pub(super) fn split(text: &str) -> (FrontMatter, String) {
        let mut lines: Vec<&str> = text.split('\n').collect();
        let start = lines.iter().position(|line| !line.trim().is_empty()).unwrap_or_default();
        let fence = lines[start].trim_end();
        let key = first_key(&lines[start + 1..], fence).filter(|_| ["---", "+++"].contains(&fence));
        let Some(key) = key else { return (FrontMatter::default(), text.to_string()) };

        // A block that is not closed ends with its paragraph.
        let below = start + 1..lines.len();
        let closed = below.clone().find(|line| [fence, "..."].contains(&lines[*line].trim_end()));
        let paragraph = below.clone().skip(1).find(|line| lines[*line].trim().is_empty());
        let end = closed.or(paragraph).unwrap_or(lines.len() - 1);
        let may_be_prose = closed.is_none() || key.trim().contains(' ') || lines[start + 1].trim().is_empty();
        let warning = format!("the lines up to {} are read as front matter, and are not shown", end + 1);

        let value = |key: &str| lines[start..end].iter().find_map(|line| value_of(key, line));
        let front = FrontMatter {
            title: value("title"),
            language: value("lang"),
            warning: may_be_prose.then_some((start + 1, warning)),
        };
        lines[start..=end].fill("");
        (front, lines.join("\n"))
    }
}

/// Returns the first key after a fence, or `None` if prose follows. A block without lines has an empty key.
fn first_key<'t>(lines: &[&'t str], fence: &str) -> Option<&'t str> {
    let first = lines.iter().find(|line| !line.trim().is_empty() && !line.starts_with(['#', '[']))?;
    let is_empty = lines[0].trim_end() == fence;
    is_empty.then_some("").or(first.split_once([':', '=']).map(|(key, _)| key))
}

/// Returns the value of a line that sets `key`, unless it continues on other lines.
fn value_of(key: &str, line: &str) -> Option<String> {
    let value = line.strip_prefix(key)?.trim_start().strip_prefix([':', '='])?.trim();
    let quoted =
        ['"', '\''].into_iter().find_map(|quote| Some(value.strip_prefix(quote)?.rsplit_once(quote)?.0));
    let plain = value.split(" #").next()?.trim_end();
    (!value.is_empty() && !value.starts_with(['|', '>'])).then(|| quoted.unwrap_or(plain).to_string())
}

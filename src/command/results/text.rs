//! Lessons with their runs, and the manual, as HTML. `netsplit lab` and the site show the same.

use super::document::document;
use super::manual;
use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd, html};
use std::mem;

const HOME: &str =
    "<nav><a href=\"index.html\">netsplit</a> · <a href=\"guide-README.html\">manual</a></nav>\n";

/// The scenarios that lessons can link to.
pub struct Course<'a> {
    /// The list of all, as HTML. The front page ends with it.
    pub contents: &'a str,
    /// Returns the address of the page of a scenario, such as `power_failure` or `zoo/raft_forgets_vote`, if there is one.
    pub address: &'a dyn Fn(&str) -> Option<String>,
}

impl Course<'_> {
    /// Returns the page of the lesson `NAME.md`, and the figures and other files that it refers to. The page belongs at
    /// `NAME.html`, and that of `README.md` at `index.html`.
    pub fn page(&self, name: &str, markdown: &str) -> (String, Vec<String>) {
        let text = with_runs(markdown, self);
        let (mut body, used) = to_html(&text, "reports", &|code| address(code, self));
        if name == "README" {
            body += &format!("<h2>Runs to watch and to change</h2>\n{}", self.contents);
        }
        (document(title(markdown), &body), used)
    }
}

/// Returns the pages of the manual, which belong beside those of [`Course::page`]: the name of each file, and its HTML.
pub fn manual_pages() -> impl Iterator<Item = (String, String)> {
    let files = manual::PAGES.iter().map(|(name, _)| format!("guide-{name}.html"));
    files.filter_map(|file| manual_page(&file).map(|html| (file, html)))
}

/// Returns the page of the manual that has this file name.
pub(crate) fn manual_page(file: &str) -> Option<String> {
    let markdown = manual::page(file.strip_prefix("guide-")?.strip_suffix(".html")?)?;
    Some(document(title(markdown), &to_html(markdown, "docs", &|_| None).0))
}

fn title(markdown: &str) -> &str {
    markdown.lines().next().unwrap_or_default().trim_start_matches("# ")
}

/// Returns a page of `directory` as HTML, and the files of `reports` that it refers to. `address` turns commands into links.
fn to_html(
    markdown: &str,
    directory: &str,
    address: &dyn Fn(&str) -> Option<String>,
) -> (String, Vec<String>) {
    let (mut used, mut is_dead) = (Vec::new(), false);
    let events = Parser::new_ext(markdown, Options::ENABLE_TABLES).into_offset_iter().filter_map(
        |(mut event, source)| {
            match &mut event {
                Event::Start(Tag::Image { dest_url, .. }) => {
                    *dest_url = linked(dest_url, directory, &mut used).unwrap_or_default().into()
                }
                Event::Start(Tag::Link { dest_url, .. }) => {
                    let url = linked(dest_url, directory, &mut used);
                    is_dead = url.is_none();
                    *dest_url = url?.into();
                }
                Event::End(TagEnd::Link) if is_dead => return None,
                Event::Start(Tag::Heading { id, .. }) => *id = Some(anchor(&markdown[source]).into()),
                Event::Code(code) => {
                    if let Some(address) = address(code) {
                        let text = code.replace('&', "&amp;").replace('<', "&lt;");
                        return Some(Event::InlineHtml(
                            format!("<a href=\"{address}\"><code>{text}</code></a>").into(),
                        ));
                    }
                }
                _ => {}
            }
            Some(event)
        },
    );
    let mut body = HOME.to_string();
    html::push_html(&mut body, events);
    (body, used)
}

/// Returns the anchor that code hosts give to a heading.
fn anchor(heading: &str) -> String {
    let words = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
    words.replace(|c: char| !c.is_alphanumeric() && !"-_".contains(c), "")
}

/// Adds the run of a lesson to its text, below the paragraph that begins with "Watch".
fn with_runs(text: &str, course: &Course) -> String {
    let mut all = String::new();
    let mut run = String::new();
    for line in text.lines() {
        if line.starts_with("**Watch**") {
            let commands = line.split('`').skip(1).step_by(2);
            if let Some(address) = commands.filter_map(|code| address(code, course)).next() {
                run = format!(
                    "\n<figure class=\"run\"><iframe src=\"{address}\" loading=\"lazy\" title=\"The run\"></iframe>\n\
                     <figcaption><a href=\"{address}\">Open this run on a page of its own</a></figcaption></figure>\n"
                );
            }
        }
        if line.is_empty() {
            all += &mem::take(&mut run);
        }
        all += line;
        all.push('\n');
    }
    all + &run
}

/// Returns the address of the run of a command such as `netsplit run power_failure --set model=abd`.
fn address(command: &str, course: &Course) -> Option<String> {
    let words = words(command);
    let (["netsplit", "run" | "lab" | "sweep", scenario], more) = words
        .iter()
        .map(String::as_str)
        .collect::<Vec<_>>()
        .split_first_chunk()
        .map(|(a, b)| (*a, b.to_vec()))?
    else {
        return None;
    };
    let page = (course.address)(scenario)?;
    let settings =
        more.windows(2).filter(|pair| pair[0] == "--set").map(|pair| format!("set={}", escaped(pair[1])));
    let settings = settings.collect::<Vec<_>>().join("&amp;");
    Some(format!("{page}{}{settings}", if settings.is_empty() { "" } else { "#" }))
}

/// Splits a command into its words, which may be in single quotes.
fn words(command: &str) -> Vec<String> {
    let parts = command.split('\'').enumerate();
    let words = parts.flat_map(|(place, part)| match place % 2 {
        0 => part.split_whitespace().map(str::to_string).collect(),
        _ => vec![part.to_string()],
    });
    words.collect()
}

/// Escapes a value for the part of an address behind `#`.
fn escaped(value: &str) -> String {
    let escape = |byte: u8| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'.' | b'_' => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    value.bytes().map(escape).collect()
}

/// Returns where a link in `directory` leads on the site, or `None` for a file that only the repository has. Adds figures and tables
/// to `used`.
fn linked(url: &str, directory: &str, used: &mut Vec<String>) -> Option<String> {
    if url.contains("://") || url.starts_with('#') {
        return Some(url.to_string());
    }
    let (path, anchor) = url.split_at(url.find('#').unwrap_or(url.len()));
    let (directory, file) =
        path.strip_prefix("../").map_or(Some((directory, path)), |path| path.split_once('/'))?;
    match (directory, file.strip_suffix(".md").filter(|name| !name.contains('/'))) {
        ("docs", Some(name)) => Some(format!("guide-{name}.html{anchor}")),
        ("docs", None) => Some(format!("data:image/svg+xml,{}", escaped(manual::picture(file)?))),
        ("reports", Some("README")) => Some(format!("index.html{anchor}")),
        ("reports", Some(name)) => Some(format!("{name}.html{anchor}")),
        ("reports", None) => {
            used.push(file.to_string());
            Some(format!("{file}{anchor}"))
        }
        _ => None,
    }
}

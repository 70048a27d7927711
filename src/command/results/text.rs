//! The texts of lessons as HTML, with their runs to watch and to change. `netsplit lab` and the site show the same.

use super::document::document;
use pulldown_cmark::{CowStr, Event, Options, Parser, Tag, html};
use std::mem;

const HOME: &str = "<nav><a href=\"index.html\">netsplit</a></nav>\n";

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
        let title = markdown.lines().next().unwrap_or_default().trim_start_matches("# ");
        let text = with_runs(markdown, self);
        let mut used = Vec::new();
        let events = Parser::new_ext(&text, Options::ENABLE_TABLES).map(|event| match event {
            Event::Start(Tag::Image { link_type, dest_url, title, id }) => {
                used.push(dest_url.to_string());
                Event::Start(Tag::Image { link_type, dest_url, title, id })
            }
            Event::Start(Tag::Link { link_type, dest_url, title, id }) => {
                let dest_url = linked(dest_url, &mut used);
                Event::Start(Tag::Link { link_type, dest_url, title, id })
            }
            Event::Code(code) => match address(&code, self) {
                Some(address) => {
                    let text = code.replace('&', "&amp;").replace('<', "&lt;");
                    Event::InlineHtml(format!("<a href=\"{address}\"><code>{text}</code></a>").into())
                }
                None => Event::Code(code),
            },
            other => other,
        });
        let mut body = HOME.to_string();
        html::push_html(&mut body, events);
        if name == "README" {
            body += &format!("<h2>Runs to watch and to change</h2>\n{}", self.contents);
        }
        (document(title, &body), used)
    }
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
                     <figcaption><a href=\"{address}\">Open the run and its tasks on a page of their own</a></figcaption></figure>\n"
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

/// Returns where a link of a report leads on the site. Files that are no reports are added to `used`.
fn linked<'t>(url: CowStr<'t>, used: &mut Vec<String>) -> CowStr<'t> {
    const SOURCES: &str = "https://docs.rs/netsplit-models";
    if url.contains("://") || url.starts_with('#') {
        return url;
    }
    if let Some(page) = url.strip_prefix("../docs/").and_then(|file| file.strip_suffix(".md")) {
        return format!("https://docs.rs/netsplit/latest/netsplit/guide/{page}/index.html").into();
    }
    if url.starts_with("../") {
        return SOURCES.into();
    }
    match url.strip_suffix(".md") {
        Some("README") => "index.html".into(),
        Some(report) if !report.contains('/') => format!("{report}.html").into(),
        _ => {
            used.push(url.to_string());
            url
        }
    }
}

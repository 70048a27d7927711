//! The built-in lessons and the manual as HTML.

use super::markdown::{Addresses, Call, Reference, playground, render};
use super::{manual, url};

const HOME: &str =
    "<nav><a href=\"index.html\">netsplit</a> · <a href=\"guide-README.html\">manual</a></nav>\n";

/// The scenarios that lessons can link to.
pub(crate) struct Course<'a> {
    /// The list of all, as HTML. The front page ends with it.
    pub(crate) contents: &'a str,
    /// Returns the address of the page of a scenario, such as `power_failure` or `zoo/raft_forgets_vote`, if there is one.
    pub(crate) address: &'a dyn Fn(&str) -> Option<String>,
}

impl Course<'_> {
    /// Returns the page of the lesson `NAME.md`. It belongs at `NAME.html`, and that of `README.md` at `index.html`.
    pub(crate) fn page(&self, name: &str, markdown: &str) -> String {
        let mut page = render(name, markdown, &mut Links::new("reports", self));
        page.body.insert_str(0, HOME);
        if name == "README" {
            page.body += &format!("<h2>Runs to watch and to change</h2>\n{}", self.contents);
        }
        page.document()
    }

    /// Like [`Course::page`], without links to other lessons and to the manual. Also returns the files that it uses.
    pub(crate) fn page_alone(&self, name: &str, markdown: &str) -> (String, Vec<String>) {
        let mut links = Links { is_alone: true, ..Links::new("reports", self) };
        (render(name, markdown, &mut links).document(), links.used)
    }
}

/// Returns the pages of the manual, which belong beside the lessons: the name of each file, and its HTML.
pub fn manual_pages() -> impl Iterator<Item = (String, String)> {
    manual_files().map(|(file, markdown)| (file, manual_page(markdown)))
}

/// Returns the file name and the Markdown of each page of the manual.
pub(crate) fn manual_files() -> impl Iterator<Item = (String, &'static str)> {
    manual::PAGES.iter().map(|(name, markdown)| (format!("guide-{name}.html"), *markdown))
}

pub(crate) fn manual_page(markdown: &str) -> String {
    let no_runs = Course { contents: "", address: &|_| None };
    let mut page = render("netsplit", markdown, &mut Links::new("docs", &no_runs));
    page.body.insert_str(0, HOME);
    page.document()
}

/// The links of a page in a directory of the repository.
struct Links<'a> {
    directory: &'a str,
    course: &'a Course<'a>,
    is_alone: bool,
    /// The figures and tables of `reports` that the page refers to.
    used: Vec<String>,
}

impl<'a> Links<'a> {
    fn new(directory: &'a str, course: &'a Course<'a>) -> Self {
        Links { directory, course, is_alone: false, used: Vec::new() }
    }
}

impl Addresses for Links<'_> {
    /// Returns `None` for a file that only the repository has.
    fn of_file(&mut self, url: &str, _: Reference) -> Option<String> {
        let (path, anchor) = url::split(url);
        let (directory, file) =
            path.strip_prefix("../").map_or(Some((self.directory, path)), |path| path.split_once('/'))?;
        match (directory, file.strip_suffix(".md").filter(|name| !name.contains('/'))) {
            _ if file == playground::PAGE => Some(url.to_string()),
            (_, Some(_)) if self.is_alone => None,
            ("docs", Some(name)) => Some(format!("guide-{name}.html{anchor}")),
            ("docs", None) => Some(format!("data:image/svg+xml,{}", url::encoded(manual::picture(file)?))),
            ("reports", Some("README")) => Some(format!("index.html{anchor}")),
            ("reports", Some(name)) => Some(format!("{name}.html{anchor}")),
            ("reports", None) => {
                self.used.push(file.to_string());
                Some(format!("{file}{anchor}"))
            }
            _ => None,
        }
    }

    /// All commands with a scenario share its page, which applies their settings as a reader's change.
    fn of_run(&mut self, code: &str, _: Reference) -> Option<String> {
        let call = Call::parse(code).ok()??;
        let page = (self.course.address)(&call.scenario)?;
        let settings = Vec::from_iter(call.settings.iter().map(|it| format!("set={}", url::encoded(it))));
        Some(if settings.is_empty() { page } else { format!("{page}#{}", settings.join("&")) })
    }
}

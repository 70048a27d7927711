//! The built-in lessons and the manual as HTML.

use super::markdown::{Addresses, Call, Reference, playground, render};
use super::{manual, url};

const HOME: &str =
    "<nav><a href=\"index.html\">netsplit</a> · <a href=\"guide-README.html\">manual</a></nav>\n";

/// Returns the address of a scenario such as `power_failure` or `zoo/raft_forgets_vote`, if it has a page.
type Address<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Returns the page of the lesson `NAME.md`. That of `README.md` ends with `contents`, which is HTML.
pub(crate) fn lesson_page(name: &str, markdown: &str, address: Address<'_>, contents: &str) -> String {
    let mut page = render(name, markdown, &mut Links::new("reports", address));
    page.body.insert_str(0, HOME);
    if name == "README" {
        page.body += &format!("<h2>Runs to watch and to change</h2>\n{contents}");
    }
    page.document()
}

/// Like [`lesson_page`], without links to other pages. Also returns the files that it uses.
pub(crate) fn single_lesson_page(name: &str, markdown: &str, address: Address<'_>) -> (String, Vec<String>) {
    let mut links = Links { is_alone: true, ..Links::new("reports", address) };
    (render(name, markdown, &mut links).document(), links.used)
}

pub(crate) fn manual_page(markdown: &str) -> String {
    let mut page = render("netsplit", markdown, &mut Links::new("docs", &|_| None));
    page.body.insert_str(0, HOME);
    page.document()
}

/// The links of a page in a directory of the repository.
struct Links<'a> {
    directory: &'a str,
    address: Address<'a>,
    is_alone: bool,
    /// The figures and tables of `reports` that the page refers to.
    used: Vec<String>,
}

impl<'a> Links<'a> {
    fn new(directory: &'a str, address: Address<'a>) -> Self {
        Links { directory, address, is_alone: false, used: Vec::new() }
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
        let page = (self.address)(&call.scenario)?;
        let settings = Vec::from_iter(call.settings.iter().map(|it| format!("set={}", url::encoded(it))));
        Some(if settings.is_empty() { page } else { format!("{page}#{}", settings.join("&")) })
    }
}

//! The pages of `docs/`, which the command contains.

use super::lessons::Lesson;
use netsplit_scenario::Models;

/// The name and the Markdown of each page. `README` lists the others.
pub(crate) const PAGES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/manual.rs"));

/// Returns the Markdown of the page or the lesson that a user has named.
pub(crate) fn topic(models: &Models, typed: &str) -> Option<&'static str> {
    let name = typed.trim_end_matches(".md");
    let page = PAGES.iter().find(|(known, _)| known.eq_ignore_ascii_case(&name.replace('_', "-")));
    page.map(|(_, text)| *text).or_else(|| Some(Lesson::find(models, name)?.text))
}

/// Returns the SVG of the picture at a path such as `figures/loss.svg`.
pub(crate) fn picture(path: &str) -> Option<&'static str> {
    const PICTURES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/pictures.rs"));
    PICTURES.iter().find(|(name, _)| path == format!("figures/{name}.svg")).map(|(_, svg)| *svg)
}

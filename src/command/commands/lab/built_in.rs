//! The sites of the built-in lessons, and of a single scenario.

use super::site::{File, INDEX, Item, Lab, Run, Site};
use crate::commands::exercises::{Listed, contents};
use crate::commands::list::scenario_files;
use crate::results::document::document;
use crate::results::lessons::Lesson;
use crate::results::text::{Course, manual_files};
use anyhow::Result;
use netsplit_scenario::internal::file::shipped;
use netsplit_scenario::internal::models::Registry;
use std::cell::RefCell;
use std::path::{Path, PathBuf};

/// Returns the site with all lessons, scenarios and exercises, and the manual.
pub(super) fn all(lab: &Lab<'_>) -> Site {
    let files = scenarios();
    let contents = list(lab, &files);
    let mut site = with_scenarios(lab, &files, &contents);

    let address = |scenario: &str| Some(lab.address_of(&run_of(lab, &files, scenario)?.0, INDEX));
    let course = Course { contents: &contents, address: &address };
    for (file, text) in lab.models.lessons() {
        match file.strip_suffix(".md").filter(|name| !name.contains('/')) {
            Some("README") => site.add_text(INDEX, course.page("README", &lab.linked(text)).0),
            Some(name) => site.add_text(&format!("{name}.html"), course.page(name, &lab.linked(text)).0),
            None => site.add_text(file, *text),
        }
    }
    site
}

/// Returns the site of a lesson. An export has no other lessons: through their links, it would have all.
pub(super) fn lesson(lab: &Lab<'_>, lesson: &Lesson) -> Site {
    if !lab.is_static {
        return Site { front: format!("{}.html", lesson.file), ..all(lab) };
    }

    let (files, site) = (scenarios(), RefCell::new(Site::default()));
    let address = |scenario: &str| {
        let (name, run) = run_of(lab, &files, scenario)?;
        site.borrow_mut().items.insert(lab.path_of(&name), Item::Run(run));
        Some(lab.address_of(&name, INDEX))
    };
    let (page, used) =
        Course { contents: "", address: &address }.page_alone(lesson.file, &lab.linked(lesson.text));

    let mut site = site.into_inner();
    site.add_text(INDEX, page);
    for (file, text) in lab.models.lessons().iter().filter(|(file, _)| used.iter().any(|it| it == file)) {
        site.add_text(file, *text);
    }
    site
}

/// Returns the site of one scenario. An export has only its page.
pub(super) fn scenario(lab: &Lab<'_>, name: &Path) -> Result<Site> {
    let run = Run::Named(name.to_path_buf());
    lab.check(&run)?;
    if lab.is_static {
        return Ok(Site { items: [(INDEX.to_string(), Item::Run(run))].into(), ..Site::default() });
    }

    let files = [name.to_path_buf()];
    Ok(Site { front: lab.path_of(&stem(name)), ..with_scenarios(lab, &files, &list(lab, &files)) })
}

fn scenarios() -> Vec<PathBuf> {
    scenario_files(Path::new(shipped::DIRECTORY)).unwrap_or_default()
}

/// Returns a site with these scenarios, the exercises and the manual. Its front page has `contents`.
fn with_scenarios(lab: &Lab<'_>, files: &[PathBuf], contents: &str) -> Site {
    let mut site = Site::default();
    let runs = (1..=lab.models.zoo().len()).map(exercise).chain(files.iter().map(|file| named(file)));
    site.items.extend(runs.map(|(name, run)| (lab.path_of(&name), Item::Run(run))));
    site.items.extend(
        manual_files().map(|(path, markdown)| (path, Item::File(File::Manual(lab.linked(markdown))))),
    );

    let head = "<h1>netsplit lab</h1>\n<p>Open a scenario to watch its run and to change it, or read the \
                <a href=\"guide-README.html\">manual</a>.</p>\n<h2>Scenarios</h2>\n";
    site.add_text(INDEX, document("netsplit lab", &format!("{head}{contents}")));
    site
}

/// Returns the run that a lesson means by `power_failure` or `zoo/raft_forgets_vote`, with its name on the site.
fn run_of(lab: &Lab<'_>, files: &[PathBuf], scenario: &str) -> Option<(String, Run)> {
    match scenario.strip_prefix("zoo/") {
        Some(name) => Some(exercise(1 + lab.models.zoo().iter().position(|bug| bug.name == name)?)),
        None => Some(named(files.iter().find(|file| stem(file) == scenario)?)),
    }
}

fn exercise(number: usize) -> (String, Run) {
    (format!("bug-{number}"), Run::Exercise(number))
}

fn named(file: &Path) -> (String, Run) {
    (stem(file), Run::Named(file.to_path_buf()))
}

/// Returns a list with a link to each scenario, as HTML.
fn list(lab: &Lab<'_>, files: &[PathBuf]) -> String {
    let listed = files.iter().map(|file| {
        let (name, run) = named(file);
        // Opening the scenario shows what is wrong with it.
        let scenario = lab.scenario(&run, &[]).ok();
        let title = scenario.as_ref().map_or(name.clone(), |it| it.title().to_string());
        let model = scenario.as_ref().map(|it| it.content.model.get_ref().clone()).unwrap_or_default();
        Listed { name, model, title, tasks: scenario.map_or(0, |it| it.content.tasks.len()) }
    });
    contents(lab.models, &Vec::from_iter(listed), &|name| lab.address_of(name, INDEX))
}

fn stem(file: &Path) -> String {
    file.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}

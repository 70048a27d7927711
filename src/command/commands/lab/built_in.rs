//! The sites of the built-in lessons, and of a single scenario.

use super::site::{File, INDEX, Item, Lab, Run, Site};
use crate::commands::list::scenario_files;
use crate::results::document::{document, escaped};
use crate::results::lessons::Lesson;
use crate::results::manual;
use crate::results::text::{lesson_page, single_lesson_page};
use anyhow::Result;
use netsplit_scenario::internal::file::{Scenario, shipped};
use netsplit_scenario::internal::models::Registry;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Returns the site with all lessons, scenarios and exercises, and the manual.
pub(super) fn all(lab: &Lab<'_>) -> Site {
    let files = scenarios();
    let contents = list(lab, &files);
    let mut site = with_scenarios(lab, &files, &contents);

    let address = |scenario: &str| Some(lab.address_of(&run_of(lab, &files, scenario)?.0, INDEX));
    for (file, text) in lab.models.lessons() {
        let Some(name) = file.strip_suffix(".md").filter(|name| !name.contains('/')) else {
            site.add_text(file, *text);
            continue;
        };
        let path = if name == "README" { INDEX } else { &format!("{name}.html") };
        site.add_text(path, lesson_page(name, &lab.linked(text), &address, &contents));
    }
    site
}

/// Returns the site of a lesson. An export has no other lessons: through their links, it would have all.
pub(super) fn lesson(lab: &Lab<'_>, lesson: &Lesson) -> Site {
    if !lab.is_static {
        return Site { front: format!("{}.html", lesson.file), ..all(lab) };
    }

    let files = scenarios();
    let site = RefCell::new(Site::default());
    let address = |scenario: &str| {
        let (name, run) = run_of(lab, &files, scenario)?;
        site.borrow_mut().items.insert(lab.path_of(&name), Item::Run(run));
        Some(lab.address_of(&name, INDEX))
    };
    let (page, used) = single_lesson_page(lesson.file, &lab.linked(lesson.text), &address);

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
    for (name, markdown) in manual::PAGES {
        site.items.insert(format!("guide-{name}.html"), Item::File(File::Manual(lab.linked(markdown))));
    }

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

/// Returns the list of these scenarios by the topics of their models, and that of all exercises, as HTML.
fn list(lab: &Lab<'_>, files: &[PathBuf]) -> String {
    // "Others" comes last, and the rest in the order of their places.
    let mut topics: BTreeMap<(bool, usize, &str), String> = BTreeMap::new();
    let mut random = String::new();
    for file in files {
        let (name, run) = named(file);
        // Opening the scenario shows what is wrong with it.
        let scenario = lab.scenario(&run, &[]).ok();
        let item = list_item(lab, &name, scenario.as_ref());
        if name.ends_with("_nemesis") {
            random += &item;
            continue;
        }

        let topic = scenario.and_then(|it| lab.models.topic_of(it.content.model.get_ref()));
        let (place, topic) = topic.unwrap_or((0, "Others"));
        *topics.entry((topic == "Others", place, topic)).or_default() += &item;
    }

    let mut html = String::new();
    for ((.., topic), items) in topics {
        html += &format!("<h3>{topic}</h3>\n<ul>\n{items}</ul>\n");
    }
    if !random.is_empty() {
        html += &format!("<details><summary>Under random faults</summary>\n<ul>\n{random}</ul></details>\n");
    }
    if !lab.models.zoo().is_empty() {
        html += "<h2>Find the broken rule</h2>\n<p>Each of these protocols has one injected bug. Its page shows \
                 the smallest run in which that matters.</p>\n<p>";
        for number in 1..=lab.models.zoo().len() {
            let address = lab.address_of(&exercise(number).0, INDEX);
            html += &format!("<a href=\"{address}\">Bug&nbsp;{number}</a> \n");
        }
        html += "</p>\n";
    }
    html + &include_str!("handed_in.html").replace("{address}", &lab.address_of("NAME", INDEX))
}

fn list_item(lab: &Lab<'_>, name: &str, scenario: Option<&Scenario>) -> String {
    let title = escaped(scenario.map_or(name, Scenario::title));
    let tasks = match scenario.map_or(0, |it| it.content.tasks.len()) {
        0 => String::new(),
        1 => ", 1 task".to_string(),
        tasks => format!(", {tasks} tasks"),
    };
    format!("<li><a href=\"{}\">{title}</a> <code>{name}</code>{tasks}\n", lab.address_of(name, INDEX))
}

fn stem(file: &Path) -> String {
    file.file_stem().unwrap_or_default().to_string_lossy().into_owned()
}

//! Finds lessons by name and by scenario.

use netsplit_scenario::Models;
use netsplit_scenario::internal::did_you_mean::is_same;
use netsplit_scenario::internal::models::Registry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};

/// A page of `reports/`.
pub(crate) struct Lesson {
    /// The name of its file, without the extension.
    pub(crate) file: &'static str,
    pub(crate) text: &'static str,
}

impl Lesson {
    pub(crate) fn all(models: &Models) -> impl Iterator<Item = Lesson> {
        let lessons = models
            .lessons()
            .iter()
            .filter_map(|(file, text)| Some(Lesson { file: file.strip_suffix(".md")?, text }));
        lessons.filter(|lesson| lesson.file != "README")
    }

    /// Finds a lesson by the name of its file or its subject.
    pub(crate) fn find(models: &Models, name: &str) -> Option<Lesson> {
        Lesson::all(models).find(|lesson| is_same(lesson.file, name) || is_same(lesson.name(), name))
    }

    /// Returns the subject that this lesson introduces, if it has a line such as `<!-- subject: cap -->`.
    pub(crate) fn subject(&self) -> Option<&'static str> {
        self.marked("<!-- subject: ")
    }

    /// Only the introduction to a subject is called a lesson.
    pub(crate) fn kind(&self) -> &'static str {
        if self.subject().is_some() { "lesson" } else { "case study" }
    }

    fn marked(&self, start: &str) -> Option<&'static str> {
        self.text.lines().find_map(|line| line.strip_prefix(start)?.strip_suffix(" -->"))
    }

    pub(crate) fn name(&self) -> &'static str {
        self.subject().unwrap_or(self.file)
    }

    pub(crate) fn title(&self) -> &'static str {
        self.text.lines().next().unwrap_or_default().trim_start_matches("# ")
    }

    /// Returns the scenario of its line `<!-- scenario: NAME -->`, or else the last one that it asks to watch.
    pub(crate) fn main_scenario(&self) -> Option<&'static str> {
        let mut watched = self.text.lines().rev().filter(|line| line.starts_with("**Watch**"));
        let scenario = |line: &'static str| {
            let (_, rest) = line.split_once("`netsplit lab ").or(line.split_once("`netsplit run "))?;
            rest.split([' ', '`']).next()
        };
        self.marked("<!-- scenario: ").or_else(|| watched.find_map(scenario))
    }

    /// Returns whether it shows a run of a scenario, or figures.
    pub(crate) fn uses(&self, scenario: &str) -> bool {
        // `netsplit list` asks each lesson about each scenario.
        static WORDS: Mutex<BTreeMap<&str, BTreeSet<&str>>> = Mutex::new(BTreeMap::new());
        let mut words = WORDS.lock().unwrap_or_else(PoisonError::into_inner);
        words.entry(self.file).or_insert_with(|| self.words_of_commands()).contains(scenario)
    }

    fn words_of_commands(&self) -> BTreeSet<&'static str> {
        let starts = ["    ", "**Watch**", "`netsplit lab "];
        let commands = self.text.lines().filter(|line| starts.iter().any(|start| line.starts_with(start)));
        commands.flat_map(|line| line.split([' ', '`'])).collect()
    }
}

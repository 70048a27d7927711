//! Finds lessons by name and by scenario.

use netsplit_scenario::Models;

/// A page of `reports/`.
pub(crate) struct Lesson {
    /// The name of its file, without the extension.
    pub(crate) file: &'static str,
    text: &'static str,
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
        self.text.lines().find_map(|line| line.strip_prefix("<!-- subject: ")?.strip_suffix(" -->"))
    }

    pub(crate) fn name(&self) -> &'static str {
        self.subject().unwrap_or(self.file)
    }

    pub(crate) fn title(&self) -> &'static str {
        self.text.lines().next().unwrap_or_default().trim_start_matches("# ")
    }

    /// Returns whether it shows a run of a scenario, or figures.
    pub(crate) fn uses(&self, scenario: &str) -> bool {
        let commands =
            self.text.lines().filter(|line| line.starts_with("    ") || line.starts_with("**Watch**"));
        commands.flat_map(|line| line.split([' ', '`'])).any(|word| word == scenario)
    }
}

/// Compares names without regard to case, and to hyphens against underscores.
pub(crate) fn is_same(one: &str, other: &str) -> bool {
    one.replace('-', "_").eq_ignore_ascii_case(&other.replace('-', "_"))
}

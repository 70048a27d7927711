//! Maps positions to the line of the file or the flag that an error names.
//!
//! The text of each setting gets the positions after those of the file and of earlier settings.

use std::ops::Range;

#[derive(Clone)]
pub(super) struct Places {
    lines: Vec<Line>,
    /// The first unused position.
    end: usize,
}

#[derive(Clone)]
struct Line {
    start: usize,
    /// The place of the last setting that has written or changed it.
    setting: Option<String>,
    /// Facts that an error in the line mentions, such as the values of its formulas.
    remarks: Vec<String>,
}

impl Places {
    pub(super) fn of_file(text: &str) -> Places {
        let mut places = Places { lines: Vec::new(), end: 0 };
        places.add(text, None);
        places
    }

    /// Reserves positions for a text, and returns the first one.
    pub(super) fn add(&mut self, text: &str, setting: Option<&str>) -> usize {
        let start = self.end;
        for line in text.split('\n') {
            self.lines.push(Line {
                start: self.end,
                setting: setting.map(String::from),
                remarks: Vec::new(),
            });
            self.end += line.len() + 1;
        }
        start
    }

    /// Makes a setting the origin of all lines of `span`.
    pub(super) fn attribute(&mut self, span: &Range<usize>, setting: &str) {
        let lines = self.index(span.start)..=self.index(span.end);
        for line in &mut self.lines[lines] {
            line.setting = Some(setting.to_string());
        }
    }

    pub(super) fn annotate(&mut self, at: usize, remark: String) {
        let index = self.index(at);
        self.lines[index].remarks.insert(0, remark);
    }

    pub(super) fn setting(&self, at: usize) -> Option<&str> {
        self.lines[self.index(at)].setting.as_deref()
    }

    pub(super) fn place(&self, file: &str, at: usize) -> String {
        let index = self.index(at);
        let Line { setting, remarks, .. } = &self.lines[index];
        let place = setting.clone().unwrap_or_else(|| format!("{file}:{}", index + 1));
        if remarks.is_empty() { place } else { format!("{place}, where {}", remarks.join(" and ")) }
    }

    fn index(&self, at: usize) -> usize {
        self.lines.partition_point(|line| line.start <= at) - 1
    }
}

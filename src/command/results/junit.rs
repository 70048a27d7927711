//! Reports in the XML format of JUnit, which CI services show as a list of tests.

use super::document;
use crate::system::output::{Directory, PartialFile};
use crate::system::terminal::printable;
use anyhow::{Result, ensure};
use std::fs::File;
use std::io::{Read, Write};
use std::path::Path;

const DECLARATION: &str = r#"<?xml version="1.0" encoding="UTF-8"?>"#;

/// A row of a sweep, or a submission.
pub(crate) struct Suite {
    pub(crate) name: String,
    /// With their names.
    pub(crate) cases: Vec<(String, Outcome)>,
    /// Remarks on all cases.
    pub(crate) output: String,
}

/// The result of a case. The first line of a text is its summary.
pub(crate) enum Outcome {
    Passed,
    Failure(String),
    /// There is no verdict, and the command fails for that reason.
    Error(String),
    Skipped(String),
}

/// Checks before the runs that the report can be written, and replaces nothing but XML.
pub(crate) fn check(path: &Path) -> Result<()> {
    let mut start = Vec::new();
    if path.is_file() {
        let _ = File::open(path).and_then(|file| file.take(5).read_to_end(&mut start));
    }
    ensure!(
        DECLARATION.as_bytes().starts_with(&start),
        "--junit {}: the file exists and is not XML; choose another name",
        path.display()
    );
    create(path).map(drop)
}

pub(crate) fn write(path: &Path, suites: &[Suite]) -> Result<()> {
    let mut created = create(path)?;
    let file = &mut created.0;
    let written = file.writer.write_all(xml(suites).as_bytes());
    file.check(written)?;
    file.finish()
}

/// Creates the file and its directory. Both disappear unless the file is finished.
fn create(path: &Path) -> Result<(PartialFile, Directory)> {
    let directory = Directory::for_failures(path.parent().unwrap_or(path))?;
    Ok((PartialFile::create(path)?, directory))
}

impl Outcome {
    /// Returns the name and the text of its element.
    fn element(&self) -> Option<(&'static str, &str)> {
        match self {
            Outcome::Passed => None,
            Outcome::Failure(text) => Some(("failure", text)),
            Outcome::Error(text) => Some(("error", text)),
            Outcome::Skipped(text) => Some(("skipped", text)),
        }
    }
}

fn xml(suites: &[Suite]) -> String {
    let mut lines =
        vec![DECLARATION.to_string(), format!(r#"<testsuites name="netsplit" {}>"#, counts(suites))];
    for suite in suites {
        let class = attribute(&suite.name);
        lines.push(format!("  <testsuite name={class} {}>", counts(std::slice::from_ref(suite))));
        for (name, outcome) in &suite.cases {
            let case = format!("    <testcase classname={class} name={}", attribute(name));
            lines.push(match outcome.element() {
                None => format!("{case}/>"),
                Some((tag, text)) => {
                    let message = attribute(text.lines().next().unwrap_or_default());
                    format!(
                        "{case}>\n      <{tag} message={message}>{}</{tag}>\n    </testcase>",
                        escaped(text)
                    )
                }
            });
        }
        if !suite.output.is_empty() {
            lines.push(format!("    <system-out>{}</system-out>", escaped(&suite.output)));
        }
        lines.push("  </testsuite>".to_string());
    }
    lines.join("\n") + "\n</testsuites>\n"
}

fn counts(suites: &[Suite]) -> String {
    let tags = suites.iter().flat_map(|suite| &suite.cases).map(|(_, outcome)| Some(outcome.element()?.0));
    let [failures, errors, skipped] =
        ["failure", "error", "skipped"].map(|wanted| tags.clone().filter(|tag| *tag == Some(wanted)).count());
    format!(r#"tests="{}" failures="{failures}" errors="{errors}" skipped="{skipped}""#, tags.count())
}

/// XML has no way to write most control characters, U+FFFE and U+FFFF. They become escapes, as on the terminal.
fn escaped(text: &str) -> String {
    document::escaped(&printable(text)).replace('\u{fffe}', r"\ufffe").replace('\u{ffff}', r"\uffff")
}

fn attribute(text: &str) -> String {
    format!("\"{}\"", escaped(text).replace('"', "&quot;").replace('\n', "&#10;").replace('\t', "&#9;"))
}

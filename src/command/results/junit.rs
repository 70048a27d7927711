//! Reports in the XML format of JUnit, which CI services show as a list of tests.

use crate::system::foreign;
use crate::system::output::{PartialFile, SharedDirectory};
use crate::system::terminal::printable;
use anyhow::Result;
use quick_xml::Writer;
use quick_xml::events::BytesText;
use quick_xml::writer::ElementWriter;
use std::io::{self, Write};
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

/// Checks before the runs that the report can be written, and replaces nothing but a report.
pub(crate) fn check(path: &Path) -> Result<()> {
    foreign::refuse("--junit", path, "a JUnit report", &[b"<testsuite"])?;
    create(path).map(drop)
}

pub(crate) fn write(path: &Path, suites: &[Suite]) -> Result<()> {
    create(path)?.0.finish_with(|writer| write_report(writer, suites))
}

/// Creates the file and its directory. Both disappear unless the file is finished.
fn create(path: &Path) -> Result<(PartialFile, SharedDirectory)> {
    let directory = SharedDirectory::open(path.parent().unwrap_or(path))?;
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

fn write_report(out: &mut impl Write, suites: &[Suite]) -> io::Result<()> {
    writeln!(out, "{DECLARATION}")?;
    let mut xml = Writer::new_with_indent(out, ' ', 2);
    group(&mut xml, "testsuites", "netsplit", suites)
        .write_inner_content(|xml| suites.iter().try_for_each(|suite| write_suite(xml, suite)))?;
    writeln!(xml.into_inner())
}

fn write_suite(xml: &mut Writer<impl Write>, suite: &Suite) -> io::Result<()> {
    group(xml, "testsuite", &suite.name, std::slice::from_ref(suite)).write_inner_content(|xml| {
        for (name, outcome) in &suite.cases {
            write_case(xml, &suite.name, name, outcome)?;
        }
        if !suite.output.is_empty() {
            xml.create_element("system-out").write_text_content(BytesText::new(&legal(&suite.output)))?;
        }
        Ok(())
    })?;
    Ok(())
}

fn write_case(xml: &mut Writer<impl Write>, class: &str, name: &str, outcome: &Outcome) -> io::Result<()> {
    // Jenkins takes all before the last dot for a package, so `loss=0.01` would be the class `01`. This character only looks like a dot.
    let class = legal(class).replace('.', "\u{2024}");
    let case = xml
        .create_element("testcase")
        .with_attribute(("classname", class.as_str()))
        .with_attribute(("name", legal(name).as_str()));
    let Some((tag, text)) = outcome.element() else { return case.write_empty().map(drop) };

    let text = legal(text);
    case.write_inner_content(|xml| {
        xml.create_element(tag)
            .with_attribute(("message", text.lines().next().unwrap_or_default()))
            .write_text_content(BytesText::new(&text))
            .map(drop)
    })?;
    Ok(())
}

/// Begins an element that counts the cases of these suites.
fn group<'x, W>(xml: &'x mut Writer<W>, tag: &'x str, name: &str, suites: &[Suite]) -> ElementWriter<'x, W> {
    let outcomes = suites.iter().flat_map(|suite| &suite.cases).map(|(_, outcome)| outcome);
    let mut element = xml
        .create_element(tag)
        .with_attribute(("name", legal(name).as_str()))
        .with_attribute(("tests", outcomes.clone().count().to_string().as_str()));

    for (attribute, counted) in [("failures", "failure"), ("errors", "error"), ("skipped", "skipped")] {
        let count = outcomes.clone().filter_map(Outcome::element).filter(|(tag, _)| *tag == counted).count();
        element = element.with_attribute((attribute, count.to_string().as_str()));
    }
    element
}

/// XML has no way to write most control characters, U+FFFE and U+FFFF. They become escapes, as on the terminal.
fn legal(text: &str) -> String {
    printable(text).replace('\u{fffe}', r"\ufffe").replace('\u{ffff}', r"\uffff")
}

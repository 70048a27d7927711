//! Grades as a table, and in the formats of other programs.

use crate::results::junit::{Outcome, Suite};
use netsplit::internal::figures::csv_cell;
use netsplit_course::class::Row;
use netsplit_course::test::{FailedCheck, Test};
use serde_json::{Value, json};

#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Format {
    Table,
    Json,
    Csv,
    Gradescope,
    GithubClassroom,
}

pub(super) fn max(tests: &[Test]) -> u32 {
    tests.iter().map(|test| test.grade.points).sum()
}

pub(super) fn table(tests: &[Test], rows: &[Row]) -> String {
    let title = |(number, test): (u32, &Test)| format!("{:>4}  {}", format!("#{number}"), test.title());
    let mut lines: Vec<String> = (1..).zip(tests).map(title).collect();
    let width = rows.iter().map(|row| row.name.chars().count()).fold("max".len(), usize::max);
    let line = |name: &str, cells: Vec<String>, sum: &dyn ToString| {
        let cells: String = cells.iter().map(|cell| format!("{cell:>5}")).collect();
        format!("{name:<width$}{cells}{:>8}", sum.to_string())
    };
    lines.push(String::new());
    lines.push(line("", (1..=tests.len()).map(|number| format!("#{number}")).collect(), &"points"));
    lines.push(line("max", tests.iter().map(|test| test.grade.points.to_string()).collect(), &max(tests)));
    for row in rows {
        let reason = row.reason().map(|reason| format!("  {reason}")).unwrap_or_default();
        lines.push(line(&row.name, row.points.iter().map(u32::to_string).collect(), &row.sum()) + &reason);
    }
    lines.join("\n")
}

pub(super) fn json(tests: &[Test], rows: &[Row]) -> Value {
    let test = |(test, points): (&Test, &u32)| json!({ "title": test.title(), "points": points, "of": test.grade.points });
    let row = |row: &Row| {
        let points: Vec<Value> = tests.iter().zip(&row.points).map(test).collect();
        let mut json = json!({ "name": row.name, "points": row.sum(), "of": max(tests), "tests": points });
        for (field, text) in [("error", row.error.clone()), ("reason", row.reason())] {
            text.into_iter().for_each(|text| json[field] = json!(text));
        }
        json
    };
    json!({ "hand_ins": rows.iter().map(row).collect::<Vec<_>>() })
}

pub(super) fn csv(tests: &[Test], rows: &[Row]) -> String {
    let titles: String = tests.iter().map(|test| csv_cell(test.title()) + ",").collect();
    let line = |row: &Row| {
        let points: String = row.points.iter().map(|points| format!("{points},")).collect();
        let (name, reason) = (csv_cell(&row.name), csv_cell(&row.reason().unwrap_or_default()));
        format!("\n{name},{points}{},{},{reason}", row.sum(), max(tests))
    };
    format!("name,{titles}points,of,reason{}", rows.iter().map(line).collect::<String>())
}

/// The result of a test, for the student.
pub(super) struct Feedback<'a> {
    test: &'a Test,
    points: u32,
    has_passed: bool,
    text: String,
}

/// Returns the result of each test, with so many hints. Without hints, it has nothing that the program has printed: that could be the
/// requests of a hidden test.
pub(super) fn feedback<'a>(tests: &'a [Test], row: &Row, hints: usize) -> Vec<Feedback<'a>> {
    let explain = |test: &Test, failure: &FailedCheck| match hints {
        0 if failure.is_basic() => format!("`{}` is violated", failure.check),
        0 => String::new(),
        _ => {
            let more = test.grade.hints.iter().take(hints - 1).map(|hint| format!("\nhint: {hint}"));
            format!("seed {}: {failure}{}", failure.seed, more.collect::<String>())
        }
    };
    let each = |(index, test): (usize, &'a Test)| {
        let text = row.error.clone().or_else(|| Some(explain(test, row.failures[index].as_ref()?)));
        Feedback {
            test,
            points: row.points[index],
            has_passed: text.is_none(),
            text: text.unwrap_or_default(),
        }
    };
    tests.iter().enumerate().map(each).collect()
}

/// Returns a case for each test. `replay` returns the command that runs one again.
pub(super) fn junit(row: &Row, results: &[Feedback<'_>], replay: impl Fn(&Test) -> String) -> Suite {
    let case = |Feedback { test, points, has_passed, text }: &Feedback<'_>| {
        let colon = if text.is_empty() { "" } else { ": " };
        let failure =
            format!("{points} of {} points{colon}{text}\nreplay  {}", test.grade.points, replay(test));
        (test.title().to_string(), if *has_passed { Outcome::Passed } else { Outcome::Failure(failure) })
    };
    let max: u32 = results.iter().map(|result| result.test.grade.points).sum();
    let output = format!("{} of {max} points", row.sum());
    Suite { name: row.name.clone(), cases: results.iter().map(case).collect(), output }
}

/// Returns the file `results.json` of an autograder.
pub(super) fn gradescope(results: &[Feedback<'_>]) -> Value {
    let test = |Feedback { test, points, text, .. }: &Feedback<'_>| json!({ "name": test.title(), "score": points, "max_score": test.grade.points, "output": text });
    let score: u32 = results.iter().map(|result| result.points).sum();
    json!({ "score": score, "tests": results.iter().map(test).collect::<Vec<_>>() })
}

/// Returns the input of the action `autograding-grading-reporter`, before Base64.
pub(super) fn github_classroom(results: &[Feedback<'_>]) -> Value {
    let status = |has_passed: bool| if has_passed { "pass" } else { "fail" };
    // The action prints `test_code`, but no `message` of a failed test. The line 0 is none.
    let test = |Feedback { test, points, has_passed, text }: &Feedback<'_>| json!({ "name": test.title(), "status": status(*has_passed), "score": points, "test_code": text, "line_no": 0 });
    json!({
        "version": 1,
        "status": status(results.iter().all(|result| result.has_passed)),
        "max_score": results.iter().map(|result| result.test.grade.points).sum::<u32>(),
        "tests": results.iter().map(test).collect::<Vec<_>>(),
    })
}

//! `netsplit grade`: tests the program of a student, or those of a class, and gives points.

use super::maelstrom::write;
use crate::Exit;
use crate::arguments::{Jobs, ShrinkOptions};
use crate::results::failure::{describe_size, reduce};
use crate::system::interrupt;
use crate::system::output::Directory;
use crate::system::terminal::{program, quoted, report, runs_bar, say, say_fitted};
use anyhow::{Context, Result, bail};
use netsplit::check::experiment::Trial;
use netsplit::check::seeds::Part;
use netsplit_course::class::{self, Class, Row};
use netsplit_course::solution;
use netsplit_course::test::{self, Test};
use netsplit_scenario::failure::Violation;
use netsplit_scenario::models::Models;
use netsplit_scenario::runner::Observe;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};

/// The public tests, in the directory of the program.
const PUBLIC: &str = "tests";
/// Directories that every node can read.
const INSTALLED: [&str; 2] = ["/usr", "/opt"];

/// The arguments of `netsplit grade`.
#[derive(clap::Args)]
// A run of real programs takes a thousand times as long as one of a model.
#[command(mut_arg("shrink_runs", |runs| runs.default_value("150")))]
pub(crate) struct Options {
    /// The directory of the program, or a directory with one such directory for each student
    directory: PathBuf,
    /// A directory with hidden tests, of which only titles and points are shown [default: the public tests of the program]
    #[arg(long, value_name = "DIR")]
    tests: Option<PathBuf>,
    /// Run only the tests whose file names contain this
    #[arg(long, value_name = "NAME")]
    only: Option<String>,
    /// Show this many hints on the first failure: the violated check, those of the test, how few faults it takes, and at last
    /// the picture [default: 1, but none for hidden tests]
    #[arg(long, value_name = "N", conflicts_with_all = ["json", "part"],
        value_parser = clap::value_parser!(u16).range(1..))]
    hint: Option<u16>,
    /// Grade one of N equal parts of a class
    #[arg(long, value_name = "K/N")]
    part: Option<Part>,
    /// Print one JSON object instead of the table
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    jobs: Jobs,
    #[command(flatten)]
    shrink: ShrinkOptions,
    /// Arguments of the program
    #[arg(last = true)]
    arguments: Vec<String>,
}

pub(crate) fn grade(models: &Models, options: Options) -> Result<Exit> {
    let shown = options.directory.display();
    if !options.directory.is_dir() {
        bail!("{shown}: there is no such directory");
    }
    let submissions = class::submissions(&options.directory, options.tests.as_deref())?;
    if submissions.is_empty() {
        return one(models, options);
    }
    if options.tests.is_none() {
        bail!(
            "{shown}: this is a directory of submissions, whose own tests may be changed; name yours with --tests"
        );
    }
    if options.hint.is_some() {
        bail!("--hint: expected the directory of one program, such as {}", submissions[0].display());
    }
    let share = options.part.unwrap_or(Part::WHOLE).share(0..submissions.len() as u64);
    let (files, arguments) = (options.files(&submissions)?, &options.arguments);
    let submissions = &submissions[share.start as usize..share.end as usize];
    let class = Class { models, files, arguments, tick: &|| {}, goes_on: &interrupt::goes_on };
    let tests = class.tests()?;
    interrupt::listen();
    let bar = runs_bar(test::runs(&tests) * submissions.len() as u64);
    let rows = Class { tick: &|| bar.inc(1), ..class }.grade(submissions, options.jobs.threads());
    bar.finish_and_clear();
    if interrupt::happened() {
        return Ok(Exit::Interrupted);
    }
    let (rows, max) = (rows?, tests.iter().map(|test| test.grade.points).sum());
    if options.json {
        let rows: Vec<Value> = rows.iter().map(|row| row.json(&tests, max)).collect();
        say(&format!("{:#}", json!({ "hand_ins": rows })));
    } else {
        say_table(&tests, &rows, max);
    }
    Ok(if rows.iter().all(|row| row.sum() == max) { Exit::Success } else { Exit::Violated })
}

fn say_table(tests: &[Test], rows: &[Row], max: u32) {
    for (number, test) in (1..).zip(tests) {
        say(&format!("{:>4}  {}", format!("#{number}"), test.title()));
    }
    let width = rows.iter().map(|row| row.name.chars().count()).fold("max".len(), usize::max);
    let line = |name: &str, cells: Vec<String>, sum: String| {
        let cells: String = cells.iter().map(|cell| format!("{cell:>5}")).collect();
        format!("{name:<width$}{cells}{sum:>8}")
    };
    say(&format!(
        "\n{}",
        line("", (1..=tests.len()).map(|number| format!("#{number}")).collect(), "points".into())
    ));
    say(&line("max", tests.iter().map(|test| test.grade.points.to_string()).collect(), max.to_string()));
    for row in rows {
        let error = row.error.as_ref().map(|error| format!("  {error}")).unwrap_or_default();
        say(&(line(&row.name, row.points.iter().map(u32::to_string).collect(), row.sum().to_string())
            + &error));
    }
}

/// Grades one program.
fn one(models: &Models, options: Options) -> Result<Exit> {
    if options.part.is_some() {
        bail!(
            "--part: expected a directory with a directory for each student, not {}",
            options.directory.display()
        );
    }
    let files = options.files(std::slice::from_ref(&options.directory))?;
    let command = [solution::prepare(&options.directory)?, options.arguments.clone()].concat();
    let tests = test::read(models, &files, &command)?;
    interrupt::listen();
    let bar = runs_bar(test::runs(&tests));
    let ran = test::run(&tests, options.jobs.threads(), &|| bar.inc(1), &interrupt::goes_on);
    bar.finish_and_clear();
    if interrupt::happened() {
        return Ok(Exit::Interrupted);
    }
    ran?;
    let points: u32 = tests.iter().map(Test::points).sum();
    let max: u32 = tests.iter().map(|test| test.grade.points).sum();
    if options.json {
        let tests: Vec<Value> = tests.iter().map(|test| test.json(options.tests.is_some())).collect();
        say(&format!("{:#}", json!({ "points": points, "of": max, "tests": tests })));
    } else {
        for test in &tests {
            say(&format!("{:>5} of {:<3} {}", test.points(), test.grade.points, test.title()));
        }
        say(&format!("{points:>5} of {max:<3} points"));
        let hints = options.hint.or(options.tests.is_none().then_some(1));
        if let Some((test, hints)) = tests.iter().find(|test| test.fails()).zip(hints) {
            explain(test, usize::from(hints), &options)?;
        }
    }
    Ok(if points == max { Exit::Success } else { Exit::Violated })
}

/// Shows the first `shown` hints on a test that has failed.
fn explain(test: &Test, shown: usize, options: &Options) -> Result<()> {
    let (seed, rule) = test.broken().context("the test has failed")?;
    let (name, last) = (&test.runner.scenario.name, test.grade.hints.len() + 3);
    say(&format!("\n{}, seed {seed}\n  {rule}", test.title()));
    for (index, hint) in test.grade.hints.iter().enumerate().take(shown - 1) {
        say(&format!("  hint {}: {hint}", index + 2));
    }
    if shown >= last - 1 {
        let finished = test.runner.run(&Trial::of(seed), &Observe::STORY)?;
        let (case, check) = (finished.case(seed), finished.violated());
        if options.shrink.no_shrink
            || check.is_some_and(|check| test.runner.model.why_not_shrink(&check.name).is_some())
        {
            let faults = case.faults.len();
            say(&format!(
                "  hint {}: The failure is not shrunk. The number of faults in its run is {faults}.",
                last - 1
            ));
            if let Some(check) = check.filter(|_| shown >= last) {
                say_fitted(&test.runner.scene(&case, check).to_string());
            }
        } else if shown < last {
            // The picture comes with the size of the shrunk failure.
            let violation = Violation::Seed { seed, finished: &finished, command: String::new() };
            let shrunk = reduce(&test.runner, &violation, options.shrink.search(&options.jobs))?.shrunk;
            let size = shrunk.map_or("the whole run".to_string(), |shrunk| describe_size(&shrunk.after));
            say(&format!("  hint {shown}: This is enough to fail: {size}."));
        }
    }
    if shown < last {
        say("");
        if shown < last - 1 {
            say(&format!("next hint  {}", options.line(name, shown + 1)));
        }
        say(&format!("picture    {}", options.line(name, last)));
        return Ok(());
    }
    let directory = Directory::for_page(Path::new(&format!("netsplit-failures/{name}-seed-{seed}")))?;
    let search = options.shrink.search(&options.jobs);
    report(write(&test.runner, seed, search, directory, options.line(name, last)));
    Ok(())
}

impl Options {
    /// Returns the files of the tests, in order. The programs in `submissions` must not see hidden ones.
    fn files(&self, submissions: &[PathBuf]) -> Result<Vec<PathBuf>> {
        let directory = self.tests.clone().unwrap_or_else(|| self.directory.join(PUBLIC));
        let shown = directory.display();
        let entries = fs::read_dir(&directory).with_context(|| match self.tests {
            Some(_) => format!("--tests {shown}"),
            None => {
                format!(
                    "{shown}: expected the public tests; `netsplit course new` writes a directory with tests"
                )
            }
        })?;
        if self.tests.is_some() {
            let real = directory.canonicalize()?;
            let mut visible = submissions
                .iter()
                .flat_map(|submission| solution::visible(submission))
                .chain(INSTALLED.map(PathBuf::from));
            if let Some(visible) = visible.find(|visible| real.starts_with(visible)) {
                bail!(
                    "--tests {shown}: the program could read the tests; move them out of {}",
                    visible.display()
                );
            }
        }
        let paths = entries.map(|entry| Ok(entry?.path())).collect::<Result<Vec<PathBuf>>>()?;
        let name = |path: &Path| path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let mut files: Vec<PathBuf> = paths
            .into_iter()
            .filter(|path| path.extension().is_some_and(|extension| extension == "toml"))
            .collect();
        files.sort();
        if files.is_empty() {
            bail!("{shown}: there are no tests, which are files that end in .toml");
        }
        if let Some(only) = &self.only {
            let all = files.iter().map(|path| name(path)).collect::<Vec<_>>().join(", ");
            files.retain(|path| name(path).contains(only));
            if files.is_empty() {
                bail!("--only {only}: no file has this in its name: {all}");
            }
        }
        Ok(files)
    }

    /// Returns the command that shows so many hints.
    fn line(&self, test: &str, hints: usize) -> String {
        let mut directory = quoted(&self.directory.display().to_string());
        if let Some(tests) = &self.tests {
            directory += &format!(" --tests {}", quoted(&tests.display().to_string()));
        }
        let arguments: String = self.arguments.iter().map(|word| format!(" {}", quoted(word))).collect();
        let arguments = if arguments.is_empty() { arguments } else { format!(" --{arguments}") };
        format!("{} grade {directory} --only {} --hint {hints}{arguments}", program(), quoted(test))
    }
}

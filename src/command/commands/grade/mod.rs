//! `netsplit grade`: tests the program of a student, or those of a class, and gives points.

mod formats;
mod hints;

use crate::Exit;
use crate::arguments::Jobs;
use crate::results::junit;
use crate::system::terminal::{has_lost_output, note, program, quoted, quoted_path, report, say, say_aside};
use crate::system::{interrupt, paths_in, progress};
use anyhow::{Context, Result, bail};
use formats::Format;
use netsplit::check::seeds::Part;
use netsplit_course::class::{Class, Row};
use netsplit_course::control::Control;
use netsplit_course::copy::Place;
use netsplit_course::privacy::Privacy;
use netsplit_course::submission::{self, Found};
use netsplit_course::test::{self, Test};
use netsplit_course::{compiler, executable, solution};
use netsplit_scenario::Models;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// The public tests, in the directory of the program.
const PUBLIC: &str = "tests";

/// The arguments of `netsplit grade`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// The directory of the program, or a directory with one such directory for each student
    directory: PathBuf,
    /// A directory with hidden tests, of which only titles and points are shown [default: the public tests of the program]
    #[arg(long, value_name = "DIR")]
    tests: Option<PathBuf>,
    /// Run only the tests whose file names contain this
    #[arg(long, value_name = "NAME")]
    only: Option<String>,
    /// Show this many hints on the first failure: the violated check, those of the test, the faults, and at last
    /// the picture [default: 1, but none for hidden tests]
    #[arg(long, value_name = "N", conflicts_with_all = ["json", "part"],
        value_parser = clap::value_parser!(u16).range(1..))]
    hint: Option<u16>,
    /// Grade one of N equal parts of a class
    #[arg(long, value_name = "K/N")]
    part: Option<Part>,
    /// The format of the output; gradescope and github-classroom describe one submission
    #[arg(long, value_name = "NAME", default_value = "table")]
    format: Format,
    /// The same as --format json
    #[arg(long, conflicts_with = "format")]
    json: bool,
    /// Also write the results into this file as JUnit XML, for CI
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    #[command(flatten)]
    jobs: Jobs,
    /// Do not shrink failures
    #[arg(long)]
    no_shrink: bool,
    /// Maximum number of runs to shrink a failure [default: up to 150, and none for a long test]
    #[arg(long, value_name = "N")]
    shrink_runs: Option<u64>,
    /// Arguments of the program
    #[arg(last = true)]
    arguments: Vec<String>,
}

pub(crate) fn grade(models: &Models, options: Options) -> Result<Exit> {
    executable::check_platform()?;
    let (shown, format) = (options.directory.display(), options.format());
    if options.directory.is_file() {
        bail!("{shown}: this is a file; expected the directory of a program, or of a class");
    }
    if !options.directory.is_dir() {
        bail!("{shown}: there is no such directory");
    }
    let is_for_student = matches!(format, Format::Gradescope | Format::GithubClassroom);
    if options.hint.is_some() && !is_for_student && format != Format::Table {
        bail!("--hint: this format has no hints");
    }
    options.junit.as_deref().map(junit::check).transpose()?;
    let Found { submissions, notes } = submission::of_class(&options.directory, options.tests.as_deref())?;
    // A directory with one program somewhere below it is a class only if the other options fit that.
    let wants_one =
        (options.tests.is_none() || options.hint.is_some()) && !solution::has_program(&options.directory);
    if is_for_student
        || submissions.is_empty()
        || wants_one && submission::program(&options.directory).is_ok()
    {
        return one(models, &options);
    }
    if options.tests.is_none() {
        bail!(
            "{shown}: this is a directory of submissions, whose own tests may be changed; name yours with --tests"
        );
    }
    if options.hint.is_some() {
        bail!("--hint: expected the directory of one program, such as {}", submissions[0].display());
    }
    notes.iter().for_each(|remark| note(remark));
    let share = options.part.unwrap_or(Part::WHOLE).share(0..submissions.len() as u64);
    let (files, privacy) = options.files(&submissions)?;
    rows(models, &options, files, privacy, &submissions[share.start as usize..share.end as usize])
}

/// Returns the directory of the program of a submission, and says so if it is another one.
fn find_program(submission: &Path) -> Result<PathBuf> {
    let program = submission::program(submission)?;
    if program != submission {
        note(&format!("the program of {} is in {}", submission.display(), program.display()));
    }
    Ok(program)
}

/// Grades submissions. One that cannot be tested gets no points, or no row if it is not to blame.
fn rows(
    models: &Models,
    options: &Options,
    files: Vec<PathBuf>,
    privacy: Privacy,
    submissions: &[PathBuf],
) -> Result<Exit> {
    submissions.iter().for_each(|submission| drop(find_program(submission)));
    let arguments = &options.arguments;
    let class = Class { models, files, arguments, tick: &|| {}, goes_on: &interrupt::goes_on };
    let tests = class.tests()?;
    interrupt::listen();
    let results = progress::counting(test::runs(&tests) * submissions.len() as u64, |tick| {
        Class { tick, ..class }.grade_each(submissions, &privacy, options.jobs.threads())
    });
    if interrupt::happened() {
        return Ok(Exit::Interrupted);
    }

    let (mut graded, mut rows, mut errors) = (Vec::new(), Vec::new(), Vec::new());
    for (submission, result) in submissions.iter().zip(results) {
        match result {
            Ok(row) => {
                graded.push(submission.clone());
                rows.push(row);
            }
            Err(error) => errors.push(error),
        }
    }

    if rows.is_empty() && !errors.is_empty() {
        // The cause is most likely the same for all.
        return Err(errors.remove(0).context("there are no grades"));
    }

    options.write_junit(&tests, &graded, &rows);
    say_rows(options, &tests, &rows);
    if let Some(last) = errors.pop() {
        errors.iter().for_each(|error| say_aside(&format!("error: {error:#}")));
        return Err(last);
    }
    exit(rows.iter().all(|row| row.sum() == formats::max(&tests)))
}

fn say_rows(options: &Options, tests: &[Test], rows: &[Row]) {
    let feedback = || formats::feedback(tests, &rows[0], options.hints());
    say(&match options.format() {
        Format::Table => formats::table(tests, rows),
        Format::Json => format!("{:#}", formats::json(tests, rows)),
        Format::Csv => formats::csv(tests, rows),
        Format::Gradescope => format!("{:#}", formats::gradescope(&feedback())),
        Format::GithubClassroom => format!("{:#}", formats::github_classroom(&feedback())),
    });
}

/// Scripts take the status 1 for a valid grade, so lost output must not have it.
fn exit(has_all_points: bool) -> Result<Exit> {
    if has_lost_output() {
        bail!("the results are not written completely; remove the cause, and grade again");
    }
    Ok(if has_all_points { Exit::Success } else { Exit::Violated })
}

/// Grades one program.
fn one(models: &Models, options: &Options) -> Result<Exit> {
    if options.part.is_some() {
        bail!(
            "--part: expected a directory with a directory for each student, not {}",
            options.directory.display()
        );
    }
    let submissions = std::slice::from_ref(&options.directory);
    let (files, privacy) = options.files(submissions)?;
    if !matches!(options.format(), Format::Table | Format::Json) {
        return rows(models, options, files, privacy, submissions);
    }
    let place = Place::of(&find_program(&options.directory)?, privacy.boundary(&options.directory)?)?;
    if let Some(obstacle) = place.obstacle {
        note(&format!(
            "the program runs in a temporary copy, since {obstacle}; failure files will not replay"
        ));
    }
    let timeout = compiler::timeout()?;
    let mut command = solution::prepare_within(&place.directory, &place.boundary, timeout)?;
    command.extend(options.arguments.clone());
    let tests = test::read_within(models, &files, &command, &place.boundary)?;
    interrupt::listen();
    let threads = options.jobs.threads();
    let ran =
        progress::counting(test::runs(&tests), |tick| test::run(&tests, threads, tick, &interrupt::goes_on));
    if interrupt::happened() {
        return Ok(Exit::Interrupted);
    }
    ran?;
    Control { models, files: &files, program: &place.directory, timeout }.check_if_all_ended(&tests)?;

    let row = Row::of(&options.directory, &tests);
    let (points, max) = (row.sum(), formats::max(&tests));
    options.write_junit(&tests, submissions, &[row]);
    if options.format() == Format::Json {
        let tests: Vec<Value> = tests.iter().map(|test| test.json(options.tests.is_some())).collect();
        say(&format!("{:#}", json!({ "points": points, "of": max, "tests": tests })));
    } else {
        for test in &tests {
            say(&format!("{:>5} of {:<3} {}", test.points(), test.grade.points, test.title()));
        }
        say(&format!("{points:>5} of {max:<3} points"));
        if let Some(test) = tests.iter().find(|test| test.failure().is_some()).filter(|_| options.hints() > 0)
        {
            hints::explain(test, options.hints(), options)?;
        }
    }
    exit(points == max)
}

impl Options {
    fn format(&self) -> Format {
        if self.json { Format::Json } else { self.format }
    }

    fn hints(&self) -> usize {
        self.hint.map_or(usize::from(self.tests.is_none()), usize::from)
    }

    /// Returns the files of the tests, in order, and what the programs in `submissions` must not see.
    fn files(&self, submissions: &[PathBuf]) -> Result<(Vec<PathBuf>, Privacy)> {
        let directory = match &self.tests {
            Some(tests) => tests.clone(),
            None => submission::program(&self.directory)?.join(PUBLIC),
        };
        let shown = directory.display();
        let mut files = paths_in(&directory, &["toml"]).with_context(|| match self.tests {
            Some(_) => format!("--tests {shown}"),
            None => {
                format!(
                    "{shown}: expected the public tests, or --tests DIR; `netsplit course new` writes a directory with tests"
                )
            }
        })?;
        let name = |path: &Path| path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        for metadata in files.extract_if(.., |path| name(path).starts_with("._")) {
            note(&format!("skipped {}, which macOS adds to archives", metadata.display()));
        }
        if let Some(other) = files.iter().find(|path| !path.is_file()) {
            bail!("{}: expected a test, which is a regular file", other.display());
        }
        if files.is_empty() {
            bail!("{shown}: there are no tests, which are files that end in .toml");
        }

        let mut hidden = Vec::new();
        if self.tests.is_some() {
            hidden.push(directory.clone());
            hidden.extend(files.clone());
        } else {
            let own = self.directory.canonicalize()?;
            files.iter().try_for_each(|file| solution::check_inside(file, &own))?;
        }

        if let Some(only) = &self.only {
            let all = files.iter().map(|path| name(path)).collect::<Vec<_>>().join(", ");
            files.retain(|path| name(path).contains(only));
            if files.is_empty() {
                bail!("--only {only}: no file has this in its name: {all}");
            }
        }
        Ok((files, Privacy::new(&hidden, submissions)?))
    }

    /// Writes the file of `--junit`, if there is one. Each submission has a row.
    fn write_junit(&self, tests: &[Test], submissions: &[PathBuf], rows: &[Row]) {
        let Some(path) = &self.junit else { return };
        let suite = |(submission, row): (&PathBuf, &Row)| {
            let replay =
                |test: &Test| self.line_for(submission, &test.runner.scenario.name, self.hints().max(1));
            formats::junit(row, &formats::feedback(tests, row, self.hints()), replay)
        };
        report(junit::write(path, &submissions.iter().zip(rows).map(suite).collect::<Vec<_>>()));
    }

    /// Returns the command that shows so many hints.
    fn line(&self, test: &str, hints: usize) -> String {
        self.line_for(&self.directory, test, hints)
    }

    fn line_for(&self, submission: &Path, test: &str, hints: usize) -> String {
        let mut directory = quoted_path(submission);
        if let Some(tests) = &self.tests {
            directory += &format!(" --tests {}", quoted_path(tests));
        }
        let arguments: String = self.arguments.iter().map(|word| format!(" {}", quoted(word))).collect();
        let arguments = if arguments.is_empty() { arguments } else { format!(" --{arguments}") };
        format!("{} grade {directory} --only {} --hint {hints}{arguments}", program(), quoted(test))
    }
}

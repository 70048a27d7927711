//! The terminal: output and progress bars.

pub(crate) use super::program::{program, program_name};
use anyhow::anyhow;
#[cfg(not(target_family = "wasm"))]
use indicatif::{HumanDuration, ProgressBar, ProgressDrawTarget, ProgressState, ProgressStyle};
use netsplit::internal::mask::masked;
pub(crate) use netsplit::internal::report::shell::{quoted, quoted_path};
use netsplit::internal::report::{Document, terminal};
use netsplit::simulation::Caveats;
use netsplit_scenario::internal::file::time_scale::describe_factors;
use netsplit_scenario::internal::file::{Scenario, format_long};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::{self, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};

#[cfg(target_family = "wasm")]
pub(crate) use super::no_terminal::{progress_bar, runs_bar};

/// Returns `true` only once for each remark. A sweep reads its scenario for each row, and would repeat them.
pub(crate) fn is_new(remark: &str) -> bool {
    static SEEN: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    SEEN.lock().unwrap_or_else(PoisonError::into_inner).insert(remark.to_string())
}

/// Prints a warning, unless it was printed before.
pub(crate) fn warn_once(problem: &str) {
    if is_new(problem) {
        warn(problem);
    }
}

/// Prints a note, unless it was printed before.
pub(crate) fn note_once(remark: &str) {
    if is_new(remark) {
        note(remark);
    }
}

/// Whether some output could not be written.
static LOST: AtomicBool = AtomicBool::new(false);

/// Prints a line to stdout. Ignores that stdout is closed, as in `netsplit run x.toml | head`: the command still writes its
/// files and returns its exit status.
pub(crate) fn say(line: &str) {
    match writeln!(io::stdout(), "{}", printable(line)) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe && !has_lost_output() => {
            report_lost(&anyhow!("cannot write to stdout: {error}"));
        }
        _ => {}
    }
}

/// Prints a report to stdout, fitted to the terminal if that is one.
pub(crate) fn say_document(report: &Document) {
    static WIDTH: OnceLock<Option<usize>> = OnceLock::new();
    say(&report.render(*WIDTH.get_or_init(|| terminal::width(io::stdout()))));
}

/// Prints prose to stdout, wrapped if that is a terminal.
pub(crate) fn say_fitted(prose: &str) {
    say_document(&prose.into());
}

/// Prints a line to stderr.
pub(crate) fn say_aside(line: &str) {
    // There is nowhere to report an error to.
    let _ = writeln!(io::stderr(), "{}", printable(line));
}

/// Prints a warning to stderr.
pub(crate) fn warn(problem: &str) {
    say_aside(&format!("warning: {problem}"));
}

/// Prints a note to stderr.
pub(crate) fn note(remark: &str) {
    say_aside(&format!("note: {remark}"));
}

/// Prints the first lines of a summary.
pub(crate) fn say_heading(scenario: &Scenario, models: &str, seeds: &str) {
    say_title(scenario, models, seeds);
    say_factors([scenario]);
    say("");
}

/// Prints the name, the times and the description of a scenario.
pub(crate) fn say_title(scenario: &Scenario, models: &str, seeds: &str) {
    let mut duration = format_long(scenario.content.duration);
    if !scenario.content.warm_up.is_zero() {
        duration += &format!(" with a warm-up of {}", format_long(scenario.content.warm_up));
    }
    say_fitted(&format!("{}  ({models}, {seeds}, engine {}, {duration})", scenario.name, netsplit::ENGINE));
    if !scenario.content.description.is_empty() {
        say_fitted(&format!("  {}", scenario.content.description));
    }
}

/// Prints the factors of the default timers, unless all are 1.
pub(crate) fn say_factors<'s>(scenarios: impl IntoIterator<Item = &'s Scenario>) {
    if let Some(factors) = describe_factors(scenarios) {
        say_fitted(&format!("  {factors}; --set 'times_follow={{}}' turns this off"));
    }
}

/// Lists what was not simulated, and what may differ between runs, in all of these runs.
pub(crate) fn say_caveats<'c>(runs: impl IntoIterator<Item = &'c Caveats>) {
    let mut all = Caveats::default();
    runs.into_iter().for_each(|caveats| all.merge(caveats));
    all.to_string().lines().for_each(say_fitted);
}

/// Reports that an output could not be written. The command goes on, and its exit status is 2 instead of 0.
pub(crate) fn report_lost(error: &anyhow::Error) {
    LOST.store(true, Ordering::SeqCst);
    say_aside(&format!("error: {error:#}"));
}

/// [Reports](report_lost) the error, if there is one.
pub(crate) fn report<T>(written: anyhow::Result<T>) {
    if let Err(error) = written {
        report_lost(&error);
    }
}

/// Returns whether [`report_lost`] was called.
pub(crate) fn has_lost_output() -> bool {
    LOST.load(Ordering::SeqCst)
}

/// Masks secrets, and escapes control characters, which scenarios, histories and file names may contain. The result is also valid
/// in a string of JSON.
pub(crate) fn printable(text: &str) -> Cow<'_, str> {
    let text = masked(text);
    let is_plain = |c: char| !c.is_control() || c == '\n' || c == '\t';
    if text.chars().all(is_plain) {
        return text;
    }
    let escape = |c: char| if is_plain(c) { c.to_string() } else { format!("\\u{:04x}", u32::from(c)) };
    Cow::Owned(text.replace("\r\n", "\n").chars().map(escape).collect())
}

/// The width of a terminal, in columns.
pub(crate) const WIDTH: usize = 100;

/// Prints a list after a heading, in lines that fit into [`WIDTH`]. Prints nothing for an empty list.
pub(crate) fn say_wrapped(heading: &str, separator: &str, items: &[impl AsRef<str>]) {
    let mut line = heading.to_string();
    for (index, item) in items.iter().map(AsRef::as_ref).enumerate() {
        if index > 0 && line.chars().count() + item.chars().count() + 3 > WIDTH {
            say(&format!("{line}{separator}"));
            line = " ".repeat(heading.len());
        } else if index > 0 {
            line = format!("{line}{separator} ");
        }
        line += item;
    }
    if !items.is_empty() {
        say(&line);
    }
}

/// The longest list that is printed.
const LINES: usize = 12;

/// Prints indented lines, with a heading before the first. Leaves out the end of a long list.
pub(crate) fn say_under(heading: &str, lines: impl IntoIterator<Item = String>) {
    let mut lines: Vec<String> = lines.into_iter().collect();
    if lines.len() > LINES {
        let more = lines.len() - (LINES - 1);
        lines.truncate(LINES - 1);
        lines.push(format!("... and {more} more"));
    }
    say_all_under(heading, lines);
}

/// Like [`say_under`], for any number of lines.
pub(crate) fn say_all_under(heading: &str, lines: Vec<String>) {
    for (index, line) in lines.into_iter().enumerate() {
        say_fitted(&format!("  {:<12} {line}", if index == 0 { heading } else { "" }));
    }
}

/// Prints which files were written: pages first, and a figure with its extensions on one line.
pub(crate) fn say_written(files: &[String]) {
    let parts = Vec::from_iter(files.iter().map(|file| match file.rsplit_once('.') {
        Some(parts) if !file.ends_with('/') => parts,
        _ => (file.as_str(), ""),
    }));
    let mut groups = Vec::from_iter(parts.chunk_by(|(stem, _), (next, _)| stem == next));
    groups.sort_by_key(|group| !matches!(group, [(_, "html"), ..]));
    for group in groups {
        let (stem, _) = group[0];
        match Vec::from_iter(group.iter().map(|&(_, extension)| extension)).as_slice() {
            [""] => say(&format!("  wrote {stem}")),
            [extension] => say(&format!("  wrote {stem}.{extension}")),
            extensions => say(&format!("  wrote {stem}.{{{}}}", extensions.join(","))),
        }
    }
}

/// Returns a progress bar on stderr, which is hidden if stderr is not a terminal.
#[cfg(not(target_family = "wasm"))]
pub(crate) fn progress_bar(length: Option<u64>, template: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(length, ProgressDrawTarget::stderr());
    if let Ok(style) = ProgressStyle::with_template(template) {
        bar.set_style(style);
    }
    bar
}

/// Returns a progress bar for a number of runs.
#[cfg(not(target_family = "wasm"))]
pub(crate) fn runs_bar(runs: u64) -> ProgressBar {
    let bar = progress_bar(Some(runs), "{wide_bar} {pos} of {len} runs{pace}{msg}");
    bar.set_style(bar.style().with_key("pace", write_pace));
    bar
}

/// The pace is unknown until a run has ended.
#[cfg(not(target_family = "wasm"))]
fn write_pace(state: &ProgressState, out: &mut dyn std::fmt::Write) {
    if state.per_sec() > 0.0 {
        let _ = write!(out, ", {:.1}/s, {:#} left", state.per_sec(), HumanDuration(state.eta()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_escaped_and_lines_are_kept() {
        assert_eq!(printable("two\n\tlines\r\n"), "two\n\tlines\n");
        assert_eq!(printable("\u{1b}[31mred \u{9b}1m"), r"\u001b[31mred \u009b1m");
    }
}

//! Says why a program has ended, with the file and the line of its stack trace.

use crate::signal::Signal;
use netsplit::check::shrink::{Origin, Site, ViolationKind};
use netsplit_linux::limits::BUSY_SECONDS;

/// How a program has ended.
#[derive(Clone, Debug, Default)]
pub(crate) struct Exit {
    /// The rest of a sentence that begins with the name of the node.
    pub(crate) text: String,
    pub(crate) origin: Origin,
}

impl Exit {
    /// Reads the output of a program that has exited.
    pub(crate) fn new(status: i32, output: &[&str]) -> Exit {
        let origin = Origin::new(ViolationKind::Exit(status));
        let status = match SIGNALS.iter().find(|number| status == 128 + *number) {
            Some(number) => format!("{status} ({})", Signal(*number)),
            None => status.to_string(),
        };

        let traced = python(output).or_else(|| go(output)).or_else(|| rust(output)).or_else(|| java(output));
        if let Some((place, error)) = traced {
            let text = if fails_to_compile(output, error) {
                format!("does not compile: {place}: {error}")
            } else {
                format!("ended with status {status}: {place}: {error}")
            };
            return Exit { text, origin: origin.at(Some(Site::Reported(place))) };
        }

        let Some(error) = error_line(output) else {
            return Exit { text: format!("ended with status {status}"), origin };
        };
        let site = Site::Reported(constant_words(error));
        Exit { text: format!("ended with status {status}: {error}"), origin: origin.at(Some(site)) }
    }

    /// Reads the `dump` that a program has printed when it was aborted in an endless loop.
    pub(crate) fn of_loop(dump: &[&str]) -> Exit {
        // Python prints the innermost frame first, and only here.
        let current = dump.iter().skip_while(|line| !line.starts_with("Current thread"));
        let place = current.copied().find_map(python_frame).or_else(|| go_frame(dump));
        let place = place.map(|place| format!(" at {place}")).unwrap_or_default();
        let text =
            format!("is in an endless loop{place}: it computed for {BUSY_SECONDS} s without input or output");

        // The abort hits any line of the loop, so the place is no site.
        Exit { text, origin: Origin::new(ViolationKind::EndlessLoop) }
    }
}

/// Returns the line that best explains an exit without a stack trace.
fn error_line<'a>(output: &[&'a str]) -> Option<&'a str> {
    let recent = &output[output.len().saturating_sub(RECENT)..];
    let fatal = recent.iter().find(|line| FATAL.iter().any(|word| line.to_lowercase().contains(word)));
    sanitizer(output).or(fatal.or(output.last()).copied())
}

/// Returns the first of the longest runs of words without digits or quotes in a program's error message.
///
/// Without a stack trace, only these words tell which statement has printed the message. The others are
/// timestamps and values, which change while a failure shrinks.
pub(crate) fn constant_words(error: &str) -> String {
    let words = Vec::from_iter(error.split_whitespace());
    let runs = words.split(|word| word.contains(|c: char| c.is_ascii_digit() || "\"'`".contains(c)));
    runs.rev().max_by_key(|run| run.len()).unwrap_or_default().join(" ")
}

/// The signals that commonly end a program.
const SIGNALS: [i32; 8] = [4, 6, 7, 8, 9, 11, 13, 15];
/// Without a stack trace, the first of the last lines that has one of these words is quoted.
const FATAL: [&str; 5] = ["fatal", "panic", "assertion", "crashed by", "data race"];

/// An exception before so many last lines is one that the program has survived.
const RECENT: usize = 40;

fn is_recent(lines: &[&str], index: usize) -> bool {
    lines.len() - index <= RECENT
}

/// Returns whether Python could not compile a file. Code that runs can raise these errors, too, but its frame
/// names a function.
fn fails_to_compile(output: &[&str], error: &str) -> bool {
    let is_running =
        output.iter().rfind(|line| python_frame(line).is_some()).is_some_and(|it| it.contains(", in "));
    !is_running
        && ["SyntaxError:", "IndentationError:", "TabError:"].iter().any(|name| error.starts_with(name))
}

/// The innermost place outside of the standard library, such as `node.py:12`, and the error.
type RaisedError<'a> = Option<(String, &'a str)>;

/// Turns `/home/ada/node.rs:12:5` into `node.rs:12`.
fn place(text: &str) -> Option<String> {
    let (file, rest) = text.rsplit(['/', '(']).next()?.split_once(':')?;
    let line: u32 = rest.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()?;
    Some(format!("{}:{line}", file.trim()))
}

fn python_frame(line: &str) -> Option<String> {
    let (file, rest) = line.strip_prefix("  File \"")?.split_once("\", line ")?;
    let is_library = file.contains("/lib/python") || file.starts_with('<');
    if is_library {
        return None;
    }
    let name = file.rsplit('/').next()?;
    Some(format!("{name}:{}", rest.split([',', ' ']).next()?))
}

fn python<'a>(output: &[&'a str]) -> RaisedError<'a> {
    let last = output.iter().rposition(|line| python_frame(line).is_some())?;
    let error = last + output[last..].iter().position(|line| !line.starts_with(' '))?;
    if !is_recent(output, error) {
        return None;
    }
    Some((python_frame(output[last])?, output[error]))
}

/// Returns the summary of a sanitizer's last report, which names the error and its place.
fn sanitizer<'a>(output: &[&'a str]) -> Option<&'a str> {
    let mut summaries = output.iter().rev().take(RECENT).filter_map(|line| line.strip_prefix("SUMMARY: "));
    summaries.find(|summary| summary.contains("Sanitizer: "))
}

/// A frame has a line with the function, and one with the place.
fn go_frame(trace: &[&str]) -> Option<String> {
    trace.windows(2).filter(|frame| frame[0].starts_with("main.")).find_map(|frame| place(frame[1]))
}

fn go<'a>(output: &[&'a str]) -> RaisedError<'a> {
    let start =
        output.iter().rposition(|line| line.starts_with("panic: ") || line.starts_with("fatal error: "))?;
    let trace = &output[start..];
    let mut own = trace.iter().filter(|line| line.starts_with('\t') && !line.contains("/runtime/"));
    let frame = go_frame(trace).or_else(|| own.find_map(|line| place(line)))?;
    Some((frame, output[start]))
}

fn rust<'a>(output: &[&'a str]) -> RaisedError<'a> {
    // The indented lines of a backtrace do not make a panic old.
    let start = (0..output.len()).rev().filter(|index| !output[*index].starts_with(' ')).nth(RECENT);
    let mut recent = output[start.unwrap_or(0)..].array_windows();
    let [head, error] =
        recent.find(|[head, _]| head.starts_with("thread '") && head.contains(" panicked at "))?;
    Some((place(head.split_once(" panicked at ")?.1)?, error))
}

/// Node.js prints frames in the same way.
fn java<'a>(output: &[&'a str]) -> RaisedError<'a> {
    let is_frame = |line: &str| line.starts_with(char::is_whitespace) && line.trim_start().starts_with("at ");
    let end = output.iter().rposition(|line| is_frame(line)).filter(|end| is_recent(output, *end))?;
    let error = output[..end].iter().rposition(|line| !is_frame(line))?;
    let mut own =
        output[error + 1..=end].iter().filter(|line| !line.contains("java.base/") && !line.contains("node:"));
    Some((own.find_map(|line| place(line))?, output[error]))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn origin(output: &[&str]) -> Origin {
        Exit::new(1, output).origin
    }

    #[test]
    fn the_site_of_an_exit_is_its_frame_whatever_the_message() {
        let raises = |line: u32, error| origin(&[&format!("  File \"a.py\", line {line}, in f"), error]);
        assert_eq!(raises(7, "KeyError: 3"), raises(7, "ValueError: no leader"));
        assert_ne!(raises(7, "KeyError: 3"), raises(8, "KeyError: 3"));
    }

    #[test]
    fn an_exit_is_not_blamed_on_an_old_panic_or_on_the_compiler() {
        let panic = ["thread 'a' panicked at a.rs:7:1:", "lost"];
        let after = |line| Exit::new(1, &[&panic[..], &[line; 99]].concat()).text;
        assert_eq!(after("   1: frame"), "ended with status 1: a.rs:7: lost");
        assert_eq!(after("serves"), "ended with status 1: serves");

        let raised = Exit::new(1, &["  File \"a.py\", line 7, in parse", "SyntaxError: no"]);
        assert_eq!(raised.text, "ended with status 1: a.py:7: SyntaxError: no");
    }

    #[test]
    fn without_a_trace_the_site_is_the_error_without_its_values() {
        assert_eq!(origin(&["lost 3 writes"]), origin(&["lost 1 write"]));
        assert_ne!(origin(&["lost 3 writes"]), origin(&["server unreachable"]));

        let logs = |time: &str, error: &str| origin(&[&format!("{time} UTC [12] FATAL: {error}")]);
        assert_eq!(logs("10:01", "no key 'a'"), logs("10:02", "no key 'b'"));
        assert_ne!(logs("10:01", "no key 'a'"), logs("10:01", "stale lock"));
    }
}

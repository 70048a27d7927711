//! Says why a program has ended, with the file and the line of its stack trace.

use crate::signal::Signal;
use netsplit_linux::limits::BUSY_SECONDS;

/// Like [`describe`], for a program that was aborted in an endless loop, and has printed `dump` then.
pub(crate) fn describe_loop(dump: &[&str]) -> String {
    // Python prints the innermost frame first, and only here.
    let current = dump.iter().skip_while(|line| !line.starts_with("Current thread"));
    let place = current.copied().find_map(python_frame).or_else(|| go_frame(dump));
    let place = place.map(|place| format!(" at {place}")).unwrap_or_default();
    format!("is in an endless loop{place}: it computed for {BUSY_SECONDS} s without input or output")
}

/// Returns the rest of a sentence that begins with the name of the node.
pub(crate) fn describe(status: i32, stderr: &[&str]) -> String {
    let status = match SIGNALS.iter().find(|number| status == 128 + *number) {
        Some(number) => format!("{status} ({})", Signal(*number)),
        None => status.to_string(),
    };
    match python(stderr).or_else(|| go(stderr)).or_else(|| rust(stderr)).or_else(|| java(stderr)) {
        Some((place, error)) if SYNTAX.iter().any(|name| error.starts_with(name)) => {
            format!("does not compile: {place}: {error}")
        }
        Some((place, error)) => format!("ended with status {status}: {place}: {error}"),
        None => {
            let is_fatal = |line: &&&str| FATAL.iter().any(|word| line.to_lowercase().contains(word));
            let fatal = stderr[stderr.len().saturating_sub(RECENT)..].iter().find(is_fatal);
            let last = sanitizer(stderr).or(fatal.or(stderr.last()).copied());
            let last = last.map(|line| format!(": {line}")).unwrap_or_default();
            format!("ended with status {status}{last}")
        }
    }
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

/// Python compiles a program when it starts.
const SYNTAX: [&str; 3] = ["SyntaxError:", "IndentationError:", "TabError:"];

/// The innermost place outside of the standard library, such as `node.py:12`, and the error.
type Cause<'a> = Option<(String, &'a str)>;

/// Turns `/home/ada/node.rs:12:5` into `node.rs:12`.
fn place(text: &str) -> Option<String> {
    let (file, rest) = text.rsplit(['/', '(']).next()?.split_once(':')?;
    let line: u32 = rest.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()?;
    Some(format!("{}:{line}", file.trim()))
}

fn python_frame(line: &str) -> Option<String> {
    let (file, rest) = line.strip_prefix("  File \"")?.split_once("\", line ")?;
    let name = file.rsplit('/').next().filter(|_| !file.contains("/lib/python") && !file.starts_with('<'))?;
    Some(format!("{name}:{}", rest.split([',', ' ']).next()?))
}

fn python<'a>(stderr: &[&'a str]) -> Cause<'a> {
    let last = stderr.iter().rposition(|line| python_frame(line).is_some())?;
    let error = last + stderr[last..].iter().position(|line| !line.starts_with(' '))?;
    is_recent(stderr, error).then_some((python_frame(stderr[last])?, stderr[error]))
}

/// Returns the summary of a sanitizer's last report, which names the error and its place.
fn sanitizer<'a>(stderr: &[&'a str]) -> Option<&'a str> {
    let mut summaries = stderr.iter().rev().take(RECENT).filter_map(|line| line.strip_prefix("SUMMARY: "));
    summaries.find(|summary| summary.contains("Sanitizer: "))
}

/// A frame has a line with the function, and one with the place.
fn go_frame(trace: &[&str]) -> Option<String> {
    trace.windows(2).filter(|frame| frame[0].starts_with("main.")).find_map(|frame| place(frame[1]))
}

fn go<'a>(stderr: &[&'a str]) -> Cause<'a> {
    let start =
        stderr.iter().rposition(|line| line.starts_with("panic: ") || line.starts_with("fatal error: "))?;
    let trace = &stderr[start..];
    let is_own = |line: &&&str| line.starts_with('\t') && !line.contains("/runtime/");
    Some((
        go_frame(trace).or_else(|| trace.iter().filter(is_own).find_map(|line| place(line)))?,
        stderr[start],
    ))
}

fn rust<'a>(stderr: &[&'a str]) -> Cause<'a> {
    let is_panic = |lines: &&[&str]| lines[0].starts_with("thread '") && lines[0].contains(" panicked at ");
    let panic = stderr.windows(2).find(is_panic)?;
    Some((place(panic[0].split_once(" panicked at ")?.1)?, panic[1]))
}

/// Node.js prints frames in the same way.
fn java<'a>(stderr: &[&'a str]) -> Cause<'a> {
    let is_frame = |line: &str| line.starts_with(char::is_whitespace) && line.trim_start().starts_with("at ");
    let end = stderr.iter().rposition(|line| is_frame(line)).filter(|end| is_recent(stderr, *end))?;
    let error = stderr[..end].iter().rposition(|line| !is_frame(line))?;
    let mut own =
        stderr[error + 1..=end].iter().filter(|line| !line.contains("java.base/") && !line.contains("node:"));
    Some((own.find_map(|line| place(line))?, stderr[error]))
}

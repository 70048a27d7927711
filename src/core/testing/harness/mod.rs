//! The current test: its name, its output directory, and the command that runs it.

mod cargo;

pub(super) use crate::replay::report::shell::Variable;
pub(crate) use cargo::Target;

use crate::base::sorted::Set;
use crate::replay::report::shell::{self, Shell};
use std::backtrace::Backtrace;
use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex};
use std::{env, thread};

/// The thread that runs a test.
pub(super) struct Test {
    thread: Option<String>,
    /// Shows whether the harness has started the thread. Symbols are slow to load, so only reports read it.
    stack: Backtrace,
    pub(super) finished_sweeps: AtomicU64,
    /// The kept failures that its sweeps have run.
    pub(super) passed_files: Mutex<Set<PathBuf>>,
    pub(super) generated: Mutex<Generated>,
}

/// The values that the proptest strategies have generated for a test. The seed does not determine them.
#[derive(Clone, Default)]
pub(super) struct Generated {
    /// The faults of the latest plan, on one line.
    pub(super) plan: Option<String>,
    pub(super) has_workload: bool,
}

thread_local! {
    static CURRENT: RefCell<Arc<Test>> = RefCell::new(Arc::new(Test {
        thread: thread::current().name().map(str::to_string),
        stack: Backtrace::force_capture(),
        finished_sweeps: AtomicU64::new(0),
        passed_files: Mutex::default(),
        generated: Mutex::default(),
    }));
}

impl Test {
    pub(super) fn current() -> Arc<Test> {
        CURRENT.with_borrow(Arc::clone)
    }

    /// Lets this thread report for the test.
    pub(super) fn make_current(self: Arc<Test>) {
        CURRENT.set(self);
    }
}

/// Returns the name under which the test keeps its failures: that of its thread, which may be one that the test has spawned.
pub(super) fn label() -> Option<String> {
    match Test::current().thread.as_deref() {
        Some("main") => None,
        Some(name) => Some(name.to_string()),
        None => exact_filter(&arguments()),
    }
}

/// Returns the name by which the harness selects the current test, if that is known.
pub(super) fn test() -> Option<String> {
    let name = label()?;
    if let Some(only_test) = exact_filter(&arguments()) {
        return Some(only_test);
    }

    let stack = Test::current().stack.to_string();
    let is_spawned = stack.contains("std::") && !stack.contains("test::run_test");
    if is_spawned && !stack.contains(&format!("::{name}::{{")) {
        return None;
    }
    Some(name)
}

fn arguments() -> Vec<String> {
    env::args_os().skip(1).map(|argument| argument.to_string_lossy().into_owned()).collect()
}

/// Returns the only test that the arguments of the harness select, as they always do under nextest.
fn exact_filter(arguments: &[String]) -> Option<String> {
    const TAKE_VALUES: [&str; 7] =
        ["--color", "--format", "--logfile", "--shuffle-seed", "--skip", "--test-threads", "-Z"];

    let mut filters = Vec::new();
    let mut rest = arguments.iter();
    while let Some(argument) = rest.next() {
        if TAKE_VALUES.contains(&argument.as_str()) {
            rest.next();
        } else if !argument.starts_with('-') {
            filters.push(argument);
        }
    }
    match filters[..] {
        [name] if arguments.iter().any(|argument| argument == "--exact") => Some(name.clone()),
        _ => None,
    }
}

/// Returns a name for this program that no other one of its workspace has.
pub(super) fn program() -> String {
    match Target::current() {
        Some(Target { package, kind, name, .. }) => format!("{package}-{kind}-{name}"),
        None => cargo::executable().file_stem().unwrap_or_default().to_string_lossy().into_owned(),
    }
}

/// Returns whether this program is a test.
pub(super) fn is_test() -> bool {
    label().is_some() || cargo::profile_directory().is_some()
}

pub(super) fn is_nextest() -> bool {
    env::var_os("NEXTEST").is_some()
}

/// Returns the directory for pages and cases: `target/netsplit`, or a temporary directory of the user if the test has no lasting `target`.
pub(super) fn directory() -> PathBuf {
    if let Some(profile) = cargo::profile_directory()
        && !is_in_nextest_archive(&profile)
    {
        return profile.with_file_name("netsplit");
    }

    let user = env::var("USER").or(env::var("USERNAME")).unwrap_or_default();
    env::temp_dir().join(format!("netsplit-{user}"))
}

/// nextest unpacks an archive into a directory of such a name, and deletes it after the tests.
fn is_in_nextest_archive(path: &Path) -> bool {
    is_nextest() && path.iter().any(|name| name.to_string_lossy().starts_with("nextest-archive-"))
}

/// Returns the line that runs the current test with these variables, from any directory of its workspace.
pub(super) fn command(variables: &[Variable]) -> String {
    if !is_test() {
        return format!("run this program with {}", shell::assignments(variables));
    }

    let mut words = vec![if is_nextest() { "cargo nextest run" } else { "cargo test" }.to_string()];
    let mut missing = Vec::new();
    match Target::current() {
        Some(target) => words.extend(target.flags(is_nextest())),
        None => {
            words.extend(env::var("CARGO_PKG_NAME").map(|name| format!("-p {name}")));
            missing.push("the --features of the test and its --test or --example, before the --");
        }
    }

    words.push("--".to_string());
    match test() {
        Some(name) => words.push(format!("--exact {}", shell::quoted(&name))),
        None if Test::current().thread.as_deref() == Some("main") => {}
        None => missing.push("--exact and the name of the test, which its thread does not tell"),
    }
    if arguments().iter().any(|argument| argument == "--ignored" || argument == "--include-ignored") {
        words.push("--include-ignored".to_string());
    }
    // Without capture, events and the user's own lines appear in order, also if the run passes or hangs.
    if !variables.is_empty() {
        words.push("--nocapture".to_string());
    }

    let line = Shell::of_user().line(variables, &words.join(" "));
    if missing.is_empty() { line } else { format!("{line} # add {}", missing.join(", and ")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_exact_filter_names_a_test() {
        for (line, name) in [
            ("--exact a::b --nocapture", Some("a::b")),
            ("--test-threads 1 a --exact --skip b", Some("a")),
            ("a", None),
            ("--exact a b", None),
            ("--exact --skip a", None),
        ] {
            let arguments = Vec::from_iter(line.split(' ').map(str::to_string));
            assert_eq!(exact_filter(&arguments).as_deref(), name, "{line}");
        }
    }
}

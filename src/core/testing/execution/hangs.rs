//! Prints the replay line of a run whose handler does not return, before the test is killed.

use super::once::trace_from;
use super::place::current_sweep;
use super::replay::{Replay, Reported};
use crate::base::time::Time;
use crate::base::warning::say_uncaptured;
use crate::run::pulse::{OnHang, SECONDS, Subject};
use crate::testing::harness::{self, Test};
use std::fs::File;
use std::io::Write;
use std::sync::Once;

/// Returns a function that reports the first hang of a sweep of the current test.
pub(in crate::testing) fn hang_reporter() -> OnHang {
    let test = Test::current();
    let first = Once::new();
    Box::new(move |subject, time| {
        test.clone().make_current();
        first.call_once(|| report(subject, time));
    })
}

fn report(subject: &Subject, time: Time) {
    let text = format!("{}: {}", harness::label().as_deref().unwrap_or("a sweep"), describe(subject, time));
    say_uncaptured(&text);

    // nextest holds back stderr until the test has ended.
    if harness::is_nextest()
        && let Ok(mut terminal) =
            File::options().write(true).open(if cfg!(windows) { "CONOUT$" } else { "/dev/tty" })
    {
        _ = writeln!(terminal, "\nnetsplit: {text}");
    }
}

fn describe(subject: &Subject, time: Time) -> String {
    let (run, replay) = match subject {
        Subject::SetUp(seed) => return format!("the set-up of seed {seed} has not returned for {SECONDS}s"),
        Subject::Seed(seed) => (format!("under seed {seed}"), Replay::Seed(*seed)),
        Subject::Case { case, healed } => {
            let duration = Some(*healed - Time::ZERO);
            let reported = Reported { case: case.clone(), sweep: current_sweep(), duration, check: None };
            (format!("in a variation of seed {}", case.seed), Replay::Case(Box::new(reported)))
        }
        #[cfg(feature = "explorer")]
        Subject::ExhaustiveSearch => {
            return format!(
                "the exhaustive search from seed 0 has not advanced for {SECONDS}s, so a handler may never return; \
                 search_states(0) runs the seeds alone"
            );
        }
    };

    let replay = replay.document(Some(trace_from(time))).render(None);
    format!("a handler or a check has not returned for {SECONDS}s, {run}\n{replay}")
}

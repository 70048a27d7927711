//! Prints the outcome of a run, in the words of its model.

use crate::system::terminal::{report, say, say_under};
use crate::system::{interrupt, progress};
use netsplit::internal::experiment::Trial;
use netsplit_scenario::internal::file::format_long;
use netsplit_scenario::internal::runner::{Finished, Observe, Runner};

fn print(finished: &Finished) {
    say_under(
        &format!("after {}", format_long(finished.end - finished.ready)),
        finished.outcome.iter().cloned(),
    );
}

/// Prints the outcome above the measures and verdicts, and says how they cover another time.
pub(crate) fn print_in_summary(runner: &Runner, finished: &Finished) {
    if finished.outcome.is_empty() {
        return;
    }
    print(finished);

    let operations = finished.metrics.measured_operations().iter();
    let open = match operations.filter(|it| it.responded.is_none_or(|(at, _)| at > finished.end)).count() {
        0 => None,
        1 => Some("1 open operation".to_string()),
        count => Some(format!("{count} open operations")),
    };
    let has_liveness = runner.experiment.properties.iter().any(|property| property.phase().is_some());
    let followed =
        Vec::from_iter(open.as_deref().into_iter().chain(has_liveness.then_some("the `eventually` checks")));
    if !followed.is_empty() {
        say_under("then", [format!("the run goes on to settle {}", followed.join(" and "))]);
    }

    let warm_up = runner.scenario.content.warm_up;
    if !warm_up.is_zero() {
        say_under("warm-up", [format!("the measures leave out the first {}", format_long(warm_up))]);
    }
}

/// Prints the outcome as a paragraph of a failure report.
pub(crate) fn print_in_failure(finished: &Finished) {
    if !finished.outcome.is_empty() {
        say("");
        print(finished);
    }
}

/// Prints the outcome of a shrunk run. That takes another run, which only a model with words for the `whole` one is worth.
pub(crate) fn print_of_shrunk(runner: &Runner, shrunk: Trial<'_>, whole: &Finished) {
    if whole.outcome.is_empty() || interrupt::happened() {
        return;
    }
    let trial = Trial { interrupted: Some(&interrupt::happened), ..shrunk };
    let finished = progress::during("running the shrunk case", || runner.run(&trial, &Observe::STORY));
    report(finished.map(|finished| print_in_failure(&finished)));
}

//! All solutions of a task fit its explanation, and none depends on the order of simultaneous events.

use super::changes::{Offer, SETTLING, each_run};
use super::{Rule, Run, Setup};
use crate::{runner, with_section};
use netsplit::check::shrink::Case;
use netsplit::fault::{Change, Edit};
use netsplit::internal::experiment::Trial;
use netsplit::simulation::time::{Duration, Time, format_span};
use netsplit_scenario::internal::file::tasks::TaskEntry;
use netsplit_scenario::internal::page::tasks;
use netsplit_scenario::internal::runner::{Observe, Runner};
use std::cell::LazyCell;
use std::hash::{DefaultHasher, Hash, Hasher};

/// The number of random orders that each attempt is graded in.
const ORDERS: u64 = 4;

struct Task {
    setup: Setup,
    place: usize,
    /// Its runs last until the changes have had their effects.
    grader: Runner,
}

impl Task {
    fn all_of(name: &str) -> Vec<Task> {
        let task = |place| {
            let setup = Setup::new(name, None);
            let duration = format!("duration={}", format_span(setup.end + SETTLING - Time::ZERO));
            let grader = runner(&setup.scenario, &[duration]).expect("a valid scenario").without_checks();
            Task { setup, place, grader }
        };
        (0..crate::annotations_of(crate::lesson(name)).tasks.len()).map(task).collect()
    }

    fn entry(&self) -> &TaskEntry {
        &self.grader.scenario.content.tasks[self.place]
    }

    fn is_solved_by(&self, case: &Case) -> bool {
        let finished = self.grader.run(&Trial::case(case), &Observe::STORY).expect("a run");
        tasks(&self.grader.scenario, &finished).expect("valid goals")[self.place].reached
    }

    /// Visits the runs that a student gets from the menus during this task.
    fn each_attempt(&self, visit: &mut dyn FnMut(&Run)) {
        let TaskEntry { controls, max_changes, solution, .. } = self.entry();
        let is_allowed = |offer: &Offer| controls.iter().flatten().any(|it| *it.get_ref() == offer.control);
        each_run(&self.setup, max_changes.unwrap_or(2), &is_allowed, visit);

        // A sample may miss the author's solution. One with settings is not a case.
        if let Ok(case) = format!("{}\n{}", self.setup.own, solution.join("\n")).parse() {
            visit(&self.setup.run(&case, self.setup.end + SETTLING));
        }
    }
}

/// Checks a quote from the explanation of a task against each of its solutions.
pub(super) fn check_explanation(name: &str, Rule { says, holds }: Rule) {
    let task = Task::all_of(name).into_iter().find(|task| task.entry().explanation.contains(says));
    let task = task.unwrap_or_else(|| panic!("no task of {name} explains: {says}"));

    let mut solutions = 0;
    task.each_attempt(&mut |run| {
        if task.is_solved_by(&run.case) {
            assert_eq!(holds(run), Some(true), "\"{says}\" is false in {name}:\n{}", run.case);
            solutions += 1;
        }
    });
    assert!(solutions > 0, "nothing solves the task of {name}");
    println!("{solutions:>7} solutions: {says}");
}

/// Shuffles the simultaneous arrivals and timers of each node, by moving these arrivals by up to a microsecond.
fn shuffled(run: &Run, order: u64) -> Case {
    let mut case = run.case.clone();
    for sent in &run.log().sent {
        let address = sent.address;
        let Some(arrival) = run.log().received.iter().find(|it| it.address == address) else { continue };
        let arrivals = run.log().received.iter().map(|it| (it.address.to, it.at));
        let events = arrivals.chain(run.log().fired.iter().copied());
        if events.filter(|event| *event == (address.to, arrival.at)).count() == 1 {
            continue;
        }

        let mut hasher = DefaultHasher::new();
        (order, address).hash(&mut hasher);
        let offset = Duration::from_nanos(hasher.finish() % 2_000);
        let moved = |delay: Duration| (delay + offset).saturating_sub(Duration::from_micros(1));

        match case.edits.iter_mut().find(|edit| edit.address == address) {
            Some(Edit { change: Change::Delay(delay) | Change::Duplicate(delay), .. }) => {
                *delay = moved(*delay)
            }
            Some(_) => {}
            None => case.edits.push(Edit {
                address,
                kind: None,
                change: Change::Delay(moved(arrival.at - sent.at)),
            }),
        }
    }
    case
}

#[test]
#[ignore = "takes seconds; `.ci/run reports` runs it"]
fn no_task_depends_on_the_order_of_simultaneous_events() {
    for scenario in with_section("steps") {
        for task in Task::all_of(&scenario.name) {
            task.each_attempt(&mut |run| {
                let is_solved = LazyCell::new(|| task.is_solved_by(&run.case));
                for case in (0..ORDERS).map(|order| shuffled(run, order)).filter(|case| *case != run.case) {
                    let other = task.is_solved_by(&case);
                    assert_eq!(
                        *is_solved, other,
                        "the order decides a task of {}:\n{}",
                        scenario.name, run.case
                    );
                }
            });
        }
    }
}

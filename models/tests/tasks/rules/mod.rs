//! A rule that a lesson states is a property of all runs that a student gets with one or two changes.
//!
//! All single changes are tried, and a sample of the pairs. With `NETSPLIT_FULL`, all pairs are.

mod broker;
mod changes;
mod paxos;
mod queue;
mod run;
mod solutions;
mod stores;
mod two_phase_commit;

use crate::{claims, runner, shipped};
use changes::{SETTLING, each_run};
use run::{Event, Run, Setup};
use solutions::check_explanation;

/// Returns whether a run obeys a rule, or `None` if the rule says nothing about it.
type Property = fn(&Run) -> Option<bool>;

struct Rule {
    /// A quote from the lesson, or from a caption, hint or explanation of its runs.
    says: &'static str,
    holds: Property,
}

/// Combines the verdicts on all instances of a rule in a run.
fn all(verdicts: impl IntoIterator<Item = bool>) -> Option<bool> {
    verdicts.into_iter().reduce(|one, other| one && other)
}

/// Checks rules of `reports/LESSON.md` in these scenarios, each with the settings that its page offers.
fn check(lesson: &str, scenarios: &[(&str, &[&str])], rules: &[Rule]) {
    let mut said = claims::body(lesson);
    said.extend(scenarios.iter().map(|(name, _)| texts(name)));
    for rule in rules {
        assert!(said.contains(rule.says), "{lesson} does not say: {}", rule.says);
    }

    let mut exercised = vec![0; rules.len()];
    for (name, settings) in scenarios {
        let mut visit = |run: &Run| {
            for (rule, count) in rules.iter().zip(&mut exercised) {
                let Some(holds) = (rule.holds)(run) else { continue };
                assert!(holds, "\"{}\" is false in {name} {:?}:\n{}", rule.says, run.settings, run.case);
                *count += 1;
            }
        };

        // The page of a slider has no menus.
        let max_changes: usize = if shipped(name).text.contains("[slider]") { 0 } else { 2 };
        each_run(&Setup::new(name, None), max_changes, &|_| true, &mut visit);
        for setting in *settings {
            each_run(&Setup::new(name, Some(setting)), max_changes.saturating_sub(1), &|_| true, &mut visit);
        }
    }

    for (rule, count) in rules.iter().zip(exercised) {
        assert!(count > 0, "no run exercises: {}", rule.says);
        println!("{count:>7} runs: {}", rule.says);
    }
}

/// Returns the captions, hints and explanations of a scenario.
fn texts(name: &str) -> String {
    let runner = runner(&shipped(name), &[]).expect("a valid scenario");
    let content = &runner.scenario.content;
    let captions = content.steps.iter().map(|step| step.caption.clone());
    let of_tasks = content.tasks.iter().map(|task| task.hints.concat() + &task.explanation);
    captions.chain(of_tasks).collect()
}

/// Asserts that a plausible rule survives the unchanged run, but not these changes from the menus.
fn assert_refuted(name: &str, lines: &[&str], holds: Property) {
    let setup = Setup::new(name, None);
    let verdict = |case: &_| holds(&setup.run(case, setup.end + SETTLING));
    assert_ne!(verdict(&setup.own), Some(false));

    let mut case = setup.own.clone();
    for line in lines {
        let mut offered = changes::offers(&setup, &case, setup.end).into_iter().map(|offer| offer.case);
        case = offered.find(|case| case.to_string().contains(line)).expect(line);
    }
    assert_eq!(verdict(&case), Some(false), "{case}");
}

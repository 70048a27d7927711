//! The captions of the lessons fit their runs.

use super::{shipped, solved, with_section};
use netsplit::internal::experiment::Trial;
use netsplit::internal::viewer;
use netsplit_command::internal::Portable;
use netsplit_scenario::internal::page::captions;
use netsplit_scenario::internal::runner::Observe;

/// Returns the number of events that have a caption, and that of all events.
fn captioned(scenario: &Portable, settings: &[String]) -> Result<(usize, usize), String> {
    let runner = super::runner(scenario, settings).expect("a valid scenario");
    let finished = runner.run(&Trial::of(runner.scenario.content.seed), &Observe::PAGE).expect("a run");
    let captions = captions(&runner.scenario, &finished.recording).map_err(|error| error.to_string())?;
    Ok((captions.last().map_or(0, |last| last.events), viewer::events(&finished.recording).count()))
}

#[test]
fn every_event_of_a_run_with_steps_has_its_caption() {
    let scenarios = with_section("steps");
    assert!(!scenarios.is_empty());
    for scenario in scenarios {
        let (told, all) = captioned(&scenario, &[]).unwrap_or_else(|error| panic!("{error}"));
        assert_eq!(told, all, "{}: events without a caption", scenario.name);
    }
}

#[test]
fn steps_that_do_not_fit_the_run_are_refused() {
    let error =
        |scenario: &Portable, setting: &str| captioned(scenario, &[setting.to_string()]).expect_err(setting);
    let crash = shipped("paxos_crash");
    let other_value = error(&crash, "mistake=ignores_accepted_values");
    assert!(other_value.starts_with("paxos_crash.toml:"), "{other_value}");
    assert!(other_value.contains("closest event is \"acceptor-2 receives Accept(n4@1.n4)"), "{other_value}");
    assert!(error(&crash, "network.delay=11ms").contains("at 0.011s"));
    assert!(error(&crash, "duration=95ms").ends_with("the run has no further event"));
}

/// Returns a run of twelve events, in four rounds, with these steps from line 7 on.
fn ballot(steps: &[&str]) -> Portable {
    let steps: String = steps.iter().map(|keys| format!("{{ caption = '', {keys} }},\n")).collect();
    let head = "model = 'paxos'\nduration = '50ms'\nparameters = { acceptors = 3, proposers = 1 }\n\
                network.delay = '10ms'\nstorage.sync_latency = '0ms'";
    Portable { name: "ballot".to_string(), text: format!("{head}\nsteps = [\n{steps}]"), matrix: None }
}

#[test]
fn a_step_ends_with_the_next_event_that_fits() {
    assert_eq!(captioned(&ballot(&["events = ['acceptor-1 receives Accept']"]), &[]), Ok((8, 12)));
    assert_eq!(captioned(&ballot(&["events = ['proposer-0 receives']"; 2]), &[]), Ok((5, 12)));
}

#[test]
fn an_answer_is_one_of_the_choices() {
    let read = |keys| super::runner(&ballot(&[keys]), &[]).map(drop).map_err(|error| error.to_string());
    assert_eq!(read("choices = ['A', 'B'], answer = 'B'"), Ok(()));

    let error = read("choices = ['A', 'B'], answer = 'C'").expect_err("no such choice");
    assert_eq!(error, r#"ballot.toml:7: the answer "C" is not one of the step's `choices`, ["A", "B"]"#);
}

#[test]
fn all_mistakes_in_steps_are_reported_at_once() {
    let steps = [
        ("events = ['acceptor-1 receives Prep']", "the closest event is \"acceptor-1 receives Prepare"),
        ("events = ['acceptor-0 receives Accept', 'acceptor-0 receives Prepare']", "does not happen after"),
        ("states = { aceptor-0 = '' }", "did you mean \"acceptor-0\"?"),
    ];
    let error = captioned(&ballot(&steps.map(|step| step.0)), &[]).expect_err("three mistakes");
    assert_eq!(error.lines().count(), 3, "{error}");
    for ((line, (_, problem)), number) in error.lines().zip(steps).zip(7..) {
        assert!(line.starts_with(&format!("ballot.toml:{number}: ")) && line.contains(problem), "{line}");
    }
}

#[test]
fn two_values_are_chosen_without_either_half_of_the_first_phase() {
    for (name, mistake) in
        [("paxos_crash", "ignores_accepted_values"), ("paxos_late", "accepts_below_promise")]
    {
        let check = &solved(&shipped(name), 1, &[format!("mistake={mistake}")])["checks"][0];
        assert!(check["name"] == "at most one value is chosen" && check["holds"] == false, "{name}: {check}");
    }
}

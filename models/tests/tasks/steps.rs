//! The captions of the lessons fit their runs.

use super::{shipped, solved, with_section};
use netsplit::check::experiment::Trial;
use netsplit_command::Portable;
use netsplit_scenario::page::captions;
use netsplit_scenario::runner::Observe;

/// Returns the number of events that have a caption, and that of all events.
fn captioned(scenario: &Portable, settings: &[String]) -> Result<(usize, usize), String> {
    let runner = super::runner(scenario, settings).expect("a valid scenario");
    let finished = runner.run(&Trial::of(runner.scenario.content.seed), &Observe::PAGE).expect("a run");
    let captions = captions(&runner.scenario, &finished.recording).map_err(|error| error.to_string())?;
    Ok((captions.last().map_or(0, |last| last.events), finished.recording.events().count()))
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
    assert!(other_value.contains("the next event is \"acceptor-0 receives Accept(n4@1.n4)"), "{other_value}");
    assert!(error(&crash, "network.delay=11ms").contains("at 0.011s"));
    assert!(error(&crash, "duration=90ms").ends_with("the run has no further event"));

    let edited =
        |from: &str, to: &str| Portable { text: crash.text.replacen(from, to, 1), ..shipped("paxos_crash") };
    let first = "receives Prepare(1.n3) from proposer-0 at 0.01s";
    assert!(captioned(&edited(first, "receives Prepare"), &[]).is_ok());
    assert!(captioned(&edited(first, "receives Prep"), &[]).is_err());
    assert!(
        error(&edited("{ acceptor =", "{ aceptor-0 ="), "seed=1").contains("did you mean \"acceptor-0\"?")
    );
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

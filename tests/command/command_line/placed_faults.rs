//! Faults at events, unreliable links and wipes in scenario files, and keys without an effect.

use crate::support::{empty_directory, netsplit_line};
use std::fs;
use std::path::PathBuf;

const COMMIT: &str = "model = 'two-phase-commit'\nduration = '3s'\n";

struct Place(PathBuf);

impl Place {
    /// Runs a command on a scenario, and checks its status and some parts of its output.
    #[track_caller]
    fn expect(&self, command: &str, scenario: &str, status: i32, parts: &[&str]) -> String {
        fs::write(self.0.join("s.toml"), scenario).unwrap();
        let output = netsplit_line(&self.0, command);
        let text = output.text();
        assert_eq!(output.status.code(), Some(status), "{scenario}\n{text}");
        parts.iter().for_each(|part| assert!(text.contains(part), "expected {part} for\n{scenario}\n{text}"));
        text
    }

    /// Expects that the saved failure replays, whole and shrunk.
    #[track_caller]
    fn expect_replay(&self) {
        let file =
            fs::read_dir(self.0.join("netsplit-failures")).unwrap().flatten().map(|entry| entry.file_name());
        let file =
            file.filter_map(|name| name.into_string().ok()).find(|name| name.starts_with("s-")).unwrap();
        for flag in ["", " --whole"] {
            self.expect(&format!("replay netsplit-failures/{file}{flag}"), "", 0, &["same     digest"]);
        }
    }
}

#[test]
fn a_fault_at_an_event_is_saved_and_shrunk_like_one_at_a_time() {
    let place = Place(empty_directory("event"));
    let scenario = |wipe| {
        format!(
            "model = 'paxos'\nduration = '3s'\nparameters = {{ proposers = 2, stagger = '1s' }}\n\
             [[faults]]\nwhen = 'proposer-0 receives Accepted #3'\nfor = '100ms'\ncrash = 'acceptor'\nwipe = {wipe}\n\
             [[faults]]\nwhen = 'proposer-1 sends Accept'\nduplicate = '5ms'"
        )
    };
    place.expect("sweep s.toml --seeds 0..5", &scenario(false), 0, &["in 5 seeds, with an effect in 5"]);
    place.expect(
        "run s.toml",
        &scenario(true),
        1,
        &["wipe acceptor-", "in every run: when proposer-1 sends Accept"],
    );
    place.expect_replay();
}

#[test]
fn liveness_is_judged_after_a_fault_at_an_event() {
    let place = Place(empty_directory("event-liveness"));
    let crash =
        format!("{COMMIT}[[faults]]\nwhen = 'coordinator receives Prepared #3'\ncrash = 'coordinator'\n");
    place.expect("run s.toml", &crash, 0, &["inconclusive eventually: nobody is in doubt"]);
    place.expect("run s.toml", &(crash + "for = '1s'"), 0, &["holds     eventually: nobody is in doubt"]);
}

#[test]
fn an_event_that_never_occurs_is_an_error_also_beside_a_fault_of_its_kind() {
    let place = Place(empty_directory("event-missed"));
    let crash = "for = '100ms'\ncrash = 'coordinator'";
    let scenario = format!(
        "{COMMIT}[[faults]]\nat = '1s'\n{crash}\n[[faults]]\nwhen = 'coordinator receives Vote'\n{crash}"
    );
    place.expect("run s.toml", &scenario, 2, &["the event never occurs, only with", "`Prepared`"]);
    place.expect("sweep s.toml --seeds 0..2", &scenario, 2, &["receives Vote never happens", "`Prepared`"]);

    let edit = "[[faults]]\nwhen = 'coordinator sends Prepare'";
    let twice = format!("{COMMIT}{edit}\ndrop = true\n{edit}\ndelay = '1ms'");
    place.expect("run s.toml", &twice, 2, &["the same message is changed already"]);
}

#[test]
fn links_are_unreliable_for_an_interval() {
    let place = Place(empty_directory("unreliable"));
    for (keys, label) in [
        ("loss = 0.3", "loss 30%, 1s to 2s"),
        ("loss = 0", "loss 0%"),
        ("loss = { node = 'coordinator', probability = 1 }", "loss 100% on coordinator | the rest"),
        (
            "duplication = { between = ['coordinator', 'participant-0'], probability = 0.5 }\none_way = true",
            "duplication 50% on coordinator > participant-0",
        ),
    ] {
        place.expect(
            "run s.toml",
            &format!("{COMMIT}[[faults]]\nat = '1s'\nfor = '1s'\n{keys}"),
            0,
            &[label],
        );
    }
}

#[test]
fn ordered_links_deliver_in_the_order_of_sending() {
    let place = Place(empty_directory("ordered"));
    let is_ordered = |keys: &str| {
        place.expect(
            "run s.toml --trace t.jsonl",
            &format!("model = 'abd'\nduration = '1s'\n{keys}"),
            0,
            &[],
        );
        let trace = fs::read_to_string(place.0.join("t.jsonl")).unwrap();
        let delivered = trace.lines().filter(|line| line.contains("\"delivered\""));
        delivered
            .filter_map(|line| line.split_once("\"n0>n1#")?.1.split('"').next()?.parse::<u64>().ok())
            .is_sorted()
    };
    assert!(is_ordered("network.ordered = true"));
    assert!(is_ordered("[[links]]\nfrom = 'replica'\nto = 'replica'\nordered = true"));
    assert!(!is_ordered("[[links]]\nfrom = 'client'\nto = 'replica'\nordered = true"));
}

#[test]
fn wrong_entries_are_explained() {
    let place = Place(empty_directory("event-errors"));
    for (keys, error) in [
        ("crash = 'coordinator'", "missing key \"at\" or \"when\""),
        ("when = 'leader sends'\ndrop = true", "s.toml:4: when: no node or role is named `leader`"),
        ("at = '1s'\ndelay = '1s'", "for an interval, use `loss`, `slow` or `duplication`"),
        ("at = '1s'\nloss = 30", "30 is not a probability"),
        ("at = '1s'\nloss = { probabilty = 0.3 }", "did you mean \"probability\"?"),
        ("at = '1s'\npause = 'coordinator'\nwipe = true", "`wipe` needs `crash` or `kill`"),
    ] {
        place.expect("run s.toml", &format!("{COMMIT}[[faults]]\n{keys}"), 2, &[error]);
    }
}

#[test]
fn keys_without_an_effect_are_reported() {
    let place = Place(empty_directory("unused"));
    let restart = "[[faults]]\nat = '1s'\nrestart = 'coordinator'\n";
    let links = |to| format!("[[links]]\nfrom = 'participant'\nto = '{to}'\ndelay = '1ms'\n");
    let unused = format!(
        "{COMMIT}{restart}{}[[files]]\nname = 'a'\ntext = ''",
        links("client").replace("participant", "client")
    );
    let used =
        format!("{COMMIT}{restart}{}[[faults]]\nat = '0.5s'\ncrash = 'coordinator'", links("coordinator"));

    for command in ["run s.toml", "sweep s.toml --seeds 0..2"] {
        let warnings = [
            "client to client has no effect",
            "[[files]] has no effect",
            "restart coordinator at 1s has no effect",
        ];
        place.expect(command, &unused, 3, &warnings);
        assert!(!place.expect(command, &used, 0, &[]).contains("has no effect"));
    }
    place.expect(
        "run paxos_crash --set faults.0.at=25ms",
        "",
        0,
        &["`at` takes precedence", "0.025s to the end"],
    );
}

#[test]
fn a_heal_needs_a_fault_of_links_in_force() {
    let place = Place(empty_directory("idle-heal"));
    let heal = "[[faults]]\nat = '2s'\nheal = true\n";
    let isolate = "[[faults]]\nat = '1s'\nisolate = 'coordinator'\n";
    for (fault, is_idle) in [("", true), (&format!("{isolate}for = '0.5s'"), true), (isolate, false)] {
        let status = if fault.is_empty() { 3 } else { 0 };
        let said = place.expect("run s.toml", &format!("{COMMIT}{heal}{fault}"), status, &[]);
        assert_eq!(said.contains("at 2s has no effect"), is_idle, "{said}");
    }
}

#[test]
fn within_needs_a_liveness_check_and_a_duration() {
    let place = Place(empty_directory("within"));
    let scenario = format!("{COMMIT}within = '9s'\n");
    assert!(!place.expect("run s.toml", &scenario, 0, &[]).contains("has no effect"));
    place.expect(
        "run s.toml",
        &format!("{scenario}checks = ['no transaction commits at one node and aborts at another']"),
        0,
        &["within has no effect"],
    );
    place.expect("run s.toml --set within=0s", &scenario, 2, &["within: expected a duration above 0s"]);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn correct_models_are_not_accused() {
    let place = Place(empty_directory("alarms"));
    for scenario in [
        "model = 'queue'\nparameters = { consumers = 1, guarantee = 'at_most_once' }\nnetwork.loss_probability = 0.1",
        "model = 'queue'\nparameters = { service = '300ms', visibility_timeout = '200ms' }\n\
         faults = [{ at = '1s', crash = 'producer' }]",
        "model = 'queue'\nparameters = { consumers = 1, prefetch = 4 }\nnemesis.kinds = ['kills']\n\
         checks = ['a single consumer processes messages in order']",
        "model = 'multi-paxos'\nparameters.replicas = 1\nnemesis.kinds = ['crashes']",
    ] {
        place.expect(
            "sweep s.toml --seeds 0..30 --search-states 0",
            &format!("duration = '4s'\n{scenario}"),
            0,
            &["30 finished, 0 failing", "holds     always"],
        );
    }
}

#[test]
fn a_node_is_down_until_its_last_crash_ends_or_an_entry_restarts_it() {
    let place = Place(empty_directory("nested"));
    let crash = |keys| format!("[[faults]]\ncrash = 'coordinator'\n{keys}\n");
    let restart = "[[faults]]\nat = '2s'\nrestart = 'coordinator'";
    for (faults, band) in [
        (crash("at = '1s'\nfor = '0.5s'") + &crash("at = '1.2s'\nfor = '0.8s'"), "1s to 2s"),
        (crash("at = '1s'") + &crash("at = '1.2s'\ninert = 'allowed'") + restart, "1s to 2s"),
        (crash("at = '1s'\nfor = '1.3s'") + &crash("at = '2.1s'\nfor = '0.4s'") + restart, "2.1s to 2.5s"),
        (crash("at = '0s'") + "[nemesis]\nkinds = ['crashes@coordinator']", "0s to the end"),
    ] {
        place.expect("run s.toml", &format!("{COMMIT}{faults}"), 0, &[&format!("crash coordinator, {band}")]);
    }
}

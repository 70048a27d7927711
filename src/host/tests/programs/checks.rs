//! The checks that programs bring into a sweep, their accounts, and the records that they read.

use super::*;
use netsplit::check::{Property, Sweep};
use netsplit::internal::experiment::{End, Experiment, Trial};
use netsplit::internal::finding::LeadUp;
use netsplit::simulation::time::Time;
use netsplit_host::harness::Harness;
use netsplit_host::internal::checks::{ends_with_status, no_program_fails};

/// Returns a simulation in which `host` runs beside a program that ends well.
fn pair(seed: u64, host: Host) -> Simulation<Packet> {
    let mut sim = Simulation::new(seed);
    sim.add("other", shell("true"));
    sim.add("node", host);
    sim
}

fn sweep<'a>(host: impl Fn() -> Host + Sync + 'a) -> Sweep<'a> {
    netsplit::check(move |seed| pair(seed, host())).seeds(0..1).search_states(0)
}

fn violated(sweep: Sweep<'_>) -> Option<String> {
    sweep.report().violation.map(|violation| violation.property)
}

#[test]
fn a_program_that_panics_fails_the_sweep() {
    need_namespaces!();
    fn client() {
        assert_eq!(1, 2);
    }
    let report = panic_of(|| sweep(|| Host::function(client)).shrink_runs(0).run());
    for part in ["`no program fails`", "status 101", "may_fail", "node  prints"] {
        assert!(report.contains(part), "{report}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_program_may_fail_or_be_expected_to() {
    need_namespaces!();
    let expecting_3 = |script| violated(sweep(|| shell(script).expect_exit_status(3)));

    assert_eq!(violated(sweep(|| shell("exit 3").may_fail())), None);
    assert_eq!(expecting_3("exit 3"), None);
    assert_eq!(expecting_3("exit 4").as_deref(), Some("no program fails"));
    assert_eq!(expecting_3("exit 0").as_deref(), Some("node ends with status 3"));
}

#[test]
fn the_checks_of_a_test_replace_and_precede_the_default_ones() {
    need_namespaces!();
    let with = |name, forbidden| {
        let holds = move |host: &Host| host.exit_status() != Some(forbidden);
        violated(sweep(|| shell("exit 3")).always_of_each(name, holds))
    };

    assert_eq!(with("no program fails", 101), None);
    assert_eq!(with("never 3", 3).as_deref(), Some("never 3"));
}

/// Returns the rows of the account of a script that violates `property`.
fn account(script: &str, property: Property<'static>) -> Vec<String> {
    let name = property.name.clone();
    let experiment = Experiment {
        scenario: Box::new(|seed| pair(seed, shell(script)).into()),
        faults: Default::default(),
        properties: vec![property],
        promises: Vec::new(),
        end: End::At(Time::ZERO + seconds(2)),
    };
    let Some(LeadUp::Account(entries)) = LeadUp::of(&experiment, &Trial::of(0), &name, false) else {
        return Vec::new();
    };
    entries.iter().map(|entry| format!("{} {}", entry.node, entry.text)).collect()
}

#[test]
fn the_account_of_a_hang_finds_its_node_without_a_reason() {
    need_namespaces!();
    let all_end = |world: &World| world.each::<Host>().all(|host| host.exit_status().is_some());
    for property in [ends_with_status("node", 0), Property::eventually_after_heal("all end", all_end)] {
        let rows = account("echo waiting; exec sleep 1000", property);
        assert_eq!(rows[..2], ["node prints its last line: waiting", "node is still running:"]);
    }
}

#[test]
fn output_that_looks_like_a_note_of_the_host_is_output() {
    need_namespaces!();
    let rows = account("echo is ready; echo bye; exit 3", no_program_fails());
    assert_eq!(rows[..rows.len() - 1], ["node prints: is ready"]);
}

/// Returns a program that writes the value of a Python expression to the file of the SDK, and keeps running.
fn reporting(expression: &str) -> Host {
    let script = format!(
        r#"
import json, os, time
def always(condition, details=None):
    record = dict(message="m", assert_type="always", must_hit=True, hit=True, condition=condition, details=details)
    return json.dumps(dict(antithesis_assert=record))
with open(os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"], "a") as file:
    file.write({expression})
time.sleep(999)"#
    );
    python(&script).in_harness(&Harness::default(), None)
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_false_assertion_fails_the_sweep_in_any_readable_form() {
    need_python!();
    assert_eq!(violated(sweep(|| reporting("always(True)"))), None);
    for record in [
        r"always(False) + '\n'",
        r"always(False, 'caf\udce9') + '\n'",
        r"always(False, float('nan')) + '\n'",
        r"always(False, 'x' * 3_000_000) + '\n'",
        "always(False)",
        "always(True) + always(False)",
    ] {
        assert_eq!(violated(sweep(|| reporting(record))).as_deref(), Some("no assertion fails"), "{record}");
    }
}

#[test]
fn a_missed_or_unreadable_assertion_fails_the_sweep() {
    need_python!();
    for (record, cause) in [
        ("always(False).replace('always', 'sometimes')", "passes under no seed"),
        ("always(None)", "condition"),
    ] {
        let report = panic_of(|| sweep(|| reporting(record)).run());
        assert!(report.contains(cause), "{report}");
    }
}

#[test]
fn an_unreadable_record_is_a_fact_of_the_run() {
    need_python!();
    for (host, cause) in [
        (reporting(r"always(None) + '\n'"), "missing field `condition`"),
        (reporting(r"always(False)[:-1] + '\n'"), "it is truncated"),
        (reporting("'{condition: false}'"), "key must be a string"),
        (shell(r#"echo '{"type": "ok", "f": "read"}'"#), "without an \"invoke\""),
        (shell(r#"printf '{"type": "invoke", "f": "read"}'; sleep 9"#), "without a newline"),
    ] {
        let mut sim = pair(1, host);
        sim.run_for(seconds(2));
        let all: Vec<String> = sim.caveats().unreadable().collect();
        assert!(matches!(&all[..], [one] if one.starts_with("node: ") && one.contains(cause)), "{all:?}");
    }
}

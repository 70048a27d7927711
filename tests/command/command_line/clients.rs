//! The clients of models: their options, their servers, and the marks on their operations.

use super::inputs::write;
use crate::support::{empty_directory, netsplit, netsplit_line};
use netsplit::client::RequestId;
use netsplit::observe::record::{Observer, Record, What};
use netsplit::process::{Mark, Outcome};
use netsplit::simulation::time::{Time, seconds};
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::models::Registry;
use serde_json::Value;
use std::collections::BTreeSet;

/// Runs a scenario for two seconds. Returns the summary, or the error.
fn run(test: &str, scenario: &str, flags: &[&str]) -> Result<Value, String> {
    let folder = empty_directory(test);
    write(&folder, "clients.toml", format!("duration = '2s'\n{scenario}"));
    let output = netsplit(&folder, &[&["run", "clients.toml", "--json"], flags].concat());
    serde_json::from_str(&output.stdout)
        .ok()
        .filter(|_| output.status.code() != Some(2))
        .ok_or_else(|| output.text())
}

#[test]
fn two_phase_commit_takes_a_client_table() {
    let digest = |parameters: &str, flags: &[&str]| {
        let scenario =
            format!("model = 'two-phase-commit'\nnetwork.loss_probability = 0.2\n[parameters]\n{parameters}");
        run("commit", &scenario, flags).map(|summary| summary["digest"].clone())
    };

    // The other options keep the defaults of the model.
    let released = Ok(digest("think_time = '7ms'", &[]).unwrap());
    assert_eq!(digest("client.arrivals.closed = '7ms'", &[]), released);
    assert_eq!(digest("think_time = '7ms'\nclient.arrivals.closed = '7ms'", &[]), released);
    assert_eq!(digest("think_time = '9ms'", &["--set", "client.arrivals.closed=7ms"]), released);

    for (parameters, flags, expected) in [
        (
            "think_time = '50ms'\nclient.arrivals.open = '7ms'",
            &[][..],
            "think_time contradicts client.arrivals",
        ),
        (
            "client.timeout = '1s'",
            &["--set", "client_timeout=2s"],
            "client_timeout contradicts client.timeout",
        ),
        ("client.timeout = '0s'", &[], "client.timeout is zero"),
    ] {
        let error = digest(parameters, flags).unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn a_client_asks_its_nearest_replica_first() {
    let topology = "[topology]\nround_trip_times = 'aws_rtt_2019.csv'\nnearest = true\n\
                    place.replica = ['Virginia', 'Ireland', 'Tokyo']\n";
    for model in ["dynamo", "abd"] {
        let unplaced = format!(
            "model = '{model}'\n[parameters]\nreplicas = 3\nclients = 1\nclient.timeout = '2s'\n{topology}"
        );
        let summary = run("nearest", &format!("{unplaced}place.client = ['Tokyo']"), &[]).unwrap();
        let is_asked = |replica| summary["metrics"]["messages"]["received"][replica]["Request"].is_number();
        assert_eq!(["replica-0", "replica-1", "replica-2"].map(is_asked), [false, false, true], "{model}");

        assert!(run("nearest", &unplaced, &[]).unwrap_err().contains("nearest has no effect"));
    }
}

#[derive(Clone, Default)]
struct Marks {
    invoked: BTreeSet<RequestId>,
    marks: Vec<(RequestId, Mark)>,
    /// Whether each failure was marked as a refusal before its response.
    failures: Vec<bool>,
}

impl Marks {
    fn of(model: &str, parameters: &str) -> Marks {
        let text = format!("model = '{model}'\nduration = '3s'\n[parameters]\n{parameters}");
        let scenario =
            Scenario::parse("marks.toml".into(), "marks".into(), text, &[], |_: &str| unreachable!())
                .unwrap();
        let make = netsplit_models::all().find(model).unwrap().simulation(Some(&scenario)).unwrap();
        let mut sim = make(1).unwrap();
        let marks = sim.observe(Marks::default());
        sim.run_for(seconds(3));
        sim.observer(marks).clone()
    }

    fn count(&self, mark: Mark) -> usize {
        self.marks.iter().filter(|(_, other)| *other == mark).count()
    }
}

impl Observer for Marks {
    fn observe(&mut self, record: Record<'_>) {
        match record.what {
            What::Invoked { client, operation, .. } => {
                _ = self.invoked.insert(RequestId { client, operation })
            }
            What::Responded { client, operation, outcome: Outcome::Failed, .. } => {
                self.failures.push(self.marks.contains(&(RequestId { client, operation }, Mark::Refused)));
            }
            _ => {}
        }
    }

    fn observe_mark(&mut self, _: Time, operation: RequestId, mark: Mark) {
        assert!(self.invoked.contains(&operation), "{mark:?} precedes the invocation of {operation:?}");
        self.marks.push((operation, mark));
    }
}

#[test]
fn open_loops_are_marked() {
    for model in ["two-phase-commit", "three-phase-commit", "paxos-commit", "saga", "snapshot"] {
        assert_eq!(Marks::of(model, "").count(Mark::OpenLoop), 0, "{model}");
        let open = Marks::of(model, "clients = 1\nclient.arrivals.open = '400ms'");
        assert_eq!(open.count(Mark::OpenLoop), 7, "{model}");
    }
    for model in ["queue", "rabbitmq", "mqtt", "zeromq", "nats", "jetstream"] {
        let marks = Marks::of(model, "");
        assert_eq!(marks.count(Mark::OpenLoop), marks.invoked.len().max(1), "{model}");
    }
}

#[test]
fn a_vote_or_a_conflict_is_a_refusal_and_a_timeout_is_not() {
    for (model, parameters, is_refusal) in [
        ("two-phase-commit", "refusal_percent = 20", true),
        ("two-phase-commit", "vote_timeout = '1ms'", false),
        ("saga", "", true),
        ("snapshot", "", true),
    ] {
        let failures = BTreeSet::from_iter(Marks::of(model, parameters).failures);
        assert_eq!(failures, [is_refusal].into(), "{model} {parameters}");
    }
}

#[test]
fn queued_messages_are_marked_when_they_are_processed() {
    for model in ["queue", "rabbitmq", "kafka"] {
        let marks = Marks::of(model, "");
        assert_eq!(marks.count(Mark::Queued), marks.invoked.len(), "{model}");
        assert!(marks.count(Mark::Processed) > 0, "{model}");
    }
}

#[test]
fn a_setting_that_misses_a_parameter_gets_a_warning() {
    let directory = empty_directory("surprises");
    let warnings = |flags: &str| netsplit_line(&directory, &format!("run --duration 100ms {flags}")).stderr;

    assert!(warnings("calls --set deadline=1s").contains("set parameters.deadline"));
    assert!(!warnings("calls --set parameters.deadline=1s").contains("set parameters.deadline"));
}

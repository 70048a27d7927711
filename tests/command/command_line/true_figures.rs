//! A figure that is asked for is drawn and says only what is true, or the command fails.

use crate::support::{empty_directory, netsplit_line, netsplit_quoted};
use std::fs;

#[test]
fn a_figure_without_data_is_an_error_that_names_the_measures() {
    let directory = empty_directory("no-figure");
    fs::write(directory.join("own.toml"), "model = 'lease'\nduration = '2s'\nplots = ['availability']")
        .unwrap();
    for line in [
        "plot lease --seeds 1 --duration 2s --plot availability --out saved",
        "merge saved",
        "plot own.toml --seeds 1",
        "sweep own.toml --seeds 1 --search-states 0 --out sweep",
        "run own.toml --out run",
        "run lease --duration 2s --plot latency-cdf --out flag",
    ] {
        let output = netsplit_line(&directory, line);
        output.assert_code(2).assert_contains("is not written").assert_contains("y=gauge:leaders");
        assert!(!output.text().contains("TCP"), "{output:?}");
    }
    netsplit_line(&directory, "merge saved --plot x=time,y=gauge:leaders").assert_code(0);
    netsplit_line(&directory, "run paxos --plot counted --out counted")
        .assert_code(2)
        .assert_contains("only `netsplit sweep` draws it");
}

const WORDED: &str = "model = 'abd'\nduration = '300ms'\ndescription = 'Three replicas'
    plots = ['name=f,x=time,y=availability,y_label=Served by three']
    variables.pause = '50ms'
    parameters = { replicas = 3, client.arrivals.closed = '10ms' }
    network.delay = { uniform = ['1ms', '2ms'] }
    faults = [{ at = '100ms', for = '= pause', crash = 'replica-0' }]";

/// Returns the figure and the page that a command draws of [`WORDED`].
fn drawn(name: &str, command: &str, flags: &str) -> [String; 2] {
    let directory = empty_directory(name);
    fs::write(directory.join("own.toml"), WORDED).unwrap();
    netsplit_quoted(&directory, &format!("{command} own.toml {flags} --out out")).assert_code(0);
    if command != "run" {
        netsplit_line(&directory, "merge out").assert_code(0);
    }
    ["f.svg", "index.html"].map(|file| fs::read_to_string(directory.join("out").join(file)).unwrap())
}

#[test]
fn a_changed_scenario_is_titled_by_what_it_shows() {
    for (command, flags, change) in [
        ("run", "--set replicas=5", "with replicas=5"),
        ("plot", "--seeds 1 --set replicas=5", "with replicas=5"),
        ("run", "--set pause=80ms", "with pause=80ms"),
        ("run", "--delay 3ms", "with delay=3ms"),
        ("run", "--set no_faults=true", "with no_faults=true"),
        ("run", "--fault 'crash replica-1 at 0s'", "with crash replica-1 at 0s"),
        ("run", "--nemesis pauses", "with nemesis"),
        ("plot", "--seeds 1 --vary replicas=5,7", ""),
        ("plot", "--seeds 1 --vary replicas=5,3", ""),
    ] {
        let [figure, page] = drawn("changed-title", command, flags);
        assert!(figure.contains("availability over time") && figure.contains(change), "{flags}: {figure}");
        assert!(
            !figure.contains("hree") && !page.contains("Three replicas") && page.contains(change),
            "{flags}"
        );
    }
}

#[test]
fn a_scenario_keeps_its_words_while_the_figure_shows_it() {
    for (command, flags) in [
        ("run", "--set replicas=3 --set pause=0.05s --duration 400ms"),
        ("run", "--set clients=2"),
        ("plot", "--seeds 1 --vary clients=1,2"),
    ] {
        let [figure, page] = drawn("same-title", command, flags);
        assert!(figure.contains("Three replicas") && figure.contains("Served by three"), "{flags}");
        assert!(page.contains("Three replicas"), "{flags}");
    }

    let [figure, _] =
        drawn("same-title", "run", "--set replicas=5 --set description=Five --plot y_label=Mine");
    assert!(figure.contains(">Five<") && figure.contains(">Mine<"), "{figure}");
}

#[test]
fn a_figure_against_the_varied_key_keeps_its_words() {
    let directory = empty_directory("written-for-sweeps");
    fs::write(directory.join("own.toml"), WORDED.replace("x=time", "x=replicas,title=By size")).unwrap();
    netsplit_line(&directory, "plot own.toml --seeds 1 --vary replicas=5,7 --out out").assert_code(0);
    assert!(fs::read_to_string(directory.join("out/f.svg")).unwrap().contains(">By size<"));
}

#[test]
fn the_lag_of_dead_consumers_grows_under_a_new_leader() {
    let lag = |duration: &str| {
        let faults = "--fault 'crash consumer at 1s' --fault 'crash broker at 2s for 1s'";
        let line = format!("run kafka --duration {duration} --set checks=[] {faults} --json");
        let json = netsplit_quoted(&empty_directory("lag"), &line).json();
        json["metrics"]["gauges"]["consumer lag"]["max"].as_u64().expect("a count")
    };
    assert!(lag("40s") > 2 * lag("3s"));
}

#[test]
fn a_topic_without_consumers_has_no_lag() {
    let json = netsplit_line(&empty_directory("no-lag"), "run kafka_acks --json").json();
    let gauges = json["metrics"]["gauges"].as_object().expect("gauges");
    assert_eq!(Vec::from_iter(gauges.keys()), ["truncated"]);
}

#[test]
fn a_varied_key_without_an_effect_is_refused() {
    let directory = empty_directory("idle-key");
    let scenario = "model = 'mm1'\nduration = '1s'\nvariables.disk = '1ms'\nstorage.sync_latency = '= disk'
        links = [
            { from = 'client', to = 'station', delay = '1ms', loss_probability = 0 },
            { from = 'station', to = 'client', delay = '1ms' },
        ]";
    fs::write(directory.join("own.toml"), scenario).unwrap();
    for (flags, why) in [
        ("paxos_aws --vary delay=1ms,100ms", "all nodes are in regions"),
        ("paxos_aws --vary delay=1ms,100ms --part 1/2", "all nodes are in regions"),
        ("paxos_aws --vary faults.0.for=1s,2s --set no_faults=true", "no_faults=true"),
        ("own.toml --vary delay=1ms,5ms", "[[links]]"),
        (
            "own.toml --vary utilization=0.1,0.2 --vary disk=1ms,5ms",
            "--vary disk has no effect: no node waits",
        ),
        ("raft --duration 1s --vary network.delay_of.Nothing=1ms,5ms", "no message is of this kind"),
    ] {
        netsplit_line(&directory, &format!("plot {flags} --seeds 2")).assert_code(2).assert_contains(why);
        assert!(!directory.join("plots").exists(), "{flags}");
    }
    netsplit_line(&directory, "plot own.toml --seeds 1 --vary loss=0%,10% --plot y=mean").assert_code(0);
}

#[test]
fn a_load_in_percent_is_no_overload() {
    let directory = empty_directory("percent");
    for line in ["run mm1 --set utilization=80", "plot mm1 --vary utilization=0.5,80"] {
        netsplit_line(&directory, line).assert_code(2).assert_contains("did you mean 80%?");
    }
    netsplit_line(&directory, "run mm1 --set utilization=80 --set overload=true --duration 100ms")
        .assert_code(0);
}

#[test]
fn a_figure_of_a_partial_partition_has_the_clients_on_neither_side() {
    let directory = empty_directory("third-side");
    let fault = "{ at = '1s', for = '1s', partial = true, partition = [['client-0', 'replica-0'], ['client-1', 'replica-1']] }";
    fs::write(directory.join("s.toml"), format!("model = 'abd'\nduration = '3s'\nfaults = [{fault}]"))
        .unwrap();
    let output = netsplit_line(&directory, "run s.toml --plot availability --out out");
    let csv = fs::read_to_string(directory.join("out/availability.csv")).unwrap();
    assert!(csv.contains("\nclient-2,"), "{csv}: {output:?}");
}

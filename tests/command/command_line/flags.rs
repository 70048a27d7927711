//! Names, flags and values as people type them.

use crate::support::{Capture, command, empty_directory};
use netsplit::fault::{DiskFault, Fault, LinkFault};
use netsplit::network::links::Links;
use netsplit::simulation::NodeId;
use netsplit::simulation::clock::Offset;
use netsplit::simulation::time::milliseconds;
use std::fs;
use std::path::Path;

/// Runs a line whose words may be in quotes, expects its status, and returns its output.
#[track_caller]
fn expect(directory: &Path, line: &str, status: i32) -> String {
    let words = line.split(['\'', '"']).enumerate().flat_map(|(index, part)| match index % 2 {
        0 => part.split_whitespace().collect(),
        _ => vec![part],
    });
    let (code, printed) = command(directory, &[]).args(words).capture().code_and_text();
    assert_eq!(code, status, "{line}: {printed}");
    printed
}

#[track_caller]
fn digest(directory: &Path, line: &str) -> String {
    expect(directory, line, 0).lines().find(|line| line.starts_with("digest ")).expect("a digest").to_string()
}

#[test]
fn a_name_says_what_it_stands_for_and_a_file_comes_first() {
    let directory = empty_directory("resolver");
    fs::create_dir(directory.join("paxos")).expect("a directory");
    fs::write(directory.join("raft.toml"), "model = 'paxos'\nduration = '1s'").expect("a file");

    for (name, expected) in [
        ("paxos", "paxos stands for the model with its defaults"),
        ("2PC --duration 1s", "(two-phase-commit, seed 1"),
        ("cap", "cap stands for the scenario store_partition"),
        ("raft", "(paxos, seed 1"),
    ] {
        let printed = expect(&directory, &format!("run {name}"), 0);
        assert!(printed.contains(expected), "{printed}");
    }
}

#[test]
fn flags_give_the_run_of_a_file_with_the_same_keys() {
    let directory = empty_directory("flags");
    let file = "model = 'paxos'\nduration = '90s'\nseed = 7\n\
                network = { loss_probability = 0.3, delay = { uniform = ['5ms', '9ms'] } }\n\
                faults = [{ crash = 'acceptor-0', at = '1s', for = '2s' }]";
    fs::write(directory.join("own.toml"), file).expect("a file");
    let flags = "paxos --seed 7 --duration 1m30s --loss 30% --delay 5ms..9ms";

    for time in [
        " at 1s for 2s",
        " at 1s until 3s",
        ", 1s to 3s",
        " from 1s to 3s",
        " for 2s after 1s",
        " between 1s and 3s",
        " at 1s..3s",
    ] {
        let line = format!("replay {flags} --fault 'crash acceptor-0{time}'");
        assert_eq!(digest(&directory, &line), digest(&directory, "run own.toml"));
    }
    assert_ne!(digest(&directory, &format!("run {flags}")), digest(&directory, "run own.toml"));

    for (scenario, own) in [("own.toml", "crash acceptor-0"), ("paxos_crash", "crash proposer-0")] {
        let printed = expect(&directory, &format!("run {scenario} --fault 'pause acceptor-1 for 50ms'"), 0);
        assert!(printed.contains(own) && printed.contains("pause acceptor-1, 0s to 0.05s"), "{printed}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_fault_is_typed_as_it_is_printed() {
    let directory = empty_directory("fault-lines");
    for fault in [
        "kill replica-0, 1s to the end",
        "isolate replica-0, 1s to 2s",
        "partition replica-0 > replica-1, 1s to 2s",
        "partition replica-0 client-0 | the rest, 1s to 2s",
        "wipe replica-0, at 1s",
        "loss 30%, 1s to 2s",
        "duplication 30% on replica-0 | replica-1, 1s to 2s",
        "slow replica-0 | replica-1 +50ms, 1s to 2s",
        "slow replica-0 replica-1 +50ms, 1s to 2s",
        "crash replica-0, 1s to 1s",
        "clock replica-0 -2s, 1s to 2s",
        "clock replica-0 +500ppm, 1s to 2s",
        "disk replica-0 slow +50ms, 1s to 2s",
        "drop when replica-0 sends #3",
    ] {
        fs::write(directory.join("s.toml"), "model = 'abd'\nduration = '3s'\nallow = ['inert_faults']")
            .expect("a file");
        let printed = expect(&directory, &format!("run s.toml --fault '{fault}'"), 0);
        assert!(printed.contains(fault), "{fault}: {printed}");
    }

    for fault in [
        "",
        "crash",
        "crash acceptor at",
        "crash acceptor at 2s until 1s",
        "partition a | b | c",
        "loss 200%",
        "partition acceptor-0 and acceptor-1",
        "crash acceptor-0 at 1s and 2s",
    ] {
        assert!(expect(&directory, &format!("run paxos --fault '{fault}'"), 2).contains("error: --fault"));
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn each_fault_and_its_repair_reach_the_run_as_they_are_displayed() {
    let directory = empty_directory("fault-round-trip");
    let (node, by) = (NodeId::new(0), milliseconds(50));
    let links = |one_way| Links { from: vec![node], to: vec![NodeId::new(1), NodeId::new(2)], one_way };

    for fault in [
        Fault::Crash(node),
        Fault::Kill(node),
        Fault::Pause(node),
        Fault::Wipe(node),
        Fault::Partition(links(false)),
        Fault::Partition(links(true)),
        Fault::SlowLinks { links: links(false), by },
        Fault::Link { links: links(true), fault: LinkFault::loss(0.125) },
        Fault::Link { links: links(false), fault: LinkFault::duplication(0.5) },
        Fault::JumpClock { node, by: Offset::behind(by) },
        Fault::DriftClock { node, parts_per_million: 500 },
        Fault::Disk { node, fault: DiskFault::Slow(by) },
    ] {
        let repair = fault.repair().map(|repair| format!("; {repair} at 0.3s")).unwrap_or_default();
        let plan = format!("{fault} at 0.1s{repair}");
        // The replicas read no clock.
        let status = if matches!(fault, Fault::JumpClock { .. }) { 3 } else { 0 };
        let printed =
            expect(&directory, &format!("run abd --duration 1s --trace t.jsonl --fault '{plan}'"), status);
        assert!(repair.is_empty() || printed.contains("0.1s to 0.3s"), "{printed}");
        assert!(!printed.contains("nothing to repair"), "{printed}");

        let trace = fs::read_to_string(directory.join("t.jsonl")).expect("a trace");
        for applied in fault.repair().iter().chain([&fault]) {
            assert!(trace.contains(&format!("\"{applied}\"")), "{applied}");
        }
    }
}

#[test]
fn sides_can_be_words() {
    let directory = empty_directory("fault-words");
    for (typed, meant) in [
        ("acceptor-0 and acceptor-1 from the rest", "acceptor-0 acceptor-1 | the rest"),
        ("between acceptor-0 and proposer-0", "acceptor-0 | proposer-0"),
        ("from acceptor-0 to proposer-0", "acceptor-0 > proposer-0"),
    ] {
        let printed = expect(&directory, &format!("run paxos --fault 'partition {typed} from 0s to 1s'"), 0);
        assert!(printed.contains(&format!("partition {meant}, 0s to 1s")), "{printed}");
    }
}

#[test]
fn flags_without_an_effect_are_reported() {
    let directory = empty_directory("idle-flags");
    for (line, expected) in [
        ("run paxos --nemesis crashes --set no_faults=true", "also disables"),
        ("run paxos --fault 'crash acceptor-0' --set no_faults=true", "also disables"),
        ("run raft --trace a.mmd", "Mermaid draws at most"),
        ("run abd --duration 1s --loss 1 --set 'checks=[]'", "write 1% for one in a hundred"),
        ("run paxos_aws --delay 1ms", "network.delay has no effect"),
    ] {
        let printed = expect(&directory, line, 0);
        assert!(printed.contains(expected), "{line}: {printed}");
    }
}

#[test]
fn the_output_says_how_a_line_was_read() {
    let directory = empty_directory("readings");
    for (line, expected) in [
        ("sweep paxos --seeds 1..3 --search-states 0", "leaves out seed 3"),
        ("run paxos --set network.duplication_probability=1", " duplicated"),
        ("explain 2pc --set participants=2 --set clients=1", "only its first 500ms"),
    ] {
        let printed = expect(&directory, line, 0);
        assert!(printed.contains(expected), "{line}: {printed}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn parts_and_pages_keep_the_flags() {
    let directory = empty_directory("kept-flags");
    let sweep =
        "sweep paxos --seeds 2 --vary acceptors=3..5 --loss 10% --fault 'crash acceptor-0 at 5ms for 1s'";
    expect(&directory, &format!("{sweep} --part 1/2 --out a"), 0);
    expect(&directory, &format!("{sweep} --part 2/2 --out b"), 0);
    expect(&directory, "merge a b --search-states 0 --out merged", 0);
    expect(&directory, &format!("{sweep} --search-states 0 --out whole"), 0);

    let read = |file| fs::read_to_string(directory.join(file)).expect(file);
    assert_eq!(read("merged/sweep.csv"), read("whole/sweep.csv"));
    assert_eq!(read("merged/sweep.csv").lines().count(), 1 + 3);
    assert!(read("merged/index.html").contains("crash acceptor-0 at 5ms for 1s"));
}

#[test]
fn a_failure_file_keeps_the_flags_and_serves_all_commands() {
    let directory = empty_directory("failure-as-name");
    let seed = "paxos_crash --seed 7 --fault 'crash acceptor-0 at 1ms'";
    assert!(expect(&directory, &format!("shrink {seed}"), 2).contains("sweep paxos_crash --fault"));
    let printed = expect(&directory, &format!("shrink {seed} --set mistake=ignores_accepted_values"), 0);
    let file = printed.split_whitespace().find(|word| word.ends_with(".json")).expect("a failure file");

    assert_eq!(
        digest(&directory, &format!("run {file} --set mistake=none")),
        digest(&directory, &format!("run {seed}"))
    );
    expect(&directory, &format!("replay {file} --whole"), 0);
    expect(&directory, &format!("replay {file} --seed 8"), 2);
    expect(&directory, &format!("replay {file} --loss 0.1"), 2);
    expect(&directory, &format!("explain {file}"), 1);
    expect(&directory, &format!("sweep {file} --seeds 1 --search-states 0 --no-shrink"), 1);

    assert!(expect(&directory, &format!("list {file}"), 0).contains("failure of paxos_crash, seed 7"));
    assert!(expect(&directory, &format!("template {file}"), 0).contains("seed = 7"));
    let saved = fs::read(directory.join(file)).expect("a file");
    assert!(!expect(&directory, &format!("run {file} --no-shrink"), 1).contains("cannot overwrite"));
    assert_eq!(fs::read(directory.join(file)).expect("a file"), saved);
}

#[test]
fn a_failure_file_keeps_the_plots_that_read_no_file() {
    let directory = empty_directory("plots-of-failure");
    let scenario = "model = 'paxos'\nduration = '1s'\nplots = ['latency-cdf', 'availability,reference=curve.csv']\n\
                    parameters.mistake = 'ignores_accepted_values'";
    fs::write(directory.join("s.toml"), scenario).expect("a file");
    fs::write(directory.join("curve.csv"), "x,y\n0,1\n1,1\n").expect("a file");
    let printed = expect(&directory, "run s.toml --no-shrink", 1);
    let file = printed.split_whitespace().find(|word| word.ends_with(".json")).expect("a failure file");

    assert!(expect(&directory, &format!("run {file} --no-shrink --out out"), 1).contains("are left out"));
    assert!(
        directory.join("out/latency-cdf.svg").exists() && !directory.join("out/availability.svg").exists()
    );
}

#[test]
fn a_name_with_one_meaning_is_suggested() {
    let directory = empty_directory("suggestions");
    for (typed, meant) in [
        ("rnu paxos", "run"),
        ("simulate paxos", "run"),
        ("run paxso", "paxos"),
        ("run paxos --duraton 5s", "--duration"),
        ("run paxos --latency 5ms", "--delay"),
        ("sweep paxos --runs 10", "--seeds"),
        ("run paxos --acceptors 5", "--set acceptors=5"),
        ("run paxos --nodes=5", "--set acceptors=5"),
        ("sweep paxos_duel --acceptors 3", "--set acceptors=3"),
        ("run dynamo --set r=2", "read_quorum"),
        ("run paxos --set sync_latency=1ms", "storage.sync_latency"),
        ("run paxos --loss 10", "10%"),
        ("run paxos --fault 'crash Acceptor0'", "acceptor-0"),
        ("run raft --fault 'kill leader at 2s'", "@leader"),
    ] {
        let printed = expect(&directory, typed, 2).replace('\'', "");
        assert!(printed.contains(&format!("did you mean \"{meant}\"?")), "{typed}: {printed}");
    }
}

#[test]
fn any_other_error_lists_what_exists() {
    let directory = empty_directory("no-suggestions");
    for (typed, listed) in [
        ("visualize queue latency", "\"sweep\""),
        ("run paxos --seeds 10", "--seeds is a flag of sweep"),
        ("run paxos --jitter 5ms", "\"--delay\""),
        ("run paxos --trusts", "\"--trust\""),
        ("replay paxos 42", "--seed"),
        ("run queue --set lambda=80", "\"arrivals\""),
        ("run paxos --fault 'crash 3 acceptors at 0s'", "\"acceptor-2\""),
        ("run paxos --fault 'crash acceptor-3'", "\"acceptor-2\""),
        ("guide nemesis", "\"faults\""),
    ] {
        let printed = expect(&directory, typed, 2);
        assert!(printed.contains(listed) && !printed.contains("did you mean"), "{typed}: {printed}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_line_with_one_reading_is_accepted() {
    let directory = empty_directory("one-reading");
    for (typed, meant) in [
        ("--set loss=30% --set delay=7ms", "--loss 30% --delay 7ms"),
        ("--fault 'crash `acceptor-0` at 2ms until 2s'", "--fault 'crash acceptor-0 at 2ms until 2s'"),
        ("--fault 'crash acceptor-0, at 2ms'", "--fault 'crash acceptor-0 at 2ms'"),
        ("--duration '1 day'", "--duration 24h"),
        ("--loss 10% --set loss=0.1 --duration 1m --set duration=60s", "--loss 10% --duration 1m"),
    ] {
        let [typed, meant] = [typed, meant].map(|flags| digest(&directory, &format!("run paxos {flags}")));
        assert_eq!(typed, meant);
    }

    let acks = |value: &str| digest(&directory, &format!("run kafka --duration 1s --set acks={value}"));
    assert_eq!(acks("1"), acks("leader"));

    let table = |key: &str| {
        expect(
            &directory,
            &format!("sweep paxos --seeds 2 --search-states 0 --vary {key}=0,30% --out out"),
            0,
        );
        fs::read_to_string(directory.join("out/sweep.csv")).expect("a table").replacen(key, "", 1)
    };
    assert_eq!(table("loss"), table("network.loss_probability"));
}

#[test]
fn a_finished_sweep_says_where_its_measures_are() {
    let directory = empty_directory("verbose-merge");
    expect(&directory, "sweep paxos --seeds 1 --search-states 0 --out out", 0);
    let printed = expect(&directory, "merge out --verbose", 0);
    assert!(printed.contains("sweep.csv has its measures"), "{printed}");
}

#[test]
fn the_table_of_a_figure_is_its_own_reference() {
    let directory = empty_directory("own-reference");
    expect(
        &directory,
        "sweep abd --duration 1s --seeds 1 --search-states 0 --vary loss=0,0.5 --plot name=a,y=availability --out a",
        0,
    );
    let table = fs::read_to_string(directory.join("a/a.csv")).expect("a table");
    let in_percent =
        |line: &str| line.split(',').take(2).map(|cell| format!("{cell}e2,")).collect::<String>() + "\n";
    fs::write(directory.join("plain.csv"), String::from_iter(table.lines().skip(1).map(in_percent)))
        .expect("a file");

    let figure = |file: &str| {
        let printed = expect(
            &directory,
            &format!("merge a --plot 'name=b,y=availability,reference=old: {file}' --out b"),
            0,
        );
        assert!(printed.contains("note: b: ") && printed.matches(".csv:").count() == 1, "{printed}");
        fs::read_to_string(directory.join("b/b.svg")).expect("a figure")
    };
    assert_eq!(figure("a/a.csv"), figure("plain.csv"));
}

#[test]
fn flags_that_contradict_each_other_are_refused() {
    let directory = empty_directory("contradictions");
    for line in [
        "run paxos --loss 10% --set network.loss_probability=0",
        "run paxos --loss 10% --set loss=0",
        "run paxos --duration 3s --set duration=5s",
        "run paxos --set acceptors=3 --set parameters.acceptors=5",
        "run paxos --seed 3 --set seed=4",
        "run abd --set workload.read_share=1 --set workload={}",
        "sweep paxos --delay 5ms --vary delay=1ms,2ms",
    ] {
        assert!(expect(&directory, line, 2).contains("the flags set both"), "{line}");
    }
}

#[test]
fn too_many_rows_or_windows_are_refused_with_the_limit() {
    let directory = empty_directory("sizes");
    for (line, limit) in [
        (
            "sweep abd --vary replicas=1..1000 --vary clients=1..1000",
            "1000000 combinations: expected at most 100000",
        ),
        ("run abd --set availability_window=1ns --plot availability --out out", "expected at most 1000000"),
        ("sweep abd --set availability_window=1us --out out", "expected at most 1000000"),
    ] {
        assert!(expect(&directory, line, 2).contains(limit), "{line}");
    }
}

#[test]
fn a_run_of_weeks_is_printed_in_days() {
    let directory = empty_directory("weeks");
    let flags = "--duration 20d --set clients=1 --set client.arrivals.open=30min --fault 'crash replica at 2d for 36h'";
    let printed = expect(&directory, &format!("run abd {flags} --plot availability --out out"), 0);
    for expected in [", 20d with", "crash replica-0, 2d to 3d12h", " per hour"] {
        assert!(printed.contains(expected), "{expected}: {printed}");
    }
    assert!(
        fs::read_to_string(directory.join("out/availability.svg")).expect("a figure").contains("Time (d)")
    );
}

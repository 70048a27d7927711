//! Names, flags and values as people guess them.

use crate::support::{Capture, command, empty_directory, shell};
use netsplit::clock::Offset;
use netsplit::fault::{DiskFault, Fault, LinkFault};
use netsplit::links::Links;
use netsplit::node::NodeId;
use netsplit::time::milliseconds;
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
        let printed =
            expect(&directory, &format!("run abd --duration 1s --trace t.jsonl --fault '{plan}'"), 0);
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
        ("run paxos --fault 'isolate acceptor-0 at 5s for 2s'", "isolate acceptor-0 at 0s for 2s"),
        ("run paxos --nemesis crashes --set no_faults=true", "also disables"),
        ("run paxos --fault 'crash acceptor-0' --set no_faults=true", "also disables"),
        ("run paxos_aws --delay 1ms", "does not apply between nodes in regions"),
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
fn a_soak_ends_at_its_time_and_keeps_the_settings() {
    let directory = empty_directory("soak-flags");
    expect(&directory, "soak paxos --time 0s", 0);

    let line = "soak zoo/paxos_small_quorum --no-shrink --set storage.sync_latency=123us";
    let printed = expect(&directory, line, 1);
    let file = printed.split_whitespace().find(|word| word.ends_with(".json")).expect("a failure file");
    assert!(expect(&directory, &format!("template {file}"), 0).contains("123us"));
}

#[test]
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
                    faults = [{ isolate = 'acceptor-0', at = '0.9s' }]";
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
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_refused_line_prints_one_that_works() {
    let directory = empty_directory("corrections");
    for (typed, meant) in [
        ("paxos --nodes=5", "run paxos --set acceptors=5"),
        ("run paxso", "run paxos"),
        ("help dynamo", "list dynamo"),
        ("run paxos --partition", "run paxos --nemesis partitions"),
        ("run paxos --crash 2", "run paxos --fault 'crash acceptor-0 acceptor-1'"),
        (
            "run paxos --fault 'pause node0 node1 for 1s'",
            "run paxos --fault 'pause acceptor-0 acceptor-1 for 1s'",
        ),
        ("run paxos --fault 'partition at 0s'", "run paxos --fault 'partition acceptor-0 at 0s'"),
        ("run paxos --loss 10 --latency 5 --time 30", "run paxos --loss 10% --delay 5ms --duration 30s"),
        (
            "run paxos --set loss=0.1 --set nodes=5",
            "run paxos --set network.loss_probability=0.1 --set acceptors=5",
        ),
        ("run paxos --runs 1-2 --search-states 0", "sweep paxos --seeds 1..=2 --search-states 0"),
        ("run paxos --duplicate 5", "run paxos --set network.duplication_probability=5%"),
        ("run paxos --delay 10ms --jitter 5ms", "run paxos --delay 5ms..15ms"),
        ("run paxos --delay 10..50ms", "run paxos --delay 10ms..50ms"),
        ("run paxos --set acceptors=5,proposers=3", "run paxos --set acceptors=5 --set proposers=3"),
        ("run paxos --diagram run.mmd", "run paxos --trace run.mmd"),
        (
            "run paxos --crash acceptor-4 --at 1 --nodes 5",
            "run paxos --set acceptors=5 --fault 'crash acceptor-4 at 1s'",
        ),
        (
            "run paxos --fault 'crash node 1 at 1s and restart at 30s'",
            "run paxos --fault 'crash acceptor-1 at 1s until 30s' --duration 40s",
        ),
        ("run --model paxos --nemesis crash,split", "run paxos --nemesis crashes,partitions"),
        (
            "sweep paxos --seed 7 --search-states 0 --loss 0:0.2:0.1",
            "sweep paxos --seeds 7..=7 --search-states 0 --vary network.loss_probability=0,0.1,0.2",
        ),
        ("course --lang py", "course new --language python course-python"),
        ("run dynamo --r 2 --w 3", "run dynamo --set read_quorum=2 --set write_quorum=3"),
        ("run cap --duration 1m --mode CP", "run cap --duration 1m --set model=abd"),
        ("run raft --requests 10", "run raft --set client.operations=10"),
        ("run mm1", "run queue"),
        ("run xyzzy --byzantine 1", " list"),
        (
            "run 2pc --fault 'crash coordinator after prepare for 1s'",
            "run 2pc --fault 'crash coordinator when coordinator sends Prepare for 1s'",
        ),
        (
            "run paxos --fault 'drop prepare to acceptor-1'",
            "run paxos --fault 'drop when proposer-0 sends Prepare to acceptor-1'",
        ),
        ("zoo --list", "list zoo"),
        ("guide run", "run --help"),
        ("help partitions", "guide faults"),
    ] {
        let printed = expect(&directory, typed, 2).replace('"', "'");
        assert!(printed.trim_end().ends_with(meant), "{typed}: {printed}");
        expect(&directory, meant, 0);
    }

    let printed = expect(&directory, "run paxos --xyzzy 1 --shrink --nodes 5", 2);
    assert!(printed.contains("`--xyzzy 1` is left out") && !printed.contains("-- --"), "{printed}");
    assert!(printed.trim_end().ends_with("run paxos --set acceptors=5"), "{printed}");
    assert!(expect(&directory, "template paxos -o my.toml", 2).contains("template paxos > my.toml"));
    assert!(expect(&directory, "list zoo", 0).contains("zoo/paxos_small_quorum"));
    assert!(expect(&directory, "lab publish paxos", 2).contains("lab paxos --out out"));
    assert!(expect(&directory, "fuzz 2pc", 2).contains("sweep 2pc --nemesis all"));
    assert!(expect(&directory, "run queue --arrival-rate 80", 2).contains("12500us"));
    fs::write(directory.join("node"), "").expect("a file");
    assert!(expect(&directory, "maelstrom echo node", 2).contains("test --bin node --workload echo"));
    assert!(expect(&directory, "guide paxos", 0).starts_with("# "));

    for line in ["xyzzy", "run missing.toml --latency 5", "run paxos --set xyzzy=1", "run paxos --loss 200"] {
        assert!(!expect(&directory, line, 2).contains("Try:"), "{line}");
    }
}

/// Returns the line that is suggested for a refused one.
#[track_caller]
fn suggestion(directory: &Path, typed: &str) -> String {
    let printed = expect(directory, typed, 2);
    printed.rsplit_once("netsplit ").expect(&printed).1.trim().to_string()
}

#[test]
fn a_guessed_failure_file_leads_to_one_that_exists() {
    let directory = empty_directory("guessed-failure");
    let run = suggestion(&directory, "replay failure.json");
    expect(&directory, &format!("{run} --no-shrink"), 1);

    let replay = suggestion(&directory, "replay out/failure.json --trace");
    assert!(replay.contains("netsplit-failures") && replay.ends_with("--trace run.svg"), "{replay}");
    expect(&directory, &replay, 0);
}

#[test]
fn a_program_runs_without_a_scenario_file() {
    let directory = empty_directory("guessed-program");
    fs::write(directory.join("hello.sh"), "echo hello").expect("a file");
    assert!(suggestion(&directory, "grade hello.sh --workload echo").starts_with("maelstrom test "));
    if crate::skip::lacks_namespaces() {
        return;
    }

    let line = format!("\"$0\" {}", suggestion(&directory, "run hello.sh --nodes 2 --logs"));
    let printed = shell(&directory, &line).capture().stdout;
    assert_eq!(printed.matches("| hello").count(), 2, "{line}: {printed}");
}

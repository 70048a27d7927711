//! Files that the first release wrote open in this one. They are in `models/tests/released`, beside their scenario: two parts of a
//! sweep and their result, a sweep that was interrupted, and a failure as it was found and after shrinking.
//! Those of a later release are in a directory with the name of its commit.

use crate::support::{empty_directory, netsplit_line};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Copies the files to a folder of the test.
fn copy(test: &str) -> PathBuf {
    let to = empty_directory(test);
    copy_all(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released"), &to)
        .expect("the files can be copied");
    to
}

fn copy_all(from: &Path, to: &Path) -> io::Result<()> {
    if from.is_file() {
        return fs::copy(from, to).map(drop);
    }
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let name = entry?.file_name();
        copy_all(&from.join(&name), &to.join(&name))?;
    }
    Ok(())
}

/// Returns the rows of a table, each with its cells by the names of the columns.
fn rows(csv: &str) -> Vec<Vec<(&str, &str)>> {
    let mut lines = csv.lines().map(|line| line.split(',').collect::<Vec<&str>>());
    let head = lines.next().expect("a line with the names of the columns");
    lines.map(|cells| head.iter().copied().zip(cells).collect()).collect()
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn parts_merge_to_the_result_of_then() {
    let folder = copy("parts");
    for release in [".", "62bd7ea", "39814a7", "2f4886f", "a8c4ee81"] {
        assert_parts_merge(&folder.join(release));
    }
}

fn assert_parts_merge(folder: &Path) {
    let merged = netsplit_line(folder, "merge part-1 part-2 --no-shrink --search-states 0 --out merged");
    merged.assert_code(1);
    assert_has_cells(&folder.join("merged/sweep.csv"), &folder.join("sweep.csv"));
}

/// Asserts that a table has the rows and cells of an earlier one. It may have more columns.
fn assert_has_cells(now: &Path, then: &Path) {
    let [then, now] = [then, now].map(|file| fs::read_to_string(file).expect("a table"));
    // The columns of the median seed were named for availability.
    let then = then
        .replace("seed_availability", "seed_ok_in_time_share")
        .replace("side_availability", "side_ok_in_time_share");
    let (then, now) = (rows(&then), rows(&now));
    assert_eq!(then.len(), now.len());
    for (then, now) in then.iter().zip(&now) {
        let missing: Vec<_> = then.iter().filter(|cell| !now.contains(cell)).collect();
        assert!(missing.is_empty(), "{missing:?} is not in {now:?}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_figures_of_a_finished_sweep_are_redrawn() {
    let folder = copy("finished");
    for (release, has_staleness) in
        [("62bd7ea", false), ("39814a7", true), ("2f4886f", true), ("a8c4ee81", true)]
    {
        let directory = folder.join(release);
        let merged = netsplit_line(&directory, "merge finished --no-shrink --search-states 0 --out redrawn");
        let is_drawn = |figure: &str| directory.join(format!("redrawn/{figure}.svg")).exists();
        for figure in ["availability", "latency-over-time", "latency-cdf", "throughput"] {
            assert!(is_drawn(figure), "{release}: no {figure}: {merged:?}");
        }

        let figure = "availability-against-staleness";
        let missing = format!("{figure} is not written: missing from runs that an earlier version saved");
        assert_eq!(is_drawn(figure), has_staleness, "{release}: {merged:?}");
        assert_eq!(merged.stderr.contains(&missing), !has_staleness, "{release}: {merged:?}");
    }
}

#[test]
fn earlier_availability_is_not_pooled_in_silence() {
    let directory = copy("mixed").join("2f4886f");
    let merge =
        |parts| netsplit_line(&directory, &format!("merge {parts} --no-shrink --search-states 0 --json"));
    let earlier = merge("part-1 part-2");
    earlier.assert_contains("whose availability can hide outages");
    assert_eq!(earlier.json()["rows"][0]["metrics"]["deadline_ms"], 10_000.0);

    // A new part has today's client, but one that has begun keeps its own.
    let sweep = "sweep variables.toml --seeds 0..4 --part 2/2 --no-shrink --out new";
    netsplit_line(&directory, sweep).assert_code(0);
    merge("part-1 new").assert_code(2).assert_contains("a part of another sweep");

    let saved = fs::read_to_string(directory.join("part-2/part-2-of-2.jsonl")).expect("a part");
    let mut header: serde_json::Value = saved.lines().next().expect("a line").parse().expect("a header");
    header["finished"] = 0.into();
    fs::write(directory.join("new/part-2-of-2.jsonl"), format!("{header}\n")).expect("a file");
    netsplit_line(&directory, &format!("{sweep} --resume")).assert_code(0);
    assert_eq!(merge("part-1 new").json()["rows"][0]["warnings"][0], "mixed-versions");
}

#[test]
fn a_merge_says_that_earlier_runs_cannot_show_whether_they_have_settled() {
    let directory = copy("start").join("a8c4ee81");
    let merge = |parts| netsplit_line(&directory, &format!("merge {parts} --no-shrink --search-states 0"));
    merge("part-1 part-2").assert_contains("not-settled cannot appear");

    netsplit_line(&directory, "plot mm1 --duration 12s --seeds 2 --out new").assert_code(0);
    let current = merge("new");
    assert!(!current.assert_code(0).stderr.contains("cannot appear"), "{current:?}");
}

#[test]
fn saved_sweeps_of_built_in_scenarios_keep_their_times_and_deadlines() {
    let directory = copy("built-in").join("2f4886f");
    for saved in ["queue", "leader"] {
        netsplit_line(&directory, &format!("merge {saved} --plot availability --out redrawn")).assert_code(0);
        let [then, now] = [saved, "redrawn"]
            .map(|it| fs::read_to_string(directory.join(it).join("availability.csv")).expect(it));
        assert_eq!(then, now);
    }
}

/// With a delay of 100 ms, the default timers of that release serve nobody.
#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_failure_and_a_sweep_keep_default_timers_that_are_too_short() {
    let directory = copy("timers").join("a8c4ee81");
    let template = netsplit_line(&directory, "template short-timers.json").stdout;
    fs::write(directory.join("again.toml"), template).expect("a file");
    for scenario in ["short-timers.json", "again.toml"] {
        netsplit_line(&directory, &format!("run {scenario} --no-shrink"))
            .assert_code(1)
            .assert_contains("(timeout)");
    }

    netsplit_line(&directory, "merge short-timers --plot name=a,x=delay,y=availability --out redrawn")
        .assert_code(0);
    let [then, now] =
        ["short-timers", "redrawn"].map(|it| fs::read_to_string(directory.join(it).join("a.csv")).expect(it));
    assert_eq!(then, now);

    let merged = netsplit_line(&directory, "merge short-part --no-shrink --search-states 0 --json");
    merged.assert_contains("closed = \\\"10ms\\\" }, attempts = 1").assert_contains("timeout = \\\"200ms");

    let resume = "sweep abd --delay 100ms --seeds 2 --duration 2s --part 1/2 --resume --out short-part";
    netsplit_line(&directory, resume).assert_code(0).assert_contains("part 1/2: 1 run");
}

/// Commit 2f4886f started each file at zero. On one clock, the second outage is after the run, which is refused.
#[test]
fn a_saved_sweep_opens_although_its_tables_are_read_differently() {
    let directory = copy("outages").join("2f4886f/outages");
    netsplit_line(&directory, "run outages.toml")
        .assert_code(2)
        .assert_contains("no failure is within the run");

    let merged = netsplit_line(&directory, "merge . --plot availability --out redrawn");
    merged.assert_code(0).assert_contains("these are the saved results");
    let [then, now] = ["availability.csv", "redrawn/availability.csv"]
        .map(|it| fs::read_to_string(directory.join(it)).expect(it));
    assert_eq!(then, now);
}

/// Digests and the positions of stalls depend on the machine's `/bin/sh`, so these files are not replayed.
#[test]
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
fn failures_of_programs_open() {
    if super::skip::lacks_namespaces() {
        return;
    }
    let folder = copy("programs");
    for file in ["62bd7ea/program.json", "39814a7/dns.json", "39814a7/stall.json"] {
        let text = fs::read_to_string(folder.join(file)).expect(file);
        netsplit_command::check_failure(&netsplit_models::all(), &text).expect(file);
    }
}

/// The command of the node has a placeholder. It violates the check only with the value from `password.txt`.
#[test]
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
fn a_failure_gets_its_secret_back() {
    if super::skip::lacks_namespaces() {
        return;
    }
    let replayed = netsplit_line(&copy("secret").join("39814a7"), "replay secret.json --trust");
    replayed.assert_code(0).assert_contains("\nreproduced");
}

#[test]
fn an_interrupted_sweep_goes_on() {
    let folder = copy("interrupted");
    let rest = "sweep worker_pauses.toml --seeds 0..400 --resume --no-shrink --search-states 0 --json --out interrupted";
    let resumed = netsplit_line(&folder, rest);
    let whole =
        netsplit_line(&folder, &rest.replace(" --resume", "").replace("--out interrupted", "--out whole"));
    let [resumed, whole] = [resumed, whole].map(|output| {
        let text = output.stdout.replace("interrupted/", "whole/").replace("interrupted\\", "whole\\");
        serde_json::from_str::<serde_json::Value>(&text).expect("a summary as JSON")["rows"][0].take()
    });
    assert_eq!(resumed["seeds"], 400);
    for same in ["/failing_seeds", "/checks", "/faults", "/metrics/messages/sent"] {
        assert_eq!(resumed.pointer(same).expect(same), whole.pointer(same).expect(same));
    }

    // The first release saved no sums, and did not follow open operations.
    assert_eq!(resumed["warnings"][0], "earlier-version");
    let [resumed, whole] = [&resumed, &whole].map(|row| &row["metrics"]["measures"]);
    assert!(resumed["availability"].is_null());
    assert_eq!(resumed["operations_per_s"]["value"], whole["operations_per_s"]["value"]);
}

/// The scenario is a model with its defaults, which the rest of the runs must have, too.
#[test]
fn a_killed_sweep_ends_with_the_numbers_of_then() {
    let directory = copy("killed").join("a8c397d8");
    let resume = "sweep 2pc --vary delay=50ms,100ms --seeds 20 --search-states 0 --resume --out killed";
    netsplit_line(&directory, resume).assert_code(0);

    assert!(!directory.join("killed/part-old.jsonl").exists(), "the sweep has started over");
    assert_has_cells(&directory.join("killed/latency-against-delay.csv"), &directory.join("resumed.csv"));
}

#[test]
fn plots_of_models_with_their_defaults_keep_their_numbers() {
    let directory = copy("plots").join("a8c397d8/plots");
    for (model, figure) in [
        ("2pc", "latency-against-delay.csv"),
        ("abd", "latency-against-delay.csv"),
        ("mm1", "latency-against-utilization.csv"),
        ("multi-paxos", "latency-against-delay.csv"),
        ("paxos", "latency-against-loss.csv"),
        ("raft", "latency-against-delay.csv"),
    ] {
        let redrawn = format!("{model}-redrawn");
        netsplit_line(&directory, &format!("merge {model} --out {redrawn}")).assert_code(0);
        assert_has_cells(&directory.join(redrawn).join(figure), &directory.join(model).join(figure));
    }
}

/// The first two drop an acknowledgement and a batch. HotStuff's replicas send to themselves. The last contains a table of
/// outages, in which another outage follows one without an end.
#[test]
fn failures_of_models_with_their_defaults_violate_their_checks() {
    let directory = copy("defaults").join("a8c397d8");
    for (file, check) in [
        ("acknowledgements.json", "no transaction commits at one node and aborts at another"),
        ("batches.json", "no request is applied twice"),
        ("to-itself.json", "all committed blocks are on one chain"),
        ("blank-end.json", "a majority stores every acknowledged write"),
    ] {
        for run in ["", "--whole"] {
            let replayed =
                netsplit_line(&directory, &format!("replay {file} {run} --json")).assert_code(0).json();
            let checks = replayed["checks"].as_array().expect("the checks");
            let is_violated = checks.iter().any(|it| it["name"] == check && it["verdict"] == "violated");
            assert!(is_violated && replayed["reproduced"] == true, "{file} {run}: {replayed}");
        }
    }
}

#[test]
fn failures_are_reproduced_to_the_digest() {
    let folder = copy("failures");
    for file in [
        "whole-run.json",
        "shrunk.json",
        "62bd7ea/whole-run.json",
        "62bd7ea/shrunk.json",
        "62bd7ea/overlapping.json --whole",
        "39814a7/whole-run.json",
        "39814a7/shrunk.json",
        "39814a7/shrunk.json --whole",
        "39814a7/liveness.json",
        "39814a7/liveness.json --whole",
        "39814a7/triggered.json",
        "39814a7/triggered.json --whole",
        "2f4886f/whole-run.json",
        "2f4886f/shrunk.json",
        "2f4886f/shrunk.json --whole",
        "2f4886f/searched.json",
        "a8c4ee81/whole-run.json",
        "a8c4ee81/shrunk.json",
        "a8c4ee81/shrunk.json --whole",
        "a8c4ee81/short-timers.json",
    ] {
        let replayed = netsplit_line(&folder, &format!("replay {file}"));
        let text = &replayed.assert_code(0).stdout;
        assert!(text.contains("  same     digest ") && text.ends_with("\nreproduced\n"), "{file}: {text}");
    }
}

#[test]
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
fn a_renamed_key_can_be_set_by_either_name() {
    let models = netsplit_models::all();
    for (in_file, set) in [("time_out", "timeout"), ("timeout", "time_out"), ("time_out", "time_out")] {
        let text = format!(
            "model = \"maelstrom\"\nduration = \"1s\"\n[parameters]\ncommand = [\"sh\"]\n{in_file} = \"0s\"\n"
        );
        let scenario = netsplit_command::internal::Portable { name: "old".to_string(), text, matrix: None };
        assert!(scenario.runner(&models, &[]).is_err_and(|error| error.to_string().contains("above 0")));
        scenario.runner(&models, &[format!("{set}=1s")]).expect("the setting replaces the key");
    }
    let text = "duration = \"1s\"\n[nodes.a]\ncommand = [\"sh\"]\nsees = [\"/no/such/file\"]\n".to_string();
    let checked = netsplit_command::internal::Portable { name: "old".to_string(), text, matrix: None }
        .runner(&models, &[]);
    assert!(checked.is_err_and(|error| error.to_string().contains("/no/such/file: no such file")));
}

#[test]
fn a_violation_that_only_an_earlier_engine_has_is_no_nondeterminism() {
    let folder = copy("other-engine");
    netsplit_line(
        &folder,
        "sweep zoo/bully_skips_halt --seeds 0..8 --search-states 0 --no-shrink --part 1/1 --out new",
    );
    let passes = |seed: &u64| {
        netsplit_line(&folder, &format!("run zoo/bully_skips_halt --seed {seed} --no-shrink"))
            .status
            .success()
    };
    let seed = (0..8).find(passes).expect("a seed that passes");

    let path = folder.join("new/part.jsonl");
    let text = fs::read_to_string(&path)
        .unwrap()
        .replace(&format!("\"engine\":{}", netsplit::ENGINE), "\"engine\":6");
    let failing = (0..8).map(|seed| format!("\"lowest_failing\":{seed}"));
    fs::write(
        path,
        failing.fold(text, |text, old| text.replace(&old, &format!("\"lowest_failing\":{seed}"))),
    )
    .unwrap();

    let merged = netsplit_line(&folder, "merge new --search-states 0");
    let text = &merged.assert_code(1).stdout;
    assert!(
        text.contains("beside that part") && !text.contains("determinis") && !text.contains("--seed"),
        "{text}"
    );
}

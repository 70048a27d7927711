//! The commands of `docs/gallery.md` draw its pictures. `NETSPLIT_BLESS=1` rewrites the pictures.

use crate::support::{Capture, Output, command, empty_directory, words};
use netsplit_tests::root;
use serde_json::Value as Json;
use std::fs;
use std::path::{Path, PathBuf};

fn docs() -> PathBuf {
    root().join("docs")
}

/// Returns the gallery, and a new directory with its scenarios.
fn gallery(name: &str) -> (String, PathBuf) {
    let gallery = fs::read_to_string(docs().join("gallery.md")).expect("the page");
    let directory = empty_directory(name);
    for (name, text) in
        gallery.split("```").filter_map(|block| block.strip_prefix("toml\n# ")?.split_once('\n'))
    {
        fs::write(directory.join(name), text).expect("a file");
    }
    (gallery, directory)
}

/// Runs a command without the searches that no figure depends on.
fn draw(directory: &Path, line: &str) -> Output {
    let search = if line.starts_with("run") { None } else { Some("--search-states=0") };
    command(directory, &[]).args(words(line)).args(search).capture()
}

fn succeeds(directory: &Path, line: &str) -> String {
    let output = draw(directory, line);
    // On a slow machine, a sweep logs its progress. A merge into a sweep's directory has a note on the page there.
    // Two variants of two-phase commit commit alike. Each table gets a summary.
    let notes =
        ["index.html keeps its figures", "presumed nothing is hidden behind presumed abort", " rows; "];
    let is_expected =
        |said: &str| said.starts_with("netsplit: ") || notes.iter().any(|note| said.contains(note));
    let is_quiet = output.stderr.lines().all(is_expected);
    assert!(output.status.success() && is_quiet, "{line}: {output:?}");
    output.stdout
}

/// Values from closed forms, or from simulations that share no code with netsplit: a figure, the first cells of a row of its CSV file, and
/// the value that the first band in that row must hold.
const EXPECTED: [(&str, &str, f64); 45] = [
    ("sizes", "2,first_come", 45.0),
    ("sizes", "8,first_come", 115.0),
    ("sizes", "8,processor_sharing", 33.33),
    ("orders", "0.8,fcfs", 110.0),
    ("orders", "0.8,ps", 50.0),
    ("orders", "0.8,sjf", 43.5),
    ("orders", "0.8,srpt", 21.9),
    ("open", "3,closed", 11.97),
    ("open", "8,closed", 20.9),
    ("open", "8,open", 50.0),
    ("retries", "0.5,three retries", 1.875),
    ("retries", "0.9,three retries", 3.439),
    ("retries", "0.9,a token bucket", 1.0),
    ("storm", "1,30", 70.0),
    ("storm", "2,30", 0.0),
    ("slowest", "1", 20.0),
    ("slowest", "10", 33.11),
    ("slowest", "50", 42.48),
    ("presumed", "20ms,presumed_nothing", 60.0),
    ("presumed", "20ms,presumed_abort", 60.0),
    ("presumed", "20ms,presumed_commit", 80.0),
    ("locks", "16,two-phase-commit", 307.1),
    ("locks", "64,two-phase-commit", 198.9),
    ("locks", "16,three-phase-commit", 219.2),
    ("locks", "64,three-phase-commit", 159.5),
    ("doubt", "8s,two-phase-commit", 8000.0),
    ("doubt", "8s,three-phase-commit", 610.0),
    ("doubt", "8s,paxos-commit", 450.0),
    ("flexible", "2", 2.87),
    ("flexible", "5", 8.735),
    ("leader", "0.7,3", 10.98),
    ("leader", "0.7,5", 15.12),
    ("leader", "0.7,9", 22.83),
    ("batches", "2", 500.0),
    ("batches", "10", 833.3),
    ("batches", "50", 961.5),
    ("partial", "PreVote,6", 0.0),
    ("partial", "PreVote and CheckQuorum,6", 1.0),
    ("failures", "3,0.1", 0.972),
    ("failures", "7,0.3", 0.874),
    ("failures", "7,0.7", 0.126),
    ("stale", "0ms", 0.578),
    ("stale", "10ms", 0.213),
    ("conflicts", "4", 1.182),
    ("conflicts", "16", 22.29),
];

fn assert_bands_hold(name: &str, csv: &str) {
    let low = csv.lines().next().and_then(|head| head.split(',').position(|column| column.contains("_low")));
    for (_, row, expected) in EXPECTED.iter().filter(|(figure, ..)| *figure == name) {
        let line = csv.lines().find(|line| line.starts_with(&format!("{row},"))).expect(row);
        let ends = Vec::from_iter(
            line.split(',').skip(low.expect(name)).take(2).map(|it| it.parse::<f64>().unwrap()),
        );
        assert!((ends[0]..=ends[1]).contains(expected), "{name}: {line} does not hold {expected}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn each_picture_is_what_the_command_above_it_writes() {
    let ((gallery, directory), mut pictures) = (gallery("pictures"), 0);
    for example in gallery.split("```sh\nnetsplit ").skip(1) {
        let (line, below) = example.split_once("```").expect("the end of the block");
        let name =
            below.split("](figures/").nth(1).and_then(|rest| rest.split_once(".svg)")).expect("a picture").0;
        let text = succeeds(&directory, line);
        let written = text.lines().find_map(|line| {
            line.strip_prefix("  wrote ")?.strip_suffix(&format!("/{name}.{{svg,png,pdf,csv}}"))
        });
        let file = directory.join(written.expect(name)).join(name);
        let drawn = fs::read(file.with_extension("svg")).expect(name);
        assert_bands_hold(name, &fs::read_to_string(file.with_extension("csv")).expect(name));
        let path = docs().join(format!("figures/{name}.svg"));
        if std::env::var_os("NETSPLIT_BLESS").is_some() {
            fs::write(&path, &drawn).expect("a file");
        }
        assert!(
            fs::read(&path).is_ok_and(|kept| kept == drawn),
            "{name}.svg is stale; NETSPLIT_BLESS=1 rewrites it"
        );
        pictures += 1;
    }

    // A test of `tests/scenarios` checks the diagrams of stories, and `tests/how_a_run_works.rs` that of its page.
    pictures += gallery.matches("```rust").count() + 1;
    assert_eq!(pictures, fs::read_dir(docs().join("figures")).expect("the pictures").count());
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_table_the_files_and_the_figures_state_one_p99() {
    let (_, directory) = gallery("p99");
    let plots = "--plot name=line,y=p99 --plot latency-cdf";
    let text = succeeds(
        &directory,
        &format!(
            "sweep mm1 --seeds 0..3 --set service_time=100ms --set duration=300s --set warm_up=100s --vary utilization=0.1,0.8 {plots} --out out"
        ),
    );
    let read = |name: &str| fs::read_to_string(directory.join("out").join(name)).expect(name);
    let last = |name: &str, column: &str| {
        let table = read(name);
        let place =
            table.lines().next().and_then(|head| head.split(',').position(|it| it == column)).expect(column);
        table.lines().last().and_then(|row| row.split(',').nth(place)?.parse::<f64>().ok()).expect("a number")
    };
    let p99 = last("sweep.csv", "p99_ms");
    assert!(
        p99 > 1_000.0 && p99 != last("sweep.csv", "seed_p99_median_ms"),
        "the test needs a sweep in which they differ"
    );
    assert!((last("line.csv", "p99_ms") - p99).abs() < 1e-6);
    let json: Json = serde_json::from_str(&read("summary.json")).expect("JSON");
    assert_eq!(json["rows"][1]["metrics"]["latency"]["p99_ms"], p99);
    assert!(read("latency-cdf.svg").contains(&format!("p99 {} ms", (p99 / 10.0).round() * 10.0)));
    assert!(text.contains(&format!(" {}s", p99.round() / 1e3)), "{p99}: {text}");
    let csv = read("line.csv");
    succeeds(&directory, "merge out --plot title=Again");
    assert!(read("line.svg").contains(">Again<") && read("line.csv") == csv);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_figure_that_cannot_be_drawn_loses_no_runs() {
    let (_, directory) = gallery("errors");
    let error = |line: &str| {
        let output = draw(&directory, line);
        assert_eq!(output.status.code(), Some(2), "{line}: {output:?}");
        output.stderr
    };
    let sweep = "sweep paxos.toml commit.toml --set duration=1s --vary clients=1,2 --seeds";
    // These are found before any run.
    for (flags, cause) in [
        ("--plot y=p99", "needs --out"),
        ("--plot y=p99,name=../a --out out", "expected letters"),
        ("--plot y=p99,name=sweep --out out", "another `name`"),
        ("--plot y=p99 --plot y=p99,size=slide --out out", "another `name`"),
        ("--plot y=p99,reference=none.csv --out out", "none.csv"),
        ("--set 'plots=[{y=\"p99\",titel=\"\"}]'", "did you mean \"title\""),
    ] {
        assert!(error(&format!("{sweep} 0..1000000000 {flags}")).contains(cause), "{flags}");
    }
    assert!(
        error(&format!("{sweep} 0..1 --plot y=gauge:doubt --out out"))
            .contains("the model has [\"in doubt\"]")
    );
    fs::write(directory.join("goal.csv"), "clients,ms\n1,100\n2,120\n").expect("a file");
    succeeds(&directory, "merge out --plot y=p50,reference=goal.csv");
    let svg = fs::read_to_string(directory.join("out/p50-against-clients.svg")).expect("a figure");
    assert!([">paxos<", ">commit<", ">goal.csv<"].iter().all(|text| svg.contains(text)));
    fs::write(directory.join("commit.toml"), "model = \"abd\"\nduration = \"1s\"").expect("a file");
    assert!(error("merge out").contains("differs from the scenario as it is now"));
    let output = draw(&directory, "run paxos.toml --set duration=1s --json --out one");
    assert!(output.stderr.contains("no figure: add --plot"));
}

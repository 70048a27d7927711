//! The files of `--out` never collide, and the manual lists them.

use crate::support::{empty_directory, netsplit_line};
use netsplit_tests::root;
use std::fs;

#[test]
fn files_that_would_collide_are_refused_before_the_runs() {
    let directory = empty_directory("collisions");
    let (run, sweep) = ("run abd --duration 1000h --out out", "sweep abd --seeds 1000000000 --out out");
    for (command, flags, problem) in [
        (run, "--plot availability,name=operations", "would replace operations.csv"),
        (run, "--plot availability,name=Reads", "would replace reads.csv"),
        (run, "--plot availability,name=sweep", "would replace sweep.csv"),
        (sweep, "--plot availability,name=SWEEP", "would replace sweep.csv"),
        (run, "--plot availability,name=été --plot kind=cdf,name=ÉTÉ", "another figure has the name"),
        (run, "--trace out/summary.json", "--trace: summary.json is a file of --out"),
        (run, "--plot kind=cdf,name=own --trace ./out/Own.svg", "--trace: Own.svg is a file of --out"),
        (sweep, "--junit out/index-2.html", "--junit: index-2.html is a file of --out"),
    ] {
        netsplit_line(&directory, &format!("{command} {flags}")).assert_code(2).assert_contains(problem);
        assert!(!directory.join("out").exists(), "{flags}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn names_that_only_resemble_other_files_are_drawn() {
    let directory = empty_directory("similar");
    for (command, name) in [
        ("run", "index"),
        ("run", "index-2"),
        ("run", "summary"),
        ("run --plot kind=cdf,name=twice", "twice"),
        ("plot --seeds 1", "operations"),
    ] {
        let line = format!("{command} abd --duration 200ms --plot kind=cdf,name={name} --out {name}");
        netsplit_line(&directory, &line).assert_code(0);
        let pdf = fs::read(directory.join(name).join(format!("{name}.pdf"))).expect(name);
        assert!(pdf.starts_with(b"%PDF-1.5\n"), "{name}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_manual_lists_every_file() {
    let manual = fs::read_to_string(root().join("docs/output.md")).expect("the manual");
    let section = manual.split("\n## ").find(|it| it.starts_with("The directory")).expect("the section");

    for line in [
        "run abd --duration 1s --plot kind=cdf,name=NAME",
        "run zoo/commit_presumed --seed 3 --no-shrink",
        "sweep abd --duration 1s --seeds 1 --search-states 0 --plot kind=cdf,name=NAME",
        "sweep abd --duration 1s --seeds 2 --part 1/2",
        "explore zoo/commit_presumed --timers 3 --no-shrink",
        "zoo lock_no_fencing --repetitions 1",
    ] {
        let directory = empty_directory("listed");
        netsplit_line(&directory, &format!("{line} --out out"));
        for file in fs::read_dir(directory.join("out")).expect(line) {
            let name = file.expect("a file").file_name().to_string_lossy().replace("1-of-2", "K-of-N");
            let name = if name.contains("-seed-") { "SCENARIO-seed-N-DIGEST.json" } else { &name };
            assert!(section.contains(&format!("`{name}`")), "{line}: docs/output.md lacks {name}");
        }
    }
}

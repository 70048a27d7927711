//! The first commands of a new user, in an empty directory.

use crate::support::{empty_directory, netsplit_line};
use std::fs;

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_commands_that_netsplit_alone_prints_lead_to_a_figure() {
    let directory = empty_directory("start");
    let (status, start) = netsplit_line(&directory, "").code_and_text();
    assert!(status == 0 && start.contains("netsplit template > my.toml"), "{start}");
    fs::write(directory.join("my.toml"), netsplit_line(&directory, "template").text()).expect("a file");
    let commands = start.lines().filter_map(|line| line.strip_prefix("  netsplit ")?.split("  ").next());
    for command in commands.filter(|command| *command != "lab" && !command.contains('>')) {
        let (status, printed) = netsplit_line(&directory, command).code_and_text();
        assert_eq!(status, 0, "{command}: {printed}");
    }
    assert!(directory.join("out/availability.svg").exists());
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_list_fits_on_two_screens_and_begins_with_the_four_subjects() {
    let directory = empty_directory("overview");
    let listed = netsplit_line(&directory, "list").text();
    assert!(listed.lines().count() <= 48 && listed.lines().all(|line| line.len() <= 100), "{listed}");
    let subjects = listed.lines().filter(|line| !line.starts_with(' ')).take(4);
    let lessons: Vec<_> =
        subjects.filter_map(|line| line.split("netsplit lab ").nth(1)?.strip_suffix("`)")).collect();
    assert_eq!(lessons, ["queue", "two-phase-commit", "paxos", "cap"]);
    for (name, detail) in [
        ("paxos", "acceptors"),
        ("multi_paxos", "@leader"),
        ("paxos_duel", "netsplit lab paxos"),
        ("zoo/lock_no_fencing", "scenario of lock"),
        ("cap", "store_partition"),
        ("programs", "never_prints"),
        ("maelstrom", "time_limit"),
        ("paxso", "did you mean \"paxos\"?"),
    ] {
        let printed = netsplit_line(&directory, &format!("list {name}")).text();
        assert!(printed.contains(detail) && printed.lines().count() < 100, "{name}: {printed}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_first_command_of_the_readme_prints_one_table() {
    let readme = include_str!("../../../README.md").lines();
    let command =
        readme.filter_map(|line| line.strip_prefix("cargo run --release -- ")).next().expect("a command");
    let (status, printed) =
        netsplit_line(&empty_directory("readme"), &command.replace("0..20", "0..2")).code_and_text();
    assert!(status == 0 && printed.lines().count() <= 30, "{printed}");
    let heads: Vec<&str> = printed.lines().filter(|line| line.starts_with("  model ")).collect();
    assert!(heads.len() == 1 && printed.contains("minority") && printed.contains("Stale reads"), "{printed}");
}

#[test]
fn the_guide_prints_pages_and_exports_them() {
    let directory = empty_directory("guide");
    assert!(netsplit_line(&directory, "guide").text().contains("| [programs] | "));
    assert!(netsplit_line(&directory, "guide programs").text().contains("[nodes."));
    let (status, printed) = netsplit_line(&directory, "guide progams").code_and_text();
    assert!(status == 2 && printed.contains("did you mean \"programs\"?"), "{printed}");
    assert_eq!(netsplit_line(&directory, "guide --export share").code(), 0);
    for (file, word) in [
        ("doc/netsplit/limits.md", "# Limits"),
        ("man/man1/netsplit-sweep.1", "vary"),
        ("bash-completion/completions/netsplit", "--vary"),
    ] {
        assert!(fs::read_to_string(directory.join("share").join(file)).expect(file).contains(word), "{file}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn an_empty_figure_is_not_written() {
    let directory = empty_directory("empty-figure");
    for command in ["run", "sweep --seeds 0..2"] {
        let plots = r#"--set plots=["availability","gauges-over-time"]"#;
        let line = format!("{command} store_partition --set duration=45s {plots} --out out");
        let (status, printed) = netsplit_line(&directory, &line).code_and_text();
        assert!(
            status == 2 && printed.contains("gauges-over-time is not written: no node has a gauge; it needs"),
            "{printed}"
        );
        assert!(
            directory.join("out/availability.svg").exists()
                && !directory.join("out/gauges-over-time.svg").exists()
        );
    }
}

#[test]
fn a_version_has_one_engine() {
    let heading = format!("\n## {}, engine {}\n", env!("CARGO_PKG_VERSION"), netsplit::ENGINE);
    let changelog = include_str!("../../../CHANGELOG.md");
    assert!(changelog.contains(&heading), "a new engine needs a new version, and the heading {heading}");
    assert_eq!(changelog.matches(&format!("\n## {},", env!("CARGO_PKG_VERSION"))).count(), 1);
}

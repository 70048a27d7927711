//! The default nemesis aims faults at moments of programs, and drops the kinds that cannot affect them.
//!
//! Each bug here needs a fault within milliseconds of its moment, which comes every few seconds. The protocol is not decoded.

use super::{Place, expect};
use netsplit_tests::sized;
use serde_json::Value;
use std::process::Command;

/// Writes a scenario with these roles of `aimed.c`, and compiles that.
fn system(name: &str, bug: &str, roles: &[&str]) -> Option<Place> {
    let place = Place::new(name)?;
    place.write("aimed.c", include_str!("aimed.c"));
    let status = Command::new("cc").current_dir(&place.0).args(["-o", "aimed", "aimed.c"]).status();
    assert!(status.is_ok_and(|status| status.success()), "cannot compile aimed.c");

    let node = |role: &&str| {
        let keys = match *role {
            "client" => "client = true\nafter = \"server\"",
            "server" => "ready = { port = 7000 }",
            _ => "",
        };
        format!(
            "[nodes.{role}]\ncommand = [\"./aimed\", \"{role}\", \"{bug}\"]\nnever_prints = \"BUG\"\n{keys}\n"
        )
    };
    let nodes: String = roles.iter().map(node).collect();
    place.write("s.toml", &format!("duration = \"60s\"\n[network]\ndelay = \"1ms\"\n{nodes}[nemesis]\n"));
    Some(place)
}

/// Returns the JSON that a command prints.
fn summary(place: &Place, command: &str) -> Value {
    let (_, said) = place.netsplit(&format!("{command} --json"));
    serde_json::from_str(said.lines().next().unwrap_or_default()).expect(&said)
}

/// Sweeps until a seed fails, and expects these lines in its shrunk report.
fn finds(bug: &str, roles: &[&str], flags: &str, lines: &[&str]) {
    let Some(place) = system(&format!("aimed-{bug}"), bug, roles) else { return };
    let result = place.netsplit(&format!("sweep s.toml --search-states 0 --jobs 1 --fail-fast{flags}"));
    lines.iter().for_each(|line| expect(result.clone(), 1, line));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_crash_falls_between_a_rename_and_its_sync_and_shrinks_to_a_timed_fault() {
    finds("rename", &["writer"], "", &["the state is empty", "crash writer at"]);
}

#[test]
fn a_kill_falls_between_a_request_and_its_response() {
    // A crash could also lose the removal of the mark, seconds after the response.
    let flags = " --no-shrink --set nemesis.without=['crashes']";
    finds("request", &["server", "client"], flags, &["the store is locked"]);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_connection_breaks_again_during_a_reconnect() {
    finds("reconnect", &["server", "client"], " --no-shrink", &["the session is lost"]);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_timed_faults_of_a_failure_file_give_the_run_of_its_seed() {
    let Some(place) = system("aimed-replay", "none", &["server", "client", "writer"]) else { return };
    for seed in 0..sized(1, 4) {
        let run =
            summary(&place, &format!("run s.toml --no-shrink --seed {seed} --set nodes.writer.prints=never"));
        let [file, digest] = ["failure_file", "digest"].map(|key| run[key].as_str().expect(key));
        expect(place.netsplit(&format!("replay {file}")), 0, &format!("same     digest {digest}"));
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn slow_disks_and_resets_hit_only_systems_that_sync_and_connect() {
    let others = "['kills','crashes','terminations','partitions','slow_links','throttles']";
    let sweep = format!("sweep s.toml --search-states 0 --seeds 0..7 --set nemesis.without={others}");
    for (other, suitable, unsuitable) in
        [("client", "resets", "slow_disks"), ("writer", "slow_disks", "resets")]
    {
        let Some(place) = system("aimed-kinds", "none", &["server", other]) else { return };
        let faults = &summary(&place, &sweep)["rows"][0]["faults"];
        assert!(faults[suitable]["seeds"].as_u64() > Some(0), "{faults}");
        assert_eq!(faults[unsuitable]["seeds"], 0, "{faults}");
    }
}

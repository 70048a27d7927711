//! Shared volumes, nested mounts, and links in copied files. `tests/compose` compares more of them with podman.

use super::images::{compose, place};
use super::{Place, expect, fault, shell};
use serde_json::json;
use std::fs;
use std::os::unix::fs::symlink;

/// Returns a node in the test image, which also gets this system's `flock`.
fn node(name: &str, volumes: &str, script: &str) -> String {
    let tools = "'/usr/bin/flock:/bin/flock:ro'";
    format!("[nodes.{name}]\nimage = 'tiny'\nvolumes = [{tools}, {volumes}]\ncommand = [{script:?}]\n")
}

fn run(place: &Place, sections: &[String]) -> (i32, String) {
    place.write("s.toml", &format!("duration = '8s'\n{}", sections.concat()));
    place.netsplit("run s.toml --images images --no-shrink --logs")
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_shared_volume_outlives_a_crash_which_releases_its_locks() {
    let Some(place) = place("shared-crash") else { return };
    let writer = "exec 3>> first; flock 3; sleep 1.5; echo boot >&3; exec sleep 99";
    let reader = "sleep 1; flock /v/first sh -c '{ read a; read b; } < /v/first; echo locked: $a $b'";
    let sections = [node("a", "'v:/data'", writer), node("b", "'v:/v:ro'", reader), fault("crash = 'a'")];

    let result = run(&place, &sections);
    expect(result.clone(), 0, "locked: image boot");
    expect(result, 0, "loss of unsynced data on the shared volume v");
    assert!(!run(&place, &sections[..2]).1.contains("locked: "));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn replicas_share_a_bind_mount_in_each_run_and_in_a_replay() {
    let Some(place) = place("shared-bind") else { return };
    place.write("below/count", "5\n");
    let script = "sleep {index}; read n < /v/count; echo $((n + 1)) > /v/count; echo found $n";
    let nodes = node("a", "'./below:/v'", script) + "count = 2\nnever_prints = 'found 6'\n";
    expect(run(&place, &[nodes]), 1, "found 6");

    let sweep = "sweep s.toml --images images --seeds 0..4 --jobs 2 --search-states 0";
    expect(place.netsplit(&format!("{sweep} --set nodes.a.never_prints='7'")), 0, "holds");
    let file = place.failure("s.toml --images images --out out");
    let read = |path| fs::read_to_string(place.0.join(path)).expect("a file");
    assert_eq!([read("below/count"), read("out/files/a-0/v/count")], ["5\n", "7\n"]);

    // The scenario then no longer loads, so it cannot allow the failure file to read `flock`.
    fs::remove_dir_all(place.0.join("below")).expect("it exists");
    expect(place.netsplit(&format!("replay {file} --images images --trust")), 0, "same     digest");
}

#[test]
fn mounts_and_secrets_inside_other_mounts_stay_the_nodes_own() {
    let Some(place) = place("nested-mounts") else { return };
    let script = "read a < /v/key || :; read b < /run/key || :; echo own > /v/own/file; echo has $a $b";
    let secrets = "tmpfs = ['/run']\nsecrets = { '/v/key'.text = 'one', '/run/key'.text = 'two' }\n";
    let other = "sleep 1; test ! -s /v/key; test -d /v/own; test ! -e /v/own/file";
    let sections =
        [node("a", "'./below:/v:ro', '/v/own'", script) + secrets, node("b", "'./below:/v'", other)];
    expect(run(&place, &sections), 0, "has one two");
}

#[test]
fn links_in_copied_directories_stay_links() {
    let Some(place) = place("copied-links") else { return };
    place.write("below/file", "");
    place.write("outside", "");
    for (link, target) in [("inner", "file"), ("up", ".."), ("out", "../outside")] {
        symlink(target, place.0.join("below").join(link)).expect("a link");
    }

    let script = "cd below; test -L inner -a -L up && if [ -e out ]; then echo copied; else echo dangles; fi";
    expect(run(&place, &[node("a", "'./below:/data/below'", script)]), 0, "dangles");
    expect(place.run(&shell(script, "files = ['below']")), 0, "node: copied");
    expect(run(&place, &[node("a", "", script) + "files = ['below']"]), 0, "a: copied");
}

/// The trust boundary does not list it either.
#[test]
fn a_mount_that_a_later_one_replaces_is_not_shared() {
    let Some(place) = place("replaced-mount") else { return };
    place.write("below/file", "");
    expect(run(&place, &[node("a", "'./below:/v', '/v/'", "echo /v/*") + "count = 2"]), 0, "a-1: /v/*");
}

#[test]
fn a_read_only_mount_of_a_part_leaves_a_volume_private() {
    let Some(place) = place("private-mount") else { return };
    place.write("below/conf", "");
    let writer = node(
        "a",
        "'./below:/v', './below/conf:/conf:ro'",
        "test -s /v/log || echo empty; echo row >> /v/log; sleep 99",
    );
    expect(run(&place, &[writer, fault("crash = 'a'")]), 0, "empty");

    let log = |seed| place.netsplit(&format!("run s.toml --images images --logs --seed {seed}")).1;
    assert!((0..10).any(|seed| log(seed).matches("| empty").count() == 2), "no crash loses the row");
}

#[test]
fn a_volume_without_first_files_belongs_to_root() {
    let Some(place) = place("nocopy-owner") else { return };
    for count in [1, 2] {
        let nodes = node("a", "'v:/v:nocopy'", ": > /v/file") + &format!("user = '7'\ncount = {count}");
        expect(run(&place, &[nodes]), 1, "Permission denied");
    }
}

#[test]
fn json_has_relative_paths_or_those_of_this_machine() {
    let Some(place) = place("json-paths") else { return };
    place.write("below/file", "");
    for (source, status, part) in [
        ("./below", 0, "a: /data/file"),
        ("missing", 0, "./missing does not exist"),
        ("/elsewhere/below", 2, "--no-path-resolution"),
    ] {
        let volumes = json!({ "volumes": [{ "type": "bind", "source": source, "target": "/data" }] });
        compose(&place, &[("a", "test ! -e first; echo /data/*", volumes)]);
        expect(place.netsplit("run c.json --images images --set no_faults=true"), status, part);
    }
}

#[test]
fn volumes_from_and_subpaths_lead_to_the_same_files() {
    let Some(place) = place("volumes-from") else { return };
    let named = |options| json!({ "type": "volume", "source": "v", "target": "/v", "volume": options });
    let lender =
        json!({ "volumes": [{ "type": "volume", "target": "/data" }, named(json!({ "subpath": "part" }))] });
    let taker = json!({ "volumes_from": ["a:ro"], "volumes": [named(json!({}))] });
    compose(&place, &[("a", ": > new; : > /v/file", lender), ("b", "sleep 1; echo * /v/*/*", taker)]);
    expect(place.netsplit("run c.json --images images --set no_faults=true"), 0, "b: first new /v/part/file");
}

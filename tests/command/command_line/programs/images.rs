//! Nodes in container images, and compose files. The image has only this system's `sh` and `sleep`.

use super::{Place, expect};
use serde_json::{Value, json};
use std::process::Command;

/// Writes `images/tiny.tar` as `docker save` would. Its second layer deletes a file of the first.
const BUILD: &str = r#"set -e
mkdir -p images one/bin one/data two
for name in sh sleep "$@"; do
  cp /bin/$name one/bin
  ldd /bin/$name | grep -o '/[^ ]*' | xargs cp -L --parents -t one
done
echo image > one/data/first; : > one/deleted; : > two/.wh.deleted
tar -cf one.tar -C one .; tar -cf two.tar -C two .
sum() { sha256sum < $1 | cut -d ' ' -f 1; }
printf '{"os": "linux", "architecture": "%s", "rootfs": {"diff_ids": ["sha256:%s", "sha256:%s"]},
  "config": {"Entrypoint": ["sh", "-ec"], "Env": ["FROM=image"], "WorkingDir": "/data"}}' $0 $(sum one.tar) $(sum two.tar) > config
config=$(sum config).json; mv config $config
echo '[{"Config": "'$config'", "RepoTags": ["tiny:latest"], "Layers": ["one.tar", "two.tar"]}]' > manifest.json
tar -cf images/tiny.tar manifest.json $config one.tar two.tar"#;

pub(super) fn place(name: &str) -> Option<Place> {
    place_with(name, &[])
}

/// Like `place`, with more programs in the image.
pub(super) fn place_with(name: &str, programs: &[&str]) -> Option<Place> {
    let place = Place::new(name)?;
    let architecture = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };
    let status =
        Command::new("sh").current_dir(&place.0).args(["-c", BUILD, architecture]).args(programs).status();
    assert!(status.is_ok_and(|status| status.success()), "cannot build the image");
    Some(place)
}

/// Writes `c.json` as Compose would, with services that run these scripts and have these further keys.
pub(super) fn compose(place: &Place, services: &[(&str, &str, Value)]) {
    let mut project = json!({ "name": "tiny" });
    for (name, script, keys) in services {
        let mut service = keys.clone();
        (service["image"], service["command"]) = (json!("tiny"), json!([script.replace('$', "$$")]));
        project["services"][name] = service;
    }
    place.write("c.json", &project.to_string());
}

#[test]
fn a_node_gets_the_files_and_the_settings_of_its_image() {
    let Some(place) = place("image") else { return };
    let script = "test ! -e /deleted; test ! -e /usr/bin/env; read old < first; echo new > first; echo $old $FROM $PWD";
    let scenario = format!("duration = \"1s\"\n[nodes.node]\nimage = \"tiny\"\ncommand = [{script:?}]");
    place.write("s.toml", &scenario);
    // The second run must not see the write of the first.
    for _ in 0..2 {
        expect(place.netsplit("run s.toml --images images"), 0, "node: image image /data");
    }
    expect(place.netsplit("run s.toml --images images --set nodes.node.image=other"), 2, "it has tiny");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn assertions_of_any_service_fail_a_compose_file() {
    let Some(place) = place("compose-assertions") else { return };
    let record = json!({"antithesis_assert": {"assert_type": "always", "must_hit": true, "message": "kept", "hit": true, "condition": false}});
    let script = format!(
        "if [ -e /started ]; then echo '{record}' > $ANTITHESIS_SDK_LOCAL_OUTPUT; fi; : > /started; exec sleep 99"
    );
    compose(&place, &[("web", &script, json!({}))]);
    let (status, said) = place.netsplit("sweep c.json --images images --seeds 0..3 --json");
    let summary: Value = serde_json::from_str(said.lines().next().expect("a line")).expect(&said);
    let row = &summary["rows"][0];
    assert_eq!((status, &row["assertions"][0]["verdict"]), (1, &json!("violated")), "{said}");
    let mut checks = row["checks"].as_array().expect(&said).iter();
    let file = checks.find_map(|check| check["failure_file"].as_str()).expect(&said);
    expect(place.netsplit(&format!("replay {file} --images images")), 0, "\"kept\" fails");
}

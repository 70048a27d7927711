//! Files that Git ignores, or that only their owner may read, are secrets without a declaration.

use super::images::{self, compose};
use super::{Place, expect, scenario, shell};
use serde_json::json;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

const TOKEN: &str = "dummy-value-1234";
const ENV: &str = "DEBUG=true\nPORT=8080\nAPI_TOKEN=dummy-value-1234\n";
const LOST: &str = "never_prints = 'lost'";

impl Place {
    fn git(&self, arguments: &str) {
        let output = Command::new("git").current_dir(&self.0).args(arguments.split(' ')).output();
        assert!(output.is_ok_and(|output| output.status.success()), "git {arguments}");
    }

    /// Makes it a repository that ignores these patterns.
    fn ignoring(self, patterns: &str) -> Place {
        self.git("init");
        self.write(".gitignore", patterns);
        self
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.join(name)).expect(name)
    }

    /// Returns another checkout, with its own `.env` and a copy of a failure file as `f.json`.
    fn other(&self, file: &str) -> Place {
        let other = Place(self.0.join("below")).ignoring(".env");
        other.write(".env", &ENV.replace("dummy", "other"));
        other.write("f.json", &self.read(file));
        other
    }
}

#[track_caller]
fn assert_lacks(path: &Path, value: &str) {
    if path.is_dir() {
        return fs::read_dir(path)
            .expect("a directory")
            .flatten()
            .for_each(|it| assert_lacks(&it.path(), value));
    }
    let content = fs::read(path).expect("a file");
    assert!(!String::from_utf8_lossy(&content).contains(value), "{} has {value}", path.display());
}

/// Returns a project whose script prints its `.env`, and the failure file of that.
fn project(name: &str) -> Option<(Place, String)> {
    let place = Place::new(name)?.ignoring(".env");
    place.write(".env", ENV);
    place.write("app.sh", "while true; do cat $1; cp $1 copy; echo lost; break; done");
    place.write("s.toml", &scenario(&["sh", "app.sh", ".env"], LOST));
    let file = place.failure("s.toml");
    Some((place, file))
}

#[test]
fn each_rule_of_git_and_the_mode_make_a_secret_and_a_tracked_file_is_none() {
    let Some(place) = Place::new("secret-rules") else { return };
    let place = place.ignoring("top\ntracked\nbuilt/");
    fs::create_dir(place.0.join("built")).expect("a directory");
    place.write("below/.gitignore", "nested");
    place.write(".git/info/exclude", "excluded");
    place.write("patterns", "global");
    place.git(&format!("config core.excludesFile {}", place.0.join("patterns").display()));

    let secrets = ["top", "built/inner", "below/nested", "excluded", "global", "owned"];
    let names = [&secrets[..], &["tracked", "plain"]].concat();
    names.iter().for_each(|name| place.write(name, &format!("text of {name}")));
    fs::set_permissions(place.0.join("owned"), fs::Permissions::from_mode(0o600)).expect("a file");
    place.git("add -f tracked");

    place.write("s.toml", &shell("exit 1", &format!("files = {}", json!(names))));
    let file = place.failure("s.toml");
    let saved = place.read(&file);
    for name in names {
        let is_secret = secrets.contains(&name);
        assert_eq!(saved.contains(&format!("text of {name}")), !is_secret, "{name} in {saved}");
        assert_eq!(saved.contains(&format!("\"{name}\": \"")), is_secret, "the hash of {name} in {saved}");
    }
    expect(place.netsplit(&format!("replay {file}")), 0, "same     digest");
}

#[test]
fn a_replay_of_an_own_failure_asks_nothing_and_says_what_became_of_its_secret() {
    let Some((place, file)) = project("secret-own") else { return };
    let replay = || place.netsplit(&format!("replay {file} --logs"));
    fs::remove_file(place.0.join("s.toml")).expect("it was written");
    expect(replay(), 0, "API_TOKEN=****************\n");

    // The script has `true`, too, and must keep it.
    place.write(".env", &ENV.replace("true", "false"));
    expect(replay(), 1, "the secret .env has changed");
    expect(replay(), 1, "| lost");
    fs::remove_file(place.0.join(".env")).expect("it was written");
    expect(replay(), 2, "a replay needs the original's secrets: cannot read .env");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn no_output_has_a_secret_and_logs_keep_common_values() {
    let Some((place, file)) = project("secret-outputs") else { return };
    place.write("s.toml", &scenario(&["sh", "app.sh", ".env"], "never_prints = 'API_TOKEN'"));
    for (index, command) in [
        "run s.toml --logs --out out/0 --trace out/0.jsonl",
        "run s.toml --json --out out/1 --trace out/1.svg",
        "sweep s.toml --seeds 2 --out out/2 --junit out/2.xml",
        "sweep s.toml --seeds 2 --part 1/1 --out out/3",
        &format!("replay {file} --logs --out out/4 --trace out/4.json"),
        &format!("shrink {file}"),
        &format!("run {file} --out out/6 --trace out/6.mmd"),
        &format!("explain {file}"),
        &format!("template {file}"),
    ]
    .into_iter()
    .enumerate()
    {
        let (status, said) = place.netsplit(command);
        assert!(status != 2 && !said.contains(TOKEN), "{index}: {said}");
    }
    assert_lacks(&place.0.join("out"), TOKEN);
    assert_lacks(&place.0.join("netsplit-failures"), TOKEN);
    assert!(["DEBUG=true", "PORT=8080"].iter().all(|line| place.read("out/4/node.log").contains(line)));
    assert!(place.read("out/4/files/node/home/user/copy").contains("API_TOKEN=***"));
}

#[test]
fn a_long_secret_stays_masked_where_it_is_cut_and_a_saved_sweep_keeps_its_checks() {
    let Some(place) = Place::new("secret-long") else { return };
    let place = place.ignoring("token");
    let token = TOKEN.repeat(40);
    place.write("token", &token);
    place.write(
        "s.toml",
        &shell("echo key $(cat token)", &format!("files = ['token']\nnever_prints = '{token}'")),
    );

    for command in
        ["sweep s.toml --seeds 1 --part 1/1 --out out/part", "merge out/part --no-shrink --out out/all"]
    {
        let (status, said) = place.netsplit(command);
        assert!(status != 2 && !said.contains("dummy") && !said.contains("not run"), "{said}");
    }
    assert_lacks(&place.0.join("out"), "dummy");
}

#[test]
fn a_foreign_failure_needs_consent_unless_the_project_runs_the_same_programs() {
    let Some((place, file)) = project("secret-foreign") else { return };
    let other = place.other(&file);
    for command in ["replay", "template"] {
        expect(other.netsplit(&format!("{command} f.json")), 2, "below/.env\nIts programs");
    }
    expect(other.netsplit("replay f.json --trust --logs"), 1, "API_TOKEN=****************\n");

    other.write("s.toml", &place.read("s.toml"));
    other.write("app.sh", "cat $1");
    expect(other.netsplit("replay f.json"), 2, "add --trust");
    other.write("app.sh", &place.read("app.sh"));
    expect(other.netsplit("replay f.json"), 1, "the secret .env has changed");

    // A signature does not cover another scenario.
    place.edit(&file, |json| json["text"] = json!(scenario(&["base64", ".env"], "")));
    expect(place.netsplit(&format!("replay {file}")), 2, "add --trust");
}

#[test]
fn each_way_to_a_secret_needs_consent() {
    let Some(place) = Place::new("secret-ways") else { return };
    let place = place.ignoring(".env");
    place.write("below/.env", ENV);
    place.write("s.toml", &shell("exit 1", ""));
    let file = place.failure("s.toml");
    let embedded = "[[files]]\nname = 'below/.env'\ntext = ''";
    let table = "model = 'raft'\nduration = '1s'\ntopology.round_trip_times = 'below/.env'";

    for (command, text) in [
        ("replay", shell(":", "files = ['below']")),
        ("replay", shell(":", "secrets.'/s'.dotenv = { file = 'below/.env', variable = 'PORT' }")),
        ("replay", shell(":", &format!("read_only_mounts = ['below/.env']\n{embedded}"))),
        // Only a scenario attaches this file.
        ("template", scenario(&["cat", "below/../below/.env"], "")),
        ("template", table.to_string()),
    ] {
        place.edit(&file, |json| json["text"] = json!(text));
        expect(place.netsplit(&format!("{command} {file}")), 2, "add --trust");
    }

    // Earlier releases have embedded the file, so the real one is not read.
    let earlier = scenario(&["sh", "-c", "exit 1", "below/.env"], embedded);
    place.edit(&file, |json| json["text"] = json!(earlier));
    expect(place.netsplit(&format!("replay {file}")), 0, "\nreproduced");
}

#[test]
fn the_template_of_a_failure_attaches_its_secret_again() {
    let Some((place, file)) = project("secret-template") else { return };
    let (_, template) = place.netsplit(&format!("template {file}"));
    place.write("again.toml", &template);
    expect(place.netsplit("run again.toml --no-shrink --logs"), 1, "PORT=8080");
    expect(place.run(&shell("echo '<netsplit secret 0>'", "")), 2, "s.toml:3: this placeholder");
}

#[test]
fn a_program_in_an_ignored_directory_is_no_secret_and_an_ignored_script_keeps_its_log() {
    let Some(place) = Place::new("secret-built") else { return };
    let place = place.ignoring("below/");
    place.install("/bin/false", "below/app");
    place.write("s.toml", &scenario(&["below/app"], ""));
    let file = place.failure("s.toml");
    place.edit(&file, |json| json["signature"] = json!(null));
    fs::remove_file(place.0.join("s.toml")).expect("it was written");
    expect(place.netsplit(&format!("replay {file}")), 0, "\nreproduced");

    place.write("below/app.sh", "#!/bin/sh\nSTATE=connection-lost\necho $STATE $(cat $1)");
    place.write("below/data", "1\nput apple\n");
    expect(
        place.run(&scenario(&["sh", "below/app.sh", "below/data"], LOST)),
        1,
        "connection-lost 1 put apple",
    );
}

#[test]
fn a_setting_that_a_shared_file_has_too_stays_as_it_is() {
    let Some(place) = Place::new("secret-settings") else { return };
    let place = place.ignoring(".env");
    place.write(".env", &format!("{ENV}REGION=us-east-1\nZONE=zone-a-12\nAUTH=postgres-1\n"));
    place.write("app.sh", "case us-east-1 in us-*) echo lost in us-east-1 $2;; esac");
    let rest = "[nodes.postgres]\ncommand = ['sleep', '99']\ncount = 2";
    let rest = format!("{LOST}\n{rest}\n{}", super::fault("crash = 'postgres-1'"));
    place.write("s.toml", &scenario(&["sh", "app.sh", ".env", "zone-a-12"], &rest));

    let file = place.failure("s.toml");
    expect(place.netsplit(&format!("replay {file}")), 0, "lost in us-east-1 zone-a-12");
    expect(place.other(&file).netsplit("replay f.json --trust"), 0, "lost in us-east-1 zone-a-12");
}

#[test]
fn a_password_is_found_in_a_url_of_a_large_file_in_another_encoding() {
    let Some(place) = Place::new("secret-url") else { return };
    let place = place.ignoring(".env");
    let text = format!("\n{}\nURL=db://shop:{TOKEN}@db/x", "#".repeat(300_000));
    fs::write(place.0.join(".env"), [b"# caf\xe9", text.as_bytes()].concat()).expect("a file");
    let rest = format!("{LOST}\nfiles = ['.env']\nenvironment.COPY = '{TOKEN}'");
    place.write("s.toml", &shell("echo lost $COPY", &rest));

    let file = place.failure("s.toml");
    assert_lacks(&place.0.join(&file), TOKEN);
    expect(place.netsplit(&format!("replay {file}")), 0, "lost ****************");
}

#[test]
fn a_closed_directory_makes_secrets_only_inside_the_project_and_a_scenario_can_be_one() {
    let Some(place) = Place::new("secret-closed") else { return };
    let place = place.ignoring("s.toml");
    for directory in ["", "below"] {
        fs::set_permissions(place.0.join(directory), fs::Permissions::from_mode(0o700)).expect("a directory");
    }
    place.write("below/k", "text of k");
    place.write("plain", "text of plain");
    let rest = format!("{LOST}\nfiles = ['below/k', 'plain']\nenvironment={{DB_PASS='{TOKEN}'}}");
    place.write("s.toml", &shell("echo lost $DB_PASS Order0017", &rest));

    let file = place.failure("s.toml");
    [TOKEN, "text of k"].iter().for_each(|value| assert_lacks(&place.0.join(&file), value));
    assert!(place.read(&file).contains("text of plain"));
    expect(place.netsplit(&format!("replay {file}")), 0, "lost **************** Order0017");
}

#[test]
fn a_replay_in_another_directory_of_the_repository_reads_the_secret_of_its_scenario() {
    let Some(place) = Place::new("secret-elsewhere") else { return };
    let place = place.ignoring(".env");
    let below = Place(place.0.join("below"));
    place.write(".env", "PORT=1");
    below.write(".env", ENV);
    below.write("s.toml", &scenario(&["cat", ".env"], "never_prints = '8080'"));

    let replay = format!("replay below/{}", below.failure("s.toml"));
    expect(place.netsplit(&replay), 0, "same     digest");
    fs::remove_file(below.0.join(".env")).expect("it was written");
    expect(place.netsplit(&replay), 2, "below, a replay needs the original's secrets: cannot read .env");
}

#[test]
fn the_log_of_syscalls_and_the_names_of_kept_files_have_no_secret() {
    let Some(place) = Place::new("secret-calls") else { return };
    let place = place.ignoring(".env");
    place.write(".env", ENV);
    place.write("s.toml", &shell(". ./.env; echo 1 > $API_TOKEN; exit 1", "files = ['.env']"));

    let mut command = super::command(&place.0, &["run", "s.toml", "--out", "out"]);
    assert!(command.env("NETSPLIT_CALLS", "below").output().is_ok());
    assert_lacks(&place.0.join("below"), TOKEN);
    assert!(place.read("below/node-1.log").contains("****************"));
    assert_eq!(place.read("out/files/node/home/user/****************"), "1\n");
}

#[test]
fn an_ignored_table_is_named_and_read_again() {
    let Some(place) = Place::new("secret-table") else { return };
    let place = place.ignoring("*.csv");
    place.write("rtt.csv", "region,Here,Hidden\nHere,1,4711\nHidden,4711,1\n");
    let (_, bug) = place.netsplit("template zoo/clocks_keeps_own_time");
    place.write("s.toml", &format!("{bug}\n[topology]\nround_trip_times = 'rtt.csv'"));
    let file = place.failure("s.toml");
    assert_lacks(&place.0.join(&file), "Hidden");
    expect(place.netsplit(&format!("replay {file}")), 0, "same     digest");
    fs::remove_file(place.0.join("rtt.csv")).expect("it was written");
    expect(place.netsplit(&format!("replay {file}")), 2, "cannot read rtt.csv, which the failure file");
}

#[test]
fn variables_of_a_compose_file_stay_out_if_they_come_from_a_secret() {
    let Some(place) = images::place("secret-compose") else { return };
    let place = place.ignoring(".env");
    place.write(".env", &format!("{ENV}DB_PASS=root\nURL=db://a:${{DB_PASS}}@b\n"));
    place.write("below/.env", "KEY=dummy-value-in-volume");
    let keys = json!({
        "environment": { "PASSWORD": "root", "URL": "db://a:root@b", "HEADER": format!("Bearer {TOKEN}"), "CI": super::trust::MARKER },
        "volumes": [{ "type": "bind", "source": "./below", "target": "/conf" }],
    });
    compose(&place, &[("web", "echo $HEADER $URL $CI >&2; exit 1", keys)]);

    let file = place.failure("c.json --images images --set no_faults=true");
    ["root", "dummy", "fish"].iter().for_each(|value| assert_lacks(&place.0.join(&file), value));
    expect(place.netsplit(&format!("replay {file} --images images")), 0, "Bearer **************** ****");
}

#[test]
fn an_idle_compose_file_is_undecided() {
    let Some(place) = images::place("idle") else { return };
    compose(&place, &[("web", "exec sleep 999", json!({}))]);
    let sweep = "sweep c.json --images images --seeds 0..2 --set allow=[\"inert_faults\"]";
    expect(place.netsplit(sweep), 3, "the system is idle under the faults");
    expect(
        place.netsplit(&format!("{sweep} --set nodes.web.client=true --set nodes.web.ends=false")),
        0,
        "holds",
    );
}

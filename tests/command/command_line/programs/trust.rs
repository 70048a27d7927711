//! Failure files need consent to read outside the project, and contain no secrets.

use super::{Place, expect, images, scenario, shell};
use crate::support::{self, Capture};
use serde_json::json;
use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::process::Command;

/// The value of [`VARIABLE`], and the content of private files.
pub(super) const MARKER: &str = "sword\"fish-4711";
/// Each command of these tests gets this variable.
pub(super) const VARIABLE: &str = "TEST_PASSWORD";
const OF_VARIABLE: &str = "secrets.'/s'.variable = 'TEST_PASSWORD'";

/// Returns a project in `below`, beside the file `private/key`.
fn project(outer: &Place) -> Place {
    for name in ["private", "below/.git", "below/deep"] {
        fs::create_dir(outer.0.join(name)).expect("a directory");
    }
    outer.write("private/key", MARKER);
    Place(outer.0.join("below"))
}

/// Returns the failure file of a scenario that the project does not have.
fn foreign(project: &Place, text: &str) -> String {
    project.write("s.toml", &shell("exit 1", ""));
    let file = project.failure("s.toml");
    fs::remove_file(project.0.join("s.toml")).expect("it was written");
    project.edit(&file, |json| json["text"] = json!(text));
    file
}

fn text(place: &Place, file: &str) -> String {
    fs::read_to_string(place.0.join(file)).expect("the file")
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn each_way_out_of_the_project_needs_consent() {
    let Some(outer) = images::place("consent") else { return };
    let project = project(&outer);
    outer.write("private/1.py", "");
    symlink("../../private/key", project.0.join("deep/link")).expect("a link");
    let private = outer.0.join("private").canonicalize().expect("it exists").display().to_string();
    let in_image = |rest: &str| scenario(&[":"], &format!("image = 'tiny'\n{rest}"));

    for (text, named) in [
        (shell(":", OF_VARIABLE), VARIABLE),
        (shell(":", "secrets.'/s'.file = '../private/key'"), &private),
        (shell(":", "secrets.'/s'.dotenv = { file = 'deep/link', variable = 'A' }"), &private),
        (shell(":", "secrets.'/s'.file = '/proc/self/environ'"), "/environ"),
        (shell(":", "read_only_mounts = ['../private']"), &private),
        (shell(":", "libraries = '../private'"), &private),
        (shell(":", "files = ['deep']"), &private),
        (shell(":", "test_commands = 'deep'"), &private),
        (scenario(&["cat", &format!("{private}/{{index}}.py")], "count = 2"), &private),
        (scenario(&["../private/key"], ""), &private),
        (in_image("volumes = ['../private:/p']"), &private),
        (in_image("files = ['deep']"), &private),
        ("model = 'maelstrom'\nduration = '1s'\nparameters.command = ['cat', 'deep']".into(), &private),
    ] {
        let file = foreign(&project, &text);
        for command in ["replay", "shrink", "run", "sweep", "explain"] {
            let (status, said) = project.netsplit(&format!("{command} {file} --images ../images --out out"));
            assert!(status == 2 && said.contains(named) && said.contains("add --trust"), "{text}\n{said}");
        }
    }
    assert!(!project.0.join("out").exists());
}

#[test]
fn consent_to_a_failure_file_as_a_scenario_is_neither_saved_nor_widened() {
    let Some(outer) = Place::new("consent-as-scenario") else { return };
    let project = project(&outer);
    let file = foreign(&project, &shell("exit 1", OF_VARIABLE));
    for command in ["explore", "lab"] {
        expect(project.netsplit(&format!("{command} {file}")), 2, "add --trust");
    }

    expect(project.netsplit(&format!("sweep {file} --trust --seeds 1 --part 1/1 --out part")), 0, VARIABLE);
    expect(project.netsplit("merge part"), 2, "add --trust");
    expect(project.netsplit("merge part --trust --no-shrink --search-states 0"), 1, VARIABLE);

    let wider = "--set nodes.node.libraries=../private";
    expect(project.netsplit(&format!("run {file} --trust {wider}")), 2, "private");
}

#[test]
fn a_failure_file_cannot_grant_itself_anything() {
    let Some(outer) = Place::new("consent-forged") else { return };
    let project = project(&outer);

    // It names the directory of another project's scenario.
    outer.write("private/s.toml", &scenario(&["cat", "key"], ""));
    let file = foreign(&project, &scenario(&["cat", "key"], ""));
    project.edit(&file, |json| json["programs"]["directory"] = json!("../private"));
    expect(project.netsplit(&format!("replay {file}")), 2, "private/key\n");

    // It names a file that only a scenario would attach.
    let file = foreign(&project, &scenario(&["cat", "../private/key"], ""));
    assert!(project.netsplit(&format!("replay {file} --logs")).1.contains("No such file"));

    // An earlier one has left a scenario among its results.
    let planted = format!("[[files]]\nname = 'text'\ntext = {}", json!(shell(":", OF_VARIABLE)));
    let file = foreign(&project, &shell("cp text s.toml; exit 1", &planted));
    project.netsplit(&format!("replay {file} --out out"));
    assert!(text(&project, "out/files/node/home/user/s.toml").contains(VARIABLE));
    let file = foreign(&project, &shell("echo '<netsplit secret 0>'", ""));
    project.edit(&file, |json| json["secrets"] = json!([{ "variable": VARIABLE }]));
    expect(project.netsplit(&format!("replay {file}")), 2, "the variable TEST_PASSWORD");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_scenario_of_the_project_the_flag_or_an_answer_gives_consent() {
    let Some(outer) = Place::new("consent-given") else { return };
    let project = project(&outer);
    project.write("s.toml", &shell("exit 1", OF_VARIABLE));
    let file = project.failure("s.toml");
    let replay = format!("replay {file}");
    expect(project.netsplit(&replay), 0, "\nreproduced");
    fs::rename(project.0.join("s.toml"), project.0.join("deep/moved.toml")).expect("it was written");
    expect(project.netsplit(&replay), 0, "\nreproduced");

    project.write("deep/moved.toml", &shell("exit 1", "secrets.'/s'.variable = 'TEST_OTHER'"));
    expect(project.netsplit(&replay), 2, "the variable TEST_PASSWORD");
    expect(project.netsplit(&format!("{replay} --trust")), 0, "the variable TEST_PASSWORD");
    let checked = netsplit_command::check_failure(&netsplit_models::all(), &text(&project, &file));
    assert!(checked.is_err_and(|error| format!("{error:#}").contains("replay --trust")));

    if Command::new("script").arg("--version").output().is_err() {
        return crate::skip::announce("script is missing");
    }
    for (answer, status) in [("y", 0), ("n", 2), ("", 2)] {
        let line = format!("echo {answer} | script -qec \"'$0' {replay}\" /dev/null");
        let output = support::shell(&project.0, &line).env(VARIABLE, MARKER).capture();
        expect((output.code(), output.stdout), status, "[y/N]");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn no_route_embeds_a_secret_and_the_failure_still_replays() {
    let Some(place) = images::place("redaction") else { return };
    place.write("below/key", &format!("{MARKER}\n"));
    place.write("below/copy.conf", &format!("password {MARKER};"));
    place.write("all.env", &format!("A=1\nKEY='{MARKER}'"));
    place.write("login", &format!("admin\r\n{MARKER}\r\n"));
    place.write("pin", "907153862");
    place.write(&format!("{MARKER}.conf"), "");
    let of_file = "secrets.'/s'.file = 'below/key'";
    let print = |command: &str| format!("{command} >&2; exit 1");

    for source in [
        shell(&print("cat below/key"), &format!("{of_file}\nfiles = ['below/key']")),
        shell(&print("cat below/*"), &format!("{OF_VARIABLE}\nfiles = ['below/copy.conf']")),
        shell(&print("echo $URL"), &format!("{OF_VARIABLE}\nenvironment.URL = 'db://a:{MARKER}@b'")),
        shell(&print("echo $KEY"), &format!("secrets.'/s'.file = 'all.env'\nenvironment.KEY = '{MARKER}'")),
        shell("exit 1", &format!("{of_file}\n# environment.KEY = '{MARKER}'")),
        shell(&print("echo $PIN"), "secrets.'/s'.file = 'pin'\nenvironment.PIN = 907153862"),
        shell(&print("cat below/*"), "secrets.'/s'.file = 'login'\nfiles = ['below/copy.conf']"),
        shell(&print("cut -c 3-12 /s"), of_file),
        shell(&print("sed 's/./& /g' /s"), of_file),
        shell(&print("cat /run/*/s"), &format!("secrets.'/run/{MARKER}/s'.file = 'below/key'")),
        shell(&print("cat *.conf"), &format!("{of_file}\nfiles = ['{MARKER}.conf']")),
        shell("cat /s", &format!("{of_file}\nnever_prints = '{MARKER}'")),
        scenario(
            &[&print("read a < /c/key; echo $a")],
            &format!("{of_file}\nimage = 'tiny'\nvolumes = ['./below:/c']"),
        ),
    ] {
        place.write("s.toml", &source);
        let file = place.failure("s.toml --images images");
        for (command, part) in
            [("replay", "same     digest"), ("shrink", &file), ("replay", "same     digest")]
        {
            expect(place.netsplit(&format!("{command} {file} --images images")), 0, part);
            let saved = text(&place, &file);
            assert!(["fish", "f i s h", "907153862"].iter().all(|part| !saved.contains(part)), "{saved}");
        }
    }
}

#[test]
fn variables_behind_secrets_and_configs_stay_out_also_those_of_dotenv() {
    let Some(place) = images::place("redaction-compose") else { return };
    let has = |words: &[&str]| {
        Command::new(words[0]).args(&words[1..]).output().is_ok_and(|it| it.status.success())
    };
    if !has(&["docker-compose", "version"]) && !has(&["docker", "compose", "version"]) {
        return crate::skip::announce("Compose is missing");
    }
    let compose = "services:
  a: {image: tiny, command: ['read a < /c; read b < /run/secrets/s || echo $$a $$b >&2; exit 1'], configs: [c], secrets: [s]}
configs:
  c: {content: \"${TEST_PASSWORD} ${TEST_TOKEN}\\n\"}
secrets:
  s: {environment: TEST_WORD}";
    place.write("below/compose.yaml", compose);
    place.write("below/.env", "TEST_TOKEN=catfish\nTEST_WORD=dogfish");

    let file = place.failure("below/compose.yaml --images images --set no_faults=true");
    assert!(!text(&place, &file).contains("fish"), "{}", text(&place, &file));
    expect(place.netsplit(&format!("replay {file} --images images --logs")), 0, "* ******* *******\n");
    expect(place.netsplit(&format!("replay {file} --images images")), 0, "same     digest");

    place.write("below/.env", "KIND=cat\nTEST_TOKEN=${KIND:+cat}fish\nTEST_WORD=dogfish");
    let file = place.failure("below/compose.yaml --images images --set no_faults=true");
    assert!(!text(&place, &file).contains("fish"), "{}", text(&place, &file));
    expect(
        place.netsplit(&format!("replay {file} --images images")),
        2,
        "the variable TEST_TOKEN is not set",
    );

    // A file of variables can be anywhere, and an included project has its own `.env`.
    let included =
        "services:\n  a: {image: tiny, command: ['exit 1', $WORD], env_file: ['../${STAGE:-a}.list']}";
    place.write("below/compose.yaml", included);
    place.write("compose.yaml", "include: [below/compose.yaml]");
    for (name, text) in [("below/.env", "WORD=dummy-dogfish"), ("a.list", "NAME=fish")] {
        place.write(name, text);
        fs::set_permissions(place.0.join(name), fs::Permissions::from_mode(0o600)).expect("a file");
    }
    let file = place.failure("compose.yaml --images images --set no_faults=true");
    assert!(!text(&place, &file).contains("fish"), "{}", text(&place, &file));
    expect(place.netsplit(&format!("replay {file} --images images")), 0, "same     digest");
}

#[test]
fn a_secret_from_a_pipe_stays_out() {
    let Some(place) = images::place("redaction-pipe") else { return };
    let keys = format!("secrets.'/s'.file = 'pipe'\nenvironment.KEY = '{MARKER}'");
    place.write("s.toml", &shell("test $KEY != $(cat /s)", &keys));

    let pipe = place.0.join("pipe");
    assert!(Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    std::thread::spawn(|| std::fs::write(pipe, MARKER));
    let saved = text(&place, &place.failure("s.toml"));
    assert!(saved.contains("<netsplit secret 0>") && !saved.contains("fish"), "{saved}");
}

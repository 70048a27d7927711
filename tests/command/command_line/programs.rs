//! Scenarios whose nodes are programs: their checks, their errors and their failure files.

mod account;
mod aimed;
mod archives;
mod assertions;
mod debug;
mod disks;
mod evidence;
mod images;
mod operations;
mod output;
mod recovery;
mod repeats;
mod reports;
mod secrets;
mod services;
mod threads;
mod trust;
mod verdicts;
mod volumes;

use crate::support::{Capture, command, empty_directory};
use serde_json::{Value, json};
use std::fs;
use std::path::PathBuf;
use std::process::Command;

/// A directory in which the command runs.
struct Place(PathBuf);

impl Place {
    /// Creates an empty directory. Returns `None` if the system does not let users create namespaces, except in CI.
    fn new(name: &str) -> Option<Place> {
        let place = Place(empty_directory(name));
        fs::create_dir_all(place.0.join("below")).expect("a directory for the test");
        (!crate::skip::lacks_namespaces()).then_some(place)
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.join(name), text).expect("a file");
    }

    /// Copies a program in another process: if this one had it open, a command that another test starts would keep it busy.
    fn install(&self, from: &str, to: &str) {
        let status = Command::new("install").current_dir(&self.0).args([from, to]).status();
        assert!(status.is_ok_and(|status| status.success()), "cannot install {to}");
    }

    /// Returns the exit status, and stdout with stderr.
    fn netsplit(&self, arguments: &str) -> (i32, String) {
        let mut command = command(&self.0, &[]);
        command.env("XDG_CACHE_HOME", self.0.join("cache")).env(trust::VARIABLE, trust::MARKER);
        command.args(arguments.split(' ')).capture().code_and_text()
    }

    fn run(&self, scenario: &str) -> (i32, String) {
        self.write("s.toml", scenario);
        self.netsplit("run s.toml --no-shrink")
    }

    /// Runs a scenario that fails, and returns the path of its failure file.
    fn failure(&self, scenario: &str) -> String {
        let (_, said) = self.netsplit(&format!("run {scenario} --json --no-shrink"));
        // On some CPUs, a warning from stderr follows.
        let summary: Value = serde_json::from_str(said.lines().next().unwrap_or_default()).expect(&said);
        summary["failure_file"].as_str().expect(&said).to_string()
    }

    fn edit(&self, file: &str, change: impl FnOnce(&mut Value)) {
        let text = fs::read_to_string(self.0.join(file)).expect("the file");
        let mut json = serde_json::from_str(&text).expect("JSON");
        change(&mut json);
        self.write(file, &json.to_string());
    }
}

fn scenario(command: &[&str], rest: &str) -> String {
    format!("duration = \"10s\"\n[nodes.node]\ncommand = {}\n{rest}\n", json!(command))
}

fn shell(script: &str, rest: &str) -> String {
    scenario(&["sh", "-c", script], rest)
}

/// A fault from 2 s to 5 s.
fn fault(what: &str) -> String {
    format!("[[faults]]\nat = \"2s\"\nfor = \"3s\"\ninert = \"allowed\"\n{what}\n")
}

#[track_caller]
fn expect((status, said): (i32, String), expected: i32, part: &str) {
    assert!(
        status == expected && said.contains(part),
        "expected {expected} and {part:?}, got {status}:\n{said}"
    );
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_time_limit_keeps_the_violation_of_a_program_that_spins_afterwards() {
    let Some(place) = Place::new("spins-afterwards") else { return };
    place.write("s.toml", &shell("echo lost; sleep 1; while :; do :; done", "never_prints = 'lost'"));
    expect(place.netsplit("sweep s.toml --time 1s --jobs 1"), 1, "(found under seed 0)");
}

#[test]
fn prints_needs_a_line_after_the_last_fault_has_begun() {
    let Some(place) = Place::new("prints") else { return };
    let run = |script, what| {
        let other = "[nodes.other]\ncommand = [\"sleep\", \"100\"]";
        place.run(&shell(script, &format!("prints = \"done\"\n{other}\n{}", fault(what))))
    };
    let kill = "kill = \"other\"";
    expect(run("sleep 1; echo done", kill), 1, "before the last fault began at 2s");
    expect(run("sleep 3; echo done", kill), 0, "holds");
    expect(run("echo done; sleep 7; echo done", kill), 0, "holds");
    let once = "[ -e started ] || echo done; : > started; sleep 100";
    expect(run(once, "kill = \"node\""), 1, "node has not printed it since its restart at 5s");

    let alone = |script| place.run(&shell(script, &format!("prints = 'done'\n{}", fault("pause = 'node'"))));
    expect(alone("echo done"), 0, "holds");
    expect(alone("echo done; sleep 3"), 1, "before the last fault began at 2s");
}

#[test]
fn prints_does_not_trust_the_clock_of_the_node() {
    let Some(place) = Place::new("drift") else { return };
    let run = |script, drift| {
        let clock =
            format!("[[faults]]\nat = \"0s\"\nfor = \"6s\"\nclock = {{ node = \"node\", drift = {drift} }}");
        let disk = fault("disk = { node = \"node\", slow = \"1s\" }");
        place.run(&shell(script, &format!("prints = \"done\"\n{clock}\n{disk}")))
    };
    expect(run("sleep 3; echo done; sleep 99", 1_000_000), 1, "node last printed it at 1.5");
    expect(run("sleep 1.5; echo done; sleep 99", -500_000), 0, "holds");
}

#[test]
fn prints_needs_a_line_from_each_node() {
    let Some(place) = Place::new("each") else { return };
    let one = shell("[ {index} = 1 ] || echo done", "count = 3\nprints = \"done\"");
    expect(place.run(&one), 1, "node-1 never printed it");
}

#[test]
fn never_prints_sees_the_first_line_after_a_restart() {
    let Some(place) = Place::new("never") else { return };
    let script = "[ -e started ] && echo lost; : > started; echo one; echo two; sleep 100";
    let rest = format!("never_prints = \"lost\"\n{}", fault("kill = \"node\""));
    expect(place.run(&shell(script, &rest)), 1, "node printed: lost");
}

#[test]
fn a_disk_fault_that_touches_nothing_is_reported() {
    let Some(place) = Place::new("disk") else { return };
    let full = fault("disk = { node = \"node\", full = true }").replace("inert = \"allowed\"\n", "");
    expect(place.run(&shell("sleep 100", &full)), 3, "disk node at 2s has no effect");
    let nemesis = |kind| shell("sleep 100", &format!("[nemesis]\nkinds = [\"{kind}\"]\nuntil = \"5s\""));
    expect(place.run(&nemesis("sync_error")), 2, "did you mean \"sync_errors\"");
    place.write("s.toml", &nemesis("sync_errors"));
    expect(place.netsplit("sweep s.toml --seeds 0..3"), 3, "sync_errors had no effect under any seed");
    let of_model = fault("disk = { node = \"replica\", full = true }");
    expect(
        place.run(&format!("model = \"abd\"\nduration = \"9s\"\n{of_model}")),
        2,
        "only programs get errors",
    );
}

#[test]
fn what_is_not_simulated_is_listed() {
    let Some(place) = Place::new("caveats") else { return };
    // Linux has no system call with this number.
    let listed = place.run(&scenario(&["perl", "-e", "syscall(999) for 1..2"], "count = 2"));
    for said in [listed, place.netsplit("sweep s.toml --seeds 0..2")] {
        assert_eq!(said.1.matches("(node-0, node-1)\n").count(), 1, "{}", said.1);
        expect(said, 0, "  not simulated:\n");
    }
}

#[test]
fn a_program_that_cannot_start_is_an_error_of_every_command() {
    let Some(place) = Place::new("abort") else { return };
    place.install("/bin/false", "program");
    place.write("s.toml", &scenario(&["./program"], ""));
    let replay = format!("replay {}", place.failure("s.toml"));
    place.write("broken", "\x7fELF, and nothing else");
    place.install("broken", "program");
    let test = "model = \"maelstrom\"\nduration = \"1s\"\n[grade]\npoints = 1\n";
    place.write("below/test.toml", test);
    fs::create_dir_all(place.0.join("class/ada")).expect("a directory");
    place.install("broken", "class/ada/run");
    let (aborted, refused) = ("cannot run ", "not a program for this machine");
    for (command, reason) in [
        ("run s.toml", aborted),
        ("sweep s.toml --seeds 0..4 --jobs 2", aborted),
        ("explain s.toml", aborted),
        (&replay, aborted),
        ("maelstrom test -w echo --bin program", refused),
        ("grade class/ada --tests below", refused),
    ] {
        let (status, said) = place.netsplit(command);
        assert!(said.starts_with("error: ") && said.lines().count() == 1, "{command}: {said}");
        expect((status, said), 2, reason);
    }
    // In a class, it costs only its author the points.
    expect(place.netsplit("grade class --tests below"), 1, refused);
    assert_eq!(fs::read_dir(place.0.join("netsplit-failures")).expect("the first failure").count(), 1);
}

#[test]
fn keys_and_counts_that_do_not_suit_programs_are_refused() {
    let Some(place) = Place::new("refused") else { return };
    for (rest, error) in [
        ("count = 1000000000", "s.toml:4: too many nodes: the limit is 1000"),
        ("count = 999\n[nodes.other]\ncommand = [\"true\"]\ncount = 2", "the limit is 1000"),
        ("[parameters]\nreplicas = 3", "s.toml:5: unknown key \"replicas\": programs have no parameters"),
        ("[requests]\ntimes = \"time\\n0s\\n\"", "[requests] does not apply to programs"),
    ] {
        expect(place.run(&shell("true", rest)), 2, error);
    }
    place.write("s.toml", &shell("true", ""));
    expect(place.netsplit("run s.toml --set count=3"), 2, "--set count=3: unknown key");
    expect(place.netsplit("explore s.toml"), 2, "programs cannot be searched exhaustively");
}

#[test]
fn replay_finds_a_program_beside_the_scenario_and_says_what_has_changed() {
    let Some(place) = Place::new("replay") else { return };
    place.install("/bin/sh", "below/interpreter");
    place.write("script", &format!("#!{}\nexit 1\n", place.0.join("below/interpreter").display()));
    place.install("script", "below/script");
    place.install("/bin/false", "below/program");
    place.write("below/s.toml", &scenario(&["./program"], "[nodes.other]\ncommand = [\"./script\"]"));
    let file = place.failure("below/s.toml");
    let replay = || place.netsplit(&format!("replay {file}"));
    assert!(!replay().1.contains("differs"));
    expect(replay(), 0, "\nreproduced");

    place.install("/bin/true", "below/program");
    expect(replay(), 1, "differs  ./program is another executable");
    place.install("/bin/true", "below/interpreter");
    expect(replay(), 1, "differs  the interpreter of ./script is another executable");
}

#[test]
fn a_failure_file_of_the_first_kernel_opens() {
    let Some(place) = Place::new("first-kernel") else { return };
    place.write("s.toml", &shell("exit 1", ""));
    let file = place.failure("s.toml");
    place.edit(&file, |json| drop(json.as_object_mut().expect("an object").remove("programs")));
    expect(place.netsplit(&format!("replay {file}")), 0, ", was 1: another version of the simulated kernel");
}

#[test]
fn a_failure_file_of_another_architecture_says_so() {
    let Some(place) = Place::new("architecture") else { return };
    place.write("s.toml", &shell("exit 1", ""));
    let (file, here) = (place.failure("s.toml"), std::env::consts::ARCH);
    let replay = || place.netsplit(&format!("replay {file}"));
    place.edit(&file, |json| {
        assert_eq!(json["programs"]["architecture"].take(), here);
        json["programs"]["architecture"] = json!("riscv64");
    });
    expect(replay(), 0, &format!("was saved on riscv64, and this machine is {here}"));
    place.edit(&file, |json| {
        drop(json["programs"].as_object_mut().expect("an object").remove("architecture"))
    });
    expect(replay(), 0, if here == "x86_64" { "reproduced" } else { "was saved on x86_64" });
}

#[test]
fn the_name_in_a_failure_file_is_no_path() {
    let Some(place) = Place::new("name") else { return };
    place.write("s.toml", &shell("exit 1", ""));
    let file = place.failure("s.toml");
    place.edit(&file, |json| json["scenario"] = json!("../below/s"));
    expect(place.netsplit(&format!("shrink {file}")), 0, "netsplit-failures/.._below_s-seed-1");
    assert_eq!(fs::read_dir(place.0.join("below")).expect("the directory").count(), 0);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_policy_restarts_a_program_with_growing_delays_and_its_files() {
    let Some(place) = Place::new("restart") else { return };
    let run = |status: u8, rest: &str| {
        let script = format!("echo >> lives; echo life $(wc -l < lives) at $(date +%S.%1N); exit {status}");
        place.run(&shell(&script, rest))
    };
    expect(run(0, "restart = \"always\"\nnever_prints = \"life 5\""), 1, "life 5 at 01.5");
    expect(run(0, "restart = \"on-failure\"\nnever_prints = \"life 2\""), 0, "holds");
    expect(run(3, "restart = \"always\""), 1, "node has failed");
    let twice = "restart = \"on-failure:2\"\nmay_fail = true\nprints = \"life 3\"\nnever_prints = \"life 4\"";
    expect(run(3, twice), 0, "holds");
    let job = format!("restart = \"no\"\nnever_prints = \"life 2\"\n{}", fault("crash = \"node\""));
    expect(run(0, &job), 0, "holds");
    expect(run(0, "restart = \"often\""), 2, "s.toml:4: unknown restart policy");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn names_lead_to_fixed_addresses_and_to_all_replicas() {
    let Some(place) = Place::new("names") else { return };
    let script = "echo $(hostname) $(for name in web front-2 far node; do \
                  getent ahostsv4 $name | cut -d' ' -f1 | sort -u; done) $(getent hosts other || echo none) $(date +%S) \
                  $(bash -c ': < /dev/tcp/front-2/80' 2>&1 | grep -om1 refused)";
    let web = "[nodes.web]\ncommand = [\"sleep\", \"100\"]\ncount = 2\naliases = [\"front-{number}\"]";
    let run = |address: &str| {
        let keys = "hostname = \"own\"\nextra_hosts = { far = \"192.0.2.7\" }\nnever_prints = \"own\"";
        place.run(&shell(script, &format!("{keys}\n{web}\naddress = \"{address}\"")))
    };
    expect(run("172.20.0.8"), 1, "own 172.20.0.8 172.20.0.9 172.20.0.9 192.0.2.7 10.0.0.1 none 00 refused");
    expect(run("10.0.0.1"), 1, "own 10.0.0.1 10.0.0.2 10.0.0.2 192.0.2.7 10.0.0.4 none 00 refused");
    expect(run("127.0.0.2"), 2, "a node cannot have the address 127.0.0.2");
}

#[test]
fn a_failure_file_does_not_contain_secrets() {
    let Some(place) = Place::new("secrets") else { return };
    place.write("key.txt", "swordfish");
    let secrets = "secrets = { \"/run/secrets/key\" = { file = \"key.txt\" } }";
    expect(place.run(&shell("exit $(wc -c < /run/secrets/key)", secrets)), 1, "status 9");
    let file = place.failure("s.toml");
    assert!(!fs::read_to_string(place.0.join(&file)).expect("the file").contains("swordfish"));
    fs::remove_file(place.0.join("key.txt")).expect("it was written");
    expect(place.netsplit(&format!("replay {file}")), 2, "secrets: cannot read key.txt");
}

#[test]
fn a_wiped_program_starts_without_its_files() {
    let Some(place) = images::place("wipe") else { return };
    let program = shell("test -e mark && exit 1; touch mark; sync; sleep 100", "");
    for (wipe, status, part) in [(false, 1, "no program fails"), (true, 0, "wipe node")] {
        let crash = format!("[[faults]]\nat = '500ms'\nfor = '100ms'\ncrash = 'node'\nwipe = {wipe}");
        place.write("s.toml", &format!("{program}\n{crash}"));
        expect(place.netsplit("run s.toml --no-shrink"), status, part);
    }
}

#[test]
fn an_exported_run_of_programs_can_only_be_watched() {
    let Some(place) = Place::new("exported") else { return };
    place.write("s.toml", &shell("echo hello", ""));
    expect(place.netsplit("lab s.toml --out site"), 0, "browsers cannot run programs");
    assert!(fs::read_to_string(place.0.join("site/index.html")).expect("a page").contains("\"lab\":null"));
}

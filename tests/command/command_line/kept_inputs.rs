//! No output of a command replaces or removes a file that it reads. The commands and their flags come from the help.

use crate::support::{empty_directory, netsplit_line};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

/// The flags with a path that no command writes to.
const READ_ONLY: [&str; 5] = ["--images", "--wasm", "--scenarios", "--tests", "--bin"];

/// Commands that read no file.
const WITHOUT_INPUTS: [&str; 2] = ["guide", "zoo"];

const SCENARIO: &str = "model = 'abd'\nduration = '50ms'\nplots = ['name=own,y=availability,x=time,reference=curve.csv']\n\
    failures = [{ crash = 'replica', times = 'failures.csv' }]\nrequests.times = 'requests.csv'\n\
    topology = { round_trip_times = 'regions.csv', place = { replica = ['A'], client = ['B'] } }\n";
const OF_SCENARIO: [&str; 5] = ["s.toml", "curve.csv", "failures.csv", "requests.csv", "regions.csv"];

/// Returns the lines that start a command, each with the files that it reads.
fn lines(command: &str) -> Vec<(&'static str, Vec<&'static str>)> {
    let scenario = OF_SCENARIO.to_vec();
    match command {
        "run" | "replay" | "explain" => vec![("s.toml", scenario), ("f.json", vec!["f.json"])],
        "shrink" => vec![("f.json", vec!["f.json"])],
        "sweep" | "plot" => vec![("s.toml --seeds 1 --search-states 0", scenario)],
        "explore" => vec![("s.toml --max-depth 1", scenario)],
        "lab" => vec![("l.md --wasm s.toml", [vec!["l.md"], scenario].concat())],
        "merge" => {
            vec![("part.jsonl --search-states 0", [vec!["part.jsonl"], scenario].concat())]
        }
        "history" => vec![("history.svg", vec!["history.svg"])],
        "grade" => vec![(". --tests tests", vec!["tests/t.toml", "node.py"])],
        "maelstrom test" => vec![("--workload echo --bin node.py --time-limit 1", vec!["node.py"])],
        _ => panic!("`{command}` has an output flag, so this test needs its inputs"),
    }
}

/// Returns each command with each of its output flags, and whether that names a directory.
fn output_flags(directory: &Path, command: &str) -> Vec<(String, String, bool)> {
    let help = netsplit_line(directory, &format!("{command} --help")).stdout;
    let listed =
        help.lines().skip_while(|line| *line != "Commands:").skip(1).take_while(|line| !line.is_empty());
    let inner = listed.filter_map(|line| line.split_whitespace().next()).filter(|name| *name != "help");
    let mut flags =
        Vec::from_iter(inner.flat_map(|name| output_flags(directory, format!("{command} {name}").trim())));

    let words = Vec::from_iter(help.split_whitespace());
    for pair in words.windows(2).filter(|pair| pair[0].starts_with("--") && !READ_ONLY.contains(&pair[0])) {
        if ["<FILE", "<DIR", "<PATH"].iter().any(|value| pair[1].starts_with(value)) {
            flags.push((command.to_string(), pair[0].to_string(), pair[1].starts_with("<DIR")));
        }
    }
    flags
}

fn write_inputs(directory: &Path) {
    let write = |name: &str, text: &str| fs::write(directory.join(name), text).expect(name);
    write("s.toml", SCENARIO);
    write("curve.csv", "x,y\n0,50\n1,60\n");
    write("failures.csv", "node,start,end\nreplica-0,1ms,2ms\n");
    write("requests.csv", "0s\n1ms\n");
    write("regions.csv", "from,to,ms\nA,B,2\n");
    write("node.py", "#!/usr/bin/env python3\n");
    fs::set_permissions(directory.join("node.py"), fs::Permissions::from_mode(0o755)).expect("a program");
    fs::create_dir(directory.join("tests")).expect("a directory");
    write(
        "tests/t.toml",
        "model = 'maelstrom'\nduration = '1s'\nparameters.workload = 'echo'\ngrade.points = 1\n",
    );
    write("l.md", "`netsplit lab s.toml`\n");
    write("history.svg", "{:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value 1}");

    let printed = netsplit_line(directory, "run zoo/paxos_ignores_accepted --no-shrink").text();
    let failure = printed.split_whitespace().find(|word| word.ends_with(".json")).expect("a failure file");
    fs::copy(directory.join(failure), directory.join("f.json")).expect("a copy");
    netsplit_line(directory, "sweep s.toml --seeds 1 --part 1/1 --out .").assert_code(0);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn no_output_flag_replaces_an_input_by_any_path() {
    if crate::skip::lacks_namespaces() {
        return;
    }
    let directory = empty_directory("flags");
    write_inputs(&directory);
    let flags = output_flags(&directory, "");
    assert!(flags.len() >= 17, "{flags:?}");

    for (command, flag, is_directory) in
        flags.iter().filter(|(command, ..)| !WITHOUT_INPUTS.contains(&&**command))
    {
        for (arguments, inputs) in lines(command) {
            for (number, input) in inputs.iter().enumerate() {
                let path = directory.join(input);
                let before = fs::read(&path).expect(input);

                // In a directory, the input has the name of a result.
                let result = if command == "explain" { "out/decided.svg" } else { "out/index.html" };
                let link = directory.join(if *is_directory { result } else { "out/link.svg" });
                let _ = fs::remove_dir_all(directory.join("out"));
                fs::create_dir(directory.join("out")).expect("a directory");
                let make_link = if number % 2 == 0 { std::os::unix::fs::symlink } else { fs::hard_link };
                make_link(&path, &link).expect("a link");

                let direct = format!("out/../{input}");
                for target in if *is_directory { vec!["out"] } else { vec!["out/link.svg", &direct] } {
                    let line = format!("{command} {arguments} {flag} {target}");
                    // These refuse any foreign file first.
                    let cause = match (&**command, &**flag) {
                        (_, "--junit") => "is not a JUnit report",
                        ("explain" | "maelstrom test", _) => "is not from netsplit",
                        _ => " input",
                    };
                    netsplit_line(&directory, &line).assert_code(2).assert_contains(cause);
                    assert!(
                        [&path, &link].iter().all(|file| fs::read(file).expect(&line) == before),
                        "{line}"
                    );
                }
            }
        }
    }
}

#[test]
fn an_earlier_result_stays_if_it_is_read() {
    let directory = empty_directory("earlier");
    let sweep = "sweep paxos --seeds 1 --search-states 0 --vary acceptors=3,5 --out out --plot";
    netsplit_line(&directory, &format!("{sweep} name=before,y=mean")).assert_code(0);
    let before = fs::read(directory.join("out/before.csv")).expect("the first curve");

    let second = netsplit_line(&directory, &format!("{sweep} name=after,y=mean,reference=out/before.csv"));
    second.assert_code(0);
    let third = netsplit_line(&directory, &format!("{sweep} name=before,y=mean,reference=out/before.csv"));
    third.assert_code(2).assert_contains("cannot overwrite an input");
    let run = netsplit_line(&directory, "run paxos --out out --plot latency-cdf,reference=out/before.csv");
    run.assert_code(0).assert_contains("moved them to out/old");
    assert_eq!(fs::read(directory.join("out/before.csv")).expect("the first curve"), before);
}

#[test]
fn the_files_of_programs_are_inputs() {
    if crate::skip::lacks_namespaces() {
        return;
    }
    let directory = empty_directory("programs");
    let scenario = "duration = '1s'\n[nodes.app]\ncommand = ['sh', 'app.sh']\nfiles = ['data']\n";
    fs::create_dir(directory.join("data")).expect("a directory");
    for (name, text) in [("s.toml", scenario), ("app.sh", "true"), ("data/a.json", "{}")] {
        fs::write(directory.join(name), text).expect(name);
    }

    for input in ["app.sh", "data/a.json"] {
        netsplit_line(&directory, &format!("run s.toml --trace {input}"))
            .assert_code(2)
            .assert_contains("an input");
    }
    let node = "model = 'maelstrom'\nduration = '1s'\nparameters = { workload = 'echo', command = ['sh', 'app.sh'] }\n";
    fs::write(directory.join("m.toml"), node).expect("a file");
    netsplit_line(&directory, "run m.toml --trace app.sh").assert_code(2).assert_contains("an input");

    for _ in 0..2 {
        netsplit_line(&directory, "run s.toml --trace t.json --out data/out").assert_code(0);
    }
}

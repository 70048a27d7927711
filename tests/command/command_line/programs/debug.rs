//! Logs, the files of nodes, gdb, and the key `libraries`.

use super::*;

#[test]
fn logs_have_whole_lines_of_all_lives_and_the_faults_between() {
    let Some(place) = Place::new("logs") else { return };
    let script = r"printf '\033[31mred\033[0m \033]0;x\007\n%0600d\nhalf' 1; sleep 60";
    place.write("s.toml", &shell(script, &fault("crash = \"node\"")));
    let (_, said) = place.netsplit("run s.toml --logs");
    let texts: Vec<&str> = said.lines().map_while(|line| Some(line.split_once("s ")?.1.trim())).collect();
    let long = format!("node | {:0600}", 1);
    let life = [r"node | red \u001b]0;x\u0007", &long, "node | half"];
    assert_eq!(texts, [&life[..], &["* crash node", "* restart node"], &life].concat(), "{said}");
}

#[test]
fn out_keeps_the_log_and_only_the_regular_files_that_a_node_wrote() {
    let Some(place) = Place::new("files") else { return };
    place.write("given", "unchanged");
    let script = "echo kept > data; ln -s /etc link; mkfifo fifo; truncate -s 1T huge; echo lost";
    place.write("s.toml", &shell(script, "files = [\"given\"]\nnever_prints = \"lost\""));
    let read = |name: &str| fs::read_to_string(place.0.join("out").join(name)).ok();
    for _ in 0..2 {
        let (status, said) = place.netsplit("run s.toml --no-shrink --out out");
        assert!(status == 1 && said.matches("not kept of node").count() == 3, "{said}");
        assert!(read("node.log").is_some_and(|log| log.contains("| lost")));
        assert_eq!(read("files/node/home/user/data").as_deref(), Some("kept\n"));
        assert_eq!(fs::read_dir(place.0.join("out/files/node/home/user")).map(Iterator::count).ok(), Some(1));
        assert!(!place.0.join("out/files.new").exists());
    }
    place.write("out/files/notes", "mine");
    place.netsplit("run s.toml --no-shrink --out out");
    assert_eq!(read("files/notes").as_deref(), Some("mine"));
    assert_eq!(read("files.new/node/home/user/data").as_deref(), Some("kept\n"));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn gdb_shows_the_fatal_signal_or_a_chosen_moment() {
    let Some(place) = Place::new("gdb") else { return };
    if Command::new("gdb").arg("--version").output().is_err() {
        return crate::skip::announce_outside_ci("gdb is missing");
    }
    let source = "#include <unistd.h>\nint count;\nvoid store(int *to) { *to = count; }\n\
                  int main() { for (; count < 20; count++) usleep(100000); store(0); }";
    place.write("node.c", source);
    let compiled = Command::new("cc").current_dir(&place.0).args(["-g", "node.c", "-o", "node"]).status();
    assert!(compiled.is_ok_and(|status| status.success()));
    place.write("s.toml", &scenario(&["./node"], ""));
    let file = place.failure("s.toml");
    for (flags, expected) in [
        ("node -- -batch -ex bt", ["node dies of SIGSEGV at 2.0", "in store (to=0x0) at node.c:3"]),
        ("node --at 1.25s -- -batch -ex print(count)", ["node at 1.25s", "$1 = 12"]),
        ("node --at 3s", ["error", "has exited with status 139"]),
        ("nose", ["unknown node", "expected \"node\""]),
    ] {
        let (_, said) = place.netsplit(&format!("replay {file} --gdb {flags}"));
        assert!(expected.iter().all(|text| said.contains(text)), "{said}");
    }
}

#[test]
fn libraries_are_on_the_search_paths_and_variables_can_be_numbers() {
    let Some(place) = Place::new("libraries") else { return };
    place.write("below/module.py", "");
    let script = "test -f $PYTHONPATH/module.py && echo found $PORT";
    let keys = "libraries = \"below\"\nenvironment = { PORT = 5432 }\nprints = \"found 5432\"";
    let (status, said) = place.run(&shell(script, keys));
    assert_eq!(status, 0, "{said}");
    fs::remove_file(place.0.join("below/module.py")).expect("the module");
    let (status, said) = place.run(&shell(script, keys));
    assert!(status == 2 && said.contains("expected a directory with libraries"), "{said}");
}

#[test]
fn a_daemon_that_ends_with_its_node_is_reported() {
    let Some(place) = Place::new("daemon") else { return };
    let is_reported = |script| place.run(&shell(script, "")).1.contains("run daemons in the foreground");
    assert!(is_reported("sleep 5 &") && !is_reported("sleep 5 & wait"));
}

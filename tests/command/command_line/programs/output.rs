//! Output that a check could miss, or mistake for a history.

use super::{Place, expect, fault, scenario, shell};
use std::process::Command;

#[test]
fn colors_do_not_hide_a_line() {
    let Some(place) = Place::new("colors") else { return };
    let script = r"printf '\033[1;31m\033[KERROR\033(B\033[m: lost\n'";
    expect(place.run(&shell(script, "never_prints = 'ERROR: lost'")), 1, "node printed: ERROR: lost");
}

#[test]
fn output_that_may_be_in_a_buffer_is_named() {
    let Some(place) = Place::new("buffers") else { return };
    let run =
        |script: &str, faults: &str| place.run(&shell(script, &format!("never_prints = 'lost'\n{faults}")));
    let (buffering, note) = ("(echo lost; sleep 99) | sed s/a/b/", "sed may hold in a buffer");
    expect(run(buffering, ""), 0, note);
    expect(run("perl -le 'print q(lost); sleep 99'", ""), 0, "perl may hold in a buffer");
    expect(run(&format!("mkdir once && {buffering}; true"), &fault("kill = 'node'")), 0, note);

    // As musl's stdio does after its first line.
    let source =
        r#"int main() { long parts[] = {(long) "a", 1, (long) "\n", 1}; writev(1, parts, 2); pause(); }"#;
    place.write("musl.c", source);
    let status =
        Command::new("cc").current_dir(&place.0).args(["-w", "-std=gnu89", "musl.c", "-o", "musl"]).status();
    assert!(status.is_ok_and(|status| status.success()), "cannot compile");
    expect(place.run(&scenario(&["./musl"], "never_prints = 'lost'")), 0, "musl may hold in a buffer");

    for script in ["echo a | sed s/a/b/; sleep 99", "(seq 5; sleep 99) | sed -u s/a/b/"] {
        let (status, said) = run(script, "");
        assert!(status == 0 && !said.contains("in a buffer"), "{script}: {said}");
    }
}

#[test]
fn a_log_in_json_has_no_operations() {
    let Some(place) = Place::new("json-log") else { return };
    let log = r#"{"level": "info", "type": "server", "value": 3}"#;
    let lines = [log, r#"{"type": "invoke", "f": "read"}"#, log, r#"{"type": "ok", "f": "read"}"#];
    let printing = scenario(&["echo", &lines.join("\n")], "history = 'register'");
    expect(place.run(&printing), 0, "1 ok, 0 failed, 0 unknown, 0 open");
}

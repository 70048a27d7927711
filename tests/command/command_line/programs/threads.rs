//! Stalls find races between threads, accuse no correct program, and shrink to one that is explained.

use super::{Place, expect, scenario};
use std::process::Command;

const SWEEP: &str = "sweep s.toml --jobs 1 --fail-fast";
const STALLS: &str = "[nemesis]\nkinds = ['stalls']";

/// Compiles `threads.c`, and writes a scenario with one of its programs.
fn program(test: &str, name: &str, rest: &str) -> Option<Place> {
    let place = Place::new(&format!("threads-{test}"))?;
    place.write("threads.c", include_str!("threads.c"));
    let status =
        Command::new("cc").current_dir(&place.0).args(["-pthread", "-o", "bank", "threads.c"]).status();
    assert!(status.is_ok_and(|status| status.success()), "cannot compile threads.c");

    place.write("s.toml", &scenario(&["./bank", name], &format!("never_prints = 'BUG'\n{rest}")));
    Some(place)
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
#[cfg(target_arch = "x86_64")]
fn a_sweep_without_a_nemesis_finds_explains_and_replays_a_race_between_syscalls() {
    use crate::support::{Capture, command};

    let Some(place) = program("split", "split", "") else { return };
    expect(place.netsplit(&format!("{SWEEP} --seeds 16 --search-states 0")), 0, "0 failing");

    let result = place.netsplit(SWEEP);
    for part in ["found by stalling threads", "deposit < deposit_in_two_sections", "meanwhile, thread"] {
        expect(result.clone(), 1, part);
    }

    let file = result.1.split_whitespace().find(|word| word.ends_with(".json")).expect("a failure file");
    expect(place.netsplit(&format!("replay {file}")), 0, "same     digest");

    // The lines of the report can be typed.
    let mut typed = command(&place.0, &["run", "s.toml", "--no-shrink"]);
    for line in result.1.lines().map(str::trim) {
        typed.args(line.strip_prefix("seed ").map(|seed| format!("--seed={seed}")));
        typed.args(line.starts_with("threads of").then(|| format!("--fault={line}")));
    }
    typed.capture().assert_code(1);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_rare_error_of_a_frequent_syscall_attracts_stalls() {
    let Some(place) = program("error", "error", &format!("call_time = '0s'\n{STALLS}")) else { return };
    let fails =
        |seed: &u32| place.netsplit(&format!("run s.toml --seed {seed} --no-shrink")).1.contains("is lost");
    // About 17 seeds fail, and one without this preference.
    assert_eq!((0..40).filter(fails).take(6).count(), 6);
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn no_check_holds_that_the_run_of_a_race_violates() {
    let Some(place) = program("exit", "exit", "") else { return };
    let (status, said) = place.netsplit(&format!("{SWEEP} --no-shrink"));
    assert!(status == 1 && said.contains("by stalling threads") && !said.contains("holds"), "{said}");
    assert!(said.contains("-2.json"), "each violation has its own file: {said}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_default_nemesis_stalls_a_third_of_its_seeds_unless_that_is_left_out() {
    let Some(place) = program("default", "log", "call_time = '0s'\n[nemesis]") else { return };
    let sweep = "sweep s.toml --seeds 9 --search-states 0 --verbose";
    let result = place.netsplit(sweep);
    for part in ["stalls in 3 seeds", "to 1 fault", "openat(-100, \"log\""] {
        expect(result.clone(), 1, part);
    }
    expect(place.netsplit(&format!("{sweep} --set nemesis.without=['stalls']")), 0, "0 failing");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
#[cfg(target_arch = "x86_64")]
fn correct_programs_hold_with_mutexes_spinlocks_and_their_own_traps() {
    for (name, seeds) in [("mutex", 10), ("spinlock", 3), ("trap", 10)] {
        let Some(place) = program("correct", name, &format!("prints = 'done'\n{STALLS}")) else { return };
        let result = place.netsplit(&format!("{SWEEP} --seeds {seeds}"));
        assert!(!result.1.contains("may differ"), "{}", result.1);
        expect(result, 0, &format!("with an effect in {seeds}"));
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_program_that_needs_all_of_its_duration_gets_the_time_of_its_stalls_back() {
    let Some(place) = program("tight", "mutex", "prints = 'done'") else { return };
    expect(
        place.netsplit(&format!("{SWEEP} --seeds 8 --set duration=30ms --no-shrink")),
        1,
        "the lowest is 0",
    );
    expect(place.netsplit(&format!("{SWEEP} --seeds 8 --set duration=40ms")), 0, "0 failing");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_restart_that_only_changes_the_schedule_is_not_blamed() {
    let Some(place) = program("luck", "luck", &super::fault("kill = 'node'")) else { return };
    let mut reports = (0..32).map(|seed| place.netsplit(&format!("run s.toml --seed {seed}")).1);
    let report = reports.find(|it| it.contains("KILL") || it.contains("follow schedule"));
    assert!(report.as_ref().is_some_and(|it| !it.contains("KILL")), "{report:?}");
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
#[cfg(target_arch = "x86_64")]
fn a_thread_that_spins_forever_is_named() {
    let Some(place) = program("forever", "forever", "") else { return };
    let result = place.netsplit("run s.toml --no-shrink");
    for part in ["no thread spins forever", "node has made no syscall", "in wait_for_nothing"] {
        expect(result.clone(), 1, part);
    }
}

#[test]
fn all_sources_agree_on_the_number_of_cpus() {
    let Some(place) = Place::new("threads-cpus") else { return };
    let script = "echo $(nproc) $(getconf _NPROCESSORS_ONLN) $(grep -c ^processor /proc/cpuinfo) $(grep -c ^cpu[0-9] /proc/stat)";
    let run = |count| {
        let fault =
            format!("[[faults]]\nat = '0s'\nthreads = {{ node = 'node', fault = 'see {count} CPUs' }}");
        place.run(&super::shell(script, &format!("prints = '3 3 3 3'\n{fault}")))
    };
    expect(run(3), 0, "holds");
    expect(run(0), 2, "1 to 64 CPUs");
}

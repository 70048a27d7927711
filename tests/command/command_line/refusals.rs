//! Systems that refuse what programs need: the command names the cause and the cure, and gives no verdict.
//!
//! Each condition is imitated in a user and a mount namespace of the test's own, or under a seccomp filter.

use crate::skip;
use crate::support::{BINARY, Capture, empty_directory};
use std::fs;
use std::path::PathBuf;
use std::process::Command;

const RUN: &str = "run s.toml";

/// A directory with a scenario, a submission and its test. In its namespaces, the container engine is podman.
struct Place(PathBuf);

impl Place {
    fn new(name: &str) -> Option<Place> {
        let path = empty_directory(name);
        let test =
            "model = 'maelstrom'\nduration = '1s'\n[grade]\npoints = 1\n[parameters]\nworkload = 'echo'\n";
        let files = [
            (
                "s.toml",
                "duration = '1s'\n[nodes.node]\ncommand = ['sh', '-c', 'date > /dev/shm/a; cat /dev/shm/a']\n",
            ),
            ("class/ada/run", "#!/bin/sh\n"),
            ("class/bob/run", "#!/bin/sh\n"),
            ("hidden/echo.toml", test),
            ("refuse.c", include_str!("refuse.c")),
        ];
        for (name, text) in files {
            fs::create_dir_all(path.join(name).parent().expect("a directory")).expect("a directory");
            fs::write(path.join(name), text).expect("a file");
        }
        (!skip::lacks_namespaces()).then_some(Place(path))
    }

    /// Runs netsplit after a script, which can set `$under` to a wrapper. Returns the exit status, stdout and stderr.
    fn netsplit(&self, condition: &str, arguments: &str) -> (Option<i32>, String, String) {
        let script = format!(
            "chmod +x class/*/run; mount -t tmpfs none /run; touch /run/.containerenv; under=
            setting() {{ mount -t tmpfs none /proc/sys/kernel; mkdir /proc/sys/kernel/yama; echo $2 > /proc/sys/kernel/$1; }}
            refuse() {{ cc refuse.c -o refuse -DCALL=SYS_$1 -DERROR=$2 $3; under=./refuse; }}
            {condition}
            exec $under \"$0\" {arguments}"
        );
        let mut command = Command::new("unshare");
        command.args(["--map-root-user", "--mount", "sh", "-ec", &script, BINARY]);
        let output = command.current_dir(&self.0).capture();
        (output.status.code(), output.stdout, output.stderr)
    }

    #[track_caller]
    fn check(&self, condition: &str, arguments: &str, expected: &[&str]) {
        let (status, out, errors) = self.netsplit(condition, arguments);
        let context = format!("{condition}; netsplit {arguments}\n{out}{errors}");
        assert_eq!((status, out.as_str(), errors.lines().count()), (Some(2), "", 1), "{context}");
        assert!(expected.iter().all(|part| errors.contains(part)), "expected {expected:?} after {context}");
    }
}

#[test]
fn a_small_dev_shm_without_exec_changes_nothing() {
    let Some(place) = Place::new("shm") else { return };
    let plain = place.netsplit("", "run s.toml --logs");
    assert!(plain.0 == Some(0) && plain.1.contains("2026") && plain.1.contains("digest"), "{plain:?}");
    for options in ["noexec,size=4k", "ro"] {
        assert_eq!(
            place.netsplit(&format!("mount -t tmpfs -o {options} none /dev/shm"), "run s.toml --logs"),
            plain
        );
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_seccomp_filter_is_named_with_the_step_that_it_refuses() {
    let Some(place) = Place::new("seccomp") else { return };
    for (refused, step) in [
        ("clone EPERM -DFLAGS=CLONE_NEWUSER", "create namespaces"),
        ("ptrace EPERM", "trace the program"),
        ("process_vm_readv EPERM", "trace the program"),
        ("process_vm_writev EPERM", "trace the program"),
        ("pidfd_getfd EPERM", "trace the program"),
        ("fsopen ENOSYS", "mount a tmpfs"),
        ("mount EPERM", "mount a tmpfs"),
        ("mount_setattr ENOSYS", "mount the system's files"),
        ("pivot_root EPERM", "change the root directory"),
        ("personality ENOSYS", "disable address randomization"),
        ("personality EPERM -DACTION=SECCOMP_RET_KILL_PROCESS", "prepare the process"),
    ] {
        let cure = "; a seccomp filter forbids that. Add `--security-opt seccomp=unconfined";
        place.check(
            &format!("refuse {refused}"),
            RUN,
            &[&format!("cannot {step}: "), cure, "` to `podman run`"],
        );
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn settings_of_the_system_are_named() {
    let Some(place) = Place::new("settings") else { return };
    for (condition, expected) in [
        ("echo 0 > /proc/sys/user/max_user_namespaces", "`sudo sysctl -w user.max_user_namespaces=15000`"),
        ("echo 0 > /proc/sys/user/max_pid_namespaces", "`sudo sysctl -w user.max_pid_namespaces=15000`"),
        ("mount --bind /dev/null /proc/uptime", "--security-opt unmask=ALL` to `podman run`"),
        ("under='setpriv --bounding-set -setfcap'", "`--cap-add SETFCAP`"),
        // A namespace cannot change these settings, so a file shows the value, and a filter has its effect.
        (
            "setting apparmor_restrict_unprivileged_userns 1; refuse fsopen EPERM",
            "`sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0`",
        ),
        (
            "setting unprivileged_userns_clone 0; refuse clone EPERM -DFLAGS=CLONE_NEWUSER",
            "`sudo sysctl -w kernel.unprivileged_userns_clone=1`",
        ),
        ("setting yama/ptrace_scope 3; refuse ptrace EPERM", "`kernel.yama.ptrace_scope=1`"),
    ] {
        place.check(condition, RUN, &[expected]);
    }
}

#[test]
fn a_refusal_is_no_verdict_and_costs_no_points() {
    let Some(place) = Place::new("verdicts") else { return };
    for arguments in [
        "sweep s.toml --seeds 0..4 --jobs 2",
        "maelstrom test -w echo --bin class/ada/run",
        "grade class/ada --tests hidden",
        "grade class/ada --tests hidden --format gradescope",
        "grade class --tests hidden --format csv --jobs 2",
    ] {
        place.check(
            "mount --bind /dev/null /proc/uptime",
            arguments,
            &["cannot mount /proc: ", "unmask=ALL"],
        );
    }
    assert!(!place.0.join("netsplit-failures").exists());
}

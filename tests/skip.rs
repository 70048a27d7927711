//! Skips tests that the machine cannot run, and says so.

use std::io::Write;
use std::process::Command;
use std::sync::LazyLock;
use std::{env, io, thread};

/// Says that the current test is skipped. Unlike `eprintln!`, this is not captured by the test harness.
pub fn announce(reason: &str) {
    let line = format!("SKIPPED {}: {reason}\n", thread::current().name().unwrap_or("a case"));
    io::stderr().write_all(line.as_bytes()).expect("stderr is open");
}

/// Like [`announce`], but fails in CI, which must run the test.
pub fn announce_outside_ci(reason: &str) {
    assert!(env::var_os("CI").is_none(), "CI must not skip this test: {reason}");
    announce(reason);
}

/// Returns whether the system forbids the namespaces of a node, and announces the skip if so.
///
/// It asks `unshare` and not netsplit, so that a bug in starting nodes fails the tests. Without `unshare`, tests run.
pub fn lacks_namespaces() -> bool {
    static REFUSAL: LazyLock<Option<String>> = LazyLock::new(|| {
        // Ubuntu lets users create the namespaces, but not mount in them. `unshare` mounts to make `/` private.
        // Podman allows all that, but neither a new `/proc` nor fixed addresses.
        let options =
            "--map-root-user --mount-proc --pid --uts --ipc --fork setarch --addr-no-randomize true";
        let output = Command::new("unshare").args(options.split(' ')).output().ok()?;
        (!output.status.success()).then(|| String::from_utf8_lossy(&output.stderr).trim().to_string())
    });
    if let Some(refusal) = &*REFUSAL {
        announce_outside_ci(&format!("the system does not let users create namespaces ({refusal})"));
    }
    REFUSAL.is_some()
}

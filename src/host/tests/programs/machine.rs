//! What a node knows of its machine and its network, for which Linux is no oracle.

use super::*;

#[test]
fn what_differs_between_real_runs_comes_from_the_seed() {
    need_namespaces!();
    let script = "cat /proc/sys/kernel/random/uuid /proc/sys/kernel/random/boot_id /proc/self/stat /proc/self/status /proc/self/maps
                  cat /proc/net/tcp /proc/self/mountinfo; od -N8 /dev/urandom; touch a b; ls -ial . /proc/self/fd/; uname -a";
    let (first, status) = run(shell(&format!("set -e; {script}")));
    assert_eq!(status, Some(0), "{first:?}");
    assert_eq!(run(shell(&format!("set -e; {script}"))).0, first);
}

#[test]
#[cfg(target_arch = "x86_64")]
fn cpuid_hides_the_random_number_generator() {
    need_namespaces!();
    if !std::fs::read_to_string("/proc/cpuinfo").is_ok_and(|cpus| cpus.contains("cpuid_fault")) {
        return skip::announce("this CPU cannot trap cpuid");
    }
    let host = Host::function(|| {
        println!("{} {}", is_x86_feature_detected!("rdrand"), is_x86_feature_detected!("sse2"))
    });
    assert_eq!(run(host).0, lines("false true"));
}

#[test]
#[cfg(target_arch = "aarch64")]
fn the_cpu_has_no_random_numbers_and_counts_simulated_time() {
    need_namespaces!();
    let (printed, _) = run(compiled("arm", &[]));
    assert_eq!(printed[..2], ["pointer 1000", "fp 1, rng 0"]);
    let release = std::fs::read_to_string("/proc/sys/kernel/osrelease").expect("Linux has the file");
    if release.split('.').take(2).flat_map(str::parse::<u32>).lt([6, 12]) {
        return skip::announce("this kernel cannot trap the counter");
    }
    assert_eq!(printed[2..], ["3000 ms at 1000000000 Hz"]);
}

#[test]
fn the_name_server_knows_the_nodes() {
    need_namespaces!();
    let script = "getent -s dns ahostsv4 node | head -1; getent -s dns hosts 10.0.0.1; getent -s dns hosts other || echo unknown";
    let (printed, _) = run(shell(script));
    let words: Vec<&str> = printed.iter().flat_map(|line| line.split_whitespace()).collect();
    assert_eq!(words, ["10.0.0.1", "STREAM", "node", "10.0.0.1", "node", "unknown"]);
}

#[test]
fn what_is_not_simulated_fails_and_is_listed() {
    need_python!();
    let script = "
import fcntl, os, socket
s = socket.socket()
for attempt in (lambda: socket.socket(socket.AF_VSOCK), lambda: s.setsockopt(1, 999, 1), lambda: fcntl.ioctl(s, 0x1234),
                lambda: os.pipe2(os.O_DIRECT), lambda: os.chroot('/')):
    try: attempt()
    except OSError: print('fails')
open('/proc/interrupts')";
    let mut sim = Simulation::<Packet>::new(1);
    let node = sim.add("node", python(script));
    sim.run_for(seconds(1));
    assert_eq!(sim[node].lines().iter().filter(|line| line.text == "fails").count(), 5);
    let listed = sim.caveats().to_string();
    for expected in [
        "family 40",
        "option 999 of SOL_SOCKET",
        "ioctl 0x1234",
        if cfg!(target_arch = "x86_64") { "pipe2 with flags 0x4000" } else { "pipe2 with flags 0x10000" },
        "chroot",
        "/proc/interrupts",
    ] {
        assert!(listed.contains(expected), "{expected} is missing in {listed}");
    }
}

#[test]
fn a_line_without_a_newline_counts_as_printed() {
    need_namespaces!();
    let mut sim = Simulation::<Packet>::new(1);
    let node = sim.add("node", shell("printf lost > /dev/stderr; sleep 9"));
    sim.run_for(seconds(1));
    assert!(sim[node].has_printed("lost") && sim[node].lines().is_empty());
}

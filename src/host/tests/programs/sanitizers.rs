//! Programs that were built with a sanitizer.

use super::*;

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn sanitizers_start_and_their_findings_fail_a_sweep() {
    need_namespaces!();
    for (flag, finding) in [
        ("-fsanitize=thread", "status 66: ThreadSanitizer: data race"),
        ("-fsanitize=address", "status 1: AddressSanitizer: heap-use-after-free"),
    ] {
        let host = compiled("sanitizers", &[flag, "-pthread"]).env("TSAN_OPTIONS", "halt_on_error=1");
        let sweep = netsplit::check(|seed| {
            let mut sim = Simulation::<Packet>::new(seed);
            sim.add("node", host.clone());
            sim
        });

        let report = panic_of(|| sweep.seeds(0..1).shrink_runs(0).run());
        assert!(report.contains(finding), "{report}");
    }
}

//! Matrices of round-trip times.
#![no_main]

use libfuzzer_sys::fuzz_target;
use netsplit::internal::tables::read_topology;

fuzz_target!(|input: &str| {
    // `from_csv` would print the warnings.
    if let Ok(topology) = read_topology(input, None, &Default::default(), &mut Default::default()) {
        for region in topology.regions() {
            assert!(topology.find(region).is_some());
        }
    }
});

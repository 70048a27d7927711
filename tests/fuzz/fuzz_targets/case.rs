//! The texts of a case and of a kept failure: what can be read is printed as a text with the same meaning.
#![no_main]

use libfuzzer_sys::fuzz_target;
use netsplit::Simulation;
use netsplit::check::shrink::Case;
use netsplit::internal::regressions::Kept;

fuzz_target!(|input: &str| {
    if let Ok(case) = input.parse::<Case>() {
        assert_eq!(case.to_string().parse(), Ok(case));
    }
    let mut sim = Simulation::<()>::new(0);
    for name in ["a", "b", "n0", "`"] {
        sim.add_mailbox(name);
    }
    if let Ok(kept) = Kept::read(&format!("property holds\n{input}"), sim.world()) {
        assert_eq!(Kept::read(&kept.text(sim.world()), sim.world()), Ok(kept));
    }
});

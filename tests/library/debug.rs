//! The `Debug` text of large types is a summary.

use netsplit::check::Property;
use netsplit::prelude::*;

#[test]
fn a_simulation_shows_how_far_it_is() {
    let mut sim = Simulation::<()>::new(7);
    sim.add_mailbox("client");
    sim.run_for(seconds(2));

    let now = sim.now();
    assert_eq!(
        format!("{sim:?}"),
        format!("Simulation {{ seed: 7, now: {now:?}, nodes: 1, pending_events: 0, .. }}")
    );
}

#[test]
fn a_sweep_shows_its_seeds_and_checks() {
    let property = Property::always("safe", |_| true);
    let shown = format!("{property:?}");
    assert_eq!(shown, r#"Property { name: "safe", when: Always, .. }"#);

    let sweep =
        netsplit::check(Simulation::<()>::new).seeds(0..5).duration(seconds(3)).properties([property]);
    assert_eq!(
        format!("{sweep:?}"),
        format!("Sweep {{ seeds: 0..5, duration: 3s, properties: [{shown}], promises: [], .. }}")
    );
}

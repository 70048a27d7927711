//! Steps of the wall clock. No test may set the real one, so the expected times were recorded on Linux 6.12 in a virtual machine.

use super::*;
use netsplit::simulation::clock::Offset;

#[test]
fn a_step_moves_the_deadlines_of_the_wall_clock_and_no_others() {
    need_namespaces!();
    let host = compiled("clock_steps", &["-pthread"]);
    for (step, moved) in [(Offset::behind(seconds(3)), 7), (Offset::ahead(seconds(2)), 2)] {
        let mut sim = Simulation::<Packet>::new(1);
        let node = sim.add("node", host.clone());
        sim.run_for(seconds(1));
        sim.jump_clock(node, step);
        sim.run_for(seconds(9));

        let printed: Vec<&str> = sim[node].lines().iter().map(|line| line.text.as_str()).collect();
        let expected = format!(
            "semaphore {moved} ETIMEDOUT, priority_mutex {moved} ETIMEDOUT, absolute_sleep {moved} ok, \
             posix_timer {moved} ok, absolute_timerfd {moved} ok, second_read {moved} ok, \
             relative_sleep 4 ok, relative_timerfd 4 ok, cancelled_timerfd 1 ECANCELED, expired_timerfd 2 ok"
        );
        assert_eq!(printed.join(", "), expected);
    }
}

#[test]
fn a_drift_needs_a_repair_but_a_step_does_not() {
    need_namespaces!();
    let mut sim = Simulation::<Packet>::new(1);
    let node = sim.add("node", shell("true"));
    sim.jump_clock(node, Offset::behind(seconds(1)));
    assert!(sim.world().is_whole());

    sim.drift_clock(node, 100);
    assert!(!sim.world().is_whole());
}

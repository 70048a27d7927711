//! The checks that a sweep in Rust has without being asked.

use super::Host;
use super::checks::{
    ends_with_status, harness, hosts, no_assertion_fails, no_program_fails_with, no_test_command_fails,
};
use super::recovery::no_crash_loop;
use super::test_commands::test_commands_end;
use crate::restart::Restart;
use netsplit::check::Property;
use netsplit::simulation::World;

pub(super) fn checks(world: &World) -> Vec<Property<'static>> {
    let advice = " (if that is intended, call `may_fail` or `expect_exit_status` on its `Host`)";
    let mut checks = vec![no_program_fails_with(advice)];
    let may_loop = |host: &Host| !host.may_fail && host.supervisor.policy.is_some_and(|it| it != Restart::No);
    if world.each::<Host>().any(may_loop) {
        checks.push(no_crash_loop().allow_inconclusive());
    }
    if harness(world).is_some() {
        checks.push(no_assertion_fails());
    }
    if world.each::<Host>().any(Host::has_test_commands) {
        checks.extend([no_test_command_fails(), test_commands_end()]);
    }

    for (node, host) in hosts(world) {
        checks.extend(host.expected_status.map(|status| ends_with_status(world.name(node), status)));
    }
    checks
}

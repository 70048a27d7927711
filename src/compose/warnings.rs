//! Warnings about compose files: what a verdict does not cover.

use netsplit_scenario::internal::file::Scenario;

/// Says what a verdict of "holds" would not cover.
pub(crate) fn blind_spots(scenario: &Scenario) -> Vec<String> {
    let nodes = scenario.nodes();
    let servers = nodes.iter().filter(|(name, node)| scenario.is_unchecked_service(name, node));
    let unchecked: Vec<&str> = servers.map(|(name, _)| *name).collect();
    let mut spots = Vec::new();
    if !unchecked.is_empty() {
        let names = unchecked.join(", ");
        spots.push(format!("no health check for {names}: only exits are noticed there, not hangs"));
    }

    for (name, node) in nodes {
        if scenario.is_implied_client(name, node) {
            spots.push(format!(
                "{name} is never killed, since it has test commands, but no health check, port or dependents; \
                 if it is a server: --set nodes.{name}.client=false"
            ));
        }
        if node.implied_check(name).is_some() {
            spots.push(format!(
                "each run waits for {name} to end, and takes it for a load if its requests go on; \
                 set nodes.{name}.ends to true for a test, or to false"
            ));
        }
        if node.is_idle() && node.image.is_none() {
            spots.push(format!(
                "{name} is no service and has no `image`, so it gets the programs of this machine"
            ));
        }
    }
    spots
}

//! Warnings about scenarios that run images: what a verdict does not cover, and what a failure file contains.

use netsplit_scenario::file::Scenario;
use netsplit_scenario::file::nodes::FileEntry;
use netsplit_scenario::file::secrets::Secret;
use netsplit_scenario::file::volumes::{Mount, Origin};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// The number of files that a warning names.
const LISTED: usize = 10;

/// Says what a verdict of "holds" would not cover.
pub(crate) fn blind_spots(scenario: &Scenario) -> Vec<String> {
    let nodes = scenario.nodes();
    let servers = nodes.iter().filter(|(name, node)| scenario.is_unchecked_service(name, node));
    let unchecked: Vec<&str> = servers.map(|(name, _)| *name).collect();
    let mut spots = Vec::new();
    if !unchecked.is_empty() {
        spots.push(format!(
            "no health check for {}: only exits are noticed there, not hangs",
            unchecked.join(", ")
        ));
    }
    if !nodes.iter().any(|(_, node)| {
        node.client && !node.is_idle() || node.load.is_some() || node.test_commands.is_some()
    }) {
        spots.push(
            "no service is a client, so there are no figures, and the system may be idle under the faults; \
             give it requests: --set nodes.SERVICE.load=COMMAND"
                .to_string(),
        );
    }

    for (name, node) in nodes {
        if scenario.is_implied_client(name, node) {
            spots.push(format!(
                "{name} is never killed, since it has test commands, but no health check, port or dependents; \
                 if it is a server: --set nodes.{name}.client=false"
            ));
        }
        if node.may_be_test() {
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

/// Says which private data a failure file contains, and what else its replay needs, if the scenario runs images.
pub fn shared_in_failures(scenario: &Scenario) -> Option<String> {
    let nodes = || scenario.content.nodes.values();
    nodes().find(|node| node.image.is_some())?;
    let files: Vec<&str> = scenario.content.files.iter().map(|file| file.name.as_str()).collect();
    let is_public = |file: &&FileEntry| !scenario.secrets.values().any(|value| value == file.text.trim());
    let public: Vec<&FileEntry> = scenario.content.files.iter().filter(is_public).collect();
    let mut held: String = public.iter().take(LISTED).map(|file| format!(", {}", file.name)).collect();
    held.extend((public.len() > LISTED).then(|| format!(" and {} more files", public.len() - LISTED)));
    let mounts = nodes().flat_map(|node| &node.volumes).flat_map(|text| Mount::parse(text));
    let mounts = mounts.filter(|mount| mount.is_filled);
    let bound =
        mounts.filter_map(|mount| if let Origin::Path(path) = mount.origin { Some(path) } else { None });
    let bound = bound.filter(|path| !is_held(&scenario.directory, path.trim_end_matches('/'), &files));
    let secrets = nodes()
        .flat_map(|node| node.secrets.values())
        .chain(scenario.secrets.keys())
        .filter_map(Secret::outside);
    let needed: BTreeSet<String> = bound.map(str::to_string).chain(secrets).collect();
    let needed: String = needed.iter().map(|name| format!(", {name}")).collect();
    Some(format!(
        "before you share a failure file: it contains all variables but secrets, also those from .env files{held}\n  \
         it does not contain, and a replay needs: the images{needed}"
    ))
}

/// Returns whether `files` has the file at `path`, or all files below it.
fn is_held(directory: &Path, path: &str, files: &[&str]) -> bool {
    let has_any = files.iter().any(|file| Path::new(file).starts_with(path));
    let mut entries = fs::read_dir(directory.join(path)).into_iter().flatten().flatten();
    has_any
        && entries.all(|entry| is_held(directory, &format!("{path}/{}", entry.file_name().display()), files))
}

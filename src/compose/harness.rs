//! Recognizes a harness for Antithesis by its files in `/opt/antithesis`.

use crate::image;
use std::collections::BTreeMap;
use std::path::Path;
use toml::Table;

const HOME: &str = "/opt/antithesis";
const TEMPLATES: &str = "/opt/antithesis/test/v1";

/// Gives the nodes of a harness the keys `assertions` and `test_commands`.
pub(crate) fn add_keys(nodes: &mut BTreeMap<String, Table>) {
    if !nodes.values().any(|node| has(node, HOME)) {
        return;
    }
    for node in nodes.values_mut() {
        node.insert("assertions".into(), true.into());
        if has(node, TEMPLATES) {
            node.insert("test_commands".into(), TEMPLATES.into());
            node.insert("client".into(), true.into());
        }
    }
}

/// Returns whether the image of a node has a directory, or one of its volumes may bring it.
fn has(node: &Table, directory: &str) -> bool {
    let volumes = node.get("volumes").and_then(|volumes| volumes.as_array()).into_iter().flatten();
    let mut targets = volumes.filter_map(|volume| volume.as_str()?.split(':').nth(1)).map(Path::new);
    let image = node.get("image").and_then(|name| image::find(name.as_str()?, None).ok());
    image.is_some_and(|image| image.has(directory))
        || targets.any(|target| {
            target.starts_with(directory)
                || target.starts_with(HOME) && Path::new(directory).starts_with(target)
        })
}

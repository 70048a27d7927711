//! Finds the test templates of a harness for Antithesis.

use crate::image;
use netsplit_scenario::file::volumes::Mount;
use std::collections::BTreeMap;
use std::path::Path;
use toml::Table;

const HOME: &str = "/opt/antithesis";
const TEMPLATES: &str = "/opt/antithesis/test/v1";

/// Sets the keys `assertions` and `test_commands`. No file tells whether a program has assertions, so those of all nodes are read.
pub(crate) fn add_keys(nodes: &mut BTreeMap<String, Table>) {
    for node in nodes.values_mut() {
        node.insert("assertions".into(), true.into());
        if has_templates(node) {
            node.insert("test_commands".into(), TEMPLATES.into());
        }
    }
}

/// Returns whether the image of a node has templates, or one of its volumes may bring some.
fn has_templates(node: &Table) -> bool {
    let volumes = node.get("volumes").and_then(|volumes| volumes.as_array()).into_iter().flatten();
    let mut targets =
        volumes.filter_map(|volume| Some(Path::new(Mount::parse(volume.as_str()?).ok()?.target)));
    let image = node.get("image").and_then(|name| image::find(name.as_str()?, None).ok());
    image.is_some_and(|image| image.has(TEMPLATES))
        || targets.any(|target| {
            target.starts_with(TEMPLATES)
                || target.starts_with(HOME) && Path::new(TEMPLATES).starts_with(target)
        })
}

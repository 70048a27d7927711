//! Finds the test templates of a harness for Antithesis.

use crate::image;
use netsplit_scenario::internal::file::volumes::Mount;
use serde_json::Value;
use std::path::Path;
use toml::Table;

const HOME: &str = "/opt/antithesis";
const TEMPLATES: &str = "/opt/antithesis/test/v1";

/// Sets the keys `assertions` and `test_commands`. No file tells whether a program has assertions, so those of all nodes are read.
pub(crate) fn add_keys(node: &mut Table, service: &Value, config: &Value) {
    node.insert("assertions".into(), true.into());
    if has_templates(node) {
        node.insert("test_commands".into(), TEMPLATES.into());
        if has_port(service, config) {
            node.insert("client".into(), false.into());
        }
    }
}

/// Returns whether a service declares a port, or runs the program of an image that does. A tester may borrow a server's image for its tools.
fn has_port(service: &Value, config: &Value) -> bool {
    let is_listed = |key: &&str| service[key].as_array().is_some_and(|list| !list.is_empty());
    let first = &service["command"][0];
    let keeps_program = service["entrypoint"].is_null()
        && (first.as_str().is_none_or(|word| word.starts_with('-')) || *first == config["Cmd"][0]);
    ["ports", "expose"].iter().any(is_listed) || keeps_program && config["ExposedPorts"].is_object()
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

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_service_with_templates_is_a_server_if_it_has_a_port() {
        let config = json!({ "Cmd": ["postgres"], "ExposedPorts": { "5432/tcp": {} } });
        let is_server = |service: Value| {
            let mut node: Table = format!("volumes = ['./tests:{TEMPLATES}']").parse().unwrap();
            add_keys(&mut node, &service, &config);
            node.get("client") == Some(&false.into())
        };

        assert!(is_server(json!({})));
        assert!(is_server(json!({ "command": ["postgres", "-F"] })));
        assert!(is_server(json!({ "command": ["./serve"], "expose": ["80"] })));
        assert!(!is_server(json!({ "command": ["sleep", "infinity"] })));
        assert!(!is_server(json!({ "entrypoint": ["sh"] })));
    }
}

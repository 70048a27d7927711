//! Compose's JSON as scenarios. These tests need neither Compose nor images.

use crate::{project, read};
use netsplit_scenario::internal::file::overrides::Setting;
use netsplit_scenario::internal::file::{Scenario, ScenarioFile};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

/// Returns the nodes of a project as JSON, and the warnings. Each image has the health check `inherited`.
fn translate(project: &Value, inherited: &Value) -> Result<(Value, String), String> {
    let mut warnings = Vec::new();
    let nodes = project::nodes(
        project,
        Path::new("/home/a/shop"),
        &|_| json!({ "Healthcheck": inherited }),
        &mut warnings,
    );
    Ok((json!(nodes.map_err(|error| error.to_string())?), warnings.join("\n")))
}

/// Translates a project whose only service has these keys.
fn service(mut keys: Value, inherited: &Value) -> Result<(Value, String), String> {
    keys["image"] = json!("web");
    let (nodes, warnings) = translate(&json!({ "name": "shop", "services": { "web": keys } }), inherited)?;
    Ok((nodes["web"].clone(), warnings))
}

/// Reads `scenario` beside a compose file with the services `db` and `web`.
fn scenario(test: &str, scenario: &str, settings: &[&str]) -> Result<Scenario, String> {
    let directory = std::env::temp_dir().join(format!("netsplit-compose-{}-{test}", std::process::id()));
    let project = json!({
        "name": "shop",
        "services": {
            "db": { "image": "db", "environment": { "A": "$${name}", "B": "1", "C": null }, "secrets": [{ "source": "key" }] },
            "web": { "build": { "context": "." }, "healthcheck": { "test": ["CMD", "true"] } },
        },
        "secrets": { "key": { "file": directory.join("key.txt") } },
    });
    // No container engine is asked for the health checks of the images.
    crate::image::search_in(vec!["no-images".into()]);
    fs::create_dir_all(&directory).expect("a directory");
    fs::write(directory.join("c.json"), project.to_string()).expect("a file");
    fs::write(directory.join("s.toml"), scenario).expect("a file");
    let settings: Vec<Setting> = settings.iter().map(|text| Setting::new("--set", text)).collect();
    let path = directory.join(if scenario.is_empty() { "c.json" } else { "s.toml" });
    let scenario = ScenarioFile::read(&path).and_then(|source| read(&source, &settings, &mut Vec::new()));
    fs::remove_dir_all(&directory).expect("it was created");
    scenario.map_err(|error| format!("{error:#}"))
}

#[test]
fn a_bare_file_gets_the_defaults_and_needs_no_compose_afterwards() {
    let settings = ["nodes.db.client=true", "nodes.db.environment.B=\"2\""];
    let bare = scenario("bare", "", &settings).expect("a scenario");
    let text = json!(bare.text.to_table());
    assert_eq!((&text["nemesis"], &text["compose"], &*bare.name), (&json!({}), &Value::Null, "shop"));
    let (db, web) = (&text["nodes"]["db"], &text["nodes"]["web"]);
    assert_eq!((&db["environment"], &db["verbatim"]), (&json!({ "A": "${name}", "B": "2" }), &json!(true)));
    assert_eq!(
        [&web["image"], &db["client"], &web["recovers"]],
        [&json!("shop-web"), &json!(true), &json!(true)]
    );
    assert_eq!(db["secrets"], json!({ "/run/secrets/key": { "file": "./key.txt" } }));
}

#[test]
fn errors_name_the_line_or_the_flag_of_the_user() {
    let error = |rest: &str, settings: &[&str]| {
        scenario("errors", &format!("compose = \"c.json\"\n{rest}"), settings).err().expect("an error")
    };
    for (said, expected) in [
        (error("[nodes.web]\nclient = true\nclinet = 1", &[]), "s.toml:4: unknown key \"clinet\""),
        (error("[nodes.wbe]\nclient = true", &[]), "s.toml:2: unknown service \"wbe\"; did you mean \"web\""),
        (error("[nodes.web]\nclient = true\n[network]\ndely = 1", &[]), "s.toml:5: unknown key \"dely\""),
        (error("", &["nodes.db.client=5"]), "--set nodes.db.client=5: "),
        (error("", &["SYNC=always"]), "cannot set SYNC"),
        (error("", &["compose=5"]), "--set compose=5: expected the name of a compose file"),
    ] {
        assert!(said.contains(expected), "{said}");
    }
}

#[test]
fn keys_are_ignored_warned_about_or_refused_by_name() {
    let said = |keys| service(keys, &Value::Null).map(|(_, warnings)| warnings);
    let quiet = json!({ "ports": [{}], "platform": format!("linux/{}", std::env::consts::ARCH), "tty": false, "deploy": { "resources": { "limits": { "cpus": 1 } } } });
    assert_eq!(said(quiet), Ok(String::new()));
    let warnings =
        said(json!({ "cap_add": ["X"], "novel": 1, "networks": { "a": { "ipv6_address": "::2" } } }));
    for key in ["`cap_add` of web", "`novel` of web", "`networks.ipv6_address` of web"] {
        assert!(warnings.as_ref().is_ok_and(|warnings| warnings.contains(key)), "{warnings:?}");
    }
    for (keys, name) in [
        (json!({ "network_mode": "host" }), "`network_mode`"),
        (json!({ "platform": "linux/riscv64" }), "`platform`"),
        (
            json!({ "deploy": { "resources": { "reservations": { "devices": [{}] } } } }),
            "reservations.devices`",
        ),
        (
            json!({ "volumes": [{ "type": "bind", "source": "/var/run/docker.sock", "target": "/s" }] }),
            "volumes: ",
        ),
        (json!({ "secrets": [{ "source": "vault" }] }), "secrets: vault"),
        (json!({ "command": "not resolved" }), "command: "),
    ] {
        assert!(said(keys).is_err_and(|error| error.contains(name)), "{name}");
    }
}

#[test]
fn a_health_check_overrides_that_of_the_image_key_by_key() {
    let image = json!({ "Test": ["CMD-SHELL", "ping"], "Interval": 5_000_000_000_u64, "Retries": 7 });
    let ready = |check| service(json!({ "healthcheck": check }), &image).expect("a node").0["ready"].clone();
    assert_eq!(
        ready(json!({ "timeout": "1m0.5s", "interval": "0s" })),
        json!({
            "command": ["/bin/sh", "-c", "ping"], "interval": "5s", "timeout": "60.5s", "retries": 7,
            "start_period": "0ms", "start_interval": "5s", "strict": true,
        })
    );
    assert_eq!(ready(json!({ "test": ["CMD", "a", "b"] }))["command"], json!(["a", "b"]));
    assert_eq!(
        [ready(json!({ "test": ["NONE"] })), ready(json!({ "disable": true }))],
        [Value::Null, Value::Null]
    );
}

#[test]
fn services_get_their_order_their_names_and_addresses_of_the_subnet() {
    let project = json!({
        "name": "shop",
        "networks": { "net": { "ipam": { "config": [{ "subnet": "172.20.0.0/24" }] } } },
        "services": {
            "a": { "image": "a", "scale": 2, "links": ["b:base"], "networks": { "net": null }, "depends_on": {
                "b": { "condition": "service_completed_successfully" },
                "off": { "condition": "service_started" },
            } },
            "b": { "image": "b", "networks": { "net": { "ipv4_address": "172.20.0.3", "aliases": ["bee"] } } },
            "off": { "image": "c", "deploy": { "replicas": 0 } },
        },
    });
    let (nodes, _) = translate(&project, &Value::Null).expect("nodes");
    assert_eq!(
        (&nodes["a"]["address"], &nodes["a"]["after"]),
        (&json!("172.20.0.4"), &json!({ "b": "exited" }))
    );
    assert_eq!(
        (&nodes["b"]["aliases"], &nodes["off"]),
        (&json!(["shop-b-{number}", "bee", "base"]), &Value::Null)
    );
}

#[test]
fn only_the_default_file_of_a_directory_has_an_override_file() {
    let directory = std::env::temp_dir().join(format!("netsplit-compose-{}-override", std::process::id()));
    fs::create_dir_all(&directory).expect("a directory");
    let files =
        ["compose.yaml", "docker-compose.yml", "docker-compose.override.yml"].map(|it| directory.join(it));
    files.iter().for_each(|file| fs::write(file, "").expect("a file"));

    let found = files.each_ref().map(|file| crate::resolve::override_of(file));
    fs::remove_dir_all(&directory).expect("it was created");
    assert_eq!(found, [Some(files[2].clone()), None, None]);
}

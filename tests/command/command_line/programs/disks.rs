//! The disk of a service: permissions, read-only roots, and its first start. `tests/compose` compares more cases with podman.

use super::images::{compose, place, place_with};
use super::{Place, expect};
use serde_json::{Value, json};

const RUN: &str = "run c.json --images images --set no_faults=true";

/// Returns a script that prints the directories in which it can create a file.
fn writable(directories: &str) -> String {
    format!(
        "for at in {directories}; do if (: > $at/new) 2> /dev/null; then all=$all$at; fi; done; echo \"[$all]\""
    )
}

#[test]
fn users_and_read_only_roots_limit_writes() {
    let Some(place) = place("writable") else { return };
    let script = writable("/etc /volume /bind /memory /dev/shm");
    let volumes = json!([
        { "type": "volume", "target": "/volume" },
        { "type": "bind", "source": place.0.join("below"), "target": "/bind" },
    ]);
    // Docker gives a new volume to root, and podman to the service's user.
    for (user, is_read_only, expected) in [
        ("0", false, "[/etc/volume/bind/memory/dev/shm]"),
        ("0", true, "[/volume/bind/memory/dev/shm]"),
        ("4321", false, "[/bind/memory/dev/shm]"),
    ] {
        let keys =
            json!({ "user": user, "read_only": is_read_only, "volumes": volumes, "tmpfs": ["/memory"] });
        compose(&place, &[("app", &script, keys)]);
        expect(place.netsplit(RUN), 0, expected);
    }
}

#[test]
fn a_service_that_drops_its_privileges_keeps_bind_mounts_and_setuid_programs() {
    let Some(place) = place_with("setuid", &["setpriv", "chmod", "chown", "id"]) else { return };
    let script = format!(
        "chown 7 /bin/id; chmod u+s /bin/id; echo $(setpriv --reuid 4321 sh -c 'id -u; id -ru; {}')",
        writable("/etc /bind")
    );
    let bind = json!({ "type": "bind", "source": place.0.join("below"), "target": "/bind" });
    compose(&place, &[("app", &script, json!({ "volumes": [bind] }))]);
    expect(place.netsplit(RUN), 0, "7 4321 [/bind]");
}

/// Returns whether some crash loses the line that `first` appends with `save` in the first start of a service.
fn loses(place: &Place, first: &str, keys: Value) -> bool {
    let script = format!(
        "save() {{ echo line >> /saved; }}
         if [ -e /started ]; then [ -s /saved ] || echo lost; else : > /started; {first}; fi; exec sleep 99"
    );
    compose(place, &[("app", &script, keys), ("other", "exec sleep 99", json!({}))]);
    place.write(
        "s.toml",
        "compose = 'c.json'\nduration = '15s'\nnodes.app.never_prints = 'lost'\nfaults = [{ at = '8s', for = '1s', crash = 'app' }]",
    );
    let (status, said) =
        place.netsplit("sweep s.toml --images images --seeds 0..5 --search-states 0 --no-shrink");
    assert!(status == 0 || status == 1 && said.contains("printed: lost"), "{said}");
    status == 1
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn only_writes_before_all_are_ready_become_durable() {
    let Some(place) = place("first-start") else { return };
    let keys = json!({ "healthcheck": { "test": ["CMD", "sleep", "0"], "interval": "2s" } });
    assert!(!loses(&place, "sleep 1; save", keys.clone()));
    assert!(loses(&place, "sleep 3; save", keys));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn without_a_health_check_the_first_start_ends_at_the_network() {
    let Some(place) = place_with("first-contact", &["perl"]) else { return };
    let listen = "perl -e 'socket S, 2, 1, 0; listen S, 1; sleep 1'";
    let connect =
        "perl -e 'socket S, 2, 1, 0; connect S, pack \"Sna4x8\", 2, 80, scalar gethostbyname \"other\"'";
    assert!(!loses(&place, &format!("save; {listen}"), json!({})));
    assert!(!loses(&place, &format!("save; {connect}"), json!({})));
    assert!(loses(&place, &format!("{listen}; save; {connect}; {listen}"), json!({})));
}

//! The edit of `/etc/hosts` at the first fault of DNS.

use super::*;
use netsplit::fault::{DnsFault, Fault};

/// Returns the output of a script, after whose first second the name `db` is missing.
fn output(script: &str) -> Vec<String> {
    let mut sim = Simulation::<Packet>::new(1);
    let (db, app) = (sim.add("db", shell("sleep 9")), sim.add("app", shell(script)));
    sim.schedule(seconds(1), Fault::Dns { node: db.id(), fault: DnsFault::Missing });
    sim.run_for(seconds(3));
    sim.world()[app].lines().iter().map(|line| line.text.clone()).collect()
}

#[test]
fn only_the_other_nodes_leave_the_hosts_file() {
    need_namespaces!();
    let script = "echo 10.9.9.9 own >> /etc/hosts; grep db /etc/hosts; sleep 2; grep ^10 /etc/hosts";
    assert_eq!(output(script), lines("10.0.0.1 db n0\n10.0.0.2 app n1\n10.9.9.9 own"));
}

#[test]
fn a_link_does_not_lead_the_edit_to_a_real_file() {
    need_namespaces!();
    let (real, text) = (folder("hosts").join("hosts"), "10.0.0.1 db n0\n");
    std::fs::write(&real, text).expect("a file");
    assert_eq!(output(&format!("ln -sf {} /etc/hosts && sleep 2 && echo done", real.display())), ["done"]);
    assert_eq!(std::fs::read_to_string(real).expect("it stays"), text);
}

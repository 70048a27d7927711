//! Each kind of fault in the page of a run, and in the formats of other tools.

use netsplit::fault::{DiskFault, DnsFault, Fault};
use netsplit::network::links::Links;
use netsplit::observe::record::{Observer, Record, What};
use netsplit::prelude::*;
use netsplit::simulation::clock::Offset;
use netsplit::simulation::page::{Format, Recording, Run};
use netsplit::simulation::time::Time;
use serde_json::Value;

fn each_kind() -> Vec<Fault> {
    let node = NodeId::new(1);
    let links = Links { from: vec![node], to: vec![NodeId::new(0), NodeId::new(2)], one_way: false };
    vec![
        Fault::Partition(links.clone()),
        Fault::SlowLinks { links: links.clone(), by: seconds(1) },
        Fault::Throttle { links, bytes_per_second: 9 },
        Fault::Crash(node),
        Fault::Kill(node),
        Fault::Terminate { node, grace: seconds(9) },
        Fault::Pause(node),
        Fault::Reset(node),
        Fault::JumpClock { node, by: Offset::behind(seconds(2)) },
        Fault::DriftClock { node, parts_per_million: 200 },
        Fault::Disk { node, fault: DiskFault::Full },
        Fault::Dns { node, fault: DnsFault::Missing },
        Fault::Readdress(node),
        Fault::Silence(node),
    ]
}

/// Returns a recording of five seconds, in which the faults last from the first to the third.
fn recording(faults: &[Fault]) -> Recording {
    let mut recording = Recording::default();
    let mut record = |at, what: What<'_>| recording.observe(Record { time: Time::ZERO + seconds(at), what });
    for (index, name) in ["web", "db", "cache"].into_iter().enumerate() {
        record(0, What::Added { node: NodeId::new(index), name, client: false });
    }

    let repairs = faults.iter().filter_map(|fault| Some((3, fault.repair()?)));
    for (at, fault) in faults.iter().map(|fault| (1, fault.clone())).chain(repairs) {
        record(at, What::Fault { fault: &fault, lost_writes: 0, lost_state: false });
    }
    record(5, What::Waits { node: NodeId::new(0) });
    recording
}

fn slices(recording: &Recording) -> Vec<Value> {
    let trace: Value = serde_json::from_slice(&recording.export(Format::Perfetto)).expect("JSON");
    let events = trace["traceEvents"].as_array().expect("a list");
    events.iter().filter(|event| event["ph"] == "X").cloned().collect()
}

#[test]
fn each_kind_of_fault_is_exported_until_its_repair() {
    for fault in each_kind() {
        let (recording, repairs) = (recording(std::slice::from_ref(&fault)), fault.repair().iter().len());

        let [slice] = &slices(&recording)[..] else { panic!("{fault}: expected one slice") };
        let name = slice["name"].as_str().expect("a name");
        assert!(name.contains("db") && slice["pid"] == 2, "{slice}");
        assert!(slice["ts"] == 1e6 && slice["dur"] == 2_000_000 * repairs, "{slice}");

        for format in [Format::Mermaid, Format::ShiViz] {
            let text = String::from_utf8(recording.export(format)).expect("a text");
            assert!(text.contains(name) && text.matches("3s").count() == repairs, "{text}");
        }

        let run: Value = serde_json::from_str(&Run { recording, ..Run::default() }.to_json()).expect("JSON");
        assert_eq!(run["recording"]["faults"][0]["end"], repairs, "{fault}");
        assert_eq!(run["recording"]["faults"][0]["sentence"], name);
    }
}

#[test]
fn faults_at_the_same_time_have_threads_of_their_own() {
    let slices = slices(&recording(&each_kind()[..4]));
    let threads: std::collections::BTreeSet<_> = slices.iter().map(|slice| slice["tid"].as_u64()).collect();
    assert_eq!(threads.len(), 4);
}

//! Distributions, fault plans and bands as data. Among the unit tests, their parsers would be optimized,
//! which takes long.

use netsplit::distribution::*;
use netsplit::fault::{DiskFault, Fault, FaultKind, FaultPlan, LinkFault};
use netsplit::network::links::Links;
use netsplit::observe::metrics::{BandKind, BandTarget, Metrics};
use netsplit::plot::Runs;
use netsplit::prelude::*;
use netsplit::simulation::clock::Offset;
use netsplit::simulation::time::Time;
use serde_json::json;

#[derive(Debug, PartialEq, serde::Serialize, serde::Deserialize)]
struct Data {
    delay: Distribution,
}

#[test]
fn distributions_are_serialized_and_displayed() {
    let parts = [(0.9, constant(milliseconds(1))), (0.1, exponential(milliseconds(5)))];
    for (text, distribution, displayed) in [
        (
            "{ log_normal = { median = '5ms', sigma = 0.5 } }",
            log_normal(milliseconds(5), 0.5),
            "log-normal with median 5ms and sigma 0.5",
        ),
        (
            "{ pareto = { minimum = '1ms', alpha = 2 } }",
            pareto(milliseconds(1), 2.0),
            "Pareto from 1ms with alpha 2",
        ),
        (
            "{ mixture = [{ weight = 0.9, of = '1ms' }, { weight = 0.1, of = { exponential = '5ms' } }] }",
            mixture(parts),
            "0.9 of (1ms) and 0.1 of (exponential with mean 5ms)",
        ),
        (
            "{ measured = ['2ms', '1ms', '2ms'] }",
            measured([1, 2, 2].map(milliseconds)),
            "3 measured durations from 1ms to 2ms",
        ),
    ] {
        let data: Data = toml::from_str(&format!("delay = {text}")).expect("a distribution");
        assert_eq!(data, Data { delay: distribution });
        assert_eq!(data.delay.to_string(), displayed);
        let again: Data = toml::from_str(&toml::to_string(&data).expect("a distribution can be serialized"))
            .expect("a distribution");
        assert_eq!(again, data);
    }
}

#[test]
fn invalid_distributions_are_refused_with_an_explanation() {
    for (text, expected) in [
        ("{ pareto = { minimum = '1ms', alpha = 0 } }", "pareto: alpha is 0: expected a positive number"),
        ("{ log_normal = { median = '5ms', sigma = -1 } }", "-1: expected a number from 0"),
        ("{ log_normal = { median = '5ms', mean = '1ms' } }", "unknown field `mean`"),
        ("{ log_normal = { median = '5ms' } }", "missing field `sigma`"),
        ("{ mixture = [] }", "expected at least one part with a weight above 0"),
        ("{ mixture = [{ weight = 0, of = '1ms' }] }", "expected at least one part with a weight above 0"),
        ("{ mixture = [{ weight = 1, of = '1' }] }", "`1` is not a duration"),
        ("{ measured = [] }", "expected at least one duration"),
        ("{ measured = ['1ms', 'x'] }", "`x` is not a duration"),
        ("{ gamma = '1ms' }", "unknown field `gamma`, expected one of `uniform`"),
        ("7", "or log_normal, pareto, mixture or measured"),
    ] {
        let error = toml::from_str::<Data>(&format!("delay = {text}")).expect_err(text).to_string();
        assert!(error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn a_plan_survives_serialization() {
    let node = NodeId::new(1);
    let links = Links { from: vec![node], to: vec![NodeId::new(0)], one_way: true };
    let faults = [
        Fault::Partition(links.clone()),
        Fault::Crash(node),
        Fault::Pause(node),
        Fault::JumpClock { node, by: Offset::behind(seconds(2)) },
        Fault::DriftClock { node, parts_per_million: -200 },
        Fault::SlowLinks { links, by: seconds(1) },
        Fault::Disk { node, fault: DiskFault::Slow(seconds(1)) },
        Fault::Disk { node, fault: DiskFault::Full },
    ];
    let mut plan = FaultPlan::default();
    for fault in faults {
        let repair = fault.repair().expect("a fault has a repair");
        assert!(fault.kind().is_some() && repair.kind().is_none() && repair.repair().is_none());
        plan.add(Time::ZERO, fault);
        plan.add(Time::ZERO, repair);
    }
    plan.add(Time::ZERO, Fault::Heal);
    let text = toml::to_string(&plan).expect("a plan can be serialized");
    assert_eq!(toml::from_str(&text), Ok(plan), "{text}");
}

fn between(from: Vec<NodeId>, to: Vec<NodeId>) -> Links {
    Links { from, to, one_way: false }
}

#[test]
fn saved_bands_without_a_kind_get_it_from_their_label() {
    let mut sim: Simulation<u8> = Simulation::new(1);
    let [a, b, c, d] = ["a", "b", "c", "d"].map(|name| sim.add_mailbox(name).id());
    let metrics = sim.observe(Metrics::default());
    for fault in [
        Fault::Partition(between(vec![a], vec![b, c, d])),
        Fault::Partition(between(vec![a, b], vec![c, d])),
        Fault::Partition(Links { from: vec![a], to: vec![b], one_way: true }),
        Fault::SlowLinks { links: between(vec![a], vec![b]), by: seconds(1) },
        Fault::Link { links: between(vec![a], vec![b]), fault: LinkFault::loss(0.5) },
        Fault::Disk { node: a, fault: DiskFault::Slow(seconds(1)) },
        Fault::FireEarly { node: a, timer: "Tick".to_string() },
        Fault::Pause(c),
        Fault::Crash(b),
    ] {
        sim.schedule(seconds(1), fault);
    }
    sim.run_for(seconds(2));
    let bands = sim.observer(metrics).bands();
    assert_eq!((bands[0].kind, bands[0].target), (BandKind::Isolate, BandTarget::Node));
    assert_eq!((bands[1].kind, bands[1].target), (BandKind::Fault(FaultKind::Partition), BandTarget::Sides));

    let labelled = bands.iter().map(|band| json!({"from": band.from, "to": band.to, "label": band.label}));
    for saved_bands in [json!(bands), labelled.collect()] {
        let mut saved = json!(Runs::default());
        saved["bands"] = saved_bands;
        assert_eq!(serde_json::from_value::<Runs>(saved).unwrap().bands(), bands);
    }
}

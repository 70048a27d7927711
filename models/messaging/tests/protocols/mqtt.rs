//! MQTT: what each quality of service costs and promises, retained messages, and last wills.

use netsplit::fault::Fault;
use netsplit::nemesis::{crashes, flapping, partitions, pauses, slow_links};
use netsplit::network::links::Links;
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::simulation::time::Duration;
use netsplit_models_messaging::mqtt::{Client, Frame, Inbox, Mqtt, Parameters};
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sized;

const SERVER: usize = 0;
const PUBLISHER: usize = 1;
const SUBSCRIBER: usize = 2;

/// A publisher, a server and a subscriber, 10 ms apart. Writing takes no time.
fn nodes(parameters: Parameters) -> Simulation<Frame> {
    let mut sim = Mqtt.simulation(&parameters, &Setup::default(), 1).expect("in range");
    sim.set_delay(milliseconds(10));
    sim.set_sync_latency(Duration::ZERO);
    sim
}

/// One publisher, whose session outlives its connections. Broken ones are noticed in seconds.
fn one(qos: u8) -> Parameters {
    Parameters {
        publishers: 1,
        qos,
        keep_alive: seconds(1),
        session_expiry: seconds(3_600),
        ..Parameters::default()
    }
}

fn inbox(sim: &Simulation<Frame>, node: usize) -> &Inbox {
    sim.world().get::<Client>(NodeId::new(node)).expect("it is up").inbox()
}

fn is_online(sim: &Simulation<Frame>) -> Option<bool> {
    inbox(sim, SUBSCRIBER).online.get(&NodeId::new(PUBLISHER)).copied()
}

/// A message goes over two links: from the publisher to the server, and on to the subscriber.
#[test]
fn a_message_takes_one_two_or_four_packets_on_each_link() {
    let sent = |qos: u8, messages: u64| {
        let mut sim = nodes(Parameters { messages, ..one(qos) });
        let metrics = sim.observe(Metrics::default());
        sim.run_for(milliseconds(1_990));
        let kinds = sim.observer(metrics).sent_by_kind().clone();
        kinds.iter().filter(|(kind, _)| kind.starts_with("Pub")).map(|(_, count)| count).sum::<u64>()
    };
    for (qos, packets) in [(0, 1), (1, 2), (2, 4)] {
        assert_eq!(sent(qos, 11) - sent(qos, 1), 10 * 2 * packets, "QoS {qos}");
    }
}

#[test]
fn a_publisher_waits_for_no_one_or_two_round_trips() {
    for (qos, round_trips) in [(0, 0), (1, 1), (2, 2)] {
        let mut sim = nodes(Parameters { messages: 10, ..one(qos) });
        let metrics = sim.observe(Metrics::default());
        sim.run_for(seconds(2));
        let latencies = sim.observer(metrics).latencies();
        assert_eq!(latencies.len(), 11, "ten readings, and that it is online");
        assert!(latencies.iter().all(|latency| *latency == milliseconds(20 * round_trips)), "{latencies:?}");
    }
}

/// What a subscriber to a hundred readings a second misses, and gets twice, if `fault` lasts for 5 s.
fn outage(parameters: Parameters, fault: fn(&mut Simulation<Frame>)) -> (u64, u64) {
    let interval = milliseconds(10).into();
    let mut sim = nodes(Parameters { publishers: 1, messages: 2_000, interval, ..parameters });
    sim.run_for(seconds(5));
    fault(&mut sim);
    sim.run_for(seconds(5));
    sim.heal();
    sim.run_for(seconds(40));
    let Inbox { lost, repeated, next, .. } = inbox(&sim, SUBSCRIBER);
    (lost + 2_000 - next[&NodeId::new(PUBLISHER)], *repeated)
}

/// With mosquitto 2.0.20 and paho, a cut of 5 s loses nothing, as TCP sends everything again. With a keep-alive of a second, the
/// connection is given up. Then 711 to 772 readings are lost with QoS 0, and also with QoS 2 if the session ends with the
/// connection: paho needs a second more than the model to connect again. If it goes on, 20 readings arrive twice with QoS 1 if only
/// acknowledgements are lost.
#[test]
fn a_break_loses_readings_or_repeats_them_or_neither() {
    let cut = |sim: &mut Simulation<Frame>| sim.isolate(NodeId::new(SUBSCRIBER));
    let cut_acknowledgements = |sim: &mut Simulation<Frame>| {
        sim.apply(&Fault::Partition(Links {
            from: vec![NodeId::new(SUBSCRIBER)],
            to: vec![NodeId::new(SERVER)],
            one_way: true,
        }))
    };
    for qos in [0, 1] {
        assert_eq!(outage(Parameters { qos, ..Parameters::default() }, cut), (0, 0), "QoS {qos}");
    }
    let (lost, _) = outage(one(0), cut);
    assert!((500..=772).contains(&lost), "{lost} are lost");
    let (lost, repeated) = outage(Parameters { session_expiry: Duration::ZERO, ..one(2) }, cut);
    assert!((500..=772).contains(&lost) && repeated == 0, "{lost} are lost, {repeated} arrive twice");
    assert_eq!(outage(Parameters { max_queued_messages: 0, ..one(2) }, cut), (0, 0), "0 is no limit");
    assert_eq!(outage(one(1), cut_acknowledgements), (0, 20));
    assert_eq!(outage(one(2), cut_acknowledgements), (0, 0));
}

#[test]
fn a_new_subscriber_gets_the_last_reading_at_once() {
    let mut sim = nodes(Parameters { subscribers: 2, interval: seconds(10).into(), ..one(1) });
    let late = NodeId::new(SUBSCRIBER + 1);
    sim.crash(late);
    sim.run_for(seconds(35));
    sim.restart(late);
    sim.run_for(milliseconds(100));
    assert_eq!(inbox(&sim, SUBSCRIBER + 1).next[&NodeId::new(PUBLISHER)], 3);
}

#[test]
fn the_last_will_of_a_publisher_is_published_after_one_and_a_half_keep_alives() {
    let mut sim = nodes(one(1));
    sim.run_for(milliseconds(2_150));
    assert_eq!(is_online(&sim), Some(true));
    sim.crash(NodeId::new(PUBLISHER));
    sim.run_for(milliseconds(1_300));
    assert_eq!(is_online(&sim), Some(true));
    sim.run_for(milliseconds(200));
    assert_eq!(is_online(&sim), Some(false));
    sim.restart(NodeId::new(PUBLISHER));
    sim.run_for(milliseconds(100));
    assert_eq!(is_online(&sim), Some(true));
}

/// With a long backlog, the server writes only how its state changes.
#[test]
fn a_server_that_crashes_with_a_backlog_still_delivers_all_of_it() {
    let interval = milliseconds(5).into();
    let mut sim = nodes(Parameters { publishers: 3, messages: 300, interval, ..one(2) });
    let subscriber = 4;
    sim.run_for(milliseconds(100));
    sim.crash(NodeId::new(subscriber));
    sim.run_for(seconds(1));
    sim.crash(NodeId::new(SERVER));
    sim.restart(NodeId::new(SERVER));
    sim.run_for(seconds(10));
    sim.restart(NodeId::new(subscriber));
    sim.run_for(seconds(10));
    let Inbox { next, lost, repeated, .. } = inbox(&sim, subscriber);
    assert_eq!((next.values().copied().collect::<Vec<_>>(), *lost, *repeated), (vec![300; 3], 0, 0));
}

#[test]
fn every_quality_of_service_keeps_its_promise_whatever_happens() {
    for qos in 0..=2 {
        let parameters = Parameters {
            publishers: 2,
            qos,
            interval: milliseconds(20).into(),
            messages: 30,
            keep_alive: milliseconds(100),
            ..one(qos)
        };
        netsplit::check(move |seed| {
            let mut sim = Mqtt.simulation(&parameters, &Setup::default(), seed).expect("in range");
            sim.set_loss(0.005);
            sim.set_duplication(0.05);
            sim
        })
        .seeds(0..sized(20, 100))
        .search_states(0)
        .faults(crashes().and(partitions()).and(flapping()).and(pauses()).and(slow_links()).until(seconds(2)))
        .within(seconds(60))
        .properties(Mqtt.properties())
        .run();
    }
}

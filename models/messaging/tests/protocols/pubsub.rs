//! ZeroMQ and NATS: what it costs and saves to have no queue between publishers and subscribers.

use netsplit::client::RequestId;
use netsplit::fault::Fault;
use netsplit::nemesis::{crashes, flapping, isolations, partitions, pauses};
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::simulation::time::Duration;
use netsplit_models_messaging::pubsub::parameters::{JetStreamParameters, NatsParameters, ZeroMqParameters};
use netsplit_models_messaging::pubsub::{Client, Frame, Hub, JetStream, Nats, Pattern, ZeroMq};
use netsplit_models_messaging::rabbitmq::{Consumer, Parameters as RabbitMqParameters, RabbitMq};
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sized;

const DELAY: Duration = milliseconds(10);
const SYNC: Duration = milliseconds(2);

/// Sets up a model with links of 10 ms and disks that need 2 ms.
fn simulation<M: Model>(model: M, parameters: &M::Parameters) -> Simulation<M::Message> {
    let mut sim = model.simulation(parameters, &Setup::default(), 5).expect("valid parameters");
    sim.set_delay(DELAY);
    sim.set_sync_latency(SYNC);
    sim
}

fn zeromq(pattern: Pattern, subscribers: usize) -> Simulation<Frame> {
    simulation(
        ZeroMq,
        &ZeroMqParameters { pattern, subscribers, publishers: 1, ..ZeroMqParameters::default() },
    )
}

/// Returns how many messages the subscriber with this number has received.
fn received(sim: &Simulation<Frame>, subscriber: usize) -> u64 {
    let id = sim.world().find(&format!("subscriber-{subscriber}")).expect("a subscriber");
    sim.world().get::<Client>(id).expect("it is up").received()
}

/// The first message is published after a second, when everybody is connected. A durable broker needs the way to a majority and
/// back, and a sync on each side, before it delivers.
#[test]
fn a_message_takes_one_hop_or_two_or_two_and_a_majority() {
    let (interval, messages, published) = (seconds(1).into(), 1, seconds(1));
    let parameters = ZeroMqParameters { publishers: 1, interval, messages, ..ZeroMqParameters::default() };
    let mut sim = simulation(ZeroMq, &parameters);
    let has_message = |world: &World| world.each::<Client>().any(|client| !client.inbox().next.is_empty());
    sim.run_until(has_message);
    assert_eq!(Duration::from_nanos(sim.now().as_nanoseconds()) - published, DELAY);

    let interval = seconds(1).into();
    let mut sim =
        simulation(Nats, &NatsParameters { publishers: 1, interval, messages, ..NatsParameters::default() });
    sim.run_until(has_message);
    assert_eq!(Duration::from_nanos(sim.now().as_nanoseconds()) - published, 2 * DELAY);

    for (nodes, replication) in [(1, SYNC), (3, 2 * DELAY + SYNC)] {
        let interval = seconds(1).into();
        let processing = Duration::ZERO.into();
        let parameters = RabbitMqParameters {
            nodes,
            publishers: 1,
            interval,
            messages,
            processing,
            ..RabbitMqParameters::default()
        };
        let mut sim = simulation(RabbitMq, &parameters);
        sim.run_until(|world| {
            let mut consumers = world.nodes_of::<Consumer>();
            consumers.any(|id| world.storage(id).log::<(String, RequestId)>().count() > 0)
        });
        let latency = Duration::from_nanos(sim.now().as_nanoseconds()) - published;
        assert_eq!(latency, 2 * DELAY + replication, "{nodes} nodes");
    }
}

#[test]
fn what_is_published_while_a_subscriber_is_away_is_lost() {
    let mut sim = zeromq(Pattern::PubSub, 2);
    sim.run_for(milliseconds(2_050));
    let away = sim.world().find("subscriber-0").expect("a subscriber");
    sim.crash(away);
    sim.run_for(seconds(3));
    sim.restart(away);
    sim.run_for(seconds(3));
    let [first, second] = [received(&sim, 0), received(&sim, 1)];
    assert_eq!(second - first, 30, "ten messages a second");
}

#[test]
fn a_publisher_without_subscribers_throws_messages_away_or_waits() {
    for (pattern, succeeded) in [(Pattern::PubSub, 20), (Pattern::PushPull, 0)] {
        let mut sim = zeromq(pattern, 1);
        let subscriber = sim.world().find("subscriber-0").expect("a subscriber");
        sim.crash(subscriber);
        let metrics = sim.observe(Metrics::default());
        sim.run_for(milliseconds(2_050));
        assert_eq!(sim.observer(metrics).count(Outcome::Ok), succeeded, "{pattern:?}");
        let blocked: usize = sim.world().each::<Hub>().map(Hub::blocked).sum();
        assert_eq!(blocked, 20 - succeeded, "{pattern:?}");

        sim.restart(subscriber);
        sim.run_for(milliseconds(500));
        assert_eq!(sim.observer(metrics).count(Outcome::Ok), 25, "{pattern:?}");
    }
}

/// The publisher hears at once that a worker was killed. If its machine is gone, messages go on to wait for it.
#[test]
fn a_pushed_message_goes_to_one_worker_and_waits_for_one_that_is_silent() {
    for (is_killed, most) in [(true, 1), (false, 10)] {
        let mut sim = zeromq(Pattern::PushPull, 3);
        sim.run_for(milliseconds(6_050));
        assert_eq!([0, 1, 2].map(|worker| received(&sim, worker)), [20; 3]);

        let worker = sim.world().find("subscriber-2").expect("a worker");
        if is_killed {
            sim.kill(worker)
        } else {
            sim.crash(worker)
        }
        sim.run_for(seconds(3));
        let lost = 30 - (received(&sim, 0) - 20) - (received(&sim, 1) - 20);
        assert!((most - 1..=most).contains(&lost), "{lost} of 30 messages are lost");
    }
}

/// What a subscriber to a hundred messages a second sees when it is cut off, or the server is killed.
struct Outage {
    lost: u64,
    /// How long after the end of the fault it gets the next message.
    silence: Duration,
}

/// Applies `fault`, which gets the server and the subscriber, 5 s after the start, for so many seconds, and runs for 20 s more.
fn outage(seed: u64, span: Duration, fault: fn(&mut Simulation<Frame>, [NodeId; 2])) -> Outage {
    let interval = milliseconds(10).into();
    let messages = 100 * (span.as_secs() + 18);
    let parameters = NatsParameters { publishers: 1, interval, messages, ..NatsParameters::default() };
    let mut sim = Nats.simulation(&parameters, &Setup::default(), seed).expect("valid parameters");
    sim.set_delay(milliseconds(1));
    sim.run_for(seconds(5));
    let [server, subscriber] =
        ["server", "subscriber-0"].map(|name| sim.world().find(name).expect("there is one"));
    fault(&mut sim, [server, subscriber]);
    sim.run_for(span);
    sim.heal();
    sim.apply(&Fault::Restart(server));
    let (healed, before) = (sim.now(), received(&sim, 0));
    sim.run_until(|world| world.each::<Client>().any(|client| client.received() > before));
    let silence = sim.now() - healed;
    sim.run_for(seconds(30));
    Outage { lost: messages - received(&sim, 0), silence }
}

/// NATS 2.9.10 with its Python client lost nothing in a cut of 5 s, and was silent for 1.4 to 3.1 s after it.
#[test]
fn a_short_cut_makes_messages_late_and_a_long_one_loses_them() {
    let short = outage(1, seconds(5), |sim, [_, subscriber]| sim.isolate(subscriber));
    assert_eq!(short.lost, 0);
    assert!((seconds(1)..seconds(2)).contains(&short.silence), "{:?}", short.silence);

    // The server gave up the slow consumer, which lost 1,051 to 1,864 messages, and was silent for 12.5 s after the cut.
    let long = outage(1, seconds(15), |sim, [_, subscriber]| sim.isolate(subscriber));
    assert!((1_051..=1_864).contains(&long.lost), "{} are lost", long.lost);
    assert!((seconds(10)..seconds(13)).contains(&long.silence), "{:?}", long.silence);
}

/// ZeroMQ 4.3.5 was back about a second after a cut of 5 s. On a kernel that doubles the pause after each SYN, it took three.
#[test]
fn the_first_attempts_to_connect_are_a_second_apart() {
    let parameters =
        ZeroMqParameters { publishers: 1, heartbeat: milliseconds(500), ..ZeroMqParameters::default() };
    let mut sim = simulation(ZeroMq, &parameters);
    sim.run_for(seconds(5));
    let subscriber = sim.world().find("subscriber-0").expect("a subscriber");
    sim.isolate(subscriber);
    sim.run_for(seconds(5));
    sim.heal();
    let before = received(&sim, 0);
    sim.run_for(milliseconds(1_200));
    assert!(received(&sim, 0) > before);
}

/// A server that was killed for 5 s cost subscribers 617 to 632 messages, but only 3 if the publisher came back after them.
#[test]
fn a_publisher_keeps_its_messages_while_the_server_is_away() {
    let lost = (0..10).map(|seed| outage(seed, seconds(5), |sim, [server, _]| sim.kill(server)).lost);
    let (few, many): (Vec<u64>, Vec<u64>) = lost.partition(|&lost| lost < 10);
    assert!(
        !few.is_empty() && !many.is_empty() && many.iter().all(|lost| (600..=640).contains(lost)),
        "{few:?} {many:?}"
    );
}

/// Returns how many acknowledged messages the server has lost after `fault` and a restart.
fn lost_by_jetstream(sync_interval: Duration, seed: u64, fault: fn(&mut Simulation<Frame>, NodeId)) -> u64 {
    let parameters =
        JetStreamParameters { publishers: 1, sync_interval, messages: 100, ..JetStreamParameters::default() };
    let mut sim = JetStream.simulation(&parameters, &Setup::default(), seed).expect("valid parameters");
    sim.run_for(milliseconds(5_050));
    let [server, publisher] =
        ["server", "publisher-0"].map(|name| sim.world().find(name).expect("there is one"));
    fault(&mut sim, server);
    sim.restart(server);
    let acknowledged = sim.world().get::<Client>(publisher).expect("it is up").acknowledged();
    acknowledged - sim.world().get::<Hub>(server).expect("it is up").stream().last(publisher)
}

#[test]
fn jetstream_loses_acknowledged_messages_only_with_the_power_and_only_by_default() {
    let [default, always] = [JetStreamParameters::default().sync_interval, Duration::ZERO];
    let lost = |sync_interval, fault| (0..20).map(|seed| lost_by_jetstream(sync_interval, seed, fault)).max();
    assert_eq!(lost(default, |sim, server| sim.kill(server)), Some(0));
    assert!(lost(default, |sim, server| sim.crash(server)) > Some(20));
    assert_eq!(lost(always, |sim, server| sim.crash(server)), Some(0));
}

/// The subscriber is frozen for longer than the server waits for its acknowledgements.
#[test]
fn jetstream_sends_a_message_again_until_it_is_acknowledged() {
    let parameters = JetStreamParameters {
        ack_wait: seconds(1),
        messages: 50,
        publishers: 1,
        ..JetStreamParameters::default()
    };
    let mut sim = simulation(JetStream, &parameters);
    sim.run_for(seconds(2));
    let subscriber = sim.world().find("subscriber-0").expect("a subscriber");
    sim.pause(subscriber);
    sim.run_for(seconds(3));
    sim.resume(subscriber);
    sim.run_for(seconds(10));
    let client = sim.world().get::<Client>(subscriber).expect("it is up");
    assert!(client.missing().is_empty() && client.inbox().repeated > 0);
    assert_eq!(client.received() - client.inbox().repeated, 50);
}

#[test]
fn nobody_gets_a_message_twice_whatever_happens() {
    let parameters =
        NatsParameters { subscribers: 2, interval: milliseconds(20).into(), ..NatsParameters::default() };
    netsplit::check(move |seed| {
        let mut sim = Nats.simulation(&parameters, &Setup::default(), seed).expect("valid parameters");
        sim.set_loss(0.002);
        sim.set_duplication(0.05);
        sim
    })
    .seeds(0..sized(20, 100))
    .search_states(0)
    .faults(crashes().and(partitions()).and(isolations()).and(flapping()).and(pauses()).until(seconds(3)))
    .properties(Nats.properties())
    .run();
}

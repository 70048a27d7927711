//! The queue: scripted runs for each guarantee, and sweeps.

use netsplit::distribution::{constant, exponential};
use netsplit::fault::Edit;
use netsplit::nemesis::{crashes, partitions, pauses, slow_links};
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::simulation::time::{Duration, Time};
use netsplit_models_messaging::queue::{
    Broker, Cluster, Confirm, Consumer, ConsumerOptions, Durability, Guarantee, Known, LINE, Message,
    MessageId, Parameters, Processed, Producer, Queue, Window, add_cluster, lost, nothing_is_processed_twice,
};
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sized;

/// One producer with a message every 10 ms, and two consumers that need 100 ms for each. Timeouts are long.
fn slow(guarantee: Guarantee) -> Parameters {
    Parameters {
        producers: 1,
        arrivals: constant(milliseconds(10)),
        messages: 4,
        publish_timeout: seconds(20),
        consumers: 2,
        service: constant(milliseconds(100)),
        heartbeat_interval: seconds(5),
        guarantee,
        visibility_timeout: seconds(1),
        ..Parameters::default()
    }
}

fn stage(parameters: &Parameters) -> (Simulation<Message>, Cluster) {
    let mut sim = Simulation::new(7);
    sim.set_delay(milliseconds(1));
    let queue = add_cluster(&mut sim, parameters);
    (sim, queue)
}

fn id(queue: &Cluster, operation: u64) -> MessageId {
    MessageId { client: queue.producers[0].id(), operation }
}

/// Returns how often each of the four messages was processed.
fn times(sim: &Simulation<Message>, queue: &Cluster) -> [u64; 4] {
    let mut processed = Processed::default();
    processed.update(sim.world());
    [1, 2, 3, 4].map(|operation| processed.times(id(queue, operation)))
}

// ---- A consumer crashes, or its acknowledgement is lost ----

#[test]
fn at_most_once_loses_what_a_crashed_consumer_held() {
    // Each consumer serves one message, and the others are in line.
    let (mut sim, queue) = stage(&slow(Guarantee::AtMostOnce));
    sim.run_for(milliseconds(50));
    let held: Vec<MessageId> = sim[queue.consumers[0]].in_hand().collect();
    assert_eq!((held.len(), sim[queue.broker].line().len()), (1, 2));

    sim.crash(queue.consumers[0]);
    sim.restart(queue.consumers[0]);
    sim.run_for(seconds(10));
    assert_eq!(lost(&mut Processed::default(), sim.world()).collect::<Vec<_>>(), held);
    assert_eq!(sim[queue.broker].dropped(), 1);
}

#[test]
fn at_least_once_delivers_what_a_crashed_consumer_held_again() {
    let (mut sim, queue) = stage(&slow(Guarantee::AtLeastOnce));
    sim.run_for(milliseconds(50));
    sim.crash(queue.consumers[0]);
    // After the visibility timeout, the broker delivers the message to the other consumer.
    sim.run_for(seconds(10));
    assert_eq!(times(&sim, &queue), [1; 4]);
    assert!(sim[queue.broker].repeated() > 0);
}

#[test]
fn a_crashed_consumer_gets_nothing_more_while_another_one_is_busy() {
    let (mut sim, queue) = stage(&Parameters { messages: 40, ..slow(Guarantee::AtLeastOnce) });
    sim.run_for(milliseconds(50));
    sim.crash(queue.consumers[0]);
    sim.run_for(seconds(10));
    assert_eq!((sim[queue.broker].repeated(), sim[queue.broker].line().len()), (1, 0));
}

#[test]
fn a_silent_consumer_gets_messages_again_after_its_next_heartbeat() {
    let (mut sim, queue) = stage(&Parameters { messages: 200, ..slow(Guarantee::AtLeastOnce) });
    sim.edit(Edit::drop(FIRST_ACKNOWLEDGEMENT).of_kind("Acknowledge"));
    sim.run_for(milliseconds(4_900));
    assert_eq!(sim[queue.broker].handed_out().len(), 1);
    sim.run_for(milliseconds(200));
    assert_eq!(sim[queue.broker].handed_out().len(), 2);
}

#[test]
fn consumers_return_to_a_restarted_broker_before_their_next_heartbeat() {
    let (mut sim, queue) = stage(&slow(Guarantee::ExactlyOnce));
    sim.run_for(milliseconds(50));
    sim.crash(queue.broker);
    sim.restart(queue.broker);
    sim.run_for(milliseconds(300));
    assert_eq!(times(&sim, &queue), [1; 4]);
}

/// The first message of a consumer is its subscription; the second is its first acknowledgement.
const FIRST_ACKNOWLEDGEMENT: &str = "n1>n0#2";

#[test]
fn at_least_once_processes_twice_when_an_acknowledgement_is_lost() {
    let (mut sim, queue) = stage(&slow(Guarantee::AtLeastOnce));
    sim.edit(Edit::drop(FIRST_ACKNOWLEDGEMENT).of_kind("Acknowledge"));
    sim.run_for(seconds(4));
    assert_eq!(times(&sim, &queue), [2, 1, 1, 1]);
    let twice = nothing_is_processed_twice(&mut Processed::default(), sim.world());
    assert_eq!(twice, Err(format!("{:?} was processed 2 times", id(&queue, 1))));
}

#[test]
fn exactly_once_is_delivered_twice_and_processed_once_when_an_acknowledgement_is_lost() {
    let (mut sim, queue) = stage(&slow(Guarantee::ExactlyOnce));
    sim.edit(Edit::drop(FIRST_ACKNOWLEDGEMENT).of_kind("Acknowledge"));
    sim.run_for(seconds(4));
    assert_eq!(times(&sim, &queue), [1; 4]);
    assert_eq!(sim[queue.consumers[0]].recognised(), 1);
    assert_eq!(sim[queue.broker].handed_out().len(), 0);
}

#[test]
fn exactly_once_knows_after_a_crash_what_it_has_processed() {
    let (mut sim, queue) = stage(&slow(Guarantee::ExactlyOnce));
    sim.edit(Edit::drop(FIRST_ACKNOWLEDGEMENT).of_kind("Acknowledge"));
    sim.run_until(|world| !Processed::default().update(world).is_empty());
    sim.run_for(milliseconds(10));
    sim.crash(queue.consumers[0]);
    sim.restart(queue.consumers[0]);
    // The broker delivers the messages of the old session again as soon as it hears of the new one.
    sim.run_for(milliseconds(500));
    assert_eq!(times(&sim, &queue), [1; 4]);
    assert_eq!(sim[queue.consumers[0]].recognised(), 1);
}

#[test]
fn exactly_once_waits_for_the_consumer_that_may_have_processed_it() {
    let (mut sim, queue) = stage(&slow(Guarantee::ExactlyOnce));
    sim.run_for(milliseconds(50));
    let held: Vec<MessageId> = sim[queue.consumers[0]].in_hand().collect();
    sim.crash(queue.consumers[0]);
    sim.run_for(seconds(3600));
    assert_eq!(lost(&mut Processed::default(), sim.world()).collect::<Vec<_>>(), held);
    sim.restart(queue.consumers[0]);
    sim.run_for(seconds(1));
    assert_eq!(times(&sim, &queue), [1; 4]);
}

/// Late acknowledgements do not count. The messages go back to the front of the line, and the others never get their
/// turn.
#[test]
fn a_visibility_timeout_shorter_than_the_service_starves_the_line_unless_it_is_exactly_once() {
    let visibility_timeout = milliseconds(80);
    let (mut sim, queue) = stage(&Parameters { visibility_timeout, ..slow(Guarantee::AtLeastOnce) });
    sim.run_for(seconds(10));
    let [first, second, third, fourth] = times(&sim, &queue);
    assert!(first > 40 && second > 40, "{first} {second}");
    assert_eq!((third, fourth), (0, 0));

    let (mut sim, queue) = stage(&Parameters { visibility_timeout, ..slow(Guarantee::ExactlyOnce) });
    sim.run_for(seconds(10));
    assert_eq!(times(&sim, &queue), [1; 4]);
}

// ---- The broker crashes ----

#[test]
fn a_durable_broker_keeps_its_line_over_a_crash_and_a_volatile_one_loses_it() {
    for (durability, kept) in [(Durability::Durable, 4), (Durability::Volatile, 0)] {
        let (mut sim, queue) = stage(&Parameters { durability, ..slow(Guarantee::AtLeastOnce) });
        let metrics = sim.observe(Metrics::default());
        sim.run_for(milliseconds(50));
        let before = sim[queue.broker].line().len();
        let confirmed = sim[queue.producers[0]].confirmed().count();
        assert_eq!((before, confirmed), (2, 4));

        sim.crash(queue.broker);
        sim.restart(queue.broker);
        assert_eq!(sim[queue.broker].line().len(), kept);
        let line = sim.observer(metrics).gauges()[&(LINE, queue.broker.id())].last();
        assert_eq!(line, kept as u64, "it says so as soon as it is back");
        sim.run_for(seconds(10));
        // The messages that consumers held are processed in either case.
        assert_eq!(
            lost(&mut Processed::default(), sim.world()).count(),
            if kept == 0 { 2 } else { 0 },
            "{durability:?}"
        );
    }
}

/// Without incarnations, the broker would take the late copy for a new publication.
#[test]
fn a_late_copy_of_a_publication_is_refused_by_a_broker_that_has_forgotten_it() {
    let parameters = Parameters { durability: Durability::Volatile, ..slow(Guarantee::AtMostOnce) };
    let (mut sim, queue) = stage(&parameters);
    sim.edit(Edit::duplicate("n3>n0#1", seconds(2)).of_kind("Publish"));
    sim.run_for(seconds(1));
    assert_eq!(times(&sim, &queue), [1; 4]);
    sim.crash(queue.broker);
    sim.restart(queue.broker);
    sim.run_for(seconds(20));
    assert_eq!(times(&sim, &queue), [1; 4]);
}

/// Without sessions, the consumer would take the late copy for a new delivery.
#[test]
fn a_late_copy_of_a_delivery_is_refused_by_a_consumer_that_has_forgotten_it() {
    let (mut sim, queue) = stage(&slow(Guarantee::AtMostOnce));
    // The broker's first message to a consumer is a delivery.
    sim.edit(Edit::duplicate("n0>n1#1", seconds(2)).of_kind("Deliver"));
    sim.run_for(seconds(1));
    sim.crash(queue.consumers[0]);
    sim.restart(queue.consumers[0]);
    sim.run_for(seconds(20));
    assert_eq!(times(&sim, &queue), [1; 4]);
}

#[test]
fn a_message_that_is_published_again_is_one_message_only_exactly_once() {
    for (guarantee, copies) in [(Guarantee::AtLeastOnce, 2), (Guarantee::ExactlyOnce, 1)] {
        let publish_timeout = milliseconds(500);
        let (mut sim, queue) = stage(&Parameters { publish_timeout, ..slow(guarantee) });
        sim.edit(Edit::drop("n0>n3#1").of_kind("Confirmed"));
        sim.run_for(seconds(10));
        assert_eq!(times(&sim, &queue), [copies, 1, 1, 1], "{guarantee:?}");
        assert!(sim[queue.producers[0]].is_done());
    }
}

// ---- Capacity, prefetch, confirmation ----

#[test]
fn a_full_broker_rejects_and_the_producer_knows_that_it_failed() {
    let parameters = Parameters { capacity: 3, messages: 6, ..slow(Guarantee::AtLeastOnce) };
    let (mut sim, queue) = stage(&parameters);
    let metrics = sim.observe(Metrics::default());
    sim.run_for(seconds(10));
    let metrics = sim.observer(metrics);
    assert_eq!((metrics.count(Outcome::Ok), metrics.count(Outcome::Failed)), (3, 3));
    assert_eq!(Processed::default().update(sim.world()).len(), 3);
    assert!(sim[queue.producers[0]].is_done());
}

/// Returns how long a fast and a slow consumer need for twenty messages.
fn time_of_two_consumers(prefetch: usize) -> Duration {
    let arrivals = constant(milliseconds(1));
    let visibility_timeout = seconds(1000);
    let parameters =
        Parameters { prefetch, messages: 20, arrivals, visibility_timeout, ..slow(Guarantee::AtLeastOnce) };
    let mut sim = Simulation::new(7);
    sim.set_delay(milliseconds(1));
    let broker = sim.add("broker", Broker::new(parameters.broker())).id();
    for service in [milliseconds(10), milliseconds(1000)] {
        let options = ConsumerOptions { service: constant(service), ..parameters.consumer() };
        sim.add("consumer", Consumer::new(broker, options));
    }
    sim.add("producer", Producer::new(broker, parameters.producer()));
    sim.run_until(|world| Processed::default().update(world).len() == 20);
    sim.now() - Time::ZERO
}

#[test]
fn with_a_large_prefetch_messages_wait_behind_a_slow_consumer_while_a_fast_one_is_idle() {
    let (one, ten) = (time_of_two_consumers(1), time_of_two_consumers(10));
    assert!(one < milliseconds(1100), "{one:?}");
    assert!(ten > seconds(9), "{ten:?}");
}

#[test]
fn a_prefetch_of_two_is_shared_out_fairly() {
    let (mut sim, queue) = stage(&Parameters { prefetch: 2, ..slow(Guarantee::AtLeastOnce) });
    sim.run_for(milliseconds(60));
    let held = queue.consumers.iter().map(|&consumer| sim[consumer].in_hand().count());
    assert_eq!(held.collect::<Vec<_>>(), [2, 2]);
}

#[test]
fn a_confirmation_of_processing_comes_after_it() {
    let (mut sim, queue) = stage(&Parameters { confirm: Confirm::Processed, ..slow(Guarantee::ExactlyOnce) });
    sim.run_for(milliseconds(80));
    assert_eq!(sim[queue.producers[0]].confirmed().count(), 0);
    sim.run_for(seconds(1));
    assert_eq!(sim[queue.producers[0]].confirmed().count(), 4);
}

// ---- Sweeps ----

fn swept(guarantee: Guarantee, durability: Durability) -> Parameters {
    Parameters {
        arrivals: exponential(milliseconds(10)),
        messages: 8,
        publish_timeout: milliseconds(40),
        retries: 4,
        consumers: 2,
        service: exponential(milliseconds(5)),
        prefetch: 2,
        heartbeat_interval: milliseconds(20),
        guarantee,
        durability,
        visibility_timeout: milliseconds(40),
        ..Parameters::default()
    }
}

/// Loses and duplicates messages. Some copies arrive so late that the receiver has crashed in the meantime.
fn trouble(sim: &mut Simulation<Message>) {
    sim.set_delay(exponential(milliseconds(8)));
    sim.set_loss(0.05);
    sim.set_duplication(0.1);
}

/// Faults for 200 ms; messages are lost and duplicated after that, too.
fn sweep<'a>(guarantee: Guarantee, durability: Durability) -> netsplit::check::Sweep<'a> {
    let parameters = swept(guarantee, durability);
    netsplit::check(move |seed| {
        let mut sim = Queue.simulation(&parameters, &Setup::default(), seed).expect("in range");
        trouble(&mut sim);
        sim
    })
    .seeds(0..sized(150, 1_000))
    .search_states(0)
    .faults(
        crashes().and(crashes()).and(pauses()).and(partitions()).and(slow_links()).until(milliseconds(200)),
    )
    .within(seconds(20))
    .properties(Queue.properties())
    .converges_to("every producer is done", |world| world.each().all(Producer::is_done))
    .reachable("the broker is down and a consumer at work", |world| {
        world.each::<Broker>().next().is_none()
            && world.each::<Consumer>().any(|c| c.in_hand().next().is_some())
    })
}

/// Returns a predicate that holds if the broker is up and satisfies `holds`.
fn some_broker(holds: impl Fn(&Broker) -> bool) -> impl Fn(&World) -> bool {
    move |world| world.each::<Broker>().any(&holds)
}

#[test]
fn at_most_once_never_processes_twice_whatever_happens() {
    for durability in [Durability::Durable, Durability::Volatile] {
        sweep(Guarantee::AtMostOnce, durability)
            .reachable("a message is given up", some_broker(|broker| broker.dropped() > 0))
            .run();
    }
}

#[test]
fn at_least_once_processes_every_confirmed_message_whatever_happens() {
    sweep(Guarantee::AtLeastOnce, Durability::Durable)
        .reachable("a message is handed out again", some_broker(|broker| broker.repeated() > 0))
        .reachable("a message is processed twice", |world| {
            nothing_is_processed_twice(&mut Processed::default(), world).is_err()
        })
        .run();
}

#[test]
fn a_volatile_broker_loses_confirmed_messages_under_the_same_faults() {
    let finished = |world: &World| {
        let consumers_are_idle = world.each::<Consumer>().all(|consumer| consumer.in_hand().next().is_none());
        let broker_is_empty = world.each::<Broker>().all(|b| b.line().len() + b.handed_out().len() == 0);
        world.each().all(Producer::is_done) && consumers_are_idle && broker_is_empty
    };
    let all_are_up = |world: &World| world.ids().all(|id| world.is_up(id));
    sweep(Guarantee::AtLeastOnce, Durability::Volatile)
        .reachable("a confirmed message is nowhere", move |world| {
            all_are_up(world) && finished(world) && lost(&mut Processed::default(), world).next().is_some()
        })
        .run();
}

#[test]
fn exactly_once_processes_every_confirmed_message_once_whatever_happens() {
    sweep(Guarantee::ExactlyOnce, Durability::Durable)
        .reachable("a message is handed out again", some_broker(|broker| broker.repeated() > 0))
        .reachable("a repetition is recognised", |world| {
            world.each::<Consumer>().any(|consumer| consumer.recognised() > 0)
        })
        .run();
}

/// Exactly once needs all three roles: a producer must keep the number of a message when it repeats it, and a consumer
/// must read the numbers from its log when it restarts.
#[test]
fn a_sweep_catches_a_part_that_forgets_its_numbers() {
    let caught = |producers: Guarantee, consumers: Guarantee| {
        let report = netsplit::check(move |seed| {
            let of = |guarantee| swept(guarantee, Durability::Durable);
            let mut sim = Simulation::new(seed);
            trouble(&mut sim);
            let broker = sim.add("broker", Broker::new(of(Guarantee::ExactlyOnce).broker())).id();
            sim.add_group("consumer", 2, |_, _| Consumer::new(broker, of(consumers).consumer()));
            sim.add_clients("producer", 2, |_, _| Producer::new(broker, of(producers).producer()));
            sim
        })
        .seeds(0..100)
        .search_states(0)
        .faults(crashes().until(milliseconds(200)))
        .always_remembering("no message is processed twice", Processed::default(), nothing_is_processed_twice)
        .report();
        report.violation.map(|violation| violation.property)
    };
    let twice = Some("no message is processed twice".to_string());
    assert_eq!(caught(Guarantee::ExactlyOnce, Guarantee::ExactlyOnce), None);
    assert_eq!(caught(Guarantee::AtLeastOnce, Guarantee::ExactlyOnce), twice);
    assert_eq!(caught(Guarantee::ExactlyOnce, Guarantee::AtLeastOnce), twice);
}

/// A state consists of the processes, timers and storage of all nodes, the effects that wait for a sync, the multiset of
/// messages in flight, and what the property remembers. The actions are: a message arrives, a sync ends, a timer fires (a limited
/// number of times in a run), a node crashes (at most once) and keeps any number of its unsynced writes, and restarts.
#[test]
fn exactly_once_holds_in_every_order_of_events() {
    for (group_commit, timers, states) in [(false, 4, (30_620, 24)), (true, 6, (105_585, 27))] {
        let explored = netsplit::explore(|seed| {
            let parameters = Parameters {
                messages: 1,
                consumers: 1,
                producers: 1,
                group_commit,
                ..swept(Guarantee::ExactlyOnce, Durability::Durable)
            };
            Queue.simulation(&parameters, &Setup::default(), seed).expect("in range")
        })
        .timers(timers)
        .crashes(1)
        .always_remembering("no message is processed twice", Processed::default(), nothing_is_processed_twice)
        .reachable("a repetition is recognised", |world| world.each::<Consumer>().any(|c| c.recognised() > 0))
        .run();
        explored.assert_holds();
        assert_eq!((explored.distinct, explored.depth), states);
    }
}

/// Fifty messages arrive in 50 ms. Without group commit, each waits for the syncs of those before it.
#[test]
fn with_group_commit_a_slow_disk_takes_many_messages_at_once() {
    for (group_commit, expected) in [(true, 50), (false, 9)] {
        let arrivals = constant(milliseconds(1));
        let parameters = Parameters { messages: 50, arrivals, group_commit, ..slow(Guarantee::AtLeastOnce) };
        let (mut sim, queue) = stage(&parameters);
        sim.set_sync_latency(milliseconds(10));
        sim.run_for(milliseconds(100));
        assert_eq!(sim[queue.producers[0]].confirmed().count(), expected);
    }
}

// ---- The model ----

#[test]
fn the_default_run_of_seed_1_is_pinned_and_another_seed_differs() {
    let digest = |seed| {
        let mut sim = Queue
            .simulation(&Parameters::default(), &Setup::default(), seed)
            .expect("the defaults are in range");
        let digest = sim.observe_digest();
        sim.run_for(seconds(5));
        sim.observer(digest).to_string()
    };
    assert_eq!(digest(1), "c9319b311b358260f391f89041d1034b");
    assert_ne!(digest(1), digest(2));
}

#[test]
fn a_parameter_out_of_range_is_refused_with_its_name_and_the_range() {
    let refused = |parameters: Parameters| {
        Queue.simulation(&parameters, &Setup::default(), 1).map(|_| ()).expect_err("it is out of range")
    };
    let parameters = Parameters::default;
    assert!(refused(Parameters { consumers: 0, ..parameters() }).contains("consumers is 0: expected 1"));
    assert!(refused(Parameters { producers: 0, ..parameters() }).contains("producers is 0: expected 1"));
    assert!(refused(Parameters { prefetch: 0, ..parameters() }).contains("prefetch is 0"));
    let instant = Parameters { visibility_timeout: Duration::ZERO, ..parameters() };
    assert!(refused(instant).contains("visibility_timeout is zero"));
    let forgetful =
        Parameters { guarantee: Guarantee::ExactlyOnce, durability: Durability::Volatile, ..parameters() };
    assert!(refused(forgetful).contains("expected durability = \"durable\""));
}

#[test]
fn the_number_of_a_message_is_new_once_and_settled_for_ever() {
    let mut window = Window::default();
    assert_eq!(window.get(3), Known::New);
    window.set(3, 'a');
    assert_eq!(window.get(3), Known::Seen('a'));
    window.settle_below(3);
    assert_eq!((window.get(2), window.get(3)), (Known::Settled, Known::Seen('a')));
    window.settle_below(5);
    window.settle_below(4);
    window.set(4, 'b');
    assert_eq!((window.get(3), window.get(4), window.get(5)), (Known::Settled, Known::Settled, Known::New));
    let mut forgetful = Window::default();
    forgetful.settle_below(5);
    assert_eq!(window, forgetful);
}

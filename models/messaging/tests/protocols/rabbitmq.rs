//! RabbitMQ: where exchanges send a message, and what becomes of it in a queue.

mod connections;
mod exchanges;

use netsplit::client::RequestId;
use netsplit::nemesis::{crashes, isolations, partitions, pauses, slow_links};
use netsplit::prelude::*;
use netsplit_models_consensus::raft::{self, Effect, Service, leader_of};
use netsplit_models_messaging::rabbitmq::{
    Command, Confirmed, Consumer, Hands, Message, Node, Overflow, Parameters, Publisher, RabbitMq, Version,
    VirtualHost, confirmed_messages_stay, consumers_lose_nothing, count_lost, count_repeated,
};
use netsplit_scenario::model::{Model, Setup};
use serde::Deserialize;
use serde::de::IntoDeserializer;
use serde::de::value::Error;
use std::sync::Arc;
use std::time::Duration;

// ---- Queues ----

fn publisher() -> NodeId {
    NodeId::new(9)
}

/// A queue without a network: commands go in, and effects come out.
struct Queue {
    host: VirtualHost,
    published: u64,
}

impl Queue {
    fn new(parameters: Parameters) -> Queue {
        Queue { host: VirtualHost::new(Arc::new(parameters)), published: 0 }
    }

    /// Returns the deliveries that follow: the consumer, the tag and the number of the message.
    fn apply(&mut self, command: Command) -> Vec<(usize, u64, u64)> {
        let delivery = |effect| match effect {
            Effect::Send(consumer, Message::Deliver { delivery_tag, id, .. }) => {
                Some((consumer.index(), delivery_tag, id.operation))
            }
            _ => None,
        };
        self.host.apply(command).into_iter().filter_map(delivery).collect()
    }

    fn publish(&mut self) -> Vec<(usize, u64, u64)> {
        self.published += 1;
        let id = RequestId { client: publisher(), operation: self.published };
        self.apply(Command::Enqueue { id, routing_key: "order.new".to_string() })
    }

    fn consume(&mut self, consumer: usize) -> Vec<(usize, u64, u64)> {
        let (consumer, queue) = (NodeId::new(consumer), "orders".to_string());
        self.apply(Command::Checkout { consumer, channel: 1, queue })
    }
}

#[test]
fn consumers_get_messages_in_turn_up_to_their_prefetch() {
    let mut queue = Queue::new(Parameters { prefetch: 2, ..Parameters::default() });
    assert_eq!(queue.consume(1), []);
    assert_eq!(queue.consume(2), []);
    assert_eq!(
        [queue.publish(), queue.publish(), queue.publish()].concat(),
        [(1, 1, 1), (2, 2, 2), (1, 3, 3)]
    );
    assert_eq!(queue.publish(), [(2, 4, 4)]);
    assert_eq!(queue.publish(), []);
    assert_eq!(queue.apply(Command::Settle(2)), [(2, 5, 5)], "consumer 2 has room again");
}

#[test]
fn the_messages_of_a_consumer_that_is_down_return_to_their_old_positions() {
    let mut queue = Queue::new(Parameters { prefetch: 2, ..Parameters::default() });
    queue.consume(1);
    (0..4).for_each(|_| drop(queue.publish()));
    assert_eq!(queue.apply(Command::Down(NodeId::new(1))), []);
    assert_eq!(queue.host.ready("orders"), 4);
    assert_eq!(queue.consume(2), [(2, 3, 1), (2, 4, 2)], "first the two that consumer 1 had");
    assert_eq!(queue.apply(Command::Settle(1)), [], "an old tag acknowledges nothing");
}

/// Published, delivered, and returned in this order: 10, 5, 2, 8. Real servers of version 4.2.5 do the same.
#[test]
fn returned_messages_come_first_in_a_quorum_queue_and_at_their_old_positions_in_a_classic_one() {
    for (nodes, expected) in [(3, [10, 5, 2, 8, 11, 12]), (1, [2, 5, 8, 10, 11, 12])] {
        let mut queue = Queue::new(Parameters { nodes, ..Parameters::default() });
        queue.consume(1);
        (0..12).for_each(|_| drop(queue.publish()));
        // A consumer that is cancelled gets nothing new.
        queue.apply(Command::ConsumerTimeout(10));
        for tag in [5, 2, 8] {
            assert_eq!(queue.apply(Command::Return(tag)), []);
        }
        let delivered = queue.consume(2).into_iter().map(|(_, _, message)| message);
        assert_eq!(delivered.collect::<Vec<_>>(), expected, "{nodes} nodes");
    }
}

/// "Unlimited explicit message returns (via nack ...) are now allowed without counting towards the delivery limit."
#[test]
fn a_message_that_fails_too_often_becomes_a_dead_letter_in_a_quorum_queue() {
    type Refuse = fn(u64) -> Command;
    let (nack, reject): (Refuse, Refuse) = (Command::Return, Command::Modify);
    for (nodes, version, refuse, deliveries) in [
        (3, Version::V4_2, nack, Some(21)),
        (3, Version::V4_2, reject, Some(21)),
        (3, Version::V4_3, nack, None),
        (3, Version::V4_3, reject, Some(21)),
        (1, Version::V4_2, nack, None),
        (1, Version::V4_3, reject, None),
    ] {
        let dead_letter_queue = "dead".to_string();
        let mut queue = Queue::new(Parameters { nodes, version, dead_letter_queue, ..Parameters::default() });
        queue.consume(1);
        assert_eq!(queue.publish(), [(1, 1, 1)]);
        let last = (1..1000).find(|&tag| queue.apply(refuse(tag)).is_empty());
        assert_eq!(last, deliveries, "{nodes} nodes, {version:?}");
        assert_eq!(queue.host.ready("dead"), usize::from(last.is_some()));
    }
}

#[test]
fn a_consumer_that_times_out_loses_one_message_and_gets_more_when_it_asks_again() {
    let mut queue = Queue::new(Parameters { prefetch: 2, ..Parameters::default() });
    queue.consume(1);
    (0..4).for_each(|_| drop(queue.publish()));
    assert_eq!(queue.apply(Command::ConsumerTimeout(1)), []);
    assert_eq!(queue.host.ready("orders"), 3);
    assert_eq!(queue.consume(1), [(1, 3, 1)], "it still has the second message");
    assert_eq!(queue.apply(Command::Settle(2)), [(1, 4, 3)]);
}

/// Since 4.3, classic queues have no time-out.
#[test]
fn the_version_and_the_type_of_the_queue_decide_who_times_out() {
    for (nodes, version, times_out) in [
        (3, Version::V4_2, true),
        (3, Version::V4_3, true),
        (1, Version::V4_2, true),
        (1, Version::V4_3, false),
    ] {
        let mut queue = Queue::new(Parameters { nodes, version, ..Parameters::default() });
        queue.consume(1);
        let id = RequestId { client: publisher(), operation: 1 };
        let effects = queue.host.apply(Command::Enqueue { id, routing_key: "order.new".to_string() });
        let asks_later =
            |effect: &Effect<Message>| matches!(effect, Effect::Later(_, Message::ConsumerTimeout(1)));
        assert_eq!(effects.iter().any(asks_later), times_out, "{nodes} nodes, {version:?}");
    }
}

#[test]
fn a_single_active_consumer_gets_all_messages_until_it_is_gone() {
    let parameters = Parameters { single_active_consumer: true, prefetch: 2, ..Parameters::default() };
    let mut queue = Queue::new(parameters);
    queue.consume(1);
    queue.consume(2);
    assert_eq!([queue.publish(), queue.publish(), queue.publish()].concat(), [(1, 1, 1), (1, 2, 2)]);
    assert_eq!(queue.apply(Command::Settle(1)), [(1, 3, 3)]);
    assert_eq!(queue.apply(Command::Down(NodeId::new(1))), [(2, 4, 2), (2, 5, 3)]);
    assert_eq!(queue.consume(1), [], "the other one stays active");
}

#[test]
fn a_full_queue_drops_its_oldest_message_or_refuses_the_new_one() {
    for (overflow, oldest, answer) in [
        (Overflow::DropHead, 2, Message::Confirm as fn(RequestId) -> Message),
        (Overflow::RejectPublish, 1, Message::Full),
    ] {
        let mut queue = Queue::new(Parameters { max_length: 2, overflow, ..Parameters::default() });
        queue.publish();
        queue.publish();
        let id = RequestId { client: publisher(), operation: 3 };
        let effects = queue.host.apply(Command::Enqueue { id, routing_key: "order.new".to_string() });
        assert_eq!(effects, [Effect::Send(publisher(), answer(id))]);
        assert_eq!((queue.host.ready("orders"), queue.consume(1)[0].2), (2, oldest));
    }
}

#[test]
fn a_queue_that_refuses_new_messages_drops_none_that_returns() {
    let parameters = Parameters { max_length: 2, overflow: Overflow::RejectPublish, ..Parameters::default() };
    let mut queue = Queue::new(parameters);
    queue.consume(1);
    (0..10).for_each(|_| drop(queue.publish()));
    (0..2).for_each(|_| drop(queue.publish()));
    queue.apply(Command::Down(NodeId::new(1)));
    assert_eq!(queue.host.ready("orders"), 12);
}

/// The library of quorum queues takes "no limit" for 2,000.
#[test]
fn without_a_prefetch_limit_the_first_consumer_gets_the_whole_backlog() {
    for (nodes, most) in [(3, 2000), (1, 2500)] {
        let mut queue = Queue::new(Parameters { nodes, prefetch: 0, ..Parameters::default() });
        (0..2500).for_each(|_| drop(queue.publish()));
        assert_eq!([queue.consume(1).len(), queue.consume(2).len()], [most, 2500 - most], "{nodes} nodes");
    }
}

#[test]
fn a_version_can_be_written_without_quotes() {
    let text = |text: &'static str| Version::deserialize(IntoDeserializer::<Error>::into_deserializer(text));
    let number = |number: f64| Version::deserialize(IntoDeserializer::<Error>::into_deserializer(number));
    assert_eq!([text("4.2"), number(4.2)], [Ok(Version::V4_2), Ok(Version::V4_2)]);
    let unknown = number(4.4).expect_err("no such version").to_string();
    assert_eq!(unknown, "unknown version 4.4: expected 4.2 or 4.3");
}

#[test]
fn a_message_that_expires_while_a_consumer_has_it_may_still_be_processed() {
    let message_ttl = seconds(1);
    let dead_letter_queue = "dead".to_string();
    let mut queue = Queue::new(Parameters { message_ttl, dead_letter_queue, ..Parameters::default() });
    queue.consume(1);
    queue.publish();
    queue.publish();
    queue.apply(Command::Expire(1));
    queue.apply(Command::Expire(2));
    queue.apply(Command::Settle(1));
    assert_eq!(queue.host.ready("dead"), 0);
    queue.apply(Command::Return(2));
    assert_eq!(queue.host.ready("dead"), 1, "it expires as soon as it returns");
}

#[test]
fn a_time_to_live_of_zero_is_over_at_once_and_the_default_never() {
    for (message_ttl, expires) in [(seconds(0), true), (Parameters::default().message_ttl, false)] {
        let mut queue = Queue::new(Parameters { message_ttl, ..Parameters::default() });
        queue.publish();
        assert_eq!(queue.host.resume().contains(&Effect::Later(message_ttl, Message::Expired(1))), expires);
    }
}

#[test]
fn a_new_leader_sets_the_time_to_live_of_all_messages_also_of_unacknowledged_ones() {
    let message_ttl = seconds(1);
    let mut queue = Queue::new(Parameters { message_ttl, prefetch: 1, ..Parameters::default() });
    queue.consume(1);
    queue.publish();
    queue.publish();
    let effects = queue.host.resume();
    for position in [1, 2] {
        assert!(effects.contains(&Effect::Later(message_ttl, Message::Expired(position))), "{effects:?}");
    }
}

#[test]
fn a_message_that_no_queue_gets_is_confirmed_or_returned() {
    let id = RequestId { client: publisher(), operation: 1 };
    for (mandatory, answer) in [(false, Message::Confirm(id)), (true, Message::Return(id))] {
        let queues = [("eu".to_string(), vec!["*.eu".to_string()])].into();
        let mut queue = Queue::new(Parameters { mandatory, queues, ..Parameters::default() });
        let effects = queue.host.apply(Command::Enqueue { id, routing_key: "order.us".to_string() });
        assert_eq!(effects, [Effect::Send(publisher(), answer)]);
    }
}

// ---- A cluster ----

fn cluster(parameters: &Parameters) -> Simulation<raft::Message<VirtualHost>> {
    let mut sim = RabbitMq.simulation(parameters, &Setup::default(), 3).expect("valid parameters");
    sim.set_delay(milliseconds(10));
    sim.set_sync_latency(milliseconds(2));
    sim
}

/// Returns whether all nodes follow one leader, publishers are served, and all messages are processed.
fn works(world: &World) -> bool {
    let Some(leader) = leader_of::<VirtualHost>(world) else { return false };
    let all_follow = world.each::<Node>().all(|node| node.leader() == Some(leader));
    let is_served = world.each().any(Publisher::last_took_place) || world.each().all(Publisher::is_done);
    let is_empty = world.get::<Node>(leader).is_some_and(|node| node.state_machine().oldest().is_none());
    all_follow && is_served && is_empty
}

fn confirmed(sim: &Simulation<raft::Message<VirtualHost>>) -> u64 {
    let last = |publisher: &Publisher| publisher.latest().map_or(0, |(_, id)| id.operation);
    sim.world().each::<Publisher>().map(last).sum()
}

/// At once, or after the outage: a quorum queue has elected another leader, and a classic queue waits for its node.
#[test]
fn a_quorum_queue_survives_the_loss_of_its_leader_and_a_classic_queue_waits() {
    for (nodes, survives) in [(1, false), (3, true)] {
        let mut sim = cluster(&Parameters { nodes, messages: 100, attempts: 100, ..Parameters::default() });
        sim.run_for(seconds(2));
        let node = leader_of::<VirtualHost>(sim.world()).expect("a leader");
        sim.kill(node);
        sim.run_for(seconds(2));
        let before = confirmed(&sim);
        sim.run_for(seconds(3));
        assert_eq!(confirmed(&sim) > before, survives, "{nodes} nodes");

        sim.restart(node);
        sim.run_for(seconds(20));
        assert!(sim.world().each::<Publisher>().all(|publisher| publisher.is_done()));
        assert_eq!(count_lost(sim.world()), Some(0), "{nodes} nodes");
    }
}

#[test]
fn two_of_three_nodes_down_stop_the_queue_and_lose_nothing() {
    let mut sim = cluster(&Parameters { messages: 50, attempts: 100, ..Parameters::default() });
    let nodes: Vec<_> = sim.world().nodes_of::<Node>().collect();
    sim.run_for(seconds(2));
    sim.crash(&nodes[..2]);
    sim.run_for(seconds(1));
    let before = confirmed(&sim);
    sim.run_for(seconds(3));
    assert_eq!(confirmed(&sim), before);
    sim.restart(&nodes[..2]);
    sim.run_for(seconds(20));
    assert_eq!(count_lost(sim.world()), Some(0));
}

#[test]
fn a_consumer_that_is_killed_leaves_its_messages_to_the_other_one() {
    let parameters = Parameters {
        publishers: 1,
        messages: 20,
        interval: milliseconds(10).into(),
        consumers: 2,
        processing: milliseconds(50).into(),
        ..Parameters::default()
    };
    let mut sim = cluster(&parameters);
    sim.run_for(milliseconds(400));
    let consumers: Vec<_> = sim.world().nodes_of::<Consumer>().collect();
    sim.kill(consumers[0]);
    sim.run_for(seconds(5));
    assert!(works(sim.world()), "the other one has processed all messages");
    assert_eq!(count_lost(sim.world()), Some(0));
    assert!(count_repeated(sim.world()) <= Some(1), "at most the one whose acknowledgement was under way");
}

/// "If a consumer dies ... without sending an acknowledgement", its messages return when its connection closes. If nobody closes it, the
/// broker waits for heartbeats: RabbitMQ 4.2.5 took 8.4 to 11.9 s with a timeout of 4 s.
#[test]
fn the_messages_of_a_killed_consumer_return_at_once_and_those_of_a_silent_one_after_minutes() {
    let kill = |sim: &mut Simulation<_>, node: NodeId| sim.kill(node);
    let crash = |sim: &mut Simulation<_>, node: NodeId| sim.crash(node);
    let pause = |sim: &mut Simulation<_>, node: NodeId| sim.pause(node);
    type Fail = fn(&mut Simulation<raft::Message<VirtualHost>>, NodeId);
    for (fail, least, most) in [
        (kill as Fail, Duration::ZERO, milliseconds(100)),
        (crash, seconds(120), seconds(180)),
        (pause, seconds(120), seconds(180)),
    ] {
        let parameters = Parameters {
            publishers: 1,
            messages: 10,
            interval: milliseconds(1).into(),
            processing: seconds(3600).into(),
            ..Parameters::default()
        };
        let mut sim = cluster(&parameters);
        sim.run_for(seconds(5));
        let ready = |sim: &Simulation<_>| {
            let leader = leader_of::<VirtualHost>(sim.world()).expect("a leader");
            sim.world().get::<Node>(leader).expect("it is up").state_machine().ready("orders")
        };
        assert_eq!(ready(&sim), 0);
        let consumer = sim.world().nodes_of::<Consumer>().next().expect("a consumer").id();
        let start = sim.now();
        fail(&mut sim, consumer);
        while ready(&sim) == 0 {
            sim.step();
        }
        let after = sim.now().since(start);
        assert!(least <= after && after <= most, "{after:?}");
        assert_eq!(ready(&sim), 10);
    }
}

/// Real clusters need 0.19 to 0.52 s after a kill, and 5.7 to 8.8 s for a leader that is frozen.
#[test]
fn a_killed_leader_is_replaced_at_once_and_a_frozen_one_after_seconds() {
    let pause = |is_killed: bool, seed| {
        let mut sim = RabbitMq.simulation(&Parameters::default(), &Setup::default(), seed).expect("valid");
        sim.run_for(seconds(3));
        let leader = leader_of::<VirtualHost>(sim.world()).expect("a leader");
        match is_killed {
            true => sim.kill(leader),
            false => sim.pause(leader),
        }
        let start = sim.now();
        while leader_of::<VirtualHost>(sim.world()).is_none_or(|node| node == leader) {
            sim.step();
        }
        sim.now().since(start)
    };
    for (is_killed, least, most) in
        [(true, milliseconds(250), milliseconds(450)), (false, milliseconds(6000), milliseconds(7500))]
    {
        let mut pauses: Vec<Duration> = (0..21).map(|seed| pause(is_killed, seed)).collect();
        pauses.sort();
        assert!(least <= pauses[10] && pauses[10] <= most, "{pauses:?}");
    }
}

/// The broker forgets a message that is acknowledged automatically, and the consumer has not processed it.
#[test]
fn a_consumer_that_crashes_loses_what_was_acknowledged_automatically() {
    for auto_ack in [false, true] {
        let parameters = Parameters {
            auto_ack,
            publishers: 1,
            messages: 20,
            interval: milliseconds(10).into(),
            processing: milliseconds(50).into(),
            ..Parameters::default()
        };
        let mut sim = cluster(&parameters);
        let mut known = Hands::default();
        while confirmed(&sim) < 15 {
            sim.step();
            assert_eq!(consumers_lose_nothing(&mut known, sim.world()), Ok(()));
        }
        let consumer = sim.world().nodes_of::<Consumer>().next().expect("a consumer");
        sim.crash(consumer);
        assert_eq!(consumers_lose_nothing(&mut known, sim.world()).is_err(), auto_ack);
        sim.restart(consumer);
        sim.run_for(seconds(5));
        assert_eq!(count_lost(sim.world()) > Some(0), auto_ack);
    }
}

/// Each time, all messages return, and count as failed.
#[test]
fn a_consumer_without_a_prefetch_limit_runs_out_of_memory_until_its_messages_are_dropped() {
    for (prefetch, is_lost) in [(10, false), (0, true)] {
        let parameters = Parameters {
            prefetch,
            memory: 20,
            publishers: 1,
            messages: 100,
            interval: milliseconds(2).into(),
            ..Parameters::default()
        };
        let mut sim = cluster(&parameters);
        sim.run_for(seconds(20));
        assert_eq!(count_lost(sim.world()) > Some(0), is_lost, "prefetch {prefetch}");
    }
}

/// With a backlog, messages are not looked for after each event. The end of a run is evaluated once more, without an event.
#[test]
fn a_message_that_is_lost_behind_a_backlog_is_found_at_the_end_of_the_run() {
    // While a node waits for a sync, this is not taken for the end of the run.
    let is_syncing = |world: &World| world.ids().any(|node| world.is_syncing(node));
    let published = |known: &mut Confirmed, max_length: usize| {
        let interval = milliseconds(2).into();
        let parameters = Parameters {
            publishers: 1,
            messages: 700,
            consumers: 0,
            attempts: 1,
            max_length,
            interval,
            ..Parameters::default()
        };
        let mut sim = cluster(&parameters);
        while confirmed(&sim) < 700 || is_syncing(sim.world()) {
            sim.step();
            assert!(max_length > 0 || confirmed_messages_stay(known, sim.world()).is_ok());
        }
        sim
    };
    let mut known = Confirmed::default();
    published(&mut known, 0);
    // The same run, in which the leader drops messages that it has confirmed.
    let mut end = published(&mut Confirmed::default(), 400);
    end.step();
    while is_syncing(end.world()) {
        end.step();
    }
    assert_eq!(confirmed_messages_stay(&mut known, end.world()), Ok(()));
    let found = confirmed_messages_stay(&mut known, end.world()).expect_err("nothing has happened since");
    assert!(found.contains("was confirmed"), "{found}");
}

#[test]
fn no_confirmed_message_is_lost_whatever_happens() {
    let parameters = Parameters {
        messages: 40,
        nack_percent: 10,
        interval: milliseconds(50).into(),
        ..Parameters::default()
    };
    netsplit::check(move |seed| {
        let mut sim = RabbitMq.simulation(&parameters, &Setup::default(), seed).expect("valid parameters");
        sim.set_loss(0.01);
        sim.set_duplication(0.01);
        sim
    })
    .seeds(0..50)
    .search_states(0)
    .faults(crashes().and(partitions()).and(isolations()).and(pauses()).and(slow_links()).until(seconds(3)))
    .properties(RabbitMq.properties())
    .run();
}

//! The steps `publish`, `outcome` and `times_processed` in each model.

use netsplit::client::RequestId;
use netsplit::fault::Fault;
use netsplit::observe::metrics::Metrics;
use netsplit_models_messaging::prelude::*;
use netsplit_models_messaging::pubsub::parameters::{NatsParameters, ZeroMqParameters};
use netsplit_scenario::model::{Model, Setup};

/// Each model, with the role of its producers and the number of the first operation of their load.
const MODELS: [(&str, &str, u64); 7] = [
    ("kafka", "producer", 1),
    ("kafka-transactions", "client", 1),
    ("rabbitmq", "publisher", 1),
    // The first operation says that the publisher is online.
    ("mqtt", "publisher", 2),
    ("nats", "publisher", 1),
    ("jetstream", "publisher", 1),
    ("zeromq", "publisher", 1),
];

/// Returns how often the messages of a role were processed, from operation `first` on.
fn total(run: &Script<'_>, role: &str, first: u64) -> u64 {
    let of = |client| (first..first + 20).map(move |operation| RequestId { client, operation });
    run.world().role(role).flat_map(of).map(|message| run.times_processed(message)).sum()
}

#[test]
fn a_published_message_is_the_only_one_and_is_processed_once() {
    for (model, role, first) in MODELS {
        scenario(model).seeds(0..4).script(move |run| {
            run.wait(seconds(7));
            assert_eq!(total(run, role, first), 0);

            let message = run.publish(&format!("{role}-0"));
            assert_eq!(run.outcome(message), Outcome::Ok);
            run.wait(seconds(2));
            assert_eq!(run.times_processed(message), 1);
            assert_eq!(total(run, role, first), 1);
        });
    }
}

#[test]
fn a_script_can_publish_before_anybody_is_connected() {
    for (model, role, _) in MODELS {
        if ["nats", "zeromq"].contains(&model) {
            continue;
        }
        scenario(model).seeds(0..4).script(move |run| {
            let message = run.publish(&format!("{role}-0"));
            assert_eq!(run.outcome(message), Outcome::Ok);
            run.wait(seconds(10));
            assert_eq!(run.times_processed(message), 1);
        });
    }
}

#[test]
fn a_script_that_does_not_publish_has_the_usual_load() {
    for (model, role, first) in MODELS {
        scenario(model).seeds(0..2).script(move |run| {
            // Without load, this would never end.
            while total(run, role, first) < 10 {
                run.wait(seconds(1));
            }
        });
    }
}

/// Returns how many operations a model invokes, with a request of its first producer while the load runs, and another after it.
fn operations<M: Model>(model: M, parameters: M::Parameters, producer: &str) -> usize {
    let mut sim = model.simulation(&parameters, &Setup::default(), 1).expect("valid parameters");
    let metrics = sim.observe(Metrics::default());
    let node = sim.world().find(producer).expect("a producer");
    for at in [milliseconds(150), seconds(20)] {
        sim.schedule(at, Fault::Request { node, request: "publish a message".to_string() });
    }

    sim.run_for(seconds(30));
    sim.observer(metrics).operations().iter().filter(|it| it.client == node).count()
}

#[test]
fn requests_come_on_top_of_the_load() {
    let messages = 30;
    let kafka = kafka::Parameters { records: messages, ..Default::default() };
    assert_eq!(operations(Kafka, kafka, "producer-0"), 32);

    let transactions = kafka_transactions::Parameters { records: messages, ..Default::default() };
    assert_eq!(operations(KafkaTransactions, transactions, "client-0"), 32);

    let rabbitmq = rabbitmq::Parameters { messages, ..Default::default() };
    assert_eq!(operations(RabbitMq, rabbitmq, "publisher-0"), 32);

    let mqtt = mqtt::Parameters { messages, ..Default::default() };
    assert_eq!(operations(Mqtt, mqtt, "publisher-0"), 33);

    let nats = NatsParameters { messages, ..Default::default() };
    assert_eq!(operations(Nats, nats, "publisher-0"), 32);

    let zeromq = ZeroMqParameters { messages, ..Default::default() };
    assert_eq!(operations(ZeroMq, zeromq, "publisher-0"), 32);
}

#[test]
fn a_publishing_script_is_followed_by_load_and_faults() {
    for (model, role, _) in MODELS {
        let story = scenario(model).nemesis("pauses").set("duration", seconds(2)).seeds(0..2);
        story.search_states(0).script(move |run| {
            run.wait(seconds(1));
            run.publish(&format!("{role}-0"));
            run.crash(&format!("{role}-1"));
            run.restart(&format!("{role}-1"));
        });
    }
}

#[test]
fn the_load_begins_where_a_script_that_publishes_ends() {
    let is_silent = |world: &World| world.each::<rabbitmq::Publisher>().all(|it| it.invoked() < 5);
    let story = scenario(RabbitMq).set("duration", seconds(3)).seeds(0..1);
    story.always("few messages", is_silent).expect_violation("few messages").script(move |run| {
        run.publish("publisher-0");
        run.wait(seconds(3));
        assert!(is_silent(run.world()));
    });
}

#[test]
fn kafka_loses_a_record_that_only_the_leader_has_acknowledged() {
    let story = scenario(Kafka).set("acks", "leader").expect_violation("no acknowledged record is lost");
    story.script(|run| {
        run.wait(seconds(1));
        let leader = run.find("@leader");
        run.drop_all(&format!("{leader} sends FetchResponse"));
        let record = run.publish("producer-0");
        assert_eq!(run.outcome(record), Outcome::Ok);

        run.crash(&leader);
        run.wait(seconds(20));
    });
}

#[test]
fn kafka_repeats_a_record_whose_offset_was_not_committed() {
    scenario(Kafka).set("consumers", 1).seeds(0..4).script(|run| {
        run.wait(seconds(7));
        let record = run.publish("producer-0");
        run.until("consumer-0 fires Processed");
        run.crash("consumer-0");
        run.restart("consumer-0");
        run.wait(minutes(1));
        assert_eq!(run.times_processed(record), 2);
    });
}

#[test]
fn a_transaction_counts_once_although_its_processor_crashes() {
    scenario(KafkaTransactions).set("processors", 1).seeds(0..4).script(|run| {
        run.wait(seconds(7));
        let input = run.publish("client-0");
        run.until("processor-0 fires Processed");
        run.wait(milliseconds(50));
        run.crash("processor-0");
        run.restart("processor-0");
        run.wait(minutes(1));
        assert_eq!(run.times_processed(input), 1);
    });
}

#[test]
fn rabbitmq_delivers_again_after_a_consumer_has_crashed() {
    scenario(RabbitMq).set("consumers", 1).seeds(0..4).script(|run| {
        run.wait(seconds(2));
        let message = run.publish("publisher-0");
        run.until("consumer-0 receives Deliver");
        run.partition("consumer-0", "rabbit");
        run.wait(seconds(1));
        assert_eq!(run.times_processed(message), 1);

        run.crash("consumer-0");
        run.heal();
        run.restart("consumer-0");
        run.wait(seconds(10));
        assert_eq!(run.times_processed(message), 2);
    });
}

#[test]
fn mqtt_keeps_its_quality_of_service_when_a_subscriber_crashes() {
    for (qos, times) in [(1, 2), (2, 1)] {
        scenario(Mqtt).set("qos", qos).set("session_expiry", minutes(60)).script(move |run| {
            run.wait(seconds(1));
            run.apply("partition subscriber-0 > server");
            let message = run.publish("publisher-0");
            // A subscriber takes a repetition of its last reading for the retained one.
            run.publish("publisher-0");
            run.wait(milliseconds(100));
            run.crash("subscriber-0");
            run.heal();
            run.restart("subscriber-0");
            run.wait(seconds(5));
            assert_eq!(run.times_processed(message), times);
        });
    }
}

#[test]
fn mqtt_counts_a_reading_of_qos_2_once_after_a_crash_during_its_sync() {
    scenario(Mqtt).set("qos", 2).set("session_expiry", minutes(60)).script(|run| {
        run.wait(seconds(1));
        let message = run.publish("publisher-0");
        run.until("subscriber-0 receives Publish");
        run.crash("subscriber-0");
        run.restart("subscriber-0");
        run.wait(seconds(5));
        assert_eq!(run.times_processed(message), 1);
    });
}

#[test]
fn mqtt_loses_a_reading_of_qos_0_without_a_connection() {
    scenario(Mqtt).set("qos", 0).seeds(0..4).script(|run| {
        run.wait(seconds(1));
        run.crash("publisher-0");
        run.restart("publisher-0");
        let message = run.publish("publisher-0");
        assert_eq!(run.outcome(message), Outcome::Ok);
        run.wait(seconds(5));
        assert_eq!(run.times_processed(message), 0);
    });
}

#[test]
fn only_jetstream_keeps_a_message_for_a_subscriber_that_is_down() {
    for (model, times) in [("nats", 0), ("zeromq", 0), ("jetstream", 1)] {
        scenario(model).seeds(0..4).script(move |run| {
            run.wait(seconds(1));
            run.crash("subscriber-0");
            let message = run.publish("publisher-0");
            assert_eq!(run.outcome(message), Outcome::Ok);
            run.wait(seconds(1));
            run.restart("subscriber-0");
            run.wait(minutes(1));
            assert_eq!(run.times_processed(message), times);
        });
    }
}

#[test]
#[should_panic(expected = "publisher-0 does not take the request `publish a message`")]
fn a_publisher_that_has_lost_its_numbers_publishes_no_more() {
    scenario(JetStream).seeds(0..1).script(|run| {
        run.crash("publisher-0");
        run.restart("publisher-0");
        run.publish("publisher-0");
    });
}

#[test]
#[should_panic(expected = "no node takes requests")]
fn a_model_without_the_steps_cannot_publish() {
    scenario(Streams).seeds(0..1).script(|run| _ = run.publish("source-0"));
}

#[test]
#[should_panic(expected = "source-0 publishes no messages that `times_processed` can count")]
fn a_model_without_the_steps_cannot_count() {
    scenario(Streams).seeds(0..1).script(|run| {
        run.times_processed(RequestId { client: run.node("source-0"), operation: 1 });
    });
}

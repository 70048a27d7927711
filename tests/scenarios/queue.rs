//! Stories of queues: load, and what each delivery guarantee costs.

use netsplit_models::prelude::*;

fn queue(guarantee: Guarantee) -> Scenario {
    scenario(Queue).set("producers", 1).set("consumers", 1).set("guarantee", guarantee)
}

#[test]
fn the_tail_grows_with_the_load() {
    let mm1 =
        |load| scenario("mm1").set("utilization", load).set("duration", seconds(30)).seeds(0..2).measure();
    assert!(mm1(0.8).duration(Measure::P99) > 2 * mm1(0.3).duration(Measure::P99));
}

#[test]
fn a_lost_acknowledgement_repeats_the_message() {
    let story = queue(Guarantee::AtLeastOnce).script(|run| {
        let message = run.publish("producer-0");
        run.drop("consumer sends Acknowledge");
        run.wait(seconds(2));
        assert_eq!(run.times_processed(message), 2);
    });
    story.save_diagram(crate::slide("a_lost_acknowledgement_repeats_the_message"));
}

#[test]
fn at_most_once_loses_the_message_of_a_crashed_consumer() {
    let story = queue(Guarantee::AtMostOnce).script(|run| {
        let message = run.publish("producer-0");
        run.until("consumer receives Deliver");
        run.crash("consumer-0");
        run.restart("consumer-0");
        run.wait(seconds(2));
        assert_eq!(run.times_processed(message), 0);
    });
    story.save_diagram(crate::slide("at_most_once_loses_the_message_of_a_crashed_consumer"));
}

#[test]
fn at_least_once_redelivers_the_message_of_a_crashed_consumer() {
    let story = queue(Guarantee::AtLeastOnce).script(|run| {
        let message = run.publish("producer-0");
        run.until("consumer receives Deliver");
        run.crash("consumer-0");
        run.wait(milliseconds(100));
        run.restart("consumer-0");
        run.wait(seconds(2));
        assert_eq!(run.times_processed(message), 1);
    });
    story.save_diagram(crate::slide("at_least_once_redelivers_the_message_of_a_crashed_consumer"));
}

#[test]
fn exactly_once_recognizes_a_repeated_publication() {
    let story = queue(Guarantee::ExactlyOnce).script(|run| {
        let message = run.publish("producer-0");
        run.drop("broker sends Confirmed");
        run.duplicate("producer sends Publish");
        run.wait(seconds(1));
        assert_eq!(run.times_processed(message), 1);
    });
    story.save_diagram(crate::slide("exactly_once_recognizes_a_repeated_publication"));
}

#[test]
fn a_confirmed_message_survives_a_crash_of_the_broker() {
    let story = queue(Guarantee::AtLeastOnce).script(|run| {
        run.crash("consumer-0");
        let message = run.publish("producer-0");
        assert_eq!(run.outcome(message), Outcome::Ok);
        run.crash("broker");

        run.restart("broker consumer-0");
        run.wait(seconds(2));
        assert_eq!(run.times_processed(message), 1);
    });
    story.save_diagram(crate::slide("a_confirmed_message_survives_a_crash_of_the_broker"));
}

#[test]
fn a_paused_consumer_loses_its_message_to_another() {
    let story = scenario(Queue).set("consumers", 2).script(|run| {
        let message = run.publish("producer-0");
        run.until("consumer receives Deliver");
        let slow = run.find("@receiver");
        run.apply("pause @receiver");

        run.until("consumer receives Deliver");
        assert_ne!(run.find("@receiver"), slow);
        run.apply(format!("resume {slow}"));
        run.wait(seconds(1));
        assert_eq!(run.times_processed(message), 2);
    });
    story.save_diagram(crate::slide("a_paused_consumer_loses_its_message_to_another"));
}

#[test]
fn a_lost_confirmation_duplicates_a_message() {
    let story = queue(Guarantee::AtLeastOnce).script(|run| {
        let message = run.publish("producer-0");
        run.drop("broker sends Confirmed");
        assert_eq!(run.outcome(message), Outcome::Ok);
        run.wait(seconds(1));
        assert_eq!(run.times_processed(message), 2);
    });
    story.save_diagram(crate::slide("a_lost_confirmation_duplicates_a_message"));
}

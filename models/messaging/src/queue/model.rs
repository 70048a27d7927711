//! The queue as a model for scenarios: its nodes and its properties.

use super::checks::{count_processed, ever_confirmed, has_load, logs_effects, processed, promises_delivery};
use super::{
    Confirm, Guarantee, Message, Order, Parameters, Processed, Producer, Queue, add_cluster, count_lost,
    count_repeated, nothing_is_processed_twice, processed_in_order,
};
use netsplit::check::Property;
use netsplit::observe::record::kind_of;
use netsplit::prelude::*;
use netsplit_scenario::model::{Count, DefaultClient, Ended, MainMeasures, Model, Setup, Timer, Tolerance};

impl Model for Queue {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "queue";
    const TITLE: &'static str = "message queue";
    const ABOUT: &'static str =
        "a message queue as in Amazon SQS: producers, a broker, consumers; an operation is a publish";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        parameters.validate()?;
        let mut sim = setup.simulation(seed);
        let cluster = add_cluster(&mut sim, parameters);

        // With exactly once, the messages that wait for a failed consumer can fill the broker.
        let may_block = parameters.guarantee == Guarantee::ExactlyOnce && parameters.capacity > 0;
        // Lasting faults serve only the check of progress, which needs endless load.
        if parameters.messages == 0 && !may_block {
            sim.add_quorum(&cluster.consumers, 1);
        }
        Ok(sim)
    }

    /// Leaves out the numbers by which nodes recognize copies.
    fn label(message: &Message) -> Option<String> {
        match message {
            Message::Publish { id, .. } => Some(format!("Publish({id:?})")),
            Message::Deliver { id, .. } => Some(format!("Deliver({id:?})")),
            Message::Subscribe(_) | Message::Restarted(_) | Message::Acknowledge(_) => Some(kind_of(message)),
            Message::Confirmed(_) | Message::Rejected(_) => None,
        }
    }

    fn counts(&self) -> Vec<Count> {
        vec![Count { name: "lost", of: count_lost }, Count { name: "processed twice", of: count_repeated }]
    }

    /// The properties depend on the guarantee and the durability.
    fn anomaly_gauges(&self) -> Vec<&'static str> {
        vec![super::LINE]
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        // A lost delivery holds a place of its consumer until the visibility timeout.
        let client = DefaultClient::of_producer(parameters.messages).with("prefetch=8");
        Some(client.work(parameters.service.mean()))
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        // A message waits for those that its consumer has prefetched.
        let visibility = Timer::new("visibility_timeout").messages(2).syncs(1);
        let visibility = visibility.work(parameters.prefetch, parameters.service.clone());

        let mut publish = Timer::new("publish_timeout").messages(2).syncs(2);
        if parameters.confirm == Confirm::Processed {
            publish = publish.messages(4).work(parameters.prefetch, parameters.service.clone());
        }
        vec![
            visibility,
            publish,
            Timer::new("heartbeat_interval"),
            Timer::new("deadline").with("publish_timeout"),
        ]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        vec![
            ("on", "length of a burst"),
            ("off", "pause between bursts"),
            ("confirm", "time of confirmation"),
            ("y=errors", "refused messages"),
        ]
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn main_measures(&self, _: &Self::Parameters) -> MainMeasures {
        MainMeasures::Processing
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always_remembering(
                "no message is processed twice, unless at_least_once allows it",
                (None::<Guarantee>, Processed::default()),
                |(guarantee, processed), world| {
                    // All producers have the same options. Remembered for the time in which all are down.
                    *guarantee =
                        guarantee.or_else(|| Some(world.each::<Producer>().next()?.options().guarantee));
                    match guarantee {
                        Some(Guarantee::AtLeastOnce) => Ok(()),
                        _ => nothing_is_processed_twice(processed, world),
                    }
                },
            )
            .exercised_if(logs_effects),
            Property::always_remembering(
                "a single consumer processes messages in order",
                Order::default(),
                processed_in_order,
            )
            .exercised_if(logs_effects),
            Property::leads_to_recorded(
                "every confirmed message is processed, unless it may be lost",
                ever_confirmed,
                processed,
            )
            .exercised_if(promises_delivery),
            Property::progress_of("consumers keep processing messages", count_processed)
                .exercised_if(has_load),
        ])
    }

    fn latency(&self, parameters: &Self::Parameters) -> &'static str {
        match parameters.confirm {
            Confirm::Accepted => "publish to confirmation",
            Confirm::Processed => "publish to confirmation of processing",
        }
    }

    fn outcome(&self, run: &Ended<'_>) -> Vec<String> {
        super::outcome::describe(run)
    }
}

//! The rules about the broker, in the lesson on queues.

use super::{Rule, Run, all, check, check_explanation};
use netsplit::simulation::NodeId;
use netsplit::simulation::time::{Duration, milliseconds};
use netsplit_models::queue::Message::{self, Acknowledge, Confirmed, Deliver, Publish, Restarted};
use netsplit_models::queue::{MessageId, Processed};

const VISIBILITY_TIMEOUT: Duration = milliseconds(200);

fn broker() -> NodeId {
    NodeId::new(0)
}

fn consumer() -> NodeId {
    NodeId::new(1)
}

#[test]
fn the_rules_hold() {
    let rules = [
        Rule {
            says: "Only now does the broker delete its copy, and confirm m1",
            holds: confirmations_follow_the_work,
        },
        Rule { says: "So it delivers the job again", holds: silence_repeats_a_delivery },
        Rule {
            says: "A job that the broker has stored is done *at least once*, provided that the broker and the consumer \
                   are eventually running and connected",
            holds: stored_jobs_are_done,
        },
    ];
    check("queue", &[("queue_message", &[])], &rules);
}

#[test]
fn the_explanation_fits_all_solutions() {
    let holds = |run: &Run| {
        all(run
            .log()
            .lost
            .iter()
            .map(|it| matches!(it.message.downcast_ref(), Some(Acknowledge(_) | Confirmed(_)))))
    };
    check_explanation(
        "queue_message",
        Rule { says: "The work was done, but an answer was lost or late", holds },
    );
}

fn is_done(run: &Run, job: MessageId) -> bool {
    let mut processed = Processed::default();
    processed.update(run.world());
    processed.times(job) > 0
}

fn confirmations_follow_the_work(run: &Run) -> Option<bool> {
    all(run.sent().iter().filter_map(|event| match event.message {
        Confirmed(job) => Some(is_done(run, job)),
        _ => None,
    }))
}

fn silence_repeats_a_delivery(run: &Run) -> Option<bool> {
    let sent = run.sent();
    let received = run.received::<Message>();
    all(sent.iter().filter_map(|delivery| {
        let Deliver { id: job, tag, .. } = delivery.message else { return None };
        let due = delivery.at + VISIBILITY_TIMEOUT;
        let is_answered = received.iter().any(|it| it.message == Acknowledge(tag) && it.at <= due);
        if is_answered || due >= run.sim.now() || !run.is_running(broker(), delivery.at..=due) {
            return None;
        }
        Some(
            sent.iter()
                .any(|it| it.place > delivery.place && matches!(it.message, Deliver { id, .. } if id == job)),
        )
    }))
}

fn stored_jobs_are_done(run: &Run) -> Option<bool> {
    if !run.can_talk(broker(), consumer()) {
        return None;
    }

    let sent = run.sent();
    all(run.received().iter().filter_map(|publication| {
        let Publish { id, .. } = publication.message else { return None };
        let is_refused = sent.iter().any(|it| it.answers(publication) && matches!(it.message, Restarted(_)));
        Some(is_refused || is_done(run, id))
    }))
}

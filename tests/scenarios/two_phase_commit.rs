//! Stories of two-phase commit: when it blocks, and how each node recovers.

use netsplit_models::prelude::*;

fn two_participants() -> Scenario {
    scenario(TwoPhaseCommit).set("participants", 2).set("clients", 1).set("start_at", "coordinator")
}

#[test]
fn participants_block_while_the_coordinator_is_down() {
    let story = scenario(TwoPhaseCommit).set("participants", 2).script(|run| {
        let transaction = run.begin("client-0");
        run.until("coordinator receives Prepared");
        run.crash("coordinator");
        run.wait(seconds(10));
        assert!(run.each::<Participant>().all(|it| it.is_in_doubt(transaction)));

        run.restart("coordinator");
        run.wait(seconds(1));
        assert!(run.each::<Participant>().all(|it| it.has_aborted(transaction)));
    });
    story.save_diagram(crate::slide("participants_block_while_the_coordinator_is_down"));
}

#[test]
fn a_lost_vote_aborts() {
    let story = two_participants().script(|run| {
        let transaction = run.begin("client-0");
        run.drop("participant-1 sends Prepared");
        assert_eq!(run.decision(transaction), Some(Decision::Abort));
    });
    story.save_diagram(crate::slide("a_lost_vote_aborts"));
}

#[test]
fn a_participant_that_crashes_after_its_vote_still_commits() {
    let story = two_participants().script(|run| {
        let transaction = run.begin("client-0");
        run.until("participant-1 sends Prepared");
        run.crash("participant-1");
        run.wait(seconds(1));

        run.restart("participant-1");
        run.wait(seconds(1));
        assert!(run.get::<Participant>("participant-1").has_committed(transaction));
    });
    story.save_diagram(crate::slide("a_participant_that_crashes_after_its_vote_still_commits"));
}

#[test]
fn a_decision_survives_a_crash_of_the_coordinator() {
    let story = two_participants().script(|run| {
        let transaction = run.begin("client-0");
        run.drop("coordinator sends Decided");
        run.crash("coordinator");
        run.restart("coordinator");
        run.wait(seconds(1));
        assert!(run.each::<Participant>().all(|it| it.has_committed(transaction)));
    });
    story.save_diagram(crate::slide("a_decision_survives_a_crash_of_the_coordinator"));
}

#[test]
fn a_participant_learns_the_decision_from_its_peer() {
    let story = two_participants().script(|run| {
        let transaction = run.begin("client-0");
        run.drop("coordinator sends Decided to participant-1");
        run.crash("coordinator");
        run.wait(seconds(1));
        assert!(run.get::<Participant>("participant-1").has_committed(transaction));
    });
    story.save_diagram(crate::slide("a_participant_learns_the_decision_from_its_peer"));
}

#[test]
fn a_participant_that_has_not_voted_ends_the_doubt() {
    let story = two_participants().script(|run| {
        let transaction = run.begin("client-0");
        run.drop("coordinator sends Prepare to participant-1");
        run.crash("coordinator");
        run.wait(seconds(1));
        assert!(run.each::<Participant>().all(|it| it.has_aborted(transaction)));
    });
    story.save_diagram(crate::slide("a_participant_that_has_not_voted_ends_the_doubt"));
}

#[test]
fn all_participants_learn_the_decision_from_one() {
    let story = scenario(TwoPhaseCommit).script(|run| {
        run.hold("coordinator sends Decided");
        let transaction = run.begin("client-0");
        run.deliver("coordinator sends Decided to participant-0");
        run.crash("coordinator");
        run.drop("coordinator sends Decided");
        assert!(run.get::<Participant>("participant-1").is_in_doubt(transaction));

        run.until("participant-1 receives Decided from participant-0");
        run.wait(seconds(1));
        assert!(run.each::<Participant>().all(|it| it.has_committed(transaction)));
    });
    story.save_diagram(crate::slide("all_participants_learn_the_decision_from_one"));
}

#[test]
fn one_no_aborts() {
    let story = two_participants().script(|run| {
        run.vote_no("participant-1");
        let transaction = run.begin("client-0");
        run.until("coordinator receives Refused from participant-1");
        assert_eq!(run.decision(transaction), Some(Decision::Abort));
    });
    story.save_diagram(crate::slide("one_no_aborts"));
}

#[test]
fn paxos_commit_does_not_block() {
    let story = scenario(PaxosCommit).set("participants", 2).script(|run| {
        let transaction = run.begin("client-0");
        run.until("participant sends Phase2a #4");

        run.part("the coordinator crashes, and another acceptor takes over");
        run.crash("coordinator");
        assert!(run.each::<ResourceManager>().all(|it| it.is_in_doubt(transaction)));

        assert_eq!(run.decision(transaction), Some(Decision::Commit));
        run.wait_until(|world| world.each::<ResourceManager>().all(|it| it.has_committed(transaction)));
    });
    story.diagram().part("the coordinator crashes").save(crate::slide("paxos_commit_does_not_block"));
}

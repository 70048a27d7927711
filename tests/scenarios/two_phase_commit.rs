//! Stories of two-phase commit: when it blocks, and how each node recovers.

use netsplit_models::prelude::*;

fn two_participants() -> Scenario {
    scenario(TwoPhaseCommit).set("participants", 2).set("clients", 1).set("start_at", "coordinator")
}

#[test]
fn participants_block_while_the_coordinator_is_down() {
    scenario(TwoPhaseCommit).set("participants", 2).script(|run| {
        let transaction = run.begin("client-0");
        run.until("coordinator receives Prepared");
        run.crash("coordinator");
        run.wait(seconds(10));
        assert!(run.each::<Participant>().all(|it| it.is_in_doubt(transaction)));

        run.restart("coordinator");
        run.wait(seconds(1));
        assert!(run.each::<Participant>().all(|it| it.has_aborted(transaction)));
    });
}

#[test]
fn a_lost_vote_aborts() {
    two_participants().script(|run| {
        let transaction = run.begin("client-0");
        run.drop("participant-1 sends Prepared");
        assert_eq!(run.decision(transaction), Some(Decision::Abort));
    });
}

#[test]
fn a_participant_that_crashes_after_its_vote_still_commits() {
    two_participants().script(|run| {
        let transaction = run.begin("client-0");
        run.until("participant-1 sends Prepared");
        run.crash("participant-1");
        run.wait(seconds(1));

        run.restart("participant-1");
        run.wait(seconds(1));
        assert!(run.get::<Participant>("participant-1").has_committed(transaction));
    });
}

#[test]
fn a_decision_survives_a_crash_of_the_coordinator() {
    two_participants().script(|run| {
        let transaction = run.begin("client-0");
        run.drop("coordinator sends Decided");
        run.crash("coordinator");
        run.restart("coordinator");
        run.wait(seconds(1));
        assert!(run.each::<Participant>().all(|it| it.has_committed(transaction)));
    });
}

#[test]
fn a_participant_learns_the_decision_from_its_peer() {
    two_participants().script(|run| {
        let transaction = run.begin("client-0");
        run.drop("coordinator sends Decided to participant-1");
        run.crash("coordinator");
        run.wait(seconds(1));
        assert!(run.get::<Participant>("participant-1").has_committed(transaction));
    });
}

#[test]
fn a_participant_that_has_not_voted_ends_the_doubt() {
    two_participants().script(|run| {
        let transaction = run.begin("client-0");
        run.drop("coordinator sends Prepare to participant-1");
        run.crash("coordinator");
        run.wait(seconds(1));
        assert!(run.each::<Participant>().all(|it| it.has_aborted(transaction)));
    });
}

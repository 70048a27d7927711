//! The effect of each step, and its errors.

use crate::fails;
use netsplit_models::prelude::*;

#[track_caller]
fn refuses(words: &str, steps: fn(&mut Script)) {
    fails(&[words, "`the script passes` is violated", "scripts/steps.rs:", "NETSPLIT_SEED=0"], || {
        scenario(TwoPhaseCommit).script(move |run| {
            run.begin("client-0");
            steps(run);
        })
    });
}

#[test]
fn a_wrong_name_lists_the_right_ones() {
    refuses("participant-0 to participant-2", |run| run.crash("participant-3"));
    refuses("only with `Prepared`", |run| run.until("coordinator receives Vote"));
    refuses("links are `Prepared`", |run| run.drop("coordinator receives Vote"));
    refuses("`client-0`, `client-1`", |run| _ = run.begin("coordinator"));
    refuses("`Timeout(1)`", |run| run.fire("client-0", "Election"));
    refuses("there are no targets", |run| run.crash("@leader"));
    fails(&["acceptors"], || scenario(Paxos).set("aceptors", 3).run());
    fails(&["store_partition"], || scenario("store_partiton").run());
    fails(&["at most one value is chosen"], || scenario(Paxos).expect_violation("agreement").run());
}

#[test]
fn a_step_without_effect_fails() {
    refuses("matches no message", |run| run.hold("coordinator sends Commit"));
    refuses("is not held", |run| run.release("coordinator sends"));
    refuses("changes nothing", |run| run.restart("coordinator"));
    refuses("changes nothing", |run| run.crash("coordinator coordinator"));
    refuses("changes nothing", |run| run.heal());
    refuses("never holds", |run| run.wait_until(|_| false));
    refuses("no node that is up runs", |run| _ = run.each::<Acceptor>());
    refuses("each receiver is down", |run| {
        run.crash("participant");
        run.deliver("client sends");
    });
}

#[test]
fn a_scenario_that_never_runs_fails() {
    fails(&["never runs"], || drop(scenario(Paxos).seeds(0..3)));
    fails(&["never runs"], || drop(netsplit::check(Simulation::<()>::new).expect_violation("any")));
}

fn votes(run: &Script) -> usize {
    run.each::<Acceptor>().filter(|it| it.vote().is_some()).count()
}

#[test]
fn held_messages_arrive_only_when_they_are_chosen() {
    scenario(Paxos).script(|run| {
        run.hold("acceptor receives Accept");
        run.propose("proposer-0");
        run.wait(milliseconds(100));
        assert_eq!(votes(run), 0);
        run.deliver("proposer sends Accept #2");
        assert_eq!(votes(run), 1);
        run.release("acceptor receives Accept");
        assert_eq!(votes(run), 3);
    });
}

#[test]
fn a_step_takes_a_whole_broadcast_unless_it_has_an_ordinal() {
    for (messages, left) in [("proposer sends Accept", 0), ("proposer sends Accept #2", 2)] {
        scenario(Paxos).script(move |run| {
            run.propose("proposer-0");
            run.drop(messages);
            run.wait(milliseconds(50));
            assert_eq!(votes(run), left);
        });
    }
}

#[test]
fn a_target_keeps_its_name_after_its_crash() {
    scenario(Raft).seeds(0..3).script(|run| {
        let old = run.find("@leader");
        run.crash("@leader");
        assert_ne!(run.find("@leader"), old);
        run.restart(&old);
    });
}

#[test]
fn a_diagram_ends_with_its_script() {
    let path = concat!(env!("CARGO_TARGET_TMPDIR"), "/slides/prepare.svg");
    let story = scenario(Paxos).script(|run| {
        run.propose("proposer-0");
        run.duplicate("proposer sends Prepare");
    });
    story.save_diagram(path);
    let svg = std::fs::read_to_string(path).unwrap();
    assert!(svg.contains("Prepare") && !svg.contains("Accepted"), "{svg}");
    fails(&["expected the extension"], || story.save_diagram("prepare.csv"));
}

#[test]
fn a_diagram_leaves_out_what_only_repeats() {
    let draw = |name: &str, story: netsplit::check::Played| {
        let path = format!("{}/slides/{name}.svg", env!("CARGO_TARGET_TMPDIR"));
        story.save_diagram(&path);
        std::fs::read_to_string(path).unwrap()
    };
    let blocking =
        scenario(TwoPhaseCommit).set("participants", 2).set("clients", 1).seeds(0..1).script(|run| {
            run.begin("client-0");
            run.until("coordinator receives Prepared");
            run.crash("coordinator");
            run.wait(minutes(1));
            run.restart("coordinator");
            run.wait(seconds(1));
        });
    let svg = draw("blocking", blocking);
    assert!(svg.contains("Decided") && svg.contains("repeated messages"), "{svg}");

    let redelivery = scenario(Queue).set("consumers", 1).seeds(0..1).script(|run| {
        run.publish("producer-0");
        run.drop("consumer sends Acknowledge");
        run.wait(seconds(3));
    });
    assert_eq!(draw("redelivery", redelivery).matches("Deliver(m1)").count(), 2);

    let failover = scenario(Raft).set("clients", 1).seeds(0..1).script(|run| {
        run.wait(seconds(1));
        run.crash("@leader");
        run.wait(seconds(2));
    });
    assert!(draw("failover", failover).contains("crashes"));
}

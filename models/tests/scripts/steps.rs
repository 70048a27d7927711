//! The effect of each step, and its errors.

use crate::fails;
use netsplit_models::prelude::*;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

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
fn a_step_sees_what_the_event_of_the_previous_one_has_caused() {
    scenario(TwoPhaseCommit).script(|run| {
        run.begin("client-0");
        run.until("client-0 sends");
        run.until("coordinator receives Prepared");
        let then = run.now();
        run.until("coordinator sends Prepare to participant-1");
        run.until("coordinator sends Prepare to participant-2");
        assert_eq!(run.now(), then);
    });

    // A fault, or time that passes, ends that.
    for between in [|run: &mut Script| run.wait(microseconds(1)), |run: &mut Script| run.crash("client-1")] {
        fails(&["the event never occurs"], || {
            scenario(TwoPhaseCommit).script(move |run| {
                run.begin("client-0");
                run.until("coordinator receives Prepared");
                between(run);
                run.until("coordinator sends Prepare");
            })
        });
    }
}

#[test]
fn a_second_wait_for_a_broadcast_is_for_the_next_one() {
    scenario(Paxos).script(|run| {
        run.drop_all("acceptor sends");
        run.propose("proposer-0");
        run.until("proposer-0 sends Prepare");
        let first = run.now();
        run.until("proposer-0 sends Prepare");
        assert!(first.as_seconds() < 0.01 && run.now() > first + milliseconds(100));
        run.release("acceptor sends");
    });
}

#[test]
fn a_write_that_is_synced_survives_a_crash() {
    let survivals = |verb: &'static str| {
        let count = Arc::new(AtomicU64::new(0));
        let counted = count.clone();
        scenario(Paxos).script(move |run| {
            run.propose("proposer-0");
            run.until(&format!("acceptor {verb} vote"));
            run.crash("@node");
            run.restart("@node");
            counted.fetch_add(u64::from(run.get::<Acceptor>("@node").vote().is_some()), Relaxed);
        });
        count.load(Relaxed)
    };
    assert!(survivals("writes") < 20 && survivals("syncs") >= 20);
    fails(&["only the step of a script"], || {
        scenario(Paxos).fault("crash acceptor when acceptor syncs").run()
    });
}

#[test]
fn targets_name_the_nodes_of_the_last_event() {
    scenario(Paxos).script(|run| {
        run.propose("proposer-1");
        run.deliver("proposer sends Accept to acceptor-2");
        assert_eq!([run.find("@sender"), run.find("@receiver")], ["proposer-1", "acceptor-2"]);
    });
    refuses("@receiver needs an earlier step", |run| run.crash("@receiver"));
}

#[test]
fn apply_takes_the_words_of_a_fault() {
    scenario(Paxos).script(|run| {
        let [proposer, acceptor] = ["proposer-0", "acceptor-0"].map(|name| run.node(name));
        run.apply("partition acceptor > proposer-0 for 1s");
        assert!(run.world().connected(proposer, acceptor) && !run.world().connected(acceptor, proposer));
        run.wait(seconds(1));
        assert!(run.world().is_whole());

        run.apply("clock acceptor-0 +2s");
        assert!(!run.world().is_whole());
        run.apply("set clock acceptor-0");
    });
    refuses("did you mean \"pause\"", |run| run.apply("paus coordinator"));
    refuses("did you mean \"coordinator\"", |run| run.apply("pause coordinater"));
    refuses("a step happens now", |run| run.apply("pause coordinator at 1s"));
    refuses("changes nothing", |run| run.apply("resume coordinator"));
    fails(&["pass a `Fault`"], || netsplit::check(Simulation::<()>::new).script(|run| run.apply("heal")));
}

#[test]
fn a_drop_stays_in_force_until_it_is_released() {
    scenario(Paxos).script(|run| {
        run.drop_all("proposer sends Accept");
        run.propose("proposer-0");
        run.wait(seconds(1));
        assert_eq!(votes(run), 0);

        run.deliver("proposer sends Accept to acceptor-0");
        run.wait(seconds(1));
        assert_eq!(votes(run), 1);
        run.release("proposer sends Accept");
        assert!(run.learned("proposer-0").is_some());
    });
    refuses("matches no message", |run| run.drop_all("coordinator sends Commit"));
}

#[test]
fn a_message_that_was_sent_under_a_drop_is_lost_after_its_release() {
    for is_released in [true, false] {
        let is_late =
            |world: &World| world.each::<Acceptor>().flat_map(Acceptor::vote).all(|it| it.ballot.round > 1);
        scenario(Paxos).set("proposers", 1).always("the first ballot gets no vote", is_late).script(
            move |run| {
                run.drop_all("proposer sends Accept");
                run.propose("proposer-0");
                run.until("proposer-0 sends Accept");
                if is_released {
                    run.release("proposer sends Accept");
                    assert!(run.learned("proposer-0").is_some());
                }
            },
        );
    }
}

#[test]
fn a_server_that_campaigns_already_stays_elected() {
    scenario(Raft).script(|run| {
        run.elect("replica-0");
        run.write("client-0").unwrap();
        run.partition("replica-0 client-0", "the rest");
        run.wait(milliseconds(200));
        run.elect("replica-1");
        run.write("client-1").unwrap();
    });
}

#[test]
fn any_server_can_be_elected_and_a_retry_finds_it() {
    let raft = || scenario(Raft);
    for model in [raft(), raft().set("pre_vote", false), raft().set("replicas", 5), scenario(MultiPaxos)] {
        model.seeds(0..5).script(|run| {
            for server in ["replica-2", "replica-0", "replica-1"] {
                run.elect(server);
                assert_eq!(run.find("@leader"), server);
                run.retry(|run| run.write("client-0"));
                run.wait(milliseconds(100));
            }
        });
    }

    fails(&["no majority votes for replica-0"], || {
        raft().script(|run| {
            run.apply("isolate replica-0");
            run.elect("replica-0");
        })
    });
    fails(&["each attempt ends with NoReply"], || {
        raft().script(|run| {
            run.crash("replica-0 replica-1");
            run.retry(|run| run.write("client-0"));
        })
    });
    refuses("no server of Raft or Multi-Paxos", |run| run.elect("coordinator"));
}

#[test]
fn the_election_timer_starts_an_election() {
    scenario(Raft).set("leader", 0).seeds(0..5).script(|run| {
        run.wait(seconds(1));
        let then = run.now();
        run.fire("replica-2", "Election");
        run.until("replica-2 sends RequestPreVote");
        assert!(run.now() < then + milliseconds(5));
    });
}

#[test]
fn a_replica_of_any_store_has_the_written_value() {
    fn story<P: Process + StoredValue>(run: &mut Script) {
        assert_eq!(run.get::<P>("replica-2").value(), None);
        let value = run.retry(|run| run.write("client-0"));
        run.wait_until(|world| world.each::<P>().all(|it| it.value() == Some(value)));
    }
    scenario(Abd).seeds(0..3).script(story::<Replica>);
    scenario(Raft).seeds(0..3).script(story::<raft::Server>);
    scenario(MultiPaxos).seeds(0..3).script(story::<multi_paxos::Replica>);
}

#[test]
fn a_participant_of_any_commit_protocol_can_vote_no() {
    for model in [scenario(TwoPhaseCommit), scenario(ThreePhaseCommit), scenario(PaxosCommit)] {
        model.seeds(0..5).script(|run| {
            run.vote_no("participant-1");
            for expected in [Decision::Abort, Decision::Commit] {
                let transaction = run.begin("client-0");
                assert_eq!(run.decision(transaction), Some(expected));
            }
        });
    }
}

#[test]
fn a_variant_tells_messages_of_one_kind_apart() {
    scenario(ThreePhaseCommit).seeds(0..100).script(|run| {
        run.hold("coordinator sends Ask(Prefer)");
        let transaction = run.begin("client-0");
        run.deliver("coordinator sends Ask(Prefer) to participant-0");
        run.until("participant-0 sends State(Preferred)");
        run.crash("coordinator");
        run.drop("coordinator sends Ask(Prefer)");
        run.wait_until(|world| world.each::<Site>().all(|it| it.has_committed(transaction)));
    });

    refuses("`Decided(Commit)`", |run| {
        run.begin("client-0");
        run.until("coordinator sends Decided(Abort)");
    });
    refuses("without its fields", |run| run.until("coordinator sends Decided(T1, Abort)"));
}

#[test]
fn a_report_lists_the_held_messages() {
    refuses("participant-1 sends Prepared(T1) to coordinator", |run| {
        run.hold("participant-1 sends Prepared");
        let transaction = run.begin("client-0");
        assert_eq!(run.decision(transaction), Some(Decision::Commit));
    });
}

#[test]
fn a_vote_comes_too_late_after_a_yes() {
    refuses("participant-1 has voted yes already", |run| {
        run.begin("client-0");
        run.until("participant-1 sends Prepared");
        run.vote_no("participant-1");
    });
}

#[test]
fn the_campaign_of_the_start_up_is_not_repeated() {
    scenario(MultiPaxos).seeds(0..5).script(|run| {
        run.elect("replica-0");
        assert_eq!(run.get::<multi_paxos::Replica>("replica-0").leads().unwrap().round, 1);
    });
}

#[test]
fn a_request_that_the_model_lacks_lists_those_that_it_has() {
    refuses("`publish a message`; client takes `send a request`", |run| _ = run.publish("client-0"));
}

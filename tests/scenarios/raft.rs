//! Stories of Raft and Multi-Paxos, from the Raft paper, MIT's course 6.5840, the tests of etcd, and DSLabs.

use netsplit_models::prelude::*;

/// Figure 8 of Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm". S1 to S5 are replica-0 to replica-4.
fn figure_8() -> Scenario {
    let five = scenario(Raft).set("replicas", 5).set("clients", 5).set("pre_vote", false).set("no_op", false);
    five.set("election_timeout", seconds(2)).set("client.timeout", seconds(5))
}

fn last_entry(run: &Script, server: &str) -> (raft::Term, raft::Index) {
    run.get::<raft::Server>(server).log().last()
}

fn tell_a_to_c(run: &mut Script) {
    run.elect("replica-0");
    run.wait(milliseconds(20));
    run.partition("replica-0", "replica-3 replica-4");

    run.part("(a) S1 replicates an entry only to S2");
    run.drop_all("replica-0 sends AppendEntries to replica-2");
    run.start_write("client-0");
    run.until("replica-1 syncs log");
    run.crash("replica-0");

    run.part("(b) S5 is elected, and has another entry");
    run.drop_all("replica-4 sends AppendEntries");
    run.elect("replica-4");
    run.start_write("client-4");
    run.until("replica-4 syncs log");
    run.crash("replica-4");
    run.wait(milliseconds(20));

    run.part("(c) S1 returns, and its old entry reaches a majority");
    run.release("replica-0 sends AppendEntries to replica-2");
    run.restart("replica-0");
    run.elect("replica-0");
    run.until("replica-2 syncs log");
    run.wait(milliseconds(20));
    assert_eq!(last_entry(run, "replica-2"), (1, 1));
}

#[test]
fn figure_8_an_entry_of_an_old_term_on_a_majority_can_be_overwritten() {
    let story = figure_8().script(|run| {
        tell_a_to_c(run);
        assert_eq!(run.get::<raft::Server>("replica-0").commit_index(), 0);

        run.part("(d) S5 is elected again, and overwrites it");
        run.crash("replica-0");
        run.release("replica-4 sends AppendEntries");
        run.restart("replica-4");
        run.elect("replica-4");
        run.wait(milliseconds(100));
        assert_eq!(last_entry(run, "replica-2"), (2, 1));
    });
    for part in ["(a)", "(b)", "(c)", "(d)"] {
        story.diagram().part(part).nodes("replica").save(crate::slide(&format!("figure_8_{}", &part[1..2])));
    }
}

#[test]
fn figure_8_an_entry_of_an_old_term_is_safe_once_it_is_committed() {
    let story = figure_8().script(|run| {
        tell_a_to_c(run);

        run.part("(e) S1 commits an entry of its own term, so S5 is not elected");
        run.write("client-0").unwrap();
        run.crash("replica-0");
        run.restart("replica-4");
        for _ in 0..2 {
            run.fire("replica-4", "Election");
            run.wait(milliseconds(50));
        }
        assert_eq!(run.get::<raft::Server>("replica-4").leads(), None);
        assert_eq!(run.get::<raft::Server>("replica-2").log().term_at(1), Some(1));
    });
    story.diagram().part("(e)").nodes("replica").save(crate::slide("figure_8_e"));
}

#[test]
fn a_new_leader_needs_a_majority() {
    let story = scenario(Raft).script(|run| {
        let first = run.find("@leader");
        run.part("the majority elects another leader");
        run.partition(&first, "the rest");
        run.wait(seconds(1));
        let second = run.find("@leader");
        assert_ne!(first, second);

        run.part("the old leader returns, and follows");
        run.heal();
        run.wait(seconds(1));
        assert_eq!(run.find("@leader"), second);

        run.part("without a majority, nobody leads");
        run.apply("isolate replica");
        run.wait(seconds(1));
        assert!(run.each::<raft::Server>().all(|it| it.leads().is_none()));
        run.heal();
        run.find("@leader");
    });
    story.diagram().part("the majority").save(crate::slide("re_election"));
}

#[test]
fn a_lagging_server_wins_no_pre_vote() {
    let story = scenario(Raft).set("election_timeout_range", minutes(1)).script(|run| {
        run.elect("replica-0");
        run.wait(milliseconds(100));
        run.part("replica-2 misses an entry, and the leader crashes");
        run.drop_all("replica-0 sends AppendEntries to replica-2");
        run.write("client-0").unwrap();
        run.crash("replica-0");

        // Until then, replica-1 would ignore it for another reason: it still believes in its leader.
        run.until("replica-1 fires Election");
        run.fire("replica-2", "Election");
        run.until("replica-2 receives PreVote from replica-1");
        assert_eq!(run.get::<raft::Server>("replica-2").term(), 1);
    });
    story.diagram().part("replica-2 misses").save(crate::slide("pre_vote"));
}

#[test]
fn a_write_survives_a_failover() {
    let story = scenario(Raft).script(|run| {
        run.find("@leader");
        let value = run.retry(|run| run.write("client-0"));

        run.part("the leader crashes, and its successor has the write");
        run.crash("@leader");
        run.find("@leader");

        run.part("a read finds it");
        assert_eq!(run.retry(|run| run.read("client-1")), Some(value));
    });
    story.diagram().part("the leader crashes").save(crate::slide("failover"));
}

#[test]
fn a_write_in_the_minority_completes_after_the_heal() {
    let story = scenario(MultiPaxos).set("replicas", 5).set("client.attempts", 100).script(|run| {
        run.wait(seconds(1));
        run.partition("replica-0 replica-1 client-0", "the rest");
        let value = run.start_write("client-0");
        run.wait(seconds(2));
        assert_eq!(run.read("client-2"), Ok(None));

        run.part("the partition heals");
        run.heal();
        run.until("client-0 receives Done");

        run.part("a read finds the write");
        assert_eq!(run.read("client-1"), Ok(Some(value)));
    });
    story
        .diagram()
        .part("the partition heals")
        .nodes("client-0 replica-0 replica-1 replica-3")
        .save(crate::slide("minority"));
}

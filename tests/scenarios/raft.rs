//! Figure 8 of Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm". S1 to S5 are replica-0 to replica-4.

use netsplit_models::prelude::*;

/// Lets a server stand for election until it wins.
fn elect(run: &mut Script, server: &str) {
    for _ in 0..3 {
        run.fire(server, "Election");
        run.wait(milliseconds(50));
        if run.get::<raft::Server>(server).leads().is_some() {
            return;
        }
    }
    panic!("{server} is not elected");
}

/// The model's leaders append an empty entry at once, so an old entry reaches a majority only together with a new one.
#[test]
fn figure_8_an_entry_of_an_old_term_is_safe_once_it_is_committed() {
    let five = scenario(Raft).set("replicas", 5).set("clients", 5).set("pre_vote", false);
    five.set("election_timeout", seconds(2)).set("client.operations", 1).script(|run| {
        // (a) S1 replicates an entry only to S2.
        elect(run, "replica-0");
        run.partition("replica-0", "replica-2 replica-3 replica-4");
        run.start_write("client-0");
        run.wait(milliseconds(50));
        let (term, index) = run.get::<raft::Server>("replica-1").log().last();
        run.crash("replica-0");
        run.heal();

        // (b) S5 is elected, and has another entry there, which it replicates to nobody.
        run.hold("replica-4 sends AppendEntries");
        elect(run, "replica-4");
        run.start_write("client-4");
        run.wait(milliseconds(50));
        run.crash("replica-4");

        // (c) S1 returns, and commits its old entry.
        run.restart("replica-0");
        elect(run, "replica-0");
        run.wait(milliseconds(100));
        assert!(run.get::<raft::Server>("replica-0").commit_index() >= index);
        run.crash("replica-0");

        // (e) and not (d): S5 can no longer be elected and overwrite it.
        run.drop("replica-4 sends AppendEntries");
        run.release("replica-4 sends AppendEntries");
        run.restart("replica-4");
        for _ in 0..3 {
            run.fire("replica-4", "Election");
            run.wait(milliseconds(100));
        }
        assert_eq!(run.get::<raft::Server>("replica-1").log().term_at(index), Some(term));
    });
}

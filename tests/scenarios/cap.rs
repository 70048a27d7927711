//! Stories of an available and a consistent store. Client N asks replica N first.

use netsplit_models::prelude::*;

#[test]
fn an_available_store_is_stale_and_then_converges() {
    scenario(Dynamo).script(|run| {
        run.partition("replica-0 client-0", "the rest");
        let value = run.write("client-0").unwrap();
        assert_eq!(run.read("client-1"), Ok(None));

        // Only reads repair.
        run.heal();
        run.start_read("client-1");
        run.wait(seconds(1));
        assert_eq!(run.read("client-1"), Ok(Some(value)));
    });
}

#[test]
fn a_consistent_store_answers_only_on_the_majority_side() {
    scenario(Abd).script(|run| {
        run.partition("replica-0 client-0", "the rest");
        let value = run.write("client-1").unwrap();
        assert_eq!(run.read("client-0"), Err(NoReply));

        run.heal();
        assert_eq!(run.read("client-0"), Ok(Some(value)));
    });
}

#[test]
fn the_last_writer_wins() {
    scenario(Dynamo).set("read_quorum", 3).script(|run| {
        run.partition("replica-0 client-0", "the rest");
        run.write("client-1").unwrap();
        let last = run.write("client-0").unwrap();

        run.heal();
        assert_eq!(run.read("client-2"), Ok(Some(last)));
    });
}

#[test]
fn overlapping_quorums_see_the_last_write() {
    scenario(Dynamo).set("read_quorum", 2).set("write_quorum", 2).script(|run| {
        run.hold("replica-2 receives Put");
        let value = run.write("client-0").unwrap();
        assert_eq!(run.read("client-2"), Ok(Some(value)));
    });
}

#[test]
fn a_read_writes_back_what_it_returns() {
    scenario(Abd).script(|run| {
        run.hold("replica-0 sends Put");
        let value = run.start_write("client-0");
        run.until("replica-0 sends Put");
        run.crash("replica-2");
        assert_eq!(run.read("client-1"), Ok(Some(value)));

        run.restart("replica-2");
        run.crash("replica-0");
        assert_eq!(run.read("client-2"), Ok(Some(value)));
    });
}

#[test]
fn an_available_store_is_not_linearizable() {
    scenario(Dynamo).expect_violation("the history is linearizable").script(|run| {
        run.hold("replica sends Put");
        run.write("client-0").unwrap();
        run.wait(milliseconds(1));
        run.read("client-1").unwrap();
    });
}

//! Stories of an available and a consistent store. Client N asks replica N first.

use netsplit_models::prelude::*;

#[test]
fn an_available_store_is_stale_and_then_converges() {
    let story = scenario(Dynamo).script(|run| {
        run.partition("replica-0 client-0", "the rest");
        let value = run.write("client-0").unwrap();
        assert_eq!(run.read("client-1"), Ok(None));

        // Only reads repair.
        run.heal();
        run.start_read("client-1");
        run.wait(seconds(1));
        assert_eq!(run.read("client-1"), Ok(Some(value)));
    });
    story.save_diagram(crate::slide("an_available_store_is_stale_and_then_converges"));
}

#[test]
fn a_consistent_store_answers_only_on_the_majority_side() {
    let story = scenario(Abd).script(|run| {
        run.partition("replica-0 client-0", "the rest");
        let value = run.write("client-1").unwrap();
        assert_eq!(run.read("client-0"), Err(NoReply));

        run.heal();
        assert_eq!(run.read("client-0"), Ok(Some(value)));
    });
    story.save_diagram(crate::slide("a_consistent_store_answers_only_on_the_majority_side"));
}

#[test]
fn the_last_writer_wins() {
    let story = scenario(Dynamo).set("read_quorum", 3).script(|run| {
        run.partition("replica-0 client-0", "the rest");
        run.write("client-1").unwrap();
        let last = run.write("client-0").unwrap();

        run.heal();
        assert_eq!(run.read("client-2"), Ok(Some(last)));
    });
    story.save_diagram(crate::slide("the_last_writer_wins"));
}

#[test]
fn overlapping_quorums_see_the_last_write() {
    let story = scenario(Dynamo).set("read_quorum", 2).set("write_quorum", 2).script(|run| {
        run.hold("replica-2 receives Put");
        let value = run.write("client-0").unwrap();
        assert_eq!(run.read("client-2"), Ok(Some(value)));
    });
    story.save_diagram(crate::slide("overlapping_quorums_see_the_last_write"));
}

#[test]
fn a_read_writes_back_what_it_returns() {
    let story = scenario(Abd).script(|run| {
        run.hold("replica-0 sends Put");
        let value = run.start_write("client-0");
        run.until("replica-0 sends Put");
        run.crash("replica-2");
        assert_eq!(run.read("client-1"), Ok(Some(value)));

        run.restart("replica-2");
        run.crash("replica-0");
        assert_eq!(run.read("client-2"), Ok(Some(value)));
    });
    story.save_diagram(crate::slide("a_read_writes_back_what_it_returns"));
}

#[test]
fn an_available_store_is_not_linearizable() {
    let story = scenario(Dynamo).expect_violation("the history is linearizable").script(|run| {
        run.hold("replica sends Put");
        run.write("client-0").unwrap();
        run.wait(milliseconds(1));
        run.read("client-1").unwrap();
    });
    story.save_diagram(crate::slide("an_available_store_is_not_linearizable"));
}

#[test]
fn one_read_sees_an_unfinished_write_and_the_next_does_not() {
    let store = scenario(Dynamo).set("read_quorum", 2).set("write_quorum", 2).set("read_repair", false);
    let story = store.expect_violation("the history is linearizable").script(|run| {
        run.hold("replica sends Put");
        let value = run.start_write("client-0");
        run.until("replica-0 sends Put");
        run.partition("replica-2", "replica-1");
        assert_eq!(run.read("client-1"), Ok(Some(value)));

        run.heal();
        run.partition("replica-2", "replica-0");
        assert_eq!(run.read("client-2"), Ok(None));
    });
    story.save_diagram(crate::slide("one_read_sees_an_unfinished_write_and_the_next_does_not"));
}

#[test]
fn a_read_repairs_a_stale_replica() {
    let story = scenario(Dynamo).set("read_quorum", 2).set("write_quorum", 2).script(|run| {
        run.crash("replica-2");
        let value = run.write("client-0").unwrap();
        run.crash("replica-0");
        run.restart("replica-2");
        assert_eq!(run.get::<Replica>("replica-2").value(), None);

        assert_eq!(run.read("client-1"), Ok(Some(value)));
        run.wait(milliseconds(50));
        assert_eq!(run.get::<Replica>("replica-2").value(), Some(value));
    });
    story.save_diagram(crate::slide("a_read_repairs_a_stale_replica"));
}

//! The content of the diagram of a script.

use crate::fails;
use netsplit::check::Played;
use netsplit::plot::Diagram;
use netsplit::service::{Async, Request};
use netsplit_models::prelude::*;

fn svg(name: &str, diagram: Diagram) -> String {
    let path = format!("{}/slides/{name}.svg", env!("CARGO_TARGET_TMPDIR"));
    diagram.save(&path);
    std::fs::read_to_string(path).unwrap()
}

fn draw(name: &str, story: Played) -> String {
    svg(name, story.diagram())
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
fn a_diagram_marks_only_what_a_hold_has_kept() {
    let story = |holds: bool| {
        scenario(Paxos).seeds(0..1).script(move |run| {
            if holds {
                run.hold("proposer sends Prepare");
            }
            run.propose("proposer-0");
            run.deliver("proposer sends Prepare");
        })
    };
    assert!(draw("held", story(true)).contains("held in the network"));
    assert!(!draw("delivered", story(false)).contains("held in the network"));
}

#[test]
fn a_diagram_leaves_out_what_only_repeats() {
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

#[test]
fn a_copy_that_a_script_makes_arrives() {
    let story = scenario(Queue).seeds(0..1).script(|run| {
        run.publish("producer-0");
        run.duplicate("producer sends Publish");
        run.wait(milliseconds(50));
    });
    let svg = draw("copy", story);
    assert!(svg.contains("a duplicate of Publish") && !svg.contains("in flight"), "{svg}");
}

#[test]
fn rounds_that_differ_only_in_their_numbers_are_folded() {
    let story = scenario(Paxos).seeds(0..1).script(|run| {
        run.crash("acceptor-0 acceptor-1");
        run.propose("proposer-0");
        run.wait(seconds(10));
    });
    let svg = draw("rounds", story);
    assert!(svg.contains("Prepare(3)") && !svg.contains("Prepare(9)"), "{svg}");
}

#[test]
fn a_diagram_has_no_start_up_and_no_idle_nodes_but_logs() {
    for (model, message) in [("raft", "AppendEntries(term "), ("multi-paxos", "Accept(ballot ")] {
        let story = scenario(model).seeds(0..1).script(|run| {
            run.wait(seconds(1));
            run.write("client-0").unwrap();
        });
        let svg = draw(model, story);
        assert!(svg.contains(message) && svg.contains(" x = 1 ("), "{svg}");
        assert!(!svg.contains("campaigns") && !svg.contains("client-1"), "{svg}");
    }
}

#[test]
fn a_story_chooses_its_part_and_its_nodes() {
    let story = scenario(Abd).seeds(0..1).script(|run| {
        run.part("first, a write");
        run.write("client-0").unwrap();
        run.part("then a read");
        run.read("client-1").unwrap();
    });
    let has = |diagram, words: [&str; 3]| {
        let svg = svg("chosen", diagram);
        words.map(|word| svg.contains(word))
    };
    let words = ["first, a write", "Request(read x)", "replica-2"];
    assert_eq!(has(story.diagram(), words), [true, true, true]);
    assert_eq!(has(story.diagram().part("first"), words), [true, false, true]);
    assert_eq!(has(story.diagram().part("then").nodes("client replica-1"), words), [false, true, false]);

    fails(&["the parts are `first, a write`, `then a read`"], || svg("none", story.diagram().part("last")));
    fails(&["no node or role is named `server`"], || svg("none", story.diagram().nodes("server")));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn no_story_is_too_large() {
    let story = scenario(Abd).set("replicas", 15).seeds(0..1).script(|run| {
        for _ in 0..10 {
            run.write("client-0").unwrap();
        }
    });
    assert!(draw("large", story).contains("replica-14"));
}

#[derive(Clone, Debug, Hash)]
struct Store {
    token: u64,
}
impl Request for Store {
    type Response = u64;
}

#[test]
fn a_call_has_one_label_and_so_has_its_reply() {
    let service = protocol("service", |sim, _| {
        let server =
            sim.add("server", Async::new(async |node| node.server(async |it: Store| it.token + 1).await));
        sim.add(
            "worker",
            Async::new(async move |node| {
                loop {
                    node.sleep(milliseconds(100)).await;
                    _ = node.call(server, Store { token: 7 }).await;
                }
            }),
        );
    });
    let svg = draw("calls", scenario(service).seeds(0..1).script(|run| run.wait(seconds(1))));
    let counts =
        ["Store", "Store(7)", "Reply 8", "(call", "invoke", "timer"].map(|it| svg.matches(it).count());
    assert_eq!(counts, [1, 1, 1, 0, 0, 0], "{svg}");
}

//! A failure that was saved is run first, and passes when the bug is gone.

use netsplit::check::Promise;
use netsplit::checker::history::History;
use netsplit::checker::{Progress, Spent, Verdict};
use netsplit::client::{Client, ClientOptions, Protocol, Reply, RequestId};
use netsplit::prelude::*;
use netsplit_tests::root;
use std::fs;

#[derive(Clone, Debug, Hash)]
enum Message {
    Ask(RequestId),
    Count(RequestId, u64),
}

/// Counts requests.
#[derive(Clone, Debug, Default, Hash)]
struct Server {
    count: u64,
}

impl Process for Server {
    type Message = Message;
    type Timer = ();
    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        if let Message::Ask(id) = message {
            self.count += 1;
            ctx.send(from, Message::Count(id, self.count));
        }
    }
}

#[derive(Clone, Debug, Hash)]
struct Requests;

impl Protocol for Requests {
    type Message = Message;
    type Operation = ();
    type Response = u64;
    fn request(&self, id: RequestId, (): &()) -> Message {
        Message::Ask(id)
    }
    fn reply(message: &Message) -> Option<(RequestId, Reply<u64>)> {
        let Message::Count(id, count) = message else { return None };
        Some((*id, Reply::Done(*count)))
    }
}

type User = Client<Requests>;

/// The case leaves out a client. It restarts when everything heals, and never finishes its operations.
#[test]
fn a_saved_failure_passes_when_the_bug_is_gone_though_it_leaves_out_a_client() {
    let folder = root().join("tests/regressions");
    let file = folder.join("a_client_is_left_out.case");
    fs::create_dir_all(&folder).expect("a folder beside this test");
    let name = std::thread::current().name().expect("a test has a name").to_string();
    let engine = netsplit::ENGINE;
    let case = format!(
        "test {name}\nengine {engine}\nproperty the count is small\nseed 0\ndelay of all 10ms\nwithout n2\n"
    );
    fs::write(&file, case).expect("it can be written");
    let check = |limit: u64| {
        netsplit::check(|seed| {
            let mut sim = Simulation::new(seed);
            let server = sim.add("server", Server::default());
            let options = ClientOptions { operations: 5, ..ClientOptions::default() };
            sim.add_clients("user", 2, |_, _| User::new(Requests, server, options.clone()));
            sim
        })
        .seeds(0..3)
        .always("the count is small", move |world| world.each::<Server>().all(|server| server.count <= limit))
        .eventually_after_heal("all are served", |world| world.each::<User>().all(User::is_done))
    };
    let still_broken = std::panic::catch_unwind(|| check(2).run()).expect_err("the count is above two");
    let report = still_broken.downcast_ref::<String>().expect("a message");
    let passes = std::panic::catch_unwind(|| check(10).run());
    let undecided = std::panic::catch_unwind(|| {
        let unknown = || Verdict::Unknown(Progress { explained: 0, responses: 1, spent: Spent::Steps });
        check(10).promises([Promise::of("p", move |_: &History<(), u64>, _| unknown())]).run()
    });
    fs::remove_file(&file).expect("it was written");
    // Other tests may have left files there.
    let _ = fs::remove_dir(&folder);
    assert!(report.contains("a_client_is_left_out.case fails again"), "{report}");
    assert!(passes.is_ok(), "the bug is gone");

    let undecided = undecided.expect_err("the checker gives up").downcast::<String>().expect("a message");
    assert!(undecided.contains("left_out.case is undecided: `p` has no verdict"), "{undecided}");
}

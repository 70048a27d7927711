//! A killed process: what survives, and what its operating system says for it.

use netsplit::nemesis::kills;
use netsplit::prelude::*;

#[derive(Clone, Copy, Debug, Hash, PartialEq)]
enum Message {
    Store(u32),
    Closed,
    Refused,
}

/// Stores numbers without a sync, for whoever has sent the first one.
#[derive(Clone, Debug, Default, Hash)]
struct Server {
    client: Option<NodeId>,
    restored: Vec<u32>,
}

impl Process for Server {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        self.client = Some(from);
        if let Message::Store(number) = message {
            ctx.append(&number);
            ctx.set_timer((), seconds(1));
        }
    }

    fn on_timer(&mut self, (): (), _: &mut Context<Self>) {
        panic!("the process is gone, and its timer with it");
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.restored = ctx.log().flatten().collect();
    }

    fn on_kill(&mut self, ctx: &mut Context<Self>) {
        ctx.append(&99);
        ctx.set_timer((), seconds(1));
        if let Some(client) = self.client {
            ctx.send(client, Message::Closed);
        }
    }

    fn refuse(message: &Message) -> Option<Message> {
        matches!(message, Message::Store(_)).then_some(Message::Refused)
    }
}

#[test]
fn a_killed_process_loses_no_write_and_its_operating_system_answers() {
    for seed in 0..20 {
        let mut sim: Simulation<Message> = Simulation::new(seed);
        let server = sim.add("server", Server::default());
        let client = sim.add_mailbox("client");
        for number in 1..=3 {
            sim.send(client, server, Message::Store(number));
            sim.run_for(milliseconds(100));
        }
        sim.kill(server);
        assert!(!sim.world().is_up(server));
        sim.run_for(milliseconds(100));
        sim.send(client, server, Message::Store(4));
        sim.run_for(seconds(2));
        assert_eq!(sim.received(client), [Message::Closed, Message::Refused]);

        sim.restart(server);
        sim.run_for(milliseconds(100));
        assert_eq!(sim[server].restored, [1, 2, 3]);
        sim.crash(server);
        sim.send(client, server, Message::Store(5));
        sim.run_for(milliseconds(100));
        assert_eq!(sim.received(client).len(), 2, "a machine that is gone answers nothing");
    }
}

#[test]
#[should_panic(expected = "server is killed")]
fn a_nemesis_kills_processes() {
    let server = |seed| {
        let mut sim: Simulation<Message> = Simulation::new(seed);
        sim.add("server", Server::default());
        sim
    };
    netsplit::check(server)
        .seeds(0..5)
        .faults(kills().until(seconds(10)))
        .shrink_runs(0)
        .always("the server is up", |world| world.each::<Server>().count() == 1)
        .run();
}

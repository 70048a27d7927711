//! BookKeeper issue 2614: recovery fences with its first request only, so a bookie that misses it can still accept an entry after
//! it has said that it has none. Three bookies, and two acknowledgements confirm an entry.

use netsplit::{nemesis, prelude::*};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Hash)]
enum Message {
    Add(u64),
    Added(u64),
    Fence,
    Fenced,
    Read { entry: u64, fence: bool },
    Has(u64),
    HasNot(u64),
}
use Message::{Add, Added, Fence, Fenced, Has, HasNot, Read};

#[derive(Clone, Debug, Default, Hash)]
struct Bookie {
    entries: BTreeSet<u64>,
    fenced: bool,
}

impl Process for Bookie {
    type Message = Message;
    type Timer = ();
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        (self.entries, self.fenced) = ctx.read("ledger").unwrap().unwrap_or_default();
    }
    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let reply = match message {
            Add(entry) if !self.fenced => {
                self.entries.insert(entry);
                Added(entry)
            }
            Fence => {
                self.fenced = true;
                Fenced
            }
            Read { entry, fence } => {
                self.fenced |= fence;
                if self.entries.contains(&entry) { Has(entry) } else { HasNot(entry) }
            }
            _ => return,
        };
        ctx.write("ledger", &(&self.entries, self.fenced));
        ctx.sync();
        ctx.send(from, reply);
    }
}

/// Adds one entry after the other, and repeats it until two bookies have it.
#[derive(Clone, Debug, Hash)]
struct Writer {
    bookies: Vec<NodeId>,
    confirmed: u64,
    acks: BTreeSet<NodeId>,
}

impl Process for Writer {
    type Message = Message;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.broadcast(&self.bookies, Add(self.confirmed + 1));
        ctx.set_timer((), milliseconds(200));
    }
    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        self.on_start(ctx);
    }
    fn on_message(&mut self, from: NodeId, message: Message, _: &mut Context<Self>) {
        if matches!(message, Added(entry) if entry == self.confirmed + 1)
            && self.acks.insert(from)
            && self.acks.len() == 2
        {
            self.confirmed += 1;
            self.acks.clear();
        }
    }
}

#[derive(Clone, Debug, Hash, PartialEq)]
enum Phase {
    Waiting,
    Fencing,
    Reading(u64),
    Closed(u64),
}

/// Suspects the writer at some time, and closes the ledger before the first entry that two bookies lack.
#[derive(Clone, Debug, Hash)]
struct Recovery {
    bookies: Vec<NodeId>,
    reads_fence: bool,
    phase: Phase,
    answers: BTreeSet<NodeId>,
}

impl Recovery {
    fn enter(&mut self, phase: Phase, ctx: &mut Context<Self>) {
        self.phase = phase;
        self.answers.clear();
        self.on_timer((), ctx);
    }
}

impl Process for Recovery {
    type Message = Message;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        let after = ctx.span_between(milliseconds(1), seconds(5));
        ctx.set_timer((), after);
    }
    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        match self.phase {
            Phase::Waiting => return self.enter(Phase::Fencing, ctx),
            Phase::Fencing => ctx.broadcast(&self.bookies, Fence),
            Phase::Reading(entry) => ctx.broadcast(&self.bookies, Read { entry, fence: self.reads_fence }),
            Phase::Closed(_) => return,
        }
        ctx.set_timer((), milliseconds(200));
    }
    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let next = match (message, &self.phase) {
            (Has(entry), Phase::Reading(asked)) if entry == *asked => {
                return self.enter(Phase::Reading(entry + 1), ctx);
            }
            (HasNot(entry), Phase::Reading(asked)) if entry == *asked => Phase::Closed(entry - 1),
            (Fenced, Phase::Fencing) => Phase::Reading(1),
            _ => return,
        };
        if self.answers.insert(from) && self.answers.len() == 2 {
            self.enter(next, ctx);
        }
    }
}

fn cluster(reads_fence: bool) -> impl Fn(u64) -> Simulation<Message> + Sync {
    move |seed| {
        let mut sim = Simulation::new(seed);
        let bookies = sim.add_group("bookie", 3, |_, _| Bookie::default());
        let bookies: Vec<NodeId> = bookies.into_iter().map(NodeId::from).collect();
        sim.add_client_running(
            "writer",
            Writer { bookies: bookies.clone(), confirmed: 0, acks: BTreeSet::new() },
        );
        sim.add_client_running(
            "recovery",
            Recovery { bookies, reads_fence, phase: Phase::Waiting, answers: BTreeSet::new() },
        );
        sim
    }
}

fn nothing_is_lost(world: &World) -> Result<(), String> {
    for (writer, recovery) in world.each::<Writer>().zip(world.each::<Recovery>()) {
        if let Phase::Closed(last) = recovery.phase
            && last < writer.confirmed
        {
            return Err(format!(
                "entry {} is confirmed, but the ledger is closed at {last}",
                writer.confirmed
            ));
        }
    }
    Ok(())
}

fn sweep(reads_fence: bool) -> netsplit::check::Sweep<'static> {
    netsplit::check(cluster(reads_fence))
        .faults(nemesis::all())
        .always("no confirmed entry is lost", nothing_is_lost)
}

#[test]
fn bug() {
    sweep(false).run();
}

#[test]
fn fixed() {
    sweep(true).run();
}

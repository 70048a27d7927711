//! Faults at events, and restarts with an empty disk.

use netsplit::fault::{Change, Fault};
use netsplit::prelude::*;

#[derive(Clone, Debug, Hash)]
struct Vote(u64);

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
struct Due;

/// Votes at the second of its id.
#[derive(Clone, Debug, Hash)]
struct Voter;

impl Process for Voter {
    type Message = Vote;
    type Timer = Due;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(Due, seconds(ctx.id().index() as u64));
    }

    fn on_timer(&mut self, _: Due, ctx: &mut Context<Self>) {
        ctx.send(counter(), Vote(ctx.id().index() as u64));
    }

    fn on_message(&mut self, _: NodeId, _: Vote, _: &mut Context<Self>) {}
}

#[derive(Clone, Debug, Hash)]
struct Counter;

impl Process for Counter {
    type Message = Vote;
    type Timer = ();

    fn on_message(&mut self, _: NodeId, Vote(number): Vote, ctx: &mut Context<Self>) {
        ctx.append(&number);
        ctx.sync();
    }
}

fn counter() -> NodeId {
    NodeId::new(0)
}

fn election(seed: u64, set_up: impl FnOnce(&mut Simulation<Vote>)) -> Simulation<Vote> {
    let mut sim = Simulation::new(seed);
    sim.add("counter", Counter);
    sim.add_group("voter", 5, |_, _| Voter);
    set_up(&mut sim);
    sim
}

fn votes(world: &World) -> Vec<u64> {
    world.storage(counter()).log().flatten().collect()
}

fn counted(set_up: impl FnOnce(&mut Simulation<Vote>)) -> Vec<u64> {
    let mut sim = election(1, set_up);
    sim.detach_all();
    sim.run();
    votes(sim.world())
}

fn panic_of(work: impl FnOnce() + std::panic::UnwindSafe) -> String {
    *std::panic::catch_unwind(work).unwrap_err().downcast().unwrap()
}

#[test]
fn a_fault_follows_its_event() {
    for (event, expected) in [
        ("counter receives Vote #3", &[1, 2, 3, 5][..]),
        ("`counter` receives `Vote` #1 from `voter-1`", &[1, 2, 4, 5]),
        ("counter receives, 2.2s later", &[1, 2, 3, 5]),
        ("voter sends Vote#3 to counter", &[1, 2, 5]),
        ("voter-0 fires Due", &[3, 4, 5]),
        ("counter writes log #2", &[1, 2, 4, 5]),
    ] {
        let kill = Fault::Kill(counter());
        assert_eq!(
            counted(|sim| sim.schedule_at_event(event, Some(milliseconds(1_500)), kill)),
            expected,
            "{event}"
        );
    }
}

#[test]
fn an_edit_changes_the_message_of_its_event() {
    let edited = |change| counted(|sim| sim.edit_at_event("voter sends Vote #2", change));
    assert_eq!(edited(Change::Drop), [1, 3, 4, 5]);
    assert_eq!(edited(Change::Delay(milliseconds(1_500))), [1, 3, 2, 4, 5]);
    assert_eq!(edited(Change::Duplicate(seconds(9))), [1, 2, 3, 4, 5, 2]);
}

#[test]
fn a_malformed_event_is_explained() {
    for (event, problem) in [
        ("counter gets Vote", "the verbs are sends, receives"),
        ("voter sends the second Vote", "expected an event such as"),
        ("voter sends Vote #0", "from #1 on"),
        ("voters sends Vote", "the roles are `counter`, `voter`"),
        ("`voter sends", "closing backtick"),
        ("voter sends, 1ms earlier", "cannot come earlier"),
        ("counter receives Vote", "expected `sends`"),
    ] {
        let message = panic_of(|| drop(counted(|sim| sim.edit_at_event(event, Change::Drop))));
        assert!(message.contains(problem), "{message}");
    }
}

#[test]
fn a_sweep_names_the_event_of_a_failure_and_one_that_never_occurs() {
    let report = |event| {
        panic_of(|| {
            netsplit::check(|seed| election(seed, |sim| sim.edit_at_event(event, Change::Drop)))
                .eventually_after_heal("all votes count", |world| votes(world).len() == 5)
                .run();
        })
    };
    assert!(report("voter sends Vote #5").contains("when voter sends Vote #5, the message is dropped"));
    assert!(report("voter sends Vote #6").contains("the event \"voter sends Vote #6\" never matches"));
}

#[test]
fn a_wipe_erases_synced_data_and_restarts_only_a_node_that_was_up() {
    let wipe = |sim: &mut Simulation<Vote>| sim.schedule(milliseconds(2_500), Fault::Wipe(counter()));
    assert_eq!(counted(wipe), [3, 4, 5]);

    let while_down = counted(|sim| {
        sim.schedule(milliseconds(1_500), Fault::Crash(counter()));
        wipe(sim);
        sim.schedule(milliseconds(3_500), Fault::Restart(counter()));
    });
    assert_eq!(while_down, [4, 5]);
}

#[test]
fn a_case_does_not_repeat_the_fault_of_an_event() {
    let jump =
        Fault::JumpClock { node: counter(), by: netsplit::simulation::clock::Offset::ahead(seconds(100)) };
    let set_up = || election(1, |sim| sim.schedule_at_event("voter sends", Some(seconds(5)), jump.clone()));
    let (mut first, mut again) = (set_up(), set_up());
    first.run_for(seconds(2));

    netsplit::check::shrink::Case::new(1, &first.resolved(), &[]).apply(&mut again).unwrap();
    again.run_for(seconds(2));
    assert_eq!(again.clock(counter()), first.clock(counter()));
}

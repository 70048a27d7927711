//! A test for each rule of `docs/how-a-run-works.md`. A rule is an item of a list there, and the doc comment of its test here.

use super::{assert_current, read};
use netsplit::distribution::constant;
use netsplit::fault::{DiskFault, Fault, LinkFault};
use netsplit::prelude::*;
use netsplit::simulation::Handle;
use netsplit::simulation::clock::Offset;
use netsplit::simulation::time::Time;
use std::collections::BTreeSet;
use std::path::Path;

fn on_one_line(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[test]
fn each_rule_is_quoted_by_a_test() {
    let page = read("docs/how-a-run-works.md");
    let items = page.split("\n\n").flat_map(|paragraph| paragraph.strip_prefix("- "));
    let rules = BTreeSet::from_iter(items.flat_map(|list| list.split("\n- ")).map(on_one_line));

    let source = read("tests/manual/how_a_run_works.rs");
    let comments = source.split("\n\n").filter_map(|item| item.split_once("\n#[test]\n"));
    let quotes = BTreeSet::from_iter(comments.map(|(comment, _)| on_one_line(&comment.replace("///", ""))));

    let untested = Vec::from_iter(rules.difference(&quotes));
    assert!(untested.is_empty(), "no test quotes these rules: {untested:#?}");
    let misquoted = Vec::from_iter(quotes.difference(&rules));
    assert!(misquoted.is_empty(), "the page lacks these rules: {misquoted:#?}");
}

/// Runs a function at its start, and keeps each message and timer with the true time at which it is handled.
#[derive(Clone, Debug, Hash)]
struct Probe {
    start: Start,
    events: Vec<(&'static str, Time)>,
    /// The random number that it draws at its start.
    drawn: u32,
    /// The wall clock at the latest event.
    clock: Time,
    /// The log at the restart, with `None` for a torn entry.
    recovered: Option<Vec<Option<u8>>>,
}

type Start = fn(&mut Context<Probe>);

const IDLE: Start = |_| {};

impl Probe {
    fn new(start: Start) -> Probe {
        Probe { start, events: Vec::new(), drawn: 0, clock: Time::ZERO, recovered: None }
    }
}

impl Process for Probe {
    type Message = &'static str;
    type Timer = &'static str;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        (self.start)(ctx);
        self.drawn = ctx.choose(u32::MAX);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.recovered = Some(ctx.log().map(Result::ok).collect());
    }

    fn on_message(&mut self, _: NodeId, message: &'static str, ctx: &mut Context<Self>) {
        self.on_timer(message, ctx);
        if message == "store" {
            store(ctx);
        }
    }

    fn on_timer(&mut self, timer: &'static str, ctx: &mut Context<Self>) {
        self.events.push((timer, ctx.true_time()));
        self.clock = ctx.now();
    }
}

type Sim = Simulation<&'static str>;

/// Returns the nodes `a` and `b` on the default network. `a` runs `start`.
fn random_pair(seed: u64, start: Start) -> (Sim, Handle<Probe>, Handle<Probe>) {
    let mut sim = Simulation::new(seed);
    let a = sim.add("a", Probe::new(start));
    let b = sim.add("b", Probe::new(IDLE));
    (sim, a, b)
}

/// Like `random_pair`, but each message takes 10 ms.
fn pair(start: Start) -> (Sim, Handle<Probe>, Handle<Probe>) {
    let (mut sim, a, b) = random_pair(1, start);
    sim.set_delay(constant(milliseconds(10)));
    (sim, a, b)
}

fn send_to_b(ctx: &mut Context<Probe>, message: &'static str) {
    let b = ctx.find("b").expect("the other node");
    ctx.send(b, message);
}

/// Appends an entry, syncs it, and tells `b`.
fn store(ctx: &mut Context<Probe>) {
    ctx.append(&0u8);
    ctx.sync();
    send_to_b(ctx, "synced");
}

/// Runs to the end, and returns what `node` has handled since its start or restart.
fn handled(sim: &mut Sim, node: Handle<Probe>) -> Vec<String> {
    sim.run();
    sim[node].events.iter().map(|(event, time)| format!("{event} at {:?}", time.since(Time::ZERO))).collect()
}

// ---- Time and ties ----

/// Time is a whole number of nanoseconds, and jumps from one event to the next. A handler takes no time.
#[test]
fn time_jumps() {
    let (mut sim, a, _) = pair(|ctx| {
        ctx.set_timer("soon", nanoseconds(1));
        ctx.set_timer("late", minutes(60));
    });

    let mut times = Vec::new();
    while sim.step() {
        times.push(sim.now().as_nanoseconds());
    }
    assert_eq!(times, [0, 0, 1, 3_600_000_000_000]);
    assert_eq!(handled(&mut sim, a), ["soon at 1ns", "late at 3600s"]);
}

/// Events at the same time happen in the order in which they were scheduled.
#[test]
fn ties_are_first_in_first_out() {
    let (mut sim, a, _) = pair(|ctx| {
        ctx.set_timer("z", milliseconds(10));
        ctx.send(ctx.id(), "message");
        ctx.set_timer("y", milliseconds(10));
    });
    assert_eq!(handled(&mut sim, a), ["z at 10ms", "message at 10ms", "y at 10ms"]);
}

/// A scheduled fault happens before the other events of its instant.
#[test]
fn faults_come_first() {
    let (mut sim, a, b) = pair(IDLE);
    sim.send(a, b, "message");
    sim.schedule(milliseconds(10), Fault::Pause(b.id()));
    sim.schedule(milliseconds(30), Fault::Resume(b.id()));
    assert_eq!(handled(&mut sim, b), ["message at 30ms"]);
}

/// A timer is known by its value, so setting an equal timer replaces the first.
#[test]
fn an_equal_timer_replaces_the_first() {
    let (mut sim, a, _) = pair(|ctx| {
        ctx.set_timer("equal", milliseconds(1));
        ctx.set_timer("other", milliseconds(2));
        ctx.set_timer("equal", milliseconds(3));
    });
    assert_eq!(handled(&mut sim, a), ["other at 2ms", "equal at 3ms"]);
}

/// A node with a processing time is busy for that long before it handles each message. Later messages queue up.
#[test]
fn messages_queue_for_processing() {
    let (mut sim, a, b) = pair(IDLE);
    sim.set_processing_time(b, constant(milliseconds(3)));
    sim.send(a, b, "first");
    sim.send(a, b, "second");
    assert_eq!(handled(&mut sim, b), ["first at 13ms", "second at 16ms"]);
}

// ---- Clocks ----

/// `ctx.now()` reads the node's wall clock. A jump moves this clock, but no timer.
#[test]
fn a_jump_moves_no_timer() {
    let (mut sim, a, _) = pair(|ctx| ctx.set_timer("timer", seconds(2)));
    sim.run_for(seconds(1));
    sim.jump_clock(a, Offset::ahead(seconds(5)));

    assert_eq!(handled(&mut sim, a), ["timer at 2s"]);
    assert_eq!(sim[a].clock, Time::ZERO + seconds(7));
}

/// A drift changes the rate of the node's wall clock and of its timers. Messages, syncs and processing take true time.
#[test]
fn a_drift_changes_timers_only() {
    let (mut sim, a, b) = pair(|ctx| {
        ctx.set_timer("timer", seconds(2));
        store(ctx);
    });
    sim.set_processing_time(b, constant(milliseconds(4)));
    sim.drift_clock([a, b], 1_000_000);

    assert_eq!(handled(&mut sim, a), ["timer at 1s"]);
    assert_eq!(sim[a].clock, Time::ZERO + seconds(2));
    assert_eq!(handled(&mut sim, b), ["synced at 15ms"]);
}

/// A clock stays wrong through a crash.
#[test]
fn a_crash_does_not_set_the_clock() {
    let (mut sim, a, _) = pair(IDLE);
    sim.jump_clock(a, Offset::ahead(seconds(5)));
    sim.drift_clock(a, 1_000_000);
    sim.crash(a);
    sim.restart(a);

    sim.run_for(seconds(1));
    assert_eq!(sim.clock(a), Time::ZERO + seconds(7));
}

// ---- Randomness ----

/// Sends 20 messages from `a` to `b` on a lossy network of so many nodes, and returns their arrivals. If `has_other`, `a` first sends
/// a message to a third node.
fn arrivals(seed: u64, nodes: usize, has_other: bool) -> Vec<String> {
    let (mut sim, a, b) = random_pair(seed, IDLE);
    let others = sim.add_group("other", nodes - 2, |_, _| Probe::new(IDLE));
    sim.set_loss(0.3);

    if has_other {
        sim.send(a, others[0], "other");
    }
    for _ in 0..20 {
        sim.send(a, b, "message");
    }
    handled(&mut sim, b)
}

/// The same scenario with the same seed gives the same run.
#[test]
fn a_seed_is_a_run() {
    assert_eq!(arrivals(1, 3, false), arrivals(1, 3, false));
    assert_ne!(arrivals(1, 3, false), arrivals(2, 3, false));
}

/// The random delay and loss of a message depend on the seed, on its link, and on its number on that link. Messages on other links do
/// not change them.
#[test]
fn links_are_independent() {
    assert_eq!(arrivals(1, 3, true), arrivals(1, 3, false));

    let second_arrival = |first: &'static str| {
        let (mut sim, a, b) = random_pair(1, IDLE);
        sim.send(a, b, first);
        sim.send(a, b, "second");
        handled(&mut sim, b).into_iter().find(|event| event.starts_with("second")).expect("no loss")
    };
    assert_eq!(second_arrival("one text"), second_arrival("another text"));
}

/// With more than 64 nodes, messages are numbered for each sender instead of each link.
#[test]
fn large_systems_number_by_sender() {
    assert_eq!(arrivals(1, 64, true), arrivals(1, 64, false));
    assert_ne!(arrivals(1, 65, true), arrivals(1, 65, false));
}

/// Each node has its own random numbers, which the draws of other nodes do not change.
#[test]
fn nodes_draw_independently() {
    let draws = |start| {
        let (mut sim, a, b) = random_pair(1, start);
        sim.run();
        (sim[a].drawn, sim[b].drawn)
    };
    let (a, b) = draws(IDLE);
    let (a_after_a_draw, b_after_a_draw) = draws(|ctx| _ = ctx.choose(10));

    assert_ne!(a, b);
    assert_ne!(a, a_after_a_draw);
    assert_eq!(b, b_after_a_draw);
}

// ---- Delay and loss ----

/// By default, a message takes between 1 and 10 ms, and arrives exactly once.
#[test]
fn the_default_network_is_reliable() {
    let (mut sim, a, b) = random_pair(1, IDLE);
    for _ in 0..1_000 {
        sim.send(a, b, "message");
    }
    sim.run();

    let events = &sim[b].events;
    assert_eq!(events.len(), 1_000);
    assert!((1_000..1_100).contains(&events[0].1.since(Time::ZERO).as_micros()));
    assert!((9_900..=10_000).contains(&events[999].1.since(Time::ZERO).as_micros()));
}

/// Each message has its own delay, so it can overtake an earlier one. On ordered links (`ordered`, or `keep_order` in Rust), it waits
/// for the earlier ones.
#[test]
fn messages_overtake_unless_links_are_ordered() {
    let sent = ["1", "2", "3", "4", "5", "6", "7", "8"];
    for is_ordered in [false, true] {
        let (mut sim, a, b) = random_pair(1, IDLE);
        if is_ordered {
            sim.keep_order();
        }
        for message in sent {
            sim.send(a, b, message);
        }
        sim.run();

        let received = Vec::from_iter(sim[b].events.iter().map(|(message, _)| *message));
        assert_eq!(received.len(), sent.len());
        assert_eq!(received == sent, is_ordered);
    }
}

/// Delay and loss are decided when a message is sent. If its link becomes slow or lossy afterwards, the message is not affected.
#[test]
fn sending_decides_delay_and_loss() {
    let (mut sim, a, b) = pair(IDLE);
    sim.send(a, b, "before");
    sim.slow_links(a, b, seconds(1));
    sim.send(a, b, "slowed");
    sim.degrade_links(a, b, LinkFault::loss(1.0));
    sim.send(a, b, "lost");
    assert_eq!(handled(&mut sim, b), ["before at 10ms", "slowed at 1.01s"]);
}

/// Each message is lost independently, with the probability of its link. Neither the sender nor the receiver is told.
#[test]
fn losses_are_independent_and_silent() {
    let (mut sim, a, b) = pair(IDLE);
    sim.set_loss(0.3);
    for _ in 0..2_000 {
        sim.send(a, b, "message");
        sim.run_for(milliseconds(1));
    }
    assert!(handled(&mut sim, a).is_empty());

    // 70 % arrive, and 49 % arrive just after another. The margins are three standard deviations.
    let events = &sim[b].events;
    let successive = events.windows(2).filter(|two| two[1].1 - two[0].1 == milliseconds(1)).count();
    assert!(events.len().abs_diff(1_400) < 62, "{}", events.len());
    assert!(successive.abs_diff(980) < 91, "{successive}");
}

/// The copy of a duplicated message has a delay of its own.
#[test]
fn a_copy_has_its_own_delay() {
    let (mut sim, a, b) = random_pair(1, IDLE);
    sim.set_duplication(1.0);
    sim.send(a, b, "message");

    let events = handled(&mut sim, b);
    assert_eq!(events.len(), 2);
    assert_ne!(events[0], events[1]);
}

// ---- A message in flight at a partition ----

/// A message that is sent during a partition is lost, even if the partition ends before the message would arrive.
#[test]
fn a_partition_drops_at_sending() {
    let (mut sim, a, b) = pair(IDLE);
    sim.partition(a, b);
    sim.send(a, b, "during");
    sim.heal();
    sim.send(a, b, "after");
    assert_eq!(handled(&mut sim, b), ["after at 10ms"]);
}

/// A message that arrives during a partition is lost, even if it was sent before.
#[test]
fn a_partition_drops_at_arrival() {
    let (mut sim, a, b) = pair(IDLE);
    sim.send(a, b, "early");
    sim.run_for(milliseconds(2));
    sim.send(a, b, "late");
    sim.run_for(milliseconds(9));
    sim.partition(a, b);
    sim.schedule(milliseconds(2), Fault::Heal);
    assert_eq!(handled(&mut sim, b), ["early at 10ms"]);
}

/// A partition that begins and ends while a message is in flight does not affect it.
#[test]
fn a_message_outlasts_a_short_partition() {
    let (mut sim, a, b) = pair(IDLE);
    sim.send(a, b, "message");
    sim.run_for(milliseconds(1));
    sim.partition(a, b);
    sim.schedule(milliseconds(8), Fault::Heal);
    assert_eq!(handled(&mut sim, b), ["message at 10ms"]);
}

/// A message that has arrived, and waits for a busy or paused node, is safe from partitions.
#[test]
fn a_waiting_message_is_safe() {
    let (mut sim, a, b) = pair(IDLE);
    sim.set_processing_time(b, constant(milliseconds(5)));
    sim.send(a, b, "processed");
    sim.send(a, b, "queued");
    sim.send(b, a, "paused");
    sim.pause(a);
    sim.run_for(milliseconds(11));
    sim.partition(a, b);
    sim.resume(a);

    assert_eq!(handled(&mut sim, a), ["paused at 11ms"]);
    assert_eq!(handled(&mut sim, b), ["processed at 15ms", "queued at 20ms"]);
}

// ---- Crashes ----

/// A crash removes the node's process, its timers, and the messages that wait for it.
#[test]
fn a_crash_removes_timers_and_waiting_messages() {
    let (mut sim, a, b) = pair(|ctx| ctx.set_timer("timer", seconds(1)));
    sim.set_processing_time(a, constant(milliseconds(5)));
    sim.send(b, a, "processed");
    sim.send(b, a, "queued");
    sim.run_for(milliseconds(11));

    sim.crash(a);
    assert!(sim.world().get::<Probe>(a.id()).is_none());
    sim.restart(a);
    assert!(handled(&mut sim, a).is_empty());
}

/// Messages that the node has sent before its crash still arrive.
#[test]
fn messages_outlive_their_sender() {
    let (mut sim, a, b) = pair(|ctx| send_to_b(ctx, "message"));
    sim.schedule(milliseconds(1), Fault::Crash(a.id()));
    assert_eq!(handled(&mut sim, b), ["message at 10ms"]);
}

/// A message that arrives while its receiver is down is lost. One that arrives after the restart is delivered, whenever it was sent.
#[test]
fn a_crash_drops_at_arrival() {
    let (mut sim, a, b) = pair(IDLE);
    sim.send(a, b, "lost");
    sim.run_for(milliseconds(5));
    sim.send(a, b, "sent before");
    sim.crash(b);
    sim.send(a, b, "sent during");
    sim.schedule(milliseconds(7), Fault::Restart(b.id()));
    assert_eq!(handled(&mut sim, b), ["sent before at 15ms", "sent during at 15ms"]);
}

/// A restart calls `on_restart` on a copy of the process as it was added. Only the disk has anything from before the crash.
#[test]
fn a_restart_begins_with_the_disk() {
    let (mut sim, a, b) = pair(IDLE);
    sim.send(b, a, "store");
    assert_eq!(handled(&mut sim, a), ["store at 10ms"]);

    sim.crash(a);
    sim.restart(a);
    assert!(handled(&mut sim, a).is_empty());
    assert_eq!(sim[a].drawn, 0);
    assert_eq!(sim[a].recovered, Some(vec![Some(0)]));
}

// ---- Pauses ----

fn pause_from_1_to_50_ms(sim: &mut Sim, node: Handle<Probe>) {
    sim.schedule(milliseconds(1), Fault::Pause(node.id()));
    sim.schedule(milliseconds(50), Fault::Resume(node.id()));
}

/// A paused node handles nothing. Its events wait, and it handles them in order when it resumes.
#[test]
fn events_wait_for_a_paused_node() {
    let (mut sim, a, b) = pair(|ctx| {
        ctx.set_timer("third", milliseconds(15));
        ctx.set_timer("first", milliseconds(5));
    });
    sim.send(b, a, "second");
    pause_from_1_to_50_ms(&mut sim, a);
    assert_eq!(handled(&mut sim, a), ["first at 50ms", "second at 50ms", "third at 50ms"]);
}

/// Timers and syncs go on during a pause. If one ends meanwhile, the node handles that when it resumes.
#[test]
fn timers_and_syncs_go_on_in_a_pause() {
    let (mut sim, a, b) = pair(|ctx| {
        ctx.set_timer("during", milliseconds(30));
        ctx.set_timer("after", milliseconds(70));
        store(ctx);
    });
    sim.set_sync_latency(constant(milliseconds(20)));
    pause_from_1_to_50_ms(&mut sim, a);

    assert_eq!(handled(&mut sim, a), ["during at 50ms", "after at 70ms"]);
    assert_eq!(handled(&mut sim, b), ["synced at 60ms"]);
}

/// Work stands still during a pause: the processing of a message, and the timers of `ctx.start_work`.
#[test]
fn work_stands_still_in_a_pause() {
    let (mut sim, a, _) = pair(|ctx| ctx.start_work("work", milliseconds(21)));
    pause_from_1_to_50_ms(&mut sim, a);
    assert_eq!(handled(&mut sim, a), ["work at 70ms"]);

    let (mut sim, a, b) = pair(IDLE);
    sim.set_delay(constant(Duration::ZERO));
    sim.set_processing_time(b, constant(milliseconds(21)));
    sim.send(a, b, "message");
    pause_from_1_to_50_ms(&mut sim, b);
    assert_eq!(handled(&mut sim, b), ["message at 70ms"]);
}

// ---- Disks ----

/// A sync takes 1 ms by default, and no time if nothing was written.
#[test]
fn only_a_sync_of_writes_takes_time() {
    let (mut sim, _, b) = pair(|ctx| {
        ctx.sync();
        send_to_b(ctx, "nothing written");
        store(ctx);
    });
    assert_eq!(handled(&mut sim, b), ["nothing written at 10ms", "synced at 11ms"]);
}

/// The effects of a handler happen in order. Those after `ctx.sync()` wait until the sync ends, and so do all further events of the
/// node.
#[test]
fn a_sync_holds_back_later_effects() {
    let (mut sim, a, b) = pair(|ctx| {
        send_to_b(ctx, "before");
        store(ctx);
    });
    sim.set_sync_latency(constant(milliseconds(30)));
    sim.send(b, a, "message");

    assert_eq!(handled(&mut sim, b), ["before at 10ms", "synced at 40ms"]);
    assert_eq!(handled(&mut sim, a), ["message at 30ms"]);
}

/// In an async node, a sync stops only the task that awaits it.
#[test]
fn other_tasks_run_during_a_sync() {
    let mut sim = Simulation::new(1);
    sim.set_sync_latency(constant(milliseconds(30)));
    let times = sim.run_client("node", async |node| {
        let other = node.spawn(async move {
            node.sleep(milliseconds(5)).await;
            node.now()
        });
        node.append(&0u8);
        node.sync().await;
        let synced = node.now();
        (other.await.since(Time::ZERO).as_millis(), synced.since(Time::ZERO).as_millis())
    });
    assert_eq!(times, (5, 30));
}

/// Returns the logs that a node recovers after `fault`, under 50 seeds. It has synced the entry 0, but not 1 and 2.
fn recovered_logs(fault: fn(NodeId) -> Fault) -> BTreeSet<Vec<Option<u8>>> {
    let mut logs = BTreeSet::new();
    for seed in 0..50 {
        let (mut sim, a, _) = random_pair(seed, |ctx| {
            store(ctx);
            ctx.append(&1u8);
            ctx.append(&2u8);
        });
        sim.run();
        sim.apply(&fault(a.id()));
        sim.restart(a);
        sim.run();
        logs.insert(sim[a].recovered.clone().expect("it has restarted"));
    }
    logs
}

/// A crash keeps all synced writes, and a random prefix of the others. If the next write is an append, it may be torn, and reading that
/// entry gives an error.
#[test]
fn a_crash_keeps_a_prefix() {
    let possible = [
        vec![Some(0)],
        vec![Some(0), None],
        vec![Some(0), Some(1)],
        vec![Some(0), Some(1), None],
        vec![Some(0), Some(1), Some(2)],
    ];
    assert_eq!(recovered_logs(Fault::Crash), possible.into());
}

/// A kill is a crash of the process alone, and keeps all writes.
#[test]
fn a_kill_keeps_all_writes() {
    assert_eq!(recovered_logs(Fault::Kill), [vec![Some(0), Some(1), Some(2)]].into());
}

/// A slow disk delays the syncs that begin while the fault lasts. The fault outlasts a crash.
#[test]
fn a_slow_disk_delays_the_syncs_that_begin() {
    let (mut sim, a, b) = pair(store);
    let slow = Fault::Disk { node: a.id(), fault: DiskFault::Slow(seconds(1)) };
    sim.schedule(microseconds(500), slow.clone());
    sim.run_for(milliseconds(20));

    // The second sync begins at 30 ms, and the repair comes too late for it.
    sim.crash(a);
    sim.restart(a);
    sim.send(b, a, "store");
    sim.schedule(milliseconds(20), slow.repair().expect("a repair"));
    assert_eq!(handled(&mut sim, b), ["synced at 11ms", "synced at 1.041s"]);
}

// ---- The picture ----

#[derive(Clone, Debug, Hash)]
enum Message {
    Slow,
    Early,
    Late,
}

#[derive(Clone, Debug, Hash)]
struct Silent;

impl Process for Silent {
    type Message = Message;
    type Timer = ();
    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Context<Self>) {}
}

fn silent_pair(seed: u64) -> Simulation<Message> {
    let mut sim = Simulation::new(seed);
    sim.set_delay(constant(milliseconds(10)));
    sim.add("a", Silent);
    sim.add("b", Silent);
    sim
}

#[test]
fn the_picture_is_current() {
    let story = netsplit::check(silent_pair).seeds(0..1).script(|run| {
        run.hold("a sends Slow");
        run.send("a", "b", Message::Slow);
        run.wait(milliseconds(5));
        run.send("a", "b", Message::Early);
        run.wait(milliseconds(5));

        run.partition("a", "b");
        run.wait(milliseconds(10));
        run.send("a", "b", Message::Late);
        run.wait(milliseconds(5));
        run.heal();

        run.wait(milliseconds(10));
        run.deliver("a sends Slow");
    });

    let drawn = Path::new(env!("CARGO_TARGET_TMPDIR")).join("in_flight.svg");
    story.save_diagram(&drawn);
    assert_current("docs/figures/in_flight.svg", &read(drawn));
}

//! Random walks, the rounds of a sweep, and `nemesis::all`.

use netsplit::check::{Sweep, Way};
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::simulation::time::Duration;

/// Ticks often, and once moves a coin from one record to another.
#[derive(Clone, Debug, Hash)]
struct Mover {
    is_atomic: bool,
    coins: u32,
}

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Timer {
    Tick,
    Move,
}

impl Process for Mover {
    type Message = ();
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(Timer::Tick, milliseconds(5));
        // Reading the clock rules out exhaustive search.
        ctx.set_timer(Timer::Move, milliseconds(200 + ctx.now().as_nanoseconds() % 2));
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        if timer == Timer::Tick {
            return ctx.set_timer(Timer::Tick, milliseconds(5));
        }
        ctx.write("taken", &true);
        if !self.is_atomic {
            ctx.write("given", &true);
        }
        ctx.sync();
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let has = |name| ctx.read::<bool>(name).expect("a bool").is_some();
        self.coins = u32::from(self.is_atomic || has("taken") == has("given"));
        self.on_start(ctx);
    }
}

fn mover(is_atomic: bool) -> Sweep<'static> {
    netsplit::check(move |seed| {
        let mut sim = Simulation::new(seed);
        sim.add("mover", Mover { is_atomic, coins: 1 });
        sim
    })
    .seeds(0..20)
    .always_of_each("the coin exists", |mover: &Mover| mover.coins == 1)
}

#[test]
fn a_walk_crashes_a_node_between_two_writes_whatever_the_number_of_threads() {
    let sweep = |is_atomic| mover(is_atomic).faults(nemesis::crashes());
    let violation = sweep(false).threads(1).report().violation.expect("the coin is lost");
    assert_eq!(violation.way, Way::Walk);
    assert_eq!(sweep(false).threads(3).report().violation, Some(violation));
    assert_eq!(sweep(false).search_states(0).report().violation, None, "seeds alone miss it");
    assert_eq!(sweep(true).report().violation, None);
}

#[test]
fn walks_keep_to_the_kinds_and_the_end_of_the_nemesis() {
    assert_eq!(mover(false).faults(nemesis::kills().and(nemesis::pauses())).report().violation, None);
    let early = mover(false).faults(nemesis::crashes().until(milliseconds(190))).duration(seconds(10));
    assert_eq!(early.report().violation, None);
}

#[test]
fn a_time_limit_ends_a_sweep_after_at_least_one_seed() {
    let report =
        mover(true).seeds(0..u64::MAX).faults(nemesis::crashes()).threads(1).time(Duration::ZERO).report();
    assert_eq!((report.seeds, report.violation), (1, None));
}

/// Hears from the other node every second, and gives up after `timeout` without a message.
#[derive(Clone, Debug, Hash)]
struct Watcher {
    timeout: Duration,
    has_given_up: bool,
}

impl Process for Watcher {
    type Message = ();
    type Timer = bool;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(false, seconds(1));
        ctx.set_timer(true, self.timeout);
    }

    fn on_message(&mut self, _: NodeId, (): (), ctx: &mut Context<Self>) {
        ctx.set_timer(true, self.timeout);
    }

    fn on_timer(&mut self, is_timeout: bool, ctx: &mut Context<Self>) {
        self.has_given_up |= is_timeout;
        ctx.send(NodeId::new(1 - ctx.id().index()), ());
        ctx.set_timer(false, seconds(1));
    }
}

#[test]
fn all_faults_outlast_the_timeouts_of_the_nodes_and_need_not_all_have_an_effect() {
    let sweep = || {
        let watchers = |seed| {
            let mut sim = Simulation::new(seed);
            sim.add_group("watcher", 2, |_, _| Watcher { timeout: seconds(20), has_given_up: false });
            sim
        };
        let gives_up = |world: &World| world.each::<Watcher>().any(|watcher| watcher.has_given_up);
        netsplit::check(watchers).seeds(0..20).search_states(0).reachable("one gives up", gives_up)
    };
    sweep().faults(nemesis::all()).run();
    let short = sweep().faults(nemesis::partitions().and(nemesis::pauses()));
    assert_eq!(short.report().unreached, ["one gives up"]);
}

#[test]
fn a_nemesis_can_do_without_some_kinds() {
    let rest =
        nemesis::all().without(nemesis::partitions().and(nemesis::clock_jumps()).and(nemesis::kills()));
    assert_eq!(
        Vec::from_iter(rest.kinds()),
        ["clock_drifts", "crashes", "duplicates", "pauses", "slow_disks", "slow_links"]
    );
    assert_eq!(rest.clone().without(nemesis::losses()), rest);
    assert!(mover(false).faults(nemesis::all()).report().violation.is_some());
    assert_eq!(mover(false).faults(nemesis::all().without(nemesis::crashes())).report().violation, None);
}

#[test]
#[should_panic(expected = "without: the nemesis has no pauses")]
fn a_kind_that_is_not_there_cannot_be_left_out() {
    let _ = nemesis::crashes().without(nemesis::pauses());
}

#[derive(Clone, Copy, Debug, Hash, PartialEq)]
enum Letter {
    Odd,
    Even,
}

/// Sends eight messages at once every second, and is confused if it gets only all the even ones.
#[derive(Clone, Debug, Default, Hash)]
struct Sender {
    received: Vec<Letter>,
    is_confused: bool,
}

impl Process for Sender {
    type Message = Letter;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.is_confused |= std::mem::take(&mut self.received) == [Letter::Even; 4];
        for letter in [Letter::Odd, Letter::Even].repeat(4) {
            ctx.send(NodeId::new(1 - ctx.id().index()), letter);
        }
        // Reading the clock rules out exhaustive search.
        ctx.set_timer((), seconds(1 + ctx.now().as_nanoseconds() / u64::MAX));
    }

    fn on_message(&mut self, _: NodeId, letter: Letter, _: &mut Context<Self>) {
        self.received.push(letter);
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.on_start(ctx);
    }
}

#[test]
fn walks_lose_the_messages_of_one_kind_if_partitions_can_be_short() {
    let way = |nemesis| {
        let senders = |seed| {
            let mut sim = Simulation::new(seed);
            // All eight messages arrive at once, so no partition can begin between them.
            sim.set_delay(milliseconds(5));
            sim.add_group("sender", 2, |_, _| Sender::default());
            sim
        };
        let sweep = netsplit::check(senders).faults(nemesis);
        sweep
            .always_of_each("nobody is confused", |it: &Sender| !it.is_confused)
            .report()
            .violation
            .map(|it| it.way)
    };
    assert_eq!(way(nemesis::partitions()), Some(Way::Walk));
    assert_eq!(way(nemesis::partitions().lasting(seconds(1)..=seconds(2))), None);
    assert_eq!(way(nemesis::crashes()), None);
}

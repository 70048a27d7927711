//! Tests of sweeps: which failures they report, and that the report is always the same.

mod counter;

use counter::{Message, User};
use netsplit::check::{Report, Sweep, Violation};
use netsplit::fault::{Fault, FaultPlan};
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::simulation::time::Time;
use std::ops::Range;
use std::process::Command;

/// A server that counts requests and stores the count. `careful` says whether it syncs before it replies.
#[derive(Clone, Debug, Hash)]
struct Counter {
    count: u64,
    careful: bool,
}

impl Process for Counter {
    type Message = Message;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        if message == Message::Increment {
            self.count += 1;
            ctx.write("count", &self.count);
            if self.careful {
                ctx.sync();
            }
            ctx.send(from, Message::Count(self.count));
            ctx.sync();
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.count = ctx.read("count").expect("a record of ours").unwrap_or(0);
    }
}

fn counter(careful: bool) -> impl Fn(u64) -> Simulation<Message> + Sync {
    move |seed| {
        let mut sim = Simulation::new(seed);
        sim.set_sync_latency(milliseconds(20));
        let server = sim.add("server", Counter { count: 0, careful }).id();
        sim.add_clients("user", 1, |_, _| User { server, left: 100, highest: 0 });
        sim
    }
}

/// Holds if no acknowledged request is forgotten.
fn remembers(world: &World) -> bool {
    let highest = world.each::<User>().map(|user| user.highest).max().unwrap_or(0);
    world.each::<Counter>().all(|counter| counter.count >= highest)
}

/// Sweeps the counter that replies before the sync.
fn careless<'a>(seeds: Range<u64>) -> Sweep<'a> {
    netsplit::check(counter(false))
        .seeds(seeds)
        .faults(nemesis::crashes().until(seconds(10)))
        .always("an answer is not forgotten", remembers)
}

fn careless_report(threads: usize) -> Report {
    careless(0..200)
        .threads(threads)
        .reachable("the user is done", |world| world.each::<User>().all(|user| user.left == 0))
        .report()
}

fn careless_violation() -> Violation {
    careless_report(2).violation.expect("sending before the sync loses an answer under some seed")
}

#[test]
fn a_counter_that_syncs_before_it_answers_forgets_nothing() {
    netsplit::check(counter(true))
        .seeds(0..1_000)
        .faults(nemesis::crashes().and(nemesis::pauses()).until(seconds(10)))
        .always("an answer is not forgotten", remembers)
        .eventually_after_heal("the user has an answer", |world| {
            world.each::<User>().all(|user| user.highest > 0)
        })
        .reachable("an increment is lost", |world| {
            world.each::<User>().all(|user| user.left == 0 && user.highest < 100)
        })
        .run();
}

#[test]
fn the_report_is_the_same_on_one_two_and_seven_threads() {
    let one = careless_report(1);
    assert!(one.violation.is_some());
    assert_eq!(one, careless_report(2));
    assert_eq!(one, careless_report(7));
}

#[test]
fn the_lowest_failing_seed_is_reported() {
    let fails = |seed: &u64| careless(*seed..*seed + 1).search_states(0).report().violation.is_some();
    let passing = (0..200).find(|seed| !fails(seed)).expect("some seed passes");
    let lowest = (passing..200).find(fails).expect("a seed after it fails");
    let violation = careless(passing..200).threads(3).report().violation;
    assert_eq!(violation.map(|violation| violation.seed), Some(lowest));
}

#[test]
fn a_failure_says_property_seed_time_plan_state_story_and_how_to_replay_it() {
    let violation = careless_violation();
    let text = netsplit_tests::as_on_linux(&violation.to_string()).replace("nextest run", "test");
    let seed = violation.seed;
    let variable = format!("NETSPLIT_SEED={seed}");
    for part in [
        "`an answer is not forgotten` is violated: it does not hold at ".to_string(),
        format!("seed    {seed}, the lowest that fails (engine {})", netsplit::ENGINE),
        "plan    crash n0 at ".to_string(),
        "user-0  left: ".to_string(),
        "server gets Increment from user-0".to_string(),
        "server crashes (lost 1 write)".to_string(),
        "server restarts  => lost count: ".to_string(),
        format!("replay  {variable} cargo test -p netsplit-tests --test check "),
        " -- --exact a_failure_says_property_seed_time_plan_state_story_and_how_to_replay_it".to_string(),
    ] {
        assert!(text.contains(&part), "expected {part:?} in\n{text}");
    }
}

#[test]
fn what_never_happens_after_healing_is_a_violation_and_the_reason_is_said() {
    let report = netsplit::check(counter(true))
        .seeds(0..3)
        .eventually_after_heal("the count is a thousand", |world| {
            world.each::<Counter>().all(|counter| counter.count == 1_000)
        })
        .report();
    let violation = report.violation.expect("it counts to a hundred");
    assert_eq!(violation.seed, 0);
    assert_eq!(violation.how, "the condition does not hold, and nothing is pending");
}

#[test]
fn a_panic_in_a_handler_is_a_violation_with_its_place() {
    #[derive(Clone, Debug, Hash)]
    struct Fragile;
    impl Process for Fragile {
        type Message = ();
        type Timer = ();
        fn on_start(&mut self, ctx: &mut Context<Self>) {
            assert!(ctx.choose(5) != 3, "the fragile one broke");
        }
        fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}
    }
    let report = netsplit::check(|seed| {
        let mut sim = Simulation::new(seed);
        sim.add("fragile", Fragile);
        sim
    })
    .report();
    let violation = report.violation.expect("one in five seeds breaks");
    assert_eq!(violation.property, "nothing panics");
    assert!(
        violation.how.starts_with(concat!("the fragile one broke at ", file!(), ":")),
        "{}",
        violation.how
    );
}

#[test]
#[should_panic(expected = "no seed of 0..5 reaches `the count is a thousand`")]
fn what_no_seed_reaches_fails_the_sweep() {
    netsplit::check(counter(true))
        .seeds(0..5)
        .reachable("the count is a thousand", |world| {
            world.each::<Counter>().any(|counter| counter.count == 1_000)
        })
        .run();
}

#[test]
#[should_panic(expected = "given seed 0, the scenario made a simulation with seed 7")]
fn a_scenario_that_ignores_its_seed_is_refused() {
    netsplit::check(|_| counter(true)(7)).threads(1).run();
}

/// A process that remembers that it was restarted.
#[derive(Clone, Debug, Hash)]
struct Restarted(bool);

impl Process for Restarted {
    type Message = Message;
    type Timer = ();
    fn on_message(&mut self, _: NodeId, _: Message, _: &mut Context<Self>) {}
    fn on_restart(&mut self, _: &mut Context<Self>) {
        self.0 = true;
    }
}

/// Two nodes crash and stay down until everything heals.
fn two_down(seed: u64) -> Simulation<Message> {
    let mut sim = Simulation::new(seed);
    for node in sim.add_group("node", 2, |_, _| Restarted(false)) {
        sim.schedule(seconds(1), Fault::Crash(node.id()));
    }
    sim
}

#[test]
fn what_must_always_hold_is_asked_after_each_restart_of_the_healing() {
    let report = netsplit::check(two_down)
        .seeds(0..1)
        .always("they restart together", |world| world.each::<Restarted>().filter(|node| node.0).count() != 1)
        .report();
    assert_eq!(report.violation.expect("they restart one after the other").time.to_string(), "10s");
}

#[test]
fn a_property_that_panics_is_named() {
    let report = netsplit::check(two_down)
        .seeds(0..1)
        .always("nobody is down", |world| {
            assert!(world.each::<Restarted>().count() == 2, "somebody is down");
            true
        })
        .report();
    assert_eq!(report.violation.expect("they crash").property, "nobody is down (which panics)");
}

#[test]
fn a_failure_lists_the_faults_up_to_then_and_no_later_ones() {
    let violation = netsplit::check(two_down)
        .seeds(0..1)
        .faults(nemesis::crashes())
        .always("never", |_| false)
        .report()
        .violation
        .expect("it never holds");
    assert!(!violation.plan.is_empty());
    assert!(violation.to_string().contains("plan    no faults"), "{violation}");
}

/// Holds for the seeds of this test. The next test uses another seed.
#[test]
fn the_seed_is_not_4711() {
    netsplit::check(counter(true)).seeds(0..3).always("the seed is not 4711", |_| true).run();
    if std::env::var("NETSPLIT_SEED").is_ok_and(|seed| seed == "4711") {
        netsplit::check(counter(true)).seeds(0..3).always("never", |_| false).run();
    }
}

#[test]
fn netsplit_seed_runs_one_seed_alone_and_prints_its_story() {
    let this = std::env::current_exe().expect("the path of this test");
    let replay = |seed: &str| {
        let mut command = Command::new(&this);
        command.args(["--exact", "the_seed_is_not_4711", "--nocapture"]).env("NETSPLIT_SEED", seed);
        let output = command.output().expect("this test can be run");
        (output.status.success(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    let (passed, text) = replay("12");
    assert!(passed, "{text}");
    assert!(text.contains("netsplit: a replay of seed 12 begins"), "{text}");
    let (passed, text) = replay("4711");
    assert!(!passed);
    assert!(text.contains("seed    4711 (engine"), "{text}");
    assert!(text.contains("server gets Increment from user-0"), "{text}");
    let (passed, text) = replay("many");
    assert!(!passed && text.contains("NETSPLIT_SEED=many: expected a number"), "{text}");
}

/// Prints the seeds that it runs, for the next test.
#[test]
fn seeds_are_printed() {
    let scenario = |seed| {
        eprintln!("ran {seed}");
        counter(true)(seed)
    };
    netsplit::check(scenario)
        .seeds(10..17)
        .reachable("nothing is", |_| std::env::var("NETSPLIT_PART").is_err())
        .run();
}

#[test]
fn netsplit_part_shares_the_seeds_between_machines() {
    let this = std::env::current_exe().expect("the path of this test");
    let run = |part: &str| {
        let mut command = Command::new(&this);
        command.args(["--exact", "seeds_are_printed", "--nocapture"]).env("NETSPLIT_PART", part);
        let output = command.output().expect("this test can be run");
        (output.status.success(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    let seeds = |part: &str| -> Vec<u64> {
        let (passed, text) = run(part);
        assert!(passed, "{text}");
        let mut seeds: Vec<u64> =
            text.lines().filter_map(|line| line.strip_prefix("ran ")?.parse().ok()).collect();
        // Every sweep sets up seed 0, for the checks of parts.
        seeds.retain(|seed| *seed != 0);
        seeds.sort_unstable();
        seeds.dedup();
        seeds
    };
    assert_eq!([seeds("2/3"), seeds("3/3")], [vec![12, 13], vec![14, 15, 16]]);
    assert_eq!(
        (1..=100).flat_map(|part| seeds(&format!("{part}/100"))).filter(|seed| *seed >= 10).count(),
        7
    );
    let (passed, text) = run("0/3");
    assert!(!passed && text.contains("NETSPLIT_PART=0/3: expected K/N"), "{text}");
}

/// A violation and its digest are reproducible.
#[test]
fn a_violation_has_the_digest_of_its_run() {
    let violation = careless_violation();
    assert_eq!(violation.digest.len(), 32);
    assert_eq!(violation, careless_violation());
}

#[derive(Clone, Debug, Hash)]
struct Idle;

impl Process for Idle {
    type Message = ();
    type Timer = ();
    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}
}

#[test]
fn a_check_lets_a_given_plan_happen_beside_what_a_nemesis_draws() {
    let stage = |seed| {
        let mut sim: Simulation<()> = Simulation::new(seed);
        sim.add_clients("nobody", 1, |_, _| Idle);
        sim.add_group("node", 3, |_, _| Idle);
        sim
    };
    let (clients_are_up, all_are_up) = (
        |world: &World| world.is_up(NodeId::new(0)),
        |world: &World| [1, 2, 3].iter().all(|&node| world.is_up(NodeId::new(node))),
    );
    // The client is not touched by the nemesis. It crashes after the end of the nemesis.
    let mut plan = FaultPlan::default();
    plan.add(Time::ZERO + seconds(2), Fault::Crash(NodeId::new(0)));
    let check =
        || netsplit::check(stage).seeds(0..5).faults(nemesis::crashes().until(seconds(1))).plan(&plan);
    let violation = |report: Report| report.violation.expect("something is down");
    let given = violation(check().always("the client is up", clients_are_up).report());
    assert_eq!(given.time, Time::ZERO + seconds(2));
    let drawn = violation(check().always("the nodes are up", all_are_up).report());
    assert!(drawn.time < Time::ZERO + seconds(1) && drawn.plan.iter().count() > 2, "{drawn}");
    // The repair comes after the first phase would have ended, so the phase is extended.
    let recovers = check().eventually_after_heal("the client is up again", clients_are_up);
    assert_eq!(
        recovers.reachable("it is down", move |world| !clients_are_up(world)).report().unreached,
        [""; 0]
    );
}

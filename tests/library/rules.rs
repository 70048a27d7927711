//! The rules of liveness on single systems, and the searches for it. `defects.rs` tries them on generated ones.

use netsplit::check::{Property, Sweep, Way};
use netsplit::explorer::{Exploration, Messages, Verdict};
use netsplit::fault::{Edit, Fault, FaultPlan};
use netsplit::internal::testing;
use netsplit::process::Outcome;
use netsplit::simulation::time::{Duration, Time};
use netsplit::{nemesis, prelude::*, service::*};
use std::collections::BTreeSet;
use std::process::Command;

fn violation(sweep: Sweep<'_>) -> String {
    let report = sweep.report();
    assert!(report.unreached.is_empty(), "{report:?}");
    report.violation.map(|it| format!("{}: {}", it.property, it.how)).unwrap_or_default()
}

// ---- Replicas ----

#[derive(Clone, Debug, Default, Hash)]
struct Replica {
    stored: BTreeSet<u64>,
    is_volatile: bool,
}

impl Process for Replica {
    type Message = u64;
    type Timer = ();

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.stored = ctx.log().flatten().filter(|_| !self.is_volatile).collect();
    }

    fn on_message(&mut self, from: NodeId, number: u64, ctx: &mut Context<Self>) {
        self.stored.insert(number);
        ctx.append(&number);
        ctx.sync();
        ctx.send(from, number);
    }
}

/// Writes five numbers to three replicas, one each second.
#[derive(Clone, Debug, Default, Hash)]
struct Writer {
    repeats: bool,
    last: u64,
    missing: BTreeSet<(u64, NodeId)>,
}

impl Process for Writer {
    type Message = u64;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), seconds(1));
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.missing.retain(|_| self.repeats);
        if self.last < 5 {
            self.last += 1;
            self.missing.extend(ctx.nodes().take(3).map(|replica| (self.last, replica)));
            ctx.invoke(self.last, "write");
            ctx.respond(self.last, Outcome::Ok, ());
        }
        self.missing.iter().for_each(|(number, replica)| ctx.send(*replica, *number));
        self.on_start(ctx);
    }

    fn on_message(&mut self, from: NodeId, number: u64, _: &mut Context<Self>) {
        self.missing.remove(&(number, from));
    }
}

fn replicas(seed: u64, repeats: bool, is_volatile: bool) -> Simulation<u64> {
    let mut sim = Simulation::new(seed);
    sim.add_group("replica", 3, |_, _| Replica { is_volatile, ..Replica::default() });
    sim.add_client_running("writer", Writer { repeats, ..Writer::default() });
    sim
}

fn written(world: &World) -> Vec<u64> {
    world.each::<Writer>().flat_map(|writer| 1..=writer.last).collect()
}

fn is_everywhere(world: &World, number: &u64) -> bool {
    world.each::<Replica>().all(|replica| replica.stored.contains(number))
}

/// Returns a plan of crashes, each with its node and its times in milliseconds.
fn outages(outages: &[(usize, u64, u64)]) -> FaultPlan {
    let mut plan = FaultPlan::default();
    for &(node, from, to) in outages {
        plan.add(Time::ZERO + milliseconds(from), Fault::Crash(NodeId::new(node)));
        plan.add(Time::ZERO + milliseconds(to), Fault::Restart(NodeId::new(node)));
    }
    plan
}

#[test]
fn an_item_is_not_done_because_a_node_is_down() {
    let verdict = |repeats| {
        let sweep = netsplit::check(move |seed| replicas(seed, repeats, false)).seeds(0..1);
        violation(sweep.plan(&outages(&[(0, 1_500, 2_500)])).leads_to("it spreads", written, is_everywhere))
    };
    assert!(verdict(false).starts_with("it spreads: item 2 is outstanding"));
    assert_eq!(verdict(true), "");
}

#[test]
fn an_item_stays_done_if_the_node_that_is_down_has_no_say() {
    // The other replicas forget the number before the first returns.
    let plan = outages(&[(0, 1_500, 8_000), (1, 6_000, 6_100), (2, 6_000, 6_100)]);
    let is_anywhere =
        |world: &World, number: &u64| world.each::<Replica>().any(|it| it.stored.contains(number));
    let sweep = netsplit::check(|seed| replicas(seed, false, true)).seeds(0..1).plan(&plan);
    assert_eq!(violation(sweep.leads_to("it arrives", written, is_anywhere)), "");
}

#[test]
fn partitions_use_the_links_of_clients_if_servers_send_each_other_nothing() {
    let sweep = netsplit::check(|seed| replicas(seed, false, false)).seeds(0..20).search_states(0);
    let sweep = sweep.faults(nemesis::halves()).leads_to("it spreads", written, is_everywhere);
    assert!(violation(sweep).starts_with("it spreads"));
}

#[test]
fn a_kept_server_stays_in_the_shrunk_case() {
    let shrunk = |keeps: bool| {
        let scenario = move |seed| {
            let mut sim = replicas(seed, false, false);
            if keeps {
                sim.keep_in_shrinking([0, 1, 2].map(NodeId::new));
            }
            sim
        };
        let sweep = netsplit::check(scenario).always("few", |world| written(world).len() < 3);
        sweep.shrink(0).expect("it fails").shrunk.case.absent.len()
    };
    assert_eq!([shrunk(false), shrunk(true)], [3, 0]);
}

#[test]
fn a_node_that_never_starts_is_not_restarted_at_the_repairs() {
    let scenario = |seed| replicas(seed, false, false);
    let is_early = |world: &World| world.now() < Time::ZERO + seconds(10) || !world.is_up(NodeId::new(1));
    let shrunk = netsplit::check(scenario).always("early", is_early).shrink(0).expect("it fails").shrunk;
    assert_eq!(Vec::from_iter(shrunk.case.absent.iter().map(|node| node.index())), [0, 2, 3]);
}

#[test]
#[should_panic(expected = "the event \"writer receives Stord\" never matches")]
fn an_event_that_never_comes_fails_a_single_seed() {
    let scenario = |seed| {
        let mut sim = replicas(seed, true, false);
        sim.schedule_at_event("writer receives Stord", Some(seconds(1)), Fault::Crash(NodeId::new(0)));
        sim
    };
    netsplit::check(scenario).seeds(0..1).run();
}

// ---- Relapses ----

/// Counts seconds.
fn clock(seed: u64) -> Simulation {
    let mut sim = Simulation::new(seed);
    let tick = async |node: Node<u64>| loop {
        node.sleep(seconds(1)).await;
        node.state(|ticks| *ticks += 1);
    };
    sim.add("clock", Async::with_state(0, tick));
    sim
}

fn ticks(world: &World) -> u64 {
    world.each::<Async<u64>>().map(|ticks| **ticks).sum()
}

#[test]
fn a_condition_and_its_negation_do_not_both_converge() {
    for half in [5, 12, 15, 40, 200] {
        let is_first = move |world: &World| ticks(world) % (2 * half) < half;
        let sweep = netsplit::check(clock).seeds(0..1).converges_to("first", is_first);
        let verdict = violation(sweep.converges_to("second", move |world| !is_first(world)));
        assert!(verdict.contains("the condition does not stay true"), "{half}: {verdict}");
    }
}

#[test]
fn a_relapse_before_the_liveness_phase_lengthens_the_wait() {
    let verdict = |relapses: fn(u64) -> bool| {
        let sweep = netsplit::check(clock).seeds(0..1).duration(seconds(35));
        violation(sweep.converges_to("calm", move |world| !relapses(ticks(world))))
    };
    assert!(verdict(|ticks| ticks % 30 == 29).starts_with("calm: the condition does not stay true"));
    assert_eq!(verdict(|ticks| ticks == 29), "");
}

// ---- Clients ----

#[derive(Clone, Debug, Hash)]
struct Ask(u32);

impl Request for Ask {
    type Response = Result<(), ()>;
}

/// No server answers it.
#[derive(Clone, Debug, Hash)]
struct Hello;

impl Request for Hello {
    type Response = ();
}

/// A server that answers as `answer` says, and an endless client for each of `asks`.
fn asking(asks: &'static [u32], answer: fn(u32) -> Option<Result<(), ()>>) -> Sweep<'static> {
    let scenario = move |seed| {
        let mut sim = Simulation::new(seed);
        let serve = async move |node: Node| loop {
            let (_, call) = node.recv::<Call<Ask>>().await;
            answer(call.request.0).into_iter().for_each(|response| node.reply(&call, response));
        };
        let server = sim.add("server", Async::new(serve));
        for &ask in asks {
            let client = Async::new(async move |node| {
                loop {
                    _ = node.call(server, Ask(ask)).await;
                    node.sleep(milliseconds(300)).await;
                }
            });
            sim.add_client_running("client", client.endless());
        }
        sim
    };
    netsplit::check(scenario).seeds(0..1).search_states(0).progress("served")
}

/// A server that answers as `answer` says, after as many milliseconds as the request has, and a client.
fn calling<F: Future<Output = ()> + Send + 'static>(
    client: impl FnOnce(Node, NodeId) -> F + Copy + Send + Sync + 'static,
    answer: fn(u32) -> Option<Result<(), ()>>,
) -> Sweep<'static> {
    let scenario = move |seed| {
        let mut sim = clock(seed);
        let serve = move |node: Node| {
            node.server(async move |Ask(ask)| {
                node.sleep(milliseconds(ask.into())).await;
                let Some(response) = answer(ask) else { return std::future::pending().await };
                response
            })
        };
        let server = sim.add("server", Async::new(serve)).id();
        sim.add_client_running("client", Async::new(move |node| client(node, server)));
        sim
    };
    netsplit::check(scenario).seeds(0..1).search_states(0).progress("served")
}

#[test]
fn a_client_has_not_given_up_if_its_answer_is_late_or_not_needed() {
    let slow_at_last = async |node: Node, server| {
        _ = node.call(server, Ask(0)).await;
        _ = node.call(server, Ask(5_000)).await;
    };
    let only_quick = |ask| (ask == 0).then_some(Ok(()));
    assert!(violation(calling(slow_at_last, only_quick)).starts_with("served: client gives up: Ask(5000)"));
    assert_eq!(calling(slow_at_last, |_| Some(Ok(()))).report().violation, None);

    let hedging =
        async |node: Node, server| _ = select(node.call(server, Ask(1)), node.call(server, Ask(0))).await;
    assert_eq!(violation(calling(hedging, only_quick)), "");
}

#[test]
fn a_client_that_seldom_asks_is_not_blamed_for_its_pauses() {
    let seldom = async |node: Node, server| {
        for ask in [0, 7, 900] {
            _ = node.call(server, Ask(ask)).await;
            let ticker = node.spawn(async move {
                loop {
                    node.sleep(milliseconds(10)).await
                }
            });
            node.sleep(seconds(55)).await;
            drop(ticker);
        }
    };
    assert_eq!(calling(seldom, |ask| (ask != 7).then_some(Ok(()))).report().violation, None);
}

#[test]
fn other_clients_do_not_make_up_for_one_that_is_never_served() {
    let verdict = violation(asking(&[0, 1], |ask| (ask == 0).then_some(Ok(()))));
    assert!(verdict.starts_with("served: client-1 is never served, although others are"), "{verdict}");
}

#[test]
fn a_limit_applies_to_each_client_and_a_timeout_names_it() {
    let starved = || asking(&[0, 1], |ask| (ask == 0).then_some(Ok(())));
    assert!(violation(starved()).ends_with("(`within` sets the limit)"));

    for limit in [20, 2_000] {
        let time = starved().within(seconds(limit)).report().violation.expect("it starves").time;
        assert!((time - Time::ZERO).as_secs().abs_diff(10 + limit) < 5, "{limit}: {time}");
    }
}

/// A server that answers only `Ask(0)`, a client that keeps asking for it, and another one that need not return.
fn beside_a_served_client<F: Future<Output = ()> + Send + 'static>(
    other: impl FnOnce(Node, NodeId) -> F + Copy + Send + Sync + 'static,
) -> Sweep<'static> {
    let scenario = move |seed| -> Simulation {
        let mut sim = Simulation::new(seed);
        let answer = async |Ask(ask)| if ask == 0 { Ok(()) } else { std::future::pending().await };
        let server = sim.add("server", Async::new(move |node| node.server(answer))).id();
        sim.add_client_running("client", Async::new(move |node| other(node, server)).endless());

        let served = async move |node: Node| {
            while node.call(server, Ask(0)).await.is_ok() {
                node.sleep(milliseconds(300)).await;
            }
        };
        sim.add_client_running("client", Async::new(served).endless());
        sim.edit(Edit::drop("n1>n0#1"));
        sim
    };
    netsplit::check(scenario).seeds(0..1).search_states(0).progress("served")
}

#[test]
fn long_timeouts_of_a_client_do_not_extend_a_limit() {
    let served_at_75_s = async |node: Node, server| {
        for ask in [1, 1, 1, 0] {
            _ = node.call(server, Ask(ask)).timeout(seconds(25)).await;
        }
    };
    let verdict = |limit| violation(beside_a_served_client(served_at_75_s).within(seconds(limit)));
    let late = verdict(30);
    assert!(late.contains(" is never served, although others are"), "{late}");
    assert_eq!(verdict(70), "");
}

#[test]
fn a_client_that_blocks_after_a_failure_is_silent_but_a_subscriber_is_not() {
    let unreached = |attempts| {
        let listens = async move |node: Node, server| {
            _ = node.call(server, Ask(0)).attempts(attempts).await;
            node.recv::<()>().await;
        };
        let report = beside_a_served_client(listens).report();
        assert_eq!(report.violation, None);
        report.unreached
    };
    assert_eq!([unreached(1), unreached(2)], [vec!["served"], vec![]]);
}

#[test]
fn a_client_that_has_returned_is_not_silent_although_a_task_still_listens() {
    let gives_up = async |node: Node, server| {
        node.spawn(node.recv::<()>());
        _ = node.call(server, Ask(0)).attempts(1).await;
    };
    let report = beside_a_served_client(gives_up).report();
    assert_eq!((report.violation, report.unreached), (None, vec![]));
}

#[test]
fn an_optional_request_blocks_nothing_also_under_a_limit() {
    let greets_late = async |node: Node, server| {
        for round in (0..).take_while(|_| !node.is_draining()) {
            if round == 40 {
                _ = node.call(server, Hello).await;
            }
            _ = node.call(server, Ask(0)).await;
            node.sleep(milliseconds(300)).await;
        }
    };
    let sweep = || calling(greets_late, |_| Some(Ok(()))).faults(nemesis::crashes().until(seconds(2)));
    assert_eq!([violation(sweep()), violation(sweep().within(seconds(5)))], ["", ""]);
}

/// Succeeds only for `Ask(0)`.
fn only_zero(ask: u32) -> Option<Result<(), ()>> {
    Some(if ask == 0 { Ok(()) } else { Err(()) })
}

/// A client that makes `count` calls, of which `succeeds` selects those that get no `Err`.
fn with_errors(count: u32, pause: Duration, succeeds: fn(u32) -> bool) -> Sweep<'static> {
    let client = async move |node: Node, server| {
        for number in 0..count {
            _ = node.call(server, Ask((!succeeds(number)).into())).await;
            node.sleep(pause).await;
        }
    };
    calling(client, only_zero)
}

#[test]
fn an_error_is_no_success() {
    assert!(violation(asking(&[1], only_zero)).contains("an `Err` is no success"));
    assert!(violation(asking(&[1, 0], only_zero)).contains("is never served, although others are"));

    for (count, pause) in [(20, Duration::ZERO), (u32::MAX, milliseconds(100)), (u32::MAX, seconds(5))] {
        let verdict = violation(with_errors(count, pause, |number| number == 0));
        assert!(verdict.contains("an `Err` is no success"), "{count} {pause:?}: {verdict}");
    }
}

#[test]
fn a_few_errors_accuse_nobody_and_prove_nothing() {
    for pause in [Duration::ZERO, seconds(1)] {
        assert_eq!(violation(with_errors(41, pause, |number| number % 4 == 0)), "");

        let report = with_errors(5, pause, |number| number < 3).report();
        assert_eq!((report.violation, report.unreached), (None, vec!["served".to_string()]));
    }
}

// ---- Searches ----

/// Opens and closes a session at the server, 50 ms apart. The session stays open if the second message overtakes the first.
#[derive(Clone, Debug, Default, Hash)]
struct Session {
    is_open: bool,
    is_client: bool,
}

impl Process for Session {
    type Message = bool;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        if self.is_client {
            ctx.send(NodeId::new(0), true);
            ctx.set_timer((), milliseconds(50));
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        ctx.send(NodeId::new(0), false);
    }

    fn on_message(&mut self, _: NodeId, opens: bool, _: &mut Context<Self>) {
        self.is_open = opens;
    }
}

fn session(seed: u64) -> Simulation<bool> {
    let mut sim = Simulation::new(seed);
    sim.add("server", Session::default());
    sim.add_client_running("client", Session { is_client: true, ..Session::default() });
    sim
}

fn is_closed(world: &World) -> bool {
    world.each::<Session>().all(|session| !session.is_open)
}

#[test]
fn searches_find_a_liveness_bug_that_the_seeds_miss() {
    // No random fault begins early enough to delay the first message.
    let way = |states| {
        let faults = nemesis::slow_links().until(seconds(1));
        let sweep = netsplit::check(session).faults(faults).allow_inert_faults().search_states(states);
        sweep.converges_to("it closes", is_closed).report().violation.map(|violation| violation.way)
    };
    assert_eq!(way(0), None);
    assert_eq!(way(10_000), Some(Way::Search));
    assert_eq!(way(1), Some(Way::Spread));

    // Only walks lose single messages.
    let way = |states| {
        let sweep = netsplit::check(session).seeds(0..200).faults(nemesis::losses().every(seconds(100)));
        let sweep = sweep.allow_inert_faults().search_states(states).converges_to("it closes", is_closed);
        sweep.report().violation.map(|violation| violation.way)
    };
    assert_eq!([way(0), way(1)], [None, Some(Way::Walk)]);
}

#[test]
fn a_budget_of_timers_does_not_hide_that_something_never_happens() {
    let search = |timers| netsplit::explore(|seed| replicas(seed, false, false)).timers(timers);
    let has_written = |world: &World| !written(world).is_empty();
    assert_eq!(search(0).eventually("written", has_written).run().verdict, Verdict::Unknown);
    search(1).eventually("written", has_written).assert_holds();
}

#[test]
#[should_panic(expected = "`closed` is violated")]
fn a_search_fails_a_test_in_one_call() {
    netsplit::explore(session).always("closed", is_closed).assert_holds();
}

#[test]
fn a_search_keeps_the_order_of_the_ordered_links_and_of_no_others() {
    let server = NodeId::new(0);
    let client = NodeId::new(1);
    let ordered = |from, to| {
        let mut sim = session(0);
        sim.keep_order_of(from, to);
        netsplit::explore_from(sim)
    };
    let states = |search: Exploration<'_>| search.run().distinct;

    let unordered = states(netsplit::explore(session));
    let in_order = states(netsplit::explore(session).messages(Messages::Ordered));
    assert!(in_order < unordered);
    assert_eq!(states(ordered(client, server)), in_order);
    assert_eq!(states(ordered(client, server).messages(Messages::Multiset)), unordered);
    assert_eq!(states(ordered(server, client).messages(Messages::Ordered)), in_order);

    let with_faults = |search: Exploration<'_>| states(search.drops(1).duplicates(2));
    assert_eq!(with_faults(ordered(server, client)), with_faults(netsplit::explore(session)));
}

#[test]
fn a_search_names_its_budgets() {
    let search = || netsplit::explore(session);
    for (search, expected) in [
        (search(), "no fault was injected"),
        (search().timers(0), "no fault was injected; no timers"),
        (
            search().crashes(1).drops(2).timers(1),
            "faults: at most 1 crash, at most 2 losses; at most 1 timer",
        ),
        (search().messages(Messages::Set), "faults: any losses, any duplicates"),
    ] {
        assert_eq!(search.run().budgets.to_string(), expected);
    }
}

#[test]
#[should_panic(expected = "`client` is a second role")]
fn a_search_has_one_symmetric_role() {
    _ = netsplit::explore(session).symmetric("server").symmetric("client");
}

// ---- Several calls ----

#[test]
fn the_faults_of_several_calls_add_up() {
    let sweep = || {
        let sweep = netsplit::check(|seed| replicas(seed, true, false)).seeds(0..12).search_states(0);
        sweep.always("all are up", |world| world.ids().all(|node| world.is_up(node)))
    };
    for first in [nemesis::crashes(), nemesis::all().without(nemesis::pauses())] {
        let second = || nemesis::pauses().until(seconds(3));
        let tally = testing::tally(&sweep().faults(first.clone()).faults(second()));
        assert!(tally.failing > 0);
        assert_eq!(tally, testing::tally(&sweep().faults(first.and(second()))));
    }

    let [crash, pause] = [Fault::Crash, Fault::Pause].map(|fault| {
        let mut plan = FaultPlan::default();
        plan.add(Time::ZERO + seconds(1), fault(NodeId::new(0)));
        plan
    });
    assert!(violation(sweep().plan(&crash).plan(&pause)).starts_with("all are up"));
}

// ---- Warnings ----

/// Prints its warnings for the next test.
#[test]
fn sweeps_pass_with_gaps() {
    let lossy = |seed| {
        let mut sim = replicas(seed, true, false);
        sim.add_quorum([0, 1, 2].map(NodeId::new), 2);
        sim.set_loss(1.0);
        sim
    };
    let sweep = netsplit::check(lossy).search_states(0);
    let pauses_or_clocks = nemesis::pauses().and(nemesis::clock_jumps()).until(milliseconds(100));
    sweep.faults(pauses_or_clocks).seeds(1..2).progress("served").allow_inconclusive().run();

    let sweep = netsplit::check(lossy).seeds(0..1).faults(nemesis::crashes().until(seconds(2)));
    sweep.search_states(0).converges_to("it rests", |_| true).allow_inconclusive().run();

    let scenario = |seed| replicas(seed, true, false);
    let sweep = netsplit::check(scenario).seeds(0..5).faults(nemesis::crashes().until(seconds(2)));
    sweep.search_states(0).progress("served").allow_inconclusive().run();

    let search = netsplit::explore(session).reachable("closed", is_closed);
    search.properties([Property::converges("it closes", is_closed)]).assert_holds();
}

#[test]
fn a_test_that_passes_says_what_it_has_not_tested() {
    let mut test = Command::new(std::env::current_exe().expect("the path of this test"));
    let output = test.args(["--exact", "rules::sweeps_pass_with_gaps"]).output().expect("it runs");
    assert!(output.status.success());

    let stderr = String::from_utf8_lossy(&output.stderr);
    for warning in [
        "seeds 1..2 do not test clock_jumps",
        "no fault lasts, so `served` is only checked after all repairs; five seeds",
        "no fault lasts, so `served` is only checked after all repairs; `sim.add_quorum`",
        "`add_quorum` has no effect, since `it rests` is only checked after all repairs",
        "the network loses 100 % of messages",
        "leaves out `it closes`",
    ] {
        assert!(stderr.contains(warning), "{warning}\n{stderr}");
    }
    assert!(
        stderr.lines().all(|line| line.starts_with(concat!("netsplit: warning: ", file!(), ":"))),
        "{stderr}"
    );
}

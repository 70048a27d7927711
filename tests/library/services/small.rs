//! Failures of services: unknown outcomes, shrinking, triggers and diagrams.

use super::{Add, Counter, assert_has, counter, panic_of};
use netsplit::check::shrink::Case;
use netsplit::check::{Property, Small, Sweep};
use netsplit::checker::Specification;
use netsplit::client::{Client, Same, Script};
use netsplit::fault::Fault;
use netsplit::internal::experiment::{End, Experiment, NO_PANIC};
use netsplit::internal::regressions::Kept;
use netsplit::observe::metrics::Metrics;
use netsplit::process::Outcome;
use netsplit::simulation::Checks;
use netsplit::simulation::time::Time;
use netsplit::{nemesis, prelude::*, service::*};
use std::time::Duration;

/// Adds through a gateway, whose timeout is a failure unless it is `UNKNOWN`.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
struct Forward<const UNKNOWN: bool>;

impl<const UNKNOWN: bool> Request for Forward<UNKNOWN> {
    type Response = Result<u64, TimedOut>;
    fn is_failure(response: &Self::Response) -> bool {
        response.is_err()
    }
    fn is_unknown(response: &Self::Response) -> bool {
        UNKNOWN && response.is_err()
    }
}

impl<const UNKNOWN: bool> Specification for Forward<UNKNOWN> {
    type State = u64;
    type Operation = Self;
    type Response = Result<u64, TimedOut>;
    fn initial(&self) -> u64 {
        0
    }
    fn step(&self, total: &u64, _: &Self, response: Option<&Self::Response>) -> Option<u64> {
        response.is_none_or(|response| *response == Ok(total + 1)).then_some(total + 1)
    }
}

fn add_gateway<const UNKNOWN: bool>(sim: &mut Simulation, timeout: Duration) -> NodeId {
    let server = sim.add("server", counter());
    let gateway = move |node: Node| {
        node.server(async move |_: Forward<UNKNOWN>| node.call(server, Add).timeout(timeout).await)
    };
    sim.add("gateway", Async::new(gateway)).id()
}

fn gateway<const UNKNOWN: bool>() -> Sweep<'static> {
    let sweep = netsplit::check(|seed| {
        let mut sim = Simulation::new(seed);
        let gateway = add_gateway::<UNKNOWN>(&mut sim, milliseconds(100));
        for name in ["ant", "bee"] {
            let client = async move |node: Node| {
                for _ in 0..30 {
                    node.sleep(milliseconds(300)).await;
                    _ = node.call(gateway, Forward::<UNKNOWN>).await;
                }
            };
            sim.add_client_running(name, Async::new(client));
        }
        sim
    });
    sweep.seeds(0..10).search_states(0).faults(nemesis::pauses()).linearizable(Forward::<UNKNOWN>)
}

fn shrunk(sweep: &Sweep<'_>) -> Small {
    (0..100).find_map(|seed| sweep.shrink(seed)).expect("a seed fails")
}

/// Returns a sweep that runs only this case.
fn pasted<'a>(scenario: impl Fn(u64) -> Simulation + Sync + 'a, case: &'a Case) -> Sweep<'a> {
    let sweep = netsplit::check(move |seed| {
        let mut sim = scenario(seed);
        case.apply(&mut sim).unwrap();
        sim
    });
    sweep
        .seeds(case.seed..case.seed + 1)
        .shrink_runs(0)
        .search_states(0)
        .allow_inconclusive()
        .allow_inert_faults()
        .allow_unanswered()
}

#[test]
fn a_gateway_is_linearizable_if_its_timeouts_are_unknown() {
    gateway::<true>().run();

    let small = shrunk(&gateway::<false>());
    let how = &small.shrunk.failure.how;
    assert!(how.contains("bee") || how.contains("ant"), "{how}");
    assert!(small.shrunk.after.operations <= 4 && small.shrunk.after.clients == 1, "{small}");
}

#[test]
fn an_unknown_response_reaches_the_caller_and_is_not_served() {
    let mut sim = Simulation::new(1);
    let gateway = add_gateway::<true>(&mut sim, microseconds(1));
    let script = Script(vec![Forward::<true>; 3]);
    sim.add_client_running(
        "load",
        Client::with_workload(Rpc::default(), script, gateway, Default::default()),
    );
    let metrics = sim.observe(Metrics::default());

    assert_eq!(sim.run_client("client", move |node| node.call(gateway, Forward::<true>)), Ok(Err(TimedOut)));
    sim.run();
    assert_eq!(sim.observer(metrics).count(Outcome::Unknown), 4);
}

/// The client unwraps its calls, and in the end waits for a node that has no part in them.
fn unwrapping(seed: u64, attempts: u32) -> Simulation {
    let mut sim = Simulation::new(seed);
    let server = sim.add("server", counter());
    let echo = sim.add("echo", Async::new(async |node| node.send(node.recv::<()>().await.0, ())));
    let client = async move |node: Node| {
        for _ in 0..40 {
            node.sleep(milliseconds(200)).await;
            node.call(server, Add).timeout(milliseconds(100)).attempts(attempts).await.unwrap();
        }
        node.send(echo, ());
        node.recv::<()>().await;
    };
    sim.add_client_running("client", Async::new(client));
    sim
}

#[test]
fn a_shrunk_case_has_few_calls_and_passes_once_the_client_retries() {
    let sweep = |attempts| netsplit::check(move |seed| unwrapping(seed, attempts)).faults(nemesis::pauses());
    sweep(80).seeds(0..10).search_states(0).run();

    let failures = Vec::from_iter((0..10).filter_map(|seed| sweep(1).shrink(seed)));
    assert!(failures.iter().any(|small| small.shrunk.before.operations > 10));
    for small in failures {
        let case = &small.shrunk.case;
        assert!(small.shrunk.after.operations <= 2, "{small}");
        assert_has(&panic_of(|| pasted(|seed| unwrapping(seed, 1), case).run()), "TimedOut");
        pasted(|seed| unwrapping(seed, 80), case).run();
    }
}

#[test]
fn unknown_responses_are_no_progress() {
    let sweep = |timeout| {
        let scenario = move |seed| {
            let mut sim = Simulation::new(seed);
            let gateway = add_gateway::<true>(&mut sim, timeout);
            let load =
                Client::with_workload(Rpc::default(), Same(Forward::<true>), gateway, Default::default());
            sim.add_client_running("load", load);
            sim
        };
        netsplit::check(scenario)
            .seeds(0..1)
            .search_states(0)
            .shrink_runs(0)
            .within(seconds(2))
            .progress("served")
            .run();
    };
    sweep(seconds(1));
    assert_has(&panic_of(|| sweep(microseconds(1))), "`served` is violated");
}

fn experiment(scenario: impl Fn(u64) -> Simulation + Sync + 'static) -> Experiment<'static> {
    Experiment {
        scenario: Box::new(move |seed| scenario(seed).into()),
        faults: Default::default(),
        properties: Vec::new(),
        promises: Vec::new(),
        end: End::At(Time::ZERO + seconds(10)),
    }
}

/// Returns the text of a kept panic.
fn keep(experiment: &Experiment<'_>, case: &Case) -> String {
    Kept::new(experiment, case, NO_PANIC).unwrap().text((experiment.scenario)(0).world())
}

fn fails_again(experiment: &Experiment<'_>, text: &str) -> bool {
    let kept = Kept::read(text, (experiment.scenario)(0).world()).unwrap();
    kept.rerun(experiment, 5_000).unwrap().is_some()
}

#[test]
fn a_kept_reply_is_found_among_the_replies_to_other_requests() {
    let with_others = |others| {
        experiment(move |seed| {
            let mut sim = Simulation::new(seed);
            let server = async |node: Node| {
                node.spawn(node.server(async |_: Forward<true>| Ok(0)));
                node.server(async |Add| 1).await;
            };
            let server = sim.add("server", Async::new(server));
            let client = async move |node: Node| {
                for _ in 0..others {
                    _ = node.call(server, Forward::<true>).await;
                }
                node.call(server, Add).await.unwrap();
            };
            sim.add_client_running("client", Async::new(client));
            sim
        })
    };
    let text = keep(&with_others(0), &"seed 1\ndrop n0>n1#1 (Reply)".parse().unwrap());
    assert_has(&text, "when `server` sends `Reply to Add` #1 to `client`");
    assert!(fails_again(&with_others(20), &text));

    let released = text.replace("Reply to Add", "Reply");
    assert!(fails_again(&with_others(1), &released) && !fails_again(&with_others(20), &released));
}

#[test]
fn a_target_can_capture() {
    let name = String::from("server");
    let sweep = netsplit::check(|seed| unwrapping(seed, 1)).faults(nemesis::pauses().at("victim"));
    assert_has(&panic_of(|| sweep.target("victim", move |world| world.find(&name)).run()), "pause server at");
}

#[test]
fn a_shrunk_case_lists_the_triggered_faults_that_it_needs() {
    let (server, echo) = (NodeId::new(0), NodeId::new(1));
    let scenario = move |seed| {
        let mut sim = unwrapping(seed, 1);
        sim.schedule_aimed(milliseconds(1), Some(seconds(1)), move |_| [Fault::Pause(echo)]);
        sim.schedule_at_event("server receives Add", Some(seconds(1)), Fault::Kill(echo));
        sim.schedule_when(Some(seconds(1)), move |world| {
            world.each::<Async<Counter>>().any(|it| it.total == 3).then_some(Fault::Crash(server))
        });
        sim
    };
    let small = shrunk(&netsplit::check(scenario));
    let case: Case = small.shrunk.case.to_string().parse().unwrap();
    assert_eq!(case, small.shrunk.case);
    assert_eq!(Vec::from_iter(case.faults.iter().map(|it| &it.fault)), [&Fault::Crash(server)]);
    for test in [&small.test, &keep(&experiment(scenario), &case)] {
        assert!(
            !test.contains("cancel") && !test.to_lowercase().contains("crash"),
            "the triggers decide in:\n{test}"
        );
    }

    assert_has(&panic_of(|| pasted(scenario, &case).run()), "TimedOut");
    assert!(fails_again(&experiment(scenario), &keep(&experiment(scenario), &case)));
    pasted(scenario, &Case { faults: Vec::new(), ..case }).run();

    let report = panic_of(|| netsplit::check(scenario).run());
    assert!(report.contains("crash server at") && !report.contains("in every run"), "{report}");
}

/// The part `db` has a proxy and a counter, and checks that this stays below `limit`. The client fails at its 30th call.
fn with_part(seed: u64, limit: u64) -> Simulation {
    let mut sim = Simulation::new(seed);
    let back = sim.add("back", counter()).id();
    let forward = |to: NodeId| {
        Async::new(move |node| {
            node.server(async move |Add| {
                let total = node.call(to, Add).await.unwrap();
                node.note(format_args!("{to} says {total}"));
                total
            })
        })
    };
    let front = sim.add("front", forward(back)).id();
    sim.declare_part("db", vec![back, front], move || {
        let mut checks = Checks::default();
        checks
            .properties
            .push(Property::always_of_each("small", move |it: &Async<Counter>| it.total < limit));
        checks
    });
    sim.schedule(milliseconds(1), Fault::Pause(back));
    sim.schedule(milliseconds(2), Fault::Resume(back));

    let web = sim.add("web", forward(front));
    let client = async move |node: Node| loop {
        assert_ne!(node.call(web, Add).await, Ok(30));
    };
    sim.add_client_running("client", Async::new(client));
    sim
}

#[test]
fn a_part_is_one_lane_unless_its_own_check_fails() {
    let story = |limit| {
        netsplit::check(move |seed| with_part(seed, limit))
            .search_states(0)
            .report()
            .violation
            .unwrap()
            .scene
            .story
    };
    let has_lanes =
        |story: &str, lanes: &str| story.lines().any(|line| line.split_whitespace().eq(lanes.split(' ')));

    let folded = story(100);
    assert!(has_lanes(&folded, "db web client") && !folded.contains("back says"), "{folded}");
    assert_has(&folded, "back pauses");
    assert_has(&folded, "front says 30");

    let whole = story(3);
    assert!(has_lanes(&whole, "back front web client"), "{whole}");
}

#[test]
fn the_end_of_a_sync_is_not_blamed_on_an_event_during_it() {
    let server = async |node: Node<Counter>| {
        node.sleep(seconds(1)).await;
        node.write("total", &1);
        join(node.sync(), node.sleep(microseconds(1))).await;
        node.state(Counter::add);
    };
    let sweep = netsplit::check(|seed| {
        let mut sim = Simulation::new(seed);
        sim.add("server", Async::with_state(Counter::default(), server));
        sim
    });
    let report = sweep.search_states(0).always_of_each("zero", |it: &Async<Counter>| it.total == 0).report();
    assert_has(&report.violation.unwrap().scene.story, "writes are durable  => total: 0 -> 1");
}

/// The default relies on the names of types, which a compiler may change.
#[test]
fn by_default_only_a_timeout_leaves_the_outcome_unknown() {
    #[derive(Clone, Debug, Hash)]
    struct Fetch;
    impl Request for Fetch {
        type Response = Result<Vec<u64>, TimedOut>;
    }
    assert!(Fetch::is_unknown(&Err(TimedOut)));
    assert!(!Fetch::is_unknown(&Ok(vec![1])));

    #[derive(Clone, Debug, Hash)]
    struct Lock;
    #[derive(Clone, Debug, Hash)]
    enum Refusal {
        TimedOut,
    }
    impl Request for Lock {
        type Response = Result<(), Refusal>;
    }
    assert!(!Lock::is_unknown(&Err(Refusal::TimedOut)));
}

//! Reports and figures show what the trace has linked.

use netsplit::check::Sweep;
use netsplit::fault::{Fault, FaultPlan};
use netsplit::internal::engine;
use netsplit::simulation::page::{Recording, Run};
use netsplit::simulation::time::Time;
use netsplit::{prelude::*, service::*};

#[derive(Clone, Debug, Hash)]
struct Ping;

impl Request for Ping {
    type Response = ();
}

#[derive(Clone, Debug, Default, Hash)]
struct Steps {
    before_sync: u32,
    after_sync: u32,
    /// It is too long for a report that shows all fields.
    padding: Vec<u32>,
}

async fn stepper(node: Node<Steps>) {
    node.state(|steps| steps.padding = vec![0; 40]);
    node.server(async move |Ping| {
        node.state(|steps| steps.before_sync += 1);
        node.append(&());
        node.sync().await;
        node.state(|steps| steps.after_sync += 1);
    })
    .await
}

/// A client pings two servers in turn, so many times.
fn cluster(seed: u64, rounds: u32) -> Simulation {
    let mut sim = Simulation::new(seed);
    let servers =
        ["east", "west"].map(|name| sim.add(name, Async::with_state(Steps::default(), stepper)).id());
    let client = Async::new(move |node| async move {
        for server in (0..rounds).flat_map(|_| servers) {
            node.sleep(milliseconds(100)).await;
            _ = node.call(server, Ping).timeout(milliseconds(50)).attempts(1).await;
        }
    });
    sim.add_client_running("client", client);
    sim
}

fn report(sweep: Sweep<'_>) -> String {
    let panic = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| sweep.seeds(0..1).run()));
    panic.expect_err("a violation").downcast_ref::<String>().expect("a report").clone()
}

fn total(world: &World) -> u32 {
    world.each::<Async<Steps>>().map(|server| server.before_sync).sum()
}

#[test]
fn a_row_has_the_changes_of_its_own_event() {
    let report = report(netsplit::check(|seed| cluster(seed, 2)).always("few", |world| total(world) < 3));
    let changes = |event: &str| {
        let rows = report.lines().filter(|row| row.contains(event));
        Vec::from_iter(rows.filter_map(|row| row.split("=> ").nth(1)))
    };
    assert_eq!(changes("east gets Ping"), ["before_sync: 0 -> 1", "before_sync: 1 -> 2"], "{report}");
    assert_eq!(changes("east writes are durable"), ["after_sync: 0 -> 1"], "{report}");
}

#[test]
fn a_report_has_each_node_whose_state_breaks_the_property() {
    let report = report(netsplit::check(|seed| cluster(seed, 1)).always("few", |world| total(world) < 2));
    let (_, states) = report.split_once("state at the violation:\n").expect(&report);
    let has_state =
        |name| states.lines().any(|it| it.trim().starts_with(name) && it.contains("before_sync: 1"));
    assert!(has_state("east") && has_state("west"), "{report}");
}

#[test]
fn a_run_at_rest_shows_the_message_that_its_fault_drops_and_no_repetition() {
    let mut plan = FaultPlan::default();
    plan.add(Time::ZERO + milliseconds(50), Fault::Crash(NodeId::new(0)));
    plan.add(Time::ZERO + milliseconds(150), Fault::Restart(NodeId::new(0)));
    let sweep = netsplit::check(|seed| cluster(seed, 30)).duration(seconds(1)).plan(&plan);
    let report = report(sweep.converges_to("all arrive", |world| total(world) == 60));
    assert!(
        report.contains("nothing is pending") && report.contains("east is down and misses Ping"),
        "{report}"
    );
    assert!(!report.contains("repeats to the end"), "{report}");
}

#[test]
fn a_figure_has_the_declared_state_and_only_the_debugger_has_source_locations() {
    let mut sim = cluster(1, 1);
    let recording = sim.observe(Recording::default());
    sim.run();

    let recording = sim.observer(recording).clone();
    let svg = netsplit::internal::figures::SpaceTime::new(&recording, None)
        .draw(&(Time::ZERO..=Time::MAX))
        .expect("a diagram")
        .svg();
    assert!(svg.contains("before_sync: 1") && svg.contains("after_sync: 1") && !svg.contains(".rs"), "{svg}");
    let json = Run { recording, ..Run::default() }.to_json();
    assert!(json.contains(&format!("recv Call\\u003cPing> at {}", file!().escape_default())));
}

#[test]
fn a_label_is_the_text_in_reports_and_pages_and_the_kind_stays_for_edits() {
    let labelled = |seed| {
        let mut sim = cluster(seed, 1);
        engine::label_messages(&mut sim, |message| {
            message.downcast_ref::<Call<Ping>>().map(|_| "hello {node}".to_string())
        });
        sim
    };
    let report = report(netsplit::check(labelled).always("few", |world| total(world) < 1));
    assert!(report.contains("east gets hello {node} from client"), "{report}");

    let mut sim = labelled(0);
    let recording = sim.observe(Recording::default());
    sim.run();
    let json = Run { recording: sim.observer(recording).clone(), ..Run::default() }.to_json();
    assert!(json.contains(r#""hello {node}""#) && json.contains(r#":"Ping"},"faults""#), "{json}");
}

#[test]
fn a_history_that_is_too_wide_to_draw_is_listed() {
    use netsplit::checker::specifications::Store;
    use netsplit::client::{KeyValueOperation, KeyValueResponse, RequestId};
    use netsplit::process::Outcome;

    /// Writes, and then reads nothing.
    #[derive(Clone, Debug, Hash)]
    struct Forgetful;
    impl Process for Forgetful {
        type Message = ();
        type Timer = ();
        fn on_start(&mut self, ctx: &mut Context<Self>) {
            ctx.invoke(
                1,
                KeyValueOperation::Write { key: 0, value: RequestId { client: ctx.id(), operation: 1 } },
            );
            ctx.respond(1, Outcome::Ok, KeyValueResponse::Written);
            ctx.set_timer((), milliseconds(1));
        }
        fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
            ctx.invoke(2, KeyValueOperation::Read { key: 0 });
            ctx.respond(2, Outcome::Ok, KeyValueResponse::Read(None));
        }
        fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
    }

    let cluster = |seed| {
        let mut sim = Simulation::new(seed);
        sim.add_client_running(&"wide".repeat(30), Forgetful);
        sim
    };
    let report = report(netsplit::check(cluster).linearizable(Store));
    assert!(report.contains(" 1. wide") && report.contains(" ! wide"), "{report}");
}

#[test]
fn a_restart_shows_the_value_that_it_has_recovered() {
    async fn counting(node: Node<Steps>) {
        let starts = node.log::<()>().count() as u32;
        node.state(|steps| steps.before_sync = starts);
        node.append(&());
        node.sync().await;
    }
    let cluster = |seed| -> Simulation {
        let mut sim = Simulation::new(seed);
        sim.add("db", Async::with_state(Steps::default(), counting));
        sim
    };
    let report = report(
        netsplit::check(cluster).faults(netsplit::nemesis::crashes()).always("few", |it| total(it) < 1),
    );
    assert!(report.contains("db restarts  => before_sync: 0 -> 1\n"), "{report}");
}

#[test]
fn the_report_and_the_page_have_the_changes_of_an_event_that_panics() {
    async fn failing(node: Node<Steps>) {
        node.sleep(milliseconds(1)).await;
        node.state(|steps| steps.before_sync = 4711);
        panic!("planted");
    }
    let cluster = |seed| -> Simulation {
        let mut sim = Simulation::new(seed);
        sim.add("db", Async::with_state(Steps::default(), failing));
        sim
    };
    let report = report(netsplit::check(cluster));
    let path = report.lines().find_map(|line| line.strip_prefix("  viewer  ")).expect(&report);
    assert!(report.contains("=> before_sync: 0 -> 4711"), "{report}");
    assert!(std::fs::read_to_string(path).expect("a page").contains(r#""4711""#));
}

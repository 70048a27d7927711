//! The definitions of `docs/measures.md`, on services whose true values are known.

use netsplit::client::{Arrivals, Client, ClientOptions, Same};
use netsplit::distribution::exponential;
use netsplit::fault::Fault;
use netsplit::observe::metrics::{Measures, Metrics, percentile};
use netsplit::plot::{Measure, Sweep, Warning};
use netsplit::prelude::*;
use netsplit::service::*;
use netsplit::simulation::time::Duration;

/// A request that takes so many milliseconds.
#[derive(Clone, Debug, Hash)]
enum Work {
    Read(u64),
    Write(u64),
}

impl Request for Work {
    type Response = ();
}

fn server(sim: &mut Simulation) -> NodeId {
    sim.set_delay(milliseconds(5));
    let serve = |node: Node| {
        node.server(async move |(Work::Read(time) | Work::Write(time))| node.sleep(milliseconds(time)).await)
    };
    sim.add("server", Async::new(serve)).id()
}

fn client(sim: &mut Simulation, server: NodeId, work: Work, arrivals: Arrivals, timeout: Duration) {
    let options = ClientOptions { arrivals, timeout, ..ClientOptions::default() };
    let name = format!("client{}", sim.world().ids().count());
    sim.add_client_running(&name, Client::with_workload(Rpc::default(), Same(work), server, options));
}

fn closed() -> Arrivals {
    Arrivals::Closed(milliseconds(10).into())
}

fn open() -> Arrivals {
    Arrivals::Open(milliseconds(100).into())
}

/// Measures 20 s of a server, `n0`, with one patient client, `n1`, under a deadline of 3.2 s. Each fault has its second.
fn measure(work: Work, arrivals: Arrivals, faults: &[(u64, Fault)]) -> Measures {
    let mut sim = Simulation::new(1);
    let (metrics, digest) =
        (sim.observe(Metrics::default().with_deadline(milliseconds(3_200))), sim.observe_digest());
    let server = server(&mut sim);
    client(&mut sim, server, work, arrivals, seconds(100));
    faults.iter().for_each(|(at, fault)| sim.schedule(seconds(*at), fault.clone()));
    sim.run_for(seconds(20));

    let before = sim.observer(digest).to_string();
    let measures = sim.drain(metrics).measures();
    assert_eq!(sim.observer(digest).to_string(), before);
    measures
}

#[track_caller]
fn assert_near(value: Option<f64>, truth: f64) {
    assert!(value.is_some_and(|value| (value - truth).abs() <= 0.02 * truth), "{value:?} is not {truth}");
}

#[test]
fn a_frozen_server_is_unavailable_although_every_operation_succeeds() {
    let server = NodeId::new(0);
    let measures =
        measure(Work::Read(0), closed(), &[(5, Fault::Pause(server)), (10, Fault::Resume(server))]);
    assert_eq!((measures.latencies.len() as u64, measures.late_answers.part), (measures.invoked, 1));
    assert_near(measures.availability(), 0.75);
    assert_near(Some(measures.longest_outage.as_secs_f64()), 5.0);
}

#[test]
fn the_default_deadline_is_a_second_or_the_timeout_of_each_client() {
    let mut sim = Simulation::new(1);
    let metrics = sim.observe(Metrics::default());
    let server = server(&mut sim);
    client(&mut sim, server, Work::Read(3_000), open(), seconds(5));
    let hasty = ClientOptions { arrivals: open(), attempts: 100, ..ClientOptions::default() };
    sim.add_client_running(
        "hasty",
        Client::with_workload(Rpc::default(), Same(Work::Read(1_500)), server, hasty),
    );
    sim.run_for(seconds(2));

    let metrics = sim.drain(metrics);
    assert_eq!(metrics.deadlines().to_string(), "within 1 s to 5 s");
    assert_eq!(metrics.measures().availability(), Some(0.5));
    assert_eq!(metrics.overall().availability(), Some(0.5));
    assert_eq!(metrics.with_deadline(None).measures().availability(), Some(1.0));
}

/// Calls its server every 100 ms.
#[derive(Clone, Debug, Hash)]
struct Caller(NodeId);

impl Process for Caller {
    type Message = ();
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), milliseconds(100));
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        ctx.call(self.0, Work::Read(0)).timeout(seconds(2)).attempts(100).open_loop().then(|_, _| ());
        self.on_start(ctx);
    }
}

#[test]
fn the_same_requests_give_the_same_measures_whoever_makes_them() {
    let measure = |add_client: &dyn Fn(&mut Simulation, NodeId)| {
        let mut sim = Simulation::new(1);
        let metrics = sim.observe(Metrics::default());
        let server = server(&mut sim);
        add_client(&mut sim, server);
        sim.schedule(seconds(5), Fault::Pause(server));
        sim.schedule(seconds(12), Fault::Resume(server));
        sim.run_for(seconds(20));
        sim.drain(metrics).measures()
    };

    let client = measure(&|sim, server| {
        let options = ClientOptions {
            arrivals: open(),
            timeout: seconds(2),
            attempts: 100,
            ..ClientOptions::default()
        };
        sim.add_client_running(
            "client",
            Client::with_workload(Rpc::default(), Same(Work::Read(0)), server, options),
        );
    });
    let process =
        measure(&|sim, server| _ = sim.add_part(|sim| sim.add_client_running("client", Caller(server))));
    let mut spawned = measure(&|sim, server| {
        let ask = async move |node: Node| loop {
            node.sleep(milliseconds(100)).await;
            node.spawn(node.call(server, Work::Read(0)).timeout(seconds(2)).attempts(100));
        };
        sim.add_client_running("client", Async::new(ask));
    });

    assert_near(client.availability(), 0.75);
    assert_eq!(client, process);
    // Without `open_loop`, only the choice between the two fractions differs.
    assert_eq!(std::mem::take(&mut spawned.closed_loops), 1);
    assert_eq!(client, spawned);
}

#[test]
fn a_slow_server_is_available_and_a_dead_one_is_not() {
    for arrivals in [closed, open] {
        let slow = measure(Work::Read(3_000), arrivals(), &[]);
        assert_eq!((slow.availability(), slow.longest_outage), (Some(1.0), Duration::ZERO));
        assert_eq!(slow.latencies.len() as u64, slow.invoked);
        assert!(slow.completed < slow.invoked, "throughput leaves out the drain");

        for (at, truth) in [(0, 0.0), (10, 0.5)] {
            let dead = measure(Work::Read(0), arrivals(), &[(at, Fault::Crash(NodeId::new(0)))]);
            assert_near(dead.availability(), truth);
            assert_eq!(dead.unanswered.whole, dead.invoked);
        }
    }
}

#[test]
fn a_client_that_has_crashed_has_no_outage() {
    assert_near(measure(Work::Read(50), closed(), &[(10, Fault::Crash(NodeId::new(1)))]).availability(), 1.0);
}

#[test]
fn calls_between_servers_count_only_on_request() {
    let tiers = |(), sim: &mut Simulation| {
        let server = server(sim);
        let forward =
            move |node: Node| node.server(async move |work: Work| _ = node.call(server, work).await);
        let gateway = sim.add("gateway", Async::new(forward)).id();
        client(sim, gateway, Work::Read(0), open(), seconds(1));
    };
    let settings = || Sweep::over("nothing", [()]);
    let fastest = [settings(), settings().server_calls()]
        .map(|it| it.run(0..1, seconds(2), tiers).settings[0].latency(0.0));
    assert_eq!(fastest, [20, 10].map(|it| Some(milliseconds(it))));
}

/// An M/M/1 queue that completes 100 requests per second.
fn queue((rate, timeout): (u32, u64), sim: &mut Simulation) {
    let server = server(sim);
    sim.set_processing_time(server, exponential(milliseconds(10)));
    client(sim, server, Work::Read(0), Arrivals::Open(exponential(seconds(1) / rate)), milliseconds(timeout));
}

#[test]
fn overload_is_reported_even_if_clients_give_up() {
    let settings = Sweep::over("load", [(50, 60_000), (130, 60_000), (130, 200)]).warm_up(seconds(2));
    let sweep = settings.run_parallel(0..6, seconds(10), queue);
    let warnings = Vec::from_iter(sweep.settings.iter().map(|runs| runs.warnings()));
    assert_eq!(warnings, [vec![], vec![Warning::Overload], vec![Warning::Overload]]);
    let figure = sweep.draw(&"y=p50".parse().expect("a plot")).expect("a figure");
    assert!(figure.svg().contains("overloaded"));
}

#[test]
#[should_panic(expected = "a process panicked in the cool-down")]
fn a_panic_after_the_end_of_a_run_fails_its_sweep() {
    _ = Sweep::over("work", [2]).run_parallel(0..1, seconds(1), |work, sim: &mut Simulation| {
        let serve = async move |node: Node| {
            node.recv::<Call<Work>>().await;
            node.sleep(seconds(work)).await;
            panic!("too late");
        };
        let server = sim.add("server", Async::new(serve)).id();
        client(sim, server, Work::Read(0), closed(), seconds(5));
    });
}

#[test]
fn an_empty_start_is_reported_for_the_measures_that_it_moves() {
    let sweep = Sweep::over("load", [(85, 60_000)]).run_parallel(0..300, milliseconds(500), queue);
    assert_eq!(sweep.settings[0].warnings(), [Warning::NotSettled]);
    let warns = |plot: &str| {
        sweep.draw(&plot.parse().expect("a plot")).expect("a figure").svg().contains("not settled")
    };
    assert_eq!(["y=mean", "y=throughput"].map(warns), [true, false]);
}

#[test]
fn few_samples_leave_p99_open() {
    let sweep = Sweep::over("load", [(85, 60_000)]).run_parallel(0..20, seconds(4), queue);
    let high = |measure| sweep.settings[0].value(&measure).expect("a latency").band().expect("a band")[1];
    assert!(high(Measure::P50).is_finite() && high(Measure::P99).is_infinite());
    let figure = sweep.draw(&"y=p99".parse().expect("a plot")).expect("a figure");
    assert!(figure.svg().contains("no upper bound"));
}

#[test]
fn groups_count_the_runs_that_lack_them_on_any_number_of_threads() {
    let mixed = |_, sim: &mut Simulation| {
        let server = server(sim);
        client(sim, server, Work::Read(0), open(), seconds(1));
        if sim.seed() >= 3 {
            client(sim, server, Work::Write(30), open(), seconds(1));
        }
    };
    let settings = || Sweep::over("key", [1]);
    let sweep = settings().run(0..6, seconds(2), mixed);
    assert_eq!(sweep.settings, settings().run_parallel(0..6, seconds(2), mixed).settings);

    let draw = |plot: &str| {
        sweep.draw(&plot.parse().expect(plot)).map_or_else(|error| error.to_string(), |it| it.csv)
    };
    for (plot, expected) in [
        ("x=operation,y=load", ["1,Read,10,", "1,Write,5,"]),
        ("x=time,y=p50,lines=operation", ["1,Read,1,10,", "1,Write,1,40,"]),
        ("x=operation,y=p50,only=Wirte", ["Wirte", "\"Write\""]),
        ("y=p50,lines=region", ["region", "topology"]),
        ("y=messages,lines=operation", ["messages", "no value for each"]),
    ] {
        assert!(expected.iter().all(|text| draw(plot).contains(text)), "{plot}: {}", draw(plot));
    }
}

#[test]
fn recovery_takes_as_long_as_the_crash_and_is_open_without_a_repair() {
    let sweep = Sweep::over("restart", [3, 1_000]).run(0..1, seconds(5), |restart, sim| {
        let server = server(sim);
        client(sim, server, Work::Read(0), open(), milliseconds(50));
        sim.schedule(seconds(1), Fault::Crash(server));
        sim.schedule(seconds(restart), Fault::Restart(server));
    });
    let [repaired, lasting] = [0, 1].map(|it| sweep.settings[it].value(&Measure::Recovery).expect("a fault"));
    assert_eq!(repaired.value(), 2.01);
    assert_eq!(lasting.band().expect("a band")[1], f64::INFINITY);
}

#[test]
fn a_percentile_is_the_nearest_rank_although_its_fraction_is_rounded() {
    let values = Vec::from_iter(1..=1_000);
    for tenths in 1..=1_000 {
        assert_eq!(percentile(&values, f64::from(tenths) / 10.0 / 100.0), Some(tenths));
    }
}

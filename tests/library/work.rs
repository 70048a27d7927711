//! Work stands still while its node is paused, and timeouts go on.

use netsplit::fault::Fault;
use netsplit::observe::impact::Impact;
use netsplit::process::station::Order;
use netsplit::simulation::Handle;
use netsplit::simulation::clock::Offset;
use netsplit::simulation::time::{Duration, Time};
use netsplit::{prelude::*, service::*};

/// Starts 10 s of work and a timeout of 10 s. Keeps the true time and the clock of work at the end of each, in seconds.
#[derive(Clone, Debug, Default, Hash)]
struct Worker {
    ends: Vec<(&'static str, u64, u64)>,
}

impl Process for Worker {
    type Message = ();
    type Timer = &'static str;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.start_work("work", seconds(10));
        ctx.set_timer("timeout", seconds(10));
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<Self>) {}

    fn on_timer(&mut self, timer: &'static str, ctx: &mut Context<Self>) {
        self.ends.push((timer, whole_seconds(ctx.true_time()), whole_seconds(ctx.work_clock())));
    }
}

fn whole_seconds(time: Time) -> u64 {
    time.as_seconds().round() as u64
}

fn stage() -> (Simulation<()>, Handle<Worker>) {
    let mut sim = Simulation::new(1);
    let worker = sim.add("worker", Worker::default());
    (sim, worker)
}

/// Returns the ends of a worker with these pauses, each from one second until another.
fn ends(pauses: &[(u64, u64)]) -> Vec<(&'static str, u64, u64)> {
    let (mut sim, worker) = stage();
    for &(from, until) in pauses {
        sim.schedule(seconds(from), Fault::Pause(worker.id()));
        sim.schedule(seconds(until), Fault::Resume(worker.id()));
    }
    sim.run();
    sim[worker].ends.clone()
}

#[test]
fn a_pause_delays_work_but_no_timeout() {
    assert_eq!(ends(&[]), [("work", 10, 10), ("timeout", 10, 10)]);
    assert_eq!(ends(&[(2, 7)]), [("timeout", 10, 5), ("work", 15, 10)]);
    assert_eq!(ends(&[(8, 13)]), [("timeout", 13, 8), ("work", 15, 10)]);
    assert_eq!(ends(&[(1, 2), (3, 6)]), [("timeout", 10, 6), ("work", 14, 10)]);
}

#[test]
fn overlapping_pauses_count_once() {
    assert_eq!(ends(&[(2, 5), (4, 7), (3, 4)]), [("timeout", 10, 5), ("work", 15, 10)]);
}

#[test]
fn work_that_is_done_as_a_pause_begins_keeps_its_place() {
    assert_eq!(ends(&[(10, 12)]), [("work", 12, 10), ("timeout", 12, 10)]);
}

#[test]
fn a_crash_in_a_pause_loses_the_work() {
    let (mut sim, worker) = stage();
    let faults = [Fault::Pause, Fault::Crash, Fault::Restart, Fault::Resume, Fault::Pause, Fault::Resume];
    for (at, fault) in (1..).zip(faults) {
        sim.schedule(seconds(at), fault(worker.id()));
    }
    sim.run();

    // The work begins again at 3 s, and only the second pause delays it.
    let ends = Vec::from_iter(sim[worker].ends.iter().map(|(timer, at, _)| (*timer, *at)));
    assert_eq!(ends, [("timeout", 13), ("work", 14)]);
}

#[test]
fn work_resumes_on_the_clock_that_the_node_has_then() {
    let (mut sim, worker) = stage();
    sim.run_for(seconds(2));
    sim.pause(worker);
    sim.run_for(seconds(2));
    sim.jump_clock(worker, Offset::ahead(seconds(100)));
    sim.drift_clock(worker, 1_000_000);
    sim.run_for(seconds(1));
    sim.resume(worker);
    sim.run();

    // The remaining 8 s pass twice as fast.
    assert_eq!(sim[worker].ends[1], ("work", 9, 10));
}

#[test]
fn a_pause_has_an_effect_if_it_suspends_work() {
    let has_effect = |works: bool| {
        let mut sim = Simulation::new(1);
        let impact = sim.observe(Impact::default());
        let wait = async move |node: Node| match works {
            true => node.work(seconds(10)).await,
            false => node.sleep(seconds(10)).await,
        };
        let node = sim.add("node", Async::new(wait));
        sim.schedule(seconds(2), Fault::Pause(node.id()));
        sim.schedule(seconds(7), Fault::Resume(node.id()));
        sim.run();
        (sim.observer(impact).applied()[0].touched, whole_seconds(sim.now()))
    };
    assert_eq!(has_effect(true), (true, 15));
    assert_eq!(has_effect(false), (false, 10));
}

#[derive(Clone, Debug, Hash)]
struct Job;
impl Request for Job {
    type Response = ();
}

/// Sends four jobs at once to a server that is paused at 1 s, and returns when each is done. It has one worker if there is an order.
fn served(order: Option<Order>, pause: Duration) -> Vec<Time> {
    let mut sim = Simulation::new(1);
    sim.set_delay(milliseconds(0));
    let server = Async::new(move |node: Node| {
        let work = netsplit::distribution::uniform(seconds(2)..=seconds(9));
        let server = node.server(async |Job| ()).service_time(work);
        match order {
            Some(order) => server.workers(1).order(order),
            None => server,
        }
    });
    let server = sim.add("server", server);
    if !pause.is_zero() {
        sim.schedule(seconds(1), Fault::Pause(server.id()));
        sim.schedule(seconds(1) + pause, Fault::Resume(server.id()));
    }

    sim.run_client("user", async move |node| {
        let ask = async move || {
            node.call(server, Job).timeout(seconds(100)).await.unwrap();
            node.now()
        };
        let (first, second) = join(join(ask(), ask()), join(ask(), ask())).await;
        vec![first.0, first.1, second.0, second.1]
    })
}

#[test]
fn a_pause_delays_all_jobs_of_a_server_by_its_duration() {
    use Order::*;

    let orders = [FirstCome, LastCome, ProcessorSharing, ShortestFirst, Priority, ShortestRemaining];
    for order in orders.map(Some).into_iter().chain([None]) {
        let delayed = Vec::from_iter(served(order, Duration::ZERO).into_iter().map(|end| end + seconds(5)));
        assert_eq!(served(order, seconds(5)), delayed, "{order:?}");
    }
}

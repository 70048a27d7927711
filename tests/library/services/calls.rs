//! Calls: ids, timeouts, retries, and what observers see of them.

use super::{Add, counter};
use netsplit::checker::history::History;
use netsplit::client::{Client, ClientOptions, RequestId, Script};
use netsplit::observe::metrics::Metrics;
use netsplit::observe::record::{Observer, Record};
use netsplit::process::{Mark, Outcome};
use netsplit::simulation::time::Time;
use netsplit::{prelude::*, service::*};

/// Keeps the ids of calls, and answers each with its number after 100 ms.
fn slow_server() -> Async<Vec<(RequestId, Time)>> {
    Async::with_state(Vec::new(), async |node| {
        loop {
            let (_, call) = node.recv::<Call<Add>>().await;
            node.state(|seen| seen.push((call.id, node.now())));
            node.spawn(async move {
                node.sleep(milliseconds(100)).await;
                node.reply(&call, call.id.operation);
            });
        }
    })
}

/// Calls once at each start, and keeps all results.
#[derive(Clone, Debug, Hash)]
struct Caller(NodeId, Vec<Result<u64, TimedOut>>);

#[derive(Clone, Debug, Hash)]
struct Added(Add, Result<u64, TimedOut>);

impl Process for Caller {
    type Message = Added;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.call(self.0, Add).attempts(2).then(Added);
    }
    fn on_message(&mut self, _: NodeId, Added(Add, result): Added, _: &mut Context<Self>) {
        self.1.push(result);
    }
}

#[test]
fn a_reply_from_before_a_crash_answers_no_later_call() {
    let mut sim = Simulation::<Added>::new(1);
    let server = sim.add_part(|sim| sim.add("server", slow_server()));
    let process = sim.add("process", Caller(server.id(), Vec::new()));
    let task = Async::with_state(None, async move |node| {
        let result = node.call(server, Add).await;
        node.state(|kept| *kept = Some(result));
    });
    let task = sim.add_part(|sim| sim.add("task", task));
    sim.run_for(milliseconds(50));
    sim.crash((process, task));
    sim.restart((process, task));
    sim.run();
    assert_eq!((&*sim[process].1, *sim[task]), (&[Ok(2)][..], Some(Ok(2))));

    sim.crash((server, process));
    sim.restart(process);
    let began = sim.now();
    sim.run();
    assert_eq!((&*sim[process].1, sim.now()), (&[Err(TimedOut)][..], began + seconds(2)));
}

#[test]
fn retries_keep_their_id_and_back_off() {
    let mut sim = Simulation::new(1);
    sim.set_delay(milliseconds(1));
    let server = sim.add("server", slow_server());
    let call = move |node: Node| {
        node.call(server, Add).timeout(milliseconds(5)).attempts(5).backoff(milliseconds(4), milliseconds(10))
    };
    assert_eq!(sim.run_client("client", call), Err(TimedOut));
    assert!(sim[server].iter().all(|(id, _)| id.operation == 1));
    let pauses: Vec<_> = sim[server].windows(2).map(|pair| pair[1].1 - pair[0].1 - milliseconds(5)).collect();
    assert_eq!(pauses.len(), 4);
    assert!(
        pauses
            .iter()
            .zip([4, 8, 10, 10])
            .all(|(pause, most)| !pause.is_zero() && *pause <= milliseconds(most))
    );
}

#[test]
fn a_node_moves_on_to_the_next_server_and_stays_there() {
    let mut sim = Simulation::new(1);
    sim.set_delay(milliseconds(1));
    let servers = sim.add_group("counter", 2, |_, _| counter());
    sim.crash(servers[0]);
    let results = sim.run_client("client", async move |node| {
        (node.call(&servers, Add).attempts(2).await, node.call(&servers, Add).await)
    });
    assert_eq!((results, sim.now()), ((Ok(1), Ok(2)), Time::ZERO + milliseconds(1_004)));
}

#[derive(Clone, Debug, Hash)]
struct Halve(u64);

impl Request for Halve {
    type Response = Option<u64>;
    fn is_failure(half: &Option<u64>) -> bool {
        half.is_none()
    }
    fn is_refusal(_: &Option<u64>) -> bool {
        true
    }
}

fn halver() -> Async {
    Async::new(|node| node.server(async |Halve(number)| (number % 2 == 0).then_some(number / 2)))
}

#[test]
fn calls_are_operations_of_metrics_and_histories() {
    let mut sim = Simulation::new(1);
    sim.set_delay(milliseconds(1));
    sim.set_duplication(0.9);
    let (metrics, history) =
        (sim.observe(Metrics::default()), sim.observe(History::<Halve, Option<u64>>::new()));
    let server = sim.add("server", halver());
    sim.run_client("client", async move |node| {
        assert_eq!(node.call(server, Halve(4)).await, Ok(Some(2)));
        assert_eq!(node.call(server, Halve(3)).await, Ok(None));
        assert!(node.timeout(microseconds(1), node.call(server, Halve(2))).await.is_err());
        assert!(
            node.timeout(seconds(1), node.recv::<AnyMessage>()).await.is_err(),
            "late replies are dropped"
        );
    });
    let metrics = sim.observer(metrics);
    assert_eq!(
        [Outcome::Ok, Outcome::Failed, Outcome::Unknown].map(|outcome| metrics.count(outcome)),
        [1; 3]
    );
    assert_eq!(metrics.latencies(), [milliseconds(2)]);
    assert_eq!(sim.observer(history).operations().len(), 3);
    assert!(sim.is_at_rest());
}

#[test]
fn a_client_generates_load_without_a_protocol_of_its_own() {
    let mut sim = Simulation::new(1);
    let metrics = sim.observe(Metrics::default());
    let (server, script) = (sim.add("server", halver()), Script([2, 3, 4].map(Halve).into()));
    sim.add_client_running(
        "client",
        Client::with_workload(Rpc::default(), script, server, ClientOptions::default()),
    );
    sim.run();
    assert_eq!([Outcome::Ok, Outcome::Failed].map(|outcome| sim.observer(metrics).count(outcome)), [2, 1]);
}

#[test]
fn a_refused_request_is_marked_for_calls_and_for_clients() {
    struct Marks(Vec<(u64, Mark)>);
    impl Observer for Marks {
        fn observe(&mut self, _: Record<'_>) {}
        fn observe_mark(&mut self, _: Time, id: RequestId, mark: Mark) {
            self.0.push((id.operation, mark));
        }
    }

    let mut sim = Simulation::new(1);
    let marks = sim.observe(Marks(Vec::new()));
    let server = sim.add("server", halver());
    sim.run_client("caller", move |node| node.call(server, Halve(3))).unwrap();
    let script = Script(vec![Halve(4), Halve(3)]);
    sim.add_client_running(
        "load",
        Client::with_workload(Rpc::default(), script, server, ClientOptions::default()),
    );
    sim.run();
    assert_eq!(sim.observer(marks).0, [(1, Mark::Refused), (2, Mark::Refused)]);
}

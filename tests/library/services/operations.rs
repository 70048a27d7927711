//! Operations that consist of several calls.

use super::{Add, assert_has, counter, panic_of};
use netsplit::checker::history::History;
use netsplit::observe::metrics::Metrics;
use netsplit::process::Outcome;
use netsplit::{nemesis, prelude::*, service::*};

/// Its response is the total, and an odd one leaves its outcome unknown.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
struct AddSome(u64);

impl Request for AddSome {
    type Response = u64;
    fn is_unknown(total: &u64) -> bool {
        total % 2 == 1
    }
}

async fn add_some(node: Node, count: u64) -> Result<u64, TimedOut> {
    let steps = async {
        let mut total = 0;
        for _ in 0..count {
            total = node.call(node.find("counter"), Add).await?;
        }
        Ok(total)
    };
    node.operation(AddSome(count), steps).await
}

fn cluster<F: Future<Output = ()> + Send + 'static>(seed: u64, client: fn(Node) -> F) -> Simulation {
    let mut sim = Simulation::new(seed);
    sim.set_delay(milliseconds(10));
    sim.add("counter", counter());
    sim.add_client_running("client", Async::new(client));
    sim
}

/// Returns the numbers of operations that have succeeded, of those with an unknown outcome, and of all.
fn outcomes(mut sim: Simulation) -> [usize; 3] {
    let metrics = sim.observe(Metrics::default());
    sim.run();
    let metrics = sim.observer(metrics);
    [metrics.count(Outcome::Ok), metrics.count(Outcome::Unknown), metrics.operations().len()]
}

#[test]
fn an_operation_stands_for_its_calls() {
    let mut sim = cluster(0, |node| async move { _ = add_some(node, 2).await });
    let history = sim.observe(History::<AddSome, u64>::new());
    sim.run();

    let [operation] = sim.observer(history).operations() else { panic!("one operation") };
    assert_eq!((&operation.operation, operation.response), (&AddSome(2), Some(2)));
    assert_eq!(operation.responded.and_then(|it| it.time).map(|it| it.as_nanoseconds()), Some(40_000_000));
}

#[test]
fn calls_beside_an_operation_count_and_nested_operations_do_not() {
    let beside =
        |node: Node| async move { _ = join(add_some(node, 3), node.call(node.find("counter"), Add)).await };
    assert_eq!(outcomes(cluster(0, beside)), [2, 0, 2]);

    let nested = |node: Node| async move { _ = node.operation(AddSome(2), add_some(node, 2)).await };
    assert_eq!(outcomes(cluster(0, nested)), [1, 0, 1]);
}

#[test]
fn the_outcome_is_unknown_after_a_drop_or_if_the_response_says_so() {
    let dropped = |node: Node| async move { _ = node.timeout(milliseconds(25), add_some(node, 2)).await };
    assert_eq!(outcomes(cluster(0, dropped)), [0, 1, 1]);
    assert_eq!(outcomes(cluster(0, |node| async move { _ = add_some(node, 1).await })), [0, 1, 1]);
}

#[test]
fn operations_survive_faults_and_searches() {
    let client = |node: Node| async move {
        for count in [2, 4] {
            _ = add_some(node, count).await;
            node.checkpoint();
        }
    };
    let sweep = netsplit::check(move |seed| cluster(seed, client)).faults(nemesis::all()).seeds(0..10);
    sweep.always("all is well", |_| true).allow_unanswered().run();
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn an_answer_of_unknown_outcome_is_no_timeout() {
    let client = |node: Node| async move {
        while !node.is_draining() {
            let steps = async { node.call(node.find("counter"), Add).await.map(|_| 1) };
            _ = node.operation(AddSome(1), steps).await;
        }
    };
    let report =
        panic_of(|| netsplit::check(move |seed| cluster(seed, client)).seeds(0..1).progress("it adds").run());
    assert_has(&report, "unknown outcome");
    assert!(!report.contains("timed out") && !report.contains("times out"), "{report}");
}

#[test]
fn an_index_is_chosen_as_a_number_is() {
    let chosen = |choose: fn(Node<Vec<usize>>) -> usize| {
        let mut sim: Simulation = Simulation::new(7);
        let main = async move |node: Node<Vec<usize>>| {
            let all = Vec::from_iter((0..20).map(|_| choose(node)));
            node.state(|state| *state = all);
        };
        let node = sim.add("node", Async::with_state(Vec::new(), main));
        sim.run();
        sim[node].to_vec()
    };
    assert_eq!(chosen(|node| node.choose_index(5)), chosen(|node| node.choose(5) as usize));
}

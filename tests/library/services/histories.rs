//! Calls between servers enter histories only on request, or if there are no clients.

use super::{Add, assert_has, counter, panic_of};
use netsplit::check::Promise;
use netsplit::checker::Specification;
use netsplit::checker::history::History;
use netsplit::explorer::Verdict;
use netsplit::{prelude::*, service::*};

struct Counts;

impl Specification for Counts {
    type State = u64;
    type Operation = Add;
    type Response = u64;

    fn initial(&self) -> u64 {
        0
    }

    fn step(&self, total: &u64, _: &Add, response: Option<&u64>) -> Option<u64> {
        response.is_none_or(|response| *response == total + 1).then_some(total + 1)
    }
}

fn proxied(seed: u64) -> Simulation {
    let mut sim = Simulation::new(seed);
    // The proxy relies on an answer in time.
    sim.set_delay(milliseconds(5));
    let server = sim.add("server", counter());
    let proxy = Async::new(move |node| node.server(async move |Add| node.call(server, Add).await.unwrap()));
    let proxy = sim.add("proxy", proxy);
    sim.add_client_running("client", Async::new(async move |node| _ = node.call(proxy, Add).await));
    sim
}

fn without_clients(seed: u64) -> Simulation {
    let mut sim = Simulation::new(seed);
    let server = sim.add("server", counter());
    sim.add("worker", Async::new(async move |node| _ = node.call(server, Add).await));
    sim
}

#[test]
fn a_proxy_is_linearizable_unless_its_calls_are_requested() {
    netsplit::check(proxied).linearizable(Counts).run();
    let search = || netsplit::explore(proxied).timers(0);
    search().promises([Promise::linearizable(Counts)]).run().assert_holds();
    search()
        .always_of_history("linearizable", |history| history.is_linearizable(&Counts))
        .run()
        .assert_holds();

    let all = || [Promise::linearizable(Counts).with_server_calls()];
    let failure = panic_of(|| netsplit::check(proxied).promises(all()).run());
    assert_has(&failure, "is violated");
    assert!(matches!(search().promises(all()).run().verdict, Verdict::Violated(_)));
}

#[test]
fn the_calls_of_servers_count_until_there_is_a_client() {
    let mut sim = without_clients(1);
    let histories =
        [History::<Add, u64>::new(), History::new().with_server_calls()].map(|it| sim.observe(it));
    sim.run();
    assert_eq!(histories.map(|it| sim.observer(it).len()), [1, 1]);

    sim.run_client("client", |node| node.call(NodeId::new(0), Add)).unwrap();
    assert_eq!(histories.map(|it| sim.observer(it).len()), [1, 2]);
}

#[test]
fn a_check_fails_if_only_servers_have_its_operations() {
    let scenario = |seed| {
        let mut sim = without_clients(seed);
        sim.add_mailbox("client");
        sim
    };
    assert_has(&panic_of(|| netsplit::check(scenario).linearizable(Counts).run()), "with_server_calls()");

    let explored = netsplit::explore(scenario).promises([Promise::linearizable(Counts)]).run();
    assert_has(&panic_of(|| explored.assert_holds()), "with_server_calls()");
}

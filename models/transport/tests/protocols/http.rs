//! HTTP connections: how many round trips requests take, and who waits for a slow one.

use netsplit::distribution::{Distribution, constant, exponential, mixture};
use netsplit::fault::Edit;
use netsplit::network::Link;
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::simulation::time::Duration;
use netsplit_models_transport::http::{Http, Mode, Parameters};
use netsplit_scenario::model::{Model, Setup};

/// Runs the model for this long, with a round trip of 100 ms between proxy and server, and none between clients and proxy.
/// Returns the latencies in the order of the requests.
fn latencies(parameters: &Parameters, span: Duration) -> Vec<Duration> {
    let link = |delay| Link { delay: constant(delay), ..Link::default() };
    let mut setup = Setup { link: link(milliseconds(50)), ..Setup::default() };
    for (from, to) in [("client", "proxy"), ("proxy", "client")] {
        setup.links.insert((from.to_string(), to.to_string()), link(Duration::ZERO));
    }
    let mut sim = Http.simulation(parameters, &setup, 1).expect("valid parameters");
    let metrics = sim.observe(Metrics::default());
    sim.run_for(span);
    sim.observer(metrics).operations().iter().filter_map(|operation| operation.latency()).collect()
}

const ROUND_TRIP: Duration = Duration::from_millis(100);

/// All clients ask at the same time, as a browser does for the images of a page.
fn page(objects: usize, connections: usize, mode: Mode) -> Parameters {
    Parameters {
        clients: objects,
        arrivals: constant(seconds(10)),
        mode,
        connections,
        work: constant(Duration::ZERO),
        timeout: seconds(100),
        ..Parameters::default()
    }
}

/// Kurose and Ross, "Computer Networking", section 2.2: without keep-alive each object takes two round trips, and with
/// pipelining all together take one after the handshake.
#[test]
fn a_page_takes_as_many_round_trips_as_in_the_textbook() {
    for (objects, connections) in [(10_usize, 1), (10, 5), (7, 3)] {
        let rounds = objects.div_ceil(connections) as u32;
        let modes = [
            (Mode::Close, 2 * rounds),
            (Mode::KeepAlive, 1 + rounds),
            (Mode::Pipelining, 2),
            (Mode::Http2, 2),
        ];
        for (mode, round_trips) in modes {
            let latencies = latencies(&page(objects, connections, mode), seconds(19));
            assert_eq!(latencies.len(), objects);
            let last = latencies.iter().max().expect("a latency");
            assert_eq!(*last, round_trips * ROUND_TRIP, "{objects} over {connections}, {mode:?}");
        }
    }
}

/// RFC 9113, sections 5.4.2 and 9.1. A stream is given up after 200 ms, and the server needs 300 ms for one request in ten.
#[test]
fn a_late_response_costs_http_2_a_stream_and_http_1_1_its_connection() {
    let sent = |mode: Mode, work: Distribution| {
        let arrivals = exponential(milliseconds(100));
        let timeout = milliseconds(200);
        let parameters = Parameters { clients: 2, arrivals, mode, work, timeout, ..Parameters::default() };
        let mut sim = Http.simulation(&parameters, &Setup::default(), 1).expect("valid parameters");
        sim.set_delay(milliseconds(20));
        let metrics = sim.observe(Metrics::default());
        sim.run_for(seconds(60));
        let sent = sim.observer(metrics).sent_by_kind();
        ["Syn", "ResetStream"].map(|kind| sent.get(kind).copied().unwrap_or(0))
    };
    let work = || mixture([(0.9, milliseconds(5)), (0.1, milliseconds(300))]);
    let [connections, resets] = sent(Mode::Http2, work());
    assert!(connections == 1 && resets > 100, "{connections} {resets}");
    let [connections, resets] = sent(Mode::Pipelining, work());
    assert!(connections > 50 && resets == 0, "{connections} {resets}");
}

/// The answer to the PING does not come either.
#[test]
fn http_2_opens_another_connection_when_the_old_one_is_broken() {
    let parameters =
        Parameters { timeout: seconds(1), work: constant(milliseconds(100)), ..page(3, 1, Mode::Http2) };
    let mut sim = Http.simulation(&parameters, &Setup::default(), 1).expect("valid parameters");
    sim.set_delay(milliseconds(20));
    let metrics = sim.observe(Metrics::default());
    let server = sim.world().find("server").expect("a server");
    sim.run_for(milliseconds(10_100));
    sim.crash(server);
    sim.run_for(seconds(3));
    sim.restart(server);
    sim.run_for(seconds(6));
    let metrics = sim.observer(metrics);
    assert!(metrics.sent_by_kind()["Syn"] > 1);
    assert_eq!(metrics.count(Outcome::Ok), 3);
}

/// TCP sends it again after 200 ms, and delivers in order.
#[test]
fn a_lost_response_delays_all_streams_of_its_connection() {
    for (lost, latency) in [(None, 80), (Some("n0>n1#2"), 280)] {
        let mut sim =
            Http.simulation(&page(3, 1, Mode::Http2), &Setup::default(), 1).expect("valid parameters");
        sim.set_delay(milliseconds(20));
        let (proxy, clients) = (NodeId::new(1), [2, 3, 4].map(NodeId::new));
        let at_once = Link { delay: constant(Duration::ZERO), ..Link::default() };
        sim.set_links(clients, proxy, &at_once);
        sim.set_links(proxy, clients, &at_once);
        if let Some(lost) = lost {
            sim.edit(Edit::drop(lost).of_kind("Response"));
        }
        let metrics = sim.observe(Metrics::default());
        sim.run_for(seconds(19));
        let metrics = sim.observer(metrics);
        assert_eq!(metrics.sent_by_kind()["Syn"], 1);
        assert_eq!(metrics.latencies(), [milliseconds(latency); 3]);
    }
}

/// The server has 300 ms of work. It restarts after 100 ms.
#[test]
fn a_killed_server_is_noticed_at_once_and_a_crashed_one_after_the_time_out() {
    let latency = |is_killed: bool| {
        let work = constant(milliseconds(300));
        let parameters = Parameters { timeout: seconds(1), work, ..page(1, 1, Mode::KeepAlive) };
        let mut sim = Http.simulation(&parameters, &Setup::default(), 1).expect("valid parameters");
        sim.set_delay(milliseconds(10));
        let metrics = sim.observe(Metrics::default());
        let server = sim.world().find("server").expect("a server");
        sim.run_for(milliseconds(10_130));
        if is_killed {
            sim.kill(server)
        } else {
            sim.crash(server)
        }
        sim.restart(server);
        sim.run_for(seconds(5));
        sim.observer(metrics).latencies()[0]
    };
    assert!(latency(true) < milliseconds(600), "{:?}", latency(true));
    assert!(latency(false) > milliseconds(1_300), "{:?}", latency(false));
}

/// An M/D/1 queue: the mean latency is S + load S / 2 (1 - load), where S is the round trip with the work.
#[test]
fn a_connection_with_keep_alive_is_a_queue_with_one_server() {
    for (rate, work) in [(5, 0), (2, 200)] {
        let parameters = Parameters {
            clients: 1,
            arrivals: exponential(seconds(1) / rate),
            mode: Mode::KeepAlive,
            connections: 1,
            work: constant(milliseconds(work)),
            ..Parameters::default()
        };
        let latencies = latencies(&parameters, seconds(10_000));
        let mean = latencies.iter().sum::<Duration>().as_secs_f64() / latencies.len() as f64;
        let service = 0.1 + work as f64 / 1000.0;
        let load = f64::from(rate) * service;
        let expected = service + load * service / (2.0 * (1.0 - load));
        assert!((mean / expected - 1.0).abs() < 0.03, "{mean}, expected {expected}");
    }
}

/// With pipelining, a request also waits for a slow one that was sent while that took its time. Of Poisson arrivals at
/// rate r, with a share p of slow ones that take T longer, 1 - (1 - p) exp(-r p T) wait. With streams, only the share p.
#[test]
fn pipelined_requests_wait_for_the_slow_one_at_the_head_of_the_line_and_streams_do_not() {
    for (rate, slow, longer, share) in [(20, 0.05, 300, 0.2962), (10, 0.1, 200, 0.2631)] {
        for (mode, expected) in [(Mode::Pipelining, share), (Mode::Http2, slow)] {
            let parameters = Parameters {
                clients: 1,
                arrivals: exponential(seconds(1) / rate),
                mode,
                connections: 1,
                work: mixture([(1.0 - slow, Duration::ZERO), (slow, milliseconds(longer))]),
                ..Parameters::default()
            };
            let latencies = latencies(&parameters, seconds(2000));
            let wait = latencies.iter().filter(|latency| **latency > ROUND_TRIP).count();
            let measured = wait as f64 / latencies.len() as f64;
            assert!((measured - expected).abs() < 0.02, "{mode:?}: {measured}, expected {expected}");
        }
    }
}

//! TCP: each test is a sentence of an RFC, or a result that textbooks give.

use netsplit::fault::Edit;
use netsplit::nemesis::{crashes, partitions, pauses, slow_links};
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit_models_transport::tcp::{CWND, Host, Mistake, Parameters, SSTHRESH, Segment, State, Tcp};
use netsplit_scenario::model::{Model, Setup};
use std::time::Duration;

/// Returns senders and receivers with a constant delay between them.
fn hosts(parameters: &Parameters, delay: u64) -> Simulation<Segment> {
    let mut sim = Tcp.simulation(parameters, &Setup::default(), 1).expect("in range");
    sim.set_delay(milliseconds(delay));
    sim
}

/// A single connection with this number of data segments.
fn one(segments: u64) -> Parameters {
    Parameters { segments, connections: 1, ..Parameters::default() }
}

fn host(sim: &Simulation<Segment>, node: usize) -> &Host {
    sim.world().get(NodeId::new(node)).expect("it is up")
}

/// Runs to the end. Returns the values that `get` has in turn.
fn history<T: PartialEq>(sim: &mut Simulation<Segment>, get: impl Fn(&Simulation<Segment>) -> T) -> Vec<T> {
    let mut values = vec![get(sim)];
    while sim.step() {
        let value = get(sim);
        if values.last() != Some(&value) {
            values.push(value);
        }
    }
    values
}

// ---- RFC 9293: connections ----

#[test]
fn a_connection_goes_through_the_states_of_the_rfc() {
    use State::*;
    let states = |node: usize| history(&mut hosts(&one(10), 50), |sim| host(sim, node).state());
    assert_eq!(states(0), [Closed, SynSent, Established, FinWait1, FinWait2, TimeWait, Closed]);
    // It closes as soon as it is told that there is no more data, so CLOSE-WAIT takes no time.
    assert_eq!(states(1), [Listen, SynReceived, Established, LastAck, Listen]);
}

#[test]
fn three_messages_open_a_connection_and_four_close_it() {
    let mut sim = hosts(&one(1), 50);
    let metrics = sim.observe(Metrics::default());
    sim.run();
    let sent: Vec<(&str, u64)> =
        sim.observer(metrics).sent_by_kind().iter().map(|(kind, count)| (kind.as_str(), *count)).collect();
    // Acknowledgements of SYN, the data and both FIN.
    assert_eq!(sent, [("Ack", 4), ("Data", 1), ("Fin", 2), ("Syn", 1), ("SynAck", 1)]);
}

#[test]
fn an_old_syn_opens_no_connection() {
    let mut sim = hosts(&one(3), 50);
    sim.edit(Edit::duplicate("n0>n1#1", seconds(5)).of_kind("Syn"));
    sim.run_for(seconds(5));
    assert_eq!((host(&sim, 0).state(), host(&sim, 1).state()), (State::Closed, State::Listen));
    sim.run_until(|world| world.each::<Host>().any(|host| host.state() == State::SynReceived));
    // The sender answers with RST, because it has asked for no connection.
    sim.run();
    assert_eq!((host(&sim, 1).state(), host(&sim, 1).received()), (State::Listen, &[0, 1, 2][..]));
}

#[test]
fn after_a_crash_of_either_side_the_other_gives_the_connection_up() {
    for crashed in [0, 1] {
        let mut sim = hosts(&Parameters { connections: 2, ..one(100) }, 50);
        let metrics = sim.observe(Metrics::default());
        sim.run_until(|world| world.each::<Host>().any(|host| host.received().len() > 20));
        sim.crash(NodeId::new(crashed));
        sim.restart(NodeId::new(crashed));
        sim.run();
        assert!(host(&sim, 0).is_done());
        // The second connection carries everything.
        let received = host(&sim, 1).received();
        assert!(received.ends_with(&(100..200).collect::<Vec<_>>()), "{received:?}");
        let unknown = sim.observer(metrics).count(Outcome::Unknown);
        assert_eq!(unknown > 0, crashed == 1, "a crashed sender reports nothing");
    }
}

/// The copy of data from the first connection arrives in the second one.
#[test]
fn old_data_is_refused_unless_connections_begin_with_the_same_number() {
    let received = |mistake: Mistake| {
        let parameters = Parameters { connections: 2, msl: milliseconds(100), mistake, ..one(30) };
        let mut sim = hosts(&parameters, 50);
        sim.edit(Edit::duplicate("n0>n1#25", milliseconds(500)).of_kind("Data"));
        sim.run();
        host(&sim, 1).received().to_vec()
    };
    assert_eq!(received(Mistake::None), (0..60).collect::<Vec<_>>());
    assert_ne!(received(Mistake::ReusesNumbers), (0..60).collect::<Vec<_>>());
}

// ---- RFC 6298: the retransmission timeout ----

#[test]
fn the_timeout_approaches_the_round_trip() {
    let timeouts = |delay: u64| {
        let parameters = Parameters { minimum_rto: Duration::ZERO, ..one(20) };
        let all = history(&mut hosts(&parameters, delay), |sim| host(sim, 0).timeout().rto());
        all[..4].to_vec()
    };
    // One second before the first measurement. The last one has half a millisecond.
    let known = [seconds(1), milliseconds(300), milliseconds(250), microseconds(212_500)];
    assert_eq!(timeouts(50), known);
    assert_eq!(timeouts(20)[1..], [milliseconds(120), milliseconds(100), milliseconds(85)]);
}

#[test]
fn the_timeout_is_three_seconds_after_a_lost_syn() {
    let mut sim = hosts(&Parameters { minimum_rto: Duration::ZERO, ..one(20) }, 50);
    sim.edit(Edit::drop("n0>n1#1").of_kind("Syn"));
    let timeouts = history(&mut sim, |sim| host(sim, 0).timeout().rto());
    assert_eq!(timeouts[..4], [seconds(1), seconds(2), seconds(3), milliseconds(300)]);
}

#[test]
fn the_timeout_doubles_until_the_connection_is_given_up() {
    let mut sim = hosts(&Parameters { retries: 3, ..one(20) }, 50);
    sim.partition(NodeId::new(0), NodeId::new(1));
    let timeouts = history(&mut sim, |sim| host(sim, 0).timeout().rto());
    assert_eq!(timeouts, [1, 2, 4, 8].map(seconds));
    assert_eq!((host(&sim, 0).state(), sim.now().as_seconds().round()), (State::Closed, 15.0));
}

// ---- RFC 5681: congestion control ----

#[test]
fn slow_start_doubles_the_window_in_each_round_trip() {
    let mut sim = hosts(&Parameters { initial_window: 1, ..one(1000) }, 50);
    sim.run_until(|world| world.each::<Host>().any(|host| host.received().len() == 1));
    let mut received = vec![1];
    for _ in 0..5 {
        sim.run_for(milliseconds(100));
        received.push(host(&sim, 1).received().len());
    }
    assert_eq!(received, [1, 3, 7, 15, 31, 63]);
}

/// Section 3.1 of RFC 5681, and RFC 6928.
#[test]
fn the_initial_window_has_ten_segments_and_one_if_the_syn_or_its_acknowledgement_was_lost() {
    let first_window = |lost: Option<Edit>| {
        let mut sim = hosts(&one(1000), 50);
        lost.into_iter().for_each(|edit| sim.edit(edit));
        sim.run_until(|world| world.each::<Host>().any(|host| !host.received().is_empty()));
        sim.run_for(milliseconds(50));
        host(&sim, 1).received().len()
    };
    assert_eq!(first_window(None), 10);
    assert_eq!(first_window(Some(Edit::drop("n0>n1#1").of_kind("Syn"))), 1);
    assert_eq!(first_window(Some(Edit::drop("n1>n0#1").of_kind("SynAck"))), 1);
}

/// Section 3.2 of RFC 6582. The timer was set when the first loss was noticed, and the second one takes another round trip.
#[test]
fn the_first_partial_acknowledgement_restarts_the_timer_and_later_ones_do_not() {
    let time_outs = |lost: &[u64]| {
        // The timeout is a round trip and a half.
        let parameters = Parameters { minimum_rto: milliseconds(150), receive_window: 32, ..one(400) };
        let mut sim = hosts(&parameters, 50);
        lost.iter().for_each(|place| sim.edit(Edit::drop(&format!("n0>n1#{place}")).of_kind("Data")));
        let repetitions = history(&mut sim, |sim| host(sim, 0).timeout().repetitions());
        repetitions.iter().filter(|count| **count > 0).count()
    };
    assert_eq!([time_outs(&[200]), time_outs(&[200, 210])], [0, 0]);
    assert!(time_outs(&[200, 205, 210, 215]) > 0);
}

#[test]
fn a_loss_halves_the_window_and_then_it_grows_by_one_in_each_round_trip() {
    let mut sim = hosts(&Parameters { receive_window: 32, ..one(2000) }, 50);
    let metrics = sim.observe(Metrics::default());
    sim.edit(Edit::drop("n0>n1#500").of_kind("Data"));
    sim.run_for(seconds(4));
    let metrics = sim.observer(metrics);
    let sender = NodeId::new(0);
    assert_eq!(metrics.gauges()[&(SSTHRESH, sender)].last(), 16);
    let steps = metrics.gauges()[&(CWND, sender)].steps();
    let after: Vec<_> = steps.iter().skip_while(|(_, cwnd)| *cwnd != 16).take(10).collect();
    for pair in after.windows(2) {
        let [(before, low), (then, high)] = pair else { unreachable!("two of them") };
        assert_eq!(high - low, 1);
        assert_eq!((*then - *before).as_millis() / 10, 10, "{after:?}");
    }
}

#[test]
fn three_duplicate_acknowledgements_save_a_timeout() {
    let time = |duplicate_acks: u32| {
        let mut sim = hosts(&Parameters { duplicate_acks, ..one(40) }, 50);
        sim.edit(Edit::drop("n0>n1#12").of_kind("Data"));
        sim.run_until(|world| world.each::<Host>().any(|host| host.received().len() == 40));
        sim.now().as_seconds()
    };
    let (fast, slow) = (time(3), time(0));
    assert!(fast < 0.8 && slow > 1.2, "{fast} {slow}");
}

#[test]
fn a_connection_carries_one_window_in_each_round_trip() {
    for (receive_window, delay) in [(8, 50), (8, 10), (40, 50)] {
        let mut sim = hosts(&Parameters { receive_window, ..Parameters::default() }, delay);
        sim.run_for(seconds(5));
        let before = host(&sim, 1).received().len();
        sim.run_for(seconds(20));
        let rate = (host(&sim, 1).received().len() - before) as f64 / 20.0;
        let expected = receive_window as f64 / (2.0 * delay as f64 / 1e3);
        assert!((rate / expected - 1.0).abs() < 0.01, "{rate} instead of {expected}");
    }
}

/// Mathis et al., "The Macroscopic Behavior of the TCP Congestion Avoidance Algorithm", CCR 1997: 1.22 / sqrt(p)
/// segments in each round trip.
#[test]
fn throughput_falls_with_the_square_root_of_the_loss_within_a_fifth() {
    for (p, delay) in [(0.01, 50), (0.0025, 50), (0.0025, 20)] {
        let parameters =
            Parameters { receive_window: 10_000, minimum_rto: milliseconds(200), ..Parameters::default() };
        let mut sim = hosts(&parameters, delay);
        sim.set_loss(p);
        sim.run_for(seconds(600));
        let window = host(&sim, 1).received().len() as f64 / 600.0 * (2.0 * delay as f64 / 1e3);
        let expected = 1.22 / f64::sqrt(p);
        assert!((window / expected - 1.0).abs() < 0.2, "{p} {delay}: {window} instead of {expected}");
    }
}

// ---- A router on the way ----

/// Returns how many segments each receiver got in a minute, through a router that forwards 200 per second. The round
/// trip takes 100 ms without waiting, so 20 segments fill the line.
fn through_router(senders: usize, buffer: usize) -> Vec<f64> {
    let segment_time = milliseconds(5);
    let parameters =
        Parameters { senders, segment_time, buffer, receive_window: 1_000, ..Parameters::default() };
    let mut sim = hosts(&parameters, 25);
    let received = |sim: &Simulation<Segment>| -> Vec<usize> {
        (senders..2 * senders).map(|node| host(sim, node).received().len()).collect()
    };
    sim.run_for(seconds(10));
    let before = received(&sim);
    sim.run_for(seconds(60));
    received(&sim).iter().zip(before).map(|(after, before)| (after - before) as f64 / 12_000.0).collect()
}

/// Appenzeller, Keslassy and McKeown, "Sizing Router Buffers", SIGCOMM 2004: a single connection needs a buffer as long
/// as the line. Without one it halves a window that just fills the line, which leaves three quarters on average.
#[test]
fn a_line_is_full_if_the_buffer_before_it_is_as_long_as_the_line() {
    let (full, short) = (through_router(1, 20)[0], through_router(1, 3)[0]);
    assert!(full > 0.99, "{full}");
    assert!((0.65..0.85).contains(&short), "{short}");
}

/// Chiu and Jain, "Analysis of the Increase and Decrease Algorithms for Congestion Avoidance", 1989.
#[test]
fn two_connections_share_a_line_fairly() {
    let shares = through_router(2, 20);
    let (sum, squares) = (shares.iter().sum::<f64>(), shares.iter().map(|share| share * share).sum::<f64>());
    assert!(sum * sum / (2.0 * squares) > 0.95, "{shares:?}");
}

// ---- Sweeps ----

#[test]
fn data_arrives_in_order_whatever_happens() {
    let parameters = Parameters {
        segments: 8,
        connections: 5,
        minimum_rto: milliseconds(50),
        retries: 4,
        msl: milliseconds(50),
        ..Parameters::default()
    };
    netsplit::check(move |seed| {
        let mut sim = Tcp.simulation(&parameters, &Setup::default(), seed).expect("in range");
        sim.set_loss(0.05);
        sim.set_duplication(0.05);
        sim
    })
    .seeds(0..200)
    .search_states(0)
    .faults(crashes().and(partitions()).and(pauses()).and(slow_links()).until(seconds(2)))
    .within(seconds(120))
    .properties(Tcp.properties())
    .run();
}

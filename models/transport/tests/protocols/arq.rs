//! ARQ: utilisations from the textbook, and what the protocols do after a loss.

use netsplit::distribution::constant;
use netsplit::fault::Edit;
use netsplit::nemesis::{one_way_partitions, partitions, pauses, slow_links};
use netsplit::network::{Link, Probability};
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit_models_transport::arq::Protocol::{GoBackN, SelectiveRepeat, StopAndWait};
use netsplit_models_transport::arq::{Arq, Message, Parameters, Protocol, Receiver, Sender};
use netsplit_scenario::model::{Model, Setup};

/// A sender and a receiver with `delay` between them.
fn line(parameters: &Parameters, delay: u64) -> Simulation<Message> {
    let mut sim = Arq.simulation(parameters, &Setup::default(), 1).expect("in range");
    sim.set_delay(milliseconds(delay));
    sim
}

fn delivered(sim: &Simulation<Message>) -> Vec<u64> {
    sim.world().each::<Receiver>().flat_map(|receiver| receiver.delivered.clone()).collect()
}

/// Returns the share of 30 seconds in which a line of `a` frames carried frames that count. It loses frames with
/// probability `p`, and no acknowledgements. The timeout is the round trip.
fn utilisation(protocol: Protocol, window: u64, a: u64, p: f64) -> f64 {
    let timeout = milliseconds(2 * a) + microseconds(100);
    let mut sim =
        line(&Parameters { protocol, window, sequence_bits: 15, timeout, ..Parameters::default() }, a);
    let loss_probability = Probability::try_from(p).expect("a probability");
    let lossy = Link { delay: constant(milliseconds(a)), loss_probability, ..Link::default() };
    sim.network_mut().set_link(NodeId::new(0), NodeId::new(1), lossy);
    sim.run_for(seconds(30));
    delivered(&sim).len() as f64 / 30_000.0
}

/// The formulas are those of Stallings, "Data and Computer Communications". The first row of each protocol is the
/// published example: 0.0471, 0.825 and 0.99.
#[test]
fn utilisations_are_those_of_the_textbook_within_three_percent() {
    let stop_and_wait = |_: f64, a: f64, p: f64| (1.0 - p) / (1.0 + 2.0 * a);
    let go_back_n = |window: f64, a: f64, p: f64| match window >= 2.0 * a + 1.0 {
        true => (1.0 - p) / (1.0 + 2.0 * a * p),
        false => window * (1.0 - p) / ((2.0 * a + 1.0) * (1.0 - p + window * p)),
    };
    let selective_repeat = |_: f64, _: f64, p: f64| 1.0 - p;
    type Formula<'a> = &'a dyn Fn(f64, f64, f64) -> f64;
    let rows: [(Protocol, Formula<'_>, u64, u64, f64); 10] = [
        (StopAndWait, &stop_and_wait, 1, 10, 0.01),
        (StopAndWait, &stop_and_wait, 1, 1, 0.1),
        (GoBackN, &go_back_n, 31, 10, 0.01),
        (GoBackN, &go_back_n, 127, 50, 0.002),
        (GoBackN, &go_back_n, 7, 10, 0.01),
        (GoBackN, &go_back_n, 7, 2, 0.0),
        (GoBackN, &go_back_n, 3, 2, 0.0),
        (SelectiveRepeat, &selective_repeat, 127, 10, 0.01),
        (SelectiveRepeat, &selective_repeat, 127, 10, 0.1),
        (SelectiveRepeat, &selective_repeat, 511, 50, 0.01),
    ];
    for (protocol, formula, window, a, p) in rows {
        let (measured, expected) = (utilisation(protocol, window, a, p), formula(window as f64, a as f64, p));
        let error = (measured / expected - 1.0).abs();
        assert!(error < 0.03, "{protocol:?} {window} {a} {p}: {measured} instead of {expected}");
    }
}

/// The textbook's 0.99 leaves out that new frames wait for a lost one. With a window of 31, the first frame after the
/// window waits for 11 of the 42 frame times that a frame and its repetition take.
#[test]
fn selective_repeat_also_waits_if_its_window_is_shorter_than_two_round_trips() {
    let measured = utilisation(SelectiveRepeat, 31, 10, 0.01);
    let expected = 0.99 / (1.0 + 0.01 * 11.0);
    assert!((measured / expected - 1.0).abs() < 0.03, "{measured} instead of {expected}");
}

#[test]
fn after_a_loss_go_back_n_repeats_all_later_frames_and_selective_repeat_only_the_lost_one() {
    for (protocol, sent) in [(GoBackN, 8), (SelectiveRepeat, 6)] {
        let mut sim = line(&Parameters { protocol, packets: 5, ..Parameters::default() }, 10);
        let metrics = sim.observe(Metrics::default());
        sim.edit(Edit::drop("n0>n1#3").of_kind("Frame"));
        sim.run();
        assert_eq!(delivered(&sim), [0, 1, 2, 3, 4]);
        assert!(sim.world().each().all(Sender::is_done));
        assert_eq!(sim.observer(metrics).sent_by_kind()["Frame"], sent, "{protocol:?}");
    }
}

/// All three frames arrive, and the acknowledgement of the first is lost. Its repetition has the number of the fifth
/// frame.
#[test]
fn three_frames_need_more_than_four_numbers_with_selective_repeat() {
    let order = |protocol: Protocol, window: u64| {
        let parameters =
            Parameters { protocol, window, sequence_bits: 2, packets: 6, ..Parameters::default() };
        let mut sim = line(&parameters, 10);
        sim.edit(Edit::drop("n1>n0#1").of_kind("Acknowledgement"));
        sim.run_for(seconds(1));
        delivered(&sim)
    };
    assert_eq!(order(SelectiveRepeat, 2), [0, 1, 2, 3, 4, 5]);
    assert_eq!(order(GoBackN, 3), [0, 1, 2, 3, 4, 5]);
    assert_eq!(order(SelectiveRepeat, 3)[..5], [0, 1, 2, 3, 0]);
}

#[test]
fn packets_arrive_in_order_over_links_that_lose_copy_and_reorder() {
    for protocol in [StopAndWait, GoBackN, SelectiveRepeat] {
        let parameters =
            Parameters { protocol, window: 7, sequence_bits: 31, packets: 40, ..Parameters::default() };
        netsplit::check(move |seed| {
            let mut sim = Arq.simulation(&parameters, &Setup::default(), seed).expect("in range");
            sim.set_loss(0.05);
            sim.set_duplication(0.05);
            sim
        })
        .seeds(0..100)
        .search_states(0)
        .faults(partitions().and(one_way_partitions()).and(pauses()).and(slow_links()).until(seconds(1)))
        .within(seconds(10))
        .properties(Arq.properties())
        .run();
    }
}

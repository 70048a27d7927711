//! Compares the measures of `netsplit sweep` with closed forms, at sampled parameters.

mod bands;
mod breakdowns;
mod forms;
mod load;
#[path = "../queues/theory.rs"]
mod queueing;
mod settling;
mod station;
#[path = "../../../tests/command/support/mod.rs"]
mod support;
mod sweep;
mod warnings;

use forms::{FORMS, Sampler};
use netsplit_tests::sample;
use sweep::Sweep;

#[test]
fn tables_and_figures_agree_with_closed_forms() {
    let mut sampler = Sampler(1);
    let mut wrong = Vec::new();
    let forms = FORMS.map(|(name, seeds, form)| (name, seeds, [form(&mut sampler), form(&mut sampler)]));
    for (name, seeds, cases) in sample(3, forms) {
        let sweep = Sweep::new(&format!("values of {name}"), &cases);
        let table = sweep.csv(0..seeds);

        for (index, case) in cases.iter().enumerate() {
            let plotted = case.truths[0].column;
            assert_eq!(sweep.plotted(index), table[index].estimate(plotted), "{name}");
            if name.starts_with("mm1") {
                let ratio = sweep.predicted(index) / case.truths[0].value;
                assert!((ratio - 1.0).abs() < 1e-3, "{name}: the model's theory is off by {ratio}");
            }

            for truth in &case.truths {
                let estimate = table[index].estimate(truth.column);
                let is_close = (estimate.value - truth.value).abs() <= truth.tolerance;
                // Coverage alone would accept a band of any width.
                let is_narrow = estimate.high - estimate.low <= 3.0 * truth.tolerance;
                if !(is_close && is_narrow && estimate.holds(estimate.value)) {
                    wrong.push(format!("{}: {estimate:?}, expected {truth:?}", sweep.files[index].display()));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Returns one measure of a scenario.
fn measured(name: &str, keys: &str, column: &str) -> f64 {
    Sweep::new(name, &[forms::Case::new("mean", keys)]).json(0..6).estimate(column).value
}

/// One thread at half of its capacity. The means are those of M/D/1, of M/G/1-PS, and of the forms for `mm1`.
#[test]
fn calls_has_the_orders_of_service() {
    for (name, parameters, expected) in [
        ("last come", "work = '10ms'\norder = 'last_come'", 15.0),
        ("sharing", "work = '10ms'\norder = 'processor_sharing'", 20.0),
        ("shortest", "work.exponential = '10ms'\norder = 'shortest_first'", 17.1),
        ("preempting", "work.exponential = '10ms'\norder = 'srpt'", 14.25),
        ("batches", "work.exponential = '10ms'\nbatch_size = 2", 15.1),
    ] {
        let keys = format!(
            "model = 'calls'\nduration = '40s'\n[parameters]\nclients = 1\narrivals.exponential = '20ms'\nthreads = 1\n{parameters}"
        );
        let mean = measured(name, &keys, "mean_ms");
        assert!((mean / expected - 1.0).abs() < 0.05, "{name}: {mean}");
    }
}

/// The leader takes 1 ms for each of four requests, and for two answers.
#[test]
fn a_batch_of_raft_shares_the_answers_of_its_followers() {
    let keys = "model = 'raft'
        processing.replica = '1ms'
        warm_up = '2s'
        duration = '4s'
        parameters = { clients = 60, batch_size = 4, client = { arrivals.closed = '0ms', timeout = '300ms' } }";
    let throughput = measured("raft", keys, "operations_per_s");
    assert!((throughput / (4000.0 / 6.0) - 1.0).abs() < 0.04, "{throughput}");
}

/// A write conflicts if the other coordinator begins one less than 10 ms before or after it.
#[test]
fn coordinators_that_store_nothing_have_conflicts() {
    let keys = "model = 'dynamo'
        duration = '60s'
        network.delay_of.Put = '10ms'
        [parameters]
        coordinators = 2
        clients = 2
        workload = { read_share = 0, keys.uniform = 1 }
        client.arrivals.open.exponential = '100ms'";
    let conflicts = measured("coordinators", keys, "conflicts_per_s");
    assert!((conflicts / 3.625 - 1.0).abs() < 0.1, "{conflicts}");
}

/// The tests of bands read JSON, which saves the time to draw.
#[test]
fn json_has_the_estimates_and_warnings_of_the_csv() {
    let cases = [forms::busy_server(1.2, 0)];
    let sweep = Sweep::new("json", &cases);
    let (json, table) = (sweep.json(0..8), sweep.csv(0..8));

    for truth in &cases[0].truths {
        assert_eq!(json.estimate(truth.column), table[0].estimate(truth.column), "{}", truth.column);
    }
    assert_eq!(json.estimate("p99_ms").high, f64::INFINITY);
    assert!(json.warns_of("overload") && table[0].warns_of("overload"));
}

/// The request takes one delay and the query two. The coordinator then stores the value, and the two others one delay later.
#[test]
fn a_write_becomes_visible_counted_from_its_invocation() {
    let keys = "model = 'abd'
        duration = '2s'
        network.delay_of = { Request = '10ms', Get = '10ms', Got = '10ms', Put = '10ms' }
        parameters = { clients = 1, client = { arrivals.closed = '10ms', operations = 20 } }";
    let mean = measured("visible", keys, "time_until_visible_mean_ms");
    assert!((mean - 110.0 / 3.0).abs() < 0.01, "{mean}");
}

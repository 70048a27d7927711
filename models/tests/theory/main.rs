//! Compares the measures of `netsplit sweep` with closed forms, at sampled parameters.

mod bands;
mod forms;
#[path = "../queues/theory.rs"]
mod queueing;
mod station;
#[path = "../support/mod.rs"]
mod support;
mod sweep;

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

/// The tests of bands read JSON, which saves the time to draw.
#[test]
fn json_has_the_estimates_and_warnings_of_the_csv() {
    let cases = [forms::busy_server(0.9, 0)];
    let sweep = Sweep::new("json", &cases);
    let (json, table) = (sweep.json(0..8), sweep.csv(0..8));

    for truth in &cases[0].truths {
        assert_eq!(json.estimate(truth.column), table[0].estimate(truth.column), "{}", truth.column);
    }
    assert_eq!(json.estimate("p99_ms").high, f64::INFINITY);
    assert!(json.warns_of("start-bias") && table[0].warns_of("start-bias"));
}

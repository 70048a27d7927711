//! The words of the models agree with independent facts, under many seeds and faults.

mod outcomes;
mod statuses;

use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::runner::Runner;

/// `more` begins with parameters, and may go on with other sections.
fn runner(model: &str, milliseconds: u64, more: &str) -> Runner {
    let text = format!("model = '{model}'\nduration = '{milliseconds}ms'\nchecks = []\n[parameters]\n{more}");
    let scenario = Scenario::parse("words.toml".into(), "words".into(), text, &[], |_: &str| unreachable!());
    Runner::new(&netsplit_models::all(), scenario.expect("a scenario")).expect("a valid scenario")
}

//! Tests of the models.

mod multi_paxos;
mod paxos;
mod quorums;
mod raft;

use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::runner::Runner;

/// Some parameters can be set only in a scenario.
fn runner(text: &str) -> Result<Runner, String> {
    let no_matrix = |_: &str| unreachable!("no test has a matrix of delays");
    let scenario = Scenario::parse("scenario".into(), String::new(), text.to_string(), &[], no_matrix);
    let runner = scenario.and_then(|it| Runner::new(&netsplit_models_consensus::models(), it));
    runner.map_err(|error| format!("{error:#}"))
}

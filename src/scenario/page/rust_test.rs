//! Prints a shrunk failure as a Rust test.

use crate::runner::Runner;
use netsplit::check::shrink::{self, Case, Failure, call_of_case};

/// The longest scenario that a test contains, in bytes. Recorded requests can be longer.
const LONGEST_SCENARIO: usize = 20_000;

/// Returns the source of a test, or `None` if the scenario has programs as nodes, needs another file or is too long.
pub fn test(runner: &Runner, case: &Case, failure: &Failure) -> Option<String> {
    let (model, scenario) = (runner.model.path()?, &runner.scenario);
    let text = scenario.text_with_requests(str::to_string);
    if scenario.matrix.is_some() || text.len() > LONGEST_SCENARIO {
        return None;
    }
    let Failure { property, how, .. } = failure;
    let hashes = "#".repeat(1 + longest_run_of_hashes(&text));
    let seed = case.seed;
    let owner = model.split("::").next().unwrap_or_default().replace('_', "-");
    let mut lines = vec![
        format!(
            "// Needs the crates `netsplit-command` and `{owner}`. Add those that you lack from a clone of"
        ),
        "// netsplit, with `cargo add --dev --path DIR` for CLONE/src/command and CLONE/models.".to_string(),
        format!("let scenario = r{hashes}\"{text}\"{hashes};"),
        format!("netsplit_command::Scenario::of_toml({model}, scenario)"),
    ];
    lines.extend(call_of_case(case, property, None));
    lines.push(".run();".to_string());
    Some(shrink::test(&format!("{} seed {seed}", scenario.name), how, &lines))
}

fn longest_run_of_hashes(text: &str) -> usize {
    text.split(|c| c != '#').map(str::len).max().unwrap_or(0)
}

//! Prints a shrunk failure as a Rust test.

use crate::runner::Runner;
use netsplit::check::shrink::{Case, Failure};
use netsplit::internal::shrink::call_of_case;

/// The longest scenario that a test contains, in bytes. Recorded requests can be longer.
const LONGEST_SCENARIO: usize = 20_000;

/// Returns the source of a test, or `None` if the scenario has programs as nodes, needs another file or is too long.
pub fn test(runner: &Runner, case: &Case, failure: &Failure) -> Option<String> {
    let (model, scenario) = (runner.model.path()?, &runner.scenario);
    let text = scenario.text_with_requests(str::to_string);
    if scenario.matrix.is_some() || scenario.has_secret_table() || text.len() > LONGEST_SCENARIO {
        return None;
    }
    let Failure { property, how, .. } = failure;
    let hashes = "#".repeat(1 + longest_run_of_hashes(&text));
    let seed = case.seed;
    let (mut lines, library) = dependencies(model.split("::").next().unwrap_or_default());
    lines.push(format!("let scenario = r{hashes}\"{text}\"{hashes};"));
    lines.push(format!("{library}::Scenario::of_toml({model}, scenario)"));
    lines.extend(call_of_case(case, property, None));
    lines.push(".run();".to_string());
    Some(function(&format!("{} seed {seed}", scenario.name), how, &lines))
}

/// Returns a test function with this body. The first line of `how` is its comment.
fn function(name: &str, how: &str, body: &[String]) -> String {
    // A drawing of the history may follow the first line.
    let comment = how.lines().next().unwrap_or_default();

    let mut source = format!("/// {comment}.\n#[test]\nfn {}() {{\n", function_name(name));
    for line in body {
        source += &format!("    {line}\n");
    }
    source + "}\n"
}

/// Turns a text into the name of a function.
fn function_name(text: &str) -> String {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let name = Vec::from_iter(words).join("_").to_ascii_lowercase();
    if name.starts_with(|c: char| c.is_ascii_alphabetic()) { name } else { format!("it_{name}") }
}

/// Returns a comment with the dependencies of a test of a model of the crate `owner`, and the one of them that has `Scenario`.
fn dependencies(owner: &str) -> (Vec<String>, &str) {
    let (name, directory, library) = match owner.strip_prefix("netsplit_models_") {
        Some(family) => (format!("netsplit-models-{family}"), format!("models/{family}"), owner),
        // The model is in the user's own crate.
        None => ("netsplit-command".to_string(), "src/command".to_string(), "netsplit_command"),
    };
    let comment = [
        "// Needs these lines in Cargo.toml, where CLONE is a clone of netsplit:".to_string(),
        "//   [dev-dependencies]".to_string(),
        format!("//   {name} = {{ path = \"CLONE/{directory}\" }}"),
        "//   [profile.dev.package.\"*\"]".to_string(),
        "//   debug = false".to_string(),
    ];
    (comment.into(), library)
}

fn longest_run_of_hashes(text: &str) -> usize {
    text.split(|c| c != '#').map(str::len).max().unwrap_or(0)
}

//! Every way to sweep counts the same: Rust, the command, a resumed sweep, and merged parts.

use crate::support::{empty_directory, netsplit_line};
use netsplit::check::{Property, When};
use netsplit::internal::tally::Tally;
use netsplit::internal::testing;
use netsplit::nemesis::{self, Nemesis};
use netsplit::prelude::*;
use netsplit_command::model::{Model, Setup};
use netsplit_models::paxos::{Mistake, Parameters, Paxos};
use netsplit_tests::sized;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};
use std::fs;
use std::ops::Range;
use std::path::Path;

type Kind = (&'static str, fn() -> Nemesis);

const KINDS: [Kind; 3] = [
    ("crashes", nemesis::crashes),
    ("partitions", nemesis::partitions),
    ("clock_jumps", nemesis::clock_jumps),
];

struct Sweep {
    has_bug: bool,
    loss: f64,
    kinds: Vec<Kind>,
    seeds: Range<u64>,
}

/// Rust gives eventual properties time after the faults, and the command does not. So their runs would differ.
fn properties() -> Vec<Property<'static>> {
    Paxos.properties().into_iter().filter(|property| property.when != When::EventuallyAfterHeal).collect()
}

/// Runs a command without its searches, and returns the exit status.
fn run(directory: &Path, arguments: &str) -> i32 {
    let output = netsplit_line(directory, &format!("{arguments} --no-shrink --search-states 0"));
    assert_ne!(output.code(), 2, "{output:?}");
    output.code()
}

/// Returns the exit status of a command, and the tally that it leaves in the directory `out`.
fn result(directory: &Path, arguments: &str, out: &str) -> (i32, Tally) {
    let status = run(directory, &format!("{arguments} --out {out}"));
    let saved = fs::read_to_string(directory.join(out).join("sweep.jsonl")).unwrap();
    (status, serde_json::from_str(saved.lines().nth(1).unwrap()).unwrap())
}

impl Sweep {
    fn in_rust(&self, threads: usize) -> Tally {
        let mistake = if self.has_bug { Mistake::IgnoresAcceptedValues } else { Mistake::None };
        let scenario = |seed| {
            let mut sim = Paxos
                .simulation(&Parameters { mistake, ..Parameters::default() }, &Setup::default(), seed)
                .unwrap();
            sim.set_loss(self.loss);
            sim
        };
        let nemesis =
            self.kinds.iter().map(|(_, kind)| kind().until(milliseconds(200))).reduce(Nemesis::and).unwrap();

        let sweep =
            netsplit::check(scenario).seeds(self.seeds.clone()).faults(nemesis).duration(milliseconds(400));
        testing::tally(
            &sweep.properties(properties()).promises(Paxos.promises()).search_states(0).threads(threads),
        )
    }

    /// Writes the scenario, and returns the arguments that sweep it.
    fn prepare(&self, directory: &Path) -> String {
        let promises = Paxos.promises().into_iter().map(|promise| promise.name().to_string());
        let checks =
            json!(Vec::from_iter(properties().into_iter().map(|property| property.name).chain(promises)));
        let kinds = json!(Vec::from_iter(self.kinds.iter().map(|(name, _)| name)));
        let mistake = if self.has_bug { "ignores_accepted_values" } else { "none" };

        // Paxos has no reads, so its figure is empty and takes no time.
        let scenario = format!(
            "model = 'paxos'\nduration = '400ms'\nchecks = {checks}\nplots = [{{ y = 'stale-reads' }}]\n\
             parameters.mistake = '{mistake}'\nnetwork.loss_probability = {:?}\nnemesis.kinds = {kinds}\n",
            self.loss
        );
        fs::create_dir_all(directory.join("resumed")).unwrap();
        fs::write(directory.join("s.toml"), scenario).unwrap();
        format!("sweep s.toml --seeds {:?}", self.seeds)
    }

    /// Turns the first of some parts into the file of a sweep that was killed after its runs.
    fn kill_after_first_of(&self, directory: &Path, parts: u64) {
        let part = fs::read_to_string(directory.join(format!("parts/part-1-of-{parts}.jsonl"))).unwrap();
        let (head, rows) = part.split_once('\n').unwrap();
        let mut head: Value = serde_json::from_str(head).unwrap();
        head["sweep"]["parts"] = json!(1);
        head["runs"]["end"] = json!(self.seeds.end - self.seeds.start);
        fs::write(directory.join("resumed/part.jsonl"), format!("{head}\n{rows}")).unwrap();
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: sized(3, 16), rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() })]

    #[test]
    fn all_ways_to_sweep_have_equal_tallies(
        has_bug: bool,
        // Without any message, no seed exercises the history. With few, some do.
        loss in select(vec![0.0, 0.5, 1.0]),
        kinds in subsequence(KINDS.to_vec(), 1..=3),
        first in 0..1000_u64,
        count in 1..12_u64,
        parts in 2..5_u64,
        threads in 1..4_usize,
    ) {
        let sweep = Sweep { has_bug, loss, kinds, seeds: first..first + count };
        let directory = &empty_directory("sweep");
        let arguments = sweep.prepare(directory);
        let whole = result(directory, &format!("{arguments} --jobs {threads}"), "whole");
        prop_assert_eq!(whole.1.seeds, count);
        prop_assert_eq!(&sweep.in_rust(threads), &whole.1);

        for part in 1..=parts {
            run(directory, &format!("{arguments} --part {part}/{parts} --out parts"));
        }
        prop_assert_eq!(&result(directory, "merge parts", "merged"), &whole);

        sweep.kill_after_first_of(directory, parts);
        prop_assert_eq!(&result(directory, &format!("{arguments} --resume"), "resumed"), &whole);
    }
}

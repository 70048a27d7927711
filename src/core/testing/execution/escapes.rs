//! Looks for async nodes that escape the simulation, since a sweep of them passes without testing what it claims to.

use crate::replay::report::{Document, terminal};
use crate::run::experiment::Trial;
use crate::run::twice;
use crate::simulation::Engine;
use crate::testing::Sweep;

/// The number of seeds that are repeated. Memory that survives only shows if a crash comes at the right moment, so it takes more.
const SEEDS: u64 = 2;
const SEEDS_WITH_MEMORY: u64 = 20;

/// At most one of so many seeds is repeated, so a shorter sweep is not checked.
pub(super) const SEEDS_PER_REPEAT: u64 = 5;

const SURVIVES: &str = "its function captures something like an Arc<Mutex>, so crashes do not test it; create that inside the \
     function, or use node.state()";

impl Sweep<'_> {
    /// Repeats some of the seeds that have `passed`.
    #[track_caller]
    pub(super) fn assert_no_escape(&self, passed: u64) {
        if self.allows_escapes || passed < SEEDS_PER_REPEAT {
            return;
        }
        let sim = (self.experiment.scenario)(self.seeds.start);
        if !sim.world().has_async_nodes() {
            return;
        }

        let seeds = |count: u64| self.seeds.start..self.seeds.start + count.min(passed / SEEDS_PER_REPEAT);
        let with_memory = if sim.world().servers_may_keep_memory() { SEEDS_WITH_MEMORY } else { 0 };
        let escape = seeds(SEEDS).find_map(|seed| self.nondeterminism(seed));
        let escape = escape.or_else(|| seeds(with_memory).find_map(|seed| self.surviving_memory(seed)));
        if let Some(escape) = escape {
            let advice = "if this is intended, call `.allow_escapes()`";
            terminal::fail(&Document::from(format!("netsplit: {escape}\n  {advice}")));
        }
    }

    fn nondeterminism(&self, seed: u64) -> Option<String> {
        let signature = || self.signature(&Trial::of(seed), &|_| {});
        (signature() != signature()).then(|| self.describe_nondeterminism(seed))
    }

    /// Both runs cut the servers off from other nodes' memory, since a test may well share a recorder or a switch with them.
    fn surviving_memory(&self, seed: u64) -> Option<String> {
        let (trial, twin) = (Trial::of(seed), || (self.experiment.scenario)(seed));
        let keeps = |sim: &mut Engine| sim.isolate_memory(&twin, false);
        let forgets = |sim: &mut Engine| sim.isolate_memory(&twin, true);
        if self.signature(&trial, &keeps) == self.signature(&trial, &forgets) {
            return None;
        }

        // Two runs may agree by chance.
        if let Some(nondeterminism) = (0..5).find_map(|_| self.nondeterminism(seed)) {
            return Some(nondeterminism);
        }

        let difference =
            twice::Difference::between(&self.experiment, &trial, true, [&keeps, &forgets]).ok()??;
        Some(format!(
            "a node keeps memory through a crash: seed {seed} runs differently if it is erased\n{}\n  {SURVIVES}",
            twice::locate(&difference)
        ))
    }
}

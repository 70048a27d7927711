//! Looks for async nodes that escape the simulation, since a sweep of them passes without testing what it claims to.

use crate::check::experiment::Trial;
use crate::check::report::{Document, terminal};
use crate::check::{Sweep, twice};
use crate::simulation::Engine;

/// The number of seeds that are repeated. Memory that survives only shows if a crash comes at the right moment, so it takes more.
const SEEDS: u64 = 2;
const SEEDS_WITH_MEMORY: u64 = 20;

const SURVIVES: &str = "its function captures something like an Arc<Mutex>, so crashes do not test it; create that inside the \
     function, or use node.state()";

impl Sweep<'_> {
    /// Repeats at most a fifth of the seeds that have `passed`, and restarts their nodes with functions that have never run.
    #[track_caller]
    pub(super) fn assert_no_escape(&self, passed: u64) {
        if self.allows_escapes || passed < 5 {
            return;
        }
        let sim = (self.experiment.scenario)(self.seeds.start);
        if !sim.world().has_async_nodes() {
            return;
        }

        let count = if sim.world().servers_may_keep_memory() { SEEDS_WITH_MEMORY } else { SEEDS };
        let mut seeds = self.seeds.start..self.seeds.start + count.min(passed / 5);
        if let Some(escape) = seeds.find_map(|seed| self.escape(seed)) {
            let advice = "if this is intended, call `.allow_escapes()`";
            terminal::fail(&Document::from(format!("netsplit: {escape}\n  {advice}")));
        }
    }

    fn escape(&self, seed: u64) -> Option<String> {
        let trial = Trial::of(seed);
        let forget = |sim: &mut Engine| sim.restart_like(&(self.experiment.scenario)(seed));
        let usual = self.signature(&trial, &|_| {});
        if usual == self.signature(&trial, &forget) {
            return None;
        }

        // Two runs may agree by chance.
        if (0..5).any(|_| usual != self.signature(&trial, &|_| {})) {
            return Some(self.describe_nondeterminism(seed));
        }

        // A client may well read what the test has recorded in a server.
        let difference = self.experiment.first_difference(&trial, true, &forget).ok()??;
        let sim = (self.experiment.scenario)(seed);
        let world = sim.world();
        world.ids().find(|node| world.name(*node) == difference.node && !world.is_client(*node))?;
        Some(format!(
            "a node keeps memory through a crash: seed {seed} runs differently if it is erased\n{}\n  {SURVIVES}",
            twice::locate(&difference)
        ))
    }
}

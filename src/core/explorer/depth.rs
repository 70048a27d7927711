//! Depth-first search and iterative deepening, on one thread. Only the states of the current path are kept in full.

use super::outcome::Violated;
use super::path::counterexample;
use super::search::StateSearch;
use super::successors::{Initial, StepKind, Successor};
use super::{Bound, Explored, Progress, Verdict};
use std::collections::BTreeMap;

/// The number of new states between two reports of progress.
const REPORT_INTERVAL: usize = 1 << 14;

/// A state of the current path.
struct PathState {
    state: Vec<u32>,
    steps: Vec<Successor>,
    /// The index of the next step to take.
    next: usize,
}

impl StateSearch<'_> {
    /// Searches depth first, with an increasing limit on the depth if `deepens` is set.
    pub(super) fn depth_first(mut self, initial: &[Initial], deepens: bool) -> Explored {
        let mut limit = if deepens { 1 } else { self.options.max_depth };
        loop {
            self.parents.clear();
            let mut deepest = 0;
            match self.descend(initial, limit, &mut deepest) {
                (Verdict::Holds, _) => return self.finish(deepest, initial),
                (_, Some(Bound::Depth)) if limit < self.options.max_depth => limit += 1,
                (verdict, bound) => return self.explored(deepest, verdict, bound),
            }
        }
    }

    /// Searches down to depth `limit`.
    ///
    /// With a limit, a state that is found again on a shorter path is expanded again.
    fn descend(
        &mut self,
        initial: &[Initial],
        limit: usize,
        deepest: &mut usize,
    ) -> (Verdict, Option<Bound>) {
        let mut depths = BTreeMap::new();
        let mut is_cut = false;
        for start in initial {
            self.generated += 1;
            let mut path: Vec<PathState> = Vec::new();
            let mut arrived = Some(start.clone());
            loop {
                if let Some((state, fingerprint)) = arrived.take() {
                    let depth = path.len() + 1;
                    let known = depths.get(&fingerprint).copied();
                    if known.is_none_or(|known| limit != usize::MAX && depth < known) {
                        if known.is_none() && depths.len() == self.options.max_states {
                            return (Verdict::Unknown, Some(Bound::States));
                        }
                        depths.insert(fingerprint, depth);
                        *deepest = depth.max(*deepest);
                        if known.is_none() {
                            self.parents.push((u32::MAX, 0));
                            if let Some(violated) = self.check(&state) {
                                return (self.violated(start, &path, None, violated), None);
                            }
                            if let Some(bound) = self.bound_at(depth, path.len()) {
                                return (Verdict::Unknown, Some(bound));
                            }
                        }
                        let mut steps = Vec::new();
                        if let Err((action, panic)) = self.steps(&state, fingerprint, &mut steps) {
                            return (self.violated(start, &path, Some(action), *panic), None);
                        }
                        if depth < limit {
                            path.push(PathState { state, steps, next: 0 });
                        } else {
                            is_cut |= steps.iter().any(|step| !depths.contains_key(&step.fingerprint));
                        }
                    }
                }
                let Some(last) = path.last_mut() else { break };
                match last.steps.get(last.next) {
                    Some(step) => {
                        let mut next = Vec::new();
                        self.space.write(&last.state, step, &mut next);
                        arrived = Some((next, step.fingerprint));
                        last.next += 1;
                        self.generated += 1;
                    }
                    None => drop(path.pop()),
                }
            }
        }
        if is_cut { (Verdict::Unknown, Some(Bound::Depth)) } else { (Verdict::Holds, None) }
    }

    fn bound_at(&mut self, depth: usize, frontier: usize) -> Option<Bound> {
        let (distinct, generated) = (self.parents.len(), self.generated);
        // An entry of an ordered map takes about 64 bytes.
        let bytes = distinct * 72 + frontier * 512 + self.space.catalogue.bytes();
        let progress = Progress { distinct, generated, depth, frontier, bytes };
        self.bound(progress, distinct.is_multiple_of(REPORT_INTERVAL))
    }

    fn violated(
        &self,
        start: &Initial,
        path: &[PathState],
        panicked: Option<StepKind>,
        violated: Violated,
    ) -> Verdict {
        let steps = path.iter().map(|frame| frame.next as u32 - 1);
        Verdict::Violated(counterexample(&self.space, start, steps, panicked, violated))
    }
}

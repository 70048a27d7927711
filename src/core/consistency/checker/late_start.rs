//! Replaces the beginning of a violated history by a few operations that lead to the same state.

use super::minimize::{ATTEMPT, LONG, Minimizer, position};
use super::object::{IMPOSSIBLE, Interval, Machine};
use super::verdict::Decision;
use crate::base::sort::ColdSort;

/// A valid order of operations, with the states between them.
struct Run<'m> {
    machine: Box<dyn Machine + 'm>,
    order: Vec<Interval>,
    kinds: Vec<u32>,
    /// The states before the first operation and after each.
    states: Vec<u32>,
}

impl Minimizer<'_> {
    /// Returns the last operations before the response at `end`, after a few that lead to the state in which they begin, if that
    /// part is still violated. The operations that are left out must not explain the response in another order, so those that
    /// overlap the part may take effect in it.
    pub(super) fn start_late(&self, prefix: &[Interval], end: u64) -> Option<Vec<Interval>> {
        let last = position(prefix, end);
        let order = self.order_of_others(prefix, last);
        let impossible = prefix[last];
        let writer =
            order.iter().rposition(|one| self.object.wrote(one, &impossible)).map_or(0, |place| place + 1);
        let mut run = Run::new(self.object.machine(&order), order);
        let mut count = 0;
        while count < run.order.len() && !self.is_over() {
            let start = run.order.len() - count;
            let before = writer.min(start);
            let mut part = run.path(0, before);
            part.extend(run.path(before, start));
            let begin = part.last().into_iter().chain(&run.order[start..]).chain([&impossible]);
            let begin = begin.map(|operation| operation.invoked).min().unwrap_or_default();
            part.extend_from_slice(&run.order[start..]);
            part.push(impossible);
            if part.len() >= prefix.len() || part.len() > LONG {
                return None;
            }
            part.sort_by_number(|operation| operation.index as u64);
            let mut with_others = part.clone();
            for other in prefix {
                let is_part = part.binary_search_by_key(&other.index, |one| one.index).is_ok();
                let unknown = Interval { responded: None, ..*other };
                if !is_part && other.responded.is_none_or(|end| end > begin) && self.object.matters(&unknown)
                {
                    with_others.push(unknown);
                }
            }
            with_others.sort_by_number(|operation| operation.index as u64);
            if matches!(self.decide(&with_others, ATTEMPT), Decision::Violated(_)) {
                return Some(part);
            }
            count = 2 * count + 1;
        }
        None
    }
}

impl<'m> Run<'m> {
    fn new((mut machine, kinds): (Box<dyn Machine + 'm>, Vec<u32>), order: Vec<Interval>) -> Self {
        let mut states = vec![0];
        for &kind in &kinds {
            states.push(machine.step(states[states.len() - 1], kind));
        }
        Run { machine, order, kinds, states }
    }

    /// Returns operations that lead from the state before the operation at `from` to that before the one at `to`.
    fn path(&mut self, from: usize, to: usize) -> Vec<Interval> {
        if self.states[from] == self.states[to] {
            return Vec::new();
        }
        // Whatever leads back to an earlier state is left out.
        let mut path: Vec<usize> = Vec::new();
        let mut depths = vec![None; self.states.iter().max().map_or(0, |last| *last as usize + 1)];
        depths[self.states[from] as usize] = Some(0);
        for place in from..to {
            let state = self.states[place + 1] as usize;
            if let Some(depth) = depths[state] {
                for left_out in path.drain(depth..) {
                    depths[self.states[left_out + 1] as usize] = None;
                }
            } else {
                path.push(place);
            }
            depths[state] = Some(path.len());
        }
        // The last changes are often enough.
        let changes: Vec<usize> =
            (from..to).filter(|place| self.states[*place] != self.states[place + 1]).collect();
        let mut count = 1;
        while count <= path.len() {
            let late = &changes[changes.len() - count..];
            let reached = late.iter().fold(self.states[from], |state, place| match state {
                IMPOSSIBLE => IMPOSSIBLE,
                state => self.machine.step(state, self.kinds[*place]),
            });
            if reached == self.states[to] {
                path = late.to_vec();
                break;
            }
            count *= 2;
        }
        path.into_iter().map(|place| self.order[place]).collect()
    }
}

//! A topological order of a graph whose arcs come and go (Marchetti-Spaccamela, Nanni and Rohnert, 1996).

use super::choices::Choice;
use std::collections::VecDeque;

const NONE: u32 = u32::MAX;

#[derive(Clone, Copy)]
struct Arc {
    from: u32,
    to: u32,
    /// The arc that was added to the same node before.
    sibling: u32,
    /// `None` for an arc that stays.
    choice: Option<Choice>,
}

pub(super) struct Order {
    pub nodes: Vec<u32>,
    positions: Vec<u32>,
    arcs: Vec<Arc>,
    /// For each node, the last arc that leads to it.
    incoming: Vec<u32>,
    /// For each node that the current search has reached, the arc by which it did.
    reached_by: Vec<u32>,
}

impl Order {
    /// Sorts a graph without cycles. The nodes keep the `preferred` order, except that ancestors move forward.
    pub(super) fn new(count: u32, arcs: impl Iterator<Item = (u32, u32)>, preferred: &[u32]) -> Order {
        let none = vec![NONE; count as usize];
        let mut order = Order {
            nodes: Vec::new(),
            positions: none.clone(),
            arcs: Vec::new(),
            incoming: none.clone(),
            reached_by: none,
        };
        arcs.for_each(|(from, to)| order.link(from, to, None));

        let mut is_visited = vec![false; count as usize];
        let mut path = Vec::new();
        for root in preferred.iter().copied().chain(0..count) {
            if !std::mem::replace(&mut is_visited[root as usize], true) {
                path.push((root, order.incoming[root as usize]));
            }
            while let Some((node, next)) = path.pop() {
                let Some(&Arc { from, sibling, .. }) = order.arcs.get(next as usize) else {
                    order.positions[node as usize] = order.nodes.len() as u32;
                    order.nodes.push(node);
                    continue;
                };
                path.push((node, sibling));
                if !std::mem::replace(&mut is_visited[from as usize], true) {
                    path.push((from, order.incoming[from as usize]));
                } else {
                    debug_assert!(order.positions[from as usize] != NONE, "the graph has a cycle");
                }
            }
        }
        order
    }

    pub(super) fn position(&self, node: u32) -> usize {
        self.positions[node as usize] as usize
    }

    pub(super) fn bytes(&self) -> usize {
        size_of_val(&self.arcs[..]) + 4 * size_of_val(&self.nodes[..])
    }

    fn link(&mut self, from: u32, to: u32, choice: Option<Choice>) {
        let sibling = std::mem::replace(&mut self.incoming[to as usize], self.arcs.len() as u32);
        self.arcs.push(Arc { from, to, sibling, choice });
    }

    /// Adds an arc. If it leads backwards, `from` and its ancestors move before `to`.
    ///
    /// # Errors
    /// Returns the choices of the cycle that the arc closes. The caller must then remove it.
    pub(super) fn add(&mut self, from: u32, to: u32, choice: Choice) -> Result<(), Vec<Choice>> {
        self.link(from, to, Some(choice));
        let (first, last) = (self.position(to), self.position(from));
        if last < first {
            return Ok(());
        }

        let result = if self.reach(to) {
            Err(self.cycle(to))
        } else {
            self.nodes[first..=last].sort_by_key(|node| self.reached_by[*node as usize] == NONE);
            Ok(())
        };
        for position in first..=last {
            let node = self.nodes[position] as usize;
            self.positions[node] = position as u32;
            self.reached_by[node] = NONE;
        }
        result
    }

    /// Follows the last arc of `goal` backwards through the nodes after `goal`, and returns whether that leads back to it. Paths
    /// with few choices come first, because their cycles rule out more.
    fn reach(&mut self, goal: u32) -> bool {
        let mut queue = VecDeque::from([self.incoming[goal as usize]]);
        while let Some(number) = queue.pop_front() {
            let node = self.arcs[number as usize].from;
            if self.position(node) < self.position(goal) || self.reached_by[node as usize] != NONE {
                continue;
            }
            self.reached_by[node as usize] = number;
            if node == goal {
                return true;
            }

            let mut next = self.incoming[node as usize];
            while let Some(arc) = self.arcs.get(next as usize) {
                match arc.choice {
                    None => queue.push_front(next),
                    Some(_) => queue.push_back(next),
                }
                next = arc.sibling;
            }
        }
        false
    }

    fn cycle(&self, start: u32) -> Vec<Choice> {
        let leaving = |node: u32| &self.arcs[self.reached_by[node as usize] as usize];
        let arcs =
            std::iter::successors(Some(leaving(start)), |arc| (arc.to != start).then(|| leaving(arc.to)));
        arcs.filter_map(|arc| arc.choice).collect()
    }

    /// Removes the latest arcs, as long as their choices are undone. The order stays as it is.
    pub(super) fn retract(&mut self, is_undone: impl Fn(Choice) -> bool) {
        while let Some(arc) = self.arcs.pop_if(|arc| arc.choice.is_some_and(&is_undone)) {
            self.incoming[arc.to as usize] = arc.sibling;
        }
    }
}

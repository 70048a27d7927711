//! Strongly connected components of graphs.

const NONE: u32 = u32::MAX;

/// Calls `found` with the nodes of each strongly connected component (Tarjan, 1972, without recursion). `successor` returns where
/// an edge of a node leads, given its number from zero, or `None` after the last one.
pub(crate) fn each_component(
    nodes: usize,
    successor: &impl Fn(u32, usize) -> Option<u32>,
    found: &mut impl FnMut(&[u32]),
) {
    // A node has the index NONE before it is visited, and the low link NONE after its component is complete.
    let (mut index, mut low) = (vec![NONE; nodes], vec![0; nodes]);
    let (mut stack, mut path, mut visited) = (Vec::new(), Vec::new(), 0);
    for start in 0..nodes as u32 {
        if index[start as usize] == NONE {
            path.push((start, 0));
        }
        'path: while let Some((node, mut edge)) = path.pop() {
            let place = node as usize;
            if edge == 0 {
                (index[place], low[place]) = (visited, visited);
                visited += 1;
                stack.push(node);
            }
            while let Some(to) = successor(node, edge) {
                edge += 1;
                if index[to as usize] == NONE {
                    path.extend([(node, edge), (to, 0)]);
                    continue 'path;
                }
                if low[to as usize] != NONE {
                    low[place] = low[place].min(index[to as usize]);
                }
            }
            if let Some((parent, _)) = path.last() {
                low[*parent as usize] = low[*parent as usize].min(low[place]);
            }
            if low[place] == index[place] {
                let begin = stack.iter().rposition(|other| *other == node).expect("the node is on the stack");
                stack[begin..].iter().for_each(|member| low[*member as usize] = NONE);
                found(&stack[begin..]);
                stack.truncate(begin);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_that_reach_each_other_are_one_component() {
        // 0 and 1 form a cycle that leads to 2, which leads to the cycle of 3, 4 and 5. Nothing leads to 6.
        let edges = [vec![1], vec![0, 2], vec![3], vec![4], vec![5], vec![3], vec![6, 2]];
        let successor = |node: u32, edge: usize| edges[node as usize].get(edge).copied();
        let mut found = Vec::new();
        each_component(edges.len(), &successor, &mut |component| found.push(component.to_vec()));
        assert_eq!(found, [vec![3, 4, 5], vec![2], vec![0, 1], vec![6]]);
    }
}

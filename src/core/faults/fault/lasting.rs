//! Names the faults that last to the end of a run.

use super::FaultKind;
use crate::base::node::NodeId;
use crate::base::sort::ColdSort;
use crate::network::links::Links;

/// A fault that is in force: its kind and its nodes. Of links, only the smaller side counts.
pub(crate) type Lasting = (FaultKind, Vec<NodeId>);

/// The most nodes that are named.
const NAMED: usize = 3;

/// Returns the smaller side of links.
pub(crate) fn smaller_side(Links { from, to, .. }: &Links) -> Vec<NodeId> {
    if from.len() <= to.len() { from.clone() } else { to.clone() }
}

/// Returns `crash of replica-2 lasts to the end`, or `None` if there are no faults.
pub(crate) fn describe(mut faults: Vec<Lasting>, name: &dyn Fn(NodeId) -> String) -> Option<String> {
    faults.cold_sort();
    faults.dedup();
    let named = |(kind, nodes): &Lasting| {
        let kind = match kind {
            FaultKind::Clock => "wrong clock".to_string(),
            FaultKind::Disk => "disk fault".to_string(),
            FaultKind::Dns => "DNS fault".to_string(),
            FaultKind::SlowLinks => "slow links".to_string(),
            FaultKind::Terminate => "termination".to_string(),
            FaultKind::Loss | FaultKind::Duplication => format!("{kind} on the links"),
            kind => kind.to_string(),
        };
        match nodes.len() {
            ..=NAMED => {
                let names: Vec<String> = nodes.iter().map(|node| name(*node)).collect();
                format!("{kind} of {}", names.join(", "))
            }
            more => format!("{kind} of {more} nodes"),
        }
    };
    Some(match &faults[..] {
        [] => return None,
        [only] => format!("{} lasts to the end", named(only)),
        [one, other] => format!("{} and {} last to the end", named(one), named(other)),
        [first, others @ ..] => {
            format!("{} and {} other faults last to the end", named(first), others.len())
        }
    })
}

//! Random faults of DNS.
//!
//! Docker's name server forwards the name of a stopped container to the host's, which refuses it, is slow or does not answer. Clients
//! reconnect just then, so these faults also accompany kills and crashes.

use crate::base::node::NodeId;
use crate::base::random::Random;
use crate::base::time::Time;
use crate::faults::fault::{DnsFault, Fault, FaultKind};
use crate::faults::nemesis::kind::{Kind, one_of};
use crate::faults::nemesis::table::Use;
use crate::faults::nemesis::{Action, Drawn, Nemesis, Victims};
use std::borrow::Cow;

/// Repeatedly removes the DNS records of a random node. In half of the seeds, this also hits each node that the nemesis has killed or
/// crashed, until its restart. Affects only real programs.
pub fn missing_names() -> Nemesis {
    Nemesis::of(Kind::MissingNames)
}

/// Like [`missing_names`], but the lookups of the node take 125 ms to 4 s.
pub fn slow_lookups() -> Nemesis {
    Nemesis::of(Kind::SlowLookups)
}

/// Like [`missing_names`], but the lookups of the node get no answer.
pub fn unanswered_lookups() -> Nemesis {
    Nemesis::of(Kind::UnansweredLookups)
}

/// A fault of DNS that lasts while a node is down.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::faults::nemesis) struct Companion {
    action: Box<Action>,
    fault: DnsFault,
}

/// Returns the actions of a seed. In half of the seeds, kills and crashes get one of the kinds of DNS faults as their companion.
pub(in crate::faults::nemesis) fn with_companions<'a>(
    actions: &'a [Action],
    random: &Random,
) -> Cow<'a, [Action]> {
    let kinds = Vec::from_iter(actions.iter().filter(|it| it.kind.fault() == FaultKind::Dns));
    let stream = &mut Use::Companions.stream(random);
    if kinds.is_empty() || stream.below(2) == 0 {
        return actions.into();
    }

    let action = one_of(&kinds, stream);
    let companion = Companion { action: Box::new(action.clone()), fault: action.kind.draw_dns(stream) };
    let accompanied = |other: &Action| {
        let is_outage = matches!(other.kind.fault(), FaultKind::Kill | FaultKind::Crash);
        let companion = (is_outage && other.target == action.target).then(|| companion.clone());
        Action { companion, ..other.clone() }
    };
    actions.iter().map(accompanied).collect()
}

impl Companion {
    /// Adds the fault for a node that is down from `at` to `restart`.
    pub(in crate::faults::nemesis) fn add(&self, node: NodeId, at: Time, restart: Time, drawn: &mut Drawn) {
        // Nodes that restart together must find each other's names in their first turn.
        let until = Time::from_nanoseconds(restart.as_nanoseconds().saturating_sub(1));
        let is_victim = |it: &Victims| it.nodes.contains(&node) && it.all.len() > 1;
        if at < until && self.action.victims.as_ref().is_none_or(is_victim) {
            drawn.add(at, until, &Fault::Dns { node, fault: self.fault }, &self.action);
        }
    }
}

//! The events that a replay prints.

use crate::base::names::{Names, quoted, role_of};
use crate::base::node::NodeId;
use crate::base::sorted::Set;
use crate::base::time::{Time, parse_span};
use crate::testing::harness::Variable;
use std::ops::RangeInclusive;

// Environment: `NETSPLIT_TRACE` chooses the events that a replay prints: `all`, numbers as in `100..200`, times as in `1s..2s`, nodes or roles, separated by commas.
pub(super) const TRACE: &str = "NETSPLIT_TRACE";

/// Without an interval, a trace has at most this many events.
pub(super) const SHORT: u64 = 200;

pub(super) struct Selection {
    pub(super) numbers: RangeInclusive<u64>,
    times: RangeInclusive<Time>,
    /// Empty for all nodes.
    nodes: Set<NodeId>,
    /// Whether the user has chosen an interval, whose events are all printed.
    pub(super) has_interval: bool,
}

impl Selection {
    pub(super) fn parse(text: &str, names: &Names) -> Result<Selection, String> {
        let mut selection = Selection {
            numbers: 0..=u64::MAX,
            times: Time::ZERO..=Time::MAX,
            nodes: Set::new(),
            has_interval: false,
        };
        for item in text.split(',').map(str::trim).filter(|item| !item.is_empty()) {
            match item.split_once("..") {
                Some((from, to)) => selection.limit(from.trim(), to.trim_start_matches('=').trim())?,
                None if item.parse::<u64>().is_ok() => selection.limit(item, item)?,
                None if item == "all" => selection.has_interval = true,
                None => selection.nodes.extend(nodes(item, names)?),
            }
        }
        Ok(selection)
    }

    /// Each end is a number, a time or missing.
    fn limit(&mut self, from: &str, to: &str) -> Result<(), String> {
        let number = |end: &str| end.trim_start_matches('#').parse::<u64>().ok();
        let time =
            |end: &str| parse_span(end).map(|span| Time::ZERO + span).map_err(|error| error.to_string());
        match number(from) {
            Some(first) => self.numbers = first..=*self.numbers.end(),
            None if from.is_empty() => {}
            None => self.times = time(from)?..=*self.times.end(),
        }
        match number(to) {
            Some(last) => self.numbers = *self.numbers.start()..=last,
            None if to.is_empty() => {}
            None => self.times = *self.times.start()..=time(to)?,
        }

        self.has_interval = true;
        match self.numbers.is_empty() || self.times.is_empty() {
            true => Err(format!("`{from}..{to}` ends before it begins")),
            false => Ok(()),
        }
    }

    /// An event without `nodes`, such as the end of all partitions, concerns each.
    pub(super) fn contains(&self, number: u64, time: Time, nodes: &[NodeId]) -> bool {
        let has_node =
            self.nodes.is_empty() || nodes.is_empty() || nodes.iter().any(|it| self.nodes.contains(it));
        self.numbers.contains(&number) && self.times.contains(&time) && has_node
    }
}

/// Returns the node with this name, or the nodes of this role.
fn nodes(name: &str, names: &Names) -> Result<Vec<NodeId>, String> {
    let meant = names.iter().enumerate().filter(|(_, other)| [*other, role_of(other)].contains(&name));
    let nodes = Vec::from_iter(meant.map(|(index, _)| NodeId::new(index)));
    if nodes.is_empty() {
        let known = quoted(names.iter().take(12));
        return Err(format!(
            "no node is called `{name}`; expected `all`, an interval such as `100..200` or `1s..2s`, or nodes such as {known}"
        ));
    }
    Ok(nodes)
}

/// Returns the variable that prints a short trace up to a little after an event, unless the default does.
pub(in crate::testing::execution) fn trace_up_to(event: u64) -> Option<Variable> {
    let last = event + SHORT / 10;
    (event > SHORT).then(|| (TRACE, format!("{}..{last}", last - SHORT + 1)))
}

/// Returns the variable that prints the events from this time on.
pub(in crate::testing) fn trace_from(time: Time) -> Variable {
    (TRACE, format!("{time}.."))
}

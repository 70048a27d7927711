//! Draws the causal past of a violation, with the messages that carry one of its values.

use super::Lines;
use super::fold::{Folded, Relevant};
use super::subject::Topic;
use crate::base::node::NodeId;
use crate::base::sorted::{LargeSet, Map, Set};
use crate::faults::fault::{Edit, FaultPlan};
use crate::observe::diagram::{Diagram, Row, Shape};
use crate::observe::trace::Kind;

/// Beside its faults and its moment, a diagram has at most so many lines.
const MAX_LINES: usize = 80;
/// A value that is in more distinct messages or changes tells none of them apart.
const MAX_MENTIONS: usize = 24;

/// The moment of a violation.
pub(crate) struct Moment<'m> {
    pub(crate) topic: &'m Topic<'m>,
    /// The nodes that the violation names. Each gets a lane.
    pub(crate) named: Set<NodeId>,
    /// The faults and edits of the run, if it is a case so small that all are drawn.
    pub(crate) plan: FaultPlan,
    pub(crate) edits: &'m [Edit],
    /// The lines of the moment itself.
    pub(crate) lines: Set<usize>,
    /// For each node involved, the number of lines up to the moment.
    pub(crate) ends: Map<NodeId, usize>,
    /// Whether the steps of a script tell the run, so that a few late events suffice.
    pub(crate) is_told: bool,
    /// Returns whether the state of a node is none of the user's business.
    pub(crate) is_opaque: &'m dyn Fn(NodeId) -> bool,
}

impl Lines<'_> {
    /// Draws the events that led to a moment.
    pub(crate) fn draw_past(&self, moment: &Moment<'_>) -> Diagram {
        let mut needed = self.listed_faults(moment);
        needed.extend(moment.lines.iter().copied().filter(|line| self.is_shown(*line)));
        let topical = self.topical(moment);
        let mut all = self.past(moment);
        all.extend(needed.iter().chain(&topical).copied());

        let count = all.len();
        let max = if moment.is_told { 0 } else { MAX_LINES };
        let Folded { drawn, alike, last_news } =
            self.fold(&Relevant { all, needed, topical, max }, moment.is_opaque);

        let effects = |first: usize, last: usize| {
            let node = self.handler(last).filter(|node| !(moment.is_opaque)(*node));
            let changes = node.map(|node| self.trace.changes(node, first..=last)).unwrap_or_default();
            self.trace.describe_loss(last).into_iter().chain(changes).collect()
        };
        let mut diagram = self.draw(&drawn, &alike, &moment.named, &effects);
        self.add_messages_in_flight(moment, &mut diagram);
        diagram.last_news = last_news.map(|line| self.trace.number(line));

        let lost = count - drawn.len() - alike.values().sum::<usize>();
        diagram.footnote = match (alike.is_empty(), lost) {
            (true, 0) => None,
            (_, 0) => Some("+N counts later events like that of its row".to_string()),
            _ => Some(format!("+N counts later events like that of its row, and {lost} others are left out")),
        };
        diagram
    }

    /// Returns the lines that happened before the moment, in Lamport's sense.
    fn past(&self, moment: &Moment<'_>) -> LargeSet<usize> {
        let trace = self.trace;
        let ends = trace.past(moment.ends.clone());
        let handlers = Set::from_iter((0..self.len).filter_map(|line| self.handler(line)));

        let is_past = |line: &usize| {
            let precedes = |node: &NodeId| ends.get(node).is_some_and(|end| line < end);
            let node = &trace.rows[*line].node;
            match trace.rows[*line].kind {
                Kind::Fault => trace.nodes_of(*line).iter().any(precedes),
                // Messages to nodes that handle nothing explain nothing.
                Kind::Dropped => precedes(&trace.nodes_of(*line)[0]) && handlers.contains(node),
                // The request that it sends says the same.
                Kind::Fired if trace.is_client(*node) && !trace.has_changed(*line) => false,
                Kind::Fired if (moment.is_opaque)(*node) => false,
                Kind::Synced => precedes(node) && trace.has_changed(*line),
                _ => precedes(node),
            }
        };
        self.shown().filter(is_past).collect()
    }

    /// Returns the events whose message carries a value of the violation, or that add it to a state or remove it. They may be outside of
    /// its past, like the confirmation of a write that is lost later.
    fn topical(&self, moment: &Moment<'_>) -> LargeSet<usize> {
        let trace = self.trace;
        let end = moment.ends.values().copied().max().unwrap_or(0);
        let lines = || self.shown().take_while(|line| *line < end);
        let messages = || lines().filter(|line| trace.fate(*line).is_some());
        let texts = LargeSet::from_iter(messages().map(|line| trace.text(line)));

        let mut topical = LargeSet::new();
        for subject in &moment.topic.subjects {
            // The field of a number may have another name than the error gives it.
            let is_strict = texts.iter().any(|text| subject.is_in(text, true));
            let carriers =
                LargeSet::from_iter(texts.iter().copied().filter(|it| subject.is_in(it, is_strict)));
            if carriers.len() <= MAX_MENTIONS {
                topical.extend(messages().filter(|line| carriers.contains(&trace.text(*line))));
            }

            let moves_it = |line: &usize| match self.handler(*line) {
                Some(node) if !(moment.is_opaque)(node) && trace.has_changed(*line) => {
                    let count = |state: Option<&str>| state.map(|state| subject.count_in(state));
                    count(trace.state_before(node, *line)) != count(trace.state_after(node, *line))
                }
                _ => false,
            };
            let movers = Vec::from_iter(lines().filter(moves_it).take(MAX_MENTIONS + 1));
            if movers.len() <= MAX_MENTIONS {
                topical.extend(movers);
            }
        }
        topical
    }

    /// Returns the lines of the faults and edits that the case of the run lists. Each of them decides, however early it comes.
    fn listed_faults(&self, moment: &Moment<'_>) -> Set<usize> {
        let faults = Vec::from_iter(moment.plan.iter().map(|planned| planned.fault.normalized()));
        let is_listed = |line: &usize| match (self.trace.fate(*line), self.trace.faults.get(line)) {
            (Some(message), _) => moment.edits.iter().any(|edit| edit.address == message.address),
            // A fault without nodes only ends the faults of a sweep.
            (None, Some(fault)) => !fault.nodes().is_empty() && faults.contains(&fault.normalized()),
            (None, None) => false,
        };
        self.shown().filter(is_listed).collect()
    }

    /// Adds a row for each edited message that has no line, because it arrives after the violation.
    fn add_messages_in_flight(&self, moment: &Moment<'_>, diagram: &mut Diagram) {
        for (line, begun) in self.trace.rows_of(Kind::Sent).take_while(|(line, _)| *line < self.len) {
            let in_flight = self.trace.message(line).filter(|it| it.end.is_none_or(|end| end >= self.len));
            let Some(message) = in_flight else { continue };
            let Some(edit) = moment.edits.iter().find(|it| it.address == message.address) else { continue };
            let sent = begun.time;
            let row =
                Row::new(sent, Shape::Fault, format!("{}, and has not arrived by the end", edit.describe()));
            diagram.rows.insert(diagram.rows.partition_point(|other| other.time <= sent), row);
        }
    }
}

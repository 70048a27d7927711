//! Counterexamples: the steps of a path as text, as a drawing, and for the timed simulation.

use super::catalogue::{Envelope, LocalEvent};
use super::outcome::Violated;
use super::successors::{Initial, MEMORY, NO_OUTCOME, StateSpace, StepKind};
use super::{Counterexample, PathEvent, PathStep, Trail};
use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::observe::diagram::TextRow;
use crate::observe::record::kind_of;
use crate::properties::involved::{Reason, Seen, describe_nodes, needed, unnamed};
use crate::world::World;

/// A step as text, and as a row of the drawing.
struct PathRow {
    text: String,
    from: Option<usize>,
    at: Option<usize>,
    label: String,
}

/// Returns the counterexample that takes the steps with these indices from an initial state, and ends with a step
/// that panicked, if one did.
pub(super) fn counterexample(
    space: &StateSpace<'_>,
    start: &Initial,
    steps: impl IntoIterator<Item = u32>,
    panicked: Option<StepKind>,
    mut violated: Violated,
) -> Counterexample {
    let names = Names::of(&space.catalogue.world);
    let fingerprint_of = |number: u32| space.catalogue.node_states[number].fingerprint;
    let (mut state, mut fingerprint) = start.clone();
    let mut before = state.clone();
    let started = state[..space.nodes].iter().map(|number| fingerprint_of(*number)).collect();
    let (mut rows, mut trail) = (Vec::new(), Trail { started, steps: Vec::new() });
    for index in steps {
        let mut successors = Vec::new();
        // A panic comes after the steps that were taken.
        let _ = space.successors(&state, fingerprint, &mut successors, &mut Vec::new());
        let step = successors[index as usize];
        let (mut row, act) = names.scope(|| describe(space, &state, step.action));
        let mut after = None;
        if step.outcome != NO_OUTCOME {
            let outcome = &space.catalogue.outcomes[step.outcome as usize];
            after = Some(fingerprint_of(outcome.node_state));
            let choices: Vec<String> = outcome.choices.iter().map(u32::to_string).collect();
            if !choices.is_empty() {
                row.text += &format!(", choosing {}", choices.join(", "));
            }
        }
        rows.push(row);
        trail.steps.push(PathStep { act, after });
        let next = space.after(&state, &step);
        before = std::mem::replace(&mut state, next);
        fingerprint = step.fingerprint;
    }
    if let Some(action) = panicked {
        let (row, act) = names.scope(|| describe(space, &state, action));
        rows.push(row);
        trail.steps.push(PathStep { act, after: None });
    }
    let drawing = draw(&space.catalogue.world, &rows, &trail);
    let last = describe_states(space, &before, &state, &mut violated);
    let steps = rows.into_iter().map(|row| row.text).collect();
    Counterexample { state: last, steps, drawing, trail, ..Counterexample::new(violated) }
}

/// Describes the nodes that the last step changed, that the reason names, or whose state violates the property. Words
/// the reason with names.
fn describe_states(space: &StateSpace<'_>, before: &[u32], after: &[u32], violated: &mut Violated) -> String {
    let world_in = |state: &[u32]| {
        let mut world = space.catalogue.world.clone();
        for (node, number) in state[..space.nodes].iter().enumerate() {
            world.restore_node(NodeId::new(node), &space.catalogue.node_states[*number].saved);
        }
        world
    };
    let (old, new) = (world_in(before), world_in(after));
    let mut involved = Set::new();
    involved.extend(new.ids().filter(|node| before[node.index()] != after[node.index()]));
    if let Some(property) = space.properties.iter().find(|property| property.name == violated.property) {
        involved.extend(needed(property, &property.start(), &new));
        let memory = space.memories.of(property, space.header(before)[MEMORY]);
        if let Some(reason) = Reason::of(property, &memory, &new).filter(|it| it.with_ids == violated.reason)
        {
            involved.extend(reason.nodes);
            violated.reason = reason.with_names;
        }
    }
    involved.extend(unnamed(&violated.reason, &new));

    Names::of(&new).scope(|| {
        let states: Vec<_> =
            involved.into_iter().map(|node| (node, old.state(node), new.state(node))).collect();
        let seen = states.iter().map(|(node, before, after)| Seen {
            node: *node,
            before: before.as_deref(),
            after: after.as_deref(),
        });
        describe_nodes(&new, &seen.collect::<Vec<_>>())
    })
}

fn describe(space: &StateSpace<'_>, state: &[u32], action: StepKind) -> (PathRow, PathEvent) {
    let catalogue = &space.catalogue;
    let name = |node: usize| catalogue.world.name(NodeId::new(node));
    let of_network = |text: String| PathRow { label: text.clone(), text, from: None, at: None };
    match action {
        StepKind::Deliver(number)
        | StepKind::Cut(number)
        | StepKind::Drop(number)
        | StepKind::Duplicate(number) => {
            let Envelope { from, to, fingerprint, .. } = catalogue.envelopes[number];
            let (message, sender, receiver) = (catalogue.message(number), name(from), name(to));
            let text = space.label.and_then(|label| label(message)).unwrap_or_else(|| format!("{message:?}"));
            let sent = format!("{text} from {sender} to {receiver}");
            let (text, act) = match action {
                StepKind::Duplicate(_) => (format!("{sent} is duplicated"), PathEvent::Duplicate),
                StepKind::Cut(_) => (format!("{sent} is cut by the partition"), PathEvent::Lose(fingerprint)),
                StepKind::Drop(_) => (format!("{sent} is lost"), PathEvent::Lose(fingerprint)),
                _ => {
                    let text = format!("{receiver} receives {text} from {sender}");
                    (text, PathEvent::Deliver(fingerprint))
                }
            };
            (PathRow { text, from: Some(from), at: Some(to), label: kind_of(message) }, act)
        }
        StepKind::Partition(number) => {
            let links = space.partitions[number as usize - 1].clone();
            (of_network(format!("the network splits: {links}")), PathEvent::Partition(links))
        }
        StepKind::Heal => (of_network("the network heals".to_string()), PathEvent::Heal),
        StepKind::Local { node, index } => {
            let (at, number) = (node as usize, state[node as usize]);
            let (name, node) = (name(at), NodeId::new(at));
            let world = catalogue.world_with(number);
            let (text, label, act) = match catalogue.node_states[number].events[index as usize] {
                LocalEvent::Fire(slot, fingerprint) => {
                    let timer = world.timer(node, slot).expect("the timer is set");
                    let label = format!("timer {timer:?}");
                    (format!("{label} of {name} fires"), label, PathEvent::Fire(node, fingerprint))
                }
                LocalEvent::Sync => {
                    let text = format!("the writes of {name} are durable");
                    (text, "durable".to_string(), PathEvent::Sync(node))
                }
                LocalEvent::Crash(kept, torn) => {
                    let lost = world.storage(node).unsynced() - kept;
                    let torn = if torn { ", the first of them torn" } else { "" };
                    let text = format!("{name} crashes and loses {lost} unsynced writes{torn}");
                    (text, "crashes".to_string(), PathEvent::Crash(node))
                }
                LocalEvent::Restart => {
                    (format!("{name} restarts"), "restarts".to_string(), PathEvent::Restart(node))
                }
            };
            (PathRow { text, from: None, at: Some(at), label }, act)
        }
    }
}

/// Draws a column for each node that takes part, and a row for each step.
fn draw(world: &World, rows: &[PathRow], trail: &Trail) -> String {
    const MARGIN: usize = 5;
    const WIDTH: usize = 16;
    const NAME: usize = WIDTH - 1;
    const LABEL: usize = WIDTH - 4;
    let nodes: Set<usize> = rows.iter().flat_map(|row| [row.from, row.at]).flatten().collect();
    let columns: Map<usize, usize> = nodes.into_iter().zip((MARGIN..).step_by(WIDTH)).collect();
    let mut heading = TextRow::new("", &[], WIDTH);
    for (node, column) in &columns {
        heading.put(*column, &format!("{:.NAME$}", world.name(NodeId::new(*node))));
    }
    let mut lines = vec![heading.text()];
    for (number, (row, step)) in (1..).zip(rows.iter().zip(&trail.steps)) {
        let mut line = TextRow::new(&format!("{number:>3}"), columns.values(), WIDTH);
        match (row.from, row.at) {
            (Some(from), Some(to)) if from != to => {
                let is_lost = matches!(step.act, PathEvent::Lose(_));
                line.arrow(columns[&from], columns[&to], &row.label, is_lost);
            }
            (_, Some(node)) => line.put(columns[&node], &format!("* {:.LABEL$}", row.label)),
            _ => line.put(MARGIN, &row.label),
        }
        lines.push(line.text());
    }
    lines.join("\n")
}

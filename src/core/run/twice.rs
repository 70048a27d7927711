//! Finds out whether a scenario is a function of its seed, by running it twice.

use super::experiment::{Experiment, Trial};
use super::{Purpose, Runner, Started};
use crate::base::caught::caught;
use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::observe::fields::Fields;
use crate::observe::state;
use crate::observe::trace::{Kind, Trace};
use crate::properties::judge::{Checked, Judge};
use crate::simulation::Engine;
use crate::simulation::programs::Programs;
use std::fmt;

/// The first difference of two runs of the same seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The node that differs first.
    pub node: String,
    /// The event that it was handling, or handled last, and when. `None` if it differs from the start.
    pub handler: Option<(String, Time)>,
    /// What differs, in the first run and in the second.
    pub runs: [String; 2],
}

/// An event, an effect or a state of a node.
#[derive(PartialEq)]
struct Entry<'t> {
    time: Time,
    node: NodeId,
    content: Content<'t>,
}

#[derive(PartialEq)]
enum Content<'t> {
    Event(String),
    Effect(String),
    State(&'t str),
}

/// Returns the initial states, and then each event with its effects and its state.
fn entries(trace: &Trace) -> Vec<Entry<'_>> {
    let state =
        |time, node, row| Some(Entry { time, node, content: Content::State(trace.state_before(node, row)?) });
    let mut entries =
        Vec::from_iter((0..trace.nodes.len()).filter_map(|node| state(Time::ZERO, NodeId::new(node), 0)));

    for (index, row) in trace.rows.iter().enumerate() {
        let sentence = || trace.sentence(index, usize::MAX);
        let content = match row.kind {
            Kind::Started | Kind::Delivered | Kind::Fired | Kind::Synced | Kind::Fault => {
                Some(Content::Event(sentence()))
            }
            Kind::Syncing => Some(Content::Effect(format!("{} of {} writes", sentence(), row.number))),
            Kind::Sent | Kind::Noted | Kind::Invoked | Kind::Responded => Some(Content::Effect(sentence())),
            _ => None,
        };
        entries.extend(content.map(|content| Entry { time: row.time, node: row.node, content }));
        if trace.rows.get(index + 1).is_none_or(|next| next.event != row.event) {
            entries.extend(state(row.time, trace.rows[row.event].node, index + 1));
        }
    }
    entries
}

impl Difference {
    /// Runs a trial twice, up to a violation, and returns the first difference.
    ///
    /// # Errors
    /// Returns a failed check if the scenario cannot be set up.
    pub(crate) fn find(
        experiment: &Experiment<'_>,
        trial: &Trial<'_>,
    ) -> Result<Option<Difference>, Checked> {
        let Some(difference) = Difference::between(experiment, trial, false, [&|_| {}; 2])? else {
            return Ok(None);
        };
        // Details only locate a difference. If nothing else differs, they do not count.
        Ok(Difference::between(experiment, trial, true, [&|_| {}; 2])?.or(Some(difference)))
    }

    /// Each of `changes` prepares one run.
    pub(crate) fn between(
        experiment: &Experiment<'_>,
        trial: &Trial<'_>,
        in_detail: bool,
        changes: [&dyn Fn(&mut Engine); 2],
    ) -> Result<Option<Difference>, Checked> {
        let first = trace(experiment, trial, in_detail, changes[0])?;
        let second = trace(experiment, trial, in_detail, changes[1])?;
        let [one, other] = [&first, &second].map(entries);
        let differs = |place: &usize| one.get(*place) != other.get(*place);
        let Some(place) = (0..one.len().max(other.len())).find(differs) else { return Ok(None) };
        let found = [one.get(place), other.get(place)];
        let node = found.into_iter().flatten().next().expect("one run goes on").node;
        let handler = one[..place].iter().rev().find_map(|entry| match &entry.content {
            Content::Event(text) if entry.node == node => Some((text.clone(), entry.time)),
            _ => None,
        });

        let runs = match found.map(|entry| entry.map(|entry| (&entry.content, entry.time))) {
            [Some((Content::State(one), _)), Some((Content::State(other), _))] => {
                let one = Fields::parse(one);
                let other = Fields::parse(other);
                [state::differences(&one, &other), state::differences(&other, &one)]
            }
            found => found.map(|entry| match entry {
                Some((Content::Event(text) | Content::Effect(text), time)) => format!("{text}, at {time}"),
                _ => "nothing more".to_string(),
            }),
        };
        let node = first.nodes.get(node.index()).map_or(node.to_string(), |node| node.name.clone());
        Ok(Some(Difference { node, handler, runs }))
    }
}

fn trace(
    experiment: &Experiment<'_>,
    trial: &Trial<'_>,
    in_detail: bool,
    change: &dyn Fn(&mut Engine),
) -> Result<Trace, Checked> {
    let Started { mut sim, healed, .. } = Started::unobserved(experiment, trial)?;
    change(&mut sim);
    sim.detail.is_compared = in_detail;
    // The first comparison is the verdict, which names must not affect.
    let names = if in_detail { Names::of(sim.world()) } else { Names::default() };
    // Labels leave out fields.
    sim.detail.label = None;
    let trace = sim.observe(Trace::whole(names));
    sim.record_states();

    let mut watch = |sim: &Engine, judge: &mut Judge<'_>| judge.ask(sim.world(), sim.now());
    let mut judge = Judge::new(&experiment.properties, healed);
    // A panic ends the run, and is compared like everything else.
    let _ = caught(|| {
        Runner::new(experiment, trial, &mut sim, &mut judge, &mut watch, Purpose::Verdicts).run(healed)
    });
    Ok(std::mem::take(sim.observer_mut(trace)))
}

/// Describes the first difference, if it is known, and the usual sources, in indented lines.
pub(crate) fn describe(difference: Option<&Difference>, programs: &Programs) -> String {
    let sources = programs.nondeterminism;
    match difference {
        Some(difference) => format!("{}\n  {sources}", locate(difference)),
        None => format!("  {sources}"),
    }
}

/// Describes a difference in indented lines.
pub(crate) fn locate(Difference { node, handler, runs: [one, other] }: &Difference) -> String {
    let when = match handler {
        Some((event, time)) => format!("first, after `{event}` at {time}"),
        None => "from the start".to_string(),
    };
    format!("  {node} differs {when}:\n    one run    {one}\n    the other  {other}")
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&describe(Some(self), &Programs::NONE))
    }
}

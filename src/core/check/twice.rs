//! Finds out whether a scenario is a function of its seed, by running it twice.

use super::experiment::{Experiment, Trial};
use super::run::{Purpose, Runner, Started};
use crate::base::caught::caught;
use crate::base::node::{Names, NodeId};
use crate::base::time::Time;
use crate::judging::judge::{Checked, Judge};
use crate::observe::named::Named;
use crate::observe::record::{Observer, Record, What};
use crate::observe::state;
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

/// Something that happened at a node.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Entry {
    time: Time,
    node: NodeId,
    kind: Kind,
    text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    /// A handler begins.
    Handles,
    /// A handler has this effect.
    Does,
    /// The state after an event.
    State,
}

/// An observer that writes down what nodes handle and do.
#[derive(Default)]
struct Transcript(Vec<Entry>);

impl Observer for Transcript {
    fn observe(&mut self, record: Record<'_>) {
        let (node, kind, text) = match record.what {
            What::Started { node } => (node, Kind::Handles, "start".to_string()),
            What::Fired { node, timer } => (node, Kind::Handles, format!("timer {timer:?}")),
            What::Synced { node } => (node, Kind::Handles, "writes are durable".to_string()),
            What::Delivered { address, message, .. } => {
                (address.to, Kind::Handles, format!("{message:?} from {}", address.from))
            }
            What::Fault { fault, .. } => {
                let Some(&node) = fault.nodes().first() else { return };
                (node, Kind::Handles, fault.to_string())
            }
            What::Sent { address, message } => {
                (address.from, Kind::Does, format!("{message:?} is sent to {}", address.to))
            }
            What::Syncing { node, writes } => (node, Kind::Does, format!("{writes} writes are synced")),
            What::Noted { node, text } => (node, Kind::Does, format!("note \"{text}\"")),
            What::Invoked { client, value, .. } => (client, Kind::Does, format!("{value:?} is invoked")),
            What::Responded { client, outcome, value, .. } => {
                (client, Kind::Does, format!("the outcome is {outcome:?}, {value:?}"))
            }
            _ => return,
        };
        self.0.push(Entry { time: record.time, node, kind, text });
    }
}

impl Difference {
    /// Runs a trial twice, up to a violation, and returns the first difference.
    ///
    /// # Errors
    /// Returns a failed check if the scenario cannot be set up.
    pub(super) fn find(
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
    pub(super) fn between(
        experiment: &Experiment<'_>,
        trial: &Trial<'_>,
        in_detail: bool,
        changes: [&dyn Fn(&mut Engine); 2],
    ) -> Result<Option<Difference>, Checked> {
        let (one, sim) = transcript(experiment, trial, in_detail, changes[0])?;
        let (other, _) = transcript(experiment, trial, in_detail, changes[1])?;
        let differs = |place: &usize| one.get(*place) != other.get(*place);
        let Some(place) = (0..one.len().max(other.len())).find(differs) else { return Ok(None) };
        let found = [one.get(place), other.get(place)];
        let node = found.into_iter().flatten().next().expect("one run goes on").node;
        let before =
            one[..place].iter().rev().find(|entry| entry.kind == Kind::Handles && entry.node == node);
        let runs = match found {
            [Some(one), Some(other)]
                if [one.kind, other.kind] == [Kind::State; 2] && one.node == other.node =>
            {
                state::differences(&one.text, &other.text)
            }
            found => found.map(|entry| match entry {
                Some(Entry { time, text, .. }) => format!("{text}, at {time}"),
                None => "nothing more".to_string(),
            }),
        };
        let node = sim.world().name(node).to_string();
        Ok(Some(Difference { node, handler: before.map(|entry| (entry.text.clone(), entry.time)), runs }))
    }
}

fn transcript(
    experiment: &Experiment<'_>,
    trial: &Trial<'_>,
    in_detail: bool,
    change: &dyn Fn(&mut Engine),
) -> Result<(Vec<Entry>, Engine), Checked> {
    let Started { mut sim, healed, .. } = Started::new(experiment, trial, &mut Engine::detach_all)?;
    change(&mut sim);
    sim.is_compared = in_detail;
    // The first comparison is the verdict, which names must not affect.
    let names = if in_detail { Names::of(sim.world()) } else { Names::default() };
    let state = |sim: &Engine, node: NodeId| {
        let text = names.scope(|| sim.world().state(node))?;
        Some(Entry { time: sim.now(), node, kind: Kind::State, text })
    };
    let mut log: Vec<Entry> = sim.world().ids().filter_map(|node| state(&sim, node)).collect();
    let transcript = sim.observe(Named { names: names.clone(), observer: Transcript::default() });
    let mut known = 0;
    let mut watch = |sim: &Engine, judge: &mut Judge<'_>| {
        let new = &sim.observer(transcript).observer.0[known..];
        known += new.len();
        log.extend_from_slice(new);
        let handled = new.iter().filter(|entry| entry.kind == Kind::Handles);
        log.extend(handled.filter_map(|entry| state(sim, entry.node)));
        judge.ask(sim.world(), sim.now())
    };
    let mut judge = Judge::new(&experiment.properties, healed);
    // A panic ends the run, and is compared like everything else.
    let _ = caught(|| {
        Runner::new(experiment, trial, &mut sim, &mut judge, &mut watch, Purpose::Verdicts).run(healed)
    });
    Ok((log, sim))
}

/// Describes the first difference, if it is known, and the usual sources, in indented lines.
pub(super) fn describe(difference: Option<&Difference>, programs: &Programs) -> String {
    let sources = programs.nondeterminism;
    match difference {
        Some(difference) => format!("{}\n  {sources}", locate(difference)),
        None => format!("  {sources}"),
    }
}

/// Describes a difference in indented lines.
pub(super) fn locate(Difference { node, handler, runs: [one, other] }: &Difference) -> String {
    let when = match handler {
        Some((event, time)) => format!("first, after handling `{event}` at {time}"),
        None => "from the start".to_string(),
    };
    format!("  {node} differs {when}:\n    one run    {one}\n    the other  {other}")
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&describe(Some(self), &Programs::NONE))
    }
}

//! The events of a run, named so that those of two runs can be compared.

use crate::base::names::Names;
use crate::base::node::NodeId;
use crate::base::sorted::LargeMap;
use crate::base::time::Time;
use crate::observe::trace::{Kind, Trace};
use crate::properties::judge::Checked;
use crate::run::experiment::{Experiment, Trial};

/// An event of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// When it happened.
    pub time: Time,
    /// The node that it happened to, or `None` if it concerns several.
    pub node: Option<NodeId>,
    /// What happened, with the contents of the message.
    pub text: String,
    /// The fields of the process that changed, with their new values.
    pub changed: String,
}

/// Identifies an event in two runs: a name, such as the address of a message, and how often the name has occurred.
pub(super) type Key = (String, u64);

/// Runs a trial. Returns each event with its key, and with whether it is in the causal past of the last one.
pub(super) fn events(
    experiment: &Experiment<'_>,
    trial: &Trial<'_>,
) -> Result<Vec<(Key, Event, bool)>, Checked> {
    let run = experiment.run(trial, &mut |sim| sim.observe_only(Trace::whole(Names::of(sim.world()))))?;
    let trace: &Trace = run.sim.find_observer().expect("the run has begun");

    let named = Vec::from_iter((0..trace.rows.len()).filter_map(|row| Some((row, name(trace, row)?))));
    let past = trace.past(named.last().iter().map(|(row, _)| (trace.rows[*row].node, row + 1)).collect());

    let mut occurred: LargeMap<String, u64> = LargeMap::new();
    let events = named.into_iter().map(|(row, name)| {
        let count = occurred.entry(name.clone()).or_default();
        *count += 1;

        let node = trace.faults.get(&row).map_or(Some(trace.rows[row].node), |fault| fault.node());
        let changed = trace.new_values(row);
        let event =
            Event { time: trace.rows[row].time, node, text: trace.sentence(row, usize::MAX), changed };
        // A fault of several nodes may have influenced everything.
        ((name, *count), event, node.is_none_or(|node| past.get(&node).is_some_and(|end| row < *end)))
    });
    Ok(events.collect())
}

/// Returns the name of a row in both runs, or `None` if it is not compared.
fn name(trace: &Trace, index: usize) -> Option<String> {
    let row = &trace.rows[index];
    match row.kind {
        Kind::Delivered | Kind::Dropped => {
            trace.message(index).map(|it| format!("{} {}", it.address, it.is_copy))
        }
        Kind::Invoked => Some(format!("{}/{} invoked", row.node, row.number)),
        Kind::Responded => Some(format!("{}/{} responded", row.node, trace.rows[row.of?].number)),
        Kind::Synced if !trace.has_changed(index) => None,
        Kind::Synced | Kind::Fired | Kind::Fault | Kind::Noted => Some(trace.sentence(index, usize::MAX)),
        _ => None,
    }
}

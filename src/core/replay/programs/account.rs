//! The account of a failure of real programs: their actions and their output.

use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::observe::account::Entry;
use crate::properties::involved::needed;
use crate::properties::judge::{Checked, violation_of};
use crate::run::experiment::{Experiment, Run, Stop, Trial};
use crate::simulation::programs::Violated;
use crate::world::World;

/// Repeats a run of programs that violates `check`, and returns its account in the order of time. There is none without programs,
/// beside async nodes, which only a diagram shows, and if the check holds this time.
pub(crate) fn account(experiment: &Experiment<'_>, trial: &Trial<'_>, check: &str) -> Option<Vec<Entry>> {
    let unstarted = caught(|| (experiment.scenario)(trial.seed)).ok()?;
    if unstarted.world().has_async_nodes() {
        return None;
    }
    let programs = unstarted.programs();
    let mut observer = Some((programs.observer)(unstarted.world())?);

    let mut attached = None;
    let run = experiment.run(&Trial { stop: Stop::At(check), ..*trial }, &mut |sim| {
        sim.detach_all();
        attached = observer.take().map(|observer| sim.observe_any(observer));
    });
    let Run { sim, checks, .. } = run.ok()?;

    let check = violation_of(&checks, check)?;
    let (world, observer) = (sim.world(), sim.observer_at(attached?));
    let culprit = check.breach.as_ref()?.origin.culprit;
    let subject = culprit.or_else(|| subject(experiment, check, world));
    Some((programs.account)(&Violated { world, observer, check, subject }))
}

/// Returns the subject of a check that blames no node: one without which it holds, or the last client in its witness.
fn subject(experiment: &Experiment<'_>, check: &Checked, world: &World) -> Option<NodeId> {
    match experiment.properties.iter().find(|property| property.name == check.name) {
        Some(property) => needed(property, &property.start(), world).into_iter().next(),
        None => check.breach.as_ref()?.moments.iter().max_by_key(|(_, at)| *at).map(|(client, _)| *client),
    }
}

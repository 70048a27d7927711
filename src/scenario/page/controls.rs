//! The controls of a page, and whether a reader has used only those that a task allows.

use super::tasks::faults_of;
use crate::did_you_mean::unknown;
use crate::runner::{Finished, Observe, Runner};
use anyhow::Result;
use netsplit::check::shrink::{Case, FaultInterval};
use netsplit::fault::Fault;
use netsplit::internal::experiment::Trial;
use netsplit::internal::viewer::Task;
use netsplit::simulation::NodeId;
use std::cmp::Ordering;
use std::collections::BTreeSet;

const DURATIONS: &str = "fault durations";
const MESSAGES: &str = "single messages";
const SEED: &str = "seed";
const REQUESTS: &str = "manual requests";
const TIMERS: &str = "early timers";

/// Checks that the controls of all tasks exist.
pub(super) fn check(runner: &Runner, finished: &Finished) -> Result<()> {
    let scenario = &*runner.scenario;
    for control in scenario.content.tasks.iter().flat_map(|task| task.controls.iter().flatten()) {
        let parameters = runner.model.parameters(Some(scenario))?.into_iter().map(|parameter| parameter.name);
        let keys = ["network.delay", "network.loss_probability", "duration"];
        let others = keys.into_iter().chain([DURATIONS, MESSAGES, REQUESTS, TIMERS, SEED]).map(String::from);
        let faults = finished.recording.names().into_iter().map(faults_of).collect::<BTreeSet<_>>();
        let known: Vec<String> = parameters.chain(others).chain(faults).collect();
        if !known.contains(control.get_ref()) {
            return Err(scenario.error(control.span(), unknown("control", control.get_ref(), &known)));
        }
    }
    Ok(())
}

/// Returns the tasks of a run that a reader has changed with `settings` and with the seed or the case of `trial`.
///
/// # Errors
/// If a goal names an unknown check.
pub fn changed_tasks(
    runner: &Runner,
    finished: &Finished,
    settings: &[String],
    trial: &Trial<'_>,
) -> Result<Vec<Task>> {
    let entries = &runner.scenario.content.tasks;
    let mut tasks = super::tasks::tasks(&runner.scenario, finished)?;
    if entries.iter().all(|entry| entry.controls.is_none()) {
        return Ok(tasks);
    }
    let mut used: BTreeSet<String> = settings.iter().map(|setting| of_setting(setting)).collect();
    used.extend((trial.seed != runner.scenario.content.seed).then(|| SEED.to_string()));

    // Which node a fault such as `crash = "@leader"` hits is only known after a run.
    let own_case = |seed| runner.run(&Trial::of(seed), &Observe::METRICS).map(|run| run.case(seed));
    let own = trial.as_case().map(|case| own_case(case.seed)).transpose()?;

    for (task, entry) in tasks.iter_mut().zip(entries) {
        let Some(allowed) = &entry.controls else { continue };
        let is_allowed = |control: &str| allowed.iter().any(|allowed| allowed.get_ref() == control);
        let mut used = used.clone();
        if let Some((case, own)) = trial.as_case().zip(own.as_ref()) {
            used.extend(of_case(case, own, &finished.recording.names(), &is_allowed));
        }

        let forbidden = Vec::from_iter(used.into_iter().filter(|control| !is_allowed(control)));
        if !forbidden.is_empty() {
            task.reached = false;
            task.now = format!("not allowed in this task: {}", forbidden.join(", "));
        }
    }
    Ok(tasks)
}

/// Returns the control that makes a setting. A table of parameters is one control.
fn of_setting(setting: &str) -> String {
    let key = setting.split('=').next().unwrap_or_default().trim();
    match key.split('.').collect::<Vec<_>>()[..] {
        ["faults", _, "for"] => DURATIONS,
        ["network" | "faults" | "failures", ..] => key,
        ["parameters", name, ..] | [name, ..] => name,
        [] => key,
    }
    .to_string()
}

/// Returns the controls that turn the scenario's `own` case into `case`.
fn of_case(case: &Case, own: &Case, names: &[&str], is_allowed: &dyn Fn(&str) -> bool) -> Vec<String> {
    let begins_in = |other: &Case, interval: &FaultInterval| {
        other.faults.iter().any(|known| (known.at, &known.fault) == (interval.at, &interval.fault))
    };
    let mut used = Vec::new();
    for interval in case.faults.iter().filter(|interval| !own.faults.contains(interval)) {
        match &interval.fault {
            _ if begins_in(own, interval) => used.push(DURATIONS.to_string()),
            Fault::Request { .. } => used.push(REQUESTS.to_string()),
            Fault::FireEarly { .. } => used.push(TIMERS.to_string()),
            fault => used.extend(of_fault(fault, names, is_allowed)),
        }
    }
    let plain =
        Case { seed: case.seed, faults: case.faults.clone(), edits: case.edits.clone(), ..Case::default() };
    let others = [
        (!case.edits.is_empty(), MESSAGES),
        (!own.faults.iter().all(|interval| begins_in(case, interval)), "removing a fault"),
        (*case != plain, "other lines of a case"),
    ];
    used.extend(others.iter().filter(|(is_used, _)| *is_used).map(|(_, control)| control.to_string()));
    used
}

/// Returns the controls that add a fault. A fault of links belongs to the smaller side, and either of two equal sides will do.
fn of_fault(fault: &Fault, names: &[&str], is_allowed: &dyn Fn(&str) -> bool) -> Vec<String> {
    let of_nodes = |nodes: &[NodeId]| {
        Vec::from_iter(nodes.iter().filter_map(|node| names.get(node.index())).map(|name| faults_of(name)))
    };
    let Some(links) = fault.links() else { return of_nodes(&fault.nodes()) };

    let (from, to) = (of_nodes(&links.from), of_nodes(&links.to));
    let are_allowed = |side: &[String]| side.iter().all(|control| is_allowed(control));
    match from.len().cmp(&to.len()) {
        Ordering::Less => from,
        Ordering::Greater => to,
        Ordering::Equal if are_allowed(&from) => from,
        Ordering::Equal if are_allowed(&to) => to,
        Ordering::Equal => [from, to].concat(),
    }
}

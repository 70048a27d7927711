//! The changes in the menus of a lesson's run, as `menu.js`, `actions.js` and `cuts.js` in `web/controls` make them.

use super::run::{Run, Setup};
use netsplit::check::shrink::{Case, FaultInterval};
use netsplit::fault::{Change, Edit, Fault};
use netsplit::internal::engine;
use netsplit::network::links::Links;
use netsplit::observe::record::kind_of;
use netsplit::simulation::time::{Duration, Time, milliseconds, seconds};
use netsplit::simulation::{NodeId, role_of};
use netsplit_tests::sample;
use serde_json::json;
use std::collections::BTreeSet;

/// An action on a node takes place at the next multiple of this many nanoseconds.
const GRAIN: u64 = 100_000;

/// The network delay of the lessons.
const DELAY: Duration = milliseconds(10);

/// Runs outlast their pages by this time, so that retries after the last change have ended.
pub const SETTLING: Duration = seconds(1);

/// An entry of a menu.
pub struct Offer {
    /// Its name in the `controls` of tasks.
    pub control: String,
    pub case: Case,
}

/// Visits the runs with up to `max_changes` allowed changes, and at most two. Pairs are [sampled](sample).
pub fn each_run(
    setup: &Setup,
    max_changes: usize,
    is_allowed: &dyn Fn(&Offer) -> bool,
    visit: &mut dyn FnMut(&Run),
) {
    // Most pairs can be made in either order.
    let mut seen = BTreeSet::new();
    let mut visit_once = |case: &Case, end: Time| {
        if seen.insert(case.to_string()) {
            visit(&setup.run(case, end + SETTLING));
        }
    };

    visit_once(&setup.own, setup.end);
    if max_changes == 0 {
        return;
    }

    let firsts = Vec::from_iter(offers(setup, &setup.own, setup.end).into_iter().filter(is_allowed));
    for first in &firsts {
        visit_once(&first.case, setup.end);
    }
    if max_changes == 1 {
        return;
    }

    for first in sample(4, firsts) {
        let end = shown_until(setup, &first.case);
        for second in sample(10, offers(setup, &first.case, end).into_iter().filter(is_allowed)) {
            visit_once(&second.case, end);
        }
    }
}

/// Returns the time up to which the page lets a changed run go on. Asking the page would take longer than all rules together.
fn shown_until(setup: &Setup, case: &Case) -> Time {
    let last_fault = case.plan().iter().map(|planned| planned.at).max().unwrap_or_default();
    let never = last_fault + milliseconds(500);

    let run = setup.run(case, setup.end + SETTLING * 3);
    let ends = run.metrics().operations().iter().map(|it| it.responded.map_or(never, |(at, _)| at));
    ends.fold(setup.end.max(last_fault), Time::max) + (setup.end - Time::ZERO)
}

/// Returns the entries of all menus, at all steps of a run.
pub fn offers(setup: &Setup, case: &Case, end: Time) -> Vec<Offer> {
    // The figure of a station has buttons in place of menus.
    if setup.scenario.name.starts_with("mm1") {
        return super::queue::offers(setup, case, end);
    }

    let run = setup.run(case, end);
    let mut offers = of_messages(&run);

    for instant in &run.log().instants {
        let at = Time::from_nanoseconds((instant.as_nanoseconds() / GRAIN + 1) * GRAIN);
        let mut so_far = setup.run(case, *instant);
        for node in run.world().ids() {
            offers.extend(of_node(&mut so_far, node, at));
        }
    }
    offers
}

fn of_messages(run: &Run) -> Vec<Offer> {
    let log = run.log();
    let mut offers = Vec::new();
    for sent in &log.sent {
        let end = log.received.iter().chain(&log.lost).find(|end| end.address == sent.address);
        let end = end.map_or(run.sim.now(), |end| end.at);
        let mut took = end - sent.at;
        // The wait for a paused receiver does not count.
        if !run.is_running(sent.address.to, sent.at..=end) {
            took = took.min(DELAY);
        }
        let times = |factor: u32| milliseconds(1).max(took * factor);

        for change in [Change::Drop, Change::Delay(times(3)), Change::Duplicate(times(2))] {
            let mut case = run.case.clone();
            case.edits.retain(|edit| edit.address != sent.address);
            case.edits.push(Edit { address: sent.address, kind: Some(kind_of(&*sent.message)), change });
            case.edits.sort_by_key(|edit| edit.address);
            offers.push(Offer { control: "single messages".to_string(), case });
        }
    }
    offers
}

fn of_node(run: &mut Run, node: NodeId, at: Time) -> Vec<Offer> {
    let mut offers = Vec::new();
    for request in engine::manual_requests(&mut run.sim, node) {
        let case = with_fault(&run.case, Fault::Request { node, request: request.to_string() }, at);
        offers.push(Offer { control: "manual requests".to_string(), case });
    }

    let others = run.world().ids().filter(|other| *other != node).collect();
    let mut faults =
        vec![Fault::Crash(node), Fault::Partition(Links { from: vec![node], to: others, one_way: false })];
    if run.world().is_up(node) {
        faults.push(Fault::Pause(node));
    }

    // The repair of a fault takes its place in the menu.
    let mut cases = Vec::new();
    for (place, interval) in run.case.faults.iter().enumerate() {
        let is_in_force = interval.at <= at && interval.until.is_none_or(|until| at < until);
        if is_in_force && (faults.contains(&interval.fault) || matches!(interval.fault, Fault::Partition(_)))
        {
            faults.retain(|fault| *fault != interval.fault);
            let mut repaired = run.case.clone();
            repaired.faults[place].until = Some(at);
            cases.push(repaired);
        }
    }
    cases.extend(faults.into_iter().map(|fault| with_fault(&run.case, fault, at)));

    let name = run.world().name(node);
    let role = role_of(name);
    let control = format!("faults of {role}{}", if role == name { "" } else { "s" });
    offers.extend(cases.into_iter().map(|case| Offer { control: control.clone(), case }));
    offers
}

pub fn with_fault(case: &Case, fault: Fault, at: Time) -> Case {
    let mut case = case.clone();
    case.faults.push(FaultInterval { at, until: None, fault });
    case.faults.sort_by_key(|interval| interval.at);
    case
}

#[test]
#[ignore = "takes seconds; `.ci/run reports` runs it"]
fn second_changes_reach_the_end_of_the_page() {
    for scenario in crate::with_section("steps") {
        let setup = Setup::new(&scenario.name, None);
        for Offer { case, .. } in offers(&setup, &setup.own, setup.end).into_iter().step_by(37) {
            let page = crate::run(&scenario, &json!({"case": case.to_string(), "sketch": true}));
            let end = Time::from_nanoseconds(page["outcomeAt"].as_u64().expect("a time"));
            assert!(end <= shown_until(&setup, &case), "{} ends at {end}:\n{case}", scenario.name);
        }
    }
}

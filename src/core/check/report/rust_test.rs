//! Prints a shrunk failure as a Rust test, to be pasted next to the check that found it.
//!
//! The test runs the same check with the faults and edits of the case. Functions are printed by name. Closures
//! have none, so the test leaves a `todo!` for them.

use crate::base::caught::caught;
use crate::base::time::Time;
use crate::check::experiment::{PANICS, Stop, Trial};
use crate::check::regressions::with_triggers;
use crate::check::run::{Purpose, Runner, Started};
use crate::check::shrink::{Case, Failure, call_of_case, span, test};
use crate::check::{Allowed, Sweep, harness};
use crate::judging::judge::Judge;
use crate::judging::property::liveness::{Kind, Liveness};
use crate::judging::property::{Property, When};
use crate::judging::source::function;
use crate::simulation::Engine;

/// Stands for the body of a closure.
const TODO: &str = "todo!(\"as in the check\")";

/// Some checks of a sweep, by their indices.
#[derive(Default)]
struct Selection {
    properties: Vec<usize>,
    promises: Vec<usize>,
}

impl Sweep<'_> {
    /// Returns the test as source code.
    pub(crate) fn as_test(&self, case: &Case, failure: &Failure) -> String {
        let case = &with_triggers(&self.experiment, case, &failure.property);
        let Selection { properties, promises } = self.needed(case, failure).unwrap_or_default();
        let features = if promises.is_empty() { "its default features" } else { "the feature `checker`" };
        let mut lines = vec![format!("// Needs the crate `netsplit`, with {features}.")];

        let scenario = self.scenario_name.and_then(function).unwrap_or_else(|| {
            lines.push("// `scenario` is the closure that the check is given.".to_string());
            "scenario"
        });
        match self.guard(case) {
            None => lines.push(format!("netsplit::check({scenario})")),
            Some(guard) => {
                lines.push("netsplit::check(|seed| {".to_string());
                lines.push(format!("    let sim = {scenario}(seed);"));
                lines.push(guard);
                lines.extend(["    sim".to_string(), "})".to_string()]);
            }
        }

        // The first phase lasts as long as the plan of the sweep, which the test does not have.
        lines.extend(call_of_case(case, &failure.property, Some(self.first_phase(case))));
        lines.extend(self.within.map(|within| format!(".within({})", span(within))));

        // Once the bug is fixed, the few operations of a shrunk case may get no answer, and exercise no check.
        lines.push(".allow_inconclusive()".to_string());
        let is_about_clients = |it: &Property<'_>| it.awaits_clients() && it.name == failure.property;
        if self.policy.allowed.contains(&Allowed::Unanswered)
            || !self.experiment.properties.iter().any(is_about_clients)
        {
            lines.push(".allow_unanswered()".to_string());
        }
        if self.policy.allowed.contains(&Allowed::Unreadable) {
            lines.push(".allow_unreadable()".to_string());
        }

        lines.extend(properties.iter().map(|index| call(&self.experiment.properties[*index])));
        lines.extend(promises.iter().map(|index| format!(".{}", self.experiment.promises[*index].call)));
        lines.push(".run();".to_string());

        let name = harness::label().unwrap_or_default();
        let name = format!("{} seed {}", name.rsplit("::").next().unwrap_or_default(), case.seed);
        test(&name, &failure.how, &lines)
    }

    /// Returns a line that fails if nodes get other numbers. The test would then hit the wrong ones, and pass.
    fn guard(&self, case: &Case) -> Option<String> {
        let sim = (self.experiment.scenario)(case.seed);
        let faulty = case.faults.iter().flat_map(|spell| spell.fault.nodes());
        let last =
            faulty.chain(case.edits.iter().flat_map(|edit| [edit.address.from, edit.address.to])).max()?;
        let (index, name) = (last.index(), sim.world().name(last));
        Some(format!(
            "    assert_eq!(sim.world().name(NodeId::new({index})), {name:?}, \"the nodes have changed\");"
        ))
    }

    /// Returns the checks that a test must add to fail in the same way. Names do not tell, since two checks may have the same.
    fn needed(&self, case: &Case, failure: &Failure) -> Option<Selection> {
        let (properties, promises) = (&self.experiment.properties, &self.experiment.promises);
        let trial = Trial { stop: Stop::At(&failure.property), ..Trial::case(case) };
        let run = self.experiment.run(&trial, &mut Engine::detach_all).ok()?;

        // The verdicts are those of properties, then built-in ones, then those of promises.
        let named = run.checks.iter().enumerate().filter(|(_, check)| check.name == failure.property);
        let (index, _) =
            named.min_by_key(|(_, check)| (check.holds(), Failure::of(check).time != failure.time))?;
        let promise = index.checked_sub(run.checks.len() - promises.len());
        let panics = |it: &Property<'_>| {
            format!("{}{PANICS}", it.name) == failure.property
                && caught(|| it.holds(run.sim.world())).is_err()
        };
        let property =
            if index < properties.len() { Some(index) } else { properties.iter().position(panics) };

        // Other checks may keep the run going until the violation, or decide when faults are repaired and clients stop.
        let has_liveness = properties.iter().any(|it| it.liveness.is_some());
        let needs_others = has_liveness && failure.time >= Time::ZERO + self.first_phase(case)
            || self.settles_before(&trial, property, failure.time);
        let is_eventual = |index: usize| properties[index].when == When::EventuallyAfterHeal;
        let watches = |index: usize| !promises[index].watch().is_zero();

        // The test gets the checks of parts, which come first, and the default ones from its scenario.
        let given = caught(|| (self.experiment.scenario)(0).checks_with_defaults()).unwrap_or_default();
        let replaces_default =
            |own: &Property<'_>| given.properties.iter().any(|it| it.is_default && it.name == own.name);
        let first = given.properties.iter().filter(|it| !it.is_default).count();
        Some(Selection {
            properties: (first..properties.len())
                .filter(|index| !properties[*index].is_default)
                .filter(|index| {
                    property == Some(*index)
                        || needs_others && is_eventual(*index)
                        || replaces_default(&properties[*index])
                })
                .collect(),
            promises: (given.promises.len()..promises.len())
                .filter(|index| promise == Some(*index) || needs_others && watches(*index))
                .collect(),
        })
    }

    /// Returns whether a run with no other check than this property would end before it fails at `time`.
    fn settles_before(&self, trial: &Trial<'_>, property: Option<usize>, time: Time) -> bool {
        let experiment = &self.experiment;
        let Ok(Started { mut sim, healed, .. }) = Started::new(experiment, trial, &mut Engine::detach_all)
        else {
            return false;
        };
        let alone = property.map_or(&[][..], |index| &experiment.properties[index..=index]);

        let mut judge = Judge::new(alone, healed);
        let mut is_over =
            |sim: &Engine, judge: &mut Judge<'_>| judge.ask(sim.world(), sim.now()) || judge.is_settled();
        let trial = Trial { limit: time, ..*trial };
        let ran = caught(|| {
            Runner::new(experiment, &trial, &mut sim, &mut judge, &mut is_over, Purpose::Verdicts).run(healed)
        });
        ran.is_ok() && judge.is_settled() && sim.now() < time
    }
}

/// Returns the call that adds a property.
fn call(property: &Property<'_>) -> String {
    if let Some(liveness) = &property.liveness {
        return call_of_liveness(property, liveness);
    }

    let (name, condition) = (&property.name, function(property.condition));
    if property.remembers() {
        let condition = condition.map_or(format!("|_: &mut (), _| -> bool {{ {TODO} }}"), str::to_string);
        return format!(".always_remembering({name:?}, {TODO}, {condition})");
    }

    let method = match property.when {
        When::Always if property.is_cache && condition.is_some() => "always_of_each",
        When::Always => "always",
        When::EventuallyAfterHeal => "eventually_after_heal",
        When::Reachable => "reachable",
    };
    let condition = condition.map_or(format!("|_| -> bool {{ {TODO} }}"), str::to_string);
    format!(".{method}({name:?}, {condition})")
}

fn call_of_liveness(property: &Property<'_>, liveness: &Liveness<'_>) -> String {
    let argument =
        |path, signature| function(path).map_or(format!("{signature} {{ {TODO} }}"), str::to_string);
    let (name, first) = (&property.name, |signature| argument(property.condition, signature));

    let mut call = match &liveness.kind {
        Kind::Converges | Kind::AtEnd(_) | Kind::ClientsFinish(_) => {
            format!("converges({name:?}, {})", first("|_| -> bool"))
        }
        Kind::Progress => format!("progress({name:?})"),
        Kind::Grows(_) => format!("progress_of({name:?}, {})", first("|_| -> u64")),
        Kind::LeadsTo(leads_to) => {
            let (method, end) = match leads_to.is_recorded {
                true => ("leads_to_recorded", "|_|"),
                false => ("leads_to", "|_, _|"),
            };
            let items = if function(leads_to.end).is_some() { "|_|" } else { "|_| -> Vec<()>" };
            format!("{method}({name:?}, {}, {})", first(items), argument(leads_to.end, end))
        }
    };
    if liveness.phase != liveness.kind.default_phase() {
        call += &format!(".during(netsplit::check::Phase::{:?})", liveness.phase);
    }
    if let Some(within) = liveness.within {
        call += &format!(".within({})", span(within));
    }
    format!(".properties([netsplit::check::Property::{call}])")
}

//! Replays a seed or a case in place of a sweep. It runs once: its events are printed as they happen, and its report and its page
//! come from the same run.

mod comparison;
mod given;
mod printer;
mod run;
mod selection;

pub(super) use comparison::record;
pub(super) use selection::{trace_from, trace_up_to};

use super::page;
use super::place::Place;
use super::replay::{Replay, Reported, Requested};
use crate::base::names::Names;
use crate::base::warning::warn;
use crate::faults::fault::FaultPlan;
use crate::properties::judge::Checked;
use crate::replay::finding::{Finding, LeadUp};
use crate::replay::report::{Document, terminal};
use crate::replay::scene::Ending;
use crate::run::case::{Case, Failure, as_item};
use crate::run::experiment::{Reporting, Run, Stop, Trial};
use crate::run::script::Listing;
use crate::run::variables::{CASE, KEEP, SEED, SHRINK, is_set, shrinks, value};
use crate::run::{Naming, healed};
use crate::simulation::Engine;
use crate::sweep::Way;
use crate::sweep::tally::{Allowed, Extent};
use crate::testing::Sweep;
use comparison::Comparison;
use printer::BREAK;
use run::Replayed;
use selection::TRACE;

/// Warns of variables that only a replay reads.
#[track_caller]
pub(super) fn warn_of_unused_variables() {
    for name in [TRACE, BREAK, SHRINK].into_iter().filter(|name| is_set(name)) {
        warn(&format!("{name} has no effect without {SEED} or {CASE}"));
    }
}

impl Sweep<'_> {
    /// No simulation is alive when this panics, because each would print its last events.
    #[track_caller]
    pub(super) fn run_once(mut self, requested: Requested, place: &Place) {
        let replay = &match requested {
            Requested::Replay(replay) => replay,
            Requested::Kept { origin, text } => match self.replay_of_kept(&origin, &text, place) {
                Ok(reported) => Replay::Case(Box::new(reported)),
                Err(why) => return warn(&format!("this sweep does not run: {why}")),
            },
        };

        // The replay line of a test with a case lacks the duration of that.
        if let Some(given) = self.case.take() {
            self = self.adapted_to(&given);
        }

        let mut check = None;
        let trial = match replay {
            Replay::Seed(seed) => Trial::of(*seed),
            Replay::Case(reported) if !reported.is_of(place.number) => {
                let sweep = reported.sweep;
                return warn(&format!("this sweep does not run: {CASE} is of sweep {sweep} of its test"));
            }
            Replay::Case(reported) => {
                check = reported.check.as_deref().map(|check| self.full_name(check));
                self = self.adapted_to(reported);
                Trial::case(&reported.case)
            }
        };
        let trial = Trial { stop: check.as_deref().map_or(Stop::AtFirst, Stop::At), ..trial };
        self.seeds = trial.seed..trial.seed.saturating_add(1);
        self.assert_valid();

        let find = || {
            let run = self.experiment.run(&trial, &mut Engine::detach_all).ok()?;
            Some(self.finding(&trial, &run, violation(&run, &trial)?))
        };
        if let Some(finding) = shrinks().then(find).flatten() {
            self.fail(finding, place, None);
        }

        let replayed = match Replayed::run(&self.experiment, &trial) {
            Ok(replayed) => replayed,
            Err(check) => panic!("netsplit: the replay cannot begin: {}", Failure::from(&check).how),
        };
        let comparison = Comparison::of(&replayed.run.sim.observer(replayed.recording).trace, replay, place);
        match violation(&replayed.run, &trial) {
            Some(violated) => {
                terminal::fail(&self.report_replay(&trial, replayed, &comparison, violated, place))
            }
            None => self.pass_replay(replayed, &comparison),
        }
    }

    #[track_caller]
    fn adapted_to(mut self, reported: &Reported) -> Self {
        if value(SEED).is_some() {
            warn(&format!("{SEED} has no effect beside {CASE}"));
        }
        // The few operations of a shrunk case may get no answer, also once its bug is fixed.
        self.policy.allowed.push(Allowed::Unanswered);

        // The duration includes that of the plan, which proptest generates anew.
        let Some(duration) = reported.duration else { return self };
        self.experiment.faults.plan = FaultPlan::default();
        self.duration(duration)
    }

    /// Returns the name of the check that a replay line means.
    fn full_name(&self, item: &str) -> String {
        let names = self.experiment.properties.iter().map(|property| &*property.name);
        let mut names = names.chain(self.experiment.promises.iter().map(|promise| promise.name()));
        names.find(|name| as_item(name) == item).unwrap_or(item).to_string()
    }

    fn finding(&self, trial: &Trial<'_>, run: &Run, violated: Checked) -> Finding {
        if let Some(case) = trial.as_case() {
            return Finding::new(&self.experiment, None, case.clone(), violated);
        }
        Finding::new(&self.experiment, Some(Way::Seed), Case::new(trial.seed, &run.plan, &[]), violated)
    }

    fn report_replay(
        &self,
        trial: &Trial<'_>,
        replayed: Replayed,
        comparison: &Comparison,
        mut violated: Checked,
        place: &Place,
    ) -> Document {
        let Replayed { run, tally, promises, memories, .. } = &replayed;
        let trace = &run.sim.observer(replayed.printer).trace;
        let (experiment, sim) = (&self.experiment, &run.sim);
        let index = experiment.properties.iter().position(|property| property.name == violated.name);
        let memory = &index.and_then(|index| memories.get(index)).cloned().unwrap_or_default();
        let naming = Naming { experiment, reporting: Reporting::AT_END };
        naming.with_memory(sim.world(), memory, &mut violated);
        naming.in_script(trial, sim.world(), &mut violated);

        let mut finding = self.finding(trial, run, violated.clone());
        if sim.programs().are_costly {
            // The account of programs needs a run that knows the check in advance.
            finding.describe(experiment);
        } else {
            let (healed, case) = (healed(experiment, &run.plan, &run.drawn, trial), trial.as_case());
            let ending =
                Ending { experiment, sim, trace, promises, healed, violated: &violated, memory, case };
            finding.trace = Some(LeadUp::CausalHistory(Box::new(ending.cause())));
        }

        let mut report = finding.numbered().document(true).after("netsplit: ");
        report.prose(format!("\n{}  seed    {} (engine {})", sim.caveats(), trial.seed, crate::ENGINE));
        comparison.keep_if_first();
        let notes = [
            ("differs", comparison.difference().or_else(|| stale(run))),
            ("viewer", {
                let recorded = page::recorded("Replay", trial, run, tally);
                page::write(&finding, vec![recorded], place, "-replay").map(|path| path.display().to_string())
            }),
            ("states", trace.forgets_states().then(|| "too large to follow to the end".to_string())),
            ("trace", sim.observer(replayed.printer).left_out()),
            ("debug", Some(format!("with {BREAK}=N, a debugger can stop before event #N"))),
            ("shrink", Some(format!("add {SHRINK}=1, or {KEEP}=1 to keep the result, too"))),
        ];
        for (label, note) in notes {
            note.inspect(|note| report.prose(format!("  {label:<7} {note}")));
        }
        // The line ends here, because proptest appends its own text.
        report.prose("");
        report
    }

    #[track_caller]
    fn pass_replay(&self, Replayed { run, tally, printer, .. }: Replayed, comparison: &Comparison) {
        run.sim.observer(printer).left_out().inspect(|hint| eprintln!("netsplit: {hint}"));
        let steps = Listing::of(&run.sim).text;
        if !steps.is_empty() {
            terminal::say(&steps.into());
        }

        let difference = comparison.difference_of_pass().or_else(|| stale(&run));
        drop(run);
        self.assert_evidence(&tally, Extent::Sample, false);

        let difference = difference.map(|difference| format!("; {difference}")).unwrap_or_default();
        let unkept = if is_set(KEEP) { ", nothing is kept," } else { "," };
        warn(&format!(
            "the replay violates no check{unkept} and the rest of the sweep has not run{difference}"
        ));
        for warning in self.warnings(&tally, Extent::Sample) {
            warn(&warning);
        }
    }
}

/// Returns the violation that has ended a trial, or else the first one.
fn violation(run: &Run, trial: &Trial<'_>) -> Option<Checked> {
    let meant = run.checks.iter().find(|check| !check.holds() && trial.stop == Stop::At(&check.name));
    meant.or(run.violated()).cloned()
}

/// Names an edit of the case that fits no message. This needs no record of the reported run.
fn stale(run: &Run) -> Option<String> {
    let edit = run.stale().into_iter().next()?;
    Some(format!("the case has `{}`, and the run no such message", Names::of(run.sim.world()).show(edit)))
}

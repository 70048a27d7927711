//! Runs a scenario under any seed, for all commands.

use crate::did_you_mean::unknown;
use crate::effects::Effects;
use crate::executables::Ending;
use crate::file::faults::Targets;
use crate::file::file_fault::FileFault;
use crate::file::unused::UnusedKeys;
use crate::file::withheld::Withheld;
use crate::file::{FaultLine, Scenario, format_long, inputs, roles_of};
use crate::memory;
use crate::model::{Count, Ended};
use crate::models::{AnyModel, Models, Registry};
#[cfg(not(feature = "plot"))]
use crate::unfolded::{Folded, Folding, Wanted};
use anyhow::{Result, anyhow, bail, ensure};
use netsplit::check::shrink::{Case, Origin};
use netsplit::check::{Promise, Property, Sweep, When};
use netsplit::fault::{Edit, FaultKind, FaultPlan};
use netsplit::internal::experiment::{End, Experiment, Faults, NO_PANIC, Reporting, Run, Stop, Trial};
use netsplit::internal::faults::FaultSchedule;
#[cfg(feature = "plot")]
use netsplit::internal::figures::{Folded, Folding, Wanted};
use netsplit::internal::finding::LeadUp;
use netsplit::internal::judge::{Breach, CheckKind, Checked, first_violated};
use netsplit::internal::programs::NO_CRASH_LOOP;
use netsplit::internal::shrink::{Heard, Listener};
use netsplit::internal::tally::{Allowed, CheckTally, Counter, Extent, Policy, Tally, Verdict, Verdicts};
use netsplit::internal::viewer::annotations;
use netsplit::internal::{Budgets, assertions, engine, metrics, search, testing};
use netsplit::observe::impact::Impact;
use netsplit::observe::metrics::Metrics;
use netsplit::simulation::page::Recording;
use netsplit::simulation::time::Time;
use netsplit::simulation::{Engine, Names, NodeId, Observed, World};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// The least bytes that a run keeps of an operation: its latency if the run is folded early, and else all of it.
const FOLDED_BYTES: f64 = 8.0;
const LISTED_BYTES: f64 = 100.0;
/// The memory for operations on systems that do not tell their limit.
const ASSUMED_MEMORY: u64 = 20_000_000_000;

/// A scenario with its model, ready to run.
pub struct Runner {
    pub model: Arc<dyn AnyModel>,
    pub scenario: Arc<Scenario>,
    pub experiment: Experiment<'static>,
    pub names: Names,
    pub(crate) withheld: Withheld,
    /// The checks of the model that the scenario does not ask for. Pages say which of them a run violates.
    others: Option<Box<Runner>>,
    counts: Vec<Count>,
    effects: Effects,
    /// The names of the checks that a Rust test has added.
    added_checks: Vec<String>,
    /// An observer that has seen nothing yet.
    metrics: Metrics,
    /// Whether [folded](Observe::fold) runs may forget their operations as they end. No result depends on it.
    folds_early: AtomicBool,
    /// The simulated nanoseconds of a recent run.
    progress: Arc<AtomicU64>,
    /// See [`known_load`].
    load: f64,
    only_measures: bool,
}

/// The observers of a run, in addition to its metrics.
#[derive(Clone, Default)]
pub struct Observe {
    /// The digest and the outcome.
    pub story: bool,
    /// The messages and operations, for shrinking.
    pub heard: bool,
    /// The recording, for the page of the run.
    pub recording: Option<fn() -> Recording>,
    /// Whether the metrics follow the operations that are open at the end.
    pub drain: bool,
    /// The sums for a sweep. The metrics may then lack operations, durations and gauges.
    pub fold: Option<Wanted>,
}

impl Observe {
    pub const METRICS: Observe =
        Observe { story: false, heard: false, recording: None, drain: false, fold: None };
    pub const MEASURES: Observe = Observe { drain: true, ..Observe::METRICS };
    pub const STORY: Observe = Observe { story: true, ..Observe::METRICS };
    pub const PAGE: Observe = Observe { recording: Some(Recording::default), drain: true, ..Observe::STORY };
    /// For a page with many whole runs.
    pub const OVERVIEW: Observe = Observe { recording: Some(Recording::without_states), ..Observe::PAGE };
}

/// The results of a run.
pub struct Finished {
    /// Empty without [`Observe::story`].
    pub digest: String,
    pub metrics: Metrics,
    /// Empty without [`Observe::fold`].
    pub folded: Folded,
    /// The end of the scenario, or earlier if something panicked.
    pub end: Time,
    /// The end of the start-up, from which the faults of the file count.
    pub ready: Time,
    pub impact: Impact,
    pub tally: Tally,
    /// See [`Model::outcome`](crate::model::Model::outcome). Empty without [`Observe::story`], and if the run has ended early.
    pub outcome: Vec<String>,
    /// What the model counts at the end.
    pub counts: Vec<(&'static str, u64)>,
    /// See [`AnyModel::printed`].
    pub printed: Vec<String>,
    /// See [`AnyModel::ending`].
    pub ending: Option<Ending>,
    /// The number of unsynced writes at the end.
    pub unsynced: usize,
    /// All faults: those of the file and those of the nemesis.
    pub plan: FaultPlan,
    pub checks: Vec<Checked>,
    /// The checks of the model that the scenario does not ask for. Empty without [`Observe::recording`].
    pub others: Vec<Checked>,
    /// The gauges of [`Model::anomaly_gauges`](crate::model::Model::anomaly_gauges).
    pub anomaly_gauges: Vec<&'static str>,
    /// The entries of `[[faults]]`, at their times in this run.
    entries: Vec<FileFault>,
    /// The faults of the file without any effect, unless the file allows that.
    inert: Vec<String>,
    /// The edits without any effect.
    pub stale: Vec<Edit>,
    pub heard: Heard,
    pub recording: Recording,
}

impl Runner {
    /// Finds the model of a scenario, and checks the scenario against it.
    pub fn new(models: &Models, scenario: impl Into<Arc<Scenario>>) -> Result<Runner> {
        let scenario = scenario.into();
        let model = models.of(&scenario)?;
        Runner::of_test(&model, &scenario, Vec::new(), None)
    }

    /// Checks a scenario against a model, with the properties of a Rust test, and the check that it expects to fail.
    pub(crate) fn of_test(
        model: &Arc<dyn AnyModel>,
        scenario: &Arc<Scenario>,
        properties: Vec<Property<'static>>,
        expected: Option<&str>,
    ) -> Result<Runner> {
        if let Some(boundary) = &scenario.boundary {
            boundary.check(&model.reads(scenario)?)?;
        }

        check_size(known_load(&**model, scenario), scenario.content.duration, FOLDED_BYTES)?;
        let (mut asked, others) = chosen(&**model, scenario)?;

        // The test's properties come first: if one event violates two checks, the first is reported.
        let added_checks = Vec::from_iter(properties.iter().map(|property| property.name.clone()));
        asked.0.retain(|property| !added_checks.contains(&property.name));
        asked.0.splice(..0, properties);
        if let Some(name) = expected {
            add_by_name(&mut asked, name, &**model, scenario)?;
        }

        let has_others = !others.0.is_empty() || !others.1.is_empty();
        let others = has_others.then(|| Runner::with_checks(model, scenario, others)).transpose()?;
        let runner = Runner {
            others: others.map(Box::new),
            added_checks,
            ..Runner::with_checks(model, scenario, asked)?
        };

        // A program that cannot be found reads nothing, and its run says so.
        let reads = model.reads(scenario).unwrap_or_default();
        inputs::record_of_nodes(&reads, &scenario.directory);
        let withheld = Withheld::of(scenario, &reads);
        withheld.hide(scenario, &Vec::from_iter(runner.names.iter()));
        Ok(Runner { withheld, ..runner })
    }

    /// Returns a runner whose runs have the same measures, and fail only by built-in checks, such as that for panics.
    #[must_use]
    pub fn without_checks(mut self) -> Runner {
        // The checks of programs take part in their runs.
        if !self.model.runs_programs() {
            self.experiment.drop_checks();
        }
        Runner { others: None, only_measures: true, ..self }
    }

    /// Returns the fraction of the duration that a long run has reached.
    pub(crate) fn reached(&self) -> f64 {
        let reached = self.progress.load(Relaxed) as f64 / self.scenario.content.duration.as_nanos() as f64;
        // The phases of liveness can outlast the duration.
        reached.min(1.0)
    }

    /// Says how far a long run is: `at 2.5 %, 1.500s of simulated time`.
    pub fn progress(&self) -> Option<String> {
        let simulated = Duration::from_nanos(self.progress.load(Relaxed));
        if simulated.is_zero() {
            return None;
        }
        Some(format!("at {:.1} %, {:.3}s of simulated time", 100.0 * self.reached(), simulated.as_secs_f64()))
    }

    fn with_checks(model: &Arc<dyn AnyModel>, scenario: &Arc<Scenario>, checks: Checks) -> Result<Runner> {
        let make = model.simulation(Some(scenario))?;
        let sim = make(scenario.content.seed).map_err(|problem| {
            // The message starts with the name of the parameter: `replicas` or `client.timeout`.
            let name = problem.split_whitespace().next().unwrap_or_default().trim_end_matches(':');
            let path: Vec<&str> = ["parameters"].into_iter().chain(name.split('.')).collect();
            scenario.setting_error(&path, &problem)
        })?;
        scenario.check_roles(sim.world())?;
        let targets = model.targets(Some(scenario));
        let file_faults = scenario.file_faults(sim.world(), &targets)?;
        if !model.runs_programs() {
            scenario.refuse_faults_of_programs()?;
        }
        let mut faults = random_faults(&**model, scenario, &checks, sim.world(), &targets)?;
        for fault in &file_faults {
            fault.add_to(&mut faults);
        }

        if scenario.content.within.is_some_and(|within| within.is_zero()) {
            return Err(scenario.setting_error(&["within"], "within: expected a duration above 0s"));
        }
        let (properties, promises) = checks;
        let has_liveness = properties.iter().any(|property| property.phase().is_some());
        let limited = |property: Property<'static>| match (property.phase(), scenario.content.within) {
            (Some(_), Some(within)) => property.within(within),
            _ => property,
        };
        let properties = properties.into_iter().map(limited).collect();
        let end = End::At(Time::ZERO + scenario.content.duration);
        let requests = scenario.content.requests.as_ref();
        let clients =
            requests.map(|entry| entry.clients(sim.world(), &roles_of(sim.world()))).unwrap_or_default();
        let (replaying, times) = (clients.clone(), scenario.requests.clone());
        let failures = scenario.failures(sim.world(), &mut faults.plan)?;
        let duration = scenario.content.duration;
        let (event_triggers, file) =
            (Vec::from_iter(file_faults.iter().filter_map(|it| it.trigger.clone())), scenario.clone());
        let label = model.label();
        let simulation = move |seed| {
            let mut sim = make(seed).expect("the parameters are in range for every seed");
            if !replaying.is_empty() {
                sim.replay_requests(&replaying, &times);
            }
            for (name, failures) in &failures {
                engine::declare_failures(&mut sim, name, failures, duration);
            }
            targets.iter().for_each(|(name, find)| sim.add_target(name, find.clone()));
            event_triggers.iter().for_each(|trigger| engine::declare_event_trigger(&mut sim, trigger));
            file.configure_links(&mut sim);
            engine::label_messages(&mut sim, label);
            // A run with captions is short, and its readers add writes of their own.
            if !file.content.steps.is_empty() {
                engine::number_writes_in_order(&mut sim);
            }
            sim
        };
        let mut experiment = Experiment { scenario: Box::new(simulation), faults, properties, promises, end };
        search::fit_nemesis(&mut experiment);
        let content = &scenario.content;
        let mut metrics = Metrics::default()
            .with_warm_up(content.warm_up)
            .with_overload(content.overload)
            .with_anomaly_gauges(model.anomaly_gauges())
            .with_words(model.words().into_iter().collect())
            .with_latency_label(model.latency(scenario))
            .with_processing_in_latency(model.latency_includes_processing(scenario));
        if let Some(deadline) = content.deadline {
            metrics = metrics.with_deadline(deadline);
        }
        // These runs would mostly have to be repeated, or their caller reads the list of operations.
        let needs_list = model.runs_programs()
            || experiment.faults.nemesis.is_some()
            || file_faults.iter().any(|fault| fault.kind == Some(FaultKind::Partition))
            || !scenario.shown_types().is_empty();
        let runner = Runner {
            model: model.clone(),
            scenario: scenario.clone(),
            experiment,
            names: Names::of(sim.world()),
            withheld: Withheld::default(),
            others: None,
            counts: model.counts(),
            folds_early: AtomicBool::new(!needs_list),
            progress: Arc::default(),
            load: known_load(&**model, scenario),
            only_measures: false,
            effects: Effects {
                scenario: scenario.clone(),
                faults: file_faults,
                unused: UnusedKeys::of(scenario, sim.world(), model.runs_programs(), has_liveness),
            },
            added_checks: Vec::new(),
            // A program that is no client has operations only if it prints a history.
            metrics: if content.server_calls || model.runs_programs() {
                metrics.with_server_calls()
            } else {
                metrics
            },
        };
        if requests.is_some() && !runner.replays_requests(&clients, scenario.content.seed) {
            let problem = format!("the clients of {} do not replay recorded requests", model.name());
            return Err(scenario.setting_error(&["requests", "clients"], &problem));
        }
        Ok(runner)
    }

    /// Returns whether these clients send recorded requests and no others. For this, it records none.
    fn replays_requests(&self, clients: &[NodeId], seed: u64) -> bool {
        let mut metrics = None;
        let mut record_none = |sim: &mut Engine| {
            sim.replay_requests(clients, &[]);
            metrics = Some(sim.observe(Metrics::default()));
        };
        let no_faults = FaultPlan::default();
        let trial = Trial { faults: Faults::Plan(&no_faults), limit: IDLE, ..Trial::of(seed) };
        let run = self.experiment.run(&trial, &mut record_none).ok().zip(metrics);
        let sends = |(run, metrics): (Run, Observed<Metrics>)| {
            let operations = run.sim.observer(metrics).operations();
            operations.iter().any(|operation| clients.contains(&operation.client))
        };
        !clients.is_empty() && !run.is_some_and(sends)
    }

    /// Returns the names of the checks and when they must hold.
    pub(crate) fn checks(&self) -> Vec<(String, CheckKind)> {
        names(&self.experiment.properties, &self.experiment.promises)
    }

    /// Returns the tally of no runs.
    pub fn tally(&self) -> Tally {
        let mut tally = Tally::new(&self.experiment);
        tally.faults.extend(self.effects.kinds().into_iter().map(|kind| (kind, (0, 0))));
        if self.only_measures {
            tally.drop_checks(&mut Vec::new());
        }
        tally
    }

    /// Returns the verdicts on some runs, by the evidence that the scenario asks for.
    pub fn verdicts<'t>(&self, tally: &'t Tally, extent: Extent) -> Verdicts<'t> {
        tally.verdicts(&self.policy(), extent)
    }

    /// Returns the evidence that a pass needs.
    fn policy(&self) -> Policy {
        let content = &self.scenario.content;
        let mut policy = Policy {
            allowed: content.allow.clone(),
            faults: self.effects.written(),
            min_seeds: 0,
            call_to_allow: |allowed| format!("set(\"allow\", [\"{}\"])", allowed.name()),
            ..Policy::default()
        };

        // The user has asked for the checks that `checks` names, and for those that the keys of programs add. A compose file cannot
        // tell whether its programs have assertions, and a restart policy asks for no check.
        let implied = self.scenario.nodes().into_iter().filter_map(|(role, node)| node.implied_check(role));
        let implied = Vec::from_iter(implied);
        for (check, _) in self.checks() {
            let is_own = self.model.needs_evidence() || self.added_checks.contains(&check);
            let is_guessed =
                check == NO_CRASH_LOOP || self.scenario.is_from_compose && check == assertions::CHECK;
            if content.checks.is_some() || is_own && !self.experiment.is_optional(&check) {
                policy.named.push(check);
            } else if content.nodes.is_empty() || is_guessed {
                policy.optional.push(check);
            } else {
                // A scenario may leave its faults unrepaired on purpose, and then the check of a client has no quiet phase.
                if implied.contains(&check) {
                    policy.optional_without_repair.push(check.clone());
                }
                policy.named.push(check);
            }
        }

        if self.only_measures || content.checks.as_ref().is_some_and(Vec::is_empty) {
            policy.allowed.extend([Allowed::Inconclusive, Allowed::Unanswered, Allowed::Unreadable]);
        }
        if content.overload && content.checks.is_none() {
            policy.allowed.extend([Allowed::Inconclusive, Allowed::Unanswered]);
        }
        policy
    }

    /// Returns the keys of a tally that are no faults, each with the reason if it had no effect. Faults get a verdict.
    pub fn settings_in<'t>(
        &self,
        tally: &'t Tally,
    ) -> impl Iterator<Item = (&'t String, &'t Option<String>)> {
        let faults = self.effects.written();
        tally.keys.iter().filter(move |(key, _)| faults.iter().all(|(fault, _)| fault != *key))
    }

    /// Returns the sweep of a Rust test.
    #[track_caller]
    pub(crate) fn into_sweep(self) -> Sweep<'static> {
        let policy = self.policy();
        testing::of_experiment(self.experiment, policy, Box::new(self.effects), Budgets::OF_SCENARIO)
    }

    /// Returns whether a check is not worth a line: that of assertions, for a compose file without any sign of them.
    pub fn is_moot(&self, check: &str, tally: &Tally) -> bool {
        let content = &self.scenario.content;
        let is_asked =
            content.checks.is_some() || content.nodes.values().any(|node| node.test_commands.is_some());
        let is_unused =
            |it: &CheckTally| it.name == check && matches!(it.verdict(), Verdict::Inconclusive(_));
        self.scenario.is_from_compose
            && check == assertions::CHECK
            && !is_asked
            && tally.assertions.is_empty()
            && tally.checks.iter().any(is_unused)
    }

    /// Runs a trial. Fails if its plan or its case does not fit the scenario.
    pub fn run(&self, trial: &Trial<'_>, observe: &Observe) -> Result<Finished> {
        self.run_with(trial, observe, Reporting::AT_END, &|_| {})
    }

    /// Like [`Runner::run`], where `more` attaches further observers.
    pub fn run_with(
        &self,
        trial: &Trial<'_>,
        observe: &Observe,
        reporting: Reporting<'_>,
        more: &dyn Fn(&mut Engine),
    ) -> Result<Finished> {
        let early = if self.folds_early.load(Relaxed) { observe.fold } else { None };
        if early.is_none() {
            check_size(
                self.load,
                self.scenario.content.duration.min(trial.limit - Time::ZERO),
                LISTED_BYTES,
            )?;
        }

        let (mut observers, mut unused) = (None, None);
        let mut attach = |sim: &mut Engine| {
            sim.detach_all();
            let listener = observe.heard.then(|| sim.observe(Listener::default()));
            let metrics = Folding::attach(sim, self.metrics.clone(), early, self.progress.clone());
            let impact = sim.observe(Impact::default());
            let digest = observe.story.then(|| sim.observe_digest());
            unused = self.effects.observe(sim);
            more(sim);
            let recording = observe.recording.map(|recording| sim.observe(recording()));
            observers = Some((listener, metrics, impact, digest, recording));
        };
        let (run, mut tally) = Tally::of_trial_reporting(&self.experiment, trial, reporting, &mut attach)
            .map_err(|check| anyhow!("{}", reason(&check)))?;
        let (listener, metrics, impact, digest, recording) = observers.expect("observers were attached");
        let impact = run.sim.observer(impact).clone();
        tally.add_drawn(&run.drawn, &impact);
        let inert = self.effects.count(&run, unused, Some(&impact), &mut tally);

        let stale = run.stale();
        let Run { mut sim, plan, mut checks, .. } = run;
        if self.only_measures {
            tally.drop_checks(&mut checks);
        }
        let end = sim.now();
        let mut recording = recording.map(|recording| sim.observer(recording).clone()).unwrap_or_default();
        if self.model.runs_programs() {
            recording.hide_ids();
        }
        let others =
            self.others.as_ref().filter(|_| observe.recording.is_some() && trial.stop == Stop::Never);
        // The checks decide whether a nemesis has lasting faults, so the others must not generate their own.
        let faults = match trial.faults {
            Faults::Scheduled if self.experiment.faults.nemesis.is_some() => Faults::Plan(&plan),
            faults => faults,
        };
        let others =
            others.map(|others| others.run(&Trial { faults, ..*trial }, &Observe::METRICS)).transpose()?;
        let others = others.map(|others| others.checks).unwrap_or_default();

        let ready = sim.world().ready_at().unwrap_or(end);
        let has_panicked = checks.iter().any(|check| check.name == NO_PANIC && !check.holds());
        let is_whole = end - ready >= self.scenario.content.duration && !has_panicked;
        let ended = Ended {
            sim: &sim,
            #[cfg(feature = "plot")]
            metrics: &sim.observer(metrics).metrics,
            #[cfg(not(feature = "plot"))]
            metrics: sim.observer(metrics),
            experiment: &self.experiment,
            trial: Trial { faults, ..*trial },
        };
        let outcome = if observe.story && is_whole { self.model.outcome(&ended) } else { Vec::new() };
        annotations(&mut recording).outcome.clone_from(&outcome);
        annotations(&mut recording).outcome_at = end;

        let entries = self.effects.entries(&sim);
        let unsynced = sim.world().ids().map(|node| sim.world().storage(node).unsynced()).sum();
        let mut finished = Finished {
            digest: digest.map(|digest| sim.observer(digest).to_string()).unwrap_or_default(),
            metrics: Metrics::default(),
            folded: Folded::default(),
            end,
            ready,
            tally,
            outcome,
            counts: self
                .counts
                .iter()
                .filter_map(|count| Some((count.name, (count.of)(sim.world())?)))
                .collect(),
            printed: self.model.printed(sim.world()),
            ending: self.model.ending(sim.world()),
            unsynced,
            inert,
            entries,
            impact,
            plan,
            checks,
            others,
            anomaly_gauges: self.model.anomaly_gauges(),
            stale,
            heard: listener.map(|listener| sim.observer(listener).heard(&sim)).unwrap_or_default(),
            recording,
        };

        // The drain comes last, since it changes the world. A run that has ended early has none.
        let is_interrupted = || trial.interrupted.is_some_and(|interrupted| interrupted());
        let folding = Folding::drain(&mut sim, metrics, &|| !(observe.drain && is_whole) || is_interrupted());
        if self.add_measures(&mut finished, folding, observe).is_none() && !is_interrupted() {
            self.folds_early.store(false, Relaxed);
            drop(sim);
            return self.run_with(trial, observe, reporting, more);
        }
        Ok(finished)
    }

    /// Returns `None` if the run was folded too early.
    fn add_measures(&self, finished: &mut Finished, mut folding: Folding, observe: &Observe) -> Option<()> {
        let ready = finished.ready;
        if self.model.runs_programs() {
            metrics::set_planned(&mut folding.metrics, ready..ready + self.scenario.content.duration);
        }
        let faults = finished.entries.iter().filter(|entry| entry.kind.is_some());
        metrics::set_scheduled(&mut folding.metrics, faults.map(|entry| entry.at).collect());
        if let Some(wanted) = observe.fold {
            finished.folded = folding.finish(wanted, ready - Time::ZERO, &finished.counts)?;
        }

        finished.metrics = folding.metrics;
        if observe.recording.is_some() {
            finished.metrics.set_leaders(finished.recording.leaders());
            finished.recording.set_metrics(finished.metrics.clone());
            annotations(&mut finished.recording).inconclusive = finished.tally.reasons();
        }
        Some(())
    }

    /// Repeats a trial that violates `check`, and adds to its recording what led to that.
    pub fn explain(&self, trial: &Trial<'_>, check: &str, is_shrunk: bool, recording: &mut Recording) {
        LeadUp::of(&self.experiment, trial, check, is_shrunk).inspect(|trace| trace.add_to(recording));
    }

    /// Returns the faults of a run as `--fault` takes them: `crash replica-0, 1s to 2s`.
    pub fn spans_of_faults(&self, finished: &Finished) -> Vec<String> {
        let faults = self.timed_faults(finished).into_iter().map(|(_, line)| line);
        faults.chain(finished.entries.iter().filter_map(FileFault::describe_edit)).collect()
    }

    /// Like [`Runner::spans_of_faults`], with the start of each fault and without altered messages.
    pub fn timed_faults(&self, finished: &Finished) -> Vec<(Time, String)> {
        let Finished { entries, plan, metrics, end, .. } = finished;
        crate::fault_summary::lines(entries, plan, metrics, *end, &self.names)
    }

    /// Returns the faults of a run that touched nothing, as `--fault` takes them.
    pub fn faults_without_effect(&self, finished: &Finished) -> Vec<String> {
        let inert = finished.impact.applied().iter().filter(|applied| !applied.touched);
        inert.map(|it| format!("{} at {}", FaultLine::describe(&it.fault, &self.names), it.at)).collect()
    }
}

impl AsRef<Tally> for Finished {
    fn as_ref(&self) -> &Tally {
        &self.tally
    }
}

impl Finished {
    /// Adds a violated check if a fault of the file had no effect. A failure file can have such a run.
    pub(crate) fn with_inert_faults(mut self) -> Finished {
        // After a panic the run ends, and later faults cannot have an effect.
        let panicked = self.checks.iter().any(|check| check.name == NO_PANIC);
        if !self.inert.is_empty() && !panicked {
            let how = format!("{} had no effect", self.inert.join("; "));
            let at = self.plan.iter().map(|planned| planned.at).max().unwrap_or(Time::ZERO);
            let breach = Breach::new(Origin::default(), how, at);
            self.checks.push(Checked::violated("every fault has an effect", CheckKind::Faults, breach));
        }
        self
    }

    /// Returns the run of `seed` as a case.
    pub fn case(&self, seed: u64) -> Case {
        Case::new(seed, &self.plan, &[])
    }

    pub fn all_hold(&self) -> bool {
        self.checks.iter().all(Checked::holds)
    }

    /// Returns why a check is violated or not judged, or an empty string if it holds.
    pub fn reason(&self, check: &Checked) -> String {
        self.inconclusive(check).map_or_else(|| reason(check), str::to_string)
    }

    /// Returns why the run has not exercised a check.
    pub(crate) fn inconclusive(&self, check: &Checked) -> Option<&str> {
        match self.verdict(check) {
            Verdict::Inconclusive(unjudged) => Some(&unjudged.why),
            _ => None,
        }
    }

    pub fn verdict(&self, check: &Checked) -> Verdict<'_> {
        // Only the check of the faults has no tally, and it is only there if it is violated.
        let mut tallies = self.checks.iter().zip(&self.tally.checks);
        tallies.find(|(own, _)| *own == check).map_or(Verdict::Violated, |(_, tally)| tally.verdict())
    }

    /// Returns the check with this name if it is violated.
    pub fn violation_of(&self, name: &str) -> Option<&Checked> {
        self.checks.iter().find(|check| !check.holds() && check.name == name)
    }

    /// Returns the violated check to shrink and report first.
    pub fn violated(&self) -> Option<&Checked> {
        first_violated(&self.checks).filter(|check| check.when != CheckKind::Faults)
    }
}

/// How long clients must be silent without recorded requests.
const IDLE: Time = Time::from_nanoseconds(10_000_000_000);

/// Returns why a check is violated, or an empty string if it holds.
pub fn reason(check: &Checked) -> String {
    let Some(breach) = &check.breach else { return String::new() };
    match check.name.as_str() {
        NO_PANIC => format!("{}, at {}", breach.how, breach.at),
        _ => breach.how.clone(),
    }
}

/// Returns the names of checks and when they must hold.
pub fn names(properties: &[Property<'_>], promises: &[Promise<'_>]) -> Vec<(String, CheckKind)> {
    let of_world = properties.iter().map(|property| (property.name.clone(), property.when.into()));
    let of_history = promises.iter().map(|promise| (promise.name().to_string(), CheckKind::History));
    of_world.chain(of_history).collect()
}

/// Runs `work`, and turns a failure of the simulator into an error.
pub fn or_aborted<T>(work: impl FnOnce() -> Result<T>) -> Result<T> {
    netsplit::internal::catch_abort(work).map_err(anyhow::Error::msg)?
}

/// Refuses a run of this `duration` if its operations cannot fit into memory, at `load` in a second and so many `bytes` each.
fn check_size(load: f64, duration: Duration, bytes: f64) -> Result<()> {
    let operations = load * duration.as_secs_f64();
    let needed = operations * bytes;
    let limit = memory::limit().unwrap_or(ASSUMED_MEMORY) as f64;
    ensure!(
        needed <= limit,
        "a run of {} has about {:.0} million operations, which need over {} of memory, but the limit is {}; \
         lower the load or the duration",
        format_long(duration),
        operations / 1e6,
        memory::format(needed),
        memory::format(limit)
    );
    Ok(())
}

/// Returns a schedule with the nemesis of a scenario, and the faults that its model tolerates.
fn random_faults(
    model: &dyn AnyModel,
    scenario: &Scenario,
    (properties, promises): &Checks,
    world: &World,
    targets: &Targets,
) -> Result<FaultSchedule> {
    let checks = names(properties, promises);
    let checks = Vec::from_iter(checks.iter().map(|(name, _)| name.as_str()));
    let tolerance = model.tolerance(Some(scenario)).map(|tolerance| tolerance.of_checks(&checks));
    let of_search = tolerance.as_ref().and_then(|tolerance| scenario.nemesis_of_search(tolerance));
    Ok(FaultSchedule {
        nemesis: scenario.nemesis(world, targets)?,
        of_search: of_search.map(Into::into),
        tolerance,
        ..FaultSchedule::default()
    })
}

/// Returns the operations per second if the model knows them, and else zero.
fn known_load(model: &dyn AnyModel, scenario: &Scenario) -> f64 {
    if scenario.content.requests.is_some() {
        return 0.0;
    }
    model.offered_load(scenario).unwrap_or(0.0)
}

/// Checks that the nodes of a saved plan exist.
pub(crate) fn check_plan(plan: &FaultPlan, world: &World) -> Result<()> {
    let count = world.ids().count();
    for planned in plan.iter() {
        if let Some(flaw) = planned.fault.flaw() {
            bail!("in the plan, {planned}: {flaw}");
        }
        if let Some(node) = planned.fault.nodes().iter().find(|node| node.index() >= count) {
            bail!("in the plan, {planned}: there is no {node} among {count} nodes");
        }
    }
    Ok(())
}

/// Returns the promises that are checked only if a scenario names them.
pub fn optional_promises(model: &dyn AnyModel) -> Vec<Promise<'static>> {
    let mut promises = model.optional_promises();
    promises.push(Promise::no_read_is_stale());
    promises
}

/// Properties and promises.
type Checks = (Vec<Property<'static>>, Vec<Promise<'static>>);

/// Returns the checks of a model, and those of the parts in its simulation.
fn all_checks(model: &dyn AnyModel, scenario: &Scenario) -> Result<Checks> {
    let mut properties = model.properties(Some(scenario));
    let mut promises = model.promises(Some(scenario));

    // Setting up the runner reports a parameter that is out of range.
    if !model.runs_programs()
        && let Ok(sim) = model.simulation(Some(scenario))?(scenario.content.seed)
    {
        let own = names(&properties, &promises);
        let is_new = |name: &str| own.iter().all(|(other, _)| other != name);
        let of_parts = sim.checks();
        properties.extend(of_parts.properties.into_iter().filter(|it| is_new(&it.name)));
        promises.extend(of_parts.promises.into_iter().filter(|it| is_new(it.name())));
    }
    Ok((properties, promises))
}

/// Adds a check of the model that the scenario may not ask for.
fn add_by_name(checks: &mut Checks, name: &str, model: &dyn AnyModel, scenario: &Scenario) -> Result<()> {
    let mut known = names(&checks.0, &checks.1);
    if known.iter().any(|(check, _)| check == name) {
        return Ok(());
    }

    let (properties, mut promises) = all_checks(model, scenario)?;
    promises.extend(optional_promises(model));
    known.extend(names(&properties, &promises));
    let known = BTreeSet::from_iter(known.into_iter().map(|(check, _)| check));
    ensure!(known.contains(name), "expect_violation: {}", unknown("check", name, &Vec::from_iter(known)));

    checks.0.extend(properties.into_iter().filter(|it| it.name == name));
    checks.1.extend(promises.into_iter().filter(|it| it.name() == name));
    Ok(())
}

/// Returns the checks of the scenario: those that it names, or all of the model. The second ones are the others of the model.
fn chosen(model: &dyn AnyModel, scenario: &Scenario) -> Result<(Checks, Checks)> {
    let (properties, mut promises) = all_checks(model, scenario)?;
    let Some(asked) = &scenario.content.checks else {
        // A system that is meant to be overloaded need not catch up.
        let is_liveness = |it: &Property<'_>| it.phase().is_some() || it.when == When::EventuallyAfterHeal;
        let (others, asked) =
            properties.into_iter().partition(|it| scenario.content.overload && is_liveness(it));
        return Ok(((asked, promises), (others, Vec::new())));
    };
    let optional = optional_promises(model);
    let optional_names = names(&[], &optional);
    promises.extend(optional);
    let known: Vec<String> = names(&properties, &promises).into_iter().map(|(name, _)| name).collect();
    if let Some(name) = asked.iter().find(|name| !known.contains(name.get_ref())) {
        return Err(scenario.error(name.span(), unknown("check", name.get_ref(), &known)));
    }
    let is_asked = |name: &str| asked.iter().any(|asked| asked.get_ref() == name);
    let (properties, other_properties) = properties.into_iter().partition(|it| is_asked(&it.name));
    let (promises, mut others): (Vec<_>, Vec<_>) = promises.into_iter().partition(|it| is_asked(it.name()));
    others.retain(|promise| optional_names.iter().all(|(name, _)| name != promise.name()));
    Ok(((properties, promises), (other_properties, others)))
}

//! Runs a scenario under any seed, for all commands.

mod checks;
mod evidence;
mod finished;

pub use checks::{names, optional_promises};
pub use finished::{Finished, reason};

use crate::effects::Effects;
use crate::file::file_fault::FileFault;
use crate::file::node_names::Targets;
use crate::file::unused::UnusedKeys;
use crate::file::withheld::Withheld;
use crate::file::{FaultLine, Scenario, format_long, inputs, roles_of};
use crate::memory;
use crate::model::MainMeasures;
use crate::model::{Count, Ended};
use crate::models::{AnyModel, MakeSimulation, Models, Registry};
#[cfg(not(feature = "plot"))]
use crate::unfolded::{Folded, Folding, Wanted};
use crate::warm_up::has_timeline;
use anyhow::{Result, anyhow, bail, ensure};
use checks::Checks;
use netsplit::check::Property;
use netsplit::fault::{FaultKind, FaultPlan};
use netsplit::internal::experiment::{End, Experiment, Faults, NO_PANIC, Reporting, Run, Stop, Trial};
use netsplit::internal::faults::FaultSchedule;
#[cfg(feature = "plot")]
use netsplit::internal::figures::{Folded, Folding, Wanted};
use netsplit::internal::finding::LeadUp;
use netsplit::internal::judge::{CheckKind, Checked};
use netsplit::internal::metrics::ignore_timeouts;
use netsplit::internal::shrink::Listener;
use netsplit::internal::tally::Tally;
use netsplit::internal::viewer::annotations;
use netsplit::internal::{engine, metrics, search};
use netsplit::observe::digest::Digest;
use netsplit::observe::impact::Impact;
use netsplit::observe::metrics::Metrics;
use netsplit::simulation::page::Recording;
use netsplit::simulation::time::Time;
use netsplit::simulation::{Engine, Finder, Names, NodeId, Observed, World};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// The least bytes that a run keeps of an operation: its latency if the run is folded early, and else all of it.
const FOLDED_BYTES: f64 = 8.0;
const LISTED_BYTES: f64 = 100.0;
/// The memory for operations on systems that do not tell their limit.
const ASSUMED_MEMORY: u64 = 20_000_000_000;
/// How long clients must be silent without recorded requests.
const IDLE: Time = Time::from_nanoseconds(10_000_000_000);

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

/// The handles of the observers in a simulation.
struct Observers {
    listener: Option<Observed<Listener>>,
    #[cfg(feature = "plot")]
    metrics: Observed<Folding>,
    #[cfg(not(feature = "plot"))]
    metrics: Observed<Metrics>,
    impact: Option<Observed<Impact>>,
    digest: Option<Observed<Digest>>,
    unused: Option<Observed<UnusedKeys>>,
    recording: Option<Observed<Recording>>,
}

impl Runner {
    /// Finds the model of a scenario, and checks the scenario against it.
    pub fn new(models: &Models, scenario: impl Into<Arc<Scenario>>) -> Result<Runner> {
        let scenario = scenario.into();
        let model = models.of(&scenario)?;
        Runner::of_test(&model, &scenario, Vec::new(), None)
    }

    /// Like [`Runner::new`], with the properties of a Rust test, and the check that it expects to fail.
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
        let (mut asked, others) = Checks::chosen(&**model, scenario)?;

        // The test's properties come first: if one event violates two checks, the first is reported.
        let added_checks = Vec::from_iter(properties.iter().map(|property| property.name.clone()));
        asked.properties.retain(|property| !added_checks.contains(&property.name));
        asked.properties.splice(..0, properties);
        if let Some(name) = expected {
            asked.add_by_name(name, &**model, scenario)?;
        }

        let others = if others.names().is_empty() {
            None
        } else {
            Some(Box::new(Runner::with_checks(model, scenario, others)?))
        };
        let runner = Runner::with_checks(model, scenario, asked)?;

        // A program that cannot be found reads nothing, and its run says so.
        let reads = model.reads(scenario).unwrap_or_default();
        inputs::record_of_nodes(&reads, &scenario.directory);
        let withheld = Withheld::of(scenario, &reads);
        withheld.hide(scenario, &Vec::from_iter(runner.names.iter()));
        Ok(Runner { withheld, others, added_checks, ..runner })
    }

    /// Removes and returns the properties that a Rust test has added.
    #[cfg(feature = "plot")]
    pub(crate) fn take_added_properties(&mut self) -> Vec<Property<'static>> {
        self.experiment
            .properties
            .extract_if(.., |property| self.added_checks.contains(&property.name))
            .collect()
    }

    /// Returns a runner with the same measures, and only the built-in checks, such as that for panics.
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
        let sim = make(scenario.content.seed).map_err(|problem| parameter_error(scenario, &problem))?;
        let world = sim.world();
        scenario.check_roles(world)?;
        let targets = model.targets(Some(scenario));
        let file_faults = scenario.file_faults(world, &targets)?;
        if !model.runs_programs() {
            scenario.refuse_faults_of_programs()?;
        }

        let has_liveness = checks.properties.iter().any(|property| property.phase().is_some());
        let experiment = experiment(&**model, scenario, checks, make, world, targets, &file_faults)?;

        // These runs would mostly have to be repeated, or their caller reads the list of operations.
        let needs_list = model.runs_programs()
            || experiment.faults.nemesis.is_some()
            || file_faults.iter().any(|fault| fault.kind == Some(FaultKind::Partition))
            || !scenario.shown_types().is_empty();
        let runner = Runner {
            model: model.clone(),
            scenario: scenario.clone(),
            experiment,
            names: Names::of(world),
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
                unused: UnusedKeys::of(scenario, world, model.runs_programs(), has_liveness),
            },
            added_checks: Vec::new(),
            metrics: blank_metrics(&**model, scenario),
        };
        if scenario.content.requests.is_some()
            && !runner.replays_requests(&replaying_clients(scenario, world))
        {
            let problem = format!("the clients of {} do not replay recorded requests", model.name());
            return Err(scenario.setting_error(&["requests", "clients"], &problem));
        }
        Ok(runner)
    }

    /// Returns whether these clients send recorded requests and no others. Without any, they must stay idle.
    fn replays_requests(&self, clients: &[NodeId]) -> bool {
        if clients.is_empty() {
            return false;
        }

        let mut metrics = None;
        let mut record_none = |sim: &mut Engine| {
            sim.replay_requests(clients, &[]);
            metrics = Some(sim.observe(Metrics::default()));
        };
        let no_faults = FaultPlan::default();
        let trial =
            Trial { faults: Faults::Plan(&no_faults), limit: IDLE, ..Trial::of(self.scenario.content.seed) };
        let Ok(run) = self.experiment.run(&trial, &mut record_none) else { return true };

        let operations = run.sim.observer(metrics.expect("observers were attached")).operations();
        operations.iter().all(|operation| !clients.contains(&operation.client))
    }

    /// Returns the names of the checks and when they must hold.
    pub(crate) fn checks(&self) -> Vec<(String, CheckKind)> {
        names(&self.experiment.properties, &self.experiment.promises)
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
            let duration = self.scenario.content.duration.min(trial.limit - Time::ZERO);
            check_size(self.load, duration, LISTED_BYTES)?;
        }

        let mut observers = None;
        let mut attach = |sim: &mut Engine| observers = Some(self.attach(sim, observe, early, more));
        let (run, tally) = Tally::of_trial_reporting(&self.experiment, trial, reporting, &mut attach)
            .map_err(|check| anyhow!("{}", reason(&check)))?;
        let observers = observers.expect("observers were attached");
        let (mut finished, mut sim) = self.read_results(run, tally, &observers);

        // The checks decide whether a nemesis has lasting faults, so the others must not generate their own.
        let faults = match trial.faults {
            Faults::Scheduled if self.experiment.faults.nemesis.is_some() => Faults::Plan(&finished.plan),
            faults => faults,
        };
        let same_trial = Trial { faults, ..*trial };
        finished.others = self.other_checks(&same_trial, observe)?;

        let has_panicked = finished.violation_of(NO_PANIC).is_some();
        let is_whole = finished.end - finished.ready >= self.scenario.content.duration && !has_panicked;
        if observe.story && is_whole {
            let metrics = sim.observer(observers.metrics);
            #[cfg(feature = "plot")]
            let metrics = &metrics.metrics;
            let ended = Ended { sim: &sim, metrics, experiment: &self.experiment, trial: same_trial };
            finished.outcome = self.model.outcome(&ended);
        }
        annotations(&mut finished.recording).outcome.clone_from(&finished.outcome);
        annotations(&mut finished.recording).outcome_at = finished.end;

        // The drain comes last, since it changes the world. A run that has ended early has none.
        let is_interrupted = || trial.interrupted.is_some_and(|interrupted| interrupted());
        let skips_drain = !(observe.drain && is_whole);
        let folding = Folding::drain(&mut sim, observers.metrics, &|| skips_drain || is_interrupted());
        let is_folded_too_early = self.add_measures(&mut finished, folding, observe).is_none();
        if is_folded_too_early && !is_interrupted() {
            self.folds_early.store(false, Relaxed);
            drop(sim);
            return self.run_with(trial, observe, reporting, more);
        }
        Ok(finished)
    }

    /// Replaces the observers of a simulation.
    fn attach(
        &self,
        sim: &mut Engine,
        observe: &Observe,
        early: Option<Wanted>,
        more: &dyn Fn(&mut Engine),
    ) -> Observers {
        sim.detach_all();
        let listener = observe.heard.then(|| sim.observe(Listener::default()));
        let metrics = Folding::attach(sim, self.metrics.clone(), early, self.progress.clone());

        // A sweep counts only the effects of the scenario's faults, and each observer slows it down.
        let has_failures = !self.scenario.content.failures.is_empty();
        let has_faults =
            has_failures || !self.effects.faults.is_empty() || self.experiment.faults.nemesis.is_some();
        let impact = (has_faults || observe.fold.is_none()).then(|| sim.observe(Impact::default()));
        let digest = observe.story.then(|| sim.observe_digest());
        let unused = self.effects.observe(sim);
        more(sim);
        let recording = observe.recording.map(|recording| sim.observe(recording()));
        Observers { listener, metrics, impact, digest, unused, recording }
    }

    /// Returns the results of a run without its measures, outcome and other checks, and its simulation.
    fn read_results(&self, run: Run, mut tally: Tally, observers: &Observers) -> (Finished, Engine) {
        let Observers { listener, impact, digest, unused, recording, .. } = *observers;
        let impact = impact.map(|impact| run.sim.observer(impact).clone()).unwrap_or_default();
        tally.add_drawn(&run.drawn, &impact);
        let inert = self.effects.count(&run, unused, Some(&impact), &mut tally);

        let stale = run.stale();
        let Run { sim, plan, mut checks, .. } = run;
        if self.only_measures {
            tally.drop_checks(&mut checks);
        }
        let mut recording = recording.map(|recording| sim.observer(recording).clone()).unwrap_or_default();
        if self.model.runs_programs() {
            recording.hide_ids();
        }

        let world = sim.world();
        let finished = Finished {
            digest: digest.map(|digest| sim.observer(digest).to_string()).unwrap_or_default(),
            metrics: Metrics::default(),
            folded: Folded::default(),
            end: sim.now(),
            ready: world.ready_at().unwrap_or(sim.now()),
            tally,
            outcome: Vec::new(),
            counts: self.counts.iter().filter_map(|count| Some((count.name, (count.of)(world)?))).collect(),
            printed: self.model.printed(world),
            ending: self.model.ending(world),
            unsynced: world.ids().map(|node| world.storage(node).unsynced()).sum(),
            inert,
            entries: self.effects.entries(&sim),
            impact,
            plan,
            checks,
            others: Vec::new(),
            anomaly_gauges: self.model.anomaly_gauges(),
            stale,
            heard: listener.map(|listener| sim.observer(listener).heard(&sim)).unwrap_or_default(),
            recording,
        };
        (finished, sim)
    }

    /// Returns the verdicts that the scenario does not ask for. Only the page of a whole run shows them.
    fn other_checks(&self, trial: &Trial<'_>, observe: &Observe) -> Result<Vec<Checked>> {
        match &self.others {
            Some(others) if observe.recording.is_some() && trial.stop == Stop::Never => {
                Ok(others.run(trial, &Observe::METRICS)?.checks)
            }
            _ => Ok(Vec::new()),
        }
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
        if let Some(lead_up) = LeadUp::of(&self.experiment, trial, check, is_shrunk) {
            lead_up.add_to(recording);
        }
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

/// Runs `work`, and turns a failure of the simulator into an error.
pub fn or_aborted<T>(work: impl FnOnce() -> Result<T>) -> Result<T> {
    netsplit::internal::catch_abort(work).map_err(anyhow::Error::msg)?
}

/// Refuses a run that cannot fit into memory. It has `load` operations per second, of `bytes` each.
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

/// Locates a problem that starts with the name of its parameter: `replicas` or `client.timeout`.
fn parameter_error(scenario: &Scenario, problem: &str) -> anyhow::Error {
    let name = problem.split_whitespace().next().unwrap_or_default().trim_end_matches(':');
    let path: Vec<&str> = ["parameters"].into_iter().chain(name.split('.')).collect();
    scenario.setting_error(&path, problem)
}

/// Adds the faults, requests and checks of a scenario to the simulations of `make`.
fn experiment(
    model: &dyn AnyModel,
    scenario: &Arc<Scenario>,
    checks: Checks,
    make: MakeSimulation,
    world: &World,
    targets: Vec<(String, Finder)>,
    file_faults: &[FileFault],
) -> Result<Experiment<'static>> {
    let mut faults = random_faults(model, scenario, &checks, world, &targets)?;
    for fault in file_faults {
        fault.add_to(&mut faults);
    }
    let Checks { properties, promises } = checks.with_time_limit(scenario)?;
    let end = End::At(Time::ZERO + scenario.content.duration);

    let replaying = replaying_clients(scenario, world);
    let failures = scenario.failures(world, &mut faults.plan)?;
    let event_triggers = Vec::from_iter(file_faults.iter().filter_map(|fault| fault.trigger.clone()));
    let scenario = scenario.clone();
    let label = model.label();
    let simulation = move |seed| {
        let mut sim = make(seed).expect("the parameters are in range for every seed");
        if !replaying.is_empty() {
            sim.replay_requests(&replaying, &scenario.requests);
        }
        for (name, failures) in &failures {
            engine::declare_failures(&mut sim, name, failures, scenario.content.duration);
        }
        targets.iter().for_each(|(name, find)| sim.add_target(name, find.clone()));
        event_triggers.iter().for_each(|trigger| engine::declare_event_trigger(&mut sim, trigger));
        scenario.configure_links(&mut sim);
        engine::label_messages(&mut sim, label);
        // A run with captions is short, and its readers add writes of their own.
        if !scenario.content.steps.is_empty() {
            engine::number_writes_in_order(&mut sim);
        }
        sim
    };

    let mut experiment = Experiment { scenario: Box::new(simulation), faults, properties, promises, end };
    search::fit_nemesis(&mut experiment);
    Ok(experiment)
}

fn replaying_clients(scenario: &Scenario, world: &World) -> Vec<NodeId> {
    let Some(requests) = &scenario.content.requests else { return Vec::new() };
    requests.clients(world, &roles_of(world))
}

/// Returns a schedule with the nemesis of a scenario, and the faults that its model tolerates.
fn random_faults(
    model: &dyn AnyModel,
    scenario: &Scenario,
    checks: &Checks,
    world: &World,
    targets: &Targets,
) -> Result<FaultSchedule> {
    let names = checks.names();
    let checks = Vec::from_iter(names.iter().map(String::as_str));
    let tolerance = model.tolerance(Some(scenario)).map(|tolerance| tolerance.of_checks(&checks));
    let of_search = tolerance.as_ref().and_then(|tolerance| scenario.nemesis_of_search(tolerance));
    Ok(FaultSchedule {
        nemesis: scenario.nemesis(world, targets)?,
        of_search: of_search.map(Into::into),
        tolerance,
        ..FaultSchedule::default()
    })
}

/// Returns metrics that measure as the scenario and its model say.
fn blank_metrics(model: &dyn AnyModel, scenario: &Scenario) -> Metrics {
    let content = &scenario.content;
    let mut metrics = Metrics::default()
        .with_warm_up(content.warm_up)
        .with_overload(content.overload)
        .with_anomaly_gauges(model.anomaly_gauges())
        .with_words(model.words().into_iter().collect())
        .with_latency_label(model.latency(scenario));
    if scenario.has_earlier_measures {
        ignore_timeouts(&mut metrics);
    } else if model.main_measures(scenario) == MainMeasures::Processing {
        metrics = metrics.until_processed();
    }
    if has_timeline(model, scenario) {
        metrics::set_timeline(&mut metrics);
    }
    if scenario.required_failures().next().is_some() {
        metrics::set_random_failures(&mut metrics);
    }
    if let Some(deadline) = content.deadline {
        metrics = metrics.with_deadline(deadline);
    }

    // A program that is no client has operations only if it prints a history.
    if content.server_calls || model.runs_programs() { metrics.with_server_calls() } else { metrics }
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

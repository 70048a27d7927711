//! Sweeps: one scenario under many seeds.
//!
//! Start with [`check()`]. Each run has two phases. First, faults happen. Then everything heals, and the run
//! continues until all eventual properties hold.
//!
//! Seeds run in parallel and without observers. The lowest failing seed is run again to describe and shrink the
//! failure, so the report is the same for any number of threads.

mod coverage;
#[doc(hidden)]
pub mod experiment;
pub mod explain;
pub mod faults;
#[doc(hidden)]
pub mod kept;
mod page;
mod programs;
mod progress;
#[cfg(feature = "checker")]
mod promises;
mod regressions;
mod released;
mod replay;
#[doc(hidden)]
pub mod report;
pub mod scene;
#[doc(hidden)]
pub mod search;
#[doc(hidden)]
pub mod seeds;
pub mod shrink;
mod small;
#[cfg(feature = "proptest")]
pub mod strategies;
#[cfg(feature = "explorer")]
pub mod timed;
pub mod twice;

#[doc(hidden)]
pub use crate::base::caught::catch_abort;
#[doc(hidden)]
pub use crate::judging::assertions;
use released::planned;
pub use released::{Report, Violation, Way};
#[doc(hidden)]
pub use released::{opening, spread};
use report::terminal;
pub use scene::Scene;
pub use small::Small;

use crate::base::caught::caught;
use crate::base::time::{Time, seconds};
use crate::faults::fault::FaultPlan;
use crate::faults::nemesis::Nemesis;
use crate::judging::judge::Checked;
use crate::judging::property::{Answer, Property, When};
use crate::observe::impact::Impact;
use crate::observe::story::Story;
use crate::protocol::process::{Process, Value};
use crate::simulation::{Checks, Engine, Target};
use crate::world::World;
use experiment::{End, Experiment, Run, Stop, Trial};
use faults::FaultSchedule;
use seeds::Part;
use shrink::Options as Search;
use std::ops::Range;
use std::sync::Mutex;
use std::thread;
use std::time::Duration;

/// A sweep of a scenario over many seeds. Created by [`check()`].
pub struct Sweep<'a> {
    experiment: Experiment<'a>,
    scenario_name: &'static str,
    seeds: Range<u64>,
    duration: Duration,
    within: Duration,
    threads: usize,
    allow_inert: bool,
    coverage: coverage::Coverage,
    twice: bool,
    shrinking: Search,
    regression_events: u64,
    /// How many states the first exhaustive search may visit. Zero leaves only the seeds.
    search_states: usize,
    /// Whether [`seeds`](Self::seeds) was called.
    has_seeds: bool,
    time_limit: Option<Duration>,
    part: Part,
}

#[doc(hidden)]
#[deprecated(note = "use `Sweep`")]
pub type Check<'a> = Sweep<'a>;

/// See [`Sweep::search_states`].
const SEARCH_STATES: usize = 10_000;

/// Creates a sweep of a scenario. `scenario` creates the simulation for a seed.
///
/// ```
/// use netsplit::prelude::*;
/// # #[derive(Clone, Debug, Hash)]
/// # struct Replica;
/// # impl Process for Replica {
/// #     type Message = ();
/// #     type Timer = ();
/// #     fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
/// # }
///
/// netsplit::check(|seed| {
///     let mut sim = Simulation::new(seed);
///     sim.add_group("replica", 3, |_, _| Replica);
///     sim
/// })
/// .seeds(0..20)
/// .always("there are three replicas", |world| world.nodes_of::<Replica>().count() == 3)
/// .run();
/// ```
///
/// To debug a failure, `NETSPLIT_SEED=17 cargo test NAME` runs only seed 17 and prints all its messages.
pub fn check<'a, S: Into<Engine>>(scenario: impl Fn(u64) -> S + Sync + 'a) -> Sweep<'a> {
    let scenario_name = std::any::type_name_of_val(&scenario);
    Sweep::new(Box::new(move |seed| scenario(seed).into()), scenario_name)
}

impl<'a> Sweep<'a> {
    fn new(scenario: Box<dyn Fn(u64) -> Engine + Sync + 'a>, scenario_name: &'static str) -> Self {
        // If the scenario panics, its runs report that.
        let Checks { properties, promises, targets } =
            caught(|| scenario(0).checks_with_defaults()).unwrap_or_default();
        let experiment = Experiment {
            scenario,
            faults: FaultSchedule { targets, ..FaultSchedule::default() },
            properties,
            promises,
            end: End::At(Time::ZERO),
        };
        let sweep = Sweep {
            experiment,
            scenario_name,
            seeds: 0..100,
            duration: seconds(10),
            within: seconds(60),
            threads: thread::available_parallelism().map_or(1, usize::from),
            allow_inert: false,
            coverage: Default::default(),
            twice: false,
            shrinking: Search { runs: 1_000, ..Search::default() },
            regression_events: kept::EVENTS,
            search_states: SEARCH_STATES,
            has_seeds: false,
            time_limit: None,
            part: Part::WHOLE,
        };
        sweep.ending()
    }

    /// Updates when runs end.
    fn ending(mut self) -> Self {
        self.experiment.end = End::Settled { heal: Time::ZERO + self.duration, within: self.within };
        self
    }

    /// Sets the seeds to run. `0..100` by default.
    #[must_use]
    pub fn seeds(mut self, seeds: Range<u64>) -> Self {
        (self.seeds, self.has_seeds) = (replay::seeds(seeds), true);
        self
    }

    /// Draws random faults from `nemesis` for each seed. The first phase lasts until the end of the nemesis.
    #[must_use]
    pub fn faults(mut self, nemesis: Nemesis) -> Self {
        self.experiment.faults.nemesis = Some(nemesis);
        self.experiment.fit_nemesis();
        self.duration = self.experiment.faults.nemesis.as_ref().map_or(self.duration, Nemesis::end);
        self.ending()
    }

    /// Schedules the faults of `plan` under every seed, in addition to those of a nemesis. The first phase
    /// lasts at least until the last planned fault.
    ///
    /// [`run`](Self::run) panics if the plan names a node that does not exist.
    #[must_use]
    pub fn plan(mut self, plan: &FaultPlan) -> Self {
        self.experiment.faults.plan = plan.clone();
        self
    }

    /// Names a target for the [aimed faults](Nemesis::at) of a nemesis: `.target("leader", leader)`.
    #[must_use]
    pub fn target(mut self, name: &str, find: Target) -> Self {
        self.experiment.faults.targets.push((name.to_string(), find));
        self
    }

    /// Sets the length of the first phase. By default, it ends with the nemesis, or after ten seconds. Call this after [`faults`](Self::faults).
    #[must_use]
    pub fn duration(mut self, duration: Duration) -> Self {
        self.duration = duration;
        self.ending()
    }

    #[doc(hidden)]
    #[deprecated(note = "use `duration`")]
    #[must_use]
    pub fn lasting(self, duration: Duration) -> Self {
        self.duration(duration)
    }

    /// Sets how soon after healing the eventual properties must hold. One minute by default.
    #[must_use]
    pub fn within(mut self, span: Duration) -> Self {
        self.within = span;
        self.ending()
    }

    /// Sets the number of threads. One for each processor by default. The report does not depend on it.
    #[must_use]
    pub fn threads(mut self, threads: usize) -> Self {
        self.threads = threads.max(1);
        self
    }

    /// Accepts faults that make no difference. By default, a sweep fails if a kind of fault never makes a difference
    /// under any seed, or if a target never matches: such faults test nothing. See [`impact`](crate::observe::impact) for what counts.
    #[must_use]
    pub fn allow_inert_faults(mut self) -> Self {
        self.allow_inert = true;
        self
    }

    /// Runs every seed twice, and fails if the two runs differ: then a process reads the system's clock or randomness, or
    /// the order of a `HashMap`. Without this, only failures are compared.
    #[must_use]
    pub fn twice(mut self) -> Self {
        self.twice = true;
        self
    }

    /// Sets how many runs [`run`](Self::run) may spend on shrinking a failure. One thousand by default; zero
    /// disables shrinking.
    #[must_use]
    pub fn shrink_runs(mut self, runs: u64) -> Self {
        self.shrinking.runs = runs;
        self
    }

    /// Sets how many events [`run`](Self::run) may spend on the neighbours of each
    /// [kept failure](crate::guide::replay#regression-tests). 500,000 by default; with zero, it only runs the recorded case.
    #[must_use]
    pub fn regression_events(mut self, events: u64) -> Self {
        self.regression_events = events;
        self
    }

    /// Sets how many states the first exhaustive search may visit, with the feature `explorer`. 10,000 by default.
    ///
    /// Zero runs the seeds alone: it leaves out exhaustive search, random walks and delay perturbation, each of which otherwise
    /// takes about as long as the seeds of a sweep with a nemesis.
    #[must_use]
    pub fn search_states(mut self, states: usize) -> Self {
        self.search_states = states;
        self
    }

    #[doc(hidden)]
    #[deprecated(note = "use `search_states`")]
    #[must_use]
    pub fn opening_states(self, states: usize) -> Self {
        self.search_states(states)
    }

    /// Adds a property that must hold after every event. It returns a `bool`, or a `Result` that says why it is
    /// violated.
    #[must_use]
    pub fn always<A: Answer>(self, name: &str, holds: impl Fn(&World) -> A + Send + Sync + 'a) -> Self {
        self.properties([Property::always(name, holds)])
    }

    /// Adds a property that must hold for each process of type `P` after every event. It is faster than
    /// [`always`](Self::always), because only processes that have changed are asked.
    #[must_use]
    pub fn always_of_each<P: Process, A: Answer>(
        self,
        name: &str,
        holds: impl Fn(&P) -> A + Send + Sync + 'a,
    ) -> Self {
        self.properties([Property::always_of_each(name, holds)])
    }

    /// Adds a property that must hold after every event, and that remembers a value from one event to the next. Each
    /// run begins with `start`.
    ///
    /// This is how to say that something stays as it is, without keeping old state in the protocol:
    ///
    /// ```
    /// # use netsplit::prelude::*;
    /// # #[derive(Clone, Debug, Hash)]
    /// # struct Replica { term: u64 }
    /// # impl Process for Replica {
    /// #     type Message = ();
    /// #     type Timer = ();
    /// #     fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
    /// # }
    /// # fn cluster(seed: u64) -> Simulation<()> {
    /// #     let mut sim = Simulation::new(seed);
    /// #     sim.add("replica", Replica { term: 1 });
    /// #     sim
    /// # }
    /// netsplit::check(cluster)
    ///     .always_remembering("the highest term never falls", 0, |highest, world| {
    ///         let before = *highest;
    ///         *highest = world.each::<Replica>().map(|replica| replica.term).max().unwrap_or(before);
    ///         *highest >= before
    ///     })
    ///     .run();
    /// ```
    ///
    /// The property is asked after every event, also after one that changes nothing, and with thousands of nodes only after
    /// every few events. So it should depend on the states that it sees, and not on how often it is asked.
    #[must_use]
    pub fn always_remembering<T: Value, A: Answer>(
        self,
        name: &str,
        start: T,
        holds: impl Fn(&mut T, &World) -> A + Send + Sync + 'a,
    ) -> Self {
        self.properties([Property::always_remembering(name, start, holds)])
    }

    /// Adds a property that must hold at some moment after everything has healed, together with all other
    /// eventual properties.
    #[must_use]
    pub fn eventually_after_heal<A: Answer>(
        self,
        name: &str,
        holds: impl Fn(&World) -> A + Send + Sync + 'a,
    ) -> Self {
        self.properties([Property::eventually_after_heal(name, holds)])
    }

    /// Adds a property that must hold at some moment under some seed. This shows that the sweep covers the
    /// interesting states.
    #[must_use]
    pub fn reachable<A: Answer>(self, name: &str, holds: impl Fn(&World) -> A + Send + Sync + 'a) -> Self {
        self.properties([Property::reachable(name, holds)])
    }

    /// Adds properties.
    #[must_use]
    pub fn properties(mut self, properties: impl IntoIterator<Item = Property<'a>>) -> Self {
        properties.into_iter().for_each(|property| self.experiment.add_property(property));
        self
    }

    /// Runs the sweep.
    ///
    /// With `NETSPLIT_PART=7/100`, only runs the seventh of a hundred equal parts of the seeds, so that several machines can
    /// share a test. Saved failures and the exhaustive search run in the first part. Parts do not judge whether properties
    /// are reached and faults make a difference, because this takes all seeds.
    ///
    /// # Panics
    /// Panics if a property is violated, and describes the failure of the lowest failing seed. Also panics if
    /// no seed reaches a [`reachable`](Self::reachable) property, if a fault that lasts to the end keeps every seed from
    /// judging an [eventual](Self::eventually_after_heal) one, if a kind of fault never makes a difference,
    /// if a property finds no node of its types, if a promise has no operation to check, if a target never matches,
    /// if the nemesis aims at an unknown target, if the scenario is not a function of its seed, or if a process
    /// [aborts](crate::process::Context::abort) a run.
    #[track_caller]
    pub fn run(mut self) {
        let alone = replay::seed();
        if let Some(seed) = alone {
            self.seeds = seed..seed + 1;
            eprintln!("netsplit: seed {seed} alone\n{}", self.whole_story(seed));
        }
        let part = if alone.is_some() { Part::WHOLE } else { Part::of_environment() };
        self.seeds = part.share(self.seeds);
        let folder = regressions::Place::of(std::panic::Location::caller());
        if part.number == 1 {
            self.run_regressions(&folder);
        }
        if alone.is_some() {
            self.search_states = 0;
        }
        self.part = part;
        let is_whole = part == Part::WHOLE;
        if !is_whole && self.seeds.is_empty() {
            return;
        }
        let report = self.report();
        if let Some(violation) = report.violation {
            self.fail(violation, &folder);
        }
        // Other seeds may reach the rest.
        if alone.is_some() || !is_whole {
            return;
        }
        if let Some(gap) = self.gap(&report) {
            terminal::fail(format!("netsplit: {gap}").into());
        }
        terminal::say(&format!("netsplit: {}", self.summary(&report)).into());
    }

    /// Shrinks a violation, saves it, and panics with it.
    #[track_caller]
    fn fail(&self, mut violation: Violation, folder: &regressions::Place) -> ! {
        violation.small = self.shrink_aloud(&violation);
        if let Some(small) = &violation.small {
            self.keep(small, folder);
        }
        violation.page = self.write_page(&violation);
        let trial = violation.case.as_ref().map_or(Trial::of(violation.seed), Trial::case);
        // `Violation` cannot get another field, so the caveats come from another run.
        let run = self.experiment.run(&Trial { stop: Stop::AtFirst, ..trial }, &mut Engine::detach_all);
        match run.ok().filter(|run| !run.sim.caveats().is_empty()) {
            Some(run) => terminal::fail(format!("{violation}\n{}", run.sim.caveats()).into()),
            None => terminal::fail(violation.to_string().into()),
        }
    }

    /// Runs the sweep with all its search strategies, and returns a report instead of panicking. Does not shrink the failure.
    ///
    /// # Panics
    /// Panics if the range of seeds is empty, the nemesis aims at an unknown target, or the scenario is not a
    /// function of its seed.
    #[track_caller]
    pub fn report(&self) -> Report {
        assert!(!self.seeds.is_empty(), "check: the range of seeds {:?} is empty", self.seeds);
        let FaultSchedule { nemesis, targets, .. } = &self.experiment.faults;
        for target in nemesis.iter().flat_map(Nemesis::targets) {
            assert!(
                targets.iter().any(|(name, _)| name == target),
                "check: the nemesis is aimed at `{target}`: no target has this name; \
                 add one with `.target(\"{target}\", find)`"
            );
        }
        let properties = self.experiment.properties.iter().filter(|property| property.when != When::Always);
        let promises = self.experiment.promises.iter().map(|promise| promise.name().to_string());
        let unreached: Vec<String> =
            properties.map(|property| property.name.clone()).chain(promises).collect();
        let inert = nemesis.iter().flat_map(Nemesis::kinds).collect();
        // The checks and the kinds of faults that no seed has reached or touched yet.
        let open = Mutex::new((unreached, inert));
        let (seeds, violation) = self.rounds(&|seed| self.fails(seed, &open));
        // After a violation, the progress of other seeds depends on the number of threads.
        let (mut unreached, inert): (Vec<String>, _) = match violation {
            None => open.into_inner().expect("a panic ends the sweep"),
            Some(_) => Default::default(),
        };
        let vacuous =
            self.experiment.vacuous().filter(|name| violation.is_none() && !unreached.contains(name));
        unreached.extend(vacuous.collect::<Vec<_>>());
        // Each seed uses a part of the kinds, and three seeds in succession use all of them.
        let inert = if seeds < 3 { Vec::new() } else { inert };
        Report { seeds, violation, unreached, inert }
    }

    /// Runs a seed and returns whether it fails. Removes the properties it reaches and the faults it touches
    /// from `open`.
    fn fails(&self, seed: u64, open: &Mutex<(Vec<String>, Vec<String>)>) -> bool {
        let lock = || open.lock().expect("a panic ends the sweep");
        let asks_impact = !lock().1.is_empty();
        let (mut impact, mut digest) = (None, None);
        let run = self.run_seed(seed, &mut |sim| {
            sim.detach_all();
            impact = asks_impact.then(|| sim.observe(Impact::default()));
            digest = self.twice.then(|| sim.observe_digest());
        });
        let Ok(Run { sim, drawn, checks, .. }) = run else { return true };
        if let Some(first) = digest {
            let again = self.run_seed(seed, &mut |sim| {
                sim.detach_all();
                digest = Some(sim.observe_digest());
            });
            let states = |sim: &Engine| sim.world().ids().map(|id| sim.world().state(id)).collect::<Vec<_>>();
            let is_same = |Run { sim: again, .. }: Run| {
                let second = digest.map(|digest| again.observer(digest).value());
                second == Some(sim.observer(first).value()) && states(&again) == states(&sim)
            };
            if !again.is_ok_and(is_same) {
                return true;
            }
        }
        self.coverage.add(&sim);
        let reached = |name: &String| checks.iter().any(|check| check.reached && check.name == *name);
        lock().0.retain(|name| !reached(name));
        if let Some(impact) = impact {
            let impact = sim.observer(impact);
            for origin in drawn.origins.iter().filter(|origin| impact.of_drawn(origin).1) {
                lock().1.retain(|kind| *kind != origin.name);
            }
        }
        !checks.iter().all(|check| check.holds())
    }

    fn whole_story(&self, seed: u64) -> String {
        let mut story = None;
        match self.run_seed(seed, &mut |sim| story = Some(sim.observe(Story::whole()))) {
            Ok(Run { sim, plan, .. }) => {
                let story = story.map(|story| sim.observer(story).draw()).unwrap_or_default();
                format!("plan: {}\n{story}", planned(&plan, sim.now()))
            }
            Err(_) => String::new(),
        }
    }

    fn run_seed(&self, seed: u64, observe: &mut dyn FnMut(&mut Engine)) -> Result<Run, Checked> {
        self.experiment.run(&Trial { stop: Stop::AtFirst, ..Trial::of(seed) }, observe)
    }
}

//! The interface for Rust tests: [`check()`] and its builder [`Sweep`]. They run a sweep under `cargo test`, print its report and
//! the command that replays a failure, and fail the test.

pub(crate) mod budgets;
pub(crate) mod execution;
mod experiment;
mod explain;
mod harness;
pub(crate) mod report;
#[cfg(feature = "proptest")]
pub mod strategies;

use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::time::{Time, seconds};
use crate::faults::fault::FaultPlan;
use crate::faults::nemesis::Nemesis;
use crate::nodes::process::{Process, Value};
use crate::properties::property::liveness::Kind;
use crate::properties::property::{Answer, Property};
use crate::replay::regressions;
use crate::run::experiment::{End, Experiment};
use crate::run::faults::FaultSchedule;
use crate::run::pulse;
use crate::simulation::programs::checks_with_defaults;
use crate::simulation::{Checks, Engine};
use crate::sweep::search;
use crate::sweep::tally::{Allowed, Counter, Policy, Targets};
use crate::world::World;
use budgets::Budgets;
use execution::expected::MustRun;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, thread};

/// A sweep that tests a scenario under many seeds. Created by [`check()`].
///
/// `plot::Sweep` is another type, which only measures, for [figures](crate::guide::plots#in-rust).
pub struct Sweep<'a> {
    pub(crate) experiment: Experiment<'a>,
    /// The nemesis as it was given. That of the experiment is fitted to the scenario.
    nemesis: Option<Nemesis>,
    policy: Policy,
    counter: Box<dyn Counter + 'a>,
    budgets: Budgets,
    seeds: Range<u64>,
    duration: Duration,
    /// Whether [`duration`](Self::duration) was called.
    has_duration: bool,
    within: Option<Duration>,
    threads: usize,
    allows_escapes: bool,
    twice: bool,
    regression_events: u64,
    /// Whether [`seeds`](Self::seeds) was called.
    has_seeds: bool,
    time_limit: Option<Duration>,
    /// See [`sample_checks`](Self::sample_checks).
    check_interval: usize,
    has_script: bool,
    case: Option<Box<execution::replay::Reported>>,
    /// See [`expect_violation`](Self::expect_violation).
    expected: Option<(String, MustRun)>,
}

impl fmt::Debug for Sweep<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sweep")
            .field("seeds", &self.seeds)
            .field("duration", &self.duration)
            .field("properties", &self.experiment.properties)
            .field("promises", &self.experiment.promises)
            .finish_non_exhaustive()
    }
}

/// See [`Sweep::within`].
const WITHIN: Duration = seconds(60);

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
/// To debug a failure, `NETSPLIT_SEED=17 cargo test NAME` runs seed 17 once and prints its events. See
/// [Replay a failure](crate::guide::replay).
#[track_caller]
pub fn check<'a, S: Into<Engine>>(scenario: impl Fn(u64) -> S + Sync + 'a) -> Sweep<'a> {
    Sweep::new(Box::new(move |seed| scenario(seed).into()))
}

impl<'a> Sweep<'a> {
    #[track_caller]
    fn new(scenario: Box<dyn Fn(u64) -> Engine + Sync + 'a>) -> Self {
        let experiment = Experiment {
            scenario,
            faults: FaultSchedule::default(),
            properties: Vec::new(),
            promises: Vec::new(),
            end: End::Settled { heal: Time::ZERO + seconds(10), within: WITHIN },
        };
        let mut sweep = of_experiment(experiment, Policy::default(), Box::new(Targets), Budgets::OF_CODE);

        // If the scenario panics, its runs report that.
        let Checks { properties, promises, targets } =
            caught(|| checks_with_defaults(&(sweep.experiment.scenario)(0))).unwrap_or_default();
        sweep.experiment.properties = properties;
        sweep.experiment.promises = promises;
        targets
            .into_iter()
            .fold(sweep.ending(), |sweep, (name, find)| sweep.target(&name, move |world| find(world)))
    }

    /// Updates when runs end, and passes the settings of the sweep on to its nemesis and its properties.
    fn ending(mut self) -> Self {
        if let End::Settled { heal, within } = &mut self.experiment.end {
            *heal = Time::ZERO + self.duration;
            *within = self.within.unwrap_or(WITHIN);
        }
        if let Some(nemesis) = &mut self.experiment.faults.nemesis
            && self.has_duration
        {
            nemesis.stretch(self.duration);
        }

        for liveness in self.experiment.properties.iter_mut().flat_map(|property| &mut property.liveness) {
            liveness.default_within = self.within;
        }
        for property in &mut self.experiment.properties {
            property.interval = self.check_interval;
        }
        self
    }

    /// Sets the seeds to run. `0..100` by default.
    #[must_use]
    pub fn seeds(mut self, seeds: Range<u64>) -> Self {
        (self.seeds, self.has_seeds) = (execution::replay::seeds(seeds), true);
        self
    }

    /// Generates random faults from `nemesis` for each seed. Several calls add up, as with [`Nemesis::and`].
    ///
    /// The first phase lasts until its end, or for the [`duration`](Self::duration), which stretches a nemesis without
    /// [`Nemesis::until`]. If the duration contradicts a longer `until`, the later call counts.
    #[must_use]
    #[track_caller]
    pub fn faults(mut self, nemesis: Nemesis) -> Self {
        let nemesis = match self.nemesis {
            Some(earlier) => earlier.and(nemesis),
            None => nemesis,
        };
        self.nemesis = Some(nemesis.clone());
        let has_end = nemesis.has_end();

        // The nemesis is fitted to a run whose length must not depend on earlier calls.
        let settled = std::mem::replace(&mut self.experiment.end, End::At(Time::ZERO + nemesis.end()));
        self.experiment.faults.nemesis = Some(nemesis);
        if execution::replay::needs_nemesis() {
            search::fit_nemesis(&mut self.experiment);
        }
        self.experiment.end = settled;

        let end = self.experiment.faults.nemesis.as_ref().map_or(self.duration, Nemesis::end);
        if !self.has_duration || has_end && end > self.duration {
            self.duration = end;
        }
        self.ending()
    }

    /// Schedules the faults of `plan` under every seed, in addition to those of a nemesis and of earlier calls. The first
    /// phase lasts at least until the last planned fault.
    ///
    /// Shrinking can remove these faults. If they need not shrink, it is simpler to call
    /// [`schedule`](crate::simulation::Engine::schedule) in the scenario.
    ///
    /// [`run`](Self::run) panics if the plan names a node that does not exist.
    #[must_use]
    pub fn plan(mut self, plan: &FaultPlan) -> Self {
        self.experiment.faults.plan.extend(plan);
        self
    }

    /// Names a target for the [aimed faults](Nemesis::at) of a nemesis: `.target("leader", leader)`.
    #[must_use]
    pub fn target(
        mut self,
        name: &str,
        find: impl Fn(&World) -> Option<NodeId> + Send + Sync + 'static,
    ) -> Self {
        let (scenario, name, find) = (self.experiment.scenario, name.to_string(), Arc::new(find));
        self.experiment.scenario = Box::new(move |seed| {
            let mut sim = scenario(seed);
            sim.add_target(&name, find.clone());
            sim
        });
        self
    }

    /// Sets the length of the first phase. By default, it ends with the nemesis, or after ten seconds.
    ///
    /// A nemesis without [`until`](Nemesis::until) lasts at least as long, and its faults grow with it.
    #[must_use]
    pub fn duration(mut self, duration: Duration) -> Self {
        (self.duration, self.has_duration) = (duration, true);
        self.ending()
    }

    /// Sets how long each eventual property may take, from the start of its [phase](crate::guide::liveness). By default, the limit
    /// [adapts](crate::guide::liveness#how-long-a-check-waits) to the system, and is one minute for `eventually_after_heal`.
    #[must_use]
    pub fn within(mut self, span: Duration) -> Self {
        self.within = Some(span);
        self.ending()
    }

    /// Evaluates properties only after one of `interval` events, which saves time with thousands of nodes. A violation that ends
    /// in between goes unnoticed, so the summary names the interval.
    ///
    /// [`always_of_each`](Self::always_of_each) and [`Property::always_of_all`] are cheap, and still see every event.
    ///
    /// # Panics
    /// Panics if `interval` is zero.
    #[must_use]
    #[track_caller]
    pub fn sample_checks(mut self, interval: usize) -> Self {
        assert!(interval > 0, "sample_checks: the interval is 0, but must be at least 1");
        self.check_interval = interval;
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
        self.policy.allowed.push(Allowed::InertFaults);
        self
    }

    /// Accepts checks without a verdict. By default, a sweep fails if no seed exercises a check, or if a consistency checker gives up.
    #[must_use]
    pub fn allow_inconclusive(mut self) -> Self {
        self.policy.allowed.push(Allowed::Inconclusive);
        self
    }

    /// Accepts requests without an answer. By default, a sweep fails if the clients of async nodes or programs get none under any
    /// seed, or if an async client keeps asking after the last repair and is never served.
    #[must_use]
    pub fn allow_unanswered(mut self) -> Self {
        self.policy.allowed.push(Allowed::Unanswered);
        for liveness in self.experiment.properties.iter_mut().flat_map(|property| &mut property.liveness) {
            if let Kind::ClientsFinish(finish) = &mut liveness.kind {
                finish.needs_answers = false;
            }
        }
        self
    }

    /// Accepts that programs report assertions or operations that cannot be read. By default, a sweep then fails.
    #[must_use]
    pub fn allow_unreadable(mut self) -> Self {
        self.policy.allowed.push(Allowed::Unreadable);
        self
    }

    /// Accepts async nodes that [escape the simulation](crate::guide::services#escapes), such as one whose memory is meant to survive
    /// crashes. By default, a sweep repeats some seeds, and fails if it finds such a node.
    #[must_use]
    pub fn allow_escapes(mut self) -> Self {
        self.allows_escapes = true;
        self
    }

    /// Ends the sweep after this much real time, or at its first failure as always. Without [`seeds`](Self::seeds), it runs until then.
    ///
    /// How far the sweep gets depends on the machine, but a failure replays anywhere. Runs in progress and shrinking may exceed
    /// the limit by a tenth, or by two seconds. Then they are [cut off](crate::guide::sweep#long-sweeps).
    #[must_use]
    pub fn time(mut self, limit: Duration) -> Self {
        self.time_limit = Some(limit);
        if !self.has_seeds {
            self.seeds = 0..u64::MAX;
        }
        self
    }

    /// Runs every seed twice, and fails if the two runs differ: then a process reads the system's clock or randomness, or
    /// the order of a `HashMap`. Without this, only failures and a few seeds of async nodes are compared.
    #[must_use]
    pub fn twice(mut self) -> Self {
        self.twice = true;
        self
    }

    /// Sets how many runs [`run`](Self::run) may spend on shrinking a failure. Zero disables shrinking. By default, it ends
    /// after 5,000, or once it has gained nothing for a [budget of events](crate::guide::tuning).
    #[must_use]
    pub fn shrink_runs(mut self, runs: u64) -> Self {
        self.budgets.shrink_runs = runs;
        self.budgets.limits_shrink_events = false;
        self
    }

    /// Sets how many events [`run`](Self::run) may spend on the neighbours of each
    /// [kept failure](crate::guide::shrinking#regression-tests). 500,000 by default; with zero, it only runs the recorded case.
    #[must_use]
    pub fn regression_events(mut self, events: u64) -> Self {
        self.regression_events = events;
        self
    }

    /// Sets how many states the first exhaustive search may visit, with the feature `explorer`. 10,000 by default.
    ///
    /// Zero runs the seeds alone: it leaves out exhaustive search, random walks and delay perturbation, each of which otherwise
    /// can take as long as the seeds of a sweep with a nemesis.
    #[must_use]
    pub fn search_states(mut self, states: usize) -> Self {
        self.budgets.search_states = states;
        self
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
    /// The property is asked after every event, also after one that changes nothing. So it should depend on the states that
    /// it sees, and not on how often it is asked.
    #[must_use]
    pub fn always_remembering<T: Value, A: Answer>(
        self,
        name: &str,
        start: T,
        holds: impl Fn(&mut T, &World) -> A + Send + Sync + 'a,
    ) -> Self {
        self.properties([Property::always_remembering(name, start, holds)])
    }

    /// Adds a property that must become true and stay true, after faults end and clients stop. See [`Property::converges`].
    #[must_use]
    pub fn converges_to<A: Answer>(self, name: &str, holds: impl Fn(&World) -> A + Send + Sync + 'a) -> Self {
        self.properties([Property::converges(name, holds)])
    }

    /// Adds a property that each item of `items` is followed by a state in which `is_done` holds for it. See [`Property::leads_to`].
    #[must_use]
    pub fn leads_to<K: Value + Ord>(
        self,
        name: &str,
        items: impl Fn(&World) -> Vec<K> + Send + Sync + 'a,
        is_done: impl Fn(&World, &K) -> bool + Send + Sync + 'a,
    ) -> Self {
        self.properties([Property::leads_to(name, items, is_done)])
    }

    /// Adds a property that the operations of clients keep succeeding. See [`Property::progress`].
    #[must_use]
    pub fn progress(self, name: &str) -> Self {
        self.properties([Property::progress(name)])
    }

    /// Adds a property that must hold at some moment after everything has healed, together with all others of its kind. It need
    /// not stay true, so prefer the three kinds of [liveness](crate::guide::liveness).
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
        self.ending()
    }
}

/// Creates the sweep of an experiment that has its faults and checks.
#[track_caller]
pub fn of_experiment<'a>(
    mut experiment: Experiment<'a>,
    policy: Policy,
    counter: Box<dyn Counter + 'a>,
    budgets: Budgets,
) -> Sweep<'a> {
    let set_up = experiment.scenario;
    let on_hang = Arc::new(execution::hang_reporter());
    experiment.scenario = Box::new(move |seed| {
        let _pulse = pulse::Pulse::of_set_up(on_hang.clone(), seed);
        let mut sim = set_up(seed);
        sim.silence_missed_events();
        sim.checking.attachment = Some(on_hang.clone());
        sim
    });

    let (End::At(end) | End::Settled { heal: end, .. }) = experiment.end;
    Sweep {
        nemesis: experiment.faults.nemesis.clone(),
        experiment,
        policy,
        counter,
        budgets,
        seeds: 0..100,
        duration: end - Time::ZERO,
        has_duration: false,
        within: None,
        threads: thread::available_parallelism().map_or(1, usize::from),
        allows_escapes: false,
        twice: false,
        regression_events: regressions::EVENTS,
        has_seeds: false,
        time_limit: None,
        check_interval: 1,
        has_script: false,
        case: None,
        expected: None,
    }
}

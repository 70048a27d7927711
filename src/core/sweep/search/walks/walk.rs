//! One random walk: its faults, and then a probe of liveness.

use super::steps::Steps;
use super::{Phases, Walks};
use crate::base::caught::caught;
use crate::base::node::NodeId;
use crate::base::random::Random;
use crate::base::time::{Duration, Time};
use crate::faults::fault::{Change, Edit, Fault, FaultPlan};
use crate::faults::nemesis::table::Use;
use crate::faults::nemesis::{AllowedFaults, Drawn, MessageFaults, Reactive, SLOWEST, Style};
use crate::network::links::Links;
use crate::observe::impact::Impact;
use crate::properties::judge::{Breach, CheckKind, Checked, EarlyVerdict, Judge, first_violated};
use crate::properties::origin::Origin;
use crate::properties::property::{Phase, When};
use crate::run::case::{Case, FaultInterval};
use crate::run::experiment::{NO_PANIC, OnEvent, Stop, Trial};
use crate::run::faults::servers;
use crate::run::pulse::Pulse;
use crate::run::{Judgement, healed, observe_promises};
use crate::simulation::{Engine, Observed};
use crate::sweep::search::runs::{Seen, Watchdog, is_unsafe};
use crate::sweep::search::start::{self, play_script};
use crate::sweep::tally::Coverage;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// A fault and the set-up of a node take about as long as so many events. An edit takes half an event.
const EVENTS_PER_FAULT: u64 = 6;
const EVENTS_PER_NODE: u64 = 18;

#[derive(Default)]
pub(crate) struct Walked {
    /// The effort.
    pub(crate) events: u64,
    pub(crate) coverage: Coverage,
    pub(crate) seen: Option<Seen>,
}

/// A walk in progress.
struct Walk<'w> {
    walks: &'w Walks<'w>,
    watchdog: &'w Watchdog<'w>,
    sim: Engine,
    judge: Judge<'w>,
    steps: Observed<Steps>,
    /// The faults and repairs that it has generated.
    plan: FaultPlan,
    /// The checks of safety that have had something to check.
    exercised: Vec<String>,
}

impl Walks<'_> {
    /// Takes a walk in the simulation of `seed`, with the faults of `random`. Returns `None` if it cannot be set up.
    pub(crate) fn take(
        &self,
        seed: u64,
        mut style: Style,
        random: &Random,
        watchdog: &Watchdog<'_>,
    ) -> Option<Walked> {
        let experiment = self.experiment;
        let mut sim = start::set_up(experiment, seed)?;
        let seen = observe_promises(experiment, &mut sim);
        let mut judge = Judge::new(&experiment.properties, Time::MAX);
        let start = play_script(experiment, &mut sim, &mut judge, watchdog)?;

        let mut case = Case::new(seed, &start::from(start, &experiment.faults.plan), &[]);
        case.apply(&mut sim).ok()?;
        let servers = servers(sim.world());
        let has_server_traffic = self.habits.has_server_traffic;

        let mut nemesis = experiment.faults.nemesis_in(sim.world(), seed)?;
        nemesis.may_cut_power &= self.habits.is_durable();
        let mut healed = healed(experiment, &experiment.faults.plan, &Drawn::default(), &Trial::case(&case));
        if style.is_long {
            let horizon = nemesis.horizon_in(seed);
            healed = healed.max(Time::ZERO + horizon);
            nemesis.lengthen(horizon);
        }

        let healed = start + (healed - Time::ZERO);
        let end_of_faults = experiment.end.of_faults(&sim, healed);
        style = style.beginning_at(start.as_nanoseconds());
        style.end = style.end.min(end_of_faults.as_nanoseconds());

        let mut stream = Use::Walk.stream(random);
        let cost_of_phases = match self.phases {
            Phases::Always => 0,
            Phases::IfStuck => u64::MAX,
            Phases::Sampled(events) => stream.below(events),
        };
        let has_lasting_faults = experiment.has_phase(Phase::Faults) && stream.chance(75);
        sim.checking.message_faults = Some(Box::new(MessageFaults {
            random: random.clone(),
            style,
            allowed: AllowedFaults::new(Some(&nemesis), servers.clone()),
            reads_clock: self.habits.reads_clock,
            has_server_traffic,
            class: String::new(),
            counts: Default::default(),
            edits: Vec::new(),
        }));
        let mut reactive = Reactive::new(&nemesis, &servers, style, stream);
        reactive.syncing.extend(servers.iter().filter(|node| self.habits.syncing.contains(node)));
        if style.is_quiet && has_server_traffic && !nemesis.limits_durations() {
            let end = Time::from_nanoseconds(style.length.min(style.end));
            let begin = start.max(sim.now());
            self.cut_off_clients(&sim, begin..end.max(begin), &mut reactive.due);
        }

        let mut steps = Steps::default();
        let is_inner = |node| !has_server_traffic || !sim.world().is_client(node);
        steps.is_inner = sim.world().ids().map(is_inner).collect();
        let steps = sim.observe(steps);
        let impact = reactive.may_use(&self.inert).then(|| sim.observe(Impact::default()));
        let pulse = Pulse::of_run(&sim, &Trial::case(&case), end_of_faults);
        let judge = judge.healed_at(healed);
        let plan = FaultPlan::default();
        let mut walk = Walk { walks: self, watchdog, sim, judge, steps, plan, exercised: Vec::new() };
        let walked = caught(|| walk.disturb(&mut reactive, pulse.as_deref()));
        drop(pulse);

        // As under a seed, a repair could rescue a system that is stuck.
        let end = reactive.deadline().max(walk.sim.now());
        let victim = reactive.end_round(end.as_nanoseconds());
        if walked == Ok(true) && has_lasting_faults {
            for planned in experiment.faults.draw_lasting(&walk.sim, random.seed(), victim).iter() {
                reactive.due.add(end, planned.fault.clone());
            }
        }
        walk.schedule(&mut reactive);
        case.faults.extend(FaultInterval::of(&walk.plan));
        case.edits = walk.sim.checking.message_faults.take()?.edits;

        let checks = match walked {
            Err(panic) => {
                let breach = Breach::new(Origin::of_panic(&panic), panic.text, walk.sim.now());
                vec![Checked::violated(NO_PANIC, When::Always, breach)]
            }
            Ok(_) => {
                let healed = case.faults.iter().map(|it| it.until.unwrap_or(it.at)).fold(end, Time::max);
                let is_whole = watchdog.events() * style.liveness / 100 >= cost_of_phases;
                let patience = if is_whole { None } else { Some(2 * style.timeout) };
                walk.probe(&case, &seen, end, healed.min(end_of_faults), patience)
            }
        };

        let has_touched =
            |at, fault: &Fault| impact.is_some_and(|it| walk.sim.observer(it).touched(at, fault));
        let effective = reactive.effective(&has_touched, &case.edits);
        let mut walked = walk.conclude(case, checks);
        walked.coverage.effective.extend(effective);
        Some(walked)
    }

    /// Async clients are spared, because their code may unwrap a result after a few attempts.
    fn cut_off_clients(&self, sim: &Engine, Range { start, end }: Range<Time>, plan: &mut FaultPlan) {
        let world = sim.world();
        let clients = Vec::from_iter(world.ids().filter(|it| world.is_client(*it) && !world.is_async(*it)));
        let links = Links::between(clients.clone(), servers(world)).normalized();
        let cut = Fault::Partition(links.clone());
        if !clients.is_empty() && self.experiment.faults.allowed(world).permits(&cut) {
            plan.add(start, cut);
            plan.add(start + (end - start) * 3 / 4, Fault::HealPartition(links));
        }
    }
}

impl Walk<'_> {
    /// Handles events, with the faults that follow them. Returns whether the last round has ended.
    fn disturb(&mut self, reactive: &mut Reactive<'_>, pulse: Option<&Pulse>) -> bool {
        let mut edits = 0;
        self.sim.become_ready();
        loop {
            if let (Some(pulse), Some(message_faults)) = (pulse, &self.sim.checking.message_faults) {
                if edits < message_faults.edits.len() || !reactive.due.is_empty() {
                    pulse.follow(&reactive.due, &message_faults.edits);
                    edits = message_faults.edits.len();
                }
                pulse.begin_step(self.sim.now());
            }
            self.schedule(reactive);

            // The events at the deadline come after its faults.
            let mut now = Time::from_nanoseconds(reactive.deadline().as_nanoseconds().saturating_sub(1));
            if self.sim.step_before(now) {
                now = self.sim.now();
                if self.watchdog.tick() || self.judge.ask(self.sim.world(), now) {
                    return false;
                }
                self.sim.become_ready();
            } else if reactive.is_last_round() {
                return true;
            }

            let step = self.sim.observer_mut(self.steps).take();
            reactive.react(now, step, &|name| self.sim.target(name)?(self.sim.world()));
        }
    }

    fn conclude(&self, case: Case, mut checks: Vec<Checked>) -> Walked {
        let mut coverage = Coverage::of(&self.sim.observer(self.steps).kinds);
        let reached = checks.iter().filter(|it| it.reached && it.must_hold(When::Reachable));
        coverage.reached.extend(reached.map(|check| check.name.clone()));
        coverage.reached.extend(self.exercised.iter().cloned());

        // Late messages may be to blame for a missed deadline.
        let is_late = |edit: &Edit| match edit.change {
            Change::Drop => false,
            Change::Delay(_) => true,
            Change::Duplicate(after) => after > Duration::from_nanos(SLOWEST),
        };
        if case.edits.iter().any(is_late) {
            checks.retain(|check| self.walks.timeless.contains(check));
        }

        let of_case = EVENTS_PER_FAULT * case.faults.len() as u64 + case.edits.len() as u64 / 2;
        let events = self.watchdog.events() + of_case + EVENTS_PER_NODE * self.sim.world().count() as u64;
        Walked { events, coverage, seen: first_violated(&checks).map(|violated| (case, violated.clone())) }
    }

    fn schedule(&mut self, reactive: &mut Reactive<'_>) {
        if !reactive.due.is_empty() {
            self.sim.schedule_plan(&reactive.due);
            self.plan.extend(&std::mem::take(&mut reactive.due));
        }
    }

    /// Runs on until each client is served after `end`, or is idle for `patience`. Only a walk that seems stuck, or has no such limit,
    /// goes through all phases. These are short, since a complete run confirms a violation anyway.
    fn probe(
        &mut self,
        case: &Case,
        seen: &[usize],
        end: Time,
        healed: Time,
        patience: Option<u64>,
    ) -> Vec<Checked> {
        let Walk { walks: Walks { experiment, .. }, watchdog, .. } = *self;
        let world = self.sim.world();
        let clients: Vec<NodeId> = world.ids().filter(|node| world.is_client(*node)).collect();

        let is_cut = AtomicBool::new(self.judge.has_violation());
        let on_event = |sim: &Engine, _: &Judge<'_>| {
            let Some(patience) = patience else { return };
            let has_waited = sim.now() > end + Duration::from_nanos(patience);
            let is_done = match &sim.checking.operations {
                Some(operations) if !clients.is_empty() => {
                    clients.iter().all(|client| operations.is_served(*client, end, has_waited))
                }
                _ => has_waited,
            };
            if is_done {
                is_cut.store(true, Relaxed);
            }
        };
        let interrupted = || watchdog.tick() || is_cut.load(Relaxed);
        let trial = Trial { stop: Stop::AtFirst, interrupted: Some(&interrupted), ..Trial::case(case) };

        let mut judge = self.judge.healed_at(healed);
        judge.early_verdict = EarlyVerdict::IfHolds;
        let on_event = Some(OnEvent(&on_event));
        let Judgement { mut checks, evidence, .. } =
            Judgement::run_to_end(experiment, &mut self.sim, &trial, healed, judge, seen, on_event);

        for (index, (check, inconclusive)) in checks.iter().zip(&evidence.inconclusive).enumerate() {
            let is_exercised = match experiment.properties.get(index) {
                Some(property) => {
                    property.when == When::Always && property.unmet_precondition(self.sim.world()).is_none()
                }
                None => experiment.promises.iter().any(|it| it.holds_before() && it.name() == check.name),
            };
            if is_exercised && inconclusive.is_none() {
                self.exercised.push(check.name.clone());
            }
        }

        // Some guarantees need the rest of the run.
        if is_cut.load(Relaxed) {
            checks.retain(|check| check.when != CheckKind::History || is_unsafe(experiment, check));
        }
        checks
    }
}

//! The judge of all runs: it is called after every event and once at the end.

#[cfg(feature = "explorer")]
pub(crate) use super::verdict::name_of_panic;
pub use super::verdict::{Breach, CheckKind, Checked, first_violated};
pub(crate) use super::verdict::{is_name_of_panic, violation_of};

use super::inconclusive::Inconclusive;
use super::origin::{Origin, ViolationKind};
use super::property::liveness::{Decision, Kind, Phase};
use super::property::{Memory, Objection, Property, When};
use super::relapses::Relapses;
use super::stopwatch::Stopwatch;
use crate::base::caught::caught;
use crate::base::time::{Duration, Time};
use crate::world::{Lookups, World, record_lookups};

/// Why a check is not judged, if no fault lasts to the end.
pub(crate) const CUT: &str = "the run ends early";

/// Follows the length of a wait in the reason of a violation.
pub(crate) const NAMES_LIMIT: &str = " (`within` sets the limit)";

/// Judges the properties of one run.
///
/// Those of [`Property::eventually_after_heal`] must all hold at one moment after everything has healed. The three kinds of liveness
/// are [decided](Self::decide) by the caller.
#[derive(Clone, Default)]
pub(crate) struct Judge<'j> {
    /// When everything has healed. Eventual properties are not evaluated before.
    healed: Time,
    judged: Vec<Judged<'j>>,
    /// Whether all eventual properties have held at one moment after everything had healed.
    pub(crate) is_settled: bool,
    /// The number of events so far.
    pub(crate) events: usize,
    /// Whether the properties are evaluated next time, even if they are sampled.
    is_due: bool,
    /// Whether all nodes but clients have been down since time zero.
    pub(crate) servers_never_ran: bool,
    pub(crate) early_verdict: EarlyVerdict,
    pub(crate) on_violation: Option<OnViolation<'j>>,
}

/// When liveness checks give their verdict after a shorter wait than usual.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum EarlyVerdict {
    #[default]
    Never,
    /// They hold sooner, because a search only looks for violations.
    IfHolds,
    /// They are also violated sooner, because shrinking confirms its result.
    Always,
}

impl EarlyVerdict {
    /// Returns how much of a wait for a violation is left.
    pub(crate) fn shorten(self, wait: Duration) -> Duration {
        const BRIEF_WAIT: Duration = Duration::from_secs(5);
        if self == EarlyVerdict::Always { wait.min(BRIEF_WAIT) } else { wait }
    }
}

/// Receives the first violation of each property that must always hold, with the state that violates it.
type OnViolation<'o> = &'o dyn Fn(Checked, &World);

/// The verdict on a property at the end of a run, with its evidence.
pub(crate) struct Conclusion {
    pub(crate) check: Checked,
    pub(crate) lookups: Lookups,
    /// Why the decision on a liveness property is inconclusive.
    pub(crate) undecided: Option<Inconclusive>,
}

/// A property and its verdict so far.
#[derive(Clone)]
struct Judged<'j> {
    property: &'j Property<'j>,
    memory: Memory,
    /// Whether an eventual or reachable property has held at some moment.
    was_true: bool,
    /// The first violation, if it must always hold.
    breach: Option<Box<Breach>>,
    /// The process types that it has looked up, until it has found one.
    lookups: Lookups,
    /// The verdict on a liveness property, and its time.
    decision: Option<(Decision, Time)>,
    /// Whether its phase is under way, in which the caller evaluates it.
    is_handed_over: bool,
    /// Whether it has held at the end of an earlier phase.
    has_held: bool,
    relapses: Relapses,
    stopwatch: Stopwatch,
}

impl Judged<'_> {
    fn is_violated(&self) -> bool {
        self.breach.is_some() || matches!(self.decision, Some((Decision::Violated(..), _)))
    }

    /// Notes the items and the relapses of a liveness property before its phase.
    fn follow(&mut self, world: &World, now: Time) {
        let Judged { property, memory, relapses, stopwatch, .. } = self;
        match property.kind() {
            _ if self.is_handed_over || self.decision.is_some() => {}
            Some(Kind::LeadsTo(leads_to)) if !leads_to.is_recorded => {
                stopwatch.time(property, world, || (leads_to.update)(memory, world))
            }
            // A condition need not expect faults or an early state, so a panic is no violation.
            Some(Kind::Converges) if world.is_whole() => {
                relapses.sample(now, || caught(|| property.holds(world)).ok())
            }
            // The fault explains a relapse.
            Some(Kind::Converges) => relapses.excuse(),
            _ => {}
        }
    }
}

impl<'j> Judge<'j> {
    /// Returns a judge for a run in which everything has healed at `healed`.
    pub(crate) fn new(properties: &'j [Property<'j>], healed: Time) -> Self {
        let judged = |property: &'j Property<'j>| Judged {
            property,
            memory: property.start(),
            was_true: false,
            breach: None,
            lookups: Lookups { found: !property.needs_types, ..Lookups::default() },
            decision: None,
            is_handed_over: false,
            has_held: false,
            relapses: Relapses::default(),
            stopwatch: Stopwatch::default(),
        };
        Judge { healed, judged: properties.iter().map(judged).collect(), ..Judge::default() }
    }

    /// Returns a copy for a run in which everything heals at `healed`.
    pub(crate) fn healed_at(&self, healed: Time) -> Self {
        let mut judge = self.clone();
        if healed != self.healed {
            judge.healed = healed;
            judge.is_settled = false;
            for judged in judge.judged.iter_mut().filter(|it| it.property.when == When::EventuallyAfterHeal) {
                judged.was_true = false;
            }
        }
        judge
    }

    /// Judges eventual properties anew, if a fault or repair comes after the time of healing.
    pub(crate) fn expect_fault(&mut self, at: Time) {
        if at > self.healed {
            *self = self.healed_at(at);
        }
    }

    /// Makes the next call of [`ask`](Self::ask) evaluate the properties, even if they are sampled.
    pub(crate) fn expect_end(&mut self) {
        self.is_due = true;
    }

    /// Evaluates the properties after an event. Returns whether one that must always hold is violated for the first time.
    #[inline(always)]
    pub(crate) fn ask(&mut self, world: &World, now: Time) -> bool {
        self.events += 1;
        let is_due = std::mem::take(&mut self.is_due);
        if now == Time::ZERO || self.servers_never_ran {
            self.servers_never_ran = !world.is_whole() && are_servers_down(world);
        }

        let asks_eventual = !self.is_settled && now >= self.healed && world.is_whole();
        self.is_settled |= asks_eventual;
        !self.judged.is_empty() && self.ask_each(world, now, is_due, asks_eventual)
    }

    #[inline(never)]
    fn ask_each(&mut self, world: &World, now: Time, is_due: bool, asks_eventual: bool) -> bool {
        let mut has_new_violation = false;
        for judged in &mut self.judged {
            if judged.property.skips(self.events) && !is_due {
                // All eventual properties must be seen to hold together.
                let is_eventual = judged.property.when == When::EventuallyAfterHeal;
                self.is_settled &= !(asks_eventual && is_eventual && judged.property.liveness.is_none());
                continue;
            }
            if judged.property.liveness.is_some() {
                judged.follow(world, now);
                continue;
            }

            let Judged { property, memory, was_true, breach, lookups, stopwatch, .. } = judged;
            let is_eventual = property.when == When::EventuallyAfterHeal;
            let is_asked = if is_eventual { asks_eventual } else { !*was_true && breach.is_none() };
            if !is_asked {
                continue;
            }

            let answer = stopwatch.time(property, world, || match lookups.found {
                true => property.examine(memory, world),
                false => record_lookups(lookups, || property.examine(memory, world)),
            });
            match answer {
                Ok(()) if property.when == When::Always => {}
                Ok(()) => *was_true = true,
                Err(objection) if property.when == When::Always => {
                    has_new_violation = true;
                    let breach = breach.insert(Box::new(breach_of_safety(objection, now)));
                    if let Some(on_violation) = self.on_violation {
                        on_violation(Checked::violated(&property.name, When::Always, *breach.clone()), world);
                    }
                }
                Err(_) if is_eventual => self.is_settled = false,
                Err(_) => {}
            }
        }
        has_new_violation
    }

    pub(crate) fn property(&self, index: usize) -> &'j Property<'j> {
        self.judged[index].property
    }

    /// Returns the indices of the liveness properties of these phases that have no verdict yet.
    pub(crate) fn undecided(&self, phases: &[Phase]) -> Vec<usize> {
        self.undecided_among(|it| !it.is_at_end() && it.phase().is_some_and(|phase| phases.contains(&phase)))
    }

    pub(crate) fn undecided_among(&self, is_meant: impl Fn(&Property<'_>) -> bool) -> Vec<usize> {
        let is_wanted = |it: &Judged<'_>| it.decision.is_none() && is_meant(it.property);
        (0..self.judged.len()).filter(|index| is_wanted(&self.judged[*index])).collect()
    }

    /// Lets `evaluate` ask a property, and records the process types that it looks up.
    pub(crate) fn with_memory<T>(&mut self, index: usize, evaluate: impl FnOnce(&mut Memory) -> T) -> T {
        let Judged { memory, lookups, .. } = &mut self.judged[index];
        if lookups.found { evaluate(memory) } else { record_lookups(lookups, || evaluate(memory)) }
    }

    /// Leaves the evaluation of a liveness property to the caller, whose phase begins.
    pub(crate) fn hand_over(&mut self, index: usize) {
        self.judged[index].is_handed_over = true;
    }

    pub(crate) fn relapses(&self, index: usize) -> Relapses {
        self.judged[index].relapses
    }

    /// Notes that a liveness property holds at the end of a phase. That evidence stays if a later phase has none.
    pub(crate) fn note_held(&mut self, index: usize) {
        self.judged[index].has_held = true;
    }

    pub(crate) fn has_held(&self, index: usize) -> bool {
        self.judged[index].has_held
    }

    /// Sets the verdict on a liveness property, unless it has one.
    pub(crate) fn decide(&mut self, index: usize, decision: Decision, at: Time) {
        let judged = &mut self.judged[index];
        let decision = if judged.has_held && !decision.is_bad() { Decision::Holds } else { decision };
        judged.decision.get_or_insert((decision, at));
    }

    /// Takes back that verdict for another phase, unless the run has ended badly.
    pub(crate) fn reopen(&mut self, index: usize) {
        let judged = &mut self.judged[index];
        if let Some((decision, _)) = judged.decision.take_if(|(decision, _)| !decision.is_bad()) {
            judged.has_held = matches!(decision, Decision::Holds);
            judged.is_handed_over = false;
        }
    }

    /// Changes the time of that verdict.
    pub(crate) fn backdate(&mut self, index: usize, to: Time) {
        if let Some((_, at)) = &mut self.judged[index].decision {
            *at = to;
        }
    }

    /// Returns what the property called `name` remembers.
    pub(crate) fn memory(&self, name: &str) -> Memory {
        self.judged.iter().find(|it| it.property.name == name).map(|it| it.memory.clone()).unwrap_or_default()
    }

    /// Returns whether a property that must always hold is violated.
    pub(crate) fn has_violation(&self) -> bool {
        self.judged.iter().any(|it| it.breach.is_some())
    }

    /// Returns what each property remembers. A copy costs time, so those of liveness have none before their verdict.
    pub(crate) fn memories(&self) -> Vec<Memory> {
        let is_needed = |it: &Judged<'_>| it.property.liveness.is_none() || it.decision.is_some();
        let memory = |it: &Judged<'_>| if is_needed(it) { it.memory.clone() } else { Memory::default() };
        self.judged.iter().map(memory).collect()
    }

    /// Returns whether the property called `name` is known to be violated.
    pub(crate) fn is_violated(&self, name: &str) -> bool {
        self.judged.iter().any(|judged| judged.is_violated() && judged.property.name == name)
    }

    /// Ends the run. `never` returns why an eventual property is violated, given whether it has ever held. If the run was
    /// `cut` short, or a fault is still in force, eventual properties are only judged if they have held.
    pub(crate) fn conclude(
        self,
        world: &World,
        now: Time,
        cut: bool,
        never: &dyn Fn(bool) -> String,
    ) -> Vec<Conclusion> {
        let is_over = world.is_whole() && !cut;
        let mut conclusions = Vec::new();
        for Judged { property, mut memory, was_true, breach, decision, lookups, .. } in self.judged {
            let mut check = Checked::new(&property.name, property.when.into(), None);
            let mut undecided = None;
            match property.when {
                When::Always => check.breach = breach,
                When::Reachable => check.reached = was_true,
                When::EventuallyAfterHeal if property.liveness.is_some() => match decision {
                    Some((Decision::Holds, _)) => {}
                    Some((Decision::Violated(origin, how), at)) => {
                        check.breach = Some(Box::new(Breach::new(origin, how, at)))
                    }
                    Some((Decision::Inconclusive(why), _)) => {
                        check.reached = false;
                        undecided = Some(why);
                    }
                    None => check.reached = false,
                },
                When::EventuallyAfterHeal if self.is_settled => {}
                When::EventuallyAfterHeal if !is_over => check.reached = false,
                When::EventuallyAfterHeal => {
                    if let Err(objection) = property.examine(&mut memory, world) {
                        check.breach = Some(Box::new(breach_of_liveness(objection, never(was_true), now)));
                    }
                }
            }
            conclusions.push(Conclusion { check, lookups, undecided });
        }
        conclusions
    }
}

/// Returns the violation of a property that must always hold.
#[cold]
fn breach_of_safety(Objection { reason, origin }: Objection, at: Time) -> Breach {
    let (kind, how) = if reason.is_empty() {
        (ViolationKind::False, format!("it does not hold at {}", at.brief()))
    } else {
        (ViolationKind::Error, format!("{reason}, at {}", at.brief()))
    };
    let origin = origin.map_or(Origin::new(kind), |origin| *origin);
    Breach { reason, ..Breach::new(origin, how, at) }
}

/// Returns the violation of an eventual property. `never` says for how long it has not held.
fn breach_of_liveness(Objection { reason, origin }: Objection, never: String, at: Time) -> Breach {
    let how = if reason.is_empty() { never } else { format!("{reason}; {never}") };
    let origin = origin.map_or(Origin::new(ViolationKind::Liveness), |origin| *origin);
    Breach { reason, ..Breach::new(origin, how, at) }
}

#[cold]
fn are_servers_down(world: &World) -> bool {
    let mut servers = world.ids().filter(|node| !world.is_client(*node)).peekable();
    servers.peek().is_some() && servers.all(|node| !world.is_up(node))
}

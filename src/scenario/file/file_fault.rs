//! An entry of `[[faults]]` in a run: when it happens, and whether it has an effect.

use netsplit::fault::{Fault, FaultKind, FaultPlan, PlannedFault};
use netsplit::internal::event_triggers::EventTrigger;
use netsplit::internal::faults::{Aimed, FaultSchedule};
use netsplit::observe::impact::Impact;
use netsplit::observe::metrics::{Band, Metrics};
use netsplit::simulation::time::Time;
use netsplit::simulation::{NodeId, World};
use std::collections::BTreeSet;
use std::mem::discriminant;
use std::sync::Arc;

/// Makes the faults of an entry, given the state of the world at that time.
pub(super) type MakeFaults = Arc<dyn Fn(&World) -> Vec<Fault> + Send + Sync>;

/// An entry of `[[faults]]` with its nodes and times.
#[derive(Clone, Default)]
pub(crate) struct FileFault {
    pub(crate) label: String,
    /// `None` for a repair.
    pub(crate) kind: Option<FaultKind>,
    /// The name under which a sweep counts its effects, or `None` for a repair.
    pub(crate) counted_as: Option<String>,
    pub(crate) may_be_inert: bool,
    /// Whether its size is zero, so that a lack of effect needs no warning.
    pub(crate) is_zero: bool,
    /// Zero for an entry with an event, until it is [placed](place) in a run.
    pub(crate) at: Time,
    pub(crate) until: Option<Time>,
    /// Empty if the entry is aimed at a target.
    pub(crate) faults: Vec<Fault>,
    /// Their nodes. Searching `faults` for each of them would take quadratic time.
    pub(super) nodes: BTreeSet<NodeId>,
    /// Their repairs at `until`.
    pub(super) repairs: Vec<Fault>,
    /// Makes the faults when they happen, if the entry is aimed at a target.
    pub(super) aimed: Option<MakeFaults>,
    /// The event of `when`.
    pub(crate) trigger: Option<EventTrigger>,
    /// Why a run has not had that event.
    pub(crate) missed: Option<String>,
    /// The entry as `--fault` takes it, if it changes one message and has no faults.
    pub(super) edit: Option<String>,
}

/// Returns the entries as they have happened in a run whose start-up has ended at `ready`. Theirs are the
/// last of its `event_triggers`.
pub(crate) fn place(entries: &[FileFault], ready: Time, event_triggers: &[EventTrigger]) -> Vec<FileFault> {
    let (mut entries, mut event_triggers) = (entries.to_vec(), event_triggers.iter().rev());
    for entry in entries.iter_mut().rev() {
        match entry.trigger.as_ref().and_then(|_| event_triggers.next()).map_or(Ok(ready), EventTrigger::due)
        {
            Ok(start) => {
                let later = |at: Time| start + (at - Time::ZERO);
                (entry.at, entry.until) = (later(entry.at), entry.until.map(later));
            }
            Err(why) => (entry.at, entry.missed) = (Time::MAX, Some(why)),
        }
    }
    entries
}

/// Gives the entries their repairs, which depend on the others.
pub(super) fn with_repairs(entries: &[FileFault]) -> Vec<FileFault> {
    let mut repairs = Vec::from_iter(entries.iter().filter(|it| it.kind.is_none() && it.trigger.is_none()));
    repairs.sort_by_key(|repair| repair.at);
    entries.iter().map(|entry| entry.among(entries, &repairs)).collect()
}

impl FileFault {
    /// Returns whether the entry has no faults, because no node fits it.
    pub(crate) fn is_empty(&self) -> bool {
        self.aimed.is_none() && self.faults.is_empty() && self.edit.is_none()
    }

    /// Returns `drop when a sends Accept, at 0.02s`, if the entry has changed a message.
    pub(crate) fn describe_edit(&self) -> Option<String> {
        if self.missed.is_some() {
            return None;
        }
        Some(format!("{}, at {}", self.edit.as_ref()?, self.at))
    }

    /// Faults nest, but an entry with `restart` or `resume` ends all entries in force. So it gets their repairs, and they lose them.
    /// `repairs` are the entries that repair at a fixed time, in the order of that time.
    fn among(&self, entries: &[FileFault], repairs: &[&FileFault]) -> FileFault {
        let ends = |other: &FileFault, repair: &Fault| match self.trigger.is_some() || other.trigger.is_some()
        {
            true => other.until.is_none() && other.may_need(repair),
            false => other.early_end(repair, repairs) == Some(self.at),
        };
        let repeated =
            |fault: &Fault| vec![fault.clone(); entries.iter().filter(|it| ends(it, fault)).count().max(1)];

        let mut entry = self.clone();
        entry.repairs = self.faults.iter().filter_map(Fault::repair).collect();
        entry.repairs.retain(|repair| self.early_end(repair, repairs).is_none());
        if self.kind.is_none() {
            entry.faults = self.faults.iter().flat_map(repeated).collect();
        }
        entry
    }

    /// Returns the time of the first entry that has this repair while this entry needs it.
    fn early_end(&self, repair: &Fault, repairs: &[&FileFault]) -> Option<Time> {
        if !self.may_need(repair) {
            return None;
        }
        let later = &repairs[repairs.partition_point(|it| it.at <= self.at)..];
        let mut during = later.iter().take_while(|it| self.until.is_none_or(|until| it.at < until));
        let is_alike = |fault: &Fault| discriminant(fault) == discriminant(repair);
        Some(during.find(|it| it.faults.first().is_some_and(is_alike) && it.has_node_of(repair))?.at)
    }

    fn may_need(&self, repair: &Fault) -> bool {
        let has_kind = matches!(
            (repair, self.kind),
            (Fault::Restart(_), Some(FaultKind::Crash | FaultKind::Kill | FaultKind::Terminate))
                | (Fault::Resume(_), Some(FaultKind::Pause))
        );
        has_kind && (self.aimed.is_some() || self.has_node_of(repair))
    }

    fn has_node_of(&self, repair: &Fault) -> bool {
        matches!(repair, Fault::Restart(node) | Fault::Resume(node) if self.nodes.contains(node))
    }

    /// Returns whether a fault or a repair of a run can be one of this entry.
    pub(crate) fn includes(&self, at: Time, fault: &Fault) -> bool {
        at == self.at && (self.aimed.is_some() || self.faults.contains(fault))
    }

    /// Adds the faults and their repairs to `schedule`, unless they wait for an event.
    pub(crate) fn add_to(&self, schedule: &mut FaultSchedule) {
        if self.trigger.is_some() {
            return;
        }

        let &FileFault { at, until, .. } = self;
        self.faults.iter().for_each(|fault| schedule.plan.add(at, fault.clone()));
        if let Some(until) = until {
            self.repairs.iter().for_each(|repair| schedule.plan.add(until, repair.clone()));
        }
        schedule.aimed.extend(self.aimed.clone().map(|find| Aimed { at, until, find }));
    }

    /// Returns the faults of the entry in a run. `plan` has all faults of the run.
    fn in_run<'f>(&'f self, plan: &'f FaultPlan) -> impl Iterator<Item = &'f Fault> {
        let is_it = |planned: &&PlannedFault| planned.at == self.at && planned.fault.kind() == self.kind;
        let aimed = plan.iter().filter(|_| self.aimed.is_some()).filter(is_it).map(|planned| &planned.fault);
        self.faults.iter().chain(aimed)
    }

    /// Returns whether a fault has found its node down or paused, and has kept it so beyond the repair of another fault.
    fn prolongs(&self, fault: &Fault, plan: &FaultPlan, impact: &Impact) -> bool {
        let Some(repair @ (Fault::Restart(_) | Fault::Resume(_))) = fault.repair() else { return false };
        let during = self.at..self.until.unwrap_or(Time::MAX);
        let mut alike = impact.applied().iter().filter(|it| it.fault.repair().as_ref() == Some(&repair));

        alike.rfind(|it| it.at <= self.at).is_some_and(|it| it.touched)
            && plan.iter().any(|planned| planned.fault == repair && during.contains(&planned.at))
    }

    /// Returns whether a fault of the entry happened in a run, and whether one made a difference.
    pub(crate) fn effect(&self, plan: &FaultPlan, impact: &Impact) -> (bool, bool) {
        if self.edit.is_some() {
            return (self.missed.is_none(), self.missed.is_none());
        }

        // `prolongs` reads the whole run for each node, so it comes last.
        let has_effect = self.in_run(plan).any(|fault| impact.touched(self.at, fault))
            || self.in_run(plan).any(|fault| self.prolongs(fault, plan, impact));
        (has_effect || self.in_run(plan).any(|fault| impact.took_place(self.at, fault)), has_effect)
    }
}

/// Returns the end of each of the [bands](Metrics::bands) of a run, or `None` if it lasts to the end.
///
/// The metrics take a repair for that of the oldest fault on the same links, but the file says which one it repairs.
pub(crate) fn ends(entries: &[FileFault], plan: &FaultPlan, metrics: &Metrics) -> Vec<Option<Time>> {
    let bands = metrics.bands();
    let mut ends: Vec<Option<Time>> = bands.iter().map(|band| band.to).collect();
    for (index, band) in bands.iter().enumerate() {
        let is_it = |entry: &&FileFault| {
            entry.at == band.from && entry.in_run(plan).any(|fault| metrics.named(fault) == band.label)
        };
        let Some(entry) = entries.iter().find(is_it) else { continue };
        let was_in_force = |other: &Band| ends[index].is_none_or(|end| other.from < end);
        let other = (index..bands.len()).find(|other| {
            let is_equal = bands[*other].label == band.label && was_in_force(&bands[*other]);
            is_equal && ends[*other] == entry.until
        });
        ends.swap(index, other.unwrap_or(index));
    }
    ends
}

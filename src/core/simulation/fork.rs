//! Copies of a running simulation, to continue it in several ways.

use super::Engine;
use super::pending::AimedFaults;
use crate::faults::fault::Edit;

impl Engine {
    /// Returns a copy without observers. Returns `None` if a fault is still to be aimed: the closure that aims it cannot be
    /// copied, and neither can some processes.
    pub(crate) fn fork(&self) -> Option<Engine> {
        let aimed = |AimedFaults { target, at, until, resolve, resolved }: &AimedFaults| {
            let (target, at, until, resolved) = (target.clone(), *at, *until, resolved.clone());
            resolve.is_none().then_some(AimedFaults { target, at, until, resolve: None, resolved })
        };
        let aimed = self.aimed.iter().map(aimed).collect::<Option<Vec<AimedFaults>>>()?;
        let is_waiting = !self.triggers.is_empty() || self.cues.need_events();
        // The conditions of a start-up may have state of their own.
        (!is_waiting && self.world.ready.is_some() && self.world.is_copyable()).then(|| Engine {
            random: self.random.clone(),
            mail: self.mail.clone_mail(),
            world: self.world.clone(),
            network: self.network.clone(),
            disks: self.disks.clone(),
            host_faults: self.host_faults.clone(),
            caveats: self.caveats.clone(),
            scheduler: self.scheduler.clone(),
            backlogs: self.backlogs.clone(),
            counters: self.counters.clone(),
            timers_set: self.timers_set,
            edits: self.edits.clone(),
            edit_callers: self.edit_callers.clone(),
            mishaps: None,
            inert_edits: self.inert_edits.clone(),
            planned: self.planned.clone(),
            aimed,
            triggers: Vec::new(),
            finders: self.finders.clone(),
            cues: self.cues.clone(),
            nesting: self.nesting.clone(),
            replayed: self.replayed.clone(),
            order: self.order.clone(),
            has_unusual_links: self.has_unusual_links,
            graces: self.graces.clone(),
            failing: self.failing.clone(),
            filter: self.filter.clone(),
            quorums: self.quorums.clone(),
            kept_in_shrinking: self.kept_in_shrinking.clone(),
            left_out: self.left_out.clone(),
            has_invoked: self.has_invoked,
            has_partial_history: self.has_partial_history,
            is_swept: self.is_swept,
            on_hang: self.on_hang.clone(),
            operations: self.operations.clone(),
            last_fault_change: self.last_fault_change,
            start_up: self.start_up.clone(),
            stage: None,
            parts: self.parts.clone(),
            processing: self.processing.clone(),
            kind_delays: self.kind_delays.clone(),
            sent_before: self.sent_before.clone(),
            now: self.now,
            events_now: self.events_now,
            stepped: self.stepped,
            bounds: self.bounds,
            step_limit: self.step_limit,
            observers: Vec::new(),
            wants_states: false,
            label: self.label,
            is_compared: false,
            effects: Vec::new(),
            next_nodes: Vec::new(),
        })
    }

    /// Like [`edit`](Self::edit), but replaces an existing edit of the same message.
    pub(crate) fn replace_edit(&mut self, edit: Edit) {
        self.edits.insert(edit.address, edit);
    }
}

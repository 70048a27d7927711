//! Copies of a running simulation, to continue it in several ways.

use super::Engine;
use super::observers::Detail;

impl Engine {
    /// Returns a copy without observers. Returns `None` if a fault is still to be aimed: the closure that aims it cannot be
    /// copied, and neither can some processes.
    pub(crate) fn fork(&self) -> Option<Engine> {
        let faults = self.faults.fork()?;
        // The conditions of a start-up may have state of their own.
        if self.awaits_events() || self.world.ready.is_none() || !self.world.is_copyable() {
            return None;
        }

        Some(Engine {
            random: self.random.clone(),
            mail: self.mail.clone_mail(),
            world: self.world.clone(),
            network: self.network.clone(),
            transmission: self.transmission.clone(),
            external: self.external.clone(),
            now: self.now,
            scheduler: self.scheduler.clone(),
            backlogs: self.backlogs.clone(),
            timers_set: self.timers_set,
            stepped: self.stepped,
            bounds: self.bounds,
            faults,
            edits: self.edits.clone(),
            event_triggers: self.event_triggers.clone(),
            start_up: self.start_up.clone(),
            observers: Vec::new(),
            detail: Detail { label: self.detail.label, ..Detail::default() },
            checking: self.checking.fork(),
            stage: None,
            programs: self.programs.clone(),
            effects: Vec::new(),
            next_nodes: Vec::new(),
        })
    }
}

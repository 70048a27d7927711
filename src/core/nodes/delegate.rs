//! Processes that wrap another process.

use super::effect::Effect;
use super::mail::Mail;
use super::process::{Context, Process};

impl<P: Process> Context<'_, P> {
    /// Runs a handler of a process `Q` that this one wraps. Both share timers and storage. `wrap` converts each message that `Q` sends.
    ///
    /// # Panics
    /// Panics if `Q` sends a message that is not of its own type, such as a call.
    pub fn delegate<Q: Process<Timer = P::Timer>>(
        &mut self,
        handle: impl FnOnce(&mut Context<Q>),
        mut wrap: impl FnMut(Q::Message) -> P::Message,
    ) {
        let (mut sent, first) = (Mail::new(), self.core.effects.len());
        let core = &mut self.core.reborrow();
        handle(&mut Context { core, timers: self.timers, mail: &mut sent, calls: self.calls });

        for effect in &mut self.core.effects[first..] {
            if let Effect::Send { letter, .. } = effect {
                *letter = self.mail.put(wrap(sent.take(*letter)));
            }
        }
    }
}

//! A process with its timers, behind a type-erased interface.

use crate::base::fingerprint::fingerprint;
use crate::base::node::NodeId;
use crate::base::time::Time;
use crate::nodes::calls::{Calls, FIRST_SLOT};
use crate::nodes::effect::{Core, Effect};
use crate::nodes::mail::{AnyMail, Letter, Mail};
use crate::nodes::process::{AnyValue, Context, Notice, Process, Status, Unfinished};
use crate::nodes::timers::{Alarm, Timers};
use std::any::Any;
use std::fmt::Debug;
use std::sync::Arc;

/// An event for a process to handle.
pub(crate) enum Input {
    Start,
    Restart,
    Kill,
    Notice(Notice),
    Request { index: usize },
    Message { from: NodeId, letter: Letter },
    Fire { slot: usize },
}

/// A process of any type, with its timers.
pub(crate) trait AnyProcess: Any + Debug + Send + Sync {
    /// Calls the handler for `input`.
    fn handle<'a>(&'a mut self, input: Input, mail: &'a mut dyn AnyMail, core: &'a mut Core<'a>);
    /// Returns an empty mail of the process's message type, unless `mail` is of this type.
    fn own_mail(&self, mail: &dyn AnyMail) -> Option<Box<dyn AnyMail>>;
    fn calls(&mut self) -> &mut Calls;
    fn clone_process(&self) -> Box<dyn AnyProcess>;
    /// Returns the process without its timers, to print it.
    fn process(&self) -> &dyn Debug;
    fn fingerprint(&self) -> (u128, u128);
    fn timer(&self, slot: usize) -> Option<&dyn AnyValue>;
    fn timers(&self) -> Vec<usize>;
    fn manual_requests(&self) -> &'static [&'static str];
    fn load_timer(&self) -> Option<&'static str>;
    fn status(&self) -> Option<Status>;
    fn shown_log(&self) -> Option<String>;
    fn waiting_tasks(&self) -> Vec<String>;
    fn unfinished(&self) -> Option<Unfinished>;
    fn servers_to_ask(&mut self) -> &mut [NodeId];
    fn after_crash(&self, now: Option<Time>) -> Option<Box<dyn AnyProcess>>;
    fn is_copyable(&self) -> bool;
    /// Returns the simulation's entry for the timer in `slot`.
    fn alarm(&mut self, slot: usize) -> &mut Option<Alarm>;
    fn alarms(&mut self) -> Vec<&mut Option<Alarm>>;
    /// Prefetches the process. Returns the number of timer slots.
    fn touch(&self) -> usize;
    /// Prefetches the timers.
    fn touch_timers(&self) -> usize;
}

impl dyn AnyProcess {
    #[inline]
    pub(crate) fn downcast<P: Process>(&self) -> Option<&P> {
        Some(&(self as &dyn Any).downcast_ref::<TypedProcess<P>>()?.process)
    }

    pub(super) fn downcast_mut<P: Process>(&mut self) -> Option<&mut P> {
        Some(&mut (self as &mut dyn Any).downcast_mut::<TypedProcess<P>>()?.process)
    }

    /// Decides before the start of the process whether its events are [routed](Self::route).
    pub(super) fn prepare(&mut self, mail: &dyn AnyMail, has_called: bool) {
        if has_called || self.own_mail(mail).is_some() {
            self.calls().activate();
        }
    }

    /// Handles an event of a process that makes calls, or whose message type is not that of the simulation.
    #[cold]
    fn route(&mut self, input: Input, mail: &mut dyn AnyMail, core: &mut Core<'_>) {
        let mut own = self.own_mail(mail);
        let received = match input {
            Input::Message { from, letter } => {
                Some(self.calls().receive(from, mail.take_any(letter), mail, core))
            }
            Input::Fire { slot: slot @ FIRST_SLOT.. } => Some(self.calls().expire(slot, mail, core)),
            _ => None,
        };
        let input = match received {
            None => input,
            Some(None) => return,
            Some(Some((from, message))) => {
                Input::Message { from, letter: own.as_deref_mut().unwrap_or(mail).put_any(message) }
            }
        };
        self.calls().mark_routed();
        let Some(mut own) = own else { return self.handle(input, mail, &mut core.reborrow()) };
        let first = core.effects.len();
        self.handle(input, &mut *own, &mut core.reborrow());
        for effect in &mut core.effects[first..] {
            if let Effect::Send { letter, .. } = effect {
                *letter = mail.put_any(own.take_any(*letter));
            }
        }
    }
}

/// Field order matters: reading the first and the last field prefetches all of a small process.
#[derive(Clone, Debug)]
#[repr(C)]
pub(crate) struct TypedProcess<P: Process> {
    calls: Calls,
    process: P,
    timers: Timers<P::Timer>,
}

impl<P: Process> TypedProcess<P> {
    pub(crate) fn new(process: P) -> Self {
        TypedProcess { calls: Calls::default(), process, timers: Timers::default() }
    }
}

impl<P: Process> AnyProcess for TypedProcess<P> {
    fn handle<'a>(&'a mut self, input: Input, mail: &'a mut dyn AnyMail, core: &'a mut Core<'a>) {
        if self.calls.must_route() {
            return (self as &mut dyn AnyProcess).route(input, mail, core);
        }
        let mut ctx =
            Context { core, timers: &mut self.timers, mail: Mail::of(mail), calls: &mut self.calls };
        match input {
            Input::Start => self.process.on_start(&mut ctx),
            Input::Restart => self.process.on_restart(&mut ctx),
            Input::Kill => self.process.on_kill(&mut ctx),
            Input::Notice(notice) => self.process.on_notice(notice, &mut ctx),
            Input::Request { index } => {
                if let Some(request) = self.process.manual_requests().get(index) {
                    self.process.on_manual_request(request, &mut ctx);
                }
            }
            Input::Message { from, letter } => {
                let message = ctx.mail.take(letter);
                self.process.on_message(from, message, &mut ctx);
            }
            Input::Fire { slot } => {
                let timer = ctx.timers.take(slot).expect("a timer that fires is set");
                self.process.on_timer(timer, &mut ctx);
            }
        }
    }

    fn own_mail(&self, mail: &dyn AnyMail) -> Option<Box<dyn AnyMail>> {
        (!(mail as &dyn Any).is::<Mail<P::Message>>()).then(|| Box::new(Mail::<P::Message>::new()) as _)
    }

    fn calls(&mut self) -> &mut Calls {
        &mut self.calls
    }

    fn clone_process(&self) -> Box<dyn AnyProcess> {
        Box::new(self.clone())
    }

    fn process(&self) -> &dyn Debug {
        &self.process
    }

    /// Returns fingerprints of the process and of its timers and calls. The second does not depend on the order of the timers.
    fn fingerprint(&self) -> (u128, u128) {
        (fingerprint(&self.process), self.timers.fingerprint().wrapping_add(self.calls.fingerprint()))
    }

    fn timer(&self, slot: usize) -> Option<&dyn AnyValue> {
        self.timers.get(slot).map(|timer| timer as &dyn AnyValue).or_else(|| self.calls.timer(slot))
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        self.process.manual_requests()
    }

    fn load_timer(&self) -> Option<&'static str> {
        self.process.load_timer()
    }

    fn shown_log(&self) -> Option<String> {
        self.process.shown_log()
    }

    fn timers(&self) -> Vec<usize> {
        let mut slots = self.timers.slots();
        slots.append(&mut self.calls.slots());
        slots
    }

    fn status(&self) -> Option<Status> {
        self.process.status()
    }

    fn servers_to_ask(&mut self) -> &mut [NodeId] {
        self.process.servers_to_ask()
    }

    fn unfinished(&self) -> Option<Unfinished> {
        self.process.unfinished()
    }

    fn waiting_tasks(&self) -> Vec<String> {
        self.process.waiting_tasks()
    }

    fn after_crash(&self, now: Option<Time>) -> Option<Box<dyn AnyProcess>> {
        if let Some(now) = now {
            self.process.stops_at(now);
        }
        Some(Box::new(TypedProcess::new(self.process.after_crash()?)))
    }

    fn is_copyable(&self) -> bool {
        self.process.is_copyable()
    }

    fn alarm(&mut self, slot: usize) -> &mut Option<Alarm> {
        if slot < FIRST_SLOT { self.timers.alarm(slot) } else { self.calls.alarm(slot) }
    }

    fn alarms(&mut self) -> Vec<&mut Option<Alarm>> {
        let mut alarms = self.timers.alarms();
        alarms.append(&mut self.calls.alarms());
        alarms
    }

    fn touch(&self) -> usize {
        usize::from(self.calls.is_active()) + self.timers.count()
    }

    fn touch_timers(&self) -> usize {
        self.timers.touch()
    }
}

/// A process that belongs to one world, or that copies of a world share until one of them changes it.
#[derive(Debug)]
pub(super) enum CowProcess {
    Owned(Box<dyn AnyProcess>),
    Shared(Arc<dyn AnyProcess>),
}

impl CowProcess {
    #[inline]
    pub(super) fn get(&self) -> &dyn AnyProcess {
        match self {
            CowProcess::Owned(process) => &**process,
            CowProcess::Shared(process) => &**process,
        }
    }

    #[inline(always)]
    pub(super) fn get_mut(&mut self) -> &mut dyn AnyProcess {
        match self {
            CowProcess::Owned(process) => &mut **process,
            CowProcess::Shared(_) => self.copied(),
        }
    }

    #[cold]
    fn copied(&mut self) -> &mut dyn AnyProcess {
        *self = CowProcess::Owned(self.get().clone_process());
        match self {
            CowProcess::Owned(process) => &mut **process,
            CowProcess::Shared(_) => unreachable!("it is a copy"),
        }
    }

    /// Makes copies cheap from now on.
    #[cfg(feature = "explorer")]
    pub(super) fn share(&mut self) {
        if let CowProcess::Owned(process) = self {
            *self = CowProcess::Shared(Arc::from(process.clone_process()));
        }
    }
}

impl Clone for CowProcess {
    fn clone(&self) -> Self {
        match self {
            CowProcess::Owned(process) => CowProcess::Owned(process.clone_process()),
            CowProcess::Shared(process) => CowProcess::Shared(process.clone()),
        }
    }
}

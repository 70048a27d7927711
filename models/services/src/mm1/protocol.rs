//! The rules of the queue: a job arrives, waits, is served and departs. `../mm1.rs` has the messages.
//!
//! After each arrival and each timer, the station starts jobs for as long as it can, and then plans the next departure.

use super::{Job, Message};
use netsplit::client::RequestId;
use netsplit::distribution::Distribution;
use netsplit::prelude::*;
use netsplit::process::station;
use std::time::Duration;

/// A process that can run these rules.
pub(super) trait Node: Process<Message = Message, Timer = Timer> {}

impl<P: Process<Message = Message, Timer = Timer>> Node for P {}

/// The servers and their queue.
#[derive(Clone, Hash)]
pub(super) struct Station {
    /// The jobs that wait or are served. It knows the number of servers and the order of service.
    pub jobs: station::Station<RequestId>,
    /// The most jobs that it holds, waiting or served.
    pub capacity: usize,
    pub patience: Option<Distribution>,
}

/// The timers of the station.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
#[non_exhaustive]
pub enum Timer {
    /// The work on a job may be done.
    Done(RequestId),
    /// The patience of a waiting job is over.
    Patience(RequestId),
}

impl Station {
    /// A job joins the queue, unless the station is full. Returns whether it has joined.
    pub(super) fn arrive(&mut self, id: RequestId, job: Job, ctx: &mut Context<impl Node>) -> bool {
        self.jobs.advance(|| ctx.work_clock());
        if self.jobs.jobs() >= self.capacity {
            ctx.send(id.client, Message::Refused(id));
            return false;
        }

        self.jobs.arrive(id, job.class, Some(job.work));
        if let Some(patience) = &self.patience {
            let patience = ctx.sample(patience);
            ctx.set_timer(Timer::Patience(id), patience);
        }
        true
    }

    /// A free server takes the next job. Returns that job, or `None` if none can start.
    pub(super) fn start_next(&mut self, ctx: &mut Context<impl Node>) -> Option<RequestId> {
        let (id, work) = self.jobs.start(Duration::default)?;
        if self.patience.is_some() {
            ctx.cancel_timer(&Timer::Patience(id));
        }
        ctx.start_work(Timer::Done(id), work);
        Some(id)
    }

    /// If jobs share servers or preempt each other, each event can move the next departure.
    pub(super) fn plan_departure(&self, ctx: &mut Context<impl Node>) {
        if let Some((id, after)) = self.jobs.next_to_finish() {
            ctx.start_work(Timer::Done(id), after);
        }
    }

    /// On [`Timer::Done`], a job departs and frees its server, unless other jobs have delayed it meanwhile.
    pub(super) fn depart(&mut self, id: RequestId, ctx: &mut Context<impl Node>) {
        self.jobs.advance(|| ctx.work_clock());
        if self.jobs.finish(id) && self.jobs.leave(id) {
            ctx.send(id.client, Message::Served(id));
        }
    }

    /// On [`Timer::Patience`], a job that still waits leaves the queue. Returns whether it has left.
    pub(super) fn abandon(&mut self, id: RequestId, ctx: &mut Context<impl Node>) -> bool {
        self.jobs.advance(|| ctx.work_clock());
        let has_left = self.jobs.withdraw(id);
        if has_left {
            ctx.send(id.client, Message::Left(id));
        }
        has_left
    }
}

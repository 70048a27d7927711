//! The node that runs the rules of `protocol.rs`. It adds the measures, the status, and the jobs that the trace viewer draws.

use super::{Message, Timer, protocol};
use netsplit::prelude::*;
use netsplit::process::station::Order;
use std::fmt;

/// The duration from the arrival of a job until its service first begins, or it leaves.
pub const WAITING_TIME: &str = "waiting time";
/// The gauge with the number of jobs that wait.
pub const QUEUE_LENGTH: &str = "queue length";
/// The gauge with the number of servers that work. Its mean over the number of servers is the utilization.
pub const BUSY_SERVERS: &str = "busy servers";

/// The servers and their queue.
#[derive(Clone, Hash)]
pub struct Station {
    protocol: protocol::Station,
    /// The values of its gauges.
    reported: [usize; 2],
}

impl Station {
    pub(super) fn new(protocol: protocol::Station) -> Self {
        Station { protocol, reported: [0; 2] }
    }

    /// Gives waiting jobs to free servers, and reports the new state.
    fn serve(&mut self, ctx: &mut Context<Self>) {
        while let Some(id) = self.protocol.start_next(ctx) {
            ctx.end_duration(WAITING_TIME, id);
        }
        self.protocol.plan_departure(ctx);

        let jobs = &self.protocol.jobs;
        jobs.show(ctx);
        let gauges = [(QUEUE_LENGTH, jobs.queue_length()), (BUSY_SERVERS, jobs.busy())];
        for ((name, value), reported) in gauges.into_iter().zip(&mut self.reported) {
            if std::mem::replace(reported, value) != value {
                ctx.gauge(name, value as u64);
            }
        }
    }
}

impl Process for Station {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.gauge(QUEUE_LENGTH, 0);
        ctx.gauge(BUSY_SERVERS, 0);
        self.protocol.jobs.show(ctx);
    }

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Request(id, job) = message else { return };
        if self.protocol.arrive(id, job, ctx) {
            self.protocol.jobs.show(ctx);
            ctx.start_duration(WAITING_TIME, id);
        }
        self.serve(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Done(id) => self.protocol.depart(id, ctx),
            Timer::Patience(id) => {
                if self.protocol.abandon(id, ctx) {
                    ctx.end_duration(WAITING_TIME, id);
                }
            }
        }
        self.serve(ctx);
    }

    fn status(&self) -> Option<Status> {
        let jobs = &self.protocol.jobs;
        let shares = jobs.order() == Order::ProcessorSharing;
        let waiting = if shares { 0 } else { jobs.queue_length() };
        Some(match (jobs.jobs() - waiting, waiting) {
            (0, _) => Status::routine("is idle"),
            (served, _) => Status::routine(format_args!("has {served} in service, {waiting} waiting")),
        })
    }
}

/// Reports name the fields that an event has changed, so those of the protocol are not nested.
impl fmt::Debug for Station {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let protocol::Station { jobs, capacity, patience } = &self.protocol;
        f.debug_struct("Station")
            .field("jobs", jobs)
            .field("capacity", capacity)
            .field("patience", patience)
            .field("reported", &self.reported)
            .finish()
    }
}

//! The queue of the textbooks: clients send jobs to a station, where they wait for one of its servers.
//!
//! With the defaults it is M/M/1 in Kendall's notation: Poisson arrivals, exponential service times, and one server. The parameters
//! extend it to G/G/c/K/N with any [`Order`](netsplit::process::station::Order), batches, and customers who leave. Messages take no time
//! unless a scenario sets `network.delay`. Where a closed form exists, figures draw it.
//!
//! ```text
//! client          station
//!   | Request        |
//!   |--------------->| waits for a server    the duration `waiting time`, the gauge `queue length`
//!   |                | is served             the gauge `busy servers`
//!   |         Served |
//!   |<---------------|
//! ```
//!
//! The latency is the response time. The measure `errors` is the fraction of jobs that find the station full, and `unanswered` that of
//! those that leave the queue.
//! A station that crashes loses its jobs.
//!
//! L. Kleinrock, "Queueing Systems", volumes 1 and 2 (1975, 1976); M. Harchol-Balter, "Performance Modeling and Design of Computer
//! Systems" (2013).

mod jobs;
mod load;
pub mod parameters;
mod theory;

pub use jobs::Job;
pub use load::{ArrivalRate, Rate, ThinkTime};
pub use parameters::{Mm1, Parameters, System};

use netsplit::client::RequestId;
use netsplit::distribution::Distribution;
use netsplit::prelude::*;
use netsplit::process::station;
use std::time::Duration;

/// The duration from the arrival of a job until its service first begins, or it leaves.
pub const WAITING_TIME: &str = "waiting time";
/// The gauge with the number of jobs that wait.
pub const QUEUE_LENGTH: &str = "queue length";
/// The gauge with the number of servers that work. Its mean over the number of servers is the utilization.
pub const BUSY_SERVERS: &str = "busy servers";

/// The messages between clients and the station.
#[derive(Clone, Debug, Hash, PartialEq)]
#[non_exhaustive]
pub enum Message {
    /// A job arrives.
    Request(RequestId, Job),
    /// It is done.
    Served(RequestId),
    /// It has found the station full.
    Refused(RequestId),
    /// It has run out of patience.
    Left(RequestId),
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

/// The servers and their queue.
#[derive(Clone, Debug, Hash)]
pub struct Station {
    jobs: station::Station<RequestId>,
    /// The most jobs that it holds, waiting or served.
    capacity: usize,
    patience: Option<Distribution>,
    /// The values of its gauges.
    reported: [usize; 2],
}

impl Station {
    fn on_request(&mut self, id: RequestId, job: Job, ctx: &mut Context<Self>) {
        if self.jobs.jobs() >= self.capacity {
            return ctx.send(id.client, Message::Refused(id));
        }
        self.jobs.arrive(id, job.class, Some(job.work));
        self.jobs.show(ctx);
        ctx.start_duration(WAITING_TIME, id);
        if let Some(patience) = &self.patience {
            let patience = ctx.sample(patience);
            ctx.set_timer(Timer::Patience(id), patience);
        }
    }

    fn on_done(&mut self, id: RequestId, ctx: &mut Context<Self>) {
        if self.jobs.finish(id) && self.jobs.leave(id) {
            ctx.send(id.client, Message::Served(id));
        }
    }

    fn on_patience_over(&mut self, id: RequestId, ctx: &mut Context<Self>) {
        if self.jobs.withdraw(id) {
            ctx.end_duration(WAITING_TIME, id);
            ctx.send(id.client, Message::Left(id));
        }
    }

    /// Gives waiting jobs to free servers.
    fn serve(&mut self, ctx: &mut Context<Self>) {
        while let Some((id, work)) = self.jobs.start(Duration::default) {
            ctx.end_duration(WAITING_TIME, id);
            ctx.cancel_timer(&Timer::Patience(id));
            ctx.start_work(Timer::Done(id), work);
        }
        if let Some((id, after)) = self.jobs.next_to_finish() {
            ctx.start_work(Timer::Done(id), after);
        }

        self.jobs.show(ctx);
        let gauges = [(QUEUE_LENGTH, self.jobs.queue_length()), (BUSY_SERVERS, self.jobs.busy())];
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
        self.jobs.show(ctx);
    }

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Message::Request(id, job) = message else { return };
        self.jobs.advance(|| ctx.work_clock());
        self.on_request(id, job, ctx);
        self.serve(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        self.jobs.advance(|| ctx.work_clock());
        match timer {
            Timer::Done(id) => self.on_done(id, ctx),
            Timer::Patience(id) => self.on_patience_over(id, ctx),
        }
        self.serve(ctx);
    }

    fn status(&self) -> Option<Status> {
        let shares = self.jobs.order() == station::Order::ProcessorSharing;
        let waiting = if shares { 0 } else { self.jobs.queue_length() };
        Some(match (self.jobs.jobs() - waiting, waiting) {
            (0, _) => Status::routine("is idle"),
            (served, _) => Status::routine(format_args!("has {served} in service, {waiting} waiting")),
        })
    }
}

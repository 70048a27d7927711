//! Functions that run on demand: cold starts, keep-alive, and scaling to zero.
//!
//! A *platform* runs each request in an *instance* of a function, one at a time. If no instance is idle, it starts another one, and
//! the request waits: a *cold start*. An instance that has been idle for the *keep-alive* time stops, down to none. So idle
//! instances are the price of fewer cold starts (Shahrad et al., "Serverless in the Wild", USENIX ATC 2020).
//!
//! ```text
//! client          platform         database
//!   | Request        | (starts)       |
//!   |--------------->| (works)        |
//!   |                | Request        |
//!   |                |--------------->|    as many times as the function has queries
//!   |       Response |       Response |
//!   |<---------------|<---------------|
//!   |                | (idle)         |
//!   |                | (stops)        |
//! ```
//!
//! There can be a platform in each region, at the *edge*, and the database in another one. Then a function is near its client, and
//! far from its data.

pub mod parameters;

pub use parameters::{Mistake, Parameters, Serverless};

use crate::calls::{Message, StatusCode};
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use std::sync::Arc;

/// The gauge with the number of instances: what the platform costs.
pub const INSTANCES: &str = "instances";

/// The gauge with the number of requests that wait for an instance to start.
pub const COLD_STARTS: &str = "cold starts";

/// The timers of a platform, for an instance.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// It has started.
    Started(u64),
    /// The function has done its own work.
    Worked(u64),
    /// The database has not answered.
    Retry(u64),
    /// It has been idle for the keep-alive time.
    Idle(u64),
}

/// What an instance does.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
enum Instance {
    Starting(RequestId),
    /// Works on a request, and has this number of queries left.
    Busy(RequestId, u32),
    Idle,
}

/// A platform.
#[derive(Clone, Debug, Hash)]
pub struct Platform {
    options: Arc<Parameters>,
    database: NodeId,
    instances: Map<u64, Instance>,
    /// The instance of each open request.
    open: Map<RequestId, u64>,
    /// The number of the last instance.
    last: u64,
}

impl Platform {
    /// Returns an open request whose instance does not run.
    pub fn lost(&self) -> Option<RequestId> {
        self.open.iter().find(|(_, instance)| !self.instances.contains_key(instance)).map(|(id, _)| *id)
    }

    fn set(&mut self, number: u64, instance: Option<Instance>, ctx: &mut Context<Self>) {
        match instance {
            Some(instance) => self.instances.insert(number, instance),
            None => self.instances.remove(&number),
        };
        let starting = self.instances.values().filter(|instance| matches!(instance, Instance::Starting(_)));
        ctx.gauge(COLD_STARTS, starting.count() as u64);
        ctx.gauge(INSTANCES, self.instances.len() as u64);
    }

    /// Prefers the oldest idle instance, so that the others can stop.
    fn on_request(&mut self, id: RequestId, ctx: &mut Context<Self>) {
        if self.open.contains_key(&id) {
            return; // the network has copied the request
        }
        let idle = self.instances.iter().find(|(_, instance)| **instance == Instance::Idle);
        if let Some((&number, _)) = idle {
            self.open.insert(id, number);
            if self.options.mistake != Mistake::StopsBusy {
                ctx.cancel_timer(&Timer::Idle(number));
            }
            self.work(number, id, ctx);
        } else if self.instances.len() < self.options.concurrency {
            self.last += 1;
            self.open.insert(id, self.last);
            self.set(self.last, Some(Instance::Starting(id)), ctx);
            let start = ctx.sample(&self.options.start);
            ctx.start_work(Timer::Started(self.last), start);
        } else {
            ctx.send(id.client, Message::Response(id, StatusCode::Unavailable));
        }
    }

    fn work(&mut self, number: u64, id: RequestId, ctx: &mut Context<Self>) {
        self.set(number, Some(Instance::Busy(id, self.options.queries)), ctx);
        let work = ctx.sample(&self.options.work);
        ctx.start_work(Timer::Worked(number), work);
    }

    /// Asks the database, or responds if nothing is left to ask. The instance is then idle.
    fn proceed(&mut self, number: u64, ctx: &mut Context<Self>) {
        match self.instances.get(&number) {
            Some(Instance::Busy(id, 0)) => {
                ctx.send(id.client, Message::Response(*id, StatusCode::Ok));
                self.open.remove(id);
                self.set(number, Some(Instance::Idle), ctx);
                ctx.set_timer(Timer::Idle(number), self.options.keep_alive);
            }
            Some(Instance::Busy(_, left)) => {
                let query = RequestId { client: ctx.id(), operation: number << 32 | u64::from(*left) };
                ctx.send(self.database, Message::Request(query));
                ctx.set_timer(Timer::Retry(number), self.options.retry_interval);
            }
            _ => {}
        }
    }

    /// Enabled for the query that an instance waits for.
    fn on_response(&mut self, query: u64, ctx: &mut Context<Self>) {
        let number = query >> 32;
        if let Some(Instance::Busy(_, left)) = self.instances.get_mut(&number)
            && query == number << 32 | u64::from(*left)
        {
            *left -= 1;
            ctx.cancel_timer(&Timer::Retry(number));
            self.proceed(number, ctx);
        }
    }
}

impl Process for Platform {
    type Message = Message;
    type Timer = Timer;

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Request(id) => self.on_request(id, ctx),
            Message::Response(query, _) => self.on_response(query.operation, ctx),
            Message::Cancel(_) | Message::Frame(_) => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Started(number) => {
                if let Instance::Starting(id) = self.instances[&number] {
                    self.work(number, id, ctx);
                }
            }
            Timer::Worked(number) | Timer::Retry(number) => self.proceed(number, ctx),
            Timer::Idle(number) => self.set(number, None, ctx),
        }
    }

    /// All instances are gone. New ones get other numbers, so that late responses are not for them.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.last = ctx.now().as_nanoseconds() / 1_000_000;
    }
}

//! The jobs that clients send.

use super::Message;
use netsplit::client::{Activity, Draws, Protocol, Reply, RequestId, Workload};
use netsplit::distribution::{Decimal, Distribution};
use netsplit::simulation::time::format_span;
use std::fmt;
use std::time::Duration;

const SHORT: &str = "send a short job";
const LONG: &str = "send a long job";

/// A client's operation. It prints as `Job(12ms)`, or with its class as `Class1(12ms)`.
#[derive(Clone, Copy, Hash, PartialEq, Eq)]
#[non_exhaustive]
pub struct Job {
    /// Its class, from one. Zero if there are no classes.
    pub class: u32,
    /// Its service time. The client samples it, so that a seed has the same jobs under each order of service.
    pub work: Duration,
}

impl fmt::Debug for Job {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.class {
            0 => f.write_str("Job(")?,
            class => write!(f, "Class{class}(")?,
        }
        write!(f, "{})", format_span(self.work))
    }
}

/// Samples jobs.
#[derive(Clone, Debug, Hash)]
pub(super) struct Jobs {
    pub work: Distribution,
    /// The weight of each class.
    pub classes: Vec<Decimal>,
}

impl Workload for Jobs {
    type Operation = Job;

    fn next(&mut self, _: RequestId, draws: &mut Draws<'_>) -> Job {
        let work = draws.sample(&self.work);
        if self.classes.is_empty() {
            return Job { class: 0, work };
        }

        let mut rest = draws.below(self.classes.iter().map(|weight| weight.millionths()).sum());
        let mut class = 1;
        for weight in &self.classes {
            let Some(beyond) = rest.checked_sub(weight.millionths()) else { break };
            rest = beyond;
            class += 1;
        }
        Job { class, work }
    }

    fn manual_requests(&self) -> &'static [&'static str] {
        &[SHORT, "send a job", LONG]
    }

    fn manual_operation(&mut self, request: &str, _: RequestId) -> Option<Job> {
        let work = match request {
            SHORT => self.work.mean() / 4,
            LONG => self.work.mean() * 2,
            _ => self.work.mean(),
        };
        Some(Job { class: u32::from(!self.classes.is_empty()), work })
    }
}

/// The protocol between clients and the station.
#[derive(Clone, Debug, Hash)]
pub(super) struct Requests;

/// The response to a job.
#[derive(Clone, Copy, Debug, Hash, PartialEq)]
pub(super) enum Ending {
    Served,
    Refused,
    Left,
}

impl Protocol for Requests {
    type Message = Message;
    type Operation = Job;
    type Response = Ending;
    const HAS_DEADLINE: bool = false;

    fn request(&self, id: RequestId, job: &Job) -> Message {
        Message::Request(id, *job)
    }

    fn reply(message: &Message) -> Option<(RequestId, Reply<Ending>)> {
        match *message {
            Message::Served(id) => Some((id, Reply::Done(Ending::Served))),
            Message::Refused(id) => Some((id, Reply::Rejected(Ending::Refused))),
            Message::Left(id) => Some((id, Reply::Done(Ending::Left))),
            Message::Request(..) => None,
        }
    }

    /// Diagrams then show how long each job took, in place of its fields.
    fn describe_client(_: Activity<'_, Self>) -> Option<String> {
        Some("sends jobs".to_string())
    }

    /// A customer who leaves counts like a client that gives up.
    fn is_unknown(ending: &Ending) -> bool {
        *ending == Ending::Left
    }
}

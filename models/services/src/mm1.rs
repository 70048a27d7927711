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
//! This file has the messages, and `mm1/protocol.rs` the rules. `mm1/node.rs` runs those in a simulation.
//!
//! L. Kleinrock, "Queueing Systems", volumes 1 and 2 (1975, 1976); M. Harchol-Balter, "Performance Modeling and Design of Computer
//! Systems" (2013).

mod jobs;
mod load;
mod node;
pub mod parameters;
mod protocol;
mod theory;

pub use jobs::Job;
pub use load::{ArrivalRate, ThinkTime};
pub use node::{BUSY_SERVERS, QUEUE_LENGTH, Station, WAITING_TIME};
pub use parameters::{Mm1, Parameters, System};
pub use protocol::Timer;

use netsplit::client::RequestId;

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

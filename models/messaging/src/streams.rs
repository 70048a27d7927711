//! A stream processor: counts events by key and window of event time, with watermarks, checkpoints and a transactional sink.
//!
//! Devices send events to a partitioned log. The *job* reads them from there. Each of its *tasks* runs one operator:
//!
//! ```text
//! device-0 --> partition-0 --> source-0 --+--> window-0 --+
//!                                          \ /             +--> sink
//! device-1 --> partition-1 --> source-1 --+--> window-1 --+
//! ```
//!
//! The names are those of Apache Flink. The model follows Akidau et al., "The Dataflow Model" (VLDB 2015), for time, and
//! Carbone et al., "Lightweight Asynchronous Snapshots for Distributed Dataflows" (2015), for checkpoints.
//!
//! **Event time.** An event counts in the window in which it happened, not in the one in which it arrives. A source does not
//! know whether older events are still on their way. It guesses: its *watermark* stays `watermark_delay` behind the newest event.
//! A window is counted when the watermarks of all sources have passed its end. An event that comes later makes its window fire
//! once more, with all its events: the new result replaces the old one. After the `allowed_lateness` it is only recorded as *late*.
//!
//! **Checkpoints.** The job manager triggers them. Each source stores the offset that it has reached, and puts a *barrier* into
//! its channels. A task stores its state when the barriers of all its inputs have arrived. Until then it does not read on from
//! inputs whose barrier was early: their events belong to the next checkpoint (*alignment*). So the states of a checkpoint fit
//! together: each has the effects of exactly the events before the barriers.
//!
//! **Restart.** When a task fails, all tasks return to the last complete checkpoint, and the sources read the log again from
//! their offsets there. This is a new *attempt*, and messages of earlier ones are ignored.
//!
//! **Effects that happen once.** The sink may already have published results of events that are read again. So it writes them in
//! transactions, one for each checkpoint, and commits a transaction when the checkpoint is complete (Carbone et al., "State
//! Management in Apache Flink", VLDB 2017, section 4.3). The price is latency: nobody sees a result before. With
//! `delivery_guarantee = "at_least_once"`, the sink publishes at once, and again after a restart.
//!
//! Left out: other places for a failed task than its own node, changes of the number of tasks, checkpoints without alignment
//! that store what is in the channels, and group commit: with a slow disk, a partition takes one event for each sync.

mod checks;
mod job_manager;
pub mod parameters;
mod partition;
mod sink;
mod source;
mod task;
mod window;

pub use checks::{Published, counted_once};
pub use job_manager::JobManager;
pub use parameters::{DeliveryGuarantee, Mistake, Parameters, Streams};
pub use partition::{Partition, UNREAD};
pub use sink::{Sink, Transaction};
pub use source::Source;
pub use task::{Operator, Task};
pub use window::{TimeWindow, WindowOperator};

use netsplit::client::RequestId;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The time of an event, on the clock of its device.
pub type Timestamp = Duration;

/// The number of a checkpoint. 0 is the state before all events.
pub type Checkpoint = u64;

/// An event in the log.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub struct Record {
    pub id: RequestId,
    pub key: u64,
    pub timestamp: Timestamp,
}

/// An element of the stream between two tasks.
#[derive(Clone, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub enum Element {
    /// An event.
    Record(Record),
    /// No older events are expected.
    Watermark(Timestamp),
    /// Separates the events of a checkpoint from later ones.
    Barrier(Checkpoint),
    /// A result.
    Pane(Pane),
}

/// The events of a key and window that are counted together. A real pane has only their number. Here it has the events, too, so
/// that their devices can be told.
#[derive(Clone, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub struct Pane {
    pub window: TimeWindow,
    pub key: u64,
    pub records: Vec<Record>,
    pub timing: Timing,
}

/// Whether events came in time for their window.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
pub enum Timing {
    /// They are counted.
    InTime,
    /// They are recorded, but do not count.
    Late,
}

/// The messages of the model.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum Message {
    /// A device appends an event to the log.
    Produce(Record),
    /// To a device: a published result has its event.
    Published { id: RequestId, timing: Timing },
    /// A source asks for the records from `offset` on.
    Fetch { offset: u64 },
    /// The next records, and the time at which there were no more.
    Fetched { offset: u64, records: Vec<Record>, at: Timestamp },
    /// The elements from number `first` on that the receiver has not acknowledged.
    Buffer { attempt: u64, first: u64, elements: Vec<Element> },
    /// Acknowledges all elements below number `next`.
    Received { attempt: u64, next: u64 },
    /// The job manager begins a checkpoint, or asks again for acknowledgements.
    TriggerCheckpoint { attempt: u64, checkpoint: Checkpoint },
    /// A task has stored its state.
    AcknowledgeCheckpoint { attempt: u64, checkpoint: Checkpoint },
    /// All tasks have stored their states.
    CheckpointComplete { attempt: u64, checkpoint: Checkpoint },
    /// A task cannot go on in this attempt.
    TaskFailed { attempt: u64 },
    /// Begins an attempt from the states of this checkpoint.
    Deploy { attempt: u64, checkpoint: Checkpoint },
}

impl Message {
    /// Returns the attempt that a message between tasks and the job manager belongs to.
    fn attempt(&self) -> Option<u64> {
        match *self {
            Message::Buffer { attempt, .. }
            | Message::Received { attempt, .. }
            | Message::TriggerCheckpoint { attempt, .. }
            | Message::AcknowledgeCheckpoint { attempt, .. }
            | Message::CheckpointComplete { attempt, .. }
            | Message::TaskFailed { attempt }
            | Message::Deploy { attempt, .. } => Some(attempt),
            _ => None,
        }
    }
}

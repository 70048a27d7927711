//! Phrases that all key-value stores share.

use super::{counted, counted_are};
use netsplit::client::{Activity, KeyValueOperation, KeyValueResponse, Protocol, RequestId};
use netsplit::observe::metrics::Metrics;
use netsplit::process::Outcome;

/// Returns a key with its value: `x = 1`. A value is the number of the operation that wrote it.
pub fn assignment(key: u64, write: RequestId) -> String {
    format!("{} = {write:?}", KeyValueOperation::variable(key))
}

/// Returns `x = 1` or `read x`.
pub fn operation(operation: KeyValueOperation) -> String {
    match operation {
        KeyValueOperation::Read { key } => format!("read {}", KeyValueOperation::variable(key)),
        KeyValueOperation::Write { key, value } => assignment(key, value),
    }
}

/// Returns the text on the arrow of a client's request.
pub fn request(requested: KeyValueOperation) -> String {
    format!("Request({})", operation(requested))
}

/// Returns the text on the arrow of its response.
pub fn done(request: RequestId, response: KeyValueResponse) -> String {
    match response {
        KeyValueResponse::Read(None) => "Done(no value)".to_string(),
        KeyValueResponse::Read(Some(value)) => format!("Done(read {value:?})"),
        KeyValueResponse::Written => format!("Done(wrote {request:?})"),
    }
}

/// Returns the last entries of a log, one in each line. They come newest first.
pub fn log(entries: impl Iterator<Item = String>) -> String {
    let mut last = Vec::from_iter(entries.take(3));
    last.reverse();
    last.join("\n")
}

/// Returns the status of a client.
pub fn client<P>(activity: &Activity<'_, P>) -> String
where
    P: Protocol<Operation = KeyValueOperation, Response = KeyValueResponse>,
{
    use KeyValueOperation::{Read, Write};
    match activity {
        Activity::Waiting(Read { .. }, server) => format!("waits for its read at {server}"),
        Activity::Waiting(Write { .. }, server) => format!("waits for its write at {server}"),
        Activity::Done(Write { key, value }, _) => format!("wrote {}", assignment(*key, *value)),
        Activity::Done(Read { key }, KeyValueResponse::Read(Some(write))) => {
            format!("read {}", assignment(*key, *write))
        }
        Activity::Done(Read { key }, _) => {
            format!("read {}, and found no value", KeyValueOperation::variable(*key))
        }
        other => other.to_string(),
    }
}

/// Says whether the store has answered, and whether its answers were current. Stale reads come first.
pub fn answers(metrics: &Metrics) -> Vec<String> {
    let staleness = metrics.staleness();
    let reads = staleness.reads();
    let stale = reads.iter().filter(|read| read.stale.is_some()).count();
    let missed = format!("{} missed a completed write", counted(stale, "read"));

    match stale {
        0 if reads.is_empty() => vec![requests(metrics)],
        0 => vec![requests(metrics), missed],
        _ => vec![missed, requests(metrics)],
    }
}

fn requests(metrics: &Metrics) -> String {
    let all = metrics.operations().len();
    if all == 0 {
        return "no client sent a request".to_string();
    }

    let answered = metrics.count(Outcome::Ok) + metrics.count(Outcome::Failed);
    let unanswered = metrics.count(Outcome::Unknown);
    let open = all - answered - unanswered;

    let mut line = format!("the store answered {answered} of {}", counted(all, "request"));
    line.extend((unanswered > 0).then(|| format!(", and {unanswered} got no answer in time")));
    line.extend((open > 0).then(|| format!("; {} still open", counted_are(open, "request"))));
    line
}

//! One sentence for each measure, with which the page explains the columns that no figure shows.

use netsplit::plot::Measure;

/// The named durations of the built-in models.
const DURATIONS: [(&str, &str); 7] = [
    ("waiting time", "from a job's arrival until its service begins, or it leaves"),
    ("confirmation", "from the publication of a message until the broker answers"),
    ("processing", "from the publication of a message until a consumer has finished it"),
    ("time in doubt", "from a participant's promise to commit until it knows the outcome"),
    ("lock wait", "from finding a key locked until the vote or the abort"),
    (
        "time without a leader",
        "from the start, or the loss of a leader, until a replica leads; each such gap counts once",
    ),
    ("time until visible", "from the invocation of a write until a replica stores it or a newer value"),
];

/// Explains a measure of operations, or `of` a named duration.
pub(super) fn meaning(measure: &Measure, of: Option<&str>) -> String {
    let subject = match of {
        None if *measure == Measure::Mean => "the latency of successful requests".to_string(),
        None => "the latency of requests; those that time out count as the slowest".to_string(),
        Some(name) => match DURATIONS.iter().find(|(known, _)| *known == name) {
            Some((_, meaning)) => format!("the time {meaning}"),
            None => "a duration that the model reports".to_string(),
        },
    };

    let meaning = match measure {
        Measure::Mean => return format!("The mean of {subject}."),
        Measure::Percentile(rank) => return format!("The value that {rank} % do not exceed, of {subject}."),
        Measure::Throughput => "The requests that succeed, per unit of time.",
        Measure::Load => "The requests that clients make, per unit of time.",
        Measure::TimeServed => "The fraction of their time in which clients get answers in time.",
        Measure::Availability | Measure::OperationsServed => {
            "The fraction of requests that get an answer in time."
        }
        Measure::SmallerSide => {
            "The availability for clients on the smaller side of the partition, while it lasts."
        }
        Measure::LargerSide => {
            "The availability for clients on the larger side of the partition, while it lasts."
        }
        Measure::StaleReads => "The fraction of reads whose value was overwritten before they began.",
        Measure::LongestOutage => {
            "The longest time in a run for which one client gets no answer in time, as the mean over runs."
        }
        Measure::Refused => {
            "The fraction of requests that the application refuses by its own rules, as with a no vote."
        }
        Measure::Errors => "The fraction of requests that fail with an error, as at a full queue.",
        Measure::Unanswered => "The fraction of requests whose answer is late or missing.",
        Measure::Recovery => "The mean time from a fault to the first success of a later request.",
        Measure::Messages => "The messages between servers, divided by the requests.",
        Measure::Syncs => "The times that a node waits for its disk, divided by the requests.",
        Measure::Conflicts => {
            "The writes that are concurrent with another node's write of their key, per unit of time."
        }
        Measure::Gauge(_) => "A level that the model reports, summed over its nodes and averaged over time.",
        _ => "A number that the model counts at the end of a run, summed over all runs.",
    };
    meaning.to_string()
}

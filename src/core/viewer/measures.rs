//! The availability and latency of a run as JSON, so that the viewer states the same as the command.

use super::json::Json;
use crate::base::time::{Duration, nanoseconds_of};
use crate::observe::metrics::{Metrics, percentile};

/// The number of windows in which the viewer shows availability.
const WINDOWS: u64 = 60;

pub(super) fn write(json: &mut Json, metrics: &Metrics) {
    let whole = metrics.measures();
    let window = metrics.end().as_nanoseconds().div_ceil(WINDOWS).max(1);
    let latency = |rank| percentile(&whole.latencies, rank).map(nanoseconds_of);
    json.object(&[
        ("invoked", &|json| json.plain(whole.invoked)),
        ("availability", &|json| json.or_null(whole.availability())),
        ("isEstimated", &|json| json.plain(metrics.is_estimated())),
        ("isOfTime", &|json| json.plain(whole.closed_loops > 0)),
        ("deadline", &|json| json.text(&metrics.deadlines().to_string())),
        ("refused", &|json| json.plain(whole.refused.part)),
        ("outage", &|json| json.plain(nanoseconds_of(whole.longest_outage))),
        ("latency", &|json| json.text(metrics.latency_label())),
        ("median", &|json| json.or_null(latency(0.5))),
        ("max", &|json| json.or_null(latency(1.0))),
        ("window", &|json| json.plain(window)),
        ("windows", &|json| {
            json.list(metrics.measures_by_window(Duration::from_nanos(window), metrics.end()), |json, it| {
                json.or_null(it.availability())
            });
        }),
    ]);
}

//! The JSON of a trace, with its links, its sentences and its measures.

use super::json::Json;
use super::recording::Recording;
use crate::base::time::{Duration, Time, format_span, nanoseconds_of};
use crate::faults::fault::{DiskFault, DnsFault, Fault, LinkFault};
use crate::observe::metrics::{GAUGE_LABELS, Metrics};
use crate::observe::record::DropReason;
use crate::observe::trace::{COPY, Kind, Row, TEMPLATES, Trace};

impl Recording {
    pub(super) fn write(&self, json: &mut Json) {
        let trace = &*self.trace;
        let column = |json: &mut Json, value: fn(&Row) -> u64| {
            json.list(&trace.rows, |json, row| json.number(value(row)));
        };
        json.object(&[
            ("end", &|json| json.plain(trace.end.as_nanoseconds())),
            ("full", &|json| json.or_null(self.full_since().map(Time::as_nanoseconds))),
            ("nodes", &|json| {
                json.list(&trace.nodes, |json, node| {
                    json.object(&[
                        ("name", &|json| json.text(&node.name)),
                        ("client", &|json| json.plain(node.is_client)),
                        ("capacity", &|json| json.or_null(node.queue_capacity)),
                    ]);
                });
            }),
            ("kinds", &|json| json.list(TEMPLATES, |json, (kind, _)| json.text(kind))),
            ("templates", &|json| json.list(TEMPLATES, |json, it| json.list(it.1.to_vec(), Json::text))),
            ("losses", &|json| json.list(DropReason::WORDS, Json::text)),
            ("copy", &|json| json.text(COPY)),
            ("texts", &|json| json.list(&trace.texts.all, |json, text| json.text(text))),
            ("minor", &|json| json.list(&trace.minor, Json::plain)),
            ("labelled", &|json| json.texts(&trace.kinds)),
            ("faults", &|json| json.list(trace.faults.keys(), |json, row| write_fault(json, trace, *row))),
            ("gaugeLabels", &|json| json.list(GAUGE_LABELS, |json, pair| json.list(pair, Json::text))),
            ("measures", &|json| write_measures(json, &self.metrics)),
            ("steps", &|json| json.list(steps(trace), |json, step| json.number(step.len() as u64))),
            ("time", &|json| {
                let mut before = 0;
                json.list(&trace.rows, |json, row| {
                    // The timers of a clock that drifts are rounded, and can fire a nanosecond before the last event.
                    let time = row.time.as_nanoseconds().max(before);
                    json.number(time - before);
                    before = time;
                });
            }),
            ("kind", &|json| column(json, |row| row.kind as u64)),
            ("node", &|json| column(json, |row| row.node.index() as u64)),
            ("of", &|json| {
                json.list(&trace.rows, |json, row| match row.of {
                    Some(of) => json.number(of as u64),
                    None => json.0.push_str("-1"),
                });
            }),
            ("text", &|json| column(json, |row| row.text.into())),
            ("number", &|json| column(json, |row| row.number)),
            ("lasts", &|json| {
                let rows = trace.rows.iter().enumerate();
                json.list(rows, |json, (index, row)| {
                    json.number(row.end.map_or(0, |end| end - index) as u64)
                });
            }),
        ]);
    }
}

/// Groups the rows into the steps of the viewer. Nodes that start together share one.
fn steps(trace: &Trace) -> impl Iterator<Item = &[Row]> {
    let starts = |row: &Row| trace.rows[row.event].kind == Kind::Started;
    trace.rows.chunk_by(move |a, b| a.event == b.event || (a.time == b.time && starts(a) && starts(b)))
}

fn write_fault(json: &mut Json, trace: &Trace, row: usize) {
    let fault = &trace.faults[&row];
    let (kind, amount) = kind_and_amount(fault);
    let (sides, is_one_way) = match fault.links().cloned() {
        Some(links) => (vec![links.from, links.to], links.one_way),
        None => (vec![fault.nodes()], false),
    };

    json.object(&[
        ("row", &|json| json.plain(row)),
        ("end", &|json| json.plain(trace.rows[row].end.map_or(-1, |end| end as i64))),
        ("kind", &|json| json.text(kind)),
        ("sentence", &|json| json.text(&trace.sentence(row, 0))),
        ("sides", &|json| {
            json.list(&sides, |json, side| json.list(side, |json, node| json.plain(node.index())));
        }),
        ("oneWay", &|json| json.plain(is_one_way)),
        ("amount", &|json| json.text(amount.as_deref().unwrap_or_default())),
    ]);
}

/// Returns the kind by which `web/run/faults.js` knows a fault, and its duration, drift, bandwidth, percentage, request or timer.
fn kind_and_amount(fault: &Fault) -> (&'static str, Option<String>) {
    match fault {
        Fault::Partition(_) => ("partition", None),
        Fault::Heal => ("heal", None),
        Fault::HealPartition(_) => ("healPartition", None),
        Fault::SlowLinks { by, .. } => ("slow", Some(format_span(*by))),
        Fault::Throttle { bytes_per_second, .. } => ("throttle", Some(bytes_per_second.to_string())),
        Fault::HealSlowLinks { .. } | Fault::HealThrottle { .. } => ("healDelay", None),
        Fault::Link { fault: fault @ LinkFault::Loss(_), .. } => ("loss", Some(fault.percent().to_string())),
        Fault::Link { fault, .. } => ("duplication", Some(fault.percent().to_string())),
        Fault::HealLink { fault, .. } => ("healLink", Some(fault.kind().to_string())),
        Fault::Wipe(_) => ("wipe", None),
        Fault::Request { request, .. } => ("request", Some(request.clone())),
        Fault::FireEarly { timer, .. } => ("fire", Some(timer.clone())),
        Fault::Crash(_) => ("crash", None),
        Fault::Kill(_) => ("kill", None),
        Fault::Terminate { .. } => ("terminate", None),
        Fault::Restart(_) => ("restart", None),
        Fault::Pause(_) => ("pause", None),
        Fault::Resume(_) => ("resume", None),
        Fault::Threads { fault, .. } => ("threads", Some(fault.to_string())),
        Fault::Reset(_) => ("reset", None),
        Fault::JumpClock { by, .. } => ("jump", Some(by.to_string())),
        Fault::DriftClock { parts_per_million, .. } => ("drift", Some(parts_per_million.to_string())),
        Fault::SetClock(_) => ("setClock", None),
        Fault::Disk { fault: DiskFault::Slow(by), .. } => ("slowDisk", Some(format_span(*by))),
        Fault::Disk { fault: DiskFault::WriteErrors, .. } => ("writeErrors", None),
        Fault::Disk { fault: DiskFault::SyncErrors, .. } => ("syncErrors", None),
        Fault::Disk { fault: DiskFault::Full, .. } => ("fullDisk", None),
        Fault::RepairDisk { .. } => ("repairDisk", None),
        Fault::Dns { fault: DnsFault::Missing, .. } => ("missingName", None),
        Fault::Dns { fault: DnsFault::Slow(by), .. } => ("slowLookups", Some(format_span(*by))),
        Fault::Dns { fault: DnsFault::Unanswered, .. } => ("unansweredLookups", None),
        Fault::RepairDns { .. } => ("repairDns", None),
        Fault::Readdress(_) => ("readdress", None),
        Fault::Silence(_) => ("silence", None),
    }
}

/// The number of windows in which the viewer shows availability.
const WINDOWS: u64 = 60;

/// Writes availability and latency, so that the viewer states the same as the command.
fn write_measures(json: &mut Json, metrics: &Metrics) {
    let whole = metrics.measures();
    let window = metrics.end().as_nanoseconds().div_ceil(WINDOWS).max(1);
    let windows = metrics.measures_by_window(Duration::from_nanos(window), metrics.end());
    let latency = |rank| whole.percentile(rank).map(|it| nanoseconds_of(it.time));
    let is_over = |rank| whole.percentile(rank).is_some_and(|it| it.is_over);
    json.object(&[
        ("invoked", &|json| json.plain(whole.invoked)),
        ("availability", &|json| json.or_null(whole.availability())),
        ("isEstimated", &|json| json.plain(metrics.is_estimated())),
        ("isOfTime", &|json| json.plain(whole.closed_loops > 0)),
        ("isOfProcessing", &|json| json.plain(metrics.ends_at_processing())),
        ("deadline", &|json| json.text(&metrics.deadlines().to_string())),
        ("refused", &|json| json.plain(whole.refused.part)),
        ("outage", &|json| json.plain(nanoseconds_of(whole.longest_outage))),
        ("latency", &|json| json.text(metrics.latency_label())),
        ("median", &|json| json.or_null(latency(0.5))),
        ("max", &|json| json.or_null(latency(1.0))),
        ("isMedianOver", &|json| json.plain(is_over(0.5))),
        ("isMaxOver", &|json| json.plain(is_over(1.0))),
        ("window", &|json| json.plain(window)),
        ("windows", &|json| json.list(&windows, |json, it| json.or_null(it.availability()))),
    ]);
}

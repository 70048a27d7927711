//! The faults of a recording, each with the repair that ends it.

use super::json::Json;
use crate::base::time::format_span;
use crate::faults::fault::{DiskFault, DnsFault, Fault, FaultKind, LinkFault};

/// A fault or a repair in a recording.
#[derive(Clone)]
pub(super) struct RecordedFault {
    pub(super) fault: Fault,
    /// The row that ends it, which is its own if it takes no time.
    pub(super) end: Option<usize>,
}

impl RecordedFault {
    pub(super) fn write(json: &mut Json, (row, RecordedFault { fault, end }): (&usize, &RecordedFault)) {
        let (kind, amount) = kind_and_amount(fault);
        let (sides, is_one_way) = match fault.links().cloned() {
            Some(links) => (vec![links.from, links.to], links.one_way),
            None => (vec![fault.nodes()], false),
        };

        json.object(&[
            ("row", &|json| json.plain(row)),
            ("end", &|json| json.plain(end.map_or(-1, |end| end as i64))),
            ("kind", &|json| json.text(kind)),
            ("sides", &|json| {
                json.list(&sides, |json, side| json.list(side, |json, node| json.plain(node.index())));
            }),
            ("oneWay", &|json| json.plain(is_one_way)),
            ("amount", &|json| json.text(amount.as_deref().unwrap_or_default())),
        ]);
    }

    /// Returns whether it ends the process of its node at once.
    pub(super) fn is_fatal(&self) -> bool {
        matches!(self.fault.kind(), Some(FaultKind::Crash | FaultKind::Kill))
    }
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

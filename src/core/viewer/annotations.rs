//! The verdicts and explanations that the trace viewer shows beside the events of a run.

use super::json::Json;
use super::lesson::{Anomaly, Caption, Moment, Point, Task};
use super::slider::Stop;
use crate::base::time::Time;
use crate::observe::account::Entry;
use crate::properties::judge::Checked;

/// The verdicts of a run, and the parts that make it a lesson.
#[derive(Clone, Debug, Default)]
pub struct Annotations {
    /// The verdicts.
    pub checks: Vec<Checked>,
    /// For each check, the reason why the run has not exercised it.
    pub inconclusive: Vec<Option<String>>,
    /// The account with which the page of a failure begins.
    pub account: Vec<Entry>,
    /// The outcome of the run in the words of its subject, most important line first.
    pub outcome: Vec<String>,
    /// The end of the duration, which can be long after the last record.
    pub outcome_at: Time,
    /// The anomalies that the guarantees allow.
    pub anomalies: Vec<Anomaly>,
    /// The point of the run, if it is that of a lesson.
    pub point: Option<Point>,
    /// The captions of the first events.
    pub captions: Vec<Caption>,
    /// Questions to a class.
    pub moments: Vec<Moment>,
    /// Tasks for the reader, who can change the run in `netsplit lab` and on the site.
    pub tasks: Vec<Task>,
    /// The place of the run on the slider of its page.
    pub stop: Option<Stop>,
}

impl Entry {
    pub(super) fn write(json: &mut Json, entry: &Entry) {
        json.object(&[
            ("at", &|json| json.plain(entry.at.as_nanoseconds())),
            ("kind", &|json| json.text(&format!("{:?}", entry.kind).to_lowercase())),
            ("node", &|json| json.text(&entry.node)),
            ("text", &|json| json.text(&entry.text)),
            ("details", &|json| json.list(&entry.details, |json, detail| json.text(detail))),
        ]);
    }
}

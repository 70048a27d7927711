//! The teaching parts of a page: its point, captions, questions to a class, allowed anomalies, and tasks.

use super::json::Json;
use crate::base::node::NodeId;
use crate::base::time::{Duration, Time, nanoseconds_of};

/// The point of a lesson, and the part of its run that shows it. The page opens with both.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Point {
    /// The point in a short sentence.
    pub text: String,
    /// The times to show, if not the whole run.
    pub window: Option<[Time; 2]>,
    /// The names or roles of the nodes to show. Empty for all.
    pub nodes: Vec<String>,
    /// The kinds of messages to emphasize, such as `Marker`.
    pub messages: Vec<String>,
    /// Operations that take longer than this are marked.
    pub slow: Option<Duration>,
    /// The gauge to show first.
    pub gauge: Option<String>,
}

/// A caption for some consecutive events of a recording.
#[derive(Clone, Debug)]
pub struct Caption {
    /// The number of events that have happened when it is shown.
    pub events: usize,
    /// The sentence that is shown.
    pub text: String,
    /// The states that have changed since the caption before, in words.
    pub states: Vec<(NodeId, String)>,
    /// A question that the next caption answers, or an empty text.
    pub question: String,
    /// The answers to choose from.
    pub choices: Vec<String>,
    /// The right choice, or an empty text.
    pub answer: String,
}

/// A question to a class. The page stops at its time, and shows the answer after a click.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Moment {
    /// The time.
    pub at: Time,
    /// The question.
    pub question: String,
    /// The answer.
    pub answer: String,
}

/// An anomaly that the guarantees allow, such as a stale read, or two leaders at once.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Anomaly {
    /// What happened in a few words, such as `349 of 2,374 reads are stale`.
    pub name: String,
    /// Details in a sentence, or an empty text.
    pub how: String,
    /// Where it happened. A client's time is that at which it invoked the operation.
    pub moments: Vec<(NodeId, Time)>,
}

/// A task for the reader: to change the run until it has a property.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Task {
    /// The task in a sentence.
    pub text: String,
    /// Hints, from the smallest to the largest.
    pub hints: Vec<String>,
    /// Changes that solve it: settings such as `replicas=5`, and lines of a [`Case`](crate::check::shrink::Case).
    pub solution: Vec<String>,
    /// The largest number of changes that solves it, if there is one.
    pub most_changes: Option<usize>,
    /// Whether this run has the property.
    pub reached: bool,
    /// What the task depends on, as it is in this run: `stale reads: 0`.
    pub now: String,
    /// The changes that may solve it. `None` allows all controls.
    pub controls: Option<TaskControls>,
    /// Why its solutions work. An empty text is not shown.
    pub explanation: String,
}

/// The changes that may solve a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaskControls {
    /// The controls, named as in the scenario.
    pub names: Vec<String>,
    /// The indices of the nodes whose faults are among them.
    pub faultable: Vec<usize>,
}

impl Point {
    pub(super) fn write(json: &mut Json, point: &Point) {
        let window = point.window.iter().flatten();
        json.object(&[
            ("text", &|json| json.text(&point.text)),
            ("window", &|json| json.list(window.clone(), |json, time| json.plain(time.as_nanoseconds()))),
            ("nodes", &|json| json.list(&point.nodes, |json, name| json.text(name))),
            ("messages", &|json| json.list(&point.messages, |json, kind| json.text(kind))),
            ("slow", &|json| json.or_null(point.slow.map(nanoseconds_of))),
            ("gauge", &|json| json.text(point.gauge.as_deref().unwrap_or_default())),
        ]);
    }
}

impl Moment {
    pub(super) fn write(json: &mut Json, moment: &Moment) {
        json.object(&[
            ("at", &|json| json.plain(moment.at.as_nanoseconds())),
            ("question", &|json| json.text(&moment.question)),
            ("answer", &|json| json.text(&moment.answer)),
        ]);
    }
}

impl Anomaly {
    pub(super) fn write(json: &mut Json, anomaly: &Anomaly) {
        json.object(&[
            ("name", &|json| json.text(&anomaly.name)),
            ("how", &|json| json.text(&anomaly.how)),
            ("moments", &|json| write_moments(json, &anomaly.moments)),
        ]);
    }
}

pub(super) fn write_moments(json: &mut Json, moments: &[(NodeId, Time)]) {
    json.list(moments, |json, (node, at)| {
        json.list([node.index() as u64, at.as_nanoseconds()], |json, number| json.plain(number));
    });
}

impl Task {
    pub(super) fn write(json: &mut Json, task: &Task) {
        let faultable = task.controls.as_ref().map_or(&[][..], |controls| &controls.faultable);
        json.object(&[
            ("text", &|json| json.text(&task.text)),
            ("controls", &|json| match &task.controls {
                Some(controls) => json.list(&controls.names, |json, name| json.text(name)),
                None => json.plain("null"),
            }),
            ("faultable", &|json| json.list(faultable, Json::plain)),
            ("hints", &|json| json.list(&task.hints, |json, hint| json.text(hint))),
            ("solution", &|json| json.list(&task.solution, |json, change| json.text(change))),
            ("explanation", &|json| json.text(&task.explanation)),
            ("most", &|json| json.or_null(task.most_changes)),
            ("reached", &|json| json.plain(task.reached)),
            ("now", &|json| json.text(&task.now)),
        ]);
    }
}

//! The slider of a page. Each of the page's runs is one of its stops, and one point of its curves.

use super::json::Json;

/// The place of a run on a slider.
#[derive(Clone, Debug)]
pub struct Stop {
    /// The label of the slider, and of the horizontal axis.
    pub x_label: String,
    /// The label of the vertical axis.
    pub y_label: String,
    /// The unit of the vertical axis, such as `ms`.
    pub unit: String,
    /// The value of the key that the slider sets.
    pub value: String,
    /// The position of that value on the horizontal axis.
    pub x: f64,
    /// One for each curve.
    pub readings: Vec<Reading>,
}

/// The value of a measure in a run.
#[derive(Clone, Debug)]
pub struct Reading {
    /// The name of its curve.
    pub label: String,
    /// `None` if the run has no such value, like a latency if nothing succeeds.
    pub y: Option<f64>,
    /// The value that theory predicts, if it has one.
    pub theory: Option<f64>,
}

pub(super) fn write_stop(json: &mut Json, stop: Option<&Stop>) {
    let Some(stop) = stop else { return json.plain("null") };
    json.object(&[
        ("xLabel", &|json| json.text(&stop.x_label)),
        ("yLabel", &|json| json.text(&stop.y_label)),
        ("unit", &|json| json.text(&stop.unit)),
        ("value", &|json| json.text(&stop.value)),
        ("x", &|json| json.plain(stop.x)),
        ("readings", &|json| json.list(&stop.readings, write_reading)),
    ]);
}

fn write_reading(json: &mut Json, reading: &Reading) {
    json.object(&[
        ("label", &|json| json.text(&reading.label)),
        ("y", &|json| json.or_null(reading.y)),
        ("theory", &|json| json.or_null(reading.theory)),
    ]);
}

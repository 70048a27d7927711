//! A figure of what a model counts at the end of its runs, such as messages that were lost.

use super::data::SweepData;
use crate::plot::axis::{Axis, billionths};
use crate::plot::colour::line_colour;
use crate::plot::figure::{Drawing, PlotError, csv_cell};
use crate::plot::frame::{Frame, Mark};
use std::collections::BTreeSet;
use std::fmt::Write;

/// The share of the room of a setting that its bars take.
const FILLED: f64 = 0.8;

/// Draws a group of bars for each setting, with a bar for each count.
pub(super) fn counted(sweep: &SweepData) -> Result<(Drawing, String), PlotError> {
    let all = || sweep.settings.iter().flat_map(|runs| &runs.counted);
    let names: BTreeSet<&str> = all().map(|(name, _)| name.as_str()).collect();
    let colour = |place| line_colour(place, names.len());
    let width = FILLED / names.len().max(1) as f64;
    let mut csv = sweep.csv_header("counted,total,seeds");
    let mut bars = Vec::new();
    for (index, runs) in sweep.settings.iter().enumerate() {
        for (place, name) in names.iter().enumerate() {
            let Some(&(_, total)) = runs.counted.iter().find(|(other, _)| other == name) else { continue };
            let _ = writeln!(csv, "{}{},{total},{}", runs.csv_values(), csv_cell(name), runs.count());
            bars.push((colour(place), index as f64 + (1.0 - FILLED) / 2.0 + place as f64 * width, total));
        }
    }
    let labels: Vec<String> = sweep.settings.iter().map(|runs| sweep.label(runs)).collect();
    // The highest bar leaves room for its number.
    let heights = all().map(|(_, total)| billionths(*total as f64 * 1.1));
    let y = Axis::count(&format!("total of {}", sweep.seeds()), heights);
    let caption = |(place, name): (usize, &&str)| (Mark::Square(colour(place)), name.to_string());
    let frame = Frame {
        legend: names.iter().enumerate().map(caption).collect(),
        placeholder: bars.is_empty().then_some("no counts: the model has none"),
        ..sweep.frame(Axis::categories(&sweep.key_names(), &labels), y)
    };
    let drawing = frame.draw(&|plot| {
        bars.iter().try_for_each(|&(colour, left, total)| {
            plot.bar(colour, (left, left + width), billionths(total as f64) as f64, &total.to_string())
        })
    })?;
    Ok((drawing, csv))
}

//! Figures of medians over time, with their confidence bands and gaps.

use super::counts::{curves, estimate_cells};
use super::data::SweepData;
use super::runs::{BILLION, Measure, Runs, Step};
use crate::base::time::{Duration, Time};
use crate::plot::axis::Axis;
use crate::plot::figure::{Drawing, PlotError};
use crate::plot::frame::{Frame, LINE, Mark};
use plotters::style::RGBColor;
use std::fmt::Write;

/// With more settings than this, panels would be too low.
pub(super) const PANELS: usize = 5;

/// A line with gaps in the windows where too few runs have a value.
pub(super) struct Line {
    pub colour: RGBColor,
    pub width: u32,
    pub is_dashed: bool,
    /// The panel on which the line is drawn.
    pub panel: usize,
    steps: Vec<Step>,
    /// Whether some runs have values in a gap.
    hides_values: bool,
}

impl Line {
    /// Creates a line from the steps in which at least half of the runs have a value.
    pub fn new(colour: RGBColor, width: u32, runs: &Runs, steps: &[Step]) -> Line {
        let shown: Vec<Step> = steps.iter().filter(|step| 2 * step.seeds >= runs.count()).copied().collect();
        let hides_values = shown.len() < steps.len();
        Line { colour, width, is_dashed: false, panel: 0, hides_values, steps: shown }
    }

    /// Splits the line at its gaps.
    fn parts(&self) -> impl Iterator<Item = &[Step]> {
        self.steps.chunk_by(|a, b| a.to == b.from)
    }

    /// Returns whether another line hides this one: they are equal for more than half of the time in which one of them is
    /// above the axis. `highest` is the end of the axis.
    pub fn hides(&self, other: &Line, highest: u64) -> bool {
        let near = highest / 40;
        let steps = self.steps.iter().zip(&other.steps).map(|(a, b)| (a.value.median, b.value.median));
        let above: Vec<(u64, u64)> = steps.filter(|(a, b)| *a.max(b) > near).collect();
        2 * above.iter().filter(|(a, b)| a.abs_diff(*b) <= near).count() > above.len()
    }

    fn has_gap(&self, end: Time) -> bool {
        let (Some(first), Some(last)) = (self.steps.first(), self.steps.last()) else { return false };
        first.from > Time::ZERO || last.to < end || self.parts().count() > 1
    }
}

/// Returns the ends of the confidence band in each step of all lines.
pub(super) fn values(lines: &[Line]) -> impl Iterator<Item = u64> + '_ {
    lines.iter().flat_map(|line| &line.steps).flat_map(|step| <[u64; 2]>::from(step.value.range()))
}

/// Draws a line for each setting, with the value of `measure` in each window of time.
pub(super) fn by_window(sweep: &SweepData, measure: Measure) -> Result<(Drawing, String), PlotError> {
    let (column, scale, gap) = match measure {
        Measure::Availability => ("share", BILLION, "nothing finished"),
        Measure::Latency => ("latency_ms", 1e6, "nothing succeeded"),
        Measure::Throughput => ("operations_per_s", BILLION, "nothing succeeded"),
    };
    let mut csv = sweep.csv_header(&format!("window_start_s,{column},{column}_low,{column}_high,seeds"));
    // Latencies differ; what takes place is often the same, and lines would hide each other.
    let has_panels = measure != Measure::Latency && (2..=PANELS).contains(&sweep.settings.len());
    let mut lines = Vec::new();
    for (index, runs) in sweep.settings.iter().enumerate() {
        let steps = runs.by_window(measure);
        for Step { from, value, seeds, .. } in &steps {
            let cells = estimate_cells(Some(*value), scale);
            let _ = writeln!(csv, "{}{},{cells},{seeds}", runs.csv_values(), from.as_seconds());
        }
        let width = match measure {
            Measure::Availability if !has_panels => sweep.line_width(index),
            _ => LINE,
        };
        let mut line = Line::new(sweep.colour(index), width, runs, &steps);
        line.panel = if has_panels { index } else { 0 };
        lines.push(line);
    }
    let caption = |index: usize, runs: &Runs| match &lines[index] {
        line if !line.steps.is_empty() => sweep.label(runs),
        line if line.hides_values => format!("{}: values in too few seeds", sweep.label(runs)),
        _ => format!("{}: {}", sweep.label(runs), runs.why_no_latency()),
    };
    let (panels, mut legend) = match has_panels {
        true => (sweep.legend(caption), vec![sweep.legend_of_bands()]),
        false => (Vec::new(), sweep.legend_of_medians(caption)),
    };
    let end = end(sweep);
    if lines.iter().any(|line| line.has_gap(end)) {
        let most = if lines.iter().any(|line| line.hides_values) { " in most seeds" } else { "" };
        legend.push((Mark::TextOnly, format!("no line: {gap}{most}")));
    }
    let (y, unit) = match measure {
        Measure::Availability if has_panels => {
            (Axis::quantity(&sweep.availability(), 0, BILLION as u64), 1.0)
        }
        Measure::Availability => (Axis::share(&sweep.availability()), BILLION),
        Measure::Latency => {
            let mut axis = Axis::latency(values(&lines), 0.05);
            axis.title = format!("median {}", axis.title);
            (axis, 1.0)
        }
        Measure::Throughput => (Axis::count("operations per second", values(&lines)), 1.0),
    };
    let x = match measure {
        Measure::Throughput => Axis::time("time", end),
        Measure::Availability | Measure::Latency => Axis::invocations(end),
    };
    let bands = sweep.bands();
    let placeholder = sweep.placeholder(values(&lines).next().is_none());
    let frame = Frame { legend, panels, bands: &bands, placeholder, ..sweep.frame(x, y) };
    Ok((draw(&frame, &lines, unit)?, csv))
}

/// Draws lines with their confidence bands. A unit of the vertical axis is `unit` billionths.
pub(super) fn draw(frame: &Frame, lines: &[Line], unit: f64) -> Result<Drawing, PlotError> {
    let ends = |step: &Step| [step.from, step.to].map(|time| (time.as_nanoseconds() as f64, step.value));
    let part = |steps: &[Step]| curves(&steps.iter().flat_map(ends).collect::<Vec<_>>(), unit);
    let parts: Vec<_> =
        lines.iter().flat_map(|line| line.parts().map(move |steps| (line, part(steps)))).collect();
    frame.draw(&|plot| {
        parts.iter().try_for_each(|(line, [_, low, high])| {
            plot.panel(line.panel).fill_between(line.colour, low, high)
        })?;
        parts.iter().try_for_each(|(line, [medians, ..])| match line.is_dashed {
            true => plot.panel(line.panel).dashed_line(line.colour, medians),
            false => plot.panel(line.panel).line(line.colour, line.width, medians),
        })
    })
}

/// Returns where the time axis ends.
pub(super) fn end(sweep: &SweepData) -> Time {
    Time::ZERO + sweep.settings.iter().map(|runs| runs.duration).max().unwrap_or(Duration::ZERO)
}

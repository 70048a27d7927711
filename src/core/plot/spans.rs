//! A figure of measured times by size, such as the cost of a message as systems grow.

use super::axis::Axis;
use super::colour::line_colour;
use super::figure::{Figure, PlotError, csv_cell};
use super::frame::{Frame, LINE, Mark};
use crate::base::time::{Duration, nanoseconds_of};
use std::fmt::Write;

/// Draws a line of measured times for each name, over `sizes` at equal distances. `size` is the title of the
/// horizontal axis, and `span` that of the vertical one. Each size should be a multiple of the one before, so that
/// the horizontal axis is logarithmic.
///
/// The data is `SIZE,NAME_ns,…`, with one row for each size.
///
/// # Errors
/// If drawing fails.
///
/// # Panics
/// If a line does not have one time for each size.
#[track_caller]
pub fn spans(
    title: &str,
    (size, sizes): (&str, &[u64]),
    span: &str,
    lines: &[(&str, Vec<Duration>)],
) -> Result<Figure, PlotError> {
    for (name, line) in lines {
        assert!(line.len() == sizes.len(), "{name} has {} times for {} sizes", line.len(), sizes.len());
    }
    let columns: String =
        lines.iter().map(|(name, _)| format!(",{}", csv_cell(&format!("{name}_ns")))).collect();
    let mut csv = format!("{}{columns}\n", csv_cell(size));
    for (index, size) in sizes.iter().enumerate() {
        let _ = write!(csv, "{size}");
        lines.iter().for_each(|(_, line)| _ = write!(csv, ",{}", nanoseconds_of(line[index])));
        csv.push('\n');
    }
    let times = lines.iter().flat_map(|(_, line)| line).map(|time| nanoseconds_of(*time));
    let mut y = Axis::latency(times, 0.02);
    y.title = y.title.replacen("latency", span, 1);
    let labels: Vec<String> = sizes.iter().map(|size| with_commas(*size)).collect();
    let colour = |index| line_colour(index, lines.len());
    let caption = |(index, (name, _)): (usize, &(&str, _))| (Mark::Disc(colour(index)), name.to_string());
    let frame = Frame {
        legend: lines.iter().enumerate().map(caption).collect(),
        placeholder: (sizes.is_empty() || lines.is_empty()).then_some("nothing was measured"),
        ..Frame::new(title, Axis::categories(size, &labels), y)
    };
    let drawing = frame.draw(&|plot| {
        lines.iter().enumerate().try_for_each(|(index, (_, line))| {
            let point =
                |(place, time): (usize, &Duration)| (place as f64 + 0.5, nanoseconds_of(*time) as f64);
            let points: Vec<(f64, f64)> = line.iter().enumerate().map(point).collect();
            plot.line(colour(index), LINE, &points)?;
            points.iter().try_for_each(|point| plot.mark(Mark::Disc(colour(index)), plot.pixel(*point)))
        })
    })?;
    Ok(Figure::new("spans", drawing, csv))
}

/// Formats a number with commas between thousands.
fn with_commas(number: u64) -> String {
    match number / 1_000 {
        0 => number.to_string(),
        thousands => format!("{},{:03}", with_commas(thousands), number % 1_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_figure_says_what_is_measured_and_keeps_its_data() {
        let line = |nanoseconds: [u64; 2]| nanoseconds.map(Duration::from_nanos).to_vec();
        let lines = [("ours", line([200, 4_000])), ("theirs", line([50, 1_500]))];
        let figure = spans("Growth", ("nodes", &[10, 1_000_000]), "time", &lines).expect("a figure");
        assert_eq!(figure.csv, "nodes,ours_ns,theirs_ns\n10,200,50\n1000000,4000,1500\n");
        for text in ["Growth", "nodes", "1,000,000", "time (log scale)", "ours", "theirs", "100ns", "1us"] {
            assert!(figure.svg.contains(text), "{text}");
        }
    }

    #[test]
    fn thousands_are_separated_by_commas() {
        assert_eq!(
            [1, 999, 1_000, 100_000, 1_000_000].map(with_commas).join(" "),
            "1 999 1,000 100,000 1,000,000"
        );
    }
}

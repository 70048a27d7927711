//! Finds the data of a chart that a reader cannot see.

use super::chart::{Mark, Point, Series};
use super::marks::Area;

/// Returns warnings about series outside the axes or behind another, and about zeros on logarithmic axes.
pub(super) fn warnings(all: &[Series], area: &Area) -> Vec<String> {
    let mut warnings = Vec::new();
    for series in all.iter().filter(|series| is_outside(series, area)) {
        if !series.points.iter().all(|point| is_zero(point, area)) {
            let name = if series.name.is_empty() { "a series" } else { &series.name };
            warnings.push(format!("{name}: no point is inside the axes; x_range and y_range set them"));
        }
    }

    let is_line = |series: &&Series| matches!(series.mark, Mark::Joined(..)) && series.points.len() > 1;
    let lines = Vec::from_iter(all.iter().filter(is_line));
    for (index, series) in lines.iter().enumerate().filter(|(_, series)| !is_outside(series, area)) {
        if let Some(above) = lines[index + 1..].iter().find(|other| coincide(series, other, area)) {
            warnings
                .push(format!("{} is hidden behind {}, which has the same values", series.name, above.name));
        }
    }

    if all.iter().flat_map(|series| &series.points).any(|point| is_zero(point, area)) {
        warnings.push("a logarithmic axis leaves out the points at 0".to_string());
    }
    warnings
}

fn is_outside(series: &Series, area: &Area) -> bool {
    series.points.iter().all(|point| area.place(point).is_none())
}

/// Returns whether a logarithmic axis has no place for a point.
fn is_zero(point: &Point, area: &Area) -> bool {
    (area.x.is_log && point.x.middle <= 0.0) || (area.y.is_log && point.y.middle <= 0.0)
}

fn coincide(one: &Series, other: &Series, area: &Area) -> bool {
    let place = |point| area.place(point);
    one.points.iter().map(place).eq(other.points.iter().map(place))
}

//! Turns the references of a description into dashed series.

use super::axis::Axis;
use super::chart::{Chart, Mark, Point, Quantity, Scope, Series};
use super::colour::{BLACK, GREY, darker};
use super::description::Plot;
use super::reference::{CurveData, Reference};
use super::reference_table::axes_of;
use super::values::Unit;
use crate::base::formula::{Amount, FormulaError, Real};
use crate::base::variables::names_in;
use crate::tables::Reading;

/// The number of straight pieces of a formula's curve.
const PIECES: u32 = 400;

/// A formula whose series has no points yet, because they depend on the axes.
pub(super) struct Pending<'p> {
    /// The place of its series.
    place: usize,
    formula: &'p str,
}

/// Adds a series for each reference. `units` are the sizes of the units of the axes.
pub(super) fn add<'p>(
    chart: &mut Chart,
    plot: &'p Plot,
    units: (f64, f64),
    warnings: &mut Vec<String>,
    tables: &mut Vec<Reading>,
) -> Result<Vec<Pending<'p>>, String> {
    let references = plot.reference.as_deref().unwrap_or_default();
    let lines = Vec::from_iter(chart.series.iter().filter(|it| it.mark.is_line()).map(|it| it.colour));
    let is_paired = lines.len() > 1 && references.len() == lines.len();

    let mut pending = Vec::new();
    for (index, Reference { label, source }) in references.iter().enumerate() {
        if !chart.x.names.is_empty() && depends_on_x(source, &chart.x) {
            warnings.push(format!(
                "the reference `{label}` is left out: the x axis has names, and no numbers; vary a number or a variable"
            ));
            continue;
        }

        let points = match source {
            CurveData::Formula(formula) => {
                pending.push(Pending { place: chart.series.len(), formula });
                Vec::new()
            }
            CurveData::Points(points) => {
                points.iter().map(|(x, y)| Point::new(x * units.0, y * units.1)).collect()
            }
            CurveData::Table(table) => {
                let axes = axes_of(chart, [&plot.x_label, &plot.y_label], units);
                let (points, reading) = table.clone().points(&axes)?;
                warnings.extend(reading.warnings());
                tables.push(reading);
                points
            }
            CurveData::File(file) => {
                warnings.push(format!("the curve of {file} is left out: the file is not read here"));
                continue;
            }
        };
        let (mark, colour) = match is_paired {
            true => (Mark::Line(1), darker(lines[index])),
            false => (Mark::Line(index % 3 + 1), if index < 3 { BLACK } else { GREY }),
        };
        chart.series.push(Series { is_in_all_panels: true, ..Series::new(label, mark, colour, points) });
    }
    Ok(pending)
}

fn depends_on_x(source: &CurveData, x: &Quantity) -> bool {
    let CurveData::Formula(formula) = source else { return true };
    names_in(formula).any(|name| name == "x" || name == x.key)
}

impl Pending<'_> {
    /// Gives the series its points. If the lines of the chart differ in a variable of the formula, each gets a curve in its colour.
    pub(super) fn sample(
        &self,
        chart: &mut Chart,
        x: &Axis,
        y_unit: f64,
        warnings: &mut Vec<String>,
    ) -> Result<(), String> {
        let label = chart.series[self.place].name.clone();
        let mut curves: Vec<(Vec<Point>, &Scope)> = Vec::new();
        for scope in &chart.scopes {
            let points = self.points(chart, scope, x, y_unit);
            curves.push((points.map_err(|why| format!("the reference `{label}`: {why}"))?, scope));
        }

        let heights = |points: &[Point]| Vec::from_iter(points.iter().map(|point| point.y.middle.to_bits()));
        let highest =
            curves.iter().flat_map(|(points, _)| points).fold(0.0, |high, it| it.y.middle.max(high));
        let has_high_data = chart.series.iter().flat_map(|it| &it.points).any(|it| it.y.middle > 0.1);
        if chart.y.unit == Unit::Percent && y_unit == 0.01 && highest <= 0.01 && has_high_data {
            warnings.push(format!(
                "the reference `{label}` is read as percent, like its axis; multiply it by 100, or set y_unit=fraction"
            ));
        }

        if curves.iter().all(|(points, _)| heights(points) == heights(&curves[0].0)) {
            chart.series[self.place].points = curves.swap_remove(0).0;
            return Ok(());
        }
        let mark = chart.series[self.place].mark;
        let of_line = |(points, scope): (Vec<Point>, &Scope)| Series {
            panel: scope.panel,
            ..Series::new("", mark, darker(scope.colour), points)
        };
        let curves = Vec::from_iter(curves.into_iter().map(of_line));
        chart.series.extend(curves);
        Ok(())
    }

    fn points(&self, chart: &Chart, scope: &Scope, x: &Axis, y_unit: f64) -> Result<Vec<Point>, String> {
        let places = (0..=PIECES).map(|piece| x.at(f64::from(piece) / f64::from(PIECES)));
        let point = |at: f64| {
            // `x` is in the unit of the axis, but a variable has its own.
            let power = f64::from(chart.x.unit.seconds().is_some()) - f64::from(chart.x.is_rate);
            let key = Amount::new(Real::Approximate(at * x.unit), power);
            let given = [("x", Amount::number(Real::Approximate(at))), (chart.x.key.as_str(), key)];

            let amount =
                scope.variables.values_with(&given).evaluate(self.formula).map_err(|error| match error {
                    FormulaError::Unknown(name) => {
                        format!("`{name}` is unknown, or changes along a line without being the x axis")
                    }
                    invalid => invalid.to_string(),
                })?;
            let height = height(amount, &chart.y, y_unit)?;
            Ok(Point::new(at * x.unit, if height >= 0.0 && height.is_finite() { height } else { f64::NAN }))
        };
        places.filter(|at| *at >= 0.0).map(point).collect()
    }
}

/// Converts the result of a formula to a value of the chart. A plain number is in the unit of the axis.
fn height(amount: Amount, axis: &Quantity, unit: f64) -> Result<f64, String> {
    let power_of_axis = if axis.unit.seconds().is_some() { 1.0 } else { -1.0 };
    if amount.has_power(0.0) {
        Ok(amount.value * unit)
    } else if amount.has_power(power_of_axis) && axis.unit != Unit::Percent {
        Ok(amount.value)
    } else {
        Err(format!("the result is {}, which the axis `{}` cannot show", amount.kind(), axis.name()))
    }
}

//! Axes: their unit, range and ticks, and the position of each value.

use super::chart::{Form, Quantity};
use super::description::Plot;
use super::values::{Scale, Unit};
use crate::base::units::significant;

/// The margin at each end of an axis, as a fraction of the data's range. Marks stay clear of the frame.
const MARGIN: f64 = 0.035;

/// The keys of a description for one axis, after its name: `x` or `y`.
pub(super) struct Keys<'a>(
    pub char,
    pub Option<&'a str>,
    pub Option<Unit>,
    pub Option<Scale>,
    pub Option<(f64, f64)>,
);

impl<'a> Keys<'a> {
    pub(super) fn x(plot: &'a Plot) -> Keys<'a> {
        Keys('x', plot.x_label.as_deref(), plot.x_unit, plot.x_scale, plot.x_range)
    }

    pub(super) fn y(plot: &'a Plot) -> Keys<'a> {
        Keys('y', plot.y_label.as_deref(), plot.y_unit, plot.y_scale, plot.y_range)
    }

    /// Returns whether the data may choose the unit. A label and a range are written for the usual one.
    pub(super) fn leave_unit_open(&self) -> bool {
        matches!(self, Keys(_, None, None, _, None))
    }

    /// Returns the size of the unit in the values of a chart, and its symbol.
    pub(super) fn unit(&self, quantity: &Quantity) -> Result<(f64, String), String> {
        let size = |unit: Unit| unit.seconds().unwrap_or(if unit == Unit::Percent { 0.01 } else { 1.0 });
        let (name, usual) = (self.0, quantity.unit);
        if !quantity.names.is_empty() && (self.2.is_some() || self.3.is_some() || self.4.is_some()) {
            return Err(format!("the {name} axis has names, so it takes no unit, scale or range"));
        }
        match self.2.unwrap_or(usual) {
            Unit::Multiple(factor) if (1e-12..1e12).contains(&factor) => {
                Ok((factor * size(usual), format!("× {factor} {}", usual.symbol()).trim().to_string()))
            }
            Unit::Multiple(factor) => Err(format!("{name}_unit is {factor}: expected a number above 0")),
            unit if unit.seconds().is_some() == usual.seconds().is_some() => {
                let period = quantity.per.map_or(1.0, |(_, unit)| size(unit));
                Ok((size(unit) / period, unit.symbol().into()))
            }
            _ if usual.seconds().is_some() => {
                Err(format!("{name}_unit: expected a unit of time, such as ms"))
            }
            _ => Err(format!("{name}_unit: the axis shows no durations; expected %, fraction or a number")),
        }
    }

    pub(super) fn label(&self, quantity: &Quantity) -> Result<String, String> {
        let (_, symbol) = self.unit(quantity)?;
        let name = quantity.name();
        let usual = if symbol.is_empty() { name } else { format!("{name} ({symbol})") };
        Ok(self.1.map_or(usual, str::to_string))
    }
}

pub(super) struct Axis {
    /// The size of its unit in the values of a chart.
    pub unit: f64,
    pub is_log: bool,
    /// Its ends in its unit, after the logarithm if it is logarithmic.
    ends: (f64, f64),
    /// The value and the text of each tick.
    pub ticks: Vec<(f64, String)>,
}

impl Axis {
    /// Creates an axis that includes `values`, with about `most` steps between its ticks.
    pub(super) fn new(quantity: &Quantity, keys: &Keys, values: &[f64], most: i32) -> Result<Axis, String> {
        let (&Keys(name, _, _, scale, range), (unit, _)) = (keys, keys.unit(quantity)?);
        if !quantity.names.is_empty() {
            let ticks = (1..).map(f64::from).zip(quantity.names.iter().cloned()).collect();
            return Ok(Axis { unit, is_log: false, ends: (0.5, quantity.names.len() as f64 + 0.5), ticks });
        }
        let extremes = |values: &mut dyn Iterator<Item = &f64>| {
            let values = values.map(|value| value / unit).filter(|value| value.abs() < 1e30);
            let (low, high) =
                values.map(|value| (value, value)).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)))?;
            Some((significant(low, 12), significant(high, 12)))
        };
        let (low, high) = range.or(extremes(&mut values.iter())).unwrap_or_default();
        let is_wide = quantity.form == Form::Wide && spans_decades(range, unit, values);
        let is_log = scale.map_or(is_wide, |scale| scale == Scale::Log);
        let is_ascending = high - low > 1e-9 * high.abs().max(1e-9) && high - low < 1e30;
        let (low, high) = match range {
            Some(_) if !is_ascending || is_log && low <= 0.0 => {
                let expected = if is_log { "two ascending numbers above 0" } else { "two ascending numbers" };
                return Err(format!("{name}_range is [{low}, {high}]: expected {expected}"));
            }
            Some(range) => range,
            None if is_log => {
                extremes(&mut values.iter().filter(|value| **value > 0.0)).unwrap_or((1.0, 10.0))
            }
            None => {
                // Heights are compared with zero. Widths are not, so a horizontal axis only goes a little beyond its data.
                let reach = (high - low) / 7.0;
                let is_kept = name == 'y' || quantity.form == Form::Time || reach == 0.0;
                let is_near =
                    |value: &&f64| is_kept || (low - reach..=high + reach).contains(&(**value / unit));
                extremes(&mut values.iter().chain(quantity.includes.iter().filter(is_near)))
                    .unwrap_or_default()
            }
        };
        let high = if high > low { high } else { low + low.abs().max(1.0) };
        let is_whole = quantity.form == Form::Whole && high - low >= 1.0 && unit == 1.0;
        // A vertical axis has room for few ticks, so it needs finer choices.
        let digits: &[f64] = if name == 'y' { &[1.0, 2.0, 2.5, 5.0] } else { &[1.0, 2.0, 5.0] };
        let mut ticks = match is_log && high >= 4.0 * low {
            true => logarithmic_ticks(low, high, most),
            false => linear_ticks(low, high, most, digits, is_whole),
        };
        ticks.retain(|tick| !is_log || *tick > 0.0);

        let position = |value: f64| if is_log { libm::log10(value) } else { value };
        let room = if quantity.form == Form::Time { 0.0 } else { (position(high) - position(low)) * MARGIN };
        let mut ends = (position(low) - room, position(high) + room);
        let is_inside =
            |tick: &f64, (from, to): (f64, f64)| (from - 1e-9..=to + 1e-9).contains(&position(*tick));
        // A single tick gives no scale.
        if ticks.iter().filter(|tick| is_inside(tick, ends)).count() < 2 && range.is_none() {
            ends =
                (ends.0.min(position(ticks[0]) - room), ends.1.max(position(ticks[ticks.len() - 1]) + room));
        }
        ticks.retain(|tick| is_inside(tick, ends));
        let ticks = ticks.into_iter().map(|tick| (tick * unit, with_commas(tick))).collect();
        Ok(Axis { unit, is_log, ends, ticks })
    }

    /// Removes the margin below zero, so that bars stand on the other axis.
    pub(super) fn grounded(self) -> Axis {
        let low = if self.is_log { self.ends.0 } else { self.ends.0.max(0.0) };
        Axis { ends: (low, self.ends.1), ..self }
    }

    /// Returns the position of a value, which is from 0 to 1 if the axis includes it.
    pub(super) fn share(&self, value: f64) -> f64 {
        let position =
            if self.is_log { libm::log10((value / self.unit).max(1e-99)) } else { value / self.unit };
        if value.is_nan() { value } else { (position - self.ends.0) / (self.ends.1 - self.ends.0) }
    }

    /// Returns the value at a position, in the unit of the axis.
    pub(super) fn at(&self, share: f64) -> f64 {
        let position = self.ends.0 + share * (self.ends.1 - self.ends.0);
        if self.is_log { libm::exp10(position) } else { position }
    }
}

/// Returns whether values cover two decades, and a linear axis would crowd half of them into its first tenth, although they differ
/// by a factor of two. Values that differ less are one baseline, which a linear axis shows well.
pub(super) fn spans_decades(range: Option<(f64, f64)>, unit: f64, values: &[f64]) -> bool {
    let values = Vec::from_iter(values.iter().map(|value| value / unit).filter(|value| value.is_finite()));
    let extremes = values.iter().fold((f64::MAX, 0.0), |(low, high), it| (it.min(low), it.max(high)));
    let (low, high) = range.unwrap_or(extremes);

    let crowded = Vec::from_iter(values.iter().filter(|value| **value <= high / 10.0));
    let is_baseline = crowded.iter().all(|value| **value < 2.0 * low);
    low > 0.0 && high >= 100.0 * low && 2 * crowded.len() >= values.len() && !is_baseline
}

/// Returns `digits` times every `step`th power of ten, in ascending order.
fn round_numbers(digits: &[f64], step: usize) -> impl Iterator<Item = f64> {
    (-30..31).step_by(step).flat_map(move |power| {
        digits.iter().map(move |digit| significant(digit * libm::exp10(power.into()), 3))
    })
}

/// Returns ticks at multiples of a round step, from at most `low` to at least `high`.
fn linear_ticks(low: f64, high: f64, most: i32, digits: &[f64], is_whole: bool) -> Vec<f64> {
    let fits = |step: &f64| {
        (high - low) / step <= f64::from(most.max(1)) + 1e-9 && (step.fract() == 0.0 || !is_whole)
    };
    let step = round_numbers(digits, 1).find(fits).unwrap_or(high - low);
    let (first, last) = ((low / step + 1e-9).floor(), (high / step - 1e-9).ceil());
    (0..=(last - first) as u32).map(|index| significant((first + f64::from(index)) * step, 12)).collect()
}

/// Returns ticks at round numbers, from at most `low` to at least `high`.
fn logarithmic_ticks(low: f64, high: f64, most: i32) -> Vec<f64> {
    let ticks = |(digits, step): (&[f64], usize)| {
        let all: Vec<f64> = round_numbers(digits, step).collect();
        let first = all.partition_point(|tick| *tick <= low).saturating_sub(1);
        all[first..=all.partition_point(|tick| *tick < high).clamp(first, all.len() - 1)].to_vec()
    };
    let choices = [(&[1.0, 2.0, 5.0][..], 1), (&[1.0, 3.0], 1), (&[1.0], 1), (&[1.0], 2), (&[1.0], 3)];
    let fitting = choices.into_iter().map(ticks).find(|ticks| ticks.len() as i32 <= most.max(4) + 2);
    fitting.unwrap_or_else(|| ticks((&[1.0], 10)))
}

/// Formats a number, with commas between thousands if it is whole and has five digits.
pub(super) fn with_commas(number: f64) -> String {
    let mut text = (number + 0.0).to_string();
    if number >= 1e4 && number.fract() == 0.0 {
        (1..text.len()).rev().skip(2).step_by(3).for_each(|at| text.insert(at, ','));
    }
    text
}

/// Formats a measured value as a whole number from 100 on, and else with three digits, or more so that it stays below 100.
pub(super) fn number(value: f64) -> String {
    let short = (3..9).map(|digits| significant(value, digits)).find(|short| *short < 100.0);
    with_commas(short.unwrap_or(value.round()))
}

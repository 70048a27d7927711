//! The charts that compare settings by measures over whole runs: lines, bars, points, heat maps and distributions.

use super::data::{Key, SweepData};
use super::theory;
use crate::base::sort::ColdSort;
use crate::base::sorted::Map;
use crate::base::units::significant;
use crate::measure::counts::{Bound, estimate_cells};
use crate::measure::grouping::STAGES;
use crate::measure::quantity::Measure;
use crate::measure::runs::Runs;
use crate::plot::axis::{Keys, number, spans_decades};
use crate::plot::chart::{Caption, Chart, Form, Mark, Point, Quantity, Series, Value, latency_text};
use crate::plot::colour::{BLACK, GREY, PALE, line_colour, scale_colour};
use crate::plot::drawing::PlotError;
use crate::plot::lines::{cdf, cumulative, thinned};
use crate::plot::presets::Complete;
use crate::plot::values::{Kind, Unit};
use crate::tables::csv::csv_cell;
use std::fmt::Write;

/// Below this availability, in billionths, latencies that leave out the other operations are marked.
const RELIABLE_FROM: u64 = 990_000_000;
/// With more points than this, only the Pareto-optimal ones are named.
const MAX_NAMES: usize = 12;
/// With more distributions than this, their percentiles would make the legend too large.
const MAX_WITH_RANKS: usize = 2;
/// The number of patterns of lines that are easy to tell apart, with the solid one.
const PATTERNS: usize = 3;
/// The share of the room of a value that its bars take.
const FILLED: f64 = 0.8;

/// Returns the CSV table of `measures`, each with the ends of its band. A measure `x` has none.
fn table(
    sweep: &SweepData,
    settings: &[&Runs],
    x: Option<&Measure>,
    measures: &[Measure],
    kind: Kind,
) -> String {
    // The names of the ends are those of the released files.
    let columns = |measure: &Measure| {
        let (column, _) = measure.column();
        let ends = ["low", "high"].map(|end| match (kind, measure.quantity(), column.split_once('_')) {
            (_, "gauge" | "count", _) => format!("{column} {end}"),
            (Kind::Line | Kind::Bars, "latency", _) => format!("{measure}_{end}_ms"),
            (_, "downtime", _) => column.replace("_ms", &format!("_{end}_ms")),
            _ if matches!(measure, Measure::TimeServed | Measure::OperationsServed) => {
                format!("{column}_{end}")
            }
            (Kind::HeatMap, ..) | (.., None) => format!("{column}_{end}"),
            (.., Some((first, _))) => format!("{first}_{end}"),
        });
        [&column, &ends[0], &ends[1]].map(|name| csv_cell(name)).join(",")
    };
    let is_predicted = |it: &&Measure| settings.iter().any(|runs| runs.shown.theory.value(it).is_some());
    let predicted = Vec::from_iter(measures.iter().filter(is_predicted));
    let head = x.map(|x| csv_cell(&x.column().0)).into_iter().chain(measures.iter().map(columns));
    let head = head.chain(predicted.iter().map(|it| csv_cell(&format!("theory_{}", it.column().0))));
    let mut csv = sweep.csv_header(&Vec::from_iter(head).join(","));
    for runs in settings {
        let first = x.map(|x| {
            runs.value(x).map(|it| (it.billionths as f64 / x.column().1).to_string()).unwrap_or_default()
        });
        let cells =
            first.into_iter().chain(measures.iter().map(|it| estimate_cells(runs.value(it), it.column().1)));
        let of_theory = |it: &&Measure| {
            Some(significant(runs.shown.theory.value(it)? * 1e9 / it.column().1, 6).to_string())
        };
        let cells = cells.chain(predicted.iter().map(|it| of_theory(it).unwrap_or_default()));
        let _ = writeln!(csv, "{}{}", runs.csv_values(), Vec::from_iter(cells).join(","));
    }
    csv
}

fn table_of_counts(sweep: &SweepData) -> String {
    let mut csv = sweep.csv_header("counted,total,seeds");
    for runs in &sweep.settings {
        for (name, total) in &runs.shown.counted {
            let _ = writeln!(csv, "{}{},{total},{}", runs.csv_values(), csv_cell(name), runs.count());
        }
    }
    csv
}

/// Returns the measure at `place` of those that one stands for, with its axis. Without one, it has no values.
fn single(
    sweep: &SweepData,
    it: &Complete,
    measure: &Measure,
    place: usize,
) -> Result<(Measure, Quantity), PlotError> {
    let (all, axis) = sweep.axis(it, std::slice::from_ref(measure))?;
    let Some(one) = all.get(place) else {
        return Ok((measure.clone(), axis));
    };
    Ok((one.clone(), sweep.axis(it, std::slice::from_ref(one))?.1))
}

/// Returns whether a measure is a latency that says nothing about many of the operations.
fn lacks_latencies(runs: &Runs, measure: &Measure) -> bool {
    // A named duration has its length even if it is late.
    if measure.quantity() != "latency" || runs.shown.is_duration {
        return false;
    }

    // A closed loop invokes few operations during an outage.
    let counts_all = *measure != Measure::Mean && !runs.has_closed_loops() && ranked(runs) >= 0.99;
    !counts_all && availability(runs).is_some_and(|it| it < RELIABLE_FROM)
}

/// Returns the fraction of the operations that percentiles count.
fn ranked(runs: &Runs) -> f64 {
    let count = match runs.is_unpooled() {
        true => runs.latencies().total() as f64,
        false => runs.pooled.all.whole.latencies.total(),
    };
    count / runs.operations() as f64
}

/// Returns the availability of a setting, in billionths.
fn availability(runs: &Runs) -> Option<u64> {
    Some(runs.value(&Measure::Availability).or(runs.availability.over_seeds())?.billionths)
}

/// Returns whether a setting has a point for a measure that is hollow. An arrow never is.
pub(super) fn is_hollow(runs: &Runs, measure: &Measure) -> bool {
    lacks_latencies(runs, measure) && runs.value(measure).is_some_and(|value| value.bound.is_none())
}

/// Returns the meaning of the hollow points among those of these settings, if there are any: `only 62 to 97 % available`.
fn meaning_of_hollow(settings: &[&Runs], y: &[Measure]) -> Option<String> {
    let hollow = settings.iter().filter(|runs| y.iter().any(|y| is_hollow(runs, y)));
    let percents = Vec::from_iter(hollow.filter_map(|runs| Some(availability(runs)? / 10_000_000)));
    let lowest = percents.iter().min()?;
    let highest = percents.iter().max()?;

    let range = if lowest == highest { lowest.to_string() } else { format!("{lowest} to {highest}") };
    Some(format!("only {range} % available"))
}

/// Returns the settings in the order of the key `along`, in the direction in which `x` rises. If `x` is a measure, a line can turn back.
fn ordered<'a>(sweep: &SweepData<'a>, it: &Complete, x: &dyn Fn(&Runs) -> Option<f64>) -> Vec<&'a Runs> {
    let along = it.along;
    let mut settings = sweep.settings.clone();
    let Some(key) = along else { return settings };
    let (_, numbers) = sweep.positions(&sweep.keys[key], &it.plot);
    settings.cold_sort_by(|a, b| numbers[sweep.place(a, key)].total_cmp(&numbers[sweep.place(b, key)]));

    let is_on_first_line = |runs: &&&Runs| sweep.label(runs, along) == sweep.label(settings[0], along);
    let mut of_first_line = settings.iter().filter(is_on_first_line).filter_map(|runs| x(runs));
    if of_first_line.next().zip(of_first_line.next_back()).is_some_and(|(first, last)| first > last) {
        settings.reverse();
    }
    settings
}

/// Returns lines or bars along one key, for each measure and each combination of the other keys.
pub(super) fn lines(sweep: &SweepData, it: &Complete) -> Result<Chart, PlotError> {
    let (y, mut y_axis) = sweep.axis(it, &it.y)?;
    let measured = (!it.x.quantity().is_empty()).then(|| single(sweep, it, &it.x, 0)).transpose()?;
    let (mut x_axis, places) = match (&measured, it.along) {
        (Some((_, axis)), _) => (axis.clone(), Vec::new()),
        (None, Some(key)) => key_axis(sweep, &sweep.keys[key], it),
        (None, None) => (Quantity::names("", vec![String::new()]), Vec::new()),
    };
    let measured = measured.map(|(x, _)| x);
    let x = |runs: &Runs| match &measured {
        Some(x) => runs.value(x).map(|value| Value::from(value).middle),
        None => Some(it.along.map_or(1.0, |key| places[sweep.place(runs, key)])),
    };
    let mut names: Vec<String> = Vec::new();
    for name in sweep.settings.iter().map(|runs| sweep.label(runs, it.along)) {
        names.extend((!names.contains(&name)).then_some(name));
    }
    let settings = ordered(sweep, it, &x);
    let (is_latency, count, mut series) =
        (it.y[0].quantity() == "latency", names.len() * y.len(), Vec::new());
    let mut curves = Vec::new();
    for index in 0..count {
        let line = index / y.len();
        let place = index % y.len();
        let point = |runs: &&Runs| {
            let (mut x, width) = (Value::from(x(runs)?), FILLED / count as f64);
            if it.kind == Kind::Bars {
                let left = x.middle - FILLED / 2.0 + index as f64 * width;
                x = Value::between(left + width / 2.0, [left, left + width]);
            }
            Some(Point { x, y: runs.value(&y[place])?.into(), is_hollow: is_hollow(runs, &y[place]) })
        };
        let own = || settings.iter().filter(|runs| sweep.label(runs, it.along) == names[line]);
        let links =
            own().filter_map(|runs| sweep.link(runs, &y[place], extent(point(runs)?, it.kind))).collect();
        let parts =
            [names[line].clone(), if y.len() > 1 { y[place].label_in(sweep.words()) } else { String::new() }];
        let name = Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty())).join(", ");
        let (mark, colour) = match it.kind {
            Kind::Bars => (Mark::Bar, line_colour(index, count)),
            _ if names.len() == 1 => (Mark::Joined(place, 0), line_colour(place, y.len())),
            _ => (Mark::Joined(line, place), line_colour(line, names.len())),
        };

        let over_bar = |runs: &&Runs| {
            let ([left, right], height) = (point(runs)?.x.ends, runs.shown.theory.value(&y[place])?);
            Some([Point::new(left, height), Point::new(right, height), Point::new(right, f64::NAN)])
        };
        let curve = match it.kind {
            _ if it.plot.reference.is_some() => Vec::new(),
            Kind::Bars => own().filter_map(over_bar).flatten().collect(),
            _ => predicted(sweep, it, own().copied(), measured.as_ref(), &y[place]),
        };
        // Straight lines between the points would seem to contradict the curve.
        let mark = match mark {
            Mark::Joined(symbol, _) if curve.len() > 1 => Mark::Unjoined(symbol),
            _ => mark,
        };
        curves.push((if it.kind == Kind::Bars { BLACK } else { colour }, curve));
        series.push(Series { links, ..Series::new(name, mark, colour, own().filter_map(point).collect()) });
    }
    let (with, without): (Vec<&Runs>, _) =
        settings.iter().partition(|runs| y.iter().any(|y| runs.value(y).is_some()));
    let hollow = meaning_of_hollow(&with, &y);
    if it.kind == Kind::Bars {
        y_axis.form = if y_axis.form == Form::Wide { Form::Linear } else { y_axis.form };
        series.extend(hollow.map(|meaning| Series::note(format!("hollow: {meaning}"))));
    } else if it.y[0].is_good() && it.y[0].quantity() == "fraction" {
        fit_availability(&mut y_axis, series.iter().flat_map(|series| &series.points));
    } else if let Some(meaning) = hollow {
        series.push(Series::new(meaning, Mark::Ring, GREY, Vec::new()));
    }
    if measured.is_none() && !with.is_empty() {
        x_axis.without_points = without.iter().filter_map(|runs| x(runs)).collect();
    }
    let captions = if with.is_empty() { Vec::new() } else { without_values(sweep, it, &with, &without) };
    let has_operations = is_latency && it.plot.of.as_deref().is_none_or(|of| STAGES.contains(&of));
    let columns = Vec::from_iter(y.iter().cloned().chain(has_operations.then_some(Measure::Availability)));
    let csv = match &measured {
        _ if it.y == [Measure::Counts] => table_of_counts(sweep),
        Some(x) => table(sweep, &settings, Some(x), &columns, it.kind),
        None => table(sweep, &sweep.settings, None, &columns, it.kind),
    };
    Ok(Chart { captions, theory: theory::series(curves), ..Chart::new(x_axis, y_axis, series, csv) })
}

/// Returns the curve from theory for the settings of a line.
fn predicted<'r>(
    sweep: &SweepData,
    it: &Complete,
    settings: impl Iterator<Item = &'r Runs>,
    x: Option<&Measure>,
    y: &Measure,
) -> Vec<Point> {
    let Some(along) = it.along else { return Vec::new() };
    let key = &sweep.keys[along];
    let (axis, numbers) = sweep.positions(key, &it.plot);
    // An axis of names has no places between its values.
    let onward = if axis.names.is_empty() { key.name.as_str() } else { "" };
    let theories = settings.map(|runs| (numbers[sweep.place(runs, along)], &runs.shown.theory));
    theory::curve(theories.collect(), onward, x, y)
}

/// Names the settings `without` a value, by their reason. Where no line has one, the value of the key along them is enough,
/// and so is the name of a line that has none at all.
fn without_values(sweep: &SweepData, it: &Complete, with: &[&Runs], without: &[&Runs]) -> Vec<Caption> {
    let mut by_reason: Map<&str, Vec<String>> = Map::new();
    for runs in without {
        let is_alone = |key: &usize| with.iter().all(|other| other.values[*key] != runs.values[*key]);
        let line = sweep.label(runs, it.along);
        let label = match it.along.filter(is_alone) {
            Some(key) => sweep.setting(&sweep.keys[key], &runs.values[key]),
            None if with.iter().all(|other| sweep.label(other, it.along) != line) => line,
            None => sweep.label(runs, None),
        };
        let why =
            if it.y[0].quantity() == "latency" { runs.why_no_latency() } else { "nothing was measured" };
        let labels = by_reason.entry(why).or_default();
        labels.extend((!labels.contains(&label)).then_some(label));
    }
    let notes = by_reason.iter().map(|(why, labels)| format!("No value for {}: {why}.", labels.join("; ")));
    notes.map(Caption::Note).collect()
}

/// Returns the horizontal axis of a key, and the place of each value.
fn key_axis(sweep: &SweepData, key: &Key, it: &Complete) -> (Quantity, Vec<f64>) {
    if it.kind != Kind::Line {
        return sweep.categories(key);
    }
    let (mut axis, places) = sweep.positions(key, &it.plot);
    // The name of a variable does not tell whether it is a fraction.
    let is_variable = sweep.settings.iter().any(|runs| runs.shown.variables.0.contains_key(key.variable()));
    if is_variable && key.values.iter().all(|value| value.ends_with('%')) {
        axis.unit = Unit::Percent;
    }
    (axis, places)
}

/// Lets an axis of availability begin at its data. One over less than 1 % would show differences that do not matter.
fn fit_availability<'p>(axis: &mut Quantity, points: impl Iterator<Item = &'p Point>) {
    let lowest = points.map(|point| point.y.middle).fold(1.0, f64::min);
    if (0.25..0.99).contains(&lowest) {
        axis.includes = vec![1.0];
    }
}

/// Returns the room that the mark of a point takes, without its band.
fn extent(Point { x, y: Value { middle, .. }, .. }: Point, kind: Kind) -> Point {
    match kind {
        Kind::Bars => Point::new(x, Value::between(middle, [0.0, middle])),
        _ => Point::new(x.middle, middle),
    }
}

/// Returns 1 if higher values of a measure are better, and else -1.
fn direction(measure: &Measure) -> f64 {
    if measure.is_good() { 1.0 } else { -1.0 }
}

/// Returns a named point for each setting. Of all gauges, `y` is the first and `x` the second.
pub(super) fn points(sweep: &SweepData, it: &Complete) -> Result<Chart, PlotError> {
    let has_both = it.x == it.y[0] && matches!(it.x, Measure::Gauges | Measure::Counts);
    let (x, x_axis) = single(sweep, it, &it.x, usize::from(has_both))?;
    let (y, mut y_axis) = single(sweep, it, &it.y[0], 0)?;
    let tells_staleness = x.quantity() == "latency" && y == Measure::Availability;
    let (mut series, mut notes) = (Vec::new(), Vec::new());
    for (index, runs) in sweep.settings.iter().enumerate() {
        let stale = if tells_staleness { runs.value(&Measure::StaleReads) } else { None };
        let stale =
            stale.map(|share| format!(": {} % stale reads", significant(share.billionths as f64 / 1e7, 2)));
        let (name, colour) = (sweep.label(runs, None), line_colour(index, sweep.settings.len()));
        let Some(point) = runs.value(&x).zip(runs.value(&y)).map(|(x, y)| Point::new(x, y)) else {
            notes.push(Series::note(name + ": no value"));
            continue;
        };
        let links = [&x, &y].into_iter().filter_map(|it| sweep.link(runs, it, extent(point, Kind::Points)));
        let name = name + &stale.unwrap_or_default();
        series.push(Series { links: links.collect(), ..Series::new(name, Mark::Named, colour, vec![point]) });
    }
    let merit = |point: Point| (point.x.middle * direction(&x), point.y.middle * direction(&y));
    let all = Vec::from_iter(series.iter().map(|it| merit(it.points[0])));
    for (index, point) in all.iter().enumerate().filter(|_| all.len() > MAX_NAMES) {
        let is_beaten = all.iter().any(|other| other != point && other.0 >= point.0 && other.1 >= point.1);
        match all.iter().filter(|other| *other == point).count() - 1 {
            _ if is_beaten || all[..index].contains(point) => series[index].name.clear(),
            0 => {}
            equal => series[index].name += &format!(" and {equal} more"),
        }
    }
    if y == Measure::Availability {
        fit_availability(&mut y_axis, series.iter().flat_map(|series| &series.points));
    }
    series.extend((all.len() > MAX_NAMES).then(|| Series::note("labelled: the Pareto front")));
    series.extend(notes.into_iter().filter(|_| !all.is_empty()));
    Ok(Chart::new(x_axis, y_axis, series, table(sweep, &sweep.settings, None, &[x, y], Kind::Points)))
}

/// Returns a cell for each combination of two keys, with its value as a number and as a colour. Better values are lighter.
pub(super) fn heat_map(sweep: &SweepData, it: &Complete) -> Result<Chart, PlotError> {
    let ((measure, mut axis), across) = (single(sweep, it, &it.y[0], 0)?, it.along.unwrap_or(0));
    axis.fit(sweep.settings.iter().filter_map(|runs| Some(Value::from(runs.value(&measure)?).middle)));
    let keys = Keys('y', None, None, None, None);
    let (unit, _) = keys.unit(&axis).map_err(PlotError::Invalid)?;
    let label = keys.label(&axis).map_err(PlotError::Invalid)?;
    let value = |runs: &Runs| runs.value(&measure).map(|value| Value::from(value).middle / unit);
    let values = Vec::from_iter(sweep.settings.iter().filter_map(|runs| value(runs)));
    let (low, high) =
        values.iter().copied().fold((f64::MAX, f64::MIN), |(low, high), it| (low.min(it), high.max(it)));
    let is_log = axis.form == Form::Wide && spans_decades(None, 1.0, &values);
    let position = |it: f64| if is_log { libm::log10(it) } else { it };
    let mut series = vec![Series::note(label)];
    for runs in sweep.settings.iter().filter(|_| low <= high) {
        let [x, y] = [across, 1 - across].map(|key| sweep.place(runs, key) as f64 + 1.0);
        let [x, y] = [x, y].map(|middle| Value::between(middle, [middle - 0.5, middle + 0.5]));
        let (text, colour) = value(runs).map_or(("none".to_string(), PALE), |value| {
            let range = position(high) - position(low);
            let share = if low < high { (position(value) - position(low)) / range } else { 0.5 };
            let mut text =
                Bound::sign(runs.value(&measure).and_then(|it| it.bound)).to_string() + &number(value);
            if runs.value(&measure).is_some_and(|it| Value::from(it).is_open()) {
                text.push('*');
            }
            if is_hollow(runs, &measure) {
                text = format!("({text})");
            }
            (text, scale_colour(0.5 + (share - 0.5) * direction(&measure)))
        });
        let links = Vec::from_iter(sweep.link(runs, &measure, Point::new(x, y)));
        series.push(Series { links, ..Series::new(text, Mark::Cell, colour, vec![Point::new(x, y)]) });
    }
    let [x, y] = [across, 1 - across].map(|key| sweep.categories(&sweep.keys[key]).0);
    let signs = [('(', "In brackets: under 99 % available."), ('*', "* The data gives no upper bound.")];
    let used = signs.iter().filter(|(sign, _)| series[1..].iter().any(|cell| cell.name.contains(*sign)));
    let captions = used.map(|(_, meaning)| Caption::Note(meaning.to_string())).collect();
    let chart = Chart::new(x, y, series, table(sweep, &sweep.settings, None, &[measure], Kind::HeatMap));
    Ok(Chart { captions, ..chart })
}

/// Returns the distribution of each setting's latencies, or of its times to recover.
pub(super) fn distributions(sweep: &SweepData, it: &Complete) -> Chart {
    let measure = &it.y[0];
    // Groups are the values of the last key. They differ in their dashes if settings need the colours.
    let groups = sweep.keys.last().filter(|_| it.grouping.is_some()).map_or(1, |key| key.values.len());
    let patterns = if groups < sweep.settings.len() && groups <= PATTERNS { groups } else { 1 };

    let is_recovery = *measure == Measure::Recovery;
    let at_rank = |runs: &Runs, rank: f64| {
        let value = match is_recovery {
            true => runs.pooled.all.recoveries.percentile(rank, 0.0).filter(|_| !runs.is_unpooled()),
            false => runs.value(&Measure::Percentile(100.0 * rank)),
        };
        value.map(Value::from)
    };

    let share_ranked = |runs: &Runs| {
        let recovered = runs.pooled.all.recoveries.total();
        if is_recovery { recovered / (recovered + runs.pooled.all.unrecovered as f64) } else { ranked(runs) }
    };
    let text = |value: Value| Bound::before(value.bound, latency_text(value.middle));

    let is_magnified = it.plot.x_range.is_some() || it.plot.y_range.is_some() || it.plot.y_scale.is_some();
    let (mut series, count) = (Vec::new(), sweep.settings.len());
    let mut csv = sweep.csv_header(&format!("{measure}_ms,share"));
    for (index, runs) in sweep.settings.iter().enumerate() {
        let (all, cells) = (&runs.pooled.all, runs.csv_values());
        let (points, rows) = match (is_recovery, runs.is_unpooled()) {
            (true, true) => Default::default(),
            (true, false) => {
                let faults = all.recoveries.mean.whole() as u64 + all.unrecovered;
                cumulative(all.recoveries.counts(), faults, &cells)
            }
            (false, true) => cumulative(runs.latencies().iter(), runs.operations(), &cells),
            (false, false) => cumulative(all.whole.latencies.counts(), runs.operations(), &cells),
        };
        let [p50, p99] = [0.5, 0.99].map(|rank| at_rank(runs, rank).map(text));
        let name = match p50.zip(p99) {
            _ if count == 1 => sweep.label(runs, None),
            Some(_) if count > MAX_WITH_RANKS => sweep.label(runs, None),
            Some((p50, p99)) => format!("{}: p50 {p50}, p99 {p99}", sweep.label(runs, None)),
            None if is_recovery => format!("{}: no recovery", sweep.label(runs, None)),
            None => format!("{}: {}", sweep.label(runs, None), runs.why_no_latency()),
        };
        let links = sweep.links_by_rank(runs, measure, &points, share_ranked(runs));
        let points = if is_magnified { points } else { thinned(points) };
        let colour = line_colour(index / patterns, count / patterns);
        series.push(Series { links, ..Series::new(name, Mark::Line(index % patterns), colour, points) });
        csv += &rows;
    }

    let mut chart =
        cdf(series, csv, share_ranked(sweep.settings[0]), |rank| at_rank(sweep.settings[0], rank));
    if is_recovery {
        chart.x = Quantity::of(&[Measure::Recovery], sweep.basis(), sweep.words());
        chart.y = Quantity::share("recovered");
    } else if it.plot.reference.is_none() {
        let lines = chart.series.iter().zip(&sweep.settings);
        let curves = lines.map(|(line, runs)| (line.colour, runs.shown.theory.distribution()));
        chart.theory = theory::series(curves.collect());
    }
    chart
}

//! The data of a figure as series of points, which runs and sweeps produce, and which `frame` draws.

use super::basis::Basis;
use super::colour::{BLACK, Colour};
use super::empty::Missing;
use super::spot::Datum;
use super::values::Unit;
use crate::base::sorted::Map;
use crate::base::time::Time;
use crate::base::units::{TimeUnit, significant};
use crate::base::variables::Variables;
use crate::measure::counts::{Bound, OverSeeds};
use crate::measure::quantity::Measure;
use crate::observe::metrics::{Band, BandKind, Words};

/// The width of a line.
pub(super) const LINE: i32 = 3;

/// A value with the ends of its confidence band, of which an open one is infinite. Durations are in seconds.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Value {
    pub middle: f64,
    pub ends: [f64; 2],
    /// Such a value has an arrow in place of a band.
    pub bound: Option<Bound>,
}

impl From<OverSeeds> for Value {
    fn from(value: OverSeeds) -> Value {
        if value.bound.is_some() {
            return Value { bound: value.bound, ..value.value().into() };
        }
        let end = |end| if end == OverSeeds::OPEN { f64::INFINITY } else { end as f64 / 1e9 };
        let (low, high) = value.range();
        Value::between(value.value(), [end(low), end(high)])
    }
}

impl Value {
    pub(super) fn between(middle: f64, ends: [f64; 2]) -> Value {
        Value { middle, ends, bound: None }
    }

    pub(super) fn without_band(self) -> Value {
        Value { ends: [self.middle; 2], ..self }
    }

    pub(super) fn is_open(self) -> bool {
        self.ends[1].is_infinite()
    }

    /// Returns the values that an axis must include. An open band or an arrow gets some room.
    pub(super) fn extent(self) -> [f64; 2] {
        let [low, high] = self.ends;
        let (low, high) = match self.bound {
            Some(Bound::Falling) => (0.8 * low, high),
            None if !self.is_open() => (low, high),
            _ => (low, 1.25 * self.middle),
        };
        // A band that reaches down to zero must not rule out a logarithmic axis.
        [if low == 0.0 { self.middle } else { low }, high]
    }
}

impl From<f64> for Value {
    fn from(middle: f64) -> Value {
        Value::between(middle, [middle; 2])
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Point {
    pub x: Value,
    /// Not a number where a line has a gap.
    pub y: Value,
    pub is_hollow: bool,
}

impl Point {
    pub(super) fn new(x: impl Into<Value>, y: impl Into<Value>) -> Point {
        Point { x: x.into(), y: y.into(), is_hollow: false }
    }

    pub(super) fn bound(&self) -> Option<Bound> {
        self.y.bound.or(self.x.bound)
    }
}

/// A datum with its place. The ends of the values are its extent.
pub(super) type Link = (Point, Datum);

/// How a series is drawn.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) enum Mark {
    /// Only its name in the legend.
    #[default]
    Text,
    /// A line with the number of its pattern of dashes, which is 0 for none.
    Line(usize),
    /// A line with the number of the symbol at its points, and that of its pattern.
    Joined(usize, usize),
    /// Points with error bars and the number of their symbol. A curve from theory takes the place of their line.
    Unjoined(usize),
    /// A point with error bars, and the name beside it instead of in the legend.
    Named,
    /// The ends of the x value of a point are the sides of its bar.
    Bar,
    /// A cell of a heat map, with the name inside.
    Cell,
    Band,
    Ring,
    Dot,
    Cross,
    Stroke,
    Triangle,
    /// The sample for values that are only bounds.
    Arrow(Bound),
}

impl Mark {
    pub(super) fn is_line(self) -> bool {
        matches!(self, Mark::Line(..) | Mark::Joined(..))
    }

    /// Returns whether its points belong to one line, drawn or not.
    pub(super) fn is_curve(self) -> bool {
        self.is_line() || matches!(self, Mark::Unjoined(_))
    }
}

/// Points with the same mark. A series with a name is in the legend, also without points.
#[derive(Clone, Debug, Default)]
pub(super) struct Series {
    pub name: String,
    pub mark: Mark,
    pub colour: Colour,
    pub points: Vec<Point>,
    /// The place of its panel.
    pub panel: usize,
    pub is_in_all_panels: bool,
    pub links: Vec<Link>,
}

impl Series {
    pub(super) fn new(name: impl Into<String>, mark: Mark, colour: Colour, points: Vec<Point>) -> Series {
        Series { name: name.into(), mark, colour, points, ..Series::default() }
    }

    /// Returns a remark for the legend.
    pub(super) fn note(text: impl Into<String>) -> Series {
        Series::new(text, Mark::Text, BLACK, Vec::new())
    }
}

/// Returns the points of a line that has a value from one time to another, with gaps between these.
pub(super) fn steps(steps: impl IntoIterator<Item = (Time, Time, Value)>) -> Vec<Point> {
    let (mut points, mut end) = (Vec::new(), None);
    for (from, to, value) in steps {
        if end.replace(to).is_some_and(|end| end != from) {
            points.push(Point::new(from.as_seconds(), f64::NAN));
        }
        points.extend([from, to].map(|time| Point::new(time.as_seconds(), value)));
    }
    points
}

/// The default label, unit and scale of an axis, which a description can override.
#[derive(Clone, Debug)]
pub(super) struct Quantity {
    /// The label without the unit.
    pub label: String,
    /// The varied key that it shows, by the name that formulas use. Empty for a measure.
    pub key: String,
    /// Whether the key's values are per second.
    pub is_rate: bool,
    /// For an axis of rates, the numerator and the denominator of its unit, as in `ops/s`.
    pub per: Option<(&'static str, Unit)>,
    /// Values of the key that the axis shows although they have no point.
    pub without_points: Vec<f64>,
    pub unit: Unit,
    /// Values that a linear axis includes beside those of the data.
    pub includes: Vec<f64>,
    /// The names at the positions 1, 2 and so on, if the axis has no numbers.
    pub names: Vec<String>,
    pub form: Form,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Form {
    Linear,
    /// It ends where the data does, without a margin.
    Time,
    /// It has ticks at whole numbers only.
    Whole,
    /// It is logarithmic if the values are far apart.
    Wide,
}

impl Quantity {
    pub(super) fn new(label: &str, unit: Unit, form: Form) -> Quantity {
        Quantity {
            label: capitalized(label),
            key: String::new(),
            is_rate: false,
            per: None,
            without_points: Vec::new(),
            unit,
            includes: vec![0.0],
            names: Vec::new(),
            form,
        }
    }

    pub(super) fn names(label: &str, names: Vec<String>) -> Quantity {
        Quantity { names, ..Quantity::new(label, Unit::Fraction, Form::Linear) }
    }

    /// Returns an axis of durations from zero to `end` seconds, in the largest unit that fits at least twice.
    pub(super) fn time(label: &str, end: f64) -> Quantity {
        let fits = |unit: &Unit| Some(end / 2.0) >= unit.seconds();
        let unit = [Unit::Seconds, Unit::Milliseconds].into_iter().find(fits).unwrap_or(Unit::Microseconds);
        Quantity { includes: vec![0.0, end], ..Quantity::new(label, unit, Form::Time) }
    }

    /// Returns an axis of `events` per second.
    pub(super) fn rate(label: &str, events: &'static str, form: Form) -> Quantity {
        Quantity { per: Some((events, Unit::Seconds)), ..Quantity::new(label, Unit::Fraction, form) }
    }

    /// Chooses the unit of durations or rates from their values.
    pub(super) fn fit(&mut self, values: impl Iterator<Item = f64>) {
        let max = values.chain(self.includes.iter().copied()).filter(|it| it.is_finite()).fold(0.0, f64::max);
        if let Some((_, unit)) = &mut self.per {
            *unit = Unit::of(TimeUnit::of_rate(max));
        } else if self.unit == Unit::Milliseconds || self.unit == Unit::Seconds && max >= 600.0 {
            self.unit = Unit::of(TimeUnit::of_duration(max));
        }
    }

    /// Returns the label, with the unit if that is a rate.
    pub(super) fn name(&self) -> String {
        match self.per {
            Some((events, unit)) => format!("{} ({events}/{})", self.label, unit.symbol()),
            None => self.label.clone(),
        }
    }

    pub(super) fn share(label: &str) -> Quantity {
        Quantity { includes: vec![0.0, 1.0], ..Quantity::new(label, Unit::Percent, Form::Linear) }
    }

    /// Returns the axis of latencies, or of the durations that `noun` names.
    pub(super) fn latency(measures: &[Measure], noun: &str) -> Quantity {
        let label = match measures {
            [Measure::Mean] => format!("mean {noun}"),
            [only] if *only == Measure::P50 => format!("median {noun}"),
            [Measure::MAX] => format!("longest {noun}"),
            [only @ Measure::Percentile(_)] => format!("{noun}, {only}"),
            _ => noun.to_string(),
        };
        Quantity::new(&label, Unit::Milliseconds, Form::Wide)
    }

    /// Returns the axis of measures of one quantity.
    pub(super) fn of(measures: &[Measure], basis: Basis, words: &Words) -> Quantity {
        let label = if let [only] = measures { only.label_in(words) } else { String::new() };
        let plain = |label: &str, form| Quantity::new(label, Unit::Fraction, form);
        match (measures.first().map_or("gauge", Measure::quantity), &*label) {
            ("latency", _) => Quantity::latency(measures, "latency"),
            ("rate", "") => Quantity::rate("rate", "ops", Form::Linear),
            ("rate", _) => Quantity::rate(&label, "ops", Form::Linear),
            ("downtime", "") => Quantity::new("duration", Unit::Milliseconds, Form::Wide),
            ("downtime", _) => Quantity::new(&label, Unit::Milliseconds, Form::Wide),
            ("conflicts", _) => Quantity::rate("conflicts", "writes", Form::Linear),
            ("cost", _) => plain(format!("{label} per operation").trim(), Form::Linear),
            ("fraction", "") if !measures.iter().all(Measure::is_good) => Quantity::share("fraction"),
            ("fraction", _) if !measures[0].is_good() => {
                Quantity { includes: vec![0.0, 0.01], ..Quantity::share(&label) }
            }
            ("fraction", _) if matches!(measures, [Measure::SmallerSide | Measure::LargerSide]) => {
                Quantity::share(&format!("{}, {label}", basis.label(measures)))
            }
            ("fraction", _) => Quantity::share(&basis.label(measures)),
            (_, "") => plain("count", Form::Whole),
            _ => plain(&label, Form::Whole),
        }
    }
}

/// One of several plots above each other with the same axes.
#[derive(Clone, Debug, Default)]
pub(super) struct Panel {
    pub name: String,
    /// The colour of its name.
    pub colour: Colour,
    /// The faults that are shaded in it.
    pub shaded: Vec<Band>,
}

/// A line of small type below a figure.
pub(super) enum Caption {
    /// It says what is measured, unless the description has its own label for that.
    Method(String),
    /// Like `Method`, but no label replaces it.
    Definition(String),
    Note(String),
    Warning(String),
}

/// The variables that have one value along a line. Reference curves can use them.
#[derive(Clone, Default)]
pub(super) struct Scope {
    pub variables: Variables,
    /// The colour and the panel of the line.
    pub colour: Colour,
    pub panel: usize,
}

pub(super) struct Chart {
    pub x: Quantity,
    pub y: Quantity,
    pub series: Vec<Series>,
    /// The curves from theory.
    pub theory: Vec<Series>,
    /// At least one.
    pub panels: Vec<Panel>,
    /// The faults and the leaders that are named above the plot. The horizontal axis is time.
    pub lanes: Vec<Band>,
    /// The names of their kinds, where there is no room for their labels.
    pub kind_names: Map<BandKind, String>,
    pub captions: Vec<Caption>,
    /// At least one.
    pub scopes: Vec<Scope>,
    /// The words for the key in which lines differ, if their names do not say it.
    pub heading: String,
    /// Other spellings of the names of lines and bars, each with the one that is drawn.
    pub aliases: Vec<(String, String)>,
    /// The names that the user has given. The legend keeps them whole.
    pub given_names: Vec<String>,
    /// The reason that is shown instead of data.
    pub why_empty: Option<Missing>,
    pub csv: String,
}

impl Chart {
    pub(super) fn new(x: Quantity, y: Quantity, series: Vec<Series>, csv: String) -> Chart {
        Chart {
            x,
            y,
            series,
            theory: Vec::new(),
            panels: vec![Panel::default()],
            lanes: Vec::new(),
            kind_names: Map::new(),
            captions: Vec::new(),
            scopes: vec![Scope::default()],
            heading: String::new(),
            aliases: Vec::new(),
            given_names: Vec::new(),
            why_empty: None,
            csv,
        }
    }

    /// Lets `rename` accept the short names of its measures.
    pub(super) fn add_aliases(&mut self, measures: &[Measure], words: &Words) {
        self.aliases.extend(measures.iter().map(|measure| (measure.short_label(), measure.label_in(words))));
    }

    /// Gives a chart without points the reason why `measures` have no values.
    pub(super) fn or_empty(self, measures: &[Measure], any_finished: bool) -> Chart {
        let has = |wanted: Measure| measures.contains(&wanted);
        let why = match measures.iter().map(Measure::quantity).find(|it| ["gauge", "count"].contains(it)) {
            Some("gauge") => Missing::Gauges,
            Some(_) => Missing::Counts,
            _ if has(Measure::StaleReads) => Missing::Reads,
            _ if has(Measure::SmallerSide) || has(Measure::LargerSide) => Missing::Partition,
            _ if has(Measure::Recovery) => Missing::Recovery,
            _ if any_finished && (has(Measure::Messages) || has(Measure::Syncs)) => Missing::Costs,
            _ if any_finished => Missing::Successes,
            _ => Missing::Outcomes,
        };
        Chart { why_empty: self.series.iter().all(|series| series.points.is_empty()).then_some(why), ..self }
    }
}

/// Capitalizes the first word, unless its case matters, as in the variable `n` or in `gRPC`.
pub(super) fn capitalized(text: &str) -> String {
    let word = text.split([' ', ',', ';']).next().unwrap_or_default();
    if word.len() == 1 || word.contains(char::is_uppercase) {
        return text.to_string();
    }

    let mut rest = text.chars();
    rest.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(rest).collect()
}

/// Formats a latency in seconds with three significant digits.
pub(super) fn latency_text(latency: f64) -> String {
    let unit = TimeUnit::of_duration(latency);
    format!("{} {}", significant(latency / unit.seconds, 3), unit.symbol)
}

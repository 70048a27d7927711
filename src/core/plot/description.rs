//! The description of a figure, which is the same in a scenario, on the command line and in Rust.

use super::drawing::PlotError;
use super::fonts::is_file;
use super::reference::{CurveData, Reference};
use super::values::{Kind, Names, Parse, Scale, Size, Unit};
use crate::base::formula::{Amount, FormulaError, evaluate};
use crate::measure::quantity::Measure;
use crate::tables::times::Clock;
use std::str::FromStr;

/// Declares each key once: as a field, a method that sets it, and a name to read it by.
macro_rules! keys {
    ($(#[doc = $help:literal] $key:ident: $type:ty,)+) => {
        /// The description of a figure. Each method sets the key that has its name in a scenario and in `--plot`.
        ///
        /// ```
        /// use netsplit::plot::{Measure, Plot, Size};
        ///
        /// let typed = Plot::new("replicas", Measure::P99).title("More replicas").size(Size::Slide);
        /// assert_eq!(typed, "x=replicas, y=p99, title=More replicas, size=slide".parse()?);
        /// # Ok::<(), netsplit::plot::PlotError>(())
        /// ```
        #[derive(Clone, Debug, Default, PartialEq)]
        pub struct Plot {
            $(pub(super) $key: Option<$type>,)+
        }

        impl Plot {
            /// Each key with its meaning.
            pub const KEYS: &[(&str, &str)] = &[$((stringify!($key), $help.trim_ascii()),)+];

            $(#[doc = $help]
            #[must_use]
            pub fn $key(self, $key: impl Into<$type>) -> Plot {
                Plot { $key: Some($key.into()), ..self }
            })+

            /// Takes the keys that are not set from `defaults`.
            #[must_use]
            pub fn or(self, defaults: &Plot) -> Plot {
                Plot { $($key: self.$key.or_else(|| defaults.$key.clone()),)+ }
            }

            /// Sets a key from text: one value, or the items of a list.
            ///
            /// # Errors
            /// If the key is unknown or set already, or the value is invalid.
            pub fn set(&mut self, key: &str, texts: &[&str]) -> Result<(), PlotError> {
                let invalid = |why| PlotError::Invalid(format!("{key} is `{}`: {why}", texts.join(", ")));
                let is_new = match key {
                    $(stringify!($key) => self.$key.replace(Parse::parse(texts).map_err(invalid)?).is_none(),)+
                    _ => {
                        let known = [$(stringify!($key)),+].join(", ");
                        return Err(PlotError::Invalid(format!("unknown key `{key}`: expected one of {known}")));
                    }
                };
                is_new.then_some(()).ok_or_else(|| invalid("the key is set twice; use a list, as in [a, b]".into()))
            }
        }
    };
}

keys! {
    /// The built-in figure to start from.
    preset: String,
    /// The name of the files. Default: the preset, or `Y-against-X`.
    name: String,
    /// `time`, a varied key, a measure, or a group as in `lines`. Default: the first varied key.
    x: Measure,
    /// A measure, or a list of measures with the same unit.
    y: Vec<Measure>,
    /// A line for each `region`, `side`, `operation` or `stage`. If `x` is a measure, also a varied key; default: all but the first with numbers.
    lines: String,
    /// Over time, whether each setting has a panel. Default: if two to five would hide each other or differ in their faults, unless `lines` is a varied key.
    panels: bool,
    /// A named duration to show in place of the latency, such as `waiting time`. Queues have `confirmation` and `processing`, which the default figures show.
    of: String,
    /// The regions, sides, operations or stages to show, in this order. Default: all.
    only: Names,
    /// `line`, `points`, `bars`, `cdf` or `heat-map`. Default: `bars` if `x` has names as values, and else `line`.
    kind: Kind,
    /// The title; empty for none. Default: the description of the scenario.
    title: String,
    /// A line below the figure. Default: the factor of the default timers, unless it is 1.
    note: String,
    /// The whole label of the horizontal axis; empty for none.
    x_label: String,
    /// The whole label of the vertical axis; empty for none.
    y_label: String,
    /// `d`, `h`, `min`, `s`, `ms`, `us`, `%`, `fraction`, or a number that divides the values.
    x_unit: Unit,
    /// Like `x_unit`. Default: `ms` for latencies, `%` for fractions.
    y_unit: Unit,
    /// `linear` or `log`. Default: `log` for latencies and keys that span two decades, if a linear axis would crowd half of them into its first tenth.
    x_scale: Scale,
    /// Like `x_scale`. Over time, the default is `linear`, and so it is along a linear `x` unless that would crowd whole lines.
    y_scale: Scale,
    /// The ends of the axis in its unit: `[0, 100]`.
    x_range: (f64, f64),
    /// Like `x_range`.
    y_range: (f64, f64),
    /// Other names for the values along `x`, in bars and heat maps.
    x_names: Names,
    /// Other names for the first entries of the legend; `[]` for no legend.
    legend: Names,
    /// Other names for lines, panels and bars, wherever they occur: `["abd: Majority quorums"]`.
    rename: Names,
    /// `false` leaves out confidence bands and error bars.
    bands: bool,
    /// A dashed curve or a list of them, each `"LABEL: FORMULA"` or `"LABEL: FILE.csv"`. Default: the model's theory, if it has any.
    reference: Vec<Reference>,
    /// `screen`, `slide`, `column`, or `[WIDTH, HEIGHT]` in points. Default: `screen`.
    size: Size,
    /// The type size in points. Lines and marks grow with it. Default: that of `size`, or less if the plot needs the room.
    font_size: f64,
    /// The font for characters that the built-in one lacks, such as Chinese: an installed family, or a file. Default: any of the system.
    font: String,
}

impl Plot {
    /// Describes a figure of `y` against `x`. A string as `x` is the name of a varied parameter.
    pub fn new(x: impl Into<Measure>, y: impl Into<Vec<Measure>>) -> Plot {
        Plot::default().x(x).y(y)
    }

    /// Returns whether the description names no data, and so can only change the looks of another.
    pub fn is_style(&self) -> bool {
        self.preset.is_none() && self.x.is_none() && self.y.is_none() && self.kind.is_none()
    }

    /// Removes its title, its note, its labels, and its names for values and lines.
    #[must_use]
    pub fn without_words(self) -> Plot {
        Plot {
            title: None,
            note: None,
            x_label: None,
            y_label: None,
            x_names: None,
            legend: None,
            rename: None,
            ..self
        }
    }

    /// Reads the CSV files of the reference curves. `read` returns the text of a file.
    ///
    /// # Errors
    /// If `read` fails, or a file is no table of points.
    pub fn read_files(&mut self, read: impl FnMut(&str) -> Result<String, String>) -> Result<(), PlotError> {
        read_files_with_clock(self, Clock::default(), read)
    }
}

/// Puts a sentence before its note.
#[must_use]
pub fn before_note(plot: Plot, sentence: &str) -> Plot {
    let note = format!("{sentence} {}", plot.note.as_deref().unwrap_or_default());
    plot.note(note.trim_end())
}

/// Returns the path of its font, if that is a file.
pub fn font_file(plot: &mut Plot) -> Option<&mut String> {
    plot.font.as_mut().filter(|font| is_file(font))
}

/// Returns the first name in a reference's formula that is neither `x` nor `known`.
pub fn unknown_variable(plot: &Plot, known: &[&str]) -> Option<String> {
    let lookup = |name: &str| (name == "x" || known.contains(&name)).then_some(Amount::ANY);
    plot.reference.iter().flatten().find_map(|reference| {
        let CurveData::Formula(formula) = &reference.source else { return None };
        if let Err(FormulaError::Unknown(name)) = evaluate(formula, &lookup) { Some(name) } else { None }
    })
}

/// Like [`read_files`](Plot::read_files), for a scenario whose tables can have dates.
pub fn read_files_with_clock(
    plot: &mut Plot,
    clock: Clock,
    mut read: impl FnMut(&str) -> Result<String, String>,
) -> Result<(), PlotError> {
    let mut curves = plot.reference.iter_mut().flatten();
    curves.try_for_each(|curve| curve.read(clock, &mut read).map_err(PlotError::Invalid))
}

/// Reads the notation of `--plot`: `KEY=VALUE` pairs between commas, after an optional preset.
impl FromStr for Plot {
    type Err = PlotError;

    fn from_str(text: &str) -> Result<Plot, PlotError> {
        let mut plot = Plot::default();
        for (place, pair) in split(text)?.into_iter().enumerate() {
            let Some((key, value)) = pair.split_once('=').or((place == 0).then_some(("preset", pair))) else {
                // A shell removes the outer quotes.
                let hint = r#"a list needs brackets, and text with a comma needs quotes of its own: "title='Slow, but safe'""#;
                return Err(PlotError::Invalid(format!("expected KEY=VALUE, not `{pair}`; {hint}")));
            };
            let list = match key.trim() {
                // The brackets belong to the text: `y_label=[ms]`.
                "title" | "x_label" | "y_label" => None,
                _ => value.trim().strip_prefix('[').and_then(|list| list.strip_suffix(']')),
            };
            let items = list.map_or(Ok(vec![value.trim()]), split)?;
            plot.set(key.trim(), &Vec::from_iter(items.into_iter().map(unquoted)))?;
        }
        Ok(plot)
    }
}

/// Splits a text at the commas outside of brackets and quotes.
fn split(text: &str) -> Result<Vec<&str>, PlotError> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut depth = 0;
    let mut is_quoted = false;

    let mut letters = text.char_indices();
    while let Some((at, letter)) = letters.next() {
        let before = &text[..at];
        match letter {
            '"' if is_quoted => is_quoted = false,
            _ if is_quoted => {}
            // After a digit, it stands for inches.
            '"' => is_quoted = !before.ends_with(|it: char| it.is_ascii_digit()),
            '\'' => {
                if let Some(end) = closing_single_quote(text, at) {
                    letters.find(|&(at, _)| at == end);
                }
            }
            '[' | '(' => depth += 1,
            ']' | ')' => depth -= 1,
            ',' if depth == 0 => {
                parts.push(before[start..].trim());
                start = at + 1;
            }
            _ => {}
        }
    }

    if depth != 0 || is_quoted {
        return Err(PlotError::Invalid(format!("a bracket or a quote has no partner in `{text}`")));
    }
    parts.push(text[start..].trim());
    parts.retain(|part| !part.is_empty());
    Ok(parts)
}

/// Returns the place of the partner of the single quote at `at`. Such quotes enclose a whole value; all others are apostrophes.
fn closing_single_quote(text: &str, at: usize) -> Option<usize> {
    if text[..at].trim_end().ends_with(|it| !"=[,".contains(it)) {
        return None;
    }
    let mut later = text.match_indices('\'').map(|(end, _)| end).filter(|&end| end > at);
    later.find(|end| !text[end + 1..].trim_start().starts_with(|it| !",]".contains(it)))
}

/// Returns a value without the pair of quotes around it.
pub(super) fn unquoted(value: &str) -> &str {
    let inside = |quote| value.strip_prefix(quote)?.strip_suffix(quote);
    inside('"').or(inside('\'')).unwrap_or(value)
}

//! The settings of a sweep, and the texts about them that all figures share.

use super::counts::BAND_FROM;
use super::runs::{Runs, plain, shared};
use crate::base::time::Time;
use crate::base::time::format_span;
use crate::observe::metrics::Band;
use crate::plot::axis::Axis;
use crate::plot::bands::kind;
use crate::plot::colour::{COLOURS, GREY, line_colour};
use crate::plot::figure::csv_cell;
use crate::plot::frame::{Frame, LINE, Mark};
use crate::plot::operations::placeholder;
use plotters::style::RGBColor;

const BAND: &str = "95 % confidence band";

/// A parameter that a sweep varies.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "data", derive(serde::Serialize, serde::Deserialize))]
pub struct Key {
    /// The name of the parameter.
    pub name: String,
    /// Its values, in the order in which figures show them.
    pub values: Vec<String>,
}

/// The data of a sweep's figures.
#[derive(Clone, Debug)]
pub struct SweepData<'a> {
    /// The title of each figure.
    pub title: &'a str,
    /// The varied parameters; empty for a single setting.
    pub keys: &'a [Key],
    /// The runs of each setting, which is a combination of values.
    pub settings: Vec<&'a Runs>,
}

impl SweepData<'_> {
    /// Returns a frame with the title and the names of the varied parameters.
    pub(super) fn frame(&self, x: Axis, y: Axis) -> Frame<'_> {
        let subtitle = (!self.keys.is_empty()).then(|| format!("varied: {}", self.key_names()));
        Frame { subtitle, ..Frame::new(self.title, x, y) }
    }

    /// Returns the values of the varied parameters without their notation: `exponential 40ms`. Numbers and truth values, which
    /// say little alone, follow the name of their parameter: `replicas 5`.
    pub(super) fn label(&self, runs: &Runs) -> String {
        let needs_name = |value: &str| value.parse::<f64>().is_ok() || value.parse::<bool>().is_ok();
        let named = |(key, value): (&Key, &String)| match needs_name(value) {
            true => format!("{} {value}", key.name.replace('_', " ")),
            false => plain(value),
        };
        self.keys.iter().zip(&runs.values).map(named).collect::<Vec<_>>().join(", ")
    }

    /// Returns the colour of the setting at `index`.
    pub(super) fn colour(&self, index: usize) -> RGBColor {
        line_colour(index, self.settings.len())
    }

    /// Returns the line width of the setting at `index` in figures in which lines often coincide: those drawn later are
    /// narrower, so that all stay visible.
    pub(super) fn line_width(&self, index: usize) -> u32 {
        let above = (self.settings.len() - 1 - index) as u32;
        match self.settings.len() {
            2..=4 => 2 + 2 * above,
            5..=COLOURS => 2 + above,
            _ => LINE,
        }
    }

    /// Returns a legend with a line for each setting.
    pub(super) fn legend(&self, caption: impl Fn(usize, &Runs) -> String) -> Vec<(Mark, String)> {
        let settings = self.settings.iter().enumerate();
        settings.map(|(index, runs)| (Mark::Line(self.colour(index)), caption(index, runs))).collect()
    }

    /// Returns a legend for lines that are medians, and their confidence bands.
    pub(super) fn legend_of_medians(&self, caption: impl Fn(usize, &Runs) -> String) -> Vec<(Mark, String)> {
        if self.keys.is_empty() {
            let line = (Mark::Line(self.colour(0)), self.median());
            let band = (Mark::Area(self.colour(0)), format!("{BAND} of the median"));
            return [line].into_iter().chain(self.has_bands().then_some(band)).collect();
        }
        let mut legend = self.legend(caption);
        legend.push(self.legend_of_bands());
        legend
    }

    /// Returns the legend entry for medians and confidence bands in any colour.
    pub(super) fn legend_of_bands(&self) -> (Mark, String) {
        (if self.has_bands() { Mark::Area(GREY) } else { Mark::TextOnly }, self.medians())
    }

    /// Describes the values: `median over 8 seeds, with the 95 % confidence band of the median`.
    pub(super) fn medians(&self) -> String {
        let band = if self.has_bands() { format!(", with the {BAND} of the median") } else { String::new() };
        self.median() + &band
    }

    pub(super) fn median(&self) -> String {
        let is_single = self.settings.iter().all(|runs| runs.count() == 1);
        format!("{} {}", if is_single { "run of" } else { "median over" }, self.seeds())
    }

    fn has_bands(&self) -> bool {
        self.settings.iter().any(|runs| runs.count() >= BAND_FROM)
    }

    /// Describes availability, with the deadline if there is one.
    pub(super) fn availability(&self) -> String {
        format!("availability{}", self.within_deadline())
    }

    /// Returns ` within 1s` if all settings have this deadline, and an empty string otherwise.
    pub(super) fn within_deadline(&self) -> String {
        let deadline = self.settings.first().and_then(|runs| runs.deadline);
        let same = deadline.filter(|_| self.settings.iter().all(|runs| runs.deadline == deadline));
        same.map(|deadline| format!(" within {}", format_span(deadline))).unwrap_or_default()
    }

    /// Describes the period of values that cover whole runs.
    pub(super) fn whole_run(&self) -> String {
        match self.settings.split_first() {
            Some((first, rest)) if rest.iter().all(|runs| runs.duration == first.duration) => {
                format!("over the whole run of {}", format_span(first.duration))
            }
            _ => "over whole runs".to_string(),
        }
    }

    /// Returns the names of the varied parameters.
    pub(super) fn key_names(&self) -> String {
        self.keys.iter().map(|key| key.name.as_str()).collect::<Vec<_>>().join(", ")
    }

    /// Returns the number of seeds for each setting: `8 seeds`, or a range if the sweep was interrupted.
    pub(super) fn seeds(&self) -> String {
        let counts = || self.settings.iter().map(|runs| runs.count());
        match (counts().min().unwrap_or(0), counts().max().unwrap_or(0)) {
            (1, 1) => "1 seed".to_string(),
            (fewest, most) if fewest == most => format!("{most} seeds"),
            (fewest, most) => format!("{fewest} to {most} seeds"),
        }
    }

    /// Returns the header of a CSV table with a column for each varied parameter, followed by `columns`.
    pub(super) fn csv_header(&self, columns: &str) -> String {
        let keys: String = self.keys.iter().map(|key| csv_cell(&key.name) + ",").collect();
        format!("{keys}{columns}\n")
    }

    /// Returns the text that replaces the data if there is none.
    pub(super) fn placeholder(&self, is_empty: bool) -> Option<&'static str> {
        placeholder(is_empty, self.settings.iter().any(|runs| runs.availability().is_some()))
    }

    /// Returns the faults that began at the same time in every run of every setting, up to the first repair.
    pub(super) fn bands(&self) -> Vec<Band> {
        let mut settings = self.settings.iter().filter(|runs| runs.count() > 0).map(|runs| runs.bands());
        let first = settings.next().unwrap_or_default().to_vec();
        let mut bands = settings.fold(first, |bands, others| shared(&bands, others));
        for band in bands.iter_mut().filter(|band| kind(&band.label) == band.label) {
            if let Some(victim) = self.victim(band.from) {
                band.label = format!("{} {victim}", band.label);
            }
        }
        bands
    }

    /// Returns whom the faults at this time hit, if all settings name the same one.
    fn victim(&self, at: Time) -> Option<&str> {
        let victims = self.settings.iter().flat_map(|runs| &runs.victims);
        let mut names = victims.filter(|(time, _)| *time == at).map(|(_, name)| name.as_str());
        names.next().filter(|first| names.all(|name| name == *first))
    }
}

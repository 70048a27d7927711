//! The `plots` of a scenario.

use super::time_scale::noted;
use super::{Content, Scenario, format_long, inputs};
use crate::did_you_mean::unknown;
use anyhow::{Context, Result, bail};
use netsplit::internal::figures;
use netsplit::internal::figures::{Key, SweepData, default_window};
use netsplit::internal::tables::times::Clock;
use netsplit::observe::metrics::Metrics;
use netsplit::plot::{Drawing, Plot, PlotError, Runs};
use std::path::Path;
use std::time::Duration;
use unicode_normalization::UnicodeNormalization;

/// The max number of windows in a figure over time. Each takes about 200 bytes.
const MAX_WINDOWS: u128 = 1_000_000;

/// The figures that a scenario or `--plot` asks for.
#[derive(Clone, Default)]
pub struct Plots {
    /// Each description, after the line or the flag that has it.
    pub listed: Vec<(String, Plot)>,
    /// The looks of figures that are not listed.
    pub style: Plot,
    /// Whether a flag has listed the figures, so that a sweep adds none.
    pub is_chosen: bool,
    /// The numbers and durations of the scenario.
    variables: Vec<String>,
    /// The start of the run, for the dates in reference curves.
    pub(super) clock: Clock,
}

impl Plots {
    /// Replaces the listed figures by those `given`. Descriptions without data apply to all figures instead.
    pub fn choose(&mut self, given: Vec<(String, Plot)>) {
        let (styles, figures): (Vec<_>, Vec<_>) = given.into_iter().partition(|(_, plot)| plot.is_style());
        let style = styles.into_iter().fold(Plot::default(), |earlier, (_, style)| style.or(&earlier));
        self.style = style.clone().or(&self.style);
        self.listed.iter_mut().for_each(|(_, plot)| *plot = style.clone().or(plot));
        if !figures.is_empty() {
            self.is_chosen = true;
            self.listed = figures.into_iter().map(|(place, plot)| (place, plot.or(&self.style))).collect();
        }
    }

    /// Removes the titles and the labels of the file.
    pub(super) fn drop_words(&mut self) {
        if self.is_chosen {
            return;
        }
        for plot in self.listed.iter_mut().map(|(_, plot)| plot).chain([&mut self.style]) {
            *plot = std::mem::take(plot).without_words();
        }
    }

    /// Reads the files of the reference curves that are not read yet.
    pub fn read_files(&mut self, read: &dyn Fn(&str) -> Result<String>) -> Result<()> {
        let read = |named: &str| read(named).map_err(|error| format!("{error:#}"));
        figures::read_files_with_clock(&mut self.style, self.clock, read)?;
        for (place, plot) in &mut self.listed {
            figures::read_files_with_clock(plot, self.clock, read).context(place.clone())?;
        }
        Ok(())
    }

    /// Makes the paths of fonts relative to the `directory` of the scenario.
    pub(super) fn locate_fonts(&mut self, directory: &Path) -> Result<()> {
        let plots = self.listed.iter_mut().map(|(_, plot)| plot).chain([&mut self.style]);
        for file in plots.filter_map(figures::font_file) {
            let path = directory.join(&*file);
            inputs::admit(&path)?;
            *file = path.display().to_string();
        }
        Ok(())
    }

    /// Returns the names of the fonts and the reference curves that the descriptions would read, unless only reading can tell.
    pub(crate) fn named_files(&mut self) -> Option<Vec<String>> {
        let mut names = Vec::new();
        for plot in self.listed.iter_mut().map(|(_, plot)| plot).chain([&mut self.style]) {
            names.extend(figures::font_file(plot).cloned());
            let stand_in = |name: &str| {
                names.push(name.to_string());
                Ok("x,y\n1,1\n2,2\n".to_string())
            };
            plot.read_files(stand_in).ok()?;
        }
        Some(names)
    }

    /// Removes the descriptions that would read a file. Returns whether there were any.
    pub(crate) fn remove_readers_of_files(&mut self) -> bool {
        let reads_file = |plot: &mut Plot| {
            figures::font_file(plot).is_some() || plot.read_files(|_| Err(String::new())).is_err()
        };
        let removed = self.listed.extract_if(.., |(_, plot)| reads_file(plot)).count();
        if reads_file(&mut self.style) {
            self.style = Plot::default();
            return true;
        }
        removed > 0
    }

    /// Checks that the figures can show a sweep over `keys`, and returns their names. Without keys, it is a single run, and the
    /// names are those of all figures, or their places if only a sweep can tell.
    pub fn check(&self, keys: Option<&[Key]>) -> Result<Vec<String>> {
        let mut names: Vec<String> = Vec::new();
        for (index, (place, plot)) in self.listed.iter().enumerate() {
            let name = match (figures::check(plot, keys.unwrap_or_default()), keys) {
                (Err(PlotError::UnknownName { name, known }), _) => {
                    bail!("{place}: {}", unknown("plot", &name, &known))
                }
                (Err(PlotError::NotApplicable { name, needs }), Some(_)) => {
                    bail!("{place}: the plot \"{name}\" needs {needs}; add --vary KEY=A,B,C")
                }
                (Err(PlotError::NotApplicable { name, .. }), None) => name.to_string(),
                (Err(PlotError::Unfit(_)), None) => place.clone(),
                (name, _) => name.context(place.clone())?,
            };
            let is_drawn = keys.is_some() || plot.shows_a_run();
            let is_taken = |(other, earlier): (&String, &(String, Plot))| {
                is_same_file(other, &name) && earlier.1 != *plot
            };
            if is_drawn && names.iter().zip(&self.listed[..index]).any(is_taken) {
                bail!("{place}: another figure has the name \"{name}\"; give this figure another `name`");
            }
            if is_drawn && (name.is_empty() || !name.chars().all(|c| c.is_alphanumeric() || "-_".contains(c)))
            {
                bail!("{place}: name is \"{name}\": expected letters, digits, - and _, without an extension");
            }
            if is_drawn {
                self.check_references(plot, keys.unwrap_or_default()).context(place.clone())?;
            }
            names.push(name);
        }
        keys.into_iter().try_for_each(|keys| self.check_references(&self.style, keys))?;
        Ok(names)
    }

    fn check_references(&self, plot: &Plot, keys: &[Key]) -> Result<()> {
        let names = keys.iter().map(|key| &key.name).chain(&self.variables);
        let known = Vec::from_iter(names.map(String::as_str).chain(["x"]));
        match figures::unknown_variable(plot, &known) {
            Some(name) => bail!("reference: {}", unknown("variable", &name, &known)),
            None => Ok(()),
        }
    }
}

/// Returns whether two names are those of one file on some system. Windows ignores case, and macOS also how letters are composed.
pub fn is_same_file(one: &str, other: &str) -> bool {
    let folded = |name: &str| name.to_lowercase().to_uppercase();
    folded(one).nfd().eq(folded(other).nfd())
}

/// Reads an entry of `plots`: a table, or the same keys in the notation of `--plot`.
fn plot(entry: &toml::Value) -> Result<Plot> {
    let text = |value: &toml::Value| value.as_str().map_or_else(|| value.to_string(), String::from);
    let Some(table) = entry.as_table() else { return Ok(text(entry).parse()?) };
    let (mut plot, known) = (Plot::default(), Vec::from_iter(Plot::KEYS.iter().map(|(key, _)| *key)));
    for (key, value) in table {
        if !known.contains(&key.as_str()) {
            bail!(unknown("key", key, &known));
        }
        let texts = value.as_array().map_or(vec![text(value)], |items| items.iter().map(text).collect());
        plot.set(key, &Vec::from_iter(texts.iter().map(String::as_str)))?;
    }
    Ok(plot)
}

impl Scenario {
    /// Returns the title of its figures.
    pub fn title(&self) -> &str {
        if self.content.description.is_empty() { &self.name } else { &self.content.description }
    }

    /// Returns whether the user has asked for the listed figures, with a flag or in a file.
    pub fn has_own_figures(&self) -> bool {
        self.plots.is_chosen || !self.is_built_in()
    }

    /// Returns the default title of a figure of a run.
    fn title_of(&self, plot: &Plot, metrics: &Metrics) -> String {
        let words = metrics.words();
        if self.changes.is_empty() {
            // A model that stands for a scenario gives it its name.
            return words.get(&format!("model={}", self.title())).unwrap_or(self.title()).to_string();
        }

        let mut runs = Runs::default();
        runs.set_words(words);
        let system = words.get(&format!("model={}", self.content.model)).unwrap_or_default();
        let alone = SweepData { title: "", keys: &[], settings: vec![&runs] };
        self.with_changes(&alone.title_of(plot, system).unwrap_or_default())
    }

    pub(super) fn read_plots(&mut self) -> Result<()> {
        let read = |entry: &toml::Spanned<toml::Value>| {
            let place = self.text.place(&self.file, entry.span().start);
            Ok((place.clone(), plot(entry.get_ref()).context(place)?))
        };
        let given = self.content.plots.iter().map(read).collect::<Result<_>>()?;
        self.plots.choose(given);
        self.plots.is_chosen = self.text.is_key_set(&["plots"]);
        self.plots.variables = self.content.variables.keys().cloned().collect();
        Ok(())
    }

    /// Returns the width of a window in figures over time. Fails if they would have too many.
    pub fn window(&self) -> Result<Duration> {
        let Content { availability_window: window, duration, .. } = self.content;
        let window = window.unwrap_or(default_window(duration));
        let windows = duration.as_nanos() / window.as_nanos();
        if windows <= MAX_WINDOWS {
            return Ok(window);
        }

        let [window, duration] = [window, duration].map(format_long);
        let problem = format!(
            "availability_window is {window}, which gives {windows} windows in {duration}: expected at most {MAX_WINDOWS}"
        );
        Err(self.setting_error(&["availability_window"], &problem))
    }

    /// Draws the plots of the scenario that show a single run.
    pub fn figures(&self, metrics: &Metrics) -> Vec<Result<Drawing>> {
        let shown = self.shown(metrics);
        let draw = |(place, plot): &(String, Plot)| {
            figures::draw_with(
                &noted(plot, [self]),
                &shown,
                &self.title_of(plot, metrics),
                self.content.duration.max(metrics.end() - netsplit::simulation::time::Time::ZERO),
                self.window()?,
                &self.variables(),
            )
            .context(place.clone())
        };
        self.plots.listed.iter().filter(|(_, plot)| plot.shows_a_run()).map(draw).collect()
    }
}

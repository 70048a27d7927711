//! The section `variables`: named numbers and durations, formulas, and choices among sets of settings.
//!
//! They are resolved in the tree of a scenario, so everything after that sees plain values. The section keeps
//! only the numbers and durations, for reference curves.

use super::changes::{Stated, is_same};
use super::document::Entry;
use super::overrides::{Defaults, Setting, effective, path_of};
use super::{Content, Document, Node};
use crate::did_you_mean::unknown;
use anyhow::{Result, anyhow, bail, ensure};
use netsplit::internal::variables::{Amount, FormulaError, Values, Variables, names_in};
use netsplit::simulation::time::{Duration, format_span};
use std::ops::Range;

const SECTION: &str = "variables";

/// The top-level keys whose texts are for people, and never formulas.
const PROSE: [&str; 9] =
    [SECTION, "description", "plots", "files", "point", "steps", "moments", "tasks", "slider"];

/// A number or a duration.
struct Quantity {
    name: String,
    formula: String,
    /// The line or the flag that defines it.
    place: String,
    /// Whether a flag has set it.
    is_given: bool,
}

/// A variable that chooses among sets of settings.
struct Choice {
    name: String,
    /// The name and the settings of each set. The first one is the default.
    sets: Vec<(String, Vec<Setting>)>,
    chosen: usize,
    /// Whether a flag has chosen it.
    is_given: bool,
}

#[derive(Default)]
struct Definitions {
    quantities: Vec<Quantity>,
    choices: Vec<Choice>,
}

/// Applies `settings` to a document, and resolves its variables. Errors name `file`.
pub(super) fn apply(document: &mut Document, file: &str, settings: &[Setting]) -> Result<()> {
    let mut definitions = Definitions::read(document, file)?;
    let mut others = Vec::new();
    for setting in settings {
        let is_choice = definitions.choose(setting)?;
        if !is_choice {
            others.push(setting);
        } else if definitions.differs_from(setting) {
            document.changes.push(setting.clone());
        }
    }

    definitions.check_conflicts(&others)?;
    let usual = definitions.values().ok();

    // Flags take precedence over the default sets.
    let chosen = Vec::from_iter(definitions.choices.iter().flat_map(|choice| choice.settings().to_vec()));
    let ordered = Vec::from_iter(chosen.iter().chain(others));
    definitions.apply_settings(document, &ordered)?;

    if !definitions.quantities.is_empty() || document.find(&[SECTION]).is_some() {
        return definitions.resolve(document, file, usual.as_ref());
    }
    for (range, _) in texts(document).into_iter().filter(|(_, written)| is_formula(written)) {
        document.annotate(range.start, "a formula needs a section [variables]".to_string());
    }
    Ok(())
}

/// Returns the model after `settings`, if it is known, and removes the parameters of the one that it replaces.
fn switch_model<'s>(document: &mut Document, settings: &[&'s Setting]) -> Option<&'s dyn Defaults> {
    let models = settings.iter().find_map(|setting| setting.models.as_ref())?;
    let model = models.defaults_of(&final_model(document, settings))?;
    effective::leave_out_foreign(document, models.defaults_of(&final_model(document, &[])), model);
    Some(model)
}

/// Returns the name of the model that the scenario has after all `settings`.
fn final_model(document: &Document, settings: &[&Setting]) -> String {
    let set = settings.iter().rfind(|setting| setting.key() == "model").map(|setting| setting.value());
    let own = document.get(&["model"]).and_then(Node::as_str);
    set.or(own).unwrap_or_default().trim().trim_matches(['"', '\'']).to_string()
}

/// Returns the variable that a setting would set.
fn name_of(setting: &Setting) -> &str {
    setting.key().strip_prefix("variables.").unwrap_or(setting.key())
}

/// Returns the formula in a value, without its quotes and its `=`.
fn formula_in(value: &str) -> String {
    let value = value.trim().trim_matches(['"', '\'']).trim_start();
    value.strip_prefix('=').unwrap_or(value).trim().to_string()
}

impl Definitions {
    fn read(document: &Document, file: &str) -> Result<Definitions> {
        let mut all = Definitions::default();
        let Some(section) = document.get(&[SECTION]) else { return Ok(all) };
        let Some(entries) = section.as_table() else {
            bail!("{}: expected a section [variables]", document.place(file, section.span.start));
        };

        for entry in entries {
            let name = entry.name();
            let place = document.place(file, entry.key.span.start);
            check_name(name, &place)?;
            if let Some(sets) = entry.value.as_table() {
                all.choices.push(Choice::read(name, sets, document, file, &place)?);
                continue;
            }

            let formula = match entry.value.as_scalar() {
                Some(toml::Value::String(formula)) => formula_in(formula),
                Some(toml::Value::Integer(_) | toml::Value::Float(_)) => {
                    entry.value.to_string().replace('_', "")
                }
                _ => bail!(
                    "{place}: {name}: expected a number, a duration, a formula, or a table of named sets of settings"
                ),
            };
            all.quantities.push(Quantity { name: name.to_string(), formula, place, is_given: false });
        }
        Ok(all)
    }

    /// Applies settings to the quantities or the document, and records the flags that change a value.
    fn apply_settings(&mut self, document: &mut Document, settings: &[&Setting]) -> Result<()> {
        let model = switch_model(document, settings);
        let keys = Content::names();
        let mut stated = None;
        for &setting in settings {
            self.refuse_nested_choice(setting)?;

            // The chosen sets come first, and are part of what the file states.
            if setting.is_flag() {
                stated.get_or_insert_with(|| Stated::of(document));
            }
            let changes_quantity = self.differs_from(setting);
            let is_quantity = self.define(setting)?;
            if !is_quantity {
                // A set of settings has the meaning of a file.
                document.set_for(setting.models.as_ref().and(model), setting, &keys)?;
            }
            if setting.is_flag()
                && let Some(stated) = &mut stated
                && (changes_quantity || stated.is_changed_by(setting, document))
            {
                document.changes.push(setting.clone());
            }
        }
        Ok(())
    }

    fn refuse_nested_choice(&self, setting: &Setting) -> Result<()> {
        let name = name_of(setting);
        // A choice can have the name of the parameter that its sets give a value.
        if self.choices.iter().any(|choice| choice.name == name && !choice.settings().contains(setting)) {
            bail!("{}: a set of settings cannot choose {name}; copy the settings instead", setting.place());
        }
        Ok(())
    }

    fn quantity(&self, name: &str) -> Option<&Quantity> {
        self.quantities.iter().find(|quantity| quantity.name == name)
    }

    /// Applies a setting if it is that of a choice.
    fn choose(&mut self, setting: &Setting) -> Result<bool> {
        let Some(choice) = self.choices.iter_mut().find(|choice| choice.name == name_of(setting)) else {
            return Ok(false);
        };
        let names = choice.set_names();

        // Spaces and quotes around a name are optional, but can also be part of it.
        let trimmed = setting.value().trim();
        let wanted = trimmed.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).unwrap_or(trimmed);
        let readings = [setting.value(), trimmed, wanted];
        let chosen = readings.iter().find_map(|reading| names.iter().position(|name| name == reading));
        choice.chosen =
            chosen.ok_or_else(|| anyhow!("{}: {}", setting.place(), unknown("value", wanted, &names)))?;
        choice.is_given = true;
        Ok(true)
    }

    /// Returns whether a flag has chosen another set than the first, or is about to give a quantity another value.
    fn differs_from(&self, flag: &Setting) -> bool {
        let name = name_of(flag);
        self.choices.iter().any(|choice| choice.name == name && choice.chosen > 0)
            || self.quantity(name).is_some_and(|old| !is_same(&old.formula, &formula_in(flag.value())))
    }

    /// Refuses a key that two chosen sets have, or a flag and a set that a flag has chosen. One of them would
    /// have no effect.
    fn check_conflicts(&self, flags: &[&Setting]) -> Result<()> {
        let keys = Content::names();
        let overlap = |one: &Setting, other: &Setting| {
            let [one, other] = [one, other].map(|setting| path_of(name_of(setting), &keys));
            one.starts_with(&other) || other.starts_with(&one)
        };

        for (index, choice) in self.choices.iter().enumerate() {
            let later = self.choices[index + 1..].iter().flat_map(Choice::settings);
            let flags = if choice.is_given { flags } else { &[] };
            for rival in later.chain(flags.iter().copied()) {
                if let Some(own) = choice.settings().iter().find(|own| overlap(own, rival)) {
                    let problem = format!("the variable {} also sets {}", choice.name, own.key());
                    bail!("{}: {problem}, at {}; leave one of them out", rival.place(), own.place());
                }
            }
        }
        Ok(())
    }

    /// Applies a setting if it is that of a quantity. With the section in its key, it can add one.
    fn define(&mut self, setting: &Setting) -> Result<bool> {
        let name = name_of(setting);
        let known = self.quantities.iter().position(|quantity| quantity.name == name);
        if known.is_none() && name == setting.key() {
            return Ok(false);
        }

        let place = setting.place();
        check_name(name, &place)?;
        let formula = formula_in(setting.value());
        let quantity = Quantity { name: name.to_string(), formula, place, is_given: setting.is_flag() };
        match known {
            Some(known) => self.quantities[known] = quantity,
            None => self.quantities.push(quantity),
        }
        Ok(true)
    }

    /// Replaces each formula by its value, and the section by the quantities. `usual` has their defaults.
    fn resolve(&self, document: &mut Document, file: &str, usual: Option<&Values>) -> Result<()> {
        let values = self.values()?;
        if let Some(usual) = usual {
            self.check_units(&values, usual)?;
        }

        let mut formulas = Vec::new();
        for (range, written) in texts(document) {
            if is_formula(&written) {
                formulas.push((range, formula_in(&written)));
            } else if names_in(&written).any(|name| self.quantity(name).is_some()) {
                document
                    .annotate(range.start, format!("`{written}` is a text, since a formula begins with ="));
            }
        }
        document.unused_variables = self.unused(&formulas)?;

        // From the last one on, since a remark goes before the others of its line.
        for (range, formula) in formulas.into_iter().rev() {
            let value = values.evaluate(&formula).map_err(|error| self.explain(&error)).and_then(literal);
            let value = value.map_err(|why| {
                anyhow!("{}: the formula `{formula}`: {why}", document.place(file, range.start))
            })?;
            document.annotate(range.start, format!("the formula `{formula}` is {value}"));
            document.substitute(&range, value.parse()?, &value);
        }

        document.remove(SECTION);
        document.append("[variables]", file)?;
        for Quantity { name, formula, place, .. } in &self.quantities {
            let formula = toml::Value::from(formula.as_str());
            document.append(&format!("[variables]\n\"{name}\" = {formula}"), place)?;
        }
        document.choices =
            self.choices.iter().map(|choice| (choice.name.clone(), choice.set_names())).collect();
        Ok(())
    }

    fn values(&self) -> Result<Values> {
        let mut variables = Variables::default();
        self.quantities.iter().for_each(|quantity| variables.define(&quantity.name, &quantity.formula));
        let values = variables.values();

        let Some((name, error)) = values.first_error() else { return Ok(values) };
        let Quantity { formula, place, .. } = self.quantity(name).expect("a variable");
        bail!("{place}: the formula `{formula}` of {name}: {}", self.explain(&error))
    }

    fn explain(&self, error: &FormulaError) -> String {
        match error {
            FormulaError::Unknown(name) if self.choices.iter().any(|choice| choice.name == *name) => {
                format!("{name} chooses settings, and has no value; let its sets define a variable")
            }
            FormulaError::Unknown(name) => {
                let known = Vec::from_iter(self.quantities.iter().map(|quantity| quantity.name.as_str()));
                unknown("variable", name, &known)
            }
            _ => error.to_string(),
        }
    }

    /// Refuses a flag that changes the unit of a variable, such as `delay=10`.
    fn check_units(&self, values: &Values, usual: &Values) -> Result<()> {
        for Quantity { name, place, .. } in self.quantities.iter().filter(|quantity| quantity.is_given) {
            if let (Ok(given), Ok(usual)) = (values.evaluate(name), usual.evaluate(name))
                && !given.has_power(usual.power)
            {
                bail!("{place}: {name} is {}: expected {}", given.kind(), usual.kind());
            }
        }
        Ok(())
    }

    /// Returns the variables that reach no key. Fails if a flag has set one of them.
    fn unused(&self, formulas: &[(Range<usize>, String)]) -> Result<Vec<String>> {
        let mut used = Vec::from_iter(formulas.iter().flat_map(|(_, formula)| names_in(formula)));
        let mut unused = Vec::from_iter(&self.quantities);
        while let Some(index) = unused.iter().position(|quantity| used.contains(&quantity.name.as_str())) {
            used.extend(names_in(&unused.remove(index).formula));
        }

        // In a sweep over the sets of a choice, only some of them may use it.
        let varied = self.choices.iter().filter(|choice| choice.is_given);
        let in_sets = varied.flat_map(|choice| &choice.sets).flat_map(|(_, settings)| settings);
        let in_sets = Vec::from_iter(in_sets.flat_map(|setting| names_in(setting.value())));
        match unused.iter().find(|quantity| quantity.is_given && !in_sets.contains(&quantity.name.as_str())) {
            Some(Quantity { name, place, .. }) => {
                bail!(
                    "{place}: no key depends on the variable {name}; write one as a formula, such as \"= 2 * {name}\""
                )
            }
            None => Ok(unused.iter().map(|quantity| quantity.name.clone()).collect()),
        }
    }
}

impl Choice {
    fn read(name: &str, sets: &[Entry], document: &Document, file: &str, place: &str) -> Result<Choice> {
        ensure!(!sets.is_empty(), "{place}: {name}: expected at least one set of settings");
        let mut choice = Choice { name: name.to_string(), sets: Vec::new(), chosen: 0, is_given: false };
        for entry in sets {
            let set = entry.name();
            let Some(table) = entry.value.as_table() else {
                let place = document.place(file, entry.key.span.start);
                bail!(
                    "{place}: {name}.{set}: expected settings in braces, such as \"no retries\" = {{ max_attempts = 1 }}"
                );
            };
            let mut settings = Vec::new();
            add_settings("", table, document, file, &mut settings)?;
            choice.sets.push((set.to_string(), settings));
        }
        Ok(choice)
    }

    /// Returns those of the chosen set.
    fn settings(&self) -> &[Setting] {
        &self.sets[self.chosen].1
    }

    fn set_names(&self) -> Vec<String> {
        self.sets.iter().map(|(name, _)| name.clone()).collect()
    }
}

/// Adds a setting for each key of a table. As with `--set`, a value in braces replaces a whole table.
fn add_settings(
    prefix: &str,
    table: &[Entry],
    document: &Document,
    file: &str,
    settings: &mut Vec<Setting>,
) -> Result<()> {
    for entry @ Entry { key, value } in table {
        let name = entry.name();
        let place = document.place(file, key.span.start);
        if let Some(header) = value.list_header() {
            bail!(
                "{place}: in a set of settings, expected a list in place of {header}: {name} = [{{ … }}, {{ … }}]"
            );
        }
        match value.as_table() {
            Some(inner) if !value.is_inline() => {
                add_settings(&format!("{prefix}{name}."), inner, document, file, settings)?;
            }
            _ => settings.push(Setting::of_file(place, format!("{prefix}{name}={value}"))),
        }
    }
    Ok(())
}

fn check_name(name: &str, place: &str) -> Result<()> {
    let is_word =
        name.starts_with(char::is_alphabetic) && name.chars().all(|c| c.is_alphanumeric() || c == '_');
    ensure!(
        is_word,
        "{place}: the variable \"{name}\": expected a name of letters, digits and _, such as service_time"
    );
    ensure!(
        !Content::names().contains(&name) && !["x", "scenario"].contains(&name),
        "{place}: the variable \"{name}\" has the name of a key of scenarios or figures; choose another one, or move the key above the first section"
    );
    Ok(())
}

fn is_formula(written: &str) -> bool {
    written.starts_with('=') && written.len() > 1
}

/// Returns the texts that can be formulas, in the order of the file.
fn texts(document: &Document) -> Vec<(Range<usize>, String)> {
    let top_level = document.root().as_table().unwrap_or_default();
    let entries = top_level.iter().filter(|entry| !PROSE.contains(&entry.name()));
    let scalars = entries.flat_map(|entry| entry.value.scalars());
    let mut texts =
        Vec::from_iter(scalars.filter_map(|node| Some((node.span.clone(), node.as_str()?.to_string()))));
    texts.sort_by_key(|(range, _)| range.start);
    texts
}

/// Writes the value of a formula in TOML.
fn literal(amount: Amount) -> Result<String, String> {
    let value = amount.value;
    if !value.is_finite() || value.abs() > 1e15 {
        return Err(format!("its value is {value}: expected a finite number; does it divide by zero?"));
    }
    if amount.has_power(1.0) {
        let sign = if value < 0.0 { "-" } else { "" };
        let duration = Duration::from_nanos((value.abs() * 1e9).round() as u64);
        return Ok(format!("\"{sign}{}\"", format_span(duration)));
    }
    if amount.has_power(-1.0) {
        return Ok(format!("\"{value}/s\""));
    }
    if !amount.has_power(0.0) {
        return Err(format!("its value is {}: expected a number, a duration or a rate", amount.kind()));
    }

    // Weights and fractions take six decimals. Only probabilities can be smaller than that allows.
    let scale = if value.abs() < 1e-3 { 1e12 } else { 1e6 };
    // Adding zero turns -0 into 0.
    Ok(((value * scale).round() / scale + 0.0).to_string())
}

impl super::Scenario {
    /// Returns its numbers and durations.
    pub fn variables(&self) -> Variables {
        let mut variables = Variables::default();
        for (name, formula) in &self.content.variables {
            variables.define(name, formula);
        }
        variables
    }

    /// Returns the names of the sets among which a variable chooses.
    pub fn choice(&self, variable: &str) -> Option<&[String]> {
        let variable = variable.trim_start_matches("variables.");
        self.text.choices.iter().find(|(name, _)| name == variable).map(|(_, sets)| &sets[..])
    }

    /// Returns the names of all its variables.
    pub fn variable_names(&self) -> impl Iterator<Item = &str> {
        let choices = self.text.choices.iter().map(|(name, _)| name);
        self.content.variables.keys().chain(choices).map(String::as_str)
    }
}

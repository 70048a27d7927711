//! Scenario files: a model, its environment and its faults, as TOML.

pub mod changes;
pub mod command_line;
mod content;
pub mod credentials;
pub mod dotenv;
mod entries;
mod errors;
mod failures;
mod fault_line;
pub mod faults;
mod figures;
pub mod file_fault;
pub mod grade;
pub mod inputs;
mod keys;
mod load;
mod long_times;
mod nemesis;
pub mod nodes;
pub mod overrides;
pub(crate) mod pace;
#[cfg(feature = "plot")]
mod plots;
pub mod private;
pub mod readiness;
mod recorded_failures;
mod requests;
mod roles;
pub mod secrets;
pub mod settable;
pub mod shipped;
pub mod slider;
pub mod steps;
mod tables;
pub mod tasks;
mod text_files;
pub mod time_scale;
pub(crate) mod unused;
mod variables;
pub mod volumes;
pub mod withheld;

pub use content::{Content, SECTIONS};
pub(crate) use fault_line::FaultLine;
pub(crate) use faults::Finder;
pub use long_times::{format_long, format_time};
#[cfg(feature = "plot")]
pub use plots::{Plots, is_same_file};
pub use text_files::{LARGEST_SCENARIO, read_scenario, read_text, read_text_up_to, why_missing};

use crate::did_you_mean::{unknown, unknown_for};
use crate::model::Setup;
use crate::parameters::Field;
use crate::trust::Boundary;
use anyhow::{Context, Result, anyhow, bail};
use content::{LinksEntry, NetworkEntry, StorageEntry};
use errors::{lookalike, misplaced};
use netsplit::client::ClientOptions;
use netsplit::internal::tables::{Reading, read_topology};
use netsplit::network::{Link, Probability};
use netsplit::simulation::{Engine, World};
use overrides::{Setting, Text};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;
use toml::Spanned;
use toml::de::{DeTable, DeValue};
use unicode_normalization::UnicodeNormalization;

/// A scenario to start from, which `netsplit template` prints.
pub const TEMPLATE: &str = include_str!("template.toml");

/// A parsed scenario file.
pub struct Scenario {
    pub file: String,
    /// What its paths are relative to.
    pub directory: PathBuf,
    pub name: String,
    pub content: Content,
    pub setup: Setup,
    #[cfg(feature = "plot")]
    pub plots: Plots,
    pub matrix: Option<Matrix>,
    /// The times of the section `requests` before the end of the run, in order.
    pub requests: Vec<Duration>,
    /// The number of recorded requests after that.
    pub late_requests: usize,
    /// The tables of the entries of `[[failures]]`, by the index of the entry.
    recorded_failures: std::collections::BTreeMap<usize, Vec<recorded_failures::Outage>>,
    /// The number of their rows that `recorded_nodes` leaves out.
    failures_of_others: usize,
    /// How its tables were read, except for reference curves.
    pub tables: Vec<Reading>,
    /// The files that it was read from. Empty if it was given as text, as in a failure file.
    pub inputs: Vec<PathBuf>,
    /// The ids that its images had when a failure was saved, by their names.
    pub saved_images: std::collections::BTreeMap<String, String>,
    /// The limits of its nodes. A scenario that the user has named has none.
    pub boundary: Option<Boundary>,
    pub is_from_compose: bool,
    /// The files from which Compose may have taken variables.
    pub env_files: Vec<PathBuf>,
    /// The files of its tables, except for reference curves.
    pub(crate) table_files: Vec<PathBuf>,
    /// The values that stay out of its failure files, besides those of [private] files.
    pub secrets: secrets::Values,
    /// The values that have replaced the placeholders of its failure file.
    pub(crate) restored: secrets::Values,
    /// Its text in its failure file, with the placeholders. Empty if it is not from one.
    pub(crate) stored_text: String,
    /// The changes that take the place of its description.
    changes: Vec<String>,
    /// For the line numbers of errors.
    pub text: Text,
}

/// The file of `topology.round_trip_times`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Matrix {
    pub file: String,
    pub text: String,
}

/// Reads a file that a scenario names. The second argument describes its content in errors.
type ReadTable<'r> = &'r dyn Fn(&str, &str) -> Result<Matrix>;

/// Reads the file of `topology.round_trip_times`. With a generic closure, each caller would compile the whole parser again.
type ReadMatrix<'r> = Box<dyn FnOnce(&str) -> Result<Matrix> + 'r>;

impl Scenario {
    /// Reads a scenario file and applies `settings`.
    pub fn read(path: &Path, settings: &[Setting]) -> Result<Scenario> {
        let path = &shipped::resolve(path)?;
        let file = shipped::shown(path);
        let name = path.file_stem().map(|stem| stem.to_string_lossy().into_owned()).unwrap_or_default();
        let text = read_scenario(path)?;
        if text.trim_start().starts_with('{') {
            match text.contains("\"netsplit failure\"") {
                true => bail!("{file}: this is a saved failure; run it with `netsplit replay`"),
                false => bail!("{file}:1: expected a scenario in TOML, not JSON"),
            }
        }
        Scenario::of_text(path, name, Scenario::text_with(&file, text, settings)?)
    }

    /// Returns the text of a scenario after `settings`. Errors name `file`.
    pub fn text_with(file: &str, text: String, settings: &[Setting]) -> Result<Text> {
        if text.trim().is_empty() {
            bail!("{file}:1: the scenario is empty; `netsplit template` prints an example");
        }
        let mut text = Text::new(text);
        // Settings can only be applied to valid TOML.
        let original: toml::Table = parse(&text, file)?;
        variables::apply(&mut text, file, settings)?;
        time_scale::apply(&mut text, file, &original)?;
        Ok(text)
    }

    /// Parses the text that stands for the file at `path`, and reads the files that it names.
    pub fn of_text(path: &Path, name: String, text: Text) -> Result<Scenario> {
        let (file, directory) = (shipped::shown(path), path.parent().unwrap_or(Path::new("")));
        if let Some(at) = text.text.find(secrets::PLACEHOLDER) {
            let place = text.place(&file, at);
            bail!(
                "{place}: this placeholder stands for a secret that a failure file left out; write its value here"
            );
        }

        let inputs = RefCell::new(vec![path.to_path_buf()]);
        let read = |named: &str, what: &str| {
            let path = shipped::table(directory, named);
            let text = read_text(&path, what)?;
            inputs.borrow_mut().push(path.clone());
            Ok(Matrix { file: path.display().to_string(), text })
        };
        let matrix = |named: &str| read(named, "the round-trip times");
        let mut scenario =
            Scenario::parse_with_tables(file, name, text, Box::new(matrix), &read, Some(directory))?;
        scenario.table_files = inputs.borrow()[1..].to_vec();
        #[cfg(feature = "plot")]
        scenario.plots.read_files(&|named| Ok(read(named, "the reference curve")?.text))?;
        #[cfg(feature = "plot")]
        scenario.plots.locate_fonts(directory)?;
        scenario.read_secrets(&[]);
        Ok(Scenario { inputs: inputs.into_inner(), ..scenario })
    }

    /// Reads the values that stay out of failure files: the secrets of the nodes, and `more`.
    pub fn read_secrets(&mut self, more: &[secrets::Secret]) {
        let of_nodes = self.content.nodes.values().flat_map(|node| node.secrets.values());
        self.secrets = secrets::values(of_nodes.chain(more), &self.directory);
    }

    /// Returns the values of the secrets, with those that nodes have got from pipes.
    pub(crate) fn secrets_so_far(&self) -> secrets::Values {
        let of_nodes = self.content.nodes.values().flat_map(|node| node.secrets.values());
        let mut values = secrets::values(of_nodes, &self.directory);
        values.extend(self.secrets.clone());
        values
    }

    /// Parses a scenario. Errors name `file`, and `matrix` reads the file of `topology.round_trip_times`.
    pub fn parse(
        file: String,
        name: String,
        text: String,
        settings: &[Setting],
        matrix: impl FnOnce(&str) -> Result<Matrix>,
    ) -> Result<Scenario> {
        let tables = |named: &str, _: &str| {
            bail!("cannot read {named} here; `times` can also contain the lines of the file")
        };
        let text = Scenario::text_with(&file, text, settings)?;
        Scenario::parse_with_tables(file, name, text, Box::new(matrix), &tables, None)
    }

    /// Like [`Scenario::parse`], where `tables` reads the files of recorded times. Only with a `directory`, the files
    /// that nodes name are read.
    pub(crate) fn parse_with_tables(
        file: String,
        name: String,
        mut text: Text,
        matrix: ReadMatrix<'_>,
        tables: ReadTable<'_>,
        directory: Option<&Path>,
    ) -> Result<Scenario> {
        let mut content: Content = parse(&text, &file)?;
        if let Some(compose) = &content.compose {
            let place = text.place(&file, compose.span().start);
            bail!("{place}: compose files cannot be used here; `netsplit run` and `sweep` take them");
        }
        if let Some(without) = &content.without {
            let place = text.place(&file, without.span().start);
            bail!("{place}: `without` names services of a compose file; `nemesis.without` names faults");
        }
        if content.nodes.is_empty() && content.model.span().is_empty() {
            bail!("{file}:1: missing key \"model\"");
        }
        let attached = directory.map(|directory| nodes::attached(&content.nodes, &content.files, directory));
        if let Some(attached) = attached.filter(|attached| !attached.is_empty()) {
            text.text.push_str(&attached);
            content = parse(&text, &file)?;
        }
        if content.no_faults {
            (content.faults, content.failures, content.nemesis) = (Vec::new(), Vec::new(), None);
        }
        let mut scenario = Scenario {
            file,
            directory: directory.map(Path::to_path_buf).unwrap_or_default(),
            name,
            content,
            setup: Setup::default(),
            #[cfg(feature = "plot")]
            plots: Plots::default(),
            matrix: None,
            requests: Vec::new(),
            late_requests: 0,
            recorded_failures: Default::default(),
            failures_of_others: 0,
            tables: Vec::new(),
            inputs: Vec::new(),
            saved_images: Default::default(),
            boundary: None,
            is_from_compose: false,
            env_files: Vec::new(),
            table_files: Vec::new(),
            secrets: Default::default(),
            restored: Default::default(),
            stored_text: String::new(),
            changes: Vec::new(),
            text,
        };
        scenario.read_recorded_times(tables)?;
        scenario.place_loads()?;
        scenario.check_nodes()?;
        scenario.check_readiness()?;
        scenario.check_images()?;
        scenario.check_answers()?;
        if let Some(entry) = &scenario.content.topology {
            let at = entry.round_trip_times.span().start;
            let read = matrix(entry.round_trip_times.get_ref());
            scenario.matrix = Some(read.with_context(|| scenario.text.place(&scenario.file, at))?);
        }
        scenario.setup = scenario.read_setup()?;
        scenario.check_limits()?;
        #[cfg(feature = "plot")]
        scenario.read_plots()?;
        let Content { availability_window, deadline, warm_up, duration, .. } = scenario.content;
        if !warm_up.is_zero() && warm_up >= duration {
            let [warm_up, duration] = [warm_up, duration].map(netsplit::simulation::time::format_span);
            let problem = format!(
                "warm_up is {warm_up}: expected less than the duration of {duration}, which includes it"
            );
            return Err(scenario.setting_error(&["warm_up"], &problem));
        }
        for (name, span) in [("availability_window", availability_window), ("deadline", deadline)] {
            if span.is_some_and(|span| span.is_zero()) {
                let problem = format!("{name} is 0: expected a duration such as \"1s\"");
                return Err(scenario.setting_error(&[name], &problem));
            }
        }
        Ok(scenario)
    }

    /// Reads the section `parameters` into `fields`.
    pub fn read_parameters(&self, mut fields: Vec<Field<'_>>) -> Result<()> {
        for name in self.text.unused_variables.iter().filter(|name| fields.iter().any(|it| it.name == *name))
        {
            let problem = format!(
                "the variable {name} does not set the parameter; write {name} = \"= {name}\" in [parameters]"
            );
            if self.text.find(&["parameters", name]).is_none() {
                self.refuse(&["variables", name], &problem)?;
            }
        }

        let text = &self.text.text;
        let document = DeTable::parse(text).map_err(|error| anyhow!("{}", error.message()))?;
        let Some(DeValue::Table(table)) = document.get_ref().get("parameters").map(Spanned::get_ref) else {
            return Ok(());
        };
        for (key, value) in table {
            let name = Some(&**key.get_ref());
            let Some(field) = fields.iter_mut().find(|field| Some(field.name) == name || field.alias == name)
            else {
                return Err(self.unknown_parameter(key.get_ref(), key.span(), fields));
            };
            if field.alias == name && table.contains_key(field.name) {
                return Err(self
                    .error(key.span(), format!("{key} is an earlier name of {}; set only one", field.name)));
            }
            field.value.read(value.clone().into()).map_err(|error| {
                let at = error.span().unwrap_or(value.span());
                let key = errors::key_at(text, at.start).unwrap_or(field.name.to_string());
                errors::of_value(&self.text.place(&self.file, at.start), Some(&key), error.message())
            })?;
        }
        Ok(())
    }

    fn unknown_parameter(&self, key: &str, span: Range<usize>, fields: Vec<Field<'_>>) -> anyhow::Error {
        let names: Vec<&str> = fields.iter().map(|field| field.name).collect();
        if !self.text.is_set(span.start) {
            return self.error(span, unknown("key", key, &names));
        }

        let mut keys = settable::keys(&Vec::from_iter(fields.into_iter().map(Field::describe)));
        keys.extend(self.variable_names().map(String::from));
        self.error(span, unknown_for("key", key, settable::meant(key, &keys), &keys))
    }

    /// Returns `options` with those keys of `table` that `parameters.client` sets.
    pub(crate) fn merge_client(
        &self,
        table: ClientOptions,
        mut options: ClientOptions,
        synonyms: &[(&str, &str)],
    ) -> Result<ClientOptions> {
        macro_rules! merge {
            ($($key:ident),+) => {$(
                if options.$key != table.$key && self.sets_client_key(stringify!($key), synonyms)? {
                    options.$key = table.$key;
                }
            )+};
        }
        merge!(arrivals, timeout, attempts, backoff, operations);
        Ok(options)
    }

    /// Returns whether `parameters.client` has `key`. Fails if its synonym is set, too, unless `--set` overrides that.
    fn sets_client_key(&self, key: &str, synonyms: &[(&str, &str)]) -> Result<bool> {
        let Some(place) = self.text.find(&["parameters", "client", key]) else { return Ok(false) };
        let Some((_, synonym)) = synonyms.iter().find(|(known, _)| *known == key) else { return Ok(true) };

        let path = ["parameters", synonym];
        let problem = format!("{synonym} contradicts client.{key}; set only one");
        if self.text.is_key_set(&path) {
            return Err(self.setting_error(&path, &problem));
        }
        // A failure file has both keys after an override, and `refuse` accepts that.
        if !self.text.is_set(place.start) {
            self.refuse(&path, &problem)?;
        }
        Ok(true)
    }

    /// Returns an error with the file and the line of `span`.
    pub fn error(&self, span: Range<usize>, problem: impl fmt::Display) -> anyhow::Error {
        anyhow!("{}: {problem}", self.text.place(&self.file, span.start))
    }

    /// Returns an error with the line of the key at `path`, or of the innermost table of it that exists.
    pub fn setting_error(&self, path: &[&str], problem: &str) -> anyhow::Error {
        let place = (1..=path.len()).rev().find_map(|depth| self.text.find(&path[..depth]));
        self.error(place.unwrap_or(0..0), problem)
    }

    /// Refuses a key that has no effect on the model. Failure files may have it: earlier versions saved them so.
    pub fn refuse(&self, path: &[&str], problem: &str) -> Result<()> {
        match self.inputs.is_empty() || self.text.find(path).is_none() {
            true => Ok(()),
            false => Err(self.setting_error(path, problem)),
        }
    }

    /// Returns whether the network loses messages without a fault.
    pub fn loses_messages(&self) -> bool {
        self.content.network.loss_probability != Probability::ZERO
    }

    /// Returns whether all links keep order.
    pub fn is_ordered(&self) -> bool {
        self.content.network.ordered
    }

    /// Applies the keys `delay`, `delay_of` and `ordered` to a simulation that has its nodes.
    pub(crate) fn configure_links(&self, sim: &mut Engine) {
        // The search must respect a delay that the user has set, also if it equals the default.
        if self.sets_delay() {
            let delay = sim.network_mut().default_link_mut().delay.clone();
            sim.set_delay(delay);
        }
        for (kind, delay) in &self.content.network.delay_of {
            sim.set_delay_of_kind(kind, delay.clone());
        }
        if self.is_ordered() {
            sim.keep_order();
        }
        for links in
            self.content.links.iter().filter(|it| it.ordered.as_ref().is_some_and(|it| *it.get_ref()))
        {
            let [from, to] =
                [&links.from, &links.to].map(|role| Vec::from_iter(sim.world().role(role.get_ref())));
            sim.keep_order_of(from, to);
        }
    }

    pub(crate) fn sets_delay(&self) -> bool {
        self.content.network.delay.is_some()
    }

    /// Returns whether nothing but its parameters and its [`Setup`] shapes a run.
    pub(crate) fn is_undisturbed(&self) -> bool {
        !self.has_faults() && self.content.requests.is_none() && self.content.network.delay_of.is_empty()
    }

    pub(crate) fn has_faults(&self) -> bool {
        let Content { faults, failures, nemesis, .. } = &self.content;
        !faults.is_empty() || !failures.is_empty() || nemesis.is_some()
    }

    pub(crate) fn has_only_repairs(&self) -> bool {
        let Content { faults, failures, nemesis, .. } = &self.content;
        faults.iter().all(|entry| entry.get_ref().is_repair()) && failures.is_empty() && nemesis.is_none()
    }

    /// Returns the file of `topology.round_trip_times`, as the scenario names it.
    pub(crate) fn matrix_name(&self) -> Option<&str> {
        Some(self.content.topology.as_ref()?.round_trip_times.get_ref())
    }

    pub(crate) fn uses_nearest_servers(&self) -> bool {
        self.content.topology.as_ref().is_some_and(|topology| topology.nearest)
    }

    fn read_setup(&mut self) -> Result<Setup> {
        let StorageEntry { sync_latency, ignore_syncs } = &self.content.storage;
        let NetworkEntry { ref delay, loss_probability, duplication_probability, .. } = self.content.network;
        let mut setup = Setup {
            link: Link {
                delay: delay.clone().unwrap_or(Link::default().delay),
                loss_probability,
                duplication_probability,
            },
            sync_latency: sync_latency.clone().unwrap_or(Setup::default().sync_latency),
            ignore_syncs: *ignore_syncs,
            ..Setup::default()
        };
        for (role, time) in &self.content.processing {
            setup.processing.insert(role.get_ref().clone(), time.clone());
        }
        for LinksEntry { from, to, delay, loss_probability, duplication_probability, ordered } in
            &self.content.links
        {
            if let Some(ordered) = ordered.as_ref().filter(|it| !it.get_ref() && self.is_ordered()) {
                return Err(self.error(
                    ordered.span(),
                    "network.ordered applies to all links; set `ordered` in [[links]] instead",
                ));
            }
            let delay = match (delay, ordered, loss_probability.or(*duplication_probability)) {
                (Some(delay), ..) => delay,
                (None, Some(_), None) => continue,
                (None, ..) => return Err(self.error(from.span(), "missing key \"delay\"")),
            };

            let link = Link {
                delay: delay.clone(),
                loss_probability: loss_probability.unwrap_or(setup.link.loss_probability),
                duplication_probability: duplication_probability
                    .unwrap_or(setup.link.duplication_probability),
            };
            let roles = (from.get_ref().clone(), to.get_ref().clone());
            if setup.links.insert(roles, link).is_some() {
                return Err(self.error(from.span(), "the links between these roles are set twice"));
            }
        }
        let (Some(entry), Some(matrix)) = (&self.content.topology, &self.matrix) else { return Ok(setup) };
        let mut reading = Reading::new(&matrix.file);
        let text = composed(&matrix.text);
        let parsed = read_topology(&text, entry.columns.as_ref(), &entry.keys(), &mut reading);
        let mut topology = tables::located(parsed, &reading)?;
        // The wrong columns can be the cause of a missing region or time.
        let source = format!("{reading}; the key `columns` chooses those of a list");
        self.tables.push(reading);

        let mut regions = entry.jitter_by_region.keys().chain(entry.place.values().flatten());
        if let Some(region) = regions.find(|region| topology.find(&composed(region.get_ref())).is_none()) {
            let problem = unknown("region", region.get_ref(), topology.regions());
            return Err(self.error(region.span(), format!("{problem} (read from {source})")));
        }
        let placed: BTreeSet<Cow<'_, str>> =
            entry.place.values().flatten().map(|region| composed(region.get_ref())).collect();
        let is_needed = |(a, b): &(&str, &str)| placed.contains(*a) && placed.contains(*b);
        if let Some((a, b)) = topology.unknown_pairs().find(is_needed) {
            // A misspelt row can be the cause.
            self.check_tables()?;
            let problem = format!("no round-trip time between {a} and {b} in {source}");
            return Err(self.error(entry.round_trip_times.span(), problem));
        }
        if let Some(jitter) = &entry.jitter {
            for region in topology.regions().to_vec() {
                topology.set_jitter(&region, jitter.clone());
            }
        }
        for (region, jitter) in &entry.jitter_by_region {
            topology.set_jitter(&composed(region.get_ref()), jitter.clone());
        }
        for (role, regions) in &entry.place {
            if regions.is_empty() {
                return Err(self.error(role.span(), "expected at least one region"));
            }
            let regions = regions.iter().map(|region| composed(region.get_ref()).into_owned()).collect();
            setup.placement.insert(role.get_ref().clone(), regions);
        }
        setup.topology = Some(topology);
        Ok(setup)
    }

    /// Checks that the roles of the sections `topology`, `processing` and `links` have nodes.
    pub fn check_roles(&self, world: &World) -> Result<()> {
        let Content { topology, processing, links, requests, .. } = &self.content;
        let placed = topology.iter().flat_map(|topology| topology.place.keys());
        let linked = links.iter().flat_map(|links| [&links.from, &links.to]);
        let replaying = requests.iter().filter_map(|requests| requests.clients.as_ref());
        let mut roles = placed.chain(processing.keys()).chain(linked).chain(replaying);
        match roles.find(|role| world.role(role.get_ref()).next().is_none()) {
            Some(role) => {
                let error = self.error(role.span(), unknown("role", role.get_ref(), &roles_of(world)));
                Err(UnknownRole(error.to_string()).into())
            }
            None => Ok(()),
        }
    }
}

/// Returns the roles of all nodes: `replica` for `replica-0`.
pub fn roles_of(world: &World) -> Vec<&str> {
    let role = |id| {
        let name = world.name(id);
        let role = name.rsplit_once('-').map(|(role, _)| role);
        role.filter(|role| world.role(role).next().is_some()).unwrap_or(name)
    };
    let mut roles: Vec<&str> = world.ids().map(role).collect();
    roles.dedup();
    roles
}

/// Returns a text with composed characters, so that names with accents are equal if they look so.
fn composed(text: &str) -> Cow<'_, str> {
    if text.is_ascii() { Cow::from(text) } else { text.nfc().collect() }
}

fn parse<T: DeserializeOwned>(text: &Text, file: &str) -> Result<T> {
    toml::from_str(&text.text).map_err(|error| {
        let at = error.span().map_or(0, |span| span.start);
        let place = text.place(file, at);
        let message = error.message();
        let known = lookalike(text.text.get(at..).unwrap_or_default());
        if let Some(problem) = known.or_else(|| misplaced(message, &Content::names())) {
            return anyhow!("{place}: {problem}");
        }
        if DeTable::parse(&text.text).is_err() {
            return anyhow!("{place}: {}", errors::of_syntax(&text.text, &error));
        }

        // The key is left out where the message or the flag has it.
        let mut key = errors::key_at(&text.text, at);
        key.take_if(|key| errors::names_key(message) || place.contains(&format!(" {key}=")));
        errors::of_value(&place, key.as_deref(), message)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_template_is_valid_with_all_its_optional_keys_and_shows_each_section_of_models() {
        let optional = |line: &str| {
            let is_optional = line.strip_prefix('#').filter(|line| !line.starts_with(' '));
            is_optional.unwrap_or(line).to_string() + "\n"
        };
        let text: String = TEMPLATE.lines().map(optional).collect();
        let text = text.replace("\"requests.csv\"", "\"time\\n0s\\n1s\\n\"");
        let matrix =
            |file: &str| Ok(Matrix { file: file.to_string(), text: "region,A,B\nA,0,1\nB,1,0".to_string() });
        let parsed = Scenario::parse("template.toml".to_string(), String::new(), text.clone(), &[], matrix);
        parsed.map(|_| ()).expect("a valid scenario");
        let table: toml::Table = text.parse().expect("valid TOML");
        // The first four take the place of a model, `grade` is for tests of programs, and the last one for queues.
        let others = ["nodes", "files", "compose", "without", "grade", "times_follow"];
        assert!(
            Content::names().iter().filter(|key| !others.contains(key)).all(|key| table.contains_key(*key)),
            "{table:?}"
        );
    }
}

/// The error of [`Scenario::check_roles`].
#[derive(Debug)]
pub struct UnknownRole(String);

impl fmt::Display for UnknownRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for UnknownRole {}

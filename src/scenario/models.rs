//! The registry of models, with their types erased.

use crate::did_you_mean::{is_same, unknown};
use crate::executables::{Ending, Executables};
use crate::file::Scenario;
use crate::file::overrides::{Defaults, KnownModels, Setting};
use crate::model::{
    Count, DEFAULT_LATENCY, DefaultClient, Ended, GivenKeys, MainMeasures, Model, Setup, Timer, Tolerance,
};
use crate::parameters::reading::values_of;
use crate::parameters::{Field, Parameters, Zero};
use crate::trust::Resource;
use anyhow::{Error, Result, anyhow};
use netsplit::check::{Promise, Property};
use netsplit::distribution::Distribution;
use netsplit::explorer::Exploration;
use netsplit::internal::engine;
use netsplit::internal::viewer::{Label, Parameter};
use netsplit::observe::metrics::Prediction;
use netsplit::simulation::{Engine, Finder, World};
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

/// The models of a command line: `Models::default().with(Paxos).with(TwoPhaseCommit)`.
#[derive(Clone, Default)]
pub struct Models {
    all: Vec<Arc<dyn AnyModel>>,
    /// The topics, each with the number of models before it.
    topics: Vec<(&'static str, usize)>,
    zoo: &'static [KnownBug],
    scenarios: Vec<(&'static str, &'static str)>,
    lessons: &'static [(&'static str, &'static str)],
}

impl fmt::Debug for Models {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.all.iter().map(|model| model.name())).finish()
    }
}

/// A known bug: a broken variant of a model, for `netsplit zoo` and for students.
#[derive(Clone, Copy, Debug)]
pub struct KnownBug {
    /// The name of the bug and of its scenario.
    pub name: &'static str,
    /// The text of the scenario: the broken model, its usual nemesis, and the check that is violated.
    pub scenario: &'static str,
    /// The setting that makes the model correct, such as `mistake=none`.
    pub correct: &'static str,
    /// The bounds of exhaustive search, as flags of `netsplit explore`: `--timers 2 --crashes 1`.
    pub search: &'static str,
    /// The paper or the incident that describes the bug.
    pub source: &'static str,
    /// The smallest known cause: faults, and messages that are lost, late or duplicated.
    pub cause: &'static [&'static str],
    /// A question about the bug for students.
    pub question: &'static str,
}

/// The methods of [`KnownBug`] that only netsplit's crates need.
pub trait BugScenario {
    /// Parses its scenario with the settings of `--set`.
    fn parse(&self, settings: &[String]) -> Result<Scenario>;
}

impl BugScenario for KnownBug {
    fn parse(&self, settings: &[String]) -> Result<Scenario> {
        let no_matrix = |named: &str| Err(anyhow!("the scenario of a known bug cannot use the file {named}"));
        let file = format!("{}.toml", self.name);
        Scenario::parse(file, self.name.into(), self.scenario.into(), &Setting::all(settings), no_matrix)
    }
}

/// Makes the simulation of a scenario for a seed. Fails if a parameter is out of range.
pub type MakeSimulation = Box<dyn Fn(u64) -> Result<Engine, String> + Sync>;

/// The names and values of parameters, in the order of declaration. An absent option is left out.
pub type ParameterValues = Vec<(String, toml::Value)>;

/// A [`Model`] without its type parameters, or real programs in the place of one.
pub trait AnyModel: Send + Sync {
    fn name(&self) -> &'static str;
    fn about(&self) -> &'static str;
    /// Describes the parameters with their values in a scenario, or else with their defaults.
    fn parameters(&self, scenario: Option<&Scenario>) -> Result<Vec<Parameter>>;
    /// Returns the same values for decisions, which do not read the text of a description.
    fn values(&self, _: Option<&Scenario>) -> Result<ParameterValues> {
        Ok(Vec::new())
    }
    /// Reads the parameters of a scenario. Without one, all parameters have their defaults.
    fn simulation(&self, scenario: Option<&Scenario>) -> Result<MakeSimulation>;
    fn properties(&self, scenario: Option<&Scenario>) -> Vec<Property<'static>>;
    fn promises(&self, scenario: Option<&Scenario>) -> Vec<Promise<'static>>;
    /// Returns what zero means for a key of `[parameters]`, such as `capacity` or `client.operations`.
    fn zero_of(&self, _key: &str) -> Option<Zero> {
        None
    }
    /// Returns the path of its type for generated Rust code, or `None` if it has no type.
    fn path(&self) -> Option<String> {
        None
    }
    fn targets(&self, _: Option<&Scenario>) -> Vec<(String, Finder)> {
        Vec::new()
    }
    fn optional_promises(&self) -> Vec<Promise<'static>> {
        Vec::new()
    }
    fn outcome(&self, _: &Ended<'_>) -> Vec<String> {
        Vec::new()
    }
    fn label(&self) -> Label {
        |_| None
    }
    fn counts(&self) -> Vec<Count> {
        Vec::new()
    }
    fn anomaly_gauges(&self) -> Vec<&'static str> {
        Vec::new()
    }
    /// Returns [`Model::words`], and its title as the words for `model=NAME`.
    fn words(&self) -> Vec<(String, String)> {
        Vec::new()
    }
    fn symmetries<'a>(&self, search: Exploration<'a>) -> Exploration<'a> {
        search
    }
    /// See [`Model::latency`].
    fn latency(&self, _: &Scenario) -> &'static str {
        DEFAULT_LATENCY
    }
    /// See [`Model::main_measures`].
    fn main_measures(&self, _: &Scenario) -> MainMeasures {
        MainMeasures::Responses
    }
    /// Returns the environment of a scenario, or else the default one.
    fn setup(&self, scenario: Option<&Scenario>) -> Setup {
        scenario.map(|scenario| scenario.setup.clone()).unwrap_or_default()
    }
    /// See [`Model::tolerance`].
    fn tolerance(&self, _: Option<&Scenario>) -> Option<Tolerance> {
        None
    }
    /// See [`Model::timers`].
    fn timers(&self, _: &Scenario) -> Result<Vec<Timer>> {
        Ok(Vec::new())
    }
    /// See [`Model::default_client`].
    fn default_client(&self, _: &Scenario) -> Result<Option<DefaultClient>> {
        Ok(None)
    }
    /// See [`Model::warm_up`].
    fn warm_up(&self, _: &Scenario) -> Result<Option<Duration>> {
        Ok(Some(Duration::ZERO))
    }
    /// See [`Model::theory`].
    fn theory(&self, _: &Scenario) -> Vec<Prediction> {
        Vec::new()
    }
    /// See [`Model::offered_load`].
    fn offered_load(&self, _: &Scenario) -> Option<f64> {
        None
    }
    /// Returns whether the nodes are real programs, which cannot be copied. Reports never call them `n0`.
    fn runs_programs(&self) -> bool {
        false
    }
    /// Returns whether some seed must exercise each of its checks, as under `netsplit::check`.
    fn needs_evidence(&self) -> bool {
        false
    }
    /// Returns a line about the output of each node, which shows that a run has tested something.
    fn printed(&self, _: &World) -> Vec<String> {
        Vec::new()
    }
    /// Returns the abnormal way in which a program has ended, if one has.
    fn ending(&self, _: &World) -> Option<Ending> {
        None
    }
    /// Describes the executables that the nodes run, for failure files.
    fn executables(&self, _: &Scenario) -> Option<Executables> {
        None
    }
    /// Lists the real files and variables that the nodes get, without reading them.
    fn reads(&self, _: &Scenario) -> Result<BTreeSet<Resource>> {
        Ok(BTreeSet::new())
    }
    /// Returns why violations of a check are not shrunk, if they are not.
    fn why_not_shrink(&self, _check: &str) -> Option<&'static str> {
        None
    }
    /// Checks that the scenario of a failure file can still be replayed.
    fn check_saved(&self, _: &Scenario) -> Result<()> {
        Ok(())
    }
}

impl Models {
    /// Adds a model.
    ///
    /// # Panics
    /// Panics if there is another model with the same name.
    #[must_use]
    #[track_caller]
    pub fn with<M: Model>(self, model: M) -> Self {
        self.with_any(Arc::new(model))
    }

    /// Begins a topic, for `netsplit list`: the models that are added after this belong to it.
    #[must_use]
    pub fn topic(mut self, name: &'static str) -> Self {
        self.topics.push((name, self.all.len()));
        self
    }

    /// Sets the known bugs of these models.
    #[must_use]
    pub fn with_zoo(mut self, zoo: &'static [KnownBug]) -> Self {
        self.zoo = zoo;
        self
    }

    /// Adds scenarios that the command contains: the name of each file with its text, as
    /// [`scenarios!`](crate::scenarios!) lists them. Tables of round-trip times are among them.
    #[must_use]
    pub fn with_scenarios(mut self, files: &[(&'static str, &'static str)]) -> Self {
        self.scenarios.extend(files);
        self
    }

    /// Sets the lessons that `netsplit lab` shows: the path of each file with its text. `NAME.md` is a lesson
    /// in Markdown, `README.md` is the front page, and the others are what they link to, such as figures in
    /// SVG.
    #[must_use]
    pub fn with_lessons(mut self, files: &'static [(&'static str, &'static str)]) -> Self {
        self.lessons = files;
        self
    }

    /// Adds the models of another crate, with their topics and scenarios.
    ///
    /// # Panics
    /// Panics if there is another model with the same name.
    #[must_use]
    #[track_caller]
    pub fn with_all(mut self, others: Models) -> Self {
        let before = self.all.len();
        self.topics.extend(others.topics.iter().map(|(name, first)| (*name, before + first)));
        self.scenarios.extend(others.scenarios);
        others.all.into_iter().fold(self, Models::with_any)
    }

    /// Returns the scenarios with their tables, and those of the known bugs, as `zoo/NAME.toml`.
    pub fn scenarios(&self) -> Vec<(String, &'static str)> {
        let scenarios = self.scenarios.iter().map(|(file, text)| (file.to_string(), *text));
        let bugs = self.zoo.iter().map(|bug| (format!("zoo/{}.toml", bug.name), bug.scenario));
        scenarios.chain(bugs).collect()
    }
}

/// The methods of [`Models`] that only netsplit's crates need.
pub trait Registry {
    /// Adds a model whose type is erased. Panics like [`Models::with`].
    #[must_use]
    fn with_any(self, model: Arc<dyn AnyModel>) -> Self;

    /// Returns the model with this name, which may be [abbreviated](is_same).
    fn find(&self, name: &str) -> Option<&Arc<dyn AnyModel>>;

    /// Returns the model of a scenario.
    fn of(&self, scenario: &Scenario) -> Result<Arc<dyn AnyModel>>;

    /// Returns all models in the order in which they were added.
    fn iter(&self) -> impl Iterator<Item = &dyn AnyModel>;

    /// Returns the topic of a model, with its place among the topics.
    fn topic_of(&self, name: &str) -> Option<(usize, &'static str)>;

    /// Returns the files of the lessons.
    fn lessons(&self) -> &'static [(&'static str, &'static str)];

    /// Returns the known bugs.
    fn zoo(&self) -> &'static [KnownBug];
}

impl Registry for Models {
    #[track_caller]
    fn with_any(mut self, model: Arc<dyn AnyModel>) -> Self {
        let name = model.name();
        assert!(self.iter().all(|other| other.name() != name), "two models have the name `{name}`");
        self.all.push(model);
        self
    }

    fn find(&self, name: &str) -> Option<&Arc<dyn AnyModel>> {
        let exact = self.all.iter().find(|model| model.name() == name);
        exact.or_else(|| self.all.iter().find(|model| is_same(model.name(), name)))
    }

    fn of(&self, scenario: &Scenario) -> Result<Arc<dyn AnyModel>> {
        let name = &scenario.content.model;
        self.find(name.get_ref()).cloned().ok_or_else(|| {
            let known: Vec<&str> = self.iter().map(AnyModel::name).collect();
            scenario.error(name.span(), unknown("model", name.get_ref(), &known))
        })
    }

    fn iter(&self) -> impl Iterator<Item = &dyn AnyModel> {
        self.all.iter().map(|model| &**model)
    }

    fn topic_of(&self, name: &str) -> Option<(usize, &'static str)> {
        let place = self.iter().position(|model| model.name() == name)?;
        let (index, (topic, _)) = self.topics.iter().enumerate().rfind(|(_, (_, first))| *first <= place)?;
        Some((index, *topic))
    }

    fn lessons(&self) -> &'static [(&'static str, &'static str)] {
        self.lessons
    }

    fn zoo(&self) -> &'static [KnownBug] {
        self.zoo
    }
}

impl KnownModels for Models {
    fn defaults_of(&self, name: &str) -> Option<&dyn Defaults> {
        Some(self.find(name)?)
    }
}

impl Defaults for Arc<dyn AnyModel> {
    fn model(&self) -> &'static str {
        self.name()
    }
    fn parameter_names(&self) -> Vec<String> {
        self.parameters(None).into_iter().flatten().map(|parameter| parameter.name).collect()
    }
    fn values_in(&self, scenario: &Scenario) -> Result<toml::Table> {
        Ok(self.values(Some(scenario))?.into_iter().collect())
    }
    fn delay(&self) -> Distribution {
        self.setup(None).link.delay
    }
}

/// Describes parameters with their current values.
pub fn describe(fields: Vec<Field<'_>>) -> Vec<Parameter> {
    fields.into_iter().map(Field::describe).collect()
}

/// Returns the parameters of a scenario, or else the defaults.
fn read<M: Model>(model: &M, scenario: Option<&Scenario>) -> Result<M::Parameters> {
    // The hint for an unknown key lists the keys of the complete defaults.
    let mut parameters = M::Parameters::default();
    model.resolve(&mut parameters, &GivenKeys(None)).map_err(Error::msg)?;

    if let Some(scenario) = scenario {
        scenario.read_parameters(parameters.fields())?;
        model.resolve(&mut parameters, &GivenKeys(Some(scenario))).map_err(Error::msg)?;
    }
    Ok(parameters)
}

impl<M: Model> AnyModel for M {
    fn name(&self) -> &'static str {
        M::NAME
    }
    fn about(&self) -> &'static str {
        M::ABOUT
    }
    fn path(&self) -> Option<String> {
        Some(std::any::type_name::<M>().to_string())
    }
    fn parameters(&self, scenario: Option<&Scenario>) -> Result<Vec<Parameter>> {
        Ok(describe(read(self, scenario)?.fields()))
    }
    fn values(&self, scenario: Option<&Scenario>) -> Result<ParameterValues> {
        Ok(values_of(&read(self, scenario)?.fields()))
    }
    fn zero_of(&self, key: &str) -> Option<Zero> {
        M::Parameters::default().fields().iter().find_map(|field| field.zero_of(key))
    }
    fn targets(&self, _: Option<&Scenario>) -> Vec<(String, Finder)> {
        Model::targets(self).into_iter().map(|(name, find)| (name.to_string(), Arc::new(find) as _)).collect()
    }
    fn properties(&self, _: Option<&Scenario>) -> Vec<Property<'static>> {
        Model::properties(self)
    }
    fn optional_promises(&self) -> Vec<Promise<'static>> {
        Model::optional_promises(self)
    }
    fn outcome(&self, run: &Ended<'_>) -> Vec<String> {
        Model::outcome(self, run)
    }
    fn label(&self) -> Label {
        |message| <M as Model>::label(message.downcast_ref()?)
    }
    fn counts(&self) -> Vec<Count> {
        Model::counts(self)
    }
    fn anomaly_gauges(&self) -> Vec<&'static str> {
        Model::anomaly_gauges(self)
    }
    fn words(&self) -> Vec<(String, String)> {
        let own = Model::words(self).into_iter().map(|(typed, words)| (typed.to_string(), words.to_string()));
        own.chain([(format!("model={}", M::NAME), M::TITLE.to_string())]).collect()
    }
    fn latency(&self, scenario: &Scenario) -> &'static str {
        // `simulation` reports invalid parameters.
        let Ok(parameters) = read(self, Some(scenario)) else { return DEFAULT_LATENCY };
        Model::latency(self, &parameters)
    }
    fn main_measures(&self, scenario: &Scenario) -> MainMeasures {
        read(self, Some(scenario)).map_or(MainMeasures::Responses, |it| Model::main_measures(self, &it))
    }
    fn setup(&self, scenario: Option<&Scenario>) -> Setup {
        let mut setup = scenario.map(|scenario| scenario.setup.clone()).unwrap_or_default();
        if !M::HAS_DELAY && !scenario.is_some_and(Scenario::sets_delay) {
            setup.link.delay = Duration::ZERO.into();
        }
        setup
    }
    fn tolerance(&self, scenario: Option<&Scenario>) -> Option<Tolerance> {
        Model::tolerance(self, &read(self, scenario).ok()?)
    }
    fn timers(&self, scenario: &Scenario) -> Result<Vec<Timer>> {
        Ok(Model::timers(self, &read(self, Some(scenario))?))
    }
    fn default_client(&self, scenario: &Scenario) -> Result<Option<DefaultClient>> {
        Ok(Model::default_client(self, &read(self, Some(scenario))?))
    }
    fn warm_up(&self, scenario: &Scenario) -> Result<Option<Duration>> {
        Ok(Model::warm_up(self, &read(self, Some(scenario))?))
    }
    fn offered_load(&self, scenario: &Scenario) -> Option<f64> {
        Model::offered_load(self, &read(self, Some(scenario)).ok()?)
    }
    fn theory(&self, scenario: &Scenario) -> Vec<Prediction> {
        if !scenario.is_undisturbed() {
            return Vec::new();
        }
        let Ok(parameters) = read(self, Some(scenario)) else { return Vec::new() };
        Model::theory(self, &parameters, &self.setup(Some(scenario)))
    }
    fn promises(&self, _: Option<&Scenario>) -> Vec<Promise<'static>> {
        Model::promises(self)
    }
    fn symmetries<'a>(&self, search: Exploration<'a>) -> Exploration<'a> {
        Model::symmetries(self, search)
    }
    fn simulation(&self, scenario: Option<&Scenario>) -> Result<MakeSimulation> {
        let model = self.clone();
        let parameters = read(self, scenario)?;
        let setup = self.setup(scenario);
        let make = Box::new(move |seed| model.simulation(&parameters, &setup, seed).map(Engine::from));
        with_nearest_servers(scenario, make)
    }
}

/// Applies `topology.nearest` to the simulations of `make`.
pub(crate) fn with_nearest_servers(
    scenario: Option<&Scenario>,
    make: MakeSimulation,
) -> Result<MakeSimulation> {
    let Some(scenario) = scenario.filter(|scenario| scenario.uses_nearest_servers()) else { return Ok(make) };
    let has_effect = make(scenario.content.seed).map(|mut sim| engine::try_use_nearest_servers(&mut sim));
    if has_effect == Ok(false) {
        let problem = "nearest has no effect: expected a model whose clients can ask any server, such as dynamo, \
                       and regions for both in `place`";
        return Err(scenario.setting_error(&["topology", "nearest"], problem));
    }
    Ok(Box::new(move |seed| {
        let mut sim = make(seed)?;
        sim.use_nearest_servers();
        Ok(sim)
    }))
}

/// Lists files of the directory `scenarios/` of a crate, for [`Models::with_scenarios`]: the name of each
/// with its text.
#[macro_export]
macro_rules! scenarios {
    ($($file:literal),* $(,)?) => {
        &[$(($file, include_str!(concat!("../scenarios/", $file)))),*]
    };
}

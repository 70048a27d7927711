//! Models that are one function.

use crate::file::Scenario;
use crate::model::Setup;
use crate::models::{AnyModel, MakeSimulation, ParameterValues, describe, with_nearest_servers};
use crate::parameters::Field;
use crate::parameters::reading::values_of;
use anyhow::Result;
use netsplit::check::{Promise, Property};
use netsplit::internal::engine;
use netsplit::internal::viewer::Parameter;
use netsplit::process::Value;
use netsplit::simulation::{Checks, Engine, Finder, NodeId, Simulation, World};
use serde::{Serialize, de::DeserializeOwned};
use std::any::Any;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

type Build = dyn Fn(&Setup, u64, &mut Definition<'_>) -> Engine + Send + Sync;
type Values = Vec<(&'static str, Box<dyn AnyParameter>)>;

/// A model for tests, figures and the lab. Created by [`protocol`].
#[derive(Clone)]
pub struct Protocol {
    name: &'static str,
    build: Arc<Build>,
}

/// The parameters, the checks and the targets of a [`protocol`].
pub struct Definition<'d> {
    given: &'d Values,
    /// The parameters that are not given.
    defaults: Values,
    checks: Checks,
}

/// Makes a model of a function that adds nodes to a simulation, and declares its parameters and checks.
///
/// The function is called for each run. It must read all its parameters when they have their defaults.
pub fn protocol<M: Value>(
    name: &'static str,
    define: impl Fn(&mut Simulation<M>, &mut Definition<'_>) + Send + Sync + 'static,
) -> Protocol {
    let build = move |setup: &Setup, seed, definition: &mut Definition<'_>| {
        let mut sim = setup.simulation(seed);
        define(&mut sim, definition);
        sim.into()
    };
    Protocol { name, build: Arc::new(build) }
}

impl Definition<'_> {
    /// Returns the value of a parameter, which `set`, `--set` and `--vary` change.
    ///
    /// # Panics
    /// Panics if the parameter is also read as another type.
    #[track_caller]
    pub fn parameter<T>(&mut self, name: &'static str, default: T) -> T
    where
        T: Clone + Serialize + DeserializeOwned + Send + Sync + 'static,
    {
        let Some((_, value)) = self.given.iter().chain(&self.defaults).find(|(known, _)| *known == name)
        else {
            self.defaults.push((name, Box::new(default.clone())));
            return default;
        };
        let Some(value) = (&**value as &dyn Any).downcast_ref::<T>() else {
            panic!("the parameter `{name}` is read as two different types");
        };
        value.clone()
    }

    /// Adds a check of states.
    pub fn check(&mut self, property: Property<'static>) {
        self.checks.properties.push(property);
    }

    /// Adds a consistency guarantee.
    pub fn check_history(&mut self, promise: Promise<'static>) {
        self.checks.promises.push(promise);
    }

    /// Names a node that depends on the state, for faults, scripts and figures: after `target("primary", find)`, `@primary` is the node
    /// that `find` returns at that moment.
    pub fn target(&mut self, name: &str, find: impl Fn(&World) -> Option<NodeId> + Send + Sync + 'static) {
        self.checks.add_target(name.trim_start_matches('@'), find);
    }
}

trait AnyParameter: Any + Send + Sync {
    fn field(&mut self, name: &'static str) -> Field<'_>;
}

impl<T: Serialize + DeserializeOwned + Send + Sync + 'static> AnyParameter for T {
    fn field(&mut self, name: &'static str) -> Field<'_> {
        if !(self as &dyn Any).is::<Duration>() {
            return Field::new(name, "", self);
        }
        Field::span(name, "", (self as &mut dyn Any).downcast_mut().expect("it is a duration"))
    }
}

fn fields(values: &mut Values) -> Vec<Field<'_>> {
    values.iter_mut().map(|(name, value)| value.field(name)).collect()
}

impl Protocol {
    fn define<'d>(&self, given: &'d Values, setup: &Setup, seed: u64) -> (Engine, Definition<'d>) {
        let mut definition = Definition { given, defaults: Vec::new(), checks: Checks::default() };
        let sim = (self.build)(setup, seed, &mut definition);
        (sim, definition)
    }

    fn read(&self, scenario: Option<&Scenario>) -> Result<Values> {
        let mut values = self.define(&Vec::new(), &Setup::default(), 0).1.defaults;
        if let Some(scenario) = scenario {
            scenario.read_parameters(fields(&mut values))?;
        }
        Ok(values)
    }

    /// Returns its own checks, and those that `netsplit::check` would add.
    fn checks(&self, scenario: Option<&Scenario>) -> Checks {
        // `simulation` reports invalid parameters.
        let values = self.read(scenario).unwrap_or_default();
        let (sim, Definition { mut checks, .. }) = self.define(&values, &self.setup(scenario), 0);

        let mut implied = engine::checks_with_defaults(&sim);
        implied.properties.retain(|it| checks.properties.iter().all(|own| own.name != it.name));
        checks.properties.extend(implied.properties);
        checks.promises.extend(implied.promises);
        checks.targets.extend(implied.targets);
        checks
    }
}

impl AnyModel for Protocol {
    fn name(&self) -> &'static str {
        self.name
    }

    fn about(&self) -> &'static str {
        "a protocol of your own"
    }

    fn parameters(&self, scenario: Option<&Scenario>) -> Result<Vec<Parameter>> {
        Ok(describe(fields(&mut self.read(scenario)?)))
    }

    fn values(&self, scenario: Option<&Scenario>) -> Result<ParameterValues> {
        Ok(values_of(&fields(&mut self.read(scenario)?)))
    }

    fn simulation(&self, scenario: Option<&Scenario>) -> Result<MakeSimulation> {
        let protocol = self.clone();
        let values = self.read(scenario)?;
        let setup = self.setup(scenario);
        let make = Box::new(move |seed| Ok(protocol.define(&values, &setup, seed).0));
        with_nearest_servers(scenario, make)
    }

    fn properties(&self, scenario: Option<&Scenario>) -> Vec<Property<'static>> {
        self.checks(scenario).properties
    }

    fn promises(&self, scenario: Option<&Scenario>) -> Vec<Promise<'static>> {
        self.checks(scenario).promises
    }

    fn targets(&self, scenario: Option<&Scenario>) -> Vec<(String, Finder)> {
        self.checks(scenario).targets
    }

    fn needs_evidence(&self) -> bool {
        true
    }
}

impl fmt::Debug for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Protocol").field("name", &self.name).finish_non_exhaustive()
    }
}

impl fmt::Debug for Definition<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Definition").field("checks", &self.checks).finish_non_exhaustive()
    }
}

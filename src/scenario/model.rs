//! The interface between models and scenarios. [The manual](netsplit::guide::model) shows how to write a model.
//!
#![cfg_attr(doctest, doc = include_str!("../../docs/model.md"))]

pub use crate::client::DefaultClient;
pub use crate::ended::Ended;
pub use crate::setup::Setup;
pub use crate::timer::Timer;
#[doc(no_inline)]
pub use netsplit::nemesis::Tolerance;

use crate::file::Scenario;
use crate::parameters::Parameters;
use netsplit::check::{Promise, Property};
use netsplit::client::ClientOptions;
use netsplit::explorer::Exploration;
use netsplit::observe::metrics::Prediction;
use netsplit::process::Value;
use netsplit::simulation::{Simulation, Target, World};
use std::fmt;
use std::time::Duration;

pub(crate) const DEFAULT_LATENCY: &str = "request to response";

/// A model: a protocol with parameters, set up as a simulation.
pub trait Model: Clone + Send + Sync + 'static {
    /// The messages that its nodes exchange.
    type Message: Value;

    /// The parameters, declared with [`parameters!`](crate::parameters!).
    type Parameters: Parameters;

    /// The name in scenarios, such as `multi-paxos`.
    const NAME: &'static str;

    /// The name in the titles and legends of figures, such as `Multi-Paxos`.
    const TITLE: &'static str = Self::NAME;

    /// A description in one line.
    const ABOUT: &'static str;

    /// Whether messages take time in a scenario that sets no `network.delay`.
    const HAS_DELAY: bool = true;

    /// Completes the parameters whose defaults depend on others. It is called for the defaults, and again
    /// after a scenario has changed them.
    ///
    /// # Errors
    /// If two parameters contradict each other.
    #[allow(unused_variables)]
    fn resolve(&self, parameters: &mut Self::Parameters, given: &GivenKeys<'_>) -> Result<(), String> {
        Ok(())
    }

    /// Returns the simulation for `parameters`. It must be based on `setup.simulation(seed)`, which has the network of
    /// the scenario.
    ///
    /// # Errors
    /// If a parameter is out of range. The message starts with the name of the parameter and says what was expected.
    fn simulation(
        &self,
        parameters: &Self::Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Self::Message>, String>;

    /// Returns the properties that must hold under all faults that it tolerates.
    fn properties(&self) -> Vec<Property<'static>>;

    /// Returns the faults that it tolerates, and those that it assumes away. A sweep without faults also
    /// searches under the former, and a report names a fault among the latter. With `None`, a sweep injects
    /// only the faults that it is given.
    #[allow(unused_variables)]
    fn tolerance(&self, parameters: &Self::Parameters) -> Option<Tolerance> {
        None
    }

    /// Returns the parameters that are timers. If one is too short for the delays, syncs and work of a
    /// scenario, all those that nobody has set are multiplied by one factor.
    #[allow(unused_variables)]
    fn timers(&self, parameters: &Self::Parameters) -> Vec<Timer> {
        Vec::new()
    }

    /// Returns the parameters of its clients, if scenarios are to give them the [`DefaultClient`]. Its servers
    /// must recognize a retry, or its [`Protocol`](netsplit::client::Protocol) must say that they do not.
    #[allow(unused_variables)]
    fn default_client(&self, parameters: &Self::Parameters) -> Option<DefaultClient> {
        None
    }

    /// Returns a time that outlasts the start of a run, such as a first election. It is the default warm-up.
    ///
    /// Returns `None` if the number of operations is limited. All of them might begin in a warm-up.
    #[allow(unused_variables)]
    fn warm_up(&self, parameters: &Self::Parameters) -> Option<Duration> {
        Some(Duration::ZERO)
    }

    /// Says what has happened by the end of a run, in the words of the subject: "2 transactions committed".
    /// Each item is one statement, and the most important one comes first. It is called after any faults, so
    /// nodes may be down.
    #[allow(unused_variables)]
    fn outcome(&self, run: &Ended<'_>) -> Vec<String> {
        Vec::new()
    }

    /// Returns the text of a message in reports, diagrams and the trace viewer, such as `Put(x = 1)`. By
    /// default, it is the `Debug` output.
    #[allow(unused_variables)]
    fn label(message: &Self::Message) -> Option<String> {
        None
    }

    /// Returns what is counted in the state at the end of a run, such as lost messages.
    fn counts(&self) -> Vec<Count> {
        Vec::new()
    }

    /// Returns the gauges that show allowed anomalies: counters of what goes wrong, such as lost messages,
    /// and queue lengths. The trace viewer reports them if they rise, or do not stop growing.
    fn anomaly_gauges(&self) -> Vec<&'static str> {
        Vec::new()
    }

    /// Returns the words of figures for names that do not read as English: of a parameter, as in
    /// `("fan_out", "fan-out")`, of a value, as in `("order=fcfs", "FCFS")`, or of a measure, as in
    /// `("y=errors", "refused jobs")`.
    fn words(&self) -> Vec<(&'static str, &'static str)> {
        Vec::new()
    }

    /// Names the two events between which the latency of an operation is measured. "request to response" by default.
    #[allow(unused_variables)]
    fn latency(&self, parameters: &Self::Parameters) -> &'static str {
        DEFAULT_LATENCY
    }

    /// Returns what its tables and default figures measure.
    #[allow(unused_variables)]
    fn main_measures(&self, parameters: &Self::Parameters) -> MainMeasures {
        MainMeasures::Responses
    }

    /// Returns the values that closed forms give for runs without faults. Figures of sweeps draw them as dashed curves.
    #[allow(unused_variables)]
    fn theory(&self, parameters: &Self::Parameters, setup: &Setup) -> Vec<Prediction> {
        Vec::new()
    }

    /// Returns the operations per second, if the parameters decide that. A run with too many is refused.
    #[allow(unused_variables)]
    fn offered_load(&self, parameters: &Self::Parameters) -> Option<f64> {
        None
    }

    /// Returns the consistency guarantees for the history of its clients.
    fn promises(&self) -> Vec<Promise<'static>> {
        Vec::new()
    }

    /// Returns consistency guarantees that the model does not give. They are checked only if `checks` names them.
    fn optional_promises(&self) -> Vec<Promise<'static>> {
        Vec::new()
    }

    /// Declares symmetric nodes for exhaustive search, with [`symmetric`](Exploration::symmetric) and
    /// [`renaming`](Exploration::renaming).
    fn symmetries<'a>(&self, search: Exploration<'a>) -> Exploration<'a> {
        search
    }

    /// Returns the targets of faults by name. The target `leader` is `@leader` in scenarios.
    fn targets(&self) -> Vec<(&'static str, Target)> {
        Vec::new()
    }
}

/// The measures in the tables and the default figures of a model.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MainMeasures {
    /// The latency and the availability of responses.
    Responses,
    /// Those of a queue. They end when a message is [processed](netsplit::process::Mark::Processed), and the
    /// time until the response is the named duration `confirmation`.
    Processing,
    /// Those of responses, and stale reads.
    StaleReads,
    /// Those of responses. With faults, also the longest of this named duration, for which they block nodes.
    Blocking(&'static str),
}

/// The keys that a scenario has set, for [`Model::resolve`].
pub struct GivenKeys<'s>(pub(crate) Option<&'s Scenario>);

impl GivenKeys<'_> {
    /// Returns `defaults`, with the values of `table` for the keys of `client` that the scenario sets.
    ///
    /// `synonyms` has the keys of `client` that another parameter sets, too, each with that parameter.
    ///
    /// # Errors
    /// If the scenario gives a key and its synonym different values.
    pub fn merge_client(
        &self,
        table: ClientOptions,
        defaults: ClientOptions,
        synonyms: &[(&str, &str)],
    ) -> Result<ClientOptions, String> {
        let Some(scenario) = self.0 else { return Ok(defaults) };
        scenario.merge_client(table, defaults, synonyms).map_err(|error| error.to_string())
    }
}

impl fmt::Debug for GivenKeys<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("GivenKeys").finish_non_exhaustive()
    }
}

/// A number that is counted in the state at the end of a run.
#[derive(Clone, Copy, Debug)]
pub struct Count {
    /// What is counted, such as `lost`.
    pub name: &'static str,
    /// Returns the number, or `None` if the parameters or the final state do not determine it.
    pub of: fn(&World) -> Option<u64>,
}

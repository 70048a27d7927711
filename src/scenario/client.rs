//! The parameters through which a model takes the default client, and their values.

use crate::file::overrides::{Setting, path_of};
use crate::file::time_scale::{span_of, value_at};
use crate::file::{Content, Scenario, format_long};
use netsplit::client::ClientOptions;
use netsplit::internal::metrics::default_deadline;
use netsplit::simulation::time::{Duration, milliseconds};

/// The mean time between two requests of one client.
pub(crate) const INTERVAL: Duration = milliseconds(100);
/// The timeout of one attempt. Five fit into the default deadline.
pub(crate) const TIMEOUT: Duration = milliseconds(200);
/// The number of syncs that a timeout allows for. No request needs as many, so disks stay below saturation.
const SYNCS: usize = 12;
/// Without a deadline, it gives up after a minute. Otherwise, the retries of a long outage would grow without bound.
const MAX_ATTEMPTS: u128 = 300;

/// The parameters through which a model takes the default client. See
/// [`Model::default_client`](crate::model::Model::default_client).
///
/// The default client sends ten requests per second as a Poisson process. After a timeout of 200 ms it tries the
/// next server, until the deadline. These times grow with the delays, syncs and work of a scenario. A key that the
/// scenario sets never changes.
#[derive(Clone, Debug)]
#[must_use]
pub struct DefaultClient {
    form: Form,
    /// Pairs of a key and another parameter that sets the same.
    synonyms: &'static [(&'static str, &'static str)],
    /// Further defaults, as `--set` takes them.
    others: Vec<&'static str>,
    /// See [`elected`](Self::elected).
    pub(crate) elected: Option<&'static str>,
    pub(crate) work: Duration,
    pub(crate) syncs: usize,
    pub(crate) is_limited: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Form {
    /// The parameter `client` has [`ClientOptions`].
    Table,
    /// The parameters `arrivals`, `publish_timeout` and `retries`.
    Producer,
    /// The model keeps its timeouts and attempts.
    Product,
}

impl DefaultClient {
    /// Declares the parameter `client`, which has these options.
    pub fn of(options: &ClientOptions) -> DefaultClient {
        DefaultClient::new(Form::Table, options.operations)
    }

    /// Declares the parameters `arrivals`, `publish_timeout` and `retries` of a producer that sends so many
    /// messages. Zero means no limit.
    pub fn of_producer(messages: u64) -> DefaultClient {
        DefaultClient::new(Form::Producer, messages)
    }

    /// Declares the parameter `arrivals` of a product. It keeps its timeouts, and its rate does not follow the delays.
    pub fn of_product(messages: u64) -> DefaultClient {
        DefaultClient::new(Form::Product, messages).with("arrivals={ open = { exponential = \"100ms\" } }")
    }

    /// Like [`of_product`](Self::of_product), for the parameter `interval` of a publisher.
    pub fn of_publisher(messages: u64) -> DefaultClient {
        DefaultClient::new(Form::Product, messages).with("interval={ exponential = \"100ms\" }")
    }

    fn new(form: Form, limit: u64) -> DefaultClient {
        DefaultClient {
            form,
            synonyms: &[],
            others: Vec::new(),
            elected: None,
            work: Duration::ZERO,
            syncs: SYNCS,
            is_limited: limit > 0,
        }
    }

    /// Declares other parameters that set keys of `client`, as in `("timeout", "client_timeout")`.
    pub fn synonyms(self, synonyms: &'static [(&'static str, &'static str)]) -> DefaultClient {
        DefaultClient { synonyms, ..self }
    }

    /// Sets the mean time for which a request occupies a server. The rate falls if it exceeds 50 ms.
    pub fn work(self, work: Duration) -> DefaultClient {
        DefaultClient { work, ..self }
    }

    /// Lets the timeout allow for more than 12 syncs, so that the rate falls sooner on slow disks.
    pub fn syncs(self, syncs: usize) -> DefaultClient {
        DefaultClient { syncs, ..self }
    }

    /// Adds a default without which the model would not keep up with this client, such as `prefetch=8`.
    pub fn with(mut self, setting: &'static str) -> DefaultClient {
        self.others.push(setting);
        self
    }

    /// Names the parameter with which a run begins after the first election. It becomes true if slow timers make
    /// that election outlast the default warm-up.
    pub fn elected(self, parameter: &'static str) -> DefaultClient {
        DefaultClient { elected: Some(parameter), ..self }
    }

    /// Returns the keys of the arrivals, the timeout and the attempts, if they follow the settings.
    fn keys(&self) -> Option<[&'static str; 3]> {
        match self.form {
            Form::Table => Some(["client.arrivals", "client.timeout", "client.attempts"]),
            Form::Producer => Some(["arrivals", "publish_timeout", "retries"]),
            Form::Product => None,
        }
    }

    /// Like [`keys`](Self::keys), with their synonyms.
    pub(crate) fn parameters(&self) -> Option<[&'static str; 3]> {
        Some(self.keys()?.map(|key| self.synonym_of(key).unwrap_or(key)))
    }

    fn synonym_of(&self, key: &str) -> Option<&'static str> {
        let inner = key.strip_prefix("client.")?;
        self.synonyms.iter().find(|(known, _)| *known == inner).map(|(_, synonym)| *synonym)
    }

    /// Returns whether the scenario leaves a key to the default client.
    fn is_free(&self, key: &str, scenario: &Scenario) -> bool {
        let names = Content::names();
        let mut keys = [key].into_iter().chain(self.synonym_of(key));
        !keys.any(|key| scenario.text.states(&path_of(key, &names)))
    }

    /// Returns the key that takes the default timeout, unless the scenario has chosen one.
    pub(crate) fn free_timeout(&self, scenario: &Scenario) -> Option<&'static str> {
        let [_, timeout, _] = self.keys()?;
        self.is_free(timeout, scenario).then(|| self.synonym_of(timeout).unwrap_or(timeout))
    }

    /// Returns the setting for Poisson arrivals, unless the scenario has chosen its arrivals.
    pub(crate) fn arrivals(&self, interval: Duration, scenario: &Scenario) -> Option<String> {
        let [key, ..] = self.keys()?;
        let intervals = format!("{{ exponential = \"{}\" }}", format_long(interval));
        self.is_free(key, scenario).then(|| match self.form {
            Form::Table => format!("{key}={{ open = {intervals} }}"),
            _ => format!("{key}={intervals}"),
        })
    }

    /// Returns the setting that skips the first election, unless the scenario has decided that.
    pub(crate) fn after_election(&self, scenario: &Scenario) -> Option<Setting> {
        let key = self.elected.filter(|key| self.is_free(key, scenario))?;
        Some(Setting::of_following(format!("{key}=true")))
    }

    /// Returns the setting for attempts until the deadline, unless the scenario has chosen their number.
    fn attempts(&self, timeout: Duration, scenario: &Scenario) -> Option<String> {
        let [.., key] = self.keys()?;
        if !self.is_free(key, scenario) {
            return None;
        }

        // The model refuses a timeout of zero.
        let deadline = scenario.content.deadline.unwrap_or(default_deadline(timeout));
        let attempts = deadline.as_nanos().div_ceil(timeout.as_nanos().max(1)).clamp(1, MAX_ATTEMPTS);
        Some(match self.form {
            Form::Table => format!("{}={attempts}", self.synonym_of(key).unwrap_or(key)),
            _ => format!("{key}={}", attempts - 1),
        })
    }

    /// Returns the defaults for the keys that the scenario leaves out. `values` are its parameters.
    pub(crate) fn settings(&self, scenario: &Scenario, values: &toml::Value) -> Vec<Setting> {
        let mut settings = Vec::from_iter(self.others.iter().map(ToString::to_string));
        settings.extend(self.arrivals(INTERVAL, scenario));

        let mut timeout = TIMEOUT;
        if let Some(key) = self.free_timeout(scenario) {
            settings.push(format!("{key}={}", format_long(timeout)));
        } else if let Some([_, key, _]) = self.keys() {
            let path = Vec::from_iter(key.split('.'));
            timeout = value_at(values, &path).and_then(span_of).unwrap_or(Duration::MAX);
        }
        settings.extend(self.attempts(timeout, scenario));
        settings.iter().map(|text| Setting::of_default(text)).collect()
    }
}

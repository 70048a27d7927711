//! The model of the queue: its parameters, its nodes and its properties.

use super::jobs::{Jobs, Requests};
use super::{ArrivalRate, Message, QUEUE_LENGTH, Station, ThinkTime, protocol, theory};
use netsplit::check::Property;
use netsplit::client::{Arrivals, Client, ClientOptions};
use netsplit::distribution::{Decimal, Distribution, constant, exponential, mixture};
use netsplit::observe::metrics::{Operation, Prediction};
use netsplit::prelude::*;
use netsplit::process::station::{self, Order};
use netsplit_models_common::words::{counted, halted};
use netsplit_scenario::model::{Ended, Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const UTILIZATION: Decimal = Decimal::from_millionths(500_000);
const MAX_VARIABILITY: f64 = 1_000.0;
/// The range of the mean time between the jobs of a client, in seconds.
const INTERVALS: std::ops::RangeInclusive<f64> = 1e-9..=1e7;

type Weights = Vec<Decimal>;

/// Whether clients wait for their jobs.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum System {
    /// Jobs arrive whether or not earlier ones are done.
    Open,
    /// A client waits for its job, and thinks before the next one.
    Closed,
}

netsplit_scenario::parameters! {
    /// The parameters of [`Mm1`].
    #[non_exhaustive]
    pub struct Parameters {
        /// number of servers, which share one queue
        servers: usize = 1,
        /// mean service time, or a distribution such as { uniform = ["5ms", "15ms"] }
        service_time: Distribution = constant(milliseconds(10)),
        /// squared coefficient of variation of the service time: 0 is constant, 1 exponential, more is hyperexponential
        variability: Decimal = Decimal::ONE,
        /// offered load of a server: arrival rate x mean service time / servers; a closed system stays below it
        utilization: Decimal = UTILIZATION,
        /// jobs of all clients, such as 50/s or 12/h, in place of utilization
        rate: ArrivalRate = ArrivalRate::default(),
        /// mean time between the jobs of one client, in place of utilization
        think_time: ThinkTime = ThinkTime(None),
        /// like variability, for the time between the jobs of a client; 1 makes Poisson arrivals; with 0, all clients keep in step
        arrival_variability: Decimal = Decimal::ONE,
        /// open, or closed: each client waits for its job before it thinks about the next
        system: System = System::Open,
        /// number of clients
        clients: usize = 1,
        /// most jobs in the system, waiting or served; further ones are refused, which the measure errors counts
        #[zero = Unlimited("no limit")]
        capacity: usize = 0,
        /// time after which a waiting job leaves, such as { exponential = "50ms" }, which the measure unanswered counts
        #[zero = Unlimited("no limit")]
        patience: Distribution = constant(Duration::ZERO),
        /// order of service: first_come, last_come, processor_sharing, shortest_first, shortest_remaining (preemptive) or priority
        order: Order = Order::FirstCome,
        /// weights of Class1, Class2 and so on; Class1 has the highest priority; []: two halves with priority, else none
        classes: Weights = Vec::new(),
        /// waiting jobs that a server takes at once; they share one service time
        batch_size: usize = 1,
        /// time after which a client gives up on a job that may be lost
        #[zero = Unlimited("never")]
        timeout: Duration = Duration::ZERO,
    }
}

/// Returns a distribution with this mean and this squared coefficient of variation.
fn with_variability(mean: Duration, variability: Decimal) -> Distribution {
    let square = f64::from(variability);
    let rounded = |weight: f64| (weight * 1e6).round() / 1e6;
    if square == 0.0 {
        return constant(mean);
    } else if square == 1.0 {
        return exponential(mean);
    } else if square < 1.0 {
        return mixture([(square, exponential(mean)), (rounded(1.0 - square), constant(mean))]);
    }

    // Two exponential phases that each contribute half of the mean.
    let short = rounded((1.0 + ((square - 1.0) / (square + 1.0)).sqrt()) / 2.0);
    mixture([short, rounded(1.0 - short)].map(|weight| (weight, exponential(mean.div_f64(2.0 * weight)))))
}

impl Parameters {
    /// Returns the distribution of service times.
    pub(super) fn work(&self) -> Distribution {
        match &self.service_time {
            Distribution::Constant(mean) => with_variability(*mean, self.variability),
            other => other.clone(),
        }
    }

    /// Returns the mean seconds between the jobs of one client.
    pub(super) fn interval(&self) -> f64 {
        let clients = self.clients as f64;
        if let ThinkTime(Some(time)) = self.think_time {
            time.as_secs_f64().max(*INTERVALS.start())
        } else if let Some(rate) = self.rate.per_second() {
            clients / rate
        } else {
            clients * self.service_time.mean().as_secs_f64()
                / (self.servers as f64 * f64::from(self.utilization))
        }
    }

    /// Returns the weight of each class.
    pub(super) fn classes(&self) -> Vec<Decimal> {
        match self.order {
            Order::Priority if self.classes.is_empty() => vec![Decimal::ONE; 2],
            _ => self.classes.clone(),
        }
    }

    pub(super) fn patience(&self) -> Option<&Distribution> {
        Some(&self.patience).filter(|patience| !patience.mean().is_zero())
    }

    fn validate(&self) -> Result<(), String> {
        crate::validate_count("servers", self.servers, 1_000_000)?;
        crate::validate_count("clients", self.clients, crate::MOST_NODES)?;
        crate::validate_span("service_time", self.service_time.mean())?;
        if !INTERVALS.contains(&self.service_time.mean().as_secs_f64()) {
            return Err("service_time has no finite mean: expected at most 100 days".to_string());
        }
        for (name, square) in
            [("variability", self.variability), ("arrival_variability", self.arrival_variability)]
        {
            if f64::from(square) > MAX_VARIABILITY {
                return Err(format!("{name} is {square}: expected 0 to {MAX_VARIABILITY}"));
            }
        }
        if self.variability != Decimal::ONE && !matches!(self.service_time, Distribution::Constant(_)) {
            return Err(
                "variability has no effect: expected a mean as service_time, such as 10ms".to_string()
            );
        }
        if (1..self.servers).contains(&self.capacity) {
            let Parameters { capacity, servers, .. } = self;
            return Err(format!(
                "capacity is {capacity}: expected at least {servers}, since it includes the jobs at the servers"
            ));
        }
        if self.patience().is_some() && self.order == Order::ProcessorSharing {
            return Err("patience has no effect: no job waits with processor sharing".to_string());
        }
        if !self.classes.is_empty() && self.classes.iter().all(|weight| *weight == Decimal::default()) {
            return Err("classes are all 0: expected weights, such as [0.2, 0.8]".to_string());
        }
        self.validate_load()
    }

    fn validate_load(&self) -> Result<(), String> {
        let may_flood = self.system == System::Open || (1..self.clients).contains(&self.capacity);
        if self.think_time.0 == Some(Duration::ZERO) && may_flood {
            return Err(
                "think_time is 0s: expected system=closed, with room for the jobs of all clients".to_string()
            );
        }

        let keys = [
            ("utilization", self.utilization != UTILIZATION),
            ("rate", self.rate.per_second().is_some()),
            ("think_time", self.think_time.0.is_some()),
        ];
        match Vec::from_iter(keys.into_iter().filter(|(_, is_set)| *is_set).map(|(name, _)| name))[..] {
            [one, other, ..] => {
                Err(format!("{one} and {other} both set the load: expected only one of them"))
            }
            _ if INTERVALS.contains(&self.interval()) => Ok(()),
            [name] => Err(format!(
                "{name} is out of range: expected a load above 0, with at least 1ns between jobs"
            )),
            [] => Err("service_time is out of range: expected 1ns to 100 days between jobs".to_string()),
        }
    }

    fn station(&self) -> Result<Station, String> {
        self.validate()?;
        let mut jobs = station::Station::new(self.servers);
        jobs.configure(self.order, self.batch_size)?;
        let capacity = if self.capacity == 0 { usize::MAX } else { self.capacity };
        Ok(Station::new(protocol::Station { jobs, capacity, patience: self.patience().cloned() }))
    }

    fn client_options(&self) -> ClientOptions {
        let interval = with_variability(Duration::from_secs_f64(self.interval()), self.arrival_variability);
        ClientOptions {
            arrivals: if self.system == System::Open {
                Arrivals::Open(interval)
            } else {
                Arrivals::Closed(interval)
            },
            timeout: if self.timeout.is_zero() { Duration::MAX } else { self.timeout },
            ..ClientOptions::default()
        }
    }
}

/// The queue of the textbooks; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Mm1;

impl Model for Mm1 {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "mm1";
    const TITLE: &'static str = "queue";
    const ABOUT: &'static str =
        "the textbook queue: M/M/1, M/M/c, M/G/1 and orders of service, beside their theory";
    const HAS_DELAY: bool = false;

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        let station = parameters.station()?;
        let options = parameters.client_options();
        let jobs = Jobs { work: parameters.work(), classes: parameters.classes() };

        let mut sim = setup.simulation(seed);
        let station = sim.add("station", station);
        sim.number_operations("client", "job ");
        sim.add_clients("client", parameters.clients, |_, _| {
            Client::with_workload(Requests, jobs.clone(), station, options.clone())
        });
        Ok(sim)
    }

    fn theory(&self, parameters: &Parameters, setup: &Setup) -> Vec<Prediction> {
        let is_perfect = |link: &netsplit::network::Link| {
            link.delay.mean().is_zero()
                && f64::from(link.loss_probability) + f64::from(link.duplication_probability) == 0.0
        };
        let is_alone = setup.links.values().chain([&setup.link]).all(is_perfect)
            && setup.topology.is_none()
            && setup.processing.is_empty();
        if is_alone && parameters.station().is_ok() { theory::of(parameters) } else { Vec::new() }
    }

    fn offered_load(&self, parameters: &Parameters) -> Option<f64> {
        if parameters.system == System::Closed || parameters.validate().is_err() {
            return None;
        }
        Some(parameters.clients as f64 / parameters.interval())
    }

    fn label(message: &Message) -> Option<String> {
        let Message::Request(id, _) = message else { return None };
        Some(format!("Request({id:?})"))
    }

    fn outcome(&self, run: &Ended<'_>) -> Vec<String> {
        let metrics = run.metrics();
        let served = metrics.operations().iter().filter_map(Operation::latency).count();
        let summary = match metrics.operations().len() {
            0 => "no job was sent".to_string(),
            jobs => format!("{served} of {} returned a result", counted(jobs, "job")),
        };
        [summary].into_iter().chain(halted(run.world())).collect()
    }

    fn anomaly_gauges(&self) -> Vec<&'static str> {
        vec![QUEUE_LENGTH]
    }

    fn words(&self) -> Vec<(&'static str, &'static str)> {
        [
            ("variability", "variability of service (C²)"),
            ("arrival_variability", "variability of arrivals (C²)"),
            ("y=errors", "refused jobs"),
            ("y=unanswered", "abandoned or late jobs"),
        ]
        .into_iter()
        .chain(crate::ORDER_WORDS)
        .collect()
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(Tolerance::all())
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([Property::progress("clients are served")])
    }
}

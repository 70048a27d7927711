//! The closed forms for the steady state of the queue. Times are in seconds.

mod by_size;

use super::{BUSY_SERVERS, Parameters, QUEUE_LENGTH, System, WAITING_TIME};
use netsplit::distribution::{Decimal, Distribution};
use netsplit::observe::metrics::Prediction;
use netsplit::process::station::Order;

/// A chain that needs more states has no steady state that a run could reach.
const MAX_STATES: usize = 200_000;

/// The means of a steady state.
#[derive(Clone, Copy, Default)]
struct Means {
    /// Arrivals per second.
    load: f64,
    queue_length: f64,
    busy: f64,
    /// The fraction of arrivals that find the station full.
    refused: f64,
    /// The fraction of arrivals that leave the queue.
    left: f64,
    /// The time for which a job is preempted after its service has begun.
    preempted: f64,
}

/// Returns all that is known about these parameters.
pub(super) fn of(parameters: &Parameters) -> Vec<Prediction> {
    let Some(means) = means(parameters) else { return Vec::new() };
    let Means { load, queue_length, busy, refused, left, preempted } = means;
    let service = parameters.work().mean().as_secs_f64();

    // Little's law. With processor sharing, this is the time that sharing adds, and no job waits.
    let waiting = queue_length / (load * (1.0 - refused));
    let waited = if parameters.order == Order::ProcessorSharing { 0.0 } else { waiting - preempted };
    let mut all = vec![
        Prediction::new("load", load),
        Prediction::new("throughput", load * (1.0 - refused - left)),
        Prediction::new("errors", refused),
        Prediction::new("unanswered", left),
        Prediction::new(format!("gauge:{QUEUE_LENGTH}"), queue_length),
        Prediction::new(format!("gauge:{BUSY_SERVERS}"), busy),
        Prediction::new("mean", waited).of(WAITING_TIME),
    ];

    // Only the jobs that stay have a latency.
    all.extend(parameters.patience().is_none().then(|| Prediction::new("mean", waiting + service)));
    if is_plain(parameters) && parameters.batch_size == 1 {
        all.extend(percentiles(parameters, means));
        all.extend(classes(parameters, means));
    }
    all
}

/// Returns whether all jobs of an open system stay until they are served.
fn is_plain(parameters: &Parameters) -> bool {
    parameters.system == System::Open && parameters.capacity == 0 && parameters.patience().is_none()
}

fn is_exponential(parameters: &Parameters) -> bool {
    matches!(parameters.work(), Distribution::Exponential(_))
}

fn means(parameters: &Parameters) -> Option<Means> {
    let &Parameters { servers, order, capacity, batch_size, .. } = parameters;
    let load = parameters.clients as f64 / parameters.interval();
    let work = parameters.work();

    // Processor sharing and loss systems depend only on the mean service time.
    let is_insensitive = order == Order::ProcessorSharing || capacity == servers;
    let is_markov = is_insensitive || is_exponential(parameters) && !order.is_by_size();
    if !parameters.timeout.is_zero() || parameters.arrival_variability != Decimal::ONE {
        return None;
    }
    if is_markov && batch_size == 1 {
        return birth_and_death(parameters);
    }

    let busy = load * work.mean().as_secs_f64();
    let waiting = match (order, batch_size) {
        _ if servers > 1 || !is_plain(parameters) => return None,
        (_, 2..) => return batches(load, busy, batch_size).filter(|_| is_markov),
        _ if busy >= 1.0 => return None,
        _ if order.is_by_size() => return by_size::means(order, load, &work),
        // Pollaczek and Khinchine. It holds for each order that ignores the service times.
        _ => load * second_moment(&work)? / (2.0 * (1.0 - busy)),
    };
    Some(Means { load, queue_length: load * waiting, busy, ..Means::default() })
}

/// Solves the chain of the number of jobs: M/M/c/K/N, with exponential patience.
fn birth_and_death(parameters: &Parameters) -> Option<Means> {
    let &Parameters { servers, clients, capacity, system, .. } = parameters;
    let service = parameters.work().mean().as_secs_f64();
    let impatience = match parameters.patience() {
        None => 0.0,
        Some(Distribution::Exponential(mean)) => 1.0 / mean.as_secs_f64(),
        Some(_) => return None,
    };
    let arrivals = |jobs: usize| {
        (clients - if system == System::Closed { jobs } else { 0 }) as f64 / parameters.interval()
    };
    let departures =
        |jobs: usize| jobs.min(servers) as f64 / service + jobs.saturating_sub(servers) as f64 * impatience;

    // The sums are weighted by the probability of each state, up to a factor.
    let mut sums = [0.0; 5];
    let mut weight = 1.0;
    for jobs in 0..MAX_STATES {
        let is_full = jobs == capacity && capacity > 0;
        let waiting = jobs.saturating_sub(servers) as f64;
        let terms = [
            1.0,
            arrivals(jobs),
            waiting,
            jobs.min(servers) as f64,
            if is_full { arrivals(jobs) } else { 0.0 },
        ];
        let total = sums[0] + weight;
        sums = std::array::from_fn(|place| (sums[place] + weight * terms[place]) / total);
        weight *= arrivals(jobs) / departures(jobs + 1) / total;

        if is_full || weight < 1e-15 {
            let [_, load, queue_length, busy, refused] = sums;
            return Some(Means {
                load,
                queue_length,
                busy,
                refused: refused / load,
                left: queue_length * impatience / load,
                preempted: 0.0,
            });
        }
    }
    None
}

/// One exponential server takes up to `size` jobs at once (Bailey, "On Queueing Processes with Bulk Service", 1954).
fn batches(load: f64, offered: f64, size: usize) -> Option<Means> {
    if offered >= size as f64 {
        return None;
    }

    // While the server is busy, the queue length is geometric. Its ratio r solves r + r² + ... + r^size = offered.
    let (mut low, mut high) = (0.0, 1.0);
    for _ in 0..50 {
        let ratio = f64::midpoint(low, high);
        let sum = ratio * (1.0 - libm::pow(ratio, size as f64)) / (1.0 - ratio);
        *(if sum < offered { &mut low } else { &mut high }) = ratio;
    }
    let busy = offered / (offered + 1.0 - low);
    Some(Means { load, queue_length: busy * low / (1.0 - low), busy, ..Means::default() })
}

/// Returns the percentiles of M/M/c with first come, first served. The waits that are not zero are exponential, and with one server so is
/// the latency.
fn percentiles(parameters: &Parameters, Means { load, queue_length, busy, .. }: Means) -> Vec<Prediction> {
    if parameters.order != Order::FirstCome || !is_exponential(parameters) {
        return Vec::new();
    }
    let spare_rate = load * (parameters.servers as f64 / busy - 1.0);
    let chance_to_wait = queue_length / load * spare_rate;

    let mut all = Vec::new();
    for rank in (1..100).map(f64::from).chain([99.9]) {
        let beyond = |chance: f64| {
            Prediction::new(
                format!("p{rank}"),
                libm::log(chance / (1.0 - rank / 100.0)).max(0.0) / spare_rate,
            )
        };
        all.push(beyond(chance_to_wait).of(WAITING_TIME));
        all.extend((parameters.servers == 1).then(|| beyond(1.0)));
    }
    all
}

/// Returns the mean latency of each class. With priorities, it is Cobham's formula.
fn classes(parameters: &Parameters, Means { load, queue_length, busy, .. }: Means) -> Vec<Prediction> {
    let weights = Vec::from_iter(parameters.classes().into_iter().map(f64::from));
    let utilization = busy / parameters.servers as f64;
    let idle = |classes: usize| {
        1.0 - utilization * weights[..classes].iter().sum::<f64>() / weights.iter().sum::<f64>()
    };

    let mean = |class: usize| {
        let factor = if parameters.order == Order::Priority {
            (1.0 - utilization) / (idle(class - 1) * idle(class))
        } else {
            1.0
        };
        Prediction::new("mean", (factor * queue_length + busy) / load).of(format!("Class{class}"))
    };
    (1..=weights.len()).map(mean).collect()
}

/// Returns the mean of the square, if it is finite.
fn second_moment(distribution: &Distribution) -> Option<f64> {
    let mean = distribution.mean().as_secs_f64();
    match distribution {
        Distribution::Constant(_) => Some(mean * mean),
        Distribution::Exponential(_) => Some(2.0 * mean * mean),
        Distribution::Uniform(low, high) => Some(mean * mean + (*high - *low).as_secs_f64().powi(2) / 12.0),
        Distribution::LogNormal { sigma, .. } => Some(mean * mean * libm::exp(f64::from(*sigma).powi(2))),
        Distribution::Pareto { minimum, alpha } => {
            let alpha = f64::from(*alpha);
            (alpha > 2.0).then(|| minimum.as_secs_f64().powi(2) * alpha / (alpha - 2.0))
        }
        Distribution::Mixture(mixture) => {
            let total: f64 = mixture.parts().iter().map(|(weight, _)| f64::from(*weight)).sum();
            mixture
                .parts()
                .iter()
                .map(|(weight, of)| Some(f64::from(*weight) / total * second_moment(of)?))
                .sum()
        }
        Distribution::Measured(measured) => {
            let squares = measured.spans().iter().map(|span| span.as_secs_f64().powi(2));
            Some(squares.sum::<f64>() / measured.spans().len() as f64)
        }
        _ => None,
    }
}

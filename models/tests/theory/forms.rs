//! Scenarios whose measures have closed forms. Times are in milliseconds.
//!
//! Tolerances allow for the noise with the seeds of [`FORMS`], and for the width of bands.

#![allow(clippy::disallowed_methods, reason = "tolerances cover the last bit of a logarithm")]

use crate::queueing::erlang_c;
use crate::station;

type Form = fn(&mut Sampler) -> Case;

/// Each form, with its name and the number of seeds that its tolerances need.
pub const FORMS: [(&str, u64, Form); 32] = [
    ("M/M/1", 60, single_server),
    ("M/G/1, publish to processing", 40, general_service),
    ("M/M/c, Little's law", 30, several_servers),
    ("M/M/1/K", 20, bounded_queue),
    ("2PC, costs", 8, commit_costs),
    ("2PC, refusals", 60, commit_refusals),
    ("2PC, outage", 40, commit_outage),
    ("2PC, failures", 60, commit_failures),
    ("Paxos, loss", 2000, paxos_loss),
    ("Paxos, delays", 1000, paxos_delays),
    ("Paxos, two quorums", 1000, paxos_quorums),
    ("Multi-Paxos, quorum of phase 2", 40, leader_quorum),
    ("Multi-Paxos, batches", 6, batches),
    ("2PC, time in doubt", 20, time_in_doubt),
    ("2PC, locks", 20, locks),
    ("quorum, conflicts", 30, conflicts),
    ("mm1, variability", 40, station::variability),
    ("mm1, a distribution", 40, station::distribution),
    ("mm1, servers", 40, station::servers),
    ("mm1, processor sharing", 40, station::sharing),
    ("mm1, shortest first", 40, station::shortest_first),
    ("mm1, batches", 40, station::batches),
    ("mm1, capacity", 40, station::capacity),
    ("mm1, Erlang's loss system", 40, station::loss),
    ("mm1, patience", 40, station::patience),
    ("mm1, closed", 40, station::closed),
    ("quorum, loss", 60, quorum_loss),
    ("quorum, failures", 100, quorum_failures),
    ("quorum, delays", 60, quorum_delays),
    ("quorum, stale reads", 100, stale_reads),
    ("quorum, lasting partition", 20, lasting_partition),
    ("mm1, shortest remaining", 40, station::shortest_remaining),
];

/// Knuth's linear congruential generator.
pub struct Sampler(pub u64);

impl Sampler {
    /// Includes both ends.
    pub fn integer(&mut self, low: i32, high: i32) -> i32 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        low + (self.0 >> 33) as i32 % (high - low + 1)
    }

    pub fn real(&mut self, low: f64, high: f64) -> f64 {
        low + (high - low) * f64::from(self.integer(0, 1000)) / 1000.0
    }
}

/// The true value of a column of `sweep.csv`.
#[derive(Debug)]
pub struct Truth {
    pub column: &'static str,
    pub value: f64,
    pub tolerance: f64,
}

pub struct Case {
    pub scenario: String,
    /// The name that `--plot` has for the measure of the first truth.
    pub figure: &'static str,
    pub truths: Vec<Truth>,
    /// Whether a warning of overload or bias is false.
    pub is_steady: bool,
}

impl Case {
    /// Messages and syncs take no time, unless `keys` has `links`.
    pub fn new(figure: &'static str, keys: &str) -> Case {
        let scenario = format!(
            "checks = []
            availability_window = '1min'
            network.delay = '0ms'
            storage.sync_latency = '0ms'
            {keys}"
        );
        Case { scenario, figure, truths: Vec::new(), is_steady: true }
    }

    pub fn absolute(mut self, column: &'static str, value: f64, tolerance: f64) -> Case {
        self.truths.push(Truth { column, value, tolerance });
        self
    }

    pub fn relative(self, column: &'static str, value: f64, tolerance: f64) -> Case {
        self.absolute(column, value, value * tolerance)
    }
}

fn choose(n: i32, k: i32) -> f64 {
    (0..k).map(|i| f64::from(n - i) / f64::from(i + 1)).product()
}

/// Returns the probability that at least `k` of `n` independent trials succeed.
fn at_least(k: i32, n: i32, success: f64) -> f64 {
    (k..=n).map(|i| choose(n, i) * success.powi(i) * (1.0 - success).powi(n - i)).sum()
}

/// Returns the mean of the `k`th smallest of `n` exponential values with mean 1.
fn order_statistic(k: i32, n: i32) -> f64 {
    (0..k).map(|i| 1.0 / f64::from(n - i)).sum()
}

/// M/M/1 with a service time of 10 ms, measured for 10 s after `warm_up` seconds. Below full load, the latency is exponential
/// with mean 10 / (1 - load). A single replica is the cheapest model of it.
pub fn busy_server(load: f64, warm_up: u32) -> Case {
    let (gap, mean, duration) = (10.0 / load, 10.0 / (1.0 - load), warm_up + 10);
    let deadline = if load < 1.0 { mean * 20f64.ln() } else { 1000.0 };
    let keys = format!(
        "model = 'dynamo'
        warm_up = '{warm_up}s'
        duration = '{duration}s'
        deadline = '{deadline:.3}ms'
        processing.replica.exponential = '10ms'
        [parameters]
        replicas = 1
        clients = 1
        workload.read_share = 1.0
        client = {{ arrivals.open.exponential = '{gap:.6}ms', timeout = '10s' }}"
    );
    Case { is_steady: load < 1.0 && warm_up > 0, ..Case::new("mean", &keys) }
        .relative("mean_ms", mean, 0.07)
        .relative("p50_ms", mean * 2f64.ln(), 0.07)
        .relative("p99_ms", mean * 100f64.ln(), 0.16)
        .absolute("availability", 0.95, 0.015)
        .relative("operations_per_s", 1000.0 / gap, 0.03)
}

fn single_server(sampler: &mut Sampler) -> Case {
    busy_server(sampler.real(0.3, 0.5), 1)
}

/// A queue with 100 Poisson arrivals per second, and no retries or redeliveries.
const QUEUE: &str = "model = 'queue'
    warm_up = '1s'
    duration = '6s'
    [parameters]
    producers = 1
    arrivals.exponential = '10ms'
    retries = 0
    publish_timeout = '1min'
    visibility_timeout = '1min'
    heartbeat_interval = '1min'
    audit = false";

/// Pollaczek and Khinchine: the mean wait is λ E[S²] / 2 (1 - ρ). The confirmation does not wait for the service.
fn general_service(sampler: &mut Sampler) -> Case {
    let (longest, delay) = (sampler.real(6.0, 11.0), sampler.integer(1, 4));
    let keys = format!(
        "links = [{{ from = 'producer', to = 'broker', delay = '{delay}ms' }}]
        {QUEUE}
        consumers = 1
        service.uniform = ['0ms', '{longest:.3}ms']"
    );
    let (service, square) = (longest / 2.0, longest * longest / 3.0);
    let processing = f64::from(delay) + service + 0.1 * square / (2.0 * (1.0 - 0.1 * service));
    let case = Case::new("mean", &keys).relative("mean_ms", delay.into(), 0.001);
    case.relative("processing_mean_ms", processing, 0.06)
}

/// Erlang's C formula gives the wait, and Little's law the numbers of messages in service and in the queue.
fn several_servers(sampler: &mut Sampler) -> Case {
    let (servers, load) = (sampler.integer(2, 4), sampler.real(0.5, 0.6));
    let service = 10.0 * load * f64::from(servers);
    let keys = format!(
        "{QUEUE}
        consumers = {servers}
        confirm = 'processed'
        service.exponential = '{service:.3}ms'"
    );
    let wait = erlang_c(servers as usize, load) * service / f64::from(servers) / (1.0 - load);
    Case::new("gauge:handed out", &keys)
        .relative("handed_out_mean", 0.1 * service, 0.05)
        .relative("line_mean", 0.1 * wait, 0.3)
        .relative("mean_ms", wait + service, 0.1)
}

/// The queue holds k messages with a probability proportional to ρ^k, and rejects arrivals while it is full.
fn bounded_queue(sampler: &mut Sampler) -> Case {
    let (capacity, service) = (sampler.integer(2, 5), sampler.real(8.0, 15.0));
    let keys = format!(
        "{QUEUE}
        consumers = 1
        capacity = {capacity}
        service.exponential = '{service:.3}ms'"
    );
    let load = 0.1 * service;
    let full = load.powi(capacity) / (0..=capacity).map(|k| load.powi(k)).sum::<f64>();
    Case::new("errors", &keys)
        .absolute("errors_share", full, 0.03)
        .relative("operations_per_s", 100.0 * (1.0 - full), 0.04)
        .relative("invocations_per_s", 100.0, 0.04)
}

/// One client with 50 Poisson arrivals per second, and no retries.
const CLIENT: &str = "warm_up = '500ms'
    duration = '3s'
    [parameters]
    clients = 1
    client = { arrivals.open.exponential = '20ms', attempts = 1, timeout = '500ms' }";

/// Gray and Lamport: a commit takes 3N - 1 messages, N + 1 syncs and four message delays.
fn commit_costs(sampler: &mut Sampler) -> Case {
    let (participants, delay) = (sampler.integer(2, 6), sampler.integer(1, 5));
    let keys = format!(
        "model = 'two-phase-commit'
        links = [
            {{ from = 'coordinator', to = 'participant', delay = '{delay}ms' }},
            {{ from = 'participant', to = 'coordinator', delay = '{delay}ms' }},
        ]
        {CLIENT}
        participants = {participants}"
    );
    Case::new("messages", &keys)
        .relative("messages_per_operation", f64::from(3 * participants - 1), 0.015)
        .relative("syncs_per_operation", f64::from(participants + 1), 0.015)
        .relative("p50_ms", f64::from(4 * delay), 0.001)
}

/// One "no" aborts a transaction, which still counts as served.
fn commit_refusals(sampler: &mut Sampler) -> Case {
    let (participants, percent) = (sampler.integer(2, 4), sampler.integer(5, 20));
    let keys = format!(
        "model = 'two-phase-commit'
        {CLIENT}
        participants = {participants}
        refusal_percent = {percent}"
    );
    let refused = at_least(1, participants, f64::from(percent) / 100.0);
    Case::new("refused", &keys).absolute("refused_share", refused, 0.025).absolute("availability", 1.0, 0.001)
}

/// A closed-loop client notices the crash after a think time. It notices the repair after the residual E[X²] / 2 E[X] of its
/// cycle X, which is a timeout and a think time.
fn commit_outage(sampler: &mut Sampler) -> Case {
    let (outage, think, timeout) = (sampler.real(3000.0, 6000.0), 30.0, sampler.real(60.0, 120.0));
    let keys = format!(
        "model = 'two-phase-commit'
        duration = '10s'
        faults = [{{ at = '2s', for = '{outage:.3}ms', crash = 'coordinator' }}]
        [parameters]
        clients = 1
        start_at = 'coordinator'
        client = {{ arrivals.closed.exponential = '{think}ms', attempts = 1, timeout = '{timeout:.3}ms' }}"
    );
    let cycle = timeout + think;
    let recovery = outage + (cycle * cycle + think * think) / (2.0 * cycle);
    Case::new("availability", &keys)
        .absolute("availability", 1.0 - (recovery - think) / 10_000.0, 0.004)
        .absolute("longest_outage_ms", recovery - think, 40.0)
        .relative("recovery_ms", recovery, 0.06)
}

/// A commit needs the coordinator and every participant.
fn commit_failures(sampler: &mut Sampler) -> Case {
    let (participants, down) = (sampler.integer(2, 4), sampler.real(0.05, 0.15));
    let keys = format!(
        "model = 'two-phase-commit'
        failures = [{{ crash = ['coordinator', 'participant'], down_probability = {down}, mttr = '50ms' }}]
        {CLIENT}
        start_at = 'coordinator'
        participants = {participants}"
    );
    Case::new("availability", &keys).absolute("availability", (1.0 - down).powi(participants + 1), 0.05)
}

/// One operation per run. Only the first ballot meets the deadline, and each phase needs a majority of round trips.
pub fn paxos_loss(sampler: &mut Sampler) -> Case {
    let (majority, loss) = (sampler.integer(2, 3), sampler.real(0.1, 0.25));
    let acceptors = 2 * majority - 1;
    let keys = format!(
        "model = 'paxos'
        duration = '1s'
        deadline = '100ms'
        network.loss_probability = {loss}
        parameters = {{ proposers = 1, acceptors = {acceptors} }}"
    );
    let phase = at_least(majority, acceptors, (1.0 - loss).powi(2));
    Case::new("availability", &keys).absolute("availability", phase * phase, 0.045)
}

/// One operation per run, which often ends in the drain. Each phase waits for the fastest majority.
pub fn paxos_delays(sampler: &mut Sampler) -> Case {
    let (majority, delay) = (sampler.integer(2, 3), sampler.real(50.0, 100.0));
    let acceptors = 2 * majority - 1;
    let keys = format!(
        "model = 'paxos'
        duration = '100ms'
        links = [{{ from = 'acceptor', to = 'proposer', delay.exponential = '{delay:.3}ms' }}]
        parameters = {{ proposers = 1, acceptors = {acceptors}, timeout = '5s' }}"
    );
    Case::new("mean", &keys).relative("mean_ms", 2.0 * delay * order_statistic(majority, acceptors), 0.065)
}

/// Each phase waits for the answer that completes its own quorum.
fn paxos_quorums(sampler: &mut Sampler) -> Case {
    let (acceptors, delay) = (sampler.integer(4, 7), sampler.real(50.0, 100.0));
    let phase_2 = sampler.integer(1, 2);
    let keys = format!(
        "model = 'paxos'
        duration = '100ms'
        links = [{{ from = 'acceptor', to = 'proposer', delay.exponential = '{delay:.3}ms' }}]
        parameters = {{ proposers = 1, acceptors = {acceptors}, phase_2_quorum = {phase_2}, timeout = '5s' }}"
    );
    let phases = order_statistic(acceptors - phase_2 + 1, acceptors) + order_statistic(phase_2, acceptors);
    Case::new("mean", &keys).relative("mean_ms", delay * phases, 0.065)
}

/// A command waits for the round trips that complete the leader's own vote to a quorum. A round trip is two exponential delays.
fn leader_quorum(sampler: &mut Sampler) -> Case {
    let (replicas, quorum, delay) = (sampler.integer(5, 8), sampler.integer(2, 4), sampler.real(1.0, 4.0));
    let keys = format!(
        "model = 'multi-paxos'
        links = [{{ from = 'replica', to = 'replica', delay.exponential = '{delay:.3}ms' }}]
        warm_up = '500ms'
        duration = '3s'
        [parameters]
        clients = 1
        client.arrivals.closed = '10ms'
        heartbeat_interval = '1min'
        election_timeout = '2min'
        replicas = {replicas}
        phase_2_quorum = {quorum}"
    );
    let has_returned = |time: f64| 1.0 - (1.0 + time) * (-time).exp();
    let waits =
        |step: i32| 1.0 - at_least(quorum - 1, replicas - 1, has_returned((f64::from(step) + 0.5) / 100.0));
    Case::new("mean", &keys).relative("mean_ms", delay * (0..3000).map(waits).sum::<f64>() / 100.0, 0.03)
}

/// The leader takes 1 ms for each request of a batch, and for the answer of each follower. With few clients, some batches are not full.
fn batches(sampler: &mut Sampler) -> Case {
    let (replicas, size) = (sampler.integer(3, 5), sampler.integer(2, 6));
    let keys = format!(
        "model = 'multi-paxos'
        processing.replica = '1ms'
        warm_up = '3s'
        duration = '9s'
        [parameters]
        clients = 120
        client = {{ arrivals.closed = '0ms', timeout = '2s' }}
        heartbeat_interval = '1min'
        election_timeout = '2min'
        replicas = {replicas}
        batch_size = {size}"
    );
    let throughput = 1000.0 * f64::from(size) / f64::from(size + replicas - 1);
    Case::new("throughput", &keys).relative("operations_per_s", throughput, 0.03)
}

/// A participant is in doubt until the slowest vote has arrived, and then for the delay of the decision. Only votes vary.
fn time_in_doubt(sampler: &mut Sampler) -> Case {
    let (participants, delay) = (sampler.integer(2, 6), sampler.real(2.0, 6.0));
    let keys = format!(
        "model = 'two-phase-commit'
        duration = '5s'
        network.delay_of = {{ Prepared.exponential = '{delay:.3}ms', Decided = '3ms' }}
        parameters = {{ start_at = 'coordinator', participants = {participants}, vote_timeout = '1s' }}"
    );
    let slowest = delay * order_statistic(participants, participants);
    let case = Case::new("mean", &keys).relative("mean_ms", slowest, 0.04);
    case.relative("time_in_doubt_mean_ms", slowest + 3.0, 0.04)
}

/// With one participant, each key is Erlang's loss system with one server: a transaction holds it for a round trip.
fn locks(sampler: &mut Sampler) -> Case {
    let (count, gap) = (sampler.integer(1, 4), sampler.real(5.0, 15.0));
    let keys = format!(
        "model = 'two-phase-commit'
        warm_up = '500ms'
        duration = '5s'
        network.delay_of = {{ Prepared = '5ms', Decided = '5ms' }}
        [parameters]
        start_at = 'coordinator'
        participants = 1
        clients = 1
        keys = {count}
        client.arrivals.open.exponential = '{gap:.3}ms'"
    );
    let offered = 10.0 / gap / f64::from(count);
    Case::new("errors", &keys).absolute("errors_share", offered / (1.0 + offered), 0.015)
}

/// A write conflicts if another node writes its key less than the lag before or after it (Gray and others, 1996).
fn conflicts(sampler: &mut Sampler) -> Case {
    let (nodes, lag) = (sampler.integer(3, 5), sampler.real(20.0, 40.0));
    let keys = format!(
        "model = 'dynamo'
        warm_up = '500ms'
        duration = '10s'
        network.delay_of.Put = '{lag:.3}ms'
        [parameters]
        replicas = {nodes}
        clients = {nodes}
        workload = {{ read_share = 0, keys.uniform = 40 }}
        client.arrivals.open.exponential = '50ms'"
    );
    let others = f64::from(nodes - 1);
    let conflicts = 20.0 * f64::from(nodes) * (1.0 - (-2.0 * others * lag / 50.0 / 40.0).exp());
    Case::new("conflicts", &keys).relative("conflicts_per_s", conflicts, 0.13)
}

/// Returns the keys of a store whose coordinator asks each replica once.
fn store(replicas: i32, read_quorum: i32, read_share: f64) -> String {
    format!(
        "model = 'dynamo'
        {CLIENT}
        coordinators = 1
        replicas = {replicas}
        read_quorum = {read_quorum}
        read_repair = false
        resend_interval = '1min'
        workload = {{ keys.uniform = 1, read_share = {read_share:?} }}"
    )
}

/// A read needs R of N answers.
fn quorum_loss(sampler: &mut Sampler) -> Case {
    let (replicas, loss) = (sampler.integer(3, 5), sampler.real(0.15, 0.3));
    let quorum = sampler.integer(replicas - 1, replicas);
    let links =
        format!("[{{ from = 'replica', to = 'coordinator', delay = '1ms', loss_probability = {loss} }}]");
    let served = at_least(quorum, replicas, 1.0 - loss);
    Case::new("availability", &format!("links = {links}\n{}", store(replicas, quorum, 1.0)))
        .absolute("availability", served, 0.025)
        .absolute("unanswered_share", 1.0 - served, 0.025)
}

/// A read needs a majority of the replicas to be up.
pub fn quorum_failures(sampler: &mut Sampler) -> Case {
    let (replicas, down) = (sampler.integer(3, 5), sampler.real(0.2, 0.3));
    let quorum = replicas / 2 + 1;
    let failures = format!("[{{ crash = 'replica', down_probability = {down}, mttr = '100ms' }}]");
    let keys = format!("failures = {failures}\n{}", store(replicas, quorum, 1.0));
    Case::new("availability", &keys).absolute("availability", at_least(quorum, replicas, 1.0 - down), 0.04)
}

/// A read takes as long as the Rth fastest of N answers.
fn quorum_delays(sampler: &mut Sampler) -> Case {
    let (replicas, delay) = (sampler.integer(3, 5), sampler.integer(5, 20));
    let quorum = sampler.integer(2, replicas);
    let keys = format!(
        "deadline = '{delay}ms'
        links = [{{ from = 'replica', to = 'coordinator', delay.exponential = '{delay}ms' }}]
        {}",
        store(replicas, quorum, 1.0)
    );
    Case::new("mean", &keys)
        .relative("mean_ms", f64::from(delay) * order_statistic(quorum, replicas), 0.035)
        .absolute("availability", at_least(quorum, replicas, 1.0 - (-1f64).exp()), 0.025)
}

/// A random read quorum misses the quorum of the last write with probability C(N - W, R) / C(N, R).
fn stale_reads(sampler: &mut Sampler) -> Case {
    let (replicas, read, write) = (sampler.integer(4, 6), sampler.integer(1, 2), sampler.integer(1, 2));
    let keys = format!("{}\ncontact = 'quorum'\nwrite_quorum = {write}", store(replicas, read, 0.5));
    let stale = choose(replicas - write, read) / choose(replicas, read);
    Case::new("stale-reads", &keys).absolute("stale_share", stale, 0.025)
}

/// Only the clients of the majority are served in a partition. The operations of the others pile up until the run ends.
fn lasting_partition(sampler: &mut Sampler) -> Case {
    let (minority, start) = (sampler.integer(1, 2), sampler.integer(500, 1500));
    let keys = format!(
        "model = 'abd'
        duration = '3s'
        faults = [{{ at = '{start}ms', partition = [['replica:{minority}', 'client:{minority}'], 'rest'] }}]
        [parameters]
        replicas = 5
        clients = 5
        resend_interval = '1min'
        client = {{ arrivals.open.exponential = '100ms', timeout = '2s' }}"
    );
    let lost = f64::from(minority) / 5.0 * (1.0 - f64::from(start) / 3000.0);
    Case { is_steady: false, ..Case::new("availability", &keys) }.absolute("availability", 1.0 - lost, 0.035)
}

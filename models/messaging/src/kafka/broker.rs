//! A broker: has a replica of each partition.

use super::consumer::REQUEST_TIMEOUT;
use super::log::Change;
use super::{Message, Partition, Replica};
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit_models_common::part::Relay;
use netsplit_models_common::transport::{self, Sockets};
use std::time::Duration;

/// The options of a broker.
#[derive(Clone, Copy, Debug, Hash)]
#[allow(missing_docs, reason = "Kafka's documentation has them under these names")]
pub struct BrokerOptions {
    pub controller: NodeId,
    pub min_insync_replicas: usize,
    pub replica_lag_time_max: Duration,
    pub replica_fetch_wait_max: Duration,
    pub broker_heartbeat_interval: Duration,
    /// An injected bug: a new follower discards all records above its high watermark, as before KIP-101.
    pub truncates_to_high_watermark: bool,
}

/// The timers of a broker.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum BrokerTimer {
    /// The next heartbeat is due.
    Heartbeat,
    /// As a follower of this partition: asks again.
    Fetch(Partition),
    /// As leader of this partition: the follower has not caught up for too long.
    Lag(Partition, NodeId),
    /// A timer of its connections.
    Transport(transport::Timer),
}

netsplit_models_common::transport_timer!(BrokerTimer);

/// The gauge with the number of committed records that no consumer has asked for.
pub const LAG: &str = "consumer lag";

/// The gauge with the number of records that brokers have discarded, because their leaders did not have them.
pub const TRUNCATED: &str = "truncated";

/// The name of the record that counts restarts.
const INCARNATION: &str = "incarnation";

/// Kafka's default for `broker.session.timeout.ms`.
pub(super) const SESSION_TIMEOUT: Duration = Duration::from_secs(9);

/// A broker.
#[derive(Clone, Debug, Hash)]
pub struct Broker {
    options: BrokerOptions,
    incarnation: u64,
    replicas: Vec<Replica>,
    sockets: Sockets<Message>,
    /// Whether the topic can have consumers. Without any, there is no lag to report.
    has_consumers: bool,
    /// The gauges as last reported.
    gauges: [u64; 2],
}

impl Broker {
    /// Creates a broker with a replica of each partition.
    pub fn new(partitions: u64, options: BrokerOptions) -> Self {
        let replicas = (0..partitions).map(|partition| Replica::new(partition, options)).collect();
        let broker = Broker {
            options,
            incarnation: 0,
            replicas,
            sockets: Sockets::default(),
            has_consumers: true,
            gauges: [0; 2],
        };
        broker.with_timeouts(REQUEST_TIMEOUT, SESSION_TIMEOUT)
    }

    /// Sets when it gives up silent connections. It waits for the controller for half of its session, so that it can connect again
    /// before the session is over (KAFKA-14392).
    pub(super) fn with_timeouts(mut self, request_timeout: Duration, session_timeout: Duration) -> Self {
        self.sockets = Sockets::with_timeout(request_timeout);
        self.sockets.set_timeout(self.options.controller, session_timeout / 2);
        self
    }

    pub(super) fn without_consumers(self) -> Self {
        Broker { has_consumers: false, ..self }
    }

    /// Returns its replica of each partition.
    pub fn replicas(&self) -> &[Replica] {
        &self.replicas
    }

    fn report_gauges(&mut self, ctx: &mut Context<Self>) {
        let sum = |count: fn(&Replica) -> u64| self.replicas.iter().map(count).sum();
        let lag = if self.has_consumers { sum(Replica::lag) } else { 0 };
        let truncated = sum(|replica| replica.log().truncated());
        let [last_lag, last_truncated] = std::mem::replace(&mut self.gauges, [lag, truncated]);

        // Only a leader reports the lag. After its crash, its successor counts the same records.
        if lag != last_lag {
            ctx.gauge(LAG, lag);
        }
        if truncated != last_truncated {
            ctx.durable_gauge(TRUNCATED, truncated);
        }
    }

    fn heartbeat(&mut self, ctx: &mut Context<Self>) {
        let heartbeat = Message::BrokerHeartbeat { incarnation: self.incarnation };
        self.sockets.request(self.options.controller, heartbeat, ctx);
        ctx.set_timer(BrokerTimer::Heartbeat, self.options.broker_heartbeat_interval);
    }
}

impl Relay for Broker {
    fn ids(message: &Message) -> Vec<RequestId> {
        match message {
            Message::FetchResponse { records, .. } => records.iter().map(|record| record.id).collect(),
            Message::Frame(frame) => frame.packet().map(Self::ids).unwrap_or_default(),
            _ => Vec::new(),
        }
    }
}

impl Process for Broker {
    type Message = Message;
    type Timer = BrokerTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.heartbeat(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let Broker { replicas, sockets, .. } = self;
        for message in sockets.requests(from, message, ctx) {
            match message {
                Message::Metadata { incarnation, partitions } if incarnation == self.incarnation => {
                    for (partition, registration) in partitions {
                        replicas[partition as usize].register(registration, sockets, ctx);
                    }
                }
                Message::Produce { partition, acks, is_idempotent, records } => {
                    replicas[partition as usize].on_produce(from, acks, is_idempotent, records, sockets, ctx);
                }
                Message::Fetch { partition, leader_epoch, position } => {
                    replicas[partition as usize].on_fetch(from, leader_epoch, position, sockets, ctx);
                }
                Message::FetchResponse {
                    partition,
                    leader_epoch,
                    position,
                    records,
                    high_watermark,
                    consumed,
                } => {
                    let replica = &mut replicas[partition as usize];
                    replica.on_consumed(leader_epoch, consumed);
                    replica.on_records(leader_epoch, position, records, high_watermark, sockets, ctx);
                }
                Message::DivergingEpoch { partition, leader_epoch, position, end } => {
                    replicas[partition as usize].on_diverging(leader_epoch, position, end, sockets, ctx);
                }
                _ => {}
            }
        }
        self.report_gauges(ctx);
    }

    fn on_timer(&mut self, timer: BrokerTimer, ctx: &mut Context<Self>) {
        match timer {
            BrokerTimer::Heartbeat => self.heartbeat(ctx),
            BrokerTimer::Fetch(partition) => self.replicas[partition as usize].fetch(&mut self.sockets, ctx),
            BrokerTimer::Lag(partition, follower) => {
                self.replicas[partition as usize].on_lag(follower, &mut self.sockets, ctx);
            }
            BrokerTimer::Transport(timer) => _ = self.sockets.on_timer(timer, ctx),
        }
    }

    /// Reads its logs. It neither leads nor follows until the controller knows of the restart. A torn change was never synced.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        for (partition, change) in ctx.log::<(Partition, Change)>().flatten() {
            self.replicas[partition as usize].recover(change);
        }
        let last: Option<u64> = ctx.read(INCARNATION).expect("the incarnation was written as a number");
        self.incarnation = last.unwrap_or(0) + 1;
        ctx.write(INCARNATION, &self.incarnation);
        // This syncs the incarnation, too.
        self.sockets.restart(ctx);
        self.heartbeat(ctx);
        // The durable gauge still has its value from before the crash.
        self.gauges = [u64::MAX; 2];
        self.report_gauges(ctx);
    }

    netsplit_models_common::close_on_kill!(sockets);

    fn status(&self) -> Option<Status> {
        let led =
            || (0..).zip(&self.replicas).filter_map(|(number, replica)| Some((number, replica.leads()?)));
        let epoch = led().map(|(_, epoch)| epoch).max()?;
        let partitions: Vec<String> = led().map(|(number, _): (Partition, u64)| number.to_string()).collect();
        Some(Status::new(format_args!("leads {}, epoch {epoch}", partitions.join(" ")), epoch))
    }
}

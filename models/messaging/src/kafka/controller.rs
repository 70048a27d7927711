//! The controller: knows which brokers are alive, elects leaders, and keeps the replicas in sync of each partition.

use super::{Message, Partition, PartitionRegistration};
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_models_common::transport::{self, Sockets};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::time::Duration;

/// What the controller knows of a broker.
#[derive(Clone, Copy, Debug, Default, Hash, Serialize, Deserialize)]
struct BrokerRegistration {
    incarnation: u64,
    /// It has sent no heartbeat for too long.
    is_fenced: bool,
}

/// The replicas that may lead a partition when none is in sync.
#[derive(Clone, Debug, Default, Hash, Serialize, Deserialize)]
struct Eligible {
    /// The eligible leader replicas (ELR). They left the ISR while it was too small to commit records, so they have all
    /// committed ones.
    replicas: Set<NodeId>,
    /// The leader when the ISR became empty.
    last_known_leader: Option<NodeId>,
}

/// All that the controller knows. It is on disk before anybody hears of it.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
struct Image {
    brokers: Map<NodeId, BrokerRegistration>,
    partitions: Map<Partition, PartitionRegistration>,
    eligible: Map<Partition, Eligible>,
}

impl Image {
    fn metadata(&self, broker: NodeId) -> Message {
        Message::Metadata {
            incarnation: self.brokers[&broker].incarnation,
            partitions: self.partitions.clone(),
        }
    }
}

/// The name of the record with the image.
const IMAGE: &str = "image";

/// The timers of the controller.
#[derive(Clone, Hash, PartialEq, Eq)]
pub struct ControllerTimer(Timer);

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Timer {
    /// Ends the session of a broker that sends no heartbeats.
    SessionOver(NodeId),
    Transport(transport::Timer),
}

impl From<transport::Timer> for ControllerTimer {
    fn from(timer: transport::Timer) -> Self {
        ControllerTimer(Timer::Transport(timer))
    }
}

impl fmt::Debug for ControllerTimer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The controller.
#[derive(Clone, Debug, Hash)]
pub struct Controller {
    broker_session_timeout: Duration,
    unclean_leader_election: bool,
    /// The number of replicas in sync below which it keeps eligible leader replicas; none without KIP-966.
    pub(super) min_insync_replicas: Option<usize>,
    /// The time between planned changes of the leaders; zero: there are none.
    pub(super) leader_change_interval: Duration,
    /// For how many intervals the leaders were changed.
    intervals: u128,
    image: Image,
    sockets: Sockets<Message>,
}

impl Controller {
    /// Creates a controller. Partitions are led by each of `brokers` in turn.
    pub fn new(
        brokers: &[NodeId],
        partitions: u64,
        broker_session_timeout: Duration,
        unclean_leader_election: bool,
    ) -> Self {
        let registration = |partition: Partition| {
            let mut replicas = brokers.to_vec();
            replicas.rotate_left(partition as usize % brokers.len());
            let (leader, isr) = (Some(replicas[0]), replicas.iter().copied().collect());
            PartitionRegistration { replicas, isr, leader, leader_epoch: 1, partition_epoch: 1 }
        };
        let image = Image {
            brokers: brokers.iter().map(|&id| (id, BrokerRegistration::default())).collect(),
            partitions: (0..partitions).map(|partition| (partition, registration(partition))).collect(),
            eligible: (0..partitions).map(|partition| (partition, Eligible::default())).collect(),
        };
        Controller {
            broker_session_timeout,
            unclean_leader_election,
            min_insync_replicas: None,
            leader_change_interval: Duration::ZERO,
            intervals: 0,
            image,
            sockets: Sockets::default(),
        }
    }

    /// Returns what it knows of each partition.
    pub fn partitions(&self) -> &Map<Partition, PartitionRegistration> {
        &self.image.partitions
    }

    /// A broker that has restarted is fenced first: it has forgotten what it did as a leader. It is no eligible leader replica,
    /// either, because it may have lost records that it had not synced.
    fn on_heartbeat(&mut self, broker: NodeId, incarnation: u64, ctx: &mut Context<Self>) {
        let known = self.image.brokers[&broker];
        if incarnation < known.incarnation {
            return;
        }
        ctx.set_timer(ControllerTimer(Timer::SessionOver(broker)), self.broker_session_timeout);
        if incarnation == known.incarnation && !known.is_fenced {
            return self.tell(broker, ctx);
        }
        self.fence(broker);
        if incarnation > known.incarnation {
            self.image.eligible.values_mut().for_each(|eligible| _ = eligible.replicas.remove(&broker));
        }
        self.image.brokers.insert(broker, BrokerRegistration { incarnation, is_fenced: false });
        self.elect();
        self.publish(ctx);
    }

    /// Removes a broker from all ISRs. Without eligible leader replicas, the last one in sync stays: only it has all committed
    /// records.
    fn fence(&mut self, broker: NodeId) {
        self.image.brokers.entry(broker).or_default().is_fenced = true;
        for partition in self.image.partitions.keys().copied().collect::<Vec<_>>() {
            let mut isr = self.image.partitions[&partition].isr.clone();
            if isr.remove(&broker) && (self.min_insync_replicas.is_some() || !isr.is_empty()) {
                self.set_isr(partition, isr);
            }
        }
        self.elect();
    }

    fn set_isr(&mut self, partition: Partition, isr: Set<NodeId>) {
        let known =
            self.image.partitions.get_mut(&partition).expect("leaders know only partitions from here");
        let eligible = self.image.eligible.entry(partition).or_default();
        if self.min_insync_replicas.is_some_and(|min| isr.len() < min) {
            eligible.replicas.extend(known.isr.iter().copied());
            eligible.replicas.retain(|id| !isr.contains(id));
        } else {
            eligible.replicas.clear();
        }
        if isr.is_empty() && known.leader.is_some() {
            eligible.last_known_leader = known.leader;
        }
        known.isr = isr;
        known.partition_epoch += 1;
    }

    /// Elects a leader for each partition whose leader is not alive: the first replica in sync that is. If the ISR is empty, an
    /// eligible leader replica leads, and if there is none, the last known leader. Otherwise the partition is offline, or an
    /// unclean election takes any replica that is alive.
    fn elect(&mut self) {
        let Image { brokers, partitions, eligible } = &mut self.image;
        let is_alive = |id: &NodeId| !brokers[id].is_fenced;
        for (number, partition) in partitions {
            if partition.leader.is_some_and(|id| is_alive(&id)) {
                continue;
            }
            let Eligible { replicas: elr, last_known_leader } = eligible.entry(*number).or_default();
            let alive = || partition.replicas.iter().copied().filter(is_alive);
            let candidates = if partition.isr.is_empty() { &*elr } else { &partition.isr };
            let last = last_known_leader.filter(|id| candidates.is_empty() && is_alive(id));
            let clean = alive().find(|id| candidates.contains(id)).or(last);
            let leader = clean.or_else(|| alive().next().filter(|_| self.unclean_leader_election));
            if leader != partition.leader {
                if let Some(leader) = leader.filter(|id| !partition.isr.contains(id)) {
                    partition.isr = Set::from([leader]);
                    elr.retain(|id| clean.is_some() && *id != leader);
                }
                partition.leader = leader;
                partition.leader_epoch += 1;
                partition.partition_epoch += 1;
            }
        }
    }

    /// Enabled once in each interval, at the first heartbeat. Each partition is led by the next replica in sync, while the old
    /// leader is alive.
    fn change_leaders(&mut self, ctx: &mut Context<Self>) {
        let passed = |interval: Duration| u128::from(ctx.now().as_nanoseconds()) / interval.as_nanos();
        let intervals =
            if self.leader_change_interval.is_zero() { 0 } else { passed(self.leader_change_interval) };
        if std::mem::replace(&mut self.intervals, intervals) == intervals || ctx.is_draining() {
            return;
        }
        let Image { brokers, partitions, .. } = &mut self.image;
        for partition in partitions.values_mut() {
            let can_lead = |id: &&NodeId| partition.isr.contains(id) && !brokers[*id].is_fenced;
            let last = partition.replicas.iter().position(|id| Some(*id) == partition.leader);
            let (before, after) = partition.replicas.split_at(last.map_or(0, |last| last + 1));
            if let Some(&next) = after.iter().chain(before).find(can_lead) {
                partition.leader = Some(next);
                partition.leader_epoch += 1;
                partition.partition_epoch += 1;
            }
        }
        self.publish(ctx);
    }

    /// Enabled for the leader, if it knows the latest version of the partition, and all replicas are alive.
    fn on_alter_partition(
        &mut self,
        from: NodeId,
        partition: Partition,
        partition_epoch: u64,
        isr: Set<NodeId>,
        ctx: &mut Context<Self>,
    ) {
        let Image { brokers, partitions, .. } = &self.image;
        let known = &partitions[&partition];
        let is_latest = known.leader == Some(from) && known.partition_epoch == partition_epoch;
        if is_latest && isr.iter().all(|id| !brokers[id].is_fenced) {
            self.set_isr(partition, isr);
            self.publish(ctx);
        } else {
            self.tell(from, ctx);
        }
    }

    /// Saves the image, and sends it to the brokers that are connected. The others get it with their next heartbeat.
    fn publish(&mut self, ctx: &mut Context<Self>) {
        ctx.write(IMAGE, &self.image);
        ctx.sync();
        for &broker in self.image.brokers.keys() {
            self.sockets.send_if_connected(broker, self.image.metadata(broker), ctx);
        }
    }

    fn tell(&mut self, broker: NodeId, ctx: &mut Context<Self>) {
        self.sockets.answer(broker, self.image.metadata(broker), ctx);
    }
}

impl Process for Controller {
    type Message = Message;
    type Timer = ControllerTimer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        for (&broker, _) in self.image.brokers.iter().filter(|(_, known)| !known.is_fenced) {
            ctx.set_timer(ControllerTimer(Timer::SessionOver(broker)), self.broker_session_timeout);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        for message in self.sockets.requests(from, message, ctx) {
            match message {
                Message::BrokerHeartbeat { incarnation } => {
                    self.on_heartbeat(from, incarnation, ctx);
                    self.change_leaders(ctx);
                }
                Message::AlterPartition { partition, partition_epoch, isr } => {
                    self.on_alter_partition(from, partition, partition_epoch, isr, ctx);
                }
                _ => {}
            }
        }
    }

    fn on_timer(&mut self, ControllerTimer(timer): ControllerTimer, ctx: &mut Context<Self>) {
        match timer {
            Timer::SessionOver(broker) => {
                self.fence(broker);
                self.publish(ctx);
            }
            Timer::Transport(timer) => _ = self.sockets.on_timer(timer, ctx),
        }
    }

    netsplit_models_common::close_on_kill!(sockets);

    /// Gives all brokers that were alive another session.
    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.sockets.restart(ctx);
        if let Some(image) = ctx.read(IMAGE).expect("the image was written as one") {
            self.image = image;
        }
        self.on_start(ctx);
    }
}

//! A Kafka-like partition as state machines: a controller, three brokers, two producers and a consumer of the end offset.
//! There is no quorum: a record is committed once all in-sync replicas (ISR) have it, and the controller elects leaders from the ISR.

use crate::bugs::bugs;
use netsplit::check::Sweep;
use netsplit::{prelude::*, process::Outcome};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

bugs! {
    /// A follower truncates to its own watermark in each new epoch and after a restart (KAFKA-1211, KIP-101).
    /// A follower has an acknowledged record above its watermark. It restarts and truncates, the leader fails, and the follower is elected.
    TruncateToWatermark,
    /// A new leader admits a follower to the ISR at its stale watermark (KAFKA-7128).
    /// C is out of the ISR, one record behind. B succeeds A with a stale watermark, and admits C. B fails before C gets the record.
    ExpandBelowEpochStart,
    /// The watermark does not wait for a follower whose admission is under way (the rule of KIP-497).
    /// The controller admits C, and the leader hears of it late. It acknowledges a record that C lacks, and fails. C is elected.
    WatermarkIgnoresPending,
    /// The leader acts on a smaller ISR before the controller confirms it (the rule of KIP-497).
    /// The leader reaches only a producer. It shrinks the ISR to itself and acknowledges a record, while another leader is elected.
    ShrinkBeforeConfirm,
    /// The leader drops its proposal when a repetition of it is rejected as stale (after KAFKA-14154).
    /// The controller admits C, but the reply is lost. The retry is rejected. The leader acknowledges a record that C lacks, and fails.
    RejectionClearsPending,
    /// A follower truncates once, to the end that the leader names, without looking at its own epochs (KAFKA-6361, KIP-279).
    /// Only C gets A's last record. B leads briefly and appends another. C is elected before it has fetched from B. B follows C.
    OneRoundTruncation,
    /// A deposed leader keeps its waiting producers, and answers them when its watermark passes (after KAFKA-20634).
    /// A appends a record alone and is deposed. The producer reaches only A. A truncates, and copies another record to that offset.
    WaitersSurviveEpoch,
    /// A new leader tells its watermark before that has caught up (KAFKA-2334, KIP-207).
    /// The consumer hears offset 5 from A, which fails. B is elected with watermark 4, and is asked before C has fetched.
    OffsetsBeforeCatchUp,
}

const TICK: Duration = milliseconds(100);
/// In ticks: the silence after which the controller gives a broker up, and the lag after which a leader drops a follower.
const SESSION: u32 = 8;
const LAG: u32 = 5;

#[derive(Clone, Debug, Default, Hash, PartialEq, Serialize, Deserialize)]
struct Partition {
    version: u64,
    epoch: u64,
    leader: Option<NodeId>,
    isr: BTreeSet<NodeId>,
}

#[derive(Clone, Copy, Debug, Hash, PartialEq, Serialize, Deserialize)]
struct Record {
    epoch: u64,
    value: u64,
}

#[derive(Clone, Debug, Hash)]
enum Message {
    Heartbeat {
        boot: u64,
    },
    Metadata {
        boot: u64,
        partition: Partition,
    },
    AlterIsr {
        boot: u64,
        version: u64,
        isr: BTreeSet<NodeId>,
    },
    Rejected {
        version: u64,
    },
    Fetch {
        epoch: u64,
        offset: usize,
        last_epoch: Option<u64>,
    },
    Records {
        epoch: u64,
        offset: usize,
        records: Vec<Record>,
        watermark: usize,
    },
    /// The leader's log has the epochs up to `common` until `end`.
    Diverged {
        epoch: u64,
        offset: usize,
        last_epoch: Option<u64>,
        common: u64,
        end: usize,
    },
    Produce {
        value: u64,
    },
    Produced {
        value: u64,
        offset: usize,
    },
    ListOffset {
        number: u64,
    },
    Offset {
        number: u64,
        epoch: u64,
        offset: usize,
    },
    NotLeader {
        hint: Option<NodeId>,
    },
}
use Message::*;

#[derive(Clone, Debug, Hash)]
struct Controller {
    partition: Partition,
    boots: BTreeMap<NodeId, u64>,
    silence: BTreeMap<NodeId, u32>,
}

impl Controller {
    fn publish(&mut self, ctx: &mut Context<Self>) {
        self.partition.version += 1;
        ctx.write("state", &(&self.partition, &self.boots));
        ctx.sync();
        for (broker, boot) in &self.boots {
            ctx.send(*broker, Metadata { boot: *boot, partition: self.partition.clone() });
        }
    }

    /// Prefers a live member of the ISR other than the present leader.
    fn elect(&mut self) {
        let live = self.partition.isr.iter().copied().filter(|id| self.silence[id] < SESSION);
        self.partition.leader = live.min_by_key(|id| Some(*id) == self.partition.leader);
        self.partition.epoch += 1;
    }
}

impl Process for Controller {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        if let Some(saved) = ctx.read("state").expect("a state") {
            (self.partition, self.boots) = saved;
            ctx.sync();
        }
        ctx.set_timer((), TICK);
    }

    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        ctx.set_timer((), TICK);
        let before = self.partition.clone();
        for (broker, silence) in &mut self.silence {
            *silence = SESSION.min(*silence + 1);
            if *silence == SESSION && self.partition.isr.len() > 1 {
                self.partition.isr.remove(broker);
            }
        }
        let is_live = |id: &NodeId| self.silence[id] < SESSION;
        if self.partition.leader.map_or(self.partition.isr.iter().any(is_live), |id| !is_live(&id)) {
            self.elect();
        }
        if self.partition != before {
            self.publish(ctx);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Heartbeat { boot } if boot == self.boots[&from] => {
                self.silence.insert(from, 0);
                ctx.send(from, Metadata { boot, partition: self.partition.clone() });
            }
            Heartbeat { boot } if boot > self.boots[&from] => {
                self.silence.insert(from, 0);
                self.boots.insert(from, boot);
                if self.partition.leader == Some(from) {
                    self.elect();
                }
                self.publish(ctx);
            }
            AlterIsr { boot, version, isr }
                if version == self.partition.version && boot == self.boots[&from] =>
            {
                self.partition.isr = isr;
                self.publish(ctx);
            }
            AlterIsr { version, .. } => ctx.send(from, Rejected { version }),
            _ => {}
        }
    }
}

#[derive(Clone, Debug, Default, Hash)]
struct Follower {
    offset: usize,
    /// Ticks since it last had the whole log.
    lag: u32,
}

#[derive(Clone, Debug, Hash)]
struct Broker {
    controller: NodeId,
    boot: u64,
    partition: Partition,
    log: Vec<Record>,
    watermark: usize,
    followers: BTreeMap<NodeId, Follower>,
    proposed: Option<BTreeSet<NodeId>>,
    waiting: Vec<(NodeId, u64, usize)>,
    has_truncated: bool,
}

impl Broker {
    fn leads(&self, me: NodeId) -> bool {
        self.partition.leader == Some(me)
    }

    /// Where the records up to this epoch end.
    fn end_of(&self, epoch: u64) -> usize {
        self.log.partition_point(|record| record.epoch <= epoch)
    }

    fn epoch_start(&self) -> usize {
        self.end_of(self.partition.epoch - 1)
    }

    /// Replaces the log from `offset` on.
    fn store(&mut self, offset: usize, records: &[Record], ctx: &mut Context<Self>) {
        self.log.truncate(offset);
        self.log.extend(records);
        self.watermark = self.watermark.min(self.log.len());
        ctx.append(&(offset, records, self.watermark));
        ctx.sync();
    }

    fn last_epoch(&self) -> Option<u64> {
        if bug(OneRoundTruncation) && self.has_truncated {
            return None;
        }
        self.log.last().map(|record| record.epoch)
    }

    fn fetch(&self, ctx: &mut Context<Self>) {
        if let Some(leader) = self.partition.leader.filter(|id| *id != ctx.id()) {
            ctx.send(
                leader,
                Fetch { epoch: self.partition.epoch, offset: self.log.len(), last_epoch: self.last_epoch() },
            );
        }
    }

    fn propose(&mut self, isr: BTreeSet<NodeId>, ctx: &mut Context<Self>) {
        ctx.send(
            self.controller,
            AlterIsr { boot: self.boot, version: self.partition.version, isr: isr.clone() },
        );
        self.proposed = Some(isr);
    }

    fn advance(&mut self, ctx: &mut Context<Self>) {
        if self.leads(ctx.id()) {
            let (isr, proposed) =
                (&self.partition.isr, self.proposed.as_ref().unwrap_or(&self.partition.isr));
            let needed: Vec<&NodeId> = match () {
                _ if bug(WatermarkIgnoresPending) => isr.iter().collect(),
                _ if bug(ShrinkBeforeConfirm) => proposed.iter().collect(),
                _ => isr.union(proposed).collect(),
            };
            let offsets = needed
                .into_iter()
                .filter(|id| **id != ctx.id())
                .map(|id| self.followers.get(id).map_or(0, |it| it.offset));
            self.watermark = self.watermark.max(offsets.fold(self.log.len(), usize::min));
        }
        for (producer, value, offset) in self.waiting.extract_if(.., |waiter| waiter.2 < self.watermark) {
            ctx.send(producer, Produced { value, offset });
        }
    }

    fn adopt(&mut self, partition: Partition, ctx: &mut Context<Self>) {
        let is_new_epoch = partition.epoch > self.partition.epoch;
        self.partition = partition;
        self.proposed = None;
        if is_new_epoch {
            self.followers.clear();
            self.has_truncated = false;
            if !bug(WaitersSurviveEpoch) {
                self.waiting.clear();
            }
            if bug(TruncateToWatermark) && !self.leads(ctx.id()) {
                self.store(self.watermark, &[], ctx);
            }
            self.fetch(ctx);
        }
    }
}

impl Process for Broker {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.send(self.controller, Heartbeat { boot: self.boot });
        let first = ctx.span_between(milliseconds(1), TICK);
        ctx.set_timer((), first);
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        for (offset, records, watermark) in ctx.log::<(usize, Vec<Record>, usize)>().flatten() {
            self.log.truncate(offset);
            self.log.extend(records);
            self.watermark = watermark;
        }
        self.boot = ctx.read("boot").expect("a number").unwrap_or(0) + 1;
        ctx.write("boot", &self.boot);
        ctx.sync();
        self.on_start(ctx);
    }

    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        ctx.set_timer((), TICK);
        ctx.send(self.controller, Heartbeat { boot: self.boot });
        self.fetch(ctx);
        if self.leads(ctx.id()) {
            let mut isr = self.partition.isr.clone();
            isr.retain(|id| {
                *id == ctx.id() || {
                    let follower = self.followers.entry(*id).or_default();
                    follower.lag = LAG.min(follower.lag + 1);
                    follower.lag < LAG
                }
            });
            if let Some(isr) = self.proposed.clone().or((isr != self.partition.isr).then_some(isr)) {
                self.propose(isr, ctx);
            }
        }
        self.advance(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let leads = self.leads(ctx.id());
        let epoch = self.partition.epoch;
        match message {
            Metadata { boot, partition }
                if boot == self.boot && partition.version > self.partition.version =>
            {
                self.adopt(partition, ctx)
            }
            Rejected { version } if version == self.partition.version && bug(RejectionClearsPending) => {
                self.proposed = None
            }
            Fetch { epoch: theirs, offset, last_epoch } if leads && theirs == epoch => {
                let end = last_epoch.map_or(self.log.len(), |last| self.end_of(last));
                let common = end.checked_sub(1).map_or(0, |last| self.log[last].epoch);
                if end < offset || last_epoch.is_some_and(|last| last != common) {
                    return ctx.send(from, Diverged { epoch, offset, last_epoch, common, end });
                }
                let follower = self.followers.entry(from).or_default();
                follower.offset = follower.offset.max(offset);
                if offset >= self.watermark {
                    follower.lag =
                        if offset > self.watermark || offset == self.log.len() { 0 } else { follower.lag };
                    let has_caught_up = offset >= self.epoch_start() || bug(ExpandBelowEpochStart);
                    if has_caught_up && self.proposed.is_none() && !self.partition.isr.contains(&from) {
                        self.followers.entry(from).or_default().lag = 0;
                        self.propose(self.partition.isr.iter().copied().chain([from]).collect(), ctx);
                    }
                }
                self.advance(ctx);
                let records = self.log[offset..].iter().take(8).copied().collect();
                ctx.send(from, Records { epoch, offset, records, watermark: self.watermark });
            }
            Records { epoch: theirs, offset, records, watermark }
                if theirs == epoch && offset == self.log.len() =>
            {
                self.watermark = self.watermark.max(watermark.min(offset + records.len()));
                if !records.is_empty() {
                    self.store(offset, &records, ctx);
                    self.fetch(ctx);
                }
            }
            Diverged { epoch: theirs, offset, last_epoch, common, end }
                if (theirs, offset, last_epoch) == (epoch, self.log.len(), self.last_epoch()) =>
            {
                let end =
                    if bug(OneRoundTruncation) { end.min(offset) } else { end.min(self.end_of(common)) };
                self.has_truncated = true;
                self.store(end, &[], ctx);
                self.fetch(ctx);
            }
            Produce { value } if leads => {
                let offset =
                    self.log.iter().rposition(|record| record.value == value).unwrap_or(self.log.len());
                if offset == self.log.len() {
                    self.store(offset, &[Record { epoch, value }], ctx);
                }
                if !self.waiting.contains(&(from, value, offset)) {
                    self.waiting.push((from, value, offset));
                }
            }
            ListOffset { .. }
                if leads && self.watermark < self.epoch_start() && !bug(OffsetsBeforeCatchUp) => {}
            ListOffset { number } if leads => {
                ctx.send(from, Offset { number, epoch, offset: self.watermark })
            }
            Produce { .. } | ListOffset { .. } => ctx.send(from, NotLeader { hint: self.partition.leader }),
            _ => {}
        }
        self.advance(ctx);
    }
}

/// A producer, or the consumer of the end offset. It repeats a request until it is answered.
#[derive(Clone, Debug, Default, Hash)]
struct User {
    brokers: Vec<NodeId>,
    target: usize,
    is_producer: bool,
    number: u64,
    is_waiting: bool,
    acknowledged: BTreeMap<usize, u64>,
    epoch: u64,
    /// The last two end offsets.
    offsets: (usize, usize),
}

impl User {
    fn value(&self, me: NodeId) -> u64 {
        me.index() as u64 * 1000 + self.number
    }

    fn finish(&mut self, ctx: &mut Context<Self>) {
        self.is_waiting = false;
        ctx.respond(self.number, Outcome::Ok, ());
        let rest = ctx.span_between(milliseconds(5), milliseconds(300));
        ctx.set_timer((), rest);
    }
}

#[derive(Clone, Debug, Hash)]
enum Operation {
    Write,
    ReadEnd,
}

impl Process for User {
    type Message = Message;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), TICK);
    }

    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        if self.is_waiting {
            self.target = (self.target + 1) % 3;
        } else if ctx.is_draining() {
            return;
        } else {
            self.number += 1;
            self.is_waiting = true;
            ctx.invoke(self.number, if self.is_producer { Operation::Write } else { Operation::ReadEnd });
        }
        let request = if self.is_producer {
            Produce { value: self.value(ctx.id()) }
        } else {
            ListOffset { number: self.number }
        };
        ctx.send(self.brokers[self.target], request);
        ctx.set_timer((), milliseconds(400));
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            _ if !self.is_waiting => {}
            Produced { value, offset } if value == self.value(ctx.id()) => {
                self.acknowledged.insert(offset, value);
                self.finish(ctx);
            }
            Offset { number, epoch, offset } if number == self.number && epoch >= self.epoch => {
                (self.epoch, self.offsets) = (epoch, (self.offsets.1, offset));
                self.finish(ctx);
            }
            NotLeader { hint: Some(hint) } if from == self.brokers[self.target] => {
                self.target = (self.brokers.iter().position(|id| *id == hint).unwrap() + 2) % 3;
                ctx.set_timer((), milliseconds(20));
            }
            _ => {}
        }
    }
}

fn cluster(seed: u64) -> Simulation<Message> {
    let mut sim = Simulation::new(seed);
    let brokers = [1, 2, 3].map(NodeId::new);
    let partition = Partition { version: 1, epoch: 1, leader: Some(brokers[0]), isr: brokers.into() };
    let controller = Controller {
        partition,
        boots: brokers.map(|id| (id, 0)).into(),
        silence: brokers.map(|id| (id, 0)).into(),
    };
    let controller = sim.add("controller", controller).id();
    sim.add_group("broker", 3, |_, _| Broker {
        controller,
        boot: 0,
        partition: Partition::default(),
        log: vec![],
        watermark: 0,
        followers: BTreeMap::new(),
        proposed: None,
        waiting: vec![],
        has_truncated: false,
    });
    for (name, is_producer) in [("producer-0", true), ("producer-1", true), ("consumer", false)] {
        sim.add_client_running(name, User { brokers: brokers.into(), is_producer, ..User::default() });
    }
    sim
}

fn leader_is_complete(world: &World) -> Result<(), String> {
    let Some(leader) = world.each::<Controller>().next().and_then(|it| it.partition.leader) else {
        return Ok(());
    };
    let Some(broker) = world.get::<Broker>(leader) else { return Ok(()) };
    for (offset, value) in world.each::<User>().flat_map(|user| &user.acknowledged) {
        if broker.log.get(*offset).is_none_or(|record| record.value != *value) {
            return Err(format!(
                "the leader {leader:?} lacks the acknowledged value {value} at offset {offset}"
            ));
        }
    }
    Ok(())
}

fn logs_agree(world: &World) -> Result<(), String> {
    let brokers: Vec<&Broker> = world.each().collect();
    for (a, b) in brokers.iter().zip(brokers.iter().cycle().skip(1)) {
        if let Some(offset) =
            (0..a.watermark.min(b.watermark)).find(|offset| a.log[*offset] != b.log[*offset])
        {
            return Err(format!(
                "offset {offset} is committed with value {} and value {}",
                a.log[offset].value, b.log[offset].value
            ));
        }
    }
    Ok(())
}

fn end_never_shrinks(user: &User) -> Result<(), String> {
    let (before, now) = user.offsets;
    if now < before { Err(format!("the consumer got offset {now} after offset {before}")) } else { Ok(()) }
}

pub fn engine(seed: u64) -> netsplit::simulation::Engine {
    cluster(seed).into()
}

pub fn sweep() -> Sweep<'static> {
    netsplit::check(cluster)
        .always("the leader has all acknowledged records", leader_is_complete)
        .always("committed records agree", logs_agree)
        .always_of_each("the end offset never goes back", end_never_shrinks)
        .progress("requests succeed")
        .converges_to("all brokers are in sync", |world| {
            world.each::<Broker>().all(|it| it.partition.isr.len() == 3 && it.watermark == it.log.len())
        })
}

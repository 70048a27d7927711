//! The partitioned log: what is known of acknowledgements, elections and order, and sweeps.

mod connections;

use netsplit::client::Arrivals;
use netsplit::distribution::constant;
use netsplit::fault::Fault;
use netsplit::nemesis;
use netsplit::network::links::Links;
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit_models_messaging::kafka::broker::LAG;
use netsplit_models_messaging::kafka::checks::{
    Acknowledged, Progress, first_leader, leader, leaders_have_acknowledged_records, no_record_is_skipped,
    works,
};
use netsplit_models_messaging::kafka::{
    Acks, Broker, Consumer, Controller, GroupProtocol, Kafka, Message, Offset, Parameters, Partition,
    Producer, Record,
};
use netsplit_scenario::model::{Model, Setup};
use netsplit_tests::sized;
use std::time::Duration;

/// Short time-outs, for short runs.
fn quick() -> Parameters {
    Parameters {
        replica_lag_time_max: milliseconds(500),
        replica_fetch_wait_max: milliseconds(100),
        broker_heartbeat_interval: milliseconds(100),
        broker_session_timeout: milliseconds(500),
        request_timeout: milliseconds(300),
        retry_backoff: milliseconds(20),
        delivery_timeout: seconds(10),
        fetch_max_wait: milliseconds(100),
        consumer_heartbeat_interval: milliseconds(200),
        consumer_session_timeout: seconds(2),
        ..Parameters::default()
    }
}

/// The same, without consumers.
fn log() -> Parameters {
    Parameters { consumers: 0, ..quick() }
}

/// A cluster, and what its producers and consumers know.
struct Cluster {
    sim: Simulation<Message>,
    acknowledged: Acknowledged,
    progress: Progress,
    /// The offset of each consumer in each partition, and how many records all of them have processed.
    offsets: Map<(NodeId, Partition), Offset>,
    processed: u64,
}

impl Cluster {
    fn new(parameters: &Parameters) -> Self {
        let sim = Kafka.simulation(parameters, &Setup::default(), 1).expect("the parameters are in range");
        let (acknowledged, progress, offsets) = Default::default();
        Cluster { sim, acknowledged, progress, offsets, processed: 0 }
    }

    /// Lets time pass. Returns an error if an acknowledged record is lost, or one is never processed.
    fn run_for(&mut self, span: Duration) -> Result<(), String> {
        let end = self.sim.now() + span;
        while self.sim.now() < end {
            self.sim.step();
            let world = self.sim.world();
            leaders_have_acknowledged_records(&mut self.acknowledged, world)?;
            no_record_is_skipped(&mut self.progress, world)?;
            let mut offsets = Map::new();
            for consumer in world.nodes_of::<Consumer>() {
                let known = world.get(consumer).into_iter().flat_map(Consumer::offsets);
                offsets.extend(known.map(|(partition, offset)| ((consumer.id(), partition), offset)));
            }
            for (key, offset) in &offsets {
                self.processed += self.offsets.get(key).map_or(0, |before| offset - before);
            }
            self.offsets = offsets;
        }
        Ok(())
    }

    /// Returns the partitions of each consumer that is up.
    fn assignments(&self) -> Vec<Vec<Partition>> {
        let partitions = |consumer: &Consumer| consumer.offsets().map(|(partition, _)| partition).collect();
        self.sim.world().each().map(partitions).collect()
    }

    fn leader(&self) -> NodeId {
        first_leader(self.sim.world()).expect("somebody leads")
    }

    fn followers(&self) -> Vec<NodeId> {
        let leader = self.leader();
        self.sim.world().role("broker").filter(|&id| id != leader).collect()
    }

    /// Returns the records of a partition, as its leader has them.
    fn records(&self, partition: Partition) -> Vec<Record> {
        leader(self.sim.world(), partition).expect("somebody leads").1.log().records().to_vec()
    }

    /// Returns the sequence number of the last acknowledged record of the first producer.
    fn acknowledged(&self) -> Option<u64> {
        let producer = self.sim.world().each::<Producer>().next().expect("there is one");
        producer.last_acknowledged().values().max().copied()
    }
}

#[test]
fn the_consumer_lag_survives_a_crash_of_the_leader() {
    let mut cluster = Cluster::new(&Parameters { partitions: 1, ..quick() });
    let metrics = cluster.sim.observe(Metrics::default());
    cluster.run_for(seconds(1)).expect("nothing is broken");

    let consumed = cluster.offsets.values().max().copied().expect("a consumer has the partition");
    let consumers = Vec::from_iter(cluster.sim.world().role("consumer"));
    cluster.sim.crash(&consumers);
    cluster.sim.run_for(seconds(3));
    let old = cluster.leader();
    cluster.sim.crash(old);
    cluster.sim.run_for(seconds(3));

    let (node, replica) = leader(cluster.sim.world(), 0).expect("somebody leads");
    let backlog = replica.high_watermark() - consumed;
    let lag = cluster.sim.observer(metrics).gauges()[&(LAG, node)].last();

    // A consumer may have processed records without asking for the next ones.
    assert!(backlog > 100 && lag.abs_diff(backlog) < 10, "a lag of {lag} for a backlog of {backlog}");
}

// ---- Known results ----

/// With 3 brokers, a minimum of 2, and two brokers down, a producer is refused, and nothing is lost.
#[test]
fn writes_are_refused_when_fewer_replicas_are_alive_than_must_be_in_sync_and_none_is_lost() {
    for (brokers, min_insync_replicas) in [(3, 2), (3, 1), (3, 3), (4, 3), (5, 3)] {
        for down in 0..brokers {
            let parameters = Parameters { brokers, min_insync_replicas, ..log() };
            let mut cluster = Cluster::new(&parameters);
            cluster.run_for(seconds(1)).expect("nothing is broken");
            let crashed = cluster.followers()[..down].to_vec();
            cluster.sim.crash(&crashed);
            // After a time-out, a producer asks other brokers at random, and waits for those that have crashed, too.
            cluster.run_for(seconds(4)).expect("the leader is alive");
            let before = cluster.acknowledged();
            cluster.run_for(seconds(1)).expect("the leader is alive");
            let accepts = cluster.acknowledged() > before;
            assert_eq!(
                accepts,
                brokers - down >= min_insync_replicas,
                "{brokers} {min_insync_replicas} {down}"
            );

            // The leader crashes, too, and the others come back.
            let last = cluster.leader();
            cluster.sim.crash(last);
            cluster.run_for(seconds(1)).expect("no replica leads that was not in sync");
            cluster.sim.restart(&crashed);
            cluster.run_for(seconds(1)).expect("no replica leads that was not in sync");
            cluster.sim.restart(last);
            cluster.sim.run_until(works);
            cluster.run_for(seconds(1)).expect("nothing is lost");
        }
    }
}

/// Cuts the leader off from the other brokers and the controller, but not from the producers.
fn cut_off_leader(cluster: &mut Cluster) {
    let leader = cluster.leader();
    let others: Vec<NodeId> =
        cluster.sim.world().role("broker").chain(cluster.sim.world().role("controller")).collect();
    let others: Vec<NodeId> = others.into_iter().filter(|&id| id != leader).collect();
    cluster.sim.partition(leader, &others);
}

#[test]
fn a_leader_that_acknowledges_alone_and_dies_loses_records() {
    for (acks, loses) in [(Acks::Leader, true), (Acks::All, false)] {
        let mut cluster = Cluster::new(&Parameters { acks, ..log() });
        cluster.run_for(seconds(1)).expect("nothing is broken");
        cut_off_leader(&mut cluster);
        assert_eq!(cluster.run_for(seconds(2)).is_err(), loses, "{acks:?}");
    }
}

/// "This is expected behavior under the existing `acks=1` durability contract", say Kafka's developers.
#[test]
fn a_planned_change_of_leaders_loses_records_that_only_the_old_leader_has() {
    for (acks, loses) in [(Acks::Leader, true), (Acks::All, false)] {
        let leader_change_interval = milliseconds(500);
        let mut cluster = Cluster::new(&Parameters { acks, leader_change_interval, partitions: 2, ..log() });
        let result = cluster.run_for(seconds(10));
        assert_eq!(result.is_err(), loses, "{acks:?}: {result:?}");
        let epoch = leader(cluster.sim.world(), 0).map(|(_, replica)| replica.leads());
        assert!(loses || epoch >= Some(Some(19)), "{epoch:?}");
    }
}

#[test]
fn an_unclean_election_loses_records_that_all_replicas_in_sync_had() {
    for unclean_leader_election in [false, true] {
        let parameters = Parameters { unclean_leader_election, min_insync_replicas: 1, ..log() };
        let mut cluster = Cluster::new(&parameters);
        cluster.run_for(seconds(1)).expect("nothing is broken");
        // The leader goes on alone, and crashes when the followers are back that have missed records.
        let (last, followers) = (cluster.leader(), cluster.followers());
        cluster.sim.crash(&followers);
        cluster.run_for(seconds(2)).expect("the leader has them");
        cluster.sim.crash(last);
        cluster.sim.restart(&followers);
        let result = cluster.run_for(seconds(2));
        assert_eq!(result.is_err(), unclean_leader_election, "{result:?}");
        assert_eq!(first_leader(cluster.sim.world()).is_some(), unclean_leader_election);
    }
}

/// KIP-966: "Elect a leader from ELR if ISR is empty". A broker that was killed may have lost records, so it is not eligible.
#[test]
fn a_replica_that_left_the_isr_last_may_lead_if_it_was_only_cut_off() {
    for (eligible_leader_replicas, is_killed) in [(true, false), (true, true), (false, false)] {
        let parameters = Parameters { eligible_leader_replicas, min_insync_replicas: 2, ..log() };
        let mut cluster = Cluster::new(&parameters);
        cluster.run_for(seconds(1)).expect("nothing is broken");
        let (leader, followers) = (cluster.leader(), cluster.followers());
        for &follower in &followers {
            if is_killed {
                cluster.sim.crash(follower);
            } else {
                let others: Vec<NodeId> = cluster.sim.world().ids().filter(|&id| id != follower).collect();
                cluster.sim.partition(follower, &others);
            }
            cluster.run_for(seconds(1)).expect("the leader has all records");
        }
        cluster.sim.crash(leader);
        cluster.run_for(seconds(1)).expect("nobody leads");
        cluster.sim.heal();
        if is_killed {
            cluster.sim.restart(&followers);
        }
        cluster.run_for(seconds(1)).expect("only a replica with all committed records leads");
        let elected = first_leader(cluster.sim.world());
        let expected = (eligible_leader_replicas && !is_killed).then_some(followers[1]);
        assert_eq!(elected, expected, "{eligible_leader_replicas} {is_killed}");

        cluster.sim.restart(leader);
        cluster.sim.run_until(works);
        cluster.run_for(seconds(1)).expect("nothing is lost");
    }
}

#[test]
fn records_are_in_order_in_each_partition_only() {
    let arrivals = Arrivals::Open(constant(milliseconds(1)));
    let mut cluster = Cluster::new(&Parameters { partitions: 3, producers: 1, arrivals, ..log() });
    cluster.run_for(seconds(2)).expect("nothing is broken");
    let sequences = |partition| -> Vec<u64> {
        cluster.records(partition).iter().map(|record| record.id.operation).collect()
    };
    for partition in 0..3 {
        assert!(sequences(partition).len() > 500 && sequences(partition).is_sorted());
        assert!(cluster.records(partition).iter().all(|record| record.key % 3 == partition));
    }
    let ends: Vec<u64> = (0..3).filter_map(|partition| sequences(partition).last().copied()).collect();
    assert!(
        !ends.is_sorted() || ends[2] - ends[0] > 2,
        "a partition has later records than another lacks: {ends:?}"
    );
}

#[test]
fn a_record_that_is_sent_again_is_in_the_log_once_if_the_producer_is_idempotent() {
    for (enable_idempotence, copies) in [(true, 1), (false, 2)] {
        let parameters = Parameters { enable_idempotence, producers: 1, records: 1, ..log() };
        let mut cluster = Cluster::new(&parameters);
        // No answer arrives for longer than the request may take.
        let producer = cluster.sim.world().role("producer").next().expect("there is one");
        let leader = cluster.leader();
        cluster.sim.apply(&Fault::Partition(Links { from: vec![leader], to: vec![producer], one_way: true }));
        cluster.run_for(milliseconds(400)).expect("nothing is lost");
        cluster.sim.heal();
        cluster.run_for(seconds(1)).expect("nothing is lost");
        assert_eq!(cluster.records(0).len(), copies);
        assert_eq!(cluster.acknowledged(), Some(1));
    }
}

/// With Kafka's default time-outs. A killed leader closes its connections, so producers look for another one. Who waits for a frozen
/// one gives up after `request_timeout`. After a cut, TCP sends again what was lost.
#[test]
fn producers_wait_for_an_election_or_for_their_own_time_out_or_for_tcp() {
    #[derive(Debug)]
    enum Failure {
        Killed,
        Frozen,
        CutOffFor(Duration),
    }
    for (failure, expected) in [
        (Failure::Killed, 7..=11),
        (Failure::Frozen, 30..=31),
        (Failure::CutOffFor(seconds(5)), 6..=7),
        (Failure::CutOffFor(milliseconds(500)), 0..=1),
    ] {
        let parameters = Parameters { producers: 1, consumers: 0, ..Parameters::default() };
        let mut cluster = Cluster::new(&parameters);
        cluster.run_for(seconds(20)).expect("nothing is broken");
        let (leader, last, failed) = (cluster.leader(), cluster.acknowledged(), cluster.sim.now());
        match failure {
            Failure::Killed => cluster.sim.kill(leader),
            Failure::Frozen => cluster.sim.pause(leader),
            Failure::CutOffFor(span) => {
                let producer = cluster.sim.world().role("producer").next().expect("there is one");
                cluster.sim.partition(leader, producer);
                cluster.run_for(span).expect("nothing is lost");
                cluster.sim.heal();
            }
        }
        while cluster.acknowledged() <= last.map(|last| last + 1) {
            cluster.run_for(milliseconds(10)).expect("nothing is lost");
        }
        let waited = cluster.sim.now().since(failed).as_secs();
        assert!(expected.contains(&waited), "{failure:?}: {waited} s");
    }
}

/// Without acknowledgements, only TCP notices that a request is lost.
#[test]
fn a_short_cut_neither_loses_nor_repeats_records_whatever_the_producer_waits_for() {
    for acks in [Acks::None, Acks::Leader] {
        let parameters = Parameters { acks, producers: 1, records: 50, ..Parameters::default() };
        let mut cluster = Cluster::new(&Parameters { consumers: 0, ..parameters });
        cluster.run_for(milliseconds(300)).expect("nothing is broken");
        let producer = cluster.sim.world().role("producer").next().expect("there is one");
        let leader = cluster.leader();
        cluster.sim.partition(leader, producer);
        cluster.run_for(seconds(1)).expect("nothing is lost");
        cluster.sim.heal();
        cluster.run_for(seconds(3)).expect("nothing is lost");
        let sequences: Vec<u64> = cluster.records(0).iter().map(|record| record.id.operation).collect();
        assert_eq!(sequences[sequences.len() - 40..], Vec::from_iter(11..=50), "{acks:?}");
    }
}

// ---- Leaders and followers ----

#[test]
fn a_deposed_leader_discards_what_it_could_not_commit() {
    let mut cluster = Cluster::new(&Parameters { records: 300, ..log() });
    cluster.run_for(seconds(1)).expect("nothing is broken");
    let old = cluster.leader();
    cut_off_leader(&mut cluster);
    cluster.run_for(seconds(2)).expect("it cannot commit");
    assert_ne!(cluster.leader(), old);
    let here =
        |cluster: &Cluster| cluster.sim.world().get::<Broker>(old).map(|b| b.replicas()[0].log().clone());
    let uncommitted = *here(&cluster).expect("it is up").records().last().expect("a record");
    assert!(!cluster.records(0).contains(&uncommitted));

    cluster.sim.heal();
    cluster.sim.run_until(works);
    cluster.run_for(seconds(10)).expect("nothing is lost");
    assert_eq!(here(&cluster).expect("it is up").records(), cluster.records(0));
    assert_eq!(cluster.records(0).len(), 600);
}

#[test]
fn records_that_wait_for_a_request_share_the_next_one() {
    let requests = |batch_size| {
        let arrivals = Arrivals::Open(constant(milliseconds(1)));
        let parameters = Parameters { producers: 1, arrivals, records: 1_000, batch_size, ..log() };
        let mut cluster = Cluster::new(&parameters);
        let metrics = cluster.sim.observe(Metrics::default());
        cluster.run_for(seconds(2)).expect("nothing is broken");
        (cluster.acknowledged(), cluster.sim.observer(metrics).syncs())
    };
    let (one, hundred) = (requests(1), requests(100));
    assert!(one.0 < Some(200), "a round trip for each record: {one:?}");
    assert!(hundred.0 == Some(1_000) && hundred.1 < 1_000, "{hundred:?}");
}

// ---- Consumers ----

/// A group of three consumers with six partitions.
fn group() -> Parameters {
    let arrivals = Arrivals::Open(constant(milliseconds(5)));
    Parameters { partitions: 6, consumers: 3, arrivals, records: 500, ..quick() }
}

#[test]
fn the_partitions_of_a_consumer_that_crashes_go_to_the_others_which_process_some_records_again() {
    let mut cluster = Cluster::new(&group());
    cluster.run_for(seconds(1)).expect("nothing is skipped");
    assert_eq!(cluster.assignments(), [[0, 1], [2, 3], [4, 5]]);
    let crashed = cluster.sim.world().role("consumer").next().expect("a consumer");
    cluster.sim.crash(crashed);
    cluster.run_for(seconds(4)).expect("nothing is skipped");
    assert_eq!(cluster.assignments(), [[0, 1, 2], [3, 4, 5]]);

    assert!(works(cluster.sim.world()));
    // It had two partitions with 67 records a second each, and committed its offsets five times a second.
    let again = cluster.processed - 1_000;
    assert!((1..40).contains(&again), "{again}");
}

#[test]
fn a_consumer_that_joins_gets_partitions_without_any_record_processed_twice() {
    let mut cluster = Cluster::new(&group());
    let late = cluster.sim.world().role("consumer").last().expect("a consumer");
    cluster.sim.crash(late);
    cluster.run_for(seconds(1)).expect("nothing is skipped");
    assert_eq!(cluster.assignments(), [[0, 1, 2], [3, 4, 5]]);
    cluster.sim.restart(late);
    cluster.run_for(seconds(1)).expect("nothing is skipped");
    assert_eq!(cluster.assignments(), [[0, 1], [2, 3], [4, 5]]);
    cluster.run_for(seconds(1)).expect("nothing is skipped");
    assert!(works(cluster.sim.world()));
    assert_eq!(cluster.processed, 1_000);
}

/// One of two consumers is killed and restarts at once. Its session lasts for two seconds more.
#[test]
fn a_restarted_consumer_stops_the_group_or_its_partitions_unless_it_is_a_static_classic_member() {
    // How many of the four partitions are read before the session is over.
    for (group_protocol, static_membership, expected) in [
        (GroupProtocol::Classic, false, 0),
        (GroupProtocol::Consumer, false, 2),
        (GroupProtocol::Classic, true, 4),
        (GroupProtocol::Consumer, true, 2),
    ] {
        let arrivals = Arrivals::Open(constant(milliseconds(5)));
        let parameters = Parameters { partitions: 4, group_protocol, static_membership, arrivals, ..quick() };
        let mut cluster = Cluster::new(&parameters);
        cluster.run_for(seconds(2)).expect("nothing is skipped");
        let consumer = cluster.sim.world().role("consumer").next().expect("a consumer");
        cluster.sim.crash(consumer);
        cluster.sim.restart(consumer);
        cluster.run_for(milliseconds(600)).expect("nothing is skipped");
        let processed = |cluster: &Cluster| -> Vec<Offset> {
            let mut offsets = vec![0; 4];
            for (partition, offset) in cluster.sim.world().each::<Consumer>().flat_map(Consumer::offsets) {
                offsets[partition as usize] = offset;
            }
            offsets
        };
        let before = processed(&cluster);
        cluster.run_for(seconds(1)).expect("nothing is skipped");
        let after = processed(&cluster);
        let read = before.iter().zip(&after).filter(|(before, after)| *after > *before).count();
        assert_eq!(read, expected, "{group_protocol:?} {static_membership}: {before:?} {after:?}");
        cluster.run_for(seconds(3)).expect("nothing is skipped");
        assert!(cluster.assignments().iter().all(|partitions| partitions.len() == 2));
    }
}

// ---- Sweeps ----

fn swept(acks: Acks, unclean_leader_election: bool) -> netsplit::check::Sweep<'static> {
    let parameters =
        Parameters { partitions: 2, acks, unclean_leader_election, min_insync_replicas: 1, ..quick() };
    let kinds = nemesis::partitions().and(nemesis::majorities_ring()).and(nemesis::slow_links());
    let kinds = kinds.and(nemesis::crashes()).and(nemesis::pauses()).and(nemesis::clock_drifts());
    netsplit::check(move |seed| {
        let mut sim = Kafka.simulation(&parameters, &Setup::default(), seed).expect("in range");
        sim.set_loss(0.02);
        sim.set_duplication(0.02);
        sim
    })
    .seeds(0..sized(50, 1_000))
    .search_states(0)
    .faults(kinds.and(nemesis::crashes().at("leader")).until(seconds(4)))
    .target("leader", first_leader)
    .properties(Kafka.properties())
}

#[test]
fn no_committed_record_is_lost_whatever_happens() {
    swept(Acks::All, false)
        .reachable("two brokers believe that they lead", |world| {
            world.each::<Broker>().filter(|broker| broker.replicas()[0].leads().is_some()).count() == 2
        })
        .reachable("a partition is offline", |world| {
            world.each::<Controller>().any(|controller| {
                controller.partitions().values().any(|partition| partition.leader.is_none())
            })
        })
        .run();
}

#[test]
fn the_same_faults_lose_records_with_weaker_settings() {
    for (acks, unclean) in [(Acks::Leader, false), (Acks::All, true)] {
        let report = swept(acks, unclean).shrink_runs(0).report();
        let how = report.violation.map(|violation| violation.how).unwrap_or_default();
        assert!(how.contains("was acknowledged"), "{acks:?} {unclean}: {how}");
    }
}

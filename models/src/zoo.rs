//! The zoo: known bugs of protocols. Each is a model with one injected bug, under the model's usual faults.
//!
//! `netsplit zoo` finds and shrinks all of them; `reports/studies/zoo.md` shows the results. Each bug has bounds within which
//! exhaustive search looks for it: the fewest timers, crashes, lost messages and nodes that it needs. Exhaustive search
//! does not apply to models that read clocks (`store_clock_skew`, `store_repair_resurrects`, `tcp_reuses_numbers`,
//! `heartbeat_compares_times`, `clocks_keeps_own_time`, all locks and streams), nor to what is not a property of a single state: a message that is
//! never processed, a stale read, a cluster without progress, and an overload that does not end.

use netsplit_scenario::KnownBug;

macro_rules! bug {
    ($name:literal, $($rest:tt)*) => {
        bug!($name correct "mistake=none", $($rest)*)
    };
    ($name:literal correct $correct:literal, $search:literal, $source:literal, $cause:expr, $question:literal) => {
        KnownBug {
            name: $name,
            scenario: include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios/zoo/", $name, ".toml")),
            correct: $correct,
            search: $search,
            source: $source,
            cause: &$cause,
            question: $question,
        }
    };
}

mod causality;
mod late;
mod paxos;
mod rabbitmq;
mod raft;

/// All bugs of the zoo.
pub const KNOWN_BUGS: &[KnownBug] = &[
    paxos::FORGETS_PROMISE,
    paxos::ACCEPTS_BELOW_PROMISE,
    paxos::IGNORES_ACCEPTED,
    paxos::SMALL_QUORUM,
    paxos::MIXED_BALLOTS,
    late::KEEPS_ONE_BALLOT,
    late::VOTES_WITHOUT_PROMISE,
    late::COMMITS_ACROSS_VIEWS,
    late::SKIPS_INSTALLATION,
    late::IGNORES_CRASHES,
    late::TRUNCATES_LOG,
    late::OMITS_NAME,
    late::JOINS_WITH_ONE_SUCCESSOR,
    late::USES_FRACTIONS,
    late::LISTENS_TO_ALL,
    bug!(
        "commit_aborts_alone",
        "--timers 3",
        "A participant that has voted yes is uncertain, and must not decide on its own (Bernstein, Hadzilacos and \
         Goodman, \"Concurrency Control and Recovery in Database Systems\", 1987, chapter 7). X/Open XA still \
         allows it, as a heuristic decision.",
        ["a decision is late"],
        "Two-phase commit blocks by design. What would a participant have to know to abort safely on its own?"
    ),
    bug!(
        "commit_announced_first",
        "--timers 2 --crashes 1 --set participants=1 --set clients=1",
        "The decision must be in the log before it is sent (Mohan, Lindsay and Obermarck, TODS 1986; Gray, \"Notes \
         on Data Base Operating Systems\", 1978).",
        ["the coordinator crashes before its log is stable", "a decision is lost"],
        "Would anybody notice the crash if all decisions arrived?"
    ),
    bug!(
        "commit_presumed",
        "--timers 3 --crashes 1",
        "Presumed commit requires a log record when a transaction begins (Mohan, Lindsay and Obermarck, TODS 1986).",
        ["the coordinator forgets the transaction, or has not heard of it"],
        "Presumed abort needs no such record. What is the difference?"
    ),
    bug!(
        "three_phase_partition" correct "quorum=true",
        "--timers 3 --max-states 100000",
        "Three-phase commit takes a site that does not answer for a crashed one (Skeen, \"Nonblocking Commit Protocols\", \
         SIGMOD 1981). A majority must agree before a decision if the network can split (Skeen, \"A Quorum-Based Commit \
         Protocol\", 1982).",
        ["the network splits between two messages of the second phase"],
        "What does each side know when it decides? Which side blocks with quorums?"
    ),
    bug!(
        "paxos_commit_ignores_accepted",
        "--timers 3 --set participants=2 --set clients=1 --max-states 100000",
        "A leader that takes over proposes the votes that acceptors have accepted, and aborts only if no acceptor reports a vote (Gray \
         and Lamport, \"Consensus on Transaction Commit\", TODS 2006, section 4).",
        ["a decision is late"],
        "Two-phase commit has one coordinator, whose log has the decision. Where is the decision here?"
    ),
    bug!(
        "snapshot_write_skew" correct "isolation=serializable",
        "--timers 2 --set clients=2 --set keys=2",
        "Berenson et al., \"A Critique of ANSI SQL Isolation Levels\", SIGMOD 1995, anomaly A5B. Oracle's level SERIALIZABLE is \
         snapshot isolation.",
        [],
        "No message is lost, and no node fails. Which rule about two keys could each transaction check, and both break?"
    ),
    bug!(
        "store_no_write_back" correct "write_back=true",
        "--timers 2",
        "Attiya, Bar-Noy and Dolev, JACM 1995: without the second phase of a read, the register is only regular. Of \
         two reads that overlap a write, the first may see it and the second not.",
        [],
        "The write is still under way. Which of the two reads is wrong?"
    ),
    bug!(
        "store_announced_first",
        "--timers 1 --crashes 1",
        "Pillai et al., \"All File Systems Are Not Created Equal\", OSDI 2014; PostgreSQL's fsync errors, 2018.",
        ["a replica crashes before its write is durable", "another replica does not get the write"],
        "Two of three replicas had the value. Why is one crash enough to lose it?"
    ),
    bug!(
        "store_clock_skew" correct "numbers=quorum",
        "--timers 1",
        "Kingsbury, \"The trouble with timestamps\", 2013: in Cassandra the last writer wins, and clocks decide \
         which one is the last.",
        ["a coordinator's clock is wrong"],
        "By how much must the clock be wrong? How long do reads stay wrong?"
    ),
    bug!(
        "store_repair_resurrects",
        "--timers 1",
        "Cassandra's documentation calls them zombies: deleted data comes back when a replica is repaired after the \
         tombstone is gone, so that nothing shows which replica is newer. Here read repair itself causes it: it \
         writes the old value with a new number.",
        [],
        "Read repair makes replicas equal. Why must it keep the number of the value?"
    ),
    bug!(
        "replication_ignores_lease",
        "--timers 3 --set clients=2 --set replicas=2",
        "Van Renesse and Schneider, \"Chain Replication\", OSDI 2004, assume that a server that does not answer has stopped. \
         Jepsen found stale reads in MongoDB in 2015: a primary that was cut off went on answering.",
        ["the last replica is cut off from the others and from the master, but not from a client"],
        "The master has given the replica up. Why must it wait for longer than the replica serves clients?"
    ),
    bug!(
        "crdt_forgets_removals",
        "--timers 4 --set clients=1 --set client.arrivals.closed=10ms",
        "DeCandia et al., \"Dynamo: Amazon's Highly Available Key-value Store\", SOSP 2007, section 4.4: when carts merge, an added item \
         is never lost, but \"deleted items can resurface\".",
        [],
        "Both replicas have heard of all changes. Why do they differ forever?"
    ),
    bug!(
        "sharding_serves_frozen",
        "--timers 4 --set clients=2",
        "MIT 6.5840, \"Lab 5: Sharded Key/Value Service\", 2025: a server that has frozen a shard must refuse requests for it, until \
         another one has installed it.",
        [],
        "The old server stores the write, and acknowledges it. Who will ever read it?"
    ),
    bug!(
        "queue_acknowledges_first",
        "--timers 2 --crashes 1",
        "Automatic acknowledgement (AMQP 0-9-1, basic.consume no-ack): the queue promises at-least-once delivery, \
         and delivers at most once.",
        ["a consumer crashes while it serves"],
        "Which of the three has lost the message: the broker, the consumer or the network?"
    ),
    bug!(
        "queue_forgets_processed",
        "--timers 3 --crashes 1 --set group_commit=false",
        "Helland, \"Life beyond Distributed Transactions\", CIDR 2007: the memory of processed messages must be as \
         durable as their effects.",
        ["a consumer restarts before its acknowledgement has arrived"],
        "Suppose the consumer wrote effect and number separately. What could go wrong in either order?"
    ),
    bug!(
        "queue_redelivers_last",
        "--timers 5 --drops 1 --set group_commit=false",
        "RabbitMQ requeues a message at its original position \"if possible\". Standard queues of Amazon SQS do not \
         try; its FIFO queues hold back the rest of the group.",
        ["a delivery is lost, or its consumer is down"],
        "What does it cost to keep the order?"
    ),
    rabbitmq::CONFIRMS_EARLY,
    rabbitmq::AUTOMATIC_ACK,
    rabbitmq::DROPS_HEAD,
    rabbitmq::UNLIMITED_PREFETCH,
    rabbitmq::KEEPS_TIMED_OUT,
    bug!(
        "nats_subscribes_again",
        "--timers 3 --set publishers=1 --set messages=1",
        "Client libraries subscribe again by themselves after a connection has broken. The documentation of Socket.IO warns of \
         handlers that are registered on each connect: every reconnection adds one.",
        ["a PONG is late"],
        "The server delivers each message once for each subscription. How often does a message arrive after a day with ten broken \
         connections?"
    ),
    bug!(
        "jetstream_syncs_later" correct "sync_interval=0s",
        "--timers 1 --crashes 1 --set messages=1",
        "NATS syncs every two minutes by default, and acknowledges at once (Kingsbury, \"Jepsen: NATS 2.12.1\", 2025).",
        ["the machine of the server crashes"],
        "A killed server loses nothing. Who still has the message when its machine loses power?"
    ),
    bug!(
        "zeromq_subscribes_again",
        "--timers 3 --set publishers=1 --set subscribers=1 --set messages=1",
        "A socket of ZeroMQ connects again by itself. A client that wants a new one must close the old one first, like the Lazy \
         Pirate of Hintjens, \"ZeroMQ\", 2013, chapter 4.",
        ["the first connection breaks"],
        "The publisher sends each message once to each socket. How long do both of them live?"
    ),
    bug!(
        "kafka_truncates_to_high_watermark",
        "--timers 3 --max-states 100000",
        "KIP-101 of Apache Kafka, \"Alter Replication Protocol to use Leader Epoch rather than High Watermark for \
         Truncation\", 2016. A follower hears of the high watermark later than the leader raises it.",
        ["the leader does not reach the controller, and neither does its successor"],
        "The follower would fetch the records again a moment later. What must happen in that moment?"
    ),
    bug!(
        "kafka_commits_fetched",
        "--timers 2 --crashes 1 --set brokers=1 --set min_insync_replicas=1 --set partitions=1 --set consumers=1 --set producers=1 \
         --set consumer_heartbeat_interval=5ms --set static_membership=true --set records=1 \
         --network ordered --max-states 2000000",
        "Automatic commits (`enable.auto.commit`) of an application that hands its records to other threads: the \
         documentation of `KafkaConsumer` warns that records must be processed before the next poll.",
        [],
        "No node needs to fail: partitions also change hands when a consumer joins. Who processes the records that the \
         old consumer had fetched?"
    ),
    bug!(
        "kafka_offsets_after_transaction",
        "--timers 2 --crashes 1 --max-states 100000 --set brokers=1 --set partitions=1 --set clients=1 --set processors=1",
        "The documentation of `KafkaProducer.sendOffsetsToTransaction`: the consumer \"should also not commit offsets \
         manually\", nor with `enable.auto.commit`.",
        ["a processor does not reach the group coordinator after its transaction"],
        "The results are committed, and so are the offsets a moment later. What must happen in between?"
    ),
    bug!(
        "kafka_no_fencing",
        "--timers 3 --max-states 100000 --set brokers=1 --set partitions=1 --set clients=1",
        "KIP-447 of Apache Kafka, 2019. The documentation of `KafkaProducer.sendOffsetsToTransaction` asks for the metadata of \
         the consumer, as they \"provide stronger fencing than just supplying the\" name of its group.",
        ["a processor is silent for longer than its session"],
        "Both processors are alive, and both transactions are committed. Which input do they share?"
    ),
    bug!(
        "log_applies_retries",
        "--timers 3 --set clients=1 --set replicas=1",
        "A replica must recognise a retried request (Liskov and Cowling, \"Viewstamped Replication Revisited\", \
         2012, the client table; Ongaro, 2014, section 6.3).",
        ["an answer is lost"],
        "The request is in the log twice, and all replicas agree on that. What is wrong, then?"
    ),
    bug!(
        "log_serves_reads_alone",
        "--timers 1 --set clients=1 --set replicas=1",
        "Before a leader answers a read from memory, it must make sure that it still leads (Ongaro, 2014, section \
         6.4). Jepsen found this bug in etcd and Consul in 2014.",
        ["the old leader does not hear of the new one"],
        "How old can the returned value be?"
    ),
    raft::FORGETS_VOTE,
    raft::COUNTS_OLD_TERMS,
    raft::CHANGES_MEMBERS_EARLY,
    raft::READS_ALONE,
    raft::FORGETS_RESPONSES,
    raft::LEASE_DRIFTS,
    raft::TRANSFER_KEEPS_LEASE,
    raft::LEADS_WITHOUT_QUORUM,
    raft::ELECTS_FOREVER,
    bug!(
        "bully_skips_halt",
        "--timers 1 --crashes 1 --set nodes=3",
        "Garcia-Molina, \"Elections in a Distributed Computing System\", 1982, section III: the lower nodes are halted before \
         a node announces itself. Most textbooks leave this out.",
        ["the highest node crashes and returns"],
        "For how long can two nodes have different coordinators? What could go wrong in that time?"
    ),
    bug!(
        "ring_passes_all",
        "--timers 0 --set nodes=2",
        "Chang and Roberts, CACM 1979: a node drops ids that are smaller than its own.",
        [],
        "How many messages does an election take if nothing is dropped?"
    ),
    bug!(
        "lease_keeps_leading",
        "--timers 5 --set nodes=2",
        "The Go client of Kubernetes makes a leader stop after `RenewDeadline`, which must be shorter than `LeaseDuration`.",
        ["the leader does not reach the store"],
        "Why must the leader stop earlier than the others may take over?"
    ),
    bug!(
        "heartbeat_compares_times",
        "--timers 1",
        "[Hazelcast](https://github.com/hazelcast/hazelcast/pull/4226), 2014: after a clock jump, \"some nodes \
         were spuriously kicked out of the cluster\".",
        ["the clock of the monitor jumps"],
        "Which clock should a monitor use? What happens if the clock jumps back instead?"
    ),
    bug!(
        "swim_keeps_incarnation",
        "--timers 3 --set members=3",
        "Das, Gupta and Motivala, \"SWIM\", DSN 2002, section 4.2: only the member itself may raise its incarnation, and it \
         must do so to refute a suspicion.",
        ["a member does not answer in time"],
        "Why may the member that has raised the suspicion not withdraw it?"
    ),
    bug!(
        "lock_no_fencing",
        "--timers 1",
        "Kleppmann, \"How to do distributed locking\", 2016. HBase had this bug, with leases of ZooKeeper and long \
         garbage collections.",
        ["the holder pauses for longer than its lease"],
        "Would a shorter lease help? Would it help if the holder checked the time before each write?"
    ),
    bug!(
        "lock_trusts_clock",
        "--timers 1",
        "Gray and Cheriton, \"Leases\", SOSP 1989, on clocks that fail; Kleppmann's objection to Redlock, 2016.",
        ["the clock of a worker is behind"],
        "Which clocks may be ahead, and which may be behind, without harm?"
    ),
    bug!(
        "redlock_forgets_keys" correct "persistence=always",
        "--timers 1",
        "This is the default of Redis, which writes its keys to disk only once an hour, or more often under load. Its documentation \
         (\"Distributed Locks with Redis\", on crash recovery) asks for `appendfsync always`, or that a store stays away for the \
         length of a lease after a crash.",
        ["a store that has agreed crashes"],
        "There are three stores, and only one has crashed. Which majorities have the two workers?"
    ),
    bug!(
        "redlock_releases_any",
        "--timers 1",
        "Redis documentation, \"Distributed Locks with Redis\": a key may be deleted only if it has the value that the worker has \
         set, \"in order to avoid removing a lock that was created by another client\".",
        ["a release is late"],
        "Who releases a lock that it does not hold? Is it enough if a worker checks the time before it releases?"
    ),
    bug!(
        "redlock_fails_over" correct "wait=1",
        "--timers 1",
        "Redis documentation, \"Distributed Locks with Redis\", on fail-over: \"the master crashes before the write to the key is \
         transmitted to the replica\". Redisson waits for the replicas by default; most other clients do not.",
        ["the master fails before its replica has the key"],
        "What does the worker wait for with `wait=1`? Which failure then keeps everybody from the lock?"
    ),
    bug!(
        "redlock_trusts_watchdog",
        "--timers 1",
        "[Redisson](https://github.com/redisson/redisson/issues/3636), 2021: a worker loses its connection to Redis and goes on, its \
         lock expires, and another worker gets it.",
        ["the holder does not reach the store for longer than its lease"],
        "The watchdog knows that its renewals fail. Whom does it have to tell, and by when?"
    ),
    bug!(
        "chubby_ignores_lease",
        "--timers 3 --set replicas=1",
        "[etcd](https://github.com/etcd-io/etcd/issues/11456), 2019, found by Jepsen: \"Locks return without \
         checking whether the lease is still held\".",
        ["the answer is late"],
        "The log has granted the lock to one worker after the other. How can both hold it?"
    ),
    bug!(
        "calls_retry_storm" correct "max_tokens=10",
        "--timers 1",
        "Bronson, Aghayev, Charapko and Zhu, \"Metastable Failures in Distributed Systems\", HotOS 2021. gRPC stops \
         retries while too many calls fail (proposal A6, \"gRPC Retry Design\").",
        ["a service pauses for longer than the timeout"],
        "The service is up again, and gets no more new requests than before. Why does it not catch up? Which load would \
         it survive?"
    ),
    bug!(
        "balancing_forgets_time_outs",
        "--timers 2 --set clients=1 --set servers=2",
        "[HAProxy](https://github.com/haproxy/haproxy/issues/1003), 2020: a timeout was suspected of removing a \
         connection \"without decrementing the counters\". The server then gets fewer requests than the others, or none.",
        ["a server does not answer in time"],
        "Would the same bug do harm with `policy=random`? How would you notice it in production?"
    ),
    bug!(
        "cache_late_fill" correct "invalidation=lease",
        "--timers 2",
        "Nishtala et al., \"Scaling Memcache at Facebook\", NSDI 2013, section 3.2.1: a *stale set* writes a value to the cache that \
         \"does not reflect the latest value that should be cached\".",
        ["a fill is late"],
        "The frontend deletes the key after each write. For how long do readers get the old value all the same?"
    ),
    bug!(
        "serverless_stops_busy",
        "--timers 6 --set clients=1",
        "[Knative](https://github.com/knative/serving/issues/5364), 2019: requests were dropped when a service scaled \
         down. An instance must finish its requests before it stops.",
        [],
        "The instance was idle for long enough. What has happened since the platform set the timer?"
    ),
    bug!(
        "http_keeps_connection",
        "--timers 5 --set clients=1",
        "OpenAI, \"March 20 ChatGPT outage: Here's what happened\", 2023: after a cancelled request, a connection to Redis \
         stayed in use, and users saw the data of others.",
        ["a response is late"],
        "HTTP/2 numbers its streams. Would the same bug do harm there?"
    ),
    bug!(
        "saga_publishes_first",
        "--timers 1 --crashes 1 --set banks=2 --set clients=1",
        "Richardson, \"Microservices Patterns\", 2018, chapter 3: a database and a message broker cannot be updated \
         atomically. The transactional outbox makes one update of both.",
        ["a bank crashes before its log is stable"],
        "The bank could also publish after its log is stable, but without an outbox. What would happen to the money \
         then?"
    ),
    bug!(
        "saga_credits_twice",
        "--timers 2 --set banks=2 --set clients=1",
        "Helland, \"Idempotence Is Not a Medical Condition\", ACM Queue 2012: messages are delivered at least once, so \
         their receivers must recognise them.",
        ["an acknowledgement is late"],
        "Could the bus make sure that it delivers each event only once?"
    ),
    bug!(
        "arq_wide_window" correct "window=2",
        "--timers 6 --set packets=4",
        "With selective repeat, the window is at most half of the sequence numbers (Tanenbaum, \"Computer Networks\", \
         the section on selective repeat; Kurose and Ross, \"Computer Networking\", section 3.4.4).",
        ["an acknowledgement is lost"],
        "The link keeps the order. Why are four numbers not enough for three frames? Are they enough with go-back-N?"
    ),
    bug!(
        "tcp_reuses_numbers",
        "--timers 1",
        "Tomlinson, \"Selecting Sequence Numbers\", 1975; RFC 9293, section 3.4.1: a new connection must not take the \
         segments of an earlier one for its own.",
        ["a segment is late"],
        "TIME-WAIT keeps the connection closed for twice the lifetime of a segment. Why is that not enough here?"
    ),
    bug!(
        "mqtt_forgets_identifiers",
        "--timers 1 --crashes 1 --set messages=1 --network ordered",
        "MQTT 5.0, section 4.1: the session state has the QoS 2 messages \"which have been received from the Client, but \
         have not been completely acknowledged\".",
        ["a PUBREC is lost"],
        "The server answers a repeated PUBLISH correctly. What else must it know?"
    ),
    bug!(
        "mqtt_publishes_released",
        "--timers 1 --crashes 2 --set messages=1 --network ordered",
        "mosquitto up to 2.1.2: a client that connects twice in a row gets PUBLISH again, though the server has sent PUBREL (MQTT \
         5.0, section 4.3.3, forbids it).",
        ["two connections break before PUBCOMP"],
        "The server resends PUBREL on the first new connection. What does it take the message for on the second?"
    ),
    bug!(
        "mqtt_passes_on",
        "--timers 1 --crashes 1 --set messages=1 --network ordered --max-states 100000",
        "MQTT 5.0, section 4.8.2: if the session ends before a message of QoS 2 is delivered, the server must not send it to \
         another subscriber.",
        ["a connection breaks before PUBREC arrives"],
        "Why may the server do this with QoS 1?"
    ),
    bug!(
        "streams_does_not_align",
        "--timers 1",
        "Carbone et al., \"Lightweight Asynchronous Snapshots for Distributed Dataflows\", 2015, section 4.2. Apache Flink offers \
         the same as `CheckpointingMode.AT_LEAST_ONCE`, for lower latency.",
        ["a barrier is late", "a task crashes after the checkpoint"],
        "A task stores its state when it has all barriers. Which events does the state have that the sources read again?"
    ),
    causality::KEEPS_OWN_TIME,
    causality::UNORDERED_LINKS,
    causality::IGNORES_OTHERS,
];

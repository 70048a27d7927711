//! The replicated log of `models/`, unchanged, as real processes that talk over TCP and store to files.
//!
//! Three replicas run as processes of the operating system. Clients write and read while one replica after another is killed
//! with SIGKILL and started again. Then all are killed at once, and another client reads every key. The checker that judges
//! simulated runs judges what the clients saw. It fails if a write that was acknowledged is lost.
//!
//!     cargo run --release --example replicated_log_over_tcp
//!
//! A `Driver` hands events to a process and returns what the process asks for. Everything else is here: sockets, a clock, and
//! a file.

#![allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "real processes have a real clock")]

use netsplit::checker::history::History;
use netsplit::checker::{Budget, linearizable, specifications::Store};
use netsplit::client::{
    Client, ClientOptions, KeyValueOperation, KeyValueOptions, KeyValueResponse, KeyValueWorkload, Script,
    Workload,
};
use netsplit::observe::record::{Observer, Record, What};
use netsplit::prelude::*;
use netsplit::process::Outcome;
use netsplit::process::driver::{Driver, Effect, Event};
use netsplit::{process::storage::Storage, simulation::time::Time};
use netsplit_models::multi_paxos::{Message, Options, Replica, Requests};
use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{LazyLock, Mutex};
use std::time::Instant;
use std::{env, thread};

const REPLICAS: usize = 3;
const CLIENTS: usize = 3;
const OPERATIONS: u64 = 1_000;
/// How many answers clients get between two kills, at least.
const ANSWERS: usize = 100;
/// The number of keys by default.
const KEYS: u64 = 10;

static START: LazyLock<Instant> = LazyLock::new(Instant::now);

fn now() -> Time {
    Time::ZERO + START.elapsed()
}

/// The connections of a node. A message is lost if its connection breaks, and the next one opens another.
struct Network {
    id: NodeId,
    ports: Vec<u16>,
    open: BTreeMap<NodeId, TcpStream>,
    arrived: Receiver<(NodeId, Message)>,
}

impl Network {
    fn new(id: NodeId, ports: &[u16]) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, ports[id.index()]))?;
        let (sender, arrived) = mpsc::channel();
        thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let sender = sender.clone();
                thread::spawn(move || receive(stream, &sender));
            }
        });
        Ok(Network { id, ports: ports.to_vec(), open: BTreeMap::new(), arrived })
    }

    fn send(&mut self, to: NodeId, message: &Message) {
        if self.try_send(to, message).is_err() {
            self.open.remove(&to);
        }
    }

    fn try_send(&mut self, to: NodeId, message: &Message) -> io::Result<()> {
        if !self.open.contains_key(&to) {
            let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.ports[to.index()]))?;
            stream.set_nodelay(true)?;
            self.open.insert(to, stream);
        }
        let bytes = postcard::to_vec(&(self.id, message)).map_err(io::Error::other)?;
        let frame = [&(bytes.len() as u32).to_le_bytes()[..], &bytes].concat();
        (&self.open[&to]).write_all(&frame)
    }
}

/// Reads messages, each after its length, until the connection breaks.
fn receive(mut stream: TcpStream, arrived: &Sender<(NodeId, Message)>) -> io::Result<()> {
    loop {
        let mut length = [0; 4];
        stream.read_exact(&mut length)?;
        let mut bytes = vec![0; u32::from_le_bytes(length) as usize];
        stream.read_exact(&mut bytes)?;
        let message = postcard::from_bytes(&bytes).map_err(io::Error::other)?;
        arrived.send(message).map_err(io::Error::other)?;
    }
}

/// Runs a node until `is_done`. Passes the operations of a client to `observe`.
fn run<P: Process<Message = Message>>(
    mut driver: Driver<P>,
    mut network: Network,
    mut journal: Option<File>,
    mut event: Event<Message>,
    is_done: fn(&P) -> bool,
    observe: &dyn Fn(What<'_>),
) -> io::Result<()> {
    let client = network.id;
    while !is_done(driver.process()) {
        for effect in driver.handle(event, now()) {
            match (effect, &mut journal) {
                (Effect::Send { to, message }, _) => network.send(to, &message),
                (Effect::Store(bytes), Some(journal)) => journal.write_all(&bytes)?,
                (Effect::Sync, Some(journal)) => journal.sync_data()?,
                (Effect::Invoke { operation, value }, _) => {
                    observe(What::Invoked { client, operation, value: &*value });
                }
                (Effect::Respond { operation, outcome, value }, _) => {
                    observe(What::Responded { client, operation, outcome, value: &*value });
                }
                _ => {}
            }
        }
        let wait = driver.deadline().map_or(seconds(1), |deadline| deadline - now());
        event = match network.arrived.recv_timeout(wait) {
            Ok((from, message)) => Event::Message { from, message },
            Err(_) => Event::Timeout,
        };
    }
    Ok(())
}

/// A replica, which is a process of its own. Its file has all that it stored before it was killed.
fn replica(id: usize, ports: &[u16], path: &str) -> io::Result<()> {
    let mut journal = OpenOptions::new().read(true).append(true).create(true).open(path)?;
    let mut stored = Vec::new();
    journal.read_to_end(&mut stored)?;
    let (storage, intact) = Storage::from_journal(&stored);
    journal.set_len(intact as u64)?;
    let event = if intact == 0 { Event::Start } else { Event::Restart };
    let options = Options {
        campaigns_at_start: id == 0,
        heartbeat_interval: milliseconds(50),
        election_timeout: milliseconds(300),
        reads_locally: false,
        applies_retries: false,
    };
    let replica = Replica::new((0..REPLICAS).map(NodeId::new).collect(), options);
    let (id, seed) = (NodeId::new(id), u64::from(std::process::id()));
    let driver = Driver::new(id, ports.len(), replica, storage, seed);
    run(driver, Network::new(id, ports)?, Some(journal), event, |_| false, &|_| {})
}

/// Runs a client until its workload ends, or the number of operations in its options.
fn client<W: Workload<Operation = KeyValueOperation>>(
    id: NodeId,
    ports: &[u16],
    workload: W,
    options: ClientOptions,
    observe: &dyn Fn(What<'_>),
) -> io::Result<()> {
    let servers: Vec<NodeId> = (0..REPLICAS).map(NodeId::new).collect();
    let client = Client::with_workload(Requests, workload, servers, options);
    let driver = Driver::new(id, ports.len(), client, Storage::default(), id.index() as u64);
    run(driver, Network::new(id, ports)?, None, Event::Start, Client::is_done, observe)
}

/// Starts a replica: this program, with the id of the replica in its environment.
fn start(id: usize, ports: &[u16], folder: &Path) -> io::Result<Child> {
    let ports: Vec<String> = ports.iter().map(u16::to_string).collect();
    let mut command = Command::new(env::current_exe()?);
    // If this program is the test below, its harness must run that test again.
    command.args(cfg!(test).then_some("--ignored"));
    command.env("REPLICA", id.to_string()).env("PORTS", ports.join(" "));
    command.env("JOURNAL", folder.join(format!("replica-{id}"))).spawn()
}

/// Kills a replica with SIGKILL.
fn kill(replica: &mut Child) -> io::Result<()> {
    replica.kill()?;
    replica.wait().map(drop)
}

fn main() -> io::Result<()> {
    if let Ok(id) = env::var("REPLICA") {
        let [ports, journal] = ["PORTS", "JOURNAL"].map(|name| env::var(name).expect("set for a replica"));
        let ports = Vec::from_iter(ports.split(' ').map(|port| port.parse::<u16>().expect("a port")));
        return replica(id.parse().expect("the number of a replica"), &ports, &journal);
    }

    // Ports that are free now, for the replicas, their clients and the last reader.
    let nodes = REPLICAS + CLIENTS + 1;
    let listeners: Vec<_> =
        (0..nodes).map(|_| TcpListener::bind((Ipv4Addr::LOCALHOST, 0))).collect::<Result<_, _>>()?;
    let ports: Vec<u16> =
        listeners.iter().map(|one| Ok(one.local_addr()?.port())).collect::<io::Result<_>>()?;
    drop(listeners);
    let folder = env::temp_dir().join(format!("netsplit-{}", std::process::id()));
    fs::create_dir_all(&folder)?;
    let start = |id| start(id, &ports, &folder);
    let mut replicas: Vec<Child> = (0..REPLICAS).map(start).collect::<io::Result<_>>()?;

    let history = Mutex::new(History::<KeyValueOperation, KeyValueResponse>::new());
    let answered = AtomicUsize::new(0);
    let observe = |what: What<'_>| {
        let is_answer = matches!(what, What::Responded { outcome: Outcome::Ok, .. });
        answered.fetch_add(usize::from(is_answer), Ordering::Relaxed);
        history.lock().expect("no client panics").observe(Record { time: now(), what });
    };
    let mut kills = 0;
    let options = ClientOptions { operations: OPERATIONS, ..ClientOptions::default() };
    let workload = KeyValueWorkload::new(&KeyValueOptions::default());
    let load = |id| client(NodeId::new(id), &ports, workload.clone(), options.clone(), &observe);
    thread::scope(|scope| -> io::Result<()> {
        let load = &load;
        let clients: Vec<_> =
            (REPLICAS..REPLICAS + CLIENTS).map(|id| scope.spawn(move || load(id))).collect();
        while !clients.iter().all(|client| client.is_finished()) {
            thread::sleep(seconds(1));
            if answered.load(Ordering::Relaxed) < (kills + 1) * ANSWERS {
                continue;
            }
            let victim = kills % REPLICAS;
            kill(&mut replicas[victim])?;
            thread::sleep(milliseconds(200));
            replicas[victim] = start(victim)?;
            kills += 1;
        }
        clients.into_iter().try_for_each(|client| client.join().expect("no client panics"))
    })?;

    // All forget what they have not stored, and every key is read.
    replicas.iter_mut().try_for_each(kill)?;
    replicas = (0..REPLICAS).map(start).collect::<io::Result<_>>()?;
    let reads = Script((0..KEYS).map(|key| KeyValueOperation::Read { key }).collect());
    let options = ClientOptions { attempts: 100, ..ClientOptions::default() };
    client(NodeId::new(nodes - 1), &ports, reads, options, &observe)?;
    replicas.iter_mut().try_for_each(kill)?;
    fs::remove_dir_all(&folder)?;

    let history = history.into_inner().expect("no client panics");
    let operations = history.operations();
    let verdict = linearizable(&Store, &history, &Budget::default());
    println!(
        "{} of {} operations were answered while replicas were killed {kills} times",
        answered.into_inner(),
        history.len()
    );
    println!("the history is linearizable: {:?}", verdict.holds());
    let last = &operations[operations.len() - KEYS as usize..];
    assert!(last.iter().all(|read| read.responded.is_some()), "each key is read at the end: {last:?}");
    assert_eq!(verdict.holds(), Some(true), "{verdict:?}");
    Ok(())
}

#[test]
#[ignore = "waits for 20 s of real time; `.ci/long protocols` runs it"]
fn no_acknowledged_write_is_lost_when_replicas_are_killed() -> io::Result<()> {
    main()
}

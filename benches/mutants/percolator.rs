//! Percolator-style transactions as async services: a timestamp oracle, three stores with one account each, and two
//! stateless gateways that run transfers and audits for three users. A lock that has outlived its time is resolved by whoever meets it.

use crate::bugs::bugs;
use netsplit::check::Sweep;
use netsplit::{checker::Specification, prelude::*, service::*};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

bugs! {
    /// A status check that finds nothing on the primary says "rolled back" and leaves no record (pingcap/tla-plus#15).
    /// The primary's prewrite is late. The secondary's lock expires and is rolled back. Then the prewrite arrives, and the commit succeeds.
    NoRollbackRecord,
    /// A rollback record replaces the previous one (after tikv/tikv#7364).
    /// As above, but a second transaction is rolled back on the primary before the late prewrite arrives.
    CollapsedRollback,
    /// The gateway cleans up after a commit that timed out (pingcap/tidb#3420).
    /// The primary commits, and all replies are lost. The rollback reaches the secondary.
    CleanupAfterUnknown,
    /// A repeated commit finds no lock, and says "rolled back" (the same class as pingcap/tidb#5043).
    /// One reply to the primary's commit is lost.
    CommitNotIdempotent,
    /// A prewrite does not conflict with its own commit, and locks the key again (after pingcap/tidb#43540).
    /// A copy of the primary's prewrite arrives after the commit and before the next one. The lock expires, and is rolled back.
    LatePrewriteRelocks,
    /// The oracle serves from a new window of timestamps while it is still saving it (the effect of tikv/pd#4885).
    /// The oracle's disk is slow, and it crashes during that sync. Timestamps go back, and an audit misses a finished transfer.
    OracleSyncsLate,
    /// A rollback removes the lock of any transaction.
    /// A late rollback arrives while another transaction has its secondary lock there. Half of that transfer is lost.
    RollbackTakesAnyLock,
    /// The commit timestamp is fetched beside the prewrites, to save a round trip.
    /// One prewrite is slow. An audit with a later timestamp reads that account before the lock, and the other after the commit.
    EarlyCommitTimestamp,
}

const WINDOW: u64 = 100;
const LOCK_TIME: Duration = milliseconds(500);

#[derive(Clone, Debug, Hash)]
struct Timestamp;
impl Request for Timestamp {
    type Response = u64;
}

#[derive(Clone, Debug, Default, Hash)]
struct Oracle {
    last: u64,
    limit: u64,
}

async fn oracle(node: Node<Oracle>) {
    let saved = node.read("limit").expect("a number").unwrap_or(0);
    node.state(|it| *it = Oracle { last: saved, limit: saved });
    loop {
        let (_, call) = node.recv::<Call<Timestamp>>().await;
        if node.state(|it| it.last == it.limit) {
            let limit = node.state(|it| it.limit) + WINDOW;
            node.write("limit", &limit);
            if bug(OracleSyncsLate) {
                node.spawn(async move { node.sync().await });
            } else {
                node.sync().await;
            }
            node.state(|it| it.limit = limit);
        }
        let next = node.state(|it| {
            it.last += 1;
            it.last
        });
        node.reply(&call, next);
    }
}

/// A balance, and the number of each user's last transfer from it.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
struct Account {
    balance: i64,
    paid: [u64; 3],
}

#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
struct Lock {
    start: u64,
    primary: usize,
    value: Account,
}

#[derive(Clone, Copy, Debug, Hash, Serialize, Deserialize)]
enum Command {
    Read {
        at: u64,
    },
    Prewrite(Lock),
    Commit {
        start: u64,
        at: u64,
    },
    Rollback {
        start: u64,
    },
    /// Asks the primary for the fate of a transaction whose lock has expired, and rolls it back unless it has committed.
    Decide {
        start: u64,
    },
}

#[derive(Clone, Copy, Debug, Hash, PartialEq)]
enum Status {
    Value(Account),
    Locked { start: u64, primary: usize, is_expired: bool },
    Prewritten,
    Conflict,
    Committed { at: u64 },
    RolledBack,
}

impl Request for Command {
    type Response = Status;
}

#[derive(Clone, Debug, Default, Hash)]
struct Store {
    lock: Option<Lock>,
    versions: BTreeMap<u64, Account>,
    /// The commit timestamp for each start timestamp.
    commits: BTreeMap<u64, u64>,
    rollbacks: BTreeSet<u64>,
}

impl Store {
    fn roll_back(&mut self, start: u64) -> Status {
        self.lock.take_if(|lock| lock.start == start);
        if bug(CollapsedRollback) {
            self.rollbacks.clear();
        }
        self.rollbacks.insert(start);
        Status::RolledBack
    }

    fn apply(&mut self, command: Command, is_expired: bool) -> Status {
        let locked = |lock: Lock| Status::Locked { start: lock.start, primary: lock.primary, is_expired };
        let holds = |start| self.lock.is_some_and(|lock| lock.start == start);
        match command {
            Command::Read { at } => match self.lock {
                Some(lock) if lock.start <= at => locked(lock),
                _ => Status::Value(
                    self.versions
                        .range(..=at)
                        .next_back()
                        .map_or(Account { balance: 100, paid: [0; 3] }, |it| *it.1),
                ),
            },
            Command::Prewrite(new) => {
                let own = if bug(LatePrewriteRelocks) { self.commits.get(&new.start) } else { None };
                if self.rollbacks.contains(&new.start)
                    || self.versions.range(new.start..).any(|(at, _)| Some(at) != own)
                {
                    return Status::Conflict;
                }
                match *self.lock.get_or_insert(new) {
                    lock if lock.start == new.start => Status::Prewritten,
                    lock => locked(lock),
                }
            }
            Command::Commit { start, at } if holds(start) => {
                self.versions.insert(at, self.lock.take().unwrap().value);
                self.commits.insert(start, at);
                Status::Committed { at }
            }
            Command::Commit { start, .. } => match self.commits.get(&start) {
                Some(&at) if !bug(CommitNotIdempotent) => Status::Committed { at },
                _ => Status::RolledBack,
            },
            Command::Rollback { start } | Command::Decide { start } if holds(start) => self.roll_back(start),
            Command::Rollback { start } | Command::Decide { start } if self.commits.contains_key(&start) => {
                Status::Committed { at: self.commits[&start] }
            }
            Command::Decide { .. } if bug(NoRollbackRecord) => Status::RolledBack,
            Command::Rollback { start } if bug(RollbackTakesAnyLock) => {
                self.lock = None;
                self.roll_back(start)
            }
            Command::Rollback { start } | Command::Decide { start } => self.roll_back(start),
        }
    }
}

/// Handles one command at a time, and logs it before it applies it.
async fn store(node: Node<Store>) {
    for command in node.log::<Command>().flatten() {
        node.state(|it| it.apply(command, false));
    }
    node.sync().await;
    let mut locked_at = node.monotonic();
    loop {
        let (_, call) = node.recv::<Call<Command>>().await;
        if !matches!(call.request, Command::Read { .. }) {
            node.append(&call.request);
            node.sync().await;
        }
        let is_expired = node.monotonic() - locked_at > LOCK_TIME;
        let before = node.state(|it| it.lock);
        let status = node.state(|it| it.apply(call.request, is_expired));
        if node.state(|it| it.lock) != before {
            locked_at = node.monotonic();
        }
        node.reply(&call, status);
    }
}

#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
enum Order {
    Transfer { user: usize, number: u64, from: usize, to: usize, amount: i64 },
    Audit,
}
impl Request for Order {
    type Response = Option<[i64; 3]>;
}

#[derive(Clone, Copy)]
struct Gateway {
    node: Node,
    oracle: NodeId,
    stores: [NodeId; 3],
}

impl Gateway {
    async fn timestamp(self) -> Option<u64> {
        self.node.call(self.oracle, Timestamp).timeout(milliseconds(200)).attempts(5).await.ok()
    }

    async fn ask(self, key: usize, command: Command) -> Option<Status> {
        self.node.call(self.stores[key], command).timeout(milliseconds(200)).attempts(5).await.ok()
    }

    /// Repeats a read or a prewrite until no other transaction's lock is in its way.
    async fn ask_past_locks(self, key: usize, command: Command) -> Option<Status> {
        for _ in 0..15 {
            match self.ask(key, command).await? {
                Status::Locked { start, primary, is_expired: true } => {
                    let end = match self.ask(primary, Command::Decide { start }).await? {
                        Status::Committed { at } => Command::Commit { start, at },
                        _ => Command::Rollback { start },
                    };
                    self.ask(key, end).await?;
                }
                Status::Locked { .. } if matches!(command, Command::Prewrite(_)) => return None,
                Status::Locked { .. } => self.node.sleep(milliseconds(50)).await,
                status => return Some(status),
            }
        }
        None
    }

    async fn read(self, key: usize, at: u64) -> Option<Account> {
        let Status::Value(account) = self.ask_past_locks(key, Command::Read { at }).await? else {
            return None;
        };
        Some(account)
    }

    async fn clean_up(self, start: u64, from: usize, to: usize) {
        join(self.ask(from, Command::Rollback { start }), self.ask(to, Command::Rollback { start })).await;
    }

    /// One try. `None` means that the order should be tried again.
    async fn run(self, order: Order) -> Option<Option<[i64; 3]>> {
        let start = self.timestamp().await?;
        let Order::Transfer { user, number, from, to, amount } = order else {
            let (a, (b, c)) = join(self.read(0, start), join(self.read(1, start), self.read(2, start))).await;
            return Some(Some([a?.balance, b?.balance, c?.balance]));
        };
        let (payer, payee) = join(self.read(from, start), self.read(to, start)).await;
        let mut payer = payer?;
        let mut payee = payee?;
        if payer.paid[user] >= number {
            return Some(None);
        }
        payer.paid[user] = number;
        payer.balance -= amount;
        payee.balance += amount;

        let prewrite =
            |key, value| self.ask_past_locks(key, Command::Prewrite(Lock { start, primary: from, value }));
        let early = async { if bug(EarlyCommitTimestamp) { self.timestamp().await } else { None } };
        let (prewrites, mut at) = join(join(prewrite(from, payer), prewrite(to, payee)), early).await;
        if prewrites != (Some(Status::Prewritten), Some(Status::Prewritten)) {
            at = None;
        } else if at.is_none() {
            at = self.timestamp().await;
        }
        let Some(at) = at else {
            self.clean_up(start, from, to).await;
            return None;
        };
        match self.ask(from, Command::Commit { start, at }).await {
            Some(Status::Committed { .. }) => {
                self.node.spawn(self.ask(to, Command::Commit { start, at }));
                Some(None)
            }
            None if !bug(CleanupAfterUnknown) => None,
            _ => {
                self.clean_up(start, from, to).await;
                None
            }
        }
    }
}

/// An order that fails three times gets no reply, so the user's call moves on to the other gateway.
async fn gateway(node: Node, oracle: NodeId, stores: [NodeId; 3]) {
    loop {
        let (_, call) = node.recv::<Call<Order>>().await;
        node.spawn(async move {
            for _ in 0..3 {
                if let Some(answer) = (Gateway { node, oracle, stores }).run(call.request).await {
                    return node.reply(&call, answer);
                }
                node.sleep(milliseconds(10 + node.choose(100) as u64)).await;
            }
        });
    }
}

async fn user(node: Node, user: usize, gateways: [NodeId; 2]) {
    let mut number = 0;
    while !node.is_draining() {
        node.sleep(milliseconds(20 + node.choose(400) as u64)).await;
        number += 1;
        let from = node.choose(3) as usize;
        let to = (from + 1 + node.choose(2) as usize) % 3;
        let transfer = Order::Transfer { user, number, from, to, amount: 1 + node.choose(9) as i64 };
        let order = if node.chance(1, 3) { Order::Audit } else { transfer };
        let gateways = [gateways[user % 2], gateways[1 - user % 2]];
        node.call(gateways, order).timeout(seconds(1)).attempts(1000).await.unwrap();
    }
}

struct Bank;
impl Specification for Bank {
    type State = [i64; 3];
    type Operation = Order;
    type Response = Option<[i64; 3]>;
    fn initial(&self) -> [i64; 3] {
        [100; 3]
    }
    fn step(&self, before: &[i64; 3], order: &Order, seen: Option<&Option<[i64; 3]>>) -> Option<[i64; 3]> {
        let mut after = *before;
        match *order {
            Order::Audit => return seen.is_none_or(|seen| *seen == Some(after)).then_some(after),
            Order::Transfer { from, to, amount, .. } => {
                after[from] -= amount;
                after[to] += amount;
            }
        }
        Some(after)
    }
}

fn cluster(seed: u64) -> Simulation {
    let mut sim = Simulation::new(seed);
    let tso = sim.add("oracle", Async::with_state(Oracle::default(), oracle)).id();
    let stores = ["store-0", "store-1", "store-2"]
        .map(|name| sim.add(name, Async::with_state(Store::default(), store)).id());
    let gateways = ["gateway-0", "gateway-1"]
        .map(|name| sim.add(name, Async::new(move |node| gateway(node, tso, stores))).id());
    for index in 0..3 {
        sim.add_client_running("user", Async::new(move |node| user(node, index, gateways)));
    }
    sim
}

fn is_atomic(world: &World) -> Result<(), String> {
    for store in world.each::<Async<Store>>() {
        for start in &store.rollbacks {
            if world.each::<Async<Store>>().any(|other| other.commits.contains_key(start)) {
                return Err(format!("the transaction with start {start} is both committed and rolled back"));
            }
        }
    }
    Ok(())
}

pub fn engine(seed: u64) -> netsplit::simulation::Engine {
    cluster(seed).into()
}

pub fn sweep() -> Sweep<'static> {
    netsplit::check(cluster)
        .always("transactions are atomic", is_atomic)
        .linearizable(Bank)
        .progress("orders succeed")
}

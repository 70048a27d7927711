//! Two-phase commit with presumed abort and recovery, as async nodes. A transaction moves money between two of three banks.

use crate::bugs::bugs;
use netsplit::check::Sweep;
use netsplit::{prelude::*, service::*};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

bugs! {
    /// A bank votes without a sync.
    VoteNotSynced,
    /// A repeated `Prepare` is answered while the first still waits for its sync.
    RepeatedVoteSkipsSync,
    /// The coordinator announces its decision without a sync.
    DecisionNotSynced,
    /// Other tasks see a decision while it waits for its sync.
    DecisionVisibleEarly,
    /// A missing vote counts as yes.
    TimeoutIsYes,
    /// A prepared bank aborts after five unanswered inquiries.
    BankGivesUp,
    /// An inquiry during the vote is answered with abort.
    InquiryAbortsRunning,
    /// A presumed abort is not recorded, so the client's retry runs the transaction again.
    PresumedAbortForgotten,
    /// A retry during the vote starts a second vote.
    RetryRunsTwice,
    /// A restart does not lock for prepared transactions.
    LockNotRestored,
    /// An abort releases the lock of another transaction.
    AbortUnlocksOther,
    /// A late `Prepare` prepares a finished transaction again.
    LatePrepare,
    /// Nobody inquires about transactions that were prepared before a restart.
    NoInquiryAfterRestart,
}

#[derive(Clone, Debug, Hash)]
struct Transfer {
    tx: u64,
    from: NodeId,
    to: NodeId,
    amount: i64,
}
impl Request for Transfer {
    type Response = bool;
}

#[derive(Clone, Debug, Hash)]
struct Prepare {
    tx: u64,
    change: i64,
}
impl Request for Prepare {
    type Response = bool;
}

#[derive(Clone, Debug, Hash)]
struct Decide {
    tx: u64,
    commit: bool,
}
impl Request for Decide {
    type Response = ();
}

#[derive(Clone, Debug, Hash)]
struct Inquire {
    tx: u64,
}
impl Request for Inquire {
    type Response = Option<bool>;
}

#[derive(Clone, Debug, Default, Hash)]
struct Coordinator {
    running: BTreeSet<u64>,
    decided: BTreeMap<u64, bool>,
}

async fn decide(node: Node<Coordinator>, tx: u64, commit: bool) {
    node.append(&(tx, commit));
    if bug(DecisionVisibleEarly) {
        node.state(|me| me.decided.insert(tx, commit));
    }
    if !bug(DecisionNotSynced) {
        node.sync().await;
    }
    node.state(|me| (me.decided.insert(tx, commit), me.running.remove(&tx)));
}

async fn coordinator(node: Node<Coordinator>) {
    let decided = node.log::<(u64, bool)>().flatten().collect();
    node.state(|me| me.decided = decided);
    node.spawn(node.server(async move |Inquire { tx }| {
        if let Some(commit) = node.state(|me| me.decided.get(&tx).copied()) {
            return Some(commit);
        }
        if node.state(|me| me.running.contains(&tx)) {
            return bug(InquiryAbortsRunning).then_some(false);
        }
        if !bug(PresumedAbortForgotten) {
            node.state(|me| me.running.insert(tx));
            decide(node, tx, false).await;
        }
        Some(false)
    }));
    node.server(async move |Transfer { tx, from, to, amount }| {
        loop {
            if let Some(commit) = node.state(|me| me.decided.get(&tx).copied()) {
                return commit;
            }
            if node.state(|me| me.running.insert(tx)) || bug(RetryRunsTwice) {
                break;
            }
            node.sleep(milliseconds(100)).await;
        }
        let ask = |bank: NodeId, change| {
            node.call(bank, Prepare { tx, change }).timeout(milliseconds(200)).attempts(3)
        };
        let (first, second) = join(ask(from, -amount), ask(to, amount)).await;
        let commit = first.unwrap_or(bug(TimeoutIsYes)) && second.unwrap_or(bug(TimeoutIsYes));
        decide(node, tx, commit).await;
        for bank in [from, to] {
            node.spawn(async move {
                _ = node.call(bank, Decide { tx, commit }).timeout(milliseconds(200)).attempts(3).await
            });
        }
        commit
    })
    .await
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
enum Record {
    Prepared { tx: u64, balance: i64 },
    Finished { tx: u64, commit: bool },
}

#[derive(Clone, Debug, Default, Hash)]
struct Bank {
    balance: i64,
    lock: Option<u64>,
    /// The balance after each prepared transaction.
    prepared: BTreeMap<u64, i64>,
    finished: BTreeMap<u64, bool>,
}

impl Bank {
    fn apply(&mut self, record: Record) {
        match record {
            Record::Prepared { tx, balance } => {
                self.prepared.insert(tx, balance);
                self.lock = Some(tx);
            }
            Record::Finished { tx, commit } => {
                if let (Some(balance), true) = (self.prepared.remove(&tx), commit) {
                    self.balance = balance;
                }
                if self.lock == Some(tx) || bug(AbortUnlocksOther) {
                    self.lock = None;
                }
                self.finished.insert(tx, commit);
            }
        }
    }
}

fn record(node: Node<Bank>, record: Record) {
    node.append(&record);
    node.state(|bank| bank.apply(record));
}

async fn finish(node: Node<Bank>, tx: u64, commit: bool) {
    if node.state(|bank| bank.prepared.contains_key(&tx) || !bank.finished.contains_key(&tx)) {
        record(node, Record::Finished { tx, commit });
    }
    node.sync().await;
}

async fn resolve(node: Node<Bank>, tx: u64) {
    for attempt in 1.. {
        node.sleep(milliseconds(300)).await;
        if !node.state(|bank| bank.prepared.contains_key(&tx)) {
            return;
        }
        match node.call(node.find("coordinator"), Inquire { tx }).timeout(milliseconds(200)).await {
            Ok(Some(commit)) => return finish(node, tx, commit).await,
            _ if bug(BankGivesUp) && attempt == 5 => return finish(node, tx, false).await,
            _ => {}
        }
    }
}

async fn bank(node: Node<Bank>) {
    for record in node.log::<Record>().flatten() {
        node.state(|bank| bank.apply(record));
    }
    if bug(LockNotRestored) {
        node.state(|bank| bank.lock = None);
    }
    if !bug(NoInquiryAfterRestart) {
        for tx in node.state(|bank| bank.prepared.clone()).into_keys() {
            node.spawn(resolve(node, tx));
        }
    }
    node.spawn(node.server(async move |Decide { tx, commit }| finish(node, tx, commit).await));
    node.server(async move |Prepare { tx, change }| {
        if let Some(commit) = node.state(|bank| bank.finished.get(&tx).copied())
            && !bug(LatePrepare)
        {
            return commit;
        }
        if !node.state(|bank| bank.prepared.contains_key(&tx)) {
            let (balance, lock) = node.state(|bank| (bank.balance + change, bank.lock));
            if lock.is_some() || balance < 0 {
                return false;
            }
            record(node, Record::Prepared { tx, balance });
            node.spawn(resolve(node, tx));
        } else if bug(RepeatedVoteSkipsSync) {
            return true;
        }
        if !bug(VoteNotSynced) {
            node.sync().await;
        }
        true
    })
    .await
}

#[derive(Clone, Debug, Default, Hash)]
struct Teller {
    told: BTreeMap<u64, bool>,
}

async fn teller(node: Node<Teller>, first: u64, banks: [NodeId; 3]) {
    let mut tx = first;
    while !node.is_draining() {
        tx += 1;
        let from = node.choose(3) as usize;
        let to = (from + 1 + node.choose(2) as usize) % 3;
        let transfer = Transfer { tx, from: banks[from], to: banks[to], amount: 1 + node.choose(30) as i64 };
        if let Ok(commit) =
            node.call(node.find("coordinator"), transfer).timeout(milliseconds(500)).attempts(5).await
        {
            node.state(|me| me.told.insert(tx, commit));
        }
        node.sleep(milliseconds(50 + node.choose(400) as u64)).await;
    }
}

fn cluster(seed: u64) -> Simulation {
    let mut sim = Simulation::new(seed);
    sim.add("coordinator", Async::with_state(Coordinator::default(), coordinator));
    let banks = [0, 1, 2].map(|index| {
        sim.add(&format!("bank-{index}"), Async::with_state(Bank { balance: 100, ..Bank::default() }, bank))
            .id()
    });
    for index in 1..=2 {
        sim.add_client_running(
            &format!("teller-{index}"),
            Async::with_state(Teller::default(), move |node| teller(node, index * 100_000, banks)),
        );
    }
    sim
}

fn is_atomic(world: &World) -> Result<(), String> {
    let banks = world.each::<Async<Bank>>().map(|bank| &bank.finished);
    let all: Vec<_> = banks.chain(world.each::<Async<Teller>>().map(|teller| &teller.told)).collect();
    for (tx, _) in all.iter().copied().flatten().filter(|(_, commit)| !**commit) {
        if all.iter().any(|outcomes| outcomes.get(tx) == Some(&true)) {
            return Err(format!("tx {tx} is both committed and aborted"));
        }
    }
    Ok(())
}

fn is_settled(world: &World) -> Result<(), String> {
    if let Some(tx) = world.each::<Async<Bank>>().find_map(|bank| bank.prepared.keys().next()) {
        return Err(format!("tx {tx} is in doubt"));
    }
    let total: i64 = world.each::<Async<Bank>>().map(|bank| bank.balance).sum();
    if total == 300 { Ok(()) } else { Err(format!("the balances add up to {total}")) }
}

pub fn engine(seed: u64) -> netsplit::simulation::Engine {
    cluster(seed).into()
}

pub fn sweep() -> Sweep<'static> {
    netsplit::check(cluster)
        .always("all agree on each outcome", is_atomic)
        .progress("transfers are answered")
        .converges_to("nothing is in doubt and no money is lost", is_settled)
}

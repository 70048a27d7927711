//! Workloads: the requests of clients.

use super::Test;
use netsplit_linux::Random;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// What clients ask, and what must be true of the answers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Workload {
    /// A node sends back what it gets.
    Echo,
    /// Nodes make identifiers that differ.
    UniqueIds,
    /// A message to one node reaches all.
    Broadcast,
    /// A set that only grows.
    GSet,
    /// A counter that only grows.
    GCounter,
    /// A counter that grows and shrinks.
    PnCounter,
    /// Logs with offsets.
    Kafka,
    /// A linearizable store.
    #[default]
    LinKv,
    /// Transactions that append to lists.
    TxnListAppend,
    /// Transactions that write registers.
    TxnRwRegister,
    /// Nodes name their leader and its term. Maelstrom does not have this workload, nor the next two.
    Election,
    /// A lock with leases and fencing tokens, whose holders stall now and then.
    Lock,
    /// A linearizable store whose keys move between groups of nodes.
    ShardedKv,
}

impl Workload {
    /// Returns whether clients read everything when all has been quiet for a while.
    pub(super) fn reads_last(self) -> bool {
        use Workload::{Broadcast, GCounter, GSet, Kafka, PnCounter};
        matches!(self, Broadcast | GSet | GCounter | PnCounter | Kafka)
    }

    /// Returns whether clients read, write and compare registers.
    pub(super) fn has_registers(self) -> bool {
        matches!(self, Workload::LinKv | Workload::ShardedKv)
    }
}

/// A request, and how the history shows it.
#[derive(Clone, Debug)]
pub(super) struct Request {
    /// The type of the message, which is also the name of the operation.
    pub(super) f: &'static str,
    pub(super) body: Value,
    /// The arguments, as in a recorded history.
    pub(super) value: Value,
}

/// What the requests of a client depend on.
pub(super) struct Asker<'a> {
    pub(super) test: &'a Test,
    /// The number of the client, from zero.
    pub(super) client: u64,
    /// The number of the request, from one.
    pub(super) operation: u64,
    pub(super) random: Random,
    /// All has been quiet for a while, and the client reads everything.
    pub(super) is_last: bool,
    /// The next offset of each log.
    pub(super) offsets: &'a BTreeMap<String, u64>,
    /// The token of the lock, if the client believes that it holds it.
    pub(super) token: Option<u64>,
    /// Keys may still move.
    pub(super) may_move: bool,
}

impl Asker<'_> {
    pub(super) fn next(&mut self) -> Request {
        let number = (self.operation - 1) * self.test.clients as u64 + self.client;
        let is_read = self.is_last || self.below(2) == 0;
        match self.test.workload {
            Workload::Echo => {
                let text = format!("Please echo {}", self.below(128));
                request("echo", json!({"echo": text}), json!(text))
            }
            Workload::UniqueIds => request("generate", json!({}), Value::Null),
            Workload::Kafka => self.on_logs(number),
            Workload::ShardedKv if self.may_move && self.random.below(4) == 0 => {
                let (key, group) = (self.key(66), self.below(self.test.groups()));
                request("move", json!({"key": key, "group": group}), json!([key, group]))
            }
            Workload::LinKv | Workload::ShardedKv => self.on_registers(),
            Workload::Election => request("leader", json!({}), Value::Null),
            Workload::Lock => match self.token {
                None => request("acquire", json!({}), Value::Null),
                Some(token) => {
                    request(if is_read { "use" } else { "release" }, json!({"token": token}), json!(token))
                }
            },
            Workload::TxnListAppend | Workload::TxnRwRegister => self.transaction(number),
            _ if is_read => request("read", json!({}), Value::Null),
            Workload::Broadcast => request("broadcast", json!({"message": number}), json!(number)),
            Workload::GSet => request("add", json!({"element": number}), json!(number)),
            Workload::GCounter => self.addition(0),
            Workload::PnCounter => self.addition(-5),
        }
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.random.below(bound as usize) as u64
    }

    fn addition(&mut self, least: i64) -> Request {
        let delta = least + self.below(if least < 0 { 10 } else { 5 }) as i64;
        request("add", json!({"delta": delta}), json!(delta))
    }

    /// Returns the first of the keys that are in use. `writes` is how many there are in a hundred requests, and a key gets no more than a
    /// few.
    fn first_key(&self, writes: u64) -> u64 {
        let Test { clients, key_count, max_writes_per_key, .. } = *self.test;
        let before = self.operation * clients as u64 * writes / 100;
        before / (key_count * max_writes_per_key).max(1) * key_count
    }

    fn key(&mut self, writes: u64) -> u64 {
        self.first_key(writes) + self.below(self.test.key_count.max(1))
    }

    fn on_registers(&mut self) -> Request {
        let (key, value) = (self.key(66), self.below(5));
        match self.below(3) {
            0 => request("read", json!({"key": key}), json!([key, null])),
            1 => request("write", json!({"key": key, "value": value}), json!([key, value])),
            _ => {
                let to = self.below(5);
                request("cas", json!({"key": key, "from": value, "to": to}), json!([key, [value, to]]))
            }
        }
    }

    fn transaction(&mut self, number: u64) -> Request {
        let most = self.test.max_txn_length.max(1);
        let write = if self.test.workload == Workload::TxnListAppend { "append" } else { "w" };
        let length = 1 + self.below(most);
        let step = |index| {
            let key = self.key(25 * (1 + most));
            // Every value is written once.
            if self.below(2) == 0 {
                json!(["r", key, null])
            } else {
                json!([write, key, number * most + index])
            }
        };
        let steps: Value = (0..length).map(step).collect();
        request("txn", json!({"txn": steps}), steps)
    }

    fn on_logs(&mut self, number: u64) -> Request {
        let (first, count) = (self.first_key(45), self.test.key_count.max(1));
        let keys = if self.is_last { 0..first + 2 * count } else { first..first + count };
        let next = |key: &String| self.offsets.get(key).copied().unwrap_or(0);
        let keys: Vec<String> = keys.map(|key| key.to_string()).collect();
        let from: BTreeMap<&String, u64> = keys.iter().map(|key| (key, next(key))).collect();
        let read: BTreeMap<&String, u64> =
            keys.iter().filter_map(|key| Some((key, next(key).checked_sub(1)?))).collect();
        match if self.is_last { 0 } else { self.below(20) } {
            0..9 => request("poll", json!({"offsets": from}), json!(from)),
            9 if !read.is_empty() => request("commit_offsets", json!({"offsets": read}), json!(read)),
            10 => request("list_committed_offsets", json!({"keys": keys}), json!(keys)),
            _ => {
                let key = (first + self.below(count)).to_string();
                request("send", json!({"key": key, "msg": number}), json!([key, number]))
            }
        }
    }
}

fn request(f: &'static str, mut body: Value, value: Value) -> Request {
    body["type"] = json!(f);
    Request { f, body, value }
}

//! The services that nodes can ask: three stores with weaker and weaker guarantees, and a source of timestamps.

use crate::message::{Body, line, read};
use crate::packet::{Content, Packet};
use netsplit::prelude::*;
use netsplit::process::sorted::{LargeMap, Map};
use serde_json::{Value, json};
use std::collections::VecDeque;

/// The names of all services.
pub(super) const SERVICES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

/// Keys with their values, as JSON, each with the time of its last write.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Store {
    clock: u64,
    values: LargeMap<String, (u64, String)>,
}

#[derive(Clone, Debug, Hash)]
pub(super) enum Service {
    /// Linearizable.
    Linearizable(Store),
    /// Sequentially consistent: a read may see an old state, but a client never goes back.
    Sequential {
        /// The latest states, and the number of those before.
        states: VecDeque<Store>,
        before: usize,
        /// The number of the latest state that each client has seen.
        seen: Map<NodeId, usize>,
    },
    /// Several replicas, of which the last write wins when they exchange their values, now and then.
    LastWriteWins(Vec<Store>),
    Timestamps(u64),
}

/// The old states that reads can see.
const STATES: usize = 32;
const REPLICAS: usize = 5;

impl Service {
    pub(super) fn new(name: &str) -> Service {
        match name {
            "seq-kv" => {
                Service::Sequential { states: [Store::default()].into(), before: 0, seen: Map::new() }
            }
            "lww-kv" => Service::LastWriteWins(vec![Store::default(); REPLICAS]),
            "lin-tso" => Service::Timestamps(0),
            _ => Service::Linearizable(Store::default()),
        }
    }

    /// Answers a request. `draw` returns a random number below its argument.
    fn answer(&mut self, from: NodeId, body: &Body, mut draw: impl FnMut(usize) -> usize) -> Value {
        match self {
            Service::Linearizable(store) => store.answer(body),
            Service::Sequential { states, before, seen } => {
                let latest = *before + states.len() - 1;
                let first = seen.get(&from).copied().unwrap_or(0).max(*before);
                let index = first + draw(latest - first + 1);
                let mut state = states[index - *before].clone();
                let answer = state.answer(body);
                if state == states[index - *before] {
                    seen.insert(from, index);
                    return answer;
                }
                // Writes follow each other.
                let mut state = states.back().expect("there is always one").clone();
                let answer = state.answer(body);
                states.push_back(state);
                seen.insert(from, latest + 1);
                if states.len() > STATES {
                    states.pop_front();
                    *before += 1;
                }
                answer
            }
            Service::LastWriteWins(replicas) => {
                let source = replicas[draw(REPLICAS)].clone();
                replicas[draw(REPLICAS)].merge(source);
                replicas[draw(REPLICAS)].answer(body)
            }
            Service::Timestamps(next) => match body.get("type").and_then(Value::as_str) {
                Some("ts") => {
                    *next += 1;
                    json!({"type": "ts_ok", "ts": *next - 1})
                }
                _ => unsupported(),
            },
        }
    }
}

fn error(code: u64, text: impl Into<Value>) -> Value {
    json!({"type": "error", "code": code, "text": text.into()})
}

fn unsupported() -> Value {
    error(10, "this service does not support such requests")
}

impl Store {
    fn answer(&mut self, body: &Body) -> Value {
        let field = |name: &str| body.get(name).cloned().unwrap_or_default();
        let key = field("key").to_string();
        let value = |text: &str| serde_json::from_str::<Value>(text).unwrap_or_default();
        let current = self.values.get(&key).map(|(_, current)| value(current));
        match (body.get("type").and_then(Value::as_str), current) {
            (Some("read"), Some(current)) => json!({"type": "read_ok", "value": current}),
            (Some("write"), _) => {
                self.write(key, &field("value"));
                json!({"type": "write_ok"})
            }
            (Some("cas"), Some(current)) if current != field("from") => {
                error(22, format!("current value {current} is not {}", field("from")))
            }
            (Some("cas"), current) if current.is_some() || field("create_if_not_exists") == json!(true) => {
                self.write(key, &field("to"));
                json!({"type": "cas_ok"})
            }
            (Some("read" | "cas"), _) => error(20, "key does not exist"),
            _ => unsupported(),
        }
    }

    fn write(&mut self, key: String, value: &Value) {
        self.values.insert(key, (self.clock, value.to_string()));
        self.clock += 1;
    }

    fn merge(&mut self, other: Store) {
        self.clock = self.clock.max(other.clock);
        for (key, theirs) in other.values {
            let own = self.values.entry(key).or_insert_with(|| theirs.clone());
            if own.0 < theirs.0 {
                *own = theirs;
            }
        }
    }
}

impl Process for Service {
    type Message = Packet;
    type Timer = ();

    fn on_message(&mut self, from: NodeId, packet: Packet, ctx: &mut Context<Self>) {
        let Content::Line(request) = packet.content else { return };
        let Some((sender, body)) = read(&request) else { return };
        let mut answer = self.answer(from, &body, |bound| ctx.choose(bound as u32) as usize);
        answer["in_reply_to"] = body.get("msg_id").cloned().unwrap_or_default();
        ctx.send(from, Packet::line(line(&ctx.name(ctx.id()), &sender, answer)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use netsplit_linux::Random;

    fn ask(service: &mut Service, from: usize, random: &mut Random, body: Value) -> Value {
        let Value::Object(body) = body else { unreachable!("it is an object") };
        service.answer(NodeId::new(from), &body, |bound| random.below(bound))
    }

    #[test]
    fn errors_have_their_codes() {
        let (mut store, mut random) = (Service::new("lin-kv"), Random::new(1));
        let mut ask = |body| ask(&mut store, 0, &mut random, body);
        assert_eq!(ask(json!({"type": "read", "key": "x"}))["code"], 20);
        let cas = json!({"type": "cas", "key": "x", "from": 0, "to": 1});
        assert_eq!(ask(cas.clone())["code"], 20);
        let mut creating = cas.clone();
        creating["create_if_not_exists"] = json!(true);
        assert_eq!(ask(creating)["type"], "cas_ok");
        assert_eq!(ask(cas)["code"], 22);
        assert_eq!(ask(json!({"type": "read", "key": "x"}))["value"], 1);
        assert_eq!(ask(json!({"type": "ts"}))["code"], 10);
    }

    #[test]
    fn weaker_stores_return_old_values_and_a_client_of_seq_kv_never_goes_back() {
        for (name, goes_back) in [("lin-kv", false), ("seq-kv", false), ("lww-kv", true)] {
            let (mut store, mut random) = (Service::new(name), Random::new(7));
            let (mut has_read_old, mut has_gone_back, mut latest) = (false, false, 0);
            for value in 1..200 {
                ask(&mut store, 0, &mut random, json!({"type": "write", "key": 1, "value": value}));
                let read = ask(&mut store, 1, &mut random, json!({"type": "read", "key": 1}));
                let read = read["value"].as_i64().unwrap_or(0);
                has_read_old |= read < value;
                has_gone_back |= read < latest;
                latest = read;
            }
            assert_eq!((has_read_old, has_gone_back), (name != "lin-kv", goes_back), "{name}");
        }
    }
}

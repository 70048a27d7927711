//! Random valid scenarios, with the faults that their model tolerates. No check may be violated.

use crate::claim::{Claim, each_model, from_environment, run, runner};
use netsplit::check::When;
use netsplit::internal::viewer::Parameter;
use netsplit::simulation::role_of;
use netsplit::simulation::time::{format_span, parse_span};
use proptest::option::weighted;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{Config, RngSeed, TestError, TestRunner};
use std::cell::Cell;
use toml::{Table, Value, toml};

#[test]
fn no_correct_model_is_accused() {
    each_model(6, |model, claim| {
        let config = Config {
            cases: from_environment("NETSPLIT_CASES", 8),
            rng_seed: RngSeed::Fixed(model.bytes().map(u64::from).sum()),
            max_shrink_iters: 60,
            max_global_rejects: 20_000,
            failure_persistence: None,
            ..Config::default()
        };

        let (asked, held) = (Cell::new(0), Cell::new(0));
        let result = TestRunner::new(config).run(&scenario(claim), |scenario| {
            let runner = runner(&scenario).map_err(TestCaseError::reject)?;
            let finished = run(&runner, runner.scenario.content.seed, &|_| {});
            if let Some(check) = finished.violated() {
                return Err(TestCaseError::fail(format!("`{}`: {}", check.name, finished.reason(check))));
            }

            for check in finished.tally.checks.iter().filter(|it| it.when == When::EventuallyAfterHeal.into())
            {
                asked.set(asked.get() + 1);
                held.set(held.get() + check.exercised);
            }
            Ok(())
        });

        let evidence = format!("liveness holds {} of {} times", held.get(), asked.get());
        println!("{model}: {evidence}");
        match result {
            Err(TestError::Fail(why, scenario)) => Err(format!("{why}\n{scenario}")),
            Err(TestError::Abort(why)) => Err(why.to_string()),
            // Checks that are always inconclusive would accuse nobody, either.
            Ok(()) if 3 * held.get() < asked.get() => Err(evidence),
            Ok(()) => Ok(()),
        }
    });
}

type Entry = BoxedStrategy<Option<(String, Value)>>;

fn entry(key: &str, probability: f64, value: impl Strategy<Value: Into<Value>> + 'static) -> Entry {
    weighted(probability, (Just(key.to_string()), value.prop_map(Into::into))).boxed()
}

/// Replaces some entries of `base`.
fn table(base: Table, entries: Vec<Entry>) -> BoxedStrategy<Table> {
    entries.prop_map(move |new| base.clone().into_iter().chain(new.into_iter().flatten()).collect()).boxed()
}

fn scenario(claim: &Claim) -> BoxedStrategy<Table> {
    let mut base = claim.scenario();
    let runner = runner(&base).expect("a built-in scenario is valid");
    let mut roles = Vec::from_iter(runner.names.iter().map(|name| role_of(name).to_string()));
    roles.dedup();

    let described = runner.model.parameters(Some(&runner.scenario)).expect("its parameters are valid");
    let own = base.get("parameters").and_then(Value::as_table).cloned().unwrap_or_default();
    let parameters = table(own, described.iter().filter_map(|it| parameter(it, claim)).collect());

    let storage = delay(vec![100, 1_000, 5_000], claim).prop_map(|it| toml! { sync_latency = it });
    let processing = (select(roles.clone()), delay(vec![100], claim)).prop_map(|it| Table::from_iter([it]));
    let sections = [
        ("network", 0.9, network(claim)),
        ("storage", 0.4, storage.boxed()),
        ("processing", 0.2, processing.boxed()),
    ];

    let mut entries = vec![
        entry("seed", 0.99, 0..1_000),
        entry("duration", 0.8, select(vec!["2s", "3s", "5s"])),
        entry("parameters", 0.9, parameters),
        entry("nemesis", 0.65, nemesis(claim)),
    ];
    entries.extend(fault(roles, claim).map(|it| entry("faults", 0.6, prop::collection::vec(it, 1..=4))));
    let varied = sections.into_iter().filter(|(key, ..)| !claim.fixed.contains_key(*key));
    entries.extend(varied.map(|(key, probability, value)| entry(key, probability, value)));

    base.retain(|key, _| !["faults", "nemesis", "warm_up"].contains(&key));
    table(base, entries)
}

fn parameter(Parameter { name, value, choices, .. }: &Parameter, claim: &Claim) -> Option<Entry> {
    let parse = |text: &String| text.parse::<Value>().ok();
    let values: Vec<Value> = match (name.as_str(), parse(value)?) {
        _ if name == "mistake" || claim.fixed.contains_key(name) => return None,
        _ if claim.values.contains_key(name) => claim.values[name].clone(),
        ("client", Value::Table(own)) => return Some(entry(name, 0.6, client(own))),
        ("workload", Value::Table(own)) => return Some(entry(name, 0.4, workload(own))),
        (_, Value::Boolean(own)) => vec![(!own).into()],
        (_, Value::Integer(_)) if name.contains("percent") => [5, 50, 100].map(Value::from).into(),
        (_, Value::Integer(own)) => [own + 1, 5, 4, 3, 2, 1].map(Value::from).into(),
        (_, Value::String(own)) if parse_span(&own).is_err() => choices.iter().filter_map(parse).collect(),
        (_, own) => [2.0, 0.5, 4.0].map(|factor| scaled(&own, factor)).into(),
    };
    (!values.is_empty()).then(|| entry(name, 0.25, select(values)))
}

/// Multiplies all durations and fractions in a value.
fn scaled(value: &Value, factor: f64) -> Value {
    match value {
        Value::Float(number) => (number * factor).into(),
        Value::String(text) => {
            parse_span(text).map_or(text.clone(), |it| format_span(it.mul_f64(factor))).into()
        }
        Value::Array(all) => Value::Array(all.iter().map(|it| scaled(it, factor)).collect()),
        Value::Table(all) => {
            Value::Table(all.iter().map(|(key, it)| (key.clone(), scaled(it, factor))).collect())
        }
        other => other.clone(),
    }
}

fn client(own: Table) -> BoxedStrategy<Table> {
    let arrivals = vec![
        toml! { closed = "200ms" },
        toml! { closed = { exponential = "20ms" } },
        toml! { open = { exponential = "100ms" } },
        toml! { bursty = { interval = "50ms", on = "200ms", off = "300ms" } },
    ];
    let entries = vec![
        entry("arrivals", 0.7, select(arrivals)),
        entry("timeout", 0.5, select(vec!["1s", "200ms", "30ms"])),
        entry("operations", 0.3, select(vec![20, 5, 1])),
        entry("attempts", 0.5, 1..=4),
    ];
    table(own, entries)
}

fn workload(own: Table) -> BoxedStrategy<Table> {
    let keys =
        vec![toml! { uniform = 3 }, toml! { uniform = 1 }, toml! { zipf = { count = 20, exponent = 1.0 } }];
    table(
        own,
        vec![entry("keys", 0.7, select(keys)), entry("read_share", 0.7, select(vec![0.2, 0.9, 0.0, 1.0]))],
    )
}

/// Returns a distribution around one of these numbers of microseconds.
fn delay(micros: Vec<u32>, claim: &Claim) -> BoxedStrategy<Value> {
    let mut shapes: Vec<Value> = vec!["1us".into(), toml! { uniform = ["200ns", "2us"] }.into()];
    if claim.tolerates("slow_links") {
        shapes.push(toml! { exponential = "1us" }.into());
        shapes.push(toml! { measured = ["0us", "1us", "4us"] }.into());
    }
    (select(shapes), select(micros)).prop_map(|(shape, micros)| scaled(&shape, micros.into())).boxed()
}

fn network(claim: &Claim) -> BoxedStrategy<Table> {
    let mut entries = vec![entry("delay", 0.9, delay(vec![1_000, 5_000, 10_000], claim))];
    if claim.tolerates("losses") && claim.tolerates("partitions") {
        entries.push(entry("loss_probability", 0.6, select(vec![0.01, 0.1, 0.3])));
    }
    if claim.tolerates("duplicates") {
        entries.push(entry("duplication_probability", 0.5, select(vec![0.02, 0.3])));
    }
    table(Table::new(), entries)
}

fn nemesis(claim: &Claim) -> BoxedStrategy<Table> {
    let without = claim.without.clone();
    table(toml! { kinds = ["all"]  without = without }, vec![entry("every", 0.5, Just("300ms"))])
}

/// Returns an entry of `[[faults]]`, for a whole role or for one of its nodes. Some have no repair.
fn fault(mut roles: Vec<String>, claim: &Claim) -> Option<BoxedStrategy<Table>> {
    roles.retain(|role| !claim.spared.contains_key(role));

    let mut faults = Vec::new();
    for node in roles.into_iter().flat_map(|role| [format!("{role}:1"), role]) {
        let node = node.as_str();
        let kinds = [
            ("crashes", toml! { crash = node }),
            ("kills", toml! { kill = node }),
            ("pauses", toml! { pause = node }),
            ("partitions", toml! { isolate = node }),
            ("partitions", toml! { partition = [[node], "rest"]  one_way = true }),
            ("slow_links", toml! { slow = { node = node, by = "300ms" } }),
            ("slow_disks", toml! { disk = { node = node, slow = "200ms" } }),
            ("clock_jumps", toml! { clock = { node = node, jump = "-2s" } }),
            ("clock_drifts", toml! { clock = { node = node, drift = 300_000 } }),
        ];
        faults.extend(kinds.into_iter().filter(|(kind, _)| claim.tolerates(kind)).map(|(_, fault)| fault));
    }

    let times = (
        prop_oneof![Just(0), 0..2_000_u32, 0..200_u32],
        weighted(0.93, select(vec!["2ms", "100ms", "1s", "3s"])),
    );
    let placed = |(mut fault, (at, lasting)): (Table, (u32, Option<&str>))| {
        fault.extend(toml! { at = (format!("{at}ms"))  inert = "allowed" });
        fault.extend(lasting.map(|lasting| ("for".to_string(), lasting.into())));
        fault
    };
    (!faults.is_empty()).then(|| (select(faults), times).prop_map(placed).boxed())
}

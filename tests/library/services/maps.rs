//! Linearizability of calls against the built-in map.

use super::{assert_has, panic_of};
use netsplit::checker::{MapAccess, MapCalls};
use netsplit::service::map::{CompareAndSet, Delete, Get, Put};
use netsplit::{check::Sweep, prelude::*, service::*};
use std::collections::BTreeMap;

#[derive(Clone, Copy, PartialEq)]
enum Quirk {
    None,
    /// Legal: answers that it does not know, and writes a second later.
    PutsLate,
    IgnoresPut,
    IgnoresDelete,
    NeverCompares,
}

async fn server(node: Node<BTreeMap<char, Option<u32>>>, quirk: Quirk) {
    let get = move |key: char| node.state(|map| *map.get(&key)?);
    let set = move |key: char, value| _ = node.state(|map| map.insert(key, value));

    node.spawn(node.server(async move |Get(key, _)| Ok(get(key))));
    node.spawn(node.server(async move |Put(key, value)| {
        let write = node.spawn(async move {
            node.sleep(seconds((quirk == Quirk::PutsLate).into())).await;
            if quirk != Quirk::IgnoresPut {
                set(key, Some(value));
            }
        });
        node.timeout(milliseconds(100), write).await
    }));
    node.spawn(node.server(async move |Delete(key)| {
        if quirk != Quirk::IgnoresDelete {
            set(key, None);
        }
        Ok(())
    }));
    node.spawn(node.server(async move |CompareAndSet(key, old, new)| {
        let is_set = get(key) == old || quirk == Quirk::NeverCompares;
        if is_set {
            set(key, new);
        }
        Ok(is_set)
    }));
}

fn sweep(quirk: Quirk) -> Sweep<'static> {
    let scenario = move |seed| {
        let mut sim = Simulation::new(seed);
        let server = sim.add("server", Async::with_state(BTreeMap::new(), move |node| server(node, quirk)));
        let user = Async::new(async move |node| {
            for value in 0..30u32 {
                let key = if node.chance(1, 2) { 'a' } else { 'b' };
                match node.choose(4) {
                    0 => _ = node.call(server, Put(key, value)).await,
                    1 => _ = node.call(server, Delete(key)).await,
                    2 => _ = node.call(server, CompareAndSet(key, None, Some(value))).await,
                    _ => _ = node.call(server, Get::<_, u32>::new(key)).await,
                }
            }
        });
        sim.add_clients("user", 2, |_, _| user.clone());
        sim
    };
    netsplit::check(scenario).seeds(0..10).search_states(0)
}

#[test]
fn a_map_is_linearizable_even_if_outcomes_are_unknown() {
    sweep(Quirk::None).linearizable_map::<char, u32>().run();
    sweep(Quirk::PutsLate).allow_unanswered().linearizable_map::<char, u32>().run();
}

#[test]
fn a_wrong_write_of_each_kind_is_found_with_its_key() {
    for quirk in [Quirk::IgnoresPut, Quirk::IgnoresDelete, Quirk::NeverCompares] {
        let violation = sweep(quirk).linearizable_map::<char, u32>().report().violation;
        assert_has(&violation.expect("it fails").how, "key '");
    }
}

#[test]
fn a_check_of_other_types_does_not_pass() {
    assert_has(&panic_of(|| sweep(Quirk::None).linearizable_map::<char, u64>().run()), "Get<char, u64>");
}

#[test]
fn a_witness_tells_long_values_apart() {
    const VALUES: [&str; 2] = ["a value that is too long: first", "a value that is too long: second"];
    let scenario = |seed| {
        let mut sim = Simulation::new(seed);
        let server = Async::new(async |node| {
            node.spawn(node.server(async |_: Put<(), String>| Ok(())));
            node.server(async |Get((), _)| Ok(Some(VALUES[0].to_string()))).await;
        });
        let server = sim.add("server", server);
        let user = Async::new(async move |node| {
            for value in VALUES.map(String::from) {
                _ = node.call(server, Put((), value)).await;
            }
            _ = node.call(server, Get::<_, String>::new(())).await;
        });
        sim.add_client_running("user", user);
        sim
    };
    let violation = netsplit::check(scenario).linearizable_map::<(), String>().report().violation;
    assert_has(
        &violation.expect("it fails").to_string(),
        "2. user: write Some(\"a value that is too long: second\")",
    );
}

#[derive(Clone, Debug, Hash)]
struct Load;
impl Request for Load {
    type Response = Option<u8>;
}

#[derive(Clone, Debug, Hash)]
struct Save(u8);
impl Request for Save {
    type Response = ();
}

fn register() -> MapCalls<(), u8> {
    MapCalls::default()
        .with(|Load, value| Some(MapAccess::Read((), value?)))
        .with(|Save(value), _| Some(MapAccess::Write((), Some(value))))
}

#[test]
fn own_requests_are_checked_by_their_meaning() {
    let sweep = |loaded| {
        let scenario = move |seed| {
            let mut sim = Simulation::new(seed);
            let server = Async::new(async move |node| {
                node.spawn(node.server(async |Save(_)| ()));
                node.server(async move |Load| loaded).await;
            });
            let server = sim.add("server", server);
            let user = Async::new(async move |node| {
                _ = node.call(server, Save(7)).await;
                _ = node.call(server, Load).await;
            });
            sim.add_client_running("user", user);
            sim
        };
        netsplit::check(scenario).seeds(0..1).linearizable_as(register)
    };
    sweep(Some(7)).run();
    assert_has(&sweep(None).report().violation.expect("it fails").how, "but Some(7) had been written");
    assert_has(&sweep(None).shrink(0).expect("it fails").test, "check the calls are linearizable");
}

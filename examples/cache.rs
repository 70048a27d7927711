//! The stale set of a look-aside cache (Scaling Memcache at Facebook, NSDI 2013): a slow reader fills the cache after a writer has
//! invalidated it. The fix is a lease, which an invalidation revokes. The database is the built-in Raft store.

use netsplit::service::map::{Delete, Get, Put};
use netsplit::{nemesis, prelude::*, service::*};
use netsplit_models_consensus::raft::{Parameters, Store};

#[derive(Clone, Debug, Hash, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
struct Profile {
    name: String,
    revision: u64,
}

/// A hit, or the lease for filling the cache.
type Entry = Result<Option<Profile>, u32>;

#[derive(Clone, Debug, Hash)]
struct Lookup;
impl Request for Lookup {
    type Response = Entry;
}

#[derive(Clone, Debug, Hash)]
struct Fill(u32, Option<Profile>);
impl Request for Fill {
    type Response = bool;
}

async fn cache(node: Node<Option<Entry>>, is_fixed: bool) {
    let lease = move || Err(node.choose(u32::MAX));
    node.spawn(node.server(async move |Lookup| node.state(|entry| entry.get_or_insert_with(lease).clone())));
    node.spawn(node.server(async move |Delete(())| {
        node.state(|entry| *entry = None);
        Ok(())
    }));
    node.spawn(node.server(async move |Fill(lease, profile)| {
        let is_accepted = !is_fixed || node.state(|entry| *entry == Some(Err(lease)));
        if is_accepted {
            node.state(|entry| *entry = Some(Ok(profile)));
        }
        is_accepted
    }));
}

async fn web(node: Node, db: Store<(), Profile>, cache: NodeId) {
    let timeout = milliseconds(200);
    node.spawn(node.server(async move |Put(key, profile): Put<(), Profile>| {
        // A late duplicate would undo the writes of others. Only the original gets an answer.
        if node.read("revision").expect("a number") >= Some(profile.revision) {
            return std::future::pending().await;
        }
        node.write("revision", &profile.revision);
        node.sync().await;

        db.put(node, key, profile).timeout(timeout).attempts(3).await?;
        node.call(cache, Delete(key)).timeout(timeout).attempts(3).await?
    }));
    node.spawn(node.server(async move |Get(key, _)| {
        loop {
            let lease = match node.call(cache, Lookup).timeout(timeout).await? {
                Ok(hit) => return Ok(hit),
                Err(lease) => lease,
            };
            let profile = db.get(node, key).timeout(timeout).attempts(3).await?;
            if node.call(cache, Fill(lease, profile.clone())).timeout(timeout).await? {
                return Ok(profile);
            }
        }
    }));
}

async fn user(node: Node, web: NodeId, name: &str) {
    for revision in 1..=40 {
        node.sleep(milliseconds(node.choose(400).into())).await;
        if node.chance(1, 4) {
            _ = node.call(web, Put((), Profile { name: name.into(), revision })).await;
        } else {
            _ = node.call(web, Get::<_, Profile>::new(())).await;
        }
    }
}

fn cluster(seed: u64, is_fixed: bool) -> Simulation {
    let mut sim = Simulation::new(seed);
    let db = Store::add(&mut sim, "db", &Parameters::default());
    let cache = sim.add("cache", Async::with_state(None, move |node| cache(node, is_fixed))).id();
    for name in ["ant", "bee", "cat"] {
        let web = sim.add(&format!("web-{name}"), Async::new(move |node| web(node, db, cache))).id();
        sim.add_client_running(name, Async::new(move |node| user(node, web, name)));
    }
    sim
}

#[test]
fn only_a_lease_prevents_stale_reads() {
    let sweep = |is_fixed| netsplit::check(move |seed| cluster(seed, is_fixed)).faults(nemesis::all());
    let violation = sweep(false).linearizable_map::<(), Profile>().report().violation;
    assert_eq!(violation.expect("the bug is found").property, "the calls are linearizable");
    sweep(true).linearizable_map::<(), Profile>().run();
}

//! The model of caches: its parameters and its nodes.

use super::{Database, Frontend, Invalidation, Memcache, Message, Requests};
use crate::hashing::{Hashing, Placement};
use crate::key_value;
use netsplit::check::Property;
use netsplit::client::{Arrivals, ClientOptions, KeyValueOptions};
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;
use netsplit_scenario::model::{DefaultClient, MainMeasures, Model, Setup, Timer, Tolerance};
use std::time::Duration;

const SERVED: &str = "clients are served";

/// Caches beside a database; see the [module](super).
#[derive(Clone, Copy, Debug)]
pub struct Cache;

netsplit_scenario::parameters! {
    /// The parameters of [`Cache`].
    pub struct Parameters {
        /// how caches learn of writes: none, delete or lease
        invalidation: Invalidation = Invalidation::Lease,
        /// time after which a cached value expires
        time_to_live: Duration = seconds(10),
        /// number of caches
        caches: usize = 3,
        /// which cache has a key: modulo, ring, rendezvous or jump
        hashing: Hashing = Hashing::Ring,
        /// number of frontends
        frontends: usize = 2,
        /// number of clients; each asks another frontend first
        clients: usize = 4,
        /// clients: arrivals, timeout, attempts, backoff, operations (0: no limit)
        client: ClientOptions = ClientOptions::default(),
        /// operations: read_share, and keys, uniform or Zipf
        workload: KeyValueOptions = KeyValueOptions::default(),
        /// time after which a frontend asks again
        retry_interval: Duration = milliseconds(50),
    }
}

impl Model for Cache {
    type Message = Message;
    type Parameters = Parameters;
    const NAME: &'static str = "cache";
    const TITLE: &'static str = "caches";
    const ABOUT: &'static str = "caches beside a database: hits, misses, invalidation and stale reads";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Message>, String> {
        let &Parameters { invalidation, time_to_live, caches, frontends, retry_interval, .. } = parameters;
        let Parameters { clients, client, workload, .. } = parameters;
        for (name, count) in [("caches", caches), ("frontends", frontends)] {
            crate::validate_count(name, count, 1000)?;
        }
        for (name, span) in [("time_to_live", time_to_live), ("retry_interval", retry_interval)] {
            crate::validate_span(name, span)?;
        }
        key_value::validate(*clients, client, workload)?;
        let mut sim = setup.simulation(seed);
        let database = sim.add("database", Database::default()).id();
        let caches = sim.add_group("cache", caches, |_, _| Memcache {
            invalidation,
            time_to_live,
            values: Map::new(),
            leases: Map::new(),
            first: 0,
        });
        let caches: Vec<NodeId> = caches.into_iter().map(NodeId::from).collect();
        let placement = Placement::new(parameters.hashing, &caches, 100);
        let frontends = sim.add_group("frontend", frontends, |_, _| Frontend {
            placement: placement.clone(),
            database,
            invalidation,
            retry_interval,
            open: Map::new(),
        });
        let frontends: Vec<NodeId> = frontends.into_iter().map(NodeId::from).collect();
        sim.add_quorum(&frontends, 1);
        key_value::add_clients(&mut sim, &Requests, &frontends, *clients, client, workload);
        Ok(sim)
    }

    fn timers(&self, parameters: &Parameters) -> Vec<Timer> {
        vec![
            Timer::new("client.timeout").messages(6).syncs(parameters.clients),
            // A request that is sent again takes the lease from the first one, which then fills no cache.
            Timer::new("retry_interval").messages(2),
            // A write that is sent again takes another sync.
            Timer::new("retry_interval").syncs(parameters.clients - parameters.clients / 4),
        ]
    }

    fn default_client(&self, parameters: &Parameters) -> Option<DefaultClient> {
        Some(DefaultClient::of(&parameters.client))
    }

    fn tolerance(&self, parameters: &Parameters) -> Option<Tolerance> {
        if matches!(parameters.client.arrivals, Arrivals::Closed(_)) {
            return Some(Tolerance::all());
        }

        let outages =
            nemesis::crashes().and(nemesis::kills()).and(nemesis::pauses()).and(nemesis::partitions());
        let delays = nemesis::losses().and(nemesis::slow_links()).and(nemesis::slow_disks());
        let why = "under an open loop, the retries of the frontends can keep the database overloaded";
        Some(Tolerance::all().without_for(SERVED, outages.and(delays), why))
    }

    fn main_measures(&self, _: &Self::Parameters) -> MainMeasures {
        MainMeasures::StaleReads
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([Property::progress(SERVED)])
    }
}

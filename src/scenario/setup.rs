//! The environment in which a model runs.

use netsplit::distribution::{Distribution, constant};
use netsplit::network::topology::Topology;
use netsplit::network::{Link, Network};
use netsplit::process::Value;
use netsplit::simulation::time::milliseconds;
use netsplit::simulation::{Engine, Simulation};
use std::collections::BTreeMap;

/// The environment of a model: network, regions, storage and processing times.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The links that have no entry in `links` and no region.
    pub link: Link,
    /// The links from the nodes of one role to those of another, by these roles.
    pub links: BTreeMap<(String, String), Link>,
    /// The regions and the delays between them.
    pub topology: Option<Topology>,
    /// The regions of each role. They are assigned to its nodes in turn.
    pub placement: BTreeMap<String, Vec<String>>,
    /// The duration of a sync.
    pub sync_latency: Distribution,
    /// Whether syncs make nothing durable; see `Simulation::ignore_syncs`.
    pub ignore_syncs: bool,
    /// How long a message occupies a node, by role. The default is no time.
    pub processing: BTreeMap<String, Distribution>,
}

impl Default for Setup {
    fn default() -> Self {
        Setup {
            link: Link::default(),
            links: BTreeMap::new(),
            topology: None,
            placement: BTreeMap::new(),
            sync_latency: constant(milliseconds(1)),
            ignore_syncs: false,
            processing: BTreeMap::new(),
        }
    }
}

impl Setup {
    /// Returns an empty simulation with this environment.
    ///
    /// # Panics
    /// Panics if a role is placed in a region that `topology` does not have.
    #[track_caller]
    pub fn simulation<M: Value>(&self, seed: u64) -> Simulation<M> {
        let mut sim = Simulation::new(seed);
        self.configure(&mut sim);
        sim
    }

    #[track_caller]
    fn configure(&self, sim: &mut Engine) {
        sim.set_sync_latency(self.sync_latency.clone());
        if self.ignore_syncs {
            sim.ignore_syncs();
        }
        for (role, time) in &self.processing {
            sim.set_processing_time_of_role(role, time.clone());
        }
        let network: &mut Network = sim.network_mut();
        *network.default_link_mut() = self.link.clone();
        if let Some(topology) = &self.topology {
            network.set_topology(topology.clone());
        }
        for ((from, to), link) in &self.links {
            network.link_roles(from, to, link.clone());
        }
        for (role, regions) in &self.placement {
            network.place_role(role, regions);
        }
    }
}

//! Which server has which key? Four ways to decide that without a table.
//!
//! | hashing | keys that move if one of n servers goes | source |
//! |---|---|---|
//! | modulo | nearly all | |
//! | ring | 1/n, to one server for each of its points | Karger et al., "Consistent Hashing and Random Trees", STOC 1997 |
//! | rendezvous | 1/n, evenly to all others | Thaler and Ravishankar, "Using Name-Based Mappings to Increase Hit Rates", 1998 |
//! | jump | 1/n if it is the last one, and more otherwise | Lamping and Veach, "A Fast, Minimal Memory, Consistent Hash Algorithm", 2014 |

use netsplit::prelude::*;
use netsplit::process::fingerprint;
use netsplit::process::sorted::Map;
use serde::{Deserialize, Serialize};

/// A way to assign keys to servers.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Hashing {
    /// The hash of the key, modulo the number of servers.
    Modulo,
    /// Each server has points on a ring. A key belongs to the next point.
    Ring,
    /// A key belongs to the server with the highest hash of both.
    Rendezvous,
    /// A key jumps to the next server with the right probability, as long as there is one.
    Jump,
}

/// An assignment of keys to servers.
#[derive(Clone, Debug, Hash)]
pub struct Placement {
    hashing: Hashing,
    servers: Vec<NodeId>,
    /// The points of a ring.
    points: Map<u64, NodeId>,
}

impl Placement {
    /// Creates an assignment to `servers`, each with this number of points if there is a ring.
    ///
    /// # Panics
    /// Panics if there is no server.
    pub fn new(hashing: Hashing, servers: &[NodeId], points: u32) -> Self {
        assert!(!servers.is_empty(), "keys need a server");
        let points = if hashing == Hashing::Ring { points.max(1) } else { 0 };
        let of = |&server: &NodeId| (0..points).map(move |point| (hash(server.index(), point), server));
        // A sorted map grows fast only at its end.
        let mut points: Vec<(u64, NodeId)> = servers.iter().flat_map(of).collect();
        points.sort_by_key(|(hash, _)| *hash);
        Placement { hashing, servers: servers.to_vec(), points: points.into_iter().collect() }
    }

    /// Returns the server of a key.
    pub fn server(&self, key: u64) -> NodeId {
        let servers = &self.servers;
        match self.hashing {
            Hashing::Modulo => servers[(hash(key as usize, 0) % servers.len() as u64) as usize],
            Hashing::Ring => self.clockwise(key).next().expect("there is a server"),
            Hashing::Rendezvous => {
                let weight = |server: &&NodeId| fingerprint(&(key, server.index()));
                *servers.iter().max_by_key(weight).expect("there is a server")
            }
            Hashing::Jump => servers[jump(hash(key as usize, 0), servers.len() as u32) as usize],
        }
    }

    /// Returns the servers on the ring from a key on. A server comes once for each of its points.
    ///
    /// With a *bounded load*, a key belongs to the first one that is not full (Mirrokni, Thorup and Zadimoghaddam, "Consistent
    /// Hashing with Bounded Loads", SODA 2018).
    pub fn clockwise(&self, key: u64) -> impl Iterator<Item = NodeId> {
        let start = hash(key as usize, u32::MAX);
        self.points.range(start..).chain(self.points.range(..start)).map(|(_, server)| *server)
    }
}

fn hash(value: usize, point: u32) -> u64 {
    fingerprint(&(value as u64, point)) as u64
}

/// Jump consistent hash, as in the paper: returns a number below `buckets`.
pub fn jump(mut key: u64, buckets: u32) -> u32 {
    let (mut bucket, mut next) = (0, 0);
    while next < i64::from(buckets) {
        bucket = next;
        key = key.wrapping_mul(2_862_933_555_777_941_757).wrapping_add(1);
        next = ((bucket + 1) as f64 * ((1_u64 << 31) as f64 / ((key >> 33) + 1) as f64)) as i64;
    }
    bucket as u32
}

//! The parts of a node's volumes that it has in common with other nodes and other runs.

use crate::{InImage, RootFs, SharedDisks, Volume};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

/// A file system that several nodes mount. It lasts as long as the run.
#[derive(Debug)]
pub struct SharedVolume {
    /// Unique in its scenario.
    pub number: u32,
    /// Its name in messages.
    pub name: String,
    /// The volumes of nodes that can fill it, with their images. The first that has any files does.
    pub fillers: Vec<(InImage, Volume)>,
}

/// Puts a shared volume in the place of a node's own [`Volume`].
#[derive(Clone, Debug)]
pub struct SharedMount {
    /// The target of that volume.
    pub target: PathBuf,
    /// The shared volume.
    pub volume: Arc<SharedVolume>,
    /// The relative path of the part that is mounted, which is empty for the whole.
    pub subpath: PathBuf,
}

/// The shared mounts of a node, and handles on the state behind its volumes.
#[derive(Clone, Debug, Default)]
pub struct Volumes {
    /// The volumes that this node shares.
    pub mounts: Vec<SharedMount>,
    /// The same for all nodes of a run.
    pub disks: SharedDisks,
    /// The real files and directories that have been read, by path. The same for all runs of a scenario.
    pub copies: Arc<Mutex<BTreeMap<PathBuf, Arc<RootFs>>>>,
}

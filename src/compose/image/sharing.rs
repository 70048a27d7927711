//! Finds the volumes that the nodes of a scenario share.

use super::find;
use super::node::volume;
use anyhow::{Context, Result};
use netsplit_linux::{SharedDisks, SharedMount, SharedVolume, Volumes};
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::file::nodes::NodeEntry;
use netsplit_scenario::internal::file::volumes::{Mount, MountKind};
use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

/// The shared volumes of a scenario.
pub struct SharedVolumes {
    by_role: BTreeMap<String, Vec<SharedMount>>,
    common: Volumes,
}

impl SharedVolumes {
    /// # Errors
    /// Fails if an image or a mounted file does not exist.
    pub fn of(scenario: &Scenario) -> Result<SharedVolumes> {
        Ok(SharedVolumes { by_role: shared_mounts(scenario)?, common: Volumes::default() })
    }

    /// Returns the volumes of each role in a new run.
    pub fn for_run(&self) -> impl Fn(&str) -> Volumes {
        let disks = SharedDisks::default();
        move |role| Volumes {
            mounts: self.by_role.get(role).cloned().unwrap_or_default(),
            disks: disks.clone(),
            ..self.common.clone()
        }
    }
}

/// An entry of a role's key `volumes`.
struct Use<'s> {
    role: &'s str,
    node: &'s NodeEntry,
    mount: Mount<'s>,
    /// The source, as the user calls it.
    name: String,
    /// The canonical source of a bind mount.
    real: Option<PathBuf>,
}

impl<'s> Use<'s> {
    fn new(role: &'s str, node: &'s NodeEntry, mount: Mount<'s>, directory: &Path) -> Option<Use<'s>> {
        let (name, real) = match mount.kind {
            MountKind::Anonymous => return None,
            MountKind::Named(name) => (name.to_string(), None),
            MountKind::Of(owner) => (format!("{} of {owner}", mount.target), None),
            MountKind::Path(path) => (path.to_string(), Some(canonical(&directory.join(path)))),
        };
        Some(Use { role, node, mount, name, real })
    }

    /// Returns the path of its source in that of `outer`.
    fn within(&self, outer: &Use<'_>) -> Option<&Path> {
        match (&self.real, &outer.real) {
            (Some(inner), Some(outer)) => inner.strip_prefix(outer).ok(),
            (None, None) if self.name == outer.name => Some(Path::new("")),
            _ => None,
        }
    }

    /// Returns whether separate copies of its source and that of `inner` could differ.
    fn shares_with(&self, inner: &Use<'_>) -> bool {
        let are_two = !std::ptr::eq(self, inner) || self.node.count > Some(1);
        // A named volume that nobody writes still gets the files of only one image.
        let is_constant = self.real.is_some() && self.mount.is_read_only && inner.mount.is_read_only;
        let Some(below) = inner.within(self) else { return false };

        let is_one_node = self.role == inner.role && self.node.count <= Some(1);
        let is_covered = Path::new(self.mount.target).join(below) == Path::new(inner.mount.target);
        // A node that mounts its configuration from among its data must still lose unsynced data.
        let is_part = below != Path::new("") && (self.mount.is_read_only || inner.mount.is_read_only);
        let is_private = is_one_node && (is_covered || is_part);
        are_two && !is_constant && !is_private
    }
}

fn shared_mounts(scenario: &Scenario) -> Result<BTreeMap<String, Vec<SharedMount>>> {
    let mut uses = Vec::new();
    for (role, node) in scenario.nodes() {
        // The client that runs the load of a server must not spare that server's files from crashes.
        if role.ends_with("-load") && scenario.text.find(&["nodes", role]).is_none() {
            continue;
        }
        let mounts = Mount::parse_all(&node.volumes)?;
        uses.extend(mounts.into_iter().filter_map(|mount| Use::new(role, node, mount, &scenario.directory)));
    }
    // A directory comes before those inside it. Docker fills a volume when it creates a container, which Compose does in
    // the order of dependencies. Where that leaves a race, writers win here.
    let ranks = ranks(scenario);
    uses.sort_by_key(|it| {
        (it.real.as_ref().map(|real| real.iter().count()), ranks[it.role], it.mount.is_read_only)
    });

    let (mut mounts, mut rest) = (BTreeMap::<String, Vec<_>>::new(), Vec::from_iter(&uses));
    for number in 0.. {
        let is_shared = |outer: &&Use<'_>| rest.iter().any(|inner| outer.shares_with(inner));
        let Some(outer) = rest.iter().copied().find(is_shared) else { break };
        let group: Vec<&Use<'_>>;
        (group, rest) = rest.into_iter().partition(|it| it.within(outer).is_some());

        let volume = Arc::new(describe(scenario, number, &group)?);
        for member in group {
            let subpath = member.within(outer).expect("it is in the group").join(member.mount.subpath);
            let mount = SharedMount {
                target: member.mount.target.into(),
                volume: volume.clone(),
                subpath: subpath.components().collect(),
            };
            mounts.entry(member.role.into()).or_default().push(mount);
        }
    }
    Ok(mounts)
}

/// Returns the volume behind a group of mounts, the first of which has the outermost source.
fn describe(scenario: &Scenario, number: u32, group: &[&Use<'_>]) -> Result<SharedVolume> {
    let mut fillers = Vec::new();
    let whole = group.iter().filter(|it| it.real == group[0].real);
    for member in whole.filter(|it| it.real.is_some() || it.mount.is_filled) {
        let name = member.node.image.as_ref().context("volumes needs the key `image`")?;
        let image = find(name, scenario.saved_images.get(name).map(String::as_str))?;
        fillers.push((image.launch(scenario, member.node)?.settings, volume(scenario, &member.mount)?));
    }
    Ok(SharedVolume { number, name: group[0].name.clone(), fillers })
}

/// Returns the length of the longest chain of dependencies of each role. Scenarios have no cycles.
fn ranks(scenario: &Scenario) -> BTreeMap<&str, usize> {
    let (nodes, mut ranks) = (scenario.nodes(), BTreeMap::new());
    for _ in &nodes {
        for (role, node) in &nodes {
            let earlier = node.after.keys().filter_map(|other| ranks.get(other.as_str()));
            ranks.insert(*role, earlier.max().map_or(0, |rank| rank + 1));
        }
    }
    ranks
}

/// Resolves a path as far as it exists. A replay may have its files only in the failure file.
fn canonical(path: &Path) -> PathBuf {
    let mut done = PathBuf::new();
    for part in Path::new(".").join(path).components() {
        if part == Component::ParentDir {
            done.pop();
        } else {
            done.push(part);
        }
        done = done.canonicalize().unwrap_or(done);
    }
    done
}

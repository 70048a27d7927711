//! The description of a node: its program, and the other hosts that it can name.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;

/// A command with the files that it needs.
#[derive(Clone, Debug, Default)]
pub struct Program {
    /// A path, or a name to look up in `PATH`.
    pub name: String,
    /// The base of relative paths in `arguments` and `copied`; the current directory by default.
    pub directory: PathBuf,
    /// Files and directories that an argument names are copied in, or mounted if the path is absolute.
    pub arguments: Vec<String>,
    /// Variables, in addition to a few that all programs get.
    pub environment: Vec<(String, String)>,
    /// More paths that are treated like those in `arguments`.
    pub copied: Vec<String>,
    /// Files to create: a path in the node's file system, and the content.
    pub files: Vec<(String, Vec<u8>)>,
    /// Real files and directories that are mounted read-only, at the same path.
    pub mounted: Vec<PathBuf>,
    /// Real directories that are mounted, and put on the search paths that fit their content.
    pub libraries: Vec<PathBuf>,
    /// The duration of each simulated syscall, in nanoseconds.
    pub call_time: u64,
    /// With an image, `name` is one of its files, and the node sees nothing of the real system.
    pub image: Option<crate::InImage>,
    /// The sharing of the image's volumes.
    pub volumes: crate::Volumes,
    /// Canonical paths that are no part of an installation around them, such as the submissions of a class.
    pub private: Vec<PathBuf>,
}

/// The canonical paths of the real files and directories that a node can read.
#[derive(Debug, Default)]
pub struct RealFiles {
    /// Those of the system, and of programs in the user's `PATH`.
    pub installed: BTreeSet<PathBuf>,
    /// All others.
    pub others: BTreeSet<PathBuf>,
}

/// The hosts of a network.
#[derive(Clone, Debug, Default)]
pub struct Hosts {
    /// Each host's address and names. The first name is its hostname. Hosts can share a name.
    pub all: Vec<(Ipv4Addr, Vec<String>)>,
    /// The index of this node in `all`.
    pub own: usize,
    /// More entries of this node's `/etc/hosts`.
    pub extra: Vec<(String, IpAddr)>,
}

impl Hosts {
    /// Returns a network of one host without a name.
    pub fn alone() -> Hosts {
        Hosts { all: vec![(Ipv4Addr::LOCALHOST, vec![String::new()])], ..Hosts::default() }
    }

    /// Returns the address of this node.
    pub fn address(&self) -> Ipv4Addr {
        self.all[self.own].0
    }

    /// Returns the hostname of this node.
    pub fn name(&self) -> &str {
        &self.all[self.own].1[0]
    }

    /// Returns the first content of `/etc/hosts`.
    pub fn file(&self) -> String {
        let mut text = "127.0.0.1 localhost\n::1 ip6-localhost ip6-loopback\n".to_string();
        text.extend(self.extra.iter().map(|(name, address)| format!("{address} {name}\n")));
        text.extend(self.lines().iter().map(|(index, names)| format!("{} {names}", self.all[*index].0)));
        text
    }

    /// Returns a content of `/etc/hosts` without the other hosts, and with this node's current address. All other lines stay.
    pub fn file_without_others(&self, text: &str) -> String {
        let lines = self.lines();
        let edited = |line: &str| {
            let (_, names) = line.split_once(' ').unwrap_or_default();
            match lines.iter().find(|(_, listed)| listed == names) {
                Some((index, _)) => (*index == self.own).then(|| format!("{} {names}", self.address())),
                None => Some(line.to_string()),
            }
        };
        text.split_inclusive('\n').filter_map(edited).collect()
    }

    /// Returns the index of each host in `/etc/hosts`, and its line after the address. Shared names are left to the name server, since
    /// the C library would find only their first line.
    fn lines(&self) -> Vec<(usize, String)> {
        let mut owners = std::collections::BTreeMap::<&str, usize>::new();
        self.all.iter().flat_map(|(_, names)| names).for_each(|name| *owners.entry(name).or_default() += 1);

        let mut lines = Vec::new();
        for (index, (_, names)) in self.all.iter().enumerate() {
            let is_listed = |name: &&str| {
                let is_hidden = self.extra.iter().any(|(extra, _)| extra == name);
                owners[name] == 1 && !is_hidden || index == self.own && *name == self.name()
            };
            let listed: Vec<&str> = names.iter().map(String::as_str).filter(is_listed).collect();
            lines.extend((!listed.is_empty()).then(|| (index, listed.join(" ") + "\n")));
        }
        lines
    }
}

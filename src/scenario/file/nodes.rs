//! The sections `nodes` and `files`: unchanged programs instead of a model.

use super::Scenario;
use super::command_line::CommandLine;
use super::keys::{one_or_more, section, variables};
use super::readiness::{Awaited, Progress, ReadyEntry, awaited};
use super::secrets::Secret;
use super::volumes::{Mount, check_target, copied};
use crate::did_you_mean::unknown;
use anyhow::{Result, anyhow};
use netsplit::checker::files::SPECIFICATIONS;
use netsplit::simulation::{NodeId, World};
use std::collections::BTreeMap;
use std::fs;
use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;
use std::time::Duration;
use toml::Spanned;

/// The name of the model of scenarios that have nodes instead.
pub const PROGRAMS: &str = "programs";

section! {
    /// A node that runs a program, or several such nodes.
    #[derive(Clone, Debug, Default)]
    pub struct NodeEntry {
        /// The program and its arguments. `{name}` and `{index}` are those of the node. Required without `image`, `load` or `final_check`.
        #[serde(default)]
        pub command: Vec<String>,
        /// The container image in which the program runs, such as `"redis:7"`. `command` then replaces the image's `CMD`.
        pub image: Option<String>,
        /// Replaces the image's `ENTRYPOINT`. Unless it is `[]`, it also discards the image's `CMD`.
        pub entrypoint: Option<Vec<String>>,
        /// Replaces the image's `USER`: `"redis"` or `"1000:1000"`.
        pub user: Option<String>,
        /// More groups of the image's user, by name or number: `["staff", "50"]`.
        #[serde(default)]
        pub group_add: Vec<String>,
        /// `true` makes the image's files read-only, except in `volumes` and `tmpfs`.
        #[serde(default)]
        pub read_only: bool,
        /// Replaces the image's `WORKDIR`.
        pub working_dir: Option<String>,
        /// `true` lets the signals that the image's program does not handle end it, as under an init process.
        #[serde(default)]
        pub init: bool,
        /// Volumes of an image: `["data:/data", "./conf:/etc/conf:ro", "/anonymous"]`. Real files are copied.
        #[serde(default)]
        pub volumes: Vec<String>,
        /// Directories of an image that are empty at each start.
        #[serde(default)]
        pub tmpfs: Vec<String>,
        /// The number of such nodes, named `NAME-0`, `NAME-1` and so on. Default: one, named `NAME`.
        pub count: Option<usize>,
        /// `true` marks a client, whose requests are measured. The default nemesis pauses it and hits its links, but never kills it.
        #[serde(default)]
        pub client: bool,
        /// Environment variables: `{ PORT = 80, ID = "{name}" }`.
        #[serde(default, deserialize_with = "variables")]
        pub environment: BTreeMap<String, String>,
        /// Files and directories beside the scenario to copy in, in addition to those that the command names.
        #[serde(default)]
        pub files: Vec<String>,
        /// A directory of libraries, or a list of them, to mount and put on the search paths that fit: `".venv"`, `"node_modules"`.
        #[serde(default, deserialize_with = "one_or_more")]
        pub libraries: Vec<String>,
        /// Files and directories of the real system that the program can read, at the same path.
        #[serde(default, alias = "sees")]
        pub read_only_mounts: Vec<String>,
        /// Files whose content stays out of failure files: `{ "/run/secrets/key" = { file = "key.txt" } }`, or `{ variable = "KEY" }`.
        #[serde(default)]
        pub secrets: BTreeMap<String, Secret>,
        /// `true` leaves `{name}` and `{index}` in `command` and `environment` as they are.
        #[serde(default)]
        pub verbatim: bool,
        /// When the program starts again after it has exited: `"no"`, `"always"`, `"on-failure"` or `"on-failure:3"`.
        pub restart: Option<Spanned<String>>,
        /// The signal of the fault `terminate`. Default: the image's `STOPSIGNAL`, or `"SIGTERM"`.
        pub stop_signal: Option<String>,
        /// The time from `stop_signal` to the kill. Default: `"10s"`.
        #[serde(default, deserialize_with = "super::keys::some_span")]
        pub stop_grace_period: Option<Duration>,
        /// `true` exempts the node from the check "no program fails".
        #[serde(default)]
        pub may_fail: bool,
        /// A fixed IPv4 address. With `count`, that of the first node; the others follow it.
        pub address: Option<Ipv4Addr>,
        /// The hostname, which other nodes can resolve, too. Default: the name of the node.
        pub hostname: Option<String>,
        /// More names of the node. Here and in `hostname`, `{number}` counts the nodes from 1.
        #[serde(default)]
        pub aliases: Vec<String>,
        /// More entries of the node's `/etc/hosts`: `{ "api.example" = "10.0.0.2" }`.
        #[serde(default)]
        pub extra_hosts: BTreeMap<String, IpAddr>,
        /// The time that passes after each simulated syscall, up to `"1s"`. Default: none, or drawn by the default nemesis.
        #[serde(default, deserialize_with = "super::keys::some_span")]
        pub call_time: Option<Duration>,
        /// The sign that the program is ready, such as `{ port = 6379 }`. Faults and `duration` count from when all nodes are.
        pub ready: Option<ReadyEntry>,
        /// The nodes that must be ready before it starts, or a table such as `{ web = "started", migrate = "exited" }`.
        /// `"settled"` is ready, unhealthy or exited.
        #[serde(default, deserialize_with = "awaited")]
        pub after: BTreeMap<String, Awaited>,
        /// A check: each node still makes progress after the faults. `true`, or the text of a line that shows progress.
        pub recovers: Option<Progress>,
        /// A check: `true` reads the assertions of Antithesis' SDKs; see `netsplit guide program-checks`.
        #[serde(default)]
        pub assertions: bool,
        /// A directory of test templates to run: one beside the scenario, or an absolute path in the node. Implies `assertions`.
        pub test_commands: Option<String>,
        /// A command that runs again and again during the faults, whatever its status: a line for `sh`, or a list of words. It replaces
        /// the program of a client. A server gets the client `NAME-load` for it.
        pub load: Option<CommandLine>,
        /// A check: this command succeeds in each node after `duration`, once all nodes are healthy. It is retried for a minute.
        pub final_check: Option<CommandLine>,
        /// A check: the run waits for the program to end, and is inconclusive if it does not. `false` marks an endless client.
        pub ends: Option<bool>,
        /// A check: each node prints a line with this text after the last fault has begun, unless all programs had ended by then.
        pub prints: Option<String>,
        /// A check: no node prints a line with this text.
        pub never_prints: Option<String>,
        /// A check: each node ends with this status.
        pub exit_status: Option<i32>,
        /// A check: the history that these clients print is consistent for this data type, such as `"register"`.
        pub history: Option<Spanned<String>>,
    }
}

section! {
    /// A file that all nodes find in the directory in which they start.
    #[derive(Clone, Debug)]
    pub struct FileEntry {
        /// The path of the file in the working directory of every node. Required.
        pub name: String,
        /// Its content. Required.
        pub text: String,
        /// Its permissions in a volume of an image. Default: `0o644`.
        pub permissions: Option<u32>,
    }
}

/// The max number of nodes that run programs. Each one takes a thread and a few processes.
const MAX_NODES: usize = 1_000;

/// The largest file that becomes a part of the scenario.
const LARGEST: u64 = 200_000;

/// Returns the text of a file, unless it is binary or large.
pub(super) fn small_text(path: &Path) -> Option<String> {
    let is_small = fs::metadata(path).is_ok_and(|file| file.is_file() && file.len() <= LARGEST);
    is_small.then(|| fs::read_to_string(path).ok())?
}

/// Returns the words of the nodes that a scenario attaches if they name small text files.
pub(crate) fn attachable(
    nodes: &BTreeMap<Spanned<String>, NodeEntry>,
    files: &[FileEntry],
    directory: &Path,
) -> Vec<String> {
    let copied: Vec<String> = nodes.values().flat_map(|node| copied(&node.volumes, directory)).collect();
    // An attached file would no longer be executable.
    let is_data = |name: &String| permissions(&directory.join(name)).is_none_or(|mode| mode & 0o100 == 0);
    let named: Vec<String> = nodes.values().flat_map(NodeEntry::named_paths).filter(is_data).collect();
    let commands = nodes.values().filter(|node| node.image.is_none()).flat_map(|node| &node.command);
    let commands = commands.chain(&named);
    let mut names: Vec<&String> =
        commands.chain(nodes.values().flat_map(|node| &node.files)).chain(&copied).collect();
    names.sort();
    names.dedup();
    names.retain(|name| !Path::new(name).is_absolute() && !files.iter().any(|file| file.name == **name));
    names.into_iter().cloned().collect()
}

/// Returns the sections that add the text files which commands name, so that a saved failure contains them.
pub(super) fn attached(
    nodes: &BTreeMap<Spanned<String>, NodeEntry>,
    files: &[FileEntry],
    directory: &Path,
) -> String {
    let section = |name: &String| {
        let text = toml_string(&small_text(&directory.join(name))?);
        super::inputs::record(&directory.join(name));
        let has_image = nodes.values().any(|node| node.image.is_some());
        let permissions = permissions(&directory.join(name))
            .filter(|_| has_image)
            .map(|it| format!("permissions = {it:#o}\n"));
        let permissions = permissions.unwrap_or_default();
        Some(format!(
            "\n[[files]]\nname = {}\ntext = {text}\n{permissions}",
            serde_json::Value::from(name.as_str())
        ))
    };
    attachable(nodes, files, directory).iter().filter_map(section).collect()
}

/// Quotes a text on one line. The escapes of JSON are valid in TOML, which also needs one for DEL.
pub(crate) fn toml_string(text: &str) -> String {
    serde_json::Value::from(text).to_string().replace('\x7f', "\\u007f")
}

/// Returns the permissions that the copy of a file has in a node.
fn permissions(path: &Path) -> Option<u32> {
    let _metadata = fs::metadata(path).ok()?;
    #[cfg(unix)]
    return Some(std::os::unix::fs::MetadataExt::mode(&_metadata) & 0o755 | 0o600);
    #[cfg(not(unix))]
    None
}

impl Scenario {
    /// Returns the path of a program. One beside the scenario is written as in a shell: `./node`.
    pub fn program(&self, name: &str) -> String {
        if name.contains('/') { self.directory.join(name).display().to_string() } else { name.to_string() }
    }

    /// Returns the nodes that run programs, in the order of the file.
    pub fn nodes(&self) -> Vec<(&str, &NodeEntry)> {
        let mut nodes: Vec<_> = self.content.nodes.iter().collect();
        let entries = self.text.get(&["nodes"]).and_then(super::Node::as_table).unwrap_or_default();
        nodes.sort_by_key(|(name, _)| entries.iter().position(|entry| entry.key.span == name.span()));
        nodes.into_iter().map(|(name, node)| (name.get_ref().as_str(), node)).collect()
    }

    /// Returns the `stop_grace_period` of each node that has one.
    pub(super) fn graces(&self, world: &World) -> BTreeMap<NodeId, Duration> {
        let roles = self.nodes().into_iter().filter_map(|(role, node)| Some((role, node.stop_grace_period?)));
        roles.flat_map(|(role, grace)| world.role(role).map(move |node| (node, grace))).collect()
    }

    /// Checks that the scenario has either a model or nodes.
    pub(super) fn check_nodes(&self) -> Result<()> {
        let Some((name, _)) = self.content.nodes.iter().next() else { return Ok(()) };
        if !self.content.model.span().is_empty() {
            return Err(
                self.error(name.span(), "a scenario has either a model or nodes that run programs, not both")
            );
        }
        let mut total: usize = 0;
        for (name, node) in &self.content.nodes {
            if node.command.is_empty() && node.image.is_none() {
                return Err(self.error(
                    name.span(),
                    "expected a program, such as command = [\"redis-server\"], or an `image`",
                ));
            }
            if let Some(history) = &node.history
                && !SPECIFICATIONS.contains(&history.get_ref().as_str())
            {
                return Err(
                    self.error(history.span(), unknown("data type", history.get_ref(), SPECIFICATIONS))
                );
            }
            if node.call_time > Some(Duration::from_secs(1)) {
                return Err(self.error(name.span(), "expected a call_time of at most 1s"));
            }
            if node.count == Some(0) {
                return Err(self.error(name.span(), anyhow!("expected at least one node")));
            }
            total = total.saturating_add(node.count.unwrap_or(1));
            if total > MAX_NODES {
                let problem = format!(
                    "too many nodes: the limit is {MAX_NODES} nodes that run programs, of all roles together"
                );
                return Err(self.setting_error(&["nodes", name.get_ref(), "count"], &problem));
            }
        }
        Ok(())
    }

    /// Refuses the keys that need an image, and those that cannot have one.
    pub(super) fn check_images(&self) -> Result<()> {
        for (role, node) in self.nodes() {
            let error = |key: &str, problem: String| self.setting_error(&["nodes", role, key], &problem);
            let keys = [
                ("entrypoint", node.entrypoint.is_some(), true),
                ("user", node.user.is_some(), true),
                ("group_add", !node.group_add.is_empty(), true),
                ("read_only", node.read_only, true),
                ("working_dir", node.working_dir.is_some(), true),
                ("init", node.init, true),
                ("volumes", !node.volumes.is_empty(), true),
                ("tmpfs", !node.tmpfs.is_empty(), true),
                ("read_only_mounts", !node.read_only_mounts.is_empty(), false),
                ("libraries", !node.libraries.is_empty(), false),
            ];
            match keys.into_iter().find(|(_, is_set, needs)| *is_set && *needs != node.image.is_some()) {
                Some((key, _, true)) => return Err(error(key, format!("{key} needs the key `image`"))),
                Some((key, ..)) => {
                    return Err(error(key, format!("{key} does not apply to an image; use `volumes`")));
                }
                None => {}
            }
            node.tmpfs
                .iter()
                .try_for_each(|path| check_target(path))
                .map_err(|it| error("tmpfs", it.to_string()))?;
            for text in &node.volumes {
                Mount::parse(text).map_err(|problem| error("volumes", problem.to_string()))?;
            }
        }
        Ok(())
    }
}

//! The keys `load` and `final_check` of a node, and the clients in which they run.

use super::Scenario;
use super::command_line::CommandLine;
use super::nodes::NodeEntry;
use super::volumes::{Mount, MountKind};
use anyhow::Result;
use std::path::{Component, Path};
use toml::Spanned;

/// The program of a node that only runs commands. A node ends with its first process, whose stdin never ends.
const IDLE: [&str; 3] = ["sh", "-c", "while :; do read line; done"];

impl NodeEntry {
    /// Returns the words of `load` and `final_check` that may name files beside the scenario. An image brings its own files.
    pub fn named_paths(&self) -> Vec<String> {
        let is_below = |word: &&str| {
            let is_plain = |part| matches!(part, Component::Normal(_) | Component::CurDir);
            Path::new(word).file_name().is_some() && Path::new(word).components().all(is_plain)
        };
        let commands = self.load.iter().chain(&self.final_check).filter(|_| self.image.is_none());
        commands.flat_map(CommandLine::tokens).filter(is_below).map(str::to_string).collect()
    }

    /// Returns whether the node only runs its `load` and its `final_check`.
    pub fn is_idle(&self) -> bool {
        self.command.iter().take(IDLE.len()).eq(IDLE)
    }

    fn has_program(&self) -> bool {
        // An empty list keeps the command of the image, and an empty word discards it.
        let has_entrypoint = self.entrypoint.as_ref().is_none_or(|words| words != &[""]);
        !self.command.is_empty() || self.image.is_some() && has_entrypoint
    }

    fn make_idle_client(&mut self) {
        // A shell gets the user's interpreters that its arguments name.
        self.command = IDLE.map(String::from).into_iter().chain(self.named_paths()).collect();
        self.entrypoint = self.image.as_ref().map(|_| Vec::new());
        (self.client, self.ready) = (true, None);
    }

    /// Moves the load to a new client with the same software. The volumes with the server's data stay its own.
    fn split_off_load(&mut self) -> NodeEntry {
        let is_bound = |text: &&String| {
            Mount::parse(text).is_ok_and(|it| matches!(it.kind, MountKind::Path(_) | MountKind::Anonymous))
        };
        let mut client = NodeEntry {
            load: self.load.take(),
            image: self.image.clone(),
            user: self.user.clone(),
            group_add: self.group_add.clone(),
            working_dir: self.working_dir.clone(),
            environment: self.environment.clone(),
            verbatim: self.verbatim,
            volumes: self.volumes.iter().filter(is_bound).cloned().collect(),
            tmpfs: self.tmpfs.clone(),
            files: self.files.clone(),
            libraries: self.libraries.clone(),
            read_only_mounts: self.read_only_mounts.clone(),
            secrets: self.secrets.clone(),
            extra_hosts: self.extra_hosts.clone(),
            assertions: self.assertions,
            ..NodeEntry::default()
        };
        client.make_idle_client();
        client
    }
}

impl Scenario {
    /// Gives each load a client. In a server, it would die with each kill, and its requests would not cross the network.
    pub(super) fn place_loads(&mut self) -> Result<()> {
        self.check_commands()?;

        let mut clients = Vec::new();
        for (role, node) in &mut self.content.nodes {
            let has_load = node.load.is_some();
            if has_load && node.has_program() && !node.client {
                clients.push((Spanned::new(role.span(), format!("{role}-load")), node.split_off_load()));
            } else if has_load || node.final_check.is_some() && !node.has_program() {
                node.make_idle_client();
            }
        }

        for (name, client) in clients {
            if self.content.nodes.insert(name.clone(), client).is_some() {
                return Err(self
                    .error(name.span(), format!("load: its client needs the name {name}, which is taken")));
            }
        }
        Ok(())
    }

    fn check_commands(&self) -> Result<()> {
        for (role, node) in self.nodes() {
            for (key, command) in [("load", &node.load), ("final_check", &node.final_check)] {
                if command.as_ref().is_some_and(|command| command.tokens().concat().is_empty()) {
                    return Err(
                        self.setting_error(&["nodes", role, key], &format!("{key}: the command is empty"))
                    );
                }
            }
        }
        Ok(())
    }
}

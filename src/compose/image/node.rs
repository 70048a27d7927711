//! Combines the keys of a node with the config of its image, by Docker's rules.

use super::Image;
use super::archive::texts;
use anyhow::{Context, Result, ensure};
use netsplit_linux::{InImage, Source, User, Volume};
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::file::nodes::NodeEntry;
use netsplit_scenario::internal::file::volumes::{Mount, MountKind};
use std::path::{Path, PathBuf};

/// The variables of a node, unless its image sets them. Python needs two to repeat, and to show lines when it prints them.
const DEFAULTS: [&str; 3] = [
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "PYTHONHASHSEED=0",
    "PYTHONUNBUFFERED=1",
];

/// The first process of a node in an image.
pub struct Launch {
    /// The entry point and the command.
    pub command: Vec<String>,
    /// The variables of the image. Later ones replace earlier ones.
    pub environment: Vec<(String, String)>,
    /// Its files and its user.
    pub settings: InImage,
}

impl Image {
    /// Returns how `node` starts in this image.
    ///
    /// # Errors
    /// Names the key that does not fit the image.
    pub fn launch(&self, scenario: &Scenario, node: &NodeEntry) -> Result<Launch> {
        let mut command = node.entrypoint.clone().unwrap_or_else(|| texts(&self.config["Entrypoint"]));
        if command == [""] {
            command.clear();
        }
        match node.command.is_empty() && node.entrypoint.as_ref().is_none_or(Vec::is_empty) {
            true => command.extend(texts(&self.config["Cmd"])),
            false => command.extend(node.command.iter().cloned()),
        }
        ensure!(!command.is_empty(), "the image has no command; set `command`");
        let setting = |own: &Option<String>, key: &str| {
            own.clone().or_else(|| self.config[key].as_str().map(str::to_string)).unwrap_or_default()
        };
        let (user, home) = self.user(&setting(&node.user, "User"), &node.group_add)?;
        let variables = DEFAULTS.map(str::to_string).into_iter().chain([format!("HOME={home}")]);
        let pair = |text: String| text.split_once('=').map(|(name, value)| (name.into(), value.into()));
        let environment = variables.chain(texts(&self.config["Env"])).filter_map(pair).collect();
        let working_directory = Path::new("/").join(setting(&node.working_dir, "WorkingDir"));
        let mut volumes = self.volumes(scenario, node, &working_directory)?;
        volumes.sort_by_key(|volume| volume.target.components().count());
        let settings =
            InImage { root: self.root.clone(), user, working_directory, has_init: node.init, volumes };
        Ok(Launch { command, environment, settings })
    }

    fn volumes(&self, scenario: &Scenario, node: &NodeEntry, directory: &Path) -> Result<Vec<Volume>> {
        let writable = |target: PathBuf, source| Volume { target, source, is_read_only: false };
        let declared = self.config["Volumes"].as_object().into_iter().flat_map(|volumes| volumes.keys());
        let mut volumes: Vec<Volume> =
            declared.map(|path| writable(Path::new("/").join(path), Source::Image)).collect();
        volumes.extend(node.tmpfs.iter().map(|path| writable(path.into(), Source::Memory)));
        for name in &node.files {
            volumes.push(writable(directory.join(name), copy(scenario, name)?));
        }
        for mount in Mount::parse_all(&node.volumes)? {
            let volume = volume(scenario, &mount)?;
            volumes.retain(|declared| declared.target != volume.target);
            volumes.push(volume);
        }
        if node.read_only {
            volumes.push(Volume { target: "/".into(), source: Source::Image, is_read_only: true });
        }
        Ok(volumes)
    }

    /// Returns the user that `NAME` or `NAME:GROUP` stands for, and its home directory. Both can be numbers.
    fn user(&self, text: &str, added_groups: &[String]) -> Result<(User, String)> {
        let rows = |table: &'_ str| -> Vec<Vec<String>> {
            let rows = table.lines().map(|line| line.split(':').map(str::to_string).collect::<Vec<_>>());
            rows.filter(|row| row.len() > 3).collect()
        };
        let (users, groups) = (rows(&self.passwd), rows(&self.group));
        let (name, group) = text.split_once(':').unwrap_or((text, ""));
        let name = if name.is_empty() { "0" } else { name };
        let id = |rows: &[Vec<String>], name: &str, what: &str| {
            let id = rows.iter().find(|row| row[0] == name).map_or(name, |row| &row[2]);
            let id = id.parse::<u32>().ok().or((name == "root").then_some(0));
            id.with_context(|| format!("the image has no {what} {name:?}"))
        };
        let row = users.iter().find(|row| row[0] == name || row[2] == name);
        let gid = if group.is_empty() { row.map_or("0", |row| &row[3]) } else { group };
        let mut user = User::new(id(&users, name, "user")?, id(&groups, gid, "group")?);
        let is_member = |of: &&Vec<String>| {
            group.is_empty() && row.is_some_and(|row| of[3].split(',').any(|it| it == row[0]))
        };
        user.groups = groups.iter().filter(is_member).filter_map(|group| group[2].parse().ok()).collect();
        for name in added_groups {
            user.groups.push(id(&groups, name, "group")?);
        }
        user.groups.sort_unstable();
        Ok((user, row.and_then(|row| row.get(5).cloned()).unwrap_or_else(|| "/".into())))
    }
}

pub(super) fn volume(scenario: &Scenario, mount: &Mount<'_>) -> Result<Volume> {
    let source = match mount.kind {
        _ if !mount.is_filled => Source::Copy(PathBuf::new(), Vec::new()),
        MountKind::Path(name) => copy(scenario, name)?,
        _ => Source::Image,
    };
    Ok(Volume { target: mount.target.into(), source, is_read_only: mount.is_read_only })
}

/// Returns a real file or directory, with those of its files that the scenario contains.
fn copy(scenario: &Scenario, name: &str) -> Result<Source> {
    let below = scenario.content.files.iter().filter_map(|file| {
        let path = Path::new(&file.name).strip_prefix(name).ok()?;
        Some((path.to_path_buf(), file.permissions.unwrap_or(0o644), file.text.clone().into()))
    });
    let files: Vec<_> = below.collect();
    let real = scenario.directory.join(name);
    let exists = real.is_file() || real.is_dir() || !files.is_empty();
    ensure!(exists, "{}: no such file or directory", real.display());
    Ok(Source::Copy(real, files))
}

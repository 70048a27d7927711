//! The initial state of a node that runs in a container image.

use super::{Container, Shown, c_string, system};
use crate::disk::{Content, FileSystem, Image, Kind};
use crate::{InImage, Program, Source};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The files in `/etc` that describe the node. All others are the image's.
const OWN_SETTINGS: [&str; 3] = ["/etc/hosts", "/etc/hostname", "/etc/resolv.conf"];

impl Container {
    pub(super) fn set_image(&mut self, program: &Program, settings: &InImage) -> io::Result<()> {
        let directory = &settings.working_directory;
        self.files.retain(|(path, _)| {
            !path.starts_with("/etc") || OWN_SETTINGS.iter().any(|own| path == Path::new(own))
        });
        self.files
            .extend(program.files.iter().map(|(name, content)| (directory.join(name), content.clone())));
        self.shown.extend(system::DEVICES.map(|device| (device.into(), Shown::File)));
        let mut image = self.first_image(settings)?;
        self.add_mounts(settings, &mut image);
        let mut variables = vec![("HOSTNAME", self.hosts.name())];
        for (name, value) in &program.environment {
            variables.retain(|(old, _)| old != name);
            variables.push((name, value));
        }
        let search = variables.iter().find(|(name, _)| *name == "PATH").map_or("", |(_, path)| path);
        let file = self.find_command(&program.name, search, directory, &mut image)?;
        let variables = variables.iter().map(|(name, value)| c_string(format!("{name}={value}")));
        self.start.environment = variables.collect::<io::Result<_>>()?;
        self.start.arguments =
            [&program.name].into_iter().chain(&program.arguments).map(c_string).collect::<io::Result<_>>()?;
        (self.start.program, self.start.directory) = (c_string(file)?, c_string(directory)?);
        self.start.is_root = true;
        Ok(())
    }

    /// Returns the file of a command. `search` is the value of `PATH`.
    fn find_command(
        &self,
        name: &str,
        search: &str,
        directory: &Path,
        image: &mut Image,
    ) -> io::Result<PathBuf> {
        let search = if name.contains('/') { "" } else { search };
        let mut files = search.split(':').map(|at| directory.join(at).join(name));
        let found = files.clone().find(|file| image.is_executable(file));
        // Another node may yet put it there.
        found.or_else(|| files.find(|file| self.is_shared(&image.canonical(file)))).ok_or_else(|| {
            io::Error::new(ErrorKind::NotFound, format!("the image has no executable file {name}"))
        })
    }

    fn add_mounts(&mut self, settings: &InImage, image: &mut Image) {
        for mount in &mut self.volumes.mounts {
            mount.target = image.canonical(&mount.target);
        }

        let mut loose = Vec::from_iter(self.files.iter().map(|(path, _)| image.canonical(path)));
        self.mounts.insert("/", FileSystem::Overlay, false);
        for volume in &settings.volumes {
            let target = image.canonical(&volume.target);
            let file_system = match volume.source {
                _ if target == Path::new("/") => FileSystem::Overlay,
                // A program can replace the files of the key `files`, which it could not if they were mounts.
                Source::Copy(..) if !volume.is_read_only && self.copied_volumes.contains(&volume.target) => {
                    loose.push(target);
                    continue;
                }
                _ if volume.source.is_empty_volume() => FileSystem::Disk,
                Source::Copy(..) => FileSystem::Bind,
                Source::Image => FileSystem::Disk,
                Source::Memory => FileSystem::Memory,
            };
            // The simulator needs the real `/proc`.
            if !target.starts_with("/proc") {
                self.mounts.insert(target, file_system, volume.is_read_only);
            }
        }

        // A shared volume would cover the node's own files, and a tmpfs would lose them.
        for path in loose {
            if self.is_shared(&path) || self.mounts.is_memory(&path) {
                self.mounts.insert(path, FileSystem::Bind, false);
            }
        }
    }

    /// Returns the files of the first boot.
    pub(super) fn first_image(&self, settings: &InImage) -> io::Result<Image> {
        let mut image = Image::of(&settings.root);
        for directory in ["/dev", "/proc", "/sys"] {
            image.replace_with_directory(Path::new(directory), 0o755);
        }
        image.insert(Path::new("/dev/shm"), Kind::directory(), 0o1777);
        for (path, target) in system::LINKS.iter().filter(|(path, _)| !path.starts_with("/var")) {
            image.insert(Path::new(path), Kind::Link(target.into()), 0o777);
        }

        let mut covered = Vec::new();
        for volume in &settings.volumes {
            let target = image.canonical(&volume.target);
            if matches!(volume.source, Source::Copy(..))
                || covered.iter().any(|outer| target.starts_with(outer))
            {
                let follows_links = self.copied_volumes.contains(&volume.target);
                self.fill(settings, volume, &target, follows_links, &mut image)?;
                covered.push(target);
            } else {
                image.insert(&target, Kind::directory(), 0o755);
            }
        }

        for (path, content) in &self.files {
            // A link such as `/etc/resolv.conf` is replaced.
            let path =
                image.canonical(path.parent().unwrap_or(path)).join(path.file_name().unwrap_or_default());
            image.insert(&path, Kind::File(Content::new(content)), system::permissions(&path));
        }
        Ok(image)
    }

    /// Empties each tmpfs, except for the mounts inside it, and returns the working directory.
    pub(super) fn prepare_image(&self, settings: &InImage, image: &mut Image) -> PathBuf {
        for (target, _) in self.mounts.iter().filter(|(_, mount)| mount.file_system == FileSystem::Memory) {
            let inner = self.mounts.iter().filter(|(path, _)| path.starts_with(target) && *path != target);
            let inner = Vec::from_iter(inner.filter_map(|(path, _)| Some((path, image.find(path)?))));
            image.replace_with_directory(target, 0o1777);
            inner.into_iter().for_each(|(path, ino)| image.link(path, ino));

            // This stands in for the options `uid` and `gid`.
            if target != Path::new("/dev/shm") {
                image.own_from(image.find(target).expect("it was just created"), settings.user.effective());
            }
        }
        image.canonical(&settings.working_directory)
    }
}

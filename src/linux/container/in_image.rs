//! The initial state of a node that runs in a container image.

use super::{Container, Shown, c_string, copy, system};
use crate::disk::{Content, FileSystem, Image, Kind};
use crate::internal::Program;
use crate::{InImage, Source};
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
        self.add_mounts(program, settings, &mut image);
        let mut variables = vec![("HOSTNAME", self.hosts.name())];
        for (name, value) in &program.environment {
            variables.retain(|(old, _)| old != name);
            variables.push((name, value));
        }
        let search = variables.iter().find(|(name, _)| *name == "PATH").map_or("", |(_, path)| path);
        let search = if program.name.contains('/') { "" } else { search };
        let mut files = search.split(':').map(|at| directory.join(at).join(&program.name));
        let file = files.find(|file| image.is_executable(file)).ok_or_else(|| {
            io::Error::new(ErrorKind::NotFound, format!("the image has no executable file {}", program.name))
        })?;
        let variables = variables.iter().map(|(name, value)| c_string(format!("{name}={value}")));
        self.start.environment = variables.collect::<io::Result<_>>()?;
        self.start.arguments =
            [&program.name].into_iter().chain(&program.arguments).map(c_string).collect::<io::Result<_>>()?;
        (self.start.program, self.start.directory) = (c_string(file)?, c_string(directory)?);
        self.start.is_root = true;
        Ok(())
    }

    fn add_mounts(&mut self, program: &Program, settings: &InImage, image: &mut Image) {
        self.mounts.insert("/", FileSystem::Overlay, false);
        for volume in &settings.volumes {
            let target = image.canonical(&volume.target);
            let is_copied_in = |name: &String| settings.working_directory.join(name) == volume.target;
            let file_system = match volume.source {
                _ if target == Path::new("/") => FileSystem::Overlay,
                // A program can replace the files of the key `files`, which it could not if they were mounts.
                Source::Copy(..) if !volume.is_read_only && program.copied.iter().any(is_copied_in) => {
                    continue;
                }
                Source::Copy(..) => FileSystem::Bind,
                Source::Image => FileSystem::Disk,
                Source::Memory => FileSystem::Memory,
            };
            // The simulator needs the real `/proc`.
            if !target.starts_with("/proc") {
                self.mounts.insert(target, file_system, volume.is_read_only);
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
        for volume in &settings.volumes {
            let target = image.canonical(&volume.target);
            let Source::Copy(real, files) = &volume.source else {
                image.insert(&target, Kind::directory(), 0o755);
                continue;
            };
            image.replace_with_directory(&target, 0o755);
            let first = image.find(&target).expect("it was just created");
            if real.exists() {
                copy(real, &target, &mut image)?;
            }
            for (path, permissions, content) in files {
                image.insert(&target.join(path), Kind::File(Content::new(content)), *permissions);
            }
            image.own_from(first, settings.user.effective());
        }
        for (path, content) in &self.files {
            // A link such as `/etc/resolv.conf` is replaced.
            let path =
                image.canonical(path.parent().unwrap_or(path)).join(path.file_name().unwrap_or_default());
            image.insert(&path, Kind::File(Content::new(content)), system::permissions(&path));
        }
        Ok(image)
    }
}

/// Empties the volumes that are memory, and returns the working directory.
pub(super) fn prepare(settings: &InImage, image: &mut Image) -> PathBuf {
    for volume in settings.volumes.iter().filter(|volume| matches!(volume.source, Source::Memory)) {
        let target = image.canonical(&volume.target);
        image.replace_with_directory(&target, 0o1777);
        // This stands in for the options `uid` and `gid`.
        image.own_from(image.find(&target).expect("it was just created"), settings.user.effective());
    }
    image.canonical(&settings.working_directory)
}

//! Gives volumes their first files, and prepares the mounts of shared ones.

use super::{Container, mount_target};
use crate::disk::{Content, Image, Kind, Original, SHARED, Sharing};
use crate::sys::start::Detached;
use crate::{InImage, SharedVolume, Source, Volume};
use std::io;
use std::path::Path;

impl Container {
    /// Puts the files with which a volume begins at a canonical path.
    pub(super) fn fill(
        &self,
        settings: &InImage,
        volume: &Volume,
        at: &Path,
        follows_links: bool,
        image: &mut Image,
    ) -> io::Result<()> {
        image.replace_with_directory(at, 0o755);
        match &volume.source {
            Source::Memory => {}
            source if source.is_empty_volume() => {
                image.own_from(image.find(at).expect("it was just created"), [0; 2])
            }
            Source::Image => {
                if let Some(original) = Original::directory(&settings.root, &volume.target) {
                    image.graft(at, original);
                }
            }
            Source::Copy(real, files) => {
                let (first, owner) =
                    (image.find(at).expect("it was just created"), settings.user.effective());
                if real.is_dir() && follows_links {
                    super::copies::copy(real, at, 0, image)?;
                } else if real.exists() {
                    image.graft(at, Original::copy(self.volumes.copy_of(real)?, owner));
                }
                for (path, permissions, content) in files {
                    image.insert(&at.join(path), Kind::File(Content::new(content)), *permissions);
                }
                image.own_from(first, owner);
            }
        }
        Ok(())
    }

    /// Returns the files of a new shared volume. As in Docker, an empty directory of an image gives only its owner and mode.
    fn first_files(&self, shared: &SharedVolume) -> io::Result<Image> {
        let mut image = Image::shared(shared);
        for (settings, volume) in &shared.fillers {
            let is_empty = match (&volume.source, Original::directory(&settings.root, &volume.target)) {
                (Source::Image, None) => continue,
                (Source::Image, Some(original)) => original.is_empty(),
                _ => false,
            };
            // The links in a mount have not passed the trust boundary.
            self.fill(settings, volume, Path::new(SHARED), false, &mut image)?;
            if !is_empty {
                break;
            }
        }
        Ok(image)
    }

    /// Returns whether a canonical path is in a shared volume.
    pub(super) fn is_shared(&self, path: &Path) -> bool {
        self.volumes.mounts.iter().any(|mount| self.mounts.target_around(path) == Some(&mount.target))
    }

    /// Borrows the shared volumes for a boot with the files `image`, and returns their mounts.
    pub(crate) fn share(&self, image: &mut Image) -> io::Result<(Sharing, Detached)> {
        let (mut sharing, mut detached) = (Sharing::new(self.volumes.disks.clone()), Detached::new());
        sharing.begin_turn();
        if self.volumes.mounts.is_empty() {
            return Ok((sharing, detached));
        }

        for (target, _) in self.mounts.iter() {
            let failed = |name: &str, error: io::Error| {
                io::Error::new(error.kind(), format!("cannot mount {name} at {}: {error}", target.display()))
            };
            if let Some(mount) = self.volumes.mounts.iter().rfind(|mount| mount.target == target) {
                let tree = sharing.mount(mount, || self.first_files(&mount.volume));
                let tree = tree.map_err(|error| failed(&mount.volume.name, error))?;
                // A subpath can turn out to be a file.
                if !tree.metadata()?.is_dir() && image.is_directory(target) {
                    image.insert(target, Kind::File(Content::default()), 0o644);
                }
                detached.insert(mount_target(target)?, tree);
            }
            if let Some(outer) = target.parent().and_then(|parent| self.mounts.target_around(parent)) {
                let provided = sharing.provide(outer, target, image.is_directory(target));
                provided.map_err(|error| failed("a volume", error))?;
            }
        }

        let home = image.canonical(self.start.paths()[0]);
        if let Some(outer) = self.mounts.target_around(&home) {
            // It may be a link that another node has made. If it is unusable, entering it fails.
            let _ = sharing.provide(outer, &home, true);
        }
        Ok((sharing, detached))
    }

    /// Exports the changed files of the shared volumes that the node can write. See [`Image::export`].
    pub(crate) fn export_shared(&self, directory: &Path) -> io::Result<Vec<String>> {
        let mut left_out = Vec::new();
        for mount in
            self.volumes.mounts.iter().filter(|mount| !self.mounts.around(&mount.target).is_read_only)
        {
            left_out.extend(self.volumes.disks.export(mount, directory)?);
        }
        Ok(left_out)
    }
}

impl Source {
    /// Returns whether it is a copy of nothing, as for the option `nocopy`.
    pub(super) fn is_empty_volume(&self) -> bool {
        matches!(self, Source::Copy(real, files) if real.as_os_str().is_empty() && files.is_empty())
    }
}

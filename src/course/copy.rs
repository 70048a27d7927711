//! Temporary copies of submissions that cannot run where they are.

use crate::language::{BUILT, Language};
use crate::solution::{self, PROGRAM};
use crate::{executable, submission};
use anyhow::{Context, Result};
use netsplit_scenario::internal::trust::{Boundary, Resource};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// A copy must not fill the disk.
const MAX_BYTES: u64 = 1 << 30;
const BOM: &[u8] = "\u{feff}".as_bytes();

/// A new directory that only this user can read. Dropping it removes it.
pub(crate) struct Temporary(pub(crate) PathBuf);

impl Temporary {
    pub(crate) fn new() -> Result<Temporary> {
        let above = std::env::temp_dir();
        let failed =
            || format!("cannot create a directory in {}; set TMPDIR to another place", above.display());
        let above = above.canonicalize().with_context(failed)?;
        let builder = &mut fs::DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(builder, 0o700);

        let mut number = 0;
        loop {
            // Nodes see this path, so its length is constant.
            let path = above.join(format!("netsplit-grade-{number:06}"));
            match builder.create(&path) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => number += 1,
                created => return created.map(|()| Temporary(path)).with_context(failed),
            }
        }
    }
}

impl Drop for Temporary {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// The place where a program is compiled and run.
pub struct Place {
    pub directory: PathBuf,
    pub boundary: Boundary,
    /// Why it is a copy, if it is one.
    pub obstacle: Option<&'static str>,
    _copy: Option<Temporary>,
}

impl Place {
    /// Returns the place for the program in `directory`, which is the submission of `boundary` or lies in it.
    pub fn of(directory: &Path, mut boundary: Boundary) -> Result<Place> {
        let real = directory.canonicalize().with_context(|| directory.display().to_string())?;
        let (Some(obstacle), Some(own)) = (obstacle(&real), boundary.own.clone()) else {
            return Ok(Place { directory: directory.into(), boundary, obstacle: None, _copy: None });
        };
        // The boundary would not recognize a copy of hidden tests.
        boundary.check(&[Resource::File(real.clone())].into())?;

        let (temporary, mut bytes_left) = (Temporary::new()?, MAX_BYTES);
        let directory = temporary.0.clone();
        let copied = copy(&real, &directory, &mut bytes_left).and_then(|()| convert_script(&directory));
        copied.with_context(|| {
            format!("{obstacle}, and {} cannot be copied to {}", submission::name(&real), directory.display())
        })?;

        boundary.private.push(own);
        boundary.own = Some(directory.clone());
        Ok(Place { directory, boundary, obstacle: Some(obstacle), _copy: Some(temporary) })
    }
}

fn obstacle(directory: &Path) -> Option<&'static str> {
    let language = solution::language(directory);
    // Scenarios hold the path as text, and Java splits its class path at colons.
    let is_unusable = |c: char| c.is_control() || c == ':' && language == Some(Language::Java);
    if directory.to_str().is_none_or(|path| path.contains(is_unusable)) {
        return Some("a command cannot contain its path");
    }

    match language {
        Some(language) if language.compiler().is_some() => {
            let error = solution::create_built(directory).err()?;
            error.is::<io::Error>().then_some("its directory cannot be written")
        }
        None if is_windows_script(&directory.join(PROGRAM)) => {
            Some("its script has CRLF or a byte order mark")
        }
        _ => None,
    }
}

/// Copies the directories, regular files and links in `from`. Links are not followed.
fn copy(from: &Path, to: &Path, bytes_left: &mut u64) -> io::Result<()> {
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        if entry.file_name() == BUILT {
            continue;
        }

        let (metadata, from, to) = (entry.metadata()?, entry.path(), to.join(entry.file_name()));
        let too_large = || io::Error::other(format!("it has more than {} GiB", MAX_BYTES >> 30));
        *bytes_left = bytes_left.checked_sub(metadata.len()).ok_or_else(too_large)?;
        if metadata.is_dir() {
            fs::create_dir(&to)?;
            copy(&from, &to, bytes_left)?;
        } else if metadata.is_file() {
            fs::copy(from, to)?;
        } else if metadata.is_symlink() {
            #[cfg(unix)]
            std::os::unix::fs::symlink(fs::read_link(from)?, to)?;
        }
    }
    Ok(())
}

fn is_windows_script(file: &Path) -> bool {
    let line = executable::first_line(file).unwrap_or_default();
    line.as_bytes().starts_with(BOM) || line.starts_with("#!") && line.ends_with('\r')
}

fn convert_script(directory: &Path) -> io::Result<()> {
    let file = directory.join(PROGRAM);
    if !is_windows_script(&file) {
        return Ok(());
    }
    let (text, permissions) = (fs::read(&file)?, file.metadata()?.permissions());
    let lines = text.strip_prefix(BOM).unwrap_or(&text).split(|byte| *byte == b'\n');
    let lines: Vec<&[u8]> = lines.map(|line| line.strip_suffix(b"\r").unwrap_or(line)).collect();

    // The file may be read-only.
    fs::remove_file(&file)?;
    fs::write(&file, lines.join(&b'\n'))?;
    fs::set_permissions(file, permissions)
}

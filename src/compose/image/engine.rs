//! Gets images from Docker or Podman.

use super::Image;
use super::cache::{self, Scratch};
use super::store::Store;
use anyhow::{Context, Result, ensure};
use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::process::{Command, Stdio};

/// The words with which the engines deny having an image. Their exit status is the same for all errors.
const MISSING: [&str; 2] = ["no such image", "image not known"];

/// Asks Docker, then Podman. An engine that is installed but cannot answer is added to `errors`.
pub(super) fn find(wanted: &str, errors: &mut BTreeSet<String>) -> Result<Option<Image>> {
    for engine in ["docker", "podman"] {
        let answer =
            Command::new(engine).args(["image", "inspect", "--format", "{{.Id}}", "--", wanted]).output();
        let error = match answer {
            Ok(answer) if answer.status.success() => {
                return get(engine, wanted, String::from_utf8_lossy(&answer.stdout).trim()).map(Some);
            }
            Ok(answer) => format!("{} ({})", String::from_utf8_lossy(&answer.stderr).trim(), answer.status),
            Err(error) if error.kind() == ErrorKind::NotFound => continue,
            Err(error) => error.to_string(),
        };

        if !MISSING.iter().any(|words| error.to_lowercase().contains(words)) {
            errors.insert(format!("`{engine} image inspect` fails: {error}"));
        }
    }
    Ok(None)
}

/// Returns the image that has this `id` in an engine.
fn get(engine: &str, wanted: &str, id: &str) -> Result<Image> {
    // With containerd, the engine's id is that of a manifest, so a file maps it to ours.
    let alias = cache::path(id)?.with_extension("id");
    let known = || cache::load(&fs::read_to_string(&alias).ok()?);
    if let Some(image) = known() {
        return Ok(image);
    }

    // Another process may have had the lock for this image.
    let _lock = cache::lock()?;
    if let Some(image) = known() {
        return Ok(image);
    }

    let archive = Scratch::new("saved")?;
    let image = save(engine, wanted, &archive)
        .with_context(|| format!("`{engine} save {wanted} > {}`", archive.path.display()))?;
    fs::write(alias, &image.id)?;
    Ok(image)
}

fn save(engine: &str, wanted: &str, archive: &Scratch) -> Result<Image> {
    let mut command = Command::new(engine);
    command.args(["save", "--", wanted]).stdout(archive.file.try_clone()?).stderr(Stdio::piped());
    let saved = command.output()?;
    ensure!(saved.status.success(), "{}", String::from_utf8_lossy(&saved.stderr).trim());

    let images = Store::open(&archive.path)?.images()?;
    cache::unpack(&archive.path, images.first().context("it wrote no image")?)
}

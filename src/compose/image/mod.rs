//! Finds container images, and unpacks each once into a cache.

mod archive;
mod cache;
mod compression;
mod engine;
mod layers;
mod node;
mod sharing;
mod store;

pub use node::Launch;
pub use sharing::SharedVolumes;

use anyhow::{Context, Result, bail, ensure};
use netsplit_linux::RootFs;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};

/// An unpacked image.
pub struct Image {
    /// The digest of its config, such as `sha256:12ab`.
    pub id: String,
    /// The section `config` of its config, with keys such as `Cmd`, `Env` and `Healthcheck`.
    pub config: serde_json::Value,
    root: Arc<RootFs>,
    passwd: String,
    group: String,
}

impl Image {
    /// Returns whether it has a file or a directory at an absolute path without links.
    pub(crate) fn has(&self, path: &str) -> bool {
        let below = |index: usize, name: &str| match &self.root.files.get(index)?.kind {
            netsplit_linux::RootKind::Directory(entries) => entries.get(name.as_bytes()).copied(),
            _ => None,
        };
        path.split('/').skip(1).try_fold(0, below).is_some()
    }
}

static PLACES: OnceLock<Vec<PathBuf>> = OnceLock::new();

/// Sets the paths of `--images` for this process. With any, no container engine is asked.
pub fn search_in(places: Vec<PathBuf>) {
    let _ = PLACES.set(places);
}

/// Returns the paths of `--images`.
pub fn places() -> &'static [PathBuf] {
    PLACES.get().map_or(&[], Vec::as_slice)
}

/// Returns the image with the id `saved` if there is one, and else that called `name`. A process always gets the same answer.
///
/// # Errors
/// Says why the image cannot be used, or which command would get it.
pub fn find(name: &str, saved: Option<&str>) -> Result<Arc<Image>> {
    static FOUND: Mutex<BTreeMap<String, Arc<Image>>> = Mutex::new(BTreeMap::new());
    let (mut found, key) = (FOUND.lock().expect("nothing panics with the lock"), format!("{name} {saved:?}"));
    if let Some(image) = found.get(&key) {
        return Ok(image.clone());
    }
    let mut misses = Misses::default();
    for wanted in saved.into_iter().chain([name]) {
        // Both can come from somebody else's failure file, and become arguments of the engine.
        let is_name = wanted.starts_with(|c: char| c.is_ascii_alphanumeric())
            && wanted.chars().all(|c| c.is_ascii_alphanumeric() || "._-/:@".contains(c));
        ensure!(is_name, "expected the name of an image, such as \"redis:7\", not {wanted:?}");

        let image = match cache::load(wanted) {
            Some(image) => Some(image),
            None if places().is_empty() => engine::find(wanted, &mut misses.errors)?,
            None => in_places(wanted, &mut misses)?,
        };
        if let Some(image) = image {
            return Ok(found.entry(key).or_insert(Arc::new(image)).clone());
        }
    }
    bail!(misses.explain(name, saved))
}

/// The reasons why a search has found no image.
#[derive(Default)]
struct Misses {
    /// The names of the other images.
    others: BTreeSet<String>,
    /// The errors of the engines or archives that could not be searched.
    errors: BTreeSet<String>,
}

impl Misses {
    fn explain(self, name: &str, saved: Option<&str>) -> String {
        let saved = saved.map(|id| format!(" (the failure was saved with {id})")).unwrap_or_default();
        let errors: String = self.errors.iter().map(|error| format!("\n{error}")).collect();
        let get =
            format!("netsplit never pulls or builds: run `docker pull {name}` or `docker build -t {name} .`");

        let Some(place) = places().first() else {
            let other = "name a directory of archives with --images DIR";
            return match errors.is_empty() {
                true => format!("neither docker nor podman has the image {name}{saved}\n{get}, or {other}"),
                false => format!(
                    "cannot look for the image {name}{saved}{errors}\nto do without an engine, {other}"
                ),
            };
        };

        let others =
            if self.others.is_empty() { "none".into() } else { Vec::from_iter(self.others).join(", ") };
        let file = place.join(name.replace(['/', ':', '@'], "_") + ".tar");
        format!(
            "--images has no image {name}{saved}; it has {others}{errors}\n{get}, then `docker save -o {} {name}`",
            file.display()
        )
    }
}

/// Returns a name without the parts that engines add by default, or its digest if it has one.
fn short(name: &str) -> &str {
    let name = name.rsplit('@').next().unwrap_or(name);
    let name = ["docker.io/", "library/", "localhost/"]
        .iter()
        .fold(name, |name, it| name.strip_prefix(it).unwrap_or(name));
    name.strip_suffix(":latest").unwrap_or(name)
}

/// Looks in the paths of `--images`.
fn in_places(wanted: &str, misses: &mut Misses) -> Result<Option<Image>> {
    let is_store = |path: &Path| {
        let is_archive =
            |name: &str| [".tar", ".tgz", ".tar.gz", ".tar.zst"].iter().any(|end| name.ends_with(end));
        path.join("oci-layout").is_file() || path.is_file() && is_archive(&path.to_string_lossy())
    };
    let mut stores = Vec::new();
    for place in places() {
        if place.is_file() || is_store(place) {
            stores.push(place.clone());
            continue;
        }
        let entries = fs::read_dir(place).with_context(|| format!("--images {}", place.display()))?;
        let mut paths: Vec<PathBuf> =
            entries.flatten().map(|entry| entry.path()).filter(|path| is_store(path)).collect();
        paths.sort();
        stores.extend(paths);
    }

    for store in stores {
        let place = || store.display().to_string();
        let images = match images_in(&store).with_context(place) {
            // A directory may have other archives, too.
            Err(error) if !places().contains(&store) => {
                misses.errors.insert(format!("skipped {error:#}"));
                continue;
            }
            images => images?,
        };

        for image in images {
            if image.id() == wanted || image.names.iter().any(|name| short(name) == short(wanted)) {
                let unpack = || cache::lock().and_then(|_lock| cache::unpack(&store, &image));
                return cache::load(&image.id()).map_or_else(unpack, Ok).map(Some).with_context(place);
            }
            misses.others.extend(image.names.first().map(|name| short(name).to_string()));
        }
    }
    Ok(None)
}

fn images_in(store: &Path) -> Result<Vec<archive::Listed>> {
    let images = cache::list(store)?;
    ensure!(
        !images.is_empty(),
        "expected images in manifest.json or index.json, as `docker save` writes them"
    );
    Ok(images)
}

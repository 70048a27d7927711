//! The cache of unpacked images. Each is one file, named by its id: the contents of its files, a table, and the offset of that.

use super::Image;
use super::archive::{ARCHITECTURE, Hashed, Listed, digits, texts};
use super::compression::decompressed;
use super::layers::Tree;
use super::store::{Store, is_compressed_file};
use anyhow::{Context, Result, ensure};
use netsplit_linux::RootFs;
use sha2::{Digest, Sha256};
use std::fs::{self, File};
use std::io::{self, BufWriter, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

fn directory() -> Result<PathBuf> {
    // Environment: `XDG_CACHE_HOME` replaces `~/.cache` as the place of unpacked images.
    let base = std::env::var_os("XDG_CACHE_HOME").filter(|base| !base.is_empty()).map(PathBuf::from);
    let base = base.or_else(|| Some(std::env::home_dir()?.join(".cache")));
    Ok(base.context("there is no home directory; set XDG_CACHE_HOME")?.join("netsplit/images-1"))
}

/// Returns the file of an id such as `sha256:12ab`.
pub(super) fn path(id: &str) -> Result<PathBuf> {
    let digits = id.strip_prefix("sha256:").unwrap_or(id);
    let is_digest = digits.len() == 64 && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    ensure!(is_digest, "{id:?} is not the id of an image");
    Ok(directory()?.join(digits))
}

/// Keeps other processes from writing to the cache, until the result is dropped.
pub(super) fn lock() -> Result<File> {
    let directory = directory()?;
    let file = fs::create_dir_all(&directory).and_then(|()| File::create(directory.join("lock")));
    let locked = file.and_then(|file| file.lock().map(|()| file));
    Ok(locked.map_err(|error| unwritable(&directory.join("lock"), &error))?)
}

/// A temporary file of the cache, which is removed when it is dropped. Its owner has the [`lock`].
///
/// A killed process leaves it, and the next one overwrites it.
pub(super) struct Scratch {
    pub(super) path: PathBuf,
    pub(super) file: File,
}

impl Scratch {
    pub(super) fn new(name: &str) -> Result<Scratch> {
        let path = directory()?.join(name);
        Ok(Scratch { file: File::create(&path).map_err(|error| unwritable(&path, &error))?, path })
    }
}

impl Write for Scratch {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes).map_err(|error| unwritable(&self.path, &error))
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.sync_all().map_err(|error| unwritable(&self.path, &error))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // It may have been renamed.
        _ = fs::remove_file(&self.path);
    }
}

fn unwritable(file: &Path, error: &io::Error) -> io::Error {
    let cache = file.parent().unwrap_or(file).display();
    let text = format!("cannot write to the cache {cache}: {error}; set XDG_CACHE_HOME to another directory");
    io::Error::new(error.kind(), text)
}

/// Returns the images of an archive or a layout. The list of a compressed archive takes a whole pass, so it is cached.
pub(super) fn list(store: &Path) -> Result<Vec<Listed>> {
    // A directory can also have results.
    let files =
        if store.is_dir() { vec![store.join("index.json"), store.join("blobs")] } else { vec![store.into()] };
    files.iter().for_each(|file| netsplit_scenario::internal::file::inputs::record(file));

    let cached = is_compressed_file(store).then(|| path_of_list(store)).flatten();
    if let Some(images) = cached.as_ref().and_then(|path| serde_json::from_slice(&fs::read(path).ok()?).ok())
    {
        return Ok(images);
    }

    let images = Store::open(store)?.images()?;
    if let Some(path) = cached {
        // A list that is missing or incomplete only costs another pass.
        let text = serde_json::to_vec(&images)?;
        _ = lock().map(|_lock| fs::write(path, text));
    }
    Ok(images)
}

/// Lists of version 1 may begin with an image for another platform.
const LIST_VERSION: u32 = 2;

/// Reproducible builds give each archive the same time, so the name also depends on its end, where the checksum is.
fn path_of_list(archive: &Path) -> Option<PathBuf> {
    let file = File::open(archive).ok()?;
    let metadata = file.metadata().ok()?;
    let modified = metadata.modified().ok()?;
    let identity = format!("{LIST_VERSION} {:?} {} {modified:?}", archive.file_name()?, metadata.len());
    let end = read(&file, metadata.len().saturating_sub(1 << 16)..metadata.len())?;
    let name = digits(Sha256::new().chain_update(identity).chain_update(end));
    Some(directory().ok()?.join(name).with_extension("list"))
}

fn read(mut file: &File, range: Range<u64>) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    file.seek(SeekFrom::Start(range.start)).ok()?;
    file.take(range.end.checked_sub(range.start)?).read_to_end(&mut bytes).ok().map(|_| bytes)
}

/// Returns an image, unless it is missing or its table is damaged.
pub(super) fn load(id: &str) -> Option<Image> {
    let data = File::open(path(id).ok()?).ok()?;
    let end = data.metadata().ok()?.len().checked_sub(8)?;
    let start = u64::from_le_bytes(read(&data, end..end + 8)?.try_into().ok()?);
    let (config, files): (String, _) = postcard::from_bytes(&read(&data, start..end)?).ok()?;
    let mut tree = Tree(files, start);
    tree.0.first()?;
    let [passwd, group] = ["/etc/passwd", "/etc/group"].map(|path| {
        let bytes = tree.data_of(path.as_bytes()).and_then(|range| read(&data, range));
        String::from_utf8_lossy(&bytes.unwrap_or_default()).into_owned()
    });
    let root = Arc::new(RootFs { data, files: tree.0 });
    Some(Image { id: id.into(), config: serde_json::from_str(&config).ok()?, root, passwd, group })
}

/// Unpacks an image, unless another process has just done so. The caller has the [`lock`].
pub(super) fn unpack(store: &Path, image: &Listed) -> Result<Image> {
    if let Some(image) = load(&image.id()) {
        return Ok(image);
    }
    if !is_compressed_file(store) {
        return flatten(&Store::open(store)?, image);
    }

    // The layers are not stored in the order in which they apply.
    let mut plain = Scratch::new("decompressed")?;
    io::copy(&mut decompressed(File::open(store)?)?, &mut plain)?;
    flatten(&Store::open(&plain.path)?, image)
}

fn flatten(store: &Store, image: &Listed) -> Result<Image> {
    let id = image.id();
    let (target, config) = (path(&id)?, store.json(&image.config, Some(&id))?);
    ensure!(config.is_object(), "its config {} is missing", image.config);
    let [os, architecture] = ["os", "architecture"].map(|key| config[key].as_str().unwrap_or("unknown"));
    ensure!(
        (os, architecture) == ("linux", ARCHITECTURE),
        "the image is for {os}/{architecture}, and this machine runs only linux/{ARCHITECTURE}; pull or build it with --platform linux/{ARCHITECTURE}"
    );
    let digests = texts(&config["rootfs"]["diff_ids"]);
    let has_all_layers = digests.len() == image.layers.len();
    ensure!(has_all_layers, "its config and its manifest have different numbers of layers");

    let (mut tree, mut data) = (Tree::new(), BufWriter::with_capacity(1 << 18, Scratch::new("partial")?));
    for (name, digest) in image.layers.iter().zip(&digests) {
        let layer = store.file(name)?.with_context(|| format!("the layer {name} is missing"))?;
        let mut layer = Hashed(decompressed(layer)?, Sha256::new());
        let applied = tree.apply(&mut layer, &mut data);
        layer.verify(digest).and(applied).with_context(|| format!("the layer {name}"))?;
    }

    data.write_all(&postcard::to_vec(&(config["config"].to_string(), &tree.0))?)?;
    data.write_all(&tree.1.to_le_bytes())?;
    data.flush()?;
    fs::rename(&data.get_ref().path, target)?;
    load(&id).context("cannot read it from the cache")
}

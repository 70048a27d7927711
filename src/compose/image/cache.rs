//! The cache of unpacked images. Each is one file, named by its id: the contents of its files, a table, and the offset of that.

use super::Image;
use super::archive::{ARCHITECTURE, Hashed, Listed, Store, decompressed, texts};
use super::layers::Tree;
use anyhow::{Context, Result, ensure};
use netsplit_linux::RootFs;
use sha2::{Digest, Sha256};
use std::fs::{self, File};
use std::io::{BufWriter, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;

pub(super) fn directory() -> Result<PathBuf> {
    // Environment: `XDG_CACHE_HOME` replaces `~/.cache` as the place of unpacked images.
    let base = std::env::var_os("XDG_CACHE_HOME").filter(|base| !base.is_empty()).map(PathBuf::from);
    let base = base.or_else(|| Some(std::env::home_dir()?.join(".cache")));
    Ok(base.context("there is no home directory; set XDG_CACHE_HOME")?.join("netsplit/images-1"))
}

/// Returns the file of an id such as `sha256:12ab`.
pub(super) fn path(id: &str) -> Result<PathBuf> {
    let digits = id.strip_prefix("sha256:").unwrap_or(id);
    ensure!(
        digits.len() == 64 && digits.bytes().all(|byte| byte.is_ascii_hexdigit()),
        "{id:?} is not the id of an image"
    );
    Ok(directory()?.join(digits))
}

/// Keeps other processes from writing to the cache, until the result is dropped.
pub(super) fn lock() -> Result<File> {
    let directory = directory()?;
    let file = fs::create_dir_all(&directory).and_then(|()| File::create(directory.join("lock")));
    let locked = file.and_then(|file| file.lock().map(|()| file));
    locked.with_context(|| {
        format!("cannot write to {}; set XDG_CACHE_HOME to another directory", directory.display())
    })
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
pub(super) fn unpack(store: &Store, image: &Listed) -> Result<Image> {
    let id = image.id();
    if let Some(image) = load(&id) {
        return Ok(image);
    }
    let (target, config) = (path(&id)?, store.json(&image.config, Some(&id))?);
    ensure!(config.is_object(), "its config {} is missing", image.config);
    let [os, architecture] = ["os", "architecture"].map(|key| config[key].as_str().unwrap_or("unknown"));
    ensure!(
        (os, architecture) == ("linux", ARCHITECTURE),
        "the image is for {os}/{architecture}, and this machine runs only linux/{ARCHITECTURE}; pull or build it with --platform linux/{ARCHITECTURE}"
    );
    let digests = texts(&config["rootfs"]["diff_ids"]);
    ensure!(
        digests.len() == image.layers.len(),
        "its config and its manifest have different numbers of layers"
    );
    // An interrupted run leaves this file, and the next one overwrites it.
    let partial = target.with_file_name("partial");
    let (mut tree, mut data) = (Tree::new(), BufWriter::with_capacity(1 << 18, File::create(&partial)?));
    for (name, digest) in image.layers.iter().zip(&digests) {
        // A layer that is repeated is a link to its first copy.
        let name =
            digests.iter().position(|first| first == digest).map_or(name, |first| &image.layers[first]);
        let is_there = store.read(name, &mut |layer| {
            let mut layer = Hashed(decompressed(layer)?, Sha256::new());
            let applied = tree.apply(&mut layer, &mut data);
            layer.verify(digest).and(applied)
        });
        ensure!(is_there.with_context(|| format!("the layer {name}"))?, "the layer {name} is missing");
    }
    data.write_all(&postcard::to_allocvec(&(config["config"].to_string(), &tree.0))?)?;
    data.write_all(&tree.1.to_le_bytes())?;
    data.into_inner()?.sync_all()?;
    fs::rename(partial, target)?;
    load(&id).context("cannot read it from the cache")
}

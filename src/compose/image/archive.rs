//! Reads the archives of `docker save`, and OCI layouts.

use anyhow::{Context, Result, bail, ensure};
use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::{Component, Path, PathBuf};

/// The architecture of this machine, as images name it.
pub(super) const ARCHITECTURE: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };

/// The largest manifest or config.
const MAX_JSON: u64 = 16 << 20;

/// An archive or a layout.
pub(super) struct Store(pub(super) PathBuf);

/// An image in a [`Store`].
pub(super) struct Listed {
    /// Its tags, and the digests of its manifests.
    pub(super) names: Vec<String>,
    /// The paths of its config and layers in the store.
    pub(super) config: String,
    pub(super) layers: Vec<String>,
}

impl Listed {
    /// Returns the digest of its config, which is the name of that file.
    pub(super) fn id(&self) -> String {
        let name = self.config.rsplit(['/', ':']).next().unwrap_or_default();
        format!("sha256:{}", name.trim_end_matches(".json"))
    }
}

/// A reader that computes the digest of its bytes.
pub(super) struct Hashed<R>(pub(super) R, pub(super) Sha256);

impl<R: Read> Read for Hashed<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).inspect(|count| self.1.update(&buffer[..*count]))
    }
}

impl<R: Read> Hashed<R> {
    /// Reads the rest, and compares the digest.
    pub(super) fn verify(mut self, expected: &str) -> Result<()> {
        io::copy(&mut self, &mut io::sink())?;
        let digits: String = self.1.finalize().iter().map(|byte| format!("{byte:02x}")).collect();
        ensure!(
            expected == format!("sha256:{digits}"),
            "it is damaged: its digest is sha256:{digits}, expected {expected}"
        );
        Ok(())
    }
}

/// Decodes all frames of a zstd stream.
struct Zstd<R>(R, FrameDecoder);

impl<R: BufRead> Read for Zstd<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Zstd(source, frame) = self;
        while frame.can_collect() == 0 {
            if !frame.is_finished() {
                frame
                    .decode_blocks(&mut *source, BlockDecodingStrategy::UptoBlocks(1))
                    .map_err(io::Error::other)?;
            } else if source.fill_buf()?.is_empty() {
                return Ok(0);
            } else {
                match frame.reset(&mut *source) {
                    Err(FrameDecoderError::ReadFrameHeaderError(ReadFrameHeaderError::SkipFrame {
                        length,
                        ..
                    })) => {
                        io::copy(&mut source.take(length.into()), &mut io::sink())?;
                    }
                    result => result.map_err(io::Error::other)?,
                }
            }
        }
        frame.read(buffer)
    }
}

fn is_compressed(head: &[u8]) -> bool {
    matches!(head, [0x1f, 0x8b, ..] | [0x28, 0xb5, 0x2f, 0xfd, ..])
}

pub(super) fn decompressed<'r>(reader: impl Read + 'r) -> io::Result<Box<dyn Read + 'r>> {
    let mut reader = BufReader::with_capacity(1 << 16, reader);
    Ok(match reader.fill_buf()? {
        head if !is_compressed(head) => Box::new(reader),
        [0x1f, ..] => Box::new(flate2::bufread::MultiGzDecoder::new(reader)),
        _ => Box::new(Zstd(reader, FrameDecoder::new())),
    })
}

type Work<'w> = &'w mut dyn FnMut(&mut dyn Read) -> Result<()>;

/// Returns whether an archive has the file `name`, after `work` has read it.
fn read_entry<R: Read>(entries: tar::Entries<'_, R>, name: &Path, work: Work<'_>) -> Result<bool> {
    for entry in entries {
        let mut entry = entry.context("expected a complete tar archive")?;
        if entry.path()?.components().filter(|part| *part != Component::CurDir).eq(name.components()) {
            return work(&mut entry).map(|()| true);
        }
    }
    Ok(false)
}

fn blob(descriptor: &Value) -> String {
    format!("blobs/{}", descriptor["digest"].as_str().unwrap_or_default().replace(':', "/"))
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub(super) fn texts(value: &Value) -> Vec<String> {
    list(value).iter().filter_map(Value::as_str).map(str::to_string).collect()
}

impl Store {
    /// Returns whether there is a file `name`, after `work` has read it.
    pub(super) fn read(&self, name: &str, work: Work<'_>) -> Result<bool> {
        let name = Path::new(name);
        ensure!(
            name.components().all(|part| matches!(part, Component::Normal(_))),
            "{name:?} is not inside of it"
        );
        if self.0.is_dir() {
            let path = self.0.join(name);
            return if path.is_file() { work(&mut File::open(path)?).map(|()| true) } else { Ok(false) };
        }
        let mut file = BufReader::new(File::open(&self.0)?);
        match is_compressed(file.fill_buf()?) {
            true => read_entry(tar::Archive::new(decompressed(file)?).entries()?, name, work),
            false => read_entry(tar::Archive::new(file).entries_with_seek()?, name, work),
        }
    }

    /// Returns the content of a JSON file, or null if there is none.
    pub(super) fn json(&self, name: &str, digest: Option<&str>) -> Result<Value> {
        let mut bytes = Vec::new();
        if !self.read(name, &mut |file| Ok(file.take(MAX_JSON).read_to_end(&mut bytes).map(drop)?))? {
            return Ok(Value::Null);
        }
        let verified = digest.map_or(Ok(()), |digest| Hashed(&bytes[..], Sha256::new()).verify(digest));
        verified.and_then(|()| Ok(serde_json::from_slice(&bytes)?)).with_context(|| name.to_string())
    }

    /// Returns its images. Among those of one name, that for this platform comes first.
    pub(super) fn images(&self) -> Result<Vec<Listed>> {
        let (index, saved) = (self.json("index.json", None)?, self.json("manifest.json", None)?);
        if index.is_null() && saved.is_null() {
            bail!("expected manifest.json or index.json in it, as `docker save` writes them");
        }
        let mut images = Vec::new();
        for descriptor in list(&index["manifests"]) {
            let keys = ["io.containerd.image.name", "org.opencontainers.image.ref.name"];
            let mut names: Vec<String> = keys
                .iter()
                .filter_map(|key| descriptor["annotations"][key].as_str())
                .map(str::to_string)
                .collect();
            // The name may be only a tag.
            let stem = self.0.file_stem().unwrap_or_default().to_string_lossy();
            names.extend(names.last().map(|tag| format!("{stem}:{tag}")));
            self.add_manifest(descriptor, names, &mut images)?;
        }
        images.extend(list(&saved).iter().map(|image| Listed {
            names: texts(&image["RepoTags"]),
            config: image["Config"].as_str().unwrap_or_default().into(),
            layers: texts(&image["Layers"]),
        }));
        Ok(images)
    }

    fn add_manifest(
        &self,
        descriptor: &Value,
        mut names: Vec<String>,
        images: &mut Vec<Listed>,
    ) -> Result<()> {
        let digest = descriptor["digest"].as_str().context("expected a digest for each manifest")?;
        let manifest = self.json(&blob(descriptor), Some(digest))?;
        names.push(digest.into());
        let mut platforms = list(&manifest["manifests"]).to_vec();
        platforms.sort_by_key(|it| {
            (it["platform"]["os"] != "linux", it["platform"]["architecture"] != ARCHITECTURE)
        });
        platforms.iter().try_for_each(|platform| self.add_manifest(platform, names.clone(), images))?;
        if manifest["config"].is_object() {
            let layers = list(&manifest["layers"]).iter().map(blob).collect();
            images.push(Listed { names, config: blob(&manifest["config"]), layers });
        }
        Ok(())
    }
}

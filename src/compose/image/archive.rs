//! Lists the images in the archives of `docker save`, and in OCI layouts.

use super::store::{MAX_JSON, Store};
use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::io::{self, Read};

/// The architecture of this machine, as images name it.
pub(super) const ARCHITECTURE: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };

/// An image in a [`Store`].
#[derive(Serialize, Deserialize)]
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
        let actual = format!("sha256:{}", digits(self.1));
        ensure!(actual == expected, "it is damaged: its digest is {actual}, expected {expected}");
        Ok(())
    }
}

pub(super) fn digits(digest: Sha256) -> String {
    digest.finalize().iter().map(|byte| format!("{byte:02x}")).collect()
}

fn blob(descriptor: &Value) -> String {
    format!("blobs/{}", descriptor["digest"].as_str().unwrap_or_default().replace(':', "/"))
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Returns the descriptors of an index, with those for this platform first.
fn manifests(index: &Value) -> Vec<&Value> {
    let is_foreign = |descriptor: &&Value| {
        let platform = &descriptor["platform"];
        platform.is_object() && (platform["os"] != "linux" || platform["architecture"] != ARCHITECTURE)
    };
    let (foreign, own): (Vec<_>, Vec<_>) = list(&index["manifests"]).iter().partition(is_foreign);
    [own, foreign].concat()
}

pub(super) fn texts(value: &Value) -> Vec<String> {
    list(value).iter().filter_map(Value::as_str).map(str::to_string).collect()
}

impl Store {
    /// Returns the content of a JSON file, or null if there is none.
    pub(super) fn json(&self, name: &str, digest: Option<&str>) -> Result<Value> {
        let Some(file) = self.file(name)? else { return Ok(Value::Null) };
        let mut bytes = Vec::new();
        file.take(MAX_JSON).read_to_end(&mut bytes)?;

        let verified = digest.map_or(Ok(()), |digest| Hashed(&bytes[..], Sha256::new()).verify(digest));
        verified.and_then(|()| Ok(serde_json::from_slice(&bytes)?)).with_context(|| name.to_string())
    }

    /// Returns its images. Among those of one name, that for this platform comes first.
    pub(super) fn images(&self) -> Result<Vec<Listed>> {
        let (index, saved) = (self.json("index.json", None)?, self.json("manifest.json", None)?);
        let mut images = Vec::new();
        for descriptor in manifests(&index) {
            let keys = ["io.containerd.image.name", "org.opencontainers.image.ref.name"];
            let annotated = keys.iter().filter_map(|key| descriptor["annotations"][key].as_str());
            let mut names: Vec<String> = annotated.map(str::to_string).collect();
            // The name may be only a tag.
            let stem = self.path.file_stem().unwrap_or_default().to_string_lossy();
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
        for platform in manifests(&manifest) {
            self.add_manifest(platform, names.clone(), images)?;
        }
        if manifest["config"].is_object() {
            let layers = list(&manifest["layers"]).iter().map(blob).collect();
            images.push(Listed { names, config: blob(&manifest["config"]), layers });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_manifest_for_this_platform_comes_first() {
        let of = |os, architecture| json!({ "platform": { "os": os, "architecture": architecture } });
        let index = json!({ "manifests": [of("linux", "s390x"), of("windows", ARCHITECTURE), of("linux", ARCHITECTURE)] });
        assert_eq!(manifests(&index)[0], &of("linux", ARCHITECTURE));
    }
}

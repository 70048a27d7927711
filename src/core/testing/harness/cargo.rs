//! How Cargo has built this program.
//!
//! Cargo tells a test neither its target nor its features, so they come from its fingerprint in the build directory. That is no
//! stable interface, and callers must do without.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::{env, fs};

/// The start of the name of a fingerprint, and the flag that selects its kind of target.
const KINDS: [(&str, &str); 5] = [
    ("test-integration-test-", "test"),
    ("test-example-", "example"),
    ("test-bench-", "bench"),
    ("test-bin-", "bin"),
    ("test-lib-", "lib"),
];

/// A target that was built as a test.
pub(crate) struct Target {
    pub(super) package: String,
    pub(in crate::testing) kind: &'static str,
    pub(in crate::testing) name: String,
    /// The name of the directory of its profile.
    profile: String,
    features: Vec<String>,
    declares_default: bool,
}

impl Target {
    pub(in crate::testing) fn current() -> Option<&'static Target> {
        static CURRENT: LazyLock<Option<Target>> = LazyLock::new(|| Target::of(&executable()));
        CURRENT.as_ref()
    }

    fn of(program: &Path) -> Option<Target> {
        let profile = profile_of(program)?;
        let (package, directory) = fingerprints(program, profile)?;
        let file = file_names(&directory).find(|name| name.ends_with(".json"))?;
        let (prefix, kind) = KINDS.into_iter().find(|(prefix, _)| file.starts_with(prefix))?;

        let text = fs::read_to_string(directory.join(&file)).ok()?;
        Some(Target {
            package,
            kind,
            name: file.strip_prefix(prefix)?.strip_suffix(".json")?.to_string(),
            profile: profile.file_name()?.to_str()?.to_string(),
            features: list(&text, "features")?,
            declares_default: list(&text, "declared_features")?.iter().any(|it| it == "default"),
        })
    }

    /// Returns the flags that build it again.
    pub(super) fn flags(&self, is_nextest: bool) -> Vec<String> {
        let Target { package, kind, name, .. } = self;
        let mut flags = vec![format!("-p {package}")];
        flags.push(if *kind == "lib" { "--lib".to_string() } else { format!("--{kind} {name}") });

        match self.profile.as_str() {
            "debug" => {}
            "release" => flags.push("--release".to_string()),
            profile if is_nextest => flags.push(format!("--cargo-profile {profile}")),
            profile => flags.push(format!("--profile {profile}")),
        }

        let others = Vec::from_iter(self.features.iter().map(String::as_str).filter(|it| *it != "default"));
        if self.declares_default && others.len() == self.features.len() {
            flags.push("--no-default-features".to_string());
        }
        if !others.is_empty() {
            flags.push(format!("--features {}", others.join(",")));
        }
        flags
    }
}

pub(super) fn executable() -> PathBuf {
    env::current_exe().unwrap_or_default()
}

/// Returns a directory such as `target/debug`, if Cargo has built this program as a test.
pub(super) fn profile_directory() -> Option<PathBuf> {
    profile_of(&executable()).map(PathBuf::from)
}

/// Cargo puts tests into `target/debug/deps` or `examples`, and since 1.100 into `target/debug/build/PACKAGE/HASH/out`.
fn profile_of(program: &Path) -> Option<&Path> {
    let directory = program.parent()?;
    let depth = match directory.file_name()?.to_str()? {
        "deps" => 1,
        // `cargo run` starts a copy without the hash.
        "examples" if hash_of(program).is_some() => 1,
        "out" if directory.ancestors().nth(3)?.ends_with("build") => 4,
        _ => return None,
    };
    directory.ancestors().nth(depth)
}

fn hash_of(program: &Path) -> Option<&str> {
    let (_, hash) = program.file_stem()?.to_str()?.rsplit_once('-')?;
    (hash.len() == 16 && u64::from_str_radix(hash, 16).is_ok()).then_some(hash)
}

/// Returns the package of a program, and the directory of its fingerprint.
fn fingerprints(program: &Path, profile: &Path) -> Option<(String, PathBuf)> {
    let directory = program.parent()?;
    if directory.ends_with("out") {
        let package = directory.ancestors().nth(2)?.file_name()?.to_str()?;
        return Some((package.to_string(), directory.with_file_name("fingerprint")));
    }

    let all = profile.join(".fingerprint");
    let suffix = format!("-{}", hash_of(program)?);
    file_names(&all).find_map(|name| Some((name.strip_suffix(&suffix)?.to_string(), all.join(&name))))
}

fn file_names(directory: &Path) -> impl Iterator<Item = String> + use<> {
    let entries = fs::read_dir(directory).into_iter().flatten();
    entries.filter_map(|entry| entry.ok()?.file_name().into_string().ok())
}

/// Reads a field such as `"features":"[\"a\", \"b\"]"`.
fn list(json: &str, key: &str) -> Option<Vec<String>> {
    let (_, rest) = json.split_once(&format!(r#""{key}":"["#))?;
    let (items, _) = rest.split_once(']')?;
    Some(items.split(r#"\""#).skip(1).step_by(2).map(str::to_string).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_are_in_the_directory_of_their_profile_in_old_and_new_versions_of_cargo() {
        for (program, profile) in [
            ("/a/target/debug/deps/store-1f", Some("/a/target/debug")),
            ("/a/target/debug/build/store/1f/out/store-1f", Some("/a/target/debug")),
            ("/a/target/debug/examples/store-0123456789abcdef", Some("/a/target/debug")),
            ("/a/target/debug/examples/store-add", None),
            ("/a/target/debug/store", None),
            ("/home/out/store", None),
        ] {
            assert_eq!(profile_of(Path::new(program)), profile.map(Path::new), "{program}");
        }
    }

    #[test]
    fn this_version_of_cargo_tells_the_target_and_its_features() {
        let flags = Target::current().expect("a fingerprint").flags(false).join(" ");
        assert!(flags.starts_with("-p netsplit --lib"), "{flags}");
        assert_eq!(flags.contains("checker"), cfg!(feature = "checker"), "{flags}");
    }
}

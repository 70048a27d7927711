//! Finds and checks the simulator as WebAssembly, which `models/site` builds.
//!
//! It is a file beside the command and not a part of it, because that would compile all models twice in the first build.

use anyhow::{Context, Result, bail, ensure};
use netsplit::ENGINE;
use netsplit_scenario::internal::runner::Runner;
use std::path::{Path, PathBuf};
use std::{env, fs};

/// Its name on a site.
pub(super) const FILE: &str = "netsplit.wasm";
/// The name of its copy for pages without a server, which browsers let read only scripts.
pub(super) const SCRIPT: &str = "netsplit.wasm.js";

const INSTALLED: &str = "share/netsplit/netsplit.wasm";
const VERSION: &str = env!("CARGO_PKG_VERSION");

const HOW_TO_BUILD: &str = "\
Wheels and archives contain it. To build it, run this in the source of this version:
  rustup target add wasm32-wasip1
  cargo build --profile site --target wasm32-wasip1 -p netsplit-site --lib
Then add `--wasm target/wasm32-wasip1/site/netsplit_site.wasm`";

/// Returns the reason if the WebAssembly cannot run a scenario.
pub(super) fn why_not_in_browser(runner: &Runner) -> Option<&'static str> {
    if runner.model.runs_programs() {
        return Some("browsers cannot run programs");
    }
    if runner.scenario.has_secret_table() {
        return Some("its table is a secret, which Git ignores or only its owner may read");
    }
    let is_built_in = runner.model.path().is_some_and(|path| path.starts_with("netsplit_models_"));
    (!is_built_in).then_some("the simulator for browsers has only the built-in models")
}

/// Reads this file, or else the installed one. Another version would give other runs than the pages show.
pub(super) fn read(file: Option<&Path>) -> Result<Vec<u8>> {
    let path = path(file)?;
    let shown = path.display();
    netsplit_scenario::internal::file::inputs::record(&path);
    let module = fs::read(&path).with_context(|| format!("{shown}: cannot read the WebAssembly"))?;

    let Some((version, engine)) = version_of(&module) else {
        bail!("{shown}: expected the WebAssembly of netsplit {VERSION}\n{HOW_TO_BUILD}");
    };
    ensure!(
        (version, engine) == (VERSION, ENGINE),
        "{shown} is from netsplit {version}, engine {engine}; expected the WebAssembly of {VERSION}, engine {ENGINE}\n{HOW_TO_BUILD}"
    );
    Ok(module)
}

/// Returns this file, or else the installed one.
pub(super) fn path(file: Option<&Path>) -> Result<PathBuf> {
    file.map_or_else(installed, |file| Ok(file.to_path_buf()))
}

/// Looks beside the executable, as in an archive, and beside its directory `bin`. On Windows, `pip install --user` has one more level.
fn installed() -> Result<PathBuf> {
    let executable =
        env::current_exe().and_then(fs::canonicalize).context("cannot find this command; add --wasm FILE")?;
    let levels = if cfg!(windows) { 3 } else { 2 };
    let mut path = PathBuf::new();
    for directory in executable.ancestors().skip(1).take(levels) {
        path = directory.join(INSTALLED);
        if path.exists() {
            return Ok(path);
        }
    }
    bail!(
        "--out needs the simulator as WebAssembly, which is not installed\n{HOW_TO_BUILD}, or copy that file to\n  {}",
        path.display()
    )
}

/// Returns the version and the engine from the custom sections of a module, unless it is truncated.
fn version_of(module: &[u8]) -> Option<(&str, u32)> {
    const CUSTOM: u8 = 0;
    let mut rest = module.strip_prefix(b"\0asm\x01\0\0\0")?;
    let (mut version, mut engine) = (None, None);
    while let Some((id, sized)) = rest.split_first() {
        let (section, after) = split_sized(sized)?;
        match split_sized(section).filter(|_| *id == CUSTOM) {
            Some((b"netsplit-version", content)) => version = str::from_utf8(content).ok(),
            Some((b"netsplit-engine", content)) => engine = content.try_into().ok().map(u32::from_le_bytes),
            _ => {}
        }
        rest = after;
    }
    version.zip(engine)
}

/// Reads a length in LEB128, and splits the rest after that many bytes.
fn split_sized(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (digits, rest) = bytes.split_at(1 + bytes.iter().take(5).position(|byte| byte & 0x80 == 0)?);
    rest.split_at_checked(digits.iter().rev().fold(0, |length, byte| length << 7 | usize::from(byte & 0x7f)))
}

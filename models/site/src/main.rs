//! Builds the simulator for browsers and runs `netsplit lab --out DIR` with it: `cargo run --release -p netsplit-site -- DIR`.
//!
//! With `--draft` after the directory, the simulator is not optimized: it compiles sooner, and is several times as large.

use anyhow::{Result, bail, ensure};
use std::env;
use std::path::{self, Path, PathBuf};
use std::process::Command;

const TARGET: &str = "wasm32-unknown-unknown";

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let (site, profile, built) = match &arguments[..] {
        [site] if !site.starts_with('-') => (site, "site", "site"),
        [site, flag] if flag == "--draft" => (site, "dev", "debug"),
        _ => bail!(
            "expected the output directory, as in `cargo run --release -p netsplit-site -- site [--draft]`"
        ),
    };

    let mut build =
        cargo(&["build", "--profile", profile, "--target", TARGET, "-p", "netsplit-site", "--lib"]);
    ensure!(
        build.status()?.success(),
        "the simulator cannot be compiled for the browser; `rustup target add {TARGET}` installs what it needs"
    );

    let target = PathBuf::from(env::var_os("CARGO_TARGET_DIR").unwrap_or("target".into()));
    let wasm = target.join(TARGET).join(built).join("netsplit_site.wasm");
    let mut lab = cargo(&["run", "--release", "--", "lab"]);
    lab.arg("--out").arg(path::absolute(site)?).arg("--wasm").arg(wasm);
    ensure!(lab.status()?.success(), "{site}: cannot write the site");
    Ok(())
}

/// Returns a command that runs in the root of the workspace.
fn cargo(arguments: &[&str]) -> Command {
    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or("cargo".into()));
    cargo.args(arguments).current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../.."));
    cargo
}

//! Lists the pages and the pictures of the manual, for `manual.rs` to include.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn main() -> io::Result<()> {
    let variable = |name: &str| PathBuf::from(env::var_os(name).expect("Cargo sets it"));
    // A package has a copy. In a checkout without symbolic links, `docs` is a file.
    let candidates = ["docs", "../../docs"].map(|path| variable("CARGO_MANIFEST_DIR").join(path));
    let docs = candidates
        .iter()
        .find(|path| path.is_dir())
        .ok_or(io::Error::other("the directory `docs` is missing"))?;
    println!("cargo::rerun-if-changed={}", docs.display());
    list(docs, ".md", &variable("OUT_DIR").join("manual.rs"))?;
    list(&docs.join("figures"), ".svg", &variable("OUT_DIR").join("pictures.rs"))
}

/// Writes the name and the text of each file in `directory` that has this extension to `out`.
fn list(directory: &Path, extension: &str, out: &Path) -> io::Result<()> {
    let mut entries = Vec::new();
    for file in fs::read_dir(directory)? {
        let file = file?;
        // This is the sidebar of the book, and no page.
        if file.file_name() == "SUMMARY.md" {
            continue;
        }
        if let Some(name) = file.file_name().to_str().and_then(|name| name.strip_suffix(extension)) {
            entries.push(format!("({name:?}, include_str!({:?}))", file.path()));
        }
    }
    entries.sort();
    fs::write(out, format!("&[{}]", entries.join(",")))
}

//! Lists the pages of `reports/`, and the files that they link to, for `main.rs` to include.
//!
//! The command and its sites know a page by its name alone. So the list and its links leave out `studies/` and `figures/`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn main() -> io::Result<()> {
    let variable = |name: &str| PathBuf::from(env::var_os(name).expect("Cargo sets it"));
    let package = variable("CARGO_MANIFEST_DIR");
    // In a checkout without symbolic links, `reports` is a file.
    let reports =
        [package.join("reports"), package.join("../reports")].into_iter().find(|path| path.is_dir());
    let reports = reports.ok_or_else(|| io::Error::other("the directory `reports` is missing"))?;
    println!("cargo::rerun-if-changed={}", reports.display());

    let mut files = pages(&reports)?;
    files.append(&mut pages(&reports.join("studies"))?);

    let mut entries = BTreeMap::new();
    for (name, text) in &files {
        entries.insert(name.as_str(), format!("{text:?}"));
        for link in links(text) {
            let figure = reports.join("figures").join(link);
            if is_text(link) && !link.starts_with("..") && figure.is_file() {
                entries.insert(link, format!("include_str!({figure:?})"));
            }
        }
    }

    let list: String = entries.iter().map(|(name, text)| format!("({name:?}, {text}),\n")).collect();
    fs::write(variable("OUT_DIR").join("lessons.rs"), format!("&[\n{list}]"))
}

/// Returns the names of the pages in a directory, with their texts.
fn pages(directory: &Path) -> io::Result<BTreeMap<String, String>> {
    let mut pages = BTreeMap::new();
    for entry in fs::read_dir(directory)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if !name.ends_with(".md") {
            continue;
        }

        let mut text = fs::read_to_string(directory.join(&name))?;
        if directory.ends_with("studies") {
            text = text.replace("](../", "](");
        }
        pages.insert(name, text.replace("](studies/", "](").replace("](figures/", "]("));
    }
    Ok(pages)
}

fn links(text: &str) -> impl Iterator<Item = &str> {
    text.split("](").skip(1).filter_map(|rest| rest.split(')').next())
}

fn is_text(file: &str) -> bool {
    [".md", ".svg", ".csv"].iter().any(|extension| file.ends_with(extension))
}

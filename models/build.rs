//! Lists the lessons of `reports/`, and the files that they link to, for `main.rs` to include.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn main() -> io::Result<()> {
    let variable = |name: &str| PathBuf::from(env::var_os(name).expect("Cargo sets it"));
    let package = variable("CARGO_MANIFEST_DIR");
    // In a checkout without symbolic links, `reports` is a file.
    let folder = [package.join("reports"), package.join("../reports")].into_iter().find(|path| path.is_dir());
    let folder = folder.ok_or_else(|| io::Error::other("the directory `reports` is missing"))?;
    println!("cargo::rerun-if-changed={}", folder.display());
    let entry = |file: &String| format!("({file:?}, include_str!({:?})),\n", folder.join(file));
    let entries: String = files(&folder)?.iter().map(entry).collect();
    fs::write(variable("OUT_DIR").join("lessons.rs"), format!("&[\n{entries}]"))
}

fn files(folder: &Path) -> io::Result<BTreeSet<String>> {
    let is_text = |file: &str| [".md", ".svg", ".csv"].iter().any(|ending| file.ends_with(ending));
    let mut files = BTreeSet::new();
    for entry in fs::read_dir(folder)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if !name.ends_with(".md") {
            continue;
        }
        let text = fs::read_to_string(folder.join(&name))?;
        let links = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
        let links =
            links.filter(|link| is_text(link) && !link.starts_with("..") && folder.join(link).is_file());
        files.extend(links.map(str::to_string).chain([name]));
    }
    Ok(files)
}

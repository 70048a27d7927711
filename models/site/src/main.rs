//! Writes the site: `cargo run --release -p netsplit-site -- DIR`. Any web server can serve the directory, and it works without one.
//!
//! It has the lessons of `reports/` with their runs, the manual, a page for each scenario, and the known bugs as exercises. Pages run the
//! simulator in the browser. With `--draft` after the directory, it is not optimized: it compiles sooner, and is several times as large.

use anyhow::{Context, Result, bail};
use netsplit::page::{Engine, Page};
use netsplit_command::{Course, Listed, Portable, contents, exercise, exercise_page, manual_pages};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

const TARGET: &str = "wasm32-unknown-unknown";

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let (directory, is_draft) = match &arguments[..] {
        [directory] if !directory.starts_with('-') => (directory, false),
        [directory, flag] if flag == "--draft" => (directory, true),
        _ => bail!(
            "expected the output directory, as in `cargo run --release -p netsplit-site -- site [--draft]`"
        ),
    };
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize()?;
    let site = Path::new(directory);
    fs::create_dir_all(site.join("scenarios"))
        .with_context(|| format!("{directory}: cannot write the site"))?;
    let engine = fs::read(engine(&root, is_draft)?)?;
    // Browsers do not let pages read other files of their directory, but let them run scripts.
    fs::write(site.join("netsplit.wasm.js"), format!("netsplitEngine=\"{}\"", base64(&engine)))?;
    fs::write(site.join("netsplit.wasm"), engine)?;
    let scenarios = write_scenarios(site)?;
    write_lessons(&root.join("reports"), site, &scenarios)?;
    manual_pages().try_for_each(|(file, page)| fs::write(site.join(file), page))?;
    println!("{directory}/index.html");
    Ok(())
}

/// Compiles the simulator for the browser and returns the file.
fn engine(root: &Path, is_draft: bool) -> Result<PathBuf> {
    let (profile, directory) = if is_draft { ("dev", "debug") } else { ("site", "site") };
    let cargo = env::var("CARGO").unwrap_or_else(|_| "cargo".to_string());
    let arguments = ["build", "--profile", profile, "--target", TARGET, "-p", "netsplit-site", "--lib"];
    let built = Command::new(cargo).args(arguments).current_dir(root).status()?;
    if !built.success() {
        bail!(
            "the simulator cannot be compiled for the browser; `rustup target add {TARGET}` installs what it needs"
        );
    }
    let target = env::var_os("CARGO_TARGET_DIR").map_or_else(|| root.join("target"), PathBuf::from);
    Ok(target.join(TARGET).join(directory).join("netsplit_site.wasm"))
}

fn base64(bytes: &[u8]) -> String {
    const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let mut text = String::with_capacity(bytes.len() / 3 * 4 + 4);
    for three in bytes.chunks(3) {
        let number =
            three.iter().fold(0, |number, byte| number << 8 | u32::from(*byte)) << (8 * (3 - three.len()));
        for place in 0..4 {
            let digit = DIGITS[(number >> (18 - 6 * place)) as usize & 63];
            text.push(if place > three.len() { '=' } else { digit.into() });
        }
    }
    text
}

/// The scenarios of the site.
struct Scenarios {
    /// The list of all, as HTML.
    contents: String,
    /// Their names, and those of the known bugs with the names of their exercises.
    pages: BTreeMap<String, String>,
}

/// Writes a page for each scenario and each known bug.
fn write_scenarios(site: &Path) -> Result<Scenarios> {
    let models = netsplit_models::all();
    let files: BTreeMap<String, &str> = models.scenarios().into_iter().collect();
    let (mut listed, mut pages) = (Vec::new(), BTreeMap::new());
    for (file, text) in files.iter().filter(|(file, _)| !file.contains('/')) {
        let Some(name) = file.strip_suffix(".toml") else { continue };
        // The line `round_trip_times = "aws_rtt_2019.csv"` names another of these files.
        let matrix = text.lines().find_map(|line| line.strip_prefix("round_trip_times")?.split('"').nth(1));
        let matrix = matrix.map(|matrix| files[matrix].to_string());
        let scenario = Portable { name: name.to_string(), text: text.to_string(), matrix };
        let page = scenario.page(&models).with_context(|| file.clone())?;
        let tasks = page.runs.first().map_or(0, |run| run.tasks.len());
        let (model, title) = (page.about.clone(), page.title.clone());
        listed.push(Listed { name: name.to_string(), model, title, tasks });
        pages.insert(name.to_string(), name.to_string());
        write_page(site, scenario, page)?;
    }
    let bugs =
        models.scenarios().into_iter().filter_map(|(file, _)| Some(file.strip_suffix(".toml")?.to_string()));
    for (place, bug) in bugs.filter(|file| file.starts_with("zoo/")).enumerate() {
        let scenario = exercise(&models, place + 1)?;
        pages.insert(bug, scenario.name.clone());
        write_page(site, scenario, exercise_page(&models, place + 1)?)?;
    }
    Ok(Scenarios { contents: contents(&models, &listed, &|name| format!("scenarios/{name}.html")), pages })
}

/// Writes all lessons, with their figures.
fn write_lessons(directory: &Path, site: &Path, scenarios: &Scenarios) -> Result<()> {
    let address = |name: &str| Some(format!("scenarios/{}.html", scenarios.pages.get(name)?));
    let course = Course { contents: &scenarios.contents, address: &address };
    for entry in fs::read_dir(directory)? {
        let file = entry?.file_name();
        let Some(name) = file.to_str().and_then(|file| file.strip_suffix(".md")) else { continue };
        let (page, used) = course.page(name, &fs::read_to_string(directory.join(&file))?);
        fs::write(site.join(format!("{}.html", if name == "README" { "index" } else { name })), page)?;
        for file in used {
            let to = site.join(&file);
            fs::create_dir_all(to.parent().unwrap_or(site))?;
            fs::copy(directory.join(&file), to).with_context(|| format!("reports/{name}.md: {file}"))?;
        }
    }
    Ok(())
}

fn write_page(site: &Path, scenario: Portable, mut page: Page) -> Result<()> {
    let Portable { name, text, matrix } = scenario;
    let file = site.join(format!("scenarios/{name}.html"));
    let fields = [("name", name), ("text", text)].into_iter().chain(matrix.map(|text| ("matrix", text)));
    page.engine = Some(Engine { url: "../netsplit.wasm".to_string(), fields: fields.collect() });
    fs::write(file, page.to_html())?;
    Ok(())
}

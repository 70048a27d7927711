//! The architecture of `src/`, as `docs/architecture.md` describes it, held against the code.

use netsplit_tests::root;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The directories of `src/core`. Each imports only those before it.
const LAYERS: [&str; 21] = [
    "base",
    "scheduler",
    "network",
    "tables",
    "faults",
    "nodes",
    "observe",
    "consistency",
    "world",
    "properties",
    "simulation",
    "explorer",
    "viewer",
    "run",
    "sweep",
    "replay",
    "stored",
    "testing",
    "measure",
    "plot",
    "guide",
];

/// The modules of `src/core` by their path, such as `network::topology`, each with its source but without its unit tests.
fn modules() -> BTreeMap<String, String> {
    modules_of(&root().join("src/core"))
}

fn modules_of(src: &Path) -> BTreeMap<String, String> {
    let mut modules = BTreeMap::new();
    for file in files(src) {
        let text = fs::read_to_string(&file).expect("a readable file");
        let path = file.strip_prefix(src).expect("a file in src").with_extension("");
        let names: Vec<&str> =
            path.iter().filter_map(|name| name.to_str()).filter(|name| *name != "mod").collect();
        if !["tests", "naive"].contains(names.last().expect("a file has a name")) {
            modules.insert(names.join("::"), without_tests(&text));
        }
    }
    modules
}

/// All Rust files below a folder.
fn files(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).expect("a readable folder") {
        let path = entry.expect("a readable folder").path();
        if path.ends_with("target") || path.ends_with("node_modules") {
            continue;
        } else if path.is_dir() {
            found.extend(files(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
    found
}

fn without_tests(text: &str) -> String {
    let Some((before, rest)) = text.split_once("\nmod tests {") else { return text.to_string() };
    let after = rest.split_once("\n}\n").map_or("", |(_, after)| after);
    before.to_string() + after
}

/// The paths at the start of `text`: `a::{b, c::{d, e as f}}` are `a::b`, `a::c::d` and `a::c::e`.
fn paths(text: &str) -> Vec<String> {
    let (mut found, mut groups, mut path) = (Vec::new(), Vec::<String>::new(), String::new());
    let mut has_ended = false;
    for c in text.chars() {
        match c {
            '{' if path.is_empty() || path.ends_with(':') => groups.push(path.clone()),
            ',' | '}' if !groups.is_empty() => {
                found.push(path);
                has_ended = false;
                path = if c == ',' { groups.last().cloned() } else { groups.pop() }.unwrap_or_default();
            }
            c if c.is_alphanumeric() || c == '_' || c == ':' => {
                if !has_ended {
                    path.push(c);
                }
            }
            // Between the names of a group, or before `as`.
            c if c.is_whitespace() && !groups.is_empty() => has_ended = groups.last() != Some(&path),
            _ => break,
        }
        if groups.is_empty() && c == '}' {
            break;
        }
    }
    found.push(path);
    // The prefix of a group is not a path.
    found.retain(|path| !path.is_empty() && !path.ends_with(':'));
    found
}

/// The modules that `module` names in paths that begin with `crate::` or `super::`.
fn imports(module: &str, source: &str, all: &BTreeMap<String, String>) -> BTreeSet<String> {
    let parent = module.rsplit_once("::").map_or("", |(parent, _)| parent);
    let code = source.lines().filter(|line| !line.trim_start().starts_with("//"));
    let code: String = code.flat_map(|line| [line, "\n"]).collect();
    let mut found = BTreeSet::new();
    for (start, root) in [("crate::", ""), ("super::", parent)] {
        for path in code.split(start).skip(1).flat_map(paths) {
            let mut path = format!("{root}::{path}").trim_matches(':').to_string();
            // What is left when the item at the end is taken away is a module.
            while !all.contains_key(&path) && path.contains("::") {
                path.truncate(path.rfind("::").unwrap_or(0));
            }
            found.insert(path);
        }
    }
    found
}

fn layer(module: &str) -> Option<usize> {
    LAYERS.iter().position(|layer| Some(*layer) == module.split("::").next())
}

#[test]
fn imports_are_found_in_groups() {
    let all = ["plot", "plot::axis", "base", "base::time"].map(|module| (module.to_string(), String::new()));
    let source =
        "use crate::{plot, base::{self, time::Time as Instant}};\nuse crate::plot::{\n    axis,\n};\n";
    let found = imports("check", source, &all.into());
    assert_eq!(found.into_iter().collect::<Vec<_>>(), ["base", "base::time", "plot", "plot::axis"]);
}

#[test]
fn a_folder_imports_only_those_before_it() {
    let all = modules();
    for (module, source) in all.iter().filter(|(module, _)| !["lib", "internal"].contains(&module.as_str())) {
        let own = layer(module).unwrap_or_else(|| panic!("{module} is in no folder of the architecture"));
        for import in imports(module, source, &all) {
            let is_before = layer(&import).is_none_or(|imported| imported <= own);
            assert!(is_before, "{module} imports {import}, which comes after it in docs/architecture.md");
        }
    }
}

/// Returns the neighbours that an import connects: the files, or the folders around them that stand side by side. Returns
/// `None` if one module contains the other.
fn neighbours(module: &str, import: &str) -> Option<[String; 2]> {
    let [module, import] = [module, import].map(|path| path.split("::").collect::<Vec<_>>());
    let common = module.iter().zip(&import).take_while(|(a, b)| a == b).count();
    let side = |path: &[&str]| path.get(..=common).map(|path| path.join("::"));
    Some([side(&module)?, side(&import)?])
}

#[test]
fn no_neighbours_import_each_other_in_a_circle() {
    let crates = fs::read_dir(root().join("src")).expect("the crates");
    crates.for_each(|entry| assert_no_circle(&modules_of(&entry.expect("a readable directory").path())));
    let models = root().join("models");
    let families = fs::read_dir(models).expect("the families of models");
    let sources = families.map(|family| family.expect("a readable folder").path().join("src"));
    sources.filter(|src| src.exists()).for_each(|src| assert_no_circle(&modules_of(&src)));
}

fn assert_no_circle(all: &BTreeMap<String, String>) {
    let mut graph: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (module, source) in all {
        for import in imports(module, source, all).iter().filter(|import| all.contains_key(*import)) {
            let Some([from, to]) = neighbours(module, import) else { continue };
            graph.entry(to.clone()).or_default();
            graph.entry(from).or_default().insert(to);
        }
    }
    // Modules without imports leave until none does; what stays is on a circle, or leads to one.
    while let Some(module) =
        graph.iter().find_map(|(module, imports)| imports.is_empty().then_some(module.clone()))
    {
        graph.remove(&module);
        graph.values_mut().for_each(|imports| imports.retain(|import| *import != module));
    }
    assert!(graph.is_empty(), "these import each other: {graph:#?}");
}

#[test]
fn the_architecture_lists_the_directories_in_their_order() {
    let page = fs::read_to_string(root().join("docs/architecture.md")).expect("a readable file");
    let rows = page.lines().skip_while(|line| !line.starts_with("| directory |")).skip(2);
    let listed = rows.map_while(|row| row.split('`').nth(1));
    assert_eq!(Vec::from_iter(listed.chain(["guide"])), LAYERS);
}

#[test]
fn the_world_draws_nothing_and_schedules_nothing() {
    let all = modules();
    for (module, source) in all.iter().filter(|(module, _)| module.starts_with("world")) {
        for forbidden in ["random", "distribution"] {
            assert!(!source.contains(&format!("::{forbidden}::")), "{module} imports {forbidden}");
        }
    }
}

#[test]
fn the_network_reads_no_files() {
    for (module, source) in modules().iter().filter(|(module, _)| module.starts_with("network")) {
        assert!(!source.contains("fs::") && !source.contains("std::fs"), "{module} uses the file system");
    }
}

/// That public path would hide an import of the viewer from the order of the directories.
#[test]
fn the_core_does_not_import_the_viewer_through_the_simulation() {
    for (module, source) in modules() {
        let mut code = source.lines().filter(|line| !line.trim_start().starts_with("//"));
        assert!(!code.any(|line| line.contains("simulation::page")), "{module} imports simulation::page");
    }
}

#[test]
fn the_core_reaches_programs_through_one_interface() {
    let mut asking = modules();
    asking.retain(|_, source| source.contains("Style::Program"));
    // The world comes before the interface.
    assert_eq!(Vec::from_iter(asking.keys()), ["simulation::programs", "world::clocks"]);
}

#[test]
fn each_file_says_what_it_is() {
    for file in ["src", "models", "tests", "examples"].iter().flat_map(|folder| files(&root().join(folder))) {
        let text = fs::read_to_string(&file).expect("a readable file");
        assert!(text.starts_with("//!"), "{} does not say what it is", file.display());
    }
}

/// Cargo does not look for tests beside a manifest.
#[test]
fn each_test_of_this_directory_is_in_its_manifest() {
    let directory = root().join("tests");
    let manifest = fs::read_to_string(directory.join("Cargo.toml")).expect("a readable file");
    let of_models = fs::read_to_string(root().join("models/Cargo.toml")).expect("a readable file");
    let manifest = manifest + &of_models.replace("../tests/", "");
    for entry in fs::read_dir(&directory).expect("a readable directory") {
        let name = entry.expect("a readable directory").file_name().display().to_string();
        let path = if name.ends_with(".rs") { name } else { format!("{name}/main.rs") };
        let text = fs::read_to_string(directory.join(&path)).unwrap_or_default();
        if text.contains("#[test]") || text.contains("\nmod ") {
            assert!(manifest.contains(&format!("path = \"{path}\"")), "tests/Cargo.toml lacks {path}");
        }
    }
}

/// `doctest = false` saves half a second for each crate, and would skip a new example in silence.
#[test]
fn crates_without_doctests_have_no_examples() {
    let crates = ["src", "models"].map(|parent| fs::read_dir(root().join(parent)).expect("the crates"));
    for directory in crates.into_iter().flatten().map(|entry| entry.expect("a readable directory").path()) {
        let manifest = fs::read_to_string(directory.join("Cargo.toml")).unwrap_or_default();
        if !manifest.contains("doctest = false") {
            continue;
        }
        for file in files(&directory) {
            let text = fs::read_to_string(&file).expect("a readable file");
            let fences = text.lines().filter_map(|line| Some(line.split_once(" ```")?.1));
            let has_example = fences.step_by(2).any(|language| !["text", "toml", "sh"].contains(&language));
            assert!(!has_example, "{} has an example, so remove `doctest = false`", file.display());
        }
    }
}

/// A page joins its modules to one script, which does not start if a name is there twice.
#[test]
fn no_two_modules_of_the_page_define_the_same_name() {
    let page = root().join("src/core/viewer");
    let list = fs::read_to_string(page.join("mod.rs")).expect("a readable file");
    let modules = list.split("include_str!(\"").filter_map(|rest| rest.split('"').next());
    let mut names = BTreeMap::new();
    for module in modules.filter(|module| module.ends_with(".js")) {
        let text = fs::read_to_string(page.join(module)).expect("a readable file");
        for line in text.lines().map(|line| line.trim_start_matches("export ").trim_start_matches("async ")) {
            let line = line.replace("function*", "function");
            let words: Vec<&str> = line.split(|c: char| !c.is_alphanumeric() && c != '_').collect();
            let ["const" | "let" | "function" | "class", name, ..] = words[..] else { continue };
            let other = names.insert(name.to_string(), module.to_string());
            assert_eq!(other, None, "{module} defines {name}, too");
        }
    }
    assert!(names.len() > 100, "{names:?}");
}

/// Exported tests name a model by the path at which it is defined.
#[test]
fn models_are_defined_in_public_modules() {
    let families = fs::read_dir(root().join("models")).expect("the families");
    let sources = families.map(|family| family.expect("a readable folder").path().join("src"));
    for all in sources.filter(|src| src.exists()).map(|src| modules_of(&src)) {
        for (module, _) in all.iter().filter(|(_, source)| source.contains("\nimpl Model for ")) {
            let (parent, name) = module.rsplit_once("::").unwrap_or(("lib", module));
            // A model that is also a part is defined with its parameters, and implemented behind a feature.
            let name = if name == "model" { "parameters" } else { name };
            assert!(all[parent].contains(&format!("pub mod {name};")), "{module} is private");
        }
    }
}

/// Students read these files beside the papers. `node.rs` next to each is the place for everything else.
#[test]
fn the_protocols_of_the_four_subjects_have_only_rules() {
    const MODELS: [&str; 4] =
        ["services/src/mm1", "commit/src/two_phase_commit", "consensus/src/paxos", "storage/src/store"];
    const FOREIGN: [&str; 9] =
        ["mistake", "status", "manual_", "report", ".gauge(", "_duration(", ".mark(", ".invoke(", ".show("];

    for model in MODELS {
        let modules = modules_of(&root().join("models").join(model));
        assert!(modules.contains_key("protocol"), "models/{model} has no protocol.rs");

        for (module, source) in modules.iter().filter(|(module, _)| module.starts_with("protocol")) {
            let code = source.lines().filter(|line| !line.trim_start().starts_with("//"));
            for line in code.map(str::to_lowercase) {
                let is_foreign = FOREIGN.iter().any(|word| line.contains(word));
                assert!(!is_foreign, "models/{model}, {module}: this is no rule of the protocol: {line}");
            }
        }
    }
}

//! Directories of libraries, and the search paths on which their content belongs.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The entries that some directories of libraries add to search paths.
#[derive(Default)]
pub(super) struct Libraries {
    /// The directories, with links resolved.
    pub(super) directories: Vec<PathBuf>,
    /// The name of a variable, and an entry for it.
    entries: Vec<(&'static str, PathBuf)>,
}

impl Libraries {
    /// Looks at the content of each directory. One without libraries is an error.
    pub(super) fn read(paths: &[PathBuf]) -> io::Result<Libraries> {
        let mut libraries = Libraries::default();
        for path in paths {
            let failed =
                |problem: &str| io::Error::other(format!("libraries: {}: {problem}", path.display()));
            let directory = fs::canonicalize(path).map_err(|error| failed(&error.to_string()))?;
            if directory.to_string_lossy().contains(':') {
                return Err(failed("a search path cannot hold a name with a colon"));
            }
            let entries = entries(&directory);
            if entries.is_empty() {
                return Err(failed(
                    "expected a directory with libraries of Python, Node, Java, Ruby or Perl, or with shared objects; \
                     other files are mounted with `read_only_mounts`",
                ));
            }
            libraries.entries.extend(entries);
            libraries.directories.push(directory);
        }
        Ok(libraries)
    }

    /// Returns the entries for one variable.
    pub(super) fn on(&self, variable: &str) -> impl Iterator<Item = &Path> {
        self.entries.iter().filter(move |(name, _)| *name == variable).map(|(_, path)| path.as_path())
    }

    /// Puts the entries in front of those that the variables already have.
    pub(super) fn extend(&self, environment: &mut Vec<(String, String)>) {
        for (name, path) in self.entries.iter().rev() {
            let path = path.display();
            match (environment.iter_mut().rfind(|(other, _)| other == name), *name) {
                (Some((_, value)), _) => *value = format!("{path}:{value}"),
                // Setting these two replaces their defaults: the working directory, and the gems of the system.
                (None, "CLASSPATH") => environment.push((name.to_string(), format!("{path}:."))),
                (None, "GEM_PATH") => environment.push((name.to_string(), format!("{path}:"))),
                (None, _) => environment.push((name.to_string(), path.to_string())),
            }
        }
    }

    /// Returns a link in `/node_modules` for each package of Node, and its target: `import` ignores `NODE_PATH`.
    pub(super) fn links(&self) -> Vec<(PathBuf, PathBuf)> {
        let mut links: Vec<(PathBuf, PathBuf)> = Vec::new();
        for modules in self.on("NODE_PATH") {
            let is_scope = |entry: &Path| name(entry).starts_with('@');
            let unscoped = |entry: PathBuf| if is_scope(&entry) { list(&entry) } else { vec![entry] };
            for package in list(modules).into_iter().flat_map(unscoped) {
                let link =
                    Path::new("/node_modules").join(package.strip_prefix(modules).expect("it is below"));
                if !links.iter().any(|(other, _)| *other == link) {
                    links.push((link, package));
                }
            }
        }
        links
    }
}

/// Returns the variables on which a directory, or directories in it, belong. A single jar is accepted, too.
fn entries(root: &Path) -> Vec<(&'static str, PathBuf)> {
    let below = |names: &[&str]| -> Vec<PathBuf> {
        let paths = names.iter().map(|name| if name.is_empty() { root.into() } else { root.join(name) });
        paths.filter(|path| path.is_dir()).collect()
    };
    let mut entries = Vec::new();
    let mut add =
        |variable, paths: Vec<PathBuf>| entries.extend(paths.into_iter().map(|path| (variable, path)));

    // The layouts of package managers.
    let versions = below(&["lib", "local/lib", "ruby"]).into_iter().flat_map(|lib| list(&lib));
    let versions: Vec<PathBuf> = versions.filter(|version| !version.is_symlink()).collect();
    let sites =
        versions.iter().flat_map(|version| ["site-packages", "dist-packages"].map(|site| version.join(site)));
    add("PYTHONPATH", sites.filter(|site| site.is_dir()).collect());
    let is_modules = name(root) == "node_modules";
    let modules = below(if is_modules { &[""] } else { &["node_modules", "lib/node_modules"] });
    let gems = versions.into_iter().chain([root.into()]).filter(|home| home.join("specifications").is_dir());
    let gems: Vec<PathBuf> = gems.collect();
    let commands =
        modules.iter().map(|modules| modules.join(".bin")).chain(gems.iter().map(|home| home.join("bin")));
    let commands =
        below(&["bin", "local/bin"]).into_iter().chain(commands.filter(|bin| *bin != root.join("bin")));
    add("PATH", commands.filter(|bin| bin.is_dir()).collect());
    add("NODE_PATH", modules);
    add("GEM_PATH", gems);
    add("PERL5LIB", below(&["lib/perl5"]));
    let files = below(&["", "lib", "libs"]).into_iter().flat_map(|lib| list(&lib)).chain([root.into()]);
    add("CLASSPATH", files.filter(|file| name(file).ends_with(".jar")).collect());
    // The programs of conda find their shared objects, which would break those of the system.
    if !root.join("conda-meta").is_dir() {
        let is_shared = |file: &PathBuf| name(file).starts_with("lib") && name(file).contains(".so");
        let libs = below(&["", "lib", "lib64"]).into_iter();
        add("LD_LIBRARY_PATH", libs.filter(|lib| list(lib).iter().any(is_shared)).collect());
    }

    // Plain modules, as `pip install --target` leaves them.
    let plain = [
        ("PYTHONPATH", &[".py", ".dist-info"][..], 2),
        ("NODE_PATH", &[".js", ".cjs", ".mjs"], 1),
        ("RUBYLIB", &[".rb"], 2),
        ("PERL5LIB", &[".pm"], 2),
        ("CLASSPATH", &[".class"], 6),
    ];
    for (variable, extensions, depth) in plain {
        if !is_modules && holds(root, extensions, depth) {
            add(variable, vec![root.into()]);
        }
    }
    entries
}

/// Returns whether a name with one of these extensions is at most `depth` levels below a directory, outside of the layouts above.
fn holds(directory: &Path, extensions: &[&str], depth: usize) -> bool {
    list(directory).iter().any(|entry| {
        let name = name(entry);
        let is_layout =
            matches!(&*name, "bin" | "lib" | "lib64" | "node_modules" | "gems") || name.starts_with('.');
        extensions.iter().any(|extension| name.ends_with(extension))
            || (depth > 1 && !is_layout && holds(entry, extensions, depth - 1))
    })
}

/// Returns the entries of a directory in the order of their names, or none if it cannot be read.
fn list(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    paths.sort();
    paths
}

fn name(path: &Path) -> std::borrow::Cow<'_, str> {
    path.file_name().unwrap_or_default().to_string_lossy()
}

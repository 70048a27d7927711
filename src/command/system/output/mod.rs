//! Output files. They appear complete or not at all, and never replace an input.

mod file;
mod lock;

pub(crate) use file::PartialFile;

use super::terminal::{note, report_lost, warn};
use super::unfinished::Unfinished;
use super::written::{self, Entry, PAGE, Results, Written, entry, entry_of_file};
use super::{file_names, interrupt};
use anyhow::{Context, Result, anyhow, bail};
use file::{CompleteFile, Writer, clear_temporary_files};
use lock::Lock;
use netsplit::internal::figures;
use netsplit::internal::mask::masked_bytes;
use netsplit::plot::Drawing;
use netsplit::simulation::page::{Page, Run};
use netsplit_scenario::internal::failure::file::Occupant;
use netsplit_scenario::internal::file::{inputs, is_same_file};
use netsplit_scenario::internal::page::page;
use netsplit_scenario::internal::runner::Runner;
use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// A directory in which several commands can save failures at the same time. It takes no results.
pub(crate) struct SharedDirectory {
    path: PathBuf,
    /// The paths of the failures that this command has saved.
    pub(crate) failures: BTreeSet<String>,
    /// The directories that did not exist before, the innermost first.
    created: Vec<Unfinished>,
}

impl SharedDirectory {
    /// Creates the directory if it does not exist.
    pub(crate) fn open(path: &Path) -> Result<Self> {
        let mut directory = Self { path: path.to_path_buf(), failures: BTreeSet::new(), created: Vec::new() };
        directory.create(path)?;
        inputs::set_apart(path);
        Ok(directory)
    }

    /// Creates a directory and its parents.
    fn create(&mut self, path: &Path) -> Result<()> {
        file_names::check(path)?;
        let missing = |directory: &&Path| !directory.as_os_str().is_empty() && !directory.exists();
        let missing: Vec<&Path> = path.ancestors().take_while(missing).collect();
        for directory in missing.into_iter().rev() {
            match Unfinished::create(directory.to_path_buf(), |path| fs::create_dir(path)) {
                Ok((directory, ())) => self.created.insert(0, directory),
                // Parts of a sweep start together, and share the outer directory.
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                Err(error) => {
                    let problem = format!("{}: cannot write to this directory", path.display());
                    return Err(error).context(problem);
                }
            }
        }
        Ok(())
    }

    fn path_of(&self, name: &str) -> Result<PathBuf> {
        if !written::stays_in(&self.path, name) {
            bail!(
                "{}: cannot write {name:?}: expected a path inside the directory, without links",
                self.path.display()
            );
        }
        Ok(self.path.join(name))
    }

    /// Writes a failure at once, and returns its path. Later commands do not remove it.
    pub(crate) fn add_failure(&mut self, name: &str, content: &str) -> Result<String> {
        self.write(name, |writer| writer.write_all(content.as_bytes()))?.finish()?;
        let path = self.path.join(name).display().to_string();
        self.failures.insert(path.clone());
        Ok(path)
    }

    fn write(&self, name: &str, write: impl FnOnce(&mut Writer) -> io::Result<()>) -> Result<CompleteFile> {
        PartialFile::create_beside(&self.path_of(name)?)?.complete(write)
    }

    /// Returns what has this name in the directory.
    pub(crate) fn occupant(&self, name: &str) -> Occupant {
        let path = self.path.join(name);
        if inputs::contains(&path) {
            return Occupant::Input;
        }
        if !path.exists() {
            return Occupant::Nothing;
        }
        fs::read_to_string(path).map_or(Occupant::Unreadable, Occupant::Text)
    }
}

/// The results of all commands that are no figures.
const FILES: [&str; 6] = [PAGE, "summary.json", "sweep.csv", "sweep.jsonl", "table.md", "cases.md"];

/// The names of the files that a command may write.
struct Outputs(Vec<String>);

impl Outputs {
    /// Fails if a figure needs the name of one of the `files`. Figures may share a name, since only one of
    /// them is drawn.
    fn new(files: &[&str], figures: &[&str]) -> Result<Outputs> {
        let mut names = Vec::from_iter(files.iter().map(ToString::to_string));
        for figure in figures {
            for format in Drawing::FORMATS {
                let name = format!("{figure}.{format}");
                file_names::check(Path::new(&name))?;
                let mut others = files.iter().chain([&written::SWEEP_TABLE]);
                if let Some(file) = others.find(|file| is_same_file(file, &name)) {
                    bail!("the figure \"{figure}\" would replace {file}; give this figure another `name`");
                }
                names.push(name);
            }
        }
        Ok(Outputs(names))
    }

    fn contains(&self, name: &str) -> bool {
        let name = if written::is_page(&name.to_lowercase()) { PAGE } else { name };
        self.0.iter().any(|output| is_same_file(output, name))
    }
}

/// Writes a directory at a path, and returns whether there was anything to write.
pub(crate) type WriteTree = Box<dyn FnOnce(&Path) -> Result<bool> + Send>;

/// The directory of `--out`. Its files appear together when it is finished.
pub(crate) struct Directory {
    outputs: Outputs,
    /// The results, with their names.
    files: Vec<(String, CompleteFile)>,
    entries: BTreeSet<Entry>,
    results: Results,
    tree: Option<(String, WriteTree)>,
    /// The earlier results.
    written: Written,
    _lock: Lock,
    /// Dropped last, because a new directory can only be removed after its temporary files and its lock.
    shared: SharedDirectory,
}

impl Directory {
    /// Creates the directory if it does not exist, and checks that it can take these files and figures.
    pub(crate) fn prepare(path: &Path, files: &[&str], figures: &[&str]) -> Result<Directory> {
        let outputs = Outputs::new(files, figures)?;
        let shared = SharedDirectory::open(path)?;
        let lock = Lock::take(path)?;
        Ok(Directory {
            written: earlier_results(path, &outputs)?,
            outputs,
            files: Vec::new(),
            entries: BTreeSet::new(),
            results: Results::default(),
            tree: None,
            _lock: lock,
            shared,
        })
    }

    /// Returns the directory as a place for failures, which appear at once.
    pub(crate) fn shared(&mut self) -> &mut SharedDirectory {
        &mut self.shared
    }

    /// Fails if the file of another `flag` would be one of the results in this directory.
    pub(crate) fn refuse_collision(&self, flag: &str, file: &Path) -> Result<()> {
        let file = std::path::absolute(file)?;
        let parent = file.parent().and_then(|parent| parent.canonicalize().ok());
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        if parent == Some(self.shared.path.canonicalize()?) && self.outputs.contains(&name) {
            bail!("{flag}: {name} is a file of --out; choose another name");
        }
        Ok(())
    }

    /// Prepares the directory for a page.
    pub(crate) fn for_page(path: &Path) -> Result<Directory> {
        Directory::prepare(path, &[PAGE], &[])
    }

    /// Prepares the directory for files that replace an earlier site, and creates their subdirectories.
    #[cfg(not(target_family = "wasm"))]
    pub(crate) fn for_site<'n>(path: &Path, names: impl Iterator<Item = &'n String>) -> Result<Directory> {
        let mut directory = Directory { results: Results::Site, ..Directory::for_page(path)? };
        for name in names {
            directory.shared.create(directory.shared.path_of(name)?.parent().unwrap_or(path))?;
            directory.written.check(name)?;
        }
        Ok(directory)
    }

    /// Adds a result, which appears with [`Directory::finish`].
    pub(crate) fn add(&mut self, name: &str, content: impl AsRef<[u8]>) -> Result<()> {
        // The other formats have code or checksums, and are made from masked texts.
        let is_data = [".csv", ".json", ".md"].iter().any(|extension| name.ends_with(extension));
        let content = if is_data { masked_bytes(content.as_ref()) } else { content.as_ref().into() };

        // A figure may be asked for twice.
        if !self.entries.insert(entry(name, content.as_ref())) {
            return Ok(());
        }
        let file = self.shared.write(name, |writer| writer.write_all(content.as_ref()))?;
        self.files.push((name.to_string(), file));
        Ok(())
    }

    /// Like [`Directory::add`], for a result that is too large to hold in memory.
    pub(crate) fn add_large(
        &mut self,
        name: &str,
        write: impl FnOnce(&mut Writer) -> io::Result<()>,
    ) -> Result<()> {
        let file = self.shared.write(name, write)?;
        if let Some(Unfinished(temporary)) = &file.temporary {
            let entry = entry_of_file(name, temporary).with_context(|| temporary.display().to_string())?;
            self.entries.insert(entry);
        }
        self.files.push((name.to_string(), file));
        Ok(())
    }

    /// Adds a directory of results, which [`Directory::finish`] lets `write` create. There is at most one.
    pub(crate) fn add_tree(&mut self, name: &str, write: WriteTree) {
        assert!(self.tree.is_none(), "{name} would replace another tree");
        self.tree = Some((name.to_string(), write));
    }

    /// Adds a figure in all formats.
    pub(crate) fn add_figure(&mut self, figure: &Drawing) -> Result<()> {
        let name = &figure.name;
        for table in figures::readings(figure) {
            note(&format!("{name}: {table}"));
        }
        figure.warnings.iter().for_each(|warning| warn(&format!("{name}: {warning}")));
        let mut files = Drawing::FORMATS.iter().filter_map(|format| Some((format, figure.file(format)?)));
        files.try_for_each(|(format, content)| self.add(&format!("{name}.{format}"), content))
    }

    /// Adds a page as `index.html`. [`Directory::finish`] then sets the results of earlier commands aside.
    pub(crate) fn add_page(&mut self, page: Page) -> Result<()> {
        self.add_pages(page.to_files("index"))
    }

    /// Like [`Directory::add_page`], for the names and the texts of its files.
    pub(crate) fn add_pages(&mut self, files: Vec<(String, String)>) -> Result<()> {
        self.results = Results::Page;
        files.into_iter().try_for_each(|(name, page)| self.add(&name, page))
    }

    /// Adds the page of these runs of a scenario.
    pub(crate) fn add_runs(&mut self, runner: &Runner, runs: Vec<Run>) -> Result<()> {
        self.add_page(page(&runner.scenario, runner.model.name().to_string(), runs))
    }

    /// Sends the results to a new subdirectory, and leaves the earlier ones as they are. Returns a sentence that says so.
    fn divert(&mut self, subdirectory: &str) -> Result<String> {
        let new = written::create_subdirectory(&self.shared.path, subdirectory)?;
        for (name, file) in &mut self.files {
            file.path = new.join(name);
            fs::create_dir_all(file.path.parent().unwrap_or(&new))
                .with_context(|| new.display().to_string())?;
        }
        self.written = Written::read(&new)?;

        let earlier = std::mem::replace(&mut self.shared.path, new.clone());
        Ok(format!("{} keeps its earlier results; the new ones are in {}", earlier.display(), new.display()))
    }

    /// Moves all files to their paths and returns these. After a signal, they replace no earlier results.
    pub(crate) fn finish(mut self) -> Result<Vec<String>> {
        let is_interrupted = interrupt::settle();
        if is_interrupted && !self.written.is_empty() && !self.files.is_empty() {
            note(&format!("interrupted, so {}", self.divert("partial")?));
        } else if let Err(error) = self.written.refuse_open() {
            // It was opened during the runs, whose results must not be lost.
            report_lost(&anyhow!("{error}. {}", self.divert("new")?));
        }

        // Others may have written files since the start.
        self.entries.iter().try_for_each(|(_, name)| self.written.check(name))?;
        let obsolete = self.written.make_room(&self.entries, self.results)?;
        self.written.add(&self.entries);
        self.save_list()?;

        self.files.iter().try_for_each(|(_, file)| file.finish())?;
        self.written.finish(&self.entries, &obsolete);
        self.save_list()?;

        let mut paths = Vec::from_iter(self.shared.failures);
        paths.extend(self.files.iter().map(|(name, _)| self.shared.path.join(name).display().to_string()));
        if let Some((name, write)) = self.tree {
            let path = self.shared.path.join(name);
            if write(&path)? {
                paths.push(format!("{}/", path.display()));
            }
        }
        Ok(paths)
    }

    fn save_list(&self) -> Result<()> {
        self.shared.write(written::NAME, |writer| writer.write_all(self.written.text().as_bytes()))?.finish()
    }
}

/// Reads the list of earlier results, and removes stale temporary files. Fails unless the `outputs` may
/// replace the files with their names.
fn earlier_results(path: &Path, outputs: &Outputs) -> Result<Written> {
    let mut written = Written::read(path)?;
    let all_figures = [&figures::names()[..], &["decided"]].concat();
    let of_any_command = Outputs::new(&FILES, &all_figures)?;
    clear_temporary_files(path, |name| outputs.contains(name) || of_any_command.contains(name));

    for file in fs::read_dir(path)? {
        let file = file?;
        let name = file.file_name().to_string_lossy().into_owned();
        if !outputs.contains(&name) {
            // The next command would not know it, so it moves with the others.
            if of_any_command.contains(&name) {
                written.moves(&name);
            }
            continue;
        }
        if inputs::contains(&file.path()) {
            bail!(
                "{}: cannot overwrite an input of this command; choose another directory",
                file.path().display()
            );
        }
        written.check(&name)?;
    }
    written.refuse_open()?;
    Ok(written)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_written_or_removed_outside_the_folder() {
        let above = std::env::temp_dir().join(format!("netsplit-outside-{}", std::process::id()));
        let (out, outside) = (above.join("out"), above.join("outside"));
        Directory::for_page(&out).and_then(Directory::finish).expect("an empty directory with a list");
        fs::write(&outside, "real").expect("a file");
        let (print, name) = entry("../outside", b"real");
        let list = fs::read_to_string(out.join(written::NAME)).expect("the list");
        fs::write(out.join(written::NAME), format!("{list}{print} {name}\n0 {PAGE}\n")).expect("the list");

        let mut directory = Directory::for_page(&out).expect("the directory");
        assert!(directory.shared.add_failure(&name, "other").is_err());
        assert!(directory.shared.add_failure(&outside.display().to_string(), "other").is_err());
        directory.results = Results::Site;
        directory.finish().expect("the directory");
        let left = fs::read_to_string(&outside).ok();
        fs::remove_dir_all(above).expect("the directory of the test");
        assert_eq!(left.as_deref(), Some("real"));
    }
}

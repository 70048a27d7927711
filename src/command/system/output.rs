//! Output files. They appear complete or not at all, and never replace an input.

use super::terminal::{note, report_lost, say, warn};
use super::unfinished::Unfinished;
use super::written::{self, Entry, PAGE, Results, Written, entry, entry_of_file};
use super::{file_names, in_use, interrupt};
use anyhow::{Context, Result, anyhow, bail, ensure};
use netsplit::internal::figures;
use netsplit::internal::mask::masked_bytes;
use netsplit::plot::Drawing;
use netsplit::simulation::page::{Page, Run};
use netsplit_scenario::internal::file::{inputs, is_same_file};
use netsplit_scenario::internal::page::page;
use netsplit_scenario::internal::runner::Runner;
use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

/// Separates the name of a file from the id of the process that is writing it.
const PARTIAL: &str = ".partial-";

fn process_id() -> u32 {
    if cfg!(target_family = "wasm") { 0 } else { std::process::id() }
}

/// Removes the temporary files that a killed command has left in `directory` for the results of this one.
fn clear_temporary_files(directory: &Path, is_result: impl Fn(&str) -> bool) {
    let is_of_other = |name: &str| {
        let Some((result, process)) = name.rsplit_once(PARTIAL) else { return false };
        process.parse().is_ok_and(|process: u32| process != process_id()) && is_result(result)
    };
    let is_locked = |file: File| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock));

    // An empty path names no directory. What cannot be removed harms no result.
    for file in fs::read_dir(Path::new(".").join(directory)).into_iter().flatten().flatten() {
        if is_of_other(&file.file_name().to_string_lossy()) && !File::open(file.path()).is_ok_and(is_locked) {
            let _ = fs::remove_file(file.path());
        }
    }
}

type Writer = BufWriter<File>;

/// A file that is written under a temporary name and renamed when it is finished. Devices and pipes are written directly.
pub(crate) struct PartialFile {
    path: PathBuf,
    /// `None` for devices and pipes.
    temporary: Option<Unfinished>,
    pub(crate) writer: Writer,
}

impl PartialFile {
    pub(crate) fn create(path: &Path) -> Result<PartialFile> {
        in_use::refuse(path)?;
        PartialFile::create_beside(path)
    }

    /// Like [`PartialFile::create`], but the file at `path` may be in use for now.
    fn create_beside(path: &Path) -> Result<PartialFile> {
        let cannot = || format!("{}: cannot write the file", path.display());
        if path.is_dir() {
            return Err(io::Error::from(io::ErrorKind::IsADirectory)).with_context(cannot);
        }
        // Follows symbolic links, because renaming would replace them.
        let path = match path.canonicalize() {
            Ok(target) if path.is_symlink() => target,
            _ => path.to_path_buf(),
        };
        refuse_input(&path)?;
        if path.exists() && !path.is_file() {
            let file = File::options().write(true).open(&path).with_context(cannot)?;
            return Ok(PartialFile { path, temporary: None, writer: BufWriter::new(file) });
        }
        file_names::check(&path)?;
        let mut name = path.file_name().unwrap_or_default().to_os_string();
        clear_temporary_files(path.parent().unwrap_or(&path), |result| name == result);
        name.push(format!("{PARTIAL}{}", process_id()));
        let created = Unfinished::create(path.with_file_name(name), |path| File::create(path));
        let (temporary, file) = created.with_context(cannot)?;

        // The lock tells other commands that this one is alive. Some file systems have no locks.
        let _ = file.try_lock();
        Ok(PartialFile { path, temporary: Some(temporary), writer: BufWriter::new(file) })
    }

    /// Writes the rest of the file, and moves it to its path.
    pub(crate) fn finish_with(&mut self, write: impl FnOnce(&mut Writer) -> io::Result<()>) -> Result<()> {
        self.complete(write)?.finish()
    }

    fn complete(&mut self, write: impl FnOnce(&mut Writer) -> io::Result<()>) -> Result<CompleteFile> {
        let written = write(&mut self.writer).and_then(|()| self.writer.flush());
        written.with_context(|| format!("{}: cannot write the file", self.path.display()))?;
        Ok(CompleteFile { path: self.path.clone(), temporary: self.temporary.take() })
    }
}

fn refuse_input(path: &Path) -> Result<()> {
    ensure!(!inputs::contains(path), "{}: cannot overwrite an input of this command", path.display());
    Ok(())
}

/// A [`PartialFile`] that only waits to be renamed. A site can have more files than a process may keep open.
struct CompleteFile {
    path: PathBuf,
    temporary: Option<Unfinished>,
}

impl CompleteFile {
    fn finish(&self) -> Result<()> {
        // It may have been read since it was created.
        refuse_input(&self.path)?;
        in_use::refuse(&self.path)?;
        let renamed = self.temporary.iter().try_for_each(|temporary| fs::rename(&temporary.0, &self.path));
        renamed.with_context(|| format!("{}: cannot write the file", self.path.display()))
    }
}

/// A lock of a directory, which one command holds at a time. The operating system releases it when the command ends, even by a kill.
struct Lock {
    // Removed before it is unlocked.
    _path: Unfinished,
    _file: File,
}

impl Lock {
    fn take(directory: &Path) -> Result<Lock> {
        let locked =
            Unfinished::create(directory.join(".netsplit.lock"), |path| claim(File::create(path)?, path));
        let directory = directory.display();
        match locked {
            Ok((path, file)) => Ok(Lock { _path: path, _file: file }),
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                bail!(
                    "{directory}: another netsplit command is writing there; wait for it, or choose another directory"
                )
            }
            Err(error) => Err(error).with_context(|| format!("{directory}: cannot write to this directory")),
        }
    }
}

/// Locks the file that was opened at `path`.
fn claim(file: File, path: &Path) -> io::Result<File> {
    let is_locked = matches!(file.try_lock(), Err(TryLockError::WouldBlock));
    // The last owner may have removed the file since it was opened. A lock on it would not exclude the next command.
    match is_locked || !is_at(&file, path)? {
        true => Err(io::ErrorKind::WouldBlock.into()),
        // Some network file systems have no locks.
        false => Ok(file),
    }
}

#[cfg(unix)]
fn is_at(file: &File, path: &Path) -> io::Result<bool> {
    use std::os::unix::fs::MetadataExt;
    let opened = file.metadata()?;
    Ok(fs::metadata(path).is_ok_and(|found| (found.dev(), found.ino()) == (opened.dev(), opened.ino())))
}

#[cfg(not(unix))]
fn is_at(_: &File, path: &Path) -> io::Result<bool> {
    Ok(path.exists())
}

/// The results of all commands that are no figures.
const FILES: [&str; 6] = [PAGE, "summary.json", "sweep.csv", "sweep.jsonl", "table.md", "cases.md"];

/// The names of the files that a command may write.
#[derive(Default)]
struct Outputs(Vec<String>);

impl Outputs {
    /// Fails if a figure needs the name of one of the `files`. Figures may share a name, since only one of them is drawn.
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
type WriteTree = Box<dyn FnOnce(&Path) -> Result<bool> + Send>;

/// The directory of `--out`. Its files appear together when it is finished.
#[derive(Default)]
pub(crate) struct Directory {
    path: PathBuf,
    failures: BTreeSet<String>,
    outputs: Outputs,
    /// The results, with their names.
    files: Vec<(String, CompleteFile)>,
    entries: BTreeSet<Entry>,
    results: Results,
    tree: Option<(String, WriteTree)>,
    /// The earlier results. `None` if this command only writes failures.
    written: Option<(Written, Lock)>,
    /// The directories that did not exist before, the innermost first.
    created: Vec<Unfinished>,
}

impl Directory {
    /// Creates the directory if it does not exist. Several commands can save failures in it at the same time.
    pub(crate) fn for_failures(path: &Path) -> Result<Directory> {
        let mut directory = Directory { path: path.to_path_buf(), ..Directory::default() };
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

    /// Creates the directory if it does not exist, and checks that a command may write these files and figures into it.
    pub(crate) fn prepare(path: &Path, files: &[&str], figures: &[&str]) -> Result<Directory> {
        let outputs = Outputs::new(files, figures)?;
        let directory = Directory::for_failures(path)?;
        let claim = Lock::take(path)?;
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
                let path = file.path();
                bail!(
                    "{}: cannot overwrite an input of this command; choose another directory",
                    path.display()
                );
            }
            written.check(&name)?;
        }
        written.refuse_open()?;
        Ok(Directory { outputs, written: Some((written, claim)), ..directory })
    }

    /// Fails if the file of another `flag` would be one of the results in this directory.
    pub(crate) fn refuse_collision(&self, flag: &str, file: &Path) -> Result<()> {
        let file = std::path::absolute(file)?;
        let parent = file.parent().and_then(|parent| parent.canonicalize().ok());
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        if parent == Some(self.path.canonicalize()?) && self.outputs.contains(&name) {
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
            directory.create(directory.path_of(name)?.parent().unwrap_or(path))?;
            directory.written.iter_mut().try_for_each(|(written, _)| written.check(name))?;
        }
        Ok(directory)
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

    /// Adds a result, which appears with [`Directory::finish`].
    pub(crate) fn add(&mut self, name: &str, content: impl AsRef<[u8]>) -> Result<()> {
        // The other formats have code or checksums, and are made from masked texts.
        let is_data = [".csv", ".json", ".md"].iter().any(|extension| name.ends_with(extension));
        let content = if is_data { masked_bytes(content.as_ref()) } else { content.as_ref().into() };

        // A figure may be asked for twice.
        if !self.entries.insert(entry(name, content.as_ref())) {
            return Ok(());
        }
        let file = self.write(name, |writer| writer.write_all(content.as_ref()))?;
        self.files.push((name.to_string(), file));
        Ok(())
    }

    /// Like [`Directory::add`], for a result that is too large to hold in memory.
    pub(crate) fn add_large(
        &mut self,
        name: &str,
        write: impl FnOnce(&mut Writer) -> io::Result<()>,
    ) -> Result<()> {
        let file = self.write(name, write)?;
        if let Some(Unfinished(temporary)) = &file.temporary {
            let entry = entry_of_file(name, temporary).with_context(|| temporary.display().to_string())?;
            self.entries.insert(entry);
        }
        self.files.push((name.to_string(), file));
        Ok(())
    }

    /// Adds a directory of results, which [`Directory::finish`] lets `write` create.
    pub(crate) fn add_tree(
        &mut self,
        name: &str,
        write: impl FnOnce(&Path) -> Result<bool> + Send + 'static,
    ) {
        self.tree = Some((name.to_string(), Box::new(write)));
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

    /// Returns the text of a file in the directory, or `None` if there is none with this name. An input of this command counts as
    /// empty, so that no failure takes its name.
    pub(crate) fn read(&self, name: &str) -> Option<String> {
        let path = self.path.join(name);
        if inputs::contains(&path) {
            return Some(String::new());
        }
        path.exists().then(|| fs::read_to_string(path).unwrap_or_default())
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
    fn divert(&mut self, written: &mut Written, subdirectory: &str) -> Result<String> {
        let new = written::create_subdirectory(&self.path, subdirectory)?;
        for (name, file) in &mut self.files {
            file.path = new.join(name);
            fs::create_dir_all(file.path.parent().unwrap_or(&new))
                .with_context(|| new.display().to_string())?;
        }
        *written = Written::read(&new)?;

        let earlier = std::mem::replace(&mut self.path, new);
        Ok(format!(
            "{} keeps its earlier results; the new ones are in {}",
            earlier.display(),
            self.path.display()
        ))
    }

    /// Moves all files to their paths and returns these. After a signal, they replace no earlier results.
    pub(crate) fn finish(mut self) -> Result<Vec<String>> {
        // Failures replace nothing, and a command saves them before its work is done.
        let Some((mut written, _lock)) = self.written.take() else {
            return Ok(Vec::from_iter(self.failures));
        };

        if interrupt::settle() && !written.is_empty() && !self.files.is_empty() {
            note(&format!("interrupted, so {}", self.divert(&mut written, "partial")?));
        } else if let Err(error) = written.refuse_open() {
            // It was opened during the runs, whose results must not be lost.
            report_lost(&anyhow!("{error}. {}", self.divert(&mut written, "new")?));
        }

        // Others may have written files since the start.
        self.entries.iter().try_for_each(|(_, name)| written.check(name))?;
        let obsolete = written.make_room(&self.entries, self.results)?;
        written.add(&self.entries);
        self.save_list(&written)?;

        self.files.iter().try_for_each(|(_, file)| file.finish())?;
        written.finish(&self.entries, &obsolete);
        self.save_list(&written)?;

        let mut paths = Vec::from_iter(self.failures);
        paths.extend(self.files.iter().map(|(name, _)| self.path.join(name).display().to_string()));
        if let Some((name, write)) = self.tree
            && write(&self.path.join(&name))?
        {
            paths.push(format!("{}/", self.path.join(name).display()));
        }
        Ok(paths)
    }

    fn save_list(&self, written: &Written) -> Result<()> {
        self.write(written::NAME, |writer| writer.write_all(written.text().as_bytes()))?.finish()
    }
}

/// Prints which files were written: pages first, and a figure with its extensions on one line.
pub(crate) fn say_written(files: &[String]) {
    let mut stems: Vec<(&str, Vec<&str>)> = Vec::new();
    for file in files {
        let (stem, extension) = file.rsplit_once('.').filter(|_| !file.ends_with('/')).unwrap_or((file, ""));
        match stems.last_mut().filter(|(last, _)| *last == stem) {
            Some((_, extensions)) => extensions.push(extension),
            None => stems.push((stem, vec![extension])),
        }
    }
    stems.sort_by_key(|(_, extensions)| extensions[0] != "html");
    for (stem, extensions) in stems {
        match &extensions[..] {
            [""] => say(&format!("  wrote {stem}")),
            [extension] => say(&format!("  wrote {stem}.{extension}")),
            extensions => say(&format!("  wrote {stem}.{{{}}}", extensions.join(","))),
        }
    }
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
        assert!(directory.add_failure(&name, "other").is_err());
        assert!(directory.add_failure(&outside.display().to_string(), "other").is_err());
        directory.results = Results::Site;
        directory.finish().expect("the directory");
        let left = fs::read_to_string(&outside).ok();
        fs::remove_dir_all(above).expect("the directory of the test");
        assert_eq!(left.as_deref(), Some("real"));
    }

    #[test]
    fn a_lock_on_a_removed_file_is_none() {
        let path = std::env::temp_dir().join(format!("netsplit-lock-{}", std::process::id()));
        let open = || File::create(&path).expect("a file");
        let (first, second) = (open(), open());
        let first = claim(first, &path).expect("nobody else has it");
        fs::remove_file(&path).expect("the file");
        drop(first);
        let third = claim(open(), &path).expect("nobody else has it");
        let late = claim(second, &path).map(drop).map_err(|error| error.kind());
        fs::remove_file(&path).expect("the file");
        drop(third);
        assert_eq!(late, Err(io::ErrorKind::WouldBlock));
    }
}

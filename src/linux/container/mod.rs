//! The initial state of a node: its own files, the real files that are mounted into it, and its command line.

mod copies;
mod in_image;
pub(crate) mod installation;
mod libraries;
pub(crate) mod native;
pub(crate) mod real_files;
mod shims;
pub(crate) mod system;
mod volumes;

use crate::disk::{Content, FileSystem, Image, Kind, Mounts, normalized};
use crate::sys::start::{Mount, ROOT, Start};
use crate::{Hosts, InImage, Program, Volumes};
use installation::{OWN, PATH, find_executable, installations, named_interpreters};
use libraries::Libraries;
use netsplit::process::sorted::Map;
use std::ffi::{CString, OsStr};
use std::os::unix::ffi::OsStrExt;
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

/// The directory in which programs start.
const HOME: &str = "/home/user";

pub(crate) struct Container {
    pub(crate) start: Start,
    pub(crate) hosts: Hosts,
    pub(crate) call_time: u64,
    pub(crate) in_image: Option<InImage>,
    pub(crate) mounts: Mounts,
    /// Its targets are canonical.
    pub(crate) volumes: Volumes,
    /// The real files that the node sees, by path.
    shown: Map<PathBuf, Shown>,
    /// Real files to copy, and their paths in the node.
    copied: Vec<(PathBuf, PathBuf)>,
    /// In an image, the targets of the volumes that stand for such copies.
    copied_volumes: Vec<PathBuf>,
    files: Vec<(PathBuf, Vec<u8>)>,
    /// The files that are shown with their installations.
    programs: Vec<PathBuf>,
    /// See [`Program::private`].
    private: Vec<PathBuf>,
}

enum Shown {
    Directory,
    File,
    Link(PathBuf),
}

impl Container {
    pub(crate) fn new(program: &Program, hosts: Hosts) -> io::Result<Container> {
        let mut container = Container {
            start: Start { hostname: hosts.name().into(), directory: c_string(HOME)?, ..Start::default() },
            files: system::own_files(&hosts),
            hosts,
            call_time: program.call_time,
            in_image: program.image.clone(),
            mounts: Mounts::standard(),
            volumes: program.volumes.clone(),
            shown: Map::new(),
            copied: Vec::new(),
            copied_volumes: copies::targets(program),
            programs: Vec::new(),
            private: program.private.clone(),
        };
        if let Some(settings) = &program.image {
            container.set_image(program, settings)?;
        } else {
            for (name, content) in &program.files {
                container.files.push((path_in_node(name)?, content.clone()));
            }
            system::REAL_FILES.iter().try_for_each(|path| container.show(path))?;
            container.set_program(program)?;
        }

        for (path, mount) in container.mounts.iter() {
            let target = mount_target(path)?;
            let source = CString::new([b"../", ROOT.to_bytes(), path.as_os_str().as_bytes()].concat())?;
            let source = (mount.file_system != FileSystem::Proc).then_some(source);
            let is_read_only = mount.is_read_only;
            container.start.mounts.push(Mount { source, target, is_optional: false, is_read_only });
        }
        for (path, _) in container.shown.iter().filter(|(_, shown)| !matches!(shown, Shown::Link(_))) {
            let target = c_string(path.strip_prefix("/").expect("it is absolute"))?;
            // A package manager that runs meanwhile has temporary files in `/etc`.
            let is_optional = path.starts_with("/etc");
            let source = Some(c_string(path)?);
            container.start.mounts.push(Mount { source, target, is_optional, is_read_only: true });
        }
        Ok(container)
    }

    /// Returns the files of the first boot.
    pub(crate) fn image(&self) -> io::Result<Image> {
        if let Some(settings) = &self.in_image {
            return self.first_image(settings);
        }
        let mut image = Image::new();
        for directory in
            OWN.iter().map(Path::new).chain(system::STATE_DIRECTORIES.iter().map(PathBuf::as_path))
        {
            let is_shared = directory.ends_with("tmp") || directory.ends_with("shm");
            image.insert(directory, Kind::directory(), if is_shared { 0o1777 } else { 0o755 });
        }
        for (path, target) in system::LINKS {
            image.insert(Path::new(path), Kind::Link(target.into()), 0o777);
        }
        for (path, shown) in &self.shown {
            if let Shown::Link(target) = shown {
                image.insert(path, Kind::Link(target.clone()), 0o777);
            }
        }
        for (from, to) in &self.copied {
            copies::copy(from, to, 0, &mut image)?;
        }
        for (path, content) in &self.files {
            image.insert(path, Kind::File(Content::new(content)), system::permissions(path));
        }
        Ok(image)
    }

    /// Adds the mount points and the working directory, which a program may have moved in an earlier boot.
    pub(crate) fn prepare(&self, image: &mut Image) {
        let home = self.in_image.as_ref().map_or(HOME.into(), |settings| self.prepare_image(settings, image));
        image.insert(&home, Kind::directory(), 0o755);
        self.mounts.iter().for_each(|(path, _)| image.restore_mount_point(path));
        for (path, shown) in &self.shown {
            match shown {
                Shown::Directory => image.insert(path, Kind::directory(), 0o755),
                Shown::File => image.insert(path, Kind::File(Content::default()), 0o644),
                Shown::Link(_) => {}
            }
        }
    }

    /// Shows a real file or directory at the same path, unless the node has a file of its own there. A link stays a link.
    fn show(&mut self, path: &Path) -> io::Result<()> {
        let path = normalized(path);
        let Ok(metadata) = path.symlink_metadata() else { return Ok(()) };
        let is_taken = self.files.iter().any(|(file, _)| *file == path);
        if is_reserved(&path) || is_taken || path.ancestors().any(|above| self.shown.contains_key(above)) {
            return Ok(());
        }
        if self.files.iter().any(|(file, _)| file.starts_with(&path)) {
            // The directory must be the node's own, so its entries are shown one by one.
            return fs::read_dir(&path).into_iter().flatten().try_for_each(|entry| self.show(&entry?.path()));
        }
        let shown = match metadata.file_type() {
            kind if kind.is_symlink() => Shown::Link(fs::read_link(&path)?),
            kind if kind.is_dir() => Shown::Directory,
            _ => Shown::File,
        };
        self.shown.retain(|below, _| !below.starts_with(&path));
        self.shown.insert(path, shown);
        Ok(())
    }

    /// Shows a program that does not belong to the system, with the rest of its installation.
    fn show_program(&mut self, file: &Path) -> io::Result<()> {
        self.programs.push(file.into());
        installations(file, &self.private)?.iter().try_for_each(|part| self.show(part))
    }

    fn show_libraries(&mut self, libraries: &Libraries) -> io::Result<()> {
        libraries.directories.iter().try_for_each(|directory| self.show(directory))?;
        // The commands of a virtual environment need the interpreter from which it was made.
        let pythons = libraries.on("PATH").map(|directory| directory.join("python3"));
        pythons.filter(|python| python.exists()).try_for_each(|python| self.show_program(&python))?;
        self.shown.extend(libraries.links().into_iter().map(|(link, target)| (link, Shown::Link(target))));
        Ok(())
    }

    fn set_program(&mut self, program: &Program) -> io::Result<()> {
        let (file, interpreter) = find_executable(program)?;
        let libraries = Libraries::read(&program.libraries)?;
        let mut interpreters =
            named_interpreters(program, [&file, interpreter.as_ref().unwrap_or(&file)], &libraries);
        interpreters.extend(interpreter);
        [&file].into_iter().chain(&interpreters).try_for_each(|file| self.show_program(file))?;
        self.show_libraries(&libraries)?;
        for path in &program.mounted {
            self.show(&fs::canonicalize(path).map_err(|error| named(path, &error))?)?;
        }
        for argument in program.arguments.iter().chain(&program.copied) {
            let (path, real) = (Path::new(argument), program.directory.join(argument));
            let is_below =
                path.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir));
            // A word such as `Node` can also be the name of a submission.
            let is_private = || real.canonicalize().is_ok_and(|real| program.private.contains(&real));
            if path.is_absolute() && real.exists() {
                self.show_program(path)?;
            } else if is_below && path.file_name().is_some() && real.exists() && !is_private() {
                self.copied.push((real, Path::new(HOME).join(path)));
            }
        }
        let defaults = [
            ("PATH", search_path(&program.name, &file, &interpreters)),
            ("HOME", HOME.into()),
            ("USER", "user".into()),
            ("LANG", "C.UTF-8".into()),
            ("TZ", "UTC".into()),
            ("PYTHONHASHSEED", "0".into()),
            // Lines are seen when they are printed.
            ("PYTHONUNBUFFERED", "1".into()),
        ];
        let set = program.environment.iter().map(|(name, value)| (name.as_str(), value.clone()));
        let defaults = defaults.into_iter().filter(|(name, _)| !set.clone().any(|(other, _)| other == *name));
        let mut variables = defaults.chain(set.clone()).map(|(name, value)| (name.into(), value)).collect();
        libraries.extend(&mut variables);
        let variables = variables.iter().map(|(name, value)| c_string(format!("{name}={value}")));
        self.start.environment = variables.collect::<io::Result<_>>()?;
        // A relative path leads nowhere from the directory in which the program starts.
        let is_found = program.name.contains('/') && file.file_name() == Path::new(&program.name).file_name();
        let name = if is_found { file.display().to_string() } else { program.name.clone() };
        self.start.arguments =
            [&name].into_iter().chain(&program.arguments).map(c_string).collect::<io::Result<_>>()?;
        self.start.program = c_string(&file)?;
        Ok(())
    }
}

/// Returns the `PATH` of a node whose command `name` is `file`.
fn search_path(name: &str, file: &Path, interpreters: &[PathBuf]) -> String {
    let directory = file.parent().unwrap_or(file).display();
    // A script `./node` that begins with `#!/usr/bin/env node` must not find itself.
    let path = if name.contains('/') { format!("{PATH}:{directory}") } else { format!("{directory}:{PATH}") };
    let directories = interpreters.iter().filter_map(|interpreter| interpreter.parent());
    let unusual =
        directories.filter(|directory| !std::env::split_paths(PATH).any(|known| known == *directory));
    unusual.fold(path, |path, directory| format!("{}:{path}", directory.display()))
}

/// Returns the absolute path in the node of a file that a scenario names. Links of the system, such as `/lib`, are resolved.
fn path_in_node(name: &str) -> io::Result<PathBuf> {
    let path = normalized(&Path::new(HOME).join(name));
    if is_reserved(&path) || system::DIRECTORIES.iter().any(|own| path == Path::new(own)) {
        let problem = format!("cannot create the file {name:?}: a node needs {} for itself", path.display());
        return Err(io::Error::other(problem));
    }
    let linked = system::DIRECTORIES.iter().find_map(|directory| {
        let target = fs::read_link(directory).ok()?;
        Some(normalized(&target).join(path.strip_prefix(directory).ok()?))
    });
    Ok(linked.unwrap_or(path))
}

/// Returns whether a node needs an absolute path for itself.
fn is_reserved(path: &Path) -> bool {
    OWN.iter().any(|own| Path::new("/").join(own).starts_with(path)) || path.starts_with("/proc")
}

/// Returns the [`Mount::target`] for an absolute path in the node.
fn mount_target(path: &Path) -> io::Result<CString> {
    c_string(Path::new("./").join(path.strip_prefix("/").expect("it is absolute")))
}

fn named(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

fn c_string(text: impl AsRef<OsStr>) -> io::Result<CString> {
    Ok(CString::new(text.as_ref().as_bytes())?)
}

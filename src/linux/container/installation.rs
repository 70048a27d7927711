//! Where a program lies in the real system, and which files belong to it.

use super::libraries::Libraries;
use super::{named, shims, system};
use crate::Program;
use crate::disk::normalized;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// The directories that programs have for themselves, so they must not see the real ones.
pub(crate) const OWN: [&str; 9] =
    ["proc", "dev/shm", "etc", "tmp", "run", "var/tmp", "var/lib", "var/log", "home/user"];
/// The directories in which the system has its programs.
pub(crate) const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/// The commands of which users often have another version than the system.
const INTERPRETERS: [&str; 6] = ["python3", "python", "node", "ruby", "perl", "java"];

/// Returns the file of a command, as a shell finds it.
///
/// # Errors
/// Names the command that does not exist.
pub fn find_program(command: &str) -> io::Result<PathBuf> {
    find_with(command, &Libraries::default())
}

/// Returns the file of a program, and that of its interpreter if it is a script.
///
/// # Errors
/// Names the command that does not exist, or the directory of libraries that has none.
pub fn find_executable(program: &Program) -> io::Result<(PathBuf, Option<PathBuf>)> {
    let libraries = Libraries::read(&program.libraries)?;
    let file = find_with(&program.name, &libraries)?;
    let interpreter = find_interpreter(&file, &libraries);
    Ok((file, interpreter))
}

/// Returns the file of a command. The commands that come with libraries take precedence over `PATH`.
fn find_with(command: &str, libraries: &Libraries) -> io::Result<PathBuf> {
    if command.contains('/') {
        return resolve(Path::new(command)).map_err(|error| named(Path::new(command), &error));
    }
    // A version manager runs outside the node, so only the user's own `PATH` may name one.
    let installed = files_in(user_path(), command).filter_map(shims::behind);
    let mut files = files_in(libraries.on("PATH").map(PathBuf::from).collect(), command).chain(installed);
    let problem = format!("{command}: there is no such program in the directories of PATH");
    files.next().ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, problem))
}

/// Returns the file of a command that the user has installed. Entries of `PATH` such as `.` do not count.
pub(super) fn find_installed(command: &str) -> Option<PathBuf> {
    let mut directories = user_path();
    directories.retain(|directory| directory.is_absolute());
    files_in(directories, command).find_map(shims::behind)
}

/// Returns the directories of the user's `PATH`, and then those of the system.
fn user_path() -> Vec<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_else(|| PATH.into());
    std::env::split_paths(&path).chain(std::env::split_paths(PATH)).collect()
}

fn files_in(directories: Vec<PathBuf>, name: &str) -> impl Iterator<Item = PathBuf> {
    let paths = directories.into_iter().flat_map(move |directory| std::path::absolute(directory.join(name)));
    paths.filter(|path| path.is_file())
}

/// Returns the interpreters that a shell names in its arguments or its script, so that `python3` is the user's there, too.
pub(super) fn named_interpreters(
    program: &Program,
    files: [&Path; 2],
    libraries: &Libraries,
) -> Vec<PathBuf> {
    let [file, interpreter] = files;
    if !["sh", "bash", "dash", "zsh", "env", "timeout"].iter().any(|shell| interpreter.ends_with(shell)) {
        return Vec::new();
    }
    let script = |argument: &String| match program.files.iter().find(|(name, _)| name == argument) {
        Some((_, content)) => String::from_utf8(content.clone()).ok(),
        None => read_script(&program.directory.join(argument)),
    };
    let scripts = program.arguments.iter().filter_map(script).chain(read_script(file));
    let text = scripts.chain(program.arguments.iter().cloned()).collect::<Vec<_>>().join(" ");
    let words: Vec<&str> = text.split(|c: char| c.is_whitespace() || "\"'`();&|".contains(c)).collect();
    let named = INTERPRETERS.iter().filter(|name| words.contains(name));
    named.filter_map(|name| find_with(name, libraries).ok()).collect()
}

/// Returns the beginning of a regular file, unless it is binary.
fn read_script(file: &Path) -> Option<String> {
    let mut head = Vec::new();
    file.is_file().then(|| File::open(file).ok())??.take(1 << 16).read_to_end(&mut head).ok()?;
    (!head.contains(&0)).then(|| String::from_utf8_lossy(&head).into())
}

/// Follows links, except those of a virtual environment: Python finds its packages by the path under which it is started.
fn resolve(program: &Path) -> io::Result<PathBuf> {
    let file = fs::canonicalize(program)?;
    match (program.parent(), program.file_name()) {
        (Some(directory), Some(name)) if directory.join("../pyvenv.cfg").exists() => {
            Ok(fs::canonicalize(directory)?.join(name))
        }
        _ => Ok(file),
    }
}

/// Returns the interpreter that the first line of a script names. A version manager may have installed it anywhere.
fn find_interpreter(script: &Path, libraries: &Libraries) -> Option<PathBuf> {
    let mut head = Vec::new();
    File::open(script).ok()?.take(256).read_to_end(&mut head).ok()?;
    let line = String::from_utf8_lossy(head.strip_prefix(b"#!")?).lines().next()?.to_string();
    let mut words = line.split_whitespace();
    match words.next()? {
        "/usr/bin/env" => {
            let name = words.find(|word| !word.starts_with('-') && !word.contains('='))?;
            find_with(name, libraries).ok()
        }
        file => Some(PathBuf::from(file)).filter(|file| file.is_absolute() && file.exists()),
    }
}

/// Returns the installations of a program and of the links that lead to it, except those of the system.
pub(super) fn installations(program: &Path, private: &[PathBuf]) -> io::Result<Vec<PathBuf>> {
    // A virtual environment may reach its interpreter through several links.
    let next = |link: &PathBuf| Some(normalized(&link.parent()?.join(fs::read_link(link).ok()?)));
    let real = fs::canonicalize(program)?;
    let files = std::iter::successors(Some(program.to_path_buf()), next).take(40).chain([real]);

    let home = std::env::home_dir();
    let files = files.filter(|file| !system::DIRECTORIES.iter().any(|directory| file.starts_with(directory)));
    Ok(files.flat_map(|file| installation(&file, home.as_deref(), private)).collect())
}

/// Returns the files and directories that a program needs: its directory, or the one above `bin`, which has its libraries.
///
/// In a directory with private files, such as `home` or `~/.cargo`, it returns only programs and libraries.
fn installation(program: &Path, home: Option<&Path>, private: &[PathBuf]) -> Vec<PathBuf> {
    let is_shared = |directory: &Path| {
        OWN.iter().any(|own| Path::new("/").join(own).starts_with(directory))
            || home.is_some_and(|home| home.starts_with(directory))
            || private.iter().any(|path| path.starts_with(directory) && path != directory)
    };
    let is_hidden = |directory: &Path| {
        directory.parent() == home
            && directory.file_name().is_some_and(|name| name.as_encoded_bytes()[0] == b'.')
    };
    let directory = program.parent().unwrap_or(program);
    let above = directory.parent().unwrap_or(directory);
    match directory.file_name().and_then(|name| name.to_str()) {
        _ if is_shared(directory) => vec![program.into()],
        _ if private.iter().any(|path| path == directory) => vec![directory.into()],
        Some("shims") if !is_shared(above) => vec![above.into()],
        Some(name @ ("bin" | "sbin")) if is_shared(above) || is_hidden(above) => {
            [name, "lib", "lib64", "libexec", "pyvenv.cfg"].map(|part| above.join(part)).into()
        }
        Some("bin" | "sbin") => vec![above.into()],
        _ => vec![directory.into()],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_sees_its_installation_and_not_the_rest_of_a_home_directory() {
        let sees = |program: &str, file: &str| {
            let parts = installation(Path::new(program), Some(Path::new("/home/ada")), &[]);
            assert!(parts.iter().any(|part| Path::new(program).starts_with(part)), "{program}");
            parts.iter().any(|part| Path::new(file).starts_with(part))
        };
        assert!(sees("/home/ada/project/server", "/home/ada/project/server.conf"));
        assert!(sees("/home/ada/conda/bin/postgres", "/home/ada/conda/share/postgres.bki"));
        assert!(sees("/home/ada/.venv/bin/python", "/home/ada/.venv/lib/site.py"));
        assert!(sees("/home/ada/.pyenv/shims/python", "/home/ada/.pyenv/versions/3.11"));
        assert!(!sees("/home/ada/server", "/home/ada/.ssh/id"));
        assert!(!sees("/home/ada/bin/server", "/home/ada/.ssh/id"));
        assert!(!sees("/home/ada/.cargo/bin/server", "/home/ada/.cargo/credentials.toml"));
        assert!(!sees("/home/ada/.local/bin/server", "/home/ada/.local/share/keyrings"));
        assert!(!sees("/tmp/bin/server", "/tmp/other"));
    }
}

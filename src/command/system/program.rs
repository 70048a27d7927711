//! How printed commands call this program. It may be the user's own, and not in `PATH`.

use netsplit::internal::report::shell;
use netsplit::internal::report::shell::quoted;
use std::env::{self, consts::EXE_SUFFIX};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// Returns the start of a command that runs this program: its name if `PATH` finds it, or else the path that it was started by.
pub(crate) fn program() -> String {
    static PROGRAM: LazyLock<String> = LazyLock::new(find_program);
    PROGRAM.clone()
}

fn find_program() -> String {
    let path = started_as();
    // PowerShell starts each program by its full path. On Windows, `cargo run` extends `PATH`, but not for the user's shell.
    if path.is_absolute() && env::var_os("CARGO").is_none() && is_first_in_path(&path) {
        return shell::start(Path::new(&name_of(&path)));
    }
    shell::start(&path)
}

/// Returns the name of this program without its directory, for pages, which get published.
pub(crate) fn program_name() -> String {
    quoted(&name_of(&started_as()))
}

fn started_as() -> PathBuf {
    env::args_os().next().map_or("netsplit".into(), PathBuf::from)
}

fn name_of(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.strip_suffix(EXE_SUFFIX).unwrap_or(&name).to_string()
}

fn is_first_in_path(program: &Path) -> bool {
    let Some(directories) = env::var_os("PATH") else { return false };
    let name = program.file_name().unwrap_or_default();
    let first =
        env::split_paths(&directories).map(|directory| directory.join(name)).find(|path| path.is_file());
    first.is_some_and(|first| first.canonicalize().ok() == program.canonicalize().ok())
}

//! Programs that nodes run: what would otherwise fail when a node starts.

use anyhow::{Context, Result, bail};
use netsplit_host::Host;
use netsplit_host::internal::Deployment;
use netsplit_scenario::internal::trust::Resource;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// The number of bytes of a program that are checked.
const START: usize = 1 << 16;

/// Fails on systems such as macOS, which cannot run any program. This comes before the checks that blame a program.
pub fn check_platform() -> Result<()> {
    match Host::program("/bin/sh").executable() {
        Err(error) if error.kind() == ErrorKind::Unsupported => Err(error.into()),
        _ => Ok(()),
    }
}

/// Returns whether the directories of `PATH` have a command.
pub fn is_command(name: impl AsRef<Path>) -> bool {
    let directories = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&directories).any(|directory| directory.join(name.as_ref()).is_file())
}

/// Returns the real files that a node gets.
pub fn reads(host: &Host) -> Result<BTreeSet<Resource>> {
    let files = host.real_files()?;
    let installed = files.installed.into_iter().map(Resource::Installed);
    Ok(installed.chain(files.others.into_iter().map(Resource::File)).collect())
}

/// Checks that Linux can start a file. Errors begin with `named`.
pub fn check(file: &Path, named: &str) -> Result<()> {
    if !file.exists() {
        bail!("{named}: there is no such file");
    }
    if !file.is_file() {
        let kind = if file.is_dir() { "a directory" } else { "a special file" };
        bail!("{named}: expected a program, not {kind}");
    }
    #[cfg(unix)]
    {
        use netsplit::internal::report::shell::quoted_path;
        use std::os::unix::fs::PermissionsExt;
        if file.metadata()?.permissions().mode() & 0o111 == 0 {
            let file = quoted_path(file);
            bail!("{named}: the file is not executable; run `chmod +x {file}`");
        }
    }
    let start = start_of(file).with_context(|| named.to_string())?;
    if start.starts_with(b"\x7fELF") {
        return check_binary(&start, named);
    }
    if !start.starts_with(b"#!") {
        bail!(
            "{named}: neither a program for Linux nor a script; a script begins with a line such as #!/usr/bin/env python3"
        );
    }
    // Linux takes a carriage return for a part of the name.
    let line = start.strip_prefix(b"#!").map(String::from_utf8_lossy).unwrap_or_default();
    let interpreter = line.trim_start_matches([' ', '\t']).split([' ', '\t', '\n']).next();
    check_interpreter(interpreter.unwrap_or_default(), named)
}

/// Returns the first [`START`] bytes of a regular file.
pub(crate) fn start_of(file: &Path) -> io::Result<Vec<u8>> {
    let mut start = Vec::new();
    File::open(file)?.take(START as u64).read_to_end(&mut start)?;
    Ok(start)
}

/// Returns the first line of a regular file, with its carriage return if it has one. Links are not followed.
pub(crate) fn first_line(file: &Path) -> Option<String> {
    file.symlink_metadata().ok().filter(|metadata| metadata.is_file())?;
    String::from_utf8_lossy(&start_of(file).ok()?).split('\n').next().map(str::to_string)
}

fn check_interpreter(interpreter: &str, named: &str) -> Result<()> {
    match Path::new(interpreter) {
        path if path.is_file() => Ok(()),
        path if path.exists() => bail!("{named}: its interpreter {interpreter:?} is not a program"),
        _ => bail!("{named}: its interpreter {interpreter:?} does not exist"),
    }
}

/// Checks the architecture and the dynamic loader of an ELF file. See `man 5 elf` for the offsets.
fn check_binary(start: &[u8], named: &str) -> Result<()> {
    const MACHINE: usize = if cfg!(target_arch = "aarch64") { 183 } else { 62 };
    const PT_INTERP: usize = 3;
    const HEADER: usize = 56;
    let number = |bytes: &[u8]| bytes.iter().rev().fold(0, |sum, byte| sum << 8 | usize::from(*byte));
    let part = |offset: usize, length: usize| start.get(offset..)?.get(..length);

    // 64 bits, little-endian, and neither an object file nor a core file.
    let is_native =
        |file: &&[u8]| file[4..6] == [2, 1] && matches!(file[16], 2 | 3) && number(&file[18..20]) == MACHINE;
    let Some(file) = part(0, 64).filter(is_native) else {
        bail!("{named}: not a program for this machine; compile it for Linux on {}", std::env::consts::ARCH);
    };

    let headers = part(number(&file[32..40]), HEADER * number(&file[56..58]));
    if headers.is_none() && start.len() < START {
        bail!("{named}: the program is truncated");
    }
    let loader = headers.unwrap_or_default().chunks(HEADER).find(|header| number(&header[..4]) == PT_INTERP);
    let path = loader.and_then(|header| part(number(&header[8..16]), number(&header[32..40])));
    let Some(path) = path else { return Ok(()) };
    check_interpreter(String::from_utf8_lossy(path).split('\0').next().unwrap_or_default(), named)
}

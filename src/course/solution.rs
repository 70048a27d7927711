//! The program in a student's directory: which one it is, and how it is compiled and started.

use crate::compiler::{self, CannotStart, Failed};
use crate::executable::{check, first_line, is_command, start_of};
use crate::language::{BUILT, Language};
use anyhow::{Context, Result, bail};
use netsplit_scenario::internal::trust::Boundary;
use std::path::Path;
use std::time::Duration;
use std::{fs, io};

/// The name of a program that is started as it is.
pub(crate) const PROGRAM: &str = "run";

/// Returns the languages of which `directory` has a program.
fn sources(directory: &Path) -> Vec<Language> {
    Language::ALL.into_iter().filter(|language| directory.join(language.file()).exists()).collect()
}

/// Returns the language of the program in `directory`, if there is exactly one.
pub(crate) fn language(directory: &Path) -> Option<Language> {
    let [language] = sources(directory)[..] else { return None };
    Some(language)
}

pub fn has_program(directory: &Path) -> bool {
    !sources(directory).is_empty() || directory.join(PROGRAM).is_file()
}

/// Checks that this machine can compile and run the program in `directory`.
pub fn check_tools(directory: &Path) -> Result<()> {
    let Some(language) = language(directory) else { return check_env_command(directory) };
    let mut tools = language.compiler().into_iter().chain([language.command()]).map(|words| words[0]);
    let Some(tool) = tools.find(|tool| !tool.contains('/') && !is_command(tool)) else { return Ok(()) };
    bail!(
        "{}: needs the command `{tool}`, which is not in the directories of PATH; install {}",
        directory.join(language.file()).display(),
        language.needs()
    )
}

/// Checks that the command of a script that begins with `#!/usr/bin/env COMMAND` is installed.
fn check_env_command(directory: &Path) -> Result<()> {
    let file = directory.join(PROGRAM);
    let line = first_line(&file).unwrap_or_default();
    let command = line.strip_prefix("#!/usr/bin/env ").map(str::trim);
    match command.filter(|command| !command.contains([' ', '/']) && !is_command(command)) {
        Some(command) => bail!("{} needs {command:?}, which is not in PATH", file.display()),
        None => Ok(()),
    }
}

/// Compiles the program in `directory`, if it is in a language of the starter code, and returns the command that runs a node.
///
/// An [`io::Error`] among the causes of an error means that the program is not to blame.
pub fn prepare_within(directory: &Path, boundary: &Boundary, timeout: Duration) -> Result<Vec<String>> {
    let shown = directory.display();
    check_tools(directory)?;
    // Nodes start in a directory of their own.
    let directory = &directory.canonicalize().with_context(|| format!("{shown}"))?;
    match sources(directory)[..] {
        [language] => compile(directory, language, boundary, timeout),
        [one, other, ..] => {
            bail!("{shown}: expected one program, but there are {} and {}", one.file(), other.file())
        }
        [] if directory.join(PROGRAM).exists() => {
            let program = directory.join(PROGRAM);
            check_inside(&program, directory)?;
            check(&program, &program.display().to_string())?;
            Ok(vec![program.display().to_string()])
        }
        [] => {
            let files = Language::ALL.map(Language::file);
            let entries = fs::read_dir(directory)?.flatten();
            let names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
            let is_similar =
                |name: &String| files.iter().any(|file| name.rsplit('.').next() == file.rsplit('.').next());
            let other =
                names.filter(is_similar).min().map(|name| format!(", not {name}")).unwrap_or_default();
            bail!(
                "{shown}: there is no program; expected {}, or an executable file `{PROGRAM}`{other}",
                files.join(", ")
            )
        }
    }
}

fn compile(
    directory: &Path,
    language: Language,
    boundary: &Boundary,
    timeout: Duration,
) -> Result<Vec<String>> {
    let (file, built) = (directory.join(language.file()), directory.join(BUILT));
    let filled = |words: &[&str]| -> Vec<String> {
        let fill = |word: &&str| match *word {
            "{file}" => file.display().to_string(),
            word => word.replace("{built}", &built.display().to_string()),
        };
        words.iter().map(fill).collect()
    };
    let command = filled(language.command());
    check_inside(&file, directory)?;
    if !file.is_file() {
        bail!("{}: expected a regular file", file.display());
    }
    if start_of(&file).with_context(|| file.display().to_string())?.trim_ascii().is_empty() {
        bail!("{}: the file is empty", file.display());
    }
    let Some(compiler) = language.compiler() else { return Ok(command) };

    create_built(directory)?;
    let (words, file) = (filled(compiler), file.display());
    let ended = compiler::command(language, &words, directory, &built, boundary)
        .and_then(|command| compiler::run(command, timeout))
        .context(CannotStart(words[0].clone()))?;
    let Some((status, messages)) = ended else {
        let variable = compiler::TIMEOUT_VARIABLE;
        bail!(Failed(format!("{file}: does not compile within {timeout:?}\n{variable} sets the limit")));
    };

    match status.code() {
        Some(0) => Ok(command),
        // Old versions of Go end with 2, and javac with 4 for a broken link.
        Some(1 | 2 | 4) => {
            let line = first_error(&messages, language).map(|line| format!(":{line}")).unwrap_or_default();
            bail!(Failed(format!("{file}{line}: does not compile\n{}", messages.trim_end())))
        }
        _ => {
            let problem = format!("{file}: {} was killed or has crashed ({status})\n{messages}", words[0]);
            bail!(io::Error::other(problem.trim_end()))
        }
    }
}

/// Creates the directory for the compiled program.
pub(crate) fn create_built(directory: &Path) -> Result<()> {
    let built = directory.join(BUILT);
    check_no_link(&built)?;
    let written = fs::create_dir_all(&built).and_then(|()| fs::write(built.join(".gitignore"), "*\n"));
    written.with_context(|| format!("{}: cannot write the compiled program", built.display()))
}

/// Returns the line of the program at which a compiler has found the first error.
fn first_error(messages: &str, language: Language) -> Option<u32> {
    // Only Go has no warnings, and does not call errors so.
    let is_error =
        |line: &str| language == Language::Go || line.starts_with("error") || line.contains(": error");
    let mut lines = messages.lines().skip_while(|line| !is_error(line));
    lines
        .find_map(|line| line.split_once(&format!("{}:", language.file()))?.1.split(':').next()?.parse().ok())
}

/// Checks that a command does not run a program that `grade` has compiled before its source changed.
pub(crate) fn check_compiled(command: &[String]) -> Result<()> {
    let paths = command.iter().map(Path::new);
    let Some(built) = paths.flat_map(Path::ancestors).find(|path| path.ends_with(BUILT)) else {
        return Ok(());
    };
    let changed = |file: &Path| file.metadata().and_then(|file| file.modified()).ok();
    let files = fs::read_dir(built).into_iter().flatten().flatten().map(|file| file.path());
    let compiled = files.filter(|file| !file.ends_with(".gitignore")).filter_map(|file| changed(&file)).max();
    let directory = built.parent().unwrap_or(built);
    let mut files = sources(directory).into_iter().map(|language| directory.join(language.file()));
    let Some(file) = files.find(|file| changed(file) > compiled) else { return Ok(()) };
    let directory = directory.display();
    bail!("{} has changed since it was compiled; run `netsplit grade {directory}` first", file.display())
}

/// Checks that a file which netsplit itself reads is not a link out of the submission.
pub fn check_inside(file: &Path, directory: &Path) -> Result<()> {
    if !file.canonicalize().is_ok_and(|real| real.starts_with(directory)) {
        bail!("{}: a program may use only files in its directory, {}", file.display(), directory.display());
    }
    Ok(())
}

/// Checks that there is no link at or below `path`, through which a compiler would replace another file.
fn check_no_link(path: &Path) -> Result<()> {
    // Writing to a FIFO would block.
    if path.symlink_metadata().is_ok_and(|metadata| !metadata.is_file() && !metadata.is_dir()) {
        bail!(
            "{}: the compiled program is not written to a link or a special file; remove it",
            path.display()
        );
    }
    fs::read_dir(path).into_iter().flatten().try_for_each(|entry| check_no_link(&entry?.path()))
}

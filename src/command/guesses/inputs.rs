//! Replaces an input of the wrong kind: a program in place of a scenario, or a failure file whose name is a guess.

use super::line::{Argument, Line};
use super::{flags, is_among};
use crate::results::failure::DIRECTORY;
use netsplit_scenario::failure::file::is_failure;
use std::io::Read;
use std::path::{Path, PathBuf};

/// Extensions of scripts, and the commands that run them.
const INTERPRETERS: [(&str, &str); 5] =
    [("py", "python3"), ("js", "node"), ("rb", "ruby"), ("sh", "sh"), ("jar", "java -jar")];
/// A built-in scenario that fails at once.
const KNOWN_BUG: &str = "zoo/paxos_ignores_accepted";

/// Returns the command and the arguments to correct in place of the typed ones.
pub(super) fn replace<'a>(line: &Line<'a>, typed: &[Argument]) -> Option<(Line<'a>, Vec<Argument>)> {
    let (mut line, mut typed) = (line.clone(), typed.to_vec());
    let note = match &*line.command {
        "run" | "sweep" => program(&mut typed),
        "replay" | "explain" | "shrink" => failure(&mut line, &mut typed),
        "grade" => submission(&mut line, &mut typed),
        _ => None,
    };
    line.notes.push(note?);
    Some((line, typed))
}

/// Returns the first argument that is no flag, with its index.
fn input(typed: &[Argument]) -> Option<(usize, PathBuf)> {
    typed.iter().enumerate().find_map(|(index, argument)| Some((index, argument.word()?.into())))
}

fn program(typed: &mut Vec<Argument>) -> Option<String> {
    let (index, command) = typed.iter().enumerate().find_map(|(index, it)| Some((index, command(it)?)))?;
    typed.remove(index);

    for argument in typed.iter_mut().filter(|it| is_among("nodes node-count replicas n", it.name())) {
        *argument = Argument::flag("set", format!("nodes.node.count={}", argument.value()?));
    }
    let command = Argument::flag("set", format!("nodes.node.command={}", serde_json::json!(command)));
    typed.splice(0..0, [Argument::Word("programs".into()), command]);
    Some("for clients and checks, write a scenario; see `netsplit guide programs`".into())
}

/// Returns the words that start the program which an argument names, if that exists.
fn command(argument: &Argument) -> Option<Vec<String>> {
    let mut words: Vec<String> = match argument {
        _ if !starts_program(argument) => return None,
        Argument::Passed(words) => words[1..].to_vec(),
        _ => argument.value()?.split_whitespace().map(String::from).collect(),
    };
    words.iter().find(|word| Path::new(word).is_file())?;

    let first = Path::new(&words[0]);
    let extension = first.extension().unwrap_or_default();
    match INTERPRETERS.iter().find(|(known, _)| extension == *known) {
        Some((_, interpreter)) => drop(words.splice(0..0, interpreter.split(' ').map(String::from))),
        None if extension == "go" => return None,
        None if first.is_file() && !words[0].contains('/') => words[0].insert_str(0, "./"),
        None => {}
    }
    Some(words)
}

fn failure(line: &mut Line<'_>, typed: &mut Vec<Argument>) -> Option<String> {
    let (index, path) = input(typed)?;
    let name = path.to_str()?;
    let is_meant = path.is_dir() || !path.exists() && (name.ends_with(".json") || name.contains("fail"));
    if !is_meant || super::rehearsal::is_scenario(line.models, name) {
        return None;
    }

    let latest = |directory: &Path| {
        let failures = entries(directory).filter(|file| is_failure(file));
        failures.max_by_key(|file| (file.metadata().and_then(|it| it.modified()).ok(), file.clone()))
    };
    let Some(found) = path.ancestors().chain([Path::new(DIRECTORY)]).find_map(latest) else {
        (line.command, *typed) = ("run".into(), vec![Argument::Word(KNOWN_BUG.into())]);
        return Some(
            "only a run that violates a check saves a failure file; this scenario has a known bug".into(),
        );
    };
    typed[index] = Argument::Word(found.to_str()?.into());
    Some(format!("this is the latest failure file in {}", found.parent()?.display()))
}

fn submission(line: &mut Line<'_>, typed: &mut Vec<Argument>) -> Option<String> {
    let (index, path) = input(typed)?;
    if path.is_file() && is_program(path.to_str()?) {
        (line.command, typed[index]) = ("maelstrom test".into(), Argument::flag("bin", path.to_str()?));
        if typed.iter().all(|it| it.name() != "workload") {
            typed.extend(flags::as_choice(line, path.file_stem()?.to_str()?).map(|guess| guess.argument));
        }
        return Some(
            "`grade` takes a directory like those of `netsplit course new`; this tests a single file".into(),
        );
    }

    if !path.is_dir() || path.join("tests").exists() || typed.iter().any(|it| it.name() == "tests") {
        return None;
    }
    let has_tests =
        |tests: &PathBuf| entries(tests).any(|file| file.extension().is_some_and(|it| it == "toml"));
    let tests = entries(Path::new(".")).map(|course| course.join("tests")).filter(has_tests).min()?;
    typed.push(Argument::flag("tests", tests.to_str()?));
    Some("a class needs --tests".into())
}

fn entries(directory: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    std::fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path())
}

pub(super) fn starts_program(argument: &Argument) -> bool {
    match argument {
        Argument::Word(word) => is_program(word),
        Argument::Passed(words) => words.iter().any(|word| is_program(word)),
        _ => is_among("bin binary program exec cmd command", argument.name()),
    }
}

fn is_program(word: &str) -> bool {
    let (path, mut start) = (Path::new(word), [0; 4]);
    let is_read =
        path.is_file() && std::fs::File::open(path).and_then(|mut it| it.read_exact(&mut start)).is_ok();

    is_read && matches!(&start, b"\x7fELF" | [b'#', b'!', ..])
        || word.rsplit_once('.').is_some_and(|(_, extension)| is_among("py js go rb jar sh", extension))
}

//! Guesses the command of a line.

use super::line::{Argument, Guess, Line};
use super::rehearsal::is_scenario;
use super::{faults, inputs, is_among, required, synonyms};
use crate::results::manual;
use netsplit_scenario::Models;
use netsplit_scenario::did_you_mean::closest;
use netsplit_scenario::failure::file::is_failure;
use std::path::Path;

/// Commands, and other words for them.
const COMMANDS: [(&str, &str); 15] = [
    ("run", "simulate sim start demo exec trace diagram"),
    ("sweep", "test check fuzz find search compare diff bench benchmark plot figure graph draw report"),
    ("replay", "reproduce repro rerun"),
    ("explain", "why debug analyze"),
    ("explore", "verify model-check"),
    ("shrink", "minimize reduce"),
    ("soak", "stress chaos"),
    ("list", "ls models scenarios protocols examples show describe info --list"),
    ("template", "new init create generate"),
    ("lab", "serve view watch open ui web visualize lessons learn publish"),
    ("guide", "help docs doc manual man"),
    ("guide start", "tutorial quickstart"),
    ("guide install", "completion completions"),
    ("zoo", "bugs"),
    ("--version", "version -v"),
];

/// Commands, and those whose flags are often typed after another one of the list.
const SIBLINGS: [(&str, &str); 2] = [("run", "replay sweep"), ("sweep", "run replay soak shrink")];

/// Pages of the manual, and other words for their topics.
const TOPICS: [(&str, &str); 6] = [
    ("start", "tutorial quickstart getting-started intro"),
    ("faults", "nemesis nemeses"),
    ("lessons", "teach teaching publish"),
    ("compose", "docker docker-compose"),
    ("platforms", "ci"),
    ("output", "junit json"),
];

/// Returns a line with only the command that the words ask for, and their arguments.
pub(super) fn read<'a>(
    models: &'a Models,
    parser: &'a clap::Command,
    words: &[String],
) -> Option<(Line<'a>, Vec<Argument>)> {
    let known = Vec::from_iter(parser.get_subcommands().map(clap::Command::get_name));
    let mut words = words.to_vec();
    let first = words.first()?.clone();
    let is_argument = first.starts_with('-') || is_scenario(models, &first);

    // The command may follow its arguments.
    let place = words.iter().position(|word| known.contains(&&**word)).filter(|it| *it == 0 || is_argument);
    let mut command = match (synonyms(&COMMANDS, &first).first(), place) {
        (_, Some(place)) if words[place] != "help" => words.remove(place),
        (None, _) if is_failure(Path::new(&first)) => "replay".to_string(),
        (None, _) if is_argument && words.iter().any(|it| is_scenario(models, it)) => "run".to_string(),
        (None, _) if manual::page(&first).is_some() => "guide".to_string(),
        (meant, _) => {
            words.remove(0);
            meant.copied().or_else(|| closest(&first, &known))?.to_string()
        }
    };

    if is_among("plot figure graph draw report", &first) {
        if words.first().is_some_and(|word| Path::new(word).is_dir()) {
            command = "merge".to_string();
        }
        words.push("--figures".to_string());
    } else if is_among("trace diagram", &first) {
        words.push("--diagram".to_string());
    } else if command == "lab" && (first == "publish" || words.iter().any(|word| word == "publish")) {
        words.retain(|word| word != "publish");
        words.push("--publish".to_string());
    } else if first == "fuzz" && !words.iter().any(|word| word.starts_with("--nemesis")) {
        words.extend(["--nemesis", "all"].map(str::to_string));
    }

    // `course` and `maelstrom` have a single command inside.
    if let Some(inner) = parser.find_subcommand(&command).and_then(|outer| outer.get_subcommands().next()) {
        if words.first().is_some_and(|word| is_among("new init create test run", word)) {
            words.remove(0);
        }
        command = format!("{command} {}", inner.get_name());
    }

    let line = Line::new(models, parser, &command);
    let arguments = line.group(&words);
    Some((line, arguments))
}

/// Returns the other commands that may take more of the typed arguments.
pub(super) fn siblings<'a>(line: &Line<'a>, typed: &[Argument]) -> Vec<Line<'a>> {
    // Another command would run the scenario of a failure, and not the failure.
    let has_failure = typed.iter().filter_map(Argument::word).any(|word| is_failure(Path::new(word)));
    // It would pass for the time limit of a sweep.
    let has_timeout = typed.iter().any(|argument| argument.name() == "timeout");
    let sibling = |command| {
        let mut sibling = Line::new(line.models, line.parser, command);
        sibling.notes.extend(sibling.definition().get_about().map(|about| format!("{command}: {about}")));
        sibling
    };
    synonyms(&SIBLINGS, &line.command)
        .into_iter()
        .filter(|_| !has_failure && !has_timeout)
        .map(sibling)
        .collect()
}

/// Returns the line that tells how to go on, if the typed one asks a question or needs a scenario first.
pub(super) fn detour<'a>(line: &Line<'a>, typed: &[Argument]) -> Option<Line<'a>> {
    let other = |command: &str| Line::new(line.models, line.parser, command);
    let word = typed.iter().find_map(Argument::word);
    let input = typed.iter().filter_map(Argument::word).find(|word| is_scenario(line.models, word));

    if is_among("run sweep", &line.command) && typed.iter().any(inputs::starts_program) {
        let note = "a program needs a scenario that says how to start it; `netsplit guide programs` explains this one";
        return Some(other("template").with(Guess::of(Argument::Word("programs".into())).noting(note)));
    }
    let asks_for = |list| typed.iter().any(|it| is_among(list, it.word().unwrap_or(it.name())));
    if line.command == "zoo" && asks_for("list ls") || line.command == "list" && asks_for("bugs") {
        return Some(other("list zoo"));
    }
    if is_among("run template lab", &line.command) && asks_for("list") && input.is_none() {
        return Some(other("list"));
    }
    if is_among("run replay", &line.command) && asks_for("step interactive watch animate gui") {
        let note = "the lab shows a run step by step";
        return Some(other("lab").with(Guess::of(Argument::Word(input?.into())).noting(note)));
    }

    let searched = typed.iter().find(|argument| argument.name() == "search").and_then(Argument::value);
    let word = word.filter(|word| !line.accepts(&Argument::Word(word.to_string()))).or(searched)?;
    if !is_among("guide list", &line.command) {
        return None;
    }
    if line.parser.find_subcommand(word).is_some() {
        return Some(other(&format!("{word} --help")));
    }

    let pages = Vec::from_iter(manual::PAGES.iter().map(|(name, _)| *name));
    let similar = required::similar_name(line.models, word);
    let answers = [
        ("guide", Some(word)),
        ("list", input.or(Some(word))),
        ("guide", synonyms(&TOPICS, word).pop()),
        ("guide", Some("faults").filter(|_| faults::is_fault(word))),
        ("guide", closest(word, &pages)),
        ("list", similar.as_deref()),
        ("guide", manual::page_about(word)),
    ];
    let answer = |(command, name): (_, Option<&str>)| {
        Some(other(command).with(Guess::of(Argument::Word(name?.into()))))
    };
    answers.into_iter().filter_map(answer).find(|line| line.check().is_ok())
}

/// Returns the line that tells what exists, if the typed one names an input that does not.
pub(super) fn lookup<'a>(line: &Line<'a>, typed: &[Argument]) -> Option<Line<'a>> {
    let takes_model = line.flag("set").is_some() || line.command == "template";
    let is_unknown = |word: &&str| !word.contains(['.', '/']) && !is_scenario(line.models, word);
    let word = typed.iter().find_map(Argument::word).filter(|word| takes_model && is_unknown(word))?;

    let page = synonyms(&TOPICS, word).pop().or(manual::page(word).map(|_| word));
    let command = page.map_or("list".to_string(), |page| format!("guide {page}"));
    let notes = vec![format!("no model or scenario has the name `{word}`")];
    Some(Line { notes, ..Line::new(line.models, line.parser, &command) })
}

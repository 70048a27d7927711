//! Finds the input of a command and its required flags among the typed arguments.

use super::line::{Argument, Guess, Line};
use super::{flags, is_among, synonyms};
use crate::resolve::known_names;
use netsplit_scenario::Models;
use netsplit_scenario::did_you_mean::closest;

/// Models and scenarios, and related terms that neither their names nor their descriptions have.
const RELATED: [(&str, &str); 9] = [
    ("queue", "mm1 m/m/1"),
    ("raft", "consensus etcd zab"),
    ("hotstuff", "bft pbft byzantine"),
    ("dynamo", "kv kv-store key-value quorum eventual-consistency"),
    ("crdt_partition", "crdt"),
    ("bully", "leader-election"),
    ("election_partition", "split-brain"),
    ("lock", "distributed-lock mutex"),
    ("chubby", "zookeeper"),
];

/// Returns whether a flag stands for the positional argument, as in `--model paxos`.
pub(super) fn names_input(argument: &Argument) -> bool {
    is_among("model models scenario protocol lesson file config compose input name f m", argument.name())
}

/// Moves the arguments that the command cannot do without to the line. Returns `None` unless the line then works.
pub(super) fn add(line: &mut Line<'_>, typed: &mut Vec<Argument>) -> Option<()> {
    for flag in line.definition().get_opts().filter(|flag| flag.is_required_set()) {
        *line = line.with(take_flag(line, typed, flag)?);
    }

    // Any word would pass as an argument of the program, even the name of a workload.
    if line.flag("bin").is_some() {
        for argument in typed.iter_mut() {
            if let Some(choice) = argument.word().and_then(|word| flags::as_choice(line, word)) {
                *argument = choice.argument;
            }
        }
    }

    let guesses = match take_input(line, typed) {
        Some(input) => spellings(line.models, &input),
        None if line.check().is_ok() => return Some(()),
        None => vec![example(line)?],
    };
    *line = guesses.into_iter().map(|guess| line.with(guess)).find(|line| line.check().is_ok())?;
    Some(())
}

fn take_flag(line: &Line<'_>, typed: &mut Vec<Argument>, flag: &clap::Arg) -> Option<Guess> {
    let name = flag.get_long()?;
    let meaning =
        |argument| flags::meanings(line, argument).into_iter().find(|it| it.argument.name() == name);
    let found = typed.iter().enumerate().filter_map(|(index, argument)| Some((index, meaning(argument)?)));
    if let Some((index, guess)) = found.min_by_key(|(index, _)| typed[*index].name() != name) {
        typed.remove(index);
        return Some(guess);
    }

    let choices = flags::choices(flag);
    Some(Guess::flag(name, choices.first()?).noting(format!("--{name} is one of {}", choices.join(", "))))
}

fn take_input(line: &Line<'_>, typed: &mut Vec<Argument>) -> Option<String> {
    line.definition().get_positionals().next().filter(|_| line.flag("bin").is_none())?;
    let is_directory = |it: &Argument| line.command == "course new" && flags::is_output(it.name());
    let is_word =
        |it: &Argument| it.word().is_some_and(|word| word.parse::<u64>().is_err() && !word.contains('='));

    let index = (typed.iter().position(is_directory))
        .or_else(|| typed.iter().position(is_word))
        .or_else(|| typed.iter().position(|it| names_input(it) && it.value().is_some()))?;
    let input = typed.remove(index).value()?.to_string();
    if std::path::Path::new(&input).exists() {
        return Some(input);
    }

    // Several inputs are separate words.
    let mut inputs = input.split(',').map(str::to_string);
    let first = inputs.next();
    typed.splice(0..0, inputs.map(Argument::Word));
    first
}

fn spellings(models: &Models, input: &str) -> Vec<Guess> {
    let word = |name: &str| Guess::of(Argument::Word(name.to_string()));
    let mut guesses = vec![word(input)];
    if let Some(name) = &similar_name(models, input) {
        let about = models.find(name).map(|model| format!("{name}: {}", model.about()));
        guesses.push(Guess { notes: Vec::from_iter(about), ..word(name) });
    }
    guesses
}

/// Returns the model or the built-in scenario whose name or description resembles a word that is no file.
pub(super) fn similar_name(models: &Models, typed: &str) -> Option<String> {
    if std::path::Path::new(typed).exists() {
        return None;
    }
    let known = known_names(models);
    let find = |name: &str| known.iter().find(|known| *known == name).cloned();
    if let Some((stem, _)) = typed.rsplit_once('.') {
        return find(stem);
    }

    let words =
        |text: &str| format!(" {} ", text.to_lowercase().replace(|c: char| !c.is_alphanumeric(), " "));
    let is_in = |text: &str| typed.len() > 2 && words(text).contains(&words(typed));
    let described = models.iter().find(|model| is_in(model.name()) || is_in(model.about()));
    (synonyms(&RELATED, typed).pop())
        .or(closest(typed, &known))
        .or(described.map(|model| model.name()))
        .or(known.iter().map(String::as_str).find(|name| is_in(name)))
        .and_then(find)
}

fn example(line: &Line<'_>) -> Option<Guess> {
    let (input, note) = match &*line.command {
        "course new" => {
            let directory = format!("course-{}", line.value_of("language")?);
            (directory.clone(), format!("{directory} is the directory to write"))
        }
        _ => {
            let paxos = line.models.iter().find(|model| model.name() == "paxos");
            let model = paxos.or(line.models.iter().next())?.name();
            (
                model.to_string(),
                format!("{model} is an example; `netsplit list` shows all models and scenarios"),
            )
        }
    };
    Some(Guess::of(Argument::Word(input)).noting(note))
}

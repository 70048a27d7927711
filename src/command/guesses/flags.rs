//! Guesses which flag an argument stands for.

use super::keys::as_key;
use super::line::{Argument, Guess, Line};
use super::{faults, is_among, rehearsal, similar, synonyms};
use std::path::Path;

/// Flags, and other words for them. A word stands for the first flag that the command has.
const FLAGS: [(&str, &str); 32] = [
    ("drops", "drop losses"),
    ("duplicates", "duplicate dup"),
    ("crashes", "crash faults failures"),
    ("loss", "drop drops drop-rate loss-rate packet-loss message-loss"),
    ("delay", "latency lag"),
    ("latency", "delay"),
    ("time", "duration timeout time-limit max-time budget for"),
    ("duration", "time time-limit max-time for until length t d"),
    ("time-limit", "time duration"),
    ("budget", "time timeout time-limit"),
    ("seeds", "runs iterations trials count repeat repetitions n"),
    ("max-seeds", "seeds"),
    ("seed", "s"),
    ("fail-fast", "stop-on-failure stop-on-fail until-failure first-failure first bail"),
    ("nemesis", "chaos random-faults"),
    ("out", "o output out-dir output-dir outdir dir save export publish site"),
    ("jobs", "j parallel workers cores"),
    ("set", "param params parameter p"),
    ("vary", "sweep compare"),
    ("verbose", "vv debug details stats metrics"),
    ("logs", "log"),
    ("diagram", "trace timeline draw show visualize sequence events messages"),
    ("max-depth", "steps max-steps bound"),
    ("all", "a v verbose long"),
    ("port", "p"),
    ("part", "shard"),
    ("spec", "model type"),
    ("consistency", "model check checker"),
    ("node-count", "nodes n"),
    ("bin", "binary program exec cmd"),
    ("language", "l"),
    ("only", "test workload assignment filter"),
];

/// The reasons why a command needs no such flag, by command.
const NEEDLESS: [(&str, &str, &str); 8] = [
    ("run sweep", "steps", "a run ends at a simulated time, which --duration sets"),
    (
        "run sweep",
        "topology regions",
        "regions and links need a file; see `netsplit guide writing-scenarios`",
    ),
    (
        "run sweep",
        "rate load rps",
        "the load is `arrivals`, the time between requests; see `netsplit list MODEL`",
    ),
    ("lab", "open no-open browser no-browser headless", "the lab prints its address, and opens no browser"),
    ("lab", "host bind address", "the lab listens only on 127.0.0.1"),
    ("run sweep soak", "shrink minimize", "failures are shrunk unless there is --no-shrink"),
    ("shrink", "test rust", "the Rust test is always printed"),
    ("list", "models scenarios subjects", "the list has models and scenarios, by subject"),
];

pub(super) fn is_output(name: &str) -> bool {
    name == "out" || synonyms(&FLAGS, name) == ["out"]
}

pub(super) fn is_figure(name: &str) -> bool {
    is_among(
        "plot plots figure figures graph chart metric csv html svg png pdf report open view viewer format",
        name,
    )
}

pub(super) fn choices(flag: &clap::Arg) -> Vec<String> {
    flag.get_possible_values().iter().map(|value| value.get_name().to_string()).collect()
}

/// Returns the meanings of an argument, the most likely one first. Their values are still as typed.
pub(super) fn meanings(line: &Line<'_>, typed: &Argument) -> Vec<Guess> {
    let (name, value) = match typed {
        Argument::Flag(..) => (&*typed.name().replace('_', "-"), typed.value()),
        Argument::Word(word) => return of_word(line, word),
        Argument::Passed(_) | Argument::Redirect(_) => return Vec::new(),
    };
    if let ("set" | "vary", Some((key, value))) = (name, value.and_then(|it| it.split_once('='))) {
        return as_key(line, key, value, name == "vary");
    }

    let is_known = line.flag(name).is_some();
    if !is_known && rehearsal::parameters(line).iter().any(|it| it.name == name.replace('-', "_")) {
        return as_key(line, name, value.unwrap_or("true"), false);
    }

    let mut guesses = Vec::from_iter(renamed(line, name, value).map(|guess| Guess::of(guess.argument)));
    let other_names = synonyms(&FLAGS, name).into_iter().filter(|_| !is_known || value.is_none());
    guesses.extend(other_names.filter_map(|meant| renamed(line, meant, value)));
    guesses.extend(as_output(line, name, value));
    guesses.extend(faults::of_flag(line, name, value));

    if let ("seed", Some(seed)) = (name, value) {
        let is_single = seed.parse::<u64>().is_ok();
        guesses.push(Guess::flag("seeds", if is_single { format!("{seed}..={seed}") } else { seed.into() }));
    }

    // These resemble keys with another meaning. The lab has no --seed, but the key does the same there.
    let is_foreign = is_among("seed seeds steps", name) && (name, &*line.command) != ("seed", "lab")
        || !is_known && is_figure(name);
    // A flag of another command is no typing error.
    if !is_known && !is_foreign && owners(line, name).is_empty() {
        guesses.extend(similar_flag(line, name).and_then(|meant| renamed(line, meant, value)));
    }
    if !is_foreign && (!is_known || is_among("loss delay duration", name)) {
        let (key, value) = match (name.strip_prefix("no-"), value) {
            (Some(key), None) if key != "faults" => (key, "false"),
            _ => (name, value.unwrap_or("true")),
        };
        guesses.extend(as_key(line, key, value, false));
    }
    guesses.extend(value.is_none().then(|| as_choice(line, name)).flatten());
    guesses
}

/// Returns a flag of the command with this value. Its help shows whether it does what the user has in mind.
fn renamed(line: &Line<'_>, name: &str, value: Option<&str>) -> Option<Guess> {
    let flag = line.flag(name).filter(|flag| flag.get_action().takes_values() == value.is_some())?;
    let (name, help) = (flag.get_long()?, flag.get_help()?.to_string());

    // The help lists the names that the parser does not check.
    let mut choices = choices(flag);
    if is_among("spec consistency", name) {
        choices.extend(help.split([' ', ',', '.', ':']).map(str::to_string));
    }
    let value = value.map(|value| similar(value, &choices).unwrap_or(value).to_string());
    let summary = help.split(". ").next()?.split(" [").next()?;
    Some(Guess::of(Argument::Flag(format!("--{name}"), value)).noting(format!("--{name}: {summary}")))
}

fn similar_flag<'a>(line: &Line<'a>, name: &str) -> Option<&'a str> {
    // `--shrink` is close to its opposite.
    let flags = line.definition().get_arguments().filter_map(clap::Arg::get_long);
    let flags =
        Vec::from_iter(flags.filter(|it| it.starts_with("no-") == name.starts_with("no") && *it != "help"));

    let bound =
        flags.iter().copied().find(|it| it.trim_start_matches("max-") == name.trim_start_matches("max-"));
    // Only the user can give consent.
    line.flag(bound.or_else(|| similar(name, &flags)).filter(|meant| *meant != "trust")?)?.get_long()
}

/// Returns the meanings of a value whose flag is missing.
fn of_word(line: &Line<'_>, word: &str) -> Vec<Guess> {
    if let Some((key, value)) = word.split_once('=') {
        return meanings(line, &Argument::flag(key, value));
    }

    let flags: &[&str] = match word.parse::<u64>() {
        Ok(_) => &["seed", "seeds", "port"],
        Err(_) if Path::new(word).is_file() => &["bin"],
        Err(_) => &[],
    };
    let mut guesses = Vec::from_iter(as_choice(line, word));
    guesses.extend(flags.iter().filter_map(|flag| renamed(line, flag, Some(word))));
    if line.command == "template" && word.ends_with(".toml") && !Path::new(word).exists() {
        guesses.push(Guess::of(Argument::Redirect(word.to_string())));
    }
    guesses
}

/// Returns the flag that has this word among its values.
pub(super) fn as_choice(line: &Line<'_>, word: &str) -> Option<Guess> {
    let flag = line.definition().get_opts().find(|flag| choices(flag).iter().any(|choice| choice == word))?;
    Some(Guess::flag(flag.get_long()?, word))
}

/// Returns the flags that write the format or the file that a flag asks for.
fn as_output(line: &Line<'_>, name: &str, value: Option<&str>) -> Vec<Guess> {
    let redirect = |file: &str| Argument::Redirect(file.to_string());
    let directory = line.value_of("out").unwrap_or("out");
    let out = |note: String| Guess::flag("out", directory).noting(note);

    match (name, value) {
        ("format", Some("json")) => vec![Guess::of(Argument::switch("json"))],
        ("format", Some(format)) => as_output(line, format, None),
        ("trace", None) if line.flag("trace").is_some() => as_output(line, "svg", None),
        ("log-level", _) => vec![Guess::of(Argument::switch("logs"))],
        (_, None) if is_output(name) && line.command == "lab" => {
            vec![out(format!("{directory} gets the site"))]
        }
        ("json" | "logs", Some(file)) => vec![Guess::of(Argument::switch(name)).and(redirect(file))],
        (_, Some(file)) if is_output(name) && line.flag("out").is_none() => vec![Guess::of(redirect(file))],
        ("diagram" | "svg" | "pdf" | "mermaid", _) if line.flag("trace").is_some() => {
            let extension = if name == "mermaid" {
                "mmd"
            } else if name == "pdf" {
                name
            } else {
                "svg"
            };
            let is_drawing = |file: &&str| [".svg", ".pdf", ".mmd"].iter().any(|end| file.ends_with(end));
            let file = value.filter(is_drawing).map_or(format!("run.{extension}"), str::to_string);
            vec![Guess::flag("trace", &file).noting(format!("{file} gets the space-time diagram"))]
        }
        ("csv", Some(file)) if line.command == "grade" => {
            vec![Guess::flag("format", name).and(redirect(file))]
        }
        ("history", _) if line.flag("trace").is_some() => {
            let note = "a run checks its own history; run.jsonl gets its operations among all events";
            vec![Guess::flag("trace", "run.jsonl").noting(note)]
        }
        ("csv", _) if is_among("sweep merge", &line.command) => {
            vec![out(format!("the table is written to {directory}/sweep.csv"))]
        }
        ("csv", _) => {
            let note = "only `sweep` writes its measures as CSV; --json prints those of a run";
            Vec::from_iter((line.command == "run").then(|| Guess::of(Argument::switch("json")).noting(note)))
        }
        // An error in the keys of a figure has its own message.
        ("plot", Some(keys)) if keys.contains('=') => Vec::new(),
        ("plot" | "plots" | "figure" | "graph" | "chart", _) if line.command == "run" => {
            let preset =
                value.and_then(|value| netsplit::plot::NAMES.into_iter().find(|it| it.starts_with(value)));
            let note = "`netsplit guide figures` lists all figures";
            vec![Guess::flag("plot", preset.unwrap_or("availability")).noting(note)]
        }
        _ if !is_among("run sweep replay merge", &line.command) => Vec::new(),
        _ if is_figure(name)
            || (is_output(name) || name == "trace") && value.is_none_or(|it| it.ends_with(".html")) =>
        {
            vec![out(format!(
                "the results are written to {directory}; open {directory}/index.html in a browser"
            ))]
        }
        _ => Vec::new(),
    }
}

/// Returns the commands that have a flag.
fn owners(line: &Line<'_>, name: &str) -> Vec<String> {
    let commands = line.parser.get_subcommands();
    let owners = commands.filter(|command| command.get_arguments().any(|flag| flag.get_long() == Some(name)));
    owners.map(|command| format!("`{command}`")).collect()
}

/// Returns why no guess for an argument works.
pub(super) fn why_refused(line: &Line<'_>, typed: &Argument) -> String {
    let (command, name) = (&line.command, typed.name());
    let needless =
        NEEDLESS.iter().find(|(commands, flags, _)| is_among(commands, command) && is_among(flags, name));
    if let Some((.., reason)) = needless {
        return reason.to_string();
    }

    let known = (name.is_empty() || line.flag(name).is_some()).then(|| Guess::of(typed.clone()));
    let meant = || meanings(line, typed).into_iter().find(|guess| line.flag(guess.argument.name()).is_some());
    if let Some(error) = known.or_else(meant).and_then(|guess| line.with(guess).check().err()) {
        let error = format!("{error:#}");
        return error.lines().next().unwrap_or_default().trim_start_matches("error: ").to_string();
    }

    match &owners(line, name)[..] {
        _ if command == "template" => "a template has the defaults; edit the file that it prints".to_string(),
        [] if line.flag("set").is_some() => {
            let model = rehearsal::model_name(line).unwrap_or("MODEL");
            format!(
                "it is no flag of `netsplit {command} --help`, and no parameter of `netsplit list {model}`"
            )
        }
        [] => format!("it is no flag of `netsplit {command} --help`"),
        owners => format!("it is a flag of {}, but not of `{command}`", owners.join(", ")),
    }
}

//! Corrects a command line that was refused. The result is only printed, so a wrong guess runs nothing.

use crate::resolve::{Named, of_model, resolve};
use crate::system::terminal::{program, quoted};
use clap::error::{ContextKind, ErrorKind};
use netsplit::time::{format_span, parse_span};
use netsplit_scenario::Models;
use netsplit_scenario::did_you_mean::{Misspelt, closest};
use netsplit_scenario::file::{Scenario, roles_of, settable};
use std::path::Path;

/// The maximum number of corrections of one line.
const MAX_CORRECTIONS: usize = 8;

/// Commands, and other words for them.
const COMMANDS: [(&str, &[&str]); 11] = [
    ("run", &["simulate", "sim", "start", "demo", "trace"]),
    ("sweep", &["test", "check", "fuzz", "find", "search", "compare", "bench"]),
    ("sweep --out out", &["plot", "figure", "graph", "draw", "report"]),
    ("explore", &["verify", "model-check"]),
    ("shrink", &["minimize", "reduce"]),
    ("list", &["ls", "models", "scenarios", "examples", "show", "describe", "info"]),
    ("template", &["new", "init"]),
    ("lab", &["serve", "view", "watch", "open", "ui"]),
    ("guide", &["docs", "doc", "manual", "man"]),
    ("guide start", &["tutorial"]),
    ("--version", &["version"]),
];

/// Flags, and other words for them.
const FLAGS: [(&str, &[&str]); 11] = [
    ("fail-fast", &["stop-on-failure", "bail"]),
    ("loss", &["drop", "drop-rate", "loss-rate", "packet-loss"]),
    ("delay", &["latency"]),
    ("duration", &["time", "for", "until"]),
    ("seeds", &["runs", "iterations", "trials"]),
    ("seed", &["s"]),
    ("out", &["o", "output"]),
    ("jobs", &["j"]),
    ("set", &["param", "parameter"]),
    ("max-depth", &["depth"]),
    ("crashes", &["crash"]),
];

/// Faults that are typed as flags, and their kinds in a nemesis.
const FAULTS: [(&str, &str); 7] = [
    ("crash", "crashes"),
    ("kill", "kills"),
    ("pause", "pauses"),
    ("partition", "partitions"),
    ("isolate", "partitions"),
    ("loss", "losses"),
    ("faults", "all"),
];

/// Returns the line of this process in a form that `parser` accepts.
pub(crate) fn of_usage(models: &Models, parser: &clap::Command) -> Option<String> {
    let mut line = Line { models, parser, words: typed_words() };
    for _ in 0..=MAX_CORRECTIONS {
        let error = match parser.clone().no_binary_name(true).try_get_matches_from(&line.words) {
            Err(error) if error.use_stderr() => error,
            _ => return line.advice(),
        };

        let argument = error.get(ContextKind::InvalidArg).map(ToString::to_string).unwrap_or_default();
        match error.kind() {
            ErrorKind::InvalidSubcommand => line.correct_command()?,
            ErrorKind::UnknownArgument => line.correct_argument(&argument)?,
            ErrorKind::MissingRequiredArgument if argument == "<SCENARIO>" => {
                line.words.insert(1, models.iter().next()?.name().to_string());
            }
            _ => line.correct_values(),
        }
    }
    None
}

/// Returns the line of this process without the words and values that may have caused an error.
pub(crate) fn of_error(models: &Models, parser: &clap::Command, error: &anyhow::Error) -> Option<String> {
    let mut line = Line { models, parser, words: typed_words() };
    for (typed, meant) in error.downcast_ref::<Misspelt>().iter().flat_map(|error| &error.corrections) {
        line.replace(typed, meant);
    }
    line.advice()
}

/// Returns the arguments of this process, with `--flag=value` as two words.
fn typed_words() -> Vec<String> {
    let split = |word: String| match word.split_once('=') {
        Some((flag, value)) if flag.starts_with("--") => vec![flag.to_string(), value.to_string()],
        _ => vec![word],
    };
    std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).flat_map(split).collect()
}

fn random_kind(fault: &str) -> Option<&'static str> {
    FAULTS.iter().find(|(known, _)| *known == fault).map(|(_, kind)| *kind)
}

fn synonym(table: &[(&'static str, &[&str])], word: &str) -> Option<&'static str> {
    table.iter().find(|(_, others)| others.contains(&word)).map(|(name, _)| *name)
}

/// A command line without the name of the program. Each correction returns `None` if it has no guess.
struct Line<'a> {
    models: &'a Models,
    parser: &'a clap::Command,
    words: Vec<String>,
}

impl Line<'_> {
    /// Returns the text to print, unless the line is as it was typed.
    fn advice(mut self) -> Option<String> {
        self.correct_values();
        let words = Vec::from_iter(self.words.iter().map(|word| quoted(word))).join(" ");
        (self.words != typed_words()).then(|| format!("\nTry:\n  {} {words}", program()))
    }

    /// Replaces a name, also inside of settings and faults.
    fn replace(&mut self, typed: &str, meant: &str) {
        let is_separator = |c: char| " =.,|>{}".contains(c);
        let correct = |part: &str| match part.strip_prefix(typed) {
            Some(end) if end.chars().all(|c| c.is_ascii_digit() || is_separator(c)) => {
                format!("{meant}{end}")
            }
            _ => part.to_string(),
        };
        for word in self.words.iter_mut().skip(1) {
            *word = word.split_inclusive(is_separator).map(correct).collect();
        }
    }

    fn correct_values(&mut self) {
        // The flags of `maelstrom` have the same names, but other values.
        let flags = self.words.first().and_then(|command| self.flags_of(command)).unwrap_or_default();
        if !flags.iter().any(|flag| flag == "fault") {
            return;
        }

        for index in 1..self.words.len() {
            if let Some(pair) = self.correct_value(&self.words[index - 1], &self.words[index]) {
                self.words[index - 1..=index].clone_from_slice(&pair);
            }
        }
    }

    /// Returns a flag and its value in the place of a pair that is never valid.
    fn correct_value(&self, flag: &str, value: &str) -> Option<[String; 2]> {
        let number = value.parse::<f64>().ok().filter(|number| *number >= 0.0);
        let is_list = self.words[0] == "sweep" && value.contains(',') && !value.contains('{');
        let range = value.split_once('-');

        let (flag, value) = match flag {
            "--loss" if is_list => ("--vary", format!("network.loss_probability={value}")),
            "--delay" if is_list => ("--vary", format!("network.delay={value}")),
            "--loss" => (flag, format!("{}%", number.filter(|it| *it > 1.0 && *it <= 100.0)?)),
            "--delay" if number.is_some() => (flag, format!("{value}ms")),
            "--delay" => (
                flag,
                range
                    .filter(|(low, _)| parse_span(low).is_ok())
                    .map(|(low, high)| format!("{low}..{high}"))?,
            ),
            "--duration" | "--time" => (flag, format!("{}s", number?)),
            "--seeds" => (flag, range.map(|(first, last)| format!("{first}..={last}"))?),
            "--nemesis" => {
                (flag, Vec::from_iter(value.split(',').map(|it| random_kind(it).unwrap_or(it))).join(","))
            }
            "--fault" => {
                let Some((fault, time)) = value.split_once(" at ") else {
                    return Some(["--nemesis", random_kind(value)?].map(str::to_string));
                };
                random_kind(fault).filter(|_| fault != "loss")?;
                (flag, format!("{fault} {}-0 at {time}", self.roles(&self.scenario()?)?.first()?))
            }
            _ => return None,
        };
        Some([flag.to_string(), value])
    }

    fn correct_command(&mut self) -> Option<()> {
        let is_name = |word: &String| resolve(self.models, Path::new(word)).is_ok();
        let (typed, next) = (self.words.first()?, self.words.get(1));
        let commands = Vec::from_iter(self.parser.get_subcommands().map(clap::Command::get_name));

        let meant = match synonym(&COMMANDS, typed) {
            Some("sweep --out out") if next.is_some_and(|next| Path::new(next).is_dir()) => "merge",
            Some("sweep --out out") if self.words.iter().any(|word| word == "--out") => "sweep",
            Some(meant) => meant,
            None if typed == "help" && next.is_some_and(is_name) => "list",
            None if typed == "help" => "guide",
            None if is_name(typed) => {
                let is_failure = matches!(resolve(self.models, Path::new(typed)), Ok(Named::Failure(_)));
                self.words.insert(0, if is_failure { "replay" } else { "run" }.to_string());
                return Some(());
            }
            None => closest(typed, &commands)?,
        };

        let mut meant = meant.split(' ').map(str::to_string);
        self.words[0] = meant.next()?;
        self.words.extend(meant);
        Some(())
    }

    fn correct_argument(&mut self, typed: &str) -> Option<()> {
        let index = self.words.iter().rposition(|word| word == typed)?;
        let flags = self.flags_of(&self.words[0])?;
        if !typed.starts_with('-') {
            let flag =
                if typed.contains('=') { "--set" } else { typed.parse::<u64>().ok().and(Some("--seed"))? };
            self.words.insert(index, flag.to_string());
            return Some(());
        }

        let name = typed.trim_start_matches('-');
        let value = self.words.get(index + 1).filter(|value| !value.starts_with('-')).cloned();
        let usual = synonym(&FLAGS, name).unwrap_or(name).to_string();
        if flags.contains(&usual) {
            self.words[index] = format!("--{usual}");
        } else if self.words[0] == "run" && self.flags_of("sweep")?.contains(&usual) {
            self.words[0] = "sweep".to_string();
        } else if ["model", "scenario", "protocol"].contains(&name) && index == 1 {
            self.words.remove(index);
        } else if let Some((flag, meant)) = self.as_other_flag(name, value.as_deref()) {
            self.words.splice(index..=index + usize::from(value.is_some()), [flag.to_string(), meant]);
        } else {
            self.words[index] = format!("--{}", closest(name, &flags)?);
        }
        Some(())
    }

    fn flags_of(&self, command: &str) -> Option<Vec<String>> {
        let arguments = self.parser.find_subcommand(command)?.get_arguments();
        Some(arguments.filter_map(clap::Arg::get_long).map(str::to_string).collect())
    }

    /// Returns the flag and the value for a seed, a key or a fault that was typed as a flag.
    fn as_other_flag(&self, name: &str, value: Option<&str>) -> Option<(&'static str, String)> {
        if name == "seed" {
            return value.map(|seed| ("--seeds", format!("{seed}..={seed}")));
        }

        let scenario = self.scenario()?;
        let keys = settable::keys(&self.models.of(&scenario).ok()?.parameters(None).ok()?);
        let key = name.replace('-', "_");
        let is_key = keys.contains(&key) && key != "faults";
        if !is_key
            && let Some((fault, kind)) = FAULTS.iter().find(|(fault, kind)| [*fault, *kind].contains(&name))
        {
            return match value {
                None => Some(("--nemesis", kind.to_string())),
                Some(line) if name == "faults" && line.contains(' ') => Some(("--fault", line.to_string())),
                Some(kinds) if name == "faults" => Some(("--nemesis", kinds.to_string())),
                Some(value) => Some(("--fault", format!("{fault} {}", self.victims(&scenario, value)?))),
            };
        }

        let is_misspelt_flag = closest(name, &self.flags_of(&self.words[0])?).is_some();
        let key = if is_key { &key } else { settable::meant(&key, &keys).filter(|_| !is_misspelt_flag)? };
        let value = value.unwrap_or("true");
        let is_list = self.words[0] == "sweep" && (value.contains(',') || value.contains(".."));
        Some((if is_list { "--vary" } else { "--set" }, format!("{key}={value}")))
    }

    /// Returns the nodes and the times of a fault, given a count, a time, or nodes.
    fn victims(&self, scenario: &Scenario, value: &str) -> Option<String> {
        let roles = self.roles(scenario)?;
        let role = roles.first()?;
        let lasting = format_span(scenario.content.duration / 5);

        Some(match value.rsplit_once('@') {
            _ if value.contains(" at ") => value.to_string(),
            Some((nodes, time)) if parse_span(time).is_ok() => format!("{nodes} at {time}"),
            _ if parse_span(value).is_ok() => format!("{role}-0 at {value} for {lasting}"),
            _ if value.parse::<u32>().is_ok_and(|count| count > 0) => {
                format!("{role}:{value} at 0s for {lasting}")
            }
            _ if roles.iter().any(|role| value.starts_with(role)) => format!("{value} at 0s for {lasting}"),
            _ if value.ends_with("leader") => format!("@leader at {lasting} for {lasting}"),
            _ => format!("{role}-0 at 0s for {lasting}"),
        })
    }

    /// Returns the roles of a scenario. Those with numbered nodes come first.
    fn roles(&self, scenario: &Scenario) -> Option<Vec<String>> {
        let make = self.models.of(scenario).ok()?.simulation(Some(scenario)).ok()?;
        let sim = make(0).ok()?;
        let mut roles = Vec::from_iter(roles_of(sim.world()).into_iter().map(str::to_string));
        roles.sort_by_key(|role| sim.world().find(role).is_some());
        Some(roles)
    }

    /// Returns the scenario of the line, unless reading it could ask, wait or start a program.
    fn scenario(&self) -> Option<Scenario> {
        let read = |word: &String| match resolve(self.models, Path::new(word)).ok()? {
            Named::Model(model) => of_model(model, &[]).ok(),
            Named::Scenario(file) if file.extension()? == "toml" => Scenario::read(&file, &[]).ok(),
            _ => None,
        };
        let scenario = self.words[1..].iter().find_map(read)?;
        (!self.models.of(&scenario).ok()?.runs_programs()).then_some(scenario)
    }
}

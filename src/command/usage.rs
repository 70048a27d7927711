//! The error for an unknown command or flag. It names the one that was meant if there is exactly one, and else all that exist.

use crate::resolve::{Named, resolve};
use crate::system::terminal::{program_name, quoted, say_aside};
use clap::Command;
use clap::error::{ContextKind, ErrorKind};
use netsplit::internal::viewer::Parameter;
use netsplit_scenario::Models;
use netsplit_scenario::internal::did_you_mean::{closest, unknown_for};
use netsplit_scenario::internal::file::{Scenario, settable};
use netsplit_scenario::internal::models::Registry;
use std::path::Path;

/// Commands, and other words for them.
const COMMANDS: [(&str, &str); 8] = [
    ("run", "simulate sim"),
    ("replay", "reproduce repro rerun"),
    ("shrink", "minimize reduce"),
    ("list", "ls models scenarios"),
    ("template", "new init"),
    ("lab", "serve"),
    ("guide", "docs doc manual man"),
    ("--version", "version"),
];

/// Flags, and other words for them.
const FLAGS: [(&str, &str); 9] = [
    ("--loss", "--drop-rate --loss-rate --packet-loss --message-loss --loss-probability"),
    ("--delay", "--latency"),
    ("--duration", "--time"),
    ("--fault", "--inject"),
    ("--seeds", "--runs --iterations --trials"),
    ("--fail-fast", "--stop-on-failure"),
    ("--out", "-o --output --out-dir --output-dir"),
    ("--jobs", "-j"),
    ("--set", "--param --parameter"),
];

/// Prints the help, or an error of the parser.
pub(crate) fn say(models: &Models, mut parser: Command, error: clap::Error) {
    parser.build();
    let words = Vec::from_iter(std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()));
    let line = Line::new(models, &parser, &words);

    let typed = |kind| error.get(kind).map(ToString::to_string).unwrap_or_default();
    let problem = match error.kind() {
        ErrorKind::InvalidSubcommand => line.unknown_command(&typed(ContextKind::InvalidSubcommand)),
        ErrorKind::UnknownArgument => line.unknown_argument(&typed(ContextKind::InvalidArg)),
        _ => {
            // There is nowhere to report an error to.
            _ = error.print();
            return;
        }
    };
    say_aside(&format!("error: {problem}\n\nFor more information, try `{} --help`.", line.start()));
}

/// A line that the parser has refused.
struct Line<'a> {
    models: &'a Models,
    parser: &'a Command,
    /// The innermost command that it names.
    command: &'a Command,
    words: &'a [String],
    /// The number of words that name commands.
    depth: usize,
}

impl<'a> Line<'a> {
    fn new(models: &'a Models, parser: &'a Command, words: &'a [String]) -> Line<'a> {
        let mut line = Line { models, parser, command: parser, words, depth: 0 };
        let names = words.iter().take_while(|word| *word != "help");
        for name in names {
            let Some(inner) = line.command.find_subcommand(name) else { break };
            line.command = inner;
            line.depth += 1;
        }
        line
    }

    /// Returns the program and its commands: `netsplit course new`.
    fn start(&self) -> String {
        [&[program_name()], &self.words[..self.depth]].concat().join(" ")
    }

    fn unknown_command(&self, typed: &str) -> String {
        let known = Vec::from_iter(self.command.get_subcommands().map(Command::get_name));
        let synonym = synonym(&COMMANDS, typed).filter(|_| self.depth == 0);
        unknown_for("command", typed, synonym.or_else(|| closest(typed, &known)), &known)
    }

    fn unknown_argument(&self, typed: &str) -> String {
        let known = flags_of(self.command);
        if !typed.starts_with('-') {
            let flags = known.join(", ");
            return format!(
                "unexpected \"{typed}\"; a value follows its flag, in quotes if it has spaces. The flags are {flags}"
            );
        }

        let keys = self.keys();
        let name = typed.trim_start_matches('-');
        let has_flag = |command: &&Command| flags_of(command).iter().any(|flag| flag == typed);
        let owners = Vec::from_iter(self.parser.get_subcommands().filter(has_flag).map(Command::get_name));
        let synonym = synonym(&FLAGS, typed).filter(|flag| known.iter().any(|known| known == flag));

        let meant =
            if let Some(key) = keys.iter().find(|key| **key == name.replace('-', "_") && owners.is_empty()) {
                self.setting(key, typed)
            } else if let Some(flag) = synonym {
                Some(flag.to_string())
            } else if owners.is_empty() {
                let key = settable::meant(name, &keys).filter(|_| typed.starts_with("--"));
                similar_flag(name, &known).or_else(|| self.setting(key?, typed))
            } else {
                // `--seeds` is no typing error of `--seed`.
                None
            };

        let mut problem = unknown_for("flag", typed, meant.as_deref(), &known);
        if meant.is_none() && !owners.is_empty() {
            problem += &format!("\nnote: {typed} is a flag of {}", owners.join(", "));
        } else if meant.is_none() && !keys.is_empty() {
            problem +=
                "\nnote: --set, and --vary in a sweep, take the parameters that `netsplit list MODEL` shows";
        }
        problem
    }

    /// Returns the keys that `--set` takes on this line, or none if the command has no such flag.
    fn keys(&self) -> Vec<String> {
        if !flags_of(self.command).iter().any(|flag| flag == "--set") {
            return Vec::new();
        }
        let parameters = self.words[self.depth..].iter().find_map(|word| self.parameters_of(word));
        settable::keys(&parameters.unwrap_or_default())
    }

    /// Reads only plain scenarios: other files may ask a question, or start a program.
    fn parameters_of(&self, name: &str) -> Option<Vec<Parameter>> {
        let model = match resolve(self.models, Path::new(name)).ok()? {
            Named::Model(model) => self.models.find(model)?.clone(),
            Named::Scenario(file) if file.extension()? == "toml" => {
                self.models.of(&Scenario::read(&file, &[]).ok()?).ok()?
            }
            _ => return None,
        };
        model.parameters(None).ok()
    }

    /// Returns the flag that gives a key the value which follows `typed`.
    fn setting(&self, key: &str, typed: &str) -> Option<String> {
        let attached = self.words.iter().find_map(|word| word.strip_prefix(typed)?.strip_prefix('='));
        let next =
            self.words.iter().skip_while(|word| *word != typed).nth(1).filter(|word| !word.starts_with("--"));
        let value = attached.or(next.map(String::as_str)).unwrap_or("VALUE");

        // Commas can separate the values of a sweep, or the items of a list.
        (!value.contains(',')).then(|| format!("--set {}", quoted(&format!("{key}={value}"))))
    }
}

fn flags_of(command: &Command) -> Vec<String> {
    let visible = command.get_arguments().filter(|flag| !flag.is_hide_set());
    visible.filter_map(clap::Arg::get_long).map(|name| format!("--{name}")).collect()
}

fn synonym(table: &[(&'static str, &str)], typed: &str) -> Option<&'static str> {
    table.iter().find(|(_, words)| words.split(' ').any(|word| word == typed)).map(|(name, _)| *name)
}

fn similar_flag(name: &str, known: &[String]) -> Option<String> {
    // Consent is never given by a slip of the finger.
    let names = Vec::from_iter(known.iter().map(|flag| &flag[2..]).filter(|name| *name != "trust"));
    closest(name, &names).map(|name| format!("--{name}"))
}

//! Guesses the fault that a flag or a loose description stands for.

use super::line::{Argument, Guess, Line};
use super::units::{UNITS, quantity, with_units};
use super::{events, is_among, rehearsal, similar, synonyms};
use netsplit::time::{format_span, parse_span};
use netsplit_scenario::did_you_mean::closest;
use netsplit_scenario::file::FaultLine;
use netsplit_scenario::runner::Runner;

/// The first words of faults, and other words for them.
const VERBS: [(&str, &str); 12] = [
    ("crash", "crash crashes stop fail down"),
    ("kill", "kill kills"),
    ("pause", "pause pauses freeze hang suspend"),
    ("partition", "partition partitions split netsplit cut"),
    ("isolate", "isolate disconnect"),
    ("loss", "lose drop"),
    ("duplication", "duplicate"),
    ("slow", "slow delay latency lag"),
    ("clock", "skew clock-skew drift clock-drift"),
    ("restart", "restart recover reboot"),
    ("heal", "heal reconnect"),
    ("wipe", "wipe"),
];

/// Kinds of a nemesis, and other words for them.
const KINDS: [(&str, &str); 11] = [
    ("crashes", "crash restart restarts"),
    ("kills", "kill"),
    ("pauses", "pause"),
    ("partitions", "partition split splits netsplit network"),
    ("isolations", "isolate"),
    ("losses", "loss drop drops"),
    ("duplicates", "duplicate duplication dup"),
    ("slow_links", "slow delay delays latency reorder reordering"),
    ("clock_jumps", "clock clocks skew clock-skew clock_skew"),
    ("clock_drifts", "drift clock-drift"),
    ("all", "fault faults nemesis chaos random random-faults everything"),
];

const RANDOM: &str = "--nemesis generates other faults for each seed, and --fault places one";

/// Returns whether the value of this flag describes a fault.
pub(super) fn is_fault(flag: &str) -> bool {
    is_among("fault faults inject", flag) || verb_of_flag(flag).is_some()
}

/// Returns the start of the fault of `--crash`, `--crash-at` or `--crash-leader`.
fn verb_of_flag(flag: &str) -> Option<String> {
    let verb =
        |word| synonyms(&VERBS, word).pop().filter(|_| !is_among("drop duplicate delay latency lag", word));
    match flag.split_once('-') {
        Some((word, rest @ ("at" | "node" | "leader"))) => Some(format!("{} {rest}", verb(word)?)),
        _ => verb(flag).map(str::to_string),
    }
}

/// Returns the random or placed faults that a flag may ask for.
pub(super) fn of_flag(line: &Line<'_>, flag: &str, value: Option<&str>) -> Vec<Guess> {
    let kinds = if is_among("nemesis fault faults inject", flag) {
        value.or(Some(flag))
    } else {
        value.is_none().then_some(flag)
    };
    let mut guesses = Vec::from_iter(kinds.and_then(random_kinds).map(|kinds| Guess::flag("nemesis", kinds)));
    if flag != "nemesis" {
        guesses = guesses.into_iter().map(|guess| guess.noting(RANDOM)).collect();
    }

    let value = value.unwrap_or_default();
    let is_rate = flag.ends_with("-rate")
        || quantity(value)
            .is_some_and(|(number, unit)| unit == "%" || unit.is_empty() && number.fract() > 0.0);
    match verb_of_flag(flag.trim_end_matches("-rate")) {
        Some(verb) if is_rate => {
            let note =
                "random faults have no probability; --set nemesis.every=1s is the mean time between two";
            guesses.extend(random_kinds(&verb).map(|kind| Guess::flag("nemesis", kind).noting(note)));
        }
        Some(verb) if !flag.contains('-') && value.parse::<u32>().is_ok_and(|count| count > 0) => {
            let nodes = rehearsal::runner(line).map(|runner| servers(&runner)).unwrap_or_default();
            let victims = value.parse().ok().and_then(|count: usize| nodes.get(..count));
            let fault = victims.map(|victims| Guess::flag("fault", format!("{verb} {}", victims.join(" "))));
            guesses
                .extend(fault.map(|guess| guess.noting(format!("{value} is taken as the number of nodes"))));
        }
        Some(verb) => guesses.push(Guess::flag("fault", format!("{verb} {value}").trim())),
        None if is_fault(flag) => guesses.push(Guess::flag("fault", value)),
        None => {}
    }
    guesses
}

fn random_kinds(list: &str) -> Option<String> {
    let mut known = Vec::from_iter(netsplit::nemesis::all().kinds());
    known.extend(KINDS.map(|(kind, _)| kind.to_string()));

    let mut kinds = Vec::new();
    for word in list.split(',').map(str::trim) {
        let kind = synonyms(&KINDS, word)
            .pop()
            .or_else(|| similar(word, &known).filter(|_| !word.contains([' ', '@', ':'])))?;
        if !kinds.contains(&kind) {
            kinds.push(kind);
        }
    }
    Some(kinds.join(","))
}

/// Splits `crash a at 1s and pause b at 2s`. A `restart` without a node ends the fault before it.
pub(super) fn split(text: &str) -> Vec<String> {
    let mut faults = vec![String::new()];
    let mut words = text.split_whitespace().peekable();
    while let Some(word) = words.next() {
        let fault = faults.last_mut().expect("there is a first fault");
        let before =
            fault.trim_end_matches(" then").trim_end_matches(" and").trim_end_matches([',', ';']).to_string();
        let is_repair = !fault.is_empty() && is_among("restart recover resume heal", word);

        if let Some(time) = words.next_if(|next| is_repair && is_among("at after", next)) {
            *fault = format!("{before} {}", if time == "at" { "until" } else { "for" });
        } else if before != *fault && verb(word).is_some() {
            *fault = before;
            faults.push(word.to_string());
        } else {
            *fault = format!("{fault} {word}").trim().to_string();
        }
    }
    faults
}

fn verb(word: &str) -> Option<&'static str> {
    synonyms(&VERBS, word).pop().or(FaultLine::kinds().into_iter().find(|kind| *kind == word))
}

/// Returns a fault in the grammar of `--fault` and with the nodes of the scenario, and the same with a longer run.
pub(super) fn spellings(line: &Line<'_>, text: &str) -> Vec<Guess> {
    let Some(runner) = rehearsal::runner(line) else { return Vec::new() };
    let mut guesses = vec![Guess::flag("fault", text)];
    guesses.extend(events::spelling(line, &runner, text));
    guesses.extend(rewritten(&runner, text));

    let longer = |guess: &Guess| {
        let end = FaultLine::parse(guess.argument.value()?).ok()?.last_time();
        let duration = format_span(end + runner.scenario.content.duration);
        Some(guess.clone().and(Argument::flag("duration", duration)))
    };
    guesses.iter().flat_map(|guess| [Some(guess.clone()), longer(guess)]).flatten().collect()
}

fn rewritten(runner: &Runner, text: &str) -> Option<Guess> {
    let (text, event) = text.split_at(text.find(" when ").unwrap_or(text.len()));
    let mut words = loose_words(text);
    let kinds = FaultLine::kinds();
    let first =
        words.remove(words.iter().position(|word| verb(word).is_some()).or(words.first().map(|_| 0))?);
    let kind = if event.is_empty() { verb(&first) } else { None }.or_else(|| similar(&first, &kinds))?;

    // A lone kind asks for random faults.
    words.first()?;
    let mut parts = Parts::default();
    for (index, word) in words.iter().enumerate() {
        let before = index.checked_sub(1).map_or("", |index| &words[index]);
        parts.add(runner, kind, before, word)?;
    }
    parts.finish(runner, kind, event)
}

/// Splits a description such as `crash:node-1@2 seconds` into words, and leaves out those without a meaning.
fn loose_words(text: &str) -> Vec<String> {
    let text = text.replace("<->", "|").replace("->", ">").replace('/', "|").replace("t=", "t ");
    let text = text.replace('|', " | ").replace('>', " > ").replace('@', " at ");

    let mut words: Vec<String> = Vec::new();
    for word in text.split(|c| " ,:=(){}[]".contains(c)).filter(|word| !word.is_empty()) {
        match words.last_mut() {
            Some(number) if quantity(number).is_some() && !synonyms(&UNITS, word).is_empty() => {
                *number += word
            }
            Some(_)
                if is_among(
                    "the a t of on by all node nodes message messages packets link links network clock",
                    word,
                ) => {}
            _ => words.push(word.to_string()),
        }
    }
    words
}

/// The words of a fault by their purpose.
#[derive(Default)]
struct Parts {
    /// Nodes, and the words between them.
    nodes: Vec<String>,
    /// A probability, a delay or an offset.
    amount: Option<String>,
    times: Vec<String>,
    notes: Vec<String>,
}

impl Parts {
    /// Adds a word. Returns `None` if it has no known purpose.
    fn add(&mut self, runner: &Runner, kind: &str, before: &str, word: &str) -> Option<()> {
        const LINKING: &str = "at after for until from to between and | >";
        let is_number = quantity(word.trim_start_matches(['+', '-']).split("..").next()?).is_some();
        let is_index = word.parse::<u32>().is_ok();
        let is_time = is_among("at after for until", before) || is_among(LINKING, before) && !is_index;
        let needs_amount = self.amount.is_none() && is_among("loss duplication slow clock", kind);

        if is_number && is_time {
            self.times.push(format!("{before} {}", with_units(word, "s")));
        } else if is_number && !is_index && needs_amount {
            self.amount = Some(word.to_string());
        } else if is_number && !is_index {
            self.times.push(format!(
                "{} {}",
                if self.times.is_empty() { "at" } else { "for" },
                with_units(word, "s")
            ));
        } else if before == "after" {
            self.notes.push(format!("`after {word}` is left out: an event reads 'when NODE sends KIND'"));
        } else if !is_among(LINKING, word) && !is_among("network node partition", word) {
            if is_among("from to between and | >", before) {
                self.nodes.push(before.to_string());
            }
            // In `replica 1`, the number completes the role.
            let role = self
                .nodes
                .pop_if(|role| is_index && runner.names.iter().any(|it| it == format!("{role}-{word}")));
            let typed = role.map_or(word.to_string(), |role| format!("{role}-{word}"));
            let meant = node(runner, &typed)?;
            if meant.trim_start_matches('@') != typed {
                self.notes.push(format!("{meant} stands in for `{typed}`"));
            }
            self.nodes.push(meant);
        }
        Some(())
    }

    fn finish(mut self, runner: &Runner, kind: &str, event: &str) -> Option<Guess> {
        if self.nodes.is_empty() && !is_among("loss duplication heal", kind) {
            let node = servers(runner).into_iter().next()?;
            self.notes.push(format!("the fault needs a node, and {node} is an example"));
            self.nodes.push(node);
        }
        // A target such as the leader does not exist at the start.
        if self.times.is_empty() && event.is_empty() && self.nodes.iter().any(|node| node.starts_with('@')) {
            self.times.push(format!("at {}", format_span(runner.scenario.content.duration / 2)));
        }
        if let [one, and, other] = &mut self.nodes[..]
            && and == "and"
            && is_among("partition loss duplication slow", kind)
        {
            self.notes.push(format!("this hits only the link between {one} and {other}"));
            *and = "|".to_string();
        }

        let (nodes, amount) = (self.nodes.join(" "), self.amount.unwrap_or_default());
        let action = match kind {
            "loss" | "duplication" if nodes.is_empty() => amount,
            "loss" | "duplication" => format!("{amount} on {nodes}"),
            _ if parse_span(&amount).is_ok() => format!("{nodes} +{amount}"),
            _ => format!("{nodes} {amount}"),
        };
        let fault = format!("{kind} {action} {}{event}", self.times.join(" "));
        Some(Guess {
            notes: self.notes,
            ..Guess::flag("fault", Vec::from_iter(fault.split_whitespace()).join(" "))
        })
    }
}

fn role_of(name: &str) -> &str {
    name.trim_end_matches(|c: char| c.is_ascii_digit()).trim_end_matches(['-', '_'])
}

/// Returns the nodes of the first role that has numbered ones.
fn servers(runner: &Runner) -> Vec<String> {
    let role = runner.names.iter().find(|name| role_of(name) != *name).map(role_of);
    runner
        .names
        .iter()
        .filter(|name| role.is_none_or(|role| role_of(name) == role))
        .map(str::to_string)
        .collect()
}

/// Returns the nodes, the role or the target that a word stands for.
fn node(runner: &Runner, typed: &str) -> Option<String> {
    let names = Vec::from_iter(runner.names.iter());
    let roles = Vec::from_iter(names.iter().map(|name| role_of(name)));
    let targets = Vec::from_iter(runner.model.targets().into_iter().map(|(name, _)| name));
    let servers = servers(runner);
    let (role, half) = (role_of(typed), servers.len() / 2);

    match typed {
        _ if names.contains(&typed) || roles.contains(&typed) => return Some(typed.to_string()),
        _ if targets.contains(&typed) => return Some(format!("@{typed}")),
        "rest" | "others" | "everyone" => return Some("rest".to_string()),
        "minority" | "half" => return Some(servers[..half].join(" ")),
        "majority" => return Some(servers[half..].join(" ")),
        "leader" | "primary" | "master" => {
            let leading = names.iter().find(|name| is_among("proposer coordinator broker", role_of(name)));
            return leading.map(|name| name.to_string()).or(targets.first().map(|name| format!("@{name}")));
        }
        "random" | "any" | "one" | "follower" | "server" => return servers.first().cloned(),
        _ => {}
    }

    let known_role = roles.iter().copied().find(|known| *known == role).or_else(|| closest(role, &roles));
    let Ok(index) = typed[role.len()..].trim_start_matches(['-', '_']).parse::<usize>() else {
        return known_role.map(str::to_string);
    };
    let nodes = match known_role {
        Some(role) => Vec::from_iter(names.iter().copied().filter(|name| role_of(name) == role)),
        // Failure files number all nodes in this way.
        None if role == "n" => names.clone(),
        None => Vec::from_iter(servers.iter().map(String::as_str)),
    };
    // Counting from one leaves the first node unnamed.
    nodes.get(if index == nodes.len() { 0 } else { index }).map(|name| name.to_string())
}

//! `netsplit history`: checks whether a recorded history is consistent.

#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "the time limit needs the wall clock"
)]

mod directory;

use crate::Exit;
use crate::system::output::PartialFile;
use crate::system::terminal::{self, note, quoted_path, say, say_aside, warn};
use crate::system::unfinished::leave;
use crate::system::{foreign, interrupt, progress};
use anyhow::{Result, anyhow, bail};
use directory::find;
use netsplit::checker::files::{
    CannotCheck, CheckedFile, Consistency, Fail, Initial, SPECIFICATIONS, proposals,
};
use netsplit::checker::history::recorded::HistoryError;
use netsplit::checker::history::{Datum, Kind, RecordedHistory};
use netsplit::checker::{Budget, Progress, Verdict, Witness};
use netsplit::simulation::time::parse_span;
use netsplit_scenario::internal::did_you_mean::{closest, unknown};
use netsplit_scenario::internal::file::read_text;
use serde_json::json;
use std::collections::BTreeSet;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The arguments of `netsplit history`.
#[derive(clap::Args)]
pub(crate) struct Options {
    /// A result directory of Jepsen or Maelstrom, or a history: EDN, JSON (an array or one object per line), history.txt or
    /// jepsen.log
    file: PathBuf,
    /// The data type: register, cas-register, kv, counter, set, queue (first in, first out), unordered-queue,
    /// priority-queue, stack, mutex, bank, log or transactions [default: the only one with the operations of the history]
    #[arg(long, value_name = "NAME")]
    spec: Option<String>,
    /// The consistency model: linearizable (the default, but eventual for final reads without --spec), sequential,
    /// read-your-writes, monotonic-reads, monotonic-writes or writes-follow-reads. For sets and counters also eventual: only the final reads count. For transactions:
    /// read-uncommitted, read-committed, snapshot-isolation, serializable or strict-serializable (the default)
    #[arg(long, value_name = "NAME")]
    consistency: Option<String>,
    /// The initial value as EDN: 0, nil, "x", or {0 10, 1 10} for a bank. A register begins with nil; a bank with what the first read shows
    #[arg(long, value_name = "VALUE", allow_hyphen_values = true)]
    initial: Option<String>,
    /// Treat :fail as an answer, such as a failed comparison (etcd). Otherwise the operation had no effect (Knossos)
    #[arg(long)]
    fail_is_answer: bool,
    /// The time limit
    #[arg(long, value_name = "DURATION", default_value = "30s")]
    budget: String,
    /// Print the verdict as JSON
    #[arg(long)]
    json: bool,
    /// Draw the violation as SVG
    #[arg(long, value_name = "FILE.svg")]
    out: Option<PathBuf>,
}

impl Options {
    /// Returns the time limit. A bare number means seconds.
    fn limit(&self) -> Result<Duration> {
        match self.budget.trim().parse::<u64>() {
            Ok(seconds) => Ok(Duration::from_secs(seconds)),
            Err(_) => parse_span(&self.budget).map_err(|error| anyhow!("--budget: {error}")),
        }
    }

    /// Returns the model that applies without `--consistency`.
    fn default_model(&self, spec: &str, file: &RecordedHistory) -> Model {
        if self.spec.is_none() && file.has_final_reads() && ["set", "counter"].contains(&spec) {
            return Model::Eventual;
        }
        Model::Of(Consistency::strongest_for(spec, file))
    }

    /// Checks the names of the data type and the figure.
    fn check_names(&self) -> Result<()> {
        if let Some(spec) = self.spec.as_deref().filter(|spec| !SPECIFICATIONS.contains(spec)) {
            bail!("--spec: {}", unknown("data type", spec, SPECIFICATIONS));
        }
        if let Some(out) = &self.out
            && let Some(extension) = out.extension()
            && !extension.eq_ignore_ascii_case("svg")
        {
            let extension = extension.display();
            bail!("--out {}: cannot write {extension}: expected a name that ends with .svg", out.display());
        }
        Ok(())
    }
}

/// The memory limit of the search, in bytes.
const MEMORY: usize = 2 << 30;

pub(crate) fn history(options: &Options) -> Result<Exit> {
    let limit = options.limit()?;
    options.check_names()?;
    let asked = options.consistency.as_deref().map(Model::parse).transpose()?;
    let path = find(&options.file)?;
    let text = read_text(&path, "the history")?;
    let initial = options.initial.as_deref().map(|initial| parse_initial(initial, &text)).transpose()?;

    // Reports a path that cannot be written before the search.
    options.out.as_deref().map(check_svg).transpose()?;

    let file = parse(&path, &text)?;
    let spec = match &options.spec {
        Some(spec) => spec,
        None => specification_of(&file, &path)?,
    };
    let model = asked.unwrap_or_else(|| options.default_model(spec, &file));
    if options.spec.is_none() || (asked.is_none() && file.has_responses_only()) {
        say_aside(&format!("{}: checking --spec {spec} --consistency {}", path.display(), model.name()));
    }

    let fail = if options.fail_is_answer { Fail::IsAnswer } else { Fail::DidNotTakePlace };
    let consistency = if let Model::Of(consistency) = model { consistency } else { Consistency::default() };
    let checked = CheckedFile { file: &file, specification: spec, consistency, initial, fail };
    check_and_report(options, model, &checked, &path, limit)
}

/// Parses `--initial` in the syntax of the `history`.
fn parse_initial(initial: &str, history: &str) -> Result<Datum> {
    let expected = "expected one EDN value, such as 0, nil or \"x\"";
    Datum::parse_like(initial, history)
        .map_err(|problem| anyhow!("--initial {initial}: {problem}; {expected}"))
}

/// Parses a history that must have operations, and prints its warnings.
fn parse(path: &Path, text: &str) -> Result<RecordedHistory> {
    let file = RecordedHistory::parse(text).map_err(|error| anyhow!(located(path, &error)))?;
    if file.events().is_empty() {
        bail!("{}: no client has an operation in this history, so there is nothing to check", path.display());
    }
    for warning in file.warnings() {
        warn(&located(path, warning));
    }
    Ok(file)
}

fn located(path: &Path, error: &HistoryError) -> String {
    format!("{}:{}: {}", path.display(), error.line, error.what)
}

fn check_and_report(
    options: &Options,
    model: Model,
    checked: &CheckedFile,
    path: &Path,
    limit: Duration,
) -> Result<Exit> {
    let file = checked.file;
    let start = Instant::now();
    interrupt::listen();
    let stop = || start.elapsed() >= limit || interrupt::happened();
    let budget = Budget { steps: u64::MAX, bytes: MEMORY, stop: Some(&stop) };
    let check = || progress::during("checking the history", || model.check(checked, &budget));
    let (verdict, other_initial) = interrupt::ticking(watchdog(&stop, options, model, count(file)), check);
    if let Some(initial) = other_initial {
        return Ok(report_initial(options, model, file, &initial));
    }

    let verdict = verdict.map_err(|error| match error {
        CannotCheck::File(error) => anyhow!(located(path, &error)),
        CannotCheck::Asked(problem) => anyhow!("{}: {problem}", path.display()),
    })?;
    if let Verdict::Violated(witness) = &verdict
        && let Some(hint) = checked.hint(witness)
    {
        note(&hint);
    }

    if matches!(verdict, Verdict::Holds) && !checked.has_observation() {
        let why = "unknown: no response shows the state, as a read does, so there is nothing to compare";
        if options.json {
            say_aside(why);
            say(&as_json(model, count(file), None).to_string());
        } else {
            say(why);
        }
        return Ok(Exit::Undecided);
    }
    report(options, model, file, &verdict)
}

/// How long after its limit or an interrupt a check may still report its progress.
const GRACE: Duration = Duration::from_secs(2);

/// Returns a tick that ends the command soon after it should `stop`. Searches end by themselves, but cycles
/// of transactions and guarantees of sessions are judged in one piece.
fn watchdog(
    stop: &(dyn Fn() -> bool + Sync),
    options: &Options,
    model: Model,
    operations: usize,
) -> impl FnMut() + Send {
    let mut stopped = None;
    move || {
        if !stop() || stopped.get_or_insert_with(Instant::now).elapsed() < GRACE {
            return;
        }
        if interrupt::happened() {
            leave(Exit::Interrupted);
        }

        if options.json {
            say(&as_json(model, operations, None).to_string());
        } else {
            say(&format!("unknown: the time limit is over; try more than --budget {}", options.budget));
        }
        leave(Exit::Undecided);
    }
}

/// Returns the number of operations.
fn count(file: &RecordedHistory) -> usize {
    file.events().iter().filter(|event| event.kind == Kind::Invoke).count()
}

/// A consistency model.
#[derive(Clone, Copy)]
enum Model {
    Of(Consistency),
    /// The final reads agree and return all changes.
    Eventual,
}

impl Model {
    fn parse(name: &str) -> Result<Model> {
        let all = Consistency::ALL.map(Model::Of).into_iter().chain([Model::Eventual]);
        let names: Vec<&str> = all.clone().map(Model::name).collect();
        let found = all.into_iter().find(|model| model.name() == name);
        found.ok_or_else(|| anyhow!("--consistency: {}", unknown("model", name, &names)))
    }

    /// Returns the verdict. With a violation, it also returns another initial state under which there is none.
    fn check(
        self,
        checked: &CheckedFile,
        budget: &Budget,
    ) -> (Result<Verdict, CannotCheck>, Option<Initial>) {
        // Some initial value explains any final total of a counter.
        if let Model::Eventual = self {
            return (checked.check_final_reads(budget), None);
        }
        let verdict = checked.check(budget);
        let Ok(Verdict::Violated(witness)) = &verdict else { return (verdict, None) };
        let other_initial = checked.consistent_from(witness, budget);
        (verdict, other_initial)
    }

    fn name(self) -> &'static str {
        match self {
            Model::Of(consistency) => consistency.name(),
            Model::Eventual => "eventual",
        }
    }
}

/// The operations of all data types.
#[rustfmt::skip]
const OPERATIONS: [&str; 34] = [
    "acquire", "add", "append", "balance", "broadcast", "cas", "contains", "dec", "decrement", "delete-min", "deposit",
    "dequeue", "drain", "enqueue", "get", "inc", "increment", "insert", "lock", "poll", "pop", "push", "put", "read",
    "release", "remove", "remove-min", "take", "transfer", "txn", "unlock", "use", "withdraw", "write",
];

/// Returns the only specification that has the operations of a file.
fn specification_of(file: &RecordedHistory, path: &Path) -> Result<&'static str> {
    let names: BTreeSet<&str> = file.events().iter().map(|event| &*event.f).collect();
    let names: Vec<&str> = names.into_iter().take(10).collect();
    let names = format!(":{}", names.join(", :"));
    match proposals(file)[..] {
        [name] => Ok(name),
        [] => {
            // A short name is close to many others: `set` is no misspelt `get`.
            let long = file.events().iter().filter(|event| event.f.len() > 3);
            let mut others = long.filter(|event| !OPERATIONS.contains(&&*event.f));
            if let Some((event, meant)) =
                others.find_map(|event| Some((event, closest(&event.f, &OPERATIONS)?)))
            {
                let (path, line, f) = (path.display(), event.line, &event.f);
                bail!("{path}:{line}: unknown operation :{f}; did you mean :{meant}?");
            }
            let known = SPECIFICATIONS.join(", ");
            bail!(
                "{}: no data type has the operations {names}: expected --spec NAME, one of {known}",
                path.display()
            )
        }
        ref several => {
            let file = quoted_path(path);
            let command = |name| format!("\n  netsplit history {file} --spec {name}");
            let commands: String = several.iter().map(command).collect();
            bail!("{}: several data types have the operations {names}; choose one:{commands}", path.display())
        }
    }
}

fn report(options: &Options, model: Model, file: &RecordedHistory, verdict: &Verdict) -> Result<Exit> {
    let operations = count(file);
    if options.json {
        say(&as_json(model, operations, Some(verdict)).to_string());
    } else {
        match verdict {
            Verdict::Holds => say(&format!("{} ({operations} operations)", model.name())),
            Verdict::Violated(witness) => say(&format!("violated: {witness}")),
            Verdict::Unknown(progress) => say(&format!(
                "unknown: {}; try more than --budget {}",
                undecided(model, progress),
                options.budget
            )),
        }
    }
    match (&options.out, verdict) {
        (Some(out), Verdict::Violated(witness)) => terminal::report(write_svg(out, witness)),
        _ => warn_of_no_figure(options),
    }
    Ok(match verdict {
        Verdict::Holds => Exit::Success,
        Verdict::Violated(_) => Exit::Violated,
        Verdict::Unknown(_) if interrupt::happened() => Exit::Interrupted,
        Verdict::Unknown(_) => Exit::Undecided,
    })
}

/// Reports a history that is consistent from another initial state than the default.
fn report_initial(options: &Options, model: Model, file: &RecordedHistory, initial: &Initial) -> Exit {
    let name = model.name();
    let mut json = as_json(model, count(file), None);
    let reason = match initial {
        Initial::Common(value) => {
            json["initial"] = json!(value.to_string());
            format!(
                "{name} if the initial value is {value}, but not from the default; state it with --initial"
            )
        }
        Initial::ByKey(values) => {
            json["initial_by_key"] =
                values.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect();
            let each =
                Vec::from_iter(values.iter().map(|(key, value)| format!("key {key} begins with {value}")));
            let advice = "record writes of these values first, or state the value of all keys with --initial";
            format!("{name} if {}; {advice}", each.join(" and "))
        }
    };

    if options.json {
        json["reason"] = json!(reason);
        say(&json.to_string());
    } else {
        say(&format!("unknown: {reason}"));
    }
    warn_of_no_figure(options);
    Exit::Undecided
}

fn warn_of_no_figure(options: &Options) {
    if let Some(out) = &options.out {
        warn(&format!("did not write {}, because there is no violation", out.display()));
    }
}

/// Returns why there is no verdict.
fn undecided(model: Model, progress: &Progress) -> String {
    match model {
        Model::Of(Consistency::Isolation(_)) => {
            format!("no anomaly found, but the order of some writes is still open; {progress}")
        }
        _ => progress.to_string(),
    }
}

fn check_svg(out: &Path) -> Result<()> {
    const SIGN: &[u8] = br#"font-family="DejaVu Sans Mono, Menlo, Consolas, monospace" font-size="12">"#;
    PartialFile::create(out)?;
    foreign::refuse("--out", out, "a figure of `netsplit history`", &[SIGN])
}

fn write_svg(out: &Path, witness: &Witness) -> Result<()> {
    PartialFile::create(out)?.finish_with(|writer| writer.write_all(witness.svg().as_bytes()))
}

/// Returns the verdict as JSON; `None` if it is unknown, without any progress to report.
fn as_json(model: Model, operations: usize, verdict: Option<&Verdict>) -> serde_json::Value {
    let name = match verdict {
        Some(Verdict::Holds) => model.name(),
        Some(Verdict::Violated(_)) => "violated",
        Some(Verdict::Unknown(_)) | None => "unknown",
    };
    let mut json = json!({ "verdict": name, "consistency": model.name(), "operations": operations });
    match verdict {
        Some(Verdict::Holds) | None => {}
        Some(Verdict::Violated(witness)) => {
            let bars = witness.bars.iter().map(|bar| {
                json!({
                    "client": bar.client.to_string(),
                    "operation": bar.label,
                    "invoked": bar.invoked.to_string(),
                    "responded": bar.responded.map(|moment| moment.to_string()),
                    "place": bar.place,
                    "impossible": bar.impossible,
                })
            });
            json["witness"] = json!({
                "sentence": witness.sentence,
                "operations": bars.collect::<Vec<_>>(),
                "indices": witness.operations,
                "linearizable_prefix": witness.prefix,
                "responses": witness.responses,
            });
        }
        Some(Verdict::Unknown(progress @ Progress { explained, responses, .. })) => {
            json["reason"] = json!(undecided(model, progress));
            json["explained"] = json!(explained);
            json["responses"] = json!(responses);
        }
    }
    json
}

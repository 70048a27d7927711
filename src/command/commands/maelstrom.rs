//! `netsplit maelstrom`: tests programs that speak Maelstrom's protocol, with the flags of Maelstrom.

use crate::Exit;
use crate::arguments::{Jobs, ShrinkOptions};
use crate::inspection::{keep, say_logs};
use crate::results::failure::{replay_line, save, save_and_shrink, tell};
use crate::results::gaps;
use crate::results::operations::{Operations, three_digits};
use crate::system::output::Directory;
use crate::system::terminal::{
    note, program, quoted, report, say, say_caveats, say_heading, say_under, say_written, warn,
};
use crate::system::{interrupt, progress};
use anyhow::{Result, bail, ensure};
use clap::builder::PossibleValuesParser;
use netsplit::check::shrink::Options as Search;
use netsplit::internal::driver::{Driver, Event, Job};
use netsplit::internal::experiment::Trial;
use netsplit::internal::tally::{Extent, Status};
use netsplit::simulation::time::format_span;
use netsplit_course::executable;
use netsplit_course::maelstrom::{NAME, NO_FLOOD};
use netsplit_scenario::Models;
use netsplit_scenario::internal::failure::Counterexample;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::page::whole;
use netsplit_scenario::internal::runner::{Finished, Observe, Runner, reason};
use serde_json::json;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

const WORKLOADS: [&str; 10] = [
    "broadcast",
    "echo",
    "g-counter",
    "g-set",
    "kafka",
    "lin-kv",
    "pn-counter",
    "txn-list-append",
    "txn-rw-register",
    "unique-ids",
];
const TOPOLOGIES: [&str; 7] = ["grid", "line", "total", "tree", "tree2", "tree3", "tree4"];

#[derive(clap::Subcommand)]
pub(crate) enum Command {
    /// Test a program that speaks Maelstrom's protocol on stdin and stdout
    #[command(after_help = "\
Exit status: 0 if all answers are right, 1 if not, 2 for bad input.
Example: netsplit maelstrom test -w broadcast --bin ./node --node-count 5 --time-limit 20 --rate 100 --nemesis partition")]
    Test(Box<TestOptions>),
}

#[derive(clap::Args)]
pub(crate) struct TestOptions {
    /// The workload: the requests that clients send
    #[arg(short, long, value_name = "NAME", default_value = "lin-kv", value_parser = PossibleValuesParser::new(WORKLOADS))]
    workload: String,
    /// The program that runs a node
    #[arg(long, value_name = "FILE")]
    bin: PathBuf,
    /// Number of nodes
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u16).range(1..=1000))]
    node_count: u16,
    /// How long clients send requests, in simulated seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 60.0)]
    time_limit: f64,
    /// Average number of requests per second, of all clients
    #[arg(long, default_value_t = 5.0)]
    rate: f64,
    /// Number of clients: 10, or 4n for four for each node
    #[arg(long, value_name = "N", default_value = "1n")]
    concurrency: String,
    /// Faults, separated by commas
    #[arg(long, value_name = "FAULTS", value_parser = PossibleValuesParser::new(["partition", "kill", "pause"]), value_delimiter = ',')]
    nemesis: Vec<String>,
    /// Average time between two faults of a kind, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 10.0)]
    nemesis_interval: f64,
    /// The topology that the workload broadcast sends to nodes
    #[arg(long, value_name = "NAME", default_value = "grid", value_parser = PossibleValuesParser::new(TOPOLOGIES))]
    topology: String,
    /// Average delay between nodes, in milliseconds
    #[arg(long, value_name = "MILLISECONDS", default_value_t = 0)]
    latency: u32,
    /// The distribution of the delay
    #[arg(long, value_name = "NAME", default_value = "constant",
        value_parser = PossibleValuesParser::new(["constant", "uniform", "exponential"]))]
    latency_dist: String,
    /// The fraction of requests that must succeed, from 0 to 1, or total
    #[arg(long, value_name = "FRACTION")]
    availability: Option<String>,
    /// The isolation level of transactions, such as read-committed [default: strict-serializable]
    #[arg(long, value_name = "NAME")]
    consistency_models: Option<String>,
    /// Number of keys in use at a time
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..))]
    key_count: u32,
    /// Maximum number of operations in a transaction
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = clap::value_parser!(u32).range(1..=1000))]
    max_txn_length: u32,
    /// About how many writes a key gets
    #[arg(long, value_name = "N", default_value_t = 16, value_parser = clap::value_parser!(u32).range(1..))]
    max_writes_per_key: u32,
    /// A node that sends more messages to nodes and services in one second floods the network
    #[arg(long, value_name = "N", default_value_t = 20_000, value_parser = clap::value_parser!(u32).range(1..))]
    max_message_rate: u32,
    /// Number of runs, each with the next seed
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    test_count: u64,
    /// The first seed
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// The seeds, such as 0..20
    #[arg(long, value_name = "RANGE", value_parser = range, conflicts_with_all = ["seed", "test_count"])]
    seeds: Option<Range<u64>>,
    /// Write the trace viewer of the first run, or of the first failure, into this directory
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    jobs: Jobs,
    #[command(flatten)]
    shrink: ShrinkOptions,
    /// First print the output of all nodes in the first failing run, or else in the first run
    #[arg(long, visible_alias = "log-stderr")]
    logs: bool,
    /// Has no effect: the trace viewer shows all messages
    #[arg(long)]
    log_net_send: bool,
    /// Has no effect: the trace viewer shows all messages
    #[arg(long)]
    log_net_recv: bool,
    /// Arguments of the program; those that begin with - come after --
    #[arg(value_name = "ARGUMENTS")]
    arguments: Vec<String>,
}

fn range(text: &str) -> Result<Range<u64>, String> {
    let range = text.split_once("..").and_then(|(from, to)| Some(from.parse().ok()?..to.parse().ok()?));
    range.filter(|range: &Range<u64>| !range.is_empty()).ok_or("expected a range such as 0..20".to_string())
}

pub(crate) fn test(models: &Models, options: &TestOptions) -> Result<Exit> {
    executable::check_platform()?;
    options.say_what_has_no_effect();
    let no_matrix = |_: &str| bail!("there is no topology section");
    let name = options.workload.clone();
    let scenario = Scenario::parse("the test".to_string(), name, options.scenario()?, &[], no_matrix)?;
    let (runner, search) = (Runner::new(models, scenario)?, options.shrink.search(&options.jobs));
    interrupt::listen();
    let seeds =
        options.seeds.clone().unwrap_or(options.seed..options.seed.saturating_add(options.test_count));
    let runs = options.run(&runner, &seeds)?;
    let (Some((first, run)), Some((last, _))) = (runs.first_key_value(), runs.last_key_value()) else {
        return Ok(Exit::Interrupted);
    };
    if options.logs {
        let failing = runs.iter().find(|(_, run)| !run.all_hold());
        say_logs(&runner, &Trial::of(*failing.map_or(first, |(seed, _)| seed)))?;
    }
    let about = if first == last { format!("seed {first}") } else { format!("seeds {first}..{}", last + 1) };
    let nodes = if options.node_count == 1 { "node" } else { "nodes" };
    let passes = runs.values().all(|run| run.all_hold());
    let faults = if passes { gaps::lack_of_faults(runs.values().map(|run| &run.tally)) } else { "" };
    say_heading(&runner.scenario, &format!("{} {nodes}", options.node_count), &format!("{about}{faults}"));
    let mut operations = Operations::default();
    runs.values().for_each(|run| operations.add(Operations::of(&run.metrics)));
    say_under("operations", [operations.to_string()]);
    let sent: u64 = runs.values().map(|run| run.metrics.sent()).sum();
    let requests: usize = runs.values().map(|run| run.metrics.operations().len()).sum();
    let each = three_digits(sent as f64 / requests.max(1) as f64);
    say_under("messages", [format!("{sent} between nodes, {each} for each request")]);
    say_under("faults", runner.spans_of_faults(run).into_iter().filter(|_| first == last));
    let mut tally = runner.tally();
    runs.values().for_each(|run| tally.merge(&run.tally));
    say_caveats([&tally.caveats]);
    let Some((seed, failed)) = runs.iter().find(|(_, run)| !run.all_hold()) else {
        let verdicts = runner.verdicts(&tally, Extent::Sample);
        say(if verdicts.status == Status::Passed { "\nAll answers are right." } else { "" });
        verdicts.gaps.iter().for_each(|gap| say(&format!("  undecided {gap}")));
        if let Some(out) = &options.out {
            let directory = Directory::for_page(out)?;
            let again = options.line(*first);
            report(write(&runner, *first, search, directory, again));
        } else if first == last {
            say(&format!("\ndigest {}", run.digest));
        }
        return Ok(if interrupt::happened() { Exit::Interrupted } else { verdicts.status.into() });
    };
    // After a flood, nodes are not heard, which violates other checks.
    let flood = failed.violated().filter(|check| check.name == NO_FLOOD);
    for check in failed.checks.iter().filter(|it| !it.holds() && (flood.is_none() || it.name == NO_FLOOD)) {
        // The first violation is told below, from its shrunk run.
        let reason =
            if failed.violated() == Some(check) { String::new() } else { format!(": {}", reason(check)) };
        say(&format!("\n  violated  {}{reason}", check.name));
    }
    if flood.is_some() {
        say("\n  If nodes are meant to send so much, add --latency 100, or raise --max-message-rate.");
    }
    let own = PathBuf::from(format!("netsplit-failures/{}-seed-{seed}", options.workload));
    let directory = Directory::for_page(options.out.as_deref().unwrap_or(&own))?;
    report(write(&runner, *seed, search, directory, options.line(*seed)));
    Ok(Exit::Violated)
}

impl TestOptions {
    /// Returns the program, with its directory unless it is a command of the system. Checks what would otherwise fail when a node starts.
    fn program(&self) -> Result<String> {
        let bin = self.bin.display();
        if self.bin.components().count() == 1 && !self.bin.exists() {
            return match executable::is_command(&self.bin) {
                true => Ok(bin.to_string()),
                false => bail!("--bin {bin}: there is no such file, and no such command"),
            };
        }
        executable::check(&self.bin, &format!("--bin {bin}"))?;
        Ok(if self.bin.components().count() == 1 { format!("./{bin}") } else { bin.to_string() })
    }

    fn say_what_has_no_effect(&self) {
        for (is_set, flag) in [(self.log_net_send, "--log-net-send"), (self.log_net_recv, "--log-net-recv")] {
            if is_set {
                note(&format!("{flag} has no effect; add --out DIR for a page that shows all messages"));
            }
        }
        if self.consistency_models.is_some() && !self.workload.starts_with("txn") {
            note(&format!("--consistency-models has no effect on the workload {}", self.workload));
        }
    }

    /// Returns the test as a scenario, which a saved failure contains.
    fn scenario(&self) -> Result<String> {
        let seconds = |flag: &str, number: f64| match (0.001..=1e6).contains(&number) {
            true => Ok(format_span(Duration::from_secs_f64(number))),
            false => bail!("{flag} {number}: expected a number from 0.001 to 1000000"),
        };
        let limit = seconds("--time-limit", self.time_limit)?;
        if !(0.001..=1e6).contains(&self.rate) {
            bail!("--rate {}: expected a number from 0.001 to 1000000", self.rate);
        }
        let count = match self.concurrency.strip_suffix('n') {
            Some(times) => times.parse::<usize>().map(|times| times * usize::from(self.node_count)),
            None => self.concurrency.parse(),
        };
        let Some(clients) = count.ok().filter(|count| (1..=1000).contains(count)) else {
            bail!(
                "--concurrency {}: expected a number such as 10, or 4n for four for each node",
                self.concurrency
            );
        };
        let availability = match self.availability.as_deref() {
            None => 0.0,
            Some("total") => 1.0,
            Some(share) => match share.parse() {
                Ok(share) if (0.0..=1.0).contains(&share) => share,
                _ => bail!("--availability {share}: expected `total` or a number from 0 to 1"),
            },
        };
        let consistency = self.consistency_models.as_deref().unwrap_or("strict-serializable");
        if consistency.contains(',') {
            bail!("--consistency-models {consistency}: expected one model; run the others after it");
        }
        let latency = u64::from(self.latency);
        let delay = match self.latency_dist.as_str() {
            _ if latency == 0 => r#"{ uniform = ["50us", "150us"] }"#.to_string(),
            "uniform" => format!(r#"{{ uniform = ["0ms", "{}ms"] }}"#, 2 * latency),
            "exponential" => format!(r#"{{ exponential = "{latency}ms" }}"#),
            _ => format!(r#""{latency}ms""#),
        };
        let timeout = if self.workload == "lin-kv" { (10 * latency).max(1000) } else { 5000 };
        // The last reads need the time after the limit.
        let rest = if ["broadcast", "g-set", "g-counter", "pn-counter", "kafka"].contains(&&*self.workload) {
            Duration::from_secs(10) + Duration::from_millis(timeout)
        } else {
            Duration::from_secs(1)
        };
        let duration = format_span(Duration::from_secs_f64(self.time_limit) + rest);
        let interval = format_span(Duration::from_secs_f64(1.0 / self.rate));
        let command: Vec<String> =
            [self.program()?].into_iter().chain(self.arguments.iter().cloned()).collect();
        // The strings of JSON are valid in TOML.
        let mut text = format!(
            "model = \"{NAME}\"\nduration = \"{duration}\"\n\n[parameters]\ncommand = {}\nworkload = \"{}\"\n\
             nodes = {}\nclients = {clients}\ninterval = \"{interval}\"\ntime_limit = \"{limit}\"\n\
             timeout = \"{timeout}ms\"\ntopology = \"{}\"\nconsistency = {}\navailability = {availability:?}\n\
             key_count = {}\nmax_txn_length = {}\nmax_writes_per_key = {}\nmax_message_rate = {}\n\n\
             [network]\ndelay = {delay}\n",
            json!(command),
            self.workload,
            self.node_count,
            self.topology,
            json!(consistency),
            self.key_count,
            self.max_txn_length,
            self.max_writes_per_key,
            self.max_message_rate,
        );
        if !self.nemesis.is_empty() {
            let (every, shortest) =
                (seconds("--nemesis-interval", self.nemesis_interval)?, self.nemesis_interval / 10.0);
            let shortest = format_span(Duration::from_secs_f64(shortest));
            let kinds = ["partition", "kill", "pause"]
                .into_iter()
                .filter(|kind| self.nemesis.iter().any(|named| named == kind));
            let kinds = json!(kinds.map(|kind| format!("{kind}s")).collect::<Vec<_>>());
            text += &format!(
                "\n[nemesis]\nkinds = {kinds}\nuntil = \"{limit}\"\nevery = \"{every}\"\n\
                 lasting = [\"{shortest}\", \"{every}\"]\n"
            );
        }
        Ok(text)
    }

    /// Runs the seeds until one fails, which is then the last.
    fn run(&self, runner: &Runner, seeds: &Range<u64>) -> Result<BTreeMap<u64, Finished>> {
        let count = seeds.end - seeds.start;
        // The digest of a single run is printed.
        let observe = if count == 1 { Observe::STORY } else { Observe::METRICS };

        let jobs = [Job::new(&runner.experiment, seeds.clone())];
        let driver = Driver::new(self.jobs.threads(), &interrupt::happened);
        let mut runs = BTreeMap::new();
        progress::counting(count, |tick| {
            driver.run(&jobs, &|_, trial| runner.run(trial, &observe), &mut |_, event| {
                if let Event::Ran { seed, run } = event {
                    runs.insert(seed, run);
                    tick();
                }
            })
        })?;
        Ok(runs)
    }

    /// Returns the command that runs a seed again.
    fn line(&self, seed: u64) -> String {
        let own: Vec<String> = std::env::args().skip(3).take_while(|word| word != "--").collect();
        let mut words = vec![format!("{} maelstrom test --seed {seed}", program())];
        let mut own = own.iter();
        while let Some(word) = own.next() {
            let flag = word.split('=').next().unwrap_or_default();
            match ["--seed", "--seeds", "--test-count", "--out"].contains(&flag) {
                true if !word.contains('=') => drop(own.next()),
                true => {}
                false => words.push(quoted(word)),
            }
        }
        let arguments = std::env::args().skip_while(|word| word != "--");
        words.into_iter().chain(arguments.map(|word| quoted(&word))).collect::<Vec<_>>().join(" ")
    }
}

/// Shrinks a failure, and writes the page of a seed. `again` is the command that runs it again.
pub(super) fn write(
    runner: &Runner,
    seed: u64,
    search: Search,
    mut directory: Directory,
    again: String,
) -> Result<()> {
    let finished = runner.run(&Trial::of(seed), &Observe::PAGE)?;
    ensure!(!interrupt::is_cancelled(), "interrupted before anything was written; to run it again: {again}");

    let (mut failure, mut runs) = (None, Vec::new());
    if let Some(violated) = finished.violated() {
        let mut found = Counterexample::of_seed(runner, seed, &finished, violated);
        failure = save_and_shrink(runner, &mut found, search, &again, &mut |found| {
            save(runner, found, Some(directory.shared()))
        });
        say("");
        tell(runner, &mut found.finding, false);
        ensure!(
            !interrupt::is_cancelled(),
            "interrupted before the page was written; to run it again: {again}"
        );
        keep(runner, &found.finding.trial(), &mut directory)?;
        runs.extend(found.page_run(runner)?);
    } else {
        keep(runner, &Trial::of(seed), &mut directory)?;
    }
    runs.push(whole(runner, &finished, seed, again.clone(), &warn)?);
    directory.add_runs(runner, runs)?;
    say("");
    say_written(&directory.finish()?);
    say(&format!("\ndigest {}", finished.digest));
    say(&format!("again  {again}"));
    if let Some(path) = failure {
        say(&format!("replay {}", replay_line(&path)));
    }
    Ok(())
}

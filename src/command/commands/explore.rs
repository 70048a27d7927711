//! `netsplit explore`: searches every order of events of a scenario, within bounds.

#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "the wall clock only measures the speed of the search"
)]

use crate::Exit;
use crate::arguments::{Jobs, ScenarioArguments, ShrinkOptions};
use crate::results::failure::{own_line, save, save_and_shrink, say_replay, tell};
use crate::system::output::Directory;
use crate::system::terminal::{program_name, progress_bar, report, say, say_fitted, say_under, warn};
use crate::system::{interrupt, progress};
use anyhow::{Result, bail};
use clap::Parser;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use netsplit::check::shrink::Case;
use netsplit::check::{Promise, Property, Way, When};
use netsplit::explorer::{Bound, Explored, MOST_SPLIT, Messages, Progress, Verdict};
use netsplit::internal::experiment::Trial;
use netsplit::internal::judge::Checked;
use netsplit::internal::timed::Obstacle;
use netsplit_scenario::internal::failure::Counterexample;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::models::{BugScenario, Registry};
use netsplit_scenario::internal::page::{page, whole};
use netsplit_scenario::internal::runner::{Observe, Runner};
use netsplit_scenario::{KnownBug, Models};

use serde_json::json;
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// The arguments of `netsplit explore`.
#[derive(Parser)]
#[command(mut_args = hide_timed)]
pub(crate) struct Options {
    #[command(flatten)]
    input: ScenarioArguments,
    /// Maximum depth; the initial state has depth 1
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    max_depth: Option<u32>,
    /// Maximum number of states
    #[arg(long, value_name = "N", default_value_t = 1_000_000, value_parser = clap::value_parser!(u32).range(1..))]
    max_states: u32,
    /// Maximum memory in MiB
    #[arg(long, value_name = "MIB", default_value_t = 2048, value_parser = clap::value_parser!(u32).range(1..))]
    max_memory: u32,
    /// Maximum number of lost messages in a run
    #[arg(long, value_name = "N", default_value_t = 0)]
    drops: u32,
    /// Maximum number of duplicated messages in a run
    #[arg(long, value_name = "N", default_value_t = 0)]
    duplicates: u32,
    /// Maximum number of crashes in a run. Crashed nodes may restart at any time
    #[arg(long, value_name = "N", default_value_t = 0)]
    crashes: u32,
    /// Maximum number of partitions in a run
    #[arg(long, value_name = "N", default_value_t = 0)]
    partitions: u32,
    /// Maximum number of timers that fire in a run [default: no limit]
    #[arg(long, value_name = "N")]
    timers: Option<u32>,
    /// How links deliver messages: once in any order, any number of times, or in order [default: multiset, but ordered where the scenario says so]
    #[arg(long, value_parser = networks())]
    network: Option<Messages>,
    /// Also check eventual properties, in all fair runs. This needs more memory
    #[arg(long)]
    eventually: bool,
    /// Disable symmetry reduction. It is always off with --partitions and for checks of the history
    #[arg(long)]
    no_reduction: bool,
    #[command(flatten)]
    jobs: Jobs,
    /// Print one JSON object instead of the summary
    #[arg(long)]
    json: bool,
    /// Write the trace viewer and the violation into this directory [default: netsplit-failures, without a viewer]
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    shrink: ShrinkOptions,
}

fn networks() -> impl TypedValueParser<Value = Messages> {
    PossibleValuesParser::new(["multiset", "set", "ordered"]).map(|name| match &*name {
        "set" => Messages::Set,
        "ordered" => Messages::Ordered,
        _ => Messages::Multiset,
    })
}

/// Leaves the flags that [`refuse_timed`] refuses out of the help.
fn hide_timed(flag: clap::Arg) -> clap::Arg {
    match flag.get_id().as_str() {
        "loss" | "delay" | "fault" | "nemesis" | "duration" => flag.hide(true),
        _ => flag,
    }
}

/// Why a search of all states has no verdict.
const OUT_OF_TIMERS: &str = "--timers ends some runs before an eventual check holds";

/// The result of a search.
struct Searched {
    explored: Explored,
    /// The checks that exhaustive search cannot decide.
    left_out: Vec<String>,
    took: Duration,
    /// What stopped the search.
    bound: Option<String>,
    /// For a violation, a timed run with the same steps, and the check that it violates.
    timed: Option<Result<(Case, Checked), Obstacle>>,
}

pub(crate) fn run(models: &Models, options: &Options) -> Result<Exit> {
    let runner = Runner::new(models, options.input.read(models)?)?;
    let scenario = &*runner.scenario;
    if runner.model.runs_programs() {
        bail!("{}: programs cannot be searched exhaustively; use `netsplit sweep`", scenario.file);
    }
    refuse_timed(&options.input.set.0, scenario)?;

    let mut directory = options.out.as_deref().map(Directory::for_page).transpose()?;
    interrupt::listen();
    let (bar, start) = (progress_bar(None, "{spinner} {msg}"), Instant::now());
    let watch = |progress: &Progress| {
        let Progress { distinct, depth, frontier, bytes, .. } = progress;
        let rate = *distinct as f64 / start.elapsed().as_secs_f64().max(1e-9);
        let mib = bytes >> 20;
        bar.set_message(format!(
            "{distinct} states, {rate:.0}/s, depth {depth}, {frontier} to expand, {mib} MiB"
        ));
        bar.tick();
        !interrupt::happened()
    };
    let status = || format!("exploring {}", bar.message());
    let searched = progress::logged(status, || search(options, &runner, &watch))?;
    bar.finish_and_clear();
    let mut json = searched.json(scenario);
    let mut shown = Ok(Vec::new());
    if !options.json {
        searched.print(scenario);
        say_under("try", advice(options, searched.explored.stopped));
    }
    match &searched.timed {
        None => {}
        Some(Err(obstacle)) => {
            json["not_replayed"] = json!(obstacle.to_string());
            if !options.json {
                say_fitted(&format!("\n  timed    no simulated run takes these steps: {obstacle}"));
            }
        }
        Some(Ok((case, check))) => {
            let mut found = Counterexample::new(&runner, Way::Search, case.clone(), check.clone());
            found.confirm(&runner, &found.rerun(&runner, false)?);
            let search = options.shrink.search(&options.jobs);
            let saved = save_and_shrink(&runner, &mut found, search, &own_line(), &mut |found| {
                save(&runner, found, directory.as_mut().map(Directory::shared))
            });
            if !options.json {
                say_fitted("\n  timed    a simulated run violates it, too:\n");
                tell(&runner, &mut found.finding, false);
                if found.finding.shrunk.is_none() {
                    say_fitted(&format!("\n{}", found.finding.describe_case()));
                }
                say_replay(saved.as_deref(), &own_line());
            }
            if directory.is_some() {
                shown = found.page_run(&runner).map(Vec::from_iter);
            }
            let lines = found.finding.shrunk.as_ref().map_or(case, |shrunk| &shrunk.case).to_string();
            json["case"] = json!(lines.lines().collect::<Vec<&str>>());
            json["failure_file"] = json!(saved);
        }
    }
    if options.json {
        say(&json.to_string());
    }
    if let Some(mut directory) = directory {
        // Without a violation, the page shows a usual run.
        if !matches!(searched.explored.verdict, Verdict::Violated(_)) {
            let seed = scenario.content.seed;
            let finished = runner.run(&Trial::of(seed), &Observe::PAGE)?;
            let command = options.input.run_line(&program_name(), seed);
            shown = Ok(vec![whole(&runner, &finished, seed, command, &warn)?]);
        }
        let about = searched.about();
        let shown = Some(shown?).filter(|runs| !runs.is_empty());
        let page = shown.map(|runs| directory.add_page(page(scenario, about, runs))).transpose();
        report(page.and_then(|_| directory.finish()));
    }
    Ok(match (&searched.explored.verdict, searched.explored.stopped) {
        (Verdict::Holds, _) => Exit::Success,
        (Verdict::Violated(_), _) => Exit::Violated,
        (Verdict::Unknown, Some(Bound::Interrupted)) => Exit::Interrupted,
        (Verdict::Unknown, _) => Exit::Undecided,
    })
}

/// Refuses the settings of times and of random or scheduled faults, since the search would answer another question.
fn refuse_timed(settings: &[String], scenario: &Scenario) -> Result<()> {
    for setting in settings {
        let (key, value) = setting.split_once('=').unwrap_or_default();
        let section = key.split(['.', '+']).next().unwrap_or_default().trim();
        let is_own = scenario.content.parameters.contains_key(section)
            || scenario.variable_names().any(|it| it == section);
        let is_zero = matches!(value.trim(), "0" | "0%");
        if is_own || is_zero {
            continue;
        }

        let sets = |name| section == name || matches!(section, "network" | "links") && setting.contains(name);
        let advice = if matches!(section, "faults" | "failures" | "nemesis") {
            "it tries faults at every step, so bound them with --crashes, --partitions or --drops"
        } else if sets("loss") {
            "it has no probabilities, so use --drops 1"
        } else if sets("duplication") {
            "it has no probabilities, so use --duplicates 1"
        } else if sets("delay") {
            "it has no time, and tries every order of deliveries"
        } else if section == "duration" {
            "it has no time, so bound a run with --timers"
        } else {
            continue;
        };
        bail!("{setting} does not apply to exhaustive search: {advice}");
    }
    Ok(())
}

/// Returns the flags that may let a search finish.
fn advice(options: &Options, stopped: Option<Bound>) -> Vec<String> {
    let limit = match stopped {
        Some(Bound::States) => "--max-states",
        Some(Bound::Memory) => "--max-memory",
        Some(Bound::Depth) => "--max-depth",
        Some(Bound::Interrupted) | None => return Vec::new(),
    };
    let timers = match options.timers {
        None => Some("--timers 1: without a limit, timeouts and retries can go on for ever".to_string()),
        Some(0 | 1) => None,
        Some(timers) => Some(format!("--timers {}", timers - 1)),
    };
    timers.into_iter().chain([format!("fewer nodes or operations with --set, or a higher {limit}")]).collect()
}

/// The result of an exhaustive search for a known bug.
#[derive(Clone, Debug)]
pub struct Looked {
    /// The number of steps to the violation, if one was found.
    pub steps: Option<usize>,
    /// The number of distinct states.
    pub distinct: usize,
    /// The duration of the search.
    pub took: Duration,
    /// Whether a bound was reached before there was a verdict.
    pub bounded: bool,
    /// Whether a run of the timed simulation takes the same steps.
    pub in_time: bool,
}

/// Searches for a known bug. `flags` are bounds, as for `netsplit explore`: `--timers 2 --crashes 1`.
///
/// # Errors
/// If a flag is invalid, or if exhaustive search cannot check the model, for example because it reads clocks.
pub fn look_for(models: &Models, bug: &KnownBug, flags: &str) -> Result<Looked, String> {
    let line = ["explore", bug.name].into_iter().chain(flags.split_whitespace());
    let options = Options::try_parse_from(line).map_err(|error| error.to_string())?;
    let searched = || -> Result<Searched> {
        search(&options, &Runner::new(models, bug.parse(&options.input.set.0)?)?, &|_| !interrupt::happened())
    };
    let Searched { explored, left_out, took, timed, .. } =
        searched().map_err(|error| format!("{error:#}"))?;
    if let (Verdict::Holds, [first, ..]) = (&explored.verdict, &left_out[..]) {
        return Err(format!("left out: {first}"));
    }
    let steps = match &explored.verdict {
        Verdict::Violated(path) => Some(path.steps.len()),
        _ => None,
    };
    let in_time = matches!(timed, Some(Ok(_)));
    Ok(Looked { steps, distinct: explored.distinct, took, bounded: explored.stopped.is_some(), in_time })
}

/// Searches a scenario until `watch` returns false.
fn search(options: &Options, runner: &Runner, watch: &dyn Fn(&Progress) -> bool) -> Result<Searched> {
    let start = Instant::now();
    let Runner { model, scenario, .. } = runner;
    let sim = (runner.experiment.scenario)(0);
    let world = sim.world();
    let servers = world.ids().filter(|node| !world.is_client(*node)).count();
    if options.partitions > 0 && servers > MOST_SPLIT {
        bail!("--partitions: at most {MOST_SPLIT} nodes are supported, but {} has {servers}", scenario.file);
    }
    let models = Models::default().with_any(model.clone());
    let mut checks = Runner::new(&models, scenario.clone())?.experiment;
    let (promises, at_end): (Vec<_>, Vec<_>) = checks.promises.into_iter().partition(Promise::holds_before);
    let mut left_out: Vec<String> = at_end.iter().map(|promise| promise.name().to_string()).collect();
    let reduces = !options.no_reduction && options.partitions == 0 && promises.is_empty();

    // The search asks whether a condition ever holds, which proves nothing if it does so at the start.
    let is_vacuous = |property: &Property<'_>| property.phase().is_some() && property.holds(world);
    let is_left_out = |property: &mut Property<'_>| {
        property.when == When::EventuallyAfterHeal && (!options.eventually || is_vacuous(property))
    };
    left_out.extend(checks.properties.extract_if(.., is_left_out).map(|property| property.name));

    let mut search = netsplit::explore(|_| sim)
        .drops(options.drops)
        .duplicates(options.duplicates)
        .crashes(options.crashes)
        .partitions(options.partitions)
        .max_states(options.max_states as usize)
        .max_memory((options.max_memory as usize) << 20)
        .threads(options.jobs.threads())
        .promises(promises)
        .watch(watch);
    search = if reduces { model.symmetries(search) } else { search };
    search = options.network.into_iter().fold(search, |search, network| search.messages(network));
    search = options.timers.into_iter().fold(search, |search, timers| search.timers(timers));
    search = options.max_depth.into_iter().fold(search, |search, depth| search.max_depth(depth as usize));

    for property in checks.properties {
        match property.when {
            When::EventuallyAfterHeal => {
                let name = property.name.clone();
                search = search.eventually(&name, move |world| world.is_whole() && property.holds(world));
            }
            When::Always | When::Reachable => search = search.properties([property]),
        }
    }
    let explored = search.run();
    let took = start.elapsed();
    let max_states = options.max_states as usize;
    let bound = explored.stopped.map(|bound| match bound {
        Bound::States if explored.distinct < max_states => {
            format!("{bound}: an event has more than {max_states} random outcomes; --max-states raises it")
        }
        bound => bound.to_string(),
    });
    let timed = match &explored.verdict {
        Verdict::Violated(path) if path.needs_time() => bail!(
            "{}: exhaustive search does not apply to the model \"{}\": {}",
            scenario.file,
            model.name(),
            path.property
        ),
        Verdict::Violated(path) => Some(runner.experiment.timed_run(path)),
        _ => None,
    };
    Ok(Searched { explored, left_out, took, bound, timed })
}

impl Searched {
    /// Describes the result in a sentence.
    fn about(&self) -> String {
        let Explored { distinct, verdict, budgets, .. } = &self.explored;
        match (verdict, &self.bound) {
            (Verdict::Holds, _) => {
                format!("All checks hold in all {distinct} states of an exhaustive search; {budgets}.")
            }
            (Verdict::Violated(_), _) => format!("Found by an exhaustive search of {distinct} states."),
            (Verdict::Unknown, Some(bound)) => {
                format!("No violation in {distinct} states. The search was stopped by {bound}.")
            }
            (Verdict::Unknown, None) => format!("No violation in {distinct} states, but {OUT_OF_TIMERS}."),
        }
    }

    fn rate(&self) -> f64 {
        self.explored.distinct as f64 / self.took.as_secs_f64().max(1e-9)
    }

    fn json(&self, scenario: &Scenario) -> serde_json::Value {
        let Explored { distinct, generated, depth, verdict, budgets, unreached, bytes, .. } = &self.explored;
        let mut json = json!({
            "model": scenario.content.model.get_ref(),
            "scenario": scenario.name,
            "distinct": distinct,
            "generated": generated,
            "depth": depth,
            "verdict": match verdict {
                Verdict::Holds => "holds",
                Verdict::Violated(_) => "violated",
                Verdict::Unknown => "unknown",
            },
            "budgets": {
                "crashes": budgets.crashes,
                "partitions": budgets.partitions,
                "drops": budgets.drops,
                "duplicates": budgets.duplicates,
                "timers": budgets.timers,
            },
            "bound": self.bound,
            "states_per_second": self.rate().round(),
            "seconds": self.took.as_secs_f64(),
            "bytes": bytes,
            "not_reached": unreached,
            "left_out": self.left_out,
        });
        if let Verdict::Violated(path) = verdict {
            json["counterexample"] =
                json!({"property": path.property, "steps": path.steps, "repeated_from": path.cycle});
        }
        json
    }

    fn print(&self, scenario: &Scenario) {
        let Explored { distinct, generated, depth, verdict, budgets, unreached, bytes, .. } = &self.explored;
        let model_name = scenario.content.model.get_ref();
        say_fitted(&format!("{}  ({model_name}, exhaustive search; {budgets})\n", scenario.name));
        say_under("distinct", [format!("{distinct} states, {} bytes each", bytes / (*distinct).max(1))]);
        say_under("generated", [generated.to_string()]);
        say_under("depth", [depth.to_string()]);
        say_under("speed", [format!("{:.0} states/s, {:.2} s", self.rate(), self.took.as_secs_f64())]);
        say_under("not reached", unreached.iter().cloned());
        say_under("left out", self.left_out.iter().cloned());
        let verdict_text = match (verdict, &self.bound) {
            (Verdict::Holds, _) => format!("holds; {budgets}"),
            (Verdict::Violated(_), _) => "violated".to_string(),
            (Verdict::Unknown, Some(bound)) => format!("unknown; stopped by {bound}"),
            (Verdict::Unknown, None) => format!("unknown; {OUT_OF_TIMERS}"),
        };
        say_under("verdict", [verdict_text]);
        if let Verdict::Violated(path) = verdict {
            say_fitted(&format!("\n{}", path.to_string().trim_end()));
        }
    }
}

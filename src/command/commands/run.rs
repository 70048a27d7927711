//! `netsplit run`: runs a scenario once.

use crate::Exit;
use crate::arguments::{Jobs, PlotOptions, ScenarioArguments, ShrinkOptions};
use crate::inspection::{keep, say_logs};
use crate::results::diagram::say_diagram;
use crate::results::failure::{save, save_and_shrink, say_replay, tell, watch_seed};
use crate::results::operations::{CONFIRMED, Operations, QUEUED, percent, rate, rounded, three_digits};
use crate::results::received::{Per, Received};
use crate::results::trace::TraceOptions;
use crate::results::undrawn::Undrawn;
use crate::results::{gaps, outcome, timers};
use crate::system::output::Directory;
use crate::system::terminal::{
    program, program_name, report, say, say_all_under, say_aside, say_caveats, say_fitted, say_heading,
    say_under, say_written, warn,
};
use crate::system::{interrupt, progress};
use anyhow::{Result, ensure};
use netsplit::check::When;
use netsplit::internal::experiment::Trial;
use netsplit::internal::figures::Basis;
use netsplit::internal::finding::Finding;
use netsplit::internal::judge::Checked;
use netsplit::internal::metrics::gauge_label;
use netsplit::internal::tally::{Extent, Verdict};
use netsplit::observe::metrics::{Band, Gauge, Level, Measures, Metrics, Side};
use netsplit::observe::staleness::Staleness;
use netsplit::plot::Warning;
use netsplit::plot::{self, Measure, Runs};
use netsplit::process::Outcome;
use netsplit::simulation::Engine;
use netsplit::simulation::time::Time;
use netsplit_scenario::Models;
use netsplit_scenario::internal::failure::Counterexample;
use netsplit_scenario::internal::file::Scenario;
use netsplit_scenario::internal::page::whole;
use netsplit_scenario::internal::runner::{Finished, Observe, Runner};
use serde_json::json;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

const NEEDS_SWEEP: &str = "only `netsplit sweep` draws it; a run needs x=time or kind=cdf";

/// The arguments of `netsplit run`, which `netsplit replay` takes too.
#[derive(clap::Args)]
#[group(skip)]
pub(crate) struct Options {
    #[command(flatten)]
    pub(super) input: ScenarioArguments,
    /// The seed [default: the seed of the scenario]
    #[arg(long)]
    pub(super) seed: Option<u64>,
    /// Write the trace viewer, the plots of the scenario, a summary, a table of the operations, the failure, and the logs and files of programs into this directory
    #[arg(long, value_name = "DIR")]
    pub(super) out: Option<PathBuf>,
    #[command(flatten)]
    pub(super) plots: PlotOptions,
    #[command(flatten)]
    pub(super) trace: TraceOptions,
    /// Print one JSON object instead of the summary
    #[arg(long)]
    pub(super) json: bool,
    /// First print the output of all nodes, in simulated order and with the faults
    #[arg(long, conflicts_with = "json")]
    pub(super) logs: bool,
    /// First draw the whole run: a column for each node, and an arrow for each message
    #[arg(long, conflicts_with_all = ["json", "between"])]
    pub(super) diagram: bool,
    /// Also print all faults, and the messages that each node has received. Of a shrunk failure, also print whole states and the whole run
    #[arg(short, long)]
    pub(super) verbose: bool,
    #[command(flatten)]
    jobs: Jobs,
    #[command(flatten)]
    pub(super) shrink: ShrinkOptions,
}

impl Options {
    /// Checks the figures of a scenario, and prepares the directory of `--out` for them and for `files`. Also returns their names.
    pub(super) fn directory(
        &self,
        scenario: &Scenario,
        files: &[&str],
    ) -> Result<(Option<Directory>, Vec<String>)> {
        let names = scenario.plots.check(None)?;
        let Some(out) = &self.out else {
            ensure!(self.plots.plot.is_empty(), "--plot needs --out DIR");
            return Ok((None, names));
        };
        if !names.is_empty() {
            scenario.window()?;
        }

        // A file can list figures for its sweeps, too.
        for (place, plot) in &scenario.plots.listed {
            ensure!(plot.shows_a_run() || !scenario.plots.is_chosen, "{place}: {NEEDS_SWEEP}");
        }

        let drawn = names.iter().zip(&scenario.plots.listed).filter(|(_, (_, plot))| plot.shows_a_run());
        let figures = Vec::from_iter(drawn.map(|(name, _)| name.as_str()).chain(plot::NAMES));
        let directory = Directory::prepare(out, files, &figures)?;
        Ok((Some(directory), names))
    }

    /// Prints the output of `--logs` and `--diagram`.
    pub(super) fn say_events(&self, runner: &Runner, trial: &Trial<'_>) -> Result<()> {
        if self.logs {
            say_logs(runner, trial)?;
        }
        if self.diagram {
            say_diagram(runner, trial)?;
        }
        Ok(())
    }

    /// Prints the files that were written, unless stdout has JSON, and which of the figures with these `names` are not among them.
    pub(super) fn say_outputs(&self, scenario: &Scenario, names: &[String], written: &[String]) {
        let say = if self.json { say_aside } else { say };
        if !self.json {
            say("");
            say_written(written);
        }
        if names.is_empty() {
            say(
                "  no figure: add --plot availability, or to the scenario a line such as plots = [\"availability\"]",
            );
        }
        for (name, _) in names.iter().zip(&scenario.plots.listed).filter(|(_, (_, plot))| !plot.shows_a_run())
        {
            say(&format!("  skipped {name}: {NEEDS_SWEEP}"));
        }
    }
}

pub(crate) fn run(models: &Models, options: &Options) -> Result<Exit> {
    let scenario = options.plots.apply(options.input.read(models)?)?;
    let runner = progress::preparing(|| Runner::new(models, scenario))?;
    let scenario = &*runner.scenario;
    let (mut directory, names) =
        options.directory(scenario, &["index.html", "summary.json", "operations.csv", "reads.csv"])?;
    let trace = options.trace.open(&runner, directory.as_ref())?;
    let seed = options.seed.unwrap_or(scenario.content.seed);
    let observe = match &trace {
        _ if directory.is_some() => Observe::PAGE,
        Some(trace) => trace.observe(),
        None => Observe { drain: true, ..Observe::STORY },
    };
    options.say_events(&runner, &Trial::of(seed))?;
    let attach = |sim: &mut Engine| trace.iter().for_each(|trace| trace.attach(sim));
    let command = options.input.run_line(&program(), seed);
    let finished = watch_seed(&runner, seed, &command, &observe, &attach)?;
    interrupt::listen();
    if finished.violated().is_some() || Operations::of(&finished.metrics).has_trouble() {
        let is_stuck = finished.plan.is_empty()
            && finished.violated().is_some_and(|it| it.must_hold(When::EventuallyAfterHeal));
        timers::early(&runner, seed, is_stuck).inspect(|warning| warn(warning));
    }

    let violated = finished.violated().or(finished.checks.iter().find(|check| !check.holds()));
    let mut found = violated.map(|violated| Counterexample::of_seed(&runner, seed, &finished, violated));
    let saved = found.as_mut().and_then(|found| {
        let search = options.shrink.search(&options.jobs);
        save_and_shrink(&runner, found, search, &command, &mut |found| {
            save(&runner, found, directory.as_mut().map(Directory::shared))
        })
    });

    let runs = as_runs(&finished);
    let basis = Basis::of([&runs]);
    let verdicts = runner.verdicts(&finished.tally, Extent::Run);
    if !options.json {
        let faults = if found.is_some() { "" } else { gaps::lack_of_faults([&finished.tally]) };
        say_heading(scenario, runner.model.name(), &format!("seed {seed}{faults}"));
        if let Some(Counterexample { finding, .. }) = &mut found {
            print_failure(&runner, finding, &finished, basis, options.verbose);
            say_replay(saved.as_deref(), &command);
        } else {
            print_summary(&runner, &finished, basis, options.verbose);
            say("");
            print_verdicts(&runner, &finished);
            gaps::print(&verdicts.gaps);
        }
    }

    // A violation may have ended the run before an event.
    if found.is_none() {
        gaps::print_errors(&verdicts.gaps, "");
    }
    gaps::warn_of_unused_keys(&[(&runner, &finished.tally)]);
    runs.warnings().iter().for_each(|warning| warn(&warning.to_string()));
    let summary = summary_json(&runner, seed, &finished, &runs);
    if options.json {
        let mut summary = summary.clone();
        if let Some(path) = &saved {
            summary["failure_file"] = json!(path);
        }
        say(&summary.to_string());
    }
    if let Some(mut directory) = directory {
        let written = add_figures(&mut directory, &runner, scenario, &finished).and_then(|()| {
            directory.add("summary.json", format!("{summary:#}\n"))?;
            keep(
                &runner,
                &found.as_ref().map_or(Trial::of(seed), |found| found.finding.trial()),
                &mut directory,
            )?;
            let mut runs = Vec::from_iter(found.as_ref().map_or(Ok(None), |found| found.page_run(&runner))?);
            let command = options.input.run_line(&program_name(), seed);
            let whole = || whole(&runner, &finished, seed, command.clone(), &warn);
            let reused = || found.as_ref().map_or_else(whole, |found| found.finding.memo.reuse(whole));
            runs.push(progress::during("recording the run", reused)?);
            ensure!(!interrupt::is_cancelled(), "interrupted before the page and the figures were written");
            progress::during("writing the trace viewer", || directory.add_runs(&runner, runs))?;
            directory.finish()
        });
        match written {
            Ok(written) => options.say_outputs(scenario, &names, &written),
            written => report(written),
        }
    }
    if let Some(trace) = trace {
        let mut recording = Cow::Borrowed(&finished.recording);
        if let Some(Counterexample { finding, .. }) = found.as_mut().filter(|_| trace.is_figure()) {
            finding.describe(&runner.experiment);
            finding.trace.iter().for_each(|told| told.add_to(recording.to_mut()));
        }
        report(trace.finish(&recording, violated));
    }
    if !options.json {
        say(&format!("\ndigest {}", finished.digest));
    }
    Ok(if found.is_some() { Exit::Violated } else { verdicts.status.into() })
}

/// Tells a failure. The whole run follows only if it is the one that was told, or on request.
fn print_failure(
    runner: &Runner,
    finding: &mut Finding,
    finished: &Finished,
    basis: Basis,
    is_verbose: bool,
) {
    tell(runner, finding, is_verbose);
    if is_verbose || finding.shrunk.is_none() {
        say("\nThe whole run:");
        print_verdicts(runner, finished);
        return print_summary(runner, finished, basis, is_verbose);
    }

    outcome::print_of_shrunk(runner, finding.trial(), finished);
    say_fitted(&format!("\n  violated  {}: {}", finding.violated.when, finding.check()));
    say_caveats([&finished.tally.caveats]);
    crate::results::assertions::print(&finished.tally.assertions, 1, "");
    let others = finished.checks.iter().filter(|check| !check.holds() && **check != finding.violated);
    let others = Vec::from_iter(others.map(|check| format!("`{}`", check.name))).join(", ");
    let also = if others.is_empty() { "" } else { ", which also violates " };
    say_fitted(&format!("  --verbose adds the whole states, and the summary of the whole run{also}{others}"));
}

/// Adds the figures of `scenario`, which can differ from those of the runner's.
pub(super) fn add_figures(
    directory: &mut Directory,
    runner: &Runner,
    scenario: &Scenario,
    finished: &Finished,
) -> Result<()> {
    for figure in scenario.figures(&finished.metrics) {
        match figure {
            Ok(figure) if figure.why_empty.is_none() => directory.add_figure(&figure)?,
            Ok(figure) => {
                let is_asked = scenario.has_own_figures();
                Undrawn::of(&figure, is_asked, runner, &[&as_runs(finished)], &BTreeSet::new())
                    .inspect(Undrawn::report);
            }
            error => report(error),
        }
    }
    for warning in scenario.absent_types(&finished.metrics) {
        warn(&warning);
    }
    if !finished.metrics.operations().is_empty() {
        directory.add("operations.csv", finished.metrics.operations_csv())?;
    }
    let staleness = finished.metrics.staleness();
    if staleness.stale_share().is_some() {
        directory.add("reads.csv", staleness.csv())?;
    }
    Ok(())
}

/// The percentiles of latency in summaries.
pub(crate) const RANKS: [(&str, f64); 4] = [("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("max", 1.0)];

/// Returns the percentiles and the mean, each with whether it exceeds its value because it is a timeout.
fn latencies(measures: &Measures) -> impl Iterator<Item = (&'static str, Duration, bool)> {
    let all = &measures.latencies;
    let mean = all.iter().map(Duration::as_nanos).sum::<u128>().checked_div(all.len() as u128);
    let at_rank = |(name, rank)| measures.percentile(rank).map(|it| (name, it.time, it.is_over));
    let ranks = RANKS.into_iter().filter_map(at_rank);
    ranks.chain(mean.map(|mean| ("mean", Duration::from_nanos(mean as u64), false)))
}

/// Returns the JSON of named latencies, each with whether it is a timeout.
pub(crate) fn latencies_json<'n>(
    latencies: impl Iterator<Item = (&'n str, Duration, bool)>,
) -> serde_json::Value {
    let mut json = json!({});
    for (name, latency, is_over) in latencies {
        json[format!("{name}_ms")] = json!(latency.as_secs_f64() * 1e3);
        if is_over {
            json[format!("{name}_is_over")] = json!(true);
        }
    }
    json
}

/// Returns the gauges, summed over all nodes and averaged over the run.
fn levels(finished: &Finished) -> impl Iterator<Item = (&'static str, Level)> {
    let level = |gauge: Gauge| gauge.over(finished.metrics.start()..finished.end);
    finished.metrics.totals().into_iter().map(move |(name, gauge)| (name, level(gauge)))
}

/// Returns the measures of a run as those of a sweep with one seed.
pub(super) fn as_runs(finished: &Finished) -> Runs {
    let mut runs = Runs::new(&[], finished.end - Time::ZERO, None);
    runs.add(&finished.metrics, None);
    runs
}

pub(super) fn summary_json(
    runner: &Runner,
    seed: u64,
    finished: &Finished,
    runs: &Runs,
) -> serde_json::Value {
    let scenario = &runner.scenario;
    let metrics = &finished.metrics;
    let (overall, measures) = (metrics.overall(), metrics.measures());
    let gauges: BTreeMap<&str, serde_json::Value> = levels(finished)
        .map(|(name, level)| {
            let above_zero = level.above_zero.as_secs_f64();
            (name, json!({"mean": level.mean, "max": level.maximum, "above_zero_s": above_zero}))
        })
        .collect();
    // A single run has a band only if it has not recovered.
    let recovery = runs.value(&Measure::Recovery).filter(|it| it.band().is_none());
    let mut json = json!({
        "model": scenario.content.model.get_ref(),
        "scenario": scenario.name,
        "seed": seed,
        "engine": netsplit::ENGINE,
        "digest": finished.digest,
        "warnings": Vec::from_iter(runs.warnings().iter().map(Warning::name)),
        "checks": finished.checks.iter().map(|check| check_json(finished, check)).collect::<Vec<_>>(),
        "metrics": {
            "operations": Operations::of(metrics),
            "latency": latencies_json(latencies(&measures)),
            "latency_is_lower_bound": runs.is_lower_bound(),
            "latency_label": metrics.latency_label(),
            "availability": {
                "deadline_ms": metrics.deadlines().limit().map(|deadline| deadline.as_secs_f64() * 1e3),
                "ok_in_time_share": overall.availability(),
                "late": overall.late,
                "late_answers": measures.late_answers.part,
                "unknown_share": overall.unknown_share(),
                "value": measures.availability(),
                "closed_loop": measures.closed_loops > 0,
                "time_served": measures.time_served.value(),
                "operations_served": measures.operations_served.value(),
                "refused_share": measures.refused.value(),
                "errors_share": measures.errors.value(),
                "unanswered_share": measures.unanswered.value(),
                "longest_outage_ms": measures.longest_outage.as_secs_f64() * 1e3,
                "recovery_ms": recovery.map(|it| it.value() * 1e3),
            },
            "reads": staleness_json(&metrics.staleness()),
            "messages": {
                "sent": metrics.sent(),
                "sent_by_kind": metrics.sent_by_kind(),
                "delivered": metrics.delivered(),
                "dropped": metrics.dropped(),
                "received": Received::of(metrics),
            },
            "syncs": metrics.syncs(),
            "synced_writes": metrics.synced_writes(),
            "unsynced_writes": finished.unsynced,
            "gauges": gauges,
        },
    });
    if let Some(factor) = scenario.text.time_scale.factor.above_one() {
        json["timer_factor"] = json!(factor);
    }
    if !finished.outcome.is_empty() {
        json["outcome"] = json!(finished.outcome);
    }
    for (name, measures) in metrics.durations() {
        if name == QUEUED {
            json["metrics"]["processing_latency"] = json!(latencies_json(latencies(&measures)));
        }
        json["metrics"]["durations"][name] = json!({"count": measures.invoked, "unfinished": measures.unfinished, "length": latencies_json(latencies(&measures))});
    }
    if measures.conflicts > 0 {
        json["metrics"]["conflicts"] = json!(measures.conflicts);
    }
    if !finished.tally.assertions.is_empty() {
        json["assertions"] = crate::results::assertions::json(&finished.tally.assertions);
    }
    if !finished.tally.caveats.is_empty() {
        json["caveats"] = json!(finished.tally.caveats);
    }
    if !finished.counts.is_empty() {
        json["metrics"]["counts"] = json!(finished.counts.iter().copied().collect::<BTreeMap<_, _>>());
    }
    json["undecided"] = json!(gaps::undecided(&runner.verdicts(&finished.tally, Extent::Run).gaps));
    json
}

fn check_json(finished: &Finished, check: &Checked) -> serde_json::Value {
    let verdict = match finished.verdict(check) {
        Verdict::Inconclusive(_) => "not judged",
        verdict => verdict.word(),
    };
    let mut json = json!({"name": check.name, "when": check.when, "verdict": verdict});
    let reason = finished.reason(check);
    if !reason.is_empty() {
        json["reason"] = json!(reason);
    }
    json
}

/// Returns `None` if the clients read nothing.
fn staleness_json(staleness: &Staleness) -> Option<serde_json::Value> {
    let share = staleness.stale_share()?;
    let stale = staleness.reads().iter().filter_map(|read| read.stale);
    let oldest = stale.clone().map(|stale| stale.age).max().unwrap_or_default();
    Some(json!({
        "count": staleness.reads().len(),
        "stale": stale.clone().count(),
        "stale_share": share,
        "oldest_ms": oldest.as_secs_f64() * 1e3,
        "most_versions": stale.map(|stale| stale.versions).max().unwrap_or_default(),
    }))
}

fn print_operations(scenario: &Scenario, metrics: &Metrics, basis: Basis) {
    let measures = metrics.measures();
    let rate = rate(measures.throughput().unwrap_or_default());
    say_under("operations", [format!("{}; {rate}", Operations::of(metrics))]);
    let [within, outside, others] = scenario.count_recorded_failures();
    if within > 0 {
        let recorded = within + outside + others;
        say_under(
            "failures",
            [format!(
                "{recorded} recorded: {within} in the run, {outside} outside of it, {others} of other machines"
            )],
        );
    }
    if !scenario.requests.is_empty() {
        let sent = metrics.operations().len().min(scenario.requests.len());
        let late = match scenario.late_requests {
            0 => String::new(),
            late => format!("; {late} after the end of the run"),
        };
        let recorded = scenario.requests.len() + scenario.late_requests;
        say_under("requests", [format!("{recorded} recorded, {sent} sent{late}")]);
    }

    let line = |measures: &Measures, label: &str| {
        let text = |(name, latency, is_over)| {
            format!("{name} {}{}   ", if is_over { "over " } else { "" }, rounded(latency))
        };
        let ranks: String = latencies(measures).map(text).collect();
        let unfinished = match measures.unfinished {
            0 => String::new(),
            // Percentiles count them as timeouts.
            count if !measures.timeouts.is_empty() => {
                format!("; the mean is a lower bound: {count} of {} had not ended", measures.invoked)
            }
            count => format!("; lower bounds: {count} of {} had not ended", measures.invoked),
        };
        (!ranks.is_empty()).then(|| format!("{ranks}({label}{unfinished})"))
    };
    let durations = metrics.durations();
    let durations = durations.iter().filter_map(|(name, it)| match *name {
        QUEUED if metrics.ends_at_processing() => None,
        QUEUED | CONFIRMED => line(it, &format!("publish to {name}")),
        _ => line(it, name),
    });
    say_under("latency", line(&measures, metrics.latency_label()).into_iter().chain(durations));
    say_under("conflicts", (measures.conflicts > 0).then(|| format!("{} writes", measures.conflicts)));
    say_under("waiting", longest_waits(metrics));

    let availability = availability(&measures, basis);
    if metrics.is_estimated() {
        say_under(
            "available",
            ["not measured: the traffic is not decoded; see `netsplit guide program-checks`".to_string()],
        );
        let estimates = availability.into_iter().map(|line| format!("{line} (estimate)"));
        return say_under("answered", estimates);
    }
    say_under("available", availability);
    say_under(
        "by side",
        metrics.sides().iter().map(|(band, sides)| by_side(metrics, &metrics.bands()[*band], sides)),
    );
}

/// Describes the longest waits of the operations that have no latency, by their outcome.
fn longest_waits(metrics: &Metrics) -> impl Iterator<Item = String> {
    let kinds = [
        (Some(Outcome::Failed), "that failed"),
        (Some(Outcome::Unknown), "with an unknown outcome"),
        (None, "still running at the end"),
    ];
    kinds.into_iter().filter_map(|(outcome, which)| {
        let operations = metrics.measured_operations().iter();
        let operations = operations.filter(|it| it.responded.map(|(_, outcome)| outcome) == outcome);
        let longest = operations.map(|it| metrics.waited(it)).max().filter(|wait| !wait.is_zero())?;
        Some(format!("up to {} for operations {which}", rounded(longest)))
    })
}

/// Describes the time and the operations that were served. The one that counts as availability comes first.
fn availability(measures: &Measures, basis: Basis) -> Vec<String> {
    let fraction = |served, measure| format!("{} of the {}", percent(served), basis.label(&[measure]));
    let time = measures.time_served.value().map(|served| match measures.longest_outage {
        Duration::ZERO => fraction(served, Measure::TimeServed),
        outage => format!("{}; longest outage {}", fraction(served, Measure::TimeServed), rounded(outage)),
    });
    let operations = measures.operations_served.value().map(|served| {
        let mut line = fraction(served, Measure::OperationsServed);
        for (fraction, name) in [
            (measures.refused, "correctly refused"),
            (measures.errors, "errors"),
            (measures.unanswered, "late or unanswered"),
        ] {
            line.extend(
                fraction.value().filter(|it| *it > 0.0).map(|it| format!("; {} {name}", percent(it))),
            );
        }
        line
    });
    let lines = if measures.closed_loops > 0 { [time, operations] } else { [operations, time] };
    lines.into_iter().flatten().chain(basis.notes()).collect()
}

fn print_summary(runner: &Runner, finished: &Finished, basis: Basis, is_verbose: bool) {
    let metrics = &finished.metrics;
    outcome::print_in_summary(runner, finished);

    if !metrics.operations().is_empty() {
        print_operations(&runner.scenario, metrics, basis);
    }
    let staleness = metrics.staleness();
    if let Some(share) = staleness.stale_share() {
        let reads = staleness.reads();
        let stale = || reads.iter().filter_map(|read| read.stale);
        let versions = stale().map(|stale| stale.versions).max().unwrap_or_default();
        let oldest = stale().map(|stale| stale.age).max().map(rounded);
        let oldest =
            oldest.map(|age| format!("; at most {age} and {versions} versions old")).unwrap_or_default();
        let (all, stale, share) = (reads.len(), stale().count(), share * 100.0);
        say_under("reads", [format!("{all}, {stale} of them stale ({share:.1} %){oldest}")]);
    }
    say_under("messages", [message_counts(metrics)]);
    if is_verbose {
        say_under("received", Received::of(metrics).lines(Per::of(Operations::of(metrics), 1)));
    }
    let unsynced = match finished.unsynced {
        0 => String::new(),
        1 => "; 1 write not synced at the end".to_string(),
        writes => format!("; {writes} writes not synced at the end"),
    };
    let (syncs, writes) = (metrics.syncs(), metrics.synced_writes());
    let has_written = syncs > 0 || finished.unsynced > 0;
    say_under("storage", has_written.then(|| format!("{syncs} syncs of {writes} writes{unsynced}")));
    let gauges = levels(finished).map(|(name, level)| {
        let (mean, above_zero) = (three_digits(level.mean), rounded(level.above_zero));
        format!("{}: mean {mean}, max {}, above zero for {above_zero}", gauge_label(name), level.maximum)
    });
    say_under("gauges", gauges);
    say_under("counted", finished.counts.iter().map(|(name, count)| format!("{name}: {count}")));
    say_under("printed", finished.printed.iter().cloned());
    let say_faults = if is_verbose { say_all_under } else { say_under };
    say_faults("faults", runner.spans_of_faults(finished));
    say_under("no effect", runner.faults_without_effect(finished));
    say_caveats([&finished.tally.caveats]);
}

fn print_verdicts(runner: &Runner, finished: &Finished) {
    for check in finished.checks.iter().filter(|check| !runner.is_moot(&check.name, &finished.tally)) {
        let reason = Some(finished.reason(check)).filter(|reason| !reason.is_empty());
        let reason = reason.map(|reason| format!(" ({reason})")).unwrap_or_default();
        let verdict = finished.verdict(check).word();
        say_fitted(&format!("  {verdict:<9} {}: {}{reason}", check.when, check.name));
    }
    crate::results::assertions::print(&finished.tally.assertions, 1, "");
}

/// Describes how available a system was on both sides of a partition.
fn by_side(metrics: &Metrics, band: &Band, sides: &[Side; 2]) -> String {
    let [smaller, larger] = sides.each_ref().map(|side| {
        let during = band.from.max(metrics.start())..band.to.unwrap_or(metrics.end());
        let measures = metrics.of_clients(&side.clients).measures_during(during);
        let whole = if measures.closed_loops > 0 { "time" } else { "requests" };
        let available = measures
            .availability()
            .map_or("nothing finished".to_string(), |it| format!("{} of the {whole}", percent(it)));
        match side.clients.len() {
            1 => format!("{available} for 1 client"),
            count => format!("{available} for {count} clients"),
        }
    });
    format!("partition at {}: {smaller}, {larger}", band.from)
}

/// Explains a count of zero messages beside requests that succeed.
pub(crate) const NO_MESSAGES: &str = " (clients do not count)";

fn message_counts(metrics: &Metrics) -> String {
    let kinds = Vec::from_iter(metrics.sent_by_kind().iter().map(|(kind, count)| format!("{kind} {count}")));
    let kinds = if kinds.is_empty() { NO_MESSAGES.to_string() } else { format!(" ({})", kinds.join(", ")) };
    let duplicated = match metrics.duplicated() {
        0 => String::new(),
        count => format!(", {count} duplicated"),
    };
    format!("{} between nodes{kinds}; {} dropped{duplicated}", metrics.sent(), metrics.dropped())
}

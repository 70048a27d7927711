//! The output of `netsplit sweep`: summary, JSON and CSV.

use super::cell::Cell;
use super::row::{FailedRun, Row, models};
use super::state::SweepResults;
use super::values::{Stated, billionths, counted, gauges, latency, ok_per_second};
use super::{plotted, table, verdicts};
use crate::commands::run::{NO_MESSAGES, RANKS, latencies_json};
use crate::results::failure::say_finding;
use crate::results::gaps;
use crate::results::operations::{CONFIRMED, QUEUED, rate, three_digits};
use crate::results::received::Per;
use crate::system::terminal::{program, say, say_caveats, say_factors, say_title, say_under};
use netsplit::internal::figures::{Table, csv_cell, estimate_cells};
use netsplit::internal::finding::Finding;
use netsplit::internal::metrics::gauge_label;
use netsplit::internal::tally::{CheckTally, Extent, Gap, Verdict};
use netsplit::plot::{Measure, OverSeeds, Runs, Warning};
use serde_json::{Map, Value as Json, json};
use std::collections::BTreeSet;
use std::time::Duration;

fn milliseconds(span: Duration) -> f64 {
    span.as_secs_f64() * 1e3
}

/// The billionths in the units of keys and columns.
const MILLISECOND: f64 = 1e6;
const ONE: f64 = 1e9;

/// Returns an estimate under the key `name`, with its band. An open end is `null`.
fn estimate_json(name: &str, estimate: Option<OverSeeds>, unit: f64) -> Json {
    let Some(estimate) = estimate else { return Json::Null };
    let number = |value: f64| value.is_finite().then(|| billionths(value) as f64 / unit);
    let mut json =
        json!({name: number(estimate.value()), "band_95": estimate.band().map(|ends| ends.map(number))});
    if estimate.is_over() {
        json["is_over"] = json!(true);
    }
    if estimate.is_under() {
        json["is_under"] = json!(true);
    }
    json
}

fn median_json(median: Option<OverSeeds>, unit: f64) -> Json {
    estimate_json("median", median, unit)
}

/// Returns the summary as one JSON object.
pub(crate) fn json(sweep: &SweepResults) -> Json {
    let first = &sweep.rows[0].runner.scenario;
    let stated = Stated::all(&sweep.rows);
    let mut json = json!({
        "models": models(&sweep.rows),
        "scenario": first.name,
        "engine": netsplit::ENGINE,
        "seeds": { "from": sweep.plan.seeds.start, "to": sweep.plan.seeds.start + seed_counts(sweep).1 },
        "interrupted": sweep.extent() != Extent::Whole,
        "rows": sweep.rows.iter().map(|row| row_json(sweep, row, &stated)).collect::<Vec<_>>(),
    });
    if sweep.plan.only_measures {
        json["only_measures"] = json!(true);
    }
    if !sweep.missing.is_empty() {
        json["missing_parts"] = json!(sweep.missing);
    }
    json
}

/// Returns the smallest and the largest number of seeds that a row has planned.
fn seed_counts(sweep: &SweepResults) -> (u64, u64) {
    let counts = sweep.rows.iter().map(|row| row.planned_seeds(&sweep.plan));
    (counts.clone().min().unwrap_or(0), counts.max().unwrap_or(0))
}

fn latency_json(runs: &Runs) -> Json {
    let at_rank = |(name, rank): (&'static str, f64)| {
        let latency = runs.value(&Measure::Percentile(100.0 * rank))?;
        Some((name, Duration::from_nanos(billionths(latency.value())), latency.is_over()))
    };
    latencies_json(RANKS.into_iter().filter_map(at_rank))
}

fn row_json(sweep: &SweepResults, row: &Row, stated: &[Stated]) -> Json {
    let Row { tally, measured, .. } = row;
    let runs = &measured.runs;
    let gaps = sweep.verdicts(row).gaps;
    let inert = gaps.iter().filter_map(|gap| match gap {
        Gap::InertFaults { kind: fault } | Gap::InertFault { fault, .. } | Gap::MissedEvent { fault, .. } => {
            Some(fault)
        }
        _ => None,
    });
    let faults = tally.faults.iter().map(|(kind, (occurred, had_effect))| {
        (kind.to_string(), json!({"seeds": occurred, "touched_seeds": had_effect}))
    });
    let [p50, _, p99] = runs.percentiles();
    let values = row.values.iter().map(|(key, value)| (key.clone(), json!(value)));
    let gauges = runs.gauges().map(|(name, gauge)| {
        let mean = median_json(gauge.mean, ONE);
        let above_zero = median_json(gauge.above_zero, MILLISECOND);
        (name.to_string(), json!({"mean": mean, "above_zero_ms": above_zero}))
    });
    let measures = stated.iter().map(|stated| {
        let (name, unit) = stated.column();
        (name, estimate_json("value", stated.value(runs), unit))
    });
    let mut json = json!({
        "settings": values.collect::<Map<String, Json>>(),
        "seeds": tally.seeds,
        "duration_ms": milliseconds(row.runner.scenario.content.duration),
        "warm_up_ms": milliseconds(row.runner.scenario.content.warm_up),
        "failing_seeds": tally.failing,
        "inert_faults": Vec::from_iter(inert),
        "undecided": gaps::undecided(&gaps),
        "warnings": Vec::from_iter(runs.warnings().iter().map(Warning::name)),
        "searched": row.searched().map(|FailedRun { found, file }| json!({
            "found": found.finding.origin(),
            "check": found.finding.check(),
            "reason": reason(&found.finding),
            "failure_file": file,
            "nondeterministic": found.finding.nondeterminism.is_some(),
        })),
        "checks": tally.checks.iter().map(|check| check_json(sweep, row, check)).collect::<Vec<_>>(),
        "faults": faults.collect::<Map<String, Json>>(),
        "metrics": {
            "operations": measured.operations,
            "measures": measures.collect::<Map<String, Json>>(),
            "closed_loop": runs.has_closed_loops(),
            "latency_label": runs.latency_label(),
            "latency": latency_json(runs),
            "latency_per_seed": {
                "p50_ms": median_json(p50, MILLISECOND),
                "p99_ms": median_json(p99, MILLISECOND),
            },
            "deadline_ms": deadline_ms(runs),
            "ok_in_time_share_per_seed": median_json(runs.ok_in_time_share(), ONE),
            "smaller_side_ok_in_time_share_per_seed": median_json(runs.sides()[0], ONE),
            "larger_side_ok_in_time_share_per_seed": median_json(runs.sides()[1], ONE),
            "stale_share_per_seed": median_json(runs.stale(), ONE),
            "gauges_per_seed": gauges.collect::<Map<String, Json>>(),
            "messages": { "sent": measured.sent, "dropped": measured.dropped, "received": measured.received },
        },
    });
    if let Some(factor) = row.runner.scenario.text.time_scale.factor.above_one() {
        json["timer_factor"] = json!(factor);
    }
    if !tally.assertions.is_empty() {
        json["assertions"] = crate::results::assertions::json(&tally.assertions);
    }
    for (noun, counts) in tally.handled() {
        for (kind, count) in counts {
            json["handled"][noun][kind] = json!(count);
        }
    }
    if !tally.caveats.is_empty() {
        json["caveats"] = json!(tally.caveats);
    }
    if !measured.counts.is_empty() {
        json["metrics"]["counts"] = json!(measured.counts);
    }
    json
}

fn check_json(sweep: &SweepResults, row: &Row, check: &CheckTally) -> Json {
    let verdict = match check.verdict() {
        Verdict::Unreached if sweep.extent() == Extent::Whole => Some("violated"),
        Verdict::Inconclusive(_) | Verdict::Unconfirmed(_) | Verdict::Unreached => Some("not judged"),
        Verdict::NotRun => None,
        verdict => Some(verdict.word()),
    };
    let mut json = json!({
        "name": check.name,
        "when": check.when,
        "verdict": verdict,
        "exercised_seeds": check.exercised,
        "violated_seeds": check.violated,
    });
    if check.is_reachable() {
        json["reached_seeds"] = json!(check.reached);
    }
    if let Some(unjudged) = &check.unjudged {
        json["not_judged_seeds"] = json!(unjudged.seeds);
        json["reason"] = json!(unjudged.why);
    }
    // The keys describe the lowest failing seed, if there is one.
    let failures = row.failures.iter().filter(|failure| failure.found.finding.check() == check.name);
    if let Some(failure) = failures.max_by_key(|failure| failure.found.finding.seed()) {
        let finding = &failure.found.finding;
        let of_seed = finding.seed().map(|seed| row.input.run_line(&program(), seed));
        json["lowest_failing_seed"] = json!(finding.seed());
        json["reason"] = json!(reason(finding));
        json["replay"] = json!(of_seed.or_else(|| failure.replay(&program(), row)));
        if finding.seed().is_none() {
            json["again"] = json!(sweep.again(row, failure));
        }
        json["failure_file"] = json!(failure.file);
        json["nondeterministic"] = json!(finding.nondeterminism.is_some());
        json["broken_assumptions"] = json!(finding.broken_assumptions());
        let case = finding.shrunk.as_ref().map(|shrunk| shrunk.case.to_string());
        json["shrunk"] = json!(case.as_ref().map(|case| case.lines().collect::<Vec<_>>()));
    }
    json
}

/// Returns the reason of a violation in the run as it was found.
fn reason(finding: &Finding) -> String {
    match finding.nondeterminism {
        Some(_) => finding.summary(),
        None => netsplit_scenario::internal::runner::reason(&finding.violated),
    }
}

/// Returns the table of the rows. Durations are in milliseconds.
pub(crate) fn csv(rows: &[Row]) -> String {
    let mut head: Vec<String> = rows[0].values.iter().map(|(key, _)| csv_cell(key)).collect();
    let columns = "seeds failing_seeds ok failed unknown open ok_per_second p50_ms p90_ms p99_ms max_ms \
                   seed_p50_median_ms seed_p50_low_ms seed_p50_high_ms \
                   seed_p99_median_ms seed_p99_low_ms seed_p99_high_ms \
                   seed_ok_in_time_share_median seed_ok_in_time_share_low seed_ok_in_time_share_high \
                   seed_smaller_side_ok_in_time_share_median seed_smaller_side_ok_in_time_share_low \
                   seed_smaller_side_ok_in_time_share_high seed_larger_side_ok_in_time_share_median \
                   seed_larger_side_ok_in_time_share_low seed_larger_side_ok_in_time_share_high \
                   seed_stale_share_median seed_stale_share_low seed_stale_share_high sent dropped";
    head.extend(columns.split_whitespace().map(String::from));
    let has_unjudged = rows.iter().any(|row| row.tally.unjudged() > 0);
    head.extend(has_unjudged.then(|| "not_judged_seeds".to_string()));
    let gauges = gauges(rows);
    for name in &gauges {
        let name = name.replace(' ', "_");
        let columns =
            "mean_median mean_low mean_high above_zero_median_ms above_zero_low_ms above_zero_high_ms";
        head.extend(columns.split_whitespace().map(|column| csv_cell(&format!("seed_{name}_{column}"))));
    }
    let counted = counted(rows);
    head.extend(counted.iter().map(|name| csv_cell(&name.replace(' ', "_"))));
    let received: BTreeSet<(&str, &str)> = rows
        .iter()
        .flat_map(|row| &row.measured.received)
        .flat_map(|received| received.iter().map(|(node, kind, _)| (node, kind)))
        .collect();
    head.extend(received.iter().map(|(node, kind)| csv_cell(&format!("received_{node}_{kind}"))));
    let stated = Stated::all(rows);
    let pooled = |row: &Row| pooled_cells(&stated, &row.measured.runs).into_iter();
    head.extend(pooled(&rows[0]).map(|(name, _)| csv_cell(&name)));
    let has_times = rows[0].settling.is_some();
    if has_times {
        head.extend(["duration_ms", "warm_up_ms"].map(String::from));
    }
    let mut text = head.join(",") + "\n";
    for row in rows {
        let Row { tally, measured, .. } = row;
        let (runs, operations) = (&measured.runs, measured.operations);
        let mut cells: Vec<String> = row.values.iter().map(|(_, value)| csv_cell(value)).collect();
        let counts = [
            tally.seeds,
            tally.failing,
            operations.ok,
            operations.failed,
            operations.unknown,
            operations.open,
        ];
        cells.extend(counts.map(|count| count.to_string()));
        cells.push(three_digits(ok_per_second(row)));
        let latency =
            |rank| runs.latency(rank).map(|span| milliseconds(span).to_string()).unwrap_or_default();
        let [p50, p90, p99, mut max] = RANKS.map(|(_, rank)| latency(rank));
        // It has no upper bound that could say so.
        if runs.value(&Measure::Percentile(100.0)).is_some_and(OverSeeds::is_over) {
            max = "inf".to_string();
        }
        cells.extend([p50, p90, p99, max]);
        let [p50, _, p99] = runs.percentiles();
        cells.extend([p50, p99].map(|value| estimate_cells(value, MILLISECOND)));
        let [smaller, larger] = runs.sides();
        cells.extend(
            [runs.ok_in_time_share(), smaller, larger, runs.stale()].map(|value| estimate_cells(value, ONE)),
        );
        cells.extend([measured.sent, measured.dropped].map(|count| count.to_string()));
        cells.extend(has_unjudged.then(|| tally.unjudged().to_string()));
        for name in &gauges {
            let in_row = runs.gauges().find(|(other, _)| other == name);
            let gauge = in_row.map(|(_, gauge)| gauge).unwrap_or_default();
            cells.extend([estimate_cells(gauge.mean, ONE), estimate_cells(gauge.above_zero, MILLISECOND)]);
        }
        cells.extend(
            counted.iter().map(|name| measured.counts.get(*name).map(u64::to_string).unwrap_or_default()),
        );
        let of_row = |(node, kind): &(&str, &str)| measured.received.as_ref()?.get(node, kind);
        cells.extend(received.iter().map(|of| of_row(of).map(|count| count.to_string()).unwrap_or_default()));
        cells.extend(pooled(row).map(|(_, cell)| cell));
        if has_times {
            let content = &row.runner.scenario.content;
            cells.extend([content.duration, content.warm_up].map(|time| milliseconds(time).to_string()));
        }
        text += &(cells.join(",") + "\n");
    }
    text
}

/// Returns the last columns of the CSV, each with its cell: the measures with the ends of their bands, the warnings, and the
/// meaning of availability.
fn pooled_cells(stated: &[Stated], runs: &Runs) -> Vec<(String, String)> {
    let mut cells = Vec::new();
    for ((column, unit), value) in stated.iter().map(|it| (it.column(), it.value(runs))) {
        let (stem, suffix) = column.strip_suffix("_ms").map_or((&*column, ""), |stem| (stem, "_ms"));
        let names = ["", "_low", "_high"].map(|end| format!("{stem}{end}{suffix}"));
        let is_among_the_first = RANKS.iter().any(|(name, _)| *name == stem);
        let texts = estimate_cells(value, unit);
        cells.extend(
            names.into_iter().zip(texts.split(',').map(String::from)).skip(is_among_the_first.into()),
        );
    }
    cells.push(("warnings".to_string(), Vec::from_iter(runs.warnings().iter().map(Warning::name)).join(" ")));
    cells.push(("deadline_ms".to_string(), deadline_ms(runs).map(|it| it.to_string()).unwrap_or_default()));
    let whole = if runs.has_closed_loops() { "time" } else { "requests" };
    cells.push(("availability_of".to_string(), whole.to_string()));
    cells
}

fn deadline_ms(runs: &Runs) -> Option<f64> {
    runs.deadlines()?.limit().map(milliseconds)
}

/// Returns whether the summary has the measures. A shrunk failure of the only row takes their place.
pub(super) fn has_measures(sweep: &SweepResults, is_verbose: bool) -> bool {
    let is_shrunk = |failure: &FailedRun| failure.found.finding.shrunk.is_some();
    is_verbose || sweep.rows.iter().all(|row| !row.values.is_empty() || !row.told(false).any(is_shrunk))
}

/// Prints the summary. `plotted` has the values of its figures, if there are any.
pub(crate) fn print(sweep: &SweepResults, plotted: Option<&Table>, is_verbose: bool) {
    let rows = &sweep.rows;
    let from = sweep.plan.seeds.start;
    let seeds = match seed_counts(sweep) {
        _ if sweep.plan.is_endless() => format!("seeds from {from}"),
        (fewest, most) if fewest < most => format!("{fewest} to {most} seeds"),
        (_, count) => format!("seeds {from}..{}", from + count),
    };
    let has_verdicts = !sweep.plan.only_measures && rows.iter().all(|row| row.failures.is_empty());
    let faults = if has_verdicts { gaps::lack_of_faults(rows.iter().map(|row| &row.tally)) } else { "" };
    let seeds = format!("{seeds}{faults}");
    // The scenario changes fastest, so the first rows have each one once.
    let first_rows = rows.iter().take(sweep.plan.others.len() + 1);
    let mut names = Vec::from_iter(first_rows.map(|row| row.runner.scenario.name.as_str()));
    names.dedup();
    let times = |row: &Row| (row.runner.scenario.content.duration, row.runner.scenario.content.warm_up);
    match names[..] {
        [_] if rows.iter().all(|row| times(row) == times(&rows[0])) => {
            say_title(&rows[0].runner.scenario, &models(rows).join(", "), &seeds)
        }
        // The rows have their own durations or descriptions.
        _ => say(&format!("{}  ({seeds}, engine {})", names.join(", "), netsplit::ENGINE)),
    }
    say_factors(rows.iter().map(|row| &*row.runner.scenario));
    say("");

    let mut told: Vec<&FailedRun> = Vec::new();
    for row in rows.iter().filter(|row| is_verbose || row.values.is_empty()) {
        for failure in row.told(is_verbose) {
            if !row.values.is_empty() {
                say(&format!("With {}:", row.settings()));
            }
            say_finding(&failure.found.finding, is_verbose);
            say("");
            told.push(failure);
        }
    }

    let has_measures = has_measures(sweep, is_verbose);
    let plotted =
        plotted.filter(|table| sweep.plan.only_measures && !is_verbose && !table.columns.is_empty());
    match (&rows[..], plotted) {
        _ if !has_measures => {}
        (_, Some(table)) => plotted::print(&sweep.plan, rows, table),
        ([row], _) if row.values.is_empty() => print_metrics(sweep, row, is_verbose),
        _ if is_verbose => table::print(rows),
        _ => table::print_brief(rows),
    }
    say_caveats(rows.iter().map(|row| &row.tally.caveats));
    if has_measures {
        say("");
    }

    verdicts::print(sweep, &told, is_verbose);
    if !has_measures {
        say("  --verbose adds the measures, the whole states, and the other failures");
    }
}

fn print_metrics(sweep: &SweepResults, row: &Row, is_verbose: bool) {
    let Row { tally, measured, .. } = row;
    let runs = &measured.runs;
    say_under("seeds", [format!("{} finished{}", tally.seeds, sweep.and_failing())]);
    if measured.operations != Default::default() {
        say_under("operations", [format!("{}; {}", measured.operations, rate(ok_per_second(row)))]);
    }
    say_under("latency", latencies(runs));
    let mut estimates = estimates(row, is_verbose);
    for (name, gauge) in runs.gauges() {
        let label = format!("{} (time above zero) median", gauge_label(name));
        estimates.extend(gauge.above_zero.map(|time| (label, Cell::of_estimate(time, latency))));
    }
    // One by one, since a long list would be cut.
    for (index, (label, cell)) in estimates.iter().enumerate() {
        say_under(if index == 0 { "measures" } else { "" }, [format!("{label} {cell}")]);
    }
    let note = if measured.sent == 0 { NO_MESSAGES } else { "" };
    say_under("messages", [format!("{} between nodes{note}; {} dropped", measured.sent, measured.dropped)]);
    if let Some(received) = measured.received.as_ref().filter(|_| is_verbose) {
        say_under("received", received.lines(Per::of(measured.operations, tally.seeds)));
    }
    say_under("counted", measured.counts.iter().map(|(name, count)| format!("{name}: {count}")));
    let (absent, faults): (Vec<_>, Vec<_>) = tally
        .faults
        .iter()
        .partition(|(kind, (occurred, _))| *occurred == 0 && tally.optional.contains(*kind));
    let line = |(kind, (occurred, had_effect)): (&String, &(u64, u64))| {
        format!("{kind} in {occurred} seeds, with an effect in {had_effect}")
    };
    let absent: Vec<&str> = absent.iter().map(|(kind, _)| kind.as_str()).collect();
    let absent = (!absent.is_empty()).then(|| format!("in no seed: {}", absent.join(", ")));
    say_under("faults", faults.into_iter().map(line).chain(absent));
    table::explain(std::slice::from_ref(row), estimates.iter().map(|(_, cell)| cell));
}

/// Returns the percentiles of the latency. For a queue, those of its processing come first.
fn latencies(runs: &Runs) -> Vec<String> {
    let line = |value_of: &dyn Fn(&Measure) -> Option<OverSeeds>, label: &str| {
        let at_rank = |(name, rank): (&str, f64)| {
            let cell = Cell::of_estimate(value_of(&Measure::Percentile(100.0 * rank))?, latency);
            Some(format!("{name} {}", cell.without_interval()))
        };
        let ranks = Vec::from_iter(RANKS.into_iter().filter_map(at_rank));
        (!ranks.is_empty()).then(|| ranks.join("   ") + label)
    };

    let processing = line(&|measure| runs.value_of_processing(measure), "   (publish to processing)");
    let responses = match runs.ends_at_processing() {
        true => line(&|measure| runs.value_of(CONFIRMED, measure), "   (publish to confirmation)"),
        false => line(&|measure| runs.value(measure), ""),
    };
    processing.into_iter().chain(responses).collect()
}

/// Returns the measures of a row with their labels. Unless `is_verbose`, it leaves out those that other lines
/// have, or that are zero.
fn estimates(row: &Row, is_verbose: bool) -> Vec<(String, Cell)> {
    let runs = &row.measured.runs;
    let line = |stated: Stated| {
        let value = stated.value(runs)?;
        let is_brief = match stated.measure {
            Measure::SmallerSide | Measure::LargerSide | Measure::StaleReads => true,
            Measure::Gauge(_) | Measure::Conflicts => true,
            Measure::Mean => stated.of.as_ref().is_some_and(|name| name != QUEUED && name != CONFIRMED),
            Measure::TimeServed | Measure::OperationsServed => true,
            Measure::LongestOutage | Measure::Refused | Measure::Errors | Measure::Unanswered => {
                value.value() > 0.0
            }
            _ => false,
        };
        if !is_brief && !is_verbose {
            return None;
        }
        let cell = Cell::of_estimate(value, |value| stated.text(value));
        Some((stated.label, cell))
    };
    Stated::for_readers(std::slice::from_ref(row)).into_iter().filter_map(line).collect()
}

//! The output of `netsplit sweep`: summary, JSON and CSV.

use super::table;
use super::tally::{CheckTally, FailingCheck, Row, SweepResults, Unjudged};
use super::values::{Stated, latency, ok_per_second, with_band};
use crate::commands::run::{RANKS, rounded};
use crate::results::failure::{cause, describe_size, folded, replay_line};
use crate::results::received::Per;
use crate::system::output::say_written;
use crate::system::terminal::{say, say_caveats, say_fitted, say_heading, say_under};
use netsplit::check::Way;
use netsplit::check::shrink::{Case, Shrunk};
use netsplit::plot::Measure;
use netsplit::plot::sweep::OverSeeds;
use netsplit::plot::sweep::{Runs, Warning, csv_cell, estimate_cells};
use serde_json::{Map, Value as Json, json};
use std::collections::BTreeSet;
use std::time::Duration;

fn milliseconds(span: Duration) -> f64 {
    span.as_secs_f64() * 1e3
}

fn nanoseconds_as_milliseconds(nanoseconds: u64) -> f64 {
    milliseconds(Duration::from_nanos(nanoseconds))
}

fn billionths_as_share(billionths: u64) -> f64 {
    billionths as f64 / 1e9
}

fn over_seeds(value: Option<OverSeeds>, unit: fn(u64) -> f64) -> Json {
    json!(value.map(|OverSeeds { median, band }| {
        let band = band.map(|(low, high)| [unit(low), unit(high)]);
        json!({"median": unit(median), "band_95": band})
    }))
}

/// Returns the summary as one JSON object.
pub(crate) fn json(sweep: &SweepResults<'_>) -> Json {
    let first = &sweep.rows[0].runner.scenario;
    let mut json = json!({
        "models": models(&sweep.rows),
        "scenario": first.name,
        "engine": netsplit::ENGINE,
        "seeds": { "from": sweep.plan.seeds.start, "to": sweep.plan.seeds.end },
        "interrupted": !sweep.is_complete(),
        "rows": sweep.rows.iter().map(|row| row_json(sweep, row)).collect::<Vec<_>>(),
    });
    if !sweep.missing.is_empty() {
        json["missing_parts"] = json!(sweep.missing);
    }
    json
}

fn row_json(sweep: &SweepResults<'_>, row: &Row) -> Json {
    let (tally, runs) = (&row.tally, &row.tally.runs);
    let is_complete = tally.seeds == sweep.count();
    let inert: Vec<&str> = tally.inert_kinds().filter(|_| is_complete).collect();
    let latency =
        |(name, rank): (&str, f64)| Some((format!("{name}_ms"), json!(milliseconds(runs.latency(rank)?))));
    let faults = tally.faults.iter().map(|(kind, (occurred, had_effect))| {
        (kind.to_string(), json!({"seeds": occurred, "touched_seeds": had_effect}))
    });
    let [p50, _, p99] = runs.percentiles();
    let values = row.values.iter().map(|(key, value)| (key.clone(), json!(value)));
    let gauges = runs.gauges().map(|(name, [mean, above_zero])| {
        let mean = over_seeds(mean, billionths_as_share);
        let above_zero = over_seeds(above_zero, nanoseconds_as_milliseconds);
        (name.to_string(), json!({"mean": mean, "above_zero_ms": above_zero}))
    });
    let measures = Stated::all(&sweep.rows).into_iter().map(|stated| {
        let (name, unit) = stated.column();
        let number = |value: u64| (value != OverSeeds::OPEN).then(|| value as f64 / unit);
        let estimate = |OverSeeds { median, band }| json!({"value": number(median), "band_95": band.map(|(low, high)| [low, high].map(number))});
        (name, json!(stated.value(runs).map(estimate)))
    });
    let mut json = json!({
        "settings": values.collect::<Map<String, Json>>(),
        "seeds": tally.seeds,
        "failing_seeds": tally.failing,
        "inert_faults": inert,
        "warnings": Vec::from_iter(runs.warnings().iter().map(Warning::name)),
        "searched": row.searched.as_ref().map(|(way, found)| json!({
            "found": way.to_string(),
            "check": found.check,
            "reason": found.reason,
            "failure_file": found.file,
        })),
        "checks": tally.checks.iter().map(|check| check_json(sweep, row, check)).collect::<Vec<_>>(),
        "faults": faults.collect::<Map<String, Json>>(),
        "metrics": {
            "operations": tally.operations.json(),
            "measures": measures.collect::<Map<String, Json>>(),
            "closed_loop": runs.has_closed_loops(),
            "latency_label": runs.latency_label(),
            "latency": RANKS.into_iter().filter_map(latency).collect::<Map<String, Json>>(),
            "latency_per_seed": {
                "p50_ms": over_seeds(p50, nanoseconds_as_milliseconds),
                "p99_ms": over_seeds(p99, nanoseconds_as_milliseconds),
            },
            "deadline_ms": row.runner.scenario.content.deadline.map(milliseconds),
            "availability_per_seed": over_seeds(runs.availability(), billionths_as_share),
            "smaller_side_availability_per_seed": over_seeds(runs.sides()[0], billionths_as_share),
            "larger_side_availability_per_seed": over_seeds(runs.sides()[1], billionths_as_share),
            "stale_share_per_seed": over_seeds(runs.stale(), billionths_as_share),
            "gauges_per_seed": gauges.collect::<Map<String, Json>>(),
            "messages": { "sent": tally.sent, "dropped": tally.dropped, "received": tally.received },
        },
    });
    if !tally.assertions.is_empty() {
        json["assertions"] = crate::results::assertions::json(&tally.assertions);
    }
    if !tally.caveats.is_empty() {
        json["caveats"] = json!(tally.caveats);
    }
    if !tally.counts.is_empty() {
        json["metrics"]["counts"] = json!(tally.counts);
    }
    json
}

fn check_json(sweep: &SweepResults<'_>, row: &Row, check: &CheckTally) -> Json {
    let is_complete = row.tally.seeds == sweep.count();
    let verdict = match check.violated > 0 || is_complete && check.is_unreached() {
        true => Some("violated"),
        false if row.tally.seeds == 0 => None,
        false if check.never_judged(row.tally.seeds).is_some() => Some("not judged"),
        false => Some("holds"),
    };
    let mut json = json!({
        "name": check.name,
        "when": check.when,
        "verdict": verdict,
        "violated_seeds": check.violated,
    });
    if check.is_reachable() {
        json["reached_seeds"] = json!(check.reached);
    }
    if let Some(unjudged) = &check.unjudged {
        json["not_judged_seeds"] = json!(unjudged.seeds);
        json["reason"] = json!(unjudged.why);
    }
    if let Some(failure) = row.failures.iter().find(|failure| failure.check == check.name) {
        json["lowest_failing_seed"] = json!(failure.seed);
        json["reason"] = json!(failure.reason);
        json["replay"] = json!(sweep.plan.run_line(failure.seed, &row.values));
        json["failure_file"] = json!(failure.file);
        let case = failure.shrunk.as_ref().map(|shrunk| shrunk.case.to_string());
        json["shrunk"] = json!(case.as_ref().map(|case| case.lines().collect::<Vec<_>>()));
    }
    json
}

/// Returns the distinct models of the rows.
fn models<'r>(rows: impl IntoIterator<Item = &'r Row>) -> Vec<&'r str> {
    let mut models: Vec<&str> = Vec::new();
    for row in rows {
        let model = row.runner.scenario.content.model.get_ref().as_str();
        if !models.contains(&model) {
            models.push(model);
        }
    }
    models
}

/// Returns the table of the rows. Durations are in milliseconds.
pub(crate) fn csv(rows: &[Row]) -> String {
    let mut head: Vec<String> = rows[0].values.iter().map(|(key, _)| csv_cell(key)).collect();
    let columns = "seeds failing_seeds ok failed unknown open ok_per_second p50_ms p90_ms p99_ms max_ms \
                   seed_p50_median_ms seed_p50_low_ms seed_p50_high_ms \
                   seed_p99_median_ms seed_p99_low_ms seed_p99_high_ms \
                   seed_availability_median seed_availability_low seed_availability_high \
                   seed_smaller_side_availability_median seed_smaller_side_availability_low \
                   seed_smaller_side_availability_high seed_larger_side_availability_median \
                   seed_larger_side_availability_low seed_larger_side_availability_high \
                   seed_stale_share_median seed_stale_share_low seed_stale_share_high sent dropped";
    head.extend(columns.split_whitespace().map(String::from));
    let has_unjudged = rows.iter().any(|row| row.tally.unjudged() > 0);
    head.extend(has_unjudged.then(|| "not_judged_seeds".to_string()));
    let gauges: BTreeSet<&str> =
        rows.iter().flat_map(|row| row.tally.runs.gauges()).map(|(name, _)| name).collect();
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
        .flat_map(|row| &row.tally.received)
        .flat_map(|received| received.iter().map(|(node, kind, _)| (node, kind)))
        .collect();
    head.extend(received.iter().map(|(node, kind)| csv_cell(&format!("received_{node}_{kind}"))));
    let stated = Stated::all(rows);
    let pooled = |row: &Row| pooled_cells(&stated, &row.tally.runs).into_iter();
    head.extend(pooled(&rows[0]).map(|(name, _)| csv_cell(&name)));
    let mut text = head.join(",") + "\n";
    for row in rows {
        let (tally, runs, operations) = (&row.tally, &row.tally.runs, row.tally.operations);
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
        cells.push(ok_per_second(row));
        let latency =
            |rank| runs.latency(rank).map(|span| milliseconds(span).to_string()).unwrap_or_default();
        cells.extend(RANKS.map(|(_, rank)| latency(rank)));
        let [p50, _, p99] = runs.percentiles();
        cells.extend([p50, p99].map(|value| estimate_cells(value, 1e6)));
        let [smaller, larger] = runs.sides();
        cells.extend(
            [runs.availability(), smaller, larger, runs.stale()].map(|value| estimate_cells(value, 1e9)),
        );
        cells.extend([tally.sent, tally.dropped].map(|count| count.to_string()));
        cells.extend(has_unjudged.then(|| tally.unjudged().to_string()));
        for name in &gauges {
            let in_row = runs.gauges().find(|(other, _)| other == name);
            let [mean, above_zero] = in_row.map_or([None; 2], |(_, values)| values);
            cells.extend([estimate_cells(mean, 1e9), estimate_cells(above_zero, 1e6)]);
        }
        cells.extend(counted.iter().map(|name| count(row, name).unwrap_or_default()));
        let of_row = |(node, kind): &(&str, &str)| tally.received.as_ref()?.get(node, kind);
        cells.extend(received.iter().map(|of| of_row(of).map(|count| count.to_string()).unwrap_or_default()));
        cells.extend(pooled(row).map(|(_, cell)| cell));
        text += &(cells.join(",") + "\n");
    }
    text
}

/// Returns the last columns of the CSV, each with its cell: the measures with the ends of their bands, and the warnings.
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
    cells
}

/// Returns the names of all that the models of the rows count.
fn counted(rows: &[Row]) -> BTreeSet<&str> {
    rows.iter().flat_map(|row| row.tally.counts.keys().map(String::as_str)).collect()
}

/// Returns what a row has counted under this name.
fn count(row: &Row, name: &str) -> Option<String> {
    row.tally.counts.get(name).map(u64::to_string)
}

/// Prints the summary.
pub(crate) fn print(sweep: &SweepResults<'_>, is_verbose: bool) {
    let rows = &sweep.rows;
    let (from, to) = (sweep.plan.seeds.start, sweep.plan.seeds.end);
    say_heading(&rows[0].runner.scenario, &models(rows).join(", "), &format!("seeds {from}..{to}"));
    match &rows[..] {
        [row] if row.values.is_empty() => {
            if let Some(cause) = row.smallest(|_| true).and_then(|shrunk| cause(&row.runner, shrunk)) {
                say_fitted(&format!("{cause}\n"));
            }
            print_metrics(row, is_verbose);
        }
        _ if is_verbose => table::print(rows),
        _ => table::print_brief(rows),
    }
    say_caveats(rows.iter().map(|row| &row.tally.caveats));
    say("");
    for row in rows {
        print_checks(sweep, row);
        let values: Vec<String> = row.values.iter().map(|(key, value)| format!("{key}={value}")).collect();
        let checks = row.tally.checks.iter().map(|check| &check.name);
        crate::results::assertions::print(&row.tally.assertions, row.tally.seeds, &values.join(" "), checks);
    }
    let is_complete = sweep.is_complete();
    let has_checks = rows.iter().any(|row| !row.tally.checks.is_empty());
    if rows.len() > 1 && has_checks && is_complete && rows.iter().all(Row::holds) {
        let is_judged =
            |row: &Row| row.tally.checks.iter().all(|check| check.never_judged(row.tally.seeds).is_none());
        let all = if rows.iter().all(is_judged) { "all" } else { "all other" };
        say(&format!("  {all} checks hold in every row{}", if is_verbose { ":" } else { "" }));
        if is_verbose {
            print_common_checks(rows);
        }
    }
    let has_stale_reads =
        |row: &Row| row.tally.runs.value(&Measure::StaleReads).is_some_and(|it| it.median > 0);
    let stale = models(rows.iter().filter(|row| is_complete && row.holds() && has_stale_reads(row)));
    if has_checks && !stale.is_empty() {
        say_fitted(&format!("  the checks of {} allow stale reads", stale.join(", ")));
    }
    let timed = models(rows.iter().filter(|row| row.is_timed_only));
    if !timed.is_empty() {
        say_fitted(&format!(
            "  with clocks in {}, random runs take the place of exhaustive search",
            timed.join(", ")
        ));
    }
    if rows.len() > 1 && !is_complete && rows.iter().all(|row| row.tally.failing == 0) {
        say("  no check is violated in any row so far");
    }
    if !is_complete {
        let why = if sweep.failed_fast { "stopped after the first failure" } else { "interrupted" };
        let done: u64 = rows.iter().map(|row| row.tally.seeds).sum();
        let all = sweep.count() * rows.len() as u64;
        match rows.len() {
            _ if !sweep.missing.is_empty() => {
                say(&format!(
                    "\nincomplete: finished {done} of {all} runs; missing parts: {}",
                    sweep.missing
                ));
            }
            1 => say(&format!("\n{why}: finished {done} of {all} seeds, {from}..{}", from + done)),
            _ => say(&format!("\n{why}: finished {done} of {all} runs")),
        }
    }
}

/// Prints the files that were written, and the names of other figures that suit the sweep.
pub(crate) fn print_written(sweep: &SweepResults<'_>, written: &[String], not_drawn: &[&str]) {
    say("");
    say_written(written);
    // No hint if the plots were chosen on the command line.
    if !not_drawn.is_empty() && !sweep.plan.input.set.iter().any(|set| set.trim_start().starts_with("plots"))
    {
        let names = not_drawn.join(", ");
        say(&format!("  --plot NAME draws more figures: {names}"));
    }
}

/// Prints each check of the rows once, with its models if not all have it.
fn print_common_checks(rows: &[Row]) {
    let mut checks: Vec<(&str, &str)> = Vec::new();
    let is_judged = |check: &&CheckTally| {
        let mut same = rows.iter().flat_map(|row| row.tally.checks.iter().map(|it| (it, row.tally.seeds)));
        !same.any(|(it, seeds)| it.name == check.name && it.never_judged(seeds).is_some())
    };
    let judged = rows.iter().flat_map(|row| &row.tally.checks).filter(is_judged);
    for CheckTally { name, when, .. } in judged {
        if !checks.contains(&(when.as_str(), name.as_str())) {
            checks.push((when, name));
        }
    }
    for (when, name) in checks {
        let has = |row: &Row| row.tally.checks.iter().any(|check| check.name == name);
        let mut of = models(rows);
        of.retain(|model| {
            rows.iter().any(|row| row.runner.scenario.content.model.get_ref() == model && has(row))
        });
        let of = if rows.iter().all(has) { String::new() } else { format!(" ({})", of.join(", ")) };
        say(&format!("  holds     {when}: {name}{of}"));
    }
}

fn print_metrics(row: &Row, is_verbose: bool) {
    let (tally, runs) = (&row.tally, &row.tally.runs);
    say_under("seeds", [format!("{} finished, {} failing", tally.seeds, tally.failing)]);
    if tally.operations != Default::default() {
        say_under("operations", [format!("{}; {} per second", tally.operations, ok_per_second(row))]);
    }
    let at_rank = |(name, rank)| Some(format!("{name} {}", rounded(runs.latency(rank)?)));
    let latencies: Vec<String> = RANKS.into_iter().filter_map(at_rank).collect();
    if !latencies.is_empty() {
        say_under("latency", [latencies.join("   ")]);
    }
    let mut estimates = estimates(row, is_verbose);
    for (name, [_, above_zero]) in runs.gauges() {
        estimates.extend(
            with_band(above_zero, latency).map(|text| format!("{name} (time above zero) median {text}")),
        );
    }
    // One by one, since a long list would be cut.
    for (index, line) in estimates.iter().enumerate() {
        say_under(if index == 0 { "measures" } else { "" }, [line.clone()]);
    }
    say_under("messages", [format!("{} between nodes; {} dropped", tally.sent, tally.dropped)]);
    if let Some(received) = tally.received.as_ref().filter(|_| is_verbose) {
        say_under("received", received.lines(Per::of(tally.operations, tally.seeds)));
    }
    say_under("counted", tally.counts.iter().map(|(name, count)| format!("{name}: {count}")));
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
    table::explain(std::slice::from_ref(row), estimates.iter());
}

/// Returns a line for each measure of a row. Unless `is_verbose`, it leaves out those that other lines have, or that are zero.
fn estimates(row: &Row, is_verbose: bool) -> Vec<String> {
    let runs = &row.tally.runs;
    let line = |stated: Stated| {
        let value = stated.value(runs)?;
        let is_brief = match stated.measure {
            Measure::Availability | Measure::SmallerSide | Measure::LargerSide | Measure::StaleReads => true,
            Measure::Gauge(_) => true,
            Measure::TimeServed => !runs.has_closed_loops(),
            Measure::LongestOutage | Measure::Refused | Measure::Errors | Measure::Unanswered => {
                value.median > 0
            }
            Measure::Percentile(_) => stated.is_of_processing,
            _ => false,
        };
        let text = with_band(Some(value), stated.text).filter(|_| is_brief || is_verbose)?;
        Some(format!("{} {text}", stated.label))
    };
    Stated::all(std::slice::from_ref(row)).into_iter().filter_map(line).collect()
}

fn case_lines(row: &Row, case: &Case) -> Vec<String> {
    row.runner
        .names
        .nodes(&case.to_string())
        .lines()
        .map(|line| format!("              {}", folded(line)))
        .collect()
}

/// Describes a check that holds where it is judged. A sweep that never judges it proves nothing about it.
fn unjudged_lines(check: &CheckTally, seeds: u64, prints_all: bool) -> Vec<String> {
    let CheckTally { name, when, unjudged, .. } = check;
    match unjudged {
        Some(Unjudged { why, .. }) if check.never_judged(seeds).is_some() => {
            vec![format!("  inconclusive {when}: {name} (in every seed: {why})")]
        }
        Some(Unjudged { seeds: without, lowest, why }) if prints_all => {
            let judged = seeds - without;
            vec![
                format!("  holds     {when}: {name} (conclusive in {judged} of {seeds} seeds)"),
                format!("            inconclusive in seed {lowest}, for example: {why}"),
            ]
        }
        _ => Vec::new(),
    }
}

/// Prints the checks of a row. Of several rows, only prints the violated checks.
fn print_checks(sweep: &SweepResults<'_>, row: &Row) {
    let tally = &row.tally;
    let prints_all = sweep.rows.len() == 1;
    // After an interrupt, an unfinished seed might still reach a property.
    let is_complete = tally.seeds == sweep.count();
    let mut lines = Vec::new();
    for check @ CheckTally { name, when, violated, reached, .. } in &tally.checks {
        let seeds = tally.seeds;
        match row.failures.iter().find(|failure| failure.check == *name) {
            Some(FailingCheck { seed, reason, file, shrunk, .. }) => {
                lines.push(format!("  violated  {when}: {name}"));
                lines.push(format!(
                    "            in {violated} of {seeds} seeds; the lowest is {seed} ({reason})"
                ));
                lines.push(format!("            replay  {}", sweep.plan.run_line(*seed, &row.values)));
                lines.extend(file.iter().map(|file| format!("            replay  {}", replay_line(file))));
                if let Some(Shrunk { case, before, after, .. }) = shrunk {
                    lines.push(format!("            shrunk  from {}", describe_size(before)));
                    lines.push(format!("                    to {}", describe_size(after)));
                    lines.extend(case_lines(row, case));
                }
            }
            None if check.is_unreached() && is_complete => {
                lines.push(format!("  violated  {when}: {name} (no seed reaches it)"));
            }
            None if check.unjudged.is_some() => lines.extend(unjudged_lines(check, seeds, prints_all)),
            None if check.is_reachable() && prints_all => {
                lines.push(format!("  holds     {when}: {name} (reached in {reached} of {seeds} seeds)"));
            }
            None if prints_all => lines.push(format!("  holds     {when}: {name}")),
            None => {}
        }
    }
    if let Some((way, FailingCheck { check, reason, file, shrunk, .. })) = &row.searched {
        let way = match way {
            Way::Walk => "a random walk",
            Way::Spread => "a run with delay perturbation",
            Way::Search | Way::Seed => "the exhaustive search",
        };
        lines.push(format!("  violated  in {way}: {check} ({reason})"));
        lines.extend(file.iter().map(|file| format!("            replay  {}", replay_line(file))));
        // A seed may have shown the same with fewer faults.
        let smallest = row.smallest(|failure| failure.check == *check).map(|shrunk| &shrunk.case);
        let case = shrunk.as_ref().map(|shrunk| &shrunk.case).filter(|case| smallest == Some(case));
        lines.extend(case.into_iter().flat_map(|case| case_lines(row, case)));
    }
    for kind in tally.inert_kinds().filter(|_| is_complete) {
        lines.push(format!("  violated  faults: {kind} had no effect under any seed"));
    }
    if !row.values.is_empty() && !lines.is_empty() {
        let values: Vec<String> = row.values.iter().map(|(key, value)| format!("{key}={value}")).collect();
        say(&format!("  {}", values.join(" ")));
    }
    lines.iter().for_each(|line| say_fitted(line));
}

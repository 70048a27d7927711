//! `netsplit plot`: a sweep that only measures, and has other defaults.

use super::row::Row;
use super::state::SweepResults;
use super::{Options, sweep};
use crate::Exit;
use crate::system::terminal::{say, warn};
use anyhow::{Result, ensure};
use clap::builder::Resettable;
use clap::{Arg, Id};
use netsplit_scenario::models::Models;
use std::path::Path;

/// Each scenario has a directory below this one, since new results replace the old ones of a directory.
const DIRECTORY: &str = "plots";

/// Turns a flag of `sweep` into that of `plot`.
pub(crate) fn adapt(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "seeds" => flag.default_value("0..20"),
        "out" => flag.help(
            "Write the figures, their data and their page into this directory [default: plots/SCENARIO]",
        ),
        "part" | "resume" => flag.requires(Resettable::<Id>::Reset),
        "verbose" => flag.help("Print everything that was measured, with confidence intervals"),
        "search_states" => flag.default_value("0").hide(true),
        "fail_fast" | "junit" | "logs" | "no_shrink" | "shrink_runs" => flag.hide(true),
        _ => flag,
    }
}

pub(crate) fn plot(models: &Models, mut options: Options) -> Result<Exit> {
    let Options { plan, report, .. } = &mut options;
    ensure!(
        report.search_states == 0,
        "--search-states: `netsplit plot` only measures; use `netsplit sweep`"
    );
    plan.only_measures = true;

    let name = plan.input.scenario.file_stem().unwrap_or_default();
    report.out.get_or_insert_with(|| Path::new(DIRECTORY).join(name));
    sweep(models, &options)
}

/// Takes the place of the verdicts.
pub(super) fn print_limits(SweepResults { rows, .. }: &SweepResults) {
    say("  this only measures; `netsplit sweep` also checks the runs, and searches for bugs");

    // A written fault without an effect has a warning of its own.
    let Row { tally, runner, .. } = &rows[0];
    let written =
        Vec::from_iter(runner.scenario.content.faults.iter().filter_map(|it| it.get_ref().counted_as()));
    for kind in tally.faults.keys().filter(|kind| !tally.optional.contains(*kind) && !written.contains(kind))
    {
        if rows.iter().filter_map(|row| row.tally.faults.get(kind)).all(|(_, had_effect)| *had_effect == 0) {
            warn(&format!("{kind} had no effect under any seed"));
        }
    }
}

//! `netsplit plot`: a sweep that only measures, and has other defaults.

use super::{Options, plan, sweep};
use crate::Exit;
use crate::stored::header::Chooses;
use anyhow::{Result, ensure};
use clap::builder::Resettable;
use clap::{Arg, Id};
use netsplit_scenario::Models;
use std::ops::Range;

/// The end of seeds that are left to each row.
const OPEN_END: u64 = u64::MAX;
/// The number of those seeds where all rows must have the same: in parts, for totals, and for programs.
const FIXED_SEEDS: u64 = 20;

fn seeds(text: &str) -> Result<Range<u64>, String> {
    let first = text.strip_suffix("..").and_then(|first| first.trim().parse::<u32>().ok());
    first.map_or_else(|| plan::seeds(text), |first| Ok(first.into()..OPEN_END))
}

/// Turns a flag of `sweep` into that of `plot`.
pub(crate) fn adapt(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "seeds" => flag
            .value_name("N|A..B|A..")
            .value_parser(seeds)
            .default_value("0..")
            .help("A number of seeds, or a range without its end: 100..200. With an open end, each row takes as many as it needs"),
        "out" => flag.help(
            "Write the figures, their data and their page into this directory [default: plots/SCENARIO/KEY, with a number if another command has it]",
        ),
        "part" | "resume" => flag.requires(Resettable::<Id>::Reset),
        "verbose" => flag.help("Print everything that was measured, with confidence intervals"),
        "search_states" => flag.default_value("0").hide(true),
        "fail_fast" | "junit" | "logs" | "no_shrink" | "shrink_runs" => flag.hide(true),
        _ => flag,
    }
}

pub(crate) fn plot(models: &Models, mut options: Options) -> Result<Exit> {
    let Options { plan, report, part, time, .. } = &mut options;
    ensure!(
        report.search_states == 0,
        "--search-states: `netsplit plot` only measures; use `netsplit sweep`"
    );
    plan.only_measures = true;

    let has_open_end = plan.seeds.end == OPEN_END;
    if has_open_end {
        plan.seeds.end = plan.seeds.start + if time.is_some() { plan::ENDLESS_SEEDS } else { FIXED_SEEDS };
    }

    // A part does not know the runs of the others, and a time limit would make the choices depend on the machine.
    plan.chooses = match has_open_end {
        _ if part.is_some() || time.is_some() => Chooses::Nothing,
        true => Chooses::TimesAndSeeds,
        false => Chooses::Times,
    };
    sweep(models, options)
}

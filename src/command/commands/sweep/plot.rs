//! `netsplit plot`: a sweep that only measures, and has other defaults.

use super::{Options, sweep};
use crate::Exit;
use anyhow::{Result, ensure};
use clap::builder::Resettable;
use clap::{Arg, Id};
use netsplit_scenario::Models;

/// Turns a flag of `sweep` into that of `plot`.
pub(crate) fn adapt(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "seeds" => flag.default_value("0..20"),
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
    let Options { plan, report, .. } = &mut options;
    ensure!(
        report.search_states == 0,
        "--search-states: `netsplit plot` only measures; use `netsplit sweep`"
    );
    plan.only_measures = true;
    sweep(models, options)
}

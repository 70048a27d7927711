//! Traces as space-time diagrams: parses `--between`, and suggests an interval if there is no diagram.

use super::TraceOptions;
use crate::system::terminal::{note, warn};
use anyhow::{Context, Result, bail, ensure};
use netsplit::internal::figures::{SpaceTime, Undrawable};
use netsplit::internal::judge::Checked;
use netsplit::plot::Drawing;
use netsplit::simulation::page::Recording;
use netsplit::simulation::time::{Time, format_span, parse_span};
use std::ops::RangeInclusive;

pub(super) type Interval = RangeInclusive<Time>;

const WHOLE: Interval = Time::ZERO..=Time::MAX;

/// Parses `FROM..TO`, where either end may be missing.
pub(super) fn interval(text: &str) -> Result<Interval> {
    let (from, to) = text.split_once("..").context("expected FROM..TO, such as 1s..1.2s, ..50ms or 2s..")?;
    let time = |text: &str, open: &Time| match text.trim() {
        "" => Ok(*open),
        "0" => Ok(Time::ZERO),
        text => parse_span(text).map(|span| Time::ZERO + span),
    };
    let interval = time(from, WHOLE.start())?..=time(to, WHOLE.end())?;
    ensure!(!interval.is_empty(), "the interval ends before it begins");
    Ok(interval)
}

pub(super) fn draw(
    recording: &Recording,
    violated: Option<&Checked>,
    options: &TraceOptions,
) -> Result<Drawing> {
    let violation = violated.and_then(|check| Some((check.breach.as_ref()?.at, check.name.as_str())));
    let diagram = SpaceTime::new(recording, violation);
    let diagram = if options.no_states { diagram.without_states() } else { diagram };
    let interval = options.between.clone();
    if let Some(cause) = diagram.draw_cause().filter(|_| interval.is_none() && !options.no_states) {
        note("the figure shows what led to the violation; `--between ..` draws the whole run");
        return Ok(cause);
    }

    let subject = if interval.is_some() { "the interval" } else { "the run" };
    let interval = interval.unwrap_or(WHOLE);

    let problem = match diagram.draw(&interval) {
        Ok(drawing) => return Ok(drawing),
        Err(Undrawable::Empty) if interval == WHOLE => bail!("nothing happens in the run"),
        Err(Undrawable::Empty) => format!("nothing happens in {subject}"),
        Err(Undrawable::Unrecorded(full)) => format!("the run is too long to record beyond {full}"),
        Err(_) => format!("{subject} has too many events or nodes for a legible diagram"),
    };
    let Some(part) = diagram.legible_part(&interval).or_else(|| diagram.legible_part(&WHOLE)) else {
        bail!("{problem}; use fewer nodes or clients, or write the trace viewer with --out DIR");
    };
    let [from, to] = [part.start(), part.end()].map(|time| format_span(*time - Time::ZERO));
    if interval == WHOLE
        && let Ok(drawing) = diagram.draw(&part)
    {
        warn(&format!("{problem}, so the figure shows only --between {from}..{to}"));
        return Ok(drawing);
    }
    bail!("{problem}; this interval works: --between {from}..{to}")
}

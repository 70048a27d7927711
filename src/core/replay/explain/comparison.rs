//! The comparison of two runs, aligned by the addresses of their messages.
//!
//! Random numbers are addressed, so runs differ only in their inputs and in what follows from them.

use super::log::{Event, Key, events};
use super::readable;
use crate::base::sort::ColdSort;
use crate::base::sorted::LargeMap;
use crate::base::time::Time;
use crate::properties::judge::Checked;
use crate::run::case::Case;
use crate::run::experiment::{Experiment, Stop, Trial};
use std::fmt;

/// What differs between two runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Comparison {
    /// What differs, in the order of time. The first is the cause of the others.
    pub rows: Vec<Row>,
    /// The number of events before the first difference.
    pub same_before: usize,
    /// The number of events after the first difference that are the same in both runs.
    pub same_after: usize,
}

/// An event that only one of the runs has, or that is not the same in both.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The event in the first run.
    pub one: Option<Event>,
    /// The event in the second run.
    pub other: Option<Event>,
    /// Whether the event in the first run led to the last event of that run.
    pub led_to_end: bool,
}

impl Row {
    /// Returns when it happened in the run in which it came first.
    pub fn time(&self) -> Time {
        let times = [&self.one, &self.other].into_iter().flatten().map(|event| event.time);
        times.min().expect("at least one run has the event")
    }
}

impl Experiment<'_> {
    /// Runs a case, and another one of another experiment, which may be this one. Returns their difference until the first
    /// violation in the first run.
    ///
    /// # Errors
    /// Returns a failed check if a case does not fit its scenario.
    pub fn compare(
        &self,
        one: &Case,
        (others, other): (&Experiment<'_>, &Case),
    ) -> Result<Comparison, Checked> {
        let one = events(self, &Trial { stop: Stop::AtFirst, ..Trial::case(one) })?;
        let other = events(others, &Trial::case(other))?;

        let end = one.last().map_or(Time::ZERO, |(_, event, _)| event.time);
        let mut left: LargeMap<&Key, &Event> = other.iter().map(|(key, event, _)| (key, event)).collect();
        let (mut rows, mut same) = (Vec::new(), Vec::new());
        for &(ref key, ref event, led_to_end) in &one {
            match left.remove(key) {
                Some(other) if other == event => same.push(event.time),
                other => rows.push(Row { one: Some(event.clone()), other: other.cloned(), led_to_end }),
            }
        }
        // In the order of the run, and not of the keys.
        for (key, event, _) in &other {
            if event.time <= end && left.contains_key(key) {
                rows.push(Row { one: None, other: Some(event.clone()), led_to_end: false });
            }
        }
        rows.cold_sort_by_key(Row::time);
        let first = rows.first().map_or(end, Row::time);
        let same_before = same.iter().filter(|time| **time < first).count();
        Ok(Comparison { rows, same_before, same_after: same.len() - same_before })
    }
}

/// The number of rows that are printed.
const SHOWN: usize = 16;

/// Prints what only the first run has with a minus, and what only the second has with a plus.
impl fmt::Display for Comparison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(first) = self.rows.first() else { return f.write_str("the runs are the same") };
        let Comparison { rows, same_before, same_after } = self;
        write!(
            f,
            "the runs are the same until {} ({same_before} events); then {} events differ and {same_after} do not",
            readable(first.time()),
            rows.len()
        )?;
        // The first difference and what leads to the end, and the others if there is room.
        let mut order: Vec<usize> = (0..rows.len()).collect();
        order.cold_sort_by_key(|place| (*place > 0, !rows[*place].led_to_end));
        let mut shown = order[..rows.len().min(SHOWN)].to_vec();
        shown.sort_unstable();
        let mut next = 0;
        for place in shown {
            if place > next {
                write!(f, "\n      … {} more", place - next)?;
            }
            next = place + 1;
            let line = |f: &mut fmt::Formatter<'_>, mark, Event { time, text, .. }: &Event| {
                let text: String = text.chars().take(LONGEST).collect();
                write!(f, "\n    {mark} {:<10} {text}", readable(*time))
            };
            match &rows[place] {
                Row { one: Some(one), other: Some(other), .. } if one.text == other.text => {
                    line(f, if one.time == other.time { ' ' } else { '-' }, one)?;
                    if one.time != other.time {
                        write!(f, "\n    + {:<10} the same", readable(other.time))?;
                        continue;
                    }
                    for (mark, Event { changed, .. }) in [('-', one), ('+', other)] {
                        let changed: String = changed.chars().take(LONGEST).collect();
                        let changed = if changed.is_empty() { "nothing" } else { &changed };
                        write!(f, "\n    {mark}              changes {changed}")?;
                    }
                }
                Row { one, other, .. } => {
                    one.iter().try_for_each(|event| line(f, '-', event))?;
                    other.iter().try_for_each(|event| line(f, '+', event))?;
                }
            }
        }
        if next < rows.len() {
            write!(f, "\n      … {} more", rows.len() - next)?;
        }
        Ok(())
    }
}

/// The number of characters of an event that are printed.
const LONGEST: usize = 120;

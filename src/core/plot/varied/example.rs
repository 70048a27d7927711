//! Chooses the example for a value of a figure, and describes it.

use crate::base::node::NodeId;
use crate::base::time::{Duration, Time, format_span};
use crate::base::units::significant;
use crate::measure::counts::{Bound, rounded};
use crate::measure::examples::{Ending, Event, Examples, Facts, Subject, magnitude};
use crate::measure::grouping::{Grouping, LATENCY, SIDES, STAGES};
use crate::measure::quantity::Measure;
use crate::observe::metrics::gauge::gauge_label;
use crate::observe::metrics::stages;
use crate::plot::spot::Datum;
use crate::viewer::{Explanation, Recording, Symptom};
use std::fmt;
use std::ops::Range;

/// One in billionths.
const ONE: u64 = 1_000_000_000;

/// A part of a run that shows what a value means. It prints as a sentence.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Example {
    /// The seed of the run.
    pub seed: u64,
    /// The client, if it is an operation.
    pub client: Option<NodeId>,
    /// Its interval. That of an operation is from the invocation to the outcome.
    pub during: Range<Time>,
    subject: Subject,
    value: u64,
    missed: Option<Event>,
}

impl Example {
    /// Returns a run from its start.
    pub fn run(seed: u64) -> Example {
        let during = Time::ZERO..Time::MAX;
        Example { seed, client: None, during, subject: Subject::Run, value: 0, missed: None }
    }

    /// Returns the first write that it has missed, if it is a stale read.
    pub fn missed(&self) -> Option<Example> {
        let (from, client, took) = self.missed?;
        let client = Some(NodeId::new(client));
        let during = from..from.after(took);
        let subject = Subject::MissedWrite;
        Some(Example { seed: self.seed, client, during, subject, value: took, missed: None })
    }

    /// Returns its messages and its reason, if it is an operation that the recording has.
    pub fn explain(&self, recording: &Recording) -> Option<Explanation> {
        let symptom = match &self.subject {
            Subject::MissedWrite => None,
            Subject::Operation(facts, [.., stage]) if STAGES.contains(&stage.as_str()) => {
                Some(symptom(*facts))
            }
            _ => return None,
        };
        recording.trace.explain(self.client?, self.during.clone(), symptom)
    }

    /// Returns whether it is an operation that went wrong.
    pub fn is_anomaly(&self) -> bool {
        matches!(self.subject, Subject::Operation(it, _) if !it.is_served() || it.is_stale == Some(true))
    }
}

impl Datum {
    /// Lets it be about a named duration.
    #[must_use]
    pub fn of(self, duration: &str) -> Datum {
        Datum { group: Some((Grouping::Stage, duration.to_string())), ..self }
    }
}

impl Examples {
    /// Returns the lowest seed.
    pub fn first_seed(&self) -> Option<u64> {
        self.samples.get(&Subject::Run)?.first().map(|(_, (seed, ..))| *seed)
    }

    /// Returns the best example for a value, if any fits.
    pub fn find(&self, datum: &Datum) -> Option<Example> {
        let is_finer = |Range { start, end }: &Range<Time>| {
            !start.as_nanoseconds().is_multiple_of(self.period) || end.as_nanoseconds() < self.period
        };
        if datum.period.as_ref().is_some_and(is_finer) {
            return None;
        }

        let period = datum.period.as_ref().map(|period| period.start.as_nanoseconds() / self.period);
        let periods = period.unwrap_or(0)..=period.unwrap_or(u64::MAX);
        let fitting =
            self.samples.iter().filter_map(|(subject, all)| Some((rank(subject, datum)?, subject, all)));
        let candidates = fitting.flat_map(|(rank, subject, all)| {
            let first = all.partition_point(|((period, _), _)| period < periods.start());
            let end = all.partition_point(|((period, _), _)| period <= periods.end());
            all[first..end].iter().filter_map(move |(_, sample @ (_, (.., value), _))| {
                Some((distance(*value, datum)?, rank, *sample, subject))
            })
        });
        let (.., (seed, (from, client, value), missed), subject) = candidates.min()?;

        let to = match subject {
            Subject::Operation(..) | Subject::Recovery => from.after(value),
            Subject::Count(_) if from == Time::ZERO => Time::MAX,
            _ => from.after(self.period),
        };
        let client = matches!(subject, Subject::Operation(..)).then(|| NodeId::new(client));
        Some(Example { seed, client, during: from..to, subject: subject.clone(), value, missed })
    }
}

/// Returns the drawbacks of a subject as an example, the worst first, or `None` if it is not one.
fn rank(subject: &Subject, datum: &Datum) -> Option<[bool; 2]> {
    match (subject, &datum.measure) {
        (Subject::Recovery, Measure::Recovery) => datum.group.is_none().then_some([false; 2]),
        (Subject::Gauge(own), Measure::Gauge(name)) | (Subject::Count(own), Measure::Count(name)) => {
            (own == name).then_some([false; 2])
        }
        (Subject::Operation(facts, groups), _)
            if is_counted(*facts, groups, datum) && shows(*facts, datum) =>
        {
            Some([facts.is_carried, facts.is_drained])
        }
        _ => None,
    }
}

/// Returns whether an operation is among those from which a value was computed.
fn is_counted(facts: Facts, groups: &[String], datum: &Datum) -> bool {
    let [main, _] = stages(datum.ends_at_processing);
    let wanted = |grouping: Grouping| match (grouping, &datum.measure, &datum.group) {
        (Grouping::Stage, _, Some((Grouping::Stage, name))) if name == LATENCY => Some(main),
        (.., Some((own, name))) if *own == grouping => Some(name.as_str()),
        (Grouping::Side, Measure::SmallerSide, _) => Some(SIDES[0]),
        (Grouping::Side, Measure::LargerSide, _) => Some(SIDES[1]),
        (Grouping::Stage, ..) => Some(main),
        _ => None,
    };
    let is_member =
        Grouping::ALL.iter().zip(groups).all(|(it, own)| wanted(*it).is_none_or(|name| name == own));
    let is_selected =
        datum.types.as_ref().is_none_or(|types| types.contains(&groups[Grouping::Operation as usize]));

    // Totals leave out the warm-up, and those of a side are about the time of its partition.
    let is_in_total = facts.is_measured && (facts.is_in_partition || wanted(Grouping::Side).is_none());
    is_member && is_selected && (datum.period.is_some() || is_in_total)
}

/// Returns whether an operation shows what a value says. If any operation went wrong, it must be one of these.
fn shows(facts: Facts, Datum { measure, value, bound, .. }: &Datum) -> bool {
    let is_outage = !facts.is_served();
    match measure {
        Measure::Recovery | Measure::Gauge(_) | Measure::Count(_) => false,
        _ if *bound == Some(Bound::TimedOut) => facts.ending == Ending::Unanswered && !facts.is_carried,
        Measure::Latency | Measure::Mean | Measure::Percentile(_) => facts.has_latency(),
        Measure::StaleReads => facts.is_stale == Some(*value > 0),
        Measure::Refused => (facts.ending == Ending::Refused) == (*value > 0),
        Measure::Errors => (facts.ending == Ending::Error) == (*value > 0),
        Measure::Unanswered => matches!(facts.ending, Ending::Late | Ending::Unanswered) == (*value > 0),
        Measure::LongestOutage => is_outage == (*value > 0),
        Measure::Throughput if *value == 0 => facts.ending != Ending::Ok || facts.is_carried,
        Measure::Throughput => matches!(facts.ending, Ending::Ok | Ending::Late),
        Measure::Load | Measure::Conflicts | Measure::Messages | Measure::MessagesOf(_) | Measure::Syncs => {
            true
        }
        _ if *value < ONE => is_outage,
        _ => facts.is_served(),
    }
}

/// Returns how far the value of a sample is from that of a datum, or `None` if it is too far.
fn distance(value: u64, datum: &Datum) -> Option<u64> {
    // All samples within 1 % are equally good. The lowest seed then wins, so that few runs have all examples.
    let apart = value.abs_diff(datum.value).saturating_sub(datum.value / 100);
    match datum.measure {
        Measure::Percentile(_) => (apart == 0 || datum.bound.is_some()).then_some(0),
        // No operation needs to be near a mean.
        Measure::Mean | Measure::Recovery => Some(apart),
        Measure::Gauge(_) => {
            ((value > 0) == (datum.value > 0)).then(|| magnitude(value).abs_diff(magnitude(datum.value)))
        }
        Measure::Count(_) => ((value > 0) == (datum.value > 0)).then_some(0),
        _ => Some(0),
    }
}

impl fmt::Display for Example {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (start, took) = (self.during.start, format_span(Duration::from_nanos(rounded(self.value))));
        match (&self.subject, self.client) {
            (Subject::Operation(facts, [.., name]), Some(node)) if !STAGES.contains(&name.as_str()) => {
                let ending = if facts.ending == Ending::Ok { "ended" } else { "had not ended" };
                write!(f, "At {node}, a “{name}” started at {start}. It {ending} after {took}.")
            }
            (Subject::Operation(facts, groups), Some(client)) => {
                let kind = match groups[Grouping::Operation as usize].as_str() {
                    "" | "unnamed" => "an operation",
                    kind => kind,
                };
                let ending = words(*facts, groups[Grouping::Stage as usize] == STAGES[1]);
                let beyond = if facts.is_drained { ", beyond the end of the run" } else { "" };
                write!(f, "{client} invoked {kind} at {start}. It {ending} after {took}{beyond}.")?;
                self.missed().map_or(Ok(()), |write| write!(f, " {write}"))
            }
            (Subject::MissedWrite, Some(client)) => {
                let end = self.during.end;
                write!(f, "The read missed a write by {client} that was acknowledged at {end}.")
            }
            (Subject::Recovery, _) => write!(f, "After the fault at {start}, the next success took {took}."),
            (Subject::Gauge(name), _) => {
                let mean = significant(self.value as f64 / 1e9, 3);
                let label = gauge_label(name);
                write!(f, "In the window from {start}, “{label}” has a mean of {mean} in this run.")
            }
            (Subject::Count(name), _) => write!(f, "This run counts {} for “{name}”.", self.value / ONE),
            _ => f.write_str("The first run of this setting, from its start."),
        }
    }
}

fn symptom(facts: Facts) -> Symptom {
    match facts.ending {
        _ if facts.is_stale == Some(true) => Symptom::Stale,
        Ending::Unanswered => Symptom::Unanswered,
        _ => Symptom::Slow,
    }
}

fn words(facts: Facts, is_of_processing: bool) -> &'static str {
    match facts.ending {
        Ending::Ok | Ending::Late if is_of_processing => "was processed",
        Ending::Unanswered if is_of_processing => "was not yet processed",
        Ending::Late if facts.is_stale == Some(true) => "missed its deadline, and returned a stale value",
        Ending::Late => "missed its deadline, and succeeded",
        Ending::Ok if facts.is_stale == Some(true) => "returned a stale value",
        Ending::Ok => "succeeded",
        Ending::Refused => "was correctly refused",
        Ending::Error => "failed with an error",
        Ending::Unanswered => "had no answer",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::time::seconds;

    #[test]
    fn an_example_of_a_whole_run_does_not_stand_for_its_first_window() {
        let mut examples = Examples::new(seconds(10), seconds(10));
        let sample = (0, (Time::ZERO, 0, 2 * ONE), None);
        examples.keep(Subject::Gauge("line".to_string()), [((0, magnitude(2 * ONE)), sample)]);

        let until = |end| Datum {
            period: Some(Time::ZERO..Time::ZERO + seconds(end)),
            ..Datum::new(0, Measure::Gauge("line".to_string()), 2 * ONE)
        };
        assert!(examples.find(&until(10)).is_some());
        assert!(examples.find(&until(1)).is_none());
    }
}

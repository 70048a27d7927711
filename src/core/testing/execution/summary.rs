//! The report of a sweep without a violation: what it has covered, or what it has failed to test.

use super::replay::Replay;
use crate::base::names::quoted;
use crate::base::node::NodeId;
use crate::base::sorted::Set;
use crate::faults::nemesis::table::{SEEDS_FOR_ALL_KINDS, next_long};
use crate::observe::record::{Observer, Record, What, kind_of};
use crate::replay::report::Document;
use crate::simulation::Engine;
use crate::sweep::driver::Remark;
use crate::sweep::search::faults_after_script;
use crate::sweep::search::rounds::FIRST_SEEDS;
use crate::sweep::tally::{Gap, Lack, Tally, Unjudged, Verdict};
use crate::testing::Sweep;
use crate::world::World;

/// Observes the kinds of operations that each node invokes.
#[derive(Default)]
struct Invoked(Set<(NodeId, String)>);

impl Invoked {
    fn describe(&self, world: &World) -> String {
        let has_clients = world.ids().any(|node| world.is_client(node));
        let [of_clients, of_servers] = [false, true].map(|is_server| {
            let invoked =
                self.0.iter().filter(|(node, _)| is_server == (has_clients && !world.is_client(*node)));
            invoked.map(|(_, kind)| kind.as_str()).collect::<Set<_>>()
        });

        let mut text = match of_clients.is_empty() {
            true => "no client calls `ctx.invoke`".to_string(),
            false => format!("clients invoke {}", quoted(of_clients.iter().copied())),
        };
        if !of_servers.is_empty() {
            let kinds = quoted(of_servers.iter().copied());
            text += &format!("; servers invoke {kinds}, which only a `Promise` with_server_calls() checks");
        }
        text
    }
}

impl Observer for Invoked {
    fn observe(&mut self, record: Record<'_>) {
        if let What::Invoked { client, value, .. } = record.what {
            self.0.insert((client, kind_of(value)));
        }
    }
}

impl Sweep<'_> {
    /// Says why a sweep without a violation fails all the same.
    pub(super) fn describe_gaps(&self, gaps: &[Gap<'_>], offers_replay: bool) -> Document {
        let mut report = Document::default();
        for gap in gaps {
            report.prose(format!("netsplit: {}", self.describe_gap(gap)));
            if let Gap::Inconclusive { unjudged, .. } = gap
                && offers_replay
                && unjudged.lack.may_hide_violation()
            {
                report.append(Replay::Seed(unjudged.lowest).document(None));
            }
        }
        report
    }

    pub(crate) fn describe_gap(&self, gap: &Gap<'_>) -> String {
        let seeds = &self.seeds;
        let call = gap.allowed_by().map(self.policy.call_to_allow);
        let allow = call.map(|call| format!("call {call}")).unwrap_or_default();
        match gap {
            Gap::Inconclusive { check, unjudged } if !unjudged.lack.may_hide_violation() => {
                format!("no seed of {seeds:?} checks `{check}`{}", self.missing(check, unjudged, &allow))
            }
            Gap::Inconclusive { unjudged: Unjudged { lack: Lack::Time, .. }, .. } => {
                format!(
                    "undecided: {gap}. The system may be stuck. If it is only slow, call within(), or {allow}"
                )
            }
            Gap::Unreached { check } => format!("no seed of {seeds:?} reaches `{check}`"),
            Gap::UnmatchedTarget { target } => {
                let first = self.run_seed(seeds.start, &mut Engine::detach_all).ok();
                let why = first.and_then(|run| run.sim.why_missed(target));
                let why = why.map(|why| format!(". Under seed {}, {why}", seeds.start)).unwrap_or_default();
                format!("{gap} of {seeds:?}, so its faults never happen; correct it, or {allow}{why}")
            }
            Gap::InertFaults { kind } => format!(
                "{kind} have no effect under any seed of {seeds:?}, so they test nothing; choose other faults, or {allow}"
            ),
            Gap::MissedEvent { .. } => format!("{gap}. If this is intended, {allow}"),
            _ => format!("undecided: {gap}. If this is intended, {allow}"),
        }
    }

    /// Returns what a check lacks, what the first seed has instead, and the way to allow that.
    fn missing(&self, check: &str, Unjudged { lack, why, lowest, .. }: &Unjudged, allow: &str) -> String {
        let first = self.run_seed(*lowest, &mut |sim| sim.observe_only(Invoked::default()));
        let promises = self.experiment.promises.iter().filter(|promise| promise.name() == check);
        let needs = Vec::from_iter(promises.map(|promise| &*promise.needs)).join(", or no ");

        match (lack, first) {
            (Lack::Nodes, Ok(run)) => format!(
                ": {why}. The nodes run {}. If this is intended, call allow_absent_types() on the `Property`",
                quoted(run.sim.world().types()),
            ),
            (Lack::Operations, Ok(run)) if !needs.is_empty() => format!(
                ": the history has no {needs}. Under seed {lowest}, {}. If this is intended, call \
                 allow_empty_history() on the `Promise`, or {allow}",
                run.sim.find_observer::<Invoked>().expect("it is attached").describe(run.sim.world()),
            ),
            (Lack::Repair, _) => {
                format!(", which is always inconclusive: {why}; repair all faults before the end, or {allow}")
            }
            _ => format!(": {why}. If this is intended, {allow}"),
        }
    }

    /// Returns a line that says what a passing sweep has covered.
    pub(super) fn summary(&self, tally: &Tally, remarks: &Set<Remark>) -> Document {
        let count = |count: u64, noun: &str| format!("{count} {noun}{}", if count == 1 { "" } else { "s" });
        let (passed, others): (Vec<_>, Vec<_>) =
            tally.checks.iter().partition(|it| it.verdict() == Verdict::Holds);
        let result = match passed.len() {
            0 if self.has_script => "the script passed".to_string(),
            0 => "nothing panicked".to_string(),
            checks => format!("{} passed", count(checks as u64, "check")),
        };
        let faults = if tally.is_fault_free() { " without faults" } else { "" };
        let mut parts = vec![format!("{result} under {}{faults}", count(tally.seeds, "seed"))];
        for check in passed.iter().filter(|check| check.exercised < tally.seeds) {
            parts.push(format!("`{}` is conclusive in {} of them", check.name, check.exercised));
        }
        for check in others {
            let why = check.unjudged.as_ref().map(|it| format!(" ({})", it.why)).unwrap_or_default();
            parts.push(format!("`{}` is inconclusive{why}", check.name));
        }
        if self.check_interval > 1 {
            parts.push(format!("checks of the whole world sampled only 1 of {} events", self.check_interval));
        }

        let kinds = tally.faults.keys().map(String::as_str);
        let (inert, effective): (Vec<&str>, Vec<&str>) =
            kinds.partition(|kind| tally.inert_kinds().any(|it| it == *kind));
        if tally.has_tolerated_faults() {
            parts.push("also under the faults that the model tolerates".to_string());
        } else if tally.faults.is_empty() && !tally.is_fault_free() {
            parts.push("no random faults".to_string());
        } else if tally.seeds < SEEDS_FOR_ALL_KINDS && self.experiment.faults.nemesis.is_some() {
            parts.push("too few seeds to use every kind of fault".to_string());
        } else {
            for (kinds, effect) in [(effective, "an effect"), (inert, "no effect")] {
                parts.extend((!kinds.is_empty()).then(|| format!("{} had {effect}", kinds.join(", "))));
            }
        }

        parts.extend(self.describe_long_faults(tally));
        parts.extend(tally.describe_rarest());

        let absent = &tally.absent_types;
        parts
            .extend((!absent.is_empty()).then(|| format!("no node runs {}", quoted(absent.iter().copied()))));
        if self.has_script {
            parts.push("each run begins with the script".to_string());
        }
        if self.has_script
            && self.experiment.faults.nemesis.is_some()
            && let Some(faults) = faults_after_script(&self.experiment, self.seeds.start)
        {
            parts.push(format!("{faults} of the script and beyond, which can hide bugs from the nemesis"));
        }
        if let Some(why) = self.why_no_search() {
            parts.push(format!("no other search strategy, because {why}"));
        } else if tally.seeds < FIRST_SEEDS.min(self.seeds.end - self.seeds.start) {
            parts.push("no other search strategy, because the time is up".to_string());
        } else if !cfg!(feature = "explorer") {
            parts.push("no exhaustive search, because the feature `explorer` is off".to_string());
        }
        parts.extend(
            remarks.iter().filter_map(|remark| remark.to_string().lines().next().map(str::to_string)),
        );
        format!("netsplit: {}", parts.join("; ")).into()
    }

    /// Says how long the faults of `all` have been, since a longer timeout has not been tested.
    fn describe_long_faults(&self, tally: &Tally) -> Option<String> {
        let longest = self.experiment.faults.nemesis.as_ref()?.longest_fault()?;

        // Walks take a long seed of their own, unless a script ties them to those of the sweep.
        let has_long_walks = tally.has_walks() && !self.has_script;
        let needed = next_long(self.seeds.start) - self.seeds.start + 1;
        if tally.seeds < needed && !has_long_walks {
            return Some(format!("too few seeds for the longest faults of `all`, which need {needed}"));
        }

        let longest = if self.has_duration { longest.min(self.duration) } else { longest };
        Some(format!("the longest faults of `all` take up to {}s", longest.as_secs_f64().ceil()))
    }
}

pub(crate) fn describe_stuck(seed: u64) -> String {
    format!("seed {seed} did not end within the limit of time()")
}

//! The oracle of liveness: generated systems that fail wherever a defect has struck and their check covers it, and pass without it.
//!
//! Only one seed of a sweep has the defect, so the others must not make up for it.

mod nodes;

use netsplit::check::Sweep;
use netsplit::fault::Fault;
use netsplit::internal::tally::Tally;
use netsplit::internal::testing;
use netsplit::{nemesis, prelude::*};
use netsplit_tests::sample;
use nodes::{Jobs, add_nodes, jobs};
use proptest::prelude::*;
use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

#[derive(Clone, Copy, Debug, Hash, PartialEq)]
enum Defect {
    None,
    DeafAfterRestart,
    OnlyErrors,
    StopsAt(u64),
    Forgets(u64),
    /// It is not calm in one of so many ticks.
    Relapses(u64),
    NeedsAllBackups,
    /// The server ignores the first client.
    Starves,
    /// The first client runs on, but asks for nothing from this job on.
    FallsSilent(u64),
    /// The same, after it has lost a request.
    NeverRetries,
}

/// A trait that is no defect, and hides none.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Quirk {
    None,
    /// The first client begins with two optional requests, of which the second is lost.
    LostGreeting,
    /// The server answers nobody for a while after its restart, which `within` allows.
    SlowRecovery,
}

#[derive(Clone, Copy, Debug, Hash, PartialEq)]
enum Shape {
    Finite,
    Endless,
    UntilDrain,
    GivesUp,
    RetriesForEver,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Check {
    Converges,
    LeadsTo,
    Progress,
}

#[derive(Clone, Copy, Debug)]
struct System {
    defect: Defect,
    quirk: Quirk,
    clients: usize,
    shape: Shape,
    is_async: bool,
    is_slow: bool,
    check: Check,
    seeds: u64,
    /// The length of the phase of faults, in seconds.
    duration: u64,
}

/// Records that the defect has had an effect. It is no part of the state.
#[derive(Clone, Debug, Default)]
struct Struck(Arc<AtomicBool>);

impl std::hash::Hash for Struck {
    fn hash<H: std::hash::Hasher>(&self, _: &mut H) {}
}

impl System {
    fn with_defects(defects: &[Defect]) -> Vec<System> {
        use Shape::*;
        let mut systems = Vec::new();
        for (&defect, shape) in pairs(defects, [Finite, Endless, UntilDrain, GivesUp, RetriesForEver]) {
            for (is_async, is_slow) in pairs([false, true], [false, true]) {
                for (check, seeds) in pairs([Check::Converges, Check::LeadsTo, Check::Progress], [1, 4, 100])
                {
                    let duration = if check == Check::Converges && seeds == 4 { 40 } else { 10 };
                    for (quirk, clients) in
                        pairs([Quirk::None, Quirk::LostGreeting, Quirk::SlowRecovery], [1, 3])
                    {
                        systems.push(System {
                            defect,
                            quirk,
                            clients,
                            shape,
                            is_async,
                            is_slow,
                            check,
                            seeds,
                            duration,
                        });
                    }
                }
            }
        }

        // Only progress keeps clients going until a quirk is over, and some of them end too early for a slow recovery.
        systems.retain(|it| it.quirk == Quirk::None || it.check == Check::Progress);
        systems.retain(|it| it.quirk != Quirk::SlowRecovery || !matches!(it.shape, Finite | GivesUp));
        systems.shuffle(&mut ChaCha8Rng::seed_from_u64(0));
        systems
    }

    fn is_covered(self) -> bool {
        match self.defect {
            Defect::None => false,
            // Beside the answer to a greeting, a single `Err` may be an ordinary result.
            Defect::OnlyErrors if self.quirk == Quirk::LostGreeting && self.shape == Shape::GivesUp => false,
            Defect::Relapses(_) => self.check == Check::Converges,
            Defect::Forgets(_) => self.check == Check::LeadsTo,
            Defect::FallsSilent(_) => self.check == Check::Progress,
            // A fault touches the one request that fails, which excuses it.
            Defect::NeedsAllBackups | Defect::NeverRetries | Defect::Starves => {
                self.check == Check::Progress && self.shape != Shape::GivesUp
            }
            // "all clients finish" is a default check of async clients.
            Defect::DeafAfterRestart | Defect::OnlyErrors | Defect::StopsAt(_) => {
                let never_returns = matches!(self.shape, Shape::Endless | Shape::RetriesForEver);
                self.check == Check::Progress || self.is_async && never_returns
            }
        }
    }

    /// Seed 0 has a fault that lasts, and seed 2 has none.
    fn defective_seed(self) -> u64 {
        if self.defect == Defect::NeedsAllBackups { 0 } else { (self.seeds - 1).min(2) }
    }

    /// The server restarts, and backups crash, before the first request.
    fn sweep(self, struck: Struck) -> Sweep<'static> {
        let scenario = move |seed| {
            let defect = if seed == self.defective_seed() { self.defect } else { Defect::None };
            let mut sim = add_nodes(seed, System { defect, ..self }, struck.clone());
            sim.schedule(milliseconds(50), Fault::Crash(nodes::server()));
            sim.schedule(milliseconds(60), Fault::Restart(nodes::server()));
            sim
        };
        let crashes = nemesis::crashes().among("backup", &nodes::backups(), &nodes::backups());
        let sweep = netsplit::check(scenario)
            .faults(crashes.until(milliseconds(200)))
            .duration(seconds(self.duration));
        let mut sweep =
            sweep.seeds(0..self.seeds).search_states(0).shrink_runs(0).allow_inert_faults().allow_escapes();
        if self.quirk == Quirk::SlowRecovery {
            sweep = sweep.within(seconds(2 * nodes::RECOVERY_TICKS));
        }

        let accepted = |world: &World| jobs(world).map(|jobs| jobs.waiting.clone()).unwrap_or_default();
        match self.check {
            Check::Converges => {
                sweep.converges_to("it is calm", |world| jobs(world).is_some_and(Jobs::is_calm))
            }
            Check::LeadsTo => sweep.leads_to("each job is done", accepted, |world, job| {
                jobs(world).is_some_and(|jobs| !jobs.waiting.contains(job))
            }),
            Check::Progress => sweep.progress("puts succeed"),
        }
    }
}

fn pairs<A: Copy, B>(
    one: impl IntoIterator<Item = A>,
    other: impl IntoIterator<Item = B> + Copy,
) -> Vec<(A, B)> {
    one.into_iter().flat_map(|a| other.into_iter().map(move |b| (a, b))).collect()
}

const DEFECTS: [Defect; 14] = [
    Defect::DeafAfterRestart,
    Defect::OnlyErrors,
    Defect::StopsAt(2),
    Defect::StopsAt(35),
    Defect::Forgets(2),
    Defect::Forgets(35),
    Defect::Relapses(3),
    Defect::Relapses(15),
    Defect::Relapses(30),
    Defect::NeedsAllBackups,
    Defect::Starves,
    Defect::FallsSilent(1),
    Defect::FallsSilent(35),
    Defect::NeverRetries,
];

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_defect_that_has_struck_fails_the_check_that_covers_it() {
    let covered = System::with_defects(&DEFECTS).into_iter().filter(|system| system.is_covered());
    let systems = sample(150, covered);

    let mut strikes = 0;
    let mut missed: Vec<&System> = Vec::new();
    for system in &systems {
        let struck = Struck::default();
        let report = system.sweep(struck.clone()).report();
        if struck.0.load(Relaxed) {
            strikes += 1;
            missed.extend((report.violation.is_none() && report.unreached.is_empty()).then_some(system));
        }
    }
    assert!(missed.is_empty(), "{} of {strikes} pass: {missed:#?}", missed.len());
    assert!(strikes > systems.len() * 3 / 4, "only {strikes} of {} defects strike", systems.len());
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn the_same_systems_pass_without_the_defect_also_if_they_are_slow() {
    for system in sample(40, System::with_defects(&[Defect::None])) {
        let report = system.sweep(Struck::default()).report();
        assert!(report.violation.is_none() && report.unreached.is_empty(), "{system:?}: {report:?}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(24) })]

    #[test]
    #[ignore = "takes seconds; `.ci/run slow` runs it"]
    fn the_verdict_of_a_seed_depends_on_that_seed_alone(
        system in prop::sample::select(System::with_defects(&DEFECTS)),
        first in 0..3_u64,
        threads in 1..3_usize,
    ) {
        let sweep = |seeds| System { seeds: 4, ..system }.sweep(Struck::default()).seeds(seeds);
        let together = testing::tally(&sweep(first..5).threads(threads));
        let alone = Vec::from_iter((first..5).map(|seed| testing::tally(&sweep(seed..seed + 1))));

        let mut sum = alone[0].clone();
        alone[1..].iter().for_each(|tally| sum.merge(tally));
        prop_assert_eq!(&sum.checks, &together.checks);

        // A seed that has ended badly fails every sweep that has it.
        let is_bad = |tally: &Tally| {
            let mut unjudged = tally.checks.iter().filter_map(|check| check.unjudged.as_ref());
            tally.failing > 0 || unjudged.any(|it| it.lack.may_hide_violation())
        };
        if let Some(bad) = (first..5).zip(&alone).find(|(_, tally)| is_bad(tally)).map(|(seed, _)| seed) {
            for seeds in [first..5, bad..bad + 1] {
                prop_assert!(catch_unwind(AssertUnwindSafe(|| sweep(seeds).run())).is_err());
            }
        }
    }
}

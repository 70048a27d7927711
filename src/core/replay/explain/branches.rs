//! Runs of one case with one change each. What happens before the change is simulated once, and each run continues a
//! copy of the simulation.

use super::{Alteration, Effort, Explainer};
use crate::base::sort::ColdSort;
use crate::base::time::Time;
use crate::faults::nemesis::Drawn as DrawnFaults;
use crate::properties::judge::{Checked, Judge};
use crate::run::case::{Case, Drawn, Redraw};
use crate::run::experiment::Trial;
use crate::run::{Judgement, Started, healed, observe_promises};
use crate::simulation::Engine;

/// An alteration, and the time before which it changes nothing.
pub(super) type Branch = (Time, Alteration);

/// How many runs share a beginning.
const SHARING: usize = 64;

/// A run in progress.
struct Trunk<'e> {
    sim: Engine,
    judge: Judge<'e>,
    /// The observers of the promises.
    seen: Vec<usize>,
}

impl Explainer<'_> {
    /// Runs a case once for each alteration, until the end of `trial`. Returns the `outcome` of each run, given its
    /// verdicts, or `None` for runs that an early end prevented.
    pub(super) fn branches<T: Clone + Send>(
        &self,
        case: &Case,
        trial: &Trial<'_>,
        branches: &[Branch],
        outcome: &(dyn Fn(&[Checked]) -> T + Sync),
    ) -> Vec<Option<T>> {
        let mut order: Vec<usize> = (0..branches.len()).collect();
        order.cold_sort_by_key(|place| branches[*place].0);
        let chunks: Vec<&[usize]> = order.chunks(SHARING).collect();
        let run = |chunk: &&[usize]| {
            let mut trunk = None;
            let mut outcomes = Vec::new();
            for &place in chunk.iter().take_while(|_| (self.effort.goes_on)()) {
                let (from, change) = &branches[place];
                let changed = change.apply(case);
                let trial = Trial { stop: trial.stop, limit: trial.limit, ..Trial::case(&changed) };
                let checks = trunk
                    .get_or_insert_with(|| self.trunk(case))
                    .as_mut()
                    .and_then(|trunk| self.branch(trunk, *from, change, (&changed, &trial)));
                let checks =
                    checks.unwrap_or_else(|| match self.experiment.run(&trial, &mut Engine::detach_all) {
                        Ok(run) => run.checks,
                        Err(check) => vec![check],
                    });
                outcomes.push((place, outcome(&checks)));
            }
            outcomes
        };
        let mut all = vec![None; branches.len()];
        // `goes_on` is asked before each run, not before each chunk.
        let effort = Effort { goes_on: &|| true, ..self.effort };
        for (place, outcome) in effort.map(&chunks, run).into_iter().flatten() {
            all[place] = Some(outcome);
        }
        all
    }

    fn trunk(&self, case: &Case) -> Option<Trunk<'_>> {
        let Started { mut sim, healed, .. } =
            Started::unobserved(self.experiment, &Trial::case(case)).ok()?;
        let seen = observe_promises(self.experiment, &mut sim);
        Some(Trunk { sim, judge: Judge::new(&self.experiment.properties, healed), seen })
    }

    /// Continues the trunk until `from`, and from there a copy of it with `change`. Returns `None` if this is not possible.
    fn branch(
        &self,
        trunk: &mut Trunk<'_>,
        from: Time,
        change: &Alteration,
        (case, trial): (&Case, &Trial<'_>),
    ) -> Option<Vec<Checked>> {
        let healed = healed(self.experiment, &case.plan(), &DrawnFaults::default(), trial);
        // The judgement handles the end of the run and everything after it.
        let until = from.min(self.experiment.end.of_faults(&trunk.sim, healed));
        if let Some(before) = until.as_nanoseconds().checked_sub(1).map(Time::from_nanoseconds) {
            while trunk.sim.step_before(before) {
                trunk.judge.ask(trunk.sim.world(), trunk.sim.now());
            }
        }
        let mut sim = trunk.sim.fork()?;
        if !change.apply_to(&mut sim) {
            return None;
        }
        let copies = self.experiment.promises.iter().zip(&trunk.seen);
        let seen: Vec<usize> =
            copies.map(|(promise, seen)| sim.attach(promise.copy(trunk.sim.observer_at(*seen)))).collect();
        let judge = trunk.judge.healed_at(healed);
        Some(Judgement::run_to_end(self.experiment, &mut sim, trial, healed, judge, &seen, None).checks)
    }
}

impl Alteration {
    /// Alters a simulation that has already run for a while. Returns false if the alteration is only possible before
    /// the start.
    fn apply_to(&self, sim: &mut Engine) -> bool {
        match self {
            Alteration::Fault(interval) => {
                let now = sim.now();
                sim.schedule(interval.at - now, interval.fault.clone());
                if let (Some(until), Some(repair)) = (interval.until, interval.fault.repair()) {
                    sim.schedule(until - now, repair);
                }
            }
            Alteration::Edit(edit) => sim.replace_edit(edit.clone()),
            Alteration::Redraw(Redraw { what, seed }) => match *what {
                Drawn::From(_) => return false,
                Drawn::Number(node, number) => sim.redraw_number(node, number, *seed),
                Drawn::Operation(client, operation) => sim.redraw_operation(client, operation, *seed),
            },
            Alteration::Replace(..) => return false,
        }
        true
    }
}

// The test needs all of a sweep, which takes long to optimize. So only debug builds have it, as in `.ci/run assertions`.
#[cfg(all(test, debug_assertions))]
mod tests {
    use super::*;
    use crate::base::node::NodeId;
    use crate::base::time::{milliseconds, seconds};
    use crate::faults::nemesis;
    use crate::nodes::process::{Context, Process};
    use crate::replay::explain::SingleFault;
    use crate::replay::reproduce::Reproduction;
    use crate::run::experiment::Stop;
    use crate::simulation::Simulation;
    use crate::testing::check;

    /// Passes numbers on to random others, keeps a sum on its disk, and now and then starts another number.
    #[derive(Clone, Debug, Default, Hash)]
    struct Juggler {
        others: Vec<NodeId>,
        sum: u64,
    }

    impl Process for Juggler {
        type Message = u64;
        type Timer = u64;

        fn on_start(&mut self, ctx: &mut Context<Self>) {
            let after = ctx.span_between(milliseconds(10), milliseconds(90));
            ctx.set_timer(7, after);
        }

        fn on_message(&mut self, _: NodeId, number: u64, ctx: &mut Context<Self>) {
            self.sum = self.sum.wrapping_mul(31) + number;
            ctx.write("sum", &self.sum);
            if number.is_multiple_of(3) {
                ctx.sync();
            }
            let next = self.others[ctx.choose(self.others.len() as u32) as usize];
            ctx.send(next, number + 1);
        }

        fn on_timer(&mut self, _: u64, ctx: &mut Context<Self>) {
            let next = self.others[ctx.choose(self.others.len() as u32) as usize];
            ctx.send(next, self.sum % 10);
        }

        fn on_restart(&mut self, ctx: &mut Context<Self>) {
            self.sum = ctx.read("sum").expect("a record of ours").unwrap_or(0);
            self.on_start(ctx);
        }
    }

    /// The reason of the property is the whole state, so that equal verdicts are equal runs.
    #[test]
    fn a_branch_is_the_run_that_the_altered_case_is_from_the_start() {
        let check = check(|seed| {
            let mut sim = Simulation::new(seed);
            sim.set_loss(0.02);
            sim.add_group("juggler", 4, |_, all| Juggler { others: all.to_vec(), sum: 0 });
            sim
        })
        .faults(nemesis::crashes().and(nemesis::slow_links()).until(milliseconds(400)))
        .within(milliseconds(100))
        .eventually_after_heal("nothing", |world| {
            Err(world.ids().filter_map(|id| world.state(id)).collect::<Vec<_>>().join(" "))
        });
        let run = check.run_seed(3, &mut Engine::detach_all).expect("a run");
        let case = Case::new(3, &run.plan, &[]);
        let trial = Trial { stop: Stop::AtFirst, limit: Time::ZERO + seconds(9), ..Trial::case(&case) };
        let (_, heard) =
            Reproduction::new(&check.experiment, run.violated().expect("it never holds")).repeat(&case, true);
        let arrivals =
            heard.messages.iter().filter_map(|message| Some((message.address.to, message.arrived?)));
        let arrivals = arrivals.collect();
        let mut branches: Vec<Branch> = Vec::new();
        for message in &heard.messages {
            let faults = SingleFault::ALL.into_iter().filter_map(|fault| fault.of(message, &arrivals));
            branches.extend(faults.map(|fault| (message.sent, fault)));
        }
        for (&node, times) in &heard.numbers {
            for (number, at) in (1..).zip(times) {
                let redraw = Redraw { what: Drawn::Number(node, number), seed: 99 };
                branches.push((*at, Alteration::Redraw(redraw)));
            }
        }
        assert!(branches.len() > 150, "{}", branches.len());
        let effort = Effort { threads: 2, goes_on: &|| true };
        let outcomes = Explainer { experiment: &check.experiment, effort }.branches(
            &case,
            &trial,
            &branches,
            &<[Checked]>::to_vec,
        );
        for ((_, change), outcome) in branches.iter().zip(outcomes) {
            let altered = change.apply(&case);
            let trial = Trial { stop: trial.stop, limit: trial.limit, ..Trial::case(&altered) };
            let (_, whole) = check.experiment.run_with_ids(&trial, &mut Engine::detach_all).expect("a run");
            assert_eq!(outcome, Some(whole), "{altered}");
        }
    }
}

//! Tests of named durations, and of the writes that stores report.

use netsplit::client::RequestId;
use netsplit::observe::metrics::{Measures, Metrics};
use netsplit::plot::{Measure, Plot, Runs};
use netsplit::prelude::*;
use netsplit::simulation::Observed;

#[derive(Clone, Copy, Debug, Hash)]
enum Step {
    Start(u8),
    End(u8),
    Lead(bool),
    Write { version: u64, known: Option<u64> },
    Store(u64),
}

#[derive(Clone, Debug, Hash)]
struct Reporter;

impl Process for Reporter {
    type Message = Step;
    type Timer = ();

    fn on_message(&mut self, _: NodeId, step: Step, ctx: &mut Context<Self>) {
        match step {
            Step::Start(subject) => ctx.start_duration("wait", subject),
            Step::End(subject) => ctx.end_duration("wait", subject),
            Step::Lead(leads) => ctx.hold_off_duration("wait", (), leads),
            Step::Write { version, known } => {
                ctx.invoke(version, ());
                let write = RequestId { client: ctx.id(), operation: version };
                ctx.report_write(write, 0, version, known, &[A, B].map(NodeId::new));
                ctx.report_stored(0, version);
            }
            Step::Store(version) => ctx.report_stored(0, version),
        }
    }
}

const A: usize = 0;
const B: usize = 1;

struct Stage {
    sim: Simulation<Step>,
    metrics: Observed<Metrics>,
}

impl Stage {
    fn new() -> Stage {
        let mut sim = Simulation::new(1);
        sim.set_delay(milliseconds(0));
        let metrics = sim.observe(Metrics::default());
        sim.add_group("node", 2, |_, _| Reporter);
        Stage { sim, metrics }
    }

    /// Each step is followed by 10 ms.
    fn take(&mut self, steps: &[(usize, Step)]) {
        for (node, step) in steps {
            self.sim.send(NodeId::new(*node), NodeId::new(*node), *step);
            self.sim.run_for(milliseconds(10));
        }
    }

    fn metrics(&self) -> Metrics {
        let mut metrics = self.sim.observer(self.metrics).clone();
        metrics.ended(self.sim.now());
        metrics
    }

    /// Returns the sorted milliseconds of the only named duration, and how many have not ended.
    fn measured(&self) -> (Vec<u128>, u64) {
        let [(_, Measures { latencies, unfinished, .. })] = &self.metrics().durations()[..] else { panic!() };
        (latencies.iter().map(|it| it.as_millis()).collect(), *unfinished)
    }
}

#[test]
fn a_duration_belongs_to_its_node_and_subject_and_a_second_start_changes_nothing() {
    let mut stage = Stage::new();
    stage.take(&[(A, Step::Start(1)), (A, Step::Start(1)), (A, Step::Start(2)), (B, Step::End(1))]);
    stage.take(&[(A, Step::End(1)), (A, Step::End(2)), (A, Step::End(2))]);
    assert_eq!(stage.measured(), (vec![30, 40], 0));
}

#[test]
fn a_crash_ends_the_durations_of_its_node() {
    let mut stage = Stage::new();
    stage.take(&[(A, Step::Start(1))]);
    stage.sim.crash(NodeId::new(A));
    stage.sim.run_for(milliseconds(100));
    assert_eq!(stage.measured(), (vec![10], 0));
}

#[test]
fn a_duration_runs_while_no_running_node_holds_it_off() {
    let mut stage = Stage::new();
    stage.take(&[
        (A, Step::Lead(false)),
        (A, Step::Lead(true)),
        (B, Step::Lead(true)),
        (A, Step::Lead(false)),
    ]);
    stage.sim.pause(NodeId::new(B));
    stage.sim.run_for(milliseconds(20));
    stage.sim.resume(NodeId::new(B));
    stage.sim.run_for(milliseconds(5));
    stage.sim.crash(NodeId::new(B));
    stage.sim.run_for(milliseconds(30));
    assert_eq!(stage.measured(), (vec![10, 20, 30], 1));
}

#[test]
fn a_duration_that_has_not_ended_makes_the_result_a_lower_bound() {
    let mut stage = Stage::new();
    stage.take(&[(A, Step::Start(1)), (A, Step::End(1)), (A, Step::Start(2))]);
    stage.sim.run_for(milliseconds(980));

    let mut runs = Runs::new(&[], milliseconds(1_010), None);
    runs.add(&stage.metrics(), None);
    let mean = runs.value_of("wait", &Measure::Mean).unwrap();
    assert_eq!((mean.value(), mean.band().unwrap()[1]), (0.5, f64::INFINITY));

    let plot: Plot = "kind=cdf,of=wait".parse().unwrap();
    let svg = plot.draw(&stage.metrics(), "", milliseconds(1_010), seconds(1)).unwrap().svg();
    assert!(svg.contains("1 of 2 had not ended") && svg.contains("Wait (ms)"), "{svg}");
}

#[test]
fn a_write_is_visible_with_a_newer_one_and_conflicts_with_those_that_its_node_lacks() {
    let write = |version, known| Step::Write { version, known };
    let mut stage = Stage::new();
    stage.take(&[(A, write(1, None)), (A, write(2, Some(1))), (B, Step::Store(2)), (B, write(3, Some(2)))]);
    assert_eq!(stage.metrics().measures().conflicts, 0);

    stage.take(&[(A, write(4, Some(2)))]);
    assert_eq!(stage.metrics().measures().conflicts, 2);
    assert_eq!(stage.measured(), (vec![0, 0, 0, 0, 10, 10, 10, 20], 1));
}

//! Slow, faulty and full disks.

use netsplit::check::shrink::Case;
use netsplit::fault::{DiskFault, Fault, FaultPlan};
use netsplit::nemesis;
use netsplit::observe::impact::Impact;
use netsplit::prelude::*;
use netsplit::process::{Disk, DiskEvent};
use netsplit::simulation::time::Time;

/// Keeps files of its own, and writes and syncs them every second.
#[derive(Clone, Debug, Default, Hash)]
struct Files(Disk);

impl Process for Files {
    type Message = ();
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.on_timer((), ctx);
    }
    fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
    fn on_timer(&mut self, _: (), ctx: &mut Context<Self>) {
        self.0 = ctx.disk();
        ctx.report_disk(if self.0.is_full { DiskEvent::NoSpace } else { DiskEvent::Sync });
        ctx.set_timer((), seconds(1));
    }
}

/// Writes and syncs once.
#[derive(Clone, Debug, Hash)]
struct Model;

impl Process for Model {
    type Message = ();
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.write("started", &true);
        ctx.sync();
    }
    fn on_message(&mut self, _: NodeId, _: (), _: &mut Context<Self>) {}
}

const ALL: [DiskFault; 4] =
    [DiskFault::Slow(seconds(2)), DiskFault::WriteErrors, DiskFault::SyncErrors, DiskFault::Full];

fn touched(impact: &Impact) -> Vec<String> {
    impact
        .applied()
        .iter()
        .filter(|applied| applied.touched)
        .map(|applied| applied.fault.to_string())
        .collect()
}

#[test]
fn a_process_sees_the_faults_of_its_own_disk_until_each_is_repaired() {
    let mut sim = Simulation::new(1);
    sim.set_sync_latency(milliseconds(5));
    let (faulty, sound) = (sim.add("faulty", Files::default()), sim.add("sound", Files::default()));
    let impact = sim.observe(Impact::default());
    let faults = ALL.map(|fault| Fault::Disk { node: faulty.id(), fault });
    faults.iter().for_each(|fault| sim.apply(fault));
    sim.run_for(seconds(1));
    assert_eq!(touched(sim.observer(impact)), ["disk n0 full"]);
    sim.crash(faulty);
    sim.restart(faulty);
    let errors = |disk: Disk| [disk.fails_writes, disk.fails_syncs, disk.is_full];
    assert_eq!((sim[faulty].0.sync_latency, errors(sim[faulty].0)), (milliseconds(2005), [true; 3]));
    assert_eq!((sim[sound].0.sync_latency, errors(sim[sound].0)), (milliseconds(5), [false; 3]));

    sim.apply(&faults[3].repair().expect("a repair"));
    sim.run_for(seconds(1));
    assert_eq!(errors(sim[faulty].0), [true, true, false]);
    assert_eq!(touched(sim.observer(impact))[0], "disk n0 slow +2s");
    assert_eq!(sim.world().lasting_faults().as_deref(), Some("disk fault of faulty lasts to the end"));
    faults.iter().filter_map(Fault::repair).for_each(|repair| sim.apply(&repair));
    assert!(sim.world().is_whole());
}

#[test]
fn an_ignored_sync_does_not_wait_for_a_slow_disk() {
    let mut sim = Simulation::new(1);
    sim.ignore_syncs();
    let node = sim.add("node", Files::default());
    let impact = sim.observe(Impact::default());
    sim.apply(&Fault::Disk { node: node.id(), fault: ALL[0] });
    sim.run_for(seconds(1));
    assert!(sim[node].0.ignores_syncs && sim[node].0.sync_latency.is_zero());
    assert!(touched(sim.observer(impact)).is_empty());
}

#[test]
fn only_a_slow_disk_affects_a_model() {
    let mut sim = Simulation::new(1);
    let node = sim.add("node", Model).id();
    let impact = sim.observe(Impact::default());
    ALL.into_iter().for_each(|fault| sim.apply(&Fault::Disk { node, fault }));
    sim.run();
    assert_eq!(sim.now(), Time::ZERO + milliseconds(2001));
    assert_eq!(touched(sim.observer(impact)), ["disk n0 slow +2s"]);
}

#[test]
fn a_case_with_disk_faults_survives_its_text() {
    let mut plan = FaultPlan::default();
    for fault in ALL.map(|fault| Fault::Disk { node: NodeId::new(1), fault }) {
        plan.add(Time::ZERO + seconds(2), fault.repair().expect("a repair"));
        plan.add(Time::ZERO + seconds(1), fault);
    }
    let case = Case::new(1, &plan, &[]);
    assert!(case.to_string().contains("disk n1 sync errors at 1s until 2s"), "{case}");
    assert_eq!(case.to_string().parse::<Case>().map(|case| case.plan()).ok(), Some(plan));
}

#[test]
fn a_nemesis_draws_disk_faults_and_a_failure_shrinks_to_one() {
    let cluster = |seed| {
        let mut sim = Simulation::new(seed);
        sim.add_group("node", 2, |_, _| Files::default());
        sim
    };
    let all = nemesis::slow_disks().and(nemesis::full_disks()).and(nemesis::sync_errors());
    let sweep = || netsplit::check(cluster).seeds(0..20).faults(all.clone());
    assert_eq!(sweep().report().inert, ["sync_errors"]);

    let sweep =
        sweep().always("no disk is full", |world| world.each::<Files>().all(|files| !files.0.is_full));
    let violation = sweep.report().violation.expect("some disk is full");
    let small = sweep.shrink(violation.seed).expect("it fails again");
    assert_eq!(small.shrunk.case.faults.len(), 1);
    assert!(small.test.contains("disk n0 full at 0s"), "{small}");
}

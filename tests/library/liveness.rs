//! The three kinds of liveness, on systems that are correct, slow, stuck or idle.

use netsplit::check::{Property, Sweep};
use netsplit::fault::Fault;
use netsplit::internal::experiment::{End, Experiment, Trial};
use netsplit::network::links::Links;
use netsplit::simulation::time::{Duration, Time};
use netsplit::{nemesis, prelude::*, service::*};
use netsplit_tests::sample;
use proptest::prelude::*;
use std::panic::{AssertUnwindSafe, catch_unwind};

#[derive(Clone, Debug, Hash)]
enum Job {
    Put(u64),
    Get,
}

impl Request for Job {
    type Response = ();
}

#[derive(Clone, Debug, Default, Hash)]
struct Jobs {
    accepted: Vec<u64>,
    done: Vec<u64>,
}

/// Servers that accept jobs and work them off, and a client that alternates between both kinds of request.
#[derive(Clone, Copy)]
struct Shop {
    servers: usize,
    /// How many of them the client knows.
    known: usize,
    work: Duration,
    delay: Duration,
    timeout: Duration,
    jobs: u64,
    /// From this job on, `Put` gets no answer.
    hangs_from: u64,
    /// This job is accepted and never done.
    skips: u64,
    stops: bool,
}

const SHOP: Shop = Shop {
    servers: 1,
    known: 1,
    work: Duration::from_millis(10),
    delay: Duration::from_millis(1),
    timeout: Duration::from_secs(1),
    jobs: u64::MAX,
    hangs_from: u64::MAX,
    skips: 0,
    stops: true,
};

impl Shop {
    fn simulation(self, seed: u64) -> Simulation {
        let mut sim = Simulation::new(seed);
        sim.set_delay(self.delay);
        let server = |_, _: &[NodeId]| Async::with_state(Jobs::default(), move |node| self.serve(node));
        let servers = Vec::from_iter(sim.add_group("server", self.servers, server).iter().map(|it| it.id()));
        let client = Async::new(move |node| self.order(node, servers[..self.known].to_vec()));
        sim.add_client_running("client", if self.stops { client } else { client.endless() });
        sim
    }

    async fn serve(self, node: Node<Jobs>) {
        node.server(async move |job| match job {
            Job::Get => {}
            Job::Put(job) if job >= self.hangs_from => std::future::pending().await,
            Job::Put(job) => {
                node.state(|jobs| jobs.accepted.push(job));
                if job != self.skips {
                    node.spawn(async move {
                        let waiting = node.state(|jobs| jobs.accepted.len() - jobs.done.len());
                        node.sleep(self.work * waiting as u32).await;
                        node.state(|jobs| jobs.done.push(job));
                    });
                }
            }
        })
        .await
    }

    async fn order(self, node: Node, servers: Vec<NodeId>) {
        for job in (1..=self.jobs).take_while(|_| !(self.stops && node.is_draining())) {
            for request in [Job::Put(job), Job::Get] {
                let _ = node.call(&servers, request).timeout(self.timeout).attempts(self.known as u32).await;
            }
            node.sleep(milliseconds(500)).await;
        }
    }

    fn sweep(self) -> Sweep<'static> {
        netsplit::check(move |seed| self.simulation(seed)).seeds(0..1).search_states(0).allow_unanswered()
    }

    fn verdict(self, property: Property<'static>) -> String {
        verdict(self.sweep().properties([property]))
    }
}

fn accepted(world: &World) -> Vec<u64> {
    world.each::<Async<Jobs>>().flat_map(|jobs| jobs.accepted.clone()).collect()
}

fn done(world: &World) -> Vec<u64> {
    world.each::<Async<Jobs>>().flat_map(|jobs| jobs.done.clone()).collect()
}

fn is_done(world: &World, job: &u64) -> bool {
    done(world).contains(job)
}

fn converges() -> Property<'static> {
    Property::converges("no job waits", |world| accepted(world).len() == done(world).len())
}

fn leads_to() -> [Property<'static>; 2] {
    [
        Property::leads_to("each job is done", accepted, is_done),
        Property::leads_to_recorded("all are done", accepted, done),
    ]
}

fn progress() -> Property<'static> {
    Property::progress("clients are served")
}

fn grows() -> Property<'static> {
    Property::progress_of("jobs get done", |world| done(world).len() as u64)
}

fn all_kinds() -> Vec<Property<'static>> {
    leads_to().into_iter().chain([converges(), progress(), grows()]).collect()
}

/// Returns "holds", or the report in one line.
fn verdict(sweep: Sweep<'_>) -> String {
    let Err(panic) = catch_unwind(AssertUnwindSafe(|| sweep.shrink_runs(30).run())) else {
        return "holds".into();
    };
    Vec::from_iter(panic.downcast_ref::<String>().expect("a message").split_whitespace()).join(" ")
}

#[track_caller]
fn assert_says(verdict: &str, expected: &str) {
    assert!(verdict.contains(expected), "{verdict}");
}

#[test]
fn a_correct_system_holds_however_slow_it_is() {
    let far = Shop { delay: seconds(4), timeout: seconds(600), ..SHOP };
    for shop in [SHOP, Shop { work: seconds(100), ..SHOP }, far] {
        assert_eq!(verdict(shop.sweep().properties(all_kinds())), "holds");
        all_kinds().into_iter().for_each(|property| assert_eq!(shop.verdict(property), "holds"));
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn a_limit_makes_a_slow_system_fail() {
    let slow = Shop { work: seconds(100), ..SHOP };
    for property in leads_to().into_iter().chain([converges(), grows()]) {
        assert_says(&slow.verdict(property.within(seconds(5))), "waited 5s from 10s");
    }
    assert_says(&verdict(slow.sweep().within(seconds(5)).properties([converges()])), "waited 5s");
    assert_says(&verdict(slow.sweep().properties([converges()]).within(seconds(5))), "waited 5s");
    assert_eq!(verdict(SHOP.sweep().properties(all_kinds()).within(seconds(5))), "holds");
}

#[test]
fn nothing_holds_in_a_system_that_does_nothing_or_has_no_time() {
    assert_says(&Shop { jobs: 0, ..SHOP }.verdict(grows()), "does not grow beyond 0");
    for property in leads_to().into_iter().chain([converges(), progress()]) {
        assert_says(&Shop { jobs: 0, ..SHOP }.verdict(property), "no seed of 0..1 checks");
    }
    for property in all_kinds() {
        let short = SHOP.sweep().duration(nanoseconds(1)).properties([property]);
        assert_says(&verdict(short), "the run ends before any message or timer is due");
    }
}

#[test]
fn the_report_follows_the_item_that_is_not_done() {
    for property in leads_to() {
        let report = Shop { skips: 7, ..SHOP }.verdict(property);
        assert_says(&report, "netsplit: item 7 is outstanding; nothing is pending");
        assert_says(&report, "Put(7)");
    }
}

#[test]
fn an_item_counts_although_a_crash_erases_it() {
    let scenario = |seed| {
        let mut sim = Shop { work: seconds(3), jobs: 2, ..SHOP }.simulation(seed);
        sim.schedule(seconds(2), Fault::Crash(NodeId::new(0)));
        sim
    };
    let sweep = netsplit::check(scenario).seeds(0..1).leads_to("each job is done", accepted, is_done);
    assert_says(&verdict(sweep), "1 is outstanding, as the first of 2");
}

#[test]
fn a_condition_must_stay_true() {
    let blinker = |seed| {
        let mut sim = Simulation::new(seed);
        let blink = async |node: Node<bool>| loop {
            node.sleep(seconds(20)).await;
            node.state(|is_on| *is_on = !*is_on);
        };
        sim.add("blinker", Async::with_state(true, blink));
        sim
    };
    let sweep = netsplit::check(blinker).seeds(0..1).duration(seconds(41));
    let is_on = |world: &World| world.each::<Async<bool>>().all(|is_on| **is_on);
    assert_says(&verdict(sweep.converges_to("it is on", is_on)), "the condition does not stay true");
}

#[test]
fn a_client_that_does_not_stop_is_named_instead_of_the_system() {
    let endless = Shop { stops: false, ..SHOP };
    assert_says(&endless.verdict(converges()), "client goes on with new operations");
    leads_to().into_iter().for_each(|property| assert_eq!(endless.verdict(property), "holds"));
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn reads_do_not_make_up_for_writes_that_hang_late() {
    // Job 22 comes shortly after the end of the run.
    for hangs_from in sample(1, [22, 10, 1]) {
        assert_says(&Shop { hangs_from, ..SHOP }.verdict(progress()), "no `Put` succeeds");
        assert_says(&Shop { hangs_from, ..SHOP }.verdict(grows()), "does not grow");
    }
}

#[test]
fn a_limit_does_not_excuse_a_kind_that_is_seldom_tried() {
    let shop = Shop { hangs_from: 1, timeout: milliseconds(10), ..SHOP };
    assert_says(&shop.verdict(progress().within(milliseconds(200))), "no `Put` succeeds");
}

#[test]
fn the_liveness_phases_do_not_extend_the_deadline_of_eventually_after_heal() {
    let sweep = SHOP.sweep().within(seconds(1)).progress("clients are served");
    let sweep = sweep.eventually_after_heal("30 jobs are done", |world| done(world).len() >= 30);
    assert_says(&verdict(sweep), "the condition does not hold within 1s of healing");
}

#[test]
fn a_finished_workload_is_evidence_only_if_each_kind_has_ended_well() {
    assert_eq!(Shop { jobs: 3, ..SHOP }.verdict(progress()), "holds");
    assert_says(
        &Shop { jobs: 3, hangs_from: 2, ..SHOP }.verdict(progress()),
        "the last `Put` does not succeed",
    );
    assert_says(&Shop { jobs: 4, hangs_from: 2, ..SHOP }.verdict(progress()), "client gives up: Put(4)");
}

#[test]
fn other_seeds_do_not_make_up_for_a_client_that_stops_asking() {
    let scenario = |seed| {
        let mut sim = Shop { jobs: if seed == 1 { 3 } else { u64::MAX }, ..SHOP }.simulation(seed);
        let tick = async |node: Node| {
            while !node.is_draining() {
                node.sleep(seconds(1)).await;
            }
        };
        sim.add_client_running("ticker", Async::new(tick));
        sim
    };
    let sweep = || netsplit::check(scenario).seeds(0..3).progress("clients are served");
    assert_says(&verdict(sweep()), "has no verdict under seed 1: clients still run");
    assert_says(&verdict(sweep().within(seconds(5))), "netsplit: clients still run");
}

#[test]
fn only_a_fault_that_lasts_exposes_a_client_that_knows_one_server() {
    let sweep = |known, has_quorum| {
        let scenario = move |seed| {
            let mut sim = Shop { servers: 2, known, ..SHOP }.simulation(seed);
            if has_quorum {
                sim.add_quorum([0, 1].map(NodeId::new), 1);
            }
            sim
        };
        let sweep = netsplit::check(scenario).seeds(0..30).search_states(0).faults(nemesis::crashes());
        verdict(sweep.progress("clients are served"))
    };
    assert_eq!([sweep(1, false), sweep(2, true)], ["holds", "holds"]);
    assert_says(&sweep(1, true), "crash of server-0 lasts to the end, but a quorum is left");
}

#[test]
fn the_liveness_phases_do_not_change_a_run_with_a_fixed_end() {
    let end = Time::ZERO + seconds(5);
    let run = |properties| {
        let scenario = Box::new(|seed| Shop { skips: 3, ..SHOP }.simulation(seed).into());
        let (faults, promises) = Default::default();
        let experiment = Experiment { scenario, faults, properties, promises, end: End::At(end) };

        let mut digest = None;
        let run =
            experiment.run(&Trial::of(1), &mut |sim| digest = Some(sim.observe_digest())).expect("a run");
        let times = Vec::from_iter(run.checks.iter().map(|check| Some(check.breach.as_ref()?.at)));
        ((run.sim.now(), run.sim.observer(digest.expect("attached")).to_string()), times)
    };
    assert_eq!(run(all_kinds()), (run(Vec::new()).0, vec![Some(end), Some(end), Some(end), None, None]));
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(100) })]

    #[test]
    fn a_core_is_found_whenever_brute_force_finds_one(
        cuts in prop::collection::vec((0..6_usize, 1..6_usize), 1..12),
        size in 1..=5_u32,
    ) {
        // Node 5 is in no quorum, so each core needs it.
        let cuts = Vec::from_iter(cuts.into_iter().map(|(from, step)| (from, (from + step) % 6)));
        let is_connected = |set: u32| !cuts.iter().any(|(from, to)| set >> from & set >> to & 1 == 1);
        let exists = (32..64_u32).any(|set| set.count_ones() == size + 1 && is_connected(set));

        let scenario = |seed| {
            let mut sim = Simulation::new(seed);
            let nodes = sim.add_group("node", 6, |_, _| Async::new(async |_| {}));
            sim.add_quorum(&nodes[..5], size as usize);
            for (from, to) in cuts.iter() {
                let links = Links { from: vec![nodes[*from].id()], to: vec![nodes[*to].id()], one_way: true };
                sim.apply(&Fault::Partition(links));
            }
            sim
        };
        let sweep = netsplit::check(scenario).seeds(0..1).properties([Property::progress_of("never", |_| 0)]);
        let violation = sweep.report().violation.expect("the count stays zero");
        prop_assert_eq!(violation.how.contains("a quorum is left"), exists);
    }
}

#[test]
fn a_condition_on_what_processes_show_has_the_same_verdict_with_fewer_evaluations() {
    use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

    static EVALUATIONS: AtomicU64 = AtomicU64::new(0);
    let holds = |world: &World| {
        EVALUATIONS.fetch_add(1, Relaxed);
        accepted(world).len() == done(world).len()
    };
    let waiting = |jobs: &Async<Jobs>| jobs.accepted.len() - jobs.done.len();

    let run = |shop: Shop, property| {
        let report = shop.sweep().properties([property]).shrink_runs(0).report();
        (report.violation.is_some(), EVALUATIONS.swap(0, Relaxed))
    };

    // Jobs of the slow shop still wait when its client stops, so the answer must change.
    for (shop, is_stuck) in
        [(Shop { work: milliseconds(600), ..SHOP }, false), (Shop { skips: 3, ..SHOP }, true)]
    {
        let (plain, all) = run(shop, Property::converges("no job waits", holds));
        let (cached, fewer) = run(shop, Property::converges_on("no job waits", waiting, holds));
        assert_eq!([plain, cached], [is_stuck; 2]);
        assert!(fewer < all, "{fewer} of {all}");
    }
}

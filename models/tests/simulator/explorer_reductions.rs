//! Compares reduced searches with complete ones: the verdicts are equal. Pins the numbers of states.

use netsplit::explorer::{Bound, Exploration, Explored, Messages, Verdict};
use netsplit::prelude::*;
use netsplit_models::two_phase::{self, ResourceManager, ResourceState, TransactionManager};

fn two_phase(resources: usize) -> Exploration<'static> {
    netsplit::explore(move |seed| two_phase::cluster(resources, seed))
        .messages(Messages::Set)
        .always("consistent", two_phase::consistent)
}

fn symmetric(search: Exploration<'_>) -> Exploration<'_> {
    search.symmetric("resource").renaming::<ResourceManager>().renaming::<TransactionManager>()
}

fn is_violated(explored: &Explored) -> bool {
    matches!(explored.verdict, Verdict::Violated(_))
}

/// Permutations of the resource managers reduce 288 and 8,832 states to 80 and 314. (Stateright reports 665 instead
/// of 314, because its representatives are not unique.)
#[test]
fn two_phase_has_80_and_314_orbits() {
    for resources in 1..=5 {
        let all = two_phase(resources).run();
        let reduced = symmetric(two_phase(resources)).run();
        assert_eq!((&all.verdict, all.depth), (&reduced.verdict, reduced.depth), "{resources}");
        let orders: usize = (1..=resources).product();
        assert!(reduced.distinct <= all.distinct && all.distinct <= orders * reduced.distinct, "{resources}");
        match resources {
            3 => assert_eq!((all.distinct, reduced.distinct), (288, 80)),
            5 => assert_eq!((all.distinct, reduced.distinct), (8_832, 314)),
            _ => {}
        }
    }
}

#[test]
fn symmetry_preserves_violations_and_the_length_of_their_paths() {
    type Broken = fn(&World) -> bool;
    fn count(world: &World, state: ResourceState) -> usize {
        world.each::<ResourceManager>().filter(|resource| resource.state == state).count()
    }
    let broken: [Broken; 3] = [
        |world| count(world, ResourceState::Aborted) < 2,
        |world| count(world, ResourceState::Committed) == 0,
        |world| count(world, ResourceState::Prepared) < 3 || count(world, ResourceState::Committed) == 0,
    ];
    for (number, broken) in broken.into_iter().enumerate() {
        for threads in [1, 3] {
            let all = two_phase(4).always("broken", broken).threads(threads).run();
            let reduced = symmetric(two_phase(4)).always("broken", broken).threads(threads).run();
            assert_eq!(is_violated(&all), is_violated(&reduced), "{number}");
            if let (Verdict::Violated(all), Verdict::Violated(reduced)) = (&all.verdict, &reduced.verdict) {
                assert_eq!(all.steps.len(), reduced.steps.len(), "{number}");
            }
        }
    }
}

#[test]
#[should_panic(expected = "symmetric: call `renaming` for the process of n2 (manager)")]
fn a_process_without_a_renaming_is_rejected() {
    let _ = two_phase(2).symmetric("resource").renaming::<ResourceManager>().run();
}

/// Eventual properties are checked in all 8,832 states instead of 314 orbits.
#[test]
fn the_search_for_eventual_properties_respects_the_bounds() {
    let search = || symmetric(two_phase(5)).eventually("all decide", two_phase::all_decided);
    let found = search().run();
    assert_eq!((&found.verdict, found.stopped, found.distinct), (&Verdict::Holds, None, 314));
    let stopped = |search: Exploration<'_>| search.run().stopped;
    assert_eq!(stopped(search().max_states(400)), Some(Bound::States));
    let before = symmetric(two_phase(5)).run().bytes;
    assert_eq!(stopped(search().max_memory(before + (1 << 16))), Some(Bound::Memory));
    assert_eq!(stopped(search().watch(|progress| progress.depth > 0)), Some(Bound::Interrupted));
}

#[test]
fn symmetry_has_no_effect_on_more_than_eight_nodes() {
    let few = |search: Exploration<'_>| search.max_depth(3).threads(1).run();
    assert_eq!(few(symmetric(two_phase(9))), few(two_phase(9)));
    assert!(few(symmetric(two_phase(8))).distinct < few(two_phase(8)).distinct);
}

// ---- Partial orders ----

/// Updates a checksum with each number that it receives, and sends a number on to the next stage.
#[derive(Clone, Debug, Hash)]
struct Stage {
    next: Option<NodeId>,
    begins: u32,
    sum: u32,
}

impl Process for Stage {
    type Message = u32;
    type Timer = u32;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        (0..self.begins).for_each(|number| ctx.set_timer(number, seconds(1)));
    }

    fn on_message(&mut self, _: NodeId, number: u32, ctx: &mut Context<Self>) {
        self.sum = self.sum * 3 % 7 + number;
        if let Some(next) = self.next {
            ctx.send(next, number + self.sum % 2);
        }
    }

    fn on_timer(&mut self, number: u32, ctx: &mut Context<Self>) {
        ctx.send(ctx.id(), number);
    }
}

/// Creates a stage for each element: the index of the next stage, and the number of initial messages.
fn pipes(nexts: Vec<(Option<usize>, u32)>) -> Exploration<'static> {
    netsplit::explore(move |seed| {
        let mut sim = Simulation::new(seed);
        for (next, begins) in nexts {
            sim.add("stage", Stage { next: next.map(NodeId::new), begins, sum: 0 });
        }
        sim
    })
    .max_states(300_000)
}

fn random_pipes(seed: u64) -> Vec<(Option<usize>, u32)> {
    let draw =
        |place: u64, below: u64| (netsplit::process::fingerprint(&(seed, place)) as u64 % below) as usize;
    let count = 2 + draw(0, 3);
    let next = |at: usize| {
        // Only later stages, so that there is no cycle.
        let next = at + 1 + draw(1 + at as u64, 3);
        (next < count).then_some(next)
    };
    (0..count).map(|at| (next(at), draw(20 + at as u64, 3) as u32)).collect()
}

#[test]
fn the_reduced_search_finds_the_same_violations_of_single_nodes() {
    let (mut all, mut left, mut violated) = (0, 0, 0);
    for seed in 0..40 {
        for sum in [2, 3, 4, 6] {
            let search =
                || pipes(random_pipes(seed)).always_of_each("not it", move |stage: &Stage| stage.sum != sum);
            let (whole, reduced) = (search().run(), search().reduced().threads(1).run());
            let is = |explored: &Explored| matches!(explored.verdict, Verdict::Violated(_));
            assert_eq!(is(&whole), is(&reduced), "seed {seed}, sum {sum}: {:?}", random_pipes(seed));
            assert_eq!(search().reduced().threads(3).run(), reduced, "seed {seed}");
            violated += usize::from(is(&whole));
            if !is(&whole) {
                (all, left) = (all + whole.distinct, left + reduced.distinct);
            }
        }
    }
    assert!((20..140).contains(&violated), "{violated} of 160 are violated");
    assert!(left * 2 < all, "{left} of {all} states are left");
}

/// Takes steps forever, without messages.
#[derive(Clone, Debug, Hash)]
struct Spinner(bool);

impl Process for Spinner {
    type Message = u32;
    type Timer = ();
    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), seconds(1));
    }
    fn on_message(&mut self, _: NodeId, _: u32, _: &mut Context<Self>) {}
    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.0 = !self.0;
        ctx.set_timer((), seconds(1));
    }
}

#[test]
fn a_node_that_never_stops_does_not_postpone_the_others_forever() {
    let search = || {
        let both = |seed| {
            let mut sim = Simulation::new(seed);
            sim.add("spinner", Spinner(false));
            sim.add("stage", Stage { next: None, begins: 2, sum: 0 });
            sim
        };
        netsplit::explore(both).always_of_each("small", |stage: &Stage| stage.sum < 3)
    };
    assert!(matches!(search().run().verdict, Verdict::Violated(_)));
    assert!(matches!(search().reduced().run().verdict, Verdict::Violated(_)));
}

/// Independent nodes are searched one after the other.
#[test]
fn four_independent_nodes_have_136_instead_of_10000_states() {
    let small = |search: Exploration<'static>| search.always_of_each("small", |stage: &Stage| stage.sum < 99);
    let pairs = || small(pipes([(None, 2)].repeat(4)));
    let (whole, reduced) = (pairs().run(), pairs().reduced().run());
    assert_eq!((&whole.verdict, &reduced.verdict), (&Verdict::Holds, &Verdict::Holds));
    assert_eq!((whole.distinct, reduced.distinct), (10_000, 136));
}

#[test]
#[should_panic(expected = "reduced: `consistent` reads whole states")]
fn a_property_that_a_reduction_may_not_preserve_is_rejected() {
    let _ = two_phase(2).reduced().run();
}

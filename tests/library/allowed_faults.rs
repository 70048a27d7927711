//! Every search strategy keeps to the nodes and links to which a nemesis is limited.

use netsplit::check::Property;
use netsplit::check::shrink::{Case, Options};
use netsplit::fault::{Change, Fault};
use netsplit::internal::experiment::{End, Experiment, Trial};
use netsplit::internal::faults::FaultSchedule;
use netsplit::nemesis::{self, Kind, Nemesis};
use netsplit::prelude::*;
use netsplit::simulation::Engine;
use netsplit::simulation::time::Time;
use netsplit_tests::sized;
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use std::collections::BTreeSet;

/// The last node is a client.
const NODES: usize = 4;

fn nodes() -> Vec<NodeId> {
    (0..NODES).map(NodeId::new).collect()
}

/// Sends the number of each tick to all others.
#[derive(Clone, Debug, Default, Hash)]
struct Peer {
    ticks: u32,
    heard: [u32; NODES],
    has_restarted: bool,
    has_gap: bool,
}

impl Process for Peer {
    type Message = u32;
    type Timer = ();

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer((), milliseconds(20));
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.has_restarted = true;
        self.on_start(ctx);
    }

    fn on_message(&mut self, from: NodeId, tick: u32, _: &mut Context<Self>) {
        self.has_gap |= tick > self.heard[from.index()] + 1;
        self.heard[from.index()] = tick;
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<Self>) {
        self.ticks += 1;
        let own = ctx.id();
        nodes().into_iter().filter(|node| *node != own).for_each(|node| ctx.send(node, self.ticks));
        self.on_start(ctx);
    }
}

fn experiment(
    nemesis: &Nemesis,
    holds: impl Fn(&World) -> bool + Send + Sync + 'static,
) -> Experiment<'static> {
    Experiment {
        scenario: Box::new(|seed| {
            let mut sim = Simulation::new(seed);
            sim.set_delay(milliseconds(1));
            sim.add_group("peer", NODES - 1, |_, _| Peer::default());
            sim.add_clients("client", 1, |_, _| Peer::default());
            sim.into()
        }),
        faults: FaultSchedule {
            nemesis: Some(nemesis.clone().until(milliseconds(300))),
            ..Default::default()
        },
        properties: vec![Property::always("it holds", holds)],
        promises: Vec::new(),
        end: End::At(Time::ZERO + milliseconds(300)),
    }
}

/// Returns what a case does to each node and each link.
fn effects(case: &Case) -> BTreeSet<(&'static str, BTreeSet<NodeId>)> {
    let mut effects = BTreeSet::new();
    for fault in case.faults.iter().map(|interval| &interval.fault) {
        let (what, one, other) = match fault.clone() {
            Fault::Partition(links) => ("loss", links.from, links.to),
            Fault::SlowLinks { links, .. } => ("delay", links.from, links.to),
            Fault::Crash(node) => ("crash", vec![node], vec![node]),
            Fault::Kill(node) => ("kill", vec![node], vec![node]),
            Fault::JumpClock { node, .. } => ("jump", vec![node], vec![node]),
            Fault::DriftClock { node, .. } => ("drift", vec![node], vec![node]),
            other => ("other", other.nodes(), other.nodes()),
        };
        effects.extend(one.iter().flat_map(|from| other.iter().map(|to| (what, [*from, *to].into()))));
    }
    for edit in case.edits.iter().filter(|edit| edit.change != Change::Delay(milliseconds(1))) {
        let what = if edit.change == Change::Drop { "loss" } else { "delay" };
        effects.insert((what, [edit.address.from, edit.address.to].into()));
    }
    effects
}

/// Pauses and unlimited slow links are left out, since they allow delays that no seed has.
fn nemeses() -> impl Strategy<Value = Nemesis> {
    use Kind::*;
    let kinds = select(vec![
        Crashes,
        Kills,
        Partitions,
        Halves,
        Isolations,
        Flapping,
        SlowLinks,
        ClockJumps,
        ClockDrifts,
    ]);
    let part = (kinds, subsequence(nodes(), 0..NODES), 0..4).prop_map(|(kind, victims, limit)| match limit {
        0 if kind != SlowLinks => Nemesis::of(kind),
        _ => Nemesis::of(kind).among("some", &victims, &nodes()),
    });
    let mixed = prop::collection::vec(part, 1..4)
        .prop_map(|parts| parts.into_iter().reduce(Nemesis::and).expect("a part"));
    prop_oneof![9 => mixed, 1 => Just(nemesis::for_programs(&nodes()[..2], &nodes()[2..]))]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sized(6, 32)))]

    /// The oracle is the plans of many seeds. The properties are false, so that the strategies return their runs.
    #[test]
    fn strategies_hit_only_what_some_seed_hits(nemesis in nemeses(), first in 0..1_000u64) {
        let ticking = experiment(&nemesis, |world| world.each::<Peer>().all(|peer| peer.ticks < 6));
        let mut allowed = BTreeSet::new();
        for seed in 0..400 {
            let trial = Trial { limit: Time::ZERO, ..Trial::of(seed) };
            let run = ticking.run(&trial, &mut Engine::detach_all).expect("a run");
            allowed.extend(effects(&Case::new(seed, &run.plan, &[])));
        }

        let mut found = Vec::new();
        let spread = ticking.spread(0);
        for seed in first..first + 12 {
            found.extend(ticking.walk(seed..seed + 20, 1, &|| true));
            found.extend(spread.as_ref().and_then(|spread| spread.search(seed..seed + 1, 1, &|| true)));
        }
        prop_assert!(!found.is_empty());
        for is_bad in [|peer: &Peer| peer.has_restarted, |peer: &Peer| peer.has_gap] {
            let holds = move |world: &World| !world.each::<Peer>().any(is_bad);
            found.extend(experiment(&nemesis, holds).opening(1_000, 1));
        }

        for (case, _) in found {
            prop_assert_eq!(&effects(&case) - &allowed, BTreeSet::new(), "{}", case);
        }
    }
}

#[test]
fn exhaustive_search_crashes_the_node_that_it_may() {
    let victim = NodeId::new(2);
    let nemesis = nemesis::crashes().among("one", &[victim], &nodes());
    let experiment = experiment(&nemesis, |world| world.each::<Peer>().all(|peer| !peer.has_restarted));

    let (case, _) = experiment.opening(1_000, 1).expect("a violation");
    assert_eq!(effects(&case), [("crash", [victim].into())].into());
}

#[test]
fn shrinking_does_not_replace_two_faults_by_a_forbidden_one() {
    let [first, second] = [0, 1].map(NodeId::new);
    let shrunk = |victims: &[NodeId]| {
        let nemesis = nemesis::crashes().among("some", victims, &nodes()).and(nemesis::pauses());
        let experiment = experiment(&nemesis, move |world| {
            let has_restarted = |node| {
                world.nodes_of::<Peer>().any(|peer| {
                    peer.id() == node && world.get::<Peer>(peer).is_some_and(|it| it.has_restarted)
                })
            };
            !(has_restarted(second) || has_restarted(first) && world.is_paused(second))
        });
        let case: Case =
            "seed 0\ncrash n0 at 10ms until 30ms\npause n1 at 20ms until 40ms".parse().expect("a case");
        let run = experiment.run(&Trial::case(&case), &mut Engine::detach_all).expect("a run");
        let shrunk = experiment.shrink(&case, &run.checks[0], Options::default(), &|_| {}, &|| false);
        effects(&shrunk.expect("it fails again").case)
    };

    let crash = ("crash", [second].into());
    assert!(shrunk(&[first, second]).contains(&crash));
    assert!(!shrunk(&[first]).contains(&crash));
}

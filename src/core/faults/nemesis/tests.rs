//! Tests of the plans that each kind of nemesis draws.

use super::*;
use crate::base::time::{Time, milliseconds};
use crate::faults::fault::{Fault, FaultPlan};
use std::collections::{BTreeMap, BTreeSet};

fn nodes(count: usize) -> Vec<NodeId> {
    (0..count).map(NodeId::new).collect()
}

fn plan(nemesis: &Nemesis, seed: u64, count: usize) -> FaultPlan {
    nemesis.draw(&Random::new(seed), &nodes(count)).plan
}

fn all() -> Nemesis {
    let partitions = partitions().and(halves()).and(isolations()).and(one_way_partitions());
    let shapes = partitions.and(majorities_ring()).and(bridges()).and(flapping());
    shapes.and(crashes()).and(pauses()).and(clock_jumps()).and(clock_drifts()).and(slow_links())
}

/// Returns, for each time at which a partition begins, the nodes from which each node receives messages, itself
/// included.
fn senders(nemesis: &Nemesis, seed: u64, count: usize) -> Vec<BTreeMap<NodeId, BTreeSet<NodeId>>> {
    let mut cuts: BTreeMap<Time, Vec<_>> = BTreeMap::new();
    for planned in plan(nemesis, seed, count).iter() {
        if let Fault::Partition(links) = &planned.fault {
            cuts.entry(planned.at).or_default().push(links.clone());
        }
    }
    let senders_to = |cuts: &[crate::network::links::Links], node: NodeId| {
        let reaches = |from: &NodeId| !cuts.iter().any(|links| links.contains(*from, node));
        nodes(count).into_iter().filter(reaches).collect()
    };
    let of = |cuts: Vec<_>| nodes(count).into_iter().map(|node| (node, senders_to(&cuts, node))).collect();
    cuts.into_values().map(of).collect()
}

/// Asserts that `expected` holds for every partition that `nemesis` draws for clusters of these sizes.
fn assert_partitions(
    nemesis: &Nemesis,
    sizes: std::ops::Range<usize>,
    expected: impl Fn(&BTreeMap<NodeId, BTreeSet<NodeId>>, usize) -> bool,
) {
    for count in sizes {
        let partitions: Vec<_> = (0..20).flat_map(|seed| senders(nemesis, seed, count)).collect();
        assert!(partitions.len() > 20, "{count}: {}", partitions.len());
        for partition in partitions {
            assert!(expected(&partition, count), "{count}: {partition:?}");
        }
    }
}

#[test]
fn every_fault_is_repaired_by_the_end_and_equal_seeds_give_equal_plans() {
    let nemesis = all().until(seconds(10));
    for seed in 0..100 {
        let plan = plan(&nemesis, seed, 5);
        assert_eq!(plan, self::plan(&nemesis, seed, 5));
        let mut repairs = Vec::new();
        for planned in plan.iter() {
            assert!(planned.at <= Time::ZERO + seconds(10));
            assert_eq!(planned.fault.flaw(), None);
            match planned.fault.repair() {
                Some(repair) => repairs.push(repair),
                None => {
                    let index = repairs.iter().position(|repair| *repair == planned.fault);
                    repairs.remove(index.expect("a repair follows its fault"));
                }
            }
        }
        assert_eq!(repairs, []);
    }
    assert_ne!(plan(&nemesis, 0, 5), plan(&nemesis, 1, 5));
}

#[test]
fn adding_a_kind_does_not_change_the_faults_of_other_kinds() {
    for seed in 0..20 {
        let alone = plan(&partitions(), seed, 5);
        for both in [all().and(crashes()), all()] {
            // Some seeds leave the kind out.
            let is_chosen =
                both.draw(&Random::new(seed), &nodes(5)).origins.iter().any(|it| it.name == "partitions");
            let both = plan(&both, seed, 5);
            assert!(!is_chosen || alone.iter().all(|fault| both.iter().any(|other| other == fault)));
        }
    }
}

#[test]
fn each_seed_uses_a_part_of_the_kinds_and_the_next_one_the_others() {
    let kinds = |seed| -> BTreeSet<String> {
        let drawn = all().draw(&Random::new(seed), &nodes(5));
        drawn.origins.into_iter().map(|origin| origin.name).collect()
    };
    let mut sizes = BTreeSet::new();
    for pair in 0..50 {
        let (one, other) = (kinds(2 * pair), kinds(2 * pair + 1));
        assert!(
            one.is_disjoint(&other) && one.len() + other.len() == all().actions.len(),
            "{one:?} {other:?}"
        );
        sizes.insert(one.len());
    }
    assert!(sizes.len() > 4, "{sizes:?}");
}

/// Returns how long each fault lasts, and how long the pause before it is.
fn spans(nemesis: &Nemesis) -> Vec<(Duration, Duration)> {
    let mut spans = Vec::new();
    for seed in 0..50 {
        let mut ended = Time::ZERO;
        for pair in plan(nemesis, seed, 5).iter().collect::<Vec<_>>().chunks(2) {
            spans.push((pair[1].at - pair[0].at, pair[0].at - ended));
            ended = pair[1].at;
        }
    }
    spans
}

#[test]
fn short_and_long_faults_are_mixed() {
    let spans = spans(&crashes());
    for within in [1..10, 10..100, 100..2_000] {
        let is_within = |span: &Duration| within.contains(&span.as_millis());
        let share = spans.iter().filter(|(span, _)| is_within(span)).count() * 100 / spans.len();
        assert!((20..50).contains(&share), "{within:?} ms: {share} %");
    }
}

#[test]
fn faults_last_as_long_and_come_as_often_as_they_should() {
    let spans = spans(&crashes().lasting(milliseconds(2)..=milliseconds(30)).every(milliseconds(200)));
    // The last fault of a plan may be cut short.
    let as_asked = spans.iter().filter(|(span, _)| (2..=30).contains(&span.as_millis())).count();
    assert!(as_asked >= spans.len() - 50, "{as_asked} of {}", spans.len());
    let pauses: Duration = spans.iter().map(|(_, pause)| *pause).sum();
    assert!((180..220).contains(&(pauses / spans.len() as u32).as_millis()), "{pauses:?}");
}

#[test]
#[should_panic(expected = "the shorter one first")]
fn a_range_that_is_empty_is_refused() {
    let _ = crashes().lasting(milliseconds(2)..=milliseconds(1));
}

#[test]
fn every_kind_draws_faults_of_its_kind() {
    for Action { kind, .. } in all().actions {
        let plan = plan(&Nemesis::of(kind), 1, 5);
        let mut faults = plan.iter().filter_map(|planned| planned.fault.kind()).peekable();
        assert!(faults.peek().is_some() && faults.all(|fault| fault == kind.fault()), "{kind:?}");
        // A single node has no links that could be cut or slow.
        let single_node = self::plan(&Nemesis::of(kind), 1, 1);
        let needs_links = matches!(kind.fault(), FaultKind::Partition | FaultKind::SlowLinks);
        assert_eq!(single_node.is_empty(), needs_links, "{kind:?}");
    }
}

#[test]
fn in_a_majorities_ring_each_node_receives_from_a_different_majority() {
    assert_partitions(&majorities_ring(), 3..10, |partition, count| {
        let majorities: BTreeSet<_> = partition.values().collect();
        let own =
            partition.iter().all(|(node, senders)| senders.contains(node) && senders.len() == count / 2 + 1);
        own && majorities.len() == count
    });
    // With an odd majority, all connections are mutual.
    assert_partitions(&majorities_ring(), 5..6, |partition, _| {
        partition.iter().all(|(node, senders)| senders.iter().all(|other| partition[other].contains(node)))
    });
}

#[test]
fn a_bridge_is_connected_to_all_nodes_and_the_halves_are_not_connected() {
    assert_partitions(&bridges(), 3..10, |partition, count| {
        let bridge: Vec<_> = partition.iter().filter(|(_, senders)| senders.len() == count).collect();
        let sides: BTreeSet<_> = partition.values().filter(|senders| senders.len() < count).collect();
        let [(bridge, _)] = bridge[..] else { return false };
        let [one, other] = sides.into_iter().collect::<Vec<_>>()[..] else { return false };
        one.len().abs_diff(other.len()) <= 1 && one.intersection(other).eq([bridge])
    });
}

#[test]
fn halves_differ_by_at_most_one_node_and_are_not_connected() {
    for nemesis in [halves(), flapping()] {
        assert_partitions(&nemesis, 2..10, |partition, count| {
            let sides: BTreeSet<_> = partition.values().collect();
            let [one, other] = sides.into_iter().collect::<Vec<_>>()[..] else { return false };
            one.is_disjoint(other) && one.len() + other.len() == count && one.len().abs_diff(other.len()) <= 1
        });
    }
}

#[test]
fn isolations_cut_off_one_node_and_one_way_partitions_cut_one_direction() {
    assert_partitions(&isolations(), 3..8, |partition, count| {
        partition.values().filter(|senders| senders.len() == 1).count() == 1
            && partition.values().filter(|senders| senders.len() == count - 1).count() == count - 1
    });
    assert_partitions(&one_way_partitions(), 2..8, |partition, count| {
        let all = partition.values().filter(|senders| senders.len() == count).count();
        let half = partition.values().filter(|senders| senders.len() == count - all).count();
        all + half == count && all.abs_diff(half) <= 1
    });
}

#[test]
fn flapping_repeats_the_same_partition_several_times() {
    for seed in 0..20 {
        let plan = plan(&flapping(), seed, 5);
        let cuts: Vec<_> = plan.iter().filter(|planned| planned.fault.kind().is_some()).collect();
        let repetitions = cuts.chunk_by(|one, other| one.fault == other.fault).map(<[_]>::len);
        assert!(repetitions.clone().all(|times| times >= 4), "{:?}", repetitions.collect::<Vec<_>>());
        // Partitions and repairs alternate.
        let cuts: Vec<bool> = plan.iter().map(|planned| planned.fault.kind().is_some()).collect();
        assert!(cuts.chunks(2).all(|pair| pair == [true, false]), "{plan}");
    }
}

#[test]
fn clocks_jump_and_drift_in_both_directions_and_by_all_magnitudes() {
    let drawn = |nemesis: &Nemesis| -> Vec<String> {
        let plans = (0..200).map(|seed| plan(nemesis, seed, 3));
        plans
            .flat_map(|plan| plan.iter().map(|planned| planned.fault.to_string()).collect::<Vec<_>>())
            .collect()
    };
    let (jumps, drifts) = (drawn(&clock_jumps()), drawn(&clock_drifts()));
    for [sign, unit] in [["+", "s"], ["-", "s"], ["+", "ms"], ["-", "ms"]] {
        assert!(jumps.iter().any(|fault| fault.contains(sign) && fault.ends_with(unit)), "{sign}{unit}");
    }
    for sign in ["+", "-"] {
        let sizes = drifts.iter().filter_map(|fault| fault.split_once(sign)?.1.strip_suffix("ppm"));
        let sizes: Vec<u32> = sizes.map(|size| size.parse().expect("a number")).collect();
        assert!(sizes.iter().any(|size| *size < 1_000) && sizes.iter().any(|size| *size > 100_000));
        assert!(sizes.iter().all(|size| (100..409_600).contains(size)));
    }
}

#[test]
fn drifts_come_close_to_their_bound_and_never_exceed_it() {
    let nemesis = clock_drifts().max_drift(500);
    let mut drifts = BTreeSet::new();
    for plan in (0..50).map(|seed| plan(&nemesis, seed, 3)) {
        drifts.extend(plan.iter().filter_map(|planned| match planned.fault {
            Fault::DriftClock { parts_per_million, .. } => Some(parts_per_million),
            _ => None,
        }));
    }
    assert_eq!((drifts.first(), drifts.last()), (Some(&-500), Some(&500)));
}

#[test]
fn aimed_faults_hit_their_target_instead_of_the_drawn_node() {
    let target = NodeId::new(3);
    for nemesis in [crashes(), pauses(), isolations(), clock_jumps(), clock_drifts(), slow_links()] {
        let plain = plan(&nemesis, 1, 5);
        let drawn = nemesis.at("leader").draw(&Random::new(1), &nodes(5));
        assert!(drawn.plan.is_empty() && drawn.aimed.len() > 1);
        let times = plain.iter().filter(|planned| planned.fault.kind().is_some()).map(|planned| planned.at);
        assert!(drawn.aimed.iter().map(|fault| fault.at).eq(times));
        for fault in drawn.aimed {
            let hit = fault.hitting(target);
            assert_eq!((hit.nodes()[0], hit.flaw()), (target, None));
            let all: BTreeSet<NodeId> = hit.nodes().into_iter().collect();
            assert_eq!(all.len(), fault.fault.nodes().len());
        }
    }
}

#[test]
#[should_panic(expected = "halves cannot be aimed")]
fn halves_cannot_be_aimed() {
    let _ = halves().at("leader");
}

#[test]
fn programs_get_few_faults_and_often_a_distant_node() {
    let (all, whole) = (nodes(2), Duration::from_secs(10));
    let nemesis = for_programs(&all[..1], &all[1..]).without(missing_names().and(stalls())).until(whole);
    let has_distant_node = |seed: &u64| {
        let drawn = nemesis.draw(&Random::new(*seed), &all);
        assert!((2..=7).contains(&drawn.origins.len()), "seed {seed}: {}", drawn.plan);
        assert!(drawn.plan.iter().all(|fault| fault.at <= Time::ZERO + whole));
        drawn.origins.iter().any(|it| it.name == "slow_links" && it.at == Time::ZERO)
    };
    assert_eq!((0..30).filter(has_distant_node).count(), 20);
}

#[test]
fn the_nemesis_for_programs_finds_the_servers_and_clients_itself() {
    let all = nodes(4);
    let (servers, clients) = all.split_at(3);
    assert_eq!(programs().with_clients(all.iter().copied(), servers, false), for_programs(servers, clients));
}

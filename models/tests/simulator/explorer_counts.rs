//! Compares the numbers of distinct states of small models with those of other model checkers. (TwoPhase is in
//! `published_state_counts.rs`.)

use netsplit::explorer::{Bound, Explored, Messages, Verdict};
use netsplit::process::Value;
use netsplit::simulation::Simulation;
use netsplit_models::counting::register::{Message, linearizable};
use netsplit_models::counting::{
    abd, alternating_bit, die_hard, register, ring_election, single_decree, termination,
};
use netsplit_tests::is_full;

/// Searches with the states and steps of Stateright: a state consists of the servers, the clients, the multiset of
/// messages in flight, and the history of operations. Each step is a delivery that has an effect.
fn as_stateright<I: Value>(scenario: impl FnOnce(u64) -> Simulation<Message<I>>) -> Explored {
    netsplit::explore(scenario)
        .idle_deliveries(false)
        .max_states(5_000_000)
        .always_of_history("linearizable", linearizable)
        .run()
}

fn steps(explored: &Explored) -> &[String] {
    match &explored.verdict {
        Verdict::Violated(path) => &path.steps,
        other => panic!("{other:?}"),
    }
}

/// Stateright, `examples/single-copy-register.rs`.
#[test]
fn a_single_copy_has_93_states_and_two_copies_are_no_register() {
    let explored = as_stateright(|seed| register::single_copies(1, 2, seed));
    explored.assert_holds();
    assert_eq!(explored.distinct, 93);

    let explored = as_stateright(|seed| register::single_copies(2, 2, seed));
    assert_eq!(steps(&explored).len(), 4, "{explored:?}");
}

/// Stateright, `examples/linearizable-register.rs`.
#[test]
fn a_register_on_a_majority_has_544_states_and_is_linearizable() {
    let explored = as_stateright(|seed| abd::cluster(2, 2, seed));
    explored.assert_holds();
    assert_eq!(explored.distinct, 544);
}

/// Stateright, `examples/paxos.rs`.
#[test]
fn single_decree_paxos_has_16668_states_and_is_linearizable() {
    let explored = as_stateright(|seed| single_decree::cluster(3, 2, seed));
    explored.assert_holds();
    assert_eq!(explored.distinct, 16_668);
}

/// TLA+ examples. A state is the contents of the two jugs. Steps without an effect count as generated states.
#[test]
fn die_hard_has_16_states_and_97_steps_to_them() {
    let explored = netsplit::explore(|seed| die_hard::jugs(3, 5, seed)).run();
    assert_eq!((explored.distinct, explored.generated, explored.depth), (16, 97, 8));

    let measured = netsplit::explore(|seed| die_hard::jugs(3, 5, seed))
        .always("nobody measures four gallons", |world| {
            world.each::<die_hard::Jugs>().all(|jugs| jugs.big != 4)
        })
        .run();
    assert_eq!(steps(&measured).len(), 6, "{measured:?}");
}

/// With jugs of coprime sizes `a` and `b` every amount can be measured. One jug is always empty or full, which makes
/// 2 (a + b) states.
#[test]
fn die_hard_has_two_states_for_each_gallon() {
    for (small, big) in [(1, 2), (2, 3), (3, 7), (5, 8), (9, 10)] {
        let explored = netsplit::explore(|seed| die_hard::jugs(small, big, seed)).run();
        assert_eq!(explored.distinct as u32, 2 * (small + big), "{small} and {big}");
    }
}

/// Links are ordered. In a run, up to two messages are lost and two duplicated, and the sender's timer fires up to
/// three times.
fn alternating_bit(looks: bool) -> Explored {
    netsplit::explore(|seed| alternating_bit::pair(3, looks, seed))
        .messages(Messages::Ordered)
        .drops(2)
        .duplicates(2)
        .timers(3)
        .always("each once and in order", alternating_bit::in_order)
        .run()
}

#[test]
fn the_alternating_bit_protocol_is_correct_and_needs_the_bit_and_ordered_links() {
    alternating_bit(true).assert_holds();
    let explored = alternating_bit(false);
    assert_eq!(steps(&explored).len(), 3, "{explored:?}");
    let unordered = netsplit::explore(|seed| alternating_bit::pair(3, true, seed))
        .timers(1)
        .always("each once and in order", alternating_bit::in_order)
        .run();
    assert!(steps(&unordered).len() > 3, "{unordered:?}");
}

#[test]
fn a_ring_elects_only_the_greatest_node_if_nodes_discard_smaller_identities() {
    for identities in [&[1, 2, 3, 4][..], &[4, 3, 2, 1], &[2, 4, 1, 3], &[7]] {
        let explored = netsplit::explore(|seed| ring_election::ring(identities, true, seed))
            .always("only the greatest", ring_election::only_the_greatest)
            .reachable("somebody", ring_election::somebody)
            .run();
        explored.assert_holds();
    }
    let explored = netsplit::explore(|seed| ring_election::ring(&[1, 2, 3], false, seed))
        .always("only the greatest", ring_election::only_the_greatest)
        .run();
    assert_eq!(steps(&explored).len(), 3, "{explored:?}");
}

/// The states are those of `EWD840.tla`: which nodes are active and which are black, and the position and colour of
/// the token. With three nodes there are 4^3 x 3 initial states.
#[test]
fn termination_is_detected_correctly_only_with_colours() {
    let search = |count, blackens| {
        netsplit::explore(move |seed| termination::ring(count, blackens, seed))
            .always("a detected termination is real", termination::sound)
            .reachable("it is detected", |world| {
                world.each::<termination::Ring>().any(termination::Ring::detected)
            })
            .run()
    };
    let explored = search(3, true);
    explored.assert_holds();
    assert_eq!(explored.distinct, 302);
    assert!(steps(&search(3, false)).len() > 3);
    // With six, there are 4^6 x 6.
    if is_full() {
        let explored = search(6, true);
        explored.assert_holds();
        assert_eq!(explored.distinct, 36_990);
    }
}

/// A bound below the number of initial states is reached, and no property is violated.
#[test]
fn more_random_outcomes_than_the_bound_on_states_are_no_violation() {
    let search = netsplit::explore(|seed| termination::ring(6, true, seed)).max_states(20_000);
    let explored = search.always("a detected termination is real", termination::sound).run();
    assert_eq!((explored.verdict, explored.stopped), (Verdict::Unknown, Some(Bound::States)));
}

#[test]
fn a_search_that_reaches_a_bound_has_no_verdict() {
    let explored = netsplit::explore(|seed| single_decree::cluster(3, 2, seed)).max_states(1_000).run();
    assert_eq!((explored.verdict, explored.stopped), (Verdict::Unknown, Some(Bound::States)));
}

//! How many steps the checkers take. A step visits one configuration, so the numbers do not depend on the machine.
//! Update them after a change of the search if it is worth its price.

use super::Searched;
use super::generator::{Numbers, Shape, altered, generate};
use super::objects::{Object, Visit, each_object};
use netsplit::checker::history::History;
use netsplit::checker::specifications::{Counter, CounterOperation, CounterResponse};
use netsplit::checker::{
    Budget, Specification, Verdict, is_linearizable, linearizable, sequentially_consistent,
};
use netsplit::process::Outcome;

/// Returns the smallest step limit under which `check` knows the verdict.
fn steps(check: impl Fn(&Budget<'_>) -> Option<bool>) -> u64 {
    let is_enough = |steps| check(&Budget { steps, ..Budget::default() }).is_some();
    let (mut too_few, mut enough) = (0, 1);
    while enough < 4_000 && !is_enough(enough) {
        (too_few, enough) = (enough, 2 * enough);
    }
    while enough - too_few > 1 {
        let middle = (too_few + enough) / 2;
        if is_enough(middle) { enough = middle } else { too_few = middle }
    }
    enough
}

/// The sums over some random histories: of linearizable ones, of the same with one altered response, and of the checks
/// for sequential consistency. The last number is the sum of the indices of all operations in witnesses.
const STEPS: [(&str, [u64; 4]); 20] = [
    ("a register of few values", [63, 69, 170, 0]),
    ("a register of many values", [53, 134, 233, 89]),
    ("a register that is compared", [47, 40, 55, 35]),
    ("keys and values", [46, 70, 489, 34]),
    ("a text of few parts", [68, 58, 571, 6]),
    ("a list", [48, 32, 223, 17]),
    ("the store", [47, 130, 238, 22]),
    ("a counter", [52, 52, 241, 16]),
    ("a counter that returns its value", [54, 38, 70, 69]),
    ("a set", [39, 36, 79, 24]),
    ("a set that is read", [40, 31, 131, 24]),
    ("a set that only grows", [66, 89, 538, 22]),
    ("a queue of different values", [314, 1150, 5286, 162]),
    ("a queue of few values", [68, 302, 165, 76]),
    ("a stack", [71, 1269, 2411, 132]),
    ("a priority queue", [68, 191, 295, 68]),
    ("a mutex", [46, 71, 145, 237]),
    ("a bank", [31, 51, 108, 35]),
    ("a log", [35, 16, 35, 64]),
    ("a log that returns no index", [56, 50, 3630, 30]),
];

struct Count(Vec<(String, [u64; 4])>);

impl Visit for Count {
    fn visit<S: Specification + Clone>(&mut self, name: &str, object: &Object<S>) {
        let searched = Searched(object.specification.clone());
        let mut sums = [0; 4];
        for seed in 0..6 {
            let mut numbers = Numbers(seed);
            let shape = Shape { clients: 5, operations: 14, timeouts: 100 * (seed % 3) };
            let history =
                generate(&object.specification, &mut numbers, shape, object.operation, object.execute);
            let altered = altered(&history, &mut numbers, object.same_question);
            sums[0] += steps(|budget| is_linearizable(&searched, &history, budget));
            sums[1] += steps(|budget| is_linearizable(&searched, &altered, budget));
            sums[2] +=
                steps(|budget| sequentially_consistent(&object.specification, &history, budget).holds());
            if let Verdict::Violated(witness) = linearizable(&searched, &altered, &Budget::default()) {
                sums[3] += witness.operations.iter().sum::<usize>() as u64;
            }
        }
        self.0.push((name.to_string(), sums));
    }
}

#[test]
fn histories_take_as_many_steps_as_before() {
    let mut found = Count(Vec::new());
    each_object(&mut found);
    let table: String = found.0.iter().map(|(name, sums)| format!("    ({name:?}, {sums:?}),\n")).collect();
    let expected = STEPS.map(|(name, sums)| (name.to_string(), sums));
    assert_eq!(found.0, expected, "{table}");
}

/// Searches with look-ahead after 40 steps for each operation and ten more.
struct Hard;

impl Visit for Hard {
    fn visit<S: Specification + Clone>(&mut self, name: &str, object: &Object<S>) {
        if name != "a stack" {
            return;
        }
        let found = [4, 42, 58].map(|seed| {
            let (mut numbers, shape) = (Numbers(seed), Shape { clients: 8, operations: 40, timeouts: 50 });
            let history =
                generate(&object.specification, &mut numbers, shape, object.operation, object.execute);
            steps(|budget| is_linearizable(&Searched(object.specification.clone()), &history, budget))
        });
        assert_eq!(found, [2_039, 2_033, 2_035]);
    }
}

#[test]
fn look_ahead_finds_an_order_in_which_each_step_is_right() {
    each_object(&mut Hard);
}

#[test]
fn a_search_that_stops_says_how_far_it_came() {
    // Five additions, each of which overlaps the next.
    let mut history = History::new();
    let mut open = history.invoke(0, CounterOperation::Add(1), None);
    for client in 1..=5 {
        let next = history.invoke(client, CounterOperation::Add(1), None);
        history.respond(open, Outcome::Ok, Some(CounterResponse::Done), None);
        open = next;
    }
    let budget = Budget { steps: 3, ..Budget::default() };
    match linearizable(&Counter::default(), &history, &budget) {
        Verdict::Unknown(progress) => assert_eq!((progress.explained, progress.responses), (2, 5)),
        other => panic!("{other:?}"),
    }
}

//! Generates histories that are linearizable by construction, with timeouts, and variants with one altered response.
//! They resemble the recorded histories in `tests/histories`. The benchmark and `tests/library/checker.rs` share this file.

use netsplit::checker::Specification;
use netsplit::checker::history::{ClientId, History};
use netsplit::process::Outcome;

/// A random number generator (SplitMix64).
pub struct Numbers(pub u64);

impl Numbers {
    pub fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    pub fn below(&mut self, bound: u64) -> u64 {
        self.next() % bound
    }
}

/// The size of a history.
#[derive(Clone, Copy)]
pub struct Shape {
    pub clients: u64,
    pub operations: usize,
    /// The number of operations in a thousand that time out.
    pub timeouts: u64,
}

enum Doing<O, R> {
    Nothing,
    Asked(usize, O),
    Answered(usize, R),
}

/// Generates a linearizable history. `operation` draws the next operation of a client, and `execute` returns its
/// response in a given state.
pub fn generate<S: Specification>(
    specification: &S,
    numbers: &mut Numbers,
    shape: Shape,
    operation: impl FnMut(&mut Numbers, u64) -> S::Operation,
    execute: impl Fn(&S::State, &S::Operation) -> S::Response,
) -> History<S::Operation, S::Response> {
    let mut state = specification.initial();
    interleave(numbers, shape, operation, |operation, _| {
        let answer = execute(&state, operation);
        state = specification.step(&state, operation, Some(&answer)).expect("an answer that is allowed");
        answer
    })
}

/// Generates a history in which each operation takes effect between its invocation and its response. `operation` draws
/// the next operation of a client, and `execute` returns the response to an operation, given its index if it has not timed
/// out. An operation that times out takes effect at some later time, or never.
pub fn interleave<O: Clone, R>(
    numbers: &mut Numbers,
    shape: Shape,
    mut operation: impl FnMut(&mut Numbers, u64) -> O,
    mut execute: impl FnMut(&O, Option<usize>) -> R,
) -> History<O, R> {
    let mut history = History::new();
    // The current number of each client, which changes after each time-out.
    let mut clients: Vec<(u32, Doing<O, R>)> = (0..shape.clients).map(|_| (0, Doing::Nothing)).collect();
    let (mut late, mut open): (Vec<O>, usize) = (Vec::new(), 0);
    while history.len() < shape.operations || open > 0 {
        if !late.is_empty() && numbers.below(20) == 0 {
            execute(&late.swap_remove(numbers.below(late.len() as u64) as usize), None);
        }
        let node = numbers.below(shape.clients);
        let (number, doing) = &mut clients[node as usize];
        match std::mem::replace(doing, Doing::Nothing) {
            Doing::Nothing if history.len() < shape.operations => {
                let asked = operation(numbers, node);
                let index = history.invoke(ClientId { node, number: *number }, asked.clone(), None);
                if numbers.below(1000) < shape.timeouts {
                    *number += 1;
                    late.push(asked);
                } else {
                    *doing = Doing::Asked(index, asked);
                    open += 1;
                }
            }
            Doing::Nothing => {}
            Doing::Asked(index, asked) => *doing = Doing::Answered(index, execute(&asked, Some(index))),
            Doing::Answered(index, answer) => {
                history.respond(index, Outcome::Ok, Some(answer), None);
                open -= 1;
            }
        }
    }
    history
}

/// Replaces one response by a different response to the same kind of operation, as decided by `same_question`.
/// Returns the history unchanged if it finds no such pair.
pub fn altered<O: Clone + PartialEq, R: Clone + PartialEq>(
    history: &History<O, R>,
    numbers: &mut Numbers,
    same_question: impl Fn(&O, &O) -> bool,
) -> History<O, R> {
    let operations = history.operations();
    for _ in 0..200 {
        let of = numbers.below(operations.len() as u64) as usize;
        let from = numbers.below(operations.len() as u64) as usize;
        let (asked, given) = (&operations[of], &operations[from]);
        let differs =
            asked.response.is_some() && given.response.is_some() && asked.response != given.response;
        if differs && same_question(&asked.operation, &given.operation) {
            let mut index = 0;
            return history.map(|operation| {
                index += 1;
                let response =
                    if index - 1 == of { given.response.clone() } else { operation.response.clone() };
                Some((operation.operation.clone(), response))
            });
        }
    }
    history.map(|operation| Some((operation.operation.clone(), operation.response.clone())))
}

//! Transactions of a serializable store, like those of Elle's benchmarks: one to four steps each, half of them reads, on lists
//! of up to 32 elements.

use crate::generator::Numbers;
use netsplit::checker::history::{Datum, History};
use netsplit::checker::transactions::{Step, TransactionHistory};
use netsplit::process::Outcome;

const CLIENTS: u64 = 10;
/// The number of keys in use at a time, and of elements after which a key is replaced.
const KEYS: usize = 10;
const ELEMENTS: usize = 32;

/// Each transaction takes effect at its response, and up to ten are open at a time. If `is_wrong`, some reads
/// after nine tenths miss the last element.
pub fn generate(transactions: usize, is_wrong: bool) -> TransactionHistory {
    let (mut numbers, mut history) = (Numbers(11), History::new());
    let mut lists: Vec<(u64, Vec<Datum>)> = (0..KEYS as u64).map(|key| (key, Vec::new())).collect();
    let (mut next_key, mut next_value) = (KEYS as u64, 0);
    let mut open = vec![None; CLIENTS as usize];
    while history.len() < transactions || open.iter().any(Option::is_some) {
        let client = numbers.below(CLIENTS);
        if let Some(index) = open[client as usize].take() {
            let is_late = is_wrong && index / 30 == transactions / 10 * 9 / 30;
            let steps = (0..1 + numbers.below(4)).map(|_| {
                let (key, list) = &mut lists[numbers.below(KEYS as u64) as usize];
                if numbers.below(2) == 0 {
                    let seen = list.len().saturating_sub(usize::from(is_late));
                    return Step::read(*key, Datum::List(list[..seen].into()));
                }
                next_value += 1;
                if list.len() == ELEMENTS {
                    (*key, *list) = (next_key, Vec::new());
                    next_key += 1;
                }
                list.push(Datum::from(next_value));
                Step::append(*key, next_value)
            });
            let steps = steps.collect();
            history.respond(index, Outcome::Ok, Some(steps), None);
        } else if history.len() < transactions {
            open[client as usize] = Some(history.invoke(client, Vec::new(), None));
        }
    }
    history
}

//! Long histories of every specification, as 5 clients make them: correct ones, and the same with wrong responses after
//! nine tenths. In correct ones, one operation in a thousand has an unknown outcome.

use crate::generator::{Numbers, Shape, interleave};
use crate::stores::Store;
use crate::transactions;
use netsplit::checker::history::{Datum, History};
use netsplit::checker::sessions::{self, Access, Guarantee};
use netsplit::checker::specifications::*;
use netsplit::checker::transactions::{Isolation, check};
use netsplit::checker::{Budget, Specification, Verdict, linearizable};
use netsplit::process::Outcome;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs::{read_to_string, write};

const CLIENTS: u64 = 5;
const SIZES: [usize; 3] = [10_000, 100_000, 1_000_000];

/// The CPU time and the memory of a check, and its verdict.
struct Cost {
    seconds: f64,
    megabytes: u64,
    verdict: String,
}

/// Prints two lines for each specification, one for correct histories and one for violated ones: the CPU time and the memory
/// by the number of operations, and the verdict with the lines of its witness.
pub fn measure(is_asked: &dyn Fn(&str) -> bool) {
    let line = |name: &str, check: &dyn Fn(usize, bool) -> Cost| {
        if !is_asked(&format!("long-{name}")) {
            return;
        }
        for is_wrong in [false, true] {
            let mut text = format!("long-{name:<20} {}", if is_wrong { "bad " } else { "good" });
            let mut last = String::new();
            for operations in SIZES {
                let Cost { seconds, megabytes, verdict } = check(operations, is_wrong);
                text += &format!("  {seconds:6.2} s {megabytes:4} MB");
                last = verdict;
            }
            println!("{text}  {last}");
        }
    };
    line("register", &register);
    line("cas-register", &cas_register);
    line("kv", &kv);
    line("set", &set);
    line("set-final-read", &set_with_a_final_read);
    line("queue", &queue);
    line("queue-backlog", &queue_with_a_backlog);
    line("priority-queue", &priority_queue);
    line("stack", &stack);
    line("counter", &|operations, is_wrong| counter(operations, is_wrong, -1));
    line("counter-that-grows", &|operations, is_wrong| counter(operations, is_wrong, 1));
    line("bank", &bank);
    line("mutex", &mutex);
    line("log", &log);
    // Stale reads do not violate monotonic writes.
    for guarantee in [Guarantee::ReadYourWrites, Guarantee::MonotonicReads, Guarantee::WritesFollowReads] {
        line(guarantee.name(), &|operations, is_wrong| session(guarantee, operations, is_wrong));
    }
    for isolation in Isolation::ALL {
        line(isolation.name(), &|transactions, is_wrong| {
            let history = transactions::generate(transactions, is_wrong);
            // Weaker levels allow stale reads.
            let is_violated = is_wrong && isolation >= Isolation::Snapshot;
            timed(is_violated, || check(&history, isolation).expect("unique values"))
        });
    }
    for level in Isolation::ALL {
        if is_asked(&format!("registers-{}", level.name())) {
            transactions_on_registers(level);
        }
    }
}

/// Prints the cost of valid histories of 10,000 transactions from ten clients, by the number of keys.
fn transactions_on_registers(level: Isolation) {
    for keys in [1, 10, 100, 1_000, 10_000] {
        let store = Store {
            level,
            transactions: 10_000,
            clients: 10,
            keys,
            lists: 0,
            steps: 8,
            lag: 20,
            timeouts: 1,
        };
        let mut numbers = Numbers(keys);
        let history = store.history(&mut |bound| numbers.below(bound));

        let Cost { seconds, megabytes, verdict } =
            timed(false, || check(&history, level).expect("unique values"));
        println!("registers-{:<20} {keys:5} keys  {seconds:6.2} s {megabytes:4} MB  {verdict}", level.name());
    }
}

/// Measures a check. Its verdict says so if it is wrong.
fn timed(is_wrong: bool, check: impl FnOnce() -> Verdict) -> Cost {
    // Forgets the peak so far.
    let _ = write("/proc/self/clear_refs", "5");
    let (start, before) = (processor_time(), memory("VmRSS:"));
    let verdict = check();
    let text = match &verdict {
        Verdict::Holds => "holds".to_string(),
        Verdict::Violated(witness) => format!("violated, {} lines", witness.to_string().lines().count()),
        Verdict::Unknown(progress) => format!("unknown: {progress}"),
    };
    let (seconds, megabytes) = (processor_time() - start, memory("VmHWM:").saturating_sub(before) / 1024);
    let is_right = verdict.holds() == Some(!is_wrong);
    Cost { seconds, megabytes, verdict: if is_right { text } else { format!("WRONG {text}") } }
}

fn linearized<S: Specification>(
    specification: &S,
    history: &History<S::Operation, S::Response>,
    is_wrong: bool,
) -> Cost {
    let budget = Budget { steps: u64::MAX, ..Budget::default() };
    timed(is_wrong, || linearizable(specification, history, &budget))
}

/// Returns the CPU time of this thread in seconds; 0 on other systems than Linux.
fn processor_time() -> f64 {
    let text = read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    text.split(' ').next().and_then(|time| time.parse().ok()).map_or(0.0, |time: f64| time / 1e9)
}

/// Returns a line of this process's status in kilobytes; 0 on other systems than Linux.
fn memory(name: &str) -> u64 {
    let status = read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix(name)?.trim().strip_suffix(" kB"));
    line.and_then(|kilobytes| kilobytes.parse().ok()).unwrap_or(0)
}

/// Generates a history. The second argument of `answer` is whether the response should be wrong.
fn history<O: Clone, R>(
    operations: usize,
    is_wrong: bool,
    ask: impl FnMut(&mut Numbers, u64) -> O,
    mut answer: impl FnMut(&O, bool) -> R,
) -> History<O, R> {
    let shape = Shape { clients: CLIENTS, operations, timeouts: u64::from(!is_wrong) };
    let wrong = operations / 10 * 9 + 500..operations / 10 * 9 + 530;
    interleave(&mut Numbers(7), shape, ask, |operation, index| {
        answer(operation, is_wrong && index.is_some_and(|index| wrong.contains(&index)))
    })
}

fn registers(operations: usize, is_wrong: bool) -> History<RegisterOperation<i64>, RegisterResponse<i64>> {
    use RegisterOperation::{Read, Write};
    let (mut fresh, mut value) = (0_i64, 0_i64);
    let ask = |numbers: &mut Numbers, _| match numbers.below(2) {
        0 => Read,
        _ => {
            fresh += 1;
            Write(fresh)
        }
    };
    history(operations, is_wrong, ask, |operation, is_wrong| match operation {
        Write(new) => {
            value = *new;
            RegisterResponse::Done
        }
        _ => RegisterResponse::Value(if is_wrong { value - 20 } else { value }),
    })
}

fn register(operations: usize, is_wrong: bool) -> Cost {
    linearized(&Register { initial: 0 }, &registers(operations, is_wrong), is_wrong)
}

fn session(guarantee: Guarantee, operations: usize, is_wrong: bool) -> Cost {
    let (register, history) = (Register { initial: 0 }, registers(operations, is_wrong));
    let access = |operation: &RegisterOperation<i64>| match operation {
        RegisterOperation::Write(value) => ((), Access::Write(*value)),
        _ => ((), Access::Read),
    };
    let value = |response: &RegisterResponse<i64>| match response {
        RegisterResponse::Value(value) => Some(*value),
        _ => None,
    };
    timed(is_wrong, || {
        sessions::check(&register, &history, guarantee, &0, access, value).expect("unique values")
    })
}

fn cas_register(operations: usize, is_wrong: bool) -> Cost {
    use RegisterOperation::{CompareAndSet, Read, Write};
    let mut value = 0;
    let ask = |numbers: &mut Numbers, _| match numbers.below(3) {
        0 => Read,
        1 => Write(numbers.below(5)),
        _ => CompareAndSet(numbers.below(5), numbers.below(5)),
    };
    let history = history(operations, is_wrong, ask, |operation, is_wrong| match operation {
        Write(new) => {
            value = *new;
            RegisterResponse::Done
        }
        Read => RegisterResponse::Value(if is_wrong { (value + 1) % 5 } else { value }),
        CompareAndSet(from, to) if *from == value => {
            value = *to;
            RegisterResponse::Done
        }
        CompareAndSet(..) => RegisterResponse::Mismatch,
    });
    linearized(&Register { initial: 0 }, &history, is_wrong)
}

/// Each of ten keys is replaced by a new one after a hundred operations.
fn kv(operations: usize, is_wrong: bool) -> Cost {
    let (mut asked, mut values) = (0, BTreeMap::<Datum, String>::new());
    let ask = |numbers: &mut Numbers, client| {
        asked += 1;
        let key = Datum::from(asked / 1000 * 10 + numbers.below(10));
        let text = || Datum::Text(format!("x {client} {asked} y").into());
        let operation = match numbers.below(10) {
            0 => CellOperation::Put(text()),
            1..5 => CellOperation::Append(text()),
            _ => CellOperation::Get,
        };
        OnKey { key, operation }
    };
    let history = history(operations, is_wrong, ask, |on, is_wrong| {
        let value = values.entry(on.key.clone()).or_default();
        match &on.operation {
            CellOperation::Put(Datum::Text(text)) => *value = text.to_string(),
            CellOperation::Append(Datum::Text(text)) => value.push_str(text),
            _ => {
                let start = value.find('y').map_or(0, |end| end + 1);
                let seen = if is_wrong { &value[..start] } else { value };
                return CellResponse::Value(Datum::from(seen));
            }
        }
        CellResponse::Done
    });
    linearized(&Keyed { object: Cell::default(), is_split: false }, &history, is_wrong)
}

fn set(operations: usize, is_wrong: bool) -> Cost {
    use SetOperation::{Add, Contains, Remove};
    let mut elements = BTreeSet::new();
    let ask = |numbers: &mut Numbers, _| match numbers.below(4) {
        0 => Add(numbers.below(operations as u64 / 20)),
        1 => Remove(numbers.below(operations as u64 / 20)),
        _ => Contains(numbers.below(operations as u64 / 20)),
    };
    let history = history(operations, is_wrong, ask, |operation, is_wrong| {
        SetResponse::Is(match operation {
            Add(element) => elements.insert(*element),
            Remove(element) => elements.remove(element),
            Contains(element) => elements.contains(element) != is_wrong,
            SetOperation::Read => false,
        })
    });
    linearized(&Set::default(), &history, is_wrong)
}

/// The read misses one element.
fn set_with_a_final_read(operations: usize, is_wrong: bool) -> Cost {
    let (mut fresh, mut elements) = (0, BTreeSet::new());
    let ask = |_: &mut Numbers, _| {
        fresh += 1;
        SetOperation::Add(fresh)
    };
    let mut history = history(operations, false, ask, |operation, _| {
        if let SetOperation::Add(element) = operation {
            elements.insert(*element);
        }
        SetResponse::Done
    });
    if is_wrong {
        elements.remove(&(operations / 3));
    }
    let read = history.invoke(9, SetOperation::Read, None);
    history.respond(read, Outcome::Ok, Some(SetResponse::Elements(elements)), None);
    linearized(&Set::default(), &history, is_wrong)
}

fn put_or_take(fresh: &mut u64, numbers: &mut Numbers) -> QueueOperation<u64> {
    match numbers.below(2) {
        0 => QueueOperation::Take,
        _ => {
            *fresh += 1;
            QueueOperation::Put(*fresh)
        }
    }
}

fn taken<V>(value: Option<V>) -> QueueResponse<V> {
    value.map_or(QueueResponse::Empty, QueueResponse::Value)
}

/// Wrong dequeues return the second value.
fn queue(operations: usize, is_wrong: bool) -> Cost {
    let (mut fresh, mut values) = (0, VecDeque::new());
    let ask = |numbers: &mut Numbers, _| put_or_take(&mut fresh, numbers);
    let history = history(operations, is_wrong, ask, |operation, is_wrong| match operation {
        QueueOperation::Put(value) => {
            values.push_back(*value);
            QueueResponse::Done
        }
        QueueOperation::Take => taken(if is_wrong { values.remove(1) } else { values.pop_front() }),
    });
    linearized(&Queue::default(), &history, is_wrong)
}

/// Half of the values are still in the queue at the end.
fn queue_with_a_backlog(operations: usize, is_wrong: bool) -> Cost {
    let (mut fresh, mut values) = (0, VecDeque::new());
    let ask = |numbers: &mut Numbers, _| match numbers.below(3) {
        0 => QueueOperation::Take,
        _ => {
            fresh += 1;
            QueueOperation::Put(fresh)
        }
    };
    let history = history(operations, is_wrong, ask, |operation, is_wrong| match operation {
        QueueOperation::Put(value) => {
            values.push_back(*value);
            QueueResponse::Done
        }
        QueueOperation::Take => taken(if is_wrong { values.remove(100) } else { values.pop_front() }),
    });
    linearized(&Queue::default(), &history, is_wrong)
}

/// Wrong removals return the largest value.
fn priority_queue(operations: usize, is_wrong: bool) -> Cost {
    let (mut fresh, mut values) = (0, BTreeSet::new());
    let ask = |numbers: &mut Numbers, _| match numbers.below(2) {
        0 => QueueOperation::Take,
        _ => {
            fresh += 1;
            QueueOperation::Put(numbers.below(1000) << 32 | fresh)
        }
    };
    let history = history(operations, is_wrong, ask, |operation, is_wrong| match operation {
        QueueOperation::Put(value) => {
            values.insert(*value);
            QueueResponse::Done
        }
        QueueOperation::Take => taken(if is_wrong { values.pop_last() } else { values.pop_first() }),
    });
    linearized(&PriorityQueue::default(), &history, is_wrong)
}

/// Wrong removals return the first value.
fn stack(operations: usize, is_wrong: bool) -> Cost {
    let (mut fresh, mut values) = (0, VecDeque::new());
    let ask = |numbers: &mut Numbers, _| put_or_take(&mut fresh, numbers);
    let history = history(operations, is_wrong, ask, |operation, is_wrong| match operation {
        QueueOperation::Put(value) => {
            values.push_back(*value);
            QueueResponse::Done
        }
        QueueOperation::Take => taken(if is_wrong { values.pop_front() } else { values.pop_back() }),
    });
    linearized(&Stack::default(), &history, is_wrong)
}

/// Additions are `least` or up to four more.
fn counter(operations: usize, is_wrong: bool, least: i64) -> Cost {
    let mut value = 0;
    let ask = |numbers: &mut Numbers, _| match numbers.below(2) {
        0 => CounterOperation::Read,
        _ => CounterOperation::Add(numbers.below(5) as i64 + least),
    };
    let history = history(operations, is_wrong, ask, |operation, is_wrong| match operation {
        CounterOperation::Add(amount) => {
            value += i128::from(*amount);
            CounterResponse::Done
        }
        CounterOperation::Read => CounterResponse::Value(if is_wrong { value - 40 } else { value }),
    });
    linearized(&Counter::default(), &history, is_wrong)
}

fn bank(operations: usize, is_wrong: bool) -> Cost {
    let initial: BTreeMap<u64, i64> = (0..5).map(|account| (account, 100)).collect();
    let mut balances: BTreeMap<u64, i128> = (0..5).map(|account| (account, 100)).collect();
    let ask = |numbers: &mut Numbers, _| match numbers.below(2) {
        0 => BankOperation::Read,
        _ => BankOperation::Transfer {
            from: numbers.below(5),
            to: numbers.below(5),
            amount: numbers.below(10) as i64,
        },
    };
    let history = history(operations, is_wrong, ask, |operation, is_wrong| match operation {
        BankOperation::Transfer { from, amount, .. } if balances[from] < i128::from(*amount) => {
            BankResponse::Refused
        }
        BankOperation::Transfer { from, to, amount } => {
            for (account, change) in [(from, -amount), (to, *amount)] {
                *balances.entry(*account).or_default() += i128::from(change);
            }
            BankResponse::Done
        }
        _ => {
            let mut seen = balances.clone();
            if is_wrong {
                *seen.entry(0).or_default() += 1;
            }
            BankResponse::Balances(seen)
        }
    });
    linearized(&Bank { initial }, &history, is_wrong)
}

/// Wrong acquisitions succeed while the mutex is held.
fn mutex(operations: usize, is_wrong: bool) -> Cost {
    let (mut holder, mut turn) = (None, vec![false; CLIENTS as usize]);
    let ask = |_: &mut Numbers, client: u64| {
        let turn = &mut turn[client as usize];
        *turn = !*turn;
        (client, if *turn { MutexOperation::Acquire } else { MutexOperation::Release(None) })
    };
    let history = history(operations, is_wrong, ask, |(client, operation), is_wrong| match operation {
        MutexOperation::Acquire if holder.is_none() || is_wrong => {
            holder = Some(*client);
            MutexResponse::Done
        }
        MutexOperation::Release(_) if holder == Some(*client) => {
            holder = None;
            MutexResponse::Done
        }
        _ => MutexResponse::Refused,
    });
    // A client that does not hold the mutex does not ask to release it, and the specification knows no clients.
    let history = history.map(|operation| {
        let (_, what) = &operation.operation;
        let is_idle =
            matches!(what, MutexOperation::Release(_)) && operation.response == Some(MutexResponse::Refused);
        (!is_idle).then(|| (what.clone(), operation.response.clone()))
    });
    linearized(&Mutex, &history, is_wrong)
}

fn log(operations: usize, is_wrong: bool) -> Cost {
    let (mut fresh, mut entries) = (0, Vec::new());
    let ask = |numbers: &mut Numbers, _| match numbers.below(2) {
        0 => LogOperation::ReadAt(numbers.below(fresh + 1)),
        _ => {
            fresh += 1;
            LogOperation::Append(fresh)
        }
    };
    let history = history(operations, is_wrong, ask, |operation, is_wrong| match operation {
        LogOperation::Append(value) => {
            entries.push(*value);
            LogResponse::At(entries.len() as u64 - 1)
        }
        LogOperation::ReadAt(_) if is_wrong => LogResponse::Entry(None),
        LogOperation::ReadAt(index) => LogResponse::Entry(entries.get(*index as usize).copied()),
        LogOperation::Read => LogResponse::Entries(entries.clone()),
    });
    linearized(&Log::default(), &history, is_wrong)
}

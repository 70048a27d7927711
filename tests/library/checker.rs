//! Compares the consistency checkers with brute force, on all small histories and on random ones, and with the
//! published verdicts of recorded histories.

#[path = "checker/brute_force.rs"]
mod brute_force;
#[path = "../../benches/consistency/generator.rs"]
mod generator;
#[path = "checker/objects.rs"]
mod objects;
#[path = "checker/steps.rs"]
mod steps;

use brute_force::{Order, Version, breaks_a_session, has_an_order};
use generator::{Numbers, Shape, altered, generate, interleave};
use netsplit::checker::convergence::{Convergence, converges};
use netsplit::checker::files::{CheckedFile, Consistency, Fail, read};
use netsplit::checker::history::{ClientId, Datum, History, RecordedHistory};
use netsplit::checker::sessions::{self, Access, Guarantee};
use netsplit::checker::specifications::{
    Counter, CounterOperation, CounterResponse, Register, RegisterOperation, RegisterResponse,
};
use netsplit::checker::{
    Budget, Entry, Specification, Spent, Verdict, is_linearizable, linearizable, sequentially_consistent,
};
use netsplit::process::Outcome;
use netsplit::simulation::time::{Time, seconds};
use objects::{Object, each_object};

/// A specification with only the required methods.
struct Plain<S>(S);

impl<S: Specification> Specification for Plain<S> {
    type State = S::State;
    type Operation = S::Operation;
    type Response = S::Response;
    fn initial(&self) -> S::State {
        self.0.initial()
    }
    fn step(&self, state: &S::State, op: &S::Operation, response: Option<&S::Response>) -> Option<S::State> {
        self.0.step(state, op, response)
    }
}

/// A specification without `judge`, so that every history is searched.
struct Searched<S>(S);

impl<S: Specification> Specification for Searched<S> {
    type State = S::State;
    type Operation = S::Operation;
    type Response = S::Response;
    fn initial(&self) -> S::State {
        self.0.initial()
    }
    fn step(&self, state: &S::State, op: &S::Operation, response: Option<&S::Response>) -> Option<S::State> {
        self.0.step(state, op, response)
    }
    fn reads(&self, op: &S::Operation, response: Option<&S::Response>) -> bool {
        self.0.reads(op, response)
    }
    fn order(&self, history: &[Entry<'_, S::Operation, S::Response>]) -> Option<Vec<u64>> {
        self.0.order(history)
    }
    fn grows(&self, history: &[Entry<'_, S::Operation, S::Response>]) -> bool {
        self.0.grows(history)
    }
    fn is_past(&self, state: &S::State, op: &S::Operation, response: &S::Response) -> bool {
        self.0.is_past(state, op, response)
    }
}

#[test]
fn the_methods_that_a_specification_can_leave_out_claim_nothing() {
    let plain = Plain(Register { initial: 0 });
    let (write, done) = (RegisterOperation::Write(1), RegisterResponse::Done);
    assert_eq!(plain.describe(&write, Some(&done)), "Write(1): Done");
    assert_eq!(plain.describe(&write, None), "Write(1)");
    assert!(plain.key(&write).is_none() && plain.judge(&[]).is_none() && plain.order(&[]).is_none());
    assert!(!plain.reads(&write, None) && !plain.grows(&[]) && !plain.is_past(&0, &write, &done));
}

fn show<O: std::fmt::Debug, R: std::fmt::Debug>(history: &History<O, R>) -> String {
    let line = |operation| format!("{operation:?}\n");
    history.operations().iter().map(line).collect()
}

/// Checks that the operations of a witness violate the specification by themselves.
fn check_witness<S: Specification>(
    specification: &S,
    history: &History<S::Operation, S::Response>,
    verdict: &Verdict,
    order: &Order,
) {
    let Verdict::Violated(witness) = verdict else { return };
    assert!(witness.operations.contains(&witness.impossible), "{witness}\n{}", show(history));
    let mut indices = 0..;
    let part = history.map(|operation| {
        let is_part = indices.next().is_some_and(|index| witness.operations.contains(&index));
        is_part.then(|| (operation.operation.clone(), operation.response.clone()))
    });
    assert!(!has_an_order(specification, &part, order), "{witness}\n{}", show(history));
    // The order of the others is valid. Responses after the impossible one do not count.
    let end = history.operations()[witness.impossible].responded;
    let mut state = specification.initial();
    for &index in &witness.order {
        let operation = &history.operations()[index];
        let response = operation.response.as_ref().filter(|_| operation.responded < end);
        let next = specification.step(&state, &operation.operation, response);
        state = next.unwrap_or_else(|| panic!("{witness}\n{}", show(history)));
    }
}

/// Compares every checker with brute force on one history. Returns whether it is linearizable.
fn check_all<S: Specification + Clone>(
    specification: &S,
    history: &History<S::Operation, S::Response>,
) -> bool {
    let budget = Budget::default();
    let expected = has_an_order(specification, history, &Order::RealTime);
    let found = [
        linearizable(specification, history, &budget),
        linearizable(&Plain(specification.clone()), history, &budget),
        linearizable(&Searched(specification.clone()), history, &budget),
    ];
    for verdict in &found {
        assert_eq!(verdict.holds(), Some(expected), "linearizable:\n{}", show(history));
        check_witness(specification, history, verdict, &Order::RealTime);
    }
    assert_eq!(is_linearizable(specification, history, &budget), Some(expected));
    let sequential = has_an_order(specification, history, &Order::Program);
    let found = sequentially_consistent(specification, history, &budget);
    assert_eq!(found.holds(), Some(sequential), "sequential:\n{}", show(history));
    check_witness(specification, history, &found, &Order::Program);
    let plain = sequentially_consistent(&Plain(specification.clone()), history, &budget);
    assert_eq!(plain.holds(), Some(sequential), "sequential:\n{}", show(history));
    expected
}

/// Calls `check` with every history of three clients and this many operations from `calls`, each with its response or
/// with an unknown outcome. Returns the number of histories.
fn all_histories<O: Clone, R: Clone>(
    calls: &[(O, R)],
    operations: usize,
    mut check: impl FnMut(&History<O, R>),
) -> usize {
    /// A prefix of a history, with the open operation and the client number of each client.
    type Prefix<O, R> = (History<O, R>, [Option<(usize, R)>; 3], [u32; 3]);
    let mut prefixes: Vec<Prefix<O, R>> = vec![(History::new(), [None, None, None], [0; 3])];
    let mut count = 0;
    while let Some((history, open, numbers)) = prefixes.pop() {
        if history.len() == operations && open.iter().all(Option::is_none) {
            check(&history);
            count += 1;
            continue;
        }
        let used = history.operations().iter().map(|operation| operation.client.node + 1).max().unwrap_or(0);
        for client in 0..3 {
            match &open[client] {
                Some((index, response)) => {
                    let (mut history, mut open) = (history.clone(), open.clone());
                    history.respond(*index, Outcome::Ok, Some(response.clone()), None);
                    open[client] = None;
                    prefixes.push((history, open, numbers));
                }
                // Clients are interchangeable, so they start in order.
                None if history.len() < operations && client as u64 <= used => {
                    for (operation, response) in calls {
                        let (mut history, mut open) = (history.clone(), open.clone());
                        let id = ClientId { node: client as u64, number: numbers[client] };
                        let index = history.invoke(id, operation.clone(), None);
                        let mut timed_out = (history.clone(), open.clone(), numbers);
                        timed_out.2[client] += 1;
                        prefixes.push(timed_out);
                        open[client] = Some((index, response.clone()));
                        prefixes.push((history, open, numbers));
                    }
                }
                None => {}
            }
        }
    }
    count
}

#[test]
fn on_all_small_histories_of_a_register_every_checker_agrees_with_brute_force() {
    use RegisterOperation::{CompareAndSet, Read, Write};
    use RegisterResponse::{Done, Mismatch, Value};
    let register = Register { initial: 0_i64 };
    let both = [(Read, Value(0)), (Read, Value(1)), (Write(1), Done), (Write(2), Done)];
    let compared =
        [(Read, Value(1)), (Write(1), Done), (CompareAndSet(1, 2), Done), (CompareAndSet(1, 2), Mismatch)];
    let (mut held, mut count) = (0, 0);
    for calls in [&both[..], &compared[..]] {
        for operations in 1..=3 {
            count += all_histories(calls, operations, |history| {
                held += usize::from(check_all(&register, history));
            });
        }
    }
    assert!(count > 10_000 && held > count / 10 && held < count, "{held} of {count}");
}

struct Random;

impl objects::Visit for Random {
    fn visit<S: Specification + Clone>(&mut self, name: &str, object: &Object<S>) {
        let mut violated = 0;
        for seed in 0..120 {
            let mut numbers = Numbers(seed);
            let shape = Shape { clients: 3, operations: 4 + seed as usize % 4, timeouts: 150 * (seed % 2) };
            let history =
                generate(&object.specification, &mut numbers, shape, object.operation, object.execute);
            assert!(check_all(&object.specification, &history), "{name}: {}", show(&history));
            let altered = altered(&history, &mut numbers, object.same_question);
            violated += usize::from(!check_all(&object.specification, &altered));
        }
        assert!(violated > 5, "{name}: {violated} of the altered histories are violated");
    }
}

#[test]
fn on_random_histories_of_every_object_every_checker_agrees_with_brute_force() {
    each_object(&mut Random);
}

struct Large;

impl objects::Visit for Large {
    fn visit<S: Specification + Clone>(&mut self, name: &str, object: &Object<S>) {
        for (clients, operations, timeouts) in [(3, 60, 0), (5, 80, 100), (8, 400, 5)] {
            for seed in 0..2 {
                let shape = Shape { clients, operations, timeouts };
                let mut numbers = Numbers(seed);
                let history =
                    generate(&object.specification, &mut numbers, shape, object.operation, object.execute);
                let budget = Budget { steps: 300_000, ..Budget::default() };
                let verdict = linearizable(&object.specification, &history, &budget);
                assert_eq!(verdict.holds(), Some(true), "{name}, {clients} clients, {operations} operations");
            }
        }
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn large_histories_that_are_linearizable_by_construction_are_accepted() {
    each_object(&mut Large);
}

struct Decided;

impl objects::Visit for Decided {
    /// Compares the verdicts with those of the search, which the specification can do without.
    fn visit<S: Specification + Clone>(&mut self, name: &str, object: &Object<S>) {
        let (searched, budget) =
            (Searched(object.specification.clone()), Budget { steps: 20_000, ..Budget::default() });
        let (mut compared, mut violated) = (0, 0);
        for seed in 0..150 {
            let mut numbers = Numbers(seed);
            let (clients, operations) = (3 + seed % 3, 8 + seed as usize % 9);
            let shape = Shape { clients, operations, timeouts: 100 * (seed % 2) };
            let history =
                generate(&object.specification, &mut numbers, shape, object.operation, object.execute);
            let altered = altered(&history, &mut numbers, object.same_question);
            let Some(expected) = is_linearizable(&searched, &altered, &budget) else { continue };
            let found = is_linearizable(&object.specification, &altered, &budget);
            assert_eq!(found, Some(expected), "{name}:\n{}", show(&altered));
            compared += 1;
            violated += usize::from(!expected);
        }
        assert!(compared > 100 && violated > 10, "{name}: {violated} of {compared}");
    }
}

#[test]
fn specifications_decide_histories_as_the_search_does() {
    each_object(&mut Decided);
}

#[test]
fn the_time_limit_also_ends_the_reduction() {
    let mut history = History::new();
    for _ in 0..400 {
        let add = history.invoke(0, CounterOperation::Add(1), None);
        history.respond(add, Outcome::Ok, Some(CounterResponse::Done), None);
    }
    let read = history.invoke(1, CounterOperation::Read, None);
    history.respond(read, Outcome::Ok, Some(CounterResponse::Value(200)), None);
    let operations = |stop: &dyn Fn() -> bool| {
        let budget = Budget { stop: Some(stop), ..Budget::default() };
        match linearizable(&Counter::default(), &history, &budget) {
            Verdict::Violated(witness) => witness.operations.len(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!([operations(&|| false), operations(&|| true)], [202, 401]);
}

#[test]
fn the_witness_of_a_long_history_is_about_the_first_wrong_response() {
    // One read of a counter that only grows misses the latest additions.
    let (mut value, mut wrong) = (0, None);
    let ask = |numbers: &mut Numbers, _| match numbers.below(2) {
        0 => CounterOperation::Read,
        _ => CounterOperation::Add(1),
    };
    let shape = Shape { clients: 20, operations: 20_000, timeouts: 0 };
    let history = interleave(&mut Numbers(1), shape, ask, |operation, index| match operation {
        CounterOperation::Add(amount) => {
            value += i128::from(*amount);
            CounterResponse::Done
        }
        CounterOperation::Read if wrong.is_none() && index > Some(18_000) => {
            wrong = index;
            CounterResponse::Value(value - 60)
        }
        CounterOperation::Read => CounterResponse::Value(value),
    });
    let Verdict::Violated(witness) = linearizable(&Counter::default(), &history, &Budget::default()) else {
        panic!("it is violated");
    };
    assert_eq!(Some(witness.impossible), wrong, "{witness}");
    assert!(witness.sentence.contains("but the value was between"), "{witness}");
}

fn verdict(file: &str, specification: &str, initial: Option<Datum>, fail: Fail) -> Verdict {
    let path = format!("{}/histories/{file}", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).expect("a readable file");
    let file = RecordedHistory::parse(&text).expect("a history");
    let consistency = Consistency::Linearizable;
    let checked = CheckedFile { file: &file, specification, consistency, initial, fail };
    checked.check(&Budget::default()).expect("a history of the specification")
}

#[test]
fn recorded_histories_have_their_published_verdicts() {
    let zero = Some(Datum::Int(0));
    for (file, specification, initial, fail, expected) in [
        ("etcd_000.log", "cas-register", None, Fail::IsAnswer, false),
        ("etcd_002.log", "cas-register", None, Fail::IsAnswer, true),
        ("c01-ok.txt", "kv", None, Fail::DidNotTakePlace, true),
        ("c01-bad.txt", "kv", None, Fail::DidNotTakePlace, false),
        ("rethink-fail-minimal.edn", "cas-register", None, Fail::DidNotTakePlace, false),
        ("memstress3-20.edn", "cas-register", zero, Fail::DidNotTakePlace, true),
    ] {
        assert_eq!(verdict(file, specification, initial, fail).holds(), Some(expected), "{file}");
    }
}

#[test]
fn a_process_goes_on_as_a_new_client_after_an_unknown_outcome() {
    let text = "{:process 1 :type :invoke :f :write :value 1}\n{:process 1 :type :info :f :write :value 1}\n\
        {:process 1 :type :invoke :f :read :value nil}";
    let file = RecordedHistory::parse(text).expect("a history");
    let (_, history) =
        read(Register { initial: Datum::Nil }, &file, Fail::default()).expect("a register's history");
    let clients: Vec<String> =
        history.operations().iter().map(|operation| operation.client.to_string()).collect();
    assert_eq!(clients, ["1", "1.1"]);
}

#[test]
fn a_witness_is_small_and_says_what_does_not_fit() {
    let Verdict::Violated(witness) =
        verdict("rethink-fail-minimal.edn", "cas-register", None, Fail::default())
    else {
        panic!("it is violated");
    };
    assert_eq!(witness.sentence, "client 1 read 3 at event 5, but nobody had written it");
    let Verdict::Violated(witness) = verdict("etcd_000.log", "cas-register", None, Fail::IsAnswer) else {
        panic!("it is violated");
    };
    assert!(witness.operations.len() <= 8, "{witness}");
}

#[test]
fn session_guarantees_agree_with_brute_force() {
    let register = Register { initial: 0_u64 };
    let mut broken = [0; 4];
    for seed in 0..3_000 {
        let mut numbers = Numbers(seed);
        let (mut history, mut done, mut written) = (History::new(), Vec::new(), 0);
        for _ in 0..3 + seed % 6 {
            let client = numbers.below(3);
            let reads = numbers.below(3) > 0;
            let version = if reads { numbers.below(written + 1) } else { written + 1 };
            written = written.max(version);
            let (operation, response) = match reads {
                true => (RegisterOperation::Read, RegisterResponse::Value(version)),
                false => (RegisterOperation::Write(version), RegisterResponse::Done),
            };
            let index = history.invoke(client, operation, None);
            history.respond(index, Outcome::Ok, Some(response), None);
            done.push(Version { client, version: version as usize, reads });
        }
        for (guarantee, broken) in Guarantee::ALL.into_iter().zip(&mut broken) {
            let access = |operation: &RegisterOperation<u64>| {
                let access = match operation {
                    RegisterOperation::Write(value) => Access::Write(*value),
                    _ => Access::Read,
                };
                ((), access)
            };
            let value = |response: &RegisterResponse<u64>| match response {
                RegisterResponse::Value(value) => Some(*value),
                _ => None,
            };
            let verdict =
                sessions::check(&register, &history, guarantee, &0, access, value).expect("versions");
            let expected = !breaks_a_session(&done, guarantee);
            assert_eq!(verdict.holds(), Some(expected), "{}:\n{}", guarantee.name(), show(&history));
            *broken += usize::from(!expected);
        }
    }
    assert!(broken.iter().all(|broken| *broken > 20), "{broken:?}");
}

#[test]
fn a_budget_ends_in_unknown_at_the_same_step_each_time() {
    let counter = Counter::default();
    let mut history = History::new();
    let additions: Vec<usize> = (0..40)
        .map(|client| {
            let amount = if client == 0 { -1 } else { 1 << client };
            history.invoke(client, CounterOperation::Add(amount), None)
        })
        .collect();
    let read = history.invoke(50, CounterOperation::Read, None);
    history.respond(read, Outcome::Ok, Some(CounterResponse::Value(1 << 50)), None);
    for operation in additions {
        history.respond(operation, Outcome::Ok, Some(CounterResponse::Done), None);
    }
    let unknown = |budget: &Budget<'_>| match linearizable(&counter, &history, budget) {
        Verdict::Unknown(progress) => progress,
        other => panic!("{other:?}"),
    };
    let few = Budget { steps: 20_000, ..Budget::default() };
    assert_eq!(unknown(&few).spent, Spent::Steps);
    assert_eq!(unknown(&few), unknown(&few));
    assert_eq!(is_linearizable(&counter, &history, &few), None);
    assert_eq!((unknown(&few).explained, unknown(&few).responses), (0, 41));
    assert_eq!(unknown(&Budget { bytes: 1 << 20, ..Budget::default() }).spent, Spent::Memory);
    let stopped = Budget { stop: Some(&|| true), ..Budget::default() };
    assert_eq!(unknown(&stopped).spent, Spent::Patience);
}

/// A key is written from 1 s to 2 s and again at 30 s, and all faults are over at 10 s.
#[test]
fn a_store_converges_if_reads_agree_a_stated_time_after_the_last_write_and_fault() {
    let register = Register { initial: 0 };
    let access = |operation: &RegisterOperation<i32>| match operation {
        RegisterOperation::Write(value) => ((), Access::Write(*value)),
        _ => ((), Access::Read),
    };
    let value = |response: &RegisterResponse<i32>| match response {
        RegisterResponse::Value(value) => Some(*value),
        _ => None,
    };
    let at = |second| Some(Time::ZERO + seconds(second));
    let converge = |convergence: Convergence, reads: &[(u64, i32)]| {
        let mut history = History::new();
        let write = |history: &mut History<_, _>, value, begin, end| {
            let write = history.invoke(9, RegisterOperation::Write(value), at(begin));
            history.respond(write, Outcome::Ok, Some(RegisterResponse::Done), at(end));
        };
        write(&mut history, 1, 1, 2);
        let (before, after): (Vec<_>, Vec<_>) = reads.iter().partition(|(second, _)| *second < 30);
        let read = |history: &mut History<_, _>, (second, value)| {
            let read = history.invoke(second, RegisterOperation::Read, at(second));
            history.respond(read, Outcome::Ok, Some(RegisterResponse::Value(value)), at(second));
        };
        before.into_iter().for_each(|one| read(&mut history, one));
        write(&mut history, 2, 30, 31);
        after.into_iter().for_each(|one| read(&mut history, one));
        converges(&register, &history, Time::ZERO + seconds(10), convergence, access, value).holds()
    };
    let in_5s = Convergence { within: seconds(5), reads: 0 };
    assert_eq!(converge(in_5s, &[(3, 0), (11, 1), (12, 0), (15, 1), (16, 1)]), Some(true), "5 s pass first");
    assert_eq!(converge(in_5s, &[(15, 1), (16, 0)]), Some(false));
    assert_eq!(converge(in_5s, &[(15, 1), (32, 1), (36, 2), (37, 2)]), Some(true), "there is another write");
    assert_eq!(converge(in_5s, &[(36, 2), (37, 1)]), Some(false));
    let after_two_reads = Convergence { reads: 2, ..in_5s };
    assert_eq!(converge(after_two_reads, &[(15, 0), (16, 1), (17, 1), (18, 1)]), Some(true));
    assert_eq!(converge(after_two_reads, &[(15, 0), (16, 1), (17, 1), (18, 0)]), Some(false));
    assert_eq!(converge(after_two_reads, &[(8, 1), (9, 1), (15, 0), (16, 1), (17, 1)]), Some(true));
    assert_eq!(converge(after_two_reads, &[(10, 0), (15, 0), (17, 1), (18, 0)]), Some(false));
    // A read returns before the next write begins, and another one returns its value while it is under way.
    let mut history = History::new();
    for (value, answered) in [(0, true), (5, false)] {
        let read = history.invoke(1, RegisterOperation::Read, at(20));
        if !answered {
            history.invoke(2, RegisterOperation::Write(5), at(21));
        }
        history.respond(read, Outcome::Ok, Some(RegisterResponse::Value(value)), at(22));
    }
    let verdict = converges(&register, &history, Time::ZERO, in_5s, access, value);
    assert_eq!(verdict.holds(), Some(true));

    let after_a_timeout = |reads: &[(u64, i32)]| {
        let mut history = History::new();
        let write = history.invoke(9, RegisterOperation::Write(5), at(1));
        history.respond(write, Outcome::Unknown, None, at(2));
        for &(second, value) in reads {
            let read = history.invoke(1, RegisterOperation::Read, at(second));
            history.respond(read, Outcome::Ok, Some(RegisterResponse::Value(value)), at(second));
        }
        converges(&register, &history, Time::ZERO, in_5s, access, value).holds()
    };
    assert_eq!(
        after_a_timeout(&[(10, 0), (11, 5), (12, 0), (16, 5), (17, 5)]),
        Some(true),
        "it arrives late"
    );
    assert_eq!(after_a_timeout(&[(10, 0), (11, 5), (16, 0), (17, 5)]), Some(false), "but only once");
    assert_eq!([in_5s, after_two_reads].map(|time| time.to_string()), ["5s", "5s and 2 reads"]);
}

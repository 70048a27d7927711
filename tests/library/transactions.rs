//! Compares the checker for transactions with the published verdicts of Elle, and with brute force.

#[path = "transactions/brute_force.rs"]
mod brute_force;
#[path = "../../benches/consistency/stores.rs"]
mod stores;

use brute_force::is_possible;
use netsplit::checker::files::{CheckedFile, Consistency, Fail};
use netsplit::checker::history::{ClientId, Datum, History, RecordedHistory};
use netsplit::checker::transactions::{Action, Isolation, Step, TransactionHistory, check, check_within};
use netsplit::checker::{Budget, Spent, Verdict};
use netsplit::process::Outcome;
use netsplit_tests::sized;
use proptest::prelude::*;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::SeedableRng;
use stores::Store;

/// Parses a transaction in the notation of Elle's tests: `ax1ry12` appends 1 to x and reads y = [1 2], `wx1` writes x = 1,
/// and `rx` reads the initial value. With `=`, a read returns a register: `rx=1`.
fn transaction(text: &str) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    let mut is_register = false;
    for c in text.chars() {
        let key = |step: &Step| step.key == Datum::Nil;
        match (c, steps.last_mut()) {
            ('=', _) => is_register = true,
            ('a' | 'w' | 'r', _) => {
                let action = match c {
                    'a' => Action::Append,
                    'w' => Action::Write,
                    _ => Action::Read,
                };
                steps.push(Step { action, key: Datum::Nil, value: Datum::Nil });
                is_register = action != Action::Read;
            }
            (_, Some(step)) if key(step) => step.key = Datum::Name(c.to_string().into()),
            (_, Some(step)) => {
                let digit = Datum::from(u64::from(c.to_digit(10).expect("a digit")));
                step.value = match step.value.list() {
                    _ if is_register => digit,
                    list => Datum::List([list.unwrap_or_default(), &[digit]].concat().into()),
                };
            }
            _ => panic!("{text} begins with {c}"),
        }
    }
    steps
}

/// Returns a history of these transactions. `fail ` or `info ` before a transaction is its outcome. They all overlap, or
/// they run one after another.
fn history(transactions: &[&str], overlap: bool) -> TransactionHistory {
    let mut history = History::new();
    let mut open = Vec::new();
    for (client, text) in (0..).zip(transactions) {
        let (outcome, text) = match text.split_once(' ') {
            Some(("fail", text)) => (Outcome::Failed, text),
            Some((_, text)) => (Outcome::Unknown, text),
            None => (Outcome::Ok, *text),
        };
        let steps = transaction(text);
        let index = history.invoke(client, steps.clone(), None);
        match overlap {
            true => open.push((index, outcome, steps)),
            false => history.respond(index, outcome, Some(steps), None),
        }
    }
    for (index, outcome, steps) in open {
        history.respond(index, outcome, Some(steps), None);
    }
    history
}

/// Checks that the history keeps all levels below `weakest` and no other, and that the witness names the anomaly.
fn assert_violates(history: &TransactionHistory, weakest: Option<Isolation>, anomaly: &str) {
    for isolation in Isolation::ALL {
        match check(history, isolation).expect("unique values") {
            Verdict::Violated(witness) => {
                let weakest = weakest.unwrap_or_else(|| panic!("no violation expected: {witness}"));
                let expected = format!("not {}: {anomaly}", weakest.name());
                assert!(isolation >= weakest && witness.sentence.starts_with(&expected), "{witness}");
            }
            _ => {
                assert!(weakest.is_none_or(|weakest| isolation < weakest), "{anomaly}: {}", isolation.name())
            }
        }
    }
}

/// The cases of `test/elle/list_append_test.clj`, with their names.
#[test]
fn verdicts_on_lists_are_those_of_elle() {
    use Isolation::{ReadCommitted, ReadUncommitted, Serializable, Snapshot};
    let cases: [(&str, Option<Isolation>, &str, &[&str]); 25] = [
        ("G0", Some(ReadUncommitted), "G0", &["ax1ay1", "ax2ay2", "rx12ry21"]),
        ("G1a", Some(ReadCommitted), "aborted read (G1a)", &["fail ax1", "rx1"]),
        ("G1b", Some(ReadCommitted), "intermediate read (G1b)", &["ax1ax2", "rx1"]),
        ("G1c", Some(ReadCommitted), "G1c", &["ax1ry1", "ax2ay1", "rx12ry1"]),
        ("G-single", Some(Snapshot), "G-single", &["ax1ay1", "ax2ry", "rx12"]),
        ("G2", Some(Serializable), "G2-item", &["ax1ry", "ay1rx"]),
        ("strong SI violation", None, "", &["ax1", "ax2", "rx1", "rx12"]),
        (
            "contradictory read orders",
            Some(ReadCommitted),
            "incompatible order",
            &["ax1ry1", "ax2", "ax3ay1", "rx13", "rx123"],
        ),
        ("dirty update, none", None, "", &["fail ax1"]),
        ("dirty update, direct", Some(ReadCommitted), "dirty update", &["fail ax1", "ax2", "rx12"]),
        (
            "dirty update, indirect",
            Some(ReadCommitted),
            "dirty update",
            &["fail ax1", "info ax2", "ax3", "rx123"],
        ),
        ("duplicated elements", Some(ReadUncommitted), "duplicate element", &["ax1ry1", "ax2ay1", "rx121"]),
        ("internal consistency violation", Some(ReadUncommitted), "G0", &["ax1ax2ax4", "ax3rx1234"]),
        ("stale internal read", Some(Snapshot), "internal inconsistency", &["ax1ax2", "rx12ax3rx12"]),
        ("unobserved write", Some(ReadUncommitted), "G0", &["ax1ay1", "ax2ay2", "ax3ay3", "rx12", "ry2"]),
        ("repeatable read", Some(Serializable), "G2-item", &["rxay1", "ryax1"]),
        ("G-nonadjacent", Some(Snapshot), "G-nonadjacent", &["ax1", "rx1ry", "ay1", "ry1rx"]),
        ("adjacent edges", None, "", &["rx5ay1", "ryaz2", "rzat3", "rt3au4", "ruax5"]),
        ("lost update", Some(Snapshot), "lost update", &["ax0", "rx0ax1", "rx0ax2"]),
        ("one txn, double write", None, "", &["rxax1ax2", "rx12"]),
        ("wr-process", None, "", &["rx1ay1", "ry1", "ax1"]),
        ("rr-g-single-item", Some(Snapshot), "G-single", &["ax1ay1", "rx1ry"]),
        ("rr-g-nonadjacent-item", Some(Snapshot), "G-nonadjacent", &["ax1at1", "rx1ry", "ay1az2", "rz2rt"]),
        ("future read", Some(ReadCommitted), "future read", &["rx1ax1"]),
        ("unwritten element", Some(ReadCommitted), "garbage read", &["ax1", "rx12"]),
    ];
    for (name, weakest, anomaly, transactions) in cases {
        println!("{name}");
        assert_violates(&history(transactions, true), weakest, anomaly);
    }
}

/// Cases of `test/elle/list_append_test.clj` and `test/elle/rw_register_test.clj` in which real time matters.
#[test]
fn real_time_counts_for_strict_serializability_alone() {
    for (anomaly, transactions) in [
        ("G-single-realtime", &["ax1", "ax2", "rx1", "rx12"][..]),
        ("G1c-realtime", &["rx1ay1", "ry1", "ax1"]),
        ("G1c-realtime", &["rxrz1", "ax1", "rz", "az1"]),
        ("G-single-realtime", &["wx1", "wx2", "rx=1"]),
        ("G1c-realtime", &["rx=4wx3", "wx4"]),
    ] {
        assert_violates(&history(transactions, true), None, "");
        assert_violates(&history(transactions, false), Some(Isolation::StrictSerializable), anomaly);
    }
    // Two reads show the order of writes that are under way, and a third one contradicts it.
    let mut history = History::new();
    let writes = ["wx1", "wx2"].map(|text| history.invoke(8, transaction(text), None));
    for text in ["rx=1", "rx=2", "rx=1"] {
        let index = history.invoke(9, transaction(text), None);
        assert_eq!(check(&history, Isolation::StrictSerializable).unwrap().holds(), Some(true));
        history.respond(index, Outcome::Ok, Some(transaction(text)), None);
    }
    writes.into_iter().for_each(|index| history.respond(index, Outcome::Ok, None, None));
    assert_violates(&history, Some(Isolation::StrictSerializable), "G-single-realtime");
    // The third write of x has an unknown outcome. It took place, because its write of y was read, and in real time it
    // follows the first two. So the last transaction, which sees the first one, is too late.
    let mut history = History::new();
    let [seen, late, one, two] =
        ["ry=5wz7", "rz=7rx=1", "wx1", "wx2"].map(|text| (history.invoke(1, transaction(text), None), text));
    let respond = |history: &mut TransactionHistory, (index, text): (usize, &str)| {
        history.respond(index, Outcome::Ok, Some(transaction(text)), None);
    };
    respond(&mut history, one);
    respond(&mut history, two);
    history.invoke(2, transaction("wx3wy5"), None);
    respond(&mut history, seen);
    respond(&mut history, late);
    assert_violates(&history, Some(Isolation::StrictSerializable), "G-single");
}

/// The cases of `test/elle/rw_register_test.clj`, with the writes that they leave out.
#[test]
fn verdicts_on_registers_are_those_of_elle() {
    use Isolation::{ReadCommitted, Serializable, Snapshot};
    let cases: [(&str, Option<Isolation>, &str, &[&str]); 11] = [
        ("internal, good", None, "", &["ry=2wx2rx=2wx1rx=1", "wy2"]),
        ("internal, stale", Some(Snapshot), "internal inconsistency", &["wx1", "rx=1wx2rx=1"]),
        ("internal, nil read", Some(Snapshot), "internal inconsistency", &["wx2", "rxrx=2"]),
        ("G1a", Some(ReadCommitted), "aborted read (G1a)", &["fail wx1", "rx=1"]),
        ("G1b", Some(ReadCommitted), "intermediate read (G1b)", &["wx1wx2", "rx=1"]),
        ("G1c", Some(ReadCommitted), "G1c", &["wx1ry=1", "wy1rx=1"]),
        ("initial state", Some(Snapshot), "G-single", &["rxry=1", "wy1wx2"]),
        ("wfr", Some(Snapshot), "G-single", &["wy1", "ry=1wx1wy2", "rx=1ry=1"]),
        ("lost update", Some(Snapshot), "lost update", &["wx0", "rx=0wx1", "rx=0wx2"]),
        ("write skew", Some(Serializable), "G2-item", &["rxrywx1", "rxrywy1"]),
        ("garbage read", Some(ReadCommitted), "garbage read", &["wx1", "rx=2"]),
    ];
    for (name, weakest, anomaly, transactions) in cases {
        println!("{name}");
        assert_violates(&history(transactions, true), weakest, anomaly);
    }
}

#[test]
fn a_read_precedes_each_of_many_writes_that_it_does_not_see() {
    for (seen, place) in (1..=5).flat_map(|seen| (0..=5).map(move |place| (seen, place))) {
        for reader in ["rxry=", "rxwx9ry="] {
            // The reader sees the write of y by one of the others, but not that of x.
            let mut transactions: Vec<String> = (1..=5).map(|value| format!("wx{value}wy{value}")).collect();
            transactions.insert(place, format!("{reader}{seen}"));
            let transactions: Vec<&str> = transactions.iter().map(String::as_str).collect();
            assert_violates(&history(&transactions, true), Some(Isolation::Snapshot), "G-single");
        }
    }
}

#[test]
fn a_witness_says_why_each_transaction_comes_before_the_next() {
    let witness = |transactions: &[&str]| match check(&history(transactions, true), Isolation::Serializable) {
        Ok(Verdict::Violated(witness)) => witness,
        other => panic!("{transactions:?}: {other:?}"),
    };
    let skew = witness(&["ax1ry", "ay1rx"]);
    assert_eq!(
        skew.sentence,
        "not serializable: G2-item: T1 comes before T2, because T1 did not see that T2 appended 1 to y; T2 comes before \
         T1, because T2 did not see that T1 appended 1 to x"
    );
    let labels: Vec<&str> = skew.bars.iter().map(|bar| &*bar.label).collect();
    assert_eq!(labels, ["T1: append 1 to x, read y = nil", "T2: append 1 to y, read x = nil"]);
    assert_eq!(
        witness(&["ax1ay1", "ax2ay2", "rx12ry21"]).sentence,
        "not read-uncommitted: G0: T1 comes before T2, because T2 appended 2 to x after T1 appended 1 to x; T2 comes \
         before T1, because T1 appended 1 to y after T2 appended 2 to y"
    );
}

#[test]
fn writes_without_reads_need_one_order_that_explains_all_reads() {
    use Isolation::{ReadUncommitted, Serializable, Snapshot};
    let conflict = "conflicting version orders";
    let cases: [(&str, Option<Isolation>, &str, &[&str]); 7] = [
        ("fractured read", Some(Snapshot), conflict, &["wx1wy1", "wx2wy2", "rx=1ry=2"]),
        ("of unknown outcomes", Some(Snapshot), conflict, &["info wx1wy1", "info wx2wy2", "rx=1ry=2"]),
        ("long fork", Some(Snapshot), conflict, &["wx0wy0", "wx1", "wy1", "rx=1ry=0", "rx=0ry=1"]),
        ("write skew", Some(Serializable), conflict, &["wx0wy0", "rx=0wy1", "ry=0wx1"]),
        ("the later write is first", None, "", &["wx1wy1", "wx2wz2", "rx=1rz=2"]),
        ("Maelstrom's issue 56", Some(ReadUncommitted), "G0", &["rx=1wx8rx=3wx9", "wx1rx=1rx=8wx2wx3rx=3"]),
        ("crossed updates", Some(ReadUncommitted), "G0", &["wx1ry=2wy1", "wy2rx=1wx2"]),
    ];
    for (name, weakest, anomaly, transactions) in cases {
        println!("{name}");
        assert_violates(&history(transactions, true), weakest, anomaly);
    }
}

#[test]
fn read_skew_is_not_taken_for_a_stale_read() {
    let history = history(&["wx0wy0", "wx1wy1", "rx=0ry=1"], false);
    assert_violates(&history, Some(Isolation::Snapshot), "conflicting version orders");
}

#[test]
fn snapshots_must_not_overlap_even_if_nobody_reads_their_appends() {
    let history = history(&["rxay1az1", "ryax1az2"], true);
    assert_eq!(check(&history, Isolation::Snapshot).unwrap().holds(), Some(false));
}

#[test]
fn a_register_can_hold_a_list() {
    let value = Datum::List([Datum::from(1_u64)].into());
    let mut history = History::new();
    for step in [Step::write("x", value.clone()), Step::read("x", value)] {
        let index = history.invoke(1, vec![step], None);
        history.respond(index, Outcome::Ok, None, None);
    }
    assert_violates(&history, None, "");
}

fn numbers(seed: u64) -> impl FnMut(u64) -> u64 {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    move |bound| rand::Rng::next_u64(&mut random) % bound
}

fn long_history(level: Isolation, keys: u64) -> TransactionHistory {
    let store =
        Store { level, transactions: 2_000, clients: 10, keys, lists: 1, steps: 6, lag: 20, timeouts: 2 };
    store.history(&mut numbers(keys))
}

#[test]
fn long_histories_keep_the_level_of_their_store_and_all_weaker_ones() {
    let budget = Budget { steps: 100_000, ..Budget::default() };
    for (level, keys) in
        Isolation::ALL.into_iter().flat_map(|level| [10, 100, 1_000].map(|keys| (level, keys)))
    {
        let history = long_history(level, keys);
        for weaker in Isolation::ALL.into_iter().filter(|weaker| *weaker <= level) {
            let verdict = check_within(&history, weaker, &budget).unwrap();
            assert_eq!(verdict.holds(), Some(true), "{level:?} as {weaker:?}, {keys} keys: {verdict:?}");
        }
    }
}

/// Most guesses are wrong here, so a conflict that is learned wrongly rules out the valid orders.
#[test]
fn an_order_is_found_without_help_from_real_time() {
    for (seed, level) in (0..200).zip([Isolation::Snapshot, Isolation::Serializable].into_iter().cycle()) {
        let mut below = numbers(seed);
        let store =
            Store { level, transactions: 60, clients: 4, keys: 12, lists: 0, steps: 6, lag: 0, timeouts: 0 };
        let mut transactions = store.history(&mut below).operations().to_vec();
        transactions.sort_by_cached_key(|_| below(u64::MAX));

        let mut shuffled = History::new();
        for transaction in transactions {
            let index = shuffled.invoke(1, transaction.operation, None);
            shuffled.respond(index, transaction.outcome, transaction.response, None);
        }
        assert_eq!(check(&shuffled, level).unwrap().holds(), Some(true), "seed {seed}");
    }
}

#[test]
fn a_fractured_read_in_a_long_history_is_reduced_to_its_steps() {
    let mut history = long_history(Isolation::Serializable, 10);
    for text in ["wx1wz1wy1", "wx2wy2", "rx=1rtry=2"] {
        let index = history.invoke(1, transaction(text), None);
        history.respond(index, Outcome::Ok, Some(transaction(text)), None);
    }

    let Ok(Verdict::Violated(witness)) = check(&history, Isolation::Serializable) else {
        panic!("no witness")
    };
    assert_eq!(witness.operations, [2_000, 2_001, 2_002]);
    assert_eq!(
        witness.sentence,
        "not snapshot-isolation: conflicting version orders: T1 wrote x = 1 and wrote y = 1; T2 wrote x = 2 and wrote \
         y = 2; T3 read x = 1 and read y = 2; no order of commits and snapshots explains these reads"
    );
}

#[test]
fn a_search_that_reaches_a_limit_is_undecided() {
    let history = long_history(Isolation::Serializable, 10);
    for (budget, limit) in [
        (Budget { steps: 10, ..Budget::default() }, Spent::Steps),
        (Budget { bytes: 10, ..Budget::default() }, Spent::Memory),
        (Budget { stop: Some(&|| true), ..Budget::default() }, Spent::Patience),
    ] {
        let verdict = check_within(&history, Isolation::Serializable, &budget).unwrap();
        let Verdict::Unknown(progress) = verdict else { panic!("{limit:?}: {verdict:?}") };
        assert!(progress.spent == limit && progress.explained < progress.responses, "{progress:?}");
    }
}

#[test]
#[ignore = "takes seconds; `.ci/run slow` runs it"]
fn ten_thousand_histories_from_stores_of_each_level_agree_with_brute_force() {
    // The number of histories by the number of levels that they keep.
    let mut by_levels = [0; 6];
    let mut searched = 0;
    let thousands = sized(1, 10);
    for (seed, level) in (0..1_000 * u64::from(thousands)).zip(Isolation::ALL.into_iter().cycle()) {
        let mut below = numbers(seed);
        let store = Store {
            level,
            transactions: 4 + below(4) as usize,
            clients: 2 + below(3),
            keys: 2 + below(3),
            lists: below(6).saturating_sub(3),
            steps: 3 + below(3),
            lag: below(3),
            timeouts: 10 * below(2),
        };
        let history = store.history(&mut below);

        let mut kept = 0;
        for isolation in Isolation::ALL {
            let (verdict, expected) = (check(&history, isolation).unwrap(), is_possible(&history, isolation));
            assert_eq!(
                verdict.holds(),
                Some(expected),
                "seed {seed}, {isolation:?}: {verdict:?}\n{history:#?}"
            );
            assert!(expected || isolation > level, "seed {seed}: the store is not {isolation:?}");
            kept += usize::from(expected);
            searched +=
                u32::from(matches!(verdict, Verdict::Violated(it) if it.sentence.contains("version orders")));
        }
        by_levels[kept] += 1;
    }
    assert!(by_levels[1..].iter().all(|count| *count >= 5 * thousands), "{by_levels:?}");
    assert!(searched >= 10 * thousands, "only {searched} violations need the search");
}

fn check_file(text: &str, consistency: Consistency) -> Result<Verdict, String> {
    let file = RecordedHistory::parse(text).expect("a history");
    let (initial, fail) = (None, Fail::default());
    let checked = CheckedFile { file: &file, specification: "transactions", consistency, initial, fail };
    checked.check(&Default::default()).map_err(|error| format!("{error:?}"))
}

/// The example of the paper, which TiDB produced, and Elle's history that is not serializable under snapshot isolation.
#[test]
fn recorded_transactions_have_their_published_verdicts() {
    let events = |transactions: &[&str]| {
        let event = |(process, value): (usize, &&str)| {
            let [invoke, ok] = ["invoke", "ok"]
                .map(|kind| format!("{{:process {process} :type :{kind} :f :txn :value {value}}}\n"));
            invoke + &ok
        };
        transactions.iter().enumerate().map(event).collect::<String>()
    };
    let paper = events(&[
        "[[:append 253 1] [:append 253 3] [:append 253 4] [:append 255 2] [:append 255 3] [:append 255 4] [:append 255 5] \
         [:append 256 1] [:append 256 2]]",
        "[[:append 255 8] [:r 253 [1 3 4]]]",
        "[[:append 256 4] [:r 255 [2 3 4 5 8]] [:r 256 [1 2 4]] [:r 253 [1 3 4]]]",
        "[[:append 250 10] [:r 253 [1 3 4]] [:r 255 [2 3 4 5]] [:append 256 3]]",
    ]);
    let verdict = check_file(&paper, Consistency::Isolation(Isolation::Serializable)).expect("transactions");
    let Verdict::Violated(witness) = verdict else { panic!("the paper finds G-single") };
    assert!(witness.sentence.starts_with("not snapshot-isolation: G-single: "), "{witness}");

    let skew = events(&[
        "[[:append 9 2]]",
        "[[:append 8 1] [:r 9 nil]]",
        "[[:r 6 nil] [:r 8 nil] [:append 9 5]]",
        "[[:append 6 2] [:r 9 [2]]]",
    ]);
    for (isolation, holds) in [(Isolation::Snapshot, true), (Isolation::Serializable, false)] {
        let verdict = check_file(&skew, Consistency::Isolation(isolation)).expect("transactions");
        assert_eq!(verdict.holds(), Some(holds), "{verdict:?}");
    }
    assert!(check_file(&skew, Consistency::Linearizable).is_err_and(|error| error.contains("serializable")));
    let strange = events(&["[[:increment 9 2]]"]);
    let error = check_file(&strange, Consistency::Isolation(Isolation::Snapshot)).expect_err("no such step");
    assert!(error.contains("[:append KEY VALUE]"), "{error}");
}

#[test]
fn values_that_are_written_twice_are_refused() {
    for transactions in [&["ax1", "ax1"], &["ax1", "wx2"]] {
        assert!(check(&history(transactions, true), Isolation::Serializable).is_err());
    }
}

/// A transaction of a random history: its outcome, the positions of its events, and its steps. A step is a write or a
/// read, has a key, and says how much of the key's order a read returns.
type Drawn = (u8, [u8; 2], Vec<(bool, u64, usize)>);

fn drawn(transactions: usize) -> impl Strategy<Value = (Vec<Drawn>, Vec<u8>)> {
    let step = (any::<bool>(), 0..2_u64, 0..5_usize);
    let transaction = (0..12_u8, any::<[u8; 2]>(), prop::collection::vec(step, 1..4));
    (prop::collection::vec(transaction, 2..=transactions), prop::collection::vec(any::<u8>(), 12))
}

/// Returns a history in which each read returns a prefix of one order of the writes to its key, or for a register the last
/// value of this prefix. If `reads_first`, a transaction reads each register before it writes it.
fn random(drawn: &[Drawn], order: &[u8], action: Action, reads_first: bool) -> TransactionHistory {
    let mut values = [Vec::new(), Vec::new()];
    let mut number = 0;
    for (is_write, key, _) in drawn.iter().flat_map(|(.., steps)| steps) {
        number += 1;
        if *is_write {
            values[*key as usize].push((order[number % order.len()], number as u64));
        }
    }
    values.iter_mut().for_each(|values| values.sort_unstable());
    let mut number = 0;
    let read = |key: u64, length: usize| {
        let values = &values[key as usize];
        let mut prefix = values[..length.min(values.len())].iter().map(|(_, value)| Datum::from(*value));
        let value = match action {
            Action::Append if length == 0 || values.is_empty() => Datum::Nil,
            Action::Append => Datum::List(prefix.collect()),
            _ => prefix.next_back().unwrap_or_default(),
        };
        Step::read(key, value)
    };
    let mut events = Vec::new();
    for (index, (outcome, at, steps)) in drawn.iter().enumerate() {
        let mut done: Vec<Step> = Vec::new();
        for (is_write, key, length) in steps {
            number += 1;
            if reads_first && *is_write && done.iter().all(|step| step.key != Datum::from(*key)) {
                done.push(read(*key, *length));
            }
            done.push(match is_write {
                true => Step { action, key: Datum::from(*key), value: Datum::from(number) },
                false => read(*key, *length),
            });
        }
        let outcome = match outcome {
            0 => Outcome::Failed,
            1 => Outcome::Unknown,
            _ => Outcome::Ok,
        };
        events.push((at[0].min(at[1]), index, false, outcome, done.clone()));
        events.push((at[0].max(at[1]), index, true, outcome, done));
    }
    events.sort_by_key(|(at, index, is_end, ..)| (*at, *index, *is_end));
    let (mut history, mut open) = (History::new(), vec![0; drawn.len()]);
    for (_, index, is_end, outcome, steps) in events {
        match is_end {
            false => open[index] = history.invoke(ClientId::from(index as u64), steps, None),
            true => history.respond(open[index], outcome, Some(steps), None),
        }
    }
    history
}

/// Returns whether reads after an own append end with it. Read committed does not require more within a transaction.
fn sees_own_appends(history: &TransactionHistory) -> bool {
    let mut transactions = history.operations().iter().filter(|operation| operation.outcome == Outcome::Ok);
    transactions.all(|operation| {
        let steps = &operation.operation;
        (0..steps.len()).all(|place| {
            let step = &steps[place];
            let own = steps[..place].iter().filter(|own| own.action != Action::Read && own.key == step.key);
            let own: Vec<Datum> = own.map(|own| own.value.clone()).collect();
            let is_seen = match step.value.list() {
                Some(list) => list.ends_with(&own),
                None => own.last().is_none_or(|own| *own == step.value),
            };
            step.action != Action::Read || is_seen
        })
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: sized(500, 3_000), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn arbitrary_reads_are_judged_as_by_brute_force((drawn, order) in drawn(4)) {
        for (action, reads_first) in [(Action::Append, false), (Action::Write, false), (Action::Write, true)] {
            let history = random(&drawn, &order, action, reads_first);
            for isolation in Isolation::ALL {
                if isolation == Isolation::ReadCommitted && !sees_own_appends(&history) {
                    continue;
                }
                let verdict = check(&history, isolation).expect("unique values");
                let expected = is_possible(&history, isolation);
                prop_assert_eq!(verdict.holds(), Some(expected), "{:?}: {:?}\n{:#?}", isolation, verdict, history);
            }
        }
    }
}

#[test]
fn registers_that_repeat_values_are_checked_for_strict_serializability() {
    let verdict = |last_read: [u64; 2], isolation| {
        let write = |x: u64, y: u64| vec![Step::write("x", x), Step::write("y", y)];
        let read = vec![Step::read("x", last_read[0].into()), Step::read("y", last_read[1].into())];
        let mut history = History::new();
        for steps in [write(1, 1), write(2, 2), write(2, 1), read] {
            let index = history.invoke(1_u64, steps.clone(), None);
            history.respond(index, Outcome::Ok, Some(steps), None);
        }
        check(&history, isolation).map(|verdict| verdict.holds())
    };

    assert_eq!(verdict([2, 1], Isolation::StrictSerializable), Ok(Some(true)));
    assert_eq!(verdict([1, 1], Isolation::StrictSerializable), Ok(Some(false)));
    assert!(verdict([2, 1], Isolation::Serializable).is_err());
}

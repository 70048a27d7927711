//! Tests of the text format, and of the search on functions that stand in for runs.

use super::*;
use crate::base::caught::caught;
use crate::base::clock::Offset;
use crate::base::node::NodeId;
use crate::base::sorted::{Map, Set};
use crate::base::test_sizes::sized;
use crate::base::time::{Duration, Time, milliseconds, seconds};
use crate::faults::fault::{Edit, Fault, FaultPlan, ThreadFault};
use crate::network::links::Links;
use crate::properties::origin::{Origin, ViolationKind};
use crate::replay::programs::threads;
use crate::run::case::*;
use crate::run::heard::Heard;

fn at(span: Duration) -> Time {
    Time::ZERO + span
}

/// A case with one fault or edit of each kind.
fn every_kind() -> Case {
    let [a, b, c] = [0, 1, 2].map(NodeId::new);
    let interval = |fault| FaultInterval { at: at(seconds(1)), until: Some(at(milliseconds(1_500))), fault };
    let links = Links { from: vec![a, b], to: vec![c], one_way: true };
    let faults = vec![
        interval(Fault::Partition(links.clone())),
        interval(Fault::Partition(Links { one_way: false, ..links.clone() })),
        interval(Fault::SlowLinks { links, by: milliseconds(20) }),
        FaultInterval { at: Time::ZERO, until: None, fault: Fault::Crash(b) },
        interval(Fault::Pause(b)),
        interval(Fault::JumpClock { node: a, by: Offset::behind(seconds(2)) }),
        interval(Fault::DriftClock { node: a, parts_per_million: -200 }),
    ];
    let edits = vec![
        Edit::drop("n0>n1#4").of_kind("Accept"),
        Edit::delay("n0>n1#5", milliseconds(20)),
        Edit::duplicate("n0>n1#6", milliseconds(7)).of_kind("Promise"),
    ];
    let operations = Map::from([(a, Vec::new()), (b, vec![(3, at(seconds(1))), (7, at(seconds(2)))])]);
    let base = Base::Constant(milliseconds(5));
    let drawn = [Drawn::From(at(seconds(3))), Drawn::Number(b, 5), Drawn::Operation(c, 3)];
    let redraws = drawn.map(|what| Redraw { what, seed: 99 }).to_vec();
    Case {
        seed: 17,
        base,
        faults,
        edits,
        absent: Set::from([c]),
        operations,
        cancels_triggers: true,
        redraws,
    }
}

#[test]
fn a_case_is_read_as_it_is_written() {
    let case = every_kind();
    assert_eq!(case.to_string().parse(), Ok(case.clone()), "{case}");
    assert!(case.to_string().contains("\ncancel triggers\n"), "{case}");
    let lossless = Case { base: Base::Lossless, ..Case::default() };
    assert_eq!(lossless.to_string().parse(), Ok(lossless));
}

#[test]
fn what_is_no_case_is_refused_with_its_line() {
    for line in [
        "crash n2",
        "crash 2 at 1s",
        "explode n2 at 1s",
        "drop n3>n1",
        "drop n3>n1#4 (Accept) 5ms",
        "delay n3>n1#4 (Accept)",
        "operations of n5: 3",
        "without",
        "lose everything",
        "redraw all with seed 3",
        "redraw number of n2 with seed 3",
        "é at 1s",
    ] {
        let text = format!("seed 1\n{line}\nwithout n3");
        let error = text.parse::<Case>().expect_err(line);
        assert_eq!(error.line, 2, "{line}: {error}");
    }
    assert!("crash n2 at 1s".parse::<Case>().is_err(), "there is no seed");
}

#[test]
fn a_plan_is_intervals_and_back() {
    let case = every_kind();
    assert_eq!(FaultInterval::of(&case.plan()).len(), case.faults.len());
    let again = Case { faults: FaultInterval::of(&case.plan()), ..case.clone() };
    assert_eq!(again.plan(), case.plan());
    // Repairs that are due at the same time keep their order, whichever fault began first.
    let [a, b] = [0, 1].map(NodeId::new);
    let mut plan = FaultPlan::default();
    for (begin, node) in [(2, a), (1, b)] {
        plan.add(at(seconds(begin)), Fault::Pause(node));
        plan.add(at(seconds(9)), Fault::Resume(node));
    }
    assert_eq!(Case::new(1, &plan, &[]).plan(), plan);
}

fn failure(origin: Origin, time: Time) -> Failure {
    Failure { property: "p".to_string(), how: String::new(), time, origin }
}

#[test]
fn two_panics_are_alike_if_they_are_at_the_same_site() {
    let of = |panic| failure(Origin::of_panic(&panic), Time::ZERO);
    let here = |message: &str| caught(|| assert!(message.is_empty(), "{message}")).unwrap_err();
    let there = |message: &str| caught(|| assert!(message.is_empty(), "{message}")).unwrap_err();
    assert!(of(here("two commands")).is_like(&of(here("a gap, see a.rs:1:1"))));
    assert!(!of(here("two commands")).is_like(&of(there("two commands"))));
}

#[test]
fn two_violations_of_a_check_differ_by_their_kinds_and_not_by_their_culprits() {
    let of = |kind, node| failure(Origin::new(kind).blaming(NodeId::new(node)), Time::ZERO);
    assert!(of(ViolationKind::Exit(1), 0).is_like(&of(ViolationKind::Exit(1), 1)));
    assert!(!of(ViolationKind::Exit(1), 0).is_like(&of(ViolationKind::Exit(139), 0)));
    assert!(!of(ViolationKind::Liveness, 0).is_like(&of(ViolationKind::GivenUp, 0)));
}

/// A stand-in for a scenario that fails if a case contains certain faults and edits.
struct Needs {
    given: Case,
    faults: Vec<usize>,
    edits: Vec<usize>,
    /// Needed faults that begin earlier do not count.
    earliest: Time,
}

impl Needs {
    fn run(&self, case: &Case) -> Option<Failure> {
        let Needs { given, faults, edits, earliest } = self;
        let has_fault = |place: &usize| {
            let same = |interval: &FaultInterval| interval.fault == given.faults[*place].fault;
            case.faults.iter().any(|interval| same(interval) && interval.at >= *earliest)
        };
        let has_edit = |place: &usize| case.edits.contains(&given.edits[*place]);
        let fails = faults.iter().all(has_fault) && edits.iter().all(has_edit);
        fails.then_some(failure(Origin::default(), at(seconds(2_000))))
    }
}

/// Shrinks a case, given a function that says whether a case fails.
fn shrunk(
    fails: &(dyn Fn(&Case) -> Option<Failure> + Sync),
    case: &Case,
    options: Options,
    interrupted: &(dyn Fn() -> bool + Sync),
) -> Option<Shrunk> {
    let run = |case: &Case, _| Ran { failure: fails(case), ..Ran::default() };
    shrink(&subject(&run, &Budget::new(u64::MAX)), case, options, interrupted)
}

fn subject<'s>(run: &'s (dyn Fn(&Case, Mode) -> Ran + Sync), budget: &'s Budget) -> Subject<'s> {
    Subject {
        run,
        budget,
        is_eventual: false,
        waits: false,
        phase: None,
        needs_recovery: false,
        permits: &|_| true,
        expect: None,
    }
}

fn crashes(count: usize) -> Case {
    let crash = |place| FaultInterval {
        at: at(milliseconds(1_234_567 + place as u64)),
        until: None,
        fault: Fault::Crash(NodeId::new(place)),
    };
    let edits = (1..=count).map(|number| Edit::drop(&format!("n0>n1#{number}"))).collect();
    Case { faults: (0..count).map(crash).collect(), edits, ..Case::default() }
}

#[test]
fn what_is_needed_is_left_and_nothing_else_for_any_number_of_threads() {
    for (faults, edits) in [(vec![], vec![]), (vec![3], vec![]), (vec![0, 17, 39], vec![5, 6, 38])] {
        let subject =
            Needs { given: crashes(40), faults: faults.clone(), edits: edits.clone(), earliest: Time::ZERO };
        let result = |threads| {
            let options = Options { threads, runs: 10_000 };
            shrunk(&|case| subject.run(case), &subject.given, options, &|| false).expect("it fails")
        };
        let shrunk = result(1);
        assert!(shrunk.is_minimal);
        let left: Vec<Fault> = shrunk.case.faults.iter().map(|interval| interval.fault.clone()).collect();
        let needed: Vec<Fault> = faults.iter().map(|&n| Fault::Crash(NodeId::new(n))).collect();
        assert_eq!((left, shrunk.case.edits.len()), (needed, edits.len()));
        for threads in 2..sized(3, 6) {
            assert_eq!(result(threads), shrunk, "{threads} threads");
        }
    }
}

#[test]
fn a_few_are_found_where_leaving_out_one_after_the_other_ends_with_more() {
    let needs = |faults: &[usize]| Needs {
        given: crashes(40),
        faults: faults.to_vec(),
        edits: vec![],
        earliest: Time::ZERO,
    };
    let result = |either: &[Needs]| {
        let fails = |case: &Case| either.iter().find_map(|needs| needs.run(case));
        shrunk(&fails, &crashes(40), Options::default(), &|| false).expect("it fails").case.items()
    };
    assert_eq!(result(&[needs(&[0, 1, 2, 4, 5])]), 5);
    assert_eq!(result(&[needs(&[0, 1, 2, 4, 5]), needs(&[3, 17])]), 2);
}

#[test]
fn times_become_round() {
    let subject = Needs { given: crashes(3), faults: vec![1], edits: vec![], earliest: at(seconds(1_200)) };
    let shrunk = shrunk(&|case| subject.run(case), &subject.given, Options::default(), &|| false);
    let shrunk = shrunk.expect("it fails");
    assert_eq!(shrunk.case.faults[0].at, at(seconds(1_235)));
}

#[test]
fn costly_runs_are_saved() {
    let text = "seed 1\ndelay of all 5ms\npause n0 at 1.1s until 1.4s\npause n0 at 2.4s until 3.1s\ncrash n0 at 4.6s until 7.8s";
    let [server, client] = [0, 1].map(NodeId::new);
    let tried = std::sync::Mutex::new(Set::new());
    let run = |case: &Case, _| {
        tried.lock().expect("no run panics").insert(case.to_string());
        let restarts = |interval: &FaultInterval| {
            interval.fault == Fault::Crash(server)
                && interval.at >= at(seconds(1))
                && interval.until.is_some()
        };
        let heard = Heard { clients: vec![client], nodes: vec![server], ..Heard::default() };
        if !case.faults.iter().any(restarts) || !case.absent.is_empty() {
            return Ran { heard, ..Ran::default() };
        }
        let failure = failure(Origin::default().blaming(client), at(seconds(9)));
        Ran { failure: Some(failure), heard, events: 0 }
    };

    let budget = Budget::new(u64::MAX);
    let subject = Subject { expect: Some(&|_| {}), ..subject(&run, &budget) };
    let options = Options { threads: 1, runs: 100 };
    let shrunk = shrink(&subject, &text.parse().expect("a case"), options, &|| false).expect("it fails");
    assert_eq!(Ok(shrunk.case), "seed 1\ndelay of all 5ms\ncrash n0 at 1s until 4s".parse());

    // The whole case, three with fewer faults, two at whole seconds, one without the restart, and one without the server.
    let tried = tried.lock().expect("no run panics");
    assert_eq!(tried.len(), 8, "{tried:#?}");
}

#[test]
fn a_search_ends_with_its_budget_or_an_interrupt_and_keeps_the_best_so_far() {
    let subject = Needs { given: crashes(40), faults: vec![3], edits: vec![], earliest: Time::ZERO };
    let options = |runs| Options { runs, threads: 2 };
    let result = |runs, interrupted: &(dyn Fn() -> bool + Sync)| {
        shrunk(&|case| subject.run(case), &subject.given, options(runs), interrupted).expect("it fails")
    };
    let short = result(6, &|| false);
    assert!(!short.is_minimal && short.runs <= 6 && short.case.items() < 80, "{short:?}");
    assert_eq!(result(10_000, &|| true).case.items(), 80);
    let subject = Needs { faults: vec![0], ..subject };
    assert!(shrunk(&|case| subject.run(case), &Case::default(), options(9), &|| false).is_none());
}

#[test]
fn a_search_that_stops_before_the_last_fault_of_threads_is_not_minimal() {
    let mut case = crashes(1);
    case.faults[0].fault = Fault::Threads { node: NodeId::new(0), fault: ThreadFault::Cpus(2) };
    let run = |_: &Case, _| Ran { failure: Some(failure(Origin::default(), Time::ZERO)), ..Ran::default() };
    let stopped = Shrinking { is_stopped: &|| true, ..Shrinking::new(Options::default()) };

    let shrunk =
        threads::shrink(subject(&run, &Budget::new(u64::MAX)), &case, &stopped, &|subject, rest, left| {
            shrink(&subject, rest, left.options, &|| false)
        });
    assert!(!shrunk.expect("it fails").is_minimal);
}

#[test]
fn a_repair_is_never_rounded_into_the_time_for_recovery() {
    let case: Case = "seed 1\ncrash n0 at 0.1s until 0.96s".parse().expect("a case");
    let end = |case: &Case| case.faults.first()?.until;
    let run = |other: &Case, _| {
        let failure = failure(Origin::default(), at(seconds(1)));
        Ran { failure: (end(other) >= end(&case)).then_some(failure), ..Ran::default() }
    };

    let shrunk_end = |needs_recovery| {
        let budget = Budget::new(u64::MAX);
        let subject = Subject { is_eventual: true, needs_recovery, ..subject(&run, &budget) };
        end(&shrink(&subject, &case, Options::default(), &|| false)?.case)
    };
    assert_eq!([shrunk_end(true), shrunk_end(false)], [end(&case), Some(at(seconds(1)))]);
}

#[test]
fn a_budget_of_events_gives_the_same_case_for_any_number_of_threads() {
    let needs = Needs { given: crashes(40), faults: vec![3, 17], edits: vec![5], earliest: Time::ZERO };
    let run =
        |case: &Case, _| Ran { failure: needs.run(case), events: 10 * case.items() as u64, ..Ran::default() };
    for events in [3_000, 6_000, 9_000] {
        let result = |threads| {
            let budget = Budget::new(events);
            let options = Options { threads, runs: 10_000 };
            shrink(&subject(&run, &budget), &needs.given, options, &|| budget.has_spent(100))
                .expect("it fails")
        };
        let shrunk = result(1);
        assert!(!shrunk.is_minimal && shrunk.case.items() < 80, "{shrunk:?}");
        assert_eq!([result(2), result(5)], [shrunk.clone(), shrunk]);
    }
}

#[test]
fn a_gain_renews_the_budget_up_to_its_limit() {
    let budget = Budget::new(300_000).with_gains();
    let with_operations = |count: u64| {
        let operations = Vec::from_iter((0..count).map(|number| (number, Time::ZERO)));
        Case { operations: [(NodeId::new(0), operations)].into_iter().collect(), ..Case::default() }
    };

    for left in (1..=14).rev() {
        budget.spend(200_000);
        assert!(!budget.has_spent(100));
        budget.reward(&with_operations(left));
    }
    budget.spend(200_000);
    assert!(budget.has_spent(100));

    let budget = Budget::new(300_000).with_gains();
    for _ in 0..3 {
        budget.reward(&with_operations(1));
        budget.spend(100_000);
    }
    assert!(budget.has_spent(100));
}

#[test]
fn quick_runs_save_full_runs_and_never_decide_the_result() {
    let needs = |faults: &[usize]| Needs {
        given: crashes(40),
        faults: faults.to_vec(),
        edits: vec![],
        earliest: Time::ZERO,
    };
    // Returns the number of faults that are left, and that of full runs.
    let result = |when_quick: Needs| {
        let in_full = needs(&[3, 17]);
        let run = |case: &Case, mode| match mode {
            Mode::Quick => Ran { failure: when_quick.run(case), ..Ran::default() },
            _ => Ran { failure: in_full.run(case), events: 1, ..Ran::default() },
        };
        let budget = Budget::new(2_000);
        let subject = Subject { is_eventual: true, waits: true, ..subject(&run, &budget) };
        let shrunk = shrink(&subject, &crashes(40), Options::default(), &|| false).expect("it fails");
        (shrunk.case.faults.len(), budget.has_spent(1))
    };
    assert_eq!(result(needs(&[3, 17])), (2, false));
    assert_eq!(result(needs(&[3])), (2, true));
}

//! Locks in Redis: who may hold them, who gets them next, and what breaks them.

use netsplit::distribution::uniform;
use netsplit::nemesis::{self, Nemesis};
use netsplit::network::{Link, Probability};
use netsplit::observe::metrics::Metrics;
use netsplit::prelude::*;
use netsplit::simulation::time::Duration;
use netsplit_models_coordination::redlock::{Message, Mistake, Parameters, Persistence, Redlock, Worker};
use netsplit_scenario::model::{Model, Setup};

fn locks(parameters: &Parameters, seed: u64) -> Simulation<Message> {
    let probability = |p: f64| Probability::try_from(p).expect("a probability");
    let setup = Setup {
        link: Link {
            delay: uniform(milliseconds(1)..=milliseconds(20)),
            loss_probability: probability(0.02),
            duplication_probability: probability(0.02),
        },
        ..Setup::default()
    };
    Redlock.simulation(parameters, &setup, seed).expect("valid parameters")
}

/// Checks all properties of the model under these faults.
fn check(parameters: &Parameters, faults: Nemesis, seeds: u64) {
    let parameters = parameters.clone();
    netsplit::check(move |seed| locks(&parameters, seed))
        .seeds(0..seeds)
        .search_states(0)
        .shrink_runs(200)
        .faults(faults.until(seconds(5)))
        .properties(Redlock.properties())
        .run();
}

fn failures() -> Nemesis {
    nemesis::partitions().and(nemesis::crashes()).and(nemesis::slow_links())
}

/// Stores that lose no key in a crash.
fn persistent() -> Parameters {
    Parameters { persistence: Persistence::Always, ..Parameters::default() }
}

#[test]
fn one_worker_holds_the_lock_while_clocks_are_steady_and_nobody_pauses() {
    check(&Parameters { stores: 5, depth: 3, ..persistent() }, failures(), 100);
    check(&persistent(), failures(), 100);
    check(&Parameters { fair: true, ..persistent() }, failures(), 100);
}

/// The documentation of Redis: with delayed restarts, locks are safe "even without any kind of Redis persistence available".
#[test]
fn a_delayed_restart_makes_up_for_lost_keys() {
    for stores in [1, 5] {
        check(&Parameters { stores, delayed_restart: true, ..Parameters::default() }, failures(), 100);
    }
}

#[test]
#[should_panic(expected = "hold it")]
fn by_default_a_restarted_store_grants_the_lock_again() {
    check(&Parameters::default(), nemesis::crashes(), 300);
}

/// As `kill -9` does to a real one, with `appendonly yes` and without.
#[test]
fn a_killed_store_keeps_what_it_has_written() {
    check(&Parameters { persistence: Persistence::Everysec, ..Parameters::default() }, nemesis::kills(), 100);
}

#[test]
#[should_panic(expected = "hold it")]
fn by_default_a_killed_store_has_written_nothing() {
    check(&Parameters::default(), nemesis::kills(), 100);
}

#[test]
#[should_panic(expected = "hold it")]
fn a_power_failure_can_lose_the_keys_of_the_last_second() {
    check(
        &Parameters { persistence: Persistence::Everysec, ..Parameters::default() },
        nemesis::crashes(),
        300,
    );
}

#[test]
#[should_panic(expected = "hold it")]
fn a_pause_breaks_it() {
    let parameters = Parameters { stores: 5, work: milliseconds(400), ..Parameters::default() };
    check(&parameters, nemesis::pauses().lasting(seconds(1)..=seconds(2)), 300);
}

#[test]
#[should_panic(expected = "hold it")]
fn clocks_that_jump_break_it() {
    let parameters = Parameters { work: milliseconds(400), ..Parameters::default() };
    check(&parameters, nemesis::clock_jumps(), 300);
}

/// A store with a replica that takes over soon, while the lease of a lost lock still runs.
fn replicated(wait: usize) -> Parameters {
    let down_after = milliseconds(200);
    Parameters { replicas: 1, wait, down_after, work: milliseconds(400), ..persistent() }
}

#[test]
fn a_lock_survives_a_fail_over_if_its_holder_has_waited_for_the_replica() {
    check(&replicated(1), failures(), 100);
    check(&Parameters { watchdog: true, ..replicated(1) }, failures(), 100);
}

#[test]
#[should_panic(expected = "hold it")]
fn a_replica_may_lack_the_lock() {
    check(&replicated(0), failures(), 100);
}

/// Work that takes longer than the lease.
fn long_work(watchdog: bool) -> Parameters {
    Parameters { watchdog, work: milliseconds(2500), ..persistent() }
}

#[test]
fn a_watchdog_keeps_the_lock_until_the_work_is_done() {
    for (watchdog, expected) in [(false, 980), (true, 2500)] {
        let mut sim =
            Redlock.simulation(&long_work(watchdog), &Setup::default(), 1).expect("valid parameters");
        let held = |sim: &Simulation<Message>| sim.world().each::<Worker>().any(Worker::holds);
        sim.run_until(|world| world.each::<Worker>().any(Worker::holds));
        let begin = sim.now();
        while held(&sim) {
            sim.run_for(milliseconds(1));
        }
        let took = (sim.now() - begin).as_millis();
        assert!((expected - 20..=expected + 1).contains(&took), "watchdog={watchdog}: {took} ms");
    }
}

#[test]
fn a_worker_that_cannot_renew_its_lease_stops_in_time() {
    check(&long_work(true), failures(), 100);
    check(&Parameters { stores: 3, ..long_work(true) }, failures(), 100);
}

#[test]
#[should_panic(expected = "hold it")]
fn a_worker_that_trusts_its_watchdog_does_not() {
    check(&Parameters { mistake: Mistake::TrustsWatchdog, ..long_work(true) }, failures(), 100);
}

/// Returns how many times a second ten workers get the lock, and the longest time that one waits, with the parameters of
/// `redlock_wait.toml`.
fn rate_and_longest_wait(fair: bool, stores: usize) -> (f64, Duration) {
    let parameters = Parameters { workers: 10, fair, stores, ..Parameters::default() };
    let delay = uniform(milliseconds(1)..=milliseconds(5));
    let setup = Setup { link: Link { delay, ..Link::default() }, ..Setup::default() };
    let mut sim = Redlock.simulation(&parameters, &setup, 1).expect("valid parameters");
    let metrics = sim.observe(Metrics::default());
    sim.run_for(seconds(60));
    let latencies = sim.observer(metrics).latencies();
    (latencies.len() as f64 / 60.0, latencies.iter().copied().max().unwrap_or_default())
}

/// With these parameters, Redis 8.8 grants an unfair lock 16.5 times a second, one at a majority of five stores 16 times, and a fair
/// one, whose next worker is woken, 16.25 times: see `reports/studies/real.md`.
#[test]
fn locks_are_granted_as_often_as_by_real_servers() {
    for (fair, stores, measured) in [(false, 1, 16.5), (false, 5, 16.0), (true, 1, 16.25)] {
        let (rate, _) = rate_and_longest_wait(fair, stores);
        assert!((rate / measured - 1.0).abs() < 0.05, "fair={fair}, {stores} stores: {rate}");
    }
}

#[test]
fn a_fair_lock_lets_nobody_wait_for_long() {
    let ((_, fair), (_, unfair)) = (rate_and_longest_wait(true, 1), rate_and_longest_wait(false, 1));
    assert!(fair * 3 < unfair, "fair: {fair:?}, unfair: {unfair:?}");
}

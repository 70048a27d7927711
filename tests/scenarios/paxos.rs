//! Stories of single-decree Paxos, one for each of its rules.

use netsplit_models::prelude::*;

#[test]
fn the_higher_ballot_wins_the_duel() {
    scenario(Paxos).script(|run| {
        run.hold("proposer sends Accept");
        run.propose("proposer-0");
        run.until("proposer-0 sends Accept");
        let second = run.propose("proposer-1");
        run.until("proposer-1 sends Accept");

        run.deliver("proposer-0 sends Accept");
        run.deliver("proposer-1 sends Accept");
        assert_eq!(run.learned("proposer-1"), Some(second));
    });
}

#[test]
fn a_later_proposer_adopts_an_accepted_value() {
    scenario(Paxos).script(|run| {
        run.hold("proposer-0 sends Accept");
        let first = run.propose("proposer-0");
        run.deliver("proposer-0 sends Accept to acceptor-0");
        run.crash("proposer-0 acceptor-2");

        run.propose("proposer-1");
        assert_eq!(run.learned("proposer-1"), Some(first));
    });
}

#[test]
fn nothing_is_chosen_without_a_majority() {
    scenario(Paxos).script(|run| {
        run.crash("acceptor-0 acceptor-1");
        let value = run.propose("proposer-0");
        assert_eq!(run.learned("proposer-0"), None);

        run.restart("acceptor-0");
        assert_eq!(run.learned("proposer-0"), Some(value));
    });
}

#[test]
fn a_promise_survives_a_restart() {
    scenario(Paxos).script(|run| {
        run.hold("proposer sends Accept");
        run.propose("proposer-0");
        run.until("proposer-0 sends Accept");
        run.propose("proposer-1");
        run.until("proposer-1 receives Promise #3");
        run.crash("acceptor");
        run.restart("acceptor");

        run.deliver("proposer-0 sends Accept");
        assert!(run.each::<Acceptor>().all(|it| it.vote().is_none()));
    });
}

#[test]
fn a_chosen_value_survives_a_power_failure() {
    scenario(Paxos).script(|run| {
        let first = run.propose("proposer-0");
        assert_eq!(run.learned("proposer-0"), Some(first));
        run.crash("acceptor");
        run.restart("acceptor");

        run.propose("proposer-1");
        assert_eq!(run.learned("proposer-1"), Some(first));
    });
}

#[test]
fn answers_to_an_old_ballot_do_not_count() {
    scenario(Paxos).script(|run| {
        run.hold("acceptor sends Accepted");
        run.propose("proposer-0");
        run.until("acceptor sends Accepted #3");
        run.propose("proposer-0");
        run.drop("proposer-0 sends Accept");

        run.deliver("acceptor sends Accepted");
        assert_eq!(run.get::<Proposer>("proposer-0").decided(), None);
    });
}

//! Stories of single-decree Paxos, one for each of its rules.

use netsplit_models::prelude::*;

#[test]
fn the_higher_ballot_wins_the_duel() {
    let story = scenario(Paxos).script(|run| {
        run.hold("proposer sends Accept");
        run.propose("proposer-0");
        run.until("proposer-0 sends Accept");
        let second = run.propose("proposer-1");
        run.until("proposer-1 sends Accept");

        run.deliver("proposer-0 sends Accept");
        run.deliver("proposer-1 sends Accept");
        assert_eq!(run.learned("proposer-1"), Some(second));
    });
    story.save_diagram(crate::slide("the_higher_ballot_wins_the_duel"));
}

#[test]
fn a_later_proposer_adopts_an_accepted_value() {
    let story = scenario(Paxos).script(|run| {
        run.hold("proposer-0 sends Accept");
        let first = run.propose("proposer-0");
        run.deliver("proposer-0 sends Accept to acceptor-0");
        run.crash("proposer-0 acceptor-2");

        run.propose("proposer-1");
        assert_eq!(run.learned("proposer-1"), Some(first));
    });
    story.save_diagram(crate::slide("a_later_proposer_adopts_an_accepted_value"));
}

#[test]
fn nothing_is_chosen_without_a_majority() {
    let story = scenario(Paxos).script(|run| {
        run.crash("acceptor-0 acceptor-1");
        let value = run.propose("proposer-0");
        assert_eq!(run.learned("proposer-0"), None);

        run.restart("acceptor-0");
        assert_eq!(run.learned("proposer-0"), Some(value));
    });
    story.save_diagram(crate::slide("nothing_is_chosen_without_a_majority"));
}

#[test]
fn a_promise_survives_a_restart() {
    let story = scenario(Paxos).script(|run| {
        run.hold("proposer sends Accept");
        run.propose("proposer-0");
        run.until("proposer-0 sends Accept");
        run.propose("proposer-1");
        run.until("acceptor-0 sends Promise to proposer-1");
        run.crash("acceptor-0");
        run.restart("acceptor-0");

        run.deliver("proposer-0 sends Accept to acceptor-0");
        run.until("acceptor-0 sends Rejected to proposer-0");
        assert_eq!(run.get::<Acceptor>("acceptor-0").vote(), None);
    });
    story.save_diagram(crate::slide("a_promise_survives_a_restart"));
}

#[test]
fn a_chosen_value_survives_a_power_failure() {
    let story = scenario(Paxos).script(|run| {
        let first = run.propose("proposer-0");
        assert_eq!(run.learned("proposer-0"), Some(first));

        run.part("A is chosen, and then all acceptors lose power");
        run.crash("acceptor");
        run.restart("acceptor");

        run.propose("proposer-1");
        assert_eq!(run.learned("proposer-1"), Some(first));
    });
    story.diagram().part("A is chosen").save(crate::slide("a_chosen_value_survives_a_power_failure"));
}

#[test]
fn answers_to_an_old_ballot_do_not_count() {
    let story = scenario(Paxos).script(|run| {
        run.hold("acceptor sends Accepted");
        run.propose("proposer-0");
        run.until("acceptor sends Accepted #3");
        run.propose("proposer-0");
        run.drop("proposer-0 sends Accept");

        run.deliver("acceptor sends Accepted");
        assert_eq!(run.get::<Proposer>("proposer-0").decided(), None);
    });
    story.save_diagram(crate::slide("answers_to_an_old_ballot_do_not_count"));
}

#[test]
fn a_value_that_is_seen_but_not_chosen_is_adopted() {
    let story = scenario(Paxos).set("acceptors", 5).script(|run| {
        run.partition("proposer-0", "acceptor-3 acceptor-4");
        run.partition("proposer-1", "acceptor-0 acceptor-1");
        run.hold("proposer-0 sends Accept");
        let value = run.propose("proposer-0");
        run.deliver("proposer-0 sends Accept to acceptor-2");

        run.part("only acceptor-2 has accepted A");
        run.propose("proposer-1");
        assert_eq!(run.learned("proposer-1"), Some(value));

        run.part("the first proposer goes on");
        run.release("proposer-0 sends Accept");
        assert_eq!(run.learned("proposer-0"), Some(value));
    });
    story
        .diagram()
        .part("only acceptor-2")
        .save(crate::slide("a_value_that_is_seen_but_not_chosen_is_adopted"));
}

#[test]
fn two_proposers_can_defeat_each_other_for_ever() {
    let story = scenario(Paxos).script(|run| {
        run.hold("proposer sends Accept");
        run.propose("proposer-0");
        run.until("proposer-0 sends Accept");
        run.propose("proposer-1");
        for round in 1..=3 {
            run.part(&format!("round {round}"));
            run.until("proposer-1 sends Accept");
            run.deliver("proposer-0 sends Accept");
            run.until("proposer-0 sends Accept");
            run.deliver("proposer-1 sends Accept");
        }
        assert!(run.each::<Proposer>().all(|it| it.decided().is_none()));
    });
    story.diagram().part("round 2").save(crate::slide("livelock"));
}

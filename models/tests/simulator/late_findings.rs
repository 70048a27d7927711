//! Mistakes that experts found years after a protocol was published, and the corrected protocols under the same faults.

use netsplit::check::Sweep;
use netsplit::prelude::*;
use netsplit::{distribution::uniform, nemesis};
use netsplit_models::diskless::{self, Diskless};
use netsplit_models::handshake::{self, Handshake};
use netsplit_models::raft::Raft;
use netsplit_models::reconfiguration::{self, Mistake, Reconfiguration};
use netsplit_models::viewstamped::Viewstamped;
use netsplit_scenario::model::{Model, Setup};
use netsplit_scenario::test::Scenario;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Returns how a model violates its first property.
fn violation<M>(model: M, parameters: &M::Parameters, seeds: u64) -> Option<String>
where
    M: Model + Sync,
    M::Parameters: Sync,
{
    let cluster = |seed| {
        let mut sim = model.simulation(parameters, &Setup::default(), seed).expect("valid parameters");
        sim.set_delay(uniform(milliseconds(1)..=milliseconds(10)));
        sim
    };
    let faults = nemesis::partitions().and(nemesis::slow_links()).and(nemesis::pauses());
    let sweep: Sweep<'_> =
        netsplit::check(cluster).seeds(0..seeds).search_states(0).faults(faults.until(seconds(4)));
    let sweep = sweep.properties(model.properties().into_iter().take(1));
    sweep.report().violation.map(|violation| violation.how)
}

#[test]
fn a_liar_is_taken_for_an_honest_agent_unless_answers_have_a_name() {
    let violation = |names_responder| {
        let parameters = handshake::Parameters { agents: 3, names_responder, ..Default::default() };
        violation(Handshake, &parameters, 300)
    };
    assert!(violation(false).expect("an attack").contains("has called it"));
    assert_eq!(violation(true), None);
}

#[test]
fn two_primaries_are_elected_if_a_change_does_not_wait_for_the_last_one() {
    let violation = |mistake, seeds| {
        let parameters = reconfiguration::Parameters { mistake, ..Default::default() };
        violation(Reconfiguration, &parameters, seeds)
    };
    assert!(violation(Mistake::SkipsInstallation, 5_000).expect("two primaries").contains("lead in term"));
    assert_eq!(violation(Mistake::None, 300), None);
}

#[test]
fn replicas_without_disks_keep_what_is_stored() {
    assert_eq!(violation(Diskless, &diskless::Parameters::default(), 300), None);
}

/// Returns whether a committed entry is lost in this case: with the mistake, and with the correct model.
fn loses_entries<M: Model>(model: &M, parameters: &str, mistake: &str, case: &str) -> [bool; 2] {
    let case = format!("check what is committed stays committed\n{case}");
    [mistake, "none"].map(|mistake| {
        let scenario = format!(
            "model = \"{}\"\nduration = \"6s\"\n[parameters]\nmistake = \"{mistake}\"\n{parameters}",
            M::NAME
        );
        let judge = || Scenario::of_toml(model.clone(), &scenario).case(&case).run();
        catch_unwind(AssertUnwindSafe(judge)).is_err()
    })
}

#[test]
fn an_operation_is_lost_if_two_replicas_forget_that_they_have_left_a_view() {
    let case = "seed 1\n\
                delay of all 5ms\n\
                partition {n0} | {n1} at 0s until 0.3s\n\
                slow {n1} > {n2} +400ms at 0.2s until 0.3s\n\
                crash n1 at 0.27s until 0.3s\n\
                partition {n2} > {n0} at 0.6s until 0.7s\n\
                slow {n2} > {n1} +140ms at 0.6s until 0.7s\n\
                crash n2 at 0.67s until 0.7s\n\
                partition {n0} > {n1} at 0.7s until 0.83s";
    assert_eq!(loses_entries(&Viewstamped, "", "forgets_view", case), [true, false]);
}

#[test]
fn an_entry_is_lost_if_two_leaders_change_the_same_members() {
    let parameters = "replicas = 4\n\
                      spares = 2\n\
                      administrators = 2\n\
                      clients = 1\n\
                      pre_vote = false\n\
                      client.arrivals = { closed = \"100ms\" }\n";
    let case = "seed 1\n\
                delay of all 5ms\n\
                partition {n2 n5} | {n0 n1 n3 n4} at 2.004s until 2.19s\n\
                partition {n2 n3 n5} | {n0 n1 n4} at 2.19s until 5.19s";
    assert_eq!(loses_entries(&Raft, parameters, "changes_members_early", case), [true, false]);
}

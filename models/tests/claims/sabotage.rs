//! Loses all messages of one kind, for each kind in turn. Some check must notice.

use crate::claim::{each_model, run, runner};
use netsplit::internal::engine;
use netsplit::internal::tally::{Tally, Verdict};
use netsplit::observe::record::kind_of;
use netsplit_scenario::internal::runner::Runner;
use netsplit_tests::is_full;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;

/// Some messages matter only after certain faults.
const SEEDS: u64 = 10;

#[test]
fn checks_notice_the_loss_of_each_kind_of_message() {
    each_model(2, |_, claim| {
        let runner = runner(&claim.scenario())?;
        let kinds = Rc::new(RefCell::new(BTreeSet::new()));
        let sent = kinds.clone();
        let intact = sweep(&runner, move |kind| {
            sent.borrow_mut().insert(kind);
            false
        });
        if let Some(seed) = intact.lowest_failing() {
            return Err(format!("seed {seed} fails without sabotage"));
        }

        let kinds = kinds.take();
        let unknown = claim.dispensable.keys().filter(|kind| !kinds.contains(*kind));
        let mut errors = Vec::from_iter(unknown.map(|kind| format!("`{kind}` is never sent")));
        for kind in kinds {
            // A pass takes all seeds, so only the full size tests that the list is not too long.
            let is_dispensable = claim.dispensable.contains_key(&kind);
            if is_dispensable && !is_full() {
                continue;
            }

            let lost = kind.clone();
            match (is_noticed(&intact, &sweep(&runner, move |kind| kind == lost)), is_dispensable) {
                (false, false) => errors.push(format!("all checks hold without `{kind}`")),
                (true, true) => errors.push(format!("`{kind}` is not dispensable")),
                _ => {}
            }
        }
        if errors.is_empty() { Ok(()) } else { Err(errors.join("; ")) }
    });
}

/// Runs the seeds up to the first failure.
fn sweep(runner: &Runner, is_lost: impl Fn(String) -> bool + Clone + 'static) -> Tally {
    let mut tally = runner.tally();
    while tally.seeds < SEEDS && tally.failing == 0 {
        let finished = run(runner, tally.seeds, &|sim| {
            let is_lost = is_lost.clone();
            engine::lose_messages_if(sim, move |message| is_lost(kind_of(message)));
        });
        tally.merge(&finished.tally);
    }
    tally
}

/// Returns whether a check is violated, or has no evidence any more.
fn is_noticed(intact: &Tally, sabotaged: &Tally) -> bool {
    let mut checks = intact.checks.iter().zip(&sabotaged.checks);
    sabotaged.failing > 0
        || checks.any(|(old, new)| old.verdict() == Verdict::Holds && new.verdict() != Verdict::Holds)
}

//! Gives the playground the figures of a sweep whose rows are still settling.

use super::figures;
use super::state::SweepResults;
use crate::system::no_terminal::ON_ROUND;
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

/// The runs between two previews take at least this many times as long as drawing one.
const RUNS_PER_DRAWING: u32 = 4;

/// When the next preview is due.
static DUE: Mutex<Option<Instant>> = Mutex::new(None);

pub(super) fn show(SweepResults { plan, rows, .. }: &mut SweepResults) {
    let Some(on_round) = ON_ROUND.get() else { return };
    let mut due = DUE.lock().unwrap_or_else(PoisonError::into_inner);
    let began = Instant::now();
    // A row that has just got longer runs has none to show.
    if due.is_some_and(|due| began < due) || rows.iter().any(|row| row.tally.seeds == 0) {
        return;
    }

    for figure in figures::draw(plan, rows).drawn {
        on_round(&figure.name, &figure.svg());
    }
    *due = Some(Instant::now() + RUNS_PER_DRAWING * began.elapsed());
}

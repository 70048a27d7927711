//! Finds what availability means in the settings of a sweep.

use crate::measure::runs::Runs;
use crate::observe::metrics::Attempts;
use crate::plot::basis::Basis;

impl Basis {
    /// Describes these settings.
    pub fn of<'r>(settings: impl IntoIterator<Item = &'r Runs>) -> Basis {
        let mut basis = Basis::default();
        for runs in settings {
            let Some(own) = runs.deadlines() else { continue };
            basis.is_uneven |= basis.deadlines.is_some_and(|others| others != own);
            basis.deadlines = Some(basis.deadlines.unwrap_or(own).join(own));
            basis.has_closed_loops |= runs.has_closed_loops();
            basis.has_open_loops |= !runs.has_closed_loops();

            let [late, answers] = runs.pooled.all.late_answers;
            basis.late_answers.part += late;
            basis.late_answers.whole += answers;
            basis.has_many_late |= 100 * late > answers;
            basis.tolerated += runs.pooled.tolerated;
            basis.given_up_after = basis.given_up_after.max(runs.pooled.given_up_after);
            basis.attempts = Attempts::join(basis.attempts, runs.pooled.attempts);
        }
        basis
    }
}

//! The command's model of TwoPhase.

use crate::two_phase::{self, ResourceManager, TransactionManager};
use netsplit::check::Property;
use netsplit::explorer::Exploration;
use netsplit::nemesis;
use netsplit::simulation::Simulation;
use netsplit_scenario::model::{Model, Setup, Tolerance};

/// The model of [`two_phase`], for `netsplit explore`.
#[derive(Clone, Copy, Debug)]
pub struct TwoPhase;

netsplit_scenario::parameters! {
    /// The parameters of [`TwoPhase`].
    pub struct Parameters {
        /// number of resource managers
        resources: usize = 3,
    }
}

impl Model for TwoPhase {
    type Message = two_phase::Message;
    type Parameters = Parameters;
    const NAME: &'static str = "two-phase";
    const TITLE: &'static str = "abstract two-phase commit";
    const ABOUT: &'static str =
        "two-phase commit as in TLA+, without logs, timeouts or failures, for exhaustive search";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<two_phase::Message>, String> {
        match parameters.resources {
            1..=64 => Ok(two_phase::cluster_in(setup.simulation(seed), parameters.resources)),
            other => Err(format!("resources is {other}: expected 1 to 64")),
        }
    }

    fn symmetries<'a>(&self, search: Exploration<'a>) -> Exploration<'a> {
        search.symmetric("resource").renaming::<ResourceManager>().renaming::<TransactionManager>()
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(
            Tolerance::all()
                .without(nemesis::crashes().and(nemesis::kills()), "TwoPhase.tla has no log")
                .without(nemesis::partitions().and(nemesis::losses()), "the decision is sent only once"),
        )
    }

    fn properties(&self) -> Vec<Property<'static>> {
        crate::with_optional_liveness([
            Property::always("nobody commits where another aborts", two_phase::consistent),
            Property::converges("everybody commits or aborts", two_phase::all_decided),
        ])
    }
}

//! Tells the menu of a node which requests it can make at a moment of a run, and which of its timers are running.
//!
//! The run is repeated up to that moment. So pages need not record this for every event, and the engine that offers an action is
//! the one that carries it out.

use anyhow::{Result, anyhow, ensure};
use netsplit::check::shrink::Case;
use netsplit::internal::engine;
use netsplit::internal::experiment::Trial;
use netsplit::simulation::time::Time;
use netsplit::simulation::{Engine, NodeId};
use netsplit_scenario::internal::runner::{Runner, reason};
use serde::Deserialize;
use serde_json::{Value as Json, json};

/// A node and a moment.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Question {
    node: usize,
    /// In nanoseconds.
    at: u64,
}

impl Question {
    pub(super) fn at(&self) -> Time {
        Time::from_nanoseconds(self.at)
    }

    /// Returns the `Offers` of `web/controls/source.js`.
    pub(super) fn answer(&self, runner: &Runner, case: &Case) -> Result<Json> {
        let count = runner.names.iter().count();
        ensure!(self.node < count, "there is no n{} among {count} nodes", self.node);
        // Real programs offer nothing, and take long to run.
        if runner.model.runs_programs() {
            return Ok(json!({"canAct": true, "requests": [], "timers": []}));
        }

        // A fault comes before all other events of its instant.
        let trial = Trial { limit: Time::from_nanoseconds(self.at.saturating_sub(1)), ..Trial::case(case) };
        let run = runner.experiment.run(&trial, &mut Engine::detach_all);
        let mut sim = run.map_err(|check| anyhow!(reason(&check)))?.sim;

        let node = NodeId::new(self.node);
        let timer = |(due, name): (Time, String)| json!({"name": name, "due": due.as_nanoseconds()});
        let timers: Vec<Json> = engine::running_timers(&mut sim, node).into_iter().map(timer).collect();
        Ok(
            json!({"canAct": engine::can_act(&mut sim, node), "requests": engine::manual_requests(&mut sim, node), "timers": timers}),
        )
    }
}

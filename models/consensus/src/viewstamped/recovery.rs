//! Recovery of a replica that has lost its log in a crash (section 4.3 of the paper).

use super::view_change::VIEW;
use super::{Log, Message, Replica, Status, Timer, View};
use crate::majority;
use netsplit::prelude::*;
use netsplit::process::sorted::Map;

/// The record with the number of crashes, by which a replica tells new answers from old ones.
const CRASHES: &str = "crashes";

impl Replica {
    pub(super) fn begin_recovery(&mut self, ctx: &mut Context<Self>) {
        let crash = ctx.read(CRASHES).expect("it was written as a number").unwrap_or(0) + 1;
        ctx.write(CRASHES, &crash);
        ctx.sync();
        self.view = ctx.read(VIEW).expect("it was written as a number").unwrap_or(0);
        self.status = Status::Recovering(crash, Map::new());
        self.recover(ctx);
    }

    /// Asks the others for its log.
    pub(super) fn recover(&self, ctx: &mut Context<Self>) {
        let Status::Recovering(crash, _) = self.status else { return };
        ctx.broadcast(self.others(ctx), Message::Recovery(crash, self.view));
        ctx.set_timer(Timer::Timeout, self.timeout);
    }

    /// Answers only if it is normal. If the other one was in a later view already, it follows.
    pub(super) fn on_recovery(&mut self, from: NodeId, crash: u64, view: View, ctx: &mut Context<Self>) {
        if view > self.view {
            self.change_view(view, ctx);
        } else if self.is_normal() {
            let log = (self.primary(self.view) == ctx.id()).then(|| self.log.clone());
            ctx.send(from, Message::RecoveryResponse(crash, self.view, log));
        }
    }

    /// Takes the log of the primary of the latest view that a majority knows.
    pub(super) fn on_recovery_response(
        &mut self,
        from: NodeId,
        crash: u64,
        answer: (View, Option<Log>),
        ctx: &mut Context<Self>,
    ) {
        let enough = majority(self.replicas.len());
        let Status::Recovering(own, answers) = &mut self.status else { return };
        if crash != *own {
            return;
        }
        answers.insert(from, answer);
        let latest = answers.values().map(|(view, _)| *view).max().unwrap_or(0);
        let log = answers.values().find_map(|(view, log)| log.clone().filter(|_| *view == latest));
        if let Some(log) = log.filter(|_| answers.len() >= enough && latest >= self.view) {
            self.join(latest, log, ctx);
        }
    }
}

//! View changes (section 4.2 of the paper).

use super::{Log, Message, Mistake, Replica, Status, Timer, View};
use crate::majority;
use netsplit::prelude::*;
use netsplit::process::sorted::Set;

/// The record with the number of the view.
pub(super) const VIEW: &str = "view";

impl Replica {
    /// Changes the number of its view. Nobody hears of that before it is durable.
    pub(super) fn set_view(&mut self, view: View, ctx: &mut Context<Self>) {
        if view != self.view && self.mistake != Mistake::ForgetsView {
            ctx.write(VIEW, &view);
            ctx.sync();
        }
        self.view = view;
    }

    /// Leaves its view for another one.
    pub(super) fn change_view(&mut self, view: View, ctx: &mut Context<Self>) {
        self.set_view(view, ctx);
        self.status = Status::ViewChange(Set::new());
        self.changes.clear();
        ctx.cancel_timer(&Timer::Prepare);
        self.await_primary(ctx);
        ctx.broadcast(self.others(ctx), Message::StartViewChange(view));
    }

    /// Sends its log to the next primary as soon as a majority wants to change, itself included.
    pub(super) fn on_start_view_change(&mut self, from: NodeId, view: View, ctx: &mut Context<Self>) {
        if view > self.view {
            self.change_view(view, ctx);
        }
        let enough = majority(self.replicas.len()) - 1;
        let Status::ViewChange(wanted) = &mut self.status else { return };
        if view == self.view && wanted.insert(from) && wanted.len() == enough {
            let (primary, own) = (self.primary(view), (self.last_normal, self.log.clone()));
            if primary == ctx.id() {
                self.on_do_view_change(primary, view, own, ctx);
            } else {
                ctx.send(primary, Message::DoViewChange(view, own.0, own.1));
            }
        }
    }

    /// Begins the view with the log of the latest normal view. Of several, it takes the longest.
    pub(super) fn on_do_view_change(
        &mut self,
        from: NodeId,
        view: View,
        change: (View, Log),
        ctx: &mut Context<Self>,
    ) {
        if view > self.view {
            self.change_view(view, ctx);
        }
        if view < self.view || self.is_normal() {
            return;
        }
        self.changes.insert(from, change);
        if self.changes.len() >= majority(self.replicas.len()) && self.changes.contains_key(&ctx.id()) {
            let latest = self.changes.values().max_by_key(|(normal, log)| (*normal, log.operations.len()));
            let mut log = latest.map(|(_, log)| log.clone()).unwrap_or_default();
            log.commit(self.changes.values().map(|(_, log)| log.committed).max().unwrap_or(0));
            self.join(view, log.clone(), ctx);
            ctx.broadcast(self.others(ctx), Message::StartView(view, log));
        }
    }
}

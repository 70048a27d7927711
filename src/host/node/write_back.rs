//! Tells the disk of a host when its changes become durable without a sync: by age, and at the end of the first start.
//!
//! A real system is installed long before its power fails, so entry scripts sync nothing.

use super::Host;
use crate::memo::Running;
use netsplit::simulation::NodeId;
use netsplit::simulation::time::Time;
use netsplit_linux::{Packet, Payload, Segment, Turn};
use std::io;
use std::mem::replace;

/// The events that end the first start. Each makes all earlier changes durable, once.
#[derive(Clone, Debug, Default)]
pub(super) struct FirstStart {
    /// The nodes that must all become ready. `None` once they have.
    pub(super) awaited: Option<Vec<NodeId>>,
    has_listened: bool,
    has_connected: bool,
}

impl Host {
    /// Brings the disk up to the true time `now`, and returns whether the start-up has ended since the last turn. A disk changes only
    /// in its host's turns, so it is still as it was at that end.
    pub(super) fn write_back(&self, now: Time) -> io::Result<bool> {
        let Some(machine) = &self.machine else { return Ok(false) };
        machine.age_disk(now.as_nanoseconds())?;

        let is_ready = |node: &NodeId| !self.readiness.startup.waits_for(*node);
        let has_ended = self.first_start.awaited.as_ref().is_some_and(|nodes| nodes.iter().all(is_ready));
        if has_ended {
            machine.write_back_all()?;
        }
        Ok(has_ended)
    }

    pub(super) fn write_back_before_turn(&mut self, now: Time) -> io::Result<()> {
        if self.write_back(now)? {
            self.first_start.awaited = None;
        }
        Ok(())
    }

    /// A service without a health check counts as ready before it has written anything. Its first start ends when it first listens,
    /// as a server does, and when it first connects, as a worker does.
    pub(super) fn write_back_after_turn(&mut self, turn: &Turn) -> io::Result<()> {
        if self.program.image.is_none() || self.readiness.sign.is_some() || self.first_start.has_listened {
            return Ok(());
        }

        // After this, it may have acknowledged writes, which must stay at risk.
        self.first_start.has_listened = self.running.as_ref().is_some_and(Running::is_server);
        let is_syn = |packet: &Packet| matches!(packet.payload, Payload::Tcp(Segment { syn: true, .. }));
        let connects = turn.packets.iter().any(is_syn) && !replace(&mut self.first_start.has_connected, true);
        match &self.machine {
            Some(machine) if self.first_start.has_listened || connects => machine.write_back_all(),
            _ => Ok(()),
        }
    }
}

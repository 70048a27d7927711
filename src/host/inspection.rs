//! Shows the command what records omit: whole lines of output, and the machines behind the nodes. It has no effect on a run.

pub use crate::memo::Machine;
use crate::memo::Running;
use crate::startup::PROBES;
use netsplit::simulation::NodeId;
use netsplit::simulation::time::Time;
use netsplit_linux::Input;
pub use netsplit_linux::Snapshot;
pub use netsplit_linux::Turn;
use std::cell::RefCell;
use std::io;
use std::rc::Rc;

/// A reader of the turns of all hosts.
pub trait Inspector {
    /// Returns whether to take a snapshot of each process of this node that is about to die.
    fn debugs(&self, node: NodeId) -> bool;

    /// Reads a turn, which has ended at this true time, with the last such snapshot.
    fn read(
        &self,
        node: NodeId,
        time: Time,
        turn: &Turn,
        machine: &Machine,
        dying: Option<io::Result<Snapshot>>,
    );
}

thread_local! {
    static INSPECTOR: RefCell<Option<Rc<dyn Inspector>>> = const { RefCell::new(None) };
}

/// Shows an inspector the hosts that `work` runs on this thread.
pub fn inspect<T>(inspector: Rc<dyn Inspector>, work: impl FnOnce() -> T) -> T {
    struct Removal;
    impl Drop for Removal {
        fn drop(&mut self) {
            INSPECTOR.set(None);
        }
    }
    INSPECTOR.set(Some(inspector));
    let _removal = Removal;
    work()
}

/// Runs a turn of a host.
pub(crate) fn turn(
    node: NodeId,
    time: Time,
    machine: &Machine,
    running: &mut Running,
    input: Input,
) -> io::Result<Turn> {
    let Some(inspector) = INSPECTOR.with_borrow(Clone::clone) else { return running.turn(input) };
    if inspector.debugs(node) {
        running.snapshot_dying_processes();
    }
    let turn = running.turn(input)?;
    let mut shown = turn.clone();
    // As in Docker, the output of health checks is not in the logs.
    shown.lines.retain(|line| line.process < Some(PROBES));
    inspector.read(node, time, &shown, machine, running.take_snapshot());
    Ok(turn)
}

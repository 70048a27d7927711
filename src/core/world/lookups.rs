//! Which types of processes a property looks for. A property that finds none of them checks nothing.

use super::World;
use super::roster::Running;
use crate::base::sorted::Set;
use crate::nodes::process::Process;
use std::any::type_name;
use std::cell::{Cell, RefCell};

/// The types of processes that were looked up.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lookups {
    /// Whether some node runs one of them.
    pub(crate) found: bool,
    /// Those that no node runs.
    pub(crate) absent: Set<&'static str>,
}

// Not in the world, which threads share.
thread_local! {
    static IS_RECORDING: Cell<bool> = const { Cell::new(false) };
    static RECORDED: RefCell<Option<Lookups>> = const { RefCell::new(None) };
}

/// Calls `read`, and adds its lookups to `all`.
pub(crate) fn record_lookups<T>(all: &mut Lookups, read: impl FnOnce() -> T) -> T {
    // A call that panicked leaves its lookups behind.
    if IS_RECORDING.replace(true) {
        RECORDED.take();
    }
    let result = read();
    IS_RECORDING.set(false);

    if let Some(new) = RECORDED.take() {
        all.found |= new.found;
        all.absent.extend(new.absent);
    }
    result
}

impl World {
    #[inline(always)]
    pub(super) fn look_up<P: Process>(&self) {
        if IS_RECORDING.get() {
            record(type_name::<P>(), self.roster.running::<P>());
        }
    }
}

#[cold]
fn record(name: &'static str, mut nodes: Running<'_>) {
    let is_found = nodes.next().is_some();
    RECORDED.with_borrow_mut(|lookups| {
        let lookups = lookups.get_or_insert_default();
        lookups.found |= is_found;
        lookups.absent.extend((!is_found).then_some(name));
    });
}

//! Lets the runs of one finding reuse each other's turns of real programs. The table of turns is in `netsplit-host`.
//!
//! A run outside of [`Memo::reuse`] and [`Memo::confirm`] neither reads nor writes that table. So seeds, checks of determinism and
//! debuggers run the real programs, and a file that is edited between two sweeps has its effect.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};

/// Identifies the runs of one experiment that share their turns.
#[derive(Clone, Debug)]
pub struct Memo {
    id: u64,
    is_spoiled: Arc<AtomicBool>,
    confirms: bool,
}

thread_local! {
    static CURRENT: RefCell<Option<Memo>> = const { RefCell::new(None) };
}

impl Default for Memo {
    fn default() -> Memo {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        Memo { id: NEXT.fetch_add(1, SeqCst), is_spoiled: Arc::default(), confirms: false }
    }
}

impl Memo {
    /// Calls `work`, whose runs on this thread may reuse turns. If a program turns out not to repeat, these runs are void, and `work`
    /// is called again with the real programs.
    pub fn reuse<T>(&self, mut work: impl FnMut() -> T) -> T {
        if !self.is_spoiled() {
            let _scope = Scope(CURRENT.replace(Some(self.clone())));
            let result = work();
            if !self.is_spoiled() {
                return result;
            }
        }
        work()
    }

    /// Like [`reuse`](Self::reuse), but each program really runs, unless an earlier confirmation has given it the same inputs.
    pub fn confirm<T>(&self, work: impl FnMut() -> T) -> T {
        Memo { confirms: true, ..self.clone() }.reuse(work)
    }

    /// Returns the memo of the run on this thread.
    pub fn current() -> Option<Memo> {
        CURRENT.with_borrow(Clone::clone).filter(|memo| !memo.is_spoiled())
    }

    /// Returns a number that no other memo of this process has.
    pub fn id(&self) -> u64 {
        self.id
    }

    /// Returns whether the run is one of [`confirm`](Self::confirm).
    pub fn confirms(&self) -> bool {
        self.confirms
    }

    /// Records that a program has answered the same inputs in two ways.
    pub fn spoil(&self) {
        self.is_spoiled.store(true, SeqCst);
    }

    /// Returns whether it was [spoiled](Self::spoil).
    pub fn is_spoiled(&self) -> bool {
        self.is_spoiled.load(SeqCst)
    }
}

/// Restores the previous memo of this thread, also after a panic.
struct Scope(Option<Memo>);

impl Drop for Scope {
    fn drop(&mut self) {
        CURRENT.set(self.0.take());
    }
}

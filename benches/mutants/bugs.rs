//! Switches one injected bug on for the whole process.

use std::sync::atomic::AtomicUsize;

/// The index of the bug among those of its protocol.
pub static INJECTED: AtomicUsize = AtomicUsize::new(NONE);
pub const NONE: usize = usize::MAX;

/// Declares the bugs of a protocol, their names `BUGS`, and the test `bug`.
macro_rules! bugs {
    ($($(#[$doc:meta])* $name:ident,)*) => {
        #[derive(Clone, Copy)]
        enum Bug { $($(#[$doc])* $name,)* }
        use Bug::*;

        pub const BUGS: &[&str] = &[$(stringify!($name)),*];

        fn bug(bug: Bug) -> bool {
            $crate::bugs::INJECTED.load(std::sync::atomic::Ordering::Relaxed) == bug as usize
        }
    };
}
pub(crate) use bugs;

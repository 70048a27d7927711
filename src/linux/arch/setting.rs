//! A setting of the real CPU that a new program makes for itself. It lasts until the next `execve`.

use std::sync::Once;

pub(crate) struct Setting {
    /// The number and the arguments of the syscall.
    pub(crate) call: (i64, [u64; 6]),
    /// The consequence if it fails.
    pub(crate) warning: Option<&'static str>,
}

impl Setting {
    /// Tells the user once that the syscall has failed. Each architecture has one setting with a warning.
    pub(crate) fn warn(&self) {
        static SAID: Once = Once::new();
        self.warning.inspect(|warning| SAID.call_once(|| eprintln!("netsplit: {warning}")));
    }
}

//! Commands that users can paste into a shell.

pub use netsplit::check::report::shell::{quoted, quoted_path};

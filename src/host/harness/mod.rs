//! Assertions and test commands in the formats of Antithesis. `docs/program-checks.md` describes them for users.
//!
//! The keys `load` and `final_check` are test commands, too. They need no template, since their own nodes know when they are due.

mod assertion;
mod commands;
mod final_check;
mod json;
mod load;
mod member;
mod state;

pub use assertion::Kind;
pub(crate) use commands::Ending;
pub use commands::{TestCommands, Tick};
pub(crate) use final_check::{FinalCheck, Progress};
pub(crate) use load::Load;
pub(crate) use member::Member;
pub(crate) use state::Selection;
pub use state::{Harness, Results};

//! Assertions and test commands in the formats of Antithesis. `docs/assertions.md` describes them for users.

mod assertion;
mod commands;
mod json;
mod member;
mod state;

pub use assertion::Kind;
pub use commands::{TestCommands, Tick};
pub(crate) use member::Member;
pub(crate) use state::Selection;
pub use state::{Harness, Results};

//! The place in a system's code at which it fails.

use std::panic::Location;

/// The place in a system's code at which it fails.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the field names are self-explanatory")]
pub enum Site {
    /// A location in Rust code.
    Source { file: String, line: u32, column: u32 },
    /// A place as a real program reports it: a frame of its stack trace, the name of an assertion, or the
    /// constant words of an error message.
    Reported(String),
}

impl From<&Location<'_>> for Site {
    fn from(location: &Location<'_>) -> Site {
        Site::Source { file: location.file().to_string(), line: location.line(), column: location.column() }
    }
}

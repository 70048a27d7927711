//! The subcommands, each in the file or directory of its name.

pub(crate) mod course;
pub(crate) mod explain;
pub(crate) mod explore;
pub(crate) mod grade;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod guide;
pub(crate) mod history;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod lab;
pub(crate) mod list;
pub(crate) mod maelstrom;
pub(crate) mod merge;
pub(crate) mod replay;
pub(crate) mod run;
pub(crate) mod shrink;
pub(crate) mod sweep;
pub(crate) mod template;
pub(crate) mod zoo;

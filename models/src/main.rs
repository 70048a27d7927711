//! The `netsplit` command. Without the feature `built-in`, it has no models and lessons, and only tests programs.

use netsplit_command::Models;
use std::process::ExitCode;

#[cfg(feature = "built-in")]
fn models() -> Models {
    netsplit_models::all().with_lessons(include!(concat!(env!("OUT_DIR"), "/lessons.rs")))
}

#[cfg(not(feature = "built-in"))]
fn models() -> Models {
    Models::default()
}

fn main() -> ExitCode {
    netsplit_command::main(models())
}

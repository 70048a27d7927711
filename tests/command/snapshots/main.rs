//! Whole reports, as users see them. `NETSPLIT_BLESS=1` rewrites the files in `expected`.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod commands;
mod rust;
#[path = "../support/mod.rs"]
mod support;

use netsplit_tests::{root, skip};
use snapbox::assert::Action;
use snapbox::{Assert, Data};
use std::path::PathBuf;

fn directory() -> PathBuf {
    root().join("tests/command/snapshots")
}

/// Compares a report with `expected/NAME.txt`.
#[track_caller]
fn assert_snapshot(name: &str, report: &str) {
    let expected = Data::read_from(&directory().join(format!("expected/{name}.txt")), None);
    let action =
        if std::env::var_os("NETSPLIT_BLESS").is_some() { Action::Overwrite } else { Action::Verify };
    Assert::new().action(action).eq(report, expected.raw());
}

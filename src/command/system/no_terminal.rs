//! Stand-ins for `indicatif` and `ctrlc` in builds for the browser, which have no terminal.

use std::fmt;

pub(crate) struct ProgressBar;
pub(crate) struct ProgressDrawTarget;
pub(crate) struct ProgressStyle;

#[allow(clippy::unused_self, reason = "as in `indicatif`")]
impl ProgressBar {
    pub(crate) fn with_draw_target(_: Option<u64>, _: ProgressDrawTarget) -> Self {
        ProgressBar
    }
    pub(crate) fn set_style(&self, _: ProgressStyle) {}
    pub(crate) fn set_message(&self, _: String) {}
    pub(crate) fn message(&self) -> String {
        String::new()
    }
    pub(crate) fn inc(&self, _: u64) {}
    pub(crate) fn tick(&self) {}
    pub(crate) fn position(&self) -> u64 {
        0
    }
    pub(crate) fn finish_and_clear(&self) {}
}

impl ProgressDrawTarget {
    pub(crate) fn stderr() -> Self {
        ProgressDrawTarget
    }
}

impl ProgressStyle {
    pub(crate) fn with_template(_: &str) -> Result<Self, fmt::Error> {
        Ok(ProgressStyle)
    }
}

pub(crate) mod ctrlc {
    pub(crate) fn set_handler(_: impl FnMut()) -> Result<(), std::fmt::Error> {
        Ok(())
    }
}

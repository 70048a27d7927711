//! The Rust tests of `benches/growth/run`, which writes their scenario into the current directory.

use netsplit_models::prelude::scenario;

#[test]
fn run() {
    scenario("s.toml").seeds(0..5).run();
}

#[test]
fn measure() {
    scenario("s.toml").seeds(0..5).measure();
}

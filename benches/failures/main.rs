//! Four bugs as a user's tests, each with a default sweep that fails, and one of its fix that passes. `run` compares their CPU times.

mod hanging;
mod ledger;
mod prevote;
mod storm;

//! The nodes that run the rules of `protocol.rs`. They add the load, injected bugs, statuses, and what checks and measures read.

mod broker;
mod consumer;
mod producer;

pub use broker::{Broker, HANDED_OUT, LINE};
pub use consumer::Consumer;
pub use producer::Producer;

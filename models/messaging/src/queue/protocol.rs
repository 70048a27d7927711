//! The rules of the message queue. `../queue.rs` has the messages, and the reasons for each guarantee.
//!
//! Read [`producer`], [`broker`] and [`consumer`] in this order, which is that of a message. [`window`] recognizes repetitions.
//!
//! A rule is "enabled" under the condition that its comment states; otherwise its event has no effect.
//!
//! `ctx.append` and `ctx.write` go to the node's disk. Whatever follows `ctx.sync()` waits until the writes are durable.

pub(super) mod broker;
pub(super) mod consumer;
pub(super) mod producer;
pub(super) mod window;

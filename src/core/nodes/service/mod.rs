//! Services: nodes that are an `async fn`, and calls between nodes. [The guide](crate::guide::services) introduces them.
//!
//! [`Async`] is the process of such a node, and [`Node`] is what its tasks use in place of a
//! [`Context`](crate::process::Context). There is no runtime and no thread: a handler of the process polls its tasks.

mod call;
mod combinators;
mod executor;
mod inbox;
pub mod map;
mod node;
mod operation;
mod process;
mod runtime;
// Not re-exported: users import `service::*` beside a `Server` of their own.
pub mod server;
mod slab;
mod task;
mod workers;

pub use crate::nodes::exchange::{Call, Exchange, Request, TimedOut};
#[doc(no_inline)]
pub use crate::nodes::value::AnyMessage;
pub use call::{Awaited, PendingCall, Rpc};
pub use combinators::{join, select};
pub use node::Node;
pub use process::Async;
pub use runtime::Wakeup;
pub use task::Task;

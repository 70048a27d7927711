//! Async nodes, calls, and parts with message types of their own.

mod calls;
mod checks;
mod endings;
mod escapes;
mod histories;
#[cfg(feature = "tracing")]
mod logs;
mod maps;
mod operations;
mod parts;
mod peers;
mod servers;
mod small;
mod syncs;
mod tasks;

use netsplit::service::{Async, Node, Request};
use std::panic::{AssertUnwindSafe, catch_unwind};

#[derive(Clone, Debug, Hash, PartialEq, Eq)]
struct Add;
impl Request for Add {
    type Response = u64;
}

#[derive(Clone, Debug, Default, Hash)]
struct Counter {
    total: u64,
}

impl Counter {
    fn add(&mut self) -> u64 {
        self.total += 1;
        self.total
    }
}

/// Returns a node that counts every attempt of a call.
fn counter() -> Async<Counter> {
    Async::with_state(Counter::default(), async |node: Node<Counter>| {
        node.checkpoint();
        node.server(async move |Add| node.state(Counter::add)).await;
    })
}

fn panic_of<T>(body: impl FnOnce() -> T) -> String {
    let panic = catch_unwind(AssertUnwindSafe(|| drop(body()))).expect_err("it panics");
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or(panic.downcast_ref::<&str>().copied()).expect("a message").to_string()
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "`{part}` is not in:\n{text}");
}

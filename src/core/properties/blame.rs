//! The node that a property blames for its violation. A `Breach` has no field for it, so it is recorded on request.

use crate::base::node::NodeId;
use std::cell::RefCell;

thread_local! {
    /// The name of the property that is recorded, and the node that it has last blamed.
    static RECORDED: RefCell<Option<(String, Option<NodeId>)>> = const { RefCell::new(None) };
}

/// Calls `run`, and returns the node that the property called `name` has last blamed in it.
pub(crate) fn record_blame<T>(name: &str, run: impl FnOnce() -> T) -> (T, Option<NodeId>) {
    RECORDED.set(Some((name.to_string(), None)));
    let result = run();
    (result, RECORDED.take().and_then(|(_, node)| node))
}

/// Notes that the property called `name` does not hold because of `node`.
pub(crate) fn blame(name: &str, node: NodeId) {
    RECORDED.with_borrow_mut(|recorded| {
        if let Some((_, blamed)) = recorded.as_mut().filter(|(recorded, _)| recorded == name) {
            *blamed = Some(node);
        }
    });
}

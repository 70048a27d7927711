//! Operations of async clients that consist of several calls.

use super::node::Node;
use super::runtime::{Action, try_with, with};
use crate::nodes::client::NoReply;
use crate::nodes::exchange::{Request, TimedOut};
use crate::nodes::process::{Outcome, Value};
use crate::nodes::value::AnyMessage;
use std::future::poll_fn;
use std::pin::pin;

impl<S: Value> Node<S> {
    /// Runs `steps` as one operation, such as a transaction that its client coordinates. Histories, measures and checks of progress get
    /// `request` and the result, in place of the calls that `steps` awaits. The calls of tasks that it spawns still count.
    ///
    /// The outcome is unknown if the result is `Err`, or if the future is dropped.
    ///
    /// ```
    /// use netsplit::service::map::{Get, Put};
    /// use netsplit::{prelude::*, service::*};
    ///
    /// #[derive(Clone, Debug, Hash)]
    /// struct Increment;
    /// impl Request for Increment {
    ///     type Response = u32;
    /// }
    ///
    /// async fn increment(node: Node, store: NodeId) -> Result<u32, TimedOut> {
    ///     let steps = async {
    ///         let next = node.call(store, Get::<(), u32>::new(())).await??.unwrap_or(0) + 1;
    ///         node.call(store, Put((), next)).await??;
    ///         Ok(next)
    ///     };
    ///     node.operation(Increment, steps).await
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns the error of `steps`.
    pub async fn operation<R: Request>(
        self,
        request: R,
        steps: impl Future<Output = Result<R::Response, TimedOut>>,
    ) -> Result<R::Response, TimedOut> {
        let Some(mut open) = Open::begin(AnyMessage::new(request)) else { return steps.await };

        let mut steps = pin!(steps);
        let result = poll_fn(|cx| {
            with(|runtime| runtime.is_in_operation = true);
            let polled = steps.as_mut().poll(cx);
            with(|runtime| runtime.is_in_operation = false);
            polled
        })
        .await;

        if let Ok(response) = &result {
            open.response = Some((outcome::<R>(response), AnyMessage::new(response.clone())));
        }
        result
    }
}

fn outcome<R: Request>(response: &R::Response) -> Outcome {
    if R::is_unknown(response) {
        Outcome::Unknown
    } else if R::is_failure(response) {
        Outcome::Failed
    } else {
        Outcome::Ok
    }
}

/// An operation that has begun. Dropping it ends the operation.
struct Open {
    /// Tells it from the other open operations of its node.
    key: u64,
    response: Option<(Outcome, AnyMessage)>,
}

impl Open {
    /// Returns `None` inside another operation, of which this one is then a part.
    fn begin(request: AnyMessage) -> Option<Open> {
        with(|runtime| {
            if runtime.is_in_operation {
                return None;
            }
            runtime.operations += 1;
            runtime.actions.push(Action::BeginOperation(runtime.operations, request));
            Some(Open { key: runtime.operations, response: None })
        })
    }
}

impl Drop for Open {
    fn drop(&mut self) {
        let (outcome, response) =
            self.response.take().unwrap_or((Outcome::Unknown, AnyMessage::new(NoReply)));
        try_with(|runtime| runtime.actions.push(Action::EndOperation(self.key, outcome, response)));
    }
}

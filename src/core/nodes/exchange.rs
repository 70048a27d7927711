//! Requests, and the messages that carry them and their responses.

use super::request::{Reply, RequestId};
use super::value::{AnyMessage, Value};
use crate::base::node::NodeId;
use std::any::type_name;
use std::cell::Cell;
use std::fmt;
use std::hash::{Hash, Hasher};

/// A request that nodes can [call](crate::service::Node::call) and [serve](crate::service::Node::server).
///
/// By default, each response but `Err(TimedOut)` says that the request has taken effect. Other errors must be declared:
///
/// ```
/// use netsplit::service::{Request, TimedOut};
///
/// #[derive(Clone, Debug, Hash)]
/// struct Withdraw(u64);
///
/// #[derive(Clone, Debug, Hash)]
/// struct Overdrawn;
///
/// impl Request for Withdraw {
///     /// A gateway passes on the result of its own call to the bank.
///     type Response = Result<Result<u64, Overdrawn>, TimedOut>;
///
///     fn is_failure(response: &Self::Response) -> bool {
///         matches!(response, Ok(Err(Overdrawn)))
///     }
/// }
/// ```
#[diagnostic::on_unimplemented(
    note = "name its response: `impl Request for {Self} {{ type Response = ..; }}`"
)]
pub trait Request: Value {
    /// The type of the response.
    type Response: Value;

    /// Returns whether a response says that the request did not take effect and never will. Metrics and histories then count the
    /// call as [failed](crate::process::Outcome::Failed). False by default.
    ///
    /// A timeout behind the server is not a failure: see [`is_unknown`](Self::is_unknown).
    #[allow(unused_variables)]
    fn is_failure(response: &Self::Response) -> bool {
        false
    }

    /// Returns whether a response leaves it open if the request takes effect, like the timeout of a gateway. The caller gets the
    /// response, but histories, metrics and progress count the call as [unknown](crate::process::Outcome::Unknown).
    ///
    /// By default, it is true for `Err(TimedOut)`. It takes precedence over [`is_failure`](Self::is_failure).
    fn is_unknown(response: &Self::Response) -> bool {
        // No downcast matches `Result<T, TimedOut>` for every `T`.
        type_name::<Self::Response>().ends_with("::TimedOut>") && format!("{response:?}") == "Err(TimedOut)"
    }

    /// Returns whether a [failure](Self::is_failure) is a [correct refusal](crate::process::Mark::Refused) rather than an error.
    /// False by default.
    #[allow(unused_variables)]
    fn is_refusal(response: &Self::Response) -> bool {
        false
    }
}

/// The message that a server receives for each attempt of a call.
#[derive(Clone, Hash)]
#[non_exhaustive]
pub struct Call<R> {
    /// The id of the call. All its attempts have the same one, and no other call has it, even after a crash.
    pub id: RequestId,
    /// The request.
    pub request: R,
}

impl<R: fmt::Debug> fmt::Debug for Call<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}{}", self.request, OfCall(self.id))
    }
}

/// The message with the response to a [`Call`].
#[derive(Clone)]
pub(crate) struct Answer {
    pub(crate) id: RequestId,
    pub(crate) response: AnyMessage,
}

impl Answer {
    pub(crate) fn message(id: RequestId, response: impl Value) -> AnyMessage {
        AnyMessage::new(Answer { id, response: AnyMessage::new(response) })
    }

    /// Returns the meaning of an answer to a request of type `R`.
    pub(crate) fn reply<R: Request>(&self) -> Option<Reply<R::Response>> {
        let response: &R::Response = self.response.downcast_ref()?;
        Some(if R::is_failure(response) && !R::is_unknown(response) {
            Reply::Rejected(response.clone())
        } else {
            Reply::Done(response.clone())
        })
    }
}

impl fmt::Debug for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if HIDES_CALL_IDS.get() && self.response.downcast_ref::<()>().is_some() {
            return f.write_str("Reply");
        }
        write!(f, "Reply {:?}{}", self.response, OfCall(self.id))
    }
}

thread_local! {
    static HIDES_CALL_IDS: Cell<bool> = const { Cell::new(false) };
}

/// Calls `format`, in which the messages and timers of calls print without their ids.
#[cfg(feature = "plot")]
pub(crate) fn without_call_ids(format: impl FnOnce()) {
    struct Restore(bool);
    impl Drop for Restore {
        fn drop(&mut self) {
            HIDES_CALL_IDS.set(self.0);
        }
    }

    let _restore = Restore(HIDES_CALL_IDS.replace(true));
    format();
}

/// The end of the text of a call's message or timer.
pub(super) struct OfCall(pub(super) RequestId);

impl fmt::Display for OfCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if HIDES_CALL_IDS.get() { Ok(()) } else { write!(f, " (call {:?})", self.0) }
    }
}

/// Leaves out the name of the type, which must not reach digests.
impl Hash for Answer {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.id, self.response.0.fingerprint()).hash(state);
    }
}

/// The error of a call or a [timeout](crate::service::Node::timeout). A call that timed out may have taken effect, or may still do so.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct TimedOut;

impl fmt::Display for TimedOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("timed out")
    }
}

impl std::error::Error for TimedOut {}

/// A request as the messages of a call. Every [`Request`] is one.
///
/// Implement it instead of `Request` to call a server that has messages of its own, as the built-in models do.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a request",
    note = "name its response: `impl Request for {Self} {{ type Response = ..; }}`"
)]
pub trait Exchange: Value {
    /// The result of the call.
    type Output: Value;

    /// Returns the operation as histories and metrics see it. By default it is `self`.
    fn operation(&self) -> AnyMessage {
        AnyMessage::new(self.clone())
    }

    /// Returns the message for an attempt of the call `id`.
    fn message(&self, id: RequestId) -> AnyMessage;

    /// Returns whether a message is a reply to some request of this type. If it answers no open call, it is dropped.
    fn is_reply(message: &AnyMessage) -> bool;

    /// Returns the meaning of a reply from the server `from`, or `None` if it does not answer the call `id`. It has the response as
    /// histories see it. After a redirect, the [message](Self::message) is sent again. One reply can redirect several calls, and ends at
    /// most one.
    fn reply(&mut self, id: RequestId, from: NodeId, message: &AnyMessage) -> Option<Reply<AnyMessage>>;

    /// Returns whether a rejection of [`reply`](Self::reply) is a [correct refusal](crate::process::Mark::Refused). False by default.
    #[allow(unused_variables)]
    fn is_refused(&self, reason: &AnyMessage) -> bool {
        false
    }

    /// Returns whether the response in a [`Reply::Done`] leaves the outcome [unknown](Request::is_unknown). False by default.
    #[allow(unused_variables)]
    fn leaves_unknown(&self, response: &AnyMessage) -> bool {
        false
    }

    /// Returns the result of the call for a response of [`reply`](Self::reply). By default it is that response.
    fn output(response: AnyMessage) -> Self::Output {
        response.downcast().expect("`Exchange::reply` returns a response of the type `Output`")
    }
}

#[diagnostic::do_not_recommend]
impl<R: Request> Exchange for R {
    type Output = R::Response;

    fn message(&self, id: RequestId) -> AnyMessage {
        AnyMessage::new(Call { id, request: self.clone() })
    }

    fn is_reply(message: &AnyMessage) -> bool {
        message.downcast_ref::<Answer>().is_some()
    }

    fn reply(&mut self, id: RequestId, _: NodeId, message: &AnyMessage) -> Option<Reply<AnyMessage>> {
        let answer = message.downcast_ref::<Answer>().filter(|answer| answer.id == id)?;
        Some(answer.reply::<R>()?.map(AnyMessage::new))
    }

    fn is_refused(&self, reason: &AnyMessage) -> bool {
        reason.downcast_ref().is_some_and(R::is_refusal)
    }

    fn leaves_unknown(&self, response: &AnyMessage) -> bool {
        response.downcast_ref().is_some_and(R::is_unknown)
    }
}

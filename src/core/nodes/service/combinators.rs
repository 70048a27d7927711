//! Awaits two futures at once. The crate `futures` has more combinators, which work as well.

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

/// Returns the output of the future that ends first, and drops the other one. If both can end, `a` does.
pub async fn select<T>(a: impl Future<Output = T>, b: impl Future<Output = T>) -> T {
    let (mut a, mut b) = (pin!(a), pin!(b));
    poll_fn(|cx| match a.as_mut().poll(cx) {
        Poll::Pending => b.as_mut().poll(cx),
        ready => ready,
    })
    .await
}

/// Runs two futures concurrently in one task, and returns both outputs.
pub async fn join<A, B>(a: impl Future<Output = A>, b: impl Future<Output = B>) -> (A, B) {
    let (mut a, mut b, mut outputs) = (pin!(a), pin!(b), (None, None));
    poll_fn(|cx| {
        if outputs.0.is_none()
            && let Poll::Ready(output) = a.as_mut().poll(cx)
        {
            outputs.0 = Some(output);
        }
        if outputs.1.is_none()
            && let Poll::Ready(output) = b.as_mut().poll(cx)
        {
            outputs.1 = Some(output);
        }
        let both = outputs.0.take_if(|_| outputs.1.is_some()).and_then(|a| Some((a, outputs.1.take()?)));
        both.map_or(Poll::Pending, Poll::Ready)
    })
    .await
}

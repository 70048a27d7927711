//! The sockets of an async node, and the task that moves their packets.

use crate::names::{AddressBook, address};
use crate::packet::Packet;
use netsplit::prelude::*;
use netsplit::process::Value;
use netsplit::process::sorted::Map;
use netsplit::service::{AnyMessage, Node, select};
use netsplit_linux::{Event, TcpStack};
use std::fmt;
use std::future::poll_fn;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};
use std::time::Duration;

pub(super) struct Socket {
    number: u64,
    shared: Shared,
}

#[derive(Clone)]
struct Shared(Arc<Mutex<Sockets>>);

struct Sockets {
    stack: TcpStack,
    clock: Box<dyn Fn() -> u64 + Send>,
    /// The tasks that wait for each socket.
    waiters: Map<u64, Vec<Waker>>,
    /// The sockets to close. A destructor cannot do that, since it may run outside the node, where there is no clock.
    dropped: Vec<u64>,
    /// The waker of [`drive`], until it has something to do.
    driver: Option<Waker>,
}

impl Socket {
    pub(super) fn open<S: Value>(node: Node<S>) -> Socket {
        let shared = node.local(|| Shared::start(node));
        let number = shared.lock().stack.open();
        Socket { number, shared }
    }

    pub(super) fn accepted(&self, number: u64) -> Socket {
        Socket { number, shared: self.shared.clone() }
    }

    /// Repeats a call with the number of this socket until it is ready.
    pub(super) async fn call<T>(&self, call: impl Fn(&mut TcpStack, u64) -> Poll<T>) -> T {
        poll_fn(|cx| {
            let mut sockets = self.shared.lock();
            sockets.advance();
            sockets.wake_driver();

            let polled = call(&mut sockets.stack, self.number);
            if polled.is_pending() {
                sockets.waiters.entry(self.number).or_default().push(cx.waker().clone());
            }
            polled
        })
        .await
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        let mut sockets = self.shared.lock();
        sockets.waiters.remove(&self.number);
        sockets.dropped.push(self.number);
        sockets.wake_driver();
    }
}

impl fmt::Debug for Socket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.number.fmt(f)
    }
}

impl Shared {
    fn start<S: Value>(node: Node<S>) -> Shared {
        let shared = Shared(Arc::new(Mutex::new(Sockets {
            stack: TcpStack::new(address(node.id()), node.choose(u32::MAX).into()),
            clock: Box::new(move || node.monotonic().as_nanoseconds()),
            waiters: Map::new(),
            dropped: Vec::new(),
            driver: None,
        })));
        node.spawn(drive(node, shared.clone()));
        shared
    }

    fn lock(&self) -> MutexGuard<'_, Sockets> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Sockets {
    fn advance(&mut self) {
        self.stack.advance((self.clock)());
    }

    fn wake_driver(&mut self) {
        self.driver.take().into_iter().for_each(Waker::wake);
    }

    /// Takes in a packet, sends those that are due, and wakes the tasks concerned. Returns the time until the next deadline.
    fn turn<S: Value>(&mut self, node: Node<S>, packet: Option<Packet>) -> Duration {
        self.advance();
        if let Some(Event::Packet(packet)) = packet.map(Packet::into_event) {
            self.stack.receive(&packet);
        }
        self.dropped.drain(..).for_each(|socket| self.stack.close(socket));

        for packet in self.stack.take_packets().into_iter().filter_map(Packet::from_kernel) {
            let to = AddressBook::default().owner(*packet.to.ip()).expect("peers have their default address");
            node.send(NodeId::new(to), packet);
        }
        for socket in self.stack.take_changed() {
            self.waiters.remove(&socket).into_iter().flatten().for_each(Waker::wake);
        }
        self.stack.deadline().map_or(Duration::MAX, |at| nanoseconds(at.saturating_sub((self.clock)())))
    }
}

async fn drive<S: Value>(node: Node<S>, shared: Shared) {
    let waker = poll_fn(|cx| Poll::Ready(cx.waker().clone())).await;
    let mut packet = None;
    loop {
        let idle = shared.lock().turn(node, packet);
        shared.lock().driver = Some(waker.clone());

        // A packet with a label is of another type, until it is downcast.
        let arrives = node.recv_if(|_, message: &AnyMessage| message.downcast_ref::<Packet>().is_some());
        let is_woken =
            poll_fn(|_| if shared.lock().driver.is_none() { Poll::Ready(None) } else { Poll::Pending });
        let next = select(async { arrives.await.1.downcast().ok() }, is_woken);
        packet = match idle {
            Duration::MAX => next.await,
            _ => node.timeout(idle, next).await.unwrap_or(None),
        };
    }
}

//! Adds the user's payloads to a protocol that moves only their ids.
//!
//! The protocol still decides which messages exist, and where. A payload travels with each message that passes on its id, and reaches
//! the disk before that id does.

use super::Data;
use netsplit::client::RequestId;
use netsplit::prelude::*;
use netsplit::process::sorted::LargeMap;
use netsplit::process::{AnyMessage, Notice, Value};
use std::fmt;

/// A process that stores and forwards ids of payloads. It must skip the entries of its log that do not decode.
pub trait Relay: Process {
    /// Returns the ids whose payloads travel with a message that the process sends.
    fn ids(message: &Self::Message) -> Vec<RequestId>;

    /// Returns whether it has ids after a crash.
    fn is_durable(&self) -> bool {
        true
    }
}

/// A message `M` of a protocol, with the payloads of its ids in their order.
#[derive(Clone, Hash)]
pub struct Parcel<M, T> {
    message: M,
    payloads: Vec<(RequestId, T)>,
}

impl<M: Value, T: Value> Parcel<M, T> {
    /// Returns a parcel, or the plain message if there are no payloads.
    pub fn pack(message: M, payloads: Vec<(RequestId, T)>) -> AnyMessage {
        if payloads.is_empty() {
            AnyMessage::new(message)
        } else {
            AnyMessage::new(Parcel { message, payloads })
        }
    }

    /// Reverses [`pack`](Self::pack). Returns `None` for a message of another type.
    pub fn unpack(packed: &AnyMessage) -> Option<(&M, &[(RequestId, T)])> {
        match packed.downcast_ref::<Self>() {
            Some(parcel) => Some((&parcel.message, &parcel.payloads)),
            None => Some((packed.downcast_ref()?, &[])),
        }
    }
}

/// `Deliver [Order(7)] { id: .. }`: metrics go by the first word, and traces cut off the end of a long message.
impl<M: fmt::Debug, T: fmt::Debug> fmt::Debug for Parcel<M, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let message = format!("{:?}", self.message);
        let (kind, fields) = message.split_at(message.find(' ').unwrap_or(message.len()));
        let payloads: Vec<&T> = self.payloads.iter().map(|(_, payload)| payload).collect();
        write!(f, "{kind} {payloads:?}{fields}")
    }
}

/// The process `P` with payloads of type `T`.
#[derive(Clone, Debug, Hash)]
pub struct Carrier<P, T> {
    payloads: LargeMap<RequestId, T>,
    process: P,
}

/// Begins a payload in the log, which the process shares. It does not decode as an enum, even after a number.
const MARKER: [u32; 2] = [u32::MAX; 2];

type LogEntry<T> = ([u32; 2], RequestId, T);

impl<P: Relay, T: Data> Carrier<P, T> {
    /// Wraps a process.
    pub fn new(process: P) -> Self {
        Carrier { payloads: LargeMap::new(), process }
    }

    /// Returns the process.
    pub fn process(&self) -> &P {
        &self.process
    }

    /// Returns the payload of an id, if it has arrived here.
    pub fn payload(&self, id: RequestId) -> Option<&T> {
        self.payloads.get(&id)
    }

    fn store(&mut self, id: RequestId, payload: &T, ctx: &mut Context<Self>) {
        let is_new = self.payloads.insert(id, payload.clone()).is_none();
        if is_new && self.process.is_durable() {
            ctx.append(&(MARKER, id, payload));
            // A restart would take it for an entry of the process, and lose it.
            if let Some(Err(error)) = ctx.log::<LogEntry<T>>().next_back() {
                panic!("{payload:?} cannot be read back from storage: {error}");
            }
        }
    }

    fn delegate(&mut self, ctx: &mut Context<Self>, handle: impl FnOnce(&mut P, &mut Context<P>)) {
        let with_payload = |id| Some((id, self.payloads.get(&id)?.clone()));
        let pack = |message| {
            let payloads = P::ids(&message).into_iter().filter_map(with_payload).collect();
            Parcel::pack(message, payloads)
        };
        ctx.delegate(|ctx| handle(&mut self.process, ctx), pack);
    }
}

impl<P: Relay, T: Data> Process for Carrier<P, T> {
    type Message = AnyMessage;
    type Timer = P::Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.delegate(ctx, P::on_start);
    }

    fn on_message(&mut self, from: NodeId, packed: AnyMessage, ctx: &mut Context<Self>) {
        let Some((message, payloads)) = Parcel::<P::Message, T>::unpack(&packed) else {
            panic!("{} got {packed:?}: expected a call through the handle of its part", ctx.name(ctx.id()));
        };
        for (id, payload) in payloads {
            self.store(*id, payload, ctx);
        }
        self.delegate(ctx, |process, ctx| process.on_message(from, message.clone(), ctx));
    }

    fn on_timer(&mut self, timer: P::Timer, ctx: &mut Context<Self>) {
        self.delegate(ctx, |process, ctx| process.on_timer(timer, ctx));
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        let stored = ctx.log::<LogEntry<T>>().flatten().filter(|(marker, ..)| *marker == MARKER);
        self.payloads = stored.map(|(_, id, payload)| (id, payload)).collect();
        self.delegate(ctx, P::on_restart);
    }

    fn on_kill(&mut self, ctx: &mut Context<Self>) {
        self.delegate(ctx, P::on_kill);
    }

    fn on_notice(&mut self, notice: Notice, ctx: &mut Context<Self>) {
        self.delegate(ctx, |process, ctx| process.on_notice(notice, ctx));
    }

    fn refuse(packed: &AnyMessage) -> Option<AnyMessage> {
        let (message, _) = Parcel::<P::Message, T>::unpack(packed)?;
        P::refuse(message).map(AnyMessage::new)
    }

    fn status(&self) -> Option<Status> {
        self.process.status()
    }
}

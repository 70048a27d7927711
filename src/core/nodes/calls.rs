//! The open calls of a node: their ids, timeouts, retries and redirects.
//!
//! They stand between the world and the process, which sees only the result of each call, as a message.

use super::effect::{AttemptLimit, Core, Effect, Mark, Other, Outcome};
use super::exchange::{Answer, Exchange, TimedOut};
use super::mail::AnyMail;
use super::request::{Backoff, NoReply, Reply, RequestId};
use super::storage::IsReply;
use super::timers::{Alarm, Timers};
use super::value::{AnyMessage, AnyValue, Held};
use crate::base::fingerprint::fingerprint;
use crate::base::node::NodeId;
use crate::base::outlined::Outlined;
use crate::base::sorted::Map;
use crate::base::time::seconds;
use std::any::TypeId;
use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::panic::Location;
use std::sync::Arc;
use std::time::Duration;

/// The timers of calls have slots from this one on, and those of the process the lower ones.
pub(crate) const FIRST_SLOT: usize = 1 << 30;

/// The calls of a node. They are inactive and take no time until the node makes one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Calls(Option<Box<Outlined<Active>>>);

#[derive(Clone, Debug, Default)]
struct Active {
    open: BTreeMap<u64, Open>,
    timers: Timers<CallTimer>,
    /// The server to ask next in each list of several servers.
    preferred: Map<Vec<NodeId>, usize>,
    is_routed: bool,
    /// The numbers of the open [operations](super::service::Node::operation), by their keys.
    operations: Map<u64, u64>,
}

/// A call without a result.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Open {
    request: Box<dyn AnyExchange>,
    servers: Vec<NodeId>,
    pub(crate) timeout: Duration,
    pub(crate) attempts: u32,
    pub(crate) backoff: Backoff,
    pub(crate) is_open_loop: bool,
    /// Whether it is a part of an operation, and not one of its own.
    pub(crate) is_part: bool,
    pub(crate) then: Then,
    attempt: u32,
    /// The index of the server that was asked.
    server: usize,
    /// How often this attempt was redirected.
    redirects: usize,
    site: Site,
}

/// The place of a call in the source. It must not reach digests, so all are equal.
#[derive(Clone, Copy, Debug, Eq)]
struct Site(&'static Location<'static>);

impl PartialEq for Site {
    fn eq(&self, _: &Site) -> bool {
        true
    }
}

impl Hash for Site {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

pub(crate) type CallResult = Result<AnyMessage, TimedOut>;

/// The message that the process gets when a call ends.
#[derive(Clone)]
pub(crate) enum Then {
    /// [`Ended`], for this wait of an async node.
    Wake(usize),
    /// The result of a function, which was passed at this place.
    Convert(Arc<dyn Fn(CallResult) -> AnyMessage + Send + Sync>, &'static Location<'static>),
}

/// See [`Then::Wake`].
#[derive(Clone, Debug, Hash)]
pub(crate) struct Ended(pub(crate) usize, pub(crate) CallResult);

/// A message for the process, with its sender.
type Delivery = Option<(NodeId, AnyMessage)>;

impl Open {
    /// Returns a call with the default options.
    #[track_caller]
    pub(crate) fn new(request: Box<dyn AnyExchange>, servers: Vec<NodeId>, nodes: usize) -> Self {
        assert!(!servers.is_empty(), "call: there is no server for {request:?}");
        if let Some(server) = servers.iter().find(|server| server.index() >= nodes) {
            panic!("call: there is no node {server}: there are {nodes}");
        }

        Open {
            request,
            servers,
            timeout: seconds(1),
            attempts: 1,
            backoff: Backoff::default(),
            is_open_loop: false,
            is_part: false,
            then: Then::Wake(0),
            attempt: 1,
            server: 0,
            redirects: 0,
            site: Site(Location::caller()),
        }
    }
}

impl Calls {
    #[inline(always)]
    pub(crate) fn is_active(&self) -> bool {
        self.0.is_some()
    }

    /// Returns whether an event must pass through the calls, unless it has just done so.
    #[inline(always)]
    pub(crate) fn must_route(&mut self) -> bool {
        self.0.as_mut().is_some_and(|active| !std::mem::take(&mut active.is_routed))
    }

    pub(crate) fn mark_routed(&mut self) {
        self.active().is_routed = true;
    }

    pub(crate) fn activate(&mut self) {
        self.active();
    }

    fn active(&mut self) -> &mut Active {
        self.0.get_or_insert_default()
    }

    /// Invokes a call, and sends its first attempt.
    pub(crate) fn start(&mut self, call: Open, mail: &mut dyn AnyMail, core: &mut Core<'_>) {
        let past = &mut Arc::make_mut(core.storage).past_calls;
        past.count += 1;
        let (number, replies) = (past.count, call.request.replies());
        if past.replies.iter().all(|(known, _)| *known != replies.0) {
            past.replies.push(replies);
        }
        if !call.is_part {
            let value = Held::Shared(call.request.operation().0);
            core.request(Other::Invoke { operation: number, value });
            core.report_timeout(number, call.timeout);
        }
        if call.is_open_loop {
            core.mark(RequestId { client: core.id, operation: number }, Mark::OpenLoop);
        }

        self.active().open.insert(number, call);
        self.active().ask(number, mail, core);
    }

    /// Invokes an operation that consists of calls. It takes its number from theirs.
    pub(crate) fn begin_operation(&mut self, key: u64, request: AnyMessage, core: &mut Core<'_>) {
        let past = &mut Arc::make_mut(core.storage).past_calls;
        past.count += 1;
        let operation = past.count;
        self.active().operations.insert(key, operation);
        core.request(Other::Invoke { operation, value: Held::Shared(request.0) });
    }

    pub(crate) fn end_operation(
        &mut self,
        key: u64,
        outcome: Outcome,
        response: AnyMessage,
        core: &mut Core<'_>,
    ) {
        let operation = self.active().operations.remove(&key).expect("the operation has begun");
        core.request(Other::Respond { operation, outcome, value: Held::Shared(response.0) });
    }

    /// Gives up the call that an async node no longer waits for.
    pub(crate) fn cancel(&mut self, wait: usize, core: &mut Core<'_>) {
        let active = self.active();
        let is_it = |(_, call): &(&u64, &Open)| matches!(call.then, Then::Wake(other) if other == wait);
        if let Some((&number, _)) = active.open.iter().find(is_it) {
            active.end(number, Outcome::Unknown, Err(TimedOut), core);
        }
    }

    /// Handles a message if it is a reply, and passes it on otherwise.
    pub(crate) fn receive(
        &mut self,
        from: NodeId,
        message: AnyMessage,
        mail: &mut dyn AnyMail,
        core: &mut Core<'_>,
    ) -> Delivery {
        if !core.storage.past_calls.replies.iter().any(|(_, is_reply)| is_reply(&message)) {
            return Some((from, message));
        }
        let active = self.active();
        let answered = message.downcast_ref::<Answer>().map(|answer| answer.id.operation);
        let calls = active.open.range_mut(answered.map_or(0..=u64::MAX, |number| number..=number));
        // Any node may answer a `Call` that was passed on to it.
        let calls = calls.filter(|(_, call)| answered.is_some() || call.servers.contains(&from));
        let (client, mut redirected, mut ended) = (core.id, Vec::new(), None);
        for (&operation, call) in calls {
            match call.request.reply(RequestId { client, operation }, from, &message) {
                Some(Reply::Done(response)) if call.request.leaves_unknown(&response) => {
                    ended = Some((operation, Outcome::Unknown, response));
                }
                Some(Reply::Done(response)) => ended = Some((operation, Outcome::Ok, response)),
                Some(Reply::Rejected(response)) => ended = Some((operation, Outcome::Failed, response)),
                // A redirect that names no call is for all that it fits.
                Some(Reply::Redirect(server)) => redirected.push((operation, server)),
                None => {}
            }
            if ended.is_some() {
                break;
            }
        }
        redirected.into_iter().for_each(|(number, server)| active.redirect(number, server, mail, core));
        ended.map(|(number, outcome, response)| (from, active.end(number, outcome, Ok(response), core)))
    }

    /// Handles the timer in `slot`.
    pub(crate) fn expire(&mut self, slot: usize, mail: &mut dyn AnyMail, core: &mut Core<'_>) -> Delivery {
        let active = self.active();
        let timer = active.timers.take(slot - FIRST_SLOT).expect("a timer that fires is set");
        let number = timer.id.operation;
        let call = active.open.get_mut(&number).expect("only open calls have timers");
        if !timer.is_backoff {
            // If several calls wait for one server, only the first timeout moves on.
            if let Some(next) = active.preferred.get_mut(&call.servers).filter(|next| **next == call.server) {
                *next = (*next + 1) % call.servers.len();
            }
            if call.attempt == call.attempts {
                let server = call.servers[call.server];
                let limit =
                    AttemptLimit { operation: number, attempts: call.attempts, timeout: call.timeout };
                core.report_attempt_limit(limit);
                return Some((server, active.end(number, Outcome::Unknown, Err(TimedOut), core)));
            }
            (call.attempt, call.redirects) = (call.attempt + 1, 0);
            let pause = call.backoff.before(call.attempt, |pauses| core.environment.sample(pauses));
            if !pause.is_zero() {
                active.set_timer(CallTimer { is_backoff: true, ..timer }, pause, core);
                return None;
            }
        }
        active.ask(number, mail, core);
        None
    }

    /// Returns a fingerprint that is zero if no call or operation is open and no server is preferred.
    pub(crate) fn fingerprint(&self) -> u128 {
        let is_idle = |it: &Active| it.open.is_empty() && it.preferred.is_empty() && it.operations.is_empty();
        self.0.as_ref().filter(|active| !is_idle(active)).map_or(0, |active| {
            fingerprint(&(&active.open, &active.preferred, &active.operations))
                .wrapping_add(active.timers.fingerprint())
        })
    }

    pub(crate) fn timer(&self, slot: usize) -> Option<&dyn AnyValue> {
        Some(self.0.as_ref()?.timers.get(slot.checked_sub(FIRST_SLOT)?)?)
    }

    /// Returns the slots of the timers that are set.
    pub(crate) fn slots(&self) -> Vec<usize> {
        self.0.iter().flat_map(|active| active.timers.slots()).map(|slot| slot + FIRST_SLOT).collect()
    }

    pub(crate) fn alarm(&mut self, slot: usize) -> &mut Option<Alarm> {
        self.active().timers.alarm(slot - FIRST_SLOT)
    }

    pub(crate) fn alarms(&mut self) -> Vec<&mut Option<Alarm>> {
        self.0.iter_mut().flat_map(|active| active.timers.alarms()).collect()
    }
}

impl Active {
    /// Sends an attempt to the preferred server.
    fn ask(&mut self, number: u64, mail: &mut dyn AnyMail, core: &mut Core<'_>) {
        let call = self.open.get_mut(&number).expect("the call is open");
        if call.servers.len() > 1 {
            call.server = *self.preferred.entry(call.servers.clone()).or_default();
        }
        let id = RequestId { client: core.id, operation: number };
        let letter = mail.put_any(call.request.message(id));
        core.push(Effect::Send { to: call.servers[call.server], letter });
        let timer = CallTimer { id, is_backoff: false, site: call.site };
        let after = call.timeout;
        self.set_timer(timer, after, core);
    }

    /// Asks another server at once. If the servers keep redirecting to each other, the call waits for its timeout.
    fn redirect(&mut self, number: u64, server: NodeId, mail: &mut dyn AnyMail, core: &mut Core<'_>) {
        let call = self.open.get_mut(&number).expect("the call is open");
        let Some(index) = call.servers.iter().position(|known| *known == server) else { return };
        if call.redirects < call.servers.len() {
            call.redirects += 1;
            self.preferred.get_mut(&call.servers).into_iter().for_each(|next| *next = index);
            self.cancel_timers(number, core);
            self.ask(number, mail, core);
        }
    }

    /// Records the outcome of a call, and returns the message for the process.
    fn end(&mut self, number: u64, outcome: Outcome, result: CallResult, core: &mut Core<'_>) -> AnyMessage {
        let call = self.open.remove(&number).expect("the call is open");
        self.cancel_timers(number, core);

        let response = result.clone().unwrap_or_else(|TimedOut| AnyMessage::new(NoReply));
        if outcome == Outcome::Failed && call.request.is_refused(&response) {
            core.mark(RequestId { client: core.id, operation: number }, Mark::Refused);
        }
        if !call.is_part {
            core.request(Other::Respond { operation: number, outcome, value: Held::Shared(response.0) });
        }

        match call.then {
            Then::Wake(wait) => AnyMessage::new(Ended(wait, result)),
            Then::Convert(convert, _) => convert(result),
        }
    }

    fn set_timer(&mut self, timer: CallTimer, after: Duration, core: &mut Core<'_>) {
        let slot = self.timers.set(timer) + FIRST_SLOT;
        core.push(Effect::SetTimer { slot, after, is_work: false });
    }

    fn cancel_timers(&mut self, operation: u64, core: &mut Core<'_>) {
        for is_backoff in [false, true] {
            let id = RequestId { client: core.id, operation };
            let slot = self.timers.cancel(&CallTimer { id, is_backoff, site: Site(Location::caller()) });
            core.effects.extend(slot.map(|slot| Effect::CancelTimer { slot: slot + FIRST_SLOT }));
        }
    }
}

/// The end of an attempt, or of the pause before the next one.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct CallTimer {
    id: RequestId,
    is_backoff: bool,
    site: Site,
}

impl CallTimer {
    /// Returns its kind, and the place of its call.
    pub(crate) fn origin(&self) -> (&'static str, &'static Location<'static>) {
        (if self.is_backoff { "Backoff" } else { "Timeout" }, self.site.0)
    }
}

impl fmt::Debug for CallTimer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.origin().0, super::exchange::OfCall(self.id))
    }
}

impl fmt::Debug for Then {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Then")
    }
}

impl Hash for Then {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self {
            Then::Wake(wait) => wait.hash(state),
            Then::Convert(_, at) => at.hash(state),
        }
    }
}

/// An [`Exchange`] of any type.
pub(crate) trait AnyExchange: AnyValue {
    fn operation(&self) -> AnyMessage;
    fn message(&self, id: RequestId) -> AnyMessage;
    fn reply(&mut self, id: RequestId, from: NodeId, message: &AnyMessage) -> Option<Reply<AnyMessage>>;
    fn is_refused(&self, reason: &AnyMessage) -> bool;
    fn leaves_unknown(&self, response: &AnyMessage) -> bool;
    fn replies(&self) -> (TypeId, IsReply);
    fn clone_exchange(&self) -> Box<dyn AnyExchange>;
}

impl<E: Exchange> AnyExchange for E {
    fn operation(&self) -> AnyMessage {
        Exchange::operation(self)
    }
    fn message(&self, id: RequestId) -> AnyMessage {
        Exchange::message(self, id)
    }
    fn reply(&mut self, id: RequestId, from: NodeId, message: &AnyMessage) -> Option<Reply<AnyMessage>> {
        Exchange::reply(self, id, from, message)
    }
    fn is_refused(&self, reason: &AnyMessage) -> bool {
        Exchange::is_refused(self, reason)
    }
    fn leaves_unknown(&self, response: &AnyMessage) -> bool {
        Exchange::leaves_unknown(self, response)
    }
    fn replies(&self) -> (TypeId, IsReply) {
        (TypeId::of::<E>(), E::is_reply)
    }
    fn clone_exchange(&self) -> Box<dyn AnyExchange> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn AnyExchange> {
    fn clone(&self) -> Self {
        (**self).clone_exchange()
    }
}

impl Hash for dyn AnyExchange {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.path_of_type(), (self as &dyn AnyValue).fingerprint()).hash(state);
    }
}

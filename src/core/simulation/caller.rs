//! Clients for tests that call a server and wait for its response.

use super::Simulation;
use crate::base::node::{Handle, NodeId, Nodes};
use crate::base::time::{Duration, seconds};
use crate::nodes::client::{NoReply, Protocol, Reply, RequestId};
use crate::nodes::process::{Context, Mark, Outcome, Process, Value};
use crate::observe::record::What;

/// The process of a client whose operations are invoked by the scenario, with [`call`](Simulation::call). They are part
/// of the history, like those of a [`Client`](crate::client::Client).
#[derive(Clone, Debug, Hash)]
#[doc(hidden)]
pub struct Caller<P: Protocol> {
    protocol: P,
    /// The latest answer, with the number of its operation.
    answer: Option<(u64, Reply<P::Response>)>,
}

/// Why a [call](Simulation::call) failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Unanswered<R> {
    /// The operation did not take effect and never will, for this reason.
    Rejected(R),
    /// No server has answered in time. The operation may still take effect.
    TimedOut,
}

impl<P: Protocol> Process for Caller<P> {
    type Message = P::Message;
    type Timer = ();

    fn on_message(&mut self, _: NodeId, message: P::Message, ctx: &mut Context<Self>) {
        let Some((id, reply)) = P::reply(&message).filter(|(id, _)| id.client == ctx.id()) else { return };
        match &reply {
            Reply::Done(response) if P::is_unknown(response) => {
                ctx.respond(id.operation, Outcome::Unknown, response.clone());
            }
            Reply::Done(response) => ctx.respond(id.operation, Outcome::Ok, response.clone()),
            Reply::Rejected(reason) => {
                if P::is_refusal(reason) {
                    ctx.mark(id, Mark::Refused);
                }
                ctx.respond(id.operation, Outcome::Failed, reason.clone());
            }
            Reply::Redirect(_) => {}
        }
        self.answer = Some((id.operation, reply));
    }
}

/// How long a call waits for each server.
const PATIENCE: Duration = seconds(1);

impl<M: Value> Simulation<M> {
    /// Adds a client for [`call`](Self::call).
    #[doc(hidden)]
    #[deprecated(note = "use `Script::request`, or `Simulation::run_client`")]
    pub fn add_caller<P: Protocol<Message = M>>(&mut self, name: &str, protocol: P) -> Handle<Caller<P>> {
        self.add_single(name, true, Caller { protocol, answer: None })
    }

    /// Sends an operation to a server, and runs the simulation until it answers.
    ///
    /// Each of `servers` in turn has a second to answer. If one redirects the client, the server that it names is asked
    /// next.
    ///
    /// ```
    /// # use netsplit::client::{Protocol, Reply, RequestId};
    /// # use netsplit::prelude::*;
    /// # use netsplit::simulation::Unanswered;
    /// # #[derive(Clone, Debug, Hash)]
    /// # enum Message { Add(RequestId, u64), Sum(RequestId, u64) }
    /// # #[derive(Clone, Debug, Default, Hash)]
    /// # struct Counter { sum: u64 }
    /// # impl Process for Counter {
    /// #     type Message = Message;
    /// #     type Timer = ();
    /// #     fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
    /// #         if let Message::Add(id, number) = message {
    /// #             self.sum += number;
    /// #             ctx.send(from, Message::Sum(id, self.sum));
    /// #         }
    /// #     }
    /// # }
    /// # #[derive(Clone, Debug, Hash)]
    /// # struct Sums;
    /// # impl Protocol for Sums {
    /// #     type Message = Message;
    /// #     type Operation = u64;
    /// #     type Response = u64;
    /// #     fn request(&self, id: RequestId, number: &u64) -> Message { Message::Add(id, *number) }
    /// #     fn reply(message: &Message) -> Option<(RequestId, Reply<u64>)> {
    /// #         let Message::Sum(id, sum) = message else { return None };
    /// #         Some((*id, Reply::Done(*sum)))
    /// #     }
    /// # }
    /// let mut sim = Simulation::new(1);
    /// let counter = sim.add("counter", Counter::default());
    /// let caller = sim.add_caller("caller", Sums);
    /// assert_eq!(sim.call(caller, counter, 5), Ok(5));
    /// assert_eq!(sim.call(caller, counter, 2), Ok(7));
    /// sim.crash(counter);
    /// assert_eq!(sim.call(caller, counter, 1), Err(Unanswered::TimedOut));
    /// ```
    ///
    /// # Errors
    /// Returns an error if a server rejects the operation, or if none answers.
    ///
    /// # Panics
    /// Panics if there is no such server, or if the caller is crashed.
    #[track_caller]
    #[doc(hidden)]
    pub fn call<P: Protocol<Message = M>>(
        &mut self,
        caller: Handle<Caller<P>>,
        servers: impl Nodes,
        operation: P::Operation,
    ) -> Result<P::Response, Unanswered<P::Response>> {
        let client = caller.id();
        let number = self.world().counters(client).sent + 1;
        let protocol = self[caller].protocol.clone();
        self.record(What::Invoked { client, operation: number, value: &operation });
        let mut servers = servers.ids();
        let mut redirects = servers.len();
        servers.reverse();
        while let Some(server) = servers.pop() {
            self.send(client, server, protocol.request(RequestId { client, operation: number }, &operation));
            let deadline = self.now() + PATIENCE;
            let is_answered = |(answered, reply): &(u64, Reply<P::Response>)| {
                // Ignore a late redirect from the previous server to this one.
                *answered == number && !matches!(reply, Reply::Redirect(to) if *to == server)
            };
            let answer = loop {
                let answer = self.world().get::<Caller<P>>(client).and_then(|caller| caller.answer.as_ref());
                if let Some((_, reply)) = answer.filter(|answer| is_answered(answer)) {
                    break Some(reply.clone());
                }
                if !self.step_before(deadline) {
                    break None;
                }
            };
            match answer {
                Some(Reply::Done(response)) => return Ok(response),
                Some(Reply::Rejected(reason)) => return Err(Unanswered::Rejected(reason)),
                Some(Reply::Redirect(to)) if redirects > 0 => {
                    redirects -= 1;
                    servers.push(to);
                }
                Some(Reply::Redirect(_)) | None => {
                    let rest = deadline - self.now();
                    self.run_for(rest);
                }
            }
        }
        self.record(What::Responded {
            client,
            operation: number,
            outcome: Outcome::Unknown,
            value: &NoReply,
        });
        Err(Unanswered::TimedOut)
    }
}

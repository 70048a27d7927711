//! How MongoDB changes the members of a replica set without a log: Schultz, Dardik and Tripakis, "Design and Analysis of a Logless
//! Dynamic Reconfiguration Protocol", OPODIS 2021.
//!
//! Each server stores one *configuration*: the members, a version, and the term of the primary that wrote it. Configurations are
//! ordered by term and then by version, and heartbeats replace older ones by newer ones. Elections are those of Raft, except that a
//! server votes only for candidates whose configuration is at least as new as its own.
//!
//! A primary may add or remove one member at a time, under two conditions: a majority of the current members has *installed* the
//! current configuration, so that no candidate with an older one can win. And a majority is still in the *term* of the primary,
//! so that nobody has been elected since by members that the new configuration leaves out.
//!
//! The paper's third condition concerns the log of operations, which is left out here: the servers only elect primaries.
//!
//! Progress is checked only after all faults are repaired, because the primary may become the only member, or add one that is down.
//! Primaries do not stay in office: a server is not told of its removal, and goes on campaigning.

pub mod parameters;

pub use parameters::{Mistake, Parameters, Reconfiguration};

use crate::majority;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The number of an election.
pub type Term = u64;

/// The members of the replica set. The newest configuration has the highest term, and among those of one term the highest version.
#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Configuration {
    /// The term of the primary that wrote it.
    pub term: Term,
    /// The number of changes before it.
    pub version: u64,
    /// The members.
    pub members: Vec<NodeId>,
}

impl Configuration {
    /// Returns what decides which of two configurations is newer.
    fn place(&self) -> Place {
        (self.term, self.version)
    }

    /// Returns whether `does` is true for a majority of the members.
    fn majority(&self, does: impl Fn(&NodeId) -> bool) -> bool {
        self.members.iter().filter(|member| does(member)).count() >= majority(self.members.len())
    }
}

/// The term and the version of a configuration.
type Place = (Term, u64);

/// The messages between servers.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Message {
    /// The sender is the primary of this term.
    Heartbeat(Term, Configuration),
    /// The term and the configuration of the sender, as an answer to a heartbeat.
    State(Term, Place),
    /// A candidate with this configuration asks for a vote.
    RequestVote(Term, Place),
    /// The sender votes for the candidate of this term.
    Vote(Term),
}

/// What a server does in its term.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
enum Role {
    Secondary,
    /// With the votes for it.
    Candidate(Set<NodeId>),
    /// With the last known configuration of each member that is in the same term.
    Primary(Map<NodeId, Place>),
}

/// The timers of a server.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Begins an election.
    Election,
    /// Sends heartbeats.
    Heartbeat,
    /// Changes the members.
    Change,
}

/// The names of the records with the term and the configuration.
const TERM: &str = "term";
const CONFIGURATION: &str = "configuration";

/// A server that is or may become a member.
#[derive(Clone, Debug, Hash)]
pub struct Server {
    /// The number of servers.
    count: usize,
    term: Term,
    configuration: Configuration,
    role: Role,
    heartbeat_interval: Duration,
    election_timeout: Duration,
    change_interval: Duration,
    mistake: Mistake,
}

impl Server {
    /// Returns its term, if it is the primary.
    pub fn leads(&self) -> Option<Term> {
        matches!(self.role, Role::Primary(_)).then_some(self.term)
    }

    /// Returns its configuration.
    pub fn configuration(&self) -> &Configuration {
        &self.configuration
    }

    /// Moves to a higher term, in which it is secondary.
    fn enter(&mut self, term: Term, ctx: &mut Context<Self>) {
        if term > self.term {
            self.term = term;
            self.role = Role::Secondary;
            ctx.write(TERM, &term);
            self.await_primary(ctx);
        }
    }

    /// Installs a configuration.
    fn install(&mut self, configuration: Configuration, ctx: &mut Context<Self>) {
        ctx.write(CONFIGURATION, &configuration);
        self.configuration = configuration;
    }

    fn await_primary(&mut self, ctx: &mut Context<Self>) {
        ctx.cancel_timer(&Timer::Heartbeat);
        ctx.cancel_timer(&Timer::Change);
        let span = ctx.span_between(self.election_timeout, 2 * self.election_timeout);
        ctx.set_timer(Timer::Election, span);
    }

    /// Asks the members of its configuration for their votes.
    fn campaign(&mut self, ctx: &mut Context<Self>) {
        self.await_primary(ctx);
        if !self.configuration.members.contains(&ctx.id()) {
            return;
        }
        self.term += 1;
        ctx.write(TERM, &self.term);
        ctx.sync();
        self.role = Role::Candidate([ctx.id()].into_iter().collect());
        ctx.broadcast(self.others(ctx), Message::RequestVote(self.term, self.configuration.place()));
        self.lead_if_elected(ctx);
    }

    fn others(&self, ctx: &Context<Self>) -> Vec<NodeId> {
        self.configuration.members.iter().copied().filter(|member| *member != ctx.id()).collect()
    }

    /// A new primary writes the configuration again, in its term.
    fn lead_if_elected(&mut self, ctx: &mut Context<Self>) {
        let Role::Candidate(votes) = &self.role else { return };
        if self.configuration.majority(|member| votes.contains(member)) {
            ctx.note(format_args!("leads in term {}", self.term));
            self.role = Role::Primary(Map::new());
            self.install(Configuration { term: self.term, ..self.configuration.clone() }, ctx);
            ctx.sync();
            ctx.cancel_timer(&Timer::Election);
            ctx.set_timer(Timer::Change, self.change_interval);
            self.send_heartbeats(ctx);
        }
    }

    fn send_heartbeats(&self, ctx: &mut Context<Self>) {
        ctx.broadcast(self.others(ctx), Message::Heartbeat(self.term, self.configuration.clone()));
        ctx.set_timer(Timer::Heartbeat, self.heartbeat_interval);
    }

    /// Returns whether the conditions for a change hold.
    fn can_change(&self, own: NodeId) -> bool {
        let Role::Primary(installed) = &self.role else { return false };
        let place = self.configuration.place();
        self.configuration.majority(|member| *member == own || installed.get(member) == Some(&place))
            || self.mistake == Mistake::SkipsInstallation
    }

    /// Adds or removes a server other than itself.
    fn change(&mut self, ctx: &mut Context<Self>) {
        ctx.set_timer(Timer::Change, self.change_interval);
        let server = NodeId::new(ctx.choose(self.count as u32) as usize);
        if server == ctx.id() || !self.can_change(ctx.id()) {
            return;
        }
        let Configuration { version, mut members, .. } = self.configuration.clone();
        match members.iter().position(|member| *member == server) {
            Some(place) => drop(members.remove(place)),
            None => members.push(server),
        }
        members.sort_unstable();
        self.install(Configuration { term: self.term, version: version + 1, members }, ctx);
        ctx.sync();
        self.send_heartbeats(ctx);
    }
}

impl Process for Server {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        self.await_primary(ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Heartbeat(term, configuration) => {
                self.enter(term, ctx);
                if self.leads().is_none() && configuration.place() > self.configuration.place() {
                    self.install(configuration, ctx);
                }
                if term == self.term {
                    self.await_primary(ctx);
                }
                ctx.sync();
                ctx.send(from, Message::State(self.term, self.configuration.place()));
            }
            Message::State(term, place) => {
                self.enter(term, ctx);
                if let Role::Primary(installed) = &mut self.role
                    && term == self.term
                {
                    installed.insert(from, place);
                }
            }
            // A server enters each term once, and votes only then.
            Message::RequestVote(term, place) if term > self.term => {
                self.enter(term, ctx);
                if place >= self.configuration.place() {
                    ctx.sync();
                    ctx.send(from, Message::Vote(term));
                }
            }
            Message::Vote(term) if term == self.term => {
                if let Role::Candidate(votes) = &mut self.role {
                    votes.insert(from);
                    self.lead_if_elected(ctx);
                }
            }
            Message::RequestVote(..) | Message::Vote(_) => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Election => self.campaign(ctx),
            Timer::Heartbeat => self.send_heartbeats(ctx),
            Timer::Change => self.change(ctx),
        }
    }

    fn on_restart(&mut self, ctx: &mut Context<Self>) {
        self.term = ctx.read(TERM).expect("the term was written as a number").unwrap_or(0);
        if let Some(configuration) = ctx.read(CONFIGURATION).expect("it was written as a configuration") {
            self.configuration = configuration;
        }
        self.on_start(ctx);
    }
}

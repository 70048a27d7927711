//! SWIM: members probe each other, and tell what they have found out with the same messages.
//!
//! Das, Gupta and Motivala, "SWIM: Scalable Weakly-consistent Infection-style Process Group Membership Protocol", DSN 2002. In
//! each protocol period, a member pings one other. If no answer comes, it asks a few others to ping it, since only its own link
//! may be bad. The load of a member does not grow with the group, and neither does the mean time until a crash is noticed.
//!
//! ```text
//! n0                n1 (down)         n2
//!   | Ping            |                 |
//!   |---------------->x                 |
//!   | PingReq n1                        |
//!   |---------------------------------->|
//!   |                 |            Ping |
//!   |                 x<----------------|
//!   | suspects n1 at the end of the period
//! ```
//!
//! Whoever does not answer is *suspected*, and declared *faulty* a few periods later, unless it objects. To do so, it raises its
//! *incarnation*: news of a higher incarnation replace all of lower ones. News travel with pings and answers, the least often told
//! first, and each is told O(log n) times.
//!
//! The paper leaves a member that was declared faulty out of the group. As in HashiCorp's memberlist, it comes back here: members
//! go on to ping it, tell it what they think of it, and believe a higher incarnation.

use super::SUSPECTED;
use super::parameters::{SwimMistake, SwimParameters};
use netsplit::prelude::*;
use netsplit::process::sorted::Map;

/// What is known of a member. Of two reports, the greater one counts: that of the higher incarnation, and otherwise the worse.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub struct Report {
    /// How often the member has objected.
    pub incarnation: u64,
    /// Its state.
    pub state: State,
}

/// The state of a member.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub enum State {
    /// It answers.
    #[default]
    Alive,
    /// It did not answer somebody.
    Suspect,
    /// It did not object in time.
    Faulty,
}

/// Reports that travel with a message.
pub type News = Vec<(NodeId, Report)>;

/// The messages between members. `by` is the member that wants to know, and `period` is its protocol period.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names of the fields say what they are")]
pub enum Message {
    /// Are you alive?
    Ping { by: NodeId, period: u64, news: News },
    /// Ping this member for me.
    PingReq { member: NodeId, period: u64, news: News },
    /// This member is alive.
    Ack { member: NodeId, by: NodeId, period: u64, news: News },
}

/// The timers of a member.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// The next protocol period begins.
    Period,
    /// The ping was not answered in time.
    Unanswered,
    /// A suspected member has not objected in time.
    Declare(NodeId),
}

/// A member.
#[derive(Clone, Debug, Hash)]
pub struct Member {
    pub(super) id: NodeId,
    parameters: SwimParameters,
    period: u64,
    /// The member that is pinged in this period and has not answered yet.
    pinged: Option<NodeId>,
    /// The members that were not pinged yet in this round.
    next: Vec<NodeId>,
    incarnation: u64,
    pub(super) others: Map<NodeId, Report>,
    /// How often each report can still be told.
    to_tell: Map<NodeId, u32>,
}

impl Member {
    /// Creates a member of a group.
    pub fn new(id: NodeId, group: &[NodeId], parameters: &SwimParameters) -> Self {
        let others = group.iter().filter(|&&other| other != id).map(|&other| (other, Report::default()));
        let (parameters, others) = (parameters.clone(), others.collect());
        let (next, to_tell) = (Vec::new(), Map::new());
        Member { id, parameters, period: 0, pinged: None, next, incarnation: 0, others, to_tell }
    }

    /// Returns the state of another member, as far as this one knows.
    pub fn state(&self, other: NodeId) -> State {
        self.others[&other].state
    }

    /// Returns the news that were told least often, and what this member thinks of the receiver, which may object.
    fn news(&mut self, to: NodeId) -> News {
        let mut told: Vec<(u32, NodeId)> = self.to_tell.iter().map(|(&about, &left)| (left, about)).collect();
        told.sort_unstable_by(|a, b| b.cmp(a));
        told.truncate(self.parameters.news);
        let objects = self.others.get(&to).is_some_and(|report| report.state != State::Alive);
        let mut about: Vec<NodeId> =
            told.iter().map(|(_, about)| *about).filter(|&about| about != to).collect();
        for about in &about {
            let left = self.to_tell.get_mut(about).expect("it is to be told");
            *left -= 1;
        }
        self.to_tell.retain(|_, left| *left > 0);
        about.extend(objects.then_some(to));
        let own = Report { incarnation: self.incarnation, state: State::Alive };
        about.into_iter().map(|about| (about, self.others.get(&about).copied().unwrap_or(own))).collect()
    }

    /// Remembers a report, and passes it on, if it replaces what was known.
    fn learn(&mut self, about: NodeId, report: Report, ctx: &mut Context<Self>) {
        let times = 3 * (self.others.len() + 1).ilog2() + 3;
        let Some(known) = self.others.get_mut(&about) else {
            // This report is about the member itself, which objects. Someone may have missed an earlier objection.
            if report.state != State::Alive {
                let raised = u64::from(self.parameters.mistake != SwimMistake::KeepsIncarnation);
                self.incarnation = self.incarnation.max(report.incarnation + raised);
                self.to_tell.insert(about, times);
            }
            return;
        };
        if report <= *known {
            return;
        }
        *known = report;
        self.to_tell.insert(about, times);
        match report.state {
            State::Suspect => {
                ctx.set_timer(
                    Timer::Declare(about),
                    self.parameters.period * self.parameters.suspicion_periods,
                );
            }
            _ => ctx.cancel_timer(&Timer::Declare(about)),
        }
        let suspected = self.others.values().filter(|report| report.state != State::Alive).count();
        ctx.gauge(SUSPECTED, suspected as u64);
    }

    /// Returns a random other member. With `in_turn`, each one comes once in a round, in random order (section 4.3).
    fn choose(&mut self, ctx: &mut Context<Self>) -> Option<NodeId> {
        if self.next.is_empty() || !self.parameters.in_turn {
            self.next = self.others.keys().copied().collect();
        }
        let chosen = ctx.choose(self.next.len().max(1) as u32) as usize;
        (chosen < self.next.len()).then(|| self.next.swap_remove(chosen))
    }
}

impl Process for Member {
    type Message = Message;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        ctx.gauge(SUSPECTED, 0);
        self.on_timer(Timer::Period, ctx);
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        let (Message::Ping { news, .. } | Message::PingReq { news, .. } | Message::Ack { news, .. }) =
            &message;
        for &(about, report) in news {
            self.learn(about, report, ctx);
        }
        let (id, news) = (self.id, self.news(from));
        match message {
            Message::Ping { by, period, .. } => ctx.send(from, Message::Ack { member: id, by, period, news }),
            Message::PingReq { member, period, .. } => {
                ctx.send(member, Message::Ping { by: from, period, news });
            }
            Message::Ack { member, by, period, .. } if by != id => {
                ctx.send(by, Message::Ack { member, by, period, news });
            }
            Message::Ack { member, period, .. } => {
                if self.pinged == Some(member) && self.period == period {
                    self.pinged = None;
                }
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Period => {
                if let Some(silent) = self.pinged.take() {
                    let incarnation = self.others[&silent].incarnation;
                    self.learn(silent, Report { incarnation, state: State::Suspect }, ctx);
                }
                self.period += 1;
                ctx.set_timer(Timer::Period, self.parameters.period);
                self.pinged = self.choose(ctx);
                if let Some(member) = self.pinged {
                    let news = self.news(member);
                    ctx.send(member, Message::Ping { by: self.id, period: self.period, news });
                    ctx.set_timer(Timer::Unanswered, self.parameters.ping_timeout);
                }
            }
            Timer::Unanswered => {
                let Some(member) = self.pinged else { return };
                let mut helpers: Vec<NodeId> =
                    self.others.keys().copied().filter(|&other| other != member).collect();
                for _ in 0..self.parameters.indirect_probes.min(helpers.len()) {
                    let helper = helpers.swap_remove(ctx.choose(helpers.len() as u32) as usize);
                    let (period, news) = (self.period, self.news(helper));
                    ctx.send(helper, Message::PingReq { member, period, news });
                }
            }
            Timer::Declare(member) => {
                let incarnation = self.others[&member].incarnation;
                self.learn(member, Report { incarnation, state: State::Faulty }, ctx);
            }
        }
    }
}

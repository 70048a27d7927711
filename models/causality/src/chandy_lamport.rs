//! Distributed snapshots: a picture of the whole system that no moment needs to have had, and that could have been.
//!
//! Chandy and Lamport, "Distributed Snapshots: Determining Global States of Distributed Systems" (ACM TOCS 1985). Accounts send
//! money to each other, and nobody stops them. How much money is there? Whoever counts one account after the other counts money
//! twice that has moved in the meantime, and misses what is on its way.
//!
//! ```text
//! account-0   ●───────┬────────────▶        ● records its balance, and sends a marker to everybody
//!              ╲ marker╲ transfer
//! account-1   ──●───────╲──────────▶        ● the first marker: records its balance, and sends markers, too
//! ```
//!
//! - *Marker-sending rule:* a process sends markers after it has recorded its state, and before any other message.
//! - *Marker-receiving rule:* at the first marker, it records its state, and that the link of this marker is empty. Of any other link,
//!   it records the messages that arrive before its marker. They were on their way.
//!
//! A marker separates what was sent before the snapshot from what was sent after, so links must keep the order of messages.

use crate::links::{Frame, Links, Resend};
use netsplit::check::Property;
use netsplit::distribution::{Distribution, exponential};
use netsplit::nemesis;
use netsplit::prelude::*;
use netsplit::process::sorted::{Map, Set};
use netsplit_scenario::model::{Model, Setup, Tolerance};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The gauge with the money that the last snapshot has found on its way, by account.
pub const IN_TRANSIT: &str = "money on its way in the last snapshot";

/// What accounts send to each other.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub enum Message {
    /// Money.
    Transfer(u64),
    /// Everything before this belongs to the snapshot with this number.
    Marker(u64),
}

/// The timers of an account.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq)]
pub enum Timer {
    /// Sends money.
    Transfer,
    /// Begins a snapshot.
    Snapshot,
    /// Sends messages again.
    Resend(Resend),
}

impl From<Resend> for Timer {
    fn from(resend: Resend) -> Timer {
        Timer::Resend(resend)
    }
}

/// What an account contributes to a snapshot.
#[derive(Clone, Debug, Hash, PartialEq, Eq)]
pub struct Part {
    balance: u64,
    /// The money that was on its way to this account.
    in_transit: u64,
    /// The accounts whose marker is missing.
    missing: Set<NodeId>,
}

/// An account.
#[derive(Clone, Debug, Hash)]
pub struct Account {
    balance: u64,
    others: Vec<NodeId>,
    /// By the number of the snapshot.
    parts: Map<u64, Part>,
    links: Links<Message>,
    parameters: Parameters,
    is_out: bool,
}

impl Account {
    /// Records its own state, and sends the markers.
    fn record(&mut self, snapshot: u64, ctx: &mut Context<Self>) {
        let missing = self.others.iter().copied().collect();
        self.parts.insert(snapshot, Part { balance: self.balance, in_transit: 0, missing });
        for &other in &self.others {
            self.links.send(other, Message::Marker(snapshot), ctx);
        }
    }

    fn take(&mut self, from: NodeId, message: Message, ctx: &mut Context<Self>) {
        match message {
            Message::Transfer(money) => {
                self.balance += money;
                let open = self.parts.values_mut().filter(|part| part.missing.contains(&from));
                if self.parameters.mistake != Mistake::ForgetsLinks {
                    open.for_each(|part| part.in_transit += money);
                }
            }
            Message::Marker(snapshot) => {
                if !self.parts.contains_key(&snapshot) {
                    self.record(snapshot, ctx);
                }
                let Some(part) = self.parts.get_mut(&snapshot) else { return };
                part.missing.remove(&from);
                if part.missing.is_empty() {
                    ctx.gauge(IN_TRANSIT, part.in_transit);
                }
            }
        }
    }
}

impl Process for Account {
    type Message = Frame<Message>;
    type Timer = Timer;

    fn on_start(&mut self, ctx: &mut Context<Self>) {
        let wait = ctx.sample(&self.parameters.interval);
        ctx.set_timer(Timer::Transfer, wait);
        if ctx.id().index() == 0 {
            ctx.set_timer(Timer::Snapshot, self.parameters.snapshot_interval);
        }
    }

    fn on_message(&mut self, from: NodeId, frame: Frame<Message>, ctx: &mut Context<Self>) {
        if self.is_out {
            return;
        }
        for message in self.links.receive(from, frame, ctx) {
            self.take(from, message, ctx);
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Self>) {
        match timer {
            Timer::Resend(resend) => self.links.resend(resend, ctx),
            Timer::Snapshot | Timer::Transfer if ctx.is_draining() => {}
            Timer::Snapshot => {
                let next = self.parts.last_key_value().map_or(1, |(number, _)| number + 1);
                self.record(next, ctx);
                ctx.set_timer(Timer::Snapshot, self.parameters.snapshot_interval);
            }
            Timer::Transfer => {
                let money = u64::from(ctx.choose(10) + 1).min(self.balance);
                let to = self.others[ctx.choose(self.others.len() as u32) as usize];
                self.balance -= money;
                self.links.send(to, Message::Transfer(money), ctx);
                let wait = ctx.sample(&self.parameters.interval);
                ctx.set_timer(Timer::Transfer, wait);
            }
        }
    }

    /// It has forgotten its money, and takes no further part.
    fn on_restart(&mut self, _: &mut Context<Self>) {
        self.is_out = true;
    }
}

/// An injected bug, for `netsplit zoo`.
#[derive(Clone, Copy, Debug, Default, Hash, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mistake {
    /// None.
    #[default]
    None,
    /// Links deliver messages as they come, so that a marker can overtake money.
    UnorderedLinks,
    /// An account records its balance, and not what is on its way.
    ForgetsLinks,
}

netsplit_scenario::parameters! {
    /// The parameters of [`ChandyLamport`].
    #[derive(Hash)]
    pub struct Parameters {
        /// number of accounts
        accounts: usize = 4,
        /// initial balance of each account
        balance: u64 = 100,
        /// time between two transfers of an account
        interval: Distribution = exponential(milliseconds(50)),
        /// time between two snapshots
        snapshot_interval: Duration = milliseconds(1000),
        /// injected bug, for `netsplit zoo`
        mistake: Mistake = Mistake::None,
    }
}

/// Distributed snapshots; see the [module](self).
#[derive(Clone, Copy, Debug)]
pub struct ChandyLamport;

/// Returns the money in each snapshot to which all accounts have contributed.
fn sums(world: &World) -> impl Iterator<Item = (u64, u64)> {
    let first = world.each::<Account>().next();
    first.into_iter().flat_map(|account| account.parts.keys().copied()).filter_map(|snapshot| {
        let mut sum = 0;
        for node in world.nodes_of::<Account>() {
            let part =
                world.get::<Account>(node)?.parts.get(&snapshot).filter(|part| part.missing.is_empty())?;
            sum += part.balance + part.in_transit;
        }
        Some((snapshot, sum))
    })
}

/// Each snapshot that has begun is completed.
fn snapshots_complete() -> Property<'static> {
    Property::leads_to_recorded(
        "a snapshot is complete",
        |world| world.each::<Account>().take(1).flat_map(|first| first.parts.keys().copied()).collect(),
        |world| sums(world).map(|(snapshot, _)| snapshot).collect(),
    )
    .exercised_if(|world| match world.each::<Account>().any(|account| account.is_out) {
        true => Err("an account has crashed, and a snapshot needs all".to_string()),
        false => Ok(()),
    })
}

impl Model for ChandyLamport {
    type Message = Frame<Message>;
    type Parameters = Parameters;
    const NAME: &'static str = "chandy-lamport";
    const TITLE: &'static str = "Chandy–Lamport snapshots";
    const ABOUT: &'static str = "consistent snapshots of a running bank (Chandy and Lamport)";

    fn simulation(
        &self,
        parameters: &Parameters,
        setup: &Setup,
        seed: u64,
    ) -> Result<Simulation<Frame<Message>>, String> {
        let &Parameters { accounts, balance, snapshot_interval, mistake, .. } = parameters;
        crate::validate_count("accounts", accounts, crate::MOST_PROCESSES)?;
        if accounts < 2 {
            return Err("accounts is 1: expected 2 or more".to_string());
        }
        if snapshot_interval < milliseconds(1) {
            return Err(format!("snapshot_interval is {snapshot_interval:?}: expected 1ms or more"));
        }
        let mut sim = setup.simulation(seed);
        sim.add_group("account", accounts, |id, all| Account {
            balance,
            others: all.iter().copied().filter(|other| *other != id).collect(),
            parts: Map::new(),
            links: Links::new(mistake == Mistake::UnorderedLinks),
            parameters: parameters.clone(),
            is_out: false,
        });
        Ok(sim)
    }

    fn tolerance(&self, _: &Parameters) -> Option<Tolerance> {
        Some(
            Tolerance::all()
                .without(nemesis::crashes().and(nemesis::kills()), "a snapshot needs all accounts"),
        )
    }

    fn properties(&self) -> Vec<Property<'static>> {
        netsplit_models_common::with_optional_liveness([
            Property::always("no snapshot has more or less money than there is", |world| {
                let Some(account) = world.each::<Account>().next() else { return Ok(()) };
                let Parameters { accounts, balance, .. } = account.parameters;
                let all = accounts as u64 * balance;
                match sums(world).find(|(_, sum)| *sum != all) {
                    None => Ok(()),
                    Some((snapshot, sum)) => {
                        Err(format!("snapshot {snapshot} has {sum}, but there is {all}"))
                    }
                }
            }),
            snapshots_complete(),
        ])
    }
}

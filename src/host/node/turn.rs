//! A turn of a host: gives an event to its kernel, and passes on what the programs print and send.

use super::{Host, Line, Runs};
use crate::message::receiver;
use crate::notes::{Note, Printed};
use crate::packet::Packet;
use crate::wire::Label;
use crate::{history, inspection};
use netsplit::internal::programs::Moment;
use netsplit::prelude::*;
use netsplit::process::{Caveat, Disk, DiskEvent};
use netsplit::simulation::time::{Time, nanoseconds_of};
use netsplit_linux::{Closed, DiskState, DiskUse, EPOCH, Event, Input, MAX_AHEAD, Turn};
use std::net::SocketAddr;
use std::sync::Once;

/// A program that is due to run again within this many nanoseconds, beyond its lead, is not at rest. Syscalls take up to 256 us.
const BUSY: u64 = 300_000;

impl Host {
    /// Sends a line of the standard output to the node that it names.
    fn send_line(&mut self, line: String, ctx: &mut Context<Self>) {
        let Some(streams) = &mut self.streams else { return };
        match receiver(&line) {
            Ok(to) if streams.answer(&to, &line) || !streams.lets_pass(&to, &line, ctx.monotonic()) => {}
            Ok(to) => match ctx.find(&to) {
                Some(to) => ctx.send(to, Packet::line(line)),
                None => streams.object(format!("sends a message to {to}, which does not exist: {line}")),
            },
            Err(flaw) => streams.object(flaw),
        }
    }

    pub(super) fn turn(&mut self, event: Event, ctx: &mut Context<Self>) {
        if self.running.is_none() && self.supervisor.is_finished || self.machine.is_none() {
            return;
        }
        let now = ctx.monotonic();
        let wall_offset = i128::from(EPOCH) + ctx.signed_now() - i128::from(now.as_nanoseconds());
        if let Event::Packet(packet) = &event {
            self.wire.receive(packet);
            // A response comes before the lines that it causes.
            self.record_derived(ctx);
        }
        self.write_back_before_turn(ctx.true_time()).unwrap_or_else(|error| self.fail(error, ctx));
        let is_killed = matches!(event, Event::Kill);
        let input = Input {
            now: now.as_nanoseconds(),
            wall_offset: wall_offset.clamp(0, u64::MAX.into()) as u64,
            event,
            disk: disk_state(ctx.disk()),
            dns: self.dns_entries(ctx),
            thread_faults: self.threads.new_faults(ctx).map(Box::new),
            lists_calls: ctx.is_compared(),
        };
        let (machine, running) =
            self.machine.as_ref().zip(self.running.as_mut()).expect("a running program was not copied");
        let turn = inspection::turn(ctx.id(), ctx.true_time(), machine, running, input);
        let mut turn = turn.unwrap_or_else(|error| self.fail(error, ctx));
        self.write_back_after_turn(&turn).unwrap_or_else(|error| self.fail(error, ctx));
        self.running.iter().for_each(|running| self.readiness.read(&mut turn, running, ctx));
        self.member.iter_mut().for_each(|member| member.read(&mut turn, is_killed, ctx));
        self.pass_on(turn, now, ctx);
    }

    /// Records the result of a turn, sends its packets, and sets the timer for the next one.
    fn pass_on(&mut self, mut turn: Turn, now: Time, ctx: &mut Context<Self>) {
        if turn.has_renamed {
            ctx.report_fact(Moment::Rename);
        }
        self.report_lookups(&mut turn, ctx);
        turn.threads.drain(..).for_each(|event| self.threads.follow(event, ctx));
        turn.disk.into_iter().for_each(|used| ctx.report_disk(disk_event(used)));
        turn.calls.iter().for_each(|call| ctx.note(call));
        for netsplit_linux::Line { text, is_error, .. } in turn.lines {
            if self.streams.is_some() && !is_error {
                self.send_line(text, ctx);
                continue;
            }
            self.record_line(&text, is_error, ctx);
            self.seen.lines.push(Line { time: now, true_time: ctx.true_time(), is_error, text });
        }
        if let Some(unfinished) = turn.unfinished {
            self.seen.unfinished = unfinished;
        }
        for note in turn.notes {
            match note {
                netsplit_linux::Note::Unsupported(what) => {
                    Note::NotSimulated(what.to_string()).record(ctx);
                    ctx.caveat(Caveat::NotSimulated, what);
                }
                netsplit_linux::Note::Unrepeatable(what) => ctx.caveat(Caveat::MayDiffer, what),
            }
        }
        if let Some(status) = turn.exit_status {
            Note::Exits(status).record(ctx);
        }
        // Any way of obeying the stop signal is a part of the fault. Another fatal signal is not.
        let obeys = |status: i32| status <= 128 || status == 128 + self.stop_signal.0;
        if let Some(status) = turn.exit_status.filter(|status| !self.seen.is_terminated || !obeys(*status)) {
            self.exit(status, ctx);
        }
        self.seen.overrun = self.seen.overrun.or(turn.overrun.map(|limit| (limit, ctx.true_time())));
        self.seen.heard = turn.received;
        self.seen.guesses += turn.guesses;
        if turn.guesses > 0 {
            Note::Preempted.record(ctx);
            ctx.caveat(Caveat::MayDiffer, "a thread computes for seconds without a system call");
            static SAID: Once = Once::new();
            SAID.call_once(|| eprintln!("netsplit: {}", Note::Preempted));
        }
        let is_at_rest = turn.wake.is_none_or(|wake| wake > now.as_nanoseconds() + self.max_lead() + BUSY);
        if is_at_rest {
            self.report_unfinished_event(ctx);
        }
        self.transmit(turn.packets, turn.closed, is_at_rest, ctx);
        let patience = self.member.as_ref().and_then(|member| member.patience(ctx.id(), ctx.true_time()));
        let look = patience.map(|span| now + span);
        let due =
            self.supervisor.due.into_iter().chain(self.shaper.due()).chain(look).map(Time::as_nanoseconds);
        match turn.wake.into_iter().chain(due).min() {
            Some(wake) => ctx.set_timer(Runs, nanoseconds(wake.saturating_sub(now.as_nanoseconds()))),
            None => ctx.cancel_timer(&Runs),
        }
    }

    /// Returns how far the `call_time` can take its kernel ahead of the simulation, in nanoseconds.
    fn max_lead(&self) -> u64 {
        if self.program.call_time == 0 { 0 } else { self.program.call_time.max(MAX_AHEAD) }
    }

    fn record_line(&mut self, line: &str, is_error: bool, ctx: &mut Context<Self>) {
        if let Some(event) = history::event(line, self.operations.has_history).filter(|_| !is_error) {
            return self.operations.record_printed(event, ctx);
        }

        Printed::record(line, ctx);
        if is_error {
            self.report_isolation(Some(line), ctx);
        } else if let Some(flaw) = history::near_miss(line) {
            ctx.caveat(Caveat::Unreadable, format_args!("an event of the history {flaw}"));
        }
    }

    /// An event of a history counts only with its newline, so one that is left without may hide a violation.
    fn report_unfinished_event(&self, ctx: &mut Context<Self>) {
        let [stdout, _] = &self.seen.unfinished;
        if stdout.ends_with('}') && history::parse(stdout).is_some() {
            ctx.caveat(Caveat::Unreadable, "an event of the history is printed without a newline");
        }
    }

    /// Sends the packets of a turn, and follows its connections.
    fn transmit(
        &mut self,
        packets: Vec<netsplit_linux::Packet>,
        closed: Vec<Closed>,
        is_at_rest: bool,
        ctx: &mut Context<Self>,
    ) {
        self.shaper.release(ctx.monotonic()).into_iter().for_each(|(to, packet)| send_to(to, packet, ctx));
        packets.into_iter().for_each(|packet| self.send(packet, ctx));
        closed.into_iter().for_each(|closed| self.wire.close(closed));
        if is_at_rest {
            self.wire.rest();
        }
        self.record_derived(ctx);
    }

    fn record_derived(&mut self, ctx: &mut Context<Self>) {
        self.wire.take_derived().into_iter().for_each(|event| self.operations.record_derived(event, ctx));
        self.operations.report_traffic(&self.wire.contact, ctx);
    }

    /// Sends a packet to the node at its address, if there is one, or to all others.
    fn send(&mut self, packet: netsplit_linux::Packet, ctx: &mut Context<Self>) {
        let (is_for_many, sender) = (packet.is_for_many(), ctx.id());
        let from = packet.from;
        let SocketAddr::V4(to) = packet.to else { return };
        let receiver = self.owner(*to.ip(), ctx);
        let label = self.wire.send(&packet, || receiver.map_or(to.ip().to_string(), |node| ctx.name(node)));
        let Some(packet) = Packet::from_kernel(packet) else { return };
        match receiver {
            Some(node) if !self.lets_pass([sender, node], &packet, label.as_ref(), ctx) => {}
            Some(node) => {
                if let Some(packet) = self.shaper.hold(node, (packet, label), ctx.monotonic()) {
                    send_to(node, packet, ctx);
                }
            }
            None if is_for_many => {
                ctx.nodes().filter(|node| *node != sender).for_each(|node| ctx.send(node, packet.clone()))
            }
            // Within the network, as in a real one, an address may have no host.
            None if matches!(from, SocketAddr::V4(from) if from.ip().octets()[..2] == to.ip().octets()[..2]) =>
                {}
            None => ctx.caveat(
                Caveat::NotSimulated,
                format!("the address {}, which is outside the network", to.ip()),
            ),
        }
    }
}

fn send_to(node: NodeId, (packet, label): (Packet, Option<Label>), ctx: &mut Context<Host>) {
    if packet.has_data() {
        ctx.report_fact(Moment::Data(node));
    }
    match label {
        Some(label) => ctx.send_labelled(node, packet, label),
        None => ctx.send(node, packet),
    }
}

fn disk_state(disk: Disk) -> DiskState {
    let Disk { ignores_syncs, fails_writes, fails_syncs, is_full, .. } = disk;
    let sync_latency = nanoseconds_of(disk.sync_latency);
    DiskState { sync_latency, ignores_syncs, fails_writes, fails_syncs, is_full }
}

fn disk_event(used: DiskUse) -> DiskEvent {
    match used {
        DiskUse::Sync => DiskEvent::Sync,
        DiskUse::WriteError => DiskEvent::WriteError,
        DiskUse::SyncError => DiskEvent::SyncError,
        DiskUse::NoSpace => DiskEvent::NoSpace,
    }
}

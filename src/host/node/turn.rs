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
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Once;

/// A program that is due to run again within this many nanoseconds, beyond its lead, is not at rest.
/// Syscalls take up to 256 us.
const BUSY: u64 = 300_000;

impl Host {
    /// Sends a line of the standard output to the node that it names.
    fn send_line(&mut self, line: String, ctx: &mut Context<Self>) {
        let Some(streams) = &mut self.streams else { return };
        let to = match receiver(&line) {
            Ok(to) => to,
            Err(flaw) => return streams.object(flaw),
        };
        let answers_opening = streams.answer(&to, &line);
        if answers_opening {
            return;
        }
        if !streams.lets_pass(&to, &line, ctx.monotonic()) {
            return;
        }
        match ctx.find(&to) {
            Some(to) => ctx.send(to, Packet::line(line)),
            None => streams.object(format!("sends a message to {to}, which does not exist: {line}")),
        }
    }

    pub(super) fn turn(&mut self, event: Event, ctx: &mut Context<Self>) {
        let has_no_kernel = self.machine.is_none() || (self.running.is_none() && self.supervisor.is_finished);
        if has_no_kernel {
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
        if let Some(running) = &self.running {
            self.readiness.read(&mut turn, running, ctx);
        }
        if let Some(member) = &mut self.member {
            member.read(&mut turn, is_killed, ctx);
        }
        self.pass_on(turn, now, ctx);
    }

    /// Records the result of a turn, sends its packets, and sets the timer for the next one.
    fn pass_on(&mut self, mut turn: Turn, now: Time, ctx: &mut Context<Self>) {
        self.report_kernel_events(&mut turn, ctx);
        self.pass_on_output(turn.lines, now, ctx);
        if let Some(unfinished) = turn.unfinished {
            self.seen.unfinished = unfinished;
        }
        turn.notes.into_iter().for_each(|note| record_note(note, ctx));
        if let Some(status) = turn.exit_status {
            self.record_exit(status, ctx);
        }

        self.seen.overrun = self.seen.overrun.or(turn.overrun.map(|limit| (limit, ctx.true_time())));
        self.seen.heard = turn.received;
        self.seen.guesses += turn.guesses;
        if turn.guesses > 0 {
            Note::Preempted.record(ctx);
            ctx.caveat(Caveat::MayDiffer, "a thread computes for seconds without a system call");
            warn_of_preemption();
        }

        let is_at_rest = turn.wake.is_none_or(|wake| wake > now.as_nanoseconds() + self.max_lead() + BUSY);
        if is_at_rest {
            self.report_unfinished_event(ctx);
        }
        self.transmit(turn.packets, turn.closed, is_at_rest, ctx);
        self.schedule_next_turn(turn.wake, now, ctx);
    }

    fn report_kernel_events(&mut self, turn: &mut Turn, ctx: &mut Context<Self>) {
        if turn.has_renamed {
            ctx.report_fact(Moment::Rename);
        }
        self.report_lookups(turn, ctx);
        turn.threads.drain(..).for_each(|event| self.threads.follow(event, ctx));
        turn.disk.drain(..).for_each(|used| ctx.report_disk(disk_event(used)));
        turn.calls.iter().for_each(|call| ctx.note(call));
    }

    fn pass_on_output(&mut self, lines: Vec<netsplit_linux::Line>, now: Time, ctx: &mut Context<Self>) {
        for netsplit_linux::Line { text, is_error, .. } in lines {
            if self.streams.is_some() && !is_error {
                self.send_line(text, ctx);
                continue;
            }
            self.record_line(&text, is_error, ctx);
            self.seen.lines.push(Line { time: now, true_time: ctx.true_time(), is_error, text });
        }
    }

    fn record_exit(&mut self, status: i32, ctx: &mut Context<Self>) {
        Note::Exits(status).record(ctx);

        // Any way of obeying the stop signal is a part of the fault. Another fatal signal is not.
        let obeys = self.seen.is_terminated && (status <= 128 || status == 128 + self.stop_signal.0);
        if !obeys {
            self.exit(status, ctx);
        }
    }

    /// Sets the timer for the earliest of the kernel's `wake`, the supervisor, the shaper and the harness.
    fn schedule_next_turn(&self, wake: Option<u64>, now: Time, ctx: &mut Context<Self>) {
        let poll_delay = self.member.as_ref().and_then(|member| member.patience(ctx.id(), ctx.true_time()));
        let due = [self.supervisor.due, self.shaper.due(), poll_delay.map(|delay| now + delay)];
        match due.into_iter().flatten().map(Time::as_nanoseconds).chain(wake).min() {
            Some(next) => ctx.set_timer(Runs, nanoseconds(next.saturating_sub(now.as_nanoseconds()))),
            None => ctx.cancel_timer(&Runs),
        }
    }

    /// Returns how far the `call_time` can take its kernel ahead of the simulation, in nanoseconds.
    fn max_lead(&self) -> u64 {
        if self.program.call_time == 0 { 0 } else { self.program.call_time.max(MAX_AHEAD) }
    }

    fn record_line(&mut self, line: &str, is_error: bool, ctx: &mut Context<Self>) {
        if !is_error && let Some(event) = history::event(line, self.operations.has_history) {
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
        let is_for_many = packet.is_for_many();
        let sender = ctx.id();
        let from = packet.from;
        let SocketAddr::V4(to) = packet.to else { return };
        let receiver = self.owner(*to.ip(), ctx);
        let label = self.wire.send(&packet, || receiver.map_or(to.ip().to_string(), |node| ctx.name(node)));
        let Some(packet) = Packet::from_kernel(packet) else { return };
        if let Some(node) = receiver {
            if !self.lets_pass([sender, node], &packet, label.as_ref(), ctx) {
                return;
            }
            if let Some(packet) = self.shaper.hold(node, (packet, label), ctx.monotonic()) {
                send_to(node, packet, ctx);
            }
        } else if is_for_many {
            ctx.nodes().filter(|node| *node != sender).for_each(|node| ctx.send(node, packet.clone()));
        } else if !is_same_network(from, *to.ip()) {
            // Within the network, as in a real one, an address may have no host.
            let what = format!("the address {}, which is outside the network", to.ip());
            ctx.caveat(Caveat::NotSimulated, what);
        }
    }
}

fn is_same_network(from: SocketAddr, to: Ipv4Addr) -> bool {
    const NETMASK: Ipv4Addr = Ipv4Addr::new(255, 255, 0, 0);
    matches!(from, SocketAddr::V4(from) if from.ip() & NETMASK == to & NETMASK)
}

fn record_note(note: netsplit_linux::Note, ctx: &mut Context<Host>) {
    match note {
        netsplit_linux::Note::Unsupported(what) => {
            Note::NotSimulated(what.to_string()).record(ctx);
            ctx.caveat(Caveat::NotSimulated, what);
        }
        netsplit_linux::Note::Unrepeatable(what) => ctx.caveat(Caveat::MayDiffer, what),
    }
}

/// Prints to stderr, because a run without observers records no notes. Once is enough for all seeds.
fn warn_of_preemption() {
    static WARNING: Once = Once::new();
    WARNING.call_once(|| eprintln!("netsplit: {}", Note::Preempted));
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

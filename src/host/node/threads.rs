//! The threads of a host: gives their faults to its kernel, and follows their stalls and spins.

use super::Host;
use super::checks::hosts;
use netsplit::fault::{Stall, ThreadFault};
use netsplit::internal::programs::thread_faults;
use netsplit::process::Context;
use netsplit::process::sorted::Set;
use netsplit::simulation::time::{Duration, Time, nanoseconds_of};
use netsplit::simulation::{NodeId, World};
use netsplit_linux::{self as kernel, Position, Route, ThreadEvent, ThreadFaults};
use std::sync::{Mutex, PoisonError};

#[derive(Clone, Default)]
pub(super) struct Threads {
    starts: u32,
    /// The duration of all stalls so far.
    stalled: Duration,
    /// The faults that the kernel knows.
    faults: ThreadFaults,
    /// The number of faults of all nodes from which they were taken.
    seen: usize,
    /// The threads that spin, and since when.
    spinners: Vec<(Position, Time)>,
    /// The threads that have left a spin by some other cause than the end of a stall. They poll on purpose.
    pollers: Set<i32>,
    /// The end of the stall that ends last.
    stalled_until: Time,
}

impl Threads {
    pub(super) fn start(&mut self) {
        *self = Threads { starts: self.starts + 1, stalled: self.stalled, ..Threads::default() };
    }

    /// Returns the faults for the next turn, if they have changed.
    pub(super) fn new_faults(&mut self, ctx: &Context<Host>) -> Option<ThreadFaults> {
        let all = thread_faults(ctx);
        if std::mem::replace(&mut self.seen, all.len()) == all.len() && self.faults.random_stalls.is_none() {
            return None;
        }

        let mut faults = ThreadFaults::default();
        for &(node, fault) in all {
            match fault {
                _ if node != ctx.id() => {}
                ThreadFault::RandomStalls { lasting, seed } if ctx.true_time() < Time::ZERO + lasting => {
                    faults.random_stalls = Some(seed ^ u64::from(self.starts).reverse_bits());
                }
                ThreadFault::Stall(stall) if stall.restarts == self.starts - 1 => {
                    faults.stalls.push(to_kernel(stall))
                }
                ThreadFault::Cpus(count) => faults.cpus = Some(count),
                ThreadFault::Schedule(number) if self.starts == 1 => faults.schedule = Some(number),
                _ => {}
            }
        }
        (faults != self.faults).then_some(faults).inspect(|faults| self.faults = faults.clone())
    }

    pub(super) fn follow(&mut self, event: ThreadEvent, ctx: &mut Context<Host>) {
        match &event {
            &ThreadEvent::Schedule(number) if self.starts > 1 => {
                ctx.report_fact(ThreadFault::Schedule(number))
            }
            &ThreadEvent::Stalls { stall, .. } => {
                let stall = from_kernel(stall, self.starts - 1);
                self.stalled += stall.duration;
                self.stalled_until = self.stalled_until.max(ctx.true_time() + stall.duration);
                ctx.note(format_args!("thread {}: {stall}", stall.thread));
                ctx.report_fact(ThreadFault::Stall(stall));
            }
            ThreadEvent::Spins(position) => self.spinners.push((position.clone(), ctx.true_time())),
            ThreadEvent::ComputesOn(position) => return say_spin(&ctx.name(ctx.id()), position),
            ThreadEvent::StopsSpinning(thread) => {
                let ended = self.spinners.extract_if(.., |(position, _)| position.thread == *thread);
                self.pollers.extend(ended.filter(|(_, since)| *since >= self.stalled_until).map(|_| *thread));
            }
            ThreadEvent::Schedule(_) | ThreadEvent::Meanwhile { .. } => {}
        }
        ctx.report_fact(event);
    }

    /// Returns the thread that has spun for longest, unless it polls on purpose.
    pub(super) fn spinner(&self) -> Option<&(Position, Time)> {
        self.spinners.iter().find(|(position, _)| !self.pollers.contains(&position.thread))
    }
}

/// Names a thread that computes without end, once for each node. The verdict can take minutes, and the user may not wait for it.
fn say_spin(node: &str, position: &Position) {
    static SAID: Mutex<Vec<String>> = Mutex::new(Vec::new());
    let mut said = SAID.lock().unwrap_or_else(PoisonError::into_inner);
    if !said.iter().any(|known| known == node) {
        said.push(node.to_string());
        let place = describe(position);
        let node = node.escape_debug();
        eprintln!("netsplit: {node} spins without a syscall in {place}; its run goes on in real time");
    }
}

/// Returns `thread 3 (worker) in lock < deposit`.
pub(super) fn describe(Position { thread, name, functions }: &Position) -> String {
    format!("thread {thread} ({}) in {}", name.escape_debug(), functions.join(" < "))
}

/// Programs that speak over their standard streams are graded, and have no account that could show a stall.
pub(super) fn may_stall(world: &World, node: NodeId) -> bool {
    world.get::<Host>(node).is_some_and(|host| host.streams.is_none())
}

pub(super) fn stalled(world: &World) -> Duration {
    world.each::<Host>().map(|host| host.threads.stalled).sum()
}

/// Describes a thread that spins.
pub(super) fn spinner(world: &World) -> Option<String> {
    hosts(world).filter(|(_, host)| !host.may_fail).find_map(|(node, host)| {
        let (position, since) = host.threads.spinner()?;
        Some(format!("{} has made no syscall since {since} in {}", world.name(node), describe(position)))
    })
}

fn to_kernel(Stall { thread, syscall, breakpoint, steps, duration, .. }: Stall) -> kernel::Stall {
    let after = steps.map(|steps| Route { breakpoint, steps });
    kernel::Stall { thread, syscall, after, duration: nanoseconds_of(duration) }
}

fn from_kernel(kernel::Stall { thread, syscall, after, duration }: kernel::Stall, restarts: u32) -> Stall {
    let mut stall = Stall::default();
    (stall.restarts, stall.thread, stall.syscall) = (restarts, thread, syscall);
    (stall.breakpoint, stall.steps) = (after.and_then(|it| it.breakpoint), after.map(|it| it.steps));
    stall.duration = Duration::from_nanos(duration);
    stall
}

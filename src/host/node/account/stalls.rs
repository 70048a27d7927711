//! The rows of stalls, with what other threads did meanwhile, and of threads that spin.

use super::{Account, cut};
use crate::node::checks::hosts;
use crate::node::threads::describe;
use netsplit::internal::viewer::{Entry, EntryKind};
use netsplit::process::sorted::Set;
use netsplit::simulation::NodeId;
use netsplit::simulation::time::{Duration, Time, format_span};
use netsplit_linux::{Position, Stall, ThreadEvent};
use std::cmp::Reverse;

/// The max number of stalls that get a row, of other threads for each, and of their syscalls.
const MAX_STALLS: usize = 2;
const MAX_THREADS: usize = 2;
const MAX_CALLS: usize = 3;
const LONGEST_CALL: usize = 40;
const LONGEST_POSITION: usize = 120;

/// A syscall of another thread.
struct Call<'e> {
    position: &'e Position,
    number: i64,
    text: &'e str,
    is_minor: bool,
}

impl Account<'_> {
    /// Returns the rows of the last stalls. In a shrunk case, the very last one decides the failure.
    pub(super) fn stalls(&self) -> Vec<Entry> {
        let mut rows = Vec::new();
        for (index, (at, node, event)) in self.events.threads.iter().enumerate() {
            if let ThreadEvent::Stalls { stall, description } = event
                && *at <= self.end
            {
                rows.push((*at, description.as_ref().map(|it| self.stall(index, *at, *node, stall, it))));
            }
        }

        let mut entries: Vec<Entry> =
            rows.iter().rev().take(MAX_STALLS).filter_map(|(_, it)| it.clone()).collect();
        if let others @ 1.. = rows.len() - entries.len() {
            let text = format!("stalls of threads from here on, which are left out: {others}");
            entries.push(Entry::new(rows[0].0, EntryKind::Fault, "", text));
        }
        entries.reverse();
        entries
    }

    pub(super) fn spins(&self) -> impl Iterator<Item = Entry> {
        hosts(self.world).filter_map(|(node, host)| {
            let (position, since) = host.threads.spinner()?;
            Some(self.event(*since, node, format!("SPINS from here on: {}", place(position))))
        })
    }

    fn stall(
        &self,
        index: usize,
        at: Time,
        node: NodeId,
        stall: &Stall,
        (position, call): &(Position, Option<String>),
    ) -> Entry {
        let text =
            format!("STALL for {} of {}", format_span(Duration::from_nanos(stall.duration)), place(position));
        let mut entry = Entry::new(at, EntryKind::Fault, self.world.name(node), text);

        let relation = if stall.after.is_some() { "its last syscall was" } else { "it is about to call" };
        entry.details.extend(call.iter().map(|call| format!("{relation} {}", cut(call, LONGEST_CALL))));

        let others = self.meanwhile(index, node, stall.thread);
        entry.details.extend(others.iter().take(MAX_THREADS).flat_map(|calls| summary(calls)));
        entry
            .details
            .extend(others.is_empty().then(|| "meanwhile, no other thread makes a syscall".to_string()));
        entry
    }

    /// Returns the syscalls of each other thread during the stall with this index. The most varied come first.
    fn meanwhile(&self, index: usize, node: NodeId, thread: i32) -> Vec<Vec<Call<'_>>> {
        let mut threads: Vec<Vec<Call<'_>>> = Vec::new();
        for (_, _, event) in self.events.threads[index + 1..].iter().filter(|(_, other, _)| *other == node) {
            match event {
                ThreadEvent::Stalls { stall, .. } if stall.thread == thread => break,
                ThreadEvent::Meanwhile { stalled, position, number, call, is_minor }
                    if *stalled == thread =>
                {
                    let call = Call { position, number: *number, text: call, is_minor: *is_minor };
                    match threads.iter_mut().find(|calls| calls[0].position.thread == position.thread) {
                        Some(calls) => calls.push(call),
                        None => threads.push(vec![call]),
                    }
                }
                _ => {}
            }
        }
        let kinds = |calls: &[Call<'_>]| {
            Set::from_iter(calls.iter().filter(|it| !it.is_minor).map(|it| it.number)).len()
        };
        threads.sort_by_key(|calls| Reverse(kinds(calls)));
        threads
    }
}

fn place(position: &Position) -> String {
    cut(&describe(position), LONGEST_POSITION)
}

/// Describes one thread, and lists its syscalls unless they are minor. Of many, the rarest say most.
fn summary(calls: &[Call<'_>]) -> Vec<String> {
    let mut major = Vec::from_iter(calls.iter().filter(|call| !call.is_minor).enumerate());
    let count = major.len();
    major.sort_by_key(|(index, call)| {
        (calls.iter().filter(|other| other.number == call.number).count(), call.number, *index)
    });
    major.dedup_by_key(|(_, call)| call.text);
    major.truncate(MAX_CALLS);
    major.sort_by_key(|(index, _)| *index);

    let Some((_, first)) = major.first() else {
        let times = if calls.len() == 1 { "once" } else { "repeatedly" };
        return vec![format!("meanwhile, {} runs {times}", place(calls[0].position))];
    };
    let mut texts = Vec::from_iter(major.iter().map(|(_, call)| cut(call.text, LONGEST_CALL)));
    texts.extend((count > major.len()).then(|| format!("and {} more", count - major.len())));
    vec![format!("meanwhile, {}", place(first.position)), format!("  calls {}", texts.join(", "))]
}

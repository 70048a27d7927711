//! `futex`, on which locks and condition variables are built.

use super::args::{Ptr, TimePtr};
use super::storage::shared_mappings;
use super::time::Clock;
use super::{Call, Reply};
use crate::errno::{
    EAGAIN, EDEADLK, EINTR, EINVAL, ENOSYS, EPERM, ERESTARTSYS, ESRCH, ETIMEDOUT, Result, ensure,
};
use crate::kernel::Tid;
use crate::kernel::process::{FutexKey, Wait};
use libc::{FUTEX_OWNER_DIED, FUTEX_TID_MASK, FUTEX_WAITERS};

#[derive(Clone, Copy)]
struct Futex {
    word: Ptr<u32>,
    key: FutexKey,
    is_shared: bool,
}

impl Futex {
    fn new(call: &mut Call<'_>, word: Ptr<u32>, operation: i32) -> Result<Futex> {
        ensure(word.0.is_multiple_of(4), EINVAL)?;
        let is_shared = operation & libc::FUTEX_PRIVATE_FLAG == 0;
        let mappings = if is_shared { shared_mappings(call)? } else { Vec::new() };
        let key = match mappings.into_iter().find(|mapping| mapping.addresses.contains(&word.0)) {
            Some(mapping) => {
                call.kernel.note_if_shared(mapping.ino, "futexes");
                FutexKey::Shared(mapping.ino, mapping.offset + (word.0 - mapping.addresses.start))
            }
            None => FutexKey::Private(call.pid, word.0),
        };
        Ok(Futex { word, key, is_shared })
    }

    /// Returns the waiters that have a bit of `bits`, the first to arrive first.
    fn waiters(self, call: &Call<'_>, bits: u32) -> Vec<Tid> {
        let waits_here = |wait: &Option<Wait>| matches!(wait, Some(Wait::Futex { key, mask, .. }) if *key == self.key && mask & bits != 0);
        let threads = call.kernel.threads.iter().filter(|(_, thread)| waits_here(&thread.wait));
        let mut waiters: Vec<Tid> = threads.map(|(tid, _)| *tid).collect();
        waiters.sort_by_key(|tid| call.kernel.threads[tid].waiting_since);
        waiters
    }

    fn wake(self, call: &mut Call<'_>, max: i32, bits: u32) -> usize {
        let mut woken = self.waiters(call, bits);
        woken.truncate(max.max(0) as usize);
        for tid in &woken {
            call.kernel.thread(*tid).is_woken = true;
            call.kernel.wake(*tid);
        }
        woken.len()
    }

    fn wait(self, expected: u32, mask: u32) -> Wait {
        Wait::Futex { key: self.key, mask, expected, address: self.word.0, is_shared: self.is_shared }
    }
}

/// The last three arguments are not parameters, since most operations leave their registers arbitrary.
pub(super) fn futex(call: &mut Call<'_>, word: Ptr<u32>, operation: i32, value: u32) -> Result<Reply> {
    let [.., fourth, second_word, last] = call.site.registers.arguments();
    let (command, last) = (operation & libc::FUTEX_CMD_MASK, last as u32);
    let was_woken = std::mem::take(&mut call.kernel.thread(call.tid).is_woken);
    if was_woken && matches!(command, libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET) {
        return Ok(0.into());
    }
    let futex = Futex::new(call, word, operation)?;
    let is_wall_clock = operation & libc::FUTEX_CLOCK_REALTIME != 0 || command == libc::FUTEX_LOCK_PI;
    let clock = if is_wall_clock { Clock::Wall } else { Clock::Monotonic };
    let timeout = |call: &mut Call<'_>| -> Result<Option<u64>> {
        let time = TimePtr(Ptr::new(fourth)).read(call)?;
        Ok(time.map(|time| if command == libc::FUTEX_WAIT { time } else { call.timeout_at(clock, time) }))
    };
    match command {
        libc::FUTEX_WAIT_BITSET | libc::FUTEX_WAKE_BITSET if last == 0 => Err(EINVAL),
        libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET => {
            let timeout = timeout(call)?;
            ensure(call.progress.is_retry || word.read(call)? == value, EAGAIN)?;
            ensure(!call.times_out(timeout), ETIMEDOUT)?;
            // Only a stop of its process wakes a thread without a reason, and it may have missed a wakeup meanwhile.
            ensure(!call.progress.is_retry || call.progress.is_interrupted, EAGAIN)?;
            let mask = if command == libc::FUTEX_WAIT { !0 } else { last };
            call.block(futex.wait(value, mask), if timeout.is_some() { EINTR } else { ERESTARTSYS })
        }
        libc::FUTEX_WAKE => Ok(futex.wake(call, (value as i32).max(1), !0).into()),
        libc::FUTEX_WAKE_BITSET => Ok(futex.wake(call, (value as i32).max(1), last).into()),
        libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => {
            ensure(value as i32 >= 0 && fourth as i32 >= 0, EINVAL)?;
            ensure(command == libc::FUTEX_REQUEUE || word.read(call)? == last, EAGAIN)?;
            let (target, woken) =
                (Futex::new(call, Ptr::new(second_word), operation)?, futex.wake(call, value as i32, !0));
            let moved: Vec<Tid> = futex.waiters(call, !0).into_iter().take(fourth as u32 as usize).collect();
            let expected = target.word.read(call)?;
            for tid in &moved {
                let wait = &mut call.kernel.thread(*tid).wait;
                if let Some(Wait::Futex { mask, .. }) = *wait {
                    *wait = Some(target.wait(expected, mask));
                }
            }
            Ok((woken + moved.len()).into())
        }
        libc::FUTEX_WAKE_OP => {
            let second = Futex::new(call, Ptr::new(second_word), operation)?;
            let more = if apply(call, second.word, last)? { (fourth as i32).max(1) } else { 0 };
            Ok((futex.wake(call, (value as i32).max(1), !0) + second.wake(call, more, !0)).into())
        }
        libc::FUTEX_LOCK_PI | libc::FUTEX_LOCK_PI2 => {
            timeout(call).and_then(|timeout| lock(call, futex, Some(timeout)))
        }
        libc::FUTEX_TRYLOCK_PI => lock(call, futex, None),
        libc::FUTEX_UNLOCK_PI => {
            ensure(word.read(call)? & FUTEX_TID_MASK == call.tid as u32, EPERM)?;
            let next = futex.waiters(call, !0).first().map_or(0, |next| *next as u32 | FUTEX_WAITERS);
            word.write(call, &next)?;
            futex.wake(call, 1, !0);
            Ok(0.into())
        }
        _ => Err(call.unsupported(format_args!("futex operation {command}"), ENOSYS)),
    }
}

/// Takes a lock with priority inheritance, whose word is the id of its owner. Without a timeout to wait for, it only tries.
fn lock(call: &mut Call<'_>, futex: Futex, timeout: Option<Option<u64>>) -> Result<Reply> {
    let word = futex.word.read(call)?;
    match (word & FUTEX_TID_MASK) as Tid {
        0 => futex
            .word
            .write(call, &(call.tid as u32 | word & (FUTEX_OWNER_DIED | FUTEX_WAITERS)))
            .map(Reply::from),
        owner if owner == call.tid => ensure(call.progress.is_retry, EDEADLK).map(Reply::from),
        owner => {
            ensure(call.kernel.threads.contains_key(&owner), ESRCH)?;
            ensure(!call.times_out(timeout.ok_or(EAGAIN)?), ETIMEDOUT)?;
            futex.word.write(call, &(word | FUTEX_WAITERS))?;
            let wait = Futex { is_shared: true, ..futex }.wait(word | FUTEX_WAITERS, !0);
            call.block(wait, crate::errno::ERESTARTNOINTR)
        }
    }
}

/// Changes a word as the `code` of `FUTEX_WAKE_OP` says, and returns whether its old value meets the condition.
fn apply(call: &mut Call<'_>, word: Ptr<u32>, code: u32) -> Result<bool> {
    let (argument, against) = ((code << 8) as i32 >> 20, (code << 20) as i32 >> 20);
    let argument = if code >> 31 == 1 { 1 << (argument & 31) } else { argument };
    let old = word.read(call)? as i32;
    let new = match (code >> 28 & 7) as i32 {
        libc::FUTEX_OP_SET => argument,
        libc::FUTEX_OP_ADD => old.wrapping_add(argument),
        libc::FUTEX_OP_OR => old | argument,
        libc::FUTEX_OP_ANDN => old & !argument,
        libc::FUTEX_OP_XOR => old ^ argument,
        _ => return Err(ENOSYS),
    };
    word.write(call, &(new as u32))?;
    match (code >> 24 & 15) as i32 {
        libc::FUTEX_OP_CMP_EQ => Ok(old == against),
        libc::FUTEX_OP_CMP_NE => Ok(old != against),
        libc::FUTEX_OP_CMP_LT => Ok(old < against),
        libc::FUTEX_OP_CMP_LE => Ok(old <= against),
        libc::FUTEX_OP_CMP_GT => Ok(old > against),
        libc::FUTEX_OP_CMP_GE => Ok(old >= against),
        _ => Err(ENOSYS),
    }
}

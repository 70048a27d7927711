//! The syscalls of programs: [`table`] names a handler for each, and the other files hold one family of handlers each.
//!
//! A handler takes a [`Call`] and typed arguments. If it has no result yet, it returns [`Call::block`], and runs again from the start when
//! the thread is woken. [`Progress`] is what it remembers in between.

mod address;
mod args;
mod attributes;
mod buffers;
mod call;
mod copy;
mod fd;
mod filter;
mod futex;
mod io;
mod ioctl;
mod load;
mod locks;
#[cfg(test)]
mod manual;
mod message;
mod names;
mod open;
mod path;
mod permissions;
mod poll;
mod process;
mod procfs;
mod signal;
mod socket;
mod sockopt;
mod stat;
mod storage;
mod system;
mod table;
mod time;
mod timer;
mod users;

pub(crate) use call::{Call, Progress, Reply};
pub(crate) use filter::filter;
pub(crate) use process::CloneRequest;

use crate::errno::{ENOSYS, Result};
use table::Action;

pub(crate) fn dispatch(call: &mut Call<'_>) -> Result<Reply> {
    let number = call.site.registers.number();
    let last_nap = call.kernel.thread(call.tid).last_nap.take();
    call.progress.last_nap = last_nap;
    let in_image =
        call.kernel.disk.has_image().then(|| table::IN_IMAGES.iter().find(|row| row.number == number));
    match in_image.flatten().map(|row| (row.name(), &row.action)).or_else(|| table::find(number)) {
        Some((_, Action::Handle { handler, .. })) => handler(call),

        Some((_, Action::Native)) => Ok(Reply::Native),
        Some((_, Action::NoEffect)) => Ok(Reply::Value(0)),
        Some((name, Action::Unsupported(error))) if attributes::changes_acl(call, name) => Err(*error),
        Some((name, Action::Unsupported(error))) => Err(call.unsupported(name, *error)),
        None => Err(call.unsupported(format_args!("syscall {number}"), ENOSYS)),
    }
}

fn name_of(number: i64) -> &'static str {
    table::find(number).map_or("", |(name, _)| name)
}

/// Describes a call, with what a write or a sleep points to. The text is the same in equal runs.
pub(crate) fn describe(call: &Call<'_>) -> String {
    const SHOWN: usize = 200;
    let (number, arguments) = (call.site.registers.number(), call.site.registers.arguments());
    let Some((name, action)) = table::find(number) else { return format!("syscall {number}") };
    // Registers that a call does not use can differ without any effect.
    let texts = match action {
        Action::Handle { describe, .. } => describe(call),
        _ => Vec::new(),
    };
    let buffers = match number {
        libc::SYS_write | libc::SYS_pwrite64 | libc::SYS_sendto => {
            Ok(buffers::Buffers::one(arguments[1], arguments[2] as usize))
        }
        libc::SYS_writev => buffers::Buffers::read(call, arguments[1], arguments[2] as usize),
        libc::SYS_sendmsg => message::buffers(call, arguments[1]),
        _ => return format!("{name}({})", texts.join(", ")),
    };
    let buffers = buffers.unwrap_or_default();
    let data = buffers.gather(call, 0, SHOWN).unwrap_or_default();
    format!("{name}({}, '{}', {})", texts[0], data.escape_ascii(), buffers.length())
}

//! The users of a node in an image. All processes are root for the real kernel, so the simulator keeps their ids.

use super::args::{PathPtr, Ptr};
use super::path::Found;
use super::{Call, attributes};
use crate::disk::Ownership;
use crate::errno::{EINVAL, EPERM, Result, ensure};
use crate::kernel::Fd;
use crate::sys::fs::path_of;
use libc::{AT_FDCWD, AT_SYMLINK_NOFOLLOW};

/// The indices of [`User::ids`](crate::User::ids).
pub(super) const UID: usize = 0;
pub(super) const GID: usize = 1;
/// As an argument, it leaves an id as it is.
const SAME: u32 = u32::MAX;

fn ids<const KIND: usize>(call: &mut Call<'_>) -> [u32; 3] {
    call.kernel.process(call.pid).user.ids[KIND]
}

fn is_root(call: &mut Call<'_>) -> bool {
    call.kernel.process(call.pid).is_privileged()
}

pub(super) fn real<const KIND: usize>(call: &mut Call<'_>) -> Result<u32> {
    Ok(ids::<KIND>(call)[0])
}

/// Also `setfsuid` and `setfsgid`, which return the previous id.
pub(super) fn effective<const KIND: usize>(call: &mut Call<'_>) -> Result<u32> {
    Ok(ids::<KIND>(call)[1])
}

pub(super) fn all<const KIND: usize>(
    call: &mut Call<'_>,
    real: Ptr<u32>,
    effective: Ptr<u32>,
    saved: Ptr<u32>,
) -> Result<()> {
    let ids = ids::<KIND>(call);
    [real, effective, saved].into_iter().zip(ids).try_for_each(|(to, id)| to.write(call, &id))
}

pub(super) fn set_all<const KIND: usize>(
    call: &mut Call<'_>,
    real: u32,
    effective: u32,
    saved: u32,
) -> Result<()> {
    let (old, new) = (ids::<KIND>(call), [real, effective, saved]);
    ensure(is_root(call) || new.iter().all(|id| *id == SAME || old.contains(id)), EPERM)?;
    call.kernel.process(call.pid).user.ids[KIND] =
        std::array::from_fn(|index| if new[index] == SAME { old[index] } else { new[index] });
    Ok(())
}

pub(super) fn set<const KIND: usize>(call: &mut Call<'_>, id: u32) -> Result<()> {
    ensure(id != SAME, EINVAL)?;
    let others = if is_root(call) { id } else { SAME };
    set_all::<KIND>(call, others, id, others)
}

pub(super) fn set_both<const KIND: usize>(call: &mut Call<'_>, real: u32, effective: u32) -> Result<()> {
    let old = ids::<KIND>(call);
    let effective = if effective == SAME { old[1] } else { effective };
    let saves = real != SAME || effective != old[0];
    set_all::<KIND>(call, real, effective, if saves { effective } else { SAME })
}

pub(super) fn getgroups(call: &mut Call<'_>, room: usize, to: Ptr<u32>) -> Result<usize> {
    let groups = call.kernel.process(call.pid).user.groups.clone();
    if room != 0 && !groups.is_empty() {
        ensure(room >= groups.len(), EINVAL)?;
        to.write_many(call, &groups)?;
    }
    Ok(groups.len())
}

pub(super) fn setgroups(call: &mut Call<'_>, count: u32, from: Ptr<u32>) -> Result<()> {
    ensure(is_root(call), EPERM)?;
    ensure(count <= 65_536, EINVAL)?;
    let mut groups = if count == 0 { Vec::new() } else { from.read_many(call, count as usize)? };
    groups.sort_unstable();
    call.kernel.process(call.pid).user.groups = groups;
    Ok(())
}

fn set_owner(call: &mut Call<'_>, found: Found, new: [u32; 2]) -> Result<()> {
    let Found::Real(file) = found else { return Ok(()) };
    let Some(old) = call.kernel.disk.ownership(&file.stat) else { return Ok(()) };
    let ids = std::array::from_fn(|index| if new[index] == SAME { old.ids[index] } else { new[index] });
    if new != [SAME; 2] {
        call.check_new_owner(&file, old.ids, ids)?;
    }
    call.kernel.disk.set_ownership(&file.stat, Ownership { ids, ..old });
    // The real kernel clears the set-user-ID and set-group-ID bits.
    if file.kind() == libc::S_IFREG {
        std::os::unix::fs::chown(path_of(&file.file), None, None)?;
    }

    let ino = call.kernel.disk.ino(&file.stat);
    call.kernel.disk.times(ino).changed = call.kernel.wall_clock().into();
    attributes::report(call, &file, libc::IN_ATTRIB);
    Ok(())
}

pub(super) fn chown(call: &mut Call<'_>, path: PathPtr, uid: u32, gid: u32) -> Result<()> {
    fchownat(call, AT_FDCWD, path, uid, gid, 0)
}

pub(super) fn lchown(call: &mut Call<'_>, path: PathPtr, uid: u32, gid: u32) -> Result<()> {
    fchownat(call, AT_FDCWD, path, uid, gid, AT_SYMLINK_NOFOLLOW)
}

pub(super) fn fchown(call: &mut Call<'_>, fd: Fd, uid: u32, gid: u32) -> Result<()> {
    let found = call.find_fd(fd.max(-1))?;
    set_owner(call, found, [uid, gid])
}

pub(super) fn fchownat(
    call: &mut Call<'_>,
    from: Fd,
    path: PathPtr,
    uid: u32,
    gid: u32,
    flags: i32,
) -> Result<()> {
    let found = call.find(from, &path.read(call)?, flags)?;
    set_owner(call, found, [uid, gid])
}

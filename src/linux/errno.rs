//! The errors of syscalls.

use std::io;

/// The number of an error, such as `ENOENT`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Errno(pub(crate) i32);

pub(crate) type Result<T> = std::result::Result<T, Errno>;

macro_rules! errors {
    ($($name:ident)*) => { $(pub(crate) const $name: Errno = Errno(libc::$name);)* };
}

errors! {
    EACCES EADDRINUSE EADDRNOTAVAIL EAFNOSUPPORT EAGAIN EALREADY EBADF EBUSY ECANCELED ECONNABORTED ECONNREFUSED
    ECONNRESET EDEADLK EDESTADDRREQ EDOM EEXIST EFAULT EFBIG EINPROGRESS EINTR EINVAL EIO EISCONN ELOOP EMSGSIZE
    ENAMETOOLONG ENETUNREACH ENODEV ENOENT ENOPROTOOPT ENOSPC ENOSYS ENOTCONN ENOTDIR ENOTSOCK ENOTTY ENXIO
    EOPNOTSUPP EPERM EPIPE EPROTONOSUPPORT EPROTOTYPE EROFS ESOCKTNOSUPPORT ESPIPE ESRCH ETIMEDOUT EXDEV
}

/// Internal to Linux: restarts the call if the signal's handler has `SA_RESTART`, and becomes `EINTR` otherwise.
pub(crate) const ERESTARTSYS: Errno = Errno(512);
/// Internal to Linux: always restarts the call.
pub(crate) const ERESTARTNOINTR: Errno = Errno(513);
/// Internal to Linux: becomes `EINTR` if a handler runs, and restarts the call otherwise.
pub(crate) const ERESTARTNOHAND: Errno = Errno(514);

impl Errno {
    /// Returns the error of the simulator's last call to the real kernel.
    pub(crate) fn last() -> Errno {
        io::Error::last_os_error().into()
    }

    /// Splits the value that a syscall leaves in its result register.
    pub(crate) fn decode(result: i64) -> Result<i64> {
        if (-4095..0).contains(&result) { Err(Errno(-result as i32)) } else { Ok(result) }
    }

    pub(crate) fn encode(result: Result<i64>) -> i64 {
        result.unwrap_or_else(|Errno(number)| -i64::from(number))
    }
}

impl From<io::Error> for Errno {
    fn from(error: io::Error) -> Errno {
        error.raw_os_error().map_or(EIO, Errno)
    }
}

impl From<Errno> for io::Error {
    fn from(Errno(number): Errno) -> io::Error {
        io::Error::from_raw_os_error(number)
    }
}

/// Fails with `error` unless `condition` holds.
pub(crate) fn ensure(condition: bool, error: Errno) -> Result<()> {
    if condition { Ok(()) } else { Err(error) }
}

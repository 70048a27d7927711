//! The sizes and switches of a TCP connection, as its route and its options determine them.

use super::options::Options;
use crate::SECOND;
use libc::{IPPROTO_TCP as TCP, SOL_SOCKET};

/// The bytes that a socket buffers in each direction, unless the program sets a size.
const BUFFER: usize = 1 << 18;
/// The payload of an Ethernet frame.
pub(super) const MSS: usize = 1_448;
/// The payload of a packet on loopback. Linux reaches it once the window has grown.
const LOOPBACK_MSS: usize = 65_483;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Tuning {
    pub(super) mss: usize,
    pub(super) receive_buffer: usize,
    pub(super) send_buffer: usize,
    /// `SO_RCVLOWAT`.
    pub(super) min_readable: usize,
    /// `TCP_NOTSENT_LOWAT`.
    pub(super) max_unsent: usize,
    pub(super) uses_nagle: bool,
    pub(super) delays_acks: bool,
    pub(super) is_corked: bool,
    /// `TCP_DEFER_ACCEPT`, in nanoseconds.
    pub(super) deferral: u64,
}

impl Tuning {
    pub(super) fn new(options: &Options, is_on_wire: bool) -> Tuning {
        let size = |key| options.explicit(key).filter(|size| *size > 0).map(|size| size as usize);
        let low_water = options.get((SOL_SOCKET, libc::SO_RCVLOWAT)) as usize;
        // A buffer that is too small for the low-water mark would never become readable.
        let receive_buffer = size((SOL_SOCKET, libc::SO_RCVBUF)).unwrap_or(BUFFER.max(2 * low_water));

        Tuning {
            mss: if is_on_wire { MSS } else { LOOPBACK_MSS },
            receive_buffer,
            send_buffer: size((SOL_SOCKET, libc::SO_SNDBUF)).unwrap_or(BUFFER),
            min_readable: low_water.min(receive_buffer / 2),
            max_unsent: size((TCP, libc::TCP_NOTSENT_LOWAT)).unwrap_or(usize::MAX),
            uses_nagle: !options.never_delays && !options.is_on((TCP, libc::TCP_NODELAY)),
            delays_acks: !options.never_delays,
            is_corked: options.is_on((TCP, libc::TCP_CORK)),
            deferral: options.get((TCP, libc::TCP_DEFER_ACCEPT)) as u64 * SECOND,
        }
    }
}

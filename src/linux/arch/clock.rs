//! Clocks that need no stop. A page that programs share with their tracer holds the simulated time, and code that reads it. That code
//! replaces the functions of a program's vDSO.
//!
//! The first word of the page is the monotonic clock in nanoseconds, and the second one the offset of the wall clock. The third one counts
//! down the reads; at zero, the thread stops in `sched_yield`.

pub(crate) use super::native::clock::{ADDRESS, vdso_patches};
use super::page::content;
use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

pub(crate) const SIZE: usize = 4096;
/// The duration of a read of the clock, in nanoseconds. The code in the page repeats it.
pub(crate) const READ_TIME: u64 = 50;

/// Returns whether an address of a program is in the page.
pub(crate) fn is_in_page(address: u64) -> bool {
    address.wrapping_sub(ADDRESS) < SIZE as u64
}

/// The page of a node, mapped into the simulator.
pub(crate) struct ClockPage {
    memory: *mut [AtomicU64; 3],
}

impl ClockPage {
    /// Maps an empty file, and writes the code into it.
    pub(crate) fn new(file: &File) -> io::Result<ClockPage> {
        file.set_len(SIZE as u64)?;
        // SAFETY: the mapping is new and has `SIZE` bytes, and the code is shorter than that.
        unsafe {
            let access = libc::PROT_READ | libc::PROT_WRITE;
            let memory =
                libc::mmap(std::ptr::null_mut(), SIZE, access, libc::MAP_SHARED, file.as_raw_fd(), 0);
            if memory == libc::MAP_FAILED {
                return Err(io::Error::last_os_error());
            }
            let (start, length) = content();
            std::ptr::copy_nonoverlapping(start, memory.cast(), length);
            Ok(ClockPage { memory: memory.cast() })
        }
    }

    fn words(&self) -> &[AtomicU64; 3] {
        // SAFETY: the page is mapped until `drop`.
        unsafe { &*self.memory }
    }

    /// Returns the monotonic clock, in nanoseconds.
    pub(crate) fn now(&self) -> u64 {
        self.words()[0].load(Relaxed)
    }

    /// Returns whether the running thread has used up its reads.
    pub(crate) fn is_used_up(&self) -> bool {
        self.words()[2].load(Relaxed) == 0
    }

    /// Sets the clocks, and the number of reads after which a thread stops.
    pub(crate) fn set(&self, now: u64, wall_offset: u64, reads: u64) {
        self.words()[0].store(now, Relaxed);
        self.words()[1].store(wall_offset, Relaxed);
        self.words()[2].store(reads, Relaxed);
    }
}

impl Drop for ClockPage {
    fn drop(&mut self) {
        // SAFETY: nothing refers to the page any longer.
        unsafe { libc::munmap(self.memory.cast(), SIZE) };
    }
}

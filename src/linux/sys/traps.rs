//! Makes a tracer trap the same instructions as its programs.

use crate::arch::cpu::set_traps;
use libc::{c_int, c_void, siginfo_t};
use std::sync::{Once, OnceLock};

/// The handler of `SIGSEGV` that [`on_fault`] has replaced.
static EARLIER: OnceLock<libc::sigaction> = OnceLock::new();

/// Makes `rdtsc` and `cpuid` fault in this thread, and in the programs that it starts. If only programs trapped them, each switch to the
/// tracer would change control registers, which takes microseconds in a virtual machine. On ARM64, this has no effect.
pub(crate) fn trap_instructions() {
    static INSTALL: Once = Once::new();
    // SAFETY: an action is numbers, for which zero is a value, and the handler has the signature that `SA_SIGINFO` demands.
    INSTALL.call_once(|| unsafe {
        let mut action = std::mem::zeroed::<libc::sigaction>();
        libc::sigaction(libc::SIGSEGV, std::ptr::null(), &mut action);
        EARLIER.get_or_init(|| action);
        (action.sa_sigaction, action.sa_flags) =
            (on_fault as *const () as usize, libc::SA_SIGINFO | libc::SA_ONSTACK);
        libc::sigaction(libc::SIGSEGV, &action, std::ptr::null_mut());
    });
    set_traps(true);
}

/// Allows the instructions again if a tracer uses one, as the user's allocator may. The instruction is repeated, so other faults come again,
/// and go to the earlier handler.
extern "C" fn on_fault(signal: c_int, information: *mut siginfo_t, context: *mut c_void) {
    let Some(earlier) = EARLIER.get() else { return };
    // SAFETY: the calls are safe in handlers of signals, and the flags of a handler say which signature it has.
    unsafe {
        match earlier.sa_sigaction {
            _ if set_traps(false) => {}
            libc::SIG_DFL | libc::SIG_IGN => drop(libc::signal(signal, libc::SIG_DFL)),
            handler if earlier.sa_flags & libc::SA_SIGINFO == 0 => {
                std::mem::transmute::<usize, extern "C" fn(c_int)>(handler)(signal);
            }
            handler => {
                type Handler = extern "C" fn(c_int, *mut siginfo_t, *mut c_void);
                std::mem::transmute::<usize, Handler>(handler)(signal, information, context);
            }
        }
    }
}

#[cfg(test)]
#[cfg(target_arch = "x86_64")]
mod tests {
    use super::*;

    #[test]
    fn a_tracer_that_reads_the_cycle_counter_survives() {
        let tracer = std::thread::spawn(|| {
            trap_instructions();
            assert!(!set_traps(true), "the traps are set");
            // SAFETY: every CPU of this architecture has the instruction.
            assert_ne!(unsafe { std::arch::x86_64::_rdtsc() }, 0);
            assert!(!set_traps(false), "the handler has removed them");
        });
        tracer.join().expect("it does not panic");
    }
}

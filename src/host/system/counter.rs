//! The processor's cycle counter, which programs may not read: it tells the real time.

use libc::{c_int, c_void, siginfo_t};
use std::sync::{Once, OnceLock};

/// The handler of `SIGSEGV` that [`on_fault`] has replaced.
static EARLIER: OnceLock<libc::sigaction> = OnceLock::new();

/// Forbids a tracer to read the counter, too. Otherwise, each switch between it and a program changes a control register, which takes
/// microseconds in a virtual machine.
pub(crate) fn forbid_counter() {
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
    // SAFETY: the call takes numbers only.
    unsafe { libc::prctl(libc::PR_SET_TSC, libc::PR_TSC_SIGSEGV, 0, 0, 0) };
}

/// Allows the counter again if a tracer reads it, as the user's allocator may. The instruction is repeated, so other faults come again,
/// and go to the earlier handler.
extern "C" fn on_fault(signal: c_int, information: *mut siginfo_t, context: *mut c_void) {
    let mut mode = 0;
    let Some(earlier) = EARLIER.get() else { return };
    // SAFETY: the calls are safe in handlers of signals, and the flags of a handler say which signature it has.
    unsafe {
        libc::prctl(libc::PR_GET_TSC, &raw mut mode, 0, 0, 0);
        match earlier.sa_sigaction {
            _ if mode == libc::PR_TSC_SIGSEGV => {
                libc::prctl(libc::PR_SET_TSC, libc::PR_TSC_ENABLE, 0, 0, 0);
            }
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
mod tests {
    use std::arch::x86_64::_rdtsc;

    fn mode() -> i32 {
        let mut mode = 0;
        // SAFETY: `mode` lives until the call returns.
        unsafe { libc::prctl(libc::PR_GET_TSC, &raw mut mode, 0, 0, 0) };
        mode
    }

    #[test]
    fn a_tracer_that_reads_the_counter_survives() {
        let tracer = std::thread::spawn(|| {
            super::forbid_counter();
            assert_eq!(mode(), libc::PR_TSC_SIGSEGV);
            // SAFETY: every processor of this architecture has the instruction.
            assert_ne!(unsafe { _rdtsc() }, 0);
            assert_eq!(mode(), libc::PR_TSC_ENABLE);
        });
        tracer.join().expect("it does not panic");
    }
}
